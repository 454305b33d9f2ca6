/* SPDX-License-Identifier: MIT */
#include "pacemaker/obstacle.h"

#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/buffer.h"
#include "base/text.h"
#include "pacemaker/cib_xml.h"

/* After the exit codes 2 to 5 Pacemaker does not try that node again. After 6 it tries no node. */
enum { OCF_INVALID_PARAMETER = 2, OCF_NOT_INSTALLED = 5, OCF_NOT_CONFIGURED = 6 };

struct obstacle_search {
    const struct cluster_state *state;
    const xmlNode *cib, *configuration;
    const struct cib_resource *r;
    const struct cib_node *node;
    const struct cib_node *only; /* the only node where it can run; NULL if it can run on any */
};

static bool are_same_text(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

const char *obstacle_exit_text(int result)
{
    static const char *const texts[] = {
        [1] = "error",         [2] = "wrong parameters", [3] = "the agent cannot do this",
        [4] = "no permission", [5] = "not installed",    [6] = "not configured",
        [7] = "not running",   [8] = "promoted",         [9] = "failed while promoted"};
    return result > 0 && result < (int)ARRAY_SIZE(texts) ? texts[result] : "error";
}

/* ---- options ---- */

static const char *find_current_option(const xmlNode *owner, const char *set, const char *name)
{
    static const struct cib_table no_ids;
    return cib_option(owner, set, name, &no_ids, &(struct cib_subject){.now = time(NULL)});
}

static const char *cluster_option(const struct obstacle_search *s, const char *name)
{
    return find_current_option(cib_first(s->configuration, "crm_config"), "cluster_property_set",
                               name);
}

/* Transient attributes, which last until the node restarts, override permanent ones. */
static const char *current_node_attribute(const struct cib_node *n, const char *name)
{
    const char *value = find_current_option(cib_first(n->state, "transient_attributes"),
                                            "instance_attributes", name);
    return value ? value : find_current_option(n->xml, "instance_attributes", name);
}

/* ---- what a constraint is about ---- */

/* Returns whether the resource or one of its parents has this id. */
static bool is_part_of(const struct cib_resource *r, const char *id)
{
    bool found = are_same_text(r->id, id) || are_same_text(r->group, id);
    for (const xmlNode *n = r->xml; n && !cib_is(n, "resources") && !found; n = n->parent)
        found = cib_has(n, "id", id);
    return found;
}

/* A name in a constraint can also be that of a tag. */
static bool means_resource(const struct obstacle_search *s, const struct cib_resource *r,
                           const char *name)
{
    if (!name || is_part_of(r, name))
        return name;
    CIB_FOREACH (tag, cib_first(s->configuration, "tags"), "tag") {
        if (!cib_has(tag, "id", name))
            continue;
        CIB_FOREACH (reference, tag, "obj_ref") {
            if (is_part_of(r, cib_attribute(reference, "id")))
                return true;
        }
    }
    return false;
}

static bool matches_pattern(const struct cib_resource *r, const char *pattern)
{
    regex_t compiled;
    if (!pattern || regcomp(&compiled, pattern + (*pattern == '!'), REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    const bool found = regexec(&compiled, r->id, 0, NULL, 0) == 0;
    regfree(&compiled);
    return found != (*pattern == '!');
}

static bool is_in_set(const struct obstacle_search *s, const struct cib_resource *r,
                      const xmlNode *set)
{
    bool found = false;
    CIB_FOREACH (reference, set, "resource_ref") {
        found = found || means_resource(s, r, cib_attribute(reference, "id"));
    }
    return found;
}

static bool is_constrained(const struct obstacle_search *s, const xmlNode *constraint)
{
    bool found = means_resource(s, s->r, cib_attribute(constraint, "rsc")) ||
                 matches_pattern(s->r, cib_attribute(constraint, "rsc-pattern"));
    CIB_FOREACH (set, constraint, "resource_set") {
        found = found || is_in_set(s, s->r, set);
    }
    return found;
}

static bool is_for_promotion(const char *role)
{
    return are_same_text(role, "Master") || are_same_text(role, "Promoted");
}

/* ---- the node ---- */

static bool is_active_on(const struct cib_resource *r, const struct cib_node *n)
{
    bool found = false;
    for (size_t i = 0; i < r->node_count; i++)
        found = found || r->nodes[i] == n;
    return found;
}

static struct obstacle find_trouble_of_node(const struct obstacle_search *s)
{
    const struct cib_node *n = s->node;
    if (!n->online) /* a node that is joining or unclean is not online */
        return (struct obstacle){.kind = OBSTACLE_DOWN};
    if (n->stopping)
        return (struct obstacle){.kind = OBSTACLE_STOPPING};
    if (n->standby || (n->closed && !is_active_on(s->r, n)))
        return (struct obstacle){.kind = OBSTACLE_PAUSED};
    if (n->maintenance)
        return (struct obstacle){.kind = OBSTACLE_MAINTENANCE};
    return (struct obstacle){0};
}

/* Only these two strategies are understood. With the others the scores of the attributes decide. */
static struct obstacle find_bad_health(const struct obstacle_search *s)
{
    const char *strategy = cluster_option(s, "node-health-strategy");
    const bool is_strict = are_same_text(strategy, "only-green");
    const xmlNode *const from[] = {cib_first(s->node->state, "transient_attributes"), s->node->xml};
    for (size_t i = 0;
         i < ARRAY_SIZE(from) && (is_strict || are_same_text(strategy, "migrate-on-red")); i++) {
        CIB_FOREACH (set, from[i], "instance_attributes") {
            CIB_FOREACH (pair, set, "nvpair") {
                const char *name = cib_attribute(pair, "name"),
                           *value = cib_attribute(pair, "value");
                if (name && strncmp(name, "#health", 7) == 0 &&
                    (are_same_text(value, "red") || (is_strict && are_same_text(value, "yellow"))))
                    return (struct obstacle){.kind = OBSTACLE_HEALTH, .subject = name};
            }
        }
    }
    return (struct obstacle){0};
}

/* ---- constraints on nodes ---- */

static int compare_values(const char *a, const char *b, const char *type)
{
    if (!type || strcmp(type, "string") == 0)
        return strcmp(a, b);
    const double x = strtod(a, NULL), y = strtod(b, NULL);
    return x < y ? -1 : x > y;
}

/* Returns whether an <expression> about an attribute holds for the node. */
static bool holds_for_node(const xmlNode *expression, const void *node)
{
    const struct cib_node *n = node;
    const char *name = cib_attribute(expression, "attribute"),
               *how = cib_attribute(expression, "operation"),
               *wanted = cib_attribute(expression, "value"),
               *type = cib_attribute(expression, "type");
    const char *value = are_same_text(name, "#uname") ? n->name
                        : are_same_text(name, "#id")  ? n->id
                        : name                        ? current_node_attribute(n, name)
                                                      : NULL;
    if (are_same_text(how, "defined") || are_same_text(how, "not_defined"))
        return (value != NULL) == are_same_text(how, "defined");
    if (!how || !wanted || !value)
        return are_same_text(how, "ne") && wanted;
    /* Less and greater compare numbers, unless the type says otherwise. */
    const bool is_order = strcmp(how, "eq") != 0 && strcmp(how, "ne") != 0;
    const int difference = compare_values(value, wanted, is_order && !type ? "number" : type);
    return strcmp(how, "eq") == 0    ? difference == 0
           : strcmp(how, "ne") == 0  ? difference != 0
           : strcmp(how, "lt") == 0  ? difference < 0
           : strcmp(how, "lte") == 0 ? difference <= 0
           : strcmp(how, "gt") == 0  ? difference > 0
                                     : difference >= 0;
}

/* Returns whether the constraint applies to the node, and its score there. */
static bool read_location(const struct obstacle_search *s, const xmlNode *constraint,
                          int64_t *ret_score)
{
    const struct cib_subject about = {
        .now = time(NULL), .node = s->node, .node_holds = holds_for_node};
    const char *node = cib_attribute(constraint, "node");
    if (node) {
        *ret_score = cib_number(cib_attribute(constraint, "score"), 0);
        return strcmp(node, s->node->name) == 0;
    }
    *ret_score = 0;
    bool found = false;
    CIB_FOREACH (rule, constraint, "rule") {
        const char *from = cib_attribute(rule, "score-attribute"),
                   *score =
                       from ? current_node_attribute(s->node, from) : cib_attribute(rule, "score");
        if (cib_has_promoted_role(rule) || !cib_rule_holds(rule, &about))
            continue;
        *ret_score += cib_number(score, 0);
        found = true;
    }
    return found;
}

/* Pacemaker adds the scores, and a sum below 0 excludes the node. Constraints that ClusPort removes before the resource
 * starts, or when a move has ended, do not count. */
static struct obstacle find_ban(const struct obstacle_search *s)
{
    const bool is_open = cib_true(cluster_option(s, "symmetric-cluster"), true);
    const xmlNode *worst = NULL;
    int64_t sum = 0, lowest = 0;
    bool is_chosen = is_open, is_banned = false;
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), "rsc_location") {
        int64_t score;
        if (cib_id_has_prefix(c, CIB_NEW) || cib_id_has_prefix(c, CIB_MOVE) ||
            cib_has_promoted_role(c) || !is_constrained(s, c) || !read_location(s, c, &score))
            continue;
        is_chosen = is_chosen || score >= 0;
        is_banned = is_banned || score <= -CIB_INFINITY;
        sum += score;
        worst = score < lowest ? c : worst;
        lowest = score < lowest ? score : lowest;
    }
    if (is_banned || sum < 0)
        return (struct obstacle){.kind = cib_id_has_prefix(worst, CIB_NOT_OWNER)
                                             ? OBSTACLE_NO_OWNER
                                             : OBSTACLE_CONSTRAINT,
                                 .subject = cib_attribute(worst, "id"),
                                 .resource = cib_attribute(worst, "rsc")};
    return (struct obstacle){.kind = is_chosen ? OBSTACLE_NONE : OBSTACLE_NOT_CHOSEN};
}

/* ---- failures ---- */

/* Pacemaker counts failures for each resource, node and operation: "fail-count-web#start_0". */
static int64_t count_failures(const struct obstacle_search *s)
{
    const size_t size = strlen(s->r->id);
    int64_t count = 0;
    CIB_FOREACH (set, cib_first(s->node->state, "transient_attributes"), NULL) {
        CIB_FOREACH (n, set, NULL) {
            const char *name = cib_attribute(n, "name");
            if (name && strncmp(name, "fail-count-", 11) == 0 &&
                strncmp(name + 11, s->r->id, size) == 0 &&
                (name[11 + size] == '#' || name[11 + size] == '\0'))
                count += cib_number(cib_attribute(n, "value"), 0);
        }
    }
    return count;
}

static struct obstacle find_hard_error_in(const struct obstacle_search *s,
                                          const xmlNode *node_state, int64_t first, int64_t last)
{
    CIB_FOREACH (h, cib_first(cib_first(node_state, "lrm"), "lrm_resources"), "lrm_resource") {
        const char *id = cib_attribute(h, "id");
        const size_t size = strlen(s->r->id);
        if (!id || strncmp(id, s->r->id, size) != 0 || (id[size] && id[size] != ':'))
            continue;
        CIB_FOREACH (op, h, "lrm_rsc_op") {
            const int64_t result = cib_number(cib_attribute(op, "rc-code"), 0);
            const char *reason = cib_attribute(op, "exit-reason");
            if (result < first || result > last)
                continue;
            return (struct obstacle){.kind = OBSTACLE_AGENT,
                                     .subject = reason && *reason ? reason
                                                                  : obstacle_exit_text((int)result),
                                     .resource = s->r->id};
        }
    }
    return (struct obstacle){0};
}

static struct obstacle find_failures(const struct obstacle_search *s)
{
    struct obstacle o =
        find_hard_error_in(s, s->node->state, OCF_INVALID_PARAMETER, OCF_NOT_INSTALLED);
    CIB_FOREACH (state, cib_first(s->cib, "status"), "node_state") {
        if (!o.kind)
            o = find_hard_error_in(s, state, OCF_NOT_CONFIGURED, OCF_NOT_CONFIGURED);
    }
    if (!o.kind && s->r->is_critical && count_failures(s) >= s->r->max_failures)
        o = (struct obstacle){
            .kind = OBSTACLE_FAILURES, .subject = s->r->name, .resource = s->r->id};
    return o;
}

/* ---- other resources ---- */

/* Returns whether the name is a part of the resource's own group. Ties within a group do not limit where it can run. */
static bool is_own_part(const struct obstacle_search *s, const char *name)
{
    bool found = is_part_of(s->r, name);
    for (size_t i = 0; i < s->state->resource_count && !found; i++)
        found =
            s->state->resources[i].in == s->r->in && are_same_text(s->state->resources[i].id, name);
    return found;
}

/* Returns an active resource of another group that the name means, on this node or, without `is_here`, elsewhere; or NULL. */
static const struct cib_resource *find_active(const struct obstacle_search *s, const char *name,
                                              bool is_here)
{
    for (size_t i = 0; name && i < s->state->resource_count; i++) {
        const struct cib_resource *other = &s->state->resources[i];
        if (other->role != CIB_STOPPED && is_active_on(other, s->node) == is_here &&
            other->in != s->r->in && means_resource(s, other, name))
            return other;
    }
    return NULL;
}

static struct obstacle find_company(const struct obstacle_search *s)
{
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), "rsc_colocation") {
        const char *with = cib_attribute(c, "with-rsc"), *own = cib_attribute(c, "rsc"),
                   *text = cib_attribute(c, "score");
        const int64_t score = cib_number(text, text ? 0 : CIB_INFINITY);
        const bool is_first = means_resource(s, s->r, own);
        const char *other = is_first ? with : own;
        if (!own || !with || is_own_part(s, other) ||
            is_for_promotion(cib_attribute(c, "rsc-role")) ||
            is_for_promotion(cib_attribute(c, "with-rsc-role")) ||
            (!is_first && !means_resource(s, s->r, with)))
            continue;
        if (score <= -CIB_INFINITY && find_active(s, other, true))
            return (struct obstacle){.kind = OBSTACLE_APART, .subject = other};
        if (score >= CIB_INFINITY && is_first && !find_active(s, other, true))
            return (struct obstacle){.kind = OBSTACLE_AWAY, .subject = other};
    }
    return (struct obstacle){0};
}

