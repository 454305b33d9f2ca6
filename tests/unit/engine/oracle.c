/* SPDX-License-Identifier: MIT */
#include "oracle.h"

#include <stdio.h>
#include <string.h>

#define EXIT_FAILED 1
#define EXIT_NOT_RUNNING 7
#define EXIT_TIMED_OUT 198
#define SETTLE_NS (200000 * MS) /* longer than the properties that the test sets add up to */
#define NEVER UINT32_MAX

/* A resource, as the changes and operations so far show it. */
struct observed {
    char *name;
    uint32_t state;
    enum change_reason reason; /* of its state */
    bool runs;                 /* the truth */
    bool may_run; /* what its agent said last leaves this open, or what it left behind */
    bool
        is_left; /* nothing waits for it: its stop failed, or the service started and leaves it Failed */
    bool wanted;
    bool given_up;
    uint64_t request;   /* that brings it online, of oracle.requests */
    uint64_t operation; /* under way; 0: none */
    enum operation_kind kind;
    bool
        superseded; /* it was to go down since the operation began: a stop follows, whatever the answer is */
    uint32_t counted; /* failures answered in the period that began at: */
    int64_t period_start_ns;
    int64_t failed_ns; /* its last failure, */
    bool is_counted;   /* which was answered by a restart of that period */
};

static struct {
    struct map *resources; /* id → struct observed */
    struct map *groups;    /* id → its state, a uint32_t */
    struct test_random random;
    uint64_t requests;
    uint32_t boots;  /* of the machine */
    bool has_booted; /* with the last start of the service */
} oracle;

/* ---- (1) ---- */

static bool may_follow(uint32_t from, uint32_t to)
{
    switch (from) {
    case RESOURCE_OFFLINE:
        return to == RESOURCE_ONLINE_PENDING;
    case RESOURCE_ONLINE_PENDING:
        return to == RESOURCE_ONLINE || to == RESOURCE_FAILED || to == RESOURCE_OFFLINE_PENDING ||
               to == RESOURCE_OFFLINE;
    case RESOURCE_ONLINE:
        return to == RESOURCE_OFFLINE_PENDING || to == RESOURCE_FAILED;
    case RESOURCE_OFFLINE_PENDING:
        return to == RESOURCE_OFFLINE || to == RESOURCE_FAILED;
    case RESOURCE_FAILED:
        return to == RESOURCE_ONLINE_PENDING || to == RESOURCE_OFFLINE_PENDING ||
               to == RESOURCE_OFFLINE;
    default:
        return false;
    }
}

static void observed_free(struct observed *p)
{
    if (p)
        free(p->name);
    free(p);
}

static bool is_reset_by_boot(const struct change *c)
{
    return oracle.has_booted && c->old_value.number == RESOURCE_ONLINE &&
           c->new_value.number == RESOURCE_ONLINE_PENDING && c->actor.reason == REASON_ENGINE;
}

static void see_resource(const struct change *c)
{
    struct observed *p = map_get(oracle.resources, c->object_id);
    if (c->kind == CHANGE_RESOURCE_ADDED) {
        assert_null(p);
        p = calloc(1, sizeof(*p));
        assert_non_null(p);
        p->name = strdup(c->name);
        p->state = c->new_value.number;
        assert_int_equal(map_put(oracle.resources, c->object_id, p), 0);
        return;
    }
    assert_non_null(p);
    if (c->kind == CHANGE_RESOURCE_DELETED) {
        observed_free(map_remove(oracle.resources, c->object_id));
    } else if (c->kind == CHANGE_RESOURCE_STATE) {
        assert_int_equal(c->old_value.number, p->state);
        assert_true(may_follow(p->state, c->new_value.number) || is_reset_by_boot(c));
        p->state = c->new_value.number;
        if (p->operation != 0 &&
            (p->state == RESOURCE_FAILED || p->state == RESOURCE_OFFLINE_PENDING))
            p->superseded = true;
        p->reason = c->actor.reason;
        p->given_up = false;
        p->is_left = p->is_left && p->state == RESOURCE_FAILED;
        p->is_counted = false;
        p->failed_ns = c->time_ns;
    }
}

