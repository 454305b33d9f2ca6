/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/reason.h"

#include <string.h>

#include "base/clock.h"
#include "base/quote.h"
#include "base/rfc3339.h"
#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

#define PAUSE_PREFIX "clusapi-paused-"

void reason_append(json_t *reasons, json_t *reason)
{
    for (size_t i = 0; i < json_array_size(reasons); i++)
        if (json_equal(json_array_get(reasons, i), reason))
            return;
    if (json_array_append(reasons, reason) < 0)
        abort();
}

void reason_add(json_t *reasons, struct risk_reason reason, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);
    va_end(args);
    char date[RFC3339_SIZE];
    const bool has_time = reason.time > 0 && reason.time < INT64_MAX / NS_PER_S;
    const char *time = has_time ? rfc3339_format_ms(reason.time * NS_PER_S, date) : NULL;
    json_auto_t *added = json_must(json_pack("{s:s, s:s?, s:s, s:s?, s:s?}", "kind", reason.kind,
                                             "node", reason.node ? reason.node->name : NULL, "text",
                                             text, "time", time, "remedy", reason.remedy));
    if (reason.group && reason.group->xml)
        json_set_text(added, "group", obstacle_element_name(reason.group->xml));
    if (reason.subject)
        json_set_text(added, "subject", reason.subject);
    if (reason.is_hint)
        json_set_value(added, "hint", json_true());
    if (reason.is_caution)
        json_set_value(added, "caution", json_true());
    reason_append(reasons, added);
}

/* ---- what is, and what would be ---- */

static const struct cib_node *find_real_node(const struct risk_view *view, const struct cib_node *n)
{
    const struct cluster_state *s = view->real ? view->real->state : NULL;
    for (size_t i = 0; s && i < s->node_count; i++)
        if (g_str_equal(s->nodes[i].name, n->name))
            return &s->nodes[i];
    return n;
}

bool reason_assumes_attribute(const struct risk_view *view, const struct cib_node *n,
                              const char *name)
{
    return g_strcmp0(cib_node_attribute(n, name),
                     cib_node_attribute(find_real_node(view, n), name)) != 0;
}

static const char *form_of_be(bool is_assumed)
{
    return is_assumed ? "would be" : "is";
}

/* ---- commands ---- */

/* Returns NULL for a replica, and for a node that a cleanup cannot reach. A stopped instance of a
 * clone has no name that `clusport` is sure to know, and a connection has none at all. */
static char *command_to_clean_up(const struct risk_view *view, const struct cib_resource *r,
                                 const struct cib_node *n)
{
    if (!n->online || obstacle_is_replica(view->state, view->cib, r))
        return NULL;
    if (r->is_instance || r->part != CIB_PART_RESOURCE)
        return g_strdup_printf("crm_resource --cleanup --resource %s --node %s",
                               shell_escaped(r->id), shell_escaped(n->name));
    return g_strdup_printf("clusport resource cleanup %s",
                           shell_escaped_name(obstacle_resource_name(r)));
}

/* Returns NULL for a constraint that has to stay. An XML id has no character that is special within
 * quotes. */
static char *command_to_delete(const struct risk_view *view, const char *id)
{
    if (!obstacle_is_leftover(id))
        return NULL;
    if (view->editor == RISK_EDITOR_PCS)
        return g_strdup_printf("pcs constraint delete %s", shell_escaped(id));
    if (view->editor == RISK_EDITOR_CRM)
        return g_strdup_printf("crm configure delete %s", shell_escaped(id));
    g_autofree char *xml = g_strdup_printf("<rsc_location id=\"%s\"/>", id);
    return g_strdup_printf("cibadmin --delete --scope constraints --xml-text %s", shell_word(xml));
}

static const xmlNode *find_location(const struct risk_view *view, const char *id)
{
    CIB_FOREACH (c, cib_first(cib_first(view->cib, "configuration"), "constraints"), NULL) {
        if (cib_has(c, "id", id))
            return c;
    }
    return NULL;
}

/* ---- obstacles ---- */

static void add_replica_caution(json_t *reasons, const struct cib_resource *r,
                                const struct cib_node *n)
{
    reason_add(reasons, (struct risk_reason){.kind = "promotion", .node = n, .is_caution = true},
               "repair %s; " OBSTACLE_REPLICA_CAUTION, r->id);
}

