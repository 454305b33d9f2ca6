/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_ENGINE_FIXTURE_H
#define TESTS_UNIT_ENGINE_ENGINE_FIXTURE_H

#include "engine/engine.h"

/* An embedded engine on a real model, with real agents. What it stores is durable at once. */
struct engine_fixture {
    sd_event *loop;
    struct model *model;
    struct engine *engine;
    struct engine_options options;
    char folder[64];
    char state_dir[80];
    char types_path[128];
    struct buffer changes;                /* all so far, encoded */
    struct engine_action *actions, *last; /* decided, and not performed yet */
};

int engine_setup(void **state); /* not started */
int engine_teardown(void **state);
void engine_start(struct engine_fixture *f);   /* the engine, on the model as it is */
void engine_restart(struct engine_fixture *f); /* another engine on the same model */

/* Performs actions and runs the loop until done() says so. */
void run_until(struct engine_fixture *f, bool (*done)(struct engine_fixture *f, const void *what),
               const void *what);
void perform_actions(struct engine_fixture *f);

/* A program's request; the Win32 code. */
uint32_t ask_engine(struct engine_fixture *f, struct model_command in);
#define ASK(f, ...) ask_engine(f, (struct model_command){__VA_ARGS__})
/* Asks to set one property of an object to a text. */
uint32_t ask_to_set(struct engine_fixture *f, enum command_kind kind, enum object_type type,
                    const char *id, const char *name, const char *value);
void set_watched_resources(struct engine_fixture *f, const char *names);
size_t count_changes(struct engine_fixture *f, enum change_kind kind); /* so far */

void write_type(struct engine_fixture *f, const char *name,
                const char *text); /* a file in types/ */

#endif
