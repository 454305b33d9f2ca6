/* SPDX-License-Identifier: MIT */
#include "service/reservations.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/macro.h"

constexpr int AGAIN_MS = 1000;

void reservations_fini(struct reservations *r)
{
    free(r->all);
    *r = (struct reservations){};
}

static const struct reservation *find_reservation(const struct reservations *r,
                                                  const struct cluster_reader *reader)
{
    for (size_t i = 0; i < r->count; i++)
        if (reader_has_port(reader, r->all[i].port))
            return &r->all[i];
    return NULL;
}

int64_t reservations_update(struct reservations *r, const struct model *m, int64_t now_ms)
{
    const struct cluster *c = model_cluster(m);
    struct reservations now = {};
    int64_t first_ms = INT64_MAX;
    for (size_t i = 0; c && i < c->reader_count; i++) {
        const struct cluster_reader *reader = &c->readers[i];
        if (!reader_is_reserved(reader))
            continue;
        if (!now.all && !(now.all = calloc(c->reader_count, sizeof(*now.all)))) {
            first_ms = now_ms + AGAIN_MS;
            break;
        }
        const struct reservation *known = find_reservation(r, reader);
        struct reservation *each = &now.all[now.count++];
        snprintf(each->port, sizeof(each->port), "%s", reader->port);
        each->end_ms = known ? known->end_ms : now_ms + reader->wait_ms;
        first_ms = MIN(first_ms, each->end_ms);
    }
    reservations_fini(r);
    *r = now;
    return first_ms;
}

bool reservation_is_over(const struct reservations *r, const struct cluster_reader *reader,
                         int64_t now_ms)
{
    const struct reservation *known = find_reservation(r, reader);
    return known && known->end_ms <= now_ms;
}
