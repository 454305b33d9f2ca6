/* SPDX-License-Identifier: MIT */
#include "lib/notify/port_names.h"

#include <errno.h>

#include "base/clock.h"
#include "base/error.h"
#include "event/event.h"
#include "lib/notify/format.h"
#include "lib/read_objects.h"
#include "lib/session/internal.h"
#include "port/filter.h"
#include "rpc/slow_job.h"

/* The port reads the present names once, and then learns from the changes that it passes, whatever
 * its filters are. A filter for all objects reads all names, and any other only those of its
 * resources' groups.
 *
 * So an event may have an id that the port does not know. The changes ahead may have its name, and
 * otherwise the service has it.
 *
 * The service's names may be newer than the event. Then the port reads ahead (port/trace.c), and
 * the names at its position replace them.
 *
 * The service may be slow, so it is asked without the port's lock. */

#define MAX_QUESTIONS 16 /* for parts of the names; reading all is cheaper than many more */
#define LOOKUP_MS 3000   /* then the event comes without the name */

static const uint8_t own_name[] = {PART_ID, PART_NAME}, group_name[] = {PART_GROUP_ID, PART_GROUP};

void port_names_fini(struct port_names *n)
{
    event_names_fini(&n->table);
    object_unref(n->cluster);
}

/* ---- following changes ---- */

void port_names_note_missed(struct port_names *n)
{
    n->has_missed = true;
    n->asked_generation = 0;
    n->read_end = n->undone_end = n->traced_end = 0; /* they may be of another history */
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
        port_names_note_missed(n);
    return result;
}

