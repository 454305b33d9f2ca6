/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_FAILOVER_FIXTURE_H
#define TESTS_UNIT_ENGINE_FAILOVER_FIXTURE_H

#include "engine/embedded/failover.h"
#include "unit/model/fixture.h"

/* The model's fixture with a failover manager in front: fixture_step() goes through it. Its
 * operations and timers are answered by the test. */

struct pending {
    enum action_kind kind; /* ACTION_OPERATION or ACTION_TIMER */
    uint64_t id;
    enum operation_kind operation;
    char *resource_name; /* NULL: a timer */
    char *setting;       /* the private property "Setting" that goes with an operation, or NULL */
    uint32_t delay_ms;
    int64_t due_ns; /* of a timer */
    uint64_t begun; /* the step that asked for it */
};

struct manager {
    struct failover *failover;
    struct pending *pending;
    size_t pending_count, pending_capacity;
    /* Called at the end of each step: `changes` and `pending` are what it left. in NULL: it was the
     * answer to `answered` with exit_code. */
    void (*watch)(struct fixture *f, const struct model_command *in, uint32_t code);
    uint64_t answered;
    int exit_code;
};

void failover_start(struct fixture *f); /* fixture_start(), by way of the manager */
void failover_fini(struct fixture *f);
/* A test whose *state is such a fixture. */
#define FAILOVER_TEST(name)                                                                        \
    cmocka_unit_test_setup_teardown(name, failover_set_up, failover_tear_down)
int failover_set_up(void **state);
int failover_tear_down(void **state);

/* Creates a provider P and its dependent D in group G, and brings both online. The log is empty. */
void pair_online(struct fixture *f);
/* Creates group G, in which D depends on M, and M on P. */
void create_chain(struct fixture *f);
/* Another manager on what was stored: what was pending is forgotten. */
void failover_reload(struct fixture *f);
/* And the node is started. boot_id: SAME_BOOT, or another text when the machine was started too. */
void failover_restart(struct fixture *f, const char *boot_id);
#define SAME_BOOT "boot-0"
void shut_down(struct fixture *f); /* the machine begins to */

/* The one operation in flight for the resource ends; asserts that it is of that kind. */
void finish(struct fixture *f, const char *resource, enum operation_kind kind, int exit_code);
bool is_pending(const struct fixture *f, const char *resource, enum operation_kind kind);
const struct pending *pending_operation(const struct fixture *f, const char *resource);
void answer(struct fixture *f, size_t nth, int exit_code); /* any of `pending`, a timer too */
/* Answers the operation or timer of that id, whether it is pending or not. */
void answer_id(struct fixture *f, enum action_kind kind, uint64_t id, int exit_code);
void check_now(struct fixture *f, const char *resource); /* as when its process has ended */
void prerequisite_back(struct fixture *f, const char *resource);
/* Operations as they come, all with success, until there is none. No timer fires. */
void finish_all(struct fixture *f);
/* The clock advances to the next timer, which fires. */
size_t next_timer(const struct fixture *f); /* which of `pending`; pending_count: none */
void fire_next(struct fixture *f);
size_t pending_timers(const struct fixture *f);

#endif
