/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_ENTRIES_H
#define JOURNAL_ENTRIES_H

#include "journal/journal.h"

/* A cluster's journal is the same on every node. Its batches are numbered from 1 without gaps: an
 * *entry* is a batch with its number and a *head*, bytes that only the replication protocol
 * understands. New entries go to the *tail*, a table beside objects and changes, because they may
 * have to be cut again. When an entry is committed it is *applied*: its rows and changes are stored
 * as by journal_commit(), and it leaves the tail. A journal is written either by journal_write() or
 * by journal_commit(). */

struct journal_place {
    uint64_t journal;  /* random number of this file, made with it */
    uint64_t history;  /* same as journal_history() */
    uint64_t promised; /* highest promised epoch */
    uint64_t followed;
    uint64_t applied;           /* number of the last applied entry, or 0 */
    uint64_t last;              /* number of the last entry, in the tail or applied */
    struct buffer applied_head; /* head of entry `applied`; may be empty */
};

void journal_place_fini(struct journal_place *p);
/* Overwrites *ret, for which the caller then calls journal_place_fini(). */
int journal_get_place(struct journal *j, struct journal_place *ret);
/* Calls each() for the entries of the tail, in order, until a result is not 0. Returns that result,
 * 0 or -errno. If `each` is NULL, it only checks them. */
int journal_read_tail(struct journal *j,
                      int (*each)(void *context, uint64_t number, const void *head,
                                  size_t head_size, const void *batch, size_t batch_size),
                      void *context);

struct journal_entry {
    uint64_t number;
    const void *head;
    size_t head_size;
    const void *batch; /* made by journal_batch_encode() */
    size_t batch_size;
};

/* The steps of one transaction, in this order. */
struct journal_write {
    /* Applies the tail's entries up to this one; nothing if it is 0 or already applied. */
    uint64_t apply;
    bool cut;                            /* removes the rest of the tail */
    const struct journal_entry *entries; /* appended to the tail */
    size_t entry_count;
    uint64_t promised, followed; /* 0 leaves the stored values */
    uint64_t history;            /* 0 leaves the stored value */
    /* false returns before the sync, which is allowed only for `apply` alone. A crash of the
     * machine may undo the whole transaction, and with it later ones without sync. */
    bool sync;
};

/* Returns 0, or an error as journal_commit() does, and then has changed nothing. Also returns
 * -EINVAL if `entries` do not follow the last entry without a gap, or `apply` is beyond the tail,
 * and -EBADMSG if an entry to apply is not a batch, or its changes do not follow the last one. */
int journal_write(struct journal *j, const struct journal_write *w);

/* ---- copies for a journal that lacks entries which have left the tails of all nodes ---- */

struct journal_copy;

/* Begins a copy for a journal that has applied all entries up to `after`, and whose last change is
 * `revision`. It has all rows and changes if `after` is 0, or if this journal no longer has the
 * changes or the deleted keys since then. The file is opened beside the writer, in one snapshot.
 * Meanwhile SQLite cannot reuse its log. Returns errors as journal_open() does for a read-only
 * journal. */
int journal_copy_open(const char *path, uint64_t after, uint64_t revision,
                      struct journal_copy **ret);
/* Appends the next part: up to max_bytes, or one change or row, if that is larger. Appends nothing
 * after the last part. At a damaged old change it starts over with a complete copy that begins
 * after it. Returns 0 or -errno. After an error the caller closes the copy. */
int journal_copy_next(struct journal_copy *c, size_t max_bytes, struct buffer *part);
void journal_copy_close(struct journal_copy *c); /* accepts NULL */

/* Imports the parts of a copy, in order. The journal does not change until the last part, which
 * installs rows, changes, applied entry, head and history in one transaction, and empties the tail.
 * Until then the parts are in other tables of the file. The first part and journal_open() remove
 * the tables of an unfinished copy.
 *
 * Returns 1 after the last part and 0 before it. Returns -EINVAL if this is not the next part of a
 * running import, for example because a write has found the disk full; a running import then
 * continues. Any other error ends the import, and the journal is as before the first part: -ESTALE
 * if the copy does not begin where this journal ends, -EBADMSG, -ENOSPC (the reserve is not used),
 * or an error of journal_commit(). */
int journal_copy_import(struct journal *j, const void *part, size_t size);

#endif
