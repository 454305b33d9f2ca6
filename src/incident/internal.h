/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_INTERNAL_H
#define INCIDENT_INTERNAL_H

#include "incident/record.h"

/* The files of the tracker, each of which calls only those after it: tracker.c commits and resumes; observe.c reads changes, and
 * operation.c Pacemaker's operations; past.c follows resources; begin.c begins incidents; cause.c, departure.c, kill.c, pause.c and
 * fencing.c take the engine's facts, and witness.c the nodes' own records; bounds.c dates them, and derives their downtime; setback.c splits incidents; outcome.c ends them; request.c remembers
 * requests; blur.c widens bounds; steps.c adds steps; ledger.c keeps the counters and the times without a record. */

#define LONGEST_AGO_MS (INT64_C(366) * 24 * 3600 * 1000)
#define ELECTION_MS 10000 /* an election or a restart of the service takes less */
#define REPORT_MS 1000    /* the usual time from an operation's end to its report is far shorter */
#define QUIET_MS 60000    /* a failure within this time after a recovery continues the incident */

/* The recent past of a resource, from which the durations of steps follow. */
struct resource_past {
    int64_t changed_ms;   /* time of its last change of state or detail */
    uint64_t transaction; /* the transaction of its last change of state */
    int64_t online_ns;    /* an earlier leader has seen it come online then; or 0 */
    /* These are the last transactions in which an operation failed, stopped or demoted it, and undid that. */
    uint64_t failed_in, stopped_in, restarted_in;
    bool is_primary;   /* it was promoted after its last change */
    bool is_abandoned; /* it was online when Pacemaker ended on its node */
    char *loss;        /* what it has lost while it is still online, or NULL */
    int64_t loss_ms;
    bool is_loss_old; /* it may have happened before that time */
    char *node;       /* name of its node at its last change of state, or NULL */
    char *failure;    /* its last failure that is a step, or NULL */
    int64_t failure_ns;
};

/* The last request for a group or node. */
struct known_request {
    uint64_t number;
    enum command_kind kind;
    char *summary, *user, *reason;
    int64_t began_ms, ended_ms;    /* `ended_ms` is INT64_MAX until it is answered */
    struct known_request *earlier; /* the one before it, which has no earlier one; or NULL */
};

struct group_condition {
    bool has_instances;
    bool has_online;
    bool is_as_wanted; /* each resource is online or offline, as it is wanted */
    bool is_all_wanted;
    const struct node *promoted; /* node of the promoted instance, if that is online */
};

/* The nodes that were shutting down, or were off after a shutdown, when the record last ended. */
struct departures {
    struct json_t *names; /* an array, or NULL */
    bool is_everybody;    /* no other node was up */
    bool is_awaited;      /* their note is kept until all questions have an answer */
    int64_t collected_ms;
    uint64_t last_transaction; /* they explain no incident that begins later */
};

struct incidents {
    struct model *model;
    struct incident_clock clock;
    uint64_t transaction;               /* counts the transactions */
    uint64_t resumed_in;                /* the transaction of incidents_resume(); 0 before */
    int64_t resumed_ns;                 /* its time */
    int64_t gap_ms;                     /* length of the gap before that, or 0 */
    int64_t unrecorded_ms, recorded_ms; /* the last gap, which may precede an earlier resumption */
    int64_t leaderless_ms; /* the time without a majority before it, even if that is no gap */
    bool has_seen_gap;     /* the engine has followed the cluster in it */
    int64_t paused_ms, unpaused_ms; /* the last pause of this node */
    int64_t earliest_ms, latest_ms; /* see incidents_set_blur(); both are 0 in a live cluster */
    int64_t report;                 /* see incidents_set_report() */
    int64_t last_change_ns;         /* time of the model when the tracker was created */
    struct map *latest;             /* id of a group or node → its latest struct incident */
    struct pointer_list changed;    /* the incidents that incidents_commit() has to store */
    size_t next_to_ask;             /* index in `changed` for incidents_next_question() */
    struct map *resources;          /* id → struct resource_past */
    struct pointer_list operations; /* those of this transaction */
    struct map *requests;           /* id of a group or node → struct known_request */
    char *last_explained;           /* id of the group whose incident got its cause last, or NULL */
    int64_t deadline_ms;
    struct ledger *ledger;
    struct departures departures;
    struct map *witnesses;       /* name of a node → the last record that it has sent */
    struct map *earlier_outages; /* id of a node → its replaced outage that lacks its account */
    struct map *kills;           /* id of a node → the process that was just killed there */
    bool has_new_record;
};

