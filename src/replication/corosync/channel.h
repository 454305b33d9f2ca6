/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_CHANNEL_H
#define REPLICATION_COROSYNC_CHANNEL_H

#include <systemd/sd-event.h>

#include "base/buffer.h"
#include "replication/corosync/group.h"

/* Carries messages of any size between the services of a cluster, over a group of Corosync. All
 * members get the same messages in the same order. The channel joins the group, and joins again
 * after it has lost Corosync. */

struct channel;

struct channel_events {
    /* count is 0 if this node is not in the group. For `ended` see group.h. */
    void (*members)(void *context, const uint32_t *nodes, size_t count, const uint32_t *ended,
                    size_t ended_count);
    void (*ring)(void *context, const uint32_t *nodes, size_t count);
    void (*message)(void *context, uint32_t node, const void *data, size_t size);
    /* All bulk messages have left, and there is room for more. */
    void (*drained)(void *context);
    void *context;
    void (*delivered)(
        void *context); /* comes before each part of a message, and each probe; may be NULL */
};

int channel_create(sd_event *loop, const struct group_methods *methods,
                   const struct channel_events *events, struct channel **ret);
void channel_destroy(struct channel *c); /* leaves the group cleanly; accepts NULL */

/* Takes the contents of *message, and sends it as soon as Corosync accepts it. Bulk messages wait
 * for all other messages, and for earlier bulk messages. */
void channel_send(struct channel *c, struct buffer *message, bool is_bulk);
/* Sends a short message from any thread. Returns false if it cannot leave now; then use
 * channel_send(). */
bool channel_send_now(struct channel *c, const struct buffer *message);
/* Sends an empty part, which overtakes the waiting messages, and which all releases ignore. */
void channel_probe(struct channel *c);
bool channel_has_bulk(const struct channel *c); /* true while bulk messages wait */
/* Drops the waiting messages, and soon leaves the group and joins it again. */
void channel_rejoin(struct channel *c);
/* Makes the channel join or leave the group. Initially it is on. */
void channel_set_on(struct channel *c, bool is_on);
bool channel_reaches_corosync(const struct channel *c); /* at the last attempt to join */
uint32_t channel_self(const struct channel *c);         /* 0 before the first join */
int channel_configured(struct channel *c, struct group_node *nodes, size_t max);

#endif
