/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_PIPELINE_INTERNAL_H
#define SERVICE_PIPELINE_INTERNAL_H

#include "service/batch.h"
#include "service/pipeline.h"
#include "service/reservations.h"

/* The files of the pipeline share these declarations. pipeline.c carries out requests and commits
 * their changes, pipeline_follow.c takes the commits of another node, and pipeline_quorum.c knows
 * whether this node has the present state of the cluster. pipeline_readers.c ends the reservations
 * of readers, pipeline_query.c answers questions, pipeline_proof.c keeps the feed's proofs, and
 * pipeline_life.c opens and closes the parts. */

/*                out of memory, or a commit fails
 *   RUNNING ───────────────────────────────────────► FAILED    the model is wrong
 *     │ ▲ ▲                                            │        load(): the model is read again
 *     │ │ └──────────── a test commit succeeds ─── REFUSING ◄┘  reads are answered, and
 *     │ │                                                       there is no engine
 *     │ │ lead()
 *     ▼ │
 *   FOLLOWING   another node leads: the engine rests, and the model follows what that node stores
 *
 *   STOPPING: from each of them, by pipeline_stop()
 *
 * A node without peers begins as RUNNING, and a node of a cluster as FOLLOWING. In a cluster a
 * failure restarts the service, because another node can lead meanwhile. While the journal has no
 * room, RUNNING refuses changes of programs, and the engine continues. A commit whose outcome is
 * unknown ends the service in each phase: on_replication_ended(). */
enum phase { PHASE_RUNNING, PHASE_FOLLOWING, PHASE_FAILED, PHASE_REFUSING, PHASE_STOPPING };

/* This says whether the model of this node has everything that the cluster has committed.
 *
 *   KNOWS_LAST_STATE ── quorum is back ──► ASKS_LEADER ── it has answered ──► KNOWS_PRESENT_STATE
 *          ▲                                                                         │
 *          └────────────────────── quorum or the leader is lost ─────────────────────┘
 *
 * The leader itself has the present state in each of them. */
enum knowledge { KNOWS_LAST_STATE, ASKS_LEADER, KNOWS_PRESENT_STATE };

/* A service that was frozen does not know what it has missed, until a later sync is answered. */
enum wakefulness { STAYED_AWAKE, WAS_FROZEN, SYNCS_AFTER_FREEZE };

struct pipeline {
    struct pipeline_options options;
    struct journal *journal; /* replication.h says when it belongs to the replication */
    /* The history of the journal when it was opened. The service restarts after it has copied a
     * journal with a different history. */
    uint64_t history;
    uint64_t restore_revision;
    struct replication *replication;
    struct model *model;
    struct model *durable_copy; /* the model for readers while `in_flight` is stuck, or NULL */
    struct feed_writer *writer;
    struct feed *feed;
    struct engine *engine; /* NULL while REFUSING */

    enum phase phase;
    uint32_t error;         /* Win32 code of the failure that made the model wrong, or 0 */
    uint32_t refusal;       /* Win32 code with which changes of programs are refused, or 0 */
    char *refusal_reason;   /* the reason of `refusal` for the user, or NULL */
    int64_t refusal_ns;     /* when `refusal` began */
    enum journal_room room; /* room in the journal after the last commit */
    struct batch open;      /* the batch that is being filled */
    struct batch in_flight; /* the batch that is being committed, while is_committing */
    bool is_committing;
    char *reason;          /* the engine's reason for refusing the current request, or NULL */
    bool is_ready;         /* options.ready() was called */
    bool is_shutting_down; /* the engine takes all resources offline */
    bool is_restoring;     /* a backup replaces the journal after the shutdown */
    struct pipeline_wait ready_wait, stop_wait;
    sd_event_source *after_events, *next_round, *retry;
    uint64_t retry_usec;

    /* pipeline_follow.c */
    bool is_stale; /* FOLLOWING: the model has changes whose outcome is unknown, until load() */
    /* The engine's model until it has formed the cluster. Then it becomes `model`. */
    struct model *forming;