static inline void tracker_check(struct incidents *t, int r)
{
    if (r < 0)
        model_fail(t->model);
}

static inline void tracker_touch(struct incidents *t, struct incident *i)
{
    tracker_check(t, list_append_once(&t->changed, i));
}

static inline bool incident_is_open(const struct incident *i)
{
    return i && i->outcome == OUTCOME_ONGOING;
}

/* Returns whether the incident has ended with the group online. */
static inline bool incident_has_recovered(const struct incident *i)
{
    return !incident_is_open(i) && i->outcome != OUTCOME_OFFLINE && i->outcome != OUTCOME_DELETED &&
           i->outcome != OUTCOME_SUPERSEDED;
}

static inline const struct object *tracker_object(const struct incidents *t,
                                                  const struct incident *i)
{
    return model_object(t->model, i->is_outage ? OBJECT_NODE : OBJECT_GROUP, i->object_id);
}

static inline int64_t tracker_offset(const struct incidents *t, const struct incident *i)
{
    return t->clock.now_ms - i->began_ms;
}

/* A new leader's first report sums up what its engine has seen in many. */
static inline int64_t tracker_report(const struct incidents *t)
{
    return t->transaction == t->resumed_in ? 0 : t->report;
}

static inline bool tracker_is_mirror(const struct incidents *t)
{
    return model_cluster(t->model)->is_mirror;
}

static inline bool has_text(const char *s)
{
    return s && *s;
}

