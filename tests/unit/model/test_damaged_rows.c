/* SPDX-License-Identifier: MIT */
/* A model with damaged rows is not loaded, and the damage is named. */
#include "fixture.h"

#include <jansson.h>

/* Gives the model an object of each type, and each field that a row can have. */
static void add_everything(struct fixture *f)
{
    const struct resource *a = model_resource(f->m, "a");
    f->is_strict = false;
    STEP(f, 0, SET_DEPENDENCIES, .object_id = "c", DATA("[a] or [b]"));
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .number = NODE_PAUSED, .parent_id = "1",
         .detail = "why");
    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "I", .name = "link", .parent_id = "N");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "S", .name = "set");
    STEP(f, 0, JOIN_GROUP_SET, .object_id = "web", .parent_id = "S");
    STEP(f, 0, CLAIM_READER, .name = "reader", .object_id = "n/1/2");
    STEP(f, 0, CREATE_KEY, .object_id = "k");
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        {.name = "Bytes", .format = PROPERTY_BINARY, .data = "x", .size = 1});
    fixture_begin(f, REASON_ENGINE);
    model_record_state(f->m, a, RESOURCE_ONLINE, NULL, REASON_ENGINE);
    model_record_maintenance(f->m, a, true);
    model_record_failure(f->m, a, "why", 0);
    model_record_restarts(f->m, a, 1, 2);
    model_record_may_run(f->m, a, true);
    model_record_failover(f->m, a->group);
    model_record_owner(f->m, a->group, model_node(f->m, "2"));
    fixture_end(f, 0);
}

/* Loads all rows into a new model, with `json` in the place of one of them. NULL leaves that row out. */
static int load_with(const struct fixture *f, const char *row, const json_t *json,
                     char **ret_damaged)
{
    _cleanup_free_ char *text = json ? json_dumps(json, 0) : NULL;
    struct model *m = model_create();
    int r = 0;
    for (struct map_entry *e = map_first(f->rows); e && r == 0; e = map_next(f->rows, e)) {
        const char *value = strcmp(e->key, row) == 0 ? text : e->value;
        if (value)
            r = model_load_object(m, (enum object_type)atoi(e->key), strchr(e->key, ' ') + 1, value,
                                  strlen(value));
    }
    r = r < 0 ? r : model_load_done(m, model_revision(f->m), 0);
    if (ret_damaged)
        *ret_damaged = model_damaged(m) ? strdup(model_damaged(m)->name) : NULL;
    model_destroy(m);
    return r;
}

/* Returns whether a field that cannot be read counts as absent. */
static bool is_forgiven(const char *name)
{
    return strcmp(name, "owner") == 0 || strcmp(name, "node") == 0 ||
           strcmp(name, "security") == 0 || strcmp(name, "alternatives") == 0;
}

/* Replaces each value in `part` of the row by a fraction, which no field can be, and by a negative number. */
static void damage_each_value(const struct fixture *f, const char *row, const json_t *whole,
                              json_t *part)
{
    const char *name;
    json_t *value;
    size_t index;
    json_object_foreach (part, name, value) {
        json_auto_t *kept = json_incref(value);
        damage_each_value(f, row, whole, kept);
        for (int negative = 0; negative <= (json_is_integer(kept) && strcmp(name, "number") != 0);
             negative++) {
            json_object_set_new(part, name, negative ? json_integer(-1) : json_real(0.5));
            if (load_with(f, row, whole, NULL) != (is_forgiven(name) ? 0 : -EBADMSG))
                fail_msg("%s: %s", row, name);
        }
        json_object_set(part, name, kept);
    }
    json_array_foreach (part, index, value) {
        json_auto_t *kept = json_incref(value);
        damage_each_value(f, row, whole, kept);
        json_array_set_new(part, index, json_real(0.5));
        assert_int_equal(load_with(f, row, whole, NULL), -EBADMSG);
        json_array_set(part, index, kept);
    }
}

