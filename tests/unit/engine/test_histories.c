/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "oracle.h"

/* Random histories under a virtual clock, checked by the oracle. CLUSPORT_SEED with
 * CLUSPORT_ROUNDS=1 repeats one, and prints it when it fails. */

#define STEPS 150
#define GROUPS 3
#define RESOURCES 8

static struct test_random dice;

static uint32_t pick(uint32_t below)
{
    return random_below(&dice, below);
}

static const char *group_name(void)
{
    static const char *const names[GROUPS] = {"G0", "G1", "G2"};
    return names[pick(GROUPS)];
}

static const char *resource_name(void)
{
    static const char *const names[RESOURCES] = {"R0", "R1", "R2", "R3", "R4", "R5", "R6", "R7"};
    return names[pick(RESOURCES)];
}

static uint32_t choose_dependencies(struct fixture *f)
{
    const char *first = resource_name();
    const char *second = resource_name();
    char text[64];
    snprintf(text, sizeof(text), pick(2) ? "[%s] or [%s]" : "[%s] and [%s]", first, second);
    return fixture_step(f, &(struct model_command){.kind = COMMAND_SET_DEPENDENCIES,
                                                   .actor = f->actor,
                                                   .object_id = resource_name(),
                                                   .data = text,
                                                   .size = strlen(text)});
}

static uint32_t set_some_property(struct fixture *f)
{
    static const struct {
        const char *name;
        uint32_t values[4];
    } properties[] = {
        {"RestartAction", {RESTART_NOT, RESTART_NO_NOTIFY, RESTART_NOTIFY, RESTART_NOTIFY}},
        {"RestartThreshold", {0, 1, 2, 3}},
        {"RestartPeriod", {0, 1000, 10000, 30000}},
        {"RestartDelay", {0, 1, 500, 2000}},
        {"RetryPeriodOnFailure", {0, 5000, 60000, UINT32_MAX}},
        {"LooksAlivePollInterval", {0, 20000, 100000, 100000}},
        {"IsAlivePollInterval", {0, 50000, 100000, UINT32_MAX}},
    };
    size_t i = pick(ARRAY_SIZE(properties));
    const uint32_t value = properties[i].values[pick(4)];
    return set_dword(f, OBJECT_RESOURCE, resource_name(), properties[i].name, value);
}

/* Its defaults are longer than oracle_settle() waits. */
static uint32_t make_resource(struct fixture *f, const char *group, const char *name)
{
    uint32_t code = create_resource(f, group, name);
    if (code != ERR_SUCCESS)
        return code;
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, name, "RetryPeriodOnFailure", 60000), 0);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, name, "RestartPeriod", 10000), 0);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, name, "LooksAlivePollInterval", 100000), 0);
    return code;
}

static uint32_t some_request(struct fixture *f)
{
    static const enum command_kind on_resource[] = {
        COMMAND_ONLINE_RESOURCE, COMMAND_ONLINE_RESOURCE, COMMAND_OFFLINE_RESOURCE,
        COMMAND_FAIL_RESOURCE, COMMAND_DELETE_RESOURCE};
    static const enum command_kind on_group[] = {COMMAND_ONLINE_GROUP, COMMAND_ONLINE_GROUP,
                                                 COMMAND_OFFLINE_GROUP, COMMAND_DELETE_GROUP,
                                                 COMMAND_MOVE_GROUP};
    const char *group = group_name();
    const char *resource = resource_name();

    switch (pick(16)) {
    case 0:
        return create_group(f, group);
    case 1:
    case 2:
        return make_resource(f, group, resource);
    case 3:
    case 4:
    case 5:
        return request(f, on_resource[pick(ARRAY_SIZE(on_resource))], resource);
    case 6:
        return request(f, on_group[pick(ARRAY_SIZE(on_group))], group);
    case 7:
        return request2(f, COMMAND_ADD_DEPENDENCY, resource, resource_name());
    case 8:
        return choose_dependencies(f);
    case 9:
        return pick(2) ? request2(f, COMMAND_REMOVE_DEPENDENCY, resource, resource_name())
                       : request2(f, COMMAND_CHANGE_RESOURCE_GROUP, resource, group);
    case 10:
    case 11:
    case 12:
        return set_some_property(f);
    case 13:
        return pick(3) ? request2(f, COMMAND_ADD_START_ORDER, group, group_name())
                       : request2(f, COMMAND_REMOVE_START_ORDER, group, group_name());
    case 14:
        return set_dword(f, OBJECT_GROUP, group, "Priority", pick(4) * 1000);
    default:
        return request(f, pick(3) ? COMMAND_RESUME_NODE : COMMAND_PAUSE_NODE, "n1");
    }
}