bool port_names_advance(struct port_names *n, const struct port_notification *to)
{
    if (to->lost_first)
        port_names_note_missed(n);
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
 * first, and with the groups of the filters' resources. *ret_end is the revision after them. */
static uint32_t read_event_names(struct api_object *cluster, uint32_t types,
                                 const struct port_registration *filters, size_t filter_count,
                                 struct event_names *names, uint64_t *ret_end)
{
    _cleanup_free_ CLUSPORT_OBJECTS *all = NULL;
    _cleanup_(buffer_fini) struct buffer pairs = {0};
    uint32_t error =
        read_objects(cluster, &(struct object_query){types, "", own_name, 2}, NULL, &all);
    if (error != 0)
        return error;
    size_t count = all->cObjects;
    *ret_end = all->ullRevision + 1;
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
        *ret_end = groups->ullRevision + 1;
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
    struct session *s = n->cluster->session;
    uint64_t end = 0;
    pthread_mutex_unlock(&p->lock);
    const uint32_t error =
        read_event_names(n->cluster, n->whole_types, filters, count, &present, &end);
    if (error == 0) /* the feed must have the changes that have led to the answer */
        session_catch_up(s, session_generation(s));
    pthread_mutex_lock(&p->lock);
    event_names_fini(error == 0 ? &n->table : &present);
    if (error == 0) {
        n->table = present;
        n->has_missed = false;
        n->partial_types = present.types & ~n->whole_types;
        n->lookups = 0;
        n->read_end = end;
        n->undone_end = n->traced_end = 0;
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
    if (p->state != NOTIFY_BOUND)
        return ERR_INVALID_HANDLE;
    const uint64_t position = p->port->revision;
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
    uint64_t traced[PORT_KIND_WORDS];
    memcpy(traced, n->naming_kinds, sizeof(traced));
    if (n->table.types & ~n->whole_types & 1u << OBJECT_GROUP)
        filter_add_kind(traced, CHANGE_GROUP_RESOURCE_GAINED); /* it spares a question */
    if (port_trace_kinds(p->port, traced) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const uint32_t error = renew_names_locked(n, p, filters, begins_later ? 0 : count);
    n->has_missed = begins_later || n->read_end < position; /* the node may be behind the port */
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

/* Asks for an id, and releases the lock in the meantime. Returns false without memory. */
static bool ask_for_name_locked(struct port_names *n, struct notify_port *p, enum object_type type,
                                const char *id)
{
    _cleanup_free_ CLUSPORT_OBJECTS *found = NULL;
    const uint64_t generation = session_generation(n->cluster->session);
    const bool reads_all = ++n->lookups > MAX_QUESTIONS;
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = look_up_names(n->cluster, type, reads_all ? "" : id, &found);
    pthread_mutex_lock(&p->lock);
    if (error == ERR_NOT_ENOUGH_MEMORY)
        return false;
    if (error != 0) {
        n->silent_generation = generation;
        n->silent_until_ms = clock_now_ms(CLOCK_MONOTONIC) + SESSION_RETRY_MS;
        return true;
    }
    n->read_end = MAX(n->read_end, found->ullRevision + 1);
    for (size_t i = 0; i < found->cObjects; i++)
        if (event_names_add(&n->table, found->ppszParts[2 * i], found->ppszParts[2 * i + 1]) < 0)
            return false;
    if (reads_all)
        n->partial_types &= ~(1u << type);
    return event_names_add(&n->table, id, "") == 0;
}

/* ---- the names at the position ---- */

static bool names_other_objects(const struct change *c)
{
    return *c->node_id || event_object_type(c) == OBJECT_RESOURCE ||
           event_type_of_ids(c->kind) != OBJECT_NONE;
}

/* Returns the revision up to which the port must read ahead for this change, or 0. */
static uint64_t end_of_needed_trace(const struct port_names *n, const struct notify_port *p,
                                    const struct change *c, bool has_unknown_id)
{
    const uint64_t position = p->port->revision;
    uint64_t end = n->read_end;
    if (has_unknown_id && n->undone_end <= position) /* the service may not answer */
        end = MAX(end, port_reader_end(&p->reader));
    return end > MAX(position, n->undone_end) && names_other_objects(c) ? end : 0;
}

static int on_former_name(void *context, enum object_type type, const char *id, const char *name)
{
    struct event_names *table = context;
    return table->types & 1u << type ? event_names_set(table, id, name) : 0;
}

/* The next peek learns again from the change at the position. Returns false without memory. */
static bool take_former_names(struct port_names *n, const struct notify_port *p)
{
    if (port_tell_former_names(p->port, on_former_name, &n->table) < 0)
        return false;
    n->undone_end = n->traced_end;
    n->traced_end = 0;
    return true;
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

enum name_step { NAMES_ARE_KNOWN, RENEW_NAMES, TRACE_NAMES, TAKE_TRACED_NAMES, ASK_FOR_NAME };

struct name_need {
    uint64_t end;          /* for TRACE_NAMES */
    enum object_type type; /* for ASK_FOR_NAME, with the id */
    struct buffer id;
};

static void name_need_fini(struct name_need *need)
{
    buffer_fini(&need->id);
}

/* The port's own events do not wait for names, because they may say that the service is silent. */
static enum name_step next_name_step(const struct port_names *n, const struct notify_port *p,
                                     const struct change *c, struct name_need *ret)
{
    if (c->kind == CHANGE_NONE || !port_may_trace(p->port))
        return NAMES_ARE_KNOWN;
    if (must_renew_names(n))
        return RENEW_NAMES;
    if (n->traced_end)
        return TAKE_TRACED_NAMES;
    ret->type = n->partial_types ? find_unknown_id(n, c, &ret->id) : OBJECT_NONE;
    ret->end = end_of_needed_trace(n, p, c, ret->type != OBJECT_NONE);
    if (ret->end)
        return TRACE_NAMES;
    return ret->type != OBJECT_NONE && may_ask_service(n) ? ASK_FOR_NAME : NAMES_ARE_KNOWN;
}

bool port_names_lack(const struct port_names *n, const struct notify_port *p,
                     const struct change *c)
{
    _cleanup_(name_need_fini) struct name_need need = {0};
    return next_name_step(n, p, c, &need) != NAMES_ARE_KNOWN;
}

uint32_t port_names_fetch_locked(struct port_names *n, struct notify_port *p,
                                 const struct change *c)
{
    _cleanup_(name_need_fini) struct name_need need = {0};
    const enum name_step step = next_name_step(n, p, c, &need);
    bool has_memory = step != TAKE_TRACED_NAMES || take_former_names(n, p);
    if (step == TRACE_NAMES) {
        n->traced_end = need.end;
        port_trace_until(p->port, need.end);
    }
    notify_port_unlock(p, false);
    pthread_mutex_lock(&p->lock);
    if (step == RENEW_NAMES) {
        n->asked_generation = session_generation(n->cluster->session);
        renew_names_locked(n, p, NULL, 0); /* after a failure old names are better than no event */
    } else if (step == ASK_FOR_NAME) {
        has_memory = !buffer_failed(&need.id) &&
                     ask_for_name_locked(n, p, need.type, (const char *)need.id.data);
    }
    return has_memory ? 0 : ERR_NOT_ENOUGH_MEMORY;
}
