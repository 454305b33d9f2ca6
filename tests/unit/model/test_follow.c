/* SPDX-License-Identifier: MIT */

#include "change/property_list.h"
#include "fixture.h"
#include "support/rounds.h"

/* Models that follow another one by its rows. CLUSPORT_SEED with CLUSPORT_ROUNDS=1 repeats one case. */

#define STEPS 200

static struct test_random dice;

static uint32_t pick(uint32_t below)
{
    return random_below(&dice, below);
}

#define PICK(...)                                                                                  \
    ({                                                                                             \
        static const char *const names_[] = {__VA_ARGS__};                                         \
        names_[pick(ARRAY_SIZE(names_))];                                                          \
    })
#define GROUP_NAME PICK("G0", "G1", "g2")
#define RESOURCE_NAME PICK("R0", "R1", "R2", "R3", "R4", "R5")
#define NODE_ID PICK("1", "2", "3")
#define KEY PICK("", "A", "a", "A\\B", "A\\b\\C", "D", "D\\E")

static uint32_t some_configuration(struct fixture *f)
{
    const char *group = GROUP_NAME;
    const char *resource = RESOURCE_NAME;

    switch (pick(12)) {
    case 0:
    case 1:
        return create_group(f, group);
    case 2:
    case 3:
    case 4:
        return create_resource(f, group, resource);
    case 5:
        return request(f, COMMAND_DELETE_GROUP, group);
    case 6:
        return request(f, COMMAND_DELETE_RESOURCE, resource);
    case 7:
        return rename_object(f, COMMAND_RENAME_GROUP, group, GROUP_NAME);
    case 8:
        return rename_object(f, COMMAND_RENAME_RESOURCE, resource, RESOURCE_NAME);
    case 9:
        return request2(f, COMMAND_REMOVE_DEPENDENCY, resource, RESOURCE_NAME);
    case 10:
        return request2(f, COMMAND_CHANGE_RESOURCE_GROUP, resource, group);
    default:
        return request2(f, COMMAND_ADD_DEPENDENCY, resource, RESOURCE_NAME);
    }
}

static uint32_t some_property(struct fixture *f)
{
    if (pick(3) == 0)
        return rename_object(f, COMMAND_SET_CLUSTER_NAME, NULL, PICK("lab", "LAB", "other"));
    if (pick(3) == 0)
        return request(f, COMMAND_SET_QUORUM_RESOURCE, RESOURCE_NAME);
    const uint32_t value = pick(3);
    return pick(2) ? set_dword(f, OBJECT_RESOURCE, RESOURCE_NAME, "RestartDelay", value)
                   : set_dword(f, OBJECT_GROUP, GROUP_NAME, "FailoverThreshold", value);
}

static uint32_t some_key(struct fixture *f)
{
    static const enum command_kind kinds[] = {
        COMMAND_CREATE_KEY,   COMMAND_CREATE_KEY,       COMMAND_DELETE_KEY, COMMAND_SET_VALUE,
        COMMAND_DELETE_VALUE, COMMAND_SET_KEY_SECURITY, COMMAND_SET_VALUE};
    struct model_command in = {.data = "data"};
    in.kind = kinds[pick(ARRAY_SIZE(kinds))];
    in.object_id = KEY;
    in.name = PICK("v", "V", "w", "");
    in.number = pick(4);
    in.size = 1 + pick(4);
    return fixture_step(f, &in);
}

static uint32_t some_reader(struct fixture *f)
{
    static const enum command_kind kinds[] = {COMMAND_CLAIM_READER, COMMAND_CLAIM_READER,
                                              COMMAND_SAVE_READER, COMMAND_END_READER};
    struct model_command in = {.kind = kinds[pick(ARRAY_SIZE(kinds))]};
    in.name = PICK("mail", "Mail", "audit");
    in.object_id = PICK("n1/r/1", "n1/r/2");
    in.number = pick(2);
    in.revision = pick(9);
    return fixture_step(f, &in);
}

