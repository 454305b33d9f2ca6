/* SPDX-License-Identifier: MIT */
#include "lib/notify_format.h"

#include <pwd.h>
#include <stdio.h>

#include "base/error.h"
#include "base/text.h"
#include "clusport.h"
#include "event/columns.h"
#include "event/event.h"
#include "lib/api.h"
#include "lib/read_objects.h"

/* The port reads the present names once, and then learns from the changes that it passes, whatever
 * its filters are. A question for a single name would come too late for a deleted object.
 *
 * The service and the database of accounts may be slow, so they are asked without the port's
 * lock. */

#define LARGEST_BATCH (1u << 20) /* ClusportGetEvents() adds no event to so many bytes */

struct account_name {
    uint32_t uid;
    char text[256]; /* "" before the first lookup */
};

/* The port's lock protects the fields that change. */
struct notify_format {
    struct port_source source; /* passes the reader's changes on to the port */
    struct port_source *reader;
    uint64_t naming_kinds[PORT_KIND_WORDS];
    DWORD form;                 /* CLUSPORT_FORMAT_* without the flags */
    bool has_foreign_users;     /* local accounts do not apply */
    struct api_object *cluster; /* a reference */
    struct event_names names;
    bool lacks_names;          /* changes of names may have been missed */
    uint64_t asked_generation; /* the connection that was asked for them since then */
    struct account_name user;  /* the last one, because events come in bursts */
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
    event_names_fini(&f->names);
    object_unref(f->cluster);
    free(f);
}

/* ---- names of objects ---- */

static void note_missed_names(struct notify_format *f)
{
    f->lacks_names = true;
    f->asked_generation = 0;
}

static enum port_source_result on_port_wants_change(struct port_source *s, uint64_t from,
                                                    const uint64_t *kinds, const void **ret,
                                                    size_t *ret_size, uint64_t *ret_next)
{
    struct notify_format *f = container_of(s, struct notify_format, source);
    uint64_t all[PORT_KIND_WORDS];
    struct change c;
    for (size_t i = 0; i < PORT_KIND_WORDS; i++)
        all[i] = kinds[i] | f->naming_kinds[i];
    const enum port_source_result result =
        f->reader->methods->next(f->reader, from, all, ret, ret_size, ret_next);
    if (result == SOURCE_RECORD && filter_has_kind(f->naming_kinds, change_peek_kind(*ret)) &&
        change_decode(*ret, *ret_size, &c) == 0 && event_names_learn(&f->names, &c) < 0)
        note_missed_names(f);
    return result;
}

/* Returns the types of the objects that the events of these kinds can name by their ids. */
static uint32_t types_named_by(const uint64_t *kinds, DWORD form)
{
    const bool is_text = form == CLUSPORT_FORMAT_TEXT || form == CLUSPORT_FORMAT_SHORT_TEXT;
    uint32_t types = 1u << OBJECT_CLUSTER | 1u << OBJECT_NODE;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        if (!filter_has_kind(kinds, kind))
            continue;
        if (change_kind_info(kind)->object == OBJECT_RESOURCE ||
            event_type_of_ids(kind) == OBJECT_GROUP)
            types |= 1u << OBJECT_GROUP;
        if (is_text && event_type_of_ids(kind) == OBJECT_RESOURCE)
            types |= 1u << OBJECT_RESOURCE;
    }
    return types;
}

/* Returns a reference to another port's list with these names, or NULL. */
static struct name_list *find_equal_name_list(const char *pairs, size_t size)
{
    struct name_list *found = NULL;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (!found && p->format && name_list_equals(p->format->names.read, pairs, size))
            found = name_list_ref(p->format->names.read);
        pthread_mutex_unlock(&p->lock);
    }
    return found;
}

/* Fills a table that has only its types. The cluster is the first object of the answer. */
static uint32_t read_event_names(struct api_object *cluster, struct event_names *names)
{
    static const DWORD parts[] = {ClusportPartId, ClusportPartName};
    const CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                                  .dwTypes = names->types,
                                  .pdwParts = parts,
                                  .cParts = ARRAY_SIZE(parts)};
    _cleanup_free_ CLUSPORT_OBJECTS *all = NULL;
    const uint32_t error = read_objects(cluster, &query, &all);
    if (error != 0)
        return error;
    if (all->cOfType[OBJECT_CLUSTER] > 0 && event_names_set_cluster(names, all->ppszParts[1]) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    names->read = find_equal_name_list(all->pTexts, all->cbTexts);
    if (!names->read)
        names->read = name_list_create(all->pTexts, all->cbTexts, all->cObjects);
    return names->read ? 0 : ERR_NOT_ENOUGH_MEMORY;
}

