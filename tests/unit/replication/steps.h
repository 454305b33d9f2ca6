/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_REPLICATION_STEPS_H
#define TESTS_UNIT_REPLICATION_STEPS_H

#include "replication/replica.h"

/* Node 1 alone, step by step: the test says what the other nodes say and when the disk is done. The random
 * histories of test_replica.c check what holds always, this one what has to happen when. */

#define HISTORY 100
#define PUBLISHED 5 /* the last entry of the journal that each test begins with */
#define EPOCH 3     /* in which it was made */

struct node {
    struct replica *replica;
    struct buffer sent[256];
    size_t sent_count, heard;
    const struct replica_write *write; /* in hand */
    uint64_t published;
    struct voters voters; /* of the last published entry */
};

/* A test whose *state is a node that has not started. */
#define NODE_TEST(f) cmocka_unit_test_setup_teardown(f, node_setup, node_teardown)
int node_setup(void **state);
int node_teardown(void **state);

/* Journals have the number of their node and 10. */
struct voters voters_of(size_t count);
/* Starts node 1 anew, in a cluster with this many voters. With 0 it has been in no cluster yet. */
void start(struct node *n, size_t voters);
void start_with_disk(struct node *n, struct replica_disk *disk);
/* The group has these members, 0 at the end. */
void meet(struct node *n, const uint32_t *nodes);
#define MEET(n, ...) meet(n, (const uint32_t[]){__VA_ARGS__, 0})
bool hear_one(struct node *n);
/* Its own messages come back, also those that it sends meanwhile. */
void hear_itself(struct node *n);
void finish_write(struct node *n);
/* Delivers a message. Returns the replica's result, which say() expects to be 0. */
int tell(struct node *n, uint32_t from, struct message m);
void say(struct node *n, uint32_t from, struct message m);
/* Returns the STATE of a node whose journal has this last entry. Without voters it has been in no cluster yet. */
struct message state_of(uint32_t node, uint64_t number, size_t voters);
void say_state(struct node *n, uint32_t from, uint64_t number, size_t voters);
void say_promise(struct node *n, uint32_t from, uint64_t epoch);
void say_ack(struct node *n, uint32_t from, uint64_t epoch, uint64_t number);
struct replica_info info_of(const struct node *n);
/* From the STATEs on: node 1 and node 2 promise, and node 1 leads. */
void begin_to_lead(struct node *n);
/* An entry gets as far as this node's journal; the others have not acknowledged it. */
void write_entry(struct node *n);

#endif
