/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

#include <string.h>

static void forget(struct manager *m, size_t i)
{
    free(m->pending[i].resource_name);
    free(m->pending[i].setting);
    memmove(m->pending + i, m->pending + i + 1, (m->pending_count - i - 1) * sizeof(*m->pending));
    m->pending_count--;
}

static size_t find_id(const struct manager *m, uint64_t id)
{
    size_t i = 0;
    while (i < m->pending_count && m->pending[i].id != id)
        i++;
    return i;
}

static void take_action(struct fixture *f, const struct action *a)
{
    struct manager *m = f->manager;
    size_t known = find_id(m, a->id);
    assert_int_not_equal(a->id, 0);
    if (a->kind == ACTION_OVERTAKE) {
        assert_true(known < m->pending_count);
        return;
    }
    if (a->kind == ACTION_TIMER_CANCEL) {
        assert_true(known < m->pending_count);
        forget(m, known);
        return;
    }
    assert_int_equal(known, m->pending_count);
    if (m->pending_count == m->pending_capacity) {
        m->pending_capacity = m->pending_capacity * 2 + 8;
        m->pending = reallocarray(m->pending, m->pending_capacity, sizeof(*m->pending));
        assert_non_null(m->pending);
    }
    struct pending *p = &m->pending[m->pending_count++];
    *p = (struct pending){.kind = a->kind,
                          .id = a->id,
                          .operation = a->operation.kind,
                          .delay_ms = a->delay_ms,
                          .due_ns = f->now_ns + a->delay_ms * MS,
                          .begun = f->steps};
    if (a->kind == ACTION_OPERATION) {
        assert_int_equal(a->operation.id, a->id);
        assert_non_null(a->operation.resource_id);
        assert_string_equal(a->type_name, "Dummy");
        p->resource_name = strdup(a->operation.resource_name);
        const struct property *setting = property_find(&a->operation.properties, "Setting");
        p->setting = setting ? strdup(setting->data) : NULL;
    }
}

static void end(struct fixture *f, const struct model_command *in, uint32_t code)
{
    struct manager *m = f->manager;
    struct engine_action *actions = failover_take_actions(m->failover);
    fixture_end(f, code);
    if (code != ERR_SUCCESS && code != ERR_IO_PENDING && code != ERR_RESOURCE_PROPERTIES_STORED)
        assert_null(actions);
    for (struct engine_action *a = actions; a; a = a->next)
        take_action(f, container_of(a, struct action, base));
    engine_actions_free(actions);
    if (m->watch)
        m->watch(f, in, code);
}

static uint32_t step(struct fixture *f, const struct model_command *in)
{
    struct model_command copy = *in;
    fixture_begin(f, reason_of(in->kind));
    failover_set_time(f->manager->failover, (uint64_t)(f->now_ns / MS));
    copy.actor = f->actor;
    uint32_t code = failover_apply(f->manager->failover, &copy);
    end(f, &copy, code);
    return code;
}

void failover_start(struct fixture *f)
{
    fixture_init(f);
    f->manager = calloc(1, sizeof(*f->manager));
    assert_non_null(f->manager);
    assert_int_equal(failover_create(f->m, &f->manager->failover), 0);
    f->step = step;
    fixture_form(f);
}

static void end_manager(struct manager *m)
{
    while (m->pending_count > 0)
        forget(m, m->pending_count - 1);
    failover_destroy(m->failover);
}

void failover_fini(struct fixture *f)
{
    end_manager(f->manager);
    free(f->manager->pending);
    free(f->manager);
    fixture_fini(f);
}

void failover_reload(struct fixture *f)
{
    end_manager(f->manager);
    fixture_reload(f);
    assert_int_equal(failover_create(f->m, &f->manager->failover), 0);
}