/* Replaces the port's names by the present ones. It releases the lock in the meantime. */
static uint32_t renew_names_locked(struct notify_port *p)
{
    struct notify_format *f = p->format;
    struct event_names present = {.types = f->names.types};
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = read_event_names(f->cluster, &present);
    pthread_mutex_lock(&p->lock);
    event_names_fini(error == 0 ? &f->names : &present);
    if (error == 0) {
        f->names = present;
        f->lacks_names = false;
    }
    return error;
}

uint32_t notify_format_attach(struct notify_port *p, struct api_object *cluster, DWORD format,
                              bool begins_later)
{
    static const struct port_source_methods methods = {.next = on_port_wants_change};
    char address[SESSION_ADDRESS_SIZE];
    struct notify_format *f = calloc(1, sizeof(*f));
    if (!f)
        return ERR_NOT_ENOUGH_MEMORY;
    session_address(cluster->session, address);
    handle_ref(&cluster->handle);
    *f = (struct notify_format){.source.methods = &methods,
                                .reader = &p->reader.source,
                                .form = form_of_format(format),
                                .has_foreign_users = *address || form_of_format(format) != format,
                                .cluster = cluster};
    pthread_mutex_lock(&p->lock);
    p->format = f;
    p->source = &f->source;
    f->names.types = p->port ? types_named_by(p->port->kinds, f->form) : 0;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (event_names_need_kind(&f->names, kind))
            filter_add_kind(f->naming_kinds, kind);
    const uint32_t error = renew_names_locked(p);
    f->lacks_names = begins_later;
    pthread_mutex_unlock(&p->lock);
    return begins_later ? 0 : error;
}

/* The port's own events do not wait for names, because they may say that the service is silent. */
static bool must_renew_names(const struct notify_format *f, const struct change *c)
{
    if (!f->lacks_names || c->kind == CHANGE_NONE)
        return false;
    const uint64_t generation = session_generation(f->cluster->session);
    return generation != 0 && generation != f->asked_generation;
}

/* ---- names of users ---- */

static bool must_look_up_user(const struct notify_format *f, const struct change *c)
{
    return f->form != CLUSPORT_FORMAT_COLUMNS && (!*f->user.text || f->user.uid != c->actor.uid) &&
           event_is_by_local_user(c);
}

/* Finds the account's name, or "uid N". It releases the lock in the meantime. */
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
        strcpy(name.text, found->pw_name);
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
        const uint32_t error = notify_port_wait_and_lock(p, milliseconds, ret);
        if (error != 0)
            return error;
        const bool renews = must_renew_names(f, &ret->change);
        const uint32_t uid = ret->change.actor.uid;
        if (!renews && !must_look_up_user(f, &ret->change))
            return 0;
        notify_port_unlock(p, false);
        pthread_mutex_lock(&p->lock);
        if (renews) {
            f->asked_generation = session_generation(f->cluster->session);
            renew_names_locked(p); /* after a failure the old names are better than no event */
        } else {
            name_event_user_locked(p, uid);
        }
        pthread_mutex_unlock(&p->lock);
    }
}

/* Brings the names up to this notification. Returns false without memory. */
static bool prepare_event_locked(struct notify_port *p, const struct port_notification *n,
                                 struct event *ret)
{
    struct notify_format *f = p->format;
    *ret = (struct event){.notification = n,
                          .names = &f->names,
                          .history = n->new_history ? notify_rollback_history_locked(p) : "",
                          .user = notify_format_user_locked(p, &n->change)};
    if (n->lost_first)
        note_missed_names(f);
    /* A port that reads old changes learns here of objects that are gone by now. */
    return n->change.kind == CHANGE_NONE || event_names_learn(&f->names, &n->change) == 0;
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
            n->change.initial != is_initial || must_renew_names(p->format, &n->change) ||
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
    if (port_position(p->port, &revision)) {
        events.ullRevision = revision;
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
