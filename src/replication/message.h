/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_MESSAGE_H
#define REPLICATION_MESSAGE_H

#include <stdint.h>

#include "base/buffer.h"

/* Encodes the messages with which the nodes of a cluster keep one journal, and the heads of its
 * entries. Numbers are little-endian, and every length is checked. */

#define MAX_VOTERS 64

/* This version writes and reads entries of this format. In tests a build with another number stands
 * for another version. */
#ifndef REPLICATION_FORMAT
#define REPLICATION_FORMAT 1
#endif

/* Nodes compare only the first two numbers of a version. */
#define RELEASE(major, minor) ((uint32_t)(major) << 16 | (minor))
#define RELEASE_MAJOR(release) ((release) >> 16)
#define RELEASE_MINOR(release) ((release) & 0xffff)

/* Both are 0 in the messages of a node that does not name its release. */
struct node_release {
    uint32_t own;
    uint32_t oldest; /* the oldest release that it works with */
};

/* A voter is a journal that counts for a majority. */
struct voter {
    uint32_t node;
    uint32_t format; /* highest format that its service can read */
    /* the journal's random number; 0 if the configured node has not been present yet */
    uint64_t journal;
};

struct voters {
    uint64_t since; /* the number of the entry that made this list */
    size_t count;
    struct voter items[MAX_VOTERS];
};

/* The protocol stores this head with each entry. */
struct entry_head {
    uint64_t epoch; /* epoch in which the entry was made */
    uint32_t format;
    struct voters voters; /* voters from this entry on */
};

struct entry {
    struct entry *next;
    uint64_t number;
    struct entry_head head;
    struct buffer batch; /* empty if only the voters change */
};

/* Identifies a change. Both numbers are 0 if there is none. */
struct change_mark {
    uint64_t revision, checksum;
};

/* Describes the applied part of a journal. */
struct journal_summary {
    uint64_t applied; /* the last entry */
    struct change_mark last;
    uint64_t first_ns, last_ns; /* times of the oldest kept change and of the last one, or 0 */
    uint64_t key_count, resource_count; /* registry keys, except ClusPort's own, and resources */
};

enum message_type {
    MESSAGE_STATE = 1, /* the sender describes its journal */
    MESSAGE_PROMISE,   /* the sender no longer takes part in earlier epochs */
    MESSAGE_FOLLOW,    /* from the primary: the epoch has begun, and how the journal continues */
    MESSAGE_ENTRY,     /* from the primary: the next entry */
    MESSAGE_ACK,       /* the sender has all entries up to `number` on disk */
    MESSAGE_HELLO,     /* a STATE that does not count, with a summary and the release */
    MESSAGE_AGREES,    /* the sender has the change with the checksum `number`, or cannot tell */
    MESSAGE_DIFFERS,   /* it has another change with that revision */
    MESSAGE_OTHER,     /* this and higher types belong to other modules */
};

struct message {
    enum message_type type;
    uint64_t epoch;    /* STATE: the highest promised epoch */
    uint64_t number;   /* STATE, ACK: the last entry; FOLLOW, ENTRY: the one before `entries` */
    uint64_t followed; /* STATE: the last epoch that was followed; FOLLOW: that of entry `number` */
    uint64_t journal, history, revision; /* STATE */
    uint32_t format; /* STATE: the highest readable format; FOLLOW: that of the entries */
    bool formed;     /* STATE: the journal has been in a cluster, whose voters are listed */
    bool can_lead;   /* STATE */
    /* STATE: the sender has met a cluster's journal whose node is absent now, or has lost its
     * own */
    bool misses_journal;
    bool says_hello;   /* STATE: the sender runs 1.3 or later, so it sends a HELLO first */
    bool has_served;   /* HELLO: this service has followed an epoch */
    bool has_yielded;  /* HELLO: its journal was kept out of the last election */
    bool keeps_leader; /* HELLO: the sender runs 1.4 or later */
    struct node_release release;    /* HELLO */
    struct journal_summary summary; /* HELLO */
    struct voters voters;           /* STATE */
    struct entry *entries;          /* FOLLOW, ENTRY; the message owns them */
};

void entries_free(struct entry *e); /* frees the whole list */
void message_fini(struct message *m);
int message_encode(const struct message *m, struct buffer *out); /* 0, -ENOMEM */
/* Decodes a message from another node. Returns 0, -EBADMSG or -ENOMEM. */
int message_decode(const void *data, size_t size, struct message *ret);

int head_encode(const struct entry_head *h, struct buffer *out);
int head_decode(const void *data, size_t size, struct entry_head *ret); /* 0, -EBADMSG */

#endif