static int64_t read_use(const struct cib_resource *r, const char *name)
{
    const char *value = find_current_option(r->xml, "utilization", name);
    return cib_number(value ? value : find_current_option(r->template_, "utilization", name), 0);
}

static struct obstacle find_lack_of_room(const struct obstacle_search *s)
{
    const char *strategy = cluster_option(s, "placement-strategy");
    if (!strategy || strcmp(strategy, "default") == 0)
        return (struct obstacle){0};
    CIB_FOREACH (set, s->r->xml, "utilization") {
        CIB_FOREACH (pair, set, "nvpair") {
            const char *name = cib_attribute(pair, "name");
            int64_t left =
                cib_number(name ? find_current_option(s->node->xml, "utilization", name) : NULL, 0);
            for (size_t i = 0; name && i < s->state->resource_count; i++) {
                const struct cib_resource *other = &s->state->resources[i];
                if (other != s->r && is_active_on(other, s->node))
                    left -= read_use(other, name);
            }
            if (name && cib_number(cib_attribute(pair, "value"), 0) > left)
                return (struct obstacle){.kind = OBSTACLE_CAPACITY, .subject = name};
        }
    }
    return (struct obstacle){0};
}

struct obstacle obstacle_on_node(const struct cluster_state *state, const xmlNode *cib,
                                 const struct cib_resource *r, const struct cib_node *n)
{
    static struct obstacle (*const searches[])(const struct obstacle_search *s) = {
        find_trouble_of_node, find_ban,     find_failures,
        find_bad_health,      find_company, find_lack_of_room};
    const struct obstacle_search s = {.state = state,
                                      .cib = cib,
                                      .configuration = cib_first(cib, "configuration"),
                                      .r = r,
                                      .node = n};
    struct obstacle o = {0};
    for (size_t i = 0; i < ARRAY_SIZE(searches) && !o.kind; i++)
        o = searches[i](&s);
    return o;
}