static void test_each_field_is_checked(void **state)
{
    struct fixture *f = *state;
    add_everything(f);
    for (struct map_entry *e = map_first(f->rows); e; e = map_next(f->rows, e)) {
        json_auto_t *row = json_loads(e->value, 0, NULL);
        assert_int_equal(load_with(f, e->key, row, NULL), 0);
        damage_each_value(f, e->key, row, row);
    }
}

static void test_rows_that_contradict_others(void **state)
{
    static const struct {
        const char *row, *changes, *damaged;
    } cases[] = {
        {"3 r-2", "{\"flags\":4294967296}", "resource a (key r-2)"},
        {"3 r-2", "{\"id\":\"r-9\"}", "(key r-2)"},
        {"3 r-3", "{\"name\":\"A\"}", "resource A (key r-3)"},
        {"3 r-2", "{\"group\":\"none\"}", "resource a"},
        {"3 r-2", "{\"resource_type\":\"none\"}", "resource a"},
        {"3 r-2", "{\"group\":\"c1\"}", "resource c"},
        {"3 r-2", "{\"providers\":[\"r-4\"]}", "resource c"},
        {"3 r-4", "{\"providers\":[\"r-2\",\"r-3\",\"r-2\"]}", "resource c"},
        {"3 r-4", "{\"providers\":[\"r-2\"]}", "resource c"},
        {"3 r-4", "{\"alternatives\":[\"r-2\"]}", "resource c"},
        {"4 Dummy", "{\"definition\":\"{\\\"name\\\":\\\"Other\\\"}\"}", "resource-type Dummy"},
        {"5 I", "{\"network\":\"none\"}", "netinterface link"},
    };
    struct fixture *f = *state;
    add_everything(f);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        json_auto_t *row = json_loads(map_get(f->rows, cases[i].row), 0, NULL);
        _cleanup_free_ char *damaged = NULL;
        assert_int_equal(json_object_update_new(row, json_loads(cases[i].changes, 0, NULL)), 0);
        assert_int_equal(load_with(f, cases[i].row, row, &damaged), -EBADMSG);
        if (!damaged || !strstr(damaged, cases[i].damaged))
            fail_msg("%s: %s", cases[i].changes, damaged ? damaged : "no object is named");
    }
}

static void test_the_cluster_and_the_root_key_are_needed(void **state)
{
    assert_int_equal(load_with(*state, "1 c0", NULL, NULL), -EBADMSG);
    assert_int_equal(load_with(*state, "8 ", NULL, NULL), -EBADMSG);
}

/* Another node says that a resource is now in the core group, or that an object is gone, and nothing else. */
static void test_a_follower_refuses_rows_that_leave_references(void **state)
{
    struct fixture *f = *state;
    add_everything(f);
    STEP(f, 0, NODE_SEEN, .object_id = "3", .name = "n3");
    STEP(f, 0, NODE_SEEN, .object_id = "4", .name = "n4");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "J", .name = "other", .parent_id = "N",
         .actor.node = "n3");
    RECORD(f, model_record_node(f->m, model_resource(f->m, "b"), model_node(f->m, "4")));
    static const char *const rows[] = {"3 r-2", "3 r-4", "3 r-3",   "7 1",  "7 3",
                                       "7 4",   "2 g-1", "4 Dummy", "1 c0", "8 "};
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        json_auto_t *json = json_loads(map_get(f->rows, rows[i]), 0, NULL);
        json_object_set_new(json, "group", json_string("c1"));
        _cleanup_free_ char *text = i < 2 ? json_dumps(json, 0) : NULL;
        const struct model_row row = {(enum object_type)atoi(rows[i]), rows[i] + 2, text,
                                      text ? strlen(text) : 0};
        struct model *m = fixture_load(f);
        assert_int_equal(model_follow(m, &row, 1, model_revision(m), 0), -EBADMSG);
        model_destroy(m);
    }
}

static void test_a_group_of_an_older_version_knows_its_last_owner(void **state)
{
    struct fixture *f = *state;
    json_auto_t *row = json_loads(map_get(f->rows, "2 g-1"), 0, NULL);
    assert_int_equal(json_object_del(row, "last_owner"), 0);
    free(map_remove(f->rows, "2 g-1"));
    assert_int_equal(map_put(f->rows, "2 g-1", json_dumps(row, 0)), 0);
    fixture_reload(f);
    assert_int_equal(model_group(f->m, "web")->last_owner, 1);
}

