/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_PIPELINE_H
#define SERVICE_PIPELINE_H

#include <stdint.h>
#include <systemd/sd-event.h>

#include "engine/engine.h"
#include "feed/feed.h"
#include "model/model.h"
#include "replication/replication.h"

/* The pipeline is the way of a change: engine → model → journal → feed → the engine's actions and
 * the replies. It owns all of these. One fsync makes one batch durable. While another thread
 * commits a batch, the loop fills the next. All functions here run on the loop's thread.
 *
 * When a commit fails, nothing of the batch has happened. Its requests get the error, and the model
 * is loaded again from the journal. Changes are refused until the journal can be written again,
 * which is tested at growing intervals. If the sync fails, it is unknown whether the batch is on
 * disk, so the service exits without a reply.
 *
 * The journal keeps a reserve for the engine. When only that is left, changes of programs are
 * refused, and the engine continues. */

struct pipeline;

/* A wait ends with this code if an election has made the model uncertain. It means that nothing was
 * done, and the libraries of all releases repeat the call. */
#define PIPELINE_ELECTING ERR_RPC_S_SERVER_UNAVAILABLE
/* A wait ends with this code if its batch waits for other nodes, and pipeline_shows_copy() has
 * become true. It may wait again. */
#define PIPELINE_STUCK UINT32_MAX

/* A wait until the current state of the model is durable. It is embedded in the caller's struct. */
struct pipeline_wait {
    void (*done)(struct pipeline_wait *w, uint32_t error); /* `error` is a Win32 code or 0 */
    struct pipeline_wait *next;
};

/* A program's request in the pipeline. */
struct pipeline_request {
    struct pipeline_wait wait; /* if done() gets no error, `result` is the engine's answer */
    uint32_t result;
    char *reason; /* malloc'ed sentence for the user, or NULL; the caller frees it */
    struct replication_request remote; /* the request on its way to the leader */
};

struct pipeline_options {
    sd_event *loop;
    int (*create_engine)(struct engine **ret);
    const char *journal_path;
    uint64_t keep_changes, keep_bytes;
    uint32_t feed_size;
    struct engine_options engine; /* the pipeline sets its loop, host and model */
    bool is_replicated;           /* the journal is that of a cluster: src/replication/corosync */
    const char *group_module; /* module that connects the services, or NULL for the installed one */
    bool has_lost_journal;    /* see struct replica_disk */
    void *context;            /* argument of the callbacks */
    void (*ready)(void *context); /* called once, when the node is up and accepts requests */
    void (*published)(void *context);
    void (*named)(void *context, const char *name); /* reports this node's name in corosync.conf */
    void (*copying)(void *context);                 /* reports progress of a copy of the journal */
    /* Called when pipeline_stop() is done, or when the pipeline cannot continue: with -EUCLEAN if
     * the journal is damaged. */
    void (*stopped)(void *context, int error);
    /* Serves another node's question, as replication_host.serve. pipeline_reply() answers it. */
    void (*serve)(void *context, uint64_t number, const void *question, size_t size);
    void (*met)(uint32_t node); /* as replication_host.met; may be NULL */
    /* Called when the service must start over from its journal, or, if `empty` is set, without
     * it. */
    void (*restart)(void *context, bool empty);
};

/* Opens the journal and starts the engine. Returns 0, or -errno with a malloc'ed message or NULL in
 * *ret_error. */
int pipeline_create(const struct pipeline_options *options, struct pipeline **ret,
                    char **ret_error);
/* Lets the engine take all resources offline, because the machine shuts down, and then does what
 * pipeline_stop() does. Until the resources have stopped, programs can change only the registry and
 * their readers. */
void pipeline_shut_down(struct pipeline *p);
/* Does the same, but refuses all changes, because the restore would discard them. */
void pipeline_shut_down_for_restore(struct pipeline *p);
/* Lets the node leave cleanly. stopped() is called when that is durable. */
void pipeline_stop(struct pipeline *p);
void pipeline_destroy(struct pipeline *p); /* ends the feed; accepts NULL */

/* Returns the model. The pointer changes whenever the model is reloaded. */
const struct model *pipeline_model(const struct pipeline *p);
/* Returns whether pipeline_model() is a copy without the changes that are not durable, so that a
 * reply need not wait. */
bool pipeline_shows_copy(const struct pipeline *p);
/* Returns the wait of Corosync, or NULL if there is none and its outcome is known. */
const struct corosync_wait *pipeline_corosync_wait(const struct pipeline *p);
uint64_t pipeline_history(const struct pipeline *p);
/* Returns the revision of the first change after the newest restore, or 0. */
uint64_t pipeline_restore_revision(const struct pipeline *p);
struct feed *pipeline_feed(const struct pipeline *p);
struct feed_writer *pipeline_feed_writer(const struct pipeline *p);
/* Calls w->done when the model has everything that the cluster had committed at the time of this
 * call. It gets an error soon if the node cannot know that. */
void pipeline_sync(struct pipeline *p, struct pipeline_wait *w);
struct replication_peer pipeline_find_peer(const struct pipeline *p, uint32_t node);
/* Asks the service of another node; see replication_methods. */
uint32_t pipeline_call(struct pipeline *p, uint32_t node, const struct buffer *question,
                       struct replication_call *q);
