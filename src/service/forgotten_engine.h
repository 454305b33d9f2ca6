/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_FORGOTTEN_ENGINE_H
#define SERVICE_FORGOTTEN_ENGINE_H

#include "model/model.h"
#include "service/options.h"

/* Returns why the service must not start, or NULL. On the nodes of a cluster each embedded engine
 * would start the same resources. A state is in use, and starts, if it has objects of its users or
 * has ever had a resource. */
const char *forgotten_engine_refusal(const struct options *o, const struct model *m);

/* Returns a warning if Pacemaker runs on this machine now and no engine was chosen, otherwise
 * NULL. */
const char *forgotten_engine_warning(const struct options *o);

#endif
