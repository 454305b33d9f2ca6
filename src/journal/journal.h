/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_JOURNAL_H
#define JOURNAL_JOURNAL_H

#include <stdint.h>
#include <sys/types.h>

#include "base/buffer.h"
#include "change/change.h"

/* A journal stores objects and changes in one SQLite file (WAL, synchronous=FULL), with one
 * transaction per batch. One thread at a time may use a journal. To read beside the writer, another
 * thread opens it again, read-only. Every function may block on the disk.
 *
 * No function returns damaged data. One that meets damage returns -EUCLEAN, and journal_damage()
 * says what it is. Only damaged changes are skipped instead. */

struct journal;

struct journal_options {
    uint64_t keep_changes; /* keeps the newest changes, up to this number */
    uint64_t keep_bytes;   /* limit for the total size of the kept changes; 0 is no limit */
    bool read_only;
    bool is_unchecked; /* with read_only: opens a damaged journal, to salvage what is sound */
    bool reserve;      /* keeps room for the engine; see journal_room() */
};

#define JOURNAL_KEEP_CHANGES 1000000
#define JOURNAL_KEEP_BYTES (1ull << 30)

/* Opens a journal, and creates it if necessary. Returns 0 or -errno. After a failure *ret_error
 * (malloc'ed, may be NULL) says what is wrong and what to do. A second writer gets -EBUSY. The lock
 * file `<path>-lock` also records that a journal was created: one that was lost or emptied since is
 * not created again, but gives -ENOMEDIUM. One that ends before its last sync gives -EUCLEAN. When
 * a writer has opened the journal, its whole content is on disk, even if the writer before was
 * killed between write and sync. */
int journal_open(const char *path, const struct journal_options *options, struct journal **ret,
                 char **ret_error);
void journal_close(struct journal *j); /* accepts NULL */
/* Takes the writer's lock without opening the journal. Returns a descriptor that holds it, -EBUSY
 * or -errno. */
int journal_lock(const char *path);
/* Forgets how far the journal at `path` had come, before another one takes its place. */
void journal_forget_mark(const char *path);
/* Says what is damaged, after -EUCLEAN. The text fits after "the journal is damaged: ". */
const char *journal_damage(const struct journal *j);
#define JOURNAL_UNREADABLE "SQLite cannot read it, or a part of it"

/* The content of one commit. */
struct journal_batch {
    struct buffer changes;                  /* encoded, with consecutive revisions */
    uint64_t first_revision, last_revision; /* 0, 0 without changes */
    struct journal_row {
        enum object_type type;
        char *key;
        char *json; /* NULL deletes the row */
    } *rows;
    size_t row_count, row_capacity;
};

void journal_batch_fini(struct journal_batch *b);
int journal_batch_put(struct journal_batch *b, enum object_type type, const char *key,
                      const char *json, size_t size);
/* Appends the form of a batch for other nodes and for the tail (journal/entries.h): little-endian,
 * with the changes as one block. Returns 0, -EMSGSIZE or -ENOMEM. */
int journal_batch_encode(const struct journal_batch *b, struct buffer *out);
/* Decodes a batch. Checks every length and the revisions of the changes, but not the content of a
 * change or row. Overwrites *ret, for which the caller then calls journal_batch_fini(). Returns 0,
 * -EBADMSG or -ENOMEM. */
int journal_batch_decode(const void *data, size_t size, struct journal_batch *ret);

/* Returns whether an encoded batch has a row of this type. */
bool journal_batch_has_type(const void *data, size_t size, unsigned type);

/* Stores a batch, and returns 0 after the sync. After -ENOSPC, -EIO, -ENOMEM or -ENOENT (the file
 * was removed) nothing of the batch is stored, and no later process finds any of it. After
 * -ENOTRECOVERABLE the sync has failed, and the next process that opens the journal may find the
 * batch or not. The caller must then exit without reporting either. Each commit also removes a
 * limited number of changes beyond the retention. */
int journal_commit(struct journal *j, const struct journal_batch *b);
/* Stores a batch whose changes begin beyond the next revision, and so leaves a gap. The tail must
 * be empty. */
int journal_commit_after_gap(struct journal *j, const struct journal_batch *b);
/* Finds the revision after the newest gap, or 0. Returns 0 or -errno. */
int journal_find_last_gap(struct journal *j, uint64_t *ret_next);

/* With options.reserve: the room for changes after the last commit. Without room only the engine
 * should commit. */
enum journal_room {
    JOURNAL_HAS_ROOM,
    JOURNAL_DISK_IS_FULL, /* commits use the reserve, and new changes replace the oldest */
    /* A long read transaction keeps SQLite from reusing its log, which grows. */
    JOURNAL_LOG_IS_HELD,
};
enum journal_room journal_room(const struct journal *j);
/* Checks whether there is room again. Returns 0 in both cases, or -ENOTRECOVERABLE as
 * journal_commit() does. */