/* Returns the resource or instance if its last failure was on this node, or NULL. */
static const struct cib_resource *find_last_failed_on(const char *id, const struct cib_node *n)
{
    for (size_t i = 0; i < n->in->resource_count; i++) {
        const struct cib_resource *r = &n->in->resources[i];
        if (r->failed_node == n && g_str_equal(r->id, id))
            return r;
    }
    return NULL;
}

static void add_failures(json_t *reasons, const struct risk_view *view,
                         const struct cib_resource *r, const struct cib_node *n,
                         const struct obstacle *o)
{
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        if (g_strcmp0(part->id, o->resource) == 0)
            r = part;
    }
    const char *name = obstacle_resource_name(r);
    g_autofree char *remedy = command_to_clean_up(view, r, n);
    const struct cib_failures f = cib_read_failures(n->state, r->id);
    const struct cib_resource *failed = find_last_failed_on(r->id, n);
    const bool was_stop = failed && g_strcmp0(failed->failed_operation, "stop") == 0;
    const struct risk_reason reason = {
        .kind = "failures",
        .subject = failed ? obstacle_resource_name(failed->whole ? failed->whole : failed) : NULL,
        .node = n,
        .time = f.last_time,
        .remedy = remedy,
        .group = r->in};
    /* An agent's own message may contain a secret, so the service adds it for the subject. */
    if (o->kind == OBSTACLE_AGENT)
        reason_add(reasons, reason, "%s failed with an error that rules out another attempt", name);
    else if (f.count >= CIB_INFINITY)
        reason_add(reasons, reason, "%s failed to %s", name, was_stop ? "stop" : "start");
    else if (f.count <= 2)
        reason_add(reasons, reason, "%s failed %s", name, f.count == 1 ? "once" : "twice");
    else
        reason_add(reasons, reason, "%s failed %d times", name, (int)f.count);
    if (obstacle_is_replica(view->state, view->cib, r))
        add_replica_caution(reasons, r, n);
}

/* Adds what a rule reads, because that is what needs repair. Returns whether some of it is only
 * assumed. */
static bool describe_rule_inputs(const struct risk_view *view, const xmlNode *rule,
                                 const struct cib_node *n, GString *text)
{
    bool has_assumed = false;
    CIB_FOREACH (part, rule, NULL) {
        const char *attribute =
            cib_is(part, "expression") ? cib_attribute(part, "attribute") : NULL;
        const char *end = cib_is(part, "date_expression") ? cib_attribute(part, "end") : NULL;
        const char *value = cib_node_attribute(n, attribute);
        const bool is_assumed = attribute && reason_assumes_attribute(view, n, attribute);
        has_assumed |= is_assumed;
        if (cib_is(part, "rule"))
            has_assumed |= describe_rule_inputs(view, part, n, text);
        else if (attribute && *attribute != '#')
            g_string_append_printf(text, "; %s %s %s", attribute, form_of_be(is_assumed),
                                   value        ? value
                                   : is_assumed ? "unset"
                                                : "not set");
        else if (end && !cib_attribute(part, "start") && !cib_has(rule, "boolean-op", "or"))
            g_string_append_printf(text, "; until %s", end);
    }
    return has_assumed;
}

