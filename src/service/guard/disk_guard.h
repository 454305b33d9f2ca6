/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_DISK_GUARD_H
#define SERVICE_GUARD_DISK_GUARD_H

#include "service/request.h"

/* Refuses requests that would give a file system a second owner on another node, or would mount it
 * on another node than the one that has it mounted by hand, or may have. A client can accept the
 * loss of data for all but a second owner, which would outlast the request.
 *
 * On a single machine it refuses only a second owner whose mount the stop of the first would take,
 * or the reverse. That corrupts nothing, so a client can accept it.
 *
 * The agent of a Physical Disk looks for processes that hold its device. If the client has accepted
 * the loss of data, the nodes note the present ones for it before the request goes on. */

typedef void disk_guard_passed(struct request *r, struct model_command *commands, size_t count,
                               void *context);

/* Returns ERROR_SUCCESS if the commands need no check, or another Win32 code. After
 * REQUEST_PENDING it has either answered the request or called passed() with copies of the
 * commands, or will do so when the nodes have answered. Their data must be in the call's arena. */
uint32_t disk_guard_check(struct request *r, const struct model_command *commands, size_t count,
                          disk_guard_passed *passed, void *context);

#endif
