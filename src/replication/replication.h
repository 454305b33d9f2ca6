/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_REPLICATION_H
#define REPLICATION_REPLICATION_H

#include <errno.h>
#include <stdint.h>
#include <systemd/sd-event.h>

#include "base/corosync_wait.h"
#include "base/error.h"
#include "journal/journal.h"
#include "model/model.h"

/* Brings requests to the leader, and makes the decisions of its engine durable: on this node
 * (local/), or on a majority of a cluster's nodes (corosync/). The leader stores batches, and the
 * other nodes receive them. All methods and callbacks run on the loop's thread; none blocks.
 *
 * A request goes this way: request() → execute() on the leader → answer() → store() with its
 * changes → stored() → answered().
 *
 * On a single node the replication owns the journal from store() to stored(), and the service at
 * all other times. In a cluster the replication always owns it, but the service may read it within
 * load() and stuck(). */

struct replication;

#define REPLICATION_ID_SIZE 64 /* size of a request_id, with its NUL */

/* A busy disk can take five seconds for a write. Programs are to hear of a hang within 15. */
#define REPLICATION_STALL_S 10

/* Says how the service continues after ended(). */
enum replication_end {
    END_SERVICE,
    END_AND_START,       /* it starts again with the journal on disk */
    END_AND_START_EMPTY, /* it sets the journal aside and starts again */
};

/* Holds a program's request on its way to the leader. The caller embeds it in its own struct. One
 * of the two callbacks follows, never within request(). reason is a sentence for people, or "". */
struct replication_request {
    /* Reports the engine's answer. The request's changes are durable and published. */
    void (*answered)(struct replication_request *q, uint32_t code, const char *reason);
    /* Reports that the engine's answer is unknown. With ERROR_RPC_S_CALL_FAILED the request may
     * still be carried out. */
    void (*failed)(struct replication_request *q, uint32_t error, const char *reason);

    /* Only the replication uses these fields. */
    struct replication_request *next;
    uint64_t token;
    struct buffer command; /* the encoded command, kept for sending */
    uint32_t code;         /* the engine's answer, until it is durable */
    char *reason;
};

/* Holds a question to the service of one node. A question changes nothing, is not stored, and is
 * asked once. The caller embeds it in its own struct. */
struct replication_call {
    /* code is that node's answer, ERROR_HOST_NODE_NOT_AVAILABLE if it has left, or ERROR_TIMEOUT.
     * The answer is valid until this returns. */
    void (*answered)(struct replication_call *q, uint32_t code, const void *answer, size_t size);
    struct replication_call *next;
    uint32_t node, token;
    uint64_t end_usec;
};
#define REPLICATION_CALL_MAX (256u << 10) /* bytes of a question, and of an answer */

struct replication_peer {
    bool is_in_corosync; /* with or without its service */
    bool has_vote;       /* its journal has one, so it has run the service */
    uint64_t owes_usec;  /* the age of the oldest call that still awaits its answer, or 0 */
};

struct replication_host {
    void *context;
    /* The batch of store() is durable, or failed as journal_commit() says. The service may store
     * the next one within the call. */
    void (*stored)(void *context, int result, enum journal_room room);
    /* This node leads from now on, or no longer. If it no longer does, it gets no stored() for its
     * last batch: the next leader knows the outcome. */
    void (*lead)(void *context, bool leads);
    /* The journal differs from the service's model. The service reads it within the call. */
    void (*load)(void *context);
    /* Delivers a committed batch that this node did not make. */
    void (*committed)(void *context, const struct journal_batch *b);
    /* The leader's service carries out the command, then calls answer() with the number. If command
     * is NULL, the sender only waits for all earlier commits. */
    void (*execute)(void *context, uint64_t number, const struct model_command *command);
    /* Tells why the cluster has no leader and what to do, in a sentence for people. reason is NULL
     * when it has one again. The call is repeated when set_able() or set_quorum() may have changed
     * the reason. */
    void (*away)(void *context, const char *reason);
    /* Tells the leader that a node's service is absent. */
    void (*gone)(void *context, const char *node_name);
    /* Another node's service has joined. From now on the service reports its fencing by
     * fenced(). */
    void (*met)(void *context, uint32_t node);
    /* Delivers another node's question. The service calls reply() with the number, then or later.
     * Slow work runs on a thread. */
    void (*serve)(void *context, uint64_t number, const void *question, size_t size);
    /* Ends the service: it is unknown whether the last write is on disk, the journal is damaged
     * (-EUCLEAN), or the service has to read its journal again. */
    void (*ended)(void *context, int error, enum replication_end end);
    /* Reports that Corosync waits: every second, and once when that has ended. */
    void (*waits)(void *context, const struct corosync_wait *wait);
    /* Reports every second that the batch of store() waits for other nodes. The journal has exactly
     * what is published. */
    void (*stuck)(void *context);
};

/* Returns the Win32 code for a result of stored(). */
static inline uint32_t replication_error(int result)
{
    if (result == -ENOSPC || result == -EDQUOT)
        return ERR_DISK_FULL;
    return result == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_IO_DEVICE;
}

