/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_BACKLOG_H
#define REPLICATION_COROSYNC_BACKLOG_H

#include "replication/corosync/group.h"

/* Corosync keeps all messages for a member that does not read, without a limit. So the senders set
 * one. A member's backlog is what the group has delivered since its last message. A member that has
 * nothing to say sends receipts. */

#define BACKLOG_RECEIPT (4u << 20)     /* a member with this backlog sends a receipt */
#define BACKLOG_SLOW (32u << 20)       /* from here on each node sends only BACKLOG_SLOW_RATE */
#define BACKLOG_FULL (64u << 20)       /* from here on nothing but receipts is sent */
#define BACKLOG_SLOW_RATE (128u << 10) /* bytes per second */

struct backlog {
    struct backlog_member {
        uint32_t node;
        uint64_t bytes;
    } members[GROUP_MAX_NODES];
    size_t count;
    uint64_t next_send_usec;
};

/* Members that stay keep their backlog. */
void backlog_set_members(struct backlog *b, const uint32_t *nodes, size_t count);
void backlog_note_delivery(struct backlog *b, uint32_t sender, size_t size);
/* Returns whether this node has to send a receipt, once for each. */
bool backlog_take_receipt(struct backlog *b, uint32_t self);
/* Returns whether `size` bytes may be sent now, after `on_way` bytes that are not delivered yet. */
bool backlog_admit(struct backlog *b, size_t on_way, size_t size, uint64_t now_usec);

#endif
