/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_INTERNAL_H
#define REPLICATION_COROSYNC_INTERNAL_H

#include "base/macro.h"
#include "base/silence.h"
#include "base/worker.h"
#include "replication/corosync/calls.h"
#include "replication/corosync/channel.h"
#include "replication/corosync/copy.h"
#include "replication/corosync/requests.h"
#include "replication/replica.h"
#include "replication/replication.h"

/* The state of a node of a Corosync cluster. Each part below belongs to one file: only that file
 * changes it, and the others read it. corosync.c receives all events, and after each one
 * corosync_step() starts the next piece of work. */

enum {
    MESSAGE_LEADS = 16, /* the primary's engine takes requests */
    MESSAGE_ABLE,       /* the sender can lead if the primary cannot */
    MESSAGE_REQUEST,
    MESSAGE_COPY_WANTED,
    MESSAGE_COPY_PART,
    MESSAGE_COPY_TAKEN,
    MESSAGE_QUESTION,
    MESSAGE_ANSWER,
    MESSAGE_HEARTBEAT, /* from the leader, with an enum stall */
};

#define TIMER_ACCURACY_USEC 10000u
#define TICK_MS INT64_C(1000)
#define TICK_USEC 1000000u
/* While Corosync delivers, ClusPort needs at most this long to kill a hung leader and to elect
 * another one. */
#define TAKEOVER_TICKS (SILENCE_IDLE_TICKS + 3)

/* ---- membership.c: whether this node is in the group, and which other nodes are ---- */

/* A node leaves the group in leave_group(), and the error decides whether it returns.
 *
 *   TAKES_PART ── a failed write, out of memory, or a damaged message ──────────► OUT_UNTIL_RETRY
 *     │ │   ▲                                                                       │       ▲
 *     │ │   └──── Corosync reports the members ──── REJOINS ◄── a test write works ─┘       │
 *     │ │                                              └─────────── another error ──────────┘
 *     │ └── the cluster's entries have a newer format ──► OUT_OUTDATED   until ClusPort is upgraded
 *     └──── it has published entries that the cluster lacks ──► OUT_AHEAD
 *                                                             until 'clusport recover --join'
 *
 *   CLOSING: from each of them, when the journal is damaged or node ids have changed,
 *   and while corosync_free() waits for the disk
 *
 * A full disk alone does not take a node out: the journal uses its reserve until a write fails. But
 * a node that is out returns only when its disk has room.
 *
 * A node also stays TAKES_PART while it is absent without an error of its own. Then member_count is
 * 0:
 * - Corosync does not run, or a message could not be sent or assembled. channel.c joins again.
 * - The leader cannot do its work, so it leaves and joins again to cause an election (leader.c).
 * - The service stops: corosync_leave(). */
enum participation {
    NODE_TAKES_PART,
    NODE_OUT_UNTIL_RETRY,
    NODE_REJOINS,
    NODE_OUT_OUTDATED,
    NODE_OUT_AHEAD,
    NODE_CLOSING,
};

struct membership {
    enum participation participation;
    uint32_t own_id;                   /* this node's id at its first join, or 0 */
    uint32_t members[GROUP_MAX_NODES]; /* nodes whose service is in the group */
    size_t member_count;
    uint32_t ring[GROUP_MAX_NODES]; /* nodes that Corosync reaches */
    size_t ring_count;
    struct group_node configured[GROUP_MAX_NODES]; /* nodes of corosync.conf */
    size_t configured_count;
    uint32_t fenced_unproven; /* an absent node that was fenced since the members changed, or 0 */
    uint64_t left_usec;       /* time of the last change to OUT_UNTIL_RETRY */
    uint64_t retry_usec;      /* delay of the first retry after it */
    sd_event_source *retry;
};

/* ---- leader.c: which node leads ---- */

/* The leader, as this node knows it. The leader passes through the same states, because it receives
 * its own messages.
 *
 *        ┌───── the members change ─────┐
 *        ▼                              │
 *   EXPECTED ───── MESSAGE_LEADS ────► KNOWN   requests are sent
 *     │  requests wait                  ▲
 *     └─ 1 s ─► MISSING ─ MESSAGE_LEADS ┘
 *               new requests are refused; those that wait fail after 9 s more. With a majority,
 *               EXPECTED lasts up to 13 s
 *
 * heartbeat.c and waiting.c also change KNOWN to MISSING while the states do not follow the
 * cluster, and back. */