struct replication_methods {
    /* Has the leader carry out the command, or only answer if it is NULL. Returns 0, or a Win32
     * code if there has been no leader for some time. */
    uint32_t (*request)(struct replication *r, const struct model_command *command,
                        struct replication_request *q);
    /* Writes the request_id that the command of a waiting request has on each leader. It is NULL
     * for a single node. */
    void (*identify)(const struct replication *r, const struct replication_request *q,
                     char id[REPLICATION_ID_SIZE]);
    /* Stops waiting for the answer, so that no callback of q follows. A leader that has begun the
     * command still finishes it. It is NULL for a single node. */
    void (*withdraw)(struct replication *r, struct replication_request *q);
    /* Answers execute(). The command's changes are in the next batch, or were stored before. */
    void (*answer)(struct replication *r, uint64_t number, uint32_t code, const char *reason);
    /* Takes over, within lead(), the request whose command had this request_id on an earlier
     * leader. Returns the number for answer(), or 0 if out of memory. It is NULL for a single
     * node. */
    uint64_t (*adopt)(struct replication *r, const char *request_id);
    /* Returns whether there are answers that no batch has yet. The service then stores one, even if
     * it is empty. */
    bool (*has_answers)(const struct replication *r);
    /* Stores one batch at a time; stored() follows, maybe within the call if the batch is empty.
     * The batch stays the caller's and may not change until then. seeks_room: the journal looks for
     * room first. */
    void (*store)(struct replication *r, struct journal_batch *b, bool seeks_room);
    /* The service's model is wrong, because a batch was not stored or memory ran out. load()
     * follows, or ended() where other nodes can lead meanwhile. Requests without a durable answer
     * fail; `error` is for those that the engine has answered. */
    void (*reload)(struct replication *r, uint32_t error);

    /* Asks one node. Returns 0, and then q->answered() follows, or a Win32 code. */
    uint32_t (*call)(struct replication *r, uint32_t node, const void *question, size_t size,
                     struct replication_call *q);
    void (*reply)(struct replication *r, uint64_t number, uint32_t code, const void *answer,
                  size_t size);
    /* Tells whether the node has been fenced since its service last joined. */
    void (*fenced)(struct replication *r, uint32_t node, bool is_fenced);
    /* Tells of a fencing that proves nothing. It changes only explanations. May be NULL. */
    void (*fenced_without_proof)(struct replication *r, uint32_t node);
    /* Tells whether this node's engine can work, so that the node may lead. */
    void (*set_able)(struct replication *r, bool is_able);
    /* Tells whether Corosync has quorum. It changes only explanations. May be NULL. */
    void (*set_quorum)(struct replication *r, bool has_quorum);
    /* Tells whether this node's engine may miss changes. If the leader's does for long, all nodes
     * get away(). */
    void (*set_lagging)(struct replication *r, bool lags);
    /* Returns whether a batch has waited for a disk, of any node, for REPLICATION_STALL_S. */
    bool (*is_stalled)(const struct replication *r);
    /* Returns the primary's node id, or 0 if there is none or this node has no peers. */
    uint32_t (*leader)(const struct replication *r);
    /* Tells what is known of another node. It is NULL for a single node. */
    struct replication_peer (*find_peer)(const struct replication *r, uint32_t node);
    /* Returns why the node cannot leave the cluster permanently, as a malloc'ed sentence for
     * people, or NULL if its service no longer takes part. The service asks this on the leader. */
    char *(*needs)(const struct replication *r, uint32_t node);
    /* Describes the replication as JSON for people. `trouble` says why the service cannot continue,
     * and is used if this module knows no reason. */
    int (*describe)(const struct replication *r, const char *trouble, struct buffer *json);
    /* See pipeline_recover(). */
    uint32_t (*recover)(struct replication *r, uint32_t flags, struct buffer *text);
    /* See pipeline_restore(). */
    uint32_t (*restore)(struct replication *r, struct journal *restored, bool is_forced,
                        struct buffer *text);
    /* Leaves the group cleanly. Returns whether this node can still store, because it has no peers
     * that take over. */
    bool (*leave)(struct replication *r);
    void (*free)(struct replication *r); /* waits for the disk */
};

struct replication {
    const struct replication_methods *methods;
};

int replication_local_create(sd_event *loop, struct journal *j, const struct replication_host *host,
                             struct replication **ret);

struct replication_corosync_options {
    sd_event *loop;
    struct journal *journal;
    const char *journal_path;
    const char *module;    /* NULL for the installed module */
    bool has_lost_journal; /* see struct replica_disk */
    /* Reports this node's name in corosync.conf each time that the configuration is read, before
     * the node leads. May be NULL. */
    void (*named)(void *context, const char *name);
    /* Reports each part of a copy. This node may wait for another node's too. May be NULL. */
    void (*copying)(void *context);
    void *context;
};
int replication_corosync_create(const struct replication_corosync_options *options,
                                const struct replication_host *host, struct replication **ret,
                                char **ret_error);

#endif
