/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/devices.h"

#include <regex.h>
#include <string.h>

#include "base/quote.h"
#include "catalog/stock_agents.h"
#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

struct device_search {
    const struct risk_view *view;
    const struct cib_node *target, *lost;
    GArray *devices; /* struct obstacle_need */
    json_t *reasons;
    json_t *doubts; /* NULL if a device does not count without the fencer's answer */
};

/* ---- one device ---- */

static void collect_devices(struct device_search *s, const xmlNode *parent)
{
    CIB_FOREACH (n, parent, NULL) {
        if (!cib_is(n, "primitive"))
            collect_devices(s, n);
        else if (cib_has(n, "class", "stonith") || cib_has(cib_template_of(n), "class", "stonith"))
            obstacle_add_need(s->view->state, s->view->cib, n, false, s->devices);
    }
}

/* Reads "a b,c" or, as a map, "a:1;b:2,3". The ports of a map do not count. */
static bool names_host(const char *list, bool is_map, const char *name)
{
    g_auto(GStrv) words = g_strsplit_set(list ? list : "", is_map ? "; \t\n" : ",; \t\n", 0);
    for (char **word = words; *word; word++) {
        if (is_map)
            (*word)[strcspn(*word, ":=")] = '\0';
        if (g_ascii_strcasecmp(*word, name) == 0)
            return true;
    }
    return false;
}

static const struct stock_agent *find_fence_agent(const struct cib_resource *device)
{
    const char *type = cib_attribute(device->template_ ? device->template_ : device->xml, "type");
    return stock_agent_find(type ? type : "");
}

/* An id of NULL accepts any device. */
static bool has_device_with(const struct device_search *s, enum fence_method method, const char *id)
{
    NEEDS_FOREACH (device, s->devices) {
        if (find_fence_agent(&device->resource)->fence_method == method &&
            (!id || strcmp(device->resource.id, id) == 0))
            return true;
    }
    return false;
}

static const char *read_device_parameter(const struct device_search *s,
                                         const struct cib_resource *device,
                                         const struct cib_node *executor, const char *name)
{
    struct cib_resource r = *device;
    r.state = s->view->state;
    return name ? cib_parameter(&r, executor, name) : NULL;
}

static bool is_responsible(const struct device_search *s, const struct cib_resource *device,
                           const struct cib_node *executor)
{
    const char *check = read_device_parameter(s, device, executor, "pcmk_host_check"),
               *list = read_device_parameter(s, device, executor, "pcmk_host_list"),
               *map = read_device_parameter(s, device, executor, "pcmk_host_map"),
               *own = read_device_parameter(s, device, executor,
                                            find_fence_agent(device)->hosts_parameter);
    if (check ? strcmp(check, "static-list") == 0 : list || map)
        return names_host(list, false, s->target->name) || names_host(map, true, s->target->name);
    /* The fencer asks the agent for its hosts, unless the check is "none" or "status". */
    return !own || map || (check && strcmp(check, "dynamic-list") != 0) ||
           names_host(own, false, s->target->name);
}

/* Returns whether only the device's agent knows its hosts. */
static bool is_unlisted(const struct device_search *s, const struct cib_resource *device,
                        const struct cib_node *executor)
{
    const struct stock_agent *agent = find_fence_agent(device);
    const char *check = read_device_parameter(s, device, executor, "pcmk_host_check");
    if (agent->fence_method == FENCE_KDUMP || agent->fence_method == FENCE_WATCHDOG)
        return false;
    if (check)
        return strcmp(check, "static-list") != 0 && strcmp(check, "none") != 0;
    return !read_device_parameter(s, device, executor, "pcmk_host_list") &&
           !read_device_parameter(s, device, executor, "pcmk_host_map") &&
           !read_device_parameter(s, device, executor, agent->hosts_parameter);
}

static bool has_host(const json_t *hosts, const char *name)
{
    for (size_t i = 0; i < json_array_size(hosts); i++)
        if (g_ascii_strcasecmp(json_string_value(json_array_get(hosts, i)), name) == 0)
            return true;
    return false;
}

