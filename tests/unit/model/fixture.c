/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "model/shown_state.h"

void fixture_init(struct fixture *f)
{
    *f = (struct fixture){.m = model_create(), .now_ns = 1000 * 1000 * MS, .rows = map_create()};
    assert_non_null(f->m);
    assert_non_null(f->rows);
}

void fixture_fini(struct fixture *f)
{
    model_destroy(f->m);
    follower_free(f->follower);
    buffer_fini(&f->log);
    buffer_fini(&f->changes);
    for (struct map_entry *e = map_first(f->rows); e; e = map_next(f->rows, e))
        free(e->value);
    map_destroy(f->rows);
}

static void print_properties(struct buffer *log, const struct change_value *v)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(property_list_decode(v->data, v->size, &t), 0);
    for (size_t i = 0; i < t.count; i++) {
        const struct property *p = &t.items[i];
        buffer_printf(log, "%s%s=", i ? "," : "", p->name);
        if (p->format == PROPERTY_SZ)
            buffer_printf(log, "%s", (const char *)p->data);
        else
            buffer_printf(log, "%llu", (unsigned long long)p->number);
    }
}

static void print_value(struct buffer *log, const struct change *c, const struct change_value *v)
{
    const struct change_kind_info *info = change_kind_info(c->kind);
    const char *state = "";
    if (v->kind == VALUE_NUMBER && c->kind != CHANGE_GROUP_ADDED)
        state = object_state_name(info->object == OBJECT_QUORUM ? OBJECT_RESOURCE : info->object,
                                  v->number);
    switch (v->kind) {
    case VALUE_NONE:
        buffer_printf(log, "-");
        break;
    case VALUE_NUMBER:
        if (*state)
            buffer_printf(log, "%s", state);
        else
            buffer_printf(log, "%u", v->number);
        break;
    case VALUE_TEXT:
        buffer_printf(log, "'%.*s'", (int)v->size, (const char *)v->data);
        break;
    case VALUE_TEXT_LIST:
        for (size_t at = 0; at < v->size; at += strlen((const char *)v->data + at) + 1)
            buffer_printf(log, "%s%s", at ? "," : "", (const char *)v->data + at);
        break;
    case VALUE_PROPERTIES:
        print_properties(log, v);
        break;
    default:
        buffer_printf(log, "#%u:%zu", v->number, v->size);
        break;
    }
}

static void print_change(struct fixture *f, const struct change *c)
{
    buffer_printf(&f->log, "%s %s ", change_kind_info(c->kind)->json, c->name);
    if (change_kind_info(c->kind)->object == OBJECT_REGISTRY)
        buffer_printf(&f->log, "[%s] ", c->parent_id);
    print_value(&f->log, c, &c->old_value);
    buffer_printf(&f->log, ">");
    print_value(&f->log, c, &c->new_value);
    buffer_printf(&f->log, " %s%s\n", change_reason_name(c->actor.reason),
                  c->belated ? " belated" : "");
}

void log_changes(struct fixture *f, const struct buffer *records)
{
    for (size_t at = 0; at < records->size; at += change_size(records->data + at)) {
        struct change c;
        assert_int_equal(change_decode(records->data + at, records->size - at, &c), 0);
        print_change(f, &c);
    }
}

/* Revisions are dense, one step is one transaction, every record decodes. */
static void take_changes(struct fixture *f, const struct model_output *out)
{
    size_t at = 0, count = 0;
    uint64_t first = f->expected_revision + 1;
    while (at < out->changes.size) {
        struct change c;
        assert_int_equal(change_decode(out->changes.data + at, out->changes.size - at, &c), 0);
        at += change_size(out->changes.data + at);
        count++;
        assert_int_equal(c.revision, ++f->expected_revision);
        assert_int_equal(c.transaction, first);
        assert_int_equal(c.last, at == out->changes.size);
        assert_false(c.initial);
        assert_int_equal(c.time_ns, f->now_ns);
        if (!f->quiet)
            print_change(f, &c);
    }
    assert_int_equal(count, out->change_count);
    assert_int_equal(model_revision(f->m), f->expected_revision);
    buffer_clear(&f->changes);
    assert_int_equal(buffer_append(&f->changes, out->changes.data, out->changes.size), 0);
}

static void take_rows(struct fixture *f, const struct model_output *out)
{
    for (size_t i = 0; i < out->stored_count; i++) {
        const struct stored_object *row = &out->stored[i];
        _cleanup_free_ char *key = text_format("%d %s", (int)row->type, row->key);
        struct buffer json = {0};
        free(map_remove(f->rows, key));
        assert_int_equal(model_row_encode(f->m, row->type, row->key, &json), 0);
        if (json.size == 0) {
            if (f->follower)
                follower_take(f->follower, row->type, row->key, NULL);
            continue;
        }
        assert_int_equal(buffer_append_zero(&json, 1), 0);
        assert_int_equal(map_put(f->rows, key, json.data), 0);
        if (f->follower)
            follower_take(f->follower, row->type, row->key, (const char *)json.data);
    }
}

