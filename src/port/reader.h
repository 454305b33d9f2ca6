/* SPDX-License-Identifier: MIT */
#ifndef PORT_READER_H
#define PORT_READER_H

#include "feed/feed.h"
#include "port/port.h"

/* The reader is the source of a port's changes. It reads the feed, and the journal for changes that
 * the feed no longer has. It never waits: the owner fetches from the journal in its own way, and
 * then calls port_reader_fetched(). It is not thread-safe: the port's owner locks. */

enum port_fetch { FETCH_NONE, FETCH_ASKED, FETCH_HELD, FETCH_FAILED };

/* A change's time tells it from another one with its revision, as after a rollback. */
struct change_stamp {
    uint64_t revision;
    int64_t time_ns;
};

struct port_reader {
    struct port_source source;
    struct feed *feed; /* the reader holds a reference */
    struct feed_cursor cursor;
    size_t max_chunk; /* bytes to copy from the feed at a time */
    /* Begins to read the journal from revision `from` on. The owner calls port_reader_fetched()
     * later, with the same number. Returns 0 or a Win32 code. */
    uint32_t (*fetch)(struct port_reader *r, uint64_t from, uint32_t number);

    enum port_fetch state;
    uint32_t fetch_number; /* number of the last fetch */
    uint32_t error;        /* the reason for SOURCE_ERROR, a Win32 code */
    /* Another node has published the changes before this revision, and this node will get them. */
    uint64_t expected;
    /* This revision continues the transaction of the last examined record, or is 0. The journal can
     * be ahead of the feed, and its chunks end anywhere. */
    uint64_t continuation;
    bool is_paused;      /* the feed may be of another history, so its changes are not read */
    bool published_only; /* returns no changes from the journal before the feed has them */
    /* These are the feed's values at the last port_reader_has_regained_quorum(). */
    uint32_t quorum_losses;
    bool lacks_quorum;
    /* The reader remembers two changes of its history, which the feed may not have: the last one
     * that it has examined, and the last one whose time the owner has asked for or has set. */
    struct change_stamp passed, known;

    /* The chunk has copied records with consecutive revisions. */
    struct buffer records;
    size_t at;     /* offset of the next record */
    uint64_t next; /* revision after the examined records */
    /* These are set with FETCH_HELD. */
    uint64_t fetched_from, first_kept;
    /* During a detour this is the port's own chunk, with the fields above that belong to it. */
    struct port_chunk_aside {
        bool is_set, is_held;
        struct buffer records;
        size_t at;
        uint64_t next, first_kept, continuation;
    } aside;
};

#define PORT_READER_JOURNAL_CHUNK (256u << 10) /* bytes to fetch at a time */

/* Takes a reference to the feed, and copies max_chunk bytes of it at a time. */
void port_reader_init(struct port_reader *r, struct feed *feed, size_t max_chunk,
                      uint32_t (*fetch)(struct port_reader *r, uint64_t from, uint32_t number));
void port_reader_fini(struct port_reader *r); /* ignores the result of a running fetch */

/* Takes the result of a fetch: a Win32 code, or records. first_kept is the oldest revision in the
 * journal. Returns false if the reader no longer waits for this fetch. */
bool port_reader_fetched(struct port_reader *r, uint32_t number, uint32_t error,
                         struct buffer *records, uint64_t first_kept);
/* Forgets a failed or unanswered fetch, so that the next port_peek() fetches again. */
void port_reader_retry(struct port_reader *r);
/* Puts the current chunk aside, unless it has done so, and can then be asked for other kinds. A
 * detour looks for former names, so it skips those parts of the journal in which no name ends. */
void port_reader_begin_detour(struct port_reader *r);
/* Goes back to that chunk, or drops it too. */
void port_reader_end_detour(struct port_reader *r, bool keeps_chunk);
/* Continues with another feed of the same history, perhaps of a node that is behind. The current
 * chunk stays. */
void port_reader_set_feed(struct port_reader *r, struct feed *feed);
/* Continues with the feed of a different history, and drops the current chunk. */
void port_reader_begin_history(struct port_reader *r, struct feed *feed);
/* Returns whether a loss of quorum has ended since the last call, or since the feed was set. */
bool port_reader_has_regained_quorum(struct port_reader *r);
/* Returns the revision after the last known change. */
uint64_t port_reader_end(const struct port_reader *r);
/* Returns the time of the record with this revision, from the offset `at` on, or 0. */
int64_t port_find_change_time(const struct buffer *records, size_t at, uint64_t revision);
/* Returns the time of the feed's change with this revision, or 0 if the feed does not have it. */
int64_t port_reader_time_in_feed(const struct port_reader *r, uint64_t revision);
/* Returns the time of a change as the reader remembers it, or else from the feed, or 0. */
int64_t port_reader_recall_time(struct port_reader *r, uint64_t revision);

#endif
