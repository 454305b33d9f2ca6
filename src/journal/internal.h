/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_INTERNAL_H
#define JOURNAL_INTERNAL_H

#include <sqlite3.h>

#include "base/macro.h"
#include "journal/journal.h"

/* With this number of pages in its log SQLite copies them to the database. */
#define JOURNAL_LOG_PAGES 500

/* STATEMENT(name, SQL): prepared when the journal is opened. A read-only journal has only those of
 * the first list. */
#define READ_STATEMENTS                                                                            \
    STATEMENT(BEGIN_READ, "BEGIN")                                                                 \
    STATEMENT(ROLLBACK, "ROLLBACK")                                                                \
    STATEMENT(SCAN_CHANGES, "SELECT 1 FROM change WHERE revision >= ?1 AND "                       \
                            "ends_scan(record, coalesce(checksum, revision)) ORDER BY revision")   \
    STATEMENT(LOAD_OBJECTS, "SELECT type, key, json FROM object WHERE type BETWEEN ?1 AND ?2 "     \
                            "ORDER BY type, key")                                                  \
    STATEMENT(SCAN_ARCHIVE, "SELECT type, key, json, entry, checksum FROM object "                 \
                            "WHERE type = ?1 AND key BETWEEN ?2 AND ?3 AND is_wanted(?4, json) "   \
                            "ORDER BY key DESC")                                                   \
    STATEMENT(GET_ARCHIVE, "SELECT type, key, json, entry, checksum FROM object "                  \
                           "WHERE type = ?1 AND key = ?2")                                         \
    STATEMENT(CHECK_OBJECTS, "SELECT type, key, json, entry, checksum FROM object")                \
    STATEMENT(CHECK_BACKWARDS, "SELECT type, key, json, entry, checksum FROM object "              \
                               "ORDER BY type DESC, key DESC")                                     \
    STATEMENT(CHECK_DELETED, "SELECT type, key, '', entry, NULL FROM deleted WHERE entry <= ?1")   \
    STATEMENT(ROWS_SINCE, "SELECT entry, type, key, NULL FROM deleted WHERE entry > ?1 "           \
                          "UNION ALL SELECT entry, type, key, json FROM object WHERE entry > ?1")  \
    STATEMENT(GET_SEAL, "SELECT value FROM meta WHERE key = 'checksum'")                           \
    STATEMENT(GET_HISTORY, "SELECT value FROM meta WHERE key = 'history'")                         \
    STATEMENT(GET_JOURNAL, "SELECT value FROM meta WHERE key = 'journal'")                         \
    STATEMENT(GET_PROMISED, "SELECT value FROM meta WHERE key = 'promised'")                       \
    STATEMENT(GET_FOLLOWED, "SELECT value FROM meta WHERE key = 'followed'")                       \
    STATEMENT(GET_APPLIED, "SELECT value FROM meta WHERE key = 'applied'")                         \
    STATEMENT(GET_APPLIED_HEAD, "SELECT value FROM meta WHERE key = 'applied_head'")               \
    STATEMENT(READ_TAIL, "SELECT number, head, batch, checksum FROM tail WHERE number <= ?1 "      \
                         "ORDER BY number")                                                        \
    STATEMENT(READ_RUNS, "SELECT value FROM meta WHERE key GLOB 'run *' ORDER BY key")             \
    STATEMENT(LAST_ENTRY, "SELECT max(value, coalesce((SELECT max(number) FROM tail), 0)) "        \
                          "FROM meta WHERE key = 'applied'")
