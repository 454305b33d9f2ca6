/* SPDX-License-Identifier: MIT */
#include "lib/notify/format.h"

#include <pwd.h>
#include <stdio.h>

#include "base/error.h"
#include "base/text.h"
#include "clusport.h"
#include "event/columns.h"
#include "event/event.h"
#include "lib/api.h"
#include "lib/notify/port_names.h"
#include "lib/notify/turn.h"

#define LARGEST_BATCH (1u << 20) /* ClusportGetEvents() adds no event to so many bytes */

struct account_name {
    uint32_t uid;
    char text[256]; /* "" before the first lookup */
};

/* The port's lock protects the fields that change. */
struct notify_format {
    DWORD form;             /* CLUSPORT_FORMAT_* without the flags */
    bool has_foreign_users; /* local accounts do not apply */
    struct port_names names;
    struct account_name user; /* the last one, because events come in bursts */
};

static DWORD form_of_format(DWORD format)
{
    return format & ~CLUSPORT_FORMAT_FOREIGN_USERS;
}

bool notify_format_is_known(DWORD format)
{
    const DWORD form = form_of_format(format);
    return format == 0 || (form >= CLUSPORT_FORMAT_JSON && form <= CLUSPORT_FORMAT_COLUMNS);
}

void notify_format_destroy(struct notify_format *f)
{
    if (!f)
        return;
    port_names_fini(&f->names);
    free(f);
}

uint32_t notify_format_attach(struct notify_port *p, struct api_object *cluster, DWORD format,
                              const struct port_registration *filters, size_t count,
                              bool begins_later)
{
    char address[SESSION_ADDRESS_SIZE];
    struct notify_format *f = calloc(1, sizeof(*f));
    if (!f)
        return ERR_NOT_ENOUGH_MEMORY;
    session_address(cluster->session, address);
    f->form = form_of_format(format);
    f->has_foreign_users = *address || f->form != format;
    pthread_mutex_lock(&p->lock);
    p->format = f;
    const uint32_t error =
        port_names_attach_locked(&f->names, p, cluster, f->form, filters, count, begins_later);
    pthread_mutex_unlock(&p->lock);
    return error;
}

void notify_format_start_over_locked(struct notify_port *p)
{
    port_names_note_missed(&p->format->names);
}

const struct event_names *notify_format_names(const struct notify_format *f)
{
    return &f->names.table;
}

/* ---- names of users ---- */

static bool must_look_up_user(const struct notify_format *f, const struct change *c)
{
    return f->form != CLUSPORT_FORMAT_COLUMNS && (!*f->user.text || f->user.uid != c->actor.uid) &&
           event_is_by_local_user(c);
}

/* Finds the account's name, or "uid N". That may be slow, so it releases the lock meanwhile. */
static void name_event_user_locked(struct notify_port *p, uint32_t uid)
{
    struct account_name name = {.uid = uid};
    char strings[4096];
    struct passwd entry, *found = NULL;
    pthread_mutex_unlock(&p->lock);
    if ((uid == 0 || !p->format->has_foreign_users) &&
        getpwuid_r(uid, &entry, strings, sizeof(strings), &found) == 0 && found &&
        strlen(found->pw_name) < sizeof(name.text) &&
        text_is_utf8(found->pw_name, strlen(found->pw_name)))
        snprintf(name.text, sizeof(name.text), "%s", found->pw_name);
    if (!*name.text)
        snprintf(name.text, sizeof(name.text), "uid %u", (unsigned)uid);
    pthread_mutex_lock(&p->lock);
    p->format->user = name;
}

const char *notify_format_user_locked(const struct notify_port *p, const struct change *c)
{
    if (c->actor.uid == EVENT_REMOTE_UID)
        return c->actor.program;
    return event_is_by_local_user(c) ? p->format->user.text : "";
}

/* ---- events ---- */

uint32_t notify_format_wait_and_lock(struct notify_port *p, DWORD milliseconds,
                                     struct port_notification *ret)
{
    struct notify_format *f = p->format;
    for (;;) {
        uint32_t error = notify_port_wait_and_lock(p, milliseconds, ret);
        if (error != 0)
            return error;
        const uint32_t uid = ret->change.actor.uid;
        if (port_names_lack(&f->names, p, &ret->change)) {
            error = port_names_fetch_locked(&f->names, p, &ret->change);
        } else if (must_look_up_user(f, &ret->change)) {
            notify_port_unlock(p, false);
            pthread_mutex_lock(&p->lock);
            name_event_user_locked(p, uid);
        } else {
            return 0;
        }
        pthread_mutex_unlock(&p->lock);
        if (error != 0)
            return error;
    }
}

/* Brings the names up to this notification. Returns false without memory. */
static bool prepare_event_locked(struct notify_port *p, const struct port_notification *n,
                                 struct event *ret)
{
    struct notify_format *f = p->format;
    *ret = (struct event){.notification = n,
                          .names = &f->names.table,
                          .history = n->new_history ? notify_rollback_history_locked(p) : "",
                          .user = notify_format_user_locked(p, &n->change),
                          .turn = notify_turn_of_event_locked(p, n)};
    return port_names_advance(&f->names, n);
}