void pipeline_reply(struct pipeline *p, uint64_t number, uint32_t code,
                    const struct buffer *answer);
/* Returns a sentence that says why no node leads the cluster, or NULL if there is a leader. */
const char *pipeline_no_leader_reason(const struct pipeline *p);
/* Returns false without quorum, and while Corosync waits: then the model has only the last known
 * states. */
bool pipeline_knows_states(const struct pipeline *p);
/* Returns why the feed may lack changes, as a reason of "port.stale", or NULL. A lack of quorum is
 * not among them, because the feed shows it. */
const char *pipeline_feed_obstacle(struct pipeline *p);
/* Returns whether a snapshot would have the present states, as far as this node knows. */
bool pipeline_has_present_states(const struct pipeline *p);
/* Gives the feed's readers a sign of life if this node is current, and otherwise revokes it. */
void pipeline_vouch(struct pipeline *p);
/* Returns why the model may have only the last known states, as a reason of "port.stale", or "". A
 * sync ends "behind". */
const char *pipeline_stale_reason(struct pipeline *p);
/* Returns whether this resource is a cause of the reason "checking". */
bool pipeline_awaits_check(const struct model *m, const struct resource *r);
/* Returns whether the service of a cluster was frozen, and has made no sync since. */
bool pipeline_was_frozen(struct pipeline *p);
/* Returns until when this node knew the states, in nanoseconds since 1970, or 0 if it never did. It
 * applies while pipeline_knows_states() is false. */
int64_t pipeline_knew_states_until(const struct pipeline *p);
/* Returns whether another node leads or is about to, so that this node's model may be behind. */
bool pipeline_may_lag(const struct pipeline *p);
/* Returns Corosync's number of the leader, or 0 if there is no leader or no cluster. */
uint32_t pipeline_leader(const struct pipeline *p);
/* Returns whether the services have no leader although Corosync has not reported a loss of
 * quorum. */
bool pipeline_lacks_only_leader(const struct pipeline *p);
/* Returns whether the opposite is the case, which these words explain. */
bool pipeline_lacks_only_quorum(const struct pipeline *p);
#define NO_QUORUM_CAUSE "Corosync has no quorum, and 'corosync-quorumtool' shows the missing nodes"
#define NO_QUORUM_REMEDY                                                                           \
    "if they are permanently lost, 'corosync-quorumtool -e N' continues with the N that are left"
/* Returns whether this node has no majority, and its previous boot ended without a shutdown. */
bool pipeline_waits_after_crash(const struct pipeline *p);
/* Appends the state of the nodes' journals, as the JSON of ClusportGetJournalStatus(). Returns 0 or
 * -ENOMEM. */
int pipeline_journal_status(const struct pipeline *p, struct buffer *json);
/* Recovers as the flags CLUSPORT_RECOVER_* say. `text` tells the user what is lost, or why it is
 * refused. Returns a Win32 code. */
uint32_t pipeline_recover(struct pipeline *p, uint32_t flags, struct buffer *text);
/* Gives a restored journal a history of its own, in which this node continues alone. `text` and the
 * result are as above. The result is ERROR_CLUSTER_NODE_UP if the service runs on other nodes,
 * unless is_forced is set. */
uint32_t pipeline_restore(const struct pipeline *p, struct journal *restored, bool is_forced,
                          struct buffer *text);
/* Gives the time limits of a resource, as engine_methods.find_timeouts does. */
bool pipeline_find_timeouts(const struct pipeline *p, const struct resource *r,
                            struct engine_timeouts *ret);
/* Returns what this node watches for a resource, as engine_methods.describe_watch does. */
char *pipeline_describe_watch(const struct pipeline *p, const char *resource_id);
bool pipeline_awaits_probe(const struct pipeline *p, const char *resource_id);
/* Calls preview->done() with what the commands would do, perhaps at once. */
void pipeline_preview(struct pipeline *p, const struct model_command *in, size_t count,
                      struct engine_preview *preview);
void pipeline_reload(struct pipeline *p); /* reads the definitions of types again */

/* Calls w->done when the current state of the model is durable, which may be at once. */
void pipeline_when_durable(struct pipeline *p, struct pipeline_wait *w);
/* Sends a command to the leader. Returns 0 if r->wait.done will be called, which may be at once.
 * Otherwise it returns a Win32 code, which r->reason may explain. */
uint32_t pipeline_request(struct pipeline *p, struct model_command *in, struct pipeline_request *r);
/* Stops waiting for the answer to a request that the leader has begun, and that continues. Returns
 * true if it has done so: then r->wait.done is not called, and the beginning is durable with the
 * current state of the model. Returns false if the request has not begun, or this node cannot know
 * that it continues. */
bool pipeline_withdraw_if_begun(struct pipeline *p, struct pipeline_request *r);

enum storage_state {
    STORAGE_WORKS,
    STORAGE_FULL,      /* the engine continues on the journal's reserve */
    STORAGE_HELD,      /* the same, because another process reads the journal */
    STORAGE_READ_ONLY, /* the next commit will fail */
    STORAGE_FAILS,     /* a commit has failed, and no engine has caught up since */
};

/* Returns what the commits have shown, which is never STORAGE_READ_ONLY. */
enum storage_state pipeline_storage_state(const struct pipeline *p);
int64_t pipeline_refuses_since_ns(const struct pipeline *p);

#endif