/* ---- in words ---- */

struct node_obstacle {
    const struct cib_node *node;
    struct obstacle obstacle;
};

/* Appends "a", "a and b" or "a, b and c", with each text only once. */
static void append_list(struct buffer *out, const char *const *texts, size_t count)
{
    const char **unique = calloc(count, sizeof(*unique));
    size_t size = 0;
    for (size_t i = 0; unique && i < count; i++) {
        size_t same = 0;
        while (same < size && !are_same_text(unique[same], texts[i]))
            same++;
        if (same == size && texts[i])
            unique[size++] = texts[i];
    }
    for (size_t i = 0; i < size; i++)
        buffer_printf(out, "%s%s", i == 0 ? "" : i + 1 == size ? " and " : ", ", unique[i]);
    free(unique);
}

/* In these sentences %n is the nodes, %i the nodes with "is" or "are", and %s the subjects. */
static const char *const sentences[] = {
    [OBSTACLE_DOWN] = "%i down",
    [OBSTACLE_STOPPING] = "%i shutting down",
    [OBSTACLE_PAUSED] = "%i paused",
    [OBSTACLE_MAINTENANCE] = "%i in maintenance",
    [OBSTACLE_HEALTH] = "%i in bad health (%s)",
    [OBSTACLE_CONSTRAINT] = "banned from %n by %s",
    [OBSTACLE_NO_OWNER] = "%i not among the possible owners",
    [OBSTACLE_NOT_CHOSEN] = "no constraint allows %n, which symmetric-cluster=false requires",
    [OBSTACLE_FAILURES] = "failed too often on %n",
    [OBSTACLE_AGENT] = "cannot run on %n: %s",
    [OBSTACLE_APART] = "must not run with %s, which is on %n",
    [OBSTACLE_AWAY] = "must run with %s, which is not on %n",
    [OBSTACLE_CAPACITY] = "too little %s on %n",
};

