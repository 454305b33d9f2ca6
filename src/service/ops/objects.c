/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "feed/feed.h"
#include "model/object_parts.h"
#include "model/select.h"
#include "service/ops/key_view.h"
#include "service/request.h"

/* Answers ClusportReadObjects(). The service keeps nothing between the pages of a long answer. */

#define PAGE_SIZE_OF_OBJECTS (32u << 20) /* leaves room in the reply for the largest object */

struct object_page {
    struct object_query query;
    struct selection *selection;
    size_t to_skip;
    bool has_more;
    bool is_checking;                /* the service has yet to check some resource */
    bool has_checked, has_unchecked; /* of the resources on all pages, and those of their groups */
    struct key_view key;             /* if the query is for one */
    struct buffer table;
    struct parts_memo memo;
};

static void object_page_fini(struct object_page *p)
{
    selection_destroy(p->selection);
    key_view_fini(&p->key);
    buffer_fini(&p->table);
}

/* Returns whether the next object belongs to this page. */
static bool page_takes_object(struct object_page *p)
{
    if (p->to_skip > 0) {
        p->to_skip--;
        return false;
    }
    p->has_more = p->table.size >= PAGE_SIZE_OF_OBJECTS;
    return !p->has_more;
}

/* Appends the subkeys or the values of the key. Returns their number. `entries` may be NULL. */
static uint32_t put_key_entries(const struct request *r, struct object_page *p,
                                const struct map *entries, bool are_values)
{
    uint32_t count = 0;
    for (struct map_entry *e = entries ? map_first(entries) : NULL; e; e = map_next(entries, e)) {
        if (!page_takes_object(p))
            continue;
        const struct registry_value *v = e->value;
        struct key_entry entry = {.name = e->key};
        if (are_values)
            entry = (struct key_entry){e->key, true, v->type, v->data,
                                       visible_value_size(v, may_see_secrets(r))};
        object_table_put_entry(&p->table, &p->query, &entry);
        count++;
    }
    return count;
}

static int find_queried_objects(const struct request *r, const struct object_page *p,
                                enum object_type type, struct pointer_list *ret)
{
    const struct model *m = request_model(r);
    if (!*p->query.name)
        return model_select(m, p->selection, type, ret);
    const struct object *o = find_object(r, type, p->query.name);
    if (o && type == OBJECT_CLUSTER && !object_query_has_name(&p->query, o->id, o->name))
        return 0;
    return o && model_is_selected(m, p->selection, o) ? list_append(ret, (void *)o) : 0;
}

static void note_checks(const struct model *m, struct object_page *p, const struct object *o)
{
    if (o->type == OBJECT_GROUP) {
        const struct pointer_list *members = &((const struct group *)o)->resources;
        for (size_t i = 0; i < members->count; i++)
            note_checks(m, p, members->items[i]);
    } else if (o->type == OBJECT_RESOURCE) {
        const bool awaits_check = pipeline_awaits_check(m, (const struct resource *)o);
        p->has_unchecked |= awaits_check;
        p->has_checked |= !awaits_check;
    }
}

/* Appends the objects of a type that belong to this page. Returns their number. */
static uint32_t put_objects_of_type(const struct request *r, struct object_page *p,
                                    enum object_type type)
{
    _cleanup_(list_fini) struct pointer_list found = {0};
    uint32_t count = 0;
    if (!(p->query.types >> type & 1))
        return 0;
    if (type == OBJECT_REGISTRY) {
        count = put_key_entries(r, p, p->key.key->subkeys, false);
        return count + put_key_entries(r, p, p->key.key->values, true);
    }
    p->table.failed |= find_queried_objects(r, p, type, &found) < 0;
    for (size_t i = 0; i < found.count; i++) {
        if (p->is_checking)
            note_checks(request_model(r), p, found.items[i]);
        if (!page_takes_object(p))
            continue;
        model_prefetch(&found, i);
        model_put_parts(request_model(r), found.items[i], &p->query, may_see_secrets(r), &p->memo,
                        &p->table);
        count++;
    }
    return count;
}

PRIVATE_OPERATION(ReadObjectsEx)
{
    const char *stale = pipeline_stale_reason(r->service->pipeline);
    _cleanup_(object_page_fini) struct object_page p = {
        .query = {.types = a->types,
                  .name = a->name,
                  .parts = a->parts.data,
                  .part_count = a->parts.size,
                  .leader = pipeline_leader(r->service->pipeline),
                  .stopping = r->service->survey_cache.stopping},
        .to_skip = a->skipped,
        .is_checking = strcmp(stale, "checking") == 0};
    const int error = selection_decode(a->selection.data, a->selection.size, &p.selection);
    if (error < 0 || !object_query_is_valid(&p.query))
        return error == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    struct pattern_total patterns = {};
    selection_count_patterns(p.selection, &patterns);
    if (!selection_allows_patterns(patterns)) {
        request_explain(r, SELECTION_LIMIT_TEXT);
        return ERR_INVALID_PARAMETER;
    }
    if (p.selection) /* each state port with groups reads so before it waits */
        feed_wake_by_groups(pipeline_feed_writer(r->service->pipeline),
                            rpc_call_principal(r->call)->uid);
    const uint32_t code = object_query_is_for_key(&p.query)
                              ? key_view_init(&p.key, request_model(r), a->name, may_see_secrets(r))
                              : ERR_SUCCESS;
    if (code)
        return code;
    if (buffer_append_zero(&p.table, OBJECT_TABLE_TYPES * sizeof(uint32_t)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++)
        buffer_put_u32(&p.table, i * sizeof(uint32_t),
                       put_objects_of_type(r, &p, object_table_order[i]));
    if (buffer_failed(&p.table))
        return ERR_NOT_ENOUGH_MEMORY;
    a->revision = (int64_t)model_revision(request_model(r));
    a->has_more = p.has_more;
    /* One check that hangs must not hold up the programs that ask only about other resources. */
    if (request_set_text(r, p.has_checked && !p.has_unchecked ? "" : stale, &a->stale) != 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_bytes(r, p.table.data, p.table.size, &a->table);
}
