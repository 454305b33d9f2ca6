/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/recovery.h"

#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/internal.h"
#include "pacemaker-adapter/cib/option.h"

/* A more frequent monitor would often find the same crash, and Pacemaker would count and recover it
 * twice. */
#define MIN_INTERVAL_MS 5000
/* Whoever allows fewer restarts asks for a quick failover, and might otherwise never get an
 * immediate recovery. */
#define MIN_GUARDED_RESTARTS 2

typedef bool element_test(const xmlNode *element);

/* Returns whether test() accepts a pair or rule of the sets with this name, whether or not their
 * rules hold. */
static bool sets_have(const struct cib *c, const xmlNode *parent, const char *name,
                      element_test *test)
{
    CIB_FOREACH (set, parent, name) {
        CIB_FOREACH (child, cib_resolve(set, &c->ids), NULL) {
            if (test(cib_resolve(child, &c->ids)))
                return true;
        }
    }
    return false;
}

/* ---- on-fail ---- */

static bool is_other_than_restart(const char *on_fail)
{
    return on_fail && strcmp(on_fail, "restart") != 0;
}

static bool is_other_on_fail_pair(const xmlNode *pair)
{
    return cib_has(pair, "name", "on-fail") && is_other_than_restart(cib_attribute(pair, "value"));
}

static bool has_other_on_fail(const struct cib *c, const xmlNode *op)
{
    return is_other_than_restart(cib_attribute(op, "on-fail")) ||
           sets_have(c, op, "meta_attributes", is_other_on_fail_pair);
}

/* Pacemaker records the reported failure as the operation "asyncmon", which gets the defaults
 * too. */
static bool have_defaults_other_on_fail(const struct cib *c, const struct primitive *p,
                                        int64_t interval_ms)
{
    const xmlNode *defaults = cib_first(c->configuration, "op_defaults");
    struct cib_subject about = {.now = c->now,
                                .class_ = p->class_,
                                .provider = p->provider,
                                .agent = p->agent,
                                .operation = "asyncmon"};
    if (is_other_than_restart(cib_option(defaults, "meta_attributes", "on-fail", &c->ids, &about)))
        return true;
    about.operation = "monitor";
    about.interval_ms = interval_ms;
    return is_other_than_restart(
        cib_option(defaults, "meta_attributes", "on-fail", &c->ids, &about));
}

/* ---- monitors ---- */

static const xmlNode *operations_of(const struct cib *c, const xmlNode *xml)
{
    return cib_resolve(cib_first(xml, "operations"), &c->ids);
}

/* A resource's monitor replaces that of its template if both have the same role. */
static bool is_replaced_monitor(const struct cib *c, const struct primitive *p, const xmlNode *op)
{
    const char *role = cib_attribute(op, "role");
    CIB_FOREACH (own, operations_of(c, p->xml), "op") {
        if (cib_has(own, "name", "monitor") &&
            (role ? cib_has(own, "role", role) : !cib_attribute(own, "role")))
            return true;
    }
    return false;
}

static bool is_own_parameter(const xmlNode *pair)
{
    return !cib_has(pair, "name", "OCF_CHECK_LEVEL");
}

static const char *find_monitor_obstacle(const struct cib *c, const struct primitive *p,
                                         const xmlNode *from)
{
    CIB_FOREACH (op, operations_of(c, from), "op") {
        if (!cib_has(op, "name", "monitor") || (from != p->xml && is_replaced_monitor(c, p, op)))
            continue;
        if (has_other_on_fail(c, op))
            return "its monitor's on-fail is not restart";
        if (sets_have(c, op, "instance_attributes", is_own_parameter))
            return "its monitor has parameters of its own";
    }
    return NULL;
}

/* ---- parameters ---- */

static bool is_rule_element(const xmlNode *n)
{
    return cib_is(n, "rule");
}

static bool is_stored_secret(const xmlNode *pair)
{
    return cib_has(pair, "value", "lrm://");
}