/* Appends the sentence for one kind of obstacle, for all nodes that have it. */
static void append_kind(struct buffer *out, const struct node_obstacle *all, size_t count,
                        enum obstacle_kind kind)
{
    _cleanup_free_ const char **nodes = calloc(count + 1, sizeof(*nodes));
    _cleanup_free_ const char **subjects = calloc(count + 1, sizeof(*subjects));
    size_t found = 0;
    for (size_t i = 0; nodes && subjects && i < count; i++) {
        if (all[i].obstacle.kind != kind)
            continue;
        nodes[found] = all[i].node->name;
        subjects[found++] = all[i].obstacle.subject;
    }
    if (found > 0 && out->size > 0)
        buffer_append(out, "; ", 2);
    for (const char *at = found > 0 ? sentences[kind] : ""; *at; at++) {
        if (*at != '%') {
            buffer_append(out, at, 1);
            continue;
        }
        at++;
        append_list(out, *at == 's' ? subjects : nodes, found);
        if (*at == 'i')
            buffer_printf(out, found > 1 ? " are" : " is");
    }
}

/* ---- what concerns the whole cluster, or other resources ---- */

static char *explain_ticket(const struct obstacle_search *s)
{
    const xmlNode *tickets = cib_first(cib_first(s->cib, "status"), "tickets");
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), "rsc_ticket") {
        const char *ticket = cib_attribute(c, "ticket");
        const xmlNode *state = cib_first(tickets, "ticket_state");
        if (!ticket || is_for_promotion(cib_attribute(c, "rsc-role")) || !is_constrained(s, c))
            continue;
        while (state && !cib_has(state, "id", ticket))
            state = cib_next(state, "ticket_state");
        if (!cib_true(cib_attribute(state, "granted"), false))
            return text_format("needs the ticket '%s', which is not granted to this cluster",
                               ticket);
        if (cib_true(cib_attribute(state, "standby"), false))
            return text_format("needs the ticket '%s', which is in standby", ticket);
    }
    return NULL;
}

