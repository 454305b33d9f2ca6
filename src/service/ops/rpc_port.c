/* SPDX-License-Identifier: MIT */
#include "service/ops/rpc_port.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/macro.h"
#include "port/port_table.h"

#define FEED_CHUNK (4u << 10) /* small, because an idle port keeps its last chunk */
#define MAX_AT_A_TIME 64
#define MAX_BYTES_AT_A_TIME (1u << 20) /* approximate limit, so that every reply can be sent */

uint64_t rpc_port_next_revision(const struct rpc_port *p)
{
    return feed_head_revision(pipeline_feed(p->service->pipeline)) + 1;
}

/* ---- the calls that wait ---- */

static void unlink_port_call(struct rpc_port *p, struct rpc_port_call *c)
{
    struct rpc_port_call **at = &p->calls;
    while (*at != c)
        at = &(*at)->next;
    *at = c->next;
    if (!*at)
        p->calls_end = at;
}

static void finish_port_call(struct rpc_port *p, struct rpc_port_call *c, uint32_t result)
{
    unlink_port_call(p, c);
    request_reply(c->request, result);
}

static void on_port_caller_gone(struct rpc_call *, void *data)
{
    struct rpc_port_call *c = data;
    finish_port_call(c->port, c, ERR_CANCELLED);
}

void rpc_port_end_calls(struct rpc_port *p, uint32_t result)
{
    while (p->calls)
        finish_port_call(p, p->calls, result);
}

void rpc_port_unblock(struct rpc_port *p)
{
    p->is_unblocked = true;
    rpc_port_end_calls(p, ERR_INVALID_FUNCTION);
}

/* ---- filling a reply ---- */

static size_t state_event_size(const char *name)
{
    return sizeof(struct rpc_port_state_event) + strlen(name) + 1;
}

static void drop_first_state_event(struct rpc_port *p)
{
    struct rpc_port_state_event *e = p->state_events;
    p->state_events = e->next;
    if (!p->state_events)
        p->state_events_end = &p->state_events;
    rpc_association_give(p->association, RPC_MEMORY, state_event_size(e->name));
    free(e);
}

/* Finds the next notification as port_peek() does. *ret_event is the state event that it stands
 * for, or NULL. */
static enum port_result peek_notification(struct rpc_port *p, struct port_notification *ret,
                                          const struct rpc_port_state_event **ret_event)
{
    const struct rpc_port_state_event *e = p->state_events;
    const enum port_result found = port_peek(p->port, &p->reader.source, ret);
    *ret_event = NULL;
    if (e && (found == PORT_EMPTY ||
              (found == PORT_NOTIFICATION && ret->change.revision >= e->revision))) {
        *ret = (struct port_notification){.key = e->key, .v1_flag = e->flag, .name = e->name};
        *ret_event = e;
        return PORT_NOTIFICATION;
    }
    if (found == PORT_NOTIFICATION && ret->unasked)
        ret->key = p->loss_key;
    return found;
}

static uint32_t state_sequence_of(const struct request *r, const struct change *c)
{
    if (c->kind == CHANGE_NONE)
        return 0;
    const struct object *o = find_object(r, change_kind_info(c->kind)->object, c->object_id);
    return o ? o->state_sequence : 0;
}

static uint32_t fill_single_notification(struct rpc_port_call *c, const struct port_notification *n,
                                         const struct rpc_port_state_event *e)
{
    struct cmrp_GetNotify *a = c->request->args;
    a->notify_key = (uint32_t)n->key;
    a->filter = n->v1_flag;
    a->state_sequence = e ? e->sequence : state_sequence_of(c->request, &n->change);
    return request_set_text(c->request, n->name, &a->name);
}

static uint32_t fill_notification_v1(const struct request *r, const struct port_notification *n,
                                     struct rpc_notification *ret)
{
    ret->key = (uint32_t)n->key;
    ret->filter = n->v1_flag;
    return request_set_text(r, n->name, &ret->name);
}