static void see_group(const struct change *c)
{
    uint32_t *state = map_get(oracle.groups, c->object_id);
    if (c->kind == CHANGE_GROUP_ADDED) {
        assert_null(state);
        state = malloc(sizeof(*state));
        assert_non_null(state);
        *state = GROUP_OFFLINE;
        assert_int_equal(map_put(oracle.groups, c->object_id, state), 0);
        return;
    }
    assert_non_null(state);
    if (c->kind == CHANGE_GROUP_DELETED) {
        free(map_remove(oracle.groups, c->object_id));
    } else if (c->kind == CHANGE_GROUP_STATE) {
        assert_int_equal(c->old_value.number, *state);
        assert_int_not_equal(c->new_value.number, *state);
        *state = c->new_value.number;
    }
}

static void see_changes(const struct buffer *changes)
{
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at)) {
        struct change c;
        assert_int_equal(change_decode(changes->data + at, changes->size - at, &c), 0);
        enum object_type type = change_kind_info(c.kind)->object;
        if (type == OBJECT_RESOURCE)
            see_resource(&c);
        else if (type == OBJECT_GROUP)
            see_group(&c);
    }
}

/* ---- (6): what was asked for ---- */

static struct observed *observed_of(const struct resource *r)
{
    struct observed *p = map_get(oracle.resources, r->o.id);
    assert_non_null(p);
    return p;
}

static bool is_down(const struct observed *p)
{
    return p->state == RESOURCE_OFFLINE || p->state == RESOURCE_FAILED;
}

static bool is_coming_up(const struct observed *p)
{
    return p->state == RESOURCE_ONLINE || p->state == RESOURCE_ONLINE_PENDING ||
           p->request == oracle.requests;
}

static void want_with_providers(const struct resource *r)
{
    struct observed *p = observed_of(r);
    if (!is_down(p))
        return;
    p->wanted = true;
    p->counted = 0; /* a request forgets the failures before it */
    for (size_t i = 0, end; i < r->providers.count; i = end) {
        bool found = false;
        end = dependency_alternatives(r, i);
        for (size_t k = i; k < end; k++)
            found |= is_coming_up(observed_of(r->providers.items[k]));
        for (size_t k = i; k < end && !found; k++)
            want_with_providers(r->providers.items[k]);
    }
    p->request = oracle.requests;
}

static void unwant_with_dependents(const struct resource *r)
{
    observed_of(r)->wanted = false;
    for (size_t i = 0; i < r->dependents.count; i++) {
        const struct resource *d = r->dependents.items[i];
        if (d->alternatives.count == 0 ||
            !d->want_online) /* else another provider is enough for it */
            unwant_with_dependents(d);
    }
}

static void see_group_request(const struct group *g, bool online)
{
    for (size_t i = 0; i < g->resources.count; i++) {
        if (online)
            want_with_providers(g->resources.items[i]);
        else
            unwant_with_dependents(g->resources.items[i]);
    }
}

/* The groups that start before it are wanted too. */
static void see_order(const struct fixture *f, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    assert_int_equal(start_order_closure(f->m, g, &before), 0);
    for (size_t i = 0; i < before.groups.count; i++)
        see_group_request(before.groups.items[i], true);
}

static void see_request(const struct fixture *f, const struct model_command *in)
{
    oracle.requests++;
    switch (in->kind) {
    case COMMAND_ONLINE_RESOURCE:
        if (is_down(observed_of(model_resource(f->m, in->object_id))))
            see_order(f, model_resource(f->m, in->object_id)->group);
        want_with_providers(model_resource(f->m, in->object_id));
        break;
    case COMMAND_OFFLINE_RESOURCE:
        unwant_with_dependents(model_resource(f->m, in->object_id));
        break;
    case COMMAND_ONLINE_GROUP:
        see_order(f, model_group(f->m, in->object_id));
        see_group_request(model_group(f->m, in->object_id), true);
        break;
    case COMMAND_OFFLINE_GROUP:
        see_group_request(model_group(f->m, in->object_id), false);
        break;
    default:
        break;
    }
}