const struct cib_node *obstacle_unfenced_node(const struct cluster_state *state)
{
    for (size_t i = 0; state->fencing && i < state->node_count; i++)
        if (state->nodes[i].unclean && !state->nodes[i].internal)
            return &state->nodes[i];
    return NULL;
}

static char *explain_fencing(const struct obstacle_search *s)
{
    const struct cib_node *lost = obstacle_unfenced_node(s->state);
    const bool is_device = strncmp(s->r->type, "stonith:", 8) == 0;
    return lost && !is_device ? text_format("waits until %s is fenced", lost->name) : NULL;
}

static bool is_active_anywhere(const struct obstacle_search *s, const char *name)
{
    bool found = false;
    for (size_t i = 0; i < s->state->resource_count && !found; i++)
        found = s->state->resources[i].role != CIB_STOPPED &&
                means_resource(s, &s->state->resources[i], name);
    return found;
}

static bool is_mandatory(const xmlNode *constraint)
{
    const char *kind = cib_attribute(constraint, "kind"),
               *score = cib_attribute(constraint, "score");
    return kind ? strcmp(kind, "Mandatory") == 0 : !score || cib_number(score, 0) > 0;
}

/* Names another resource that must run first, or on the same node, and does not. */
static char *explain_other(const struct obstacle_search *s)
{
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), NULL) {
        const bool is_order = cib_is(c, "rsc_order"), is_colocation = cib_is(c, "rsc_colocation");
        const char *own = cib_attribute(c, is_order ? "then" : "rsc"),
                   *other = cib_attribute(c, is_order ? "first" : "with-rsc"),
                   *action = cib_attribute(c, "first-action"), *score = cib_attribute(c, "score");
        if (!own || !other || is_own_part(s, other) || !means_resource(s, s->r, own) ||
            is_for_promotion(cib_attribute(c, "rsc-role")))
            continue;
        if (is_order && is_mandatory(c) && (!action || strcmp(action, "start") == 0) &&
            !is_active_anywhere(s, other))
            return text_format("waits until '%s' is online", other);
        if (is_colocation && cib_number(score, score ? 0 : CIB_INFINITY) >= CIB_INFINITY &&
            !is_active_anywhere(s, other))
            return text_format("must run with '%s', which does not run", other);
    }
    return NULL;
}