static bool does_fencer_agree(const struct device_search *s, const struct cib_resource *device,
                              const struct cib_node *executor)
{
    const json_t *hosts = json_object_get(s->view->fencer_answers, device->id);
    const char *name = obstacle_resource_name(device), *target = s->target->name;
    if (!hosts || has_host(hosts, target) ||
        names_host(read_device_parameter(s, device, executor, "pcmk_host_map"), true, target))
        return true;
    if (json_is_array(hosts)) {
        g_autofree char *remedy = g_strdup_printf(
            "'stonith_admin --list-targets %s' shows them. If it has other names for the nodes, "
            "set its pcmk_host_map.",
            shell_escaped(device->id));
        reason_add(s->reasons, (struct risk_reason){.kind = "fencing", .remedy = remedy},
                   "the fence device %s does not report %s as one of its hosts", name, target);
        return false;
    }
    /* A device that cannot be asked may be as good as any other, so that is only a hint. */
    if (s->doubts)
        reason_add(
            s->doubts,
            (struct risk_reason){.kind = "fencing",
                                 .subject = device->id,
                                 .is_hint = true,
                                 .remedy = "Set its pcmk_host_list or pcmk_host_map."},
            "it is unknown which nodes the fence device %s can fence: it has not listed them",
            name);
    return s->doubts != NULL;
}

/* Returns why a device cannot fence a node that has lost its power, or NULL. */
static const char *explain_useless_device(const struct device_search *s,
                                          const struct cib_resource *device)
{
    const enum fence_method method = find_fence_agent(device)->fence_method;
    if (method == FENCE_KDUMP)
        return "succeeds only after a kernel crash";
    if (method == FENCE_WATCHDOG && !s->view->state->has_watchdog_fencing)
        return "needs SBD and stonith-watchdog-timeout";
    if (method == FENCE_WATCHDOG && strcmp(device->id, "watchdog") != 0)
        return "is ignored, because its id is not 'watchdog'";
    return NULL;
}

/* A device need not be started, and a node in standby fences too. */
static bool can_use_device(const struct device_search *s, const struct obstacle_need *device,
                           const struct cib_node *executor)
{
    const struct cib_resource *r = &device->resource;
    if (!is_responsible(s, r, executor))
        return false;
    const char *useless = explain_useless_device(s, r);
    if (useless) {
        reason_add(s->reasons, (struct risk_reason){.kind = "fencing"}, "the fence device %s %s",
                   obstacle_resource_name(r), useless);
        return false;
    }
    if (!r->wanted) {
        const char *name = obstacle_resource_name(r);
        g_autofree char *remedy =
            r->is_instance
                ? g_strdup_printf("clusport group online %s",
                                  shell_escaped_name(obstacle_element_name(r->in->xml)))
                : g_strdup_printf("clusport resource online %s", shell_escaped_name(name));
        /* The start of an unmanaged resource is refused. */
        reason_add(s->reasons,
                   (struct risk_reason){.kind = "fencing", .remedy = r->managed ? remedy : NULL},
                   "the fence device %s is disabled", name);
        return false;
    }
    g_autoptr(GArray) obstacles = obstacle_list_own(s->view->state, s->view->cib, device, executor);
    bool is_usable = true;
    for (guint i = 0; i < obstacles->len; i++) {
        const struct obstacle *o = &g_array_index(obstacles, struct obstacle, i);
        if (o->kind == OBSTACLE_PAUSED || o->kind == OBSTACLE_MAINTENANCE ||
            o->kind == OBSTACLE_HEALTH)
            continue;
        reason_add_obstacle(s->reasons, s->view, r, executor, o);
        is_usable = false;
    }
    return is_usable && (!is_unlisted(s, r, executor) || does_fencer_agree(s, r, executor));
}

static bool can_execute(const struct device_search *s, const struct cib_node *n)
{
    return n->kind == CIB_NODE_MEMBER && n->online && n != s->lost && n != s->target;
}

static bool has_other_member(const struct device_search *s)
{
    const struct cluster_state *state = s->view->state;
    for (const struct cib_node *n = state->nodes; n < state->nodes + state->node_count; n++)
        if (can_execute(s, n))
            return true;
    return false;
}

static bool has_executor(const struct device_search *s, const struct obstacle_need *device)
{
    const struct cluster_state *state = s->view->state;
    for (const struct cib_node *n = state->nodes; n < state->nodes + state->node_count; n++)
        if (can_execute(s, n) && can_use_device(s, device, n))
            return true;
    return false;
}

/* With SBD a lost node resets itself. A device of the agent fence_watchdog limits that to its
 * hosts. */