/* ---- (7): how a failure is answered ---- */

static uint32_t property(const struct fixture *f, const char *resource, const char *name)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    const struct resource *r = model_resource(f->m, resource);
    assert_non_null(r);
    assert_int_equal(model_properties(f->m, &r->o, PROPERTIES_COMMON, &t), 0);
    const struct property *p = property_find(&t, name);
    assert_non_null(p);
    return (uint32_t)p->number;
}

/* The delay after which it is to start again, NEVER: not at all. */
static uint32_t restart_delay(const struct fixture *f, struct observed *p)
{
    uint32_t delay = property(f, p->name, "RestartDelay");
    if (p->reason == REASON_ENGINE) /* lost while the service was away: no failure */
        return delay;
    if (property(f, p->name, "RestartAction") == RESTART_NOT)
        return NEVER;
    uint32_t period = property(f, p->name, "RestartPeriod");
    if (!p->is_counted && (p->counted == 0 || f->now_ns - p->period_start_ns > period * MS)) {
        p->counted = 0;
        p->period_start_ns = f->now_ns;
    }
    if (p->is_counted || p->counted < property(f, p->name, "RestartThreshold")) {
        p->counted += !p->is_counted;
        p->is_counted = true;
        return delay;
    }
    uint32_t retry = property(f, p->name, "RetryPeriodOnFailure");
    return retry == NEVER ? NEVER : MAX(retry, period);
}

/* It failed and is stopped now. The only timer that this step began is its restart's, which counts
 * from the failure. */
static void check_answer_to_failure(const struct fixture *f, struct observed *p)
{
    uint32_t delay = p->wanted ? restart_delay(f, p) : NEVER;
    size_t begun = 0;
    int64_t left_ms = delay - (f->now_ns - p->failed_ns) / MS;
    for (size_t i = 0; i < f->manager->pending_count; i++) {
        if (f->manager->pending[i].kind != ACTION_TIMER || f->manager->pending[i].begun != f->steps)
            continue;
        begun++;
        assert_int_equal(f->manager->pending[i].delay_ms, MAX(left_ms, 0));
    }
    assert_int_equal(begun, delay != NEVER);
    p->given_up = delay == NEVER;
}

/* ---- (2) to (5): what is asked of agents ---- */

/* Its stop has not begun. */
static bool is_up(const struct observed *p)
{
    return p->state == RESOURCE_ONLINE || (p->state == RESOURCE_OFFLINE_PENDING &&
                                           (p->operation == 0 || p->kind != OPERATION_STOP));
}

/* One of several alternatives is enough. When one of them stops, another may be about to. */
static bool providers_are_online(const struct resource *r, const struct resource *except)
{
    for (size_t i = 0, end; i < r->providers.count; i = end) {
        bool found = false;
        end = dependency_alternatives(r, i);
        for (size_t k = i; k < end; k++)
            found |= except ? r->providers.items[k] != except &&
                                  is_up(observed_of(r->providers.items[k]))
                            : observed_of(r->providers.items[k])->state == RESOURCE_ONLINE;
        if (!found)
            return false;
    }
    return true;
}

static void check_start(const struct resource *r, const struct observed *p)
{
    assert_int_equal(p->state, RESOURCE_ONLINE_PENDING);
    assert_false(p->may_run);
    assert_true(providers_are_online(r, NULL));
}

static void check_stop(const struct resource *r)
{
    for (size_t i = 0; i < r->dependents.count; i++) {
        const struct observed *d = observed_of(r->dependents.items[i]);
        if (d->may_run && !providers_are_online(r->dependents.items[i], r))
            assert_true(d->state == RESOURCE_FAILED && d->operation == 0 && d->is_left);
    }
}

