/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/mirror_interruptions.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/pacemaker/mirror_failure.h"
#include "model/activation.h"

#define FOUND_AFTERWARDS "found afterwards"

enum interruption {
    INTERRUPTION_NONE,
    INTERRUPTION_DEMOTED,
    INTERRUPTION_STOPPED,
    INTERRUPTION_FAILED
};

/* ---- what has happened ---- */

static bool is_on_stored_node(const struct resource *r, const json_t *o)
{
    return r->node && strcmp(r->node->o.id, json_text_field(o, "node")) == 0;
}

/* Returns whether the reported operation is the stored one, or came before it. A new leader's CIB
 * can be behind that of the last one. A node's call ids begin anew when its Pacemaker starts, and
 * its clock can be set back, so both must agree. */
static bool is_activation_known(const struct resource *r, const json_t *o, struct activation now)
{
    const struct activation *stored = &r->activation;
    return stored->call && is_on_stored_node(r, o) && now.call <= stored->call &&
           now.time_s <= stored->time_s;
}

/* Returns whether parameters have changed, but none that needs a restart. Pacemaker records that
 * reload as a start, and then promotes a primary again without having demoted it. */
static bool follows_reload(const struct resource *r, const json_t *o, struct activation now)
{
    const struct activation *stored = &r->activation;
    return is_on_stored_node(r, o) && now.digest != stored->digest && now.restart_digest &&
           (!stored->restart_digest || now.restart_digest == stored->restart_digest);
}

/* Returns whether the resource has failed between the stored operation and the reported one. If
 * none is stored, as after a leader of release 1.9, the beginning of its state stands in. */
static bool has_failed_since(const struct resource *r, const json_t *o, struct activation now)
{
    const int64_t failed_ns = mirror_failure_time_ns(o), failed_s = failed_ns / NS_PER_S;
    if (!*json_text_field(o, "failure") || failed_ns == 0 || failed_ns == r->failure_time_ns)
        return false;
    if (r->activation.call)
        return failed_s >= r->activation.time_s;
    return failed_s >= r->o.state_ns / NS_PER_S && failed_s <= now.time_s;
}

static enum interruption find_interruption(const struct resource *r, const json_t *o)
{
    const json_t *reported = json_object_get(o, "activation");
    const char *operation = json_text_field(reported, "operation");
    const bool is_start = strcmp(operation, "start") == 0;
    if (!r || r->o.state != RESOURCE_ONLINE || strcmp(json_text_field(o, "state"), "Online") != 0 ||
        (!is_start && strcmp(operation, "promote") != 0))
        return INTERRUPTION_NONE;
    const struct activation now = activation_from_json(reported);
    if (is_activation_known(r, o, now))
        return INTERRUPTION_NONE;
    if (has_failed_since(r, o, now))
        return INTERRUPTION_FAILED;
    if (!r->activation.call || follows_reload(r, o, now))
        return INTERRUPTION_NONE;
    if (is_start || !is_on_stored_node(r, o)) /* a bundle's primary can change its node */
        return INTERRUPTION_STOPPED;
    return r->is_promoted ? INTERRUPTION_DEMOTED : INTERRUPTION_NONE;
}

void mirror_activation(struct model *m, const struct resource *r, const json_t *o)
{
    const struct activation now = activation_from_json(json_object_get(o, "activation"));
    const bool is_stored = now.call == r->activation.call && now.time_s == r->activation.time_s;
    if (now.call && (is_stored || !is_activation_known(r, o, now)))
        model_record_activation(m, r, now);
}

/* ---- the events ---- */

static void show_belated_failure(struct model *m, const struct resource *r, const json_t *o)
{
    _cleanup_(reported_failure_fini) struct reported_failure failure = mirror_read_failure(m, r, o);
    mirror_record_failure(m, r, o, &failure);
    _cleanup_free_ char *detail =
        text_format("%s; " FOUND_AFTERWARDS, r->failure ? r->failure : "failed");
    if (!detail)
        model_fail(m);
    model_record_role(m, r, false, REASON_FAILURE);
    model_record_state(m, r, RESOURCE_FAILED, detail, REASON_FAILURE);
}