void fixture_begin(struct fixture *f, enum change_reason reason)
{
    f->actor = (struct change_actor){
        .node = "n1", .program = "test", .uid = 7, .pid = 8, .reason = reason};
    f->steps++;
    model_begin(f->m, f->now_ns, &f->actor, &f->out);
}

void fixture_end(struct fixture *f, uint32_t code)
{
    assert_int_equal(model_end(f->m), 0);
    if (code != ERR_SUCCESS && code != ERR_IO_PENDING && code != ERR_RESOURCE_PROPERTIES_STORED) {
        assert_int_equal(f->out.change_count, 0);
        assert_int_equal(f->out.stored_count, 0);
    }
    take_changes(f, &f->out);
    take_rows(f, &f->out);
    f->stored = f->out.stored_count;
    model_output_fini(&f->out);
    check_model(f);
    if (f->is_strict)
        follow_now(f);
}

enum change_reason reason_of(enum command_kind kind)
{
    return kind < COMMAND_FORM_CLUSTER ? REASON_REQUEST : REASON_ENGINE;
}

uint32_t fixture_step(struct fixture *f, const struct model_command *in)
{
    if (f->step)
        return f->step(f, in);
    const bool is_foretold = f->is_strict && in->kind < COMMAND_FORM_CLUSTER;
    const uint32_t foretold = is_foretold ? model_check(f->m, in) : 0;
    if (is_foretold)
        follow_now(f); /* fails if the check has changed anything */
    fixture_begin(f, reason_of(in->kind));
    uint32_t code = model_apply(f->m, in);
    fixture_end(f, code);
    if (is_foretold && code != ERR_RESOURCE_PROPERTIES_STORED)
        assert_int_equal(foretold, code);
    return code;
}

uint32_t step_with_list(struct fixture *f, struct model_command in, const struct property *list,
                        size_t count)
{
    const struct property_table t = {.items = (struct property *)list, .count = count};
    _cleanup_(buffer_fini) struct buffer encoded = {0};
    assert_int_equal(property_list_encode(&t, &encoded), 0);
    in.data = encoded.data;
    in.size = encoded.size;
    return fixture_step(f, &in);
}

struct change last_change(const struct fixture *f, size_t index)
{
    struct change c = {0};
    for (size_t i = 0, at = 0; i <= index; i++, at += change_size(f->changes.data + at))
        assert_int_equal(change_decode(f->changes.data + at, f->changes.size - at, &c), 0);
    return c;
}

const char *property_text(const struct fixture *f, const struct object *o,
                          enum property_scope scope, const char *name)
{
    static char text[256];
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(model_properties(f->m, o, scope, &t), 0);
    const struct property *p = property_find(&t, name);
    if (p && p->data)
        snprintf(text, sizeof(text), "%.*s", (int)p->size, (const char *)p->data);
    else if (p)
        snprintf(text, sizeof(text), "%llu", (unsigned long long)p->number);
    return p ? text : NULL;
}

struct model *fixture_load(const struct fixture *f)
{
    struct model *m = model_create();
    assert_non_null(m);
    for (struct map_entry *e = map_first(f->rows); e; e = map_next(f->rows, e)) {
        int type = atoi(e->key);
        const char *key = strchr(e->key, ' ') + 1;
        assert_int_equal(
            model_load_object(m, (enum object_type)type, key, e->value, strlen(e->value)), 0);
    }
    assert_int_equal(model_load_done(m, model_revision(f->m), model_time(f->m)), 0);
    return m;
}

void fixture_reload(struct fixture *f)
{
    struct model *loaded = fixture_load(f);
    model_destroy(f->m);
    f->m = loaded;
}

static const char dummy_type[] =
    "{\"name\": \"Dummy\", \"display_name\": \"A dummy\", \"class\": \"storage\","
    "\"characteristics\": [\"quorum\"], \"agent\": \"ocf:heartbeat:Dummy\","
    "\"looks_alive_ms\": 5000, \"is_alive_ms\": 60000, \"pending_timeout_ms\": 20000,"
    "\"properties\": [{\"name\": \"State\", \"format\": \"sz\", \"default\": \"there\"},"
    "{\"name\": \"Delay\", \"format\": \"dword\", \"required\": true}]}";

void fixture_start(struct fixture *f)
{
    fixture_init(f);
    fixture_form(f);
}

void fixture_start_strict(struct fixture *f)
{
    fixture_init(f);
    follow(f);
    f->is_strict = true;
    fixture_form(f);
}

int set_up_strict(void **state)
{
    static struct fixture f;
    fixture_start_strict(&f);
    assert_int_equal(create_group(&f, "web"), 0);
    for (const char *name = "a\0b\0c\0"; *name; name += 2)
        assert_int_equal(create_resource(&f, "web", name), 0);
    forget_log(&f);
    *state = &f;
    return 0;
}

int set_up_large_model(void **state)
{
    static struct fixture f;
    fixture_start(&f);
    f.quiet = true;
    *state = &f;
    return 0;
}

int tear_down_strict(void **state)
{
    fixture_fini(*state);
    return 0;
}

