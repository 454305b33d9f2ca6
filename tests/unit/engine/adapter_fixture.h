/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_ADAPTER_FIXTURE_H
#define TESTS_UNIT_ENGINE_ADAPTER_FIXTURE_H

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine_fixture.h"
#include "support/service.h"
#include "support/test.h"

/* The Pacemaker engine with an adapter that the test plays, through tests/support/socket_adapter. */

#define WHOLE                                                                                      \
    "{'report':'state','whole':true,'cluster':'prod','cluster_id':'c-1','quorate':true,"           \
    "'nodes':[{'id':'1','name':'node1','state':'Up'}],"                                            \
    "'groups':[{'id':'web','name':'web','state':'Offline'}]}\n"
#define PART "{'report':'state','groups':[{'id':'db','name':'db','state':'Offline'}]}\n"
#define SITE                                                                                       \
    "{'report':'state','resources':[{'id':'site','name':'site','group':'web','agent':'a:b:c',"     \
    "'state':'Offline'}]}\n"
#define ANSWER(request, code) "{'report':'answer','request':" #request ",'code':" #code "}\n"
#define ORDER(orders) "{'command':'start-order','orders':[" orders "],'request':0}"
#define DB_THEN_WEB ORDER("{'first':['db'],'then':['web']}")

extern int commands; /* the pipe that the engine's commands come from */

/* These record the calls of the engine to its host. */
extern unsigned ready_count, answer_count, quorum_count;
extern uint32_t answer_code;
extern uint64_t answer_number;
extern char answer_reason[200];
extern bool is_available, is_quorate;
extern struct fencing {
    uint32_t node;
    bool is_fenced;
    unsigned count;
} fenced;

/* A test whose *state is a struct engine_fixture, with an engine that is not started yet. */
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
int setup(void **state);
int teardown(void **state);

void start(struct engine_fixture *f, bool follows);
void start_leading(struct engine_fixture *f); /* the adapter has reported WHOLE, PART and SITE */
void on_quorum(void *context, bool quorate);
void await_count(struct engine_fixture *f, const unsigned *counter, unsigned value);

/* In the lines of reports and commands, ' stands for ". */
void report(const char *lines);
/* Returns when all reports up to now have been handled: the engine says quorum even if it follows. */
void report_and_wait(struct engine_fixture *f, const char *line);
/* Reports the lines, and checks how many requests the engine answers, and the last code. */
void expect_answers(struct engine_fixture *f, const char *lines, unsigned count, uint32_t code);

/* The adapter is another process, so the loop gets no event when it has passed a command on. */
void await_command(struct engine_fixture *f);
void expect_command(const char *expected);
void expect_command_with(const char *part); /* the part is compared as it is */
/* Checks that the engine has sent nothing, by making it send a mark. */
void expect_no_command(struct engine_fixture *f);

#endif
