/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_JOURNAL_FIXTURE_H
#define TESTS_UNIT_JOURNAL_FIXTURE_H

#include "journal/journal.h"

/* A scratch folder for one test, and the path of its journal. */
struct scratch {
    char folder[64];
    char path[96];
};

int scratch_setup(void **state);    /* cmocka's; *state becomes a struct scratch */
int scratch_teardown(void **state); /* removes it and its contents */

/* Fails the test if the journal cannot be opened. */
struct journal *open_journal(const char *path, const struct journal_options *options);
/* Fills b with `count` changes from revision `first` on, each with a value of `bytes` bytes that
 * depend on its revision. */
void make_batch(struct journal_batch *b, uint64_t first, uint64_t count, size_t bytes);
void put_row(struct journal_batch *b, enum object_type type, const char *key, const char *json);
/* The objects are these, in order: "TYPE/KEY=JSON;...". */
void assert_objects(struct journal *j, const char *wanted);
/* Creates and commits such a batch with the next revisions. */
int commit_changes(struct journal *j, uint64_t count, size_t bytes);
/* The journal has all changes from `from` to `last` as make_batch() creates them. */
void assert_changes(struct journal *j, uint64_t from, uint64_t last);

#endif