static bool has_implicit_watchdog(const struct device_search *s)
{
    const struct cluster_state *state = s->view->state;
    if (has_device_with(s, FENCE_WATCHDOG, "watchdog"))
        return false;
    if (!state->has_watchdog_fencing && !has_device_with(s, FENCE_SBD_DISK, NULL) &&
        cib_true(obstacle_cluster_option(state, "have-watchdog"), false))
        reason_add(s->reasons, (struct risk_reason){.kind = "fencing"},
                   "SBD runs, but its watchdog fences only with stonith-watchdog-timeout");
    return state->has_watchdog_fencing;
}

/* An id of NULL accepts any device. */
static bool has_working_device(const struct device_search *s, const char *id)
{
    for (guint i = 0; i < s->devices->len; i++) {
        const struct obstacle_need *device = &g_array_index(s->devices, struct obstacle_need, i);
        if ((!id || cib_has(device->resource.xml, "id", id)) && has_executor(s, device))
            return true;
    }
    return (!id || strcmp(id, "watchdog") == 0) && has_implicit_watchdog(s);
}

/* ---- the topology ---- */

static bool matches_target(const xmlNode *level, const struct cib_node *n)
{
    const char *pattern = cib_attribute(level, "target-pattern"),
               *value = cib_node_attribute(n, cib_attribute(level, "target-attribute"));
    regex_t compiled;
    if (!pattern || regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0)
        return value && cib_has(level, "target-value", value);
    const bool is_match = regexec(&compiled, n->name, 0, NULL, 0) == 0;
    regfree(&compiled);
    return is_match;
}

static bool is_level_complete(const struct device_search *s, const xmlNode *level)
{
    const char *list = cib_attribute(level, "devices");
    g_auto(GStrv) ids = g_strsplit(list ? list : "", ",", 0);
    bool is_complete = true;
    for (char **id = ids; *id; id++) {
        if (has_working_device(s, *id))
            continue;
        reason_add(s->reasons, (struct risk_reason){.kind = "fencing"},
                   "fencing level %d of %s needs %s, which cannot fence it",
                   (int)cib_number(cib_attribute(level, "index"), 0), s->target->name, *id);
        is_complete = false;
    }
    return is_complete;
}

/* A node that has levels is fenced only by them. Those that name it replace those that match it. */
static bool has_way_to_fence(const struct device_search *s)
{
    const xmlNode *topology =
        cib_first(cib_first(s->view->cib, "configuration"), "fencing-topology");
    bool has_levels = false;
    for (int pass = 0; pass < 2 && !has_levels; pass++) {
        CIB_FOREACH (level, topology, "fencing-level") {
            if (pass == 0 ? !cib_has(level, "target", s->target->name)
                          : !matches_target(level, s->target))
                continue;
            if (is_level_complete(s, level))
                return true;
            has_levels = true;
        }
    }
    return !has_levels && has_working_device(s, NULL);
}

bool devices_can_fence(const struct risk_view *view, const struct cib_node *target,
                       const struct cib_node *lost, json_t *reasons, json_t *doubts)
{
    g_autoptr(GArray) devices = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    json_auto_t *details = json_must(json_array());
    struct device_search s = {view, target, lost, devices, details, NULL};
    collect_devices(&s, cib_first(cib_first(view->cib, "configuration"), "resources"));
    /* SBD distrusts the quorum of two_node, whatever other devices there are. */
    if (view->is_two_node && target->kind == CIB_NODE_MEMBER && view->state->has_watchdog_fencing &&
        !has_device_with(&s, FENCE_SBD_DISK, NULL)) {
        reason_add(reasons, (struct risk_reason){.kind = "fencing"},
                   "SBD without a disk resets the last of two nodes too; add a quorum device or a "
                   "shared disk");
        return false;
    }
    if (has_way_to_fence(&s))
        return true;
    json_auto_t *assumed = json_must(json_array());
    json_array_clear(details);
    s.doubts = assumed;
    if (has_way_to_fence(&s)) {
        if (json_array_extend(doubts, assumed) < 0)
            abort();
        return true;
    }
    reason_add(reasons, (struct risk_reason){.kind = "fencing"},
               !has_other_member(&s)          ? "no other node is left to fence %s"
               : json_array_size(details) > 0 ? "no working fence device is left for %s"
                                              : "no fence device is configured for %s",
               target->name);
    for (size_t i = 0; i < json_array_size(details); i++)
        json_set_text(json_array_get(details, i), "kind", "fencing");
    if (json_array_extend(reasons, details) < 0)
        abort();
    return false;
}