    /* pipeline_quorum.c */
    bool has_quorum;              /* the engine's last report */
    const char *no_leader_reason; /* a sentence for the user, or NULL if there is a leader */
    char *no_leader_text;         /* its memory; NULL also if the sentence could not be copied */
    enum knowledge knowledge;
    enum wakefulness wakefulness;
    int64_t last_event_ms; /* of the loop, by CLOCK_BOOTTIME */
    bool shows_wait;       /* see pipeline_corosync_wait() */
    int64_t knew_until_ns; /* time of the last loss of quorum; 0 if the states were never known */
    struct pipeline_wait check; /* the wait for the leader's answer, while ASKS_LEADER */
    bool is_compared; /* RUNNING: the engine has brought the model up to date with the cluster */
    bool is_checked;  /* the engine has checked all resources since its start or a stall */
    struct buffer early_syncs;          /* numbers of the requests that wait for is_compared */
    struct pipeline_wait *syncing;      /* the waits for `sync` */
    struct pipeline_wait *next_syncing; /* the waits for the next sync */
    struct replication_request sync;

    /* pipeline_proof.c */
    struct {
        struct map *told; /* id → what the events that still count have told; NULL if none do */
        uint64_t told_revision;    /* no later event has been compared */
        bool shows_physical_disks; /* as it was for `told` */
    } proof;

    /* pipeline_readers.c */
    struct reservations reservations;
    sd_event_source *reservation_timer;
    struct map *fenced_nodes; /* has the ids of those that have not joined since; may be NULL */
};

/* pipeline.c */
int pipeline_attach(struct pipeline *p); /* sets the callbacks of the engine and of the loop */
struct replication_host pipeline_replication_host(struct pipeline *p);
int pipeline_start_engine(struct pipeline *p);
void pipeline_end_engine(struct pipeline *p);
int pipeline_storage_errno(uint32_t error); /* converts the Win32 code of a failed commit */
void pipeline_drop_open(struct pipeline *p, uint32_t error);
void pipeline_accept_changes(struct pipeline *p);
void pipeline_report_ready(struct pipeline *p);
void pipeline_answer(void *context, uint64_t number, uint32_t code, const char *reason);

/* pipeline_follow.c */
int pipeline_make_provisional_model(struct pipeline *p);
/* Loads the model from the journal, and publishes the changes that are new there. */
void pipeline_follow_journal(struct pipeline *p);
/* These implement replication_host.lead and replication_host.committed. */
void pipeline_lead(void *context, bool leads);
void pipeline_committed(void *context, const struct journal_batch *b);

/* pipeline_proof.c */
void pipeline_begin_proofs(struct pipeline *p); /* nothing earlier is proven any more */
void pipeline_replace_model(struct pipeline *p, struct model *fresh);
/* These must follow each transaction of the model: first for each row, then for its changes. */
void pipeline_prove_row(struct pipeline *p, enum object_type type, const char *key);
void pipeline_prove_changes(struct pipeline *p, const struct buffer *changes);
void pipeline_forget_told(struct pipeline *p);

/* pipeline_readers.c */
int pipeline_attach_reservations(struct pipeline *p);
/* Must follow each change of a reader on the leader, and each change of the leader. */
void pipeline_time_reservations(struct pipeline *p);
void pipeline_note_fencing(struct pipeline *p, uint32_t node, bool is_fenced);

/* pipeline_quorum.c */
void pipeline_show_quorum(struct pipeline *p);
void pipeline_check_state(struct pipeline *p); /* asks the leader for the present state */
/* Answers a sync of any node, on the leader. */
void pipeline_execute_sync(struct pipeline *p, uint64_t number);
void pipeline_compared(struct pipeline *p); /* the engine has caught up */
/* Forgets that the engine has caught up: another node's engine leads, or this one has to compare
 * its model with the cluster again. */
void pipeline_forget_comparison(struct pipeline *p);
void pipeline_send_sync(struct pipeline *p); /* runs after each event */
void pipeline_end_syncs(struct pipeline *p);
/* Returns why this node cannot continue and what to do, or "" if it can. */
const char *pipeline_trouble(const struct pipeline *p);
void pipeline_no_leader(void *context, const char *reason); /* replication_host.away */
void pipeline_note_wait(void *context,
                        const struct corosync_wait *wait); /* replication_host.waits */

#endif