#define WRITE_STATEMENTS                                                                           \
    STATEMENT(BEGIN, "BEGIN IMMEDIATE")                                                            \
    STATEMENT(COMMIT, "COMMIT")                                                                    \
    STATEMENT(ADD_CHANGE, "INSERT INTO change(revision, size, record, checksum) "                  \
                          "VALUES(?1, ?2, ?3, ?4)")                                                \
    STATEMENT(OLDEST_SIZES, "SELECT size, revision FROM change ORDER BY revision LIMIT ?1")        \
    STATEMENT(DROP_CHANGES, "DELETE FROM change WHERE revision < ?1")                              \
    STATEMENT(GET_CHECKSUM, "SELECT checksum FROM object WHERE type = ?1 AND key = ?2")            \
    STATEMENT(PUT_OBJECT,                                                                          \
              "INSERT INTO object(type, key, json, entry, checksum) VALUES(?1, ?2, ?3, ?4, ?5) "   \
              "ON CONFLICT(type, key) DO UPDATE SET json = excluded.json, "                        \
              "entry = excluded.entry, checksum = excluded.checksum")                              \
    STATEMENT(DROP_OBJECT, "DELETE FROM object WHERE type = ?1 AND key = ?2")                      \
    STATEMENT(ADD_DELETED, "INSERT OR IGNORE INTO deleted(entry, type, key) VALUES(?1, ?2, ?3)")   \
    STATEMENT(FORGET_DELETED, "DELETE FROM deleted WHERE entry <= ?1")                             \
    STATEMENT(SET_SEAL, "UPDATE meta SET value = ?1 WHERE key = 'checksum'")                       \
    STATEMENT(SET_HISTORY, "UPDATE meta SET value = ?1 WHERE key = 'history'")                     \
    STATEMENT(NEW_JOURNAL, "UPDATE meta SET value = random() WHERE key = 'journal'")               \
    STATEMENT(GET_FILE, "SELECT value FROM meta WHERE key = 'file'")                               \
    STATEMENT(SET_FILE, "UPDATE meta SET value = ?1 WHERE key = 'file'")                           \
    STATEMENT(SET_PROMISED, "UPDATE meta SET value = ?1 WHERE key = 'promised'")                   \
    STATEMENT(SET_FOLLOWED, "UPDATE meta SET value = ?1 WHERE key = 'followed'")                   \
    STATEMENT(SET_APPLIED, "UPDATE meta SET value = ?1 WHERE key = 'applied'")                     \
    STATEMENT(SET_APPLIED_HEAD, "UPDATE meta SET value = ?1 WHERE key = 'applied_head'")           \
    STATEMENT(ADD_TAIL, "INSERT INTO tail(number, head, batch, checksum) VALUES(?1, ?2, ?3, ?4)")  \
    STATEMENT(DROP_TAIL, "DELETE FROM tail WHERE number <= ?1")                                    \
    STATEMENT(ADD_RUN, "INSERT OR IGNORE INTO meta VALUES(printf('run %020d', ?1), ?1)")           \
    STATEMENT(DROP_RUNS, "DELETE FROM meta WHERE key GLOB 'run *' AND value < ?1")                 \
    STATEMENT(COUNT_PAGES, "PRAGMA page_count")                                                    \
    STATEMENT(PAGE_SIZE, "PRAGMA page_size")                                                       \
    STATEMENT(PUT_RESERVE,                                                                         \
              "INSERT OR IGNORE INTO meta(key, value) VALUES('~reserve', zeroblob(?1))")           \
    STATEMENT(DROP_RESERVE, "DELETE FROM meta WHERE key IN ('~reserve', 'reserve')")

enum statement {
#define STATEMENT(name, sql) STATEMENT_##name,
    READ_STATEMENTS WRITE_STATEMENTS
#undef STATEMENT
        STATEMENT_COUNT
};
#define READ_STATEMENT_COUNT STATEMENT_BEGIN

/* The range of the stored changes. */
struct journal_span {
    uint64_t first, last; /* 0, 0 without changes */
    uint64_t bytes;
    bool has_last_ns; /* this process has written the last change */
    int64_t last_ns;  /* time of that change */
};

/* Covers what the checksum of one row cannot: rows that are missing or outdated. seal.c stores it
 * with each commit. */
struct journal_seal {
    uint64_t commits;     /* number of commits since the file has checksums */
    uint64_t objects;     /* sum of the checksums of all objects and deleted keys */
    uint64_t place;       /* checksum of what struct journal_place has */
    uint64_t id, history; /* as in struct journal_place */
};

/* A scan is embedded in the caller's struct. */
struct journal_change_scan {
    /* Gets NULL for a damaged record, and must not use the journal. Returns 0 to continue, 1 or
     * -errno. */
    int (*each)(struct journal_change_scan *scan, const void *record, size_t size);
    int result;
};

struct journal_import;

