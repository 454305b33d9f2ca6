/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_BADINPUT_FIXTURE_H
#define TESTS_SYSTEM_BADINPUT_FIXTURE_H

#include <windows.h>

#include "support/events.h"

/* A cluster with one object of each kind, and a handle of each kind to it; another program, the
 * observer, that listens to all changes meanwhile. Every handle of the process is known here, so
 * that a number that happens to be one is never taken for a wrong one. */

#define KINDS(K)                                                                                   \
    K(CLUSTER)                                                                                     \
    K(NODE)                                                                                        \
    K(GROUP)                                                                                       \
    K(RESOURCE)                                                                                    \
    K(NETWORK)                                                                                     \
    K(NETINTERFACE)                                                                                \
    K(KEY)                                                                                         \
    K(CLUSTER_ENUM)                                                                                \
    K(NODE_ENUM)                                                                                   \
    K(GROUP_ENUM)                                                                                  \
    K(RESOURCE_ENUM)                                                                               \
    K(TYPE_ENUM)                                                                                   \
    K(NETWORK_ENUM)                                                                                \
    K(CLUSTER_ENUM_EX)                                                                             \
    K(NODE_ENUM_EX)                                                                                \
    K(GROUP_ENUM_EX)                                                                               \
    K(RESOURCE_ENUM_EX)                                                                            \
    K(GROUPSET)                                                                                    \
    K(GROUPSET_ENUM)                                                                               \
    K(BATCH)                                                                                       \
    K(BATCH_PORT)                                                                                  \
    K(BATCH_NOTIFICATION)                                                                          \
    K(READ_BATCH)                                                                                  \
    K(READ_BATCH_REPLY)                                                                            \
    K(PORT_V1)                                                                                     \
    K(PORT_V2)                                                                                     \
    K(PORT_CLUSPORT)                                                                               \
    K(STATE_PORT)                                                                                  \
    K(THREAD)                                                                                      \
    K(EVENT)                                                                                       \
    K(SYNC)                                                                                        \
    K(PORT_ANY) /* here and below: what a function may take */                                     \
    K(PORT_OR_STATE_PORT)                                                                          \
    K(PORT_V1_OR_NEW)                                                                              \
    K(PORT_V2_OR_NEW)                                                                              \
    K(CLUSTER_OR_NONE)                                                                             \
    K(REQUESTED)                                                                                   \
    K(CHANGED)                                                                                     \
    K(THREAD_OR_EVENT)                                                                             \
    K(ANY)

#define K(name) KIND_##name,
enum kind { KINDS(K) };
#undef K

struct live {
    void *word;
    enum kind kind;
    bool other; /* of another cluster */
};

#define MAX_LIVE 96

struct fixture {
    struct test_service *other_service;
    HCLUSTER other_cluster;
    HGROUP group;
    HRESOURCE resource;
    HKEY root, key; /* key: "stage", with a subkey "sub" and a value "text" */
    struct live live[MAX_LIVE];
    size_t live_count;
    void *stale[MAX_LIVE]; /* closed ones */
    size_t stale_count;
    pid_t observer;
    int observer_output;
};

/* These are for a group of cmocka, whose state is the fixture. The teardown checks that the observer has got all events. */
int fixture_setup(void **state);
int fixture_teardown(void **state);

bool kind_takes(enum kind wanted, enum kind given);
void *good_handle(const struct fixture *s, enum kind kind);
bool is_live(const struct fixture *s, const void *word);

/* A change that the observer will see, among others. */
void fixture_mark(struct fixture *s);

/* The resources of the process, for a later comparison. */
struct holdings {
    size_t bytes;
    unsigned descriptors, threads;
};
struct holdings holdings_now(void);

#endif
