/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_MODEL_FIXTURE_H
#define TESTS_UNIT_MODEL_FIXTURE_H

#include "base/error.h"
#include "base/text.h"
#include "model/model.h"
#include "support/test.h"

/* A model under a clock of its own, and what it stored. */
struct fixture {
    struct model *m;
    int64_t now_ns;
    uint64_t next_id, steps;
    struct buffer log;     /* the changes since the last expect(): one line each */
    struct buffer changes; /* encoded changes of the last transaction */
    size_t stored;         /* number of rows that the last transaction stored */
    struct map *rows;      /* "type key" → JSON text: what a journal would hold */
    uint64_t expected_revision;
    bool quiet; /* no log */
    struct change_actor actor;
    struct model_output out; /* of the transaction under way */
    /* Instead of the model's own: tests/unit/engine/failover_fixture.h */
    uint32_t (*step)(struct fixture *f, const struct model_command *in);
    struct manager *manager;
    struct follower *follower; /* NULL if there is none */
    bool is_strict;            /* see fixture_start_strict() */
};

#define MS INT64_C(1000000)

void fixture_init(struct fixture *f);  /* an empty model */
void fixture_start(struct fixture *f); /* with cluster, node and type "Dummy", log cleared */
void fixture_form(struct fixture *f);  /* makes these in an empty model */
void fixture_fini(struct fixture *f);
void fixture_reload(struct fixture *f);              /* a new model from the rows */
struct model *fixture_load(const struct fixture *f); /* loads such a model beside the current one */

/* follower.c: from now on the rows go to a second model too, as to another node's. */
void follow(struct fixture *f);
/* Brings it up to date with all steps since the last time; all that it has must be the same. */
void follow_now(struct fixture *f);
const struct model *follower_model(const struct fixture *f);
void follower_take_lead(struct fixture *f); /* the two models change places */
void follower_take(struct follower *w, enum object_type type, const char *key, const char *json);
void follower_free(struct follower *w);

/* Starts a fixture that checks much more, which is too slow for long histories. Before each request model_check() must
 * foretell the result, and after each transaction a follower and a newly loaded model must equal the fixture's. */
void fixture_start_strict(struct fixture *f);
/* A test whose *state is such a fixture, with the group "web" and its resources "a", "b" and "c". */
#define STRICT_TEST(function)                                                                      \
    cmocka_unit_test_setup_teardown(function, set_up_strict, tear_down_strict)
int set_up_strict(void **state);
int tear_down_strict(void **state);
/* A test whose *state is a quiet fixture after fixture_start(), for models that are too large for the strict one. */
#define LARGE_MODEL_TEST(function)                                                                 \
    cmocka_unit_test_setup_teardown(function, set_up_large_model, tear_down_strict)
int set_up_large_model(void **state);

uint32_t fixture_step(struct fixture *f, const struct model_command *in);
/* A transaction with that result; its changes go to the log, and what must hold is checked. */
void fixture_begin(struct fixture *f, enum change_reason reason);
void fixture_end(struct fixture *f, uint32_t code);
enum change_reason reason_of(enum command_kind kind);
void record_state(struct fixture *f, const char *resource, enum resource_state state);

/* Carries out a command, which must have that result. The further arguments are fields of the command. */
#define STEP(f, code, kind_, ...)                                                                  \
    assert_int_equal(                                                                              \
        fixture_step(f, &(struct model_command){.kind = COMMAND_##kind_, __VA_ARGS__}), code)
#define DATA(text) .data = (text), .size = strlen(text)
/* Makes a transaction of one call of a model_record_*() function. */
#define RECORD(f, call)                                                                            \
    do {                                                                                           \
        fixture_begin(f, REASON_ENGINE);                                                           \
        call;                                                                                      \
        fixture_end(f, ERR_SUCCESS);                                                               \
    } while (0)

/* Returns a change of the last transaction, from 0. It is valid until the next transaction. */
struct change last_change(const struct fixture *f, size_t index);
/* Returns the value of a property as a text, or NULL if the object does not have it. It is valid until the next call. */
const char *property_text(const struct fixture *f, const struct object *o,
                          enum property_scope scope, const char *name);
/* Carries out a command whose data is a list of these properties. */
uint32_t step_with_list(struct fixture *f, struct model_command in, const struct property *list,
                        size_t count);
#define TEXT_PROPERTY(name_, text)                                                                 \
    {.name = (name_), .format = PROPERTY_SZ, .data = (text), .size = strlen(text) + 1}
#define DWORD_PROPERTY(name_, value) {.name = (name_), .format = PROPERTY_DWORD, .number = (value)}
#define DEFAULT_PROPERTY(name_) {.name = (name_), .format = PROPERTY_BINARY}
#define SET(f, code, kind_, type, id, ...)                                                         \
    do {                                                                                           \
        const struct property list_[] = {__VA_ARGS__};                                             \
        const struct model_command in_ = {                                                         \
            .kind = COMMAND_##kind_, .object_type = OBJECT_##type, .object_id = (id)};             \
        assert_int_equal(step_with_list(f, in_, list_, ARRAY_SIZE(list_)), code);                  \
    } while (0)

/* Requests by name; the new object's id is made from a counter. */
uint32_t create_group(struct fixture *f, const char *name);
uint32_t create_resource(struct fixture *f, const char *group, const char *name);
uint32_t request(struct fixture *f, enum command_kind kind, const char *object);
uint32_t request2(struct fixture *f, enum command_kind kind, const char *object,
                  const char *parent);
uint32_t rename_object(struct fixture *f, enum command_kind kind, const char *object,
                       const char *name);
uint32_t set_dword(struct fixture *f, enum object_type type, const char *object, const char *name,
                   uint32_t value);

/* The log so far, exactly, one change a line:
 * "resource.state R Offline>OnlinePending request"; clears it. */
void expect(struct fixture *f, const char *const *lines, size_t count);
#define EXPECT(f, ...)                                                                             \
    do {                                                                                           \
        const char *const lines_[] = {__VA_ARGS__};                                                \
        expect(f, lines_, ARRAY_SIZE(lines_));                                                     \
    } while (0)
/* Appends encoded changes to the log. */
void log_changes(struct fixture *f, const struct buffer *records);
void expect_nothing(struct fixture *f);
void forget_log(struct fixture *f);

uint32_t resource_state(const struct fixture *f, const char *name);
uint32_t group_state(const struct fixture *f, const char *name);
void check_model(const struct fixture *f); /* what must hold after each step */

#endif