static char *explain_cluster_obstacle(const struct obstacle_search *s)
{
    const char *policy = cluster_option(s, "no-quorum-policy");
    if (cib_true(cluster_option(s, "stop-all-resources"), false))
        return strdup("the cluster's property stop-all-resources is set");
    if (!s->state->has_quorum && !are_same_text(policy, "ignore"))
        return strdup("the cluster has no quorum");
    if (s->state->fencing && !s->state->has_fence_device)
        return strdup("Pacemaker starts nothing, because no fencing device is configured; to try "
                      "it without: 'crm_attribute --name stonith-enabled --update false'");
    return NULL;
}

/* Lists the obstacles on all nodes. Returns NULL if one node has none. */
static char *explain_each_node(const struct obstacle_search *s)
{
    const struct cluster_state *state = s->state;
    _cleanup_free_ struct node_obstacle *all = calloc(state->node_count + 1, sizeof(*all));
    _cleanup_(buffer_fini) struct buffer out = {0};
    size_t count = 0;
    for (size_t i = 0; all && i < state->node_count; i++) {
        const struct cib_node *n = &state->nodes[i];
        if (n->internal || (s->only && n != s->only))
            continue;
        all[count].node = n;
        all[count].obstacle = obstacle_on_node(state, s->cib, s->r, n);
        if (!all[count++].obstacle.kind)
            return NULL;
    }
    for (enum obstacle_kind k = OBSTACLE_DOWN; k < ARRAY_SIZE(sentences); k++)
        append_kind(&out, all, count, k);
    if (out.size == 0 || buffer_append(&out, "", 1) < 0)
        return NULL;
    return (char *)buffer_take(&out, &count);
}