void failover_restart(struct fixture *f, const char *boot_id)
{
    struct model_command in = {
        .kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1", .new_id = boot_id};
    failover_reload(f);
    assert_int_equal(fixture_step(f, &in), 0);
}

void shut_down(struct fixture *f)
{
    f->manager->answered = 0;
    fixture_begin(f, REASON_ENGINE);
    failover_set_time(f->manager->failover, (uint64_t)(f->now_ns / MS));
    failover_shut_down(f->manager->failover);
    end(f, NULL, ERR_SUCCESS);
}

static size_t find_operation(const struct fixture *f, const char *resource)
{
    const struct manager *m = f->manager;
    size_t i = 0;
    while (i < m->pending_count &&
           !(m->pending[i].resource_name && strcmp(m->pending[i].resource_name, resource) == 0))
        i++;
    return i;
}

bool is_pending(const struct fixture *f, const char *resource, enum operation_kind kind)
{
    size_t i = find_operation(f, resource);
    return i < f->manager->pending_count && f->manager->pending[i].operation == kind;
}

const struct pending *pending_operation(const struct fixture *f, const char *resource)
{
    size_t i = find_operation(f, resource);
    assert_true(i < f->manager->pending_count);
    return &f->manager->pending[i];
}

void answer_id(struct fixture *f, enum action_kind kind, uint64_t id, int exit_code)
{
    struct manager *m = f->manager;
    m->answered = id;
    m->exit_code = exit_code;
    fixture_begin(f, REASON_ENGINE);
    failover_set_time(m->failover, (uint64_t)(f->now_ns / MS));
    if (kind == ACTION_TIMER)
        failover_timer(m->failover, id);
    else
        failover_operation_done(m->failover, id, exit_code, exit_code ? "a test" : "",
                                (struct failure){0});
    end(f, NULL, ERR_SUCCESS);
}

void answer(struct fixture *f, size_t nth, int exit_code)
{
    enum action_kind kind = f->manager->pending[nth].kind;
    uint64_t id = f->manager->pending[nth].id;
    forget(f->manager, nth);
    answer_id(f, kind, id, exit_code);
}

void finish(struct fixture *f, const char *resource, enum operation_kind kind, int exit_code)
{
    assert_true(is_pending(f, resource, kind));
    answer(f, find_operation(f, resource), exit_code);
}

void check_now(struct fixture *f, const char *resource)
{
    f->manager->answered = 0;
    fixture_begin(f, REASON_ENGINE);
    failover_check(f->manager->failover, model_resource(f->m, resource)->o.id);
    end(f, NULL, ERR_SUCCESS);
}

void prerequisite_back(struct fixture *f, const char *resource)
{
    f->manager->answered = 0;
    fixture_begin(f, REASON_ENGINE);
    failover_prerequisite_back(f->manager->failover, model_resource(f->m, resource)->o.id);
    end(f, NULL, ERR_SUCCESS);
}

void finish_all(struct fixture *f)
{
    for (size_t i = 0; i < f->manager->pending_count;) {
        if (f->manager->pending[i].kind == ACTION_OPERATION) {
            answer(f, i, 0);
            i = 0;
        } else {
            i++;
        }
    }
}

size_t next_timer(const struct fixture *f)
{
    const struct manager *m = f->manager;
    size_t next = m->pending_count;
    for (size_t i = 0; i < m->pending_count; i++)
        if (m->pending[i].kind == ACTION_TIMER &&
            (next == m->pending_count || m->pending[i].due_ns < m->pending[next].due_ns))
            next = i;
    return next;
}

void fire_next(struct fixture *f)
{
    size_t next = next_timer(f);
    assert_true(next < f->manager->pending_count);
    f->now_ns = MAX(f->now_ns, f->manager->pending[next].due_ns);
    answer(f, next, 0);
}

size_t pending_timers(const struct fixture *f)
{
    size_t n = 0;
    for (size_t i = 0; i < f->manager->pending_count; i++)
        n += f->manager->pending[i].kind == ACTION_TIMER;
    return n;
}

int failover_set_up(void **state)
{
    static struct fixture f;
    failover_start(&f);
    *state = &f;
    return 0;
}

int failover_tear_down(void **state)
{
    failover_fini(*state);
    return 0;
}

void create_chain(struct fixture *f)
{
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "P"), 0);
    assert_int_equal(create_resource(f, "G", "M"), 0);
    assert_int_equal(create_resource(f, "G", "D"), 0);
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "M", "P"), 0);
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "D", "M"), 0);
}

void pair_online(struct fixture *f)
{
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "D"), 0);
    assert_int_equal(create_resource(f, "G", "P"), 0);
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "D", "P"), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(group_state(f, "G"), GROUP_ONLINE);
    forget_log(f);
}