static uint32_t fill_notification_v2(const struct request *r, const struct port_notification *n,
                                     struct rpc_notification_v2 *ret)
{
    ret->key = (uint32_t)n->key;
    ret->filter = (struct rpc_filter){.object_type = n->v2_type, .flags = n->v2_flag};
    _cleanup_(buffer_fini) struct buffer data = {0};
    if (n->change.kind != CHANGE_NONE && change_v2_buffer(&n->change, &data) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    uint32_t code = request_set_bytes(r, data.data, data.size, &ret->buffer);
    if (!code)
        code = request_set_text(r, n->object_id, &ret->object_id);
    if (!code)
        code = request_set_text(r, n->parent_id, &ret->parent_id);
    if (!code)
        code = request_set_text(r, n->name, &ret->name);
    return code ? code : request_set_text(r, n->type_name, &ret->type);
}

/* Adds a notification to the reply of a call that takes many. */
static uint32_t append_notification(struct rpc_port_call *c, const struct port_notification *n)
{
    const struct request *r = c->request;
    if (c->form == FORM_MANY) {
        struct rpc_notifications *list = &((struct cmrp_GetNotifyAsync *)r->args)->notifications;
        if (!list->entries)
            list->entries = request_alloc(r, MAX_AT_A_TIME * sizeof(*list->entries));
        if (!list->entries)
            return ERR_NOT_ENOUGH_MEMORY;
        uint32_t code = fill_notification_v1(r, n, &list->entries[list->count]);
        list->count += code == ERR_SUCCESS;
        return code;
    }
    struct rpc_notifications_v2 *list = &((struct cmrp_GetNotifyV2 *)r->args)->notifications;
    if (!list->entries)
        list->entries = request_alloc(r, MAX_AT_A_TIME * sizeof(*list->entries));
    if (!list->entries)
        return ERR_NOT_ENOUGH_MEMORY;
    uint32_t code = fill_notification_v2(r, n, &list->entries[list->count]);
    list->count += code == ERR_SUCCESS;
    return code;
}

/* ---- notifications whose reply could not be sent ---- */

static bool has_unsent(const struct rpc_port *p)
{
    return p->unsent.list.count > 0 || p->unsent.list_v2.count > 0;
}

/* Moves the call's notifications to the port, together with their memory. */
static void keep_unsent(struct rpc_port_call *c)
{
    struct rpc_port_unsent *k = &c->port->unsent;
    struct rpc_arena *arena = rpc_call_arena(c->request->call);
    const void *args = c->request->args;

    switch (c->form) {
    case FORM_ONE: {
        const struct cmrp_GetNotify *a = args;
        k->one =
            (struct rpc_notification){.key = a->notify_key, .filter = a->filter, .name = a->name};
        k->sequence = a->state_sequence;
        k->list = (struct rpc_notifications){.entries = &k->one, .count = 1};
        break;
    }
    case FORM_MANY:
        k->list = ((const struct cmrp_GetNotifyAsync *)args)->notifications;
        break;
    case FORM_MANY_V2:
        k->list_v2 = ((const struct cmrp_GetNotifyV2 *)args)->notifications;
        break;
    }
    k->arena = *arena;
    arena->blocks = NULL;
    arena->used = 0;
}

/* Puts the kept notifications into the reply of another call. drop_unsent() follows when that reply
 * is sent. */
static void fill_unsent(struct rpc_port_call *c)
{
    const struct rpc_port_unsent *k = &c->port->unsent;
    void *args = c->request->args;

    if (c->form == FORM_ONE) {
        struct cmrp_GetNotify *a = args;
        const struct rpc_notification *n = &k->list.entries[0];
        a->notify_key = n->key;
        a->filter = n->filter;
        a->name = n->name;
        a->state_sequence = n == &k->one ? k->sequence : 0;
    } else if (c->form == FORM_MANY) {
        ((struct cmrp_GetNotifyAsync *)args)->notifications = k->list;
    } else {
        ((struct cmrp_GetNotifyV2 *)args)->notifications = k->list_v2;
    }
}

static void drop_unsent(struct rpc_port_unsent *k, bool only_first)
{
    if (only_first && k->list.count > 1) {
        k->list.entries++;
        k->list.count--;
        return;
    }
    rpc_arena_fini(&k->arena);
    *k = (struct rpc_port_unsent){0};
}

/* ---- answering ---- */

/* Fills the reply, and consumes only the notifications that it takes. With PORT_NOTIFICATION *ret
 * is the call's result. */
static enum port_result fill_port_call(struct rpc_port_call *c, uint32_t *ret)
{
    struct rpc_port *p = c->port;
    unsigned max = c->form == FORM_ONE ? 1 : MAX_AT_A_TIME, count = 0;
    enum port_result found = PORT_EMPTY;
    const struct rpc_arena *arena = rpc_call_arena(c->request->call);
    port_set_quorum(p->port, feed_has_quorum(p->reader.feed));
    for (*ret = ERR_SUCCESS; count < max && arena->used < MAX_BYTES_AT_A_TIME; count++) {
        struct port_notification n;
        const struct rpc_port_state_event *e;
        found = peek_notification(p, &n, &e);
        if (found != PORT_NOTIFICATION)
            break;
        *ret =
            c->form == FORM_ONE ? fill_single_notification(c, &n, e) : append_notification(c, &n);
        if (*ret)
            break;
        if (e)
            drop_first_state_event(p);
        else
            port_consume(p->port);
    }
    if (count > 0)
        *ret = ERR_SUCCESS; /* the consumed notifications must be sent */
    return count > 0 || *ret ? PORT_NOTIFICATION : found;
}

/* Ends the first call. If its reply cannot be sent, the notifications stay with the port. */
static void send_notifications(struct rpc_port *p)
{
    struct rpc_port_call *c = p->calls;
    struct rpc_call *call = c->request->call;
    bool was_unsent = has_unsent(p), is_one = c->form == FORM_ONE;

    unlink_port_call(p, c);
    if (was_unsent)
        fill_unsent(c);
    rpc_op_set_status(c->request->op, c->request->args, ERR_SUCCESS);
    uint32_t fault = rpc_try_reply(call);
    if (fault == 0) {
        if (was_unsent)
            drop_unsent(&p->unsent, is_one);
        return;
    }
    if (!was_unsent)
        keep_unsent(c);
    rpc_fault(call, fault);
}

static void rpc_port_serve(struct rpc_port *p)
{
    while (p->calls) {
        uint32_t result = ERR_SUCCESS;
        enum port_result found =
            has_unsent(p) ? PORT_NOTIFICATION : fill_port_call(p->calls, &result);
        if (found == PORT_UNAVAILABLE && p->reader.error != 0) {
            /* Nothing else would wake these calls. They get the error, and the next call tries
             * again. */
            rpc_port_end_calls(p, p->reader.error);
            port_reader_retry(&p->reader);
        }
        if (found != PORT_NOTIFICATION)
            return;
        if (result == ERR_SUCCESS)
            send_notifications(p);
        else
            finish_port_call(p, p->calls, result);
    }
}

/* ---- the journal ---- */

struct journal_fetch {
    struct journal_reader_job job;
    struct rpc_port *port; /* NULL after the port was closed */
    uint32_t number;
};

static void on_port_journal_fetched(struct journal_reader_job *job)
{
    struct journal_fetch *f = container_of(job, struct journal_fetch, job);
    struct rpc_port *p = f->port;
    uint32_t error = job->result == 0         ? 0
                     : job->result == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY
                                              : ERR_IO_DEVICE;

    if (p) {
        p->fetch = NULL;
        port_reader_fetched(&p->reader, f->number, error, &job->records, job->first_kept);
        if (error != 0 && !p->calls)
            port_reader_retry(&p->reader); /* a later call must not get this error */
    }
    buffer_fini(&job->records);
    free(f);
    if (p)
        rpc_port_serve(p);
}

static uint32_t rpc_port_fetch_journal(struct port_reader *r, uint64_t from, uint32_t number)
{
    struct rpc_port *p = container_of(r, struct rpc_port, reader);
    struct journal_fetch *f = calloc(1, sizeof(*f));
    if (!f)
        return ERR_NOT_ENOUGH_MEMORY;
    f->job = (struct journal_reader_job){
        .from = from, .max_bytes = PORT_READER_JOURNAL_CHUNK, .done = on_port_journal_fetched};
    f->port = p;
    f->number = number;
    p->fetch = f;
    journal_reader_read(p->service->reader, &f->job);
    return 0;
}

void rpc_port_wait(struct rpc_port *p, struct request *r, enum rpc_port_form form)
{
    struct rpc_port_call *c = request_alloc(r, sizeof(*c));
    if (!c || p->is_unblocked) {
        request_reply(r, c ? ERR_INVALID_FUNCTION : ERR_NOT_ENOUGH_MEMORY);
        return;
    }
    *c = (struct rpc_port_call){.request = r, .form = form, .port = p};
    *p->calls_end = c;
    p->calls_end = &c->next;
    rpc_call_on_gone(r->call, on_port_caller_gone, c);
    rpc_port_serve(p);
}

/* ---- the port ---- */

bool rpc_port_has_room(struct rpc_port *p)
{
    uint64_t now = p->port->registration_count + 1;
    rpc_association_give(p->association, RPC_REGISTRATIONS,
                         p->charged - now); /* those that have ended */
    p->charged = now;
    if (!rpc_association_take(p->association, RPC_REGISTRATIONS, 1))
        return false;
    p->charged++;
    return true;
}

int rpc_port_create(struct service *s, enum port_version version, struct rpc_association *a,
                    const struct principal *client, struct rpc_port **ret)
{
    if (!rpc_association_take(a, RPC_REGISTRATIONS, 1))
        return -ENOSPC;
    struct rpc_port *p = calloc(1, sizeof(*p));
    if (!p) {
        rpc_association_give(a, RPC_REGISTRATIONS, 1);
        return -ENOMEM;
    }
    p->service = s;
    p->association = a;
    p->charged = 1;
    p->client = client;
    p->id = ++s->last_handle_id;
    p->created_ns = clock_now_ns(CLOCK_REALTIME);
    p->calls_end = &p->calls;
    p->state_events_end = &p->state_events;
    const char *cluster_name = model_cluster(pipeline_model(s->pipeline))->o.name;
    p->port = port_create(version, cluster_name, rpc_port_next_revision(p));
    if (!p->port) {
        rpc_association_give(a, RPC_REGISTRATIONS, 1);
        free(p);
        return -ENOMEM;
    }
    port_reader_init(&p->reader, pipeline_feed(s->pipeline), FEED_CHUNK, rpc_port_fetch_journal);
    p->link = &s->ports;
    p->next = s->ports;
    if (p->next)
        p->next->link = &p->next;
    s->ports = p;
    *ret = p;
    return 0;
}

void rpc_port_close(struct rpc_port *p)
{
    rpc_port_end_calls(p, ERR_NO_MORE_ITEMS);
    *p->link = p->next;
    if (p->next)
        p->next->link = p->link;
    while (p->state_events)
        drop_first_state_event(p);
    drop_unsent(&p->unsent, false);
    rpc_association_give(p->association, RPC_REGISTRATIONS, p->charged);
    if (p->fetch)
        p->fetch->port = NULL;
    port_reader_fini(&p->reader);
    port_destroy(p->port);
    free(p);
}

int rpc_port_put_state(struct rpc_port *p, uint32_t key, uint32_t flag, uint32_t sequence,
                       const char *name)
{
    const size_t size = state_event_size(name);
    if (!rpc_association_take(p->association, RPC_MEMORY, size))
        return -ENOMEM;
    struct rpc_port_state_event *e = malloc(size);
    if (!e) {
        rpc_association_give(p->association, RPC_MEMORY, size);
        return -ENOMEM;
    }
    *e = (struct rpc_port_state_event){
        .key = key, .flag = flag, .sequence = sequence, .revision = rpc_port_next_revision(p)};
    memcpy(e->name, name, strlen(name) + 1);
    *p->state_events_end = e;
    p->state_events_end = &e->next;
    rpc_port_serve(p);
    return 0;
}

void rpc_port_report_losses(struct rpc_port *p, uint32_t key)
{
    p->port->report_lost = true;
    p->loss_key = key;
}

void rpc_ports_published(struct service *s)
{
    for (struct rpc_port *p = s->ports, *next; p; p = next) {
        next = p->next;
        rpc_port_serve(p);
    }
}

void rpc_ports_handle_closed(struct service *s, uint64_t owner)
{
    for (struct rpc_port *p = s->ports; p; p = p->next)
        port_handle_closed(p->port, owner, rpc_port_next_revision(p));
}

static struct port_info rpc_port_info(const struct rpc_port *p)
{
    struct port_info info = {.id = p->id,
                             .version = p->port->version,
                             .registrations = (uint32_t)p->port->registration_count,
                             .created_ns = p->created_ns,
                             .revision = p->port->revision,
                             .delivered = p->port->delivered,
                             .lost = p->port->lost};
    memcpy(info.kinds, p->port->kinds, sizeof(info.kinds));
    for (const struct rpc_port_call *c = p->calls; c; c = c->next)
        info.waiting++;
    return info;
}

int rpc_port_list(const struct service *s, struct buffer *out)
{
    int r = 0;
    for (const struct rpc_port *p = s->ports; p && r == 0; p = p->next) {
        struct port_listing line = {.pid = p->client->pid,
                                    .uid = p->client->uid,
                                    .program = p->client->program,
                                    .port = rpc_port_info(p)};
        r = port_listing_append(&line, out);
    }
    return r;
}
