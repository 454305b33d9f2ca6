/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SETTING_WARNINGS_H
#define SERVICE_SETTING_WARNINGS_H

#include "service/request.h"

/* Sets r->warning if the command has properties that will not do what they say. Returns a Win32
 * code, which is an error only for lack of memory. */
uint32_t setting_warnings_prepare(struct request *r, const struct model_command *command);

#endif