static const struct pending *operation_of(const struct fixture *f, const char *resource)
{
    const struct pending *found = NULL;
    for (size_t i = 0; i < f->manager->pending_count; i++) {
        if (!f->manager->pending[i].resource_name ||
            strcmp(f->manager->pending[i].resource_name, resource) != 0)
            continue;
        assert_null(found); /* (2) */
        found = &f->manager->pending[i];
    }
    return found;
}

static void see_operations(const struct fixture *f)
{
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        struct observed *p = e->value;
        const struct pending *o = operation_of(f, p->name);
        uint64_t id = o ? o->id : 0;
        if (p->operation == id)
            continue;
        assert_true(p->operation == 0); /* nothing is ended by force */
        p->operation = id;
        p->kind = o ? o->operation : p->kind;
        p->superseded = false;
    }
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        struct observed *p = e->value;
        const struct pending *o = operation_of(f, p->name);
        const struct resource *r = model_resource(f->m, p->name);
        if (!o || o->begun != f->steps)
            continue;
        if (p->kind == OPERATION_START) {
            check_start(r, p);
            p->may_run = true;
        } else if (p->kind == OPERATION_STOP) {
            check_stop(r);
        }
    }
}

/* Gives what had failed and is known now not to run; NULL: the answer was about something else. */
static struct observed *see_answer(const struct manager *m)
{
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        struct observed *p = e->value;
        if (p->operation == 0 || p->operation != m->answered)
            continue;
        p->operation = 0;
        if (p->kind == OPERATION_STOP && m->exit_code != 0)
            p->is_left = p->may_run = true; /* also when the stop was only a precaution */
        bool stopped = p->kind == OPERATION_STOP && m->exit_code == 0;
        /* A resource that was Online and does not run has failed, and may have left something behind. */
        bool runs_not = p->kind == OPERATION_PROBE && m->exit_code == EXIT_NOT_RUNNING &&
                        p->state != RESOURCE_ONLINE && !p->superseded;
        if (!stopped && !runs_not)
            return NULL;
        p->may_run = false;
        return p->state == RESOURCE_FAILED ? p : NULL;
    }
    return NULL;
}

static void check_observed(const struct fixture *f, const struct observed *p)
{
    const struct resource *r = model_resource(f->m, p->name);
    assert_non_null(r);
    assert_int_equal(r->o.state, p->state);
    assert_int_equal(property(f, p->name, "PersistentState"), p->wanted);
    if (p->runs)
        assert_true(p->may_run);
    if (p->state == RESOURCE_OFFLINE)
        assert_false(p->may_run);
    if (p->state == RESOURCE_ONLINE)
        assert_true(p->may_run);
    if (p->state == RESOURCE_ONLINE || p->state == RESOURCE_ONLINE_PENDING)
        assert_true(p->wanted);
}

/* After a boot: Priority 0. */
static bool stays_offline(const struct fixture *f, const struct observed *p)
{
    return object_dword(&model_resource(f->m, p->name)->group->o, "Priority") == 0;
}

/* A resource that is down when the service starts has not failed. When the machine starts, nothing runs. */
static void see_service_start(const struct fixture *f)
{
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        struct observed *p = e->value;
        p->reason = REASON_ENGINE;
        p->failed_ns = f->now_ns;
        p->is_counted = false;
        p->given_up = p->state == RESOURCE_FAILED &&
                      (!p->wanted || (!oracle.has_booted &&
                                      property(f, p->name, "RestartAction") == RESTART_NOT));
        if (p->given_up)
            p->reason = REASON_FAILURE;
        p->is_left = p->given_up;
        /* Operations of the last incarnation came to their end. */
        if (p->operation != 0 && (p->kind == OPERATION_START || p->kind == OPERATION_STOP))
            p->runs = p->may_run && random_one_in(&oracle.random, 2);
        p->operation = 0;
        if (oracle.has_booted) {
            p->wanted = p->wanted && !stays_offline(f, p);
            p->runs = p->may_run = false;
            p->counted = 0;
        }
    }
}