int journal_make_room(struct journal *j);
/* Checks the room, and writes to the disk to test it. Returns errors as journal_commit() does. */
int journal_test_disk(struct journal *j);
/* Returns another process with a read transaction on the journal, or 0. */
pid_t journal_find_reader(const char *path);

/* Returns the random number of the journal's history. It stays from the creation on, until a copy
 * of another journal replaces the content. */
uint64_t journal_history(const struct journal *j);
uint64_t journal_first_revision(struct journal *j); /* revision of the oldest change, or 0 */
uint64_t journal_last_revision(struct journal *j);
/* Appends encoded changes to out, in order, from revision `from` or from journal_first_revision(),
 * whichever is later: up to max_bytes, but always one if there is any. It skips damaged changes and
 * gaps at the beginning, and ends before later ones. */
int journal_read(struct journal *j, uint64_t from, size_t max_bytes, struct buffer *out,
                 size_t *ret_count);
/* Finds a revision up to which all stored changes are older than time_ns, or 0. It is the last such
 * one, unless changes are damaged or the journal has no index of times yet. Returns 0 or -errno. */
int journal_find_time(struct journal *j, int64_t time_ns, uint64_t *ret);
/* Returns the last revision that the last journal_read() has skipped, or 0. */
uint64_t journal_skipped_change(const struct journal *j);
/* Returns the same if it has skipped damage, and 0 after a mere gap. */
uint64_t journal_damaged_change(const struct journal *j);
/* Checks all objects, and then calls each() for every one until a result is not 0. Returns that
 * result, 0 or -errno. */
typedef int (*journal_each_row)(void *context, enum object_type type, const char *key,
                                const char *json, size_t size);
int journal_load(struct journal *j, journal_each_row each, void *context);
/* The root of the registry does not count, nor do our own keys, in ClusPort. */
int journal_count_objects(struct journal *j, enum object_type type, uint64_t *ret);

/* Checks all that the journal stores. Damaged old changes are no error: *ret_lost is the revision
 * of the newest one, or 0. */
int journal_check_all(struct journal *j, uint64_t *ret_lost);
/* Checks SQLite's own structures, also those that only a later commit would use. */
int journal_check_pages(struct journal *j);

/* Gets the objects of a damaged journal. The same object may come twice. A result other than 0 ends
 * the walk. */
struct journal_salvage {
    journal_each_row sound;
    int (*damaged)(void *context, const char *damage);
    void *context;
};
int journal_salvage_objects(struct journal *j, const struct journal_salvage *to);

struct journal_backup {
    uint64_t lost; /* the copy begins after this damaged change; 0 if there is none */
    char *damage;  /* after -EUCLEAN: what is damaged, malloc'ed, or NULL */
};

/* Copies the current content of the journal at `path` to one file, beside the writer. The copy
 * replaces an existing file only when it is complete, checked and on disk. Only its owner can read
 * it. Returns 0, or -ENOSPC, -EIO, -EUCLEAN (damaged, or no journal) or another -errno, and then
 * nothing has changed. Always sets *ret. */
int journal_backup(const char *path, const char *copy, struct journal_backup *ret);
/* Returns whether the file has content that is no database, or a database with other tables. */
bool journal_is_foreign_file(const char *path);
/* Removes the other files of a journal that no process uses, because SQLite would add an old log to
 * a new file. Returns 0 or -errno. */
int journal_remove_others(const char *path);
/* Syncs the folder of the file. Returns 0 or -errno. */
int journal_sync_folder(const char *path);
/* Moves the whole content of a journal into its main file, which may then be renamed, and closes
 * it, also on failure. */
int journal_close_alone(struct journal *j);

/* Rows with types from this number on are no objects. Those of this type belong to the replication
 * protocol. */
#define JOURNAL_PROTOCOL_TYPES 100
int journal_load_protocol(struct journal *j, journal_each_row each, void *context);
#define JOURNAL_NOTE_TYPE 101 /* journal_load() loads these rows after the objects */
/* only the two functions below read these, and they skip damaged ones */
#define JOURNAL_ARCHIVE_TYPE 102

struct journal_archive_scan {
    const char *first, *last; /* keys */
    /* Sees a row before it is checked. The text has no NUL. */
    bool (*is_wanted)(void *context, const char *json, size_t size);
    journal_each_row each;
    void *context;
};
/* Calls each() for the wanted rows from `last` down to `first`, until a result is not 0. Returns
 * that result, 0 or -errno. */
int journal_scan_archive(struct journal *j, const struct journal_archive_scan *scan);
/* Calls each() if the row exists. Within a scan it sees the same moment as the scan. Returns that
 * result, 0 or -errno. */
int journal_read_archive(struct journal *j, const char *key, journal_each_row each, void *context);

#endif