static char *explain_absence_of(const struct obstacle_search *s)
{
    static char *(*const explanations[])(const struct obstacle_search *s) = {
        explain_cluster_obstacle, explain_ticket, explain_other, explain_each_node,
        explain_fencing};
    char *text = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(explanations) && !text; i++)
        text = explanations[i](s);
    return text;
}

/* Returns the node of an instance like "web@node1". */
static const struct cib_node *node_of_instance(const struct cluster_state *state, const char *name)
{
    const char *at = strrchr(name, '@');
    for (size_t i = 0; at && i < state->node_count; i++)
        if (strcmp(state->nodes[i].name, at + 1) == 0)
            return &state->nodes[i];
    return NULL;
}

char *obstacle_explain(const struct cluster_state *state, const xmlNode *cib,
                       const struct cib_resource *r)
{
    /* The running part of a group decides where the rest runs. */
    const struct obstacle_search s = {.state = state,
                                      .cib = cib,
                                      .configuration = cib_first(cib, "configuration"),
                                      .r = r,
                                      .only = r->is_instance ? node_of_instance(state, r->name)
                                              : r->in        ? r->in->owner
                                                             : NULL};
    return explain_absence_of(&s);
}

static bool is_stopped_by_role(const xmlNode *n)
{
    bool found = false;
    for (; n && !cib_is(n, "resources") && !found; n = n->parent)
        found = are_same_text(find_current_option(n, "meta_attributes", "target-role"), "Stopped");
    return found;
}

char *obstacle_explain_instance(const struct cluster_state *state, const xmlNode *cib,
                                const struct cib_group *group, const char *id,
                                const struct cib_node *node)
{
    const xmlNode *xml = cib_find_primitive(group->xml, id);
    const char *limit = find_current_option(group->xml, "meta_attributes", "clone-max");
    /* The state has only the active instances. */
    const struct cib_resource r = {.id = id,
                                   .name = id,
                                   .group = group->id,
                                   .in = (struct cib_group *)group,
                                   .type = "",
                                   .is_instance = true,
                                   .is_critical = true,
                                   .max_failures = CIB_INFINITY,
                                   .xml = xml};
    const struct obstacle_search s = {.state = state,
                                      .cib = cib,
                                      .configuration = cib_first(cib, "configuration"),
                                      .r = &r,
                                      .only = node};
    int64_t active = 0;
    if (!xml || is_stopped_by_role(xml))
        return NULL;
    for (size_t i = 0; i < state->resource_count; i++)
        active += state->resources[i].in == group && are_same_text(state->resources[i].id, id) &&
                  state->resources[i].role != CIB_STOPPED;
    if (limit && active >= cib_number(limit, CIB_INFINITY))
        return text_format("clone-max is %s, and that many instances run elsewhere", limit);
    return explain_absence_of(&s);
}

char *obstacle_explain_unmanaged(const struct cluster_state *state, const xmlNode *cib,
                                 const struct cib_resource *r)
{
    const struct obstacle_search s = {
        .state = state, .cib = cib, .configuration = cib_first(cib, "configuration"), .r = r};
    if (cib_true(cluster_option(&s, "maintenance-mode"), false))
        return strdup("the whole cluster is in maintenance mode; 'crm_attribute --name "
                      "maintenance-mode --delete' ends that");
    for (size_t i = 0; i < r->node_count; i++)
        if (r->nodes[i]->maintenance)
            return text_format("%s is in maintenance; 'crm_attribute --node %s --name maintenance "
                               "--delete' ends that",
                               r->nodes[i]->name, r->nodes[i]->name);
    for (const xmlNode *n = r->xml; n && !cib_is(n, "resources"); n = n->parent)
        if (cib_true(find_current_option(n, "meta_attributes", "maintenance"), false))
            return text_format(
                "it is in maintenance; 'clusport resource maintenance %s off' ends that", r->name);
    return text_format("it is unmanaged; 'crm_resource --resource %s --meta --set-parameter "
                       "is-managed --parameter-value true' ends that",
                       r->id);
}