static uint32_t some_order(struct fixture *f)
{
    static const enum command_kind kinds[] = {COMMAND_CREATE_GROUP_SET, COMMAND_DELETE_GROUP_SET,
                                              COMMAND_JOIN_GROUP_SET,   COMMAND_JOIN_GROUP_SET,
                                              COMMAND_ADD_START_ORDER,  COMMAND_ADD_START_ORDER,
                                              COMMAND_SET_START_ORDER,  COMMAND_REMOVE_START_ORDER};
    const enum command_kind kind = kinds[pick(ARRAY_SIZE(kinds))];
    const char *set = PICK("S0", "S1", "s2");
    const bool is_of_set = kind == COMMAND_DELETE_GROUP_SET || pick(2);
    struct model_command in = {.kind = kind, .new_id = set, .name = set, .data = "[S0] and [S1]"};
    in.object_id = is_of_set ? set : GROUP_NAME;
    in.parent_id = pick(3) ? PICK("S0", "S1", "S2") : GROUP_NAME;
    in.size = pick(2) ? 4 : 13;
    return fixture_step(f, &in);
}

static uint32_t some_network(struct fixture *f)
{
    static const enum command_kind kinds[] = {COMMAND_NETWORK_SEEN,      COMMAND_NETWORK_SEEN,
                                              COMMAND_NETWORK_GONE,      COMMAND_NETINTERFACE_SEEN,
                                              COMMAND_NETINTERFACE_SEEN, COMMAND_NETINTERFACE_GONE};
    const enum command_kind kind = kinds[pick(ARRAY_SIZE(kinds))];
    const bool is_network = kind == COMMAND_NETWORK_SEEN || kind == COMMAND_NETWORK_GONE;
    const char *id = is_network ? PICK("w0", "w1") : PICK("i0", "i1", "i2");
    struct model_command in = {.kind = kind, .object_id = id, .new_id = id, .size = 9};
    in.actor.node = PICK("n1", "n2");
    in.name = is_network ? PICK("lan", "wan") : id;
    in.parent_id = PICK("w0", "w1");
    in.type_name = PICK("eth0", "eth1");
    in.data = PICK("192.0.2.1", "192.0.2.2");
    in.number = pick(4);
    return fixture_step(f, &in);
}

static uint32_t some_node(struct fixture *f)
{
    static const enum command_kind kinds[] = {
        COMMAND_NODE_SEEN,   COMMAND_NODE_SEEN,    COMMAND_NODE_GONE,   COMMAND_PAUSE_NODE,
        COMMAND_RESUME_NODE, COMMAND_NODE_STARTED, COMMAND_NODE_STOPPED};
    struct model_command in = {.kind = kinds[pick(ARRAY_SIZE(kinds))]};
    in.object_id = NODE_ID;
    in.name = PICK("n1", "n2", "n3");
    in.detail = PICK("", "why");
    in.new_id = PICK("boot-1", "boot-2");
    in.number = pick(4);
    return fixture_step(f, &in);
}

static uint32_t some_type(struct fixture *f)
{
    const char *definition = PICK("{\"name\": \"T\", \"agent\": \"ocf:x:y\"}",
                                  "{\"name\": \"t\", \"agent\": \"ocf:x:z\", \"class\": \"user\"}");
    const struct model_command in = {.kind = pick(2) ? COMMAND_DEFINE_TYPE : COMMAND_REMOVE_TYPE,
                                     .name = "T",
                                     .data = definition,
                                     .size = strlen(definition)};
    return fixture_step(f, &in);
}

/* A state that may be, next to those that it depends on and that depend on it. */
static enum resource_state some_state(const struct resource *r)
{
    bool may_be_online = true, may_be_offline = true;
    for (size_t i = 0; i < r->providers.count; i++)
        may_be_online &= ((const struct object *)r->providers.items[i])->state == RESOURCE_ONLINE;
    for (size_t i = 0; i < r->dependents.count; i++)
        may_be_offline &= ((const struct object *)r->dependents.items[i])->state != RESOURCE_ONLINE;
    return may_be_online && pick(2)    ? RESOURCE_ONLINE
           : may_be_offline && pick(2) ? RESOURCE_OFFLINE
                                       : RESOURCE_FAILED;
}