static void test_rows_of_the_first_version_are_loaded(void **)
{
    static const struct {
        enum object_type type;
        const char *key, *json;
    } rows[] = {
        {OBJECT_CLUSTER, "c",
         "{\"id\":\"c\",\"name\":\"lab\",\"state\":4294967295,\"created\":1,\"common\":[],"
         "\"private\":[],\"quorum_resource\":\"\",\"lives\":7}"},
        {OBJECT_REGISTRY, "",
         "{\"id\":\"\",\"name\":\"\",\"state\":4294967295,\"created\":2,\"common\":[],"
         "\"private\":[],\"values\":[],\"security\":null,\"written_ns\":0}"},
        {OBJECT_GROUP, "g",
         "{\"id\":\"g\",\"name\":\"G\",\"state\":0,\"created\":3,\"common\":[],\"private\":[],"
         "\"owner\":\"\",\"want_online\":true,\"core\":false}"},
        {OBJECT_RESOURCE_TYPE, "T",
         "{\"id\":\"T\",\"name\":\"T\",\"state\":4294967295,\"created\":4,\"common\":[],"
         "\"private\":[],\"definition\":\"{\\\"name\\\": \\\"T\\\"}\"}"},
        {OBJECT_RESOURCE, "r",
         "{\"id\":\"r\",\"name\":\"R\",\"state\":2,\"created\":5,\"common\":[],\"private\":[],"
         "\"group\":\"g\",\"resource_type\":\"T\",\"flags\":0,\"want_online\":true,"
         "\"providers\":[]}"},
    };
    struct model *m = model_create();
    assert_non_null(m);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(
            model_load_object(m, rows[i].type, rows[i].key, rows[i].json, strlen(rows[i].json)), 0);
    assert_int_equal(model_load_done(m, 5, 1), 0);
    assert_int_equal(model_cluster(m)->incarnations, 7);
    assert_int_equal(model_resource(m, "R")->o.state, RESOURCE_ONLINE);
    assert_null(model_resource(m, "R")->failure);
    model_destroy(m);
}

static void test_rows_that_make_no_sense(void **state)
{
    static const struct model_row rows[] = {
        {OBJECT_GROUP, "g-1", "{"},
        {OBJECT_GROUP, "g-9", "{\"id\": \"g-1\", \"name\": \"x\", \"created\": 1}"},
        {OBJECT_GROUP, "g-9", "{\"id\": \"g-9\", \"name\": \"x\", \"created\": 1}"},
        {OBJECT_QUORUM, "q", "{\"id\": \"q\", \"name\": \"x\", \"created\": 1}"},
        {OBJECT_REGISTRY, "no\\parent",
         "{\"id\": \"no\\\\parent\", \"name\": \"parent\", \"created\": 1, \"state\": 0, "
         "\"common\": [],"
         "\"private\": [], \"values\": [], \"written_ns\": 1}"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct model *follower = fixture_load(*state), *m = model_create();
        struct model_row row = rows[i];
        row.size = strlen(row.json);
        assert_int_equal(model_follow(follower, &row, 1, 99, 1), -EBADMSG);
        const int r = model_load_object(m, row.type, row.key, row.json, row.size);
        assert_int_equal(r < 0 ? r : model_load_done(m, 1, 1), -EBADMSG);
        model_destroy(follower);
        model_destroy(m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_each_field_is_checked),
        STRICT_TEST(test_rows_that_contradict_others),
        STRICT_TEST(test_the_cluster_and_the_root_key_are_needed),
        STRICT_TEST(test_a_follower_refuses_rows_that_leave_references),
        STRICT_TEST(test_a_group_of_an_older_version_knows_its_last_owner),
        cmocka_unit_test(test_rows_of_the_first_version_are_loaded),
        STRICT_TEST(test_rows_that_make_no_sense),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