static inline bool is_same_text(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

static inline int64_t limit_time(int64_t ms)
{
    return MIN(MAX(ms, 0), LONGEST_AGO_MS);
}

static inline const char *name_of_node(const struct node *n)
{
    return n ? n->o.name : NULL;
}

/* Returns whether the node is still a member of Corosync, although it is down. Accepts NULL. */
static inline bool is_without_pacemaker(const struct node *n)
{
    return n && n->o.detail && strstr(n->o.detail, "Pacemaker does not run there");
}

static inline bool is_shutting_down(const struct node *n)
{
    static const char note[] = "shutting down";
    return n->o.detail && strncmp(n->o.detail, note, strlen(note)) == 0;
}

/* operation.c */
/* Notes in the resources' past what the operations of this transaction will tell. */
void operation_look_ahead(struct incidents *t);
void operation_add_steps(struct incidents *t);
void operation_forget_all(struct incidents *t);

/* pause.c */
/* Returns whether the incident follows a pause of this node, and a reboot in that pause can appear as `cause`. */
bool pause_may_hide_reboot(const struct incidents *t, const struct incident *i,
                           enum incident_cause cause);
/* Marks such a first cause as unsure. Returns the malloc'ed summary if `f` gets a new one, or NULL. */
char *pause_doubt_cause(struct incidents *t, struct incident *i, struct cause_fact *f);

/* past.c */
/* Returns whether the resource can have a part in incidents. Accepts NULL. */
bool past_is_followed(const struct resource *r);
struct resource_past *past_of_resource(struct incidents *t, const char *id); /* or NULL */
/* Takes the failures and starts in the model as recorded. */
void past_inherit(struct incidents *t);
/* Returns when an earlier leader last saw a resource of this group come online, by the tracker's clock; or INT64_MIN. */
int64_t past_find_last_start(const struct incidents *t, const struct object *o);
bool past_has_new_failure(const struct resource *r, const struct resource_past *past);
/* Adds the resource's failure to its group's incident, or begins one. The step's offset is a time of the tracker's clock. */
void past_add_failure(struct incidents *t, const struct resource *r, struct resource_past *past,
                      struct incident_step step);
/* Begins the incidents of the groups that have failed and recovered in the gap before this transaction. */
void past_add_failures_in_gap(struct incidents *t);
void past_forget(struct incidents *t, const char *id);
void past_forget_all(struct incidents *t);

/* begin.c */
/* These return the open incident of a group or node, and begin one if there is none. They return NULL if out of memory. */
struct incident *begin_incident(struct incidents *t, const struct object *o);
struct incident *begin_group_incident(struct incidents *t, const struct group *g,
                                      const char *node_id);
/* Begins the outages of the nodes that have shut down when they were about to lead. */
void begin_missed_outages(struct incidents *t);
/* Opens the incident again if another tool has taken the group offline only to restart it. */
void begin_after_restart(struct incidents *t, struct incident *i);

/* blur.c */
/* These widen the bounds when the group goes down and when it is back, if the states are not dated exactly. */
void blur_note_fall(const struct incidents *t, struct incident *i);
void blur_note_return(const struct incidents *t, struct incident *i);

/* cause.c */
void cause_take(struct incidents *t, struct incident *i, const struct cause_fact *f);

/* fencing.c */
/* Copies the fencings of the node's outage: one on request can be over before its groups are seen to be down. */
void fencing_take_earlier(struct incidents *t, struct incident *i, const char *node_id);

/* bounds.c */
void bounds_take_beginning(const struct incidents *t, struct incident *i,
                           const struct cause_fact *f);
/* Adds to the upper bound what the setback's cause says, if the setback is no new incident. */
void bounds_take_setback(struct incidents *t, struct incident *i, const struct cause_fact *f);
/* Notes that the loss of a node has superseded the incident. The result of a further start may have been held up since its last. */
void bounds_take_lost_node(struct incident *i);
void bounds_update(const struct incidents *t, struct incident *i);

/* setback.c */
void setback_mark(struct incidents *t, struct incident *i);
/* These mark a setback unless the incident is known to be unplanned. */
void setback_note_failure(struct incidents *t, struct incident *i, const struct resource *r);
void setback_note_node(struct incidents *t, struct incident *i, const struct object *node);
/* Notes that what this transaction shows had its first sign at this time. */
void setback_note_sign(struct incident *i, int64_t at_ms);
/* Decides after the changes of a transaction whether the group has gone down, and since when. */
void setback_review(struct incidents *t, struct incident *i);
/* Makes `i` a new incident, without a cause, that begins at its setback. Returns what came before, or NULL if out of memory. */
struct incident *setback_split(struct incidents *t, struct incident *i);
void setback_clear(struct incident *i);

/* outcome.c */
struct group_condition outcome_read_condition(const struct group *g);
/* Returns whether the group is down, or has changed its primary since the incident's last update. */
bool outcome_is_interrupted(const struct incidents *t, const struct incident *i,
                            const struct group *g);
/* Names the outcome of a recovery again, after the incident's origin has changed. */
void outcome_rename(struct incidents *t, struct incident *i);
/* Brings the incident up to date with the model, and ends it if the group or node is back. */
void outcome_update(struct incidents *t, struct incident *i);
/* Returns whether outcome_update() would end this incident of a group. Accepts NULL. */
bool outcome_is_reached(const struct incidents *t, const struct incident *i);

/* departure.c */
void departures_suspend(struct incidents *t);
void departures_resume(struct incidents *t);
void departures_commit(struct incidents *t);
void departures_forget(struct incidents *t);
/* Returns for how much of the gap before incidents_resume() a group that was down may have run again. */
int64_t departures_limit_gap(const struct incidents *t);
/* Changes the fact if a shutdown explains it. Returns its new summary, which the caller frees, or NULL. */
char *departures_complete_cause(struct incidents *t, const struct incident *i,
                                struct cause_fact *f);

/* kill.c */
void kills_resume(struct incidents *t);
/* Ties recent kills to the shutdowns that the model shows, and forgets the others. */
void kills_review(struct incidents *t);
int64_t kills_deadline(const struct incidents *t); /* the time of the next review, or INT64_MAX */
void kills_forget_all(struct incidents *t);
bool kills_have_stopped(const struct incidents *t, const struct node *n); /* accepts NULL */
/* Changes the fact if it is a shutdown after a kill. Returns its new summary, which the caller frees, or NULL. */
char *kills_correct_cause(struct incidents *t, struct cause_fact *f);

/* witness.c */
/* Asks the node for its record. Returns false if it has never sent one. Accepts NULL. */
bool witness_ask(struct incidents *t, const char *node);
bool witness_is_timeout(const char *failure); /* accepts NULL */
/* Replaces the unknown cause of an incident that began in a gap, if the group's node has stopped running in it. */
void witness_explain_gap_incident(struct incidents *t, struct incident *i);
/* Takes a replaced incident if it is an outage that can still get its account. Returns whether it has. */
bool witness_keep_outage(struct incidents *t, struct incident *i);
void witness_resume(struct incidents *t);
void witness_commit(struct incidents *t);
void witness_forget(struct incidents *t, const char *node);
void witness_forget_all(struct incidents *t);

/* request.c */
/* Returns the request for this object that may have caused something just now, or NULL. Accepts an id of NULL. */
const struct known_request *request_recent(const struct incidents *t, const char *id);
/* The same for a change at that time, since which another request may have come. */
const struct known_request *request_before(const struct incidents *t, const char *id,
                                           int64_t changed_ms);
/* Notes the answer to a request. Returns the latest incident of its object, or NULL. */
struct incident *request_note_answer(struct incidents *t, uint64_t number);
void request_forget_all(struct incidents *t);

/* steps.c */
/* Replaces a string by a shortened copy of another, or by NULL for NULL and "". */
void tracker_set_string(struct incidents *t, char **s, const char *value);
/* Adds a copy of the step, whose text is the formatted one. */
void steps_add(struct incidents *t, struct incident *i, struct incident_step step,
               const char *format, ...) _printf_(4, 5);
void steps_remove_kind(struct incident *i, enum step_kind kind);
/* Notes that the beginning has no record, unless the incident has a gap already. */
void steps_add_first_gap(struct incidents *t, struct incident *i);
void steps_add_gap(struct incidents *t, struct incident *i, int64_t from_ms, int64_t until_ms);
/* Returns the offset at which the last step of this kind ended, or -1. */
int64_t steps_last_end(const struct incident *i, enum step_kind kind);
/* Returns the start or promotion that ended last, or NULL. */
const struct incident_step *steps_last_start(const struct incident *i);
bool steps_name_node(const struct incident *i, const char *node);
/* Moves the beginning of the incident back to this time of the tracker's clock, if that is earlier. */
void steps_begin_earlier(struct incident *i, int64_t began_ms);
/* Moves the end of a closed incident back to this offset, if that is earlier. */
void steps_end_earlier(struct incident *i, int64_t offset_ms);
/* Keeps the steps that ended before the offset, or else the others, whose offsets then count from there. */
void steps_keep_side(struct incident *i, int64_t offset_ms, bool is_later);
/* Moves the steps that began after the beginning of the later incident there. */
void steps_hand_over(struct incidents *t, struct incident *earlier, struct incident *later);
/* Cuts off what lies before the beginning. */
void steps_trim(struct incident *i);
/* Returns a malloc'ed clause about the resource's last failure, or NULL if out of memory. */
char *steps_describe_failure(const struct resource *r);

/* ledger.c */
int ledger_create(const struct model *m, struct ledger **ret); /* 0 or -ENOMEM */
void ledger_destroy(struct ledger *l);                         /* accepts NULL */
int64_t ledger_next_id(struct ledger *l, bool is_outage);
int64_t ledger_last_id(const struct ledger *l, bool is_outage);
/* Notes a fencing. Returns whether it is new. */
bool ledger_add_fencing(struct incidents *t, const char *id);
/* Notes that the tracker has seen the states of this transaction. */
void ledger_mark_seen(struct ledger *l, int64_t time_ns);
void ledger_mark_operation(struct ledger *l, int64_t id);
int64_t ledger_last_operation(const struct ledger *l);
/* Notes that the leader does not see the cluster from now on. */
void ledger_mark_blind(struct ledger *l, int64_t time_ns);
/* Records the time before incidents_resume(), if it has no record. Returns when that began, or 0 if there is no such time. */
int64_t ledger_add_gap(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms);
void ledger_add_known_gap(struct incidents *t, int64_t began_ns, const char *text);
void ledger_add_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns);
/* Gives the gap that has ended at this time a new text, in two parts. */
void ledger_explain_gap(struct incidents *t, int64_t ended_ns, const char *who, const char *what);
void ledger_store(struct incidents *t);

#endif