/* A refused command changes nothing. */
static void ask(struct fixture *f)
{
    uint64_t revision = model_revision(f->m);
    size_t owed = f->manager->pending_count;
    uint32_t code = some_request(f);
    if (code == ERR_SUCCESS || code == ERR_IO_PENDING)
        return;
    assert_true(model_revision(f->m) == revision);
    assert_int_equal(f->manager->pending_count, owed);
}

static void be_answered(struct fixture *f)
{
    if (f->manager->pending_count == 0)
        return;
    size_t nth = pick((uint32_t)f->manager->pending_count);
    if (!f->manager->pending[nth].resource_name) {
        nth = next_timer(f);
        f->now_ns = MAX(f->now_ns, f->manager->pending[nth].due_ns);
    }
    oracle_answer(f, nth, true);
}

static void step(struct fixture *f)
{
    if (pick(60) == 0)
        oracle_restart(f, pick(3) == 0);
    else if (pick(20) == 0)
        oracle_crash(f, resource_name());
    else if (pick(2) == 0)
        ask(f);
    else
        be_answered(f);
    f->now_ns += pick(1000) * MS;
    if (f->follower && f->steps % 4 == 0)
        follow_now(f);
}

/* Most begin with something to lose. */
static void populate(struct fixture *f)
{
    static const char *const names[] = {"R0", "R1", "R2", "R3", "R4", "R5"};
    assert_int_equal(create_group(f, "G0"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        assert_int_equal(make_resource(f, "G0", names[i]), 0);
        if (i > 0 && pick(3) > 0)
            assert_int_equal(
                request2(f, COMMAND_ADD_DEPENDENCY, names[i], names[pick((uint32_t)i)]), 0);
    }
    request(f, COMMAND_ONLINE_GROUP, "G0");
}

static struct fixture fixture;
static uint64_t present_seed; /* 0: all is well */

static void one_history(void)
{
    dice = random_of(present_seed);
    failover_start(&fixture);
    fixture.quiet = test_rounds(0, 0) != 1;
    oracle_begin(&fixture, present_seed);
    if (present_seed % 16 == 1)
        follow(&fixture);
    if (pick(10) > 0)
        populate(&fixture);
    for (int i = 0; i < STEPS; i++)
        step(&fixture);
    if (pick(3) == 0) {
        oracle_shut_down(&fixture);
        oracle_restart(&fixture, true);
    }
    oracle_settle(&fixture);
    oracle_end(&fixture);
    failover_fini(&fixture);
}

static void random_histories_keep_the_rules(void **)
{
    uint64_t first = test_seed(1);
    uint64_t count = test_rounds(500, 30000);
    for (present_seed = first; present_seed < first + count; present_seed++)
        one_history();
    present_seed = 0;
}

static int print_the_seed(void **)
{
    if (present_seed != 0)
        fprintf(stderr, "%.*s\nrepeat with CLUSPORT_ROUNDS=1 CLUSPORT_SEED=%llu\n",
                (int)fixture.log.size, (const char *)fixture.log.data,
                (unsigned long long)present_seed);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(random_histories_keep_the_rules, print_the_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
