/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "model/object_parts.h"
#include "model/select.h"
#include "service/request.h"

/* Answers ClusportReadObjects(). The service keeps nothing between the pages of a long answer. */

#define PAGE_SIZE_OF_OBJECTS (32u << 20) /* leaves room in the reply for the largest object */

struct object_page {
    struct object_query query;
    struct selection *selection;
    size_t to_skip;
    bool has_more;
    struct buffer table;
};

static void object_page_fini(struct object_page *p)
{
    selection_destroy(p->selection);
    buffer_fini(&p->table);
}

static int find_queried_objects(const struct request *r, const struct object_page *p,
                                enum object_type type, struct pointer_list *ret)
{
    const struct model *m = request_model(r);
    if (!(p->query.types >> type & 1))
        return 0;
    if (!*p->query.name)
        return model_select(m, p->selection, type, ret);
    const struct object *o = find_object(r, type, p->query.name);
    if (o && type == OBJECT_CLUSTER && !object_query_has_name(&p->query, o->id, o->name))
        return 0;
    return o && model_is_selected(m, p->selection, o) ? list_append(ret, (void *)o) : 0;
}

/* Appends the objects of a type that belong to this page. Returns their number. */
static uint32_t put_objects_of_type(const struct request *r, struct object_page *p,
                                    enum object_type type)
{
    _cleanup_(list_fini) struct pointer_list found = {0};
    p->table.failed |= find_queried_objects(r, p, type, &found) < 0;
    const size_t first = MIN(p->to_skip, found.count);
    size_t i = first;
    for (; i < found.count && p->table.size < PAGE_SIZE_OF_OBJECTS; i++)
        model_put_parts(request_model(r), found.items[i], &p->query, may_see_secrets(r), &p->table);
    p->to_skip -= first;
    p->has_more |= i < found.count;
    return (uint32_t)(i - first);
}

PRIVATE_OPERATION(ReadObjects)
{
    _cleanup_(object_page_fini) struct object_page p = {.query = {.types = a->types,
                                                                  .name = a->name,
                                                                  .parts = a->parts.data,
                                                                  .part_count = a->parts.size},
                                                        .to_skip = a->skipped};
    const int error = selection_decode(a->selection.data, a->selection.size, &p.selection);
    if (error < 0 || !object_query_is_valid(&p.query))
        return error == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    if (buffer_append_zero(&p.table, OBJECT_TABLE_TYPES * sizeof(uint32_t)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++)
        buffer_put_u32(&p.table, i * sizeof(uint32_t),
                       put_objects_of_type(r, &p, object_table_order[i]));
    if (buffer_failed(&p.table))
        return ERR_NOT_ENOUGH_MEMORY;
    a->revision = (int64_t)model_revision(request_model(r));
    a->quorate = feed_has_quorum(pipeline_feed(r->service->pipeline));
    a->has_more = p.has_more;
    return request_set_bytes(r, p.table.data, p.table.size, &a->table);
}
