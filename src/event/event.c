/* SPDX-License-Identifier: MIT */
#include "event/event.h"

#include <stdio.h>

/* Outside a change of state, the number is the state of an object that was added or deleted. For a
 * new group it is the group's type, which is left out. */
static struct plain_value event_number_value(const struct change *c, const struct change_value *v)
{
    const enum object_type type = event_object_type(c);
    const char *name = v->number == EVENT_NO_STATE ? "" : object_state_name(type, v->number);
    if (*name || event_state(c, v) != EVENT_NO_STATE)
        return plain_value_of_text(*name ? name : "Unknown");
    return (struct plain_value){.form = type == OBJECT_GROUP ? PLAIN_NULL : PLAIN_NUMBER,
                                .number = v->number};
}

struct plain_value event_value(const struct change *c, const struct change_value *v)
{
    static const enum plain_form forms[VALUE_KIND_COUNT] = {[VALUE_TEXT] = PLAIN_TEXT,
                                                            [VALUE_TEXT_LIST] = PLAIN_TEXTS,
                                                            [VALUE_PROPERTIES] = PLAIN_PROPERTIES,
                                                            [VALUE_BYTES] = PLAIN_BYTES};
    if (v->kind == VALUE_NUMBER)
        return event_number_value(c, v);
    if (v->kind == VALUE_REGISTRY)
        return plain_value_of_registry(v->number, v->data, v->size);
    return (struct plain_value){.form = forms[v->kind], .data = v->data, .size = v->size};
}

bool event_is_report(enum change_kind kind)
{
    return kind == CHANGE_GROUP_AT_RISK || kind == CHANGE_INCIDENT_BEGAN ||
           kind == CHANGE_INCIDENT_ENDED || kind == CHANGE_NODE_FENCED ||
           kind == CHANGE_NODE_FENCING_FAILED;
}

bool event_fact_has_name(const struct listed_property *fact, const char *ascii)
{
    const size_t count = strlen(ascii) + 1;
    bool is_same = fact->name_size == 2 * count;
    for (size_t i = 0; is_same && i < count; i++)
        is_same = fact->name[2 * i] == (uint8_t)ascii[i] && fact->name[2 * i + 1] == 0;
    return is_same;
}

bool event_fact_is_flag(const struct listed_property *fact)
{
    return event_fact_has_name(fact, "planned") || event_fact_has_name(fact, "migrated") ||
           event_fact_has_name(fact, "at_risk");
}

enum object_type event_type_of_ids(enum change_kind kind)
{
    switch (kind) {
    case CHANGE_GROUP_OWNER_NODE:
    case CHANGE_GROUP_PREFERRED_OWNERS:
    case CHANGE_RESOURCE_POSSIBLE_OWNERS:
        return OBJECT_NODE;
    case CHANGE_NODE_GROUP_GAINED:
    case CHANGE_NODE_GROUP_LOST:
    case CHANGE_RESOURCE_OWNER_GROUP:
        return OBJECT_GROUP;
    case CHANGE_GROUP_RESOURCE_GAINED:
    case CHANGE_GROUP_RESOURCE_LOST:
    case CHANGE_RESOURCE_DEPENDENTS:
        return OBJECT_RESOURCE;
    default:
        return OBJECT_NONE;
    }
}

/* A change that Pacemaker reports has no pid, and its uid is only that of the service. A client
 * outside the service's pid namespace has a uid, but neither a pid nor a program. */
bool event_is_by_local_user(const struct change *c)
{
    const struct change_actor *a = &c->actor;
    if (a->uid == EVENT_REMOTE_UID)
        return false;
    return a->pid != 0 ? strcmp(a->program, "clusportd") != 0
                       : !*a->program && a->reason == REASON_REQUEST;
}

const char *event_failure_outcome(const struct change *c)
{
    /* An outcome of a later release is a failure all the same. */
    const char *name = failure_outcome_name(c->failure.facts.outcome);
    return *name ? name : failure_outcome_name(FAILURE_FAILED);
}

const char *event_failure_node_id(const struct change *c, char room[EVENT_NODE_ID_SIZE])
{
    if (c->failure.is_on_own_node || c->failure.node_number == 0)
        return c->failure.is_on_own_node ? c->node_id : "";
    snprintf(room, EVENT_NODE_ID_SIZE, "%u", (unsigned)c->failure.node_number);
    return room;
}