struct journal {
    sqlite3 *db;
    sqlite3_stmt *statements[STATEMENT_COUNT];
    struct journal_options options;
    int lock_fd;        /* lock of the only writer */
    bool is_sync_off;   /* SQLite does not sync commits */
    bool was_created;   /* the lock file records that a journal was created here */
    bool has_committed; /* the last transaction has succeeded */
    bool is_unsealed;   /* a reader has opened a file from before the checksums */
    /* These are values of the file. The writer keeps them, so that a commit need not query them. */
    struct journal_span span;
    struct journal_seal seal;
    struct journal_seal next_seal;    /* the seal as the open transaction has changed it */
    uint64_t skipped;                 /* see journal_skipped_change() */
    bool has_skipped_gap;             /* the skipped revisions are a gap, and no damage */
    char damage[400];                 /* see journal_damage() */
    struct journal_import *import;    /* NULL without a running import */
    struct journal_change_scan *scan; /* NULL outside journal_scan_changes() */
    enum journal_room room;
    uint64_t full_bytes; /* limit of span.bytes while the disk is full */
};

#define JOURNAL_BUSY_TIMEOUT_MS 5000
#define JOURNAL_FILE_MODE 0600

/* Opens a database for one thread, with extended result codes. Returns SQLite's result. The caller
 * closes *db after a failure too. */
int journal_open_sqlite(const char *path, int access, sqlite3 **db);
/* Converts a result of SQLite to 0 or -errno. */
int journal_errno(sqlite3 *db, int result);
/* These bind the parameters of a statement, from 1 on. Texts and bytes are not copied, and must
 * stay valid until it has run. */
int journal_bind_number(struct journal *j, enum statement s, int at, uint64_t number);
int journal_bind_text(struct journal *j, enum statement s, int at, const char *text);
int journal_bind_bytes(struct journal *j, enum statement s, int at, const void *data, size_t size);
/* These run and reset a statement that returns no rows, or one number (NULL becomes 0). */
int journal_run(struct journal *j, enum statement s);
int journal_run_number(struct journal *j, enum statement s, uint64_t *ret);
/* Runs and resets a statement that returns one blob, and appends that. */
int journal_run_bytes(struct journal *j, enum statement s, struct buffer *out);
int journal_execute(struct journal *j, const char *sql);
/* Makes the following queries see one state of the file. Returns 1, 0 within a transaction, or
 * -errno; the second function takes that result. */
int journal_begin_snapshot(struct journal *j);
void journal_end_snapshot(struct journal *j, int began);
/* Runs a query that is not prepared, and returns its one number. Returns -ENODATA if it has no
 * row. */
int journal_query_number(struct journal *j, const char *sql, uint64_t *ret);
/* Lets the statements of a new connection use ends_scan(). */
int journal_define_change_scan(struct journal *j);
/* Calls scan->each() for the changes from a revision on, until its result is not 0. Returns that
 * result, 0 after the last change, or -errno: -EUCLEAN at a page that SQLite cannot read. */
int journal_scan_changes(struct journal *j, uint64_t from, struct journal_change_scan *scan);
/* Finds the revision from which on all changes are sound. It is 0 without changes. Returns -EUCLEAN
 * if the last change is damaged. Reads all changes. */
int journal_find_sound_changes(struct journal *j, uint64_t *ret_first);
/* Runs a statement with one parameter. */
int journal_run_with(struct journal *j, enum statement s, uint64_t number);
/* Notes the last applied entry, within a transaction. */
int journal_set_applied(struct journal *j, uint64_t number, const void *head, size_t head_size);
/* Number of entries for which a journal keeps the keys of deleted rows, for journals that are
 * behind. */
#define JOURNAL_KEEP_DELETED 100000
/* Ends the running import. The second function also removes the tables of all imports. */
void journal_free_import(struct journal *j);
int journal_drop_import(struct journal *j);
/* Stores changes and rows and drops old changes, within a transaction. `entry` is the number of
 * their entry, or 0. */
int journal_store(struct journal *j, const struct journal_batch *b, uint64_t entry,
                  struct journal_span *span);
/* Runs write() in a transaction, and again with the reserve if the disk is full. Without sync a
 * crash of the machine may undo it. Returns errors as journal_commit() does. */
typedef int (*journal_write_fn)(struct journal *j, const void *what, struct journal_span *span);
int journal_transact(struct journal *j, bool sync, journal_write_fn write, const void *what);
/* Runs write() in a transaction, without the reserve. */
int journal_try_transaction(struct journal *j, bool sync, journal_write_fn write, const void *what);
/* Runs COMMIT. Returns 0, -errno, or -ENOTRECOVERABLE if it is unknown whether the transaction is
 * on disk. */
