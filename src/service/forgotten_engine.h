/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_FORGOTTEN_ENGINE_H
#define SERVICE_FORGOTTEN_ENGINE_H

#include "model/model.h"
#include "service/options.h"

/* Returns why the service must not run, or NULL. On the nodes of a cluster each embedded engine
 * would start the same resources. A state that is in use keeps its applications running. */
const char *forgotten_engine_refusal(const struct options *o, const struct model *m);

/* Returns a warning if Pacemaker runs on this machine now and no engine was chosen, otherwise
 * NULL. */
const char *forgotten_engine_warning(const struct options *o);

#endif