static void some_report(struct fixture *f)
{
    const struct resource *r = model_resource(f->m, RESOURCE_NAME);
    const struct group *g = model_group(f->m, GROUP_NAME);
    fixture_begin(f, REASON_ENGINE);
    if (r) {
        const enum resource_state state = some_state(r);
        const uint32_t restarts = pick(3);
        model_record_state(f->m, r, state, PICK("", "why"), REASON_FAILURE);
        model_record_restarting(f->m, r, pick(2));
        model_record_remedy(f->m, r, restarts == 0);
        model_record_degraded(f->m, r, pick(2));
        model_record_node(f->m, r, pick(2) ? model_node(f->m, NODE_ID) : NULL);
        model_record_wanted(f->m, &r->o, pick(2));
        model_record_may_run(f->m, r, pick(2));
        model_record_restarts(f->m, r, restarts, pick(3));
        if (pick(4) == 0)
            model_record_failure(f->m, r, PICK("broken", "lost"), 0);
    }
    if (g)
        model_record_owner(f->m, g, pick(4) ? model_node(f->m, NODE_ID) : NULL);
    model_record_warning(f->m, PICK("", "no quorum"));
    fixture_end(f, 0);
}

static void step(struct fixture *f)
{
    static uint32_t (*const some[])(struct fixture *f) = {
        some_configuration, some_configuration, some_configuration, some_property,
        some_key,           some_key,           some_network,       some_node,
        some_type,          some_reader,        some_order};
    if (pick(4) == 0)
        some_report(f);
    else
        some[pick(ARRAY_SIZE(some))](f);
    f->now_ns += MS;
}

static uint64_t present_seed; /* 0: all is well */

/* It begins with an empty model or a loaded one, and gets the rows of one step or of many at once. */
static void one_history(void)
{
    struct fixture f;
    dice = random_of(present_seed);
    const bool from_the_start = pick(2);
    const uint32_t at_once = 1 + pick(20);
    fixture_init(&f);
    f.quiet = true;
    if (from_the_start)
        follow(&f);
    fixture_form(&f);
    if (!from_the_start)
        follow(&f);
    for (int i = 0; i < STEPS; i++) {
        step(&f);
        if (pick(at_once) == 0)
            follow_now(&f);
    }
    follow_now(&f);
    fixture_fini(&f);
}

static void a_model_follows_another_one(void **)
{
    uint64_t first = test_seed(1);
    uint64_t count = test_rounds(300, 30000);
    for (present_seed = first; present_seed < first + count; present_seed++)
        one_history();
    present_seed = 0;
}

static int print_the_seed(void **)
{
    if (present_seed != 0)
        fprintf(stderr, "repeat with CLUSPORT_ROUNDS=1 CLUSPORT_SEED=%llu\n",
                (unsigned long long)present_seed);
    return 0;
}

static void other_rows_are_passed_over(void **state)
{
    struct fixture *f = *state;
    follower_take(f->follower, (enum object_type)MODEL_ROW_TYPES, "answer", "no JSON");
    follow_now(f);
    follower_take(f->follower, OBJECT_GROUP, "never seen", NULL); /* came and went in between */
    follow_now(f);
}

/* As after model_begin(). */
static void what_is_gone_can_be_read_until_the_next_time(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    struct model *m = fixture_load(f);
    const struct resource *r = model_resource(m, "a");
    const struct model_row gone = {.type = OBJECT_RESOURCE, .key = r->o.id};
    assert_int_equal(model_follow(m, &gone, 1, 99, 1), 0);
    assert_null(model_resource(m, "a"));
    assert_string_equal(r->o.name, "a");
    assert_int_equal(model_resource(m, "b")->dependents.count, 0);
    model_destroy(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_model_follows_another_one, print_the_seed),
        STRICT_TEST(other_rows_are_passed_over),
        STRICT_TEST(what_is_gone_can_be_read_until_the_next_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
