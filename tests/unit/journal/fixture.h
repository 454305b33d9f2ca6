/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_JOURNAL_FIXTURE_H
#define TESTS_UNIT_JOURNAL_FIXTURE_H

#include "journal/entries.h"
#include "journal/journal.h"

/* A scratch folder for one test, and the path of its journal. */
struct scratch {
    char folder[64];
    char path[96];
    struct journal *journal; /* the last result of reopen_journal() */
};

int scratch_setup(void **state);    /* cmocka's; *state becomes a struct scratch */
int scratch_teardown(void **state); /* removes it and its contents */

#define SCRATCH_TEST(f) cmocka_unit_test_setup_teardown(f, scratch_setup, scratch_teardown)

/* Returns the journal's path with an ending. It is valid until the next call but one. */
const char *beside(const struct scratch *s, const char *ending);
/* Moves the journal's path into an empty directory for a mount, which the teardown unmounts. Returns that directory. */
const char *use_mount_point(struct scratch *s);
/* Mounts a tmpfs with these options at that mount point, or skips the test. */
const char *use_tmpfs(struct scratch *s, const char *options);

/* Opens the journal at the scratch's path, and first closes that of the last call. The teardown closes it too. */
struct journal *reopen_journal(struct scratch *s, const struct journal_options *options);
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

/* Appends an entry with this batch to the tail, in a synced write that also does what `w` says. Returns its result. */
int append_entry(struct journal *j, uint64_t number, const char *head,
                 const struct journal_batch *b, struct journal_write w);
int apply_entries(struct journal *j, uint64_t up_to);
/* Copies a journal as for another node that has this entry and revision. Returns the error of the sender. */
int copy_journal(const char *from, struct journal *to, uint64_t after, uint64_t revision);
uint64_t query_number(struct journal *j, const char *sql); /* 0 if the query has no row */

/* Runs a function in a process that exits without closing the journal, as if it were killed. Returns the result. */
int run_in_child(int (*act)(const char *path), const char *path);
/* Calls a function again and again in a process, and kills that after this many calls, during a later one. The journal is
 * open there. Returns the result of the last complete call. */
uint64_t kill_writer(const char *path, uint64_t (*write_next)(struct journal *j), int calls);

#endif
