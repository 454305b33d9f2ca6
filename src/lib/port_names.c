/* SPDX-License-Identifier: MIT */
#include "lib/port_names.h"

#include <errno.h>

#include "base/clock.h"
#include "base/error.h"
#include "event/event.h"
#include "lib/notify_format.h"
#include "lib/read_objects.h"
#include "lib/session_internal.h"
#include "port/selected.h"
#include "rpc/slow_job.h"

/* The port reads the present names once, and then learns from the changes that it passes, whatever
 * its filters are. A filter for all objects reads all names, and any other only those of its
 * resources' groups.
 *
 * So an event may have an id that the port does not know. Its object may be renamed or deleted by
 * now, and then the changes ahead in the feed have the name. Otherwise the service has it.
 *
 * The service may be slow, so it is asked without the port's lock. */

#define MAX_QUESTIONS 16 /* for parts of the names; reading all is cheaper than many more */
#define LOOKUP_MS 3000   /* then the event comes without the name */
#define AHEAD_CHUNK (32u << 10)

static const uint8_t own_name[] = {PART_ID, PART_NAME}, group_name[] = {PART_GROUP_ID, PART_GROUP};

void port_names_fini(struct port_names *n)
{
    event_names_fini(&n->table);
    object_unref(n->cluster);
}

/* ---- following changes ---- */

static void note_missed_names(struct port_names *n)
{
    n->has_missed = true;
    n->asked_generation = 0;
}

static enum port_source_result on_port_wants_change(struct port_source *s, uint64_t from,
                                                    const uint64_t *kinds, const void **ret,
                                                    size_t *ret_size, uint64_t *ret_next)
{
    struct port_names *n = container_of(s, struct port_names, source);
    uint64_t all[PORT_KIND_WORDS];
    struct change c;
    for (size_t i = 0; i < PORT_KIND_WORDS; i++)
        all[i] = kinds[i] | n->naming_kinds[i];
    const enum port_source_result result =
        n->reader->methods->next(n->reader, from, all, ret, ret_size, ret_next);
    if (result == SOURCE_RECORD && filter_has_kind(n->naming_kinds, change_peek_kind(*ret)) &&
        change_decode(*ret, *ret_size, &c) == 0 && event_names_learn(&n->table, &c) < 0)
        note_missed_names(n);
    return result;
}

bool port_names_advance(struct port_names *n, const struct port_notification *to)
{
    if (to->lost_first)
        note_missed_names(n);
    /* A port that reads old changes learns here of objects that are gone by now. */
    return to->change.kind == CHANGE_NONE || event_names_learn(&n->table, &to->change) == 0;
}

/* ---- the present names ---- */

/* Returns a reference to another port's list with these names, or NULL. */
static struct name_list *find_equal_name_list(const char *pairs, size_t size)
{
    struct name_list *found = NULL;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        struct name_list *other = p->format ? notify_format_names(p->format)->read : NULL;
        if (!found && name_list_equals(other, pairs, size))
            found = name_list_ref(other);
        pthread_mutex_unlock(&p->lock);
    }
    return found;
}

static bool is_for_all_objects(const struct port_registration *r)
{
    return !r->object_id && !r->selection;
}

/* Fills a table that has only its types: with all objects of `types`, of which the cluster is the
 * first, and with the groups of the filters' resources. */