void notify_format_append_locked(struct notify_port *p, const struct port_notification *n,
                                 struct buffer *out)
{
    const DWORD form = p->format->form;
    struct event e;
    if (!prepare_event_locked(p, n, &e))
        out->failed = true;
    else if (form == CLUSPORT_FORMAT_JSON)
        event_put_json(out, &e);
    else if (form != CLUSPORT_FORMAT_COLUMNS)
        event_append_text(out, &e, form == CLUSPORT_FORMAT_SHORT_TEXT);
}

/* ---- many events at once ---- */

struct event_batch {
    struct buffer out; /* begins with room for a CLUSPORT_EVENTS */
    struct event_columns columns;
    size_t size; /* what `out` will have in the end, without the NUL */
};

static void event_batch_fini(struct event_batch *b)
{
    buffer_fini(&b->out);
    event_columns_fini(&b->columns);
}

/* Returns false if memory is lacking for the event, which the batch then does not have. */
static bool add_to_batch_locked(struct notify_port *p, const struct port_notification *n,
                                struct event_batch *b)
{
    struct event e;
    if (p->format->form == CLUSPORT_FORMAT_COLUMNS) {
        if (!prepare_event_locked(p, n, &e) || event_columns_add(&b->columns, &e, &b->out) < 0)
            return false;
        b->size = b->out.size + event_columns_size(&b->columns);
        return true;
    }
    const size_t before = b->out.size;
    notify_format_append_locked(p, n, &b->out);
    const bool fits = buffer_append(&b->out, "\n", sizeof("\n")) == 0;
    b->size = b->out.size = fits ? b->out.size - 1 : before;
    return fits;
}

static bool jumps_the_queue(const struct port_notification *n)
{
    return n->change.kind == CHANGE_NONE &&
           (n->currency == PORT_STALE || n->v1_flag == change_kind_info(CHANGE_QUORUM_STATE)->v1);
}

/* Appends *n and the notifications of its sort that follow at once, and moves the port behind them.
 * Returns their number. */
static DWORD fill_batch_locked(struct notify_port *p, struct port_notification *n, DWORD max,
                               struct event_batch *b)
{
    const bool is_notice = n->change.kind == CHANGE_NONE, is_initial = n->change.initial;
    for (DWORD count = 0;;) {
        if (!add_to_batch_locked(p, n, b))
            return count;
        count++;
        if (!notify_port_next_locked(p, n) || is_notice || count >= max ||
            b->size >= LARGEST_BATCH || n->change.kind == CHANGE_NONE ||
            n->change.initial != is_initial || port_names_lack(&p->format->names, p, &n->change) ||
            must_look_up_user(p->format, &n->change))
            return count;
    }
}

DWORD WINAPI ClusportGetEvents(HCHANGE hPort, DWORD dwMilliseconds, DWORD dwMaxCount,
                               CLUSPORT_EVENTS **ppEvents)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_ANY);
    _cleanup_(event_batch_fini) struct event_batch b = {0};
    CLUSPORT_EVENTS events = {.cbSize = sizeof(events)};
    struct port_notification n;
    uint64_t revision;
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!ppEvents || !p->format)
        return ERR_INVALID_PARAMETER;
    const uint32_t error = dwMaxCount > 0 ? notify_format_wait_and_lock(p, dwMilliseconds, &n)
                                          : notify_port_wait_and_lock(p, 0, &n);
    if (error != 0)
        return error;
    if (dwMaxCount == 0 && !jumps_the_queue(&n)) {
        notify_port_unlock(p, false);
        return WAIT_TIMEOUT;
    }
    buffer_append_zero(&b.out, sizeof(events));
    events.dwCount = fill_batch_locked(p, &n, dwMaxCount, &b);
    if (notify_port_position_locked(p, &revision)) {
        events.ullRevision = revision;
        events.llTime = port_reader_recall_time(&p->reader, revision);
        snprintf(events.szHistory, sizeof(events.szHistory), "%s",
                 notify_rollback_history_locked(p));
    }
    notify_port_unlock(p, false);
    if (events.dwCount == 0)
        return ERR_NOT_ENOUGH_MEMORY;
    b.out.failed = false; /* it has room for the events that were taken */
    if (p->format->form == CLUSPORT_FORMAT_COLUMNS)
        event_columns_append(&b.out, &b.columns);
    b.out.data[b.out.size] = '\0';
    events.pData = (const char *)b.out.data + sizeof(events);
    events.cbData = (DWORD)(b.out.size - sizeof(events));
    memcpy(b.out.data, &events, sizeof(events));
    *ppEvents = (void *)buffer_take(&b.out, NULL);
    return ERR_SUCCESS;
}
