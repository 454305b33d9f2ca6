/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <string.h>

#include "base/quote.h"
#include "pacemaker-adapter/cause/finding.h"
#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/migrations.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/obstacle/obstacle.h"

/* Finds failures of resources, and their end by a cleanup or by failure-timeout. The summaries
 * quote no agent, because its message may contain a secret. */

static bool is_instance_of(const struct cib_resource *r, const char *id)
{
    const size_t length = strcspn(r->id, ":");
    return length == strcspn(id, ":") && strncmp(r->id, id, length) == 0;
}

/* Returns the resource with this id, of a clone preferably the instance that has failed on the
 * node; or NULL. */
static const struct cib_resource *find_failed_instance(const struct scope *s, const char *id,
                                                       const struct cib_node *n)
{
    const struct cib_resource *found = NULL;
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (is_instance_of(r, id) && (!found || (r->failed_node == n && found->failed_node != n)))
            found = r;
    }
    return found;
}

static void advise_cleanup(json_t *answer, const struct scope *s, const struct cib_resource *r,
                           const struct cib_node *n)
{
    _cleanup_free_ char *cleanup = cib_cleanup_command(r, obstacle_resource_name(r), n->name);
    if (obstacle_is_replica(r->state, s->cib, r))
        cause_answer_set(answer, "advice",
                         "The failure keeps %s away from %s. Repair it; " OBSTACLE_REPLICA_CAUTION
                         ".",
                         obstacle_resource_name(r), n->name);
    else if (r->failure_timeout_ms == 0)
        cause_answer_set(answer, "advice",
                         "The failure keeps %s away from %s. When its reason is gone, run '%s'.",
                         obstacle_resource_name(r), n->name, cleanup);
}

/* `count` includes this failure. */
static json_t *describe_resource_failure(const struct comparison *c, const struct cib_resource *r,
                                         const struct cib_node *n, int64_t count)
{
    json_t *answer = cause_answer_create(CAUSE_RESOURCE_FAILED, "%s failed on %s",
                                         obstacle_resource_name(r), n->name);
    const char *id =
        disturbances_find_resource_id(c->past->disturbances, (r->whole ? r->whole : r)->name);
    const bool has_hit_node = n->failed_resource && strcmp(n->failed_resource, r->id) == 0;
    if (id)
        json_set_text(answer, "resource", id);
    if (has_hit_node && n->on_fail == ON_FAIL_FENCE) {
        cause_answer_set(answer, "addition", ", so Pacemaker decided to fence %s", n->name);
    } else if (has_hit_node) {
        cause_answer_set(answer, "addition", ", which put %s in standby (on-fail=standby)",
                         n->name);
        advise_cleanup(answer, c->after, r, n);
    } else if (count >= r->max_failures) {
        if (r->max_failures < CIB_INFINITY)
            cause_answer_set(answer, "addition", ", which is its limit of %" PRId64 " %s on %s",
                             r->max_failures, r->max_failures == 1 ? "failure" : "failures",
                             n->name);
        advise_cleanup(answer, c->after, r, n);
    }
    return answer;
}

/* Pacemaker restarts the machine of a guest node whose connection has failed. Returns NULL for
 * other resources. */
static struct finding *add_lost_guest(struct comparison *c, const struct cib_resource *connection)
{
    const struct cib_node *guest = scope_find_node(c->after, connection->id);
    if (!guest || guest->kind != CIB_NODE_GUEST || !finding_add_outage(c, guest->id))
        return NULL;
    struct finding *f = c->findings->pdata[c->findings->len - 1];
    SCOPE_FOREACH_RESOURCE (r, c->after) {
        if (g_strcmp0(cib_plain_meta(r->xml, "remote-node"), guest->name) == 0)
            g_hash_table_add(f->groups, (char *)r->group);
    }
    return f;
}

static void add_failed_operation(struct comparison *c, const struct timeline_operation *o)
{
    const struct cib_node *n = scope_find_node(c->after, o->node);
    const struct cib_resource *r = n ? find_failed_instance(c->after, o->resource, n) : NULL;
    if (!r || !(r->failed || (r->has_response && r->on_fail != ON_FAIL_IGNORE)))
        return;
    struct finding *f = add_lost_guest(c, r);
    /* Pacemaker counts the failure a moment after it has recorded it. */
    const int64_t count = cib_read_failures(n->state, r->id).count + 1;
    f = f ? f : finding_add(c, describe_resource_failure(c, r, n, count));
    if (o->interval_ms > 0)
        cause_answer_add_monitor(
            f->answer, n->name,
            o->unnoticed_ms + timeline_measure_unwatched_ms(c->past->timeline, c->to.position, o));
    scope_add_named(c->after, o->resource, f->groups);
    if (n->failed_resource && n->on_fail == ON_FAIL_STANDBY)
        scope_add_hosted(c->before, n->id, f->groups);
}

