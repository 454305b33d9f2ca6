/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_NODE_RECORD_H
#define INCIDENT_NODE_RECORD_H

#include "base/buffer.h"

/* The record that a node keeps of itself: its last facts, also those of earlier boots. Times are
 * milliseconds since 1970, by the node's clock. The node's file and the message to the leader have
 * the same JSON:
 *
 *   {"boot": NAME, "boot_ms": N, "serial": N, "run": N, "alive_ms": N, "next_ms": N, "earlier": N,
 *    "crashed": true if `follows_crash`, "revision": N unless 0,
 *    "facts": [[KIND, from_ms, until_ms, lasts, NAME, value], ...]}
 *
 * A reader ignores other members, and facts of other kinds. */

#define NODE_RECORD_FACTS 32
#define NODE_RECORD_SLOT_SIZE 4096
/* The file has two slots that are written in turn, so that a torn write leaves one. A slot is a
 * checksum in 16 hexadecimal digits, the JSON, and NULs. */
#define NODE_RECORD_FILE_SIZE (2 * (size_t)NODE_RECORD_SLOT_SIZE)

enum node_fact_kind {
    /* The record of a boot ends at `from_ms` without a shutdown, and the next begins at `until_ms`.
     * The node would have written again within `value` milliseconds. */
    FACT_STOPPED,
    FACT_NO_RECORD,     /* the file was missing or damaged when the service started */
    FACT_PAUSED,        /* the service has not run */
    FACT_COROSYNC_HUNG, /* Corosync has used no CPU time */
    FACT_EXIT,          /* the daemon `name` has ended; `value` says how: base/process_end.h */
    FACT_NO_CARRIER,    /* `name` is the device of one of Corosync's links */
    FACT_CUT_OFF,       /* no link of Corosync reaches another node */
    FACT_NO_QUORUM,
    FACT_DISK_FULL, /* `name` is a directory */
    FACT_PRESSURE,  /* `name` is "memory" or "I/O" */
    FACT_SHUTDOWN,  /* Pacemaker has completed a shutdown that no lack of memory has caused */
    FACT_KIND_COUNT,
};

struct node_fact {
    enum node_fact_kind kind;
    int64_t from_ms, until_ms;
    bool lasts; /* the fact still holds, so `until_ms` advances with the record's `alive_ms` */
    char name[24];
    int value;
};

struct node_record {
    char boot[64];
    int64_t boot_ms; /* the time of that boot; it changes when the clock is set */
    int64_t serial;  /* counts the writes, and chooses their slot */
    int64_t run;     /* identifies the run of the service */
    int64_t alive_ms;
    int64_t next_ms;             /* the next write is due within this time; 0 after a clean stop */
    int64_t revision;            /* a single machine's revision at `alive_ms`, otherwise 0 */
    bool follows_crash;          /* the boot before this one ended without a shutdown */
    size_t count, earlier_count; /* the first facts are those of earlier boots */
    struct node_fact facts[NODE_RECORD_FACTS];
};

/* Adds a fact. If the record is full, the oldest fact that has ended is dropped. A NULL `name`
 * stands for "". */
struct node_fact *node_record_add(struct node_record *r, enum node_fact_kind kind, const char *name,
                                  int64_t from_ms);
/* Returns the fact of this kind and name that still holds, or NULL. */
struct node_fact *node_record_find_lasting(struct node_record *r, enum node_fact_kind kind,
                                           const char *name);
/* Notes that the node is alive. If its clock has been set, the facts of this boot get the new
 * time. */
void node_record_advance(struct node_record *r, int64_t now_ms, int64_t boot_ms);
/* Inserts the facts from the node's file, `stored`, before the facts of this run. `stored` is NULL
 * if the file was missing or damaged. */
void node_record_continue(struct node_record *r, const struct node_record *stored);
/* Converts the times to a clock that is ahead by this much. */
void node_record_shift(struct node_record *r, int64_t by_ms);

/* Appends the JSON and a NUL. Returns 0 or -ENOMEM. */
int node_record_encode(const struct node_record *r, struct buffer *out);
/* These return 0, -EBADMSG or -ENOMEM. */
int node_record_decode(const char *json, size_t size, struct node_record *ret);
int node_record_encode_slot(const struct node_record *r, char ret[NODE_RECORD_SLOT_SIZE]);
int node_record_decode_file(const char *file, size_t size, struct node_record *ret);

#endif
