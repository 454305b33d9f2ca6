/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_FORGOTTEN_ENGINE_H
#define SERVICE_FORGOTTEN_ENGINE_H

#include "service/options.h"

/* Returns a warning if Pacemaker runs on this machine now and no engine was chosen, otherwise
 * NULL. */
const char *forgotten_engine_warning(const struct options *o);

#endif
