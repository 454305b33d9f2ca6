/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_RECORD_H
#define INCIDENT_RECORD_H

#include "incident/incident.h"
#include "incident/spans.h"

/* The record of one incident or outage, and its JSON. clusport-history(1) describes the fields. */

#define INCIDENT_MAX_STEPS 50
#define INCIDENT_TIME_SIZE 32
/* No time of a sound note is larger, so sums of them cannot overflow. */
#define LONGEST_MS (INT64_C(1) << 40)
#define LATEST_NS (INT64_C(7) << 60)

enum incident_outcome {
    OUTCOME_ONGOING,
    OUTCOME_MOVED,
    OUTCOME_RESTARTED,
    OUTCOME_RECOVERED,
    OUTCOME_PROMOTED,
    OUTCOME_OFFLINE,
    OUTCOME_DELETED,
    OUTCOME_SUPERSEDED,
};

struct incident_step {
    unsigned kind; /* an enum step_kind */
    int64_t offset_ms, duration_ms;
    char *text, *resource, *node;
    bool is_estimated;
};

/* A turn for the worse whose cause is awaited: see setback.c. The times are those of the incident at that moment. */
struct setback {
    bool is_pending, was_down, takes_down;
    int64_t offset_ms;
    char *resource_id, *node_id; /* the resource that has failed, or the node that went down */
    char *from;                  /* name of the node that served, unless the group was down */
    int64_t gap_ms;              /* see struct incident */
    unsigned outcome;            /* if the incident had ended before, this is how, */
    int64_t ended_ms;            /* and this is the offset of that end */
    uint64_t transaction;        /* this and `report` are not stored */
    int64_t report;
};

/* Strings that do not apply are NULL. An offset is a time since the beginning. */
struct incident {
    int64_t id; /* 0 until the cause is known */
    bool is_outage;
    char *name, *object_id; /* the group or node */
    int64_t began_ns;
    int64_t duration_ms, downtime_ms, max_downtime_ms; /* these count up to the last update */
    unsigned cause, outcome; /* an enum incident_cause, and an enum incident_outcome */
    bool is_planned, has_gap;
    char *summary, *from, *to, *by, *reason, *advice;
    char *account; /* what the node of an outage has told: see account.h */
    int64_t count, cause_id, caused_by, supersedes, steps_left_out;
    struct incident_step *steps; /* in the order of their offsets */
    size_t step_count;

    /* Only the note has these fields. */
    char *clock;        /* name of the clock of `began_ms` */
    int64_t began_ms;   /* the beginning by that clock */
    int64_t updated_ns; /* wall clock time of the last update */
    struct spans spans; /* the bounds follow from these: see bounds.c */
    bool is_down, began_down;
    bool may_serve; /* although it is down, an instance that Pacemaker has lost track of may run */
    bool needs_cause, is_announced, is_repeated;
    char *key;            /* see struct cause_fact */
    char *resource_id;    /* the resource whose failure is the cause */
    int64_t failure_ns;   /* time of its last failure that was counted */
    char *other_group_id; /* the group on which it depends */
    char *promoted_from;  /* name of the node that had the promoted instance */
    char *primary;        /* the same for the last one that had it */
    bool is_unnoticed;    /* the group went down, maybe before the first sign of it */
    int64_t gap_ms;       /* length of the time without a record in which it began, or 0 */
    bool has_room;
    int64_t room_ms; /* with `has_room`, the group was sound this long before the beginning */
    struct setback setback;

    /* These fields are not stored. */
    uint64_t question; /* 0 until the engine has been asked */
    int64_t asked_ms;
    uint64_t transaction; /* the transaction in which it began, or began again */
    int64_t report;       /* see struct incident_question */
    int64_t unseen_at_ms; /* with `was_unseen`, the offset from which a leader has not seen it */
    bool was_unseen;
    int64_t sign_ms; /* with `has_sign`, the first sign of what this transaction shows */
    bool has_sign, has_seen_loss;
    int64_t timeout_ms;  /* duration of the last operation that timed out, whose step may be cut */
    uint64_t started_in; /* the last transaction that had a start or promotion */
    bool began_by_failure; /* nothing that was online has changed its state */
    char *lost_node_id;    /* the same, for the loss of this node */
    char *note;            /* key of its note, or NULL if it has none */
    bool may_restart;      /* see struct cause_fact */
    bool has_ended;        /* incident.ended has been sent */
    bool is_row_outdated;  /* what the index has of it has changed */
    bool lacks_account;    /* it was replaced while it awaited its account */
    bool is_replaced;      /* a newer incident of its object has begun */
};

void incident_free(struct incident *i); /* accepts NULL */
static inline void incident_freep(struct incident **i)
{
    incident_free(*i);
}
void incident_step_fini(struct incident_step *s);

/* Writes a time in nanoseconds since 1970 as RFC 3339 in UTC, with milliseconds. */
void incident_format_time(int64_t ns, char ret[INCIDENT_TIME_SIZE]);
static inline int64_t incident_end_ns(const struct incident *i)
{
    return i->began_ns + i->duration_ms * 1000000;
}
/* Returns the offset of the present time. Only if the incident began on another clock, the wall clock decides. */
int64_t incident_offset(const struct incident *i, const struct incident_clock *clock,
                        int64_t now_ns);
/* Lets the durations count up to an offset. */
void incident_advance(struct incident *i, int64_t offset_ms);

/* These append the JSON for programs, whose last field is "steps", or that of the note. They return 0 or -ENOMEM. */
int incident_encode(const struct incident *i, struct buffer *out);
int incident_encode_note(const struct incident *i, struct buffer *out);
/* Returns 0, -EBADMSG or -ENOMEM. */
int incident_decode_note(const char *json, struct incident **ret);
/* Adds the fields of incident.began, and those of incident.ended if `has_ended`. Returns 0 or -ENOMEM. */
int incident_to_properties(const struct incident *i, bool has_ended, struct property_table *ret);

#endif