static uint32_t read_event_names(struct api_object *cluster, uint32_t types,
                                 const struct port_registration *filters, size_t filter_count,
                                 struct event_names *names)
{
    _cleanup_free_ CLUSPORT_OBJECTS *all = NULL;
    _cleanup_(buffer_fini) struct buffer pairs = {0};
    uint32_t error =
        read_objects(cluster, &(struct object_query){types, "", own_name, 2}, NULL, &all);
    if (error != 0)
        return error;
    size_t count = all->cObjects;
    buffer_append(&pairs, all->pTexts, all->cbTexts);
    for (size_t i = 0; i < filter_count && !(types & 1u << OBJECT_GROUP); i++) {
        _cleanup_free_ CLUSPORT_OBJECTS *groups = NULL;
        const struct object_query q = {1u << OBJECT_RESOURCE, filters[i].object_id ?: "",
                                       group_name, 2};
        if (!filter_has_type(filters[i].kinds, OBJECT_RESOURCE))
            continue;
        if ((error = read_objects(cluster, &q, filters[i].selection, &groups)) != 0)
            return error;
        count += groups->cObjects;
        buffer_append(&pairs, groups->pTexts, groups->cbTexts);
    }
    if (buffer_failed(&pairs) ||
        (all->cOfType[OBJECT_CLUSTER] > 0 && event_names_set_cluster(names, all->ppszParts[1]) < 0))
        return ERR_NOT_ENOUGH_MEMORY;
    const char *texts = pairs.size > 0 ? (const char *)pairs.data : "";
    names->read =
        find_equal_name_list(texts, pairs.size) ?: name_list_create(texts, pairs.size, count);
    return names->read ? 0 : ERR_NOT_ENOUGH_MEMORY;
}

/* Replaces the port's names by the present ones. It releases the lock in the meantime. */
static uint32_t renew_names_locked(struct port_names *n, struct notify_port *p,
                                   const struct port_registration *filters, size_t count)
{
    struct event_names present = {.types = n->table.types};
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = read_event_names(n->cluster, n->whole_types, filters, count, &present);
    pthread_mutex_lock(&p->lock);
    event_names_fini(error == 0 ? &n->table : &present);
    if (error == 0) {
        n->table = present;
        n->has_missed = false;
        n->partial_types = present.types & ~n->whole_types;
        n->seen_ahead = n->lookups = 0;
    }
    return error;
}

/* Returns the types of the objects that the events of these kinds can name by their ids. */
static uint32_t types_named_by(const uint64_t *kinds, uint32_t types_in_values)
{
    uint32_t types = 0;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        if (!filter_has_kind(kinds, kind))
            continue;
        if (change_kind_info(kind)->object == OBJECT_RESOURCE)
            types |= 1u << OBJECT_GROUP;
        types |= 1u << event_type_of_ids(kind) & types_in_values;
    }
    return types;
}

uint32_t port_names_attach_locked(struct port_names *n, struct notify_port *p,
                                  struct api_object *cluster, DWORD form,
                                  const struct port_registration *filters, size_t count,
                                  bool begins_later)
{
    static const struct port_source_methods methods = {.next = on_port_wants_change};
    handle_ref(&cluster->handle);
    n->cluster = cluster;
    n->source.methods = &methods;
    n->reader = &p->reader.source;
    p->source = &n->source;
    if (form != CLUSPORT_FORMAT_JSON)
        n->types_in_values |= 1u << OBJECT_GROUP;
    if (form == CLUSPORT_FORMAT_TEXT || form == CLUSPORT_FORMAT_SHORT_TEXT)
        n->types_in_values |= 1u << OBJECT_RESOURCE;
    n->table.types = n->whole_types = 1u << OBJECT_CLUSTER | 1u << OBJECT_NODE;
    for (size_t i = 0; i < count; i++) {
        const uint32_t types = types_named_by(filters[i].kinds, n->types_in_values);
        n->table.types |= types;
        if (is_for_all_objects(&filters[i]) || count > MAX_QUESTIONS)
            n->whole_types |= types;
    }
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (event_names_need_kind(&n->table, kind))
            filter_add_kind(n->naming_kinds, kind);
    const uint32_t error = renew_names_locked(n, p, filters, begins_later ? 0 : count);
    n->has_missed = begins_later;
    return begins_later ? 0 : error;
}

/* ---- unknown ids ---- */

/* Returns the type of the first id in the change that the port must find, and leaves that id in
 * *ret; or OBJECT_NONE. */
