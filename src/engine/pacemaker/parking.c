/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/error.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/quote.h"
#include "base/text.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/request.h"
#include "engine/property_guard.h"

/* Keeps incomplete resources away from Pacemaker, which would fence a node when their stop fails.
 * The adapter parks each new resource, so that Pacemaker neither probes nor starts it. This file
 * decides when that ends, and when a resource is parked again. */

static bool is_parked(const struct pacemaker *p, const struct resource *r)
{
    return map_get(p->parked, r->o.id) != NULL;
}

/* ---- reports ---- */

int parking_read_report(struct pacemaker *p, const json_t *report)
{
    const json_t *resources = json_object_get(report, "resources");
    const json_t *gone = json_object_get(report, "gone");
    while (json_is_true(json_object_get(report, "whole")) && map_count(p->parked) > 0)
        map_remove(p->parked, map_first(p->parked)->key);
    for (size_t i = 0; i < json_array_size(gone); i++)
        if (json_is_string(json_array_get(gone, i)))
            map_remove(p->parked, json_string_value(json_array_get(gone, i)));
    for (size_t i = 0; i < json_array_size(resources); i++) {
        const json_t *reported = json_array_get(resources, i);
        const char *id = json_text_field(reported, "id");
        map_remove(p->parked, id);
        if (!json_is_true(json_object_get(reported, "parked")))
            continue;
        const int r = map_put(p->parked, id, p);
        if (r < 0)
            return r;
        if (json_is_true(json_object_get(reported, "wanted")))
            p->has_wanted_parked = true;
    }
    return 0;
}

void parking_release_wanted(struct engine *e)
{
    struct pacemaker *p = pacemaker_of(e);
    if (!p->has_wanted_parked || !p->leads || !p->adapter || p->model_is_broken)
        return;
    if (p->handover != HANDOVER_DONE)
        return;
    p->has_wanted_parked = false;
    for (struct map_entry *each = map_first(p->parked); each; each = map_next(p->parked, each)) {
        const struct resource *r = model_resource(p->options->model, each->key);
        _cleanup_(completeness_fini) struct completeness c = {0};
        if (!r || !r->want_online)
            continue;
        /* An open request for a start may be between its two writes. */
        if (pending_starts_group(p, r->group) || validator_check(p->validator, r, NULL, &c))
            p->has_wanted_parked = true;
        else if (c.flaw)
            log_warning("resource_incomplete resource=%s reason=%s", log_quote(r->o.name),
                        log_quote(c.flaw));
        else
            send_adapter_command(p, json_pack("{s:s, s:s, s:I}", "command", "unpark", "object",
                                              r->o.id, "request", (json_int_t)OWN_ADAPTER_REQUEST));
    }
}

/* ---- requests for a start ---- */

static bool lacks_startable_provider(const struct resource *r, const struct pointer_list *blocked)
{
    for (size_t first = 0, end; first < r->providers.count; first = end) {
        size_t i = first;
        end = dependency_alternatives(r, first);
        while (i < end && list_contains(blocked, r->providers.items[i]))
            i++;
        if (i == end)
            return true;
    }
    return false;
}

static int add_blocked_dependents(struct pointer_list *blocked)
{
    int result = 0;
    for (size_t i = 0; i < blocked->count && result == 0; i++) {
        const struct resource *r = blocked->items[i];
        for (size_t k = 0; k < r->dependents.count && result == 0; k++)
            if (lacks_startable_provider(r->dependents.items[k], blocked))
                result = list_append_once(blocked, r->dependents.items[k]);
    }
    return result;
}

/* Returns whether the command can start nothing of what it names. A group starts as far as it can,
 * so that an installer's leftover does not keep an application down. */
static bool is_start_blocked(const struct model *m, const struct model_command *in,
                             const struct pointer_list *blocked)
{
    if (in->kind != COMMAND_ONLINE_GROUP)
        return list_contains(blocked, model_resource(m, in->object_id));
    const struct group *g = model_group(m, in->object_id);
    bool has_blocked = false;
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        if (list_contains(blocked, r))
            has_blocked = true;
        else if (r->o.state != RESOURCE_ONLINE || !r->want_online)
            return false;
    }
    return has_blocked;
}