void fixture_form(struct fixture *f)
{
    struct model_command in = {.kind = COMMAND_FORM_CLUSTER, .new_id = "c0", .name = "lab"};
    assert_int_equal(fixture_step(f, &in), 0);
    in = (struct model_command){
        .kind = COMMAND_DEFINE_TYPE, .data = dummy_type, .size = strlen(dummy_type)};
    assert_int_equal(fixture_step(f, &in), 0);
    in = (struct model_command){
        .kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1", .new_id = "boot-0"};
    assert_int_equal(fixture_step(f, &in), 0);
    forget_log(f);
}

uint32_t create_group(struct fixture *f, const char *name)
{
    char id[32];
    snprintf(id, sizeof(id), "g-%llu", (unsigned long long)++f->next_id);
    struct model_command in = {.kind = COMMAND_CREATE_GROUP, .new_id = id, .name = name};
    return fixture_step(f, &in);
}

uint32_t create_resource(struct fixture *f, const char *group, const char *name)
{
    char id[32];
    snprintf(id, sizeof(id), "r-%llu", (unsigned long long)++f->next_id);
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE,
                               .new_id = id,
                               .name = name,
                               .parent_id = group,
                               .type_name = "dummy"};
    return fixture_step(f, &in);
}

uint32_t request(struct fixture *f, enum command_kind kind, const char *object)
{
    return request2(f, kind, object, NULL);
}

uint32_t request2(struct fixture *f, enum command_kind kind, const char *object, const char *parent)
{
    struct model_command in = {.kind = kind, .object_id = object, .parent_id = parent};
    return fixture_step(f, &in);
}

uint32_t rename_object(struct fixture *f, enum command_kind kind, const char *object,
                       const char *name)
{
    struct model_command in = {.kind = kind, .object_id = object, .name = name};
    return fixture_step(f, &in);
}

uint32_t set_dword(struct fixture *f, enum object_type type, const char *object, const char *name,
                   uint32_t value)
{
    const struct model_command in = {
        .kind = COMMAND_SET_COMMON_PROPERTIES, .object_type = type, .object_id = object};
    return step_with_list(f, in, &(struct property)DWORD_PROPERTY((char *)name, value), 1);
}

void record_state(struct fixture *f, const char *resource, enum resource_state state)
{
    fixture_begin(f, REASON_ENGINE);
    model_record_state(f->m, model_resource(f->m, resource), state, NULL, REASON_ENGINE);
    fixture_end(f, ERR_SUCCESS);
}

void expect(struct fixture *f, const char *const *lines, size_t count)
{
    _cleanup_(buffer_fini) struct buffer wanted = {0};
    for (size_t i = 0; i < count; i++)
        assert_int_equal(buffer_printf(&wanted, "%s\n", lines[i]), 0);
    assert_int_equal(buffer_append_zero(&wanted, 1), 0);
    assert_int_equal(buffer_append_zero(&f->log, 1), 0);
    assert_string_equal((const char *)f->log.data, (const char *)wanted.data);
    buffer_clear(&f->log);
}

void expect_nothing(struct fixture *f)
{
    expect(f, NULL, 0);
}

void forget_log(struct fixture *f)
{
    buffer_clear(&f->log);
}

uint32_t resource_state(const struct fixture *f, const char *name)
{
    const struct resource *r = model_resource(f->m, name);
    assert_non_null(r);
    return r->o.state;
}

uint32_t group_state(const struct fixture *f, const char *name)
{
    const struct group *g = model_group(f->m, name);
    assert_non_null(g);
    return g->o.state;
}

/* [MS-CMRP] 3.1.4.2.46, written a second time on purpose. */
static uint32_t derived_state(const struct group *g)
{
    size_t failed = 0, pending = 0, top = 0, online = 0;
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        failed += r->o.state == RESOURCE_FAILED;
        pending += r->o.state == RESOURCE_ONLINE_PENDING || r->o.state == RESOURCE_OFFLINE_PENDING;
        top += r->dependents.count == 0;
        online += r->dependents.count == 0 && r->o.state == RESOURCE_ONLINE;
    }
    if (failed)
        return GROUP_FAILED;
    if (pending)
        return GROUP_PENDING;
    if (top > 0 && online == top)
        return GROUP_ONLINE;
    return online > 0 ? GROUP_PARTIAL_ONLINE : GROUP_OFFLINE;
}

void check_model(const struct fixture *f)
{
    const struct map *groups = model_objects(f->m, OBJECT_GROUP);
    for (struct map_entry *e = map_first(groups); e; e = map_next(groups, e)) {
        const struct group *g = e->value;
        const uint32_t expected = derived_state(g);
        assert_int_equal(expected == GROUP_FAILED ? object_shown_state(&g->o) : g->o.state,
                         expected);
    }
    const struct map *resources = model_objects(f->m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        for (size_t i = 0, end; i < r->providers.count; i = end) {
            bool all_offline = true;
            end = dependency_alternatives(r, i);
            for (size_t k = i; k < end; k++) {
                const struct resource *p = r->providers.items[k];
                assert_ptr_equal(p->group, r->group);
                all_offline &= p->o.state == RESOURCE_OFFLINE;
            }
            assert_false(r->o.state == RESOURCE_ONLINE && all_offline);
        }
    }
}