/* A restart follows the properties as they are, also when they change after the failure. */
static void see_properties(const struct fixture *f)
{
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        struct observed *p = e->value;
        if (p->state == RESOURCE_FAILED && !p->may_run && p->operation == 0)
            p->given_up = !p->wanted || restart_delay(f, p) == NEVER;
    }
}

static void watch(struct fixture *f, const struct model_command *in, uint32_t code)
{
    struct observed *failed = NULL;
    if (!in)
        failed = see_answer(f->manager);
    else if (code == ERR_SUCCESS || code == ERR_IO_PENDING)
        see_request(f, in);
    if (in && in->kind == COMMAND_NODE_STARTED)
        see_service_start(f);
    if (in && in->kind == COMMAND_SET_COMMON_PROPERTIES && code == ERR_SUCCESS)
        see_properties(f);
    see_changes(&f->changes);
    see_operations(f);
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e))
        check_observed(f, e->value);
    if (failed)
        check_answer_to_failure(f, failed);
}

/* ---- the machine ---- */

void oracle_crash(struct fixture *f, const char *resource)
{
    const struct resource *r = model_resource(f->m, resource);
    if (r)
        observed_of(r)->runs = false;
}

static int do_operation(struct observed *p, bool fails)
{
    switch (p->kind) {
    case OPERATION_START:
        assert_false(p->runs); /* (3), on the machine itself */
        p->runs = !fails || random_one_in(&oracle.random, 2);
        return !fails ? 0 : random_one_in(&oracle.random, 2) ? EXIT_FAILED : EXIT_TIMED_OUT;
    case OPERATION_STOP:
        p->runs = p->runs && fails;
        return fails ? EXIT_FAILED : 0;
    default:
        if (!p->runs)
            return EXIT_NOT_RUNNING;
        return fails ? EXIT_TIMED_OUT : 0;
    }
}

void oracle_answer(struct fixture *f, size_t nth, bool may_fail)
{
    const char *name = f->manager->pending[nth].resource_name;
    if (!name) {
        answer(f, nth, 0);
        return;
    }
    struct observed *p = observed_of(model_resource(f->m, name));
    answer(f, nth, do_operation(p, may_fail && random_one_in(&oracle.random, 8)));
}

static void take_snapshot(const struct fixture *f, struct buffer *out)
{
    size_t count = 0;
    assert_int_equal(model_snapshot(f->m, out, &count), 0);
    assert_true(count > 0);
}

void oracle_restart(struct fixture *f, bool in_order)
{
    _cleanup_(buffer_fini) struct buffer before = {0};
    _cleanup_(buffer_fini) struct buffer after = {0};
    if (in_order)
        assert_int_equal(request(f, COMMAND_NODE_STOPPED, "1"), 0);
    /* After a load all are marked "being checked", until the engine has looked. */
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e))
        model_record_verified(f->m, model_resource(f->m, ((struct observed *)e->value)->name),
                              false);
    take_snapshot(f, &before);
    failover_reload(f);
    take_snapshot(f, &after);
    assert_int_equal(before.size, after.size);
    assert_memory_equal(before.data, after.data, before.size);
    char boot[32];
    oracle.has_booted = random_one_in(&oracle.random, 3);
    oracle.boots += oracle.has_booted;
    snprintf(boot, sizeof(boot), "boot-%u", oracle.boots);
    struct model_command in = {
        .kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1", .new_id = boot};
    assert_int_equal(fixture_step(f, &in), 0);
}

static size_t next_operation(const struct fixture *f)
{
    size_t nth = 0;
    while (nth < f->manager->pending_count && !f->manager->pending[nth].resource_name)
        nth++;
    return nth;
}

