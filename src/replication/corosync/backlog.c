/* SPDX-License-Identifier: MIT */
#include "replication/corosync/backlog.h"

#include "base/macro.h"

#define QUEUE_OVERHEAD 256u /* bytes that Corosync adds to each message that it keeps */

void backlog_set_members(struct backlog *b, const uint32_t *nodes, size_t count)
{
    const struct backlog before = *b;
    PRE(count <= GROUP_MAX_NODES);
    b->count = count;
    for (size_t i = 0; i < count; i++) {
        b->members[i] = (struct backlog_member){.node = nodes[i]};
        for (size_t k = 0; k < before.count; k++)
            if (before.members[k].node == nodes[i])
                b->members[i] = before.members[k];
    }
}

void backlog_note_delivery(struct backlog *b, uint32_t sender, size_t size)
{
    for (struct backlog_member *m = b->members; m < b->members + b->count; m++)
        if (m->node == sender)
            m->bytes = 0;
        else
            m->bytes += size + QUEUE_OVERHEAD;
}

bool backlog_take_receipt(struct backlog *b, uint32_t self)
{
    for (struct backlog_member *m = b->members; m < b->members + b->count; m++)
        if (m->node == self && m->bytes >= BACKLOG_RECEIPT) {
            m->bytes = 0;
            return true;
        }
    return false;
}

bool backlog_admit(struct backlog *b, size_t on_way, size_t size, uint64_t now_usec)
{
    uint64_t largest = 0;
    for (size_t i = 0; i < b->count; i++)
        largest = MAX(largest, b->members[i].bytes);
    if (largest + on_way < BACKLOG_SLOW)
        return true;
    if (largest + on_way >= BACKLOG_FULL || now_usec < b->next_send_usec)
        return false;
    b->next_send_usec = now_usec + (size + QUEUE_OVERHEAD) * UINT64_C(1000000) / BACKLOG_SLOW_RATE;
    return true;
}
