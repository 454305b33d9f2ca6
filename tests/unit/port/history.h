/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PORT_HISTORY_H
#define TESTS_UNIT_PORT_HISTORY_H

#include "base/macro.h"
#include "port/port.h"
#include "support/test.h"

#define HANDLE_CLOSE 0x80000000u
#define CLUSTER_STATE 0x20000000u
#define RECONNECT 0x00080000u
#define QUORUM_STATE 0x10000000u
#define SUBTREE 0x80u
#define RESOURCE_STATE 0x100u
#define GROUP_STATE 0x1000u
#define ALL 0xffffffffu

/* In memory: revision r is the r-th record; revisions below `kept` are gone. */
struct history {
    struct port_source source;
    struct buffer records;
    size_t offsets[4096];
    uint64_t last, kept;
    bool fails;
    bool is_behind; /* there are more changes, which it will get */
    unsigned calls;
};

/* The test's port, and the source that it reads. */
extern struct port *port;
extern struct history history;

/* Replaces both: the history is empty, and the port begins at revision 1. */
void start_port(enum port_version version);
int stop_port(void **state);
/* A test begins with a port of version 1. */
int start_v1_port(void **state);
#define PORT_TEST(name) cmocka_unit_test_setup_teardown(name, start_v1_port, stop_port)

/* Adds the next change, and returns its revision. */
uint64_t happen_as(struct change c);
/* Adds a change of an object "id-NAME" in parent "P" on node "N". */
uint64_t happen(enum change_kind kind, const char *name);
void happen_often(unsigned count, enum change_kind kind, const char *name);

/* Registrations begin with the next change. An id of NULL stands for the whole cluster. */
void add(struct port_registration r);
/* These use the handle `key` + 1000, whose name is "owner". They return the result of port_add(). */
int try_v1(uint32_t flags, enum object_type handle, const char *id, uint64_t key);
int try_v2(uint32_t type, int64_t flags, enum object_type handle, const char *id, uint64_t key);
/* These register for the whole cluster, and must succeed. */
void add_v1(uint32_t flags, uint64_t key);
void add_v2(uint32_t type, int64_t flags, uint64_t key);

/* Returns the next notification, which must exist, and leaves it in the port. */
struct port_notification peek(void);
/* These check and consume the next notification. */
void expect(uint64_t key, uint32_t flag, const char *name);
void expect_v2(uint64_t key, uint32_t type, int64_t flag, const char *name);
void expect_nothing(void);
void expect_unavailable(void);

#endif
