/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/base64.h"
#include "model/internal.h" /* sizes that only the model itself sees */

struct follower {
    struct model *m;
    struct model_row *rows; /* stored since it was last brought up to date */
    size_t count, capacity;
};

void follow(struct fixture *f)
{
    f->follower = calloc(1, sizeof(*f->follower));
    assert_non_null(f->follower);
    f->follower->m = fixture_load(f);
}

const struct model *follower_model(const struct fixture *f)
{
    return f->follower->m;
}

void follower_take_lead(struct fixture *f)
{
    struct model *former = f->m;
    f->m = f->follower->m;
    f->follower->m = former;
}

static void forget_rows(struct follower *w)
{
    for (size_t i = 0; i < w->count; i++) {
        free((void *)w->rows[i].key);
        free((void *)w->rows[i].json);
    }
    w->count = 0;
}

void follower_free(struct follower *w)
{
    if (!w)
        return;
    model_destroy(w->m);
    forget_rows(w);
    free(w->rows);
    free(w);
}

void follower_take(struct follower *w, enum object_type type, const char *key, const char *json)
{
    if (w->count == w->capacity) {
        w->capacity = w->capacity * 2 + 8;
        w->rows = reallocarray(w->rows, w->capacity, sizeof(*w->rows));
        assert_non_null(w->rows);
    }
    w->rows[w->count++] = (struct model_row){.type = type,
                                             .key = strdup(key),
                                             .json = json ? strdup(json) : NULL,
                                             .size = json ? strlen(json) : 0};
}

/* ---- comparing ---- */

static void describe_list(const char *name, const struct pointer_list *l, struct buffer *out)
{
    buffer_printf(out, " %s", name);
    for (size_t i = 0; i < l->count; i++)
        buffer_printf(out, " %s", ((const struct object *)l->items[i])->id);
}

static void describe_table(const struct property_table *t, struct buffer *out)
{
    for (const struct property *p = t->items; t->count > 0 && p < t->items + t->count; p++) {
        buffer_printf(out, " %s:%d=%" PRIu64 ",", p->name, p->format, p->number);
        base64_append(out, p->data, p->size);
    }
    buffer_printf(out, ";");
}

static const char *id_of(const void *object)
{
    return object ? ((const struct object *)object)->id : "-";
}

static const char *or_dash(const char *text)
{
    return text ? text : "-";
}

static void describe_resource(const struct resource *r, struct buffer *out)
{
    buffer_printf(out, " %s %u %d%d%d%d%d%d%d%d %s %" PRId64 " %u %" PRIu64, id_of(r->node),
                  r->flags, r->is_instance, r->is_promoted, r->want_online, r->degraded,
                  r->restarts, r->has_remedy, r->in_maintenance, r->may_run, or_dash(r->failure),
                  r->failure_time_ns, r->restart_count,
                  r->restart_count ? r->restart_period_ms : 0);
    describe_list("providers", &r->providers, out);
    describe_list("alternatives", &r->alternatives, out);
    describe_table(&r->started_with, out);
    buffer_printf(out, " %d", r->has_unapplied);
}

static void describe_cluster(const struct cluster *c, struct buffer *out)
{
    buffer_printf(out, " %s %d%d %u", c->quorum_resource_id, c->is_mirror, c->has_start_order,
                  c->incarnations);
    for (size_t i = 0; i < c->reader_count; i++)
        buffer_printf(out, " %s %s %" PRIu64 " %" PRIu64 " %s %s %" PRIu32, c->readers[i].name,
                      c->readers[i].holder, c->readers[i].revision, c->readers[i].turn,
                      c->readers[i].port ?: "-", c->readers[i].local ?: "-", c->readers[i].wait_ms);
    for (size_t i = 0; i < c->set_count; i++) {
        buffer_printf(out, " %s %s", c->sets[i].id, c->sets[i].name);
        describe_table(&c->sets[i].values, out);
    }
}