static void add_ban(json_t *reasons, const struct risk_view *view, const struct cib_resource *r,
                    const struct cib_node *n, const char *id)
{
    const json_t *origin = json_object_get(json_object_get(view->memory, "constraints"), id);
    const xmlNode *ban = find_location(view, id);
    const xmlNode *group = r->xml && cib_is(r->xml->parent, "group") ? r->xml->parent : NULL;
    /* The ban of a group is the same reason for each of its members. */
    const xmlNode *whole = r->in && cib_has(ban, "rsc", r->in->id) ? r->in->xml
                           : cib_has(ban, "rsc", r->id)            ? NULL
                                                                   : group;
    const char *name = whole ? obstacle_element_name(whole) : obstacle_resource_name(r),
               *user = json_text_field(json_object_get(origin, "author"), "user");
    g_autofree char *remedy = command_to_delete(view, id);
    struct risk_reason reason = {.kind = "constraint", .node = n, .remedy = remedy, .group = r->in};
    if (view->real && !find_location(view->real, id)) { /* it stands for a lost remote node */
        reason_add(reasons, reason, "the connection to %s would fail", name);
        return;
    }
    g_autoptr(GString) remarks = g_string_new(NULL);
    const bool is_assumed = describe_rule_inputs(view, ban, n, remarks);
    if (cib_attribute(ban, "rsc-pattern") || cib_first(ban, "resource_set"))
        g_string_append(remarks, "; it may ban other resources too");
    const char *repair = obstacle_advise_safeguard(id);
    if (repair)
        g_string_append_printf(remarks, "; %s", repair);
    if (remarks->len > 0)
        g_string_append_c(g_string_overwrite(remarks, 0, " ("), ')');
    if (cib_first(ban, "rule") && !remedy) {
        reason_add(reasons, reason, "%s %s banned by the rule of %s%s", name,
                   form_of_be(is_assumed), id, remarks->str);
        return;
    }
    reason.time = json_integer_value(json_object_get(origin, "time"));
    if (*user && !remedy)
        reason_add(reasons, reason, "%s was banned%s by %s with the constraint %s", name,
                   remarks->str, user, id);
    else
        reason_add(reasons, reason, "%s was banned%s by %s%s", name, remarks->str,
                   *user ? "" : "the constraint ", *user ? user : id);
}

/* Returns NULL for a node that is down, which the service does not resume. */
static char *command_to_end_pause(const struct cib_node *n)
{
    if (!n->online)
        return NULL;
    if (n->standby &&
        cib_option_xml(cib_first(n->state, "transient_attributes"), PARAMETERS, "standby"))
        return g_strdup_printf("crm_attribute --node %s --name standby --lifetime reboot --delete",
                               shell_escaped(n->name));
    return g_strdup_printf("clusport node resume %s", shell_escaped_name(n->name));
}

/* The command names the resource, because a cleanup of the whole node would include its
 * replicas. */
static void add_standby_by_failure(json_t *reasons, const struct risk_view *view,
                                   const struct cib_node *n)
{
    const xmlNode *resources = cib_first(cib_first(view->cib, "configuration"), "resources");
    g_autofree char *id = g_strndup(n->failed_resource, strcspn(n->failed_resource, ":"));
    const struct cib_resource failed = {
        .id = id, .xml = cib_find_primitive(resources, id), .is_instance = true};
    g_autofree char *remedy = command_to_clean_up(view, &failed, n);
    reason_add(reasons, (struct risk_reason){.kind = "standby", .node = n, .remedy = remedy},
               "the node is in standby, because %s failed", n->failed_resource);
    if (obstacle_is_replica(view->state, view->cib, &failed))
        add_replica_caution(reasons, &failed, n);
}

static void add_pause(json_t *reasons, const struct risk_view *view, const struct cib_node *n)
{
    if (n->on_fail == ON_FAIL_STANDBY && n->failed_resource) {
        add_standby_by_failure(reasons, view, n);
        return;
    }
    g_autofree char *remedy = command_to_end_pause(n);
    reason_add(reasons, (struct risk_reason){.kind = "standby", .node = n, .remedy = remedy},
               "the node is paused%s", n->standby ? " (standby)" : "");
}

static void add_advice(json_t *reasons, struct risk_reason reason, const char *subject,
                       struct obstacle_advice advice)
{
    _cleanup_free_ char *text = advice.text;
    _cleanup_free_ char *command = advice.command;
    reason.remedy = command;
    if (text && advice.is_predicate)
        reason_add(reasons, reason, "%s %s", subject, text);
    else if (text)
        reason_add(reasons, reason, "%s", text);
}

/* A guest is lost with its host, and a remote node with its connection. */
static void add_absence(json_t *reasons, const struct risk_view *view, const struct cib_node *n)
{
    const struct cib_node *real = find_real_node(view, n);
    const bool is_down =
        real != n && real->connecting ? simulated_cib_is_node_down(real) : !real->online;
    if (is_down || real->stopping)
        reason_add(reasons, (struct risk_reason){.kind = "down", .node = n}, "the node is %s",
                   is_down ? "down" : "shutting down");
    else
        reason_add(reasons, (struct risk_reason){.kind = "lost-too", .node = n},
                   "the node would be lost too");
}