enum leadership { LEADER_EXPECTED, LEADER_KNOWN, LEADER_MISSING };

/* The role of this node.
 *
 *   FOLLOWER ── it is the primary, and all ──► LEADER ── it proposes `batch` ──► PROPOSER
 *      ▲        entries are applied             │ ▲                                │ │
 *      │                                        │ └──── the entry is committed ────┘ │
 *      └──────────── the members change ────────┴────────────────────────────────────┘ */
enum role { ROLE_FOLLOWER, ROLE_LEADER, ROLE_PROPOSER };

struct leader {
    enum leadership leadership;
    bool is_elected;          /* it has been KNOWN in this epoch */
    sd_event_source *timeout; /* ends the waits of `leadership` */
    enum role role;
    struct journal_batch *batch; /* the batch of store() until it is committed, or NULL */
    uint64_t batch_entry;        /* PROPOSER: number of the entry that contains `batch` */
    uint64_t batch_count;        /* batches that this service has stored as the leader */
    bool is_engine_able;         /* the last value of set_able() */
    bool lacks_quorum;           /* the opposite of the last value of set_quorum() */
    bool can_lead;               /* the engine is able, and the disk has room */
};

/* ---- heartbeat.c: whether the leader still does its work ---- */

/* Says why this node's states may not follow the cluster. The numbers are sent. */
enum stall { STALL_NONE, STALL_ENGINE, STALL_COMMIT, STALL_OWN_DISK, STALL_SILENCE };

struct heartbeat {
    sd_event_source *tick;  /* runs from the first heartbeat of an epoch to its end */
    bool is_expected;       /* this epoch's leader sends heartbeats */
    bool engine_lags;       /* the last value of set_lagging() */
    enum stall stall;       /* at the last heartbeat */
    unsigned silent_ticks;  /* since the last heartbeat */
    unsigned stalled_ticks; /* since the last one with STALL_NONE */
    unsigned offer_ticks;   /* until this node may offer to lead again */
    uint64_t batch_count;   /* leader.batch_count when the last heartbeat was sent */
    uint64_t published;     /* jobs.last_published when the last one was received */
};

/* ---- waiting.c: whether Corosync delivers messages ---- */

/*   DELIVERS ── 1.5 s ──► PROBED ── 1 s ──► WAITS   Each delivery leads back to DELIVERS. */
enum message_flow { FLOW_DELIVERS, FLOW_PROBED, FLOW_WAITS };

struct waiting {
    enum message_flow flow;
    sd_event_source *timer; /* runs while this node is a member */
    int64_t silent_ms;      /* sum of its delays since the last delivery */
    struct corosync_wait wait;
    struct cluster_timing timing; /* as of the last wait or change of the members; 0 if unknown */
    struct worker *inspector;     /* NULL until the first members */
    bool is_inspecting;
};

/* ---- jobs.c: the journal's writing thread, and entries on their way to the service ---- */

/*   WRITE ◄── entries to store or apply ──► NONE ◄── a part of a copy to store ──► IMPORT
 *
 * The loop's thread may use the journal only during NONE. */
enum job_kind { JOB_NONE, JOB_WRITE, JOB_IMPORT };

struct journal_job {
    struct worker_job base;
    enum job_kind kind;
    const struct replica_write *write; /* WRITE: the replica's write, or NULL to apply only */
    uint64_t apply_to;                 /* WRITE: last entry to apply */
    /* The thread sets these. */
    int result;
    bool has_acknowledged; /* the thread has sent the ACK for `write` */
    enum journal_room room;
};

struct jobs {
    struct worker *worker;
    struct journal_job job;
    const struct replica_write *next_write; /* the replica waits for it; NULL if there is none */
    enum journal_room room;                 /* after the last job */

    uint64_t last_committed, last_published, last_applied; /* numbers of entries */
    struct entry *unpublished, **unpublished_end;          /* committed entries, oldest first */
    sd_event_source *apply_soon;
    bool must_apply;        /* committed entries are applied now, not with the next write */
    bool must_reload_model; /* the service's model has changes whose outcome is unknown */
};

/* ---- catch_up.c: the copy that this node receives ---- */

struct received_part {
    struct received_part *next;
    struct buffer data;
};