int journal_commit_transaction(struct journal *j);

/* Allocates blocks for all pages of the database file and for `more` bytes, within a
 * transaction. */
int journal_allocate(struct journal *j, uint64_t more);
/* Uses the reserve, because the disk is full. From now on new changes replace the oldest. */
void journal_use_reserve(struct journal *j);
int journal_release_reserve(struct journal *j); /* called within a transaction */
int journal_check_log(struct journal *j);       /* called after a commit */

/* ---- archive.c ---- */

/* Defines the SQL function of SCAN_ARCHIVE, which cannot be prepared without it. */
int journal_define_archive_filter(struct journal *j);

/* ---- gap.c ---- */

/* Records a gap from `first` to the revision before `next`, within a transaction. */
int journal_note_gap(struct journal *j, uint64_t first, uint64_t next);
/* Returns 1 if all revisions from `from` to the one before the change `next` lie in a gap,
 * otherwise 0 or -errno. */
int journal_is_gap(struct journal *j, uint64_t from, uint64_t next);

/* ---- seal.c ---- */

uint64_t journal_checksum_bytes(const void *data, size_t size);
/* A deleted key has the checksum of a row with an empty JSON. */
uint64_t journal_checksum_row(uint64_t type, const void *key, size_t key_size, const void *json,
                              size_t json_size, uint64_t entry);
struct journal_entry;
uint64_t journal_checksum_entry(const struct journal_entry *e);
/* Returns whether a column has this checksum, or none: then a version without checksums has written
 * the row. */
bool journal_has_checksum(sqlite3_stmt *s, int column, uint64_t checksum);
/* The columns of the statements whose rows journal_check_row() takes. */
enum { COLUMN_TYPE, COLUMN_KEY, COLUMN_JSON, COLUMN_ENTRY, COLUMN_CHECKSUM };
/* Computes the checksum of the current row. Returns -EUCLEAN if the row has another one. */
int journal_check_row(struct journal *j, sqlite3_stmt *s, uint64_t *ret);
/* Sets the text of journal_damage(). Returns -EUCLEAN. */
int journal_note_damage(struct journal *j, const char *format, ...) _printf_(2, 3);
/* Reads the span and the seal from the file, and checks them. */
int journal_refresh(struct journal *j);
int journal_guess_span(
    struct journal *j); /* reads what there is of the span of a damaged journal */
/* Calls journal_refresh(), and checks all objects and deleted keys. */
int journal_check_objects(struct journal *j);
/* These update j->next_seal, within a transaction. The first one follows each change of a value of
 * struct journal_place. */
int journal_seal_place(struct journal *j);
int journal_seal_objects(struct journal *j);
int journal_unseal_deleted(struct journal *j, uint64_t up_to_entry); /* before they are removed */
/* Gives checksums to all objects and takes the revisions of the span from the changes, as they are.
 * A journal_write_fn. */
int journal_seal_all(struct journal *j, const void *unused, struct journal_span *span);
/* Stores the span and j->next_seal, as the last step of a transaction. */
int journal_store_seal(struct journal *j, const struct journal_span *span);

/* ---- time_index.c ---- */

/* Notes the time of a change that is appended to the span, within a transaction. */
int journal_note_time(struct journal *j, struct journal_span *span, const void *record);
/* Reads all changes once, if a version without the index has written them. */
int journal_index_times(struct journal *j);

/* ---- lock_file.c ---- */

/* The state of the journal at its last sync. A log that has lost its end looks like a power
 * failure; only the mark shows that the lost commits were acknowledged. */
struct journal_mark {
    uint64_t revision, commits, id, history; /* all 0 if there is no readable mark */
};

/* Restricts a file to its owner. Returns 0, also without such a file, or -errno. */
int journal_restrict_mode(const char *path);
/* Reads the lock file of the journal at `path`, and sets j->was_created. */
int journal_read_mark(struct journal *j, const char *path, struct journal_mark *ret);
/* Returns -EUCLEAN if the journal ends before the mark. */
int journal_check_mark(struct journal *j, const struct journal_mark *mark);
/* Records that a journal exists. If the disk is full, the next start does it. */
int journal_note_created(struct journal *j, const char *path);
void journal_write_mark(const struct journal *j); /* called after each sync */

#endif