static enum object_type find_unknown_id(const struct port_names *n, const struct change *c,
                                        struct buffer *ret)
{
    if (event_object_type(c) == OBJECT_RESOURCE && n->partial_types & 1u << OBJECT_GROUP &&
        event_names_lack(&n->table, c->parent_id)) {
        buffer_append(ret, c->parent_id, strlen(c->parent_id) + 1);
        return OBJECT_GROUP;
    }
    const enum object_type type = event_type_of_ids(c->kind);
    for (int i = 0; i < 2 && n->partial_types & n->types_in_values & 1u << type; i++) {
        const struct plain_value v = event_value(c, i ? &c->new_value : &c->old_value);
        const bool has_ids = v.form == PLAIN_TEXT || v.form == PLAIN_TEXTS;
        for (size_t at = 0; has_ids && plain_value_append_item(ret, &v, &at); ret->size = 0)
            if (buffer_append_zero(ret, 1) < 0 || event_names_lack(&n->table, (char *)ret->data))
                return type;
    }
    return buffer_failed(ret) ? type : OBJECT_NONE;
}

/* The first change of an unknown object has the name that it has had until then. */
static int learn_former_name(struct port_names *n, const struct change *c)
{
    _cleanup_(former_object_fini) struct former_object former = {0};
    if (!(n->partial_types & 1u << event_object_type(c)) ||
        !event_names_lack(&n->table, c->object_id))
        return 0;
    const int r = former_object_init(&former, c);
    return r < 0 ? r : event_names_add(&n->table, c->object_id, former.name);
}

/* Learns from the feed's changes from this revision on, if it still has them. Returns false without
 * memory. */
static bool look_ahead_locked(struct port_names *n, const struct notify_port *p, uint64_t from)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    uint64_t kinds[PORT_KIND_WORDS];
    struct feed_cursor cursor;
    struct change c;
    enum feed_result result;
    if (p->state != NOTIFY_BOUND ||
        feed_seek(p->reader.feed, MAX(from, n->seen_ahead), &cursor) < 0)
        return true;
    memcpy(kinds, n->naming_kinds, sizeof(kinds));
    filter_add_kind(kinds, CHANGE_GROUP_RESOURCE_GAINED); /* it spares a question */
    const uint64_t first = cursor.revision;
    while ((result = feed_read(p->reader.feed, &cursor, kinds, AHEAD_CHUNK, &chunk)) == FEED_RECORD)
        for (size_t at = 0; port_next_record(&chunk, &at, &c);)
            if (c.revision >= first && filter_has_kind(kinds, c.kind) &&
                learn_former_name(n, &c) == -ENOMEM)
                return false;
    n->seen_ahead = cursor.revision;
    return result != FEED_NO_MEMORY;
}

/* A question to the service, which the port can leave behind. */
struct name_lookup {
    struct slow_job job;
    struct api_object *cluster; /* a reference */
    uint32_t types, error;
    CLUSPORT_OBJECTS *found;
    char id[]; /* "" for all objects */
};

static void name_lookup_run(struct slow_job *job)
{
    struct name_lookup *l = container_of(job, struct name_lookup, job);
    struct session *s = l->cluster->session;
    l->error = read_objects(l->cluster, &(struct object_query){l->types, l->id, own_name, 2}, NULL,
                            &l->found);
    if (l->error == 0) /* the feed must have the changes that have led to the answer */
        session_catch_up(s, session_generation(s));
}

static void name_lookup_destroy(struct slow_job *job)
{
    struct name_lookup *l = container_of(job, struct name_lookup, job);
    object_unref(l->cluster);
    free(l->found);
    free(l);
}