struct catch_up {
    bool has_asked;       /* this node waits for copy `copy_number` */
    uint32_t copy_number; /* number of the last requested copy; initially random */
    struct received_part *parts, **parts_end; /* received parts; JOB_IMPORT stores the first */
};

struct corosync_replication {
    struct replication r;
    struct replication_corosync_options options;
    char *journal_path; /* that of the options is valid only during the creation */
    struct replication_host host;
    struct channel *channel;
    struct requests *requests;
    struct calls *calls;
    struct copy *copy;       /* copies that this node sends */
    struct replica *replica; /* NULL until the first join, and during NODE_REJOINS */
    uint64_t history;        /* the journal's history when the replica was created */

    struct membership membership;
    struct leader leader;
    struct heartbeat heartbeat;
    struct waiting waiting;
    struct jobs jobs;
    struct catch_up catch_up;
};

static inline struct corosync_replication *corosync_of(const struct replication *r)
{
    return (struct corosync_replication *)container_of(r, struct corosync_replication, r);
}

static inline bool is_out_of_group(const struct corosync_replication *c)
{
    return c->membership.participation != NODE_TAKES_PART &&
           c->membership.participation != NODE_REJOINS;
}

static inline bool is_leader(const struct corosync_replication *c)
{
    return c->leader.role != ROLE_FOLLOWER;
}

static inline bool has_running_job(const struct corosync_replication *c)
{
    return c->jobs.job.kind != JOB_NONE;
}

static inline bool is_corosync_waiting(const struct corosync_replication *c)
{
    return c->waiting.flow == FLOW_WAITS;
}

/* corosync.c */
void corosync_step(struct corosync_replication *c);
/* Creates the replica from the journal. Returns 0 or -errno. PRE: no job runs. */
int corosync_create_replica(struct corosync_replication *c);
/* Adds a timer that is off. Returns 0 or -errno. */
int corosync_add_timer(struct corosync_replication *c, sd_event_time_handler_t handler,
                       sd_event_source **ret);
void corosync_start_timer(sd_event_source *timer, uint64_t after_usec);
void corosync_send_signal(struct corosync_replication *c,
                          uint32_t type); /* a message without data */

/* membership.c */
int membership_init(struct corosync_replication *c);
void membership_close(struct corosync_replication *c);
bool membership_has_node(const struct corosync_replication *c, uint32_t node);
struct replication_peer membership_find_peer(const struct replication *r, uint32_t node);
void membership_read_configuration(struct corosync_replication *c);
/* Reads the configured nodes again if the leader's batch adds or removes a node. */
void membership_follow_batch(struct corosync_replication *c, const struct journal_batch *b);
/* Records the voters' new node ids and restarts the service, if that is due. PRE: no job runs. */
void membership_renumber_voters(struct corosync_replication *c);
/* These two are callbacks of struct channel_events. */
void membership_on_members(void *context, const uint32_t *nodes, size_t count,
                           const uint32_t *ended, size_t ended_count);
void membership_on_ring(void *context, const uint32_t *nodes, size_t count);
void leave_group(struct corosync_replication *c, int error);
void leave_group_on_error(struct corosync_replication *c, int result); /* if result is negative */

/* leader.c */
int leader_init(struct corosync_replication *c);
void leader_found(struct corosync_replication *c);     /* the primary has sent MESSAGE_LEADS */
void leader_end_epoch(struct corosync_replication *c); /* forgets the leader and all copies */
void report_missing_leader(const struct corosync_replication *c);
void leader_miss(struct corosync_replication *c); /* changes to LEADER_MISSING */
void leader_take_lead(struct corosync_replication *c);
void leader_set_able(struct corosync_replication *c, bool is_able);
void leader_set_quorum(struct replication *r, bool has_quorum);
void leader_update_offer(struct corosync_replication *c); /* after a change of jobs.room */
void leader_yield_if_unable(struct corosync_replication *c);
void leader_store(struct corosync_replication *c, struct journal_batch *b);
void leader_propose_batch(
    struct corosync_replication *c); /* if a batch waits and the replica may propose */
/* If this committed entry contains the batch of store(), reports it to the service and returns
 * true. */
bool leader_finish_batch(struct corosync_replication *c, uint64_t entry);

