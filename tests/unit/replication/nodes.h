/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_REPLICATION_NODES_H
#define TESTS_UNIT_REPLICATION_NODES_H

#include <pthread.h>
#include <stdatomic.h>

#include "replication/replication.h"

/* Runs the replications of several nodes in one process, on real journals. The test is their group and their service.
 * The clock is frozen. AWAIT() advances it only to timers of a fraction of a second, and nodes_pass_ms() to the others. */

#define MAX_NODES 3
#define MEMBERSHIP_S 66 /* with the quorum device */

struct test_node {
    uint32_t id;
    char path[128];
    struct journal *journal;
    struct replication *r;    /* NULL while its service is stopped */
    struct test_group *group; /* NULL while it is no member */
    unsigned side;            /* nodes on different sides cannot reach each other */
    unsigned joins;
    atomic_uint acks;        /* ACKs that it has sent */
    atomic_uint copy_wishes; /* copies that it has asked for */
    atomic_size_t copied;    /* bytes of copies that it has imported */
    atomic_ullong copied_at; /* its journal's revision before the last import */
    atomic_size_t sent_size; /* size of its last message that was no ACK */

    /* The test causes these faults. */
    atomic_int write_error, room_error, test_error, import_error, send_error;
    atomic_bool is_full;
    pthread_mutex_t disk;    /* a write waits while the test holds it */
    int join_error;          /* the next join fails with it */
    bool lacks_corosync;     /* all joins do */
    int configuration_error; /* corosync.conf cannot be read */

    /* The service has learned this from the replication. */
    bool leads, is_storing;
    struct journal_batch batch;
    size_t change_size;        /* size of the changes that wait for a batch */
    enum object_type row_type; /* type of a row that each batch has */
    size_t row_size;           /* its size, which compression halves; 0 for no row */
    unsigned changes;          /* number of these changes */
    uint64_t revision;         /* last published revision */
    uint64_t held_number;      /* request that the engine has not answered */
    unsigned executed, loads, restarts, met, empty_starts;
    enum journal_room room; /* as the last stored() has told it */
    int fatal_error;
    bool must_restart;
    char away[400], gone[64];
    struct corosync_wait wait;
    bool was_away, was_stuck;
    uint64_t question; /* number for reply() */
    size_t question_size;
};

struct test_request {
    struct replication_request base;
    struct test_node *node;
    bool is_answered, has_failed;
    uint32_t code;
    char reason[400];
    uint64_t revision; /* last revision that its node had published at the answer */
};

/* The engine answers a request with this code and reason. For SIZE_HELD it does not answer. */
#define ANSWER_CODE 5023u
#define ANSWER_REASON "the engine's reason"
#define SIZE_HELD 1u

extern struct test_node nodes[MAX_NODES];
extern size_t configured_count;
/* The next call of this function on the loop's thread fails with failing_error, on any node. It is NULL afterwards. */
extern const char *failing_function;
extern int failing_error;

int nodes_setup(void **state);
int nodes_teardown(void **state);

int node_try_start(struct test_node *n); /* returns as replication_corosync_create() */
void node_start(struct test_node *n);
void node_stop(struct test_node *n);
void node_move(struct test_node *n, unsigned side);
/* Starts this many configured nodes, and returns the leader when all of them are voters. */
struct test_node *nodes_start(size_t count);
struct test_node *nodes_await_leader(void); /* all running nodes of side 0 are its voters */
struct test_node *node_after(const struct test_node *n);

void nodes_run_once(void);
#define AWAIT(condition)                                                                           \
    for (time_t end_ = time(NULL) + 20; !(condition); nodes_run_once())                            \
    assert_true(time(NULL) < end_)
/* Runs until no message is on its way and no journal is being written. No time passes. */
void nodes_settle(void);
/* Lets the nodes settle, and then advances the clock. */
void nodes_pass_ms(uint64_t ms);

/* Asks for a change of `size` bytes. Returns as replication_methods.request. */
uint32_t node_request(struct test_node *n, uint32_t size, struct test_request *q);
void node_write(struct test_node *n, uint32_t size);       /* also waits for the answer */
uint64_t node_applied_revision(const struct test_node *n); /* as a reader of its journal sees it */
bool node_describes(const struct test_node *n, const char *part);
/* Makes Corosync hold all messages back, because that node is silent. With NULL it delivers them. */
void nodes_wait_for(const struct test_node *silent);
/* Makes a stopped node a member that says nothing by itself. With NULL it leaves. */
void nodes_set_hung_member(const struct test_node *n);
void node_lose_corosync(struct test_node *n);
void node_report_ring(struct test_node *n); /* Corosync has all configured nodes */
/* Delivers a message from one node to another only. */
void node_inject(struct test_node *to, const struct test_node *from, const struct buffer *message);

#endif