static const struct cib_resource *find_running_instance(const struct scope *s, const char *id,
                                                        const struct cib_node *n)
{
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (is_instance_of(r, id) && r->condition == CIB_ONLINE && !r->pending_operation &&
            r->node_count == 1 && r->nodes[0] == n)
            return r;
    }
    return NULL;
}

/* Pacemaker sees no failure if a monitor finds an unmanaged resource stopped. Administrators
 * unmanage a resource to stop it by hand. Returns whether the operation is such a monitor. */
static bool add_unmanaged_stop(struct comparison *c, const struct timeline_operation *o)
{
    const struct cib_node *n = scope_find_node(c->before, o->node);
    const struct cib_resource *r = n ? find_running_instance(c->before, o->resource, n) : NULL;
    if (!r || r->managed || !o->has_found_stopped)
        return false;
    json_t *answer = cause_answer_create(
        CAUSE_RESOURCE_FAILED,
        "a monitor found %s stopped on %s, and Pacemaker does not restart it while it is unmanaged",
        obstacle_resource_name(r), n->name);
    cause_answer_set(
        answer, "advice",
        "When the reason is gone, start %s by hand, or let Pacemaker manage it again.%s",
        obstacle_resource_name(r), r->awaits_promotion ? OBSTACLE_RETURN_CAUTION : "");
    json_set_value(answer, "planned", json_boolean(!r->blocked));
    cause_answer_add_monitor(answer, n->name, o->unnoticed_ms);
    scope_add_named(c->after, o->resource, finding_add(c, answer)->groups);
    return true;
}

/* Pacemaker 3 erases the history of a node that is back in the way that a cleanup does, and the
 * node may look up by then. */
static bool has_ended_with_node(const struct comparison *c,
                                const struct timeline_operation *erasure)
{
    const struct outage *outage = outages_find(c->past->outages, erasure->node);
    if (!outage || outage->began_ms > c->at_ms)
        return false;
    const struct timeline_entry *e;
    for (uint64_t n = c->to.position;
         outage->ended_ms && (e = timeline_get(c->past->timeline, n)) &&
         e->at_ms >= outage->ended_ms;
         n--) {
        TIMELINE_FOREACH_OPERATION (o, e) {
            if (o->kind == TIMELINE_START && strcmp(o->node, erasure->node) == 0 &&
                strcmp(o->resource, erasure->resource) == 0)
                return false;
        }
    }
    return !outage->ended_ms || outage->ended_ms >= c->at_ms ||
           finding_is_in_response(
               c, (struct response){outage->ended_ms, TIMELINE_START, erasure->node});
}

/* Pacemaker counts no failure if a probe finds a resource dead. The scheduler takes the resource
 * for stopped from the erasure on, so the finding belongs there. */
static void add_dead_resource(struct comparison *c, const struct timeline_operation *o)
{
    const struct cib_node *n = scope_find_node(c->before, o->node);
    const struct cib_resource *r = n ? find_running_instance(c->before, o->resource, n) : NULL;
    if (!r || has_ended_with_node(c, o))
        return;
    json_t *answer =
        cause_answer_create(CAUSE_RESOURCE_FAILED, "%s was found stopped on %s after a cleanup",
                            obstacle_resource_name(r), n->name);
    scope_add_named(c->after, o->resource, finding_add(c, answer)->groups);
}

void findings_add_failed_operations(struct comparison *c)
{
    if (c->from.position == c->to.position)
        return;
    TIMELINE_FOREACH_OPERATION (o, timeline_get(c->past->timeline, c->to.position)) {
        if (add_unmanaged_stop(c, o))
            continue;
        if (o->has_failed)
            add_failed_operation(c, o);
        else if (timeline_find_proof_of_death(c->past->timeline, c->to.position, o))
            add_dead_resource(c, o);
    }
}

static size_t count_active_nodes(const struct scope *s, const char *name)
{
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (strcmp(r->name, name) == 0)
            return r->node_count;
    }
    return 0;
}

/* Returns a promoted instance of the same resource as `r`, on the node or, with `is_elsewhere`, on
 * another one; or NULL. */
static const struct cib_resource *find_primary(const struct scope *s, const struct cib_resource *r,
                                               bool is_elsewhere)
{
    SCOPE_FOREACH_RESOURCE (other, s) {
        if (other->role == CIB_PROMOTED && other->owner && is_instance_of(other, r->id) &&
            (strcmp(other->owner->id, r->owner->id) != 0) == is_elsewhere)
            return other;
    }
    return NULL;
}

/* A promotion by Pacemaker is pending first. So this finds one that it has not made. */
static void add_second_primary(struct comparison *c, const struct cib_resource *r)
{
    const bool is_new = r->role == CIB_PROMOTED && r->owner && !r->pending_operation &&
                        !find_primary(c->before, r, false);
    const struct cib_resource *first = is_new ? find_primary(c->after, r, true) : NULL;
    if (!first || !find_primary(c->before, first, false))
        return;
    json_t *answer =
        cause_answer_create(CAUSE_RESOURCE_FAILED, "%s was found promoted on both %s and %s", r->id,
                            first->owner->name, r->owner->name);
    g_hash_table_add(finding_add(c, answer)->groups, (char *)r->group);
}