static void add_bad_health(json_t *reasons, const struct risk_view *view, const struct cib_node *n,
                           const char *attribute)
{
    const char *is = form_of_be(reason_assumes_attribute(view, n, attribute));
    const char *value = cib_node_attribute(n, attribute);
    reason_add(reasons, (struct risk_reason){.kind = "health", .node = n},
               "the node %s in bad health (%s %s %s)", is, attribute, is,
               value ? value : "negative");
}

/* A limit to certain nodes has no remedy: the others may lack a disk, a cable or a licence. */
void reason_add_obstacle(json_t *reasons, const struct risk_view *view,
                         const struct cib_resource *r, const struct cib_node *n,
                         const struct obstacle *o)
{
    const char *name = obstacle_resource_name(r),
               *role = o->is_promoted ? "the promoted instance of " : "";
    struct risk_reason reason = {.kind = "constraint", .node = n};
    switch (o->kind) {
    case OBSTACLE_NONE:
    case OBSTACLE_KIND_COUNT:
        break;
    case OBSTACLE_DOWN:
    case OBSTACLE_STOPPING:
        add_absence(reasons, view, n);
        break;
    case OBSTACLE_PAUSED:
        add_pause(reasons, view, n);
        break;
    case OBSTACLE_MAINTENANCE:
        reason.kind = "maintenance";
        add_advice(reasons, reason, n->name, obstacle_advise_node(view->state, view->cib, n));
        break;
    case OBSTACLE_HEALTH:
        add_bad_health(reasons, view, n, o->subject);
        break;
    case OBSTACLE_CONSTRAINT:
        reason.group = r->in;
        if (g_str_has_prefix(o->subject, PAUSE_PREFIX))
            add_pause(reasons, view, n);
        else if (o->is_exclusive)
            reason_add(reasons, reason,
                       "%s is limited to other nodes by the exclusive constraint %s",
                       o->resource ? o->resource : name, o->subject);
        else
            add_ban(reasons, view, r, n, o->subject);
        break;
    case OBSTACLE_NO_OWNER:
        reason_add(reasons, reason, "the node is not a possible owner of %s", name);
        break;
    case OBSTACLE_NOT_CHOSEN:
        reason_add(reasons, reason, "no constraint allows %s there (symmetric-cluster=false)",
                   o->resource ? o->resource : name);
        break;
    case OBSTACLE_FAILURES:
    case OBSTACLE_AGENT:
        add_failures(reasons, view, r, n, o);
        break;
    case OBSTACLE_APART:
        reason_add(reasons, reason, "%s must not run with %s%s (constraint %s)", name, role,
                   o->subject, o->colocation);
        break;
    case OBSTACLE_AWAY:
        reason.kind = "dependency";
        reason_add(reasons, reason, "%s must run with %s%s, which would not be there", name, role,
                   o->subject);
        break;
    case OBSTACLE_CAPACITY:
        reason.kind = "capacity";
        reason_add(reasons, reason, "too little %s %s left for %s", o->subject,
                   form_of_be(view->real), name);
        break;
    }
}

void reason_add_unmanaged(json_t *reasons, const struct risk_view *view,
                          const struct cib_resource *r)
{
    struct risk_reason reason = {.kind = r->maintenance ? "maintenance" : "unmanaged"};
    const char *name = obstacle_resource_name(r);
    g_autofree char *remedy = NULL;
    if (view->state->maintenance) {
        reason.kind = "maintenance";
        if (!obstacle_find_absent_host(view->state, NULL))
            reason.remedy = "clusport cluster maintenance off";
        reason_add(reasons, reason, "the cluster is in maintenance mode");
    } else if (r->blocked && r->failed && r->owner) {
        reason.kind = "failures";
        reason.time = r->failed_time;
        remedy = command_to_clean_up(view, r, r->owner);
        reason.remedy = remedy;
        reason_add(reasons, reason, "%s has been blocked since it failed", name);
        if (obstacle_is_replica(view->state, view->cib, r))
            add_replica_caution(reasons, r, r->owner);
    } else if (r->blocked) { /* is-managed would not end this */
        reason_add(reasons, reason, "Pacemaker has blocked %s", name);
    } else {
        if (r->owner && r->owner->maintenance)
            reason.kind = "maintenance";
        add_advice(reasons, reason, name, obstacle_advise_unmanaged(view->state, view->cib, r));
    }
}