void oracle_shut_down(struct fixture *f)
{
    shut_down(f);
    uint64_t began = f->steps;
    for (size_t nth; (nth = next_operation(f)) < f->manager->pending_count;) {
        const struct pending *p = &f->manager->pending[nth];
        assert_true(p->operation != OPERATION_START || p->begun < began);
        oracle_answer(f, nth, true);
        if (random_one_in(&oracle.random, 3) && pending_timers(f) > 0)
            fire_next(f);
    }
    assert_true(failover_is_at_rest(f->manager->failover));
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e)) {
        const struct observed *p = e->value;
        assert_true(p->state == RESOURCE_OFFLINE || p->state == RESOURCE_FAILED);
    }
}

/* ---- (8) ---- */

/* Its group starts after another one, which is not as it was wanted. */
static bool waits_for_group(const struct fixture *f, const struct resource *r)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    assert_int_equal(start_order_of(f->m, r->group, &before), 0);
    for (size_t i = 0; i < before.groups.count; i++) {
        const struct pointer_list *resources = &((struct group *)before.groups.items[i])->resources;
        for (size_t k = 0; k < resources->count; k++) {
            const struct observed *p = observed_of(resources->items[k]);
            if (p->wanted && p->state != RESOURCE_ONLINE)
                return true;
        }
    }
    return false;
}

static void check_at_rest(const struct fixture *f, const struct observed *p)
{
    const struct resource *r = model_resource(f->m, p->name);
    bool may_stay_failed = p->may_run || p->given_up;
    switch (p->state) {
    case RESOURCE_ONLINE:
        break; /* and so it is wanted: check_observed() */
    case RESOURCE_OFFLINE:
        if (p->wanted && providers_are_online(r, NULL))
            fail_msg("%s is wanted, and nothing keeps it from being online", p->name);
        break;
    case RESOURCE_FAILED:
        if (!may_stay_failed && (!p->wanted || providers_are_online(r, NULL)))
            fail_msg("%s failed, and no restart is planned", p->name);
        break;
    default:
        if (p->state != RESOURCE_ONLINE_PENDING || p->may_run ||
            !(waits_for_group(f, r) || !providers_are_online(r, NULL)))
            fail_msg("%s is pending for ever", p->name);
    }
}

void oracle_settle(struct fixture *f)
{
    int64_t end_ns = f->now_ns + SETTLE_NS;
    size_t nth;
    for (;;) {
        nth = next_operation(f);
        if (nth < f->manager->pending_count) {
            oracle_answer(f, nth, false);
            continue;
        }
        nth = next_timer(f);
        if (nth == f->manager->pending_count || f->manager->pending[nth].due_ns > end_ns)
            break;
        f->now_ns = MAX(f->now_ns, f->manager->pending[nth].due_ns);
        oracle_answer(f, nth, false);
    }
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e))
        check_at_rest(f, e->value);
}

/* ---- beginning and end ---- */

void oracle_begin(struct fixture *f, uint64_t seed)
{
    oracle.resources = map_create();
    oracle.groups = map_create();
    assert_non_null(oracle.resources);
    assert_non_null(oracle.groups);
    oracle.random = random_of(seed);
    oracle.boots = 0;
    const struct map *groups = model_objects(f->m, OBJECT_GROUP);
    for (struct map_entry *e = map_first(groups); e; e = map_next(groups, e)) {
        const struct group *g = e->value;
        uint32_t *state = malloc(sizeof(*state));
        assert_non_null(state);
        *state = g->o.state;
        assert_int_equal(map_put(oracle.groups, g->o.id, state), 0);
    }
    f->manager->watch = watch;
}

void oracle_end(struct fixture *f)
{
    f->manager->watch = NULL;
    for (struct map_entry *e = map_first(oracle.resources); e; e = map_next(oracle.resources, e))
        observed_free(e->value);
    for (struct map_entry *e = map_first(oracle.groups); e; e = map_next(oracle.groups, e))
        free(e->value);
    map_destroy(oracle.resources);
    map_destroy(oracle.groups);
}
