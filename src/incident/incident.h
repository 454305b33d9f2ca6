/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_INCIDENT_H
#define INCIDENT_INCIDENT_H

#include "base/cluster_timing.h"
#include "base/incident_cause.h"
#include "incident/node_record.h"
#include "model/model.h"

/* The tracker derives incidents on the leader. Changes and an engine's facts go in; the events
 * incident.began and incident.ended, and rows to store, come out through the model. It has no I/O
 * and reads no clock.
 * README.md has the procedure.
 *
 * Except for incidents_create(), incidents_destroy() and where noted, the tracker's functions
 * belong in a transaction, which fails if they run out of memory. Each transaction begins with
 * incidents_set_time(), and ends with incidents_observe() and incidents_commit(). */
struct incidents;

/* Durations are measured with a monotonic clock. */
struct incident_clock {
    int64_t now_ms;
    char name[80]; /* differs for clocks that cannot be compared */
};

enum step_kind {
    STEP_WAIT,
    STEP_REQUEST,
    STEP_NOTICE,
    STEP_FENCE,
    STEP_FAIL,
    STEP_STOP,
    STEP_START,
    STEP_PROMOTE,
    STEP_DEMOTE,
    STEP_GAP,
    STEP_RECORD, /* a fact from a node's own record; it may precede the incident */
};

/* These are the reasons why the leader did not follow the cluster for a time. From BLIND_UNKNOWN
 * onwards, that time counts as a gap. */
enum blind_reason {
    BLIND_NONE,
    BLIND_ELECTION,
    BLIND_COROSYNC_WAITS,
    BLIND_UNKNOWN,
    BLIND_PAUSE,
    BLIND_LONG_PAUSE, /* the leader itself was paused for longer than Corosync tolerates */
    BLIND_NO_MAJORITY,
    BLIND_NO_SERVICE,
    BLIND_NO_PACEMAKER,
    BLIND_OLD_RELEASE,
    BLIND_POWER_LOSS,
    BLIND_BETWEEN_FILES,
};

/* Returns STEP_WAIT for an unknown name. */
enum step_kind step_kind_of_name(const char *name);

/* In the following facts a string that does not apply is NULL or "". Durations are between 0 and
 * LONGEST_AGO_MS. */
#define LONGEST_AGO_MS (INT64_C(366) * 24 * 3600 * 1000)

/* A step that only the engine has seen. */
struct step_fact {
    enum step_kind kind;
    const char *text, *node;
    int64_t ago_ms, duration_ms; /* `ago_ms` is the time since it began */
    bool is_estimated;
};

struct cause_fact {
    enum incident_cause cause;
    bool is_planned;
    bool is_own; /* the cause is a request to ClusPort, and the summary describes that request */
    bool may_restart;  /* the tool that has stopped the group may be restarting it */
    bool has_gap;      /* the engine has not seen the beginning */
    bool has_rejoined; /* the lost node was back in Corosync before Pacemaker had missed it */
    const char *summary, *addition, *advice, *by;
    const char *key; /* is equal for the groups that the same cause has affected */
    /* These identify the failed resource, the group that the affected group depends on, and the
     * node that was lost, drained or resumed. */
    const char *resource_id, *group_id, *node_id;
    int64_t began_ago_ms, ended_ago_ms; /* 0 unless the engine knows an earlier time */
    int64_t unnoticed_ms;               /* how long the cause may have gone unnoticed beforehand */
    int64_t decided_ago_ms;             /* with `is_own`, the age of the request's change */
    const struct step_fact *steps;
    size_t step_count;
    /* an array with the ids of the groups that wait for this one */
    const struct json_t *dependents;
};

struct fencing_fact {
    const char *id; /* a fencing is recorded once, whichever leaders report it */
    const char *node, *action, *reason, *error, *executor, *origin, *client;
    bool has_succeeded;
    bool is_estimated;           /* the time of the fencing is an estimate */
    int64_t ago_ms, duration_ms; /* `ago_ms` is the time since it ended */
};

/* An operation of Pacemaker that has ended. */
struct operation_fact {
    int64_t id;          /* the same on all nodes */
    enum step_kind kind; /* STEP_START, STEP_STOP, STEP_PROMOTE, STEP_DEMOTE or STEP_FAIL */
    const char *resource_id, *node_id;
    int64_t ago_ms, duration_ms; /* `ago_ms` is the time since it ended */
    bool is_unanswered;          /* it has failed because no result has come from its node */
    bool has_timed_out;
    bool is_migration; /* it is the start that ends a live migration */
    bool is_repeated;  /* it was reported before, so an earlier leader may have recorded it */
};

/* An operation for whose end Pacemaker leaves a resource waiting. */
struct wait_fact {
    const char *operation; /* "the start of web on node2" */
    const char *resource;  /* name of the operation's resource */
    int64_t since_ns;      /* beginning of the wait on the wall clock, in whole seconds */
};

struct incident_question {
    uint64_t number;
    enum object_type type; /* OBJECT_GROUP or OBJECT_NODE */
    const char *id;
    int64_t report; /* number of the report that showed the event, or 0 if unknown */
    /* If this is not 0, `report` is 0 and the question covers only this much of the past. Older
     * events are already recorded. */
    int64_t sound_ago_ms;
    int64_t began_ago_ms; /* age of the incident if it began under an earlier leader, or 0 */
    bool is_setback;      /* the question is about a setback or recurrence, not the beginning */
    bool is_failure;      /* the question is about the failed operation */
};

