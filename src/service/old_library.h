/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OLD_LIBRARY_H
#define SERVICE_OLD_LIBRARY_H

#include <stdbool.h>
#include <stdint.h>

#include "rpc/principal.h"

/* Libraries from before version 0.2.0 recognize a cluster by its id, later ones by its history. A
 * program that waits with an old library during an upgrade takes the new service for another
 * cluster's: it connects, asks for the name, disconnects and tries again for ever. A later library
 * does the same when the cluster's state was replaced, but accepts the new history within a minute.
 * So a program that still asks after that has an old library, and the service answers with the
 * id. */

/* This many programs can ask at the same time. When there are more, the service forgets the one
 * that asked least recently. */
#define OLD_LIBRARY_PROGRAMS 32

struct old_libraries {
    struct asking_program {
        struct principal_id user, process;
        int64_t since_ms, last_ms; /* times of the first and last question; 0 in a free slot */
        bool is_old;
    } programs[OLD_LIBRARY_PROGRAMS];
};

/* Notes that a program asks for the name. Returns whether its library is an old one. *ret_is_new is
 * set by the call that finds that out. */
bool old_library_asks(struct old_libraries *l, const struct principal *client, int64_t now_ms,
                      bool *ret_is_new);
/* Notes that a program has accepted the name and calls something else. */
void old_library_accepts(struct old_libraries *l, const struct principal *client);

#endif
