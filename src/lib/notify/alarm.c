/* SPDX-License-Identifier: MIT */
#include "lib/notify/alarm.h"

#include <stdio.h>

#include "base/error.h"
#include "lib/notify/turn.h"
#include "port/filter.h"
#include "port/selected.h"

/* A state is read again after any change of its own objects, and after those changes of others that
 * its parts can show, such as a new name. A needless signal costs a read, and a missing one leaves
 * the program wrong. tests/system/lib/test_state_model.py checks this choice. */

struct alarm_kinds {
    char text[512];
};

static void add_alarm_kinds(struct alarm_kinds *all, const char *kinds)
{
    const size_t used = strlen(all->text);
    const int size =
        snprintf(all->text + used, sizeof(all->text) - used, "%s%s", used ? "," : "", kinds);
    INVARIANT((size_t)size < sizeof(all->text) - used);
}

static bool state_may_have_type(const struct state_query *q, enum object_type type)
{
    return (q->objects.types >> type & 1) && selection_admits_type(q->selection, type);
}

/* Returns the kinds that count for the selected objects. */
static struct alarm_kinds choose_own_kinds(const struct state_query *q)
{
    struct alarm_kinds kinds = {"port.*"};
    for (enum object_type type = OBJECT_CLUSTER; type <= OBJECT_NODE; type++) {
        const bool is_of_groups = type == OBJECT_GROUP || type == OBJECT_RESOURCE;
        if (!state_may_have_type(q, type) && !(is_of_groups && selection_has_groups(q->selection)))
            continue;
        char pattern[32];
        snprintf(pattern, sizeof(pattern), "%s.*", object_type_name(type));
        add_alarm_kinds(&kinds, pattern);
    }
    return kinds;
}

/* Returns the kinds that count for any object. A rename is a change of the common properties. */
static struct alarm_kinds choose_foreign_kinds(const struct state_query *q)
{
    struct alarm_kinds kinds = {"node.added,node.deleted,node.state,node.common-property,"
                                "network.common-property,resource-type.*"};
    const bool has_whole_groups = selection_has_groups(q->selection);
    if (!has_whole_groups && state_may_have_type(q, OBJECT_RESOURCE))
        add_alarm_kinds(&kinds, "group.common-property,group.owner-node");
    if (!has_whole_groups && state_query_has_part(q, PART_RESOURCES))
        add_alarm_kinds(&kinds, "resource.common-property");
    if (state_query_has_part(q, PART_PROVIDERS) || state_query_has_part(q, PART_EXPRESSION))
        add_alarm_kinds(&kinds, "group.common-property,group.deleted,resource.common-property");
    return kinds;
}

uint32_t alarm_create(struct api_object *cluster, const struct state_query *q,
                      const CLUSPORT_SELECTION *given, const char *reader, uint32_t limit_ms,
                      struct notify_port **ret)
{
    const struct alarm_kinds own = choose_own_kinds(q), foreign = choose_foreign_kinds(q);
    /* A group and its resources show each other's names and nodes, so the other lists of such a
     * selection must hide none of them. */
    const CLUSPORT_SELECTION groups = {.cbSize = sizeof(groups),
                                       .ppszGroups = given ? given->ppszGroups : NULL};
    const CLUSPORT_FILTER filters[] = {{.cbSize = sizeof(*filters),
                                        .pszKinds = own.text,
                                        .pSelection = groups.ppszGroups ? &groups : given},
                                       {.cbSize = sizeof(*filters), .pszKinds = foreign.text}};
    /* With a snapshot, a turn begins at the present and not at the reader's position. */
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options),
                                      .fSnapshot = reader != NULL,
                                      .pszReader = reader,
                                      .dwLimitMs = limit_ms};
    HCHANGE h;
    const uint32_t error =
        notify_port_create_with_filters(cluster, filters, ARRAY_SIZE(filters), &options, true, &h);
    if (error != 0)
        return error;
    *ret = notify_port_acquire(h, NOTIFY_CLUSPORT);
    return *ret ? ERR_SUCCESS : ERR_INVALID_HANDLE;
}

uint32_t alarm_wait(struct notify_port *alarm, DWORD milliseconds, struct alarm_signal *ret)
{
    struct port_notification n;
    pthread_mutex_lock(&alarm->lock);
    /* A state repairs a loss. A reader's port does that with a new turn. */
    if (alarm->state == NOTIFY_BOUND && !alarm->turn && !alarm->port->lost_first)
        alarm->port->has_gap = false;
    pthread_mutex_unlock(&alarm->lock);

    const uint32_t error = notify_port_wait_and_lock(alarm, milliseconds, &n);
    if (error != 0)
        return error;
    *ret = (struct alarm_signal){ALARM_CHANGE, .turn = notify_turn_of_event_locked(alarm, &n)};
    const bool is_notice = n.change.kind == CHANGE_NONE;
    if (is_notice && n.currency == PORT_CURRENT) {
        ret->kind = ALARM_CURRENT;
    } else if (is_notice && n.currency == PORT_STALE) {
        ret->kind = ALARM_STALE;
        snprintf(ret->reason, sizeof(ret->reason), "%.*s", (int)n.change.new_value.size,
                 (const char *)n.change.new_value.data);
    } else if (is_notice) {
        ret->kind = ALARM_LOSS;
    }
    notify_port_unlock(alarm, true);
    return ERR_SUCCESS;
}

/* All foreign changes that count, and those that select other groups, wake every bit. */
uint32_t alarm_group_bits_locked(const struct notify_port *alarm)
{
    constexpr size_t MANY_GROUPS = 64; /* they would have nearly all bits */
    const struct selected *own = alarm->port->registrations[0]->selected;
    if (!own || !own->groups || map_count(own->groups) > MANY_GROUPS)
        return 0;
    uint32_t bits = map_count(own->groups) == 0 ? feed_bits_of_group("") : 0;
    for (struct map_entry *e = map_first(own->groups); e; e = map_next(own->groups, e))
        bits |= feed_bits_of_group(e->key);
    return bits;
}

void alarm_ask_again(struct notify_port *alarm)
{
    pthread_mutex_lock(&alarm->lock);
    if (alarm->state == NOTIFY_BOUND)
        alarm->port->told = 0;
    pthread_mutex_unlock(&alarm->lock);
}

static bool has_turn_locked(const struct notify_port *alarm, uint64_t turn)
{
    return notify_turn_number_locked(alarm) == turn &&
           notify_turn_lease_end_ns_locked(alarm) != INT64_MAX;
}

bool alarm_is_current(struct notify_port *alarm, uint64_t turn)
{
    pthread_mutex_lock(&alarm->lock);
    const bool is_current = alarm->state == NOTIFY_BOUND && feed_has_quorum(alarm->reader.feed) &&
                            !notify_stale_reason_locked(alarm) &&
                            (!alarm->turn || has_turn_locked(alarm, turn));
    pthread_mutex_unlock(&alarm->lock);
    return is_current;
}