/* The check evaluates rules without a node, so the agent would look for another address or file. */
static const char *find_parameter_obstacle(const struct cib *c, const struct primitive *p)
{
    const xmlNode *const from[] = {p->xml, p->template_, p->group, p->clone};
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        if (sets_have(c, from[i], "instance_attributes", is_rule_element))
            return "its parameters depend on a rule";
        if (sets_have(c, from[i], "instance_attributes", is_stored_secret))
            return "cibsecret keeps one of its parameters";
    }
    return NULL;
}

/* ---- kinds of resources ---- */

static const char *find_kind_obstacle(const struct cib *c, const struct primitive *p,
                                      const struct cib_resource *r)
{
    /* The monitors of databases set promotion scores, and need variables that only Pacemaker's
     * controller provides. */
    if (p->promotable)
        return "it is an instance of a promotable clone";
    if (r->part != CIB_PART_RESOURCE || cib_is(p->clone, "bundle") || cib_meta(c, p, "remote-node"))
        return "it belongs to a bundle, a guest node or a remote node";
    if (p->clone && !p->per_node)
        return "it is an instance of a unique clone";
    if (!text_is(p->class_, "ocf") && !text_is(p->class_, "systemd"))
        return "it is neither an OCF resource nor a systemd unit";
    return NULL;
}

static const struct primitive *find_primitive_of(const struct cib *c, const struct cib_resource *r)
{
    const struct instance *i = cib_get(&c->instances, NULL, r->id);
    return i ? i->of : cib_get(&c->clones, NULL, r->id);
}

const char *cib_recovery_obstacle(const struct cluster_state *s, const struct cib_resource *r,
                                  int64_t interval_ms)
{
    const struct cib *c = s->reader;
    const struct primitive *p = find_primitive_of(c, r);
    if (!p || !p->xml)
        return "it is not configured";
    const char *obstacle = find_kind_obstacle(c, p, r);
    obstacle = obstacle ? obstacle : find_monitor_obstacle(c, p, p->xml);
    obstacle = obstacle ? obstacle : find_monitor_obstacle(c, p, p->template_);
    obstacle = obstacle ? obstacle : find_parameter_obstacle(c, p);
    if (obstacle)
        return obstacle;
    if (have_defaults_other_on_fail(c, p, interval_ms))
        return "on-fail in op_defaults is not restart";
    if (!r->managed)
        return "it is unmanaged or in maintenance mode";
    if (interval_ms == 0)
        return "no recurring monitor runs for it";
    return interval_ms < MIN_INTERVAL_MS ? "its monitor runs more often than every 5 seconds"
                                         : NULL;
}

/* ---- the last restart ---- */

/* Returns whether the resource starts elsewhere when failures ban it from its node. An instance of
 * a clone only stops, unless there are fewer instances than nodes. So does a non-critical member
 * that an anchor holds back. */
static bool moves_when_banned(const struct cluster_state *s, const struct cib_resource *r)
{
    const struct primitive *p = find_primitive_of(s->reader, r);
    if (p && p->clone)
        return p->clone_max >= 0 && (size_t)p->clone_max < s->node_count;
    return r->is_critical || !r->in || !r->in->has_anchor;
}

bool cib_recovery_could_move(const struct cluster_state *s, const struct cib_resource *r)
{
    if (!r->owner || r->max_failures <= MIN_GUARDED_RESTARTS || r->max_failures >= CIB_INFINITY)
        return false;
    if (strcmp(r->type, "ocf:clusport:ip-address") == 0) /* it is no program, and a link can flap */
        return false;
    /* Before Pacemaker 2.1.6, a report often counts twice. */
    const int64_t added = s->reader->features < CIB_FEATURES(3, 17) ? 2 : 1;
    /* Expired failures count until Pacemaker has cleared them, because a new one revives them. */
    return cib_read_failures(r->owner->state, r->id).count + added >= r->max_failures &&
           moves_when_banned(s, r);
}
