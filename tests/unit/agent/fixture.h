/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_AGENT_FIXTURE_H
#define TESTS_UNIT_AGENT_FIXTURE_H

#include "agent/agent.h"

/* A runner on a loop of its own in a scratch folder, and one resource. */

#define RESOURCE_ID "11111111-2222-3333-4444-555555555555"

struct agent_fixture {
    sd_event *loop;
    struct agent_runner *runner;
    char folder[64];
    char state_dir[80];
    struct property_table properties; /* of the resource */
    uint64_t last_id;
    unsigned results;
    uint64_t result_id;
    int exit_code;
    char detail[512];
    unsigned checks; /* that the runner asked for */
    char said[512];  /* the last line of an agent while it ran */
    unsigned said_count;
    const char *resource_id; /* of the next operations; initially RESOURCE_ID */
    /* With a frozen clock, await_result() calls this before each wait. It returns whether time has passed. */
    bool (*pass_time)(void);
    size_t descriptors; /* open ones before the test; the teardown finds no others */
};

int agent_fixture_setup(void **state);
int agent_fixture_teardown(void **state);

struct agent_runner *make_runner(struct agent_fixture *f); /* another one in the same folder */
void restart_runner(struct agent_fixture *f);
void take_events(struct agent_fixture *f); /* runs the loop until nothing is due */
void scratch_path(struct agent_fixture *f, const char *name, char out[256]); /* in HA_RSCTMP */
void end_agents(struct agent_fixture *f); /* by force; runners leave them running */

/* Begins an operation of a type with this definition; agent_start()'s result. */
int begin(struct agent_fixture *f, enum operation_kind kind, const char *definition,
          uint32_t timeout_ms);
void await_result(struct agent_fixture *f);
/* Waits until the runner asks for a check; `before` are those it had asked for. */
void await_check(struct agent_fixture *f, unsigned before);
/* Waits until this is watched, without any operation of an agent. */
void await_watched(struct agent_fixture *f, const char *expected);
/* begin() and await_result(); the exit code. */
int run(struct agent_fixture *f, enum operation_kind kind, const char *definition);

/* Runs an operation, and compares its exit code and its reason. */
#define EXPECT_RUN(f, kind, definition, code, reason)                                              \
    do {                                                                                           \
        assert_int_equal(run(f, kind, definition), code);                                          \
        assert_string_equal((f)->detail, reason);                                                  \
    } while (0)

/* Installs an agent such as "own/name" where the runner looks first. */
void install_own_agent(struct agent_fixture *f, const char *name, const char *text);
void act(struct agent_fixture *f, const char *what);       /* tells the agent "talker" what to do */
pid_t read_pid(struct agent_fixture *f, const char *name); /* waits for this file in HA_RSCTMP */
bool is_gone(pid_t pid); /* waits for the end of a process, which may remain a zombie */
#define TALKER "{\"name\": \"t\", \"agent\": \"ocf:test:talker\"}"

void write_text(const char *path, const char *text);
void write_pid(const char *path, pid_t pid);
pid_t read_pid_at(const char *path); /* waits until the file is there with a line */
void remove_tree(const char *path);
bool read_file(const char *path, char *out, size_t size); /* waits until it is there with a line */

/* Continues with processes and mounts of its own, where that is allowed. The watch would otherwise take the programs of other
 * tests, by their names or because they have the same RESOURCE_ID. */
bool hide_other_processes(void); /* returns whether it could */

#endif