/* heartbeat.c */
int heartbeat_init(struct corosync_replication *c);
void heartbeat_send(struct corosync_replication *c); /* if this node leads */
void heartbeat_receive(struct corosync_replication *c, struct reader *in);
/* Counts a second of an election, and returns whether the states may still pass for current. */
bool heartbeat_allows_election(struct corosync_replication *c);
void heartbeat_end_epoch(struct corosync_replication *c);
void heartbeat_set_lagging(struct replication *r, bool lags);
bool heartbeat_is_stalled(const struct replication *r);
enum stall heartbeat_lasting_stall(const struct corosync_replication *c);

/* waiting.c */
int waiting_init(struct corosync_replication *c);
void waiting_on_delivery(void *context); /* channel_events.delivered */
void waiting_note_members(struct corosync_replication *c);
/* Finds the node of the ring that is not among the reached ones. */
void waiting_name_node(struct corosync_replication *c, const uint32_t *reached, size_t count);

/* jobs.c */
int jobs_init(struct corosync_replication *c);
/* These two are callbacks of struct replica_host. */
void jobs_on_write(void *context, const struct replica_write *w);
void jobs_on_commit(void *context, struct entry *e);
void jobs_publish(struct corosync_replication *c);
/* Starts a job if there is work for one, and returns whether it did. PRE: no job runs. */
bool jobs_start_next(struct corosync_replication *c);
void jobs_apply_now(struct corosync_replication *c);
/* Makes the service read the journal as soon as the committed entries are applied. */
void jobs_reload_model_later(struct corosync_replication *c);
int jobs_apply_published(struct corosync_replication *c); /* 0 or -errno. PRE: no job runs */
void jobs_forget_replica(struct corosync_replication *c); /* drops its writes and entries */
/* Notes the last applied entry of the journal from which a replica was created, or of a complete
 * copy. */
void jobs_continue_after(struct corosync_replication *c, uint64_t entry);
void jobs_reload_model(struct corosync_replication *c); /* the service reads the journal now */

/* catch_up.c. Results are 0 or -errno. */
int catch_up_init(struct corosync_replication *c);
void catch_up_ask(struct corosync_replication *c); /* if the replica needs a copy */
int catch_up_receive(struct corosync_replication *c, struct reader *in);
/* Continues after the first part was imported. is_last: the copy is complete. */
int catch_up_imported(struct corosync_replication *c, bool is_last);
void catch_up_cancel(struct corosync_replication *c); /* keeps only a part that is being imported */

/* disk.c. Results are 0 or -errno. */
/* Applies the entries up to `apply`, and carries out w unless it is NULL. Runs on the journal's
 * thread, or while no job runs. */
int corosync_write(struct journal *j, uint64_t apply, const struct replica_write *w);
int corosync_read_disk(struct journal *j, struct replica_disk *ret); /* PRE: no job runs */
int corosync_test_disk(struct journal *j);
/* Makes the journal the only voter of a new history, whose epochs are above its own and above
 * `promised`. It replaces the history `replaced`, or with 0 the journal's own. PRE: no job runs. */
int corosync_begin_history(struct journal *j, uint32_t self, uint64_t promised, uint64_t replaced);

/* marks.c */
extern const struct replica_reader corosync_reader;

/* Why this node cannot continue, and what to do. Each is malloc'ed, or NULL if out of memory. */
struct absence {
    char *cause, *remedy;
};

/* explain.c */
const char *configured_node_name(const struct corosync_replication *c, uint32_t node);
char *corosync_explain_no_leader(const struct corosync_replication *c); /* malloc'ed, or NULL */
uint32_t corosync_leader(const struct replication *r);
char *corosync_needs(const struct replication *r, uint32_t node);
int corosync_describe(const struct replication *r, const char *trouble, struct buffer *json);
bool has_majority_here(const struct corosync_replication *c, const struct replica_info *info);
bool may_have_majority_elsewhere(const struct corosync_replication *c);
void list_missing_voters(const struct corosync_replication *c, const struct replica_info *info,
                         struct buffer *out);

/* recovery.c */
/* Returns whether this node waits for the choice between its journal and another one. */
bool has_journal_conflict(const struct corosync_replication *c, const struct replica_info *info);
struct absence explain_other_journal(const struct corosync_replication *c,
                                     const struct replica_info *info);
uint32_t corosync_recover(struct replication *r, uint32_t flags, struct buffer *text);
uint32_t corosync_restore(struct replication *r, struct journal *restored, bool is_forced,
                          struct buffer *text);

#endif