/* Creates a tracker that continues the incidents in the model's notes. Returns 0 or -ENOMEM. */
int incidents_create(struct model *m, const struct incident_clock *clock, struct incidents **ret);
void incidents_destroy(struct incidents *t); /* accepts NULL */

void incidents_set_time(struct incidents *t, int64_t now_ms);
/* These pass on the cluster's timing and a node's status from a report. Call them before applying
 * the rest of that report. `away_ago_ms` is the time since the node was last down or joining, and 0
 * if it still is. `failure` is a clause that says why a node which is down cannot return, or "". */
void incidents_set_timing(struct incidents *t, const struct cluster_timing *timing);
void incidents_note_node(struct incidents *t, const char *id, int64_t away_ago_ms, bool is_stopping,
                         const char *failure);
/* Notes that the previous engine saw no further change until this wall clock time. A gap then
 * begins a few seconds before that time. Call it before incidents_resume(). */
void incidents_note_quiet_time(struct incidents *t, int64_t until_ns);
/* Starts recording. Call it before the first changes of the transaction; the tracker ignores the
 * changes of earlier transactions. `recorded_until_ns` is when the previous recording ended: 0 if
 * that is unknown, or INT64_MAX if another leader has recorded until now. The engine has been
 * following the cluster for `seen_ms`. Calling it again ends a suspension, and repeats the
 * unanswered questions. */
void incidents_resume(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms);
/* Returns the earliest time at which the recording before incidents_resume() can have ended. */
int64_t incidents_blind_since_ms(const struct incidents *t);
/* Notes a node outage that the engine has seen, and that ended `ago_ms` ago. Call it just after
 * incidents_resume(). `has_gap` means that the engine did not see the outage begin. */
void incidents_note_outage(struct incidents *t, const char *id, int64_t ago_ms, int64_t duration_ms,
                           bool has_gap);
/* Works as incidents_resume() after a gap between two files. */
void incidents_resume_after_gap(struct incidents *t, int64_t began_ns, const char *text);
/* Notes that the states of this and the following transactions come from replayed files, whose
 * times are imprecise. A group that goes down in them did so between these two times of the
 * tracker's clock. */
void incidents_set_blur(struct incidents *t, int64_t earliest_ms, int64_t latest_ms);
/* Notes that the engine cannot see the cluster. `recorded_until_ns` has the same meaning as for
 * incidents_resume(), and is used only if that function has not been called yet. */
void incidents_suspend(struct incidents *t, int64_t recorded_until_ns);
/* Works like incidents_suspend(), for the time in which Pacemaker is starting. If the wait only
 * prolongs an existing gap, that gap keeps its reason. */
void incidents_await_start(struct incidents *t, int64_t recorded_until_ns);
#define SHORTEST_PAUSE_MS 3000
/* Notes that this node was paused between these wall clock times. The same pause may be reported
 * more than once. One that is shorter than SHORTEST_PAUSE_MS is no gap, and only widens the bounds
 * of incidents. */
void incidents_note_pause(struct incidents *t, const char *node, int64_t began_ns,
                          int64_t ended_ns);
/* The first function sets the number of the engine's report that the transaction applies. The
 * second then adds that report's operations, in order. */
void incidents_set_report(struct incidents *t, int64_t number);
void incidents_add_operation(struct incidents *t, const struct operation_fact *fact);
/* Notes what a reported resource waits for. `fact` is NULL if it waits for no operation. */
void incidents_note_wait(struct incidents *t, const char *resource_id,
                         const struct wait_fact *fact);
void incidents_observe(struct incidents *t, const struct buffer *changes);
/* Returns whether there is an incident whose cause the engine has not been asked for yet. If so,
 * *ret is the question to ask, and is identified by `number`, which must not be 0. */
bool incidents_next_question(struct incidents *t, uint64_t number, struct incident_question *ret);
void incidents_explain(struct incidents *t, uint64_t question, const struct cause_fact *fact);
void incidents_record_fencing(struct incidents *t, const struct fencing_fact *fact);
/* Takes the record that a node has just sent. It explains that node's outage, its timeouts, and
 * gaps. */
void incidents_take_record(struct incidents *t, const char *node, const struct node_record *record);
/* Notes that a process has just been killed on the node, which may make systemd stop Pacemaker.
 * `what` says which, or is NULL. */
void incidents_note_kill(struct incidents *t, const char *node, const char *what,
                         bool lacks_memory);
/* Records the events and stores the rows. A question that is still unanswered after 30 seconds gets
 * the cause `unknown`. */
void incidents_commit(struct incidents *t);
/* Returns the time at which the tracker needs a transaction, or INT64_MAX. */
int64_t incidents_deadline(const struct incidents *t);

/* Appends an incident.began for each open incident that the snapshot wants. Any node may call
 * this. */
struct snapshot;
void snapshot_append_incidents(struct snapshot *s);

/* Returns whether the node should send its record to the leader. Any node may call this. `run` is
 * the `run` field of the record. */
bool incidents_want_record(const struct model *m, const char *node, int64_t run);

/* Returns whether a request of this kind can begin an incident. */
bool incidents_may_follow(enum command_kind kind);
/* incidents_note_request() remembers who made a request and why, and returns 0 or -ENOMEM.
 * incidents_end_request() notes that the request has been answered. Neither needs a transaction. */
int incidents_note_request(struct incidents *t, uint64_t number, const struct model_command *in,
                           const char *user);
void incidents_end_request(struct incidents *t, uint64_t number);
/* Notes that a request was made this long ago, to an earlier leader. */
void incidents_backdate_request(struct incidents *t, uint64_t number, int64_t ago_ms);

#endif
