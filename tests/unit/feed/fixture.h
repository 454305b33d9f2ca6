/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_FEED_FIXTURE_H
#define TESTS_UNIT_FEED_FIXTURE_H

#include "change/change.h"
#include "feed/feed.h"

#define RING (64u << 10)
#define USER 1000

/* A record whose every part follows from its revision, so that a torn copy is seen. */
void append(struct buffer *out, uint64_t revision, enum change_kind kind, size_t payload);
void publish(struct feed_writer *w, uint64_t revision, enum change_kind kind, size_t payload);

/* These work in a child too, if the parent has opened the user's wake word before. */
int try_to_open(struct feed_writer *w, struct feed **ret);
struct feed *open_reader(struct feed_writer *w);

#endif
