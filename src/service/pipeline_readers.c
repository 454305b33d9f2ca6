/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/macro.h"
#include "service/pipeline_internal.h"

/* The leader ends the reservation of a reader when its wait is over, or when the node of its
 * program has been fenced. A standby must not time it: one that is started every minute, and does
 * not wait, would never get a turn. */

constexpr int AGAIN_MS = 1000;
constexpr uint64_t ACCURACY_USEC = 10000;

static bool is_on_fenced_node(const struct pipeline *p, const struct cluster_reader *r)
{
    const struct map *fenced = p->fenced_nodes;
    for (struct map_entry *e = fenced ? map_first(fenced) : NULL; e; e = map_next(fenced, e)) {
        const struct node *n = model_node(p->model, e->key);
        if (n && reader_is_local_to(r, n->o.name))
            return true;
    }
    return false;
}

static void free_due_readers(struct pipeline *p, int64_t now_ms)
{
    for (size_t i = 0; model_cluster(p->model) && i < model_cluster(p->model)->reader_count; i++) {
        const struct cluster_reader *r = &model_cluster(p->model)->readers[i];
        if (!reader_is_reserved(r) ||
            !(reservation_is_over(&p->reservations, r, now_ms) || is_on_fenced_node(p, r)))
            continue;
        const struct model_command in = {.kind = COMMAND_END_READER,
                                         .parent_id = r->port,
                                         .actor = {.node = p->options.engine.node_name,
                                                   .program = "clusportd",
                                                   .reason = REASON_ENGINE}};
        p->engine->methods->request(p->engine, 0, &in);
    }
}

static void set_reservation_timer(struct pipeline *p, int64_t due_ms)
{
    if (due_ms != INT64_MAX)
        sd_event_source_set_time(p->reservation_timer, (uint64_t)due_ms * 1000);
    sd_event_source_set_enabled(p->reservation_timer,
                                due_ms == INT64_MAX ? SD_EVENT_OFF : SD_EVENT_ONESHOT);
}

static int on_reservation_due(sd_event_source *, uint64_t, void *context)
{
    struct pipeline *p = context;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (p->phase == PHASE_FOLLOWING)
        return 0;
    if (p->phase == PHASE_RUNNING && !p->error)
        free_due_readers(p, now_ms);
    const int64_t due_ms = reservations_update(&p->reservations, p->model, now_ms);
    set_reservation_timer(p, due_ms > now_ms ? due_ms : now_ms + AGAIN_MS);
    return 0;
}

int pipeline_attach_reservations(struct pipeline *p)
{
    const int r = sd_event_add_time(p->options.loop, &p->reservation_timer, CLOCK_MONOTONIC, 0,
                                    ACCURACY_USEC, on_reservation_due, p);
    return r < 0 ? r : sd_event_source_set_enabled(p->reservation_timer, SD_EVENT_OFF);
}

/* The timer frees the readers, because the engine may be the caller. */
void pipeline_time_reservations(struct pipeline *p)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (p->phase != PHASE_RUNNING) {
        reservations_fini(&p->reservations);
        return;
    }
    const bool has_any = reservations_update(&p->reservations, p->model, now_ms) != INT64_MAX;
    set_reservation_timer(p, has_any ? now_ms : INT64_MAX);
}

/* Without memory the reservations just last for their time. */
void pipeline_note_fencing(struct pipeline *p, uint32_t node, bool is_fenced)
{
    char id[sizeof("4294967295")];
    snprintf(id, sizeof(id), "%" PRIu32, node);
    if (is_fenced && !p->fenced_nodes)
        p->fenced_nodes = map_create();
    if (p->fenced_nodes && is_fenced)
        map_put(p->fenced_nodes, id, p);
    else if (p->fenced_nodes)
        map_remove(p->fenced_nodes, id);
    pipeline_time_reservations(p);
}
