/* SPDX-License-Identifier: MIT */
#ifndef EVENT_EVENT_H
#define EVENT_EVENT_H

#include "change/plain_value.h"
#include "event/names.h"
#include "port/filter.h"
#include "port/port.h"

/* An event is a port's notification as users see it: with names in place of ids, and words in
 * place of numbers. The encoders write it straight from the stored change. */
struct event {
    const struct port_notification *notification;
    const struct event_names *names;
    const char *history; /* the new history that a loss reports, or "" */
    const char *user;    /* who has asked for the change, or "" */
    uint64_t turn;       /* of the port's reader, or 0 */
};

/* The encoders append no NUL and no line feed. A lack of memory marks `out` as failed. */
void event_put_json(struct buffer *out, const struct event *e);
/* Appends the values for people, such as "Offline → Online" or "was Offline", or nothing. With
 * `shortens`, long ones are cut to suit a screen. */
void event_append_text(struct buffer *out, const struct event *e, bool shortens);

/* ---- what the encoders and CLUSPORT_NOTIFICATION have in common ---- */

#define EVENT_NO_STATE UINT32_MAX

static inline const char *event_kind_name(const struct port_notification *n)
{
    if (n->change.kind != CHANGE_NONE)
        return change_kind_info(n->change.kind)->json;
    if (n->lost_first)
        return "port.lost";
    if (n->currency)
        return n->currency == PORT_CURRENT ? "port.current" : "port.stale";
    if (n->v1_flag == V1_CLUSTER_RECONNECT)
        return "port.reconnect";
    if (n->v1_flag == V1_CLUSTER_STATE)
        return "port.cluster-lost";
    if (n->v1_flag == change_kind_info(CHANGE_QUORUM_STATE)->v1)
        return n->quorum_lost ? "port.quorum-lost" : "port.quorum-regained";
    return "port.handle-close";
}

/* Returns OBJECT_NONE for the port's own events. */
static inline enum object_type event_object_type(const struct change *c)
{
    return c->kind == CHANGE_NONE ? OBJECT_NONE : change_kind_info(c->kind)->object;
}

static inline bool event_changes_state(enum change_kind kind)
{
    return kind == CHANGE_RESOURCE_STATE || kind == CHANGE_GROUP_STATE ||
           kind == CHANGE_NODE_STATE || kind == CHANGE_NETWORK_STATE ||
           kind == CHANGE_NETINTERFACE_STATE || kind == CHANGE_QUORUM_STATE;
}

/* Returns the state in a change's old or new value, or EVENT_NO_STATE. */
static inline uint32_t event_state(const struct change *c, const struct change_value *v)
{
    return v->kind == VALUE_NUMBER && (c->initial || event_changes_state(c->kind)) ? v->number
                                                                                   : EVENT_NO_STATE;
}

/* Returns a change's old or new value. A state is its name. */
struct plain_value event_value(const struct change *c, const struct change_value *v);
/* Returns whether the new value is a list of facts for programs, which the detail tells to
 * people. */
bool event_is_report(enum change_kind kind);
/* Returns whether a fact of a report is a boolean, which a property list cannot say. */
bool event_fact_is_flag(const struct listed_property *fact);
bool event_fact_has_name(const struct listed_property *fact, const char *ascii);
/* Returns the type of the objects whose ids the values are, or OBJECT_NONE. */
enum object_type event_type_of_ids(enum change_kind kind);
/* Returns whether an account of the service's machine has asked for the change. */
bool event_is_by_local_user(const struct change *c);

#define EVENT_REMOTE_UID UINT32_MAX /* the program is then a Kerberos principal */
#define EVENT_NODE_ID_SIZE sizeof("4294967295")

/* These describe the failure of a change that has one. The id is "" if it is unknown. */
void event_put_failure(struct buffer *out, const struct change *c, const struct event_names *names);
const char *event_failure_outcome(const struct change *c);
const char *event_failure_node_id(const struct change *c, char room[EVENT_NODE_ID_SIZE]);

#endif
