/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_RESERVATIONS_H
#define SERVICE_RESERVATIONS_H

#include "model/reader.h"

/* The ends of the reservations of readers, by the leader's monotonic clock. They are not stored, so
 * the next leader begins each wait anew. All zeroes has none. */
struct reservations {
    struct reservation {
        char port[READER_PORT_SIZE];
        int64_t end_ms;
    } *all;
    size_t count;
};

void reservations_fini(struct reservations *r);
/* Takes up the model's new reservations, and drops those that are over. It must follow each change
 * of a reader. Returns the first end, or INT64_MAX. After a lack of memory all waits begin anew,
 * and the result is the time for another call. */
int64_t reservations_update(struct reservations *r, const struct model *m, int64_t now_ms);
/* Returns whether a reserved reader has waited long enough. */
bool reservation_is_over(const struct reservations *r, const struct cluster_reader *reader,
                         int64_t now_ms);

#endif