/* Shows the stop of r if it is among the `stopped` ones, after the stops of its dependents. */
static void show_belated_stop(struct model *m, struct map *stopped, const struct resource *r)
{
    if (!map_remove(stopped, r->o.id))
        return;
    for (size_t i = 0; i < r->dependents.count; i++)
        show_belated_stop(m, stopped, r->dependents.items[i]);
    model_record_role(m, r, false, REASON_ENGINE);
    model_record_state(m, r, RESOURCE_OFFLINE, FOUND_AFTERWARDS, REASON_ENGINE);
}

static enum group_state derive_interrupted_group_state(const struct group *g)
{
    bool has_online = false, has_failed = false;
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        if (r->o.state == RESOURCE_FAILED && !r->is_instance)
            return GROUP_FAILED;
        has_online |= r->o.state == RESOURCE_ONLINE;
        has_failed |= r->o.state == RESOURCE_FAILED;
    }
    if (g->o.state == GROUP_PENDING)
        return GROUP_PENDING;
    if (has_online)
        return GROUP_PARTIAL_ONLINE;
    return has_failed ? GROUP_FAILED : GROUP_OFFLINE;
}

static void show_interrupted_groups(struct model *m, json_t *groups)
{
    const char *id;
    const json_t *former;
    json_object_foreach (groups, id, former) {
        const struct group *g = model_group(m, id);
        const enum group_state state = derive_interrupted_group_state(g);
        if (state != g->o.state)
            model_record_group_state(m, g, state, FOUND_AFTERWARDS,
                                     state == GROUP_FAILED ? REASON_FAILURE : REASON_ENGINE);
    }
}

static void remember_group_state(struct model *m, json_t *groups, const struct group *g)
{
    json_t *former =
        json_pack("{s:i, s:s}", "state", (int)g->o.state, "detail", g->o.detail ? g->o.detail : "");
    if (json_object_set_new(groups, g->o.id, former) < 0)
        model_fail(m);
}

static bool has_any_interruption(const struct model *m, const json_t *resources)
{
    const json_t *o;
    size_t i;
    json_array_foreach (resources, i, o)
        if (find_interruption(model_resource(m, json_text_field(o, "id")), o) != INTERRUPTION_NONE)
            return true;
    return false;
}

json_t *mirror_interruptions(struct model *m, const json_t *report)
{
    const json_t *resources = json_object_get(report, "resources"), *o;
    size_t i;
    if (!has_any_interruption(m, resources))
        return NULL;
    json_auto_t *groups = json_object();
    _cleanup_(map_destroyp) struct map *stopped = map_create();
    if (!groups || !stopped) {
        model_fail(m);
        return NULL;
    }
    model_mark_belated(m, true);
    /* The failures come first, because they have caused the stops. */
    json_array_foreach (resources, i, o) {
        const struct resource *r = model_resource(m, json_text_field(o, "id"));
        const enum interruption found = find_interruption(r, o);
        if (found == INTERRUPTION_NONE)
            continue;
        remember_group_state(m, groups, r->group);
        if (found == INTERRUPTION_FAILED)
            show_belated_failure(m, r, o);
        else if (found == INTERRUPTION_DEMOTED)
            model_record_role(m, r, false, REASON_ENGINE);
        else if (map_put(stopped, r->o.id, (void *)r) < 0)
            model_fail(m);
    }
    while (map_first(stopped))
        show_belated_stop(m, stopped, map_first(stopped)->value);
    show_interrupted_groups(m, groups);
    model_mark_belated(m, false);
    json_array_foreach (json_object_get(report, "groups"), i, o)
        json_object_del(groups, json_text_field(o, "id"));
    return TAKE_PTR(groups);
}

void mirror_restore_groups(struct model *m, const json_t *interrupted)
{
    const char *id;
    const json_t *former;
    json_object_foreach ((json_t *)interrupted, id, former) {
        const json_int_t state = json_integer_value(json_object_get(former, "state"));
        model_record_group_state(m, model_group(m, id), (enum group_state)state,
                                 json_text_field(former, "detail"), REASON_ENGINE);
    }
}
