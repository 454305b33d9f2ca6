/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <sys/random.h>

#include "base/log.h"
#include "journal/entries.h"
#include "replication/corosync/internal.h"

/* A node that returns asks for the entries that its journal lacks. The primary sends a copy in
 * parts (copy.c), and jobs.c imports them one after the other. */

void catch_up_ask(struct corosync_replication *c)
{
    if (c->catch_up.has_asked || !replica_needs_copy(c->replica))
        return;
    struct buffer m = {0};
    uint64_t revision = journal_last_revision(c->options.journal);
    struct replica_info info;
    replica_get_info(c->replica, &info);
    buffer_append_u32(&m, MESSAGE_COPY_WANTED);
    buffer_append_u64(&m, info.history);
    buffer_append_u64(&m, info.published);
    buffer_append_u64(&m, revision);
    buffer_append_u32(&m, ++c->catch_up.copy_number);
    channel_send(c->channel, &m, false);
    c->catch_up.has_asked = true;
    log_info("catching_up after_revision=%" PRIu64, revision);
}

static void remove_copy_part(struct catch_up *u, struct received_part **at)
{
    struct received_part *p = *at;
    *at = p->next;
    if (!*at)
        u->parts_end = at;
    buffer_fini(&p->data);
    free(p);
}

void catch_up_cancel(struct corosync_replication *c)
{
    struct catch_up *u = &c->catch_up;
    struct received_part **at = c->jobs.job.kind == JOB_IMPORT ? &u->parts->next : &u->parts;
    while (*at)
        remove_copy_part(u, at);
    u->has_asked = false;
}

int catch_up_receive(struct corosync_replication *c, struct reader *in)
{
    struct catch_up *u = &c->catch_up;
    uint32_t target = reader_u32(in), number = reader_u32(in);
    if (in->failed || target != channel_self(c->channel) || !u->has_asked ||
        number != u->copy_number) /* the part belongs to an earlier copy */
        return 0;
    struct received_part *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    int r = copy_expand(in->data + in->at, reader_left(in), &p->data);
    if (r < 0) {
        buffer_fini(&p->data);
        free(p);
        return r;
    }
    *u->parts_end = p;
    u->parts_end = &p->next;
    return 0;
}

static int catch_up_finish(struct corosync_replication *c)
{
    struct journal_place place = {0};
    struct entry_head head = {0};
    int r = journal_get_place(c->options.journal, &place);
    if (r == 0 && place.applied_head.size > 0)
        r = head_decode(place.applied_head.data, place.applied_head.size, &head);
    journal_place_fini(&place);
    if (r < 0)
        return r;
    c->catch_up.has_asked = false;
    jobs_continue_after(c, place.applied);
    log_info("caught_up revision=%" PRIu64, journal_last_revision(c->options.journal));
    if (place.history != c->history) {
        c->host.ended(c->host.context, 0, END_AND_START);
        return 0;
    }
    jobs_reload_model(c);
    return replica_copied(c->replica, place.history, place.applied,
                          journal_last_revision(c->options.journal), &head);
}

int catch_up_imported(struct corosync_replication *c, bool is_last)
{
    remove_copy_part(&c->catch_up, &c->catch_up.parts);
    corosync_send_signal(c, MESSAGE_COPY_TAKEN);
    return is_last ? catch_up_finish(c) : replica_release(c->replica);
}

int catch_up_init(struct corosync_replication *c)
{
    struct catch_up *u = &c->catch_up;
    u->parts_end = &u->parts;
    return getrandom(&u->copy_number, sizeof(u->copy_number), 0) < 0 ? -errno : 0;
}
