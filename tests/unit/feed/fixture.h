/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_FEED_FIXTURE_H
#define TESTS_UNIT_FEED_FIXTURE_H

#include "base/clock.h"
#include "base/macro.h"
#include "change/change.h"
#include "feed/feed.h"
#include "feed/layout.h"
#include "support/test.h"

#define RING (64u << 10)
#define USER 1000

/* A record whose every part follows from its revision, so that a torn copy is seen. */
void append(struct buffer *out, uint64_t revision, enum change_kind kind, size_t payload);
void publish(uint64_t revision, enum change_kind kind, size_t payload);

/* The test's feed, with a reader of USER. A test may destroy either early, and sets it to NULL then. */
extern struct feed_writer *writer;
extern struct feed *feed;
extern struct feed_cursor cursor;
extern struct buffer chunk;

/* Replaces the feed by an empty one whose next revision is `last` + 1. */
void start_feed(size_t ring_size, uint64_t last);
int set_up(void **state);
int tear_down(void **state);
#define FEED_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Opens another reader. This also works in a child. */
int try_to_open(struct feed **ret);
/* Moves the cursor to a revision that the feed must have. */
void seek(uint64_t revision);

/* Returns when this process or thread waits in the kernel's futex code. */
void await_in_futex(pid_t pid);

#endif