/* Describes the fields themselves, because the encoded form does not show a field that is missing from it. */
static void describe_fields(const struct object *o, struct buffer *out)
{
    const struct group *g = (const void *)o;
    const struct node *n = (const void *)o;
    const struct netinterface *i = (const void *)o;
    const struct registry_key *k = (const void *)o;
    buffer_printf(out, " %u %u %" PRId64 " %s %" PRIu64, o->state, o->state_sequence,
                  o->state == NO_STATE ? 0 : o->state_ns, or_dash(o->detail), o->created);
    describe_table(&o->common, out);
    describe_table(&o->private_, out);
    if (o->type == OBJECT_CLUSTER)
        describe_cluster((const void *)o, out);
    if (o->type == OBJECT_RESOURCE)
        describe_resource((const void *)o, out);
    if (o->type == OBJECT_GROUP)
        buffer_printf(out, " %s %d%d %" PRId64 " %u %u %" PRId64, id_of(g->owner), g->is_core,
                      g->want_online, g->moved_ns, g->last_owner, g->failover_count,
                      g->failover_period_ns);
    if (o->type == OBJECT_NODE)
        buffer_printf(out, " %d %s %s", n->paused, or_dash(n->drains_to), or_dash(n->boot_id));
    if (o->type == OBJECT_NETWORK_INTERFACE)
        buffer_printf(out, " %s %s %s", id_of(i->node), i->device, i->address);
    if (o->type == OBJECT_REGISTRY)
        buffer_printf(out, " %zu %zu %zu %" PRId64, map_count(k->values), k->security_size, k->size,
                      k->written_ns);
}

static void describe(const struct model *m, const struct object *o, struct buffer *out)
{
    assert_int_equal(model_object_encode(o, out), 0);
    describe_fields(o, out);
    if (o->type == OBJECT_GROUP)
        describe_list("resources", &((const struct group *)o)->resources, out);
    if (o->type == OBJECT_RESOURCE)
        describe_list("dependents", &((const struct resource *)o)->dependents, out);
    if (o->type == OBJECT_NODE)
        describe_list("groups", &((const struct node *)o)->groups, out);
    if (o->type == OBJECT_NETWORK)
        describe_list("interfaces", &((const struct network *)o)->interfaces, out);
    if (model_objects(m, o->type))
        assert_ptr_equal(map_get(m->by_name[o->type], o->name), o);
    buffer_printf(out, "\n");
}

static void describe_keys(const struct model *m, const struct registry_key *k, struct buffer *out)
{
    describe(m, &k->o, out);
    for (struct map_entry *e = map_first(k->subkeys); e; e = map_next(k->subkeys, e)) {
        assert_ptr_equal(((const struct registry_key *)e->value)->parent, k);
        describe_keys(m, e->value, out);
    }
}

static void describe_all(const struct model *m, struct buffer *out)
{
    buffer_printf(out, "revision %llu, time %lld, registry %zu\n",
                  (unsigned long long)model_revision(m), (long long)model_time(m),
                  m->registry_size);
    if (model_cluster(m))
        describe(m, &model_cluster(m)->o, out);
    for (enum object_type type = OBJECT_GROUP; type <= OBJECT_NODE; type++) {
        const struct map *objects = model_objects(m, type);
        assert_int_equal(map_count(objects), map_count(m->by_name[type]));
        for (struct map_entry *e = map_first(objects); e; e = map_next(objects, e))
            describe(m, e->value, out);
    }
    if (model_key(m, ""))
        describe_keys(m, model_key(m, ""), out);
}

/* Line by line, because a message has room for one. */
static void assert_same(const struct model *a, const struct model *b)
{
    _cleanup_(buffer_fini) struct buffer x = {0}, y = {0};
    describe_all(a, &x);
    describe_all(b, &y);
    assert_int_equal(buffer_append_zero(&x, 1), 0);
    assert_int_equal(buffer_append_zero(&y, 1), 0);
    char *rest_x = (char *)x.data, *rest_y = (char *)y.data;
    while (rest_x && rest_y)
        assert_string_equal(strsep(&rest_x, "\n"), strsep(&rest_y, "\n"));
    assert_ptr_equal(rest_x, rest_y);
}

static void assert_same_snapshot(const struct model *a, const struct model *b)
{
    _cleanup_(buffer_fini) struct buffer x = {0}, y = {0};
    size_t count_x = 0, count_y = 0;
    assert_int_equal(model_snapshot(a, &x, &count_x), 0);
    assert_int_equal(model_snapshot(b, &y, &count_y), 0);
    assert_int_equal(count_x, count_y);
    assert_int_equal(x.size, y.size);
    if (x.size > 0)
        assert_memory_equal(x.data, y.data, x.size);
}

void follow_now(struct fixture *f)
{
    struct follower *w = f->follower;
    assert_int_equal(model_follow(w->m, w->rows, w->count, model_revision(f->m), model_time(f->m)),
                     0);
    forget_rows(w);
    struct model *loaded = fixture_load(f);
    assert_same(f->m, w->m);
    assert_same(f->m, loaded);
    assert_same_snapshot(loaded, w->m);
    if (model_cluster(f->m) && model_cluster(f->m)->is_mirror)
        assert_same_snapshot(f->m, w->m);
    model_destroy(loaded);
}