void findings_add_second_copies(struct comparison *c)
{
    SCOPE_FOREACH_RESOURCE (r, c->after) {
        add_second_primary(c, r);
        /* The instances of a deleted clone become one orphan on several nodes. */
        if (r->node_count < 2 || r->pending_operation || r->orphan ||
            count_active_nodes(c->before, r->name) > 1)
            continue;
        json_t *answer =
            cause_answer_create(CAUSE_RESOURCE_FAILED, "%s was found running on both %s and %s",
                                obstacle_resource_name(r), r->nodes[1]->name, r->nodes[0]->name);
        g_hash_table_add(finding_add(c, answer)->groups, (char *)r->group);
    }
}

/* Returns when the failures of a resource on a node expire, in seconds since 1970, or INT64_MAX. */
static int64_t find_failure_expiry(const struct cib_resource *r, const struct cib_node *n)
{
    const int64_t last =
        r->failure_timeout_ms > 0 ? cib_read_failures(n->state, r->id).last_time : 0;
    return last > 0 ? last + r->failure_timeout_ms / 1000 : INT64_MAX;
}

static void add_expired_failure(struct comparison *c, const struct cib_resource *r,
                                const struct cib_node *n)
{
    json_t *answer =
        cause_answer_create(CAUSE_TIME, "the failure of %s on %s expired (failure-timeout)",
                            obstacle_resource_name(r), n->name);
    g_hash_table_add(finding_add(c, answer)->groups, (char *)r->group);
}

void findings_add_expired_failures(struct comparison *c)
{
    const struct cluster_state *s = c->before->state;
    SCOPE_FOREACH_RESOURCE (r, c->before) {
        for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
            const int64_t expiry = find_failure_expiry(r, n);
            if (c->from.time <= expiry && expiry <= c->to.time)
                add_expired_failure(c, r, n);
        }
    }
}

/* Returns whether the resource runs away from the node of its failure, whose record is now gone.
 * Pacemaker erases the records of a node that returns, which is no cleanup. */
static bool is_failure_cleaned_up(const struct comparison *c, const struct cib_resource *r)
{
    if (!r->failed_node || r->condition != CIB_ONLINE || r->owner == r->failed_node)
        return false;
    const struct cib_node *n = scope_find_node(c->after, r->failed_node->id);
    const struct cib_resource *now = n ? find_failed_instance(c->after, r->id, n) : NULL;
    if (!now || now->failed_node == n)
        return false;
    const struct outage *o = outages_find(c->past->outages, n->id);
    return !o || (o->ended_ms && o->ended_ms < c->at_ms && !finding_is_returning(c, n));
}

/* A hard error, such as "not installed", and on-fail=standby bar a node without a fail count. */
void findings_add_erased_failures(struct comparison *c)
{
    if (!timeline_get(c->past->timeline, c->to.position)->is_erasure)
        return;
    SCOPE_FOREACH_RESOURCE (r, c->before) {
        if (!is_failure_cleaned_up(c, r))
            continue;
        json_t *answer = cause_answer_create(CAUSE_ATTRIBUTE, "the failure of %s on %s was cleared",
                                             obstacle_resource_name(r), r->failed_node->name);
        json_set_value(answer, "planned", json_true());
        struct finding *f = finding_add(c, answer);
        g_hash_table_add(f->groups, (char *)r->group);
        if (r->failed_node->failed_resource)
            scope_add_located(c->after, f->groups);
    }
}

void findings_add_fail_count(struct comparison *c, const struct cib_node *n, const char *name,
                             const char *old_value, const char *new_value)
{
    const struct cib_failure_name parsed = cib_parse_failure_name(name);
    g_autofree char *id = g_strndup(parsed.resource, parsed.length);
    const struct cib_resource *r = find_failed_instance(c->after, id, n);
    const struct cib_node *earlier = scope_find_node(c->before, n->id);
    if (!r || !earlier)
        return;
    json_t *answer;
    if (cib_number(new_value, 0) > cib_number(old_value, 0)) {
        answer = describe_resource_failure(c, r, n, cib_read_failures(n->state, r->id).count);
    } else if (find_failure_expiry(r, earlier) <= c->to.time) {
        add_expired_failure(c, r, n);
        return;
    } else {
        answer = cause_answer_create(CAUSE_ATTRIBUTE, "the fail count of %s on %s was cleared",
                                     obstacle_resource_name(r), n->name);
        json_set_value(answer, "planned", json_true());
    }
    g_hash_table_add(finding_add(c, answer)->groups, (char *)r->group);
}