/* Returns a Win32 code. The caller holds no lock. */
static uint32_t look_up_names(struct api_object *cluster, enum object_type type, const char *id,
                              CLUSPORT_OBJECTS **ret)
{
    struct name_lookup *l = calloc(1, sizeof(*l) + strlen(id) + 1);
    if (!l)
        return ERR_NOT_ENOUGH_MEMORY;
    handle_ref(&cluster->handle);
    l->job = (struct slow_job){.run = name_lookup_run, .destroy = name_lookup_destroy};
    l->cluster = cluster;
    l->types = 1u << type;
    memcpy(l->id, id, strlen(id) + 1);
    const int r = slow_job_run(&l->job, LOOKUP_MS, -1);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_TIMEOUT;
    const uint32_t error = l->error;
    *ret = TAKE_PTR(l->found);
    name_lookup_destroy(&l->job);
    return error;
}

/* Asks for an id of the transaction that begins with this revision. It releases the lock in the
 * meantime. Returns false without memory. */
static bool ask_for_name_locked(struct port_names *n, struct notify_port *p, enum object_type type,
                                const char *id, uint64_t transaction)
{
    _cleanup_free_ CLUSPORT_OBJECTS *found = NULL;
    const uint64_t generation = session_generation(n->cluster->session);
    const bool reads_all = ++n->lookups > MAX_QUESTIONS;
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = look_up_names(n->cluster, type, reads_all ? "" : id, &found);
    pthread_mutex_lock(&p->lock);
    if (error == ERR_NOT_ENOUGH_MEMORY || !look_ahead_locked(n, p, transaction))
        return false;
    if (error != 0) {
        n->silent_generation = generation;
        n->silent_until_ms = clock_now_ms(CLOCK_MONOTONIC) + SESSION_RETRY_MS;
        return true;
    }
    for (size_t i = 0; i < found->cObjects; i++)
        if (event_names_add(&n->table, found->ppszParts[2 * i], found->ppszParts[2 * i + 1]) < 0)
            return false;
    if (reads_all)
        n->partial_types &= ~(1u << type);
    return event_names_add(&n->table, id, "") == 0;
}

/* ---- what an event lacks ---- */

static bool must_renew_names(const struct port_names *n)
{
    const uint64_t generation = n->has_missed ? session_generation(n->cluster->session) : 0;
    return generation != 0 && generation != n->asked_generation;
}

static bool may_ask_service(const struct port_names *n)
{
    const uint64_t generation = session_generation(n->cluster->session);
    return generation != 0 && (generation != n->silent_generation ||
                               clock_now_ms(CLOCK_MONOTONIC) >= n->silent_until_ms);
}

/* The port's own events do not wait for names, because they may say that the service is silent. */
bool port_names_lack(struct port_names *n, const struct notify_port *p, const struct change *c)
{
    if (c->kind == CHANGE_NONE || (!n->has_missed && !n->partial_types))
        return false;
    if (must_renew_names(n))
        return true;
    _cleanup_(buffer_fini) struct buffer id = {0};
    if (find_unknown_id(n, c, &id) == OBJECT_NONE)
        return false;
    buffer_clear(&id);
    return !look_ahead_locked(n, p, c->transaction) ||
           (find_unknown_id(n, c, &id) != OBJECT_NONE && may_ask_service(n));
}

uint32_t port_names_fetch_locked(struct port_names *n, struct notify_port *p,
                                 const struct change *c)
{
    _cleanup_(buffer_fini) struct buffer id = {0};
    const enum object_type type = find_unknown_id(n, c, &id);
    const uint64_t transaction = c->transaction;
    notify_port_unlock(p, false);
    pthread_mutex_lock(&p->lock);
    if (must_renew_names(n)) {
        n->asked_generation = session_generation(n->cluster->session);
        renew_names_locked(n, p, NULL, 0); /* after a failure old names are better than no event */
    } else if (type != OBJECT_NONE &&
               (buffer_failed(&id) ||
                !ask_for_name_locked(n, p, type, (const char *)id.data, transaction))) {
        return ERR_NOT_ENOUGH_MEMORY;
    }
    return 0;
}