static json_t *describe_unlisted_device(const struct device_search *s, const struct cib_resource *r)
{
    const char *check = read_device_parameter(s, r, &s->view->state->nodes[0], "pcmk_host_check");
    xmlBuffer *text = xmlBufferCreate();
    if (!text)
        abort();
    xmlNodeDump(text, s->view->cib->doc, (xmlNode *)r->xml, 0, 0);
    if (r->template_)
        xmlNodeDump(text, s->view->cib->doc, (xmlNode *)r->template_, 0, 0);
    json_t *device = json_must(json_pack("{s:s, s:b}", "xml", (const char *)xmlBufferContent(text),
                                         "may_list", g_strcmp0(check, "status") != 0));
    xmlBufferFree(text);
    return device;
}

json_t *devices_find_unlisted(const struct cluster_state *state, const xmlNode *cib)
{
    json_t *found = json_must(json_object());
    if (!state->fencing || state->node_count == 0)
        return found;
    g_autoptr(GArray) devices = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    struct device_search s = {.view = &(struct risk_view){.state = state, .cib = cib},
                              .devices = devices};
    collect_devices(&s, cib_first(cib_first(cib, "configuration"), "resources"));
    NEEDS_FOREACH (device, devices) {
        const struct cib_resource *r = &device->resource;
        if (r->wanted && is_unlisted(&s, r, &state->nodes[0]))
            json_set_value(found, r->id, describe_unlisted_device(&s, r));
    }
    return found;
}

/* ---- a fence race ---- */

/* Returns how long the other node waits before it switches the target off. Returns -1 if it never
 * does, or if the time is random or set for each node. */
static int64_t find_fixed_delay_ms(const struct device_search *s, const struct cib_node *executor)
{
    int64_t longest = -1;
    for (guint i = 0; i < s->devices->len; i++) {
        const struct obstacle_need *device = &g_array_index(s->devices, struct obstacle_need, i);
        const struct cib_resource *r = &device->resource;
        const enum fence_method method = find_fence_agent(r)->fence_method;
        if ((method != FENCE_POWER && method != FENCE_SBD_DISK) ||
            !can_use_device(s, device, executor))
            continue;
        const char *base = read_device_parameter(s, r, executor, "pcmk_delay_base");
        if ((base && strchr(base, ':')) ||
            cib_duration_ms(read_device_parameter(s, r, executor, "pcmk_delay_max")) > 0)
            return -1;
        const int64_t base_ms = cib_duration_ms(base),
                      own_ms = cib_duration_ms(read_device_parameter(s, r, executor, "delay"));
        longest = MAX(longest, MIN(base_ms, INT32_MAX) + MIN(own_ms, INT32_MAX));
    }
    return longest;
}

/* The delay protects the node whose resources have the higher priority, so it needs a resource that
 * has one. */
static bool has_priority_delay(const struct risk_view *view)
{
    const struct cluster_state *s = view->state;
    if (cib_duration_ms(obstacle_cluster_option(s, "priority-fencing-delay")) <= 0)
        return false;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->owner && cib_number(obstacle_read_meta(s, view->cib, r, "priority"), 0) != 0)
            return true;
    return false;
}

bool devices_can_race(const struct risk_view *view)
{
    const struct cluster_state *state = view->state;
    size_t members = 0;
    while (members < state->node_count && state->nodes[members].kind == CIB_NODE_MEMBER)
        members++;
    const bool act_alone =
        view->is_two_node ||
        g_strcmp0(obstacle_cluster_option(state, "no-quorum-policy"), "ignore") == 0;
    if (members != 2 || !act_alone || has_priority_delay(view))
        return false;
    g_autoptr(GArray) devices = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    json_auto_t *ignored = json_must(json_array());
    struct device_search s = {view, &state->nodes[0], NULL, devices, ignored, ignored};
    collect_devices(&s, cib_first(cib_first(view->cib, "configuration"), "resources"));
    const int64_t first_ms = find_fixed_delay_ms(&s, &state->nodes[1]);
    s.target = &state->nodes[1];
    return first_ms >= 0 && first_ms == find_fixed_delay_ms(&s, &state->nodes[0]);
}
