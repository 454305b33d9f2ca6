/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_MIRROR_FIXTURE_H
#define TESTS_UNIT_ENGINE_MIRROR_FIXTURE_H

#include <jansson.h>

#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/request.h"
#include "unit/model/fixture.h"

/* A model that follows reports of the Pacemaker adapter, and turns commands into lines for it. */

#define NODES "'nodes':[{'id':'1','name':'n1','state':'Up'},{'id':'2','name':'n2','state':'Up'}]"
#define GROUP(state, owner)                                                                        \
    "'groups':[{'id':'g','name':'web','state':'" state "','owner':'" owner "','wanted':true}]"
#define DISK(state, node)                                                                          \
    "{'id':'d','name':'disk','group':'g','agent':'ocf:heartbeat:Filesystem','state':'" state       \
    "','node':'" node "','parameters':{'device':'/dev/sdb'}}"
#define SITE(state, node)                                                                          \
    "{'id':'s','name':'site','group':'g','agent':'ocf:heartbeat:nginx','state':'" state            \
    "','node':'" node "','depends':['d']}"
#define ON(id, name, group, state, more)                                                           \
    "{'id':'" id "','name':'" name "','group':'" group "','agent':'a:b:c','state':'" state         \
    "'" more "}"
#define COMMAND(...) (&(struct model_command){__VA_ARGS__})

int mirror_set_up(void **state);
int mirror_tear_down(void **state);
#define MIRROR_TEST(name) cmocka_unit_test_setup_teardown(name, mirror_set_up, mirror_tear_down)

/* In JSON with ' for ". */
json_t *parse(const char *text);
void show(struct fixture *f, const char *report);
void show_cluster(struct fixture *f); /* shows NODES, and GROUP online with DISK and SITE */

/* Checks a request with the number 17. `expected` is NULL if there must be none. */
void expect_line(const struct buffer *line, const char *expected);
/* Checks the line of a command, and returns its code. */
uint32_t encode(struct fixture *f, const struct model_command *in, const char *expected);

#endif