static char *explain_incomplete(const struct resource *r, const char *flaw)
{
    return text_format(
        "%s stays offline, because it %s; to set properties: clusport resource set %s NAME=VALUE",
        r->o.name, flaw, shell_name(r->o.name, ""));
}

/* Lists the parked resources of a request that are incomplete, and explains the first one. Asks all
 * their agents at once. */
static uint32_t find_incomplete_resources(struct pacemaker *p, const json_t *ids,
                                          struct pointer_list *found, char **explanation)
{
    uint32_t result = ERR_SUCCESS;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        const struct resource *r = model_resource(p->options->model, id);
        _cleanup_(completeness_fini) struct completeness c = {0};
        if (!is_parked(p, r))
            continue;
        const uint32_t code = validator_check(p->validator, r, NULL, &c);
        if (code)
            result = code;
        if (!c.flaw)
            continue;
        if (!*explanation)
            *explanation = explain_incomplete(r, c.flaw);
        if (!*explanation || list_append(found, (void *)r) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return result;
}

static uint32_t guard_start_request(struct pacemaker *p, const struct model_command *in,
                                    json_t *request, char **ret_reason)
{
    _cleanup_(list_fini) struct pointer_list blocked = {0};
    _cleanup_free_ char *explanation = NULL;
    const uint32_t code =
        find_incomplete_resources(p, json_object_get(request, "objects"), &blocked, &explanation);
    if (code || blocked.count == 0)
        return code;
    if (json_object_set_new(request, "incomplete", request_list_ids(&blocked)) < 0 ||
        json_object_set_new(request, "warning", json_string(explanation)) < 0 ||
        add_blocked_dependents(&blocked) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!is_start_blocked(p->options->model, in, &blocked))
        return ERR_SUCCESS;
    *ret_reason = TAKE_PTR(explanation);
    return ERR_INVALID_STATE;
}

/* ---- changed parameters ---- */

static bool changes_read_parameter(const json_t *request)
{
    json_t *parameters = json_object_get(request, "parameters");
    const json_t *unread = json_object_get(request, "unread");
    for (void *at = json_object_iter(parameters); at; at = json_object_iter_next(parameters, at))
        if (!json_object_get(unread, json_object_iter_key(at)))
            return true;
    return false;
}

/* The other instances of a clone have the same parameters. */
static bool stays_offline(const struct pacemaker *p, const struct resource *r)
{
    if (r->o.state != RESOURCE_OFFLINE || r->want_online)
        return false;
    return !r->is_instance && !pending_starts_group(p, r->group);
}

static uint32_t set_request_flag(json_t *request, const char *name)
{
    return json_object_set_new(request, name, json_true()) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                               : ERR_SUCCESS;
}

/* A wanted resource starts with the request that completes it, so that a preview shows the
 * start. */
static uint32_t guard_set_of_parked(struct pacemaker *p, const struct resource *r,
                                    const struct model_command *in, json_t *request)
{
    _cleanup_(completeness_fini) struct completeness after = {0};
    if (!r->want_online)
        return ERR_SUCCESS;
    const uint32_t code = property_guard_foresee(p->validator, r, in, &after);
    if (code)
        return code;
    return set_request_flag(request, after.flaw ? "park" : "unpark");
}

static uint32_t guard_set_request(struct pacemaker *p, const struct model_command *in,
                                  json_t *request, char **ret_reason)
{
    const struct resource *r = property_guard_subject(p->options->model, in);
    _cleanup_free_ char *reason = NULL;
    if (!r || !changes_read_parameter(request))
        return ERR_SUCCESS;
    if (is_parked(p, r) && !pending_starts_group(p, r->group))
        return guard_set_of_parked(p, r, in, request);
    if (!stays_offline(p, r))
        return property_guard_check(p->validator, r, in, ret_reason);
    const uint32_t code = property_guard_check(p->validator, r, in, &reason);
    return reason ? set_request_flag(request, "park") : code;
}

uint32_t parking_guard_request(struct pacemaker *p, const struct model_command *in, json_t *request,
                               char **ret_reason)
{
    if (strcmp(json_text_field(request, "command"), "online") == 0)
        return guard_start_request(p, in, request, ret_reason);
    return guard_set_request(p, in, request, ret_reason);
}
