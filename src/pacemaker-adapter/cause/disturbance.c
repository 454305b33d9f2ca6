/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/disturbance.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

#define SKEW_MS 2000  /* another leader's clock and delay have dated what is recorded */
#define MAX_RECENT 16 /* the service asks soon after the report, or after its previous question */

/* A group or resource as it was last reported. */
struct followed_object {
    char *name; /* XML id of a group, `name` of a resource; NULL if it was never active */
    char *node;
    bool is_group, is_online, is_promoted;
    int64_t report;             /* number of the last report that has named it */
    char *group;                /* id of a resource's group in the reports */
    struct disturbance *latest; /* only groups have one */
    GQueue recent; /* the last disturbances, with those within others; the newest first */
};

struct disturbances {
    GHashTable *objects; /* id in the reports → struct followed_object */
};

static void clear_disturbance(void *disturbance)
{
    const struct disturbance *d = disturbance;
    g_free(d->group);
    g_hash_table_destroy(d->members);
    outage_unref(d->outage);
}

struct disturbance *disturbance_ref(struct disturbance *d)
{
    return g_rc_box_acquire(d);
}

void disturbance_unref(struct disturbance *d)
{
    if (d)
        g_rc_box_release_full(d, clear_disturbance);
}

/* The state does not list the stopped instances of a clone. */
static void add_configured_members(GHashTable *members, const xmlNode *resource)
{
    if (cib_is(resource, "primitive") && cib_attribute(resource, "id"))
        g_hash_table_add(members, g_strdup(cib_attribute(resource, "id")));
    CIB_FOREACH (child, resource, NULL) {
        add_configured_members(members, child);
    }
}

/* A guest node goes down with the resource that runs it, so that resource is the cause. A shutdown
 * stops resources before the node is down, and leaves only unmanaged ones there. */
static void note_outage_of_host(struct disturbance *d, const struct cluster_snapshot *snapshot,
                                const struct outages *outages, const char *node)
{
    const struct cib_object *object = node ? cluster_snapshot_find(snapshot, node) : NULL;
    struct outage *o = object && object->node && object->node->kind != CIB_NODE_GUEST
                           ? outages_find(outages, node)
                           : NULL;
    if (o && !d->outage && !o->ended_ms &&
        (cause_answer_is(o->answer, CAUSE_NODE_LOST) || cause_answer_is(o->answer, CAUSE_FENCED) ||
         o->is_minority_view ||
         (object->node->unclean && cause_answer_is(o->answer, CAUSE_UNKNOWN))))
        d->outage = outage_ref(o);
}

/* `node` is the id of the node that the disturbed group or resource was on. */
static void begin_disturbance(const struct disturbances *all,
                              const struct cluster_snapshot *snapshot, const char *group_id,
                              const char *node, const struct outages *outages,
                              const struct disturbance *now)
{
    struct followed_object *group = g_hash_table_lookup(all->objects, group_id);
    const struct cib_object *in = cluster_snapshot_find(snapshot, group_id);
    const struct cib_group *g = in ? in->group : NULL;
    struct disturbance *d = group ? g_queue_peek_head(&group->recent) : NULL;
    if (!group || !g || (d && d->report == now->report))
        return;
    d = g_rc_box_new(struct disturbance);
    *d = *now;
    d->group = g_strdup(g->id);
    d->members = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    add_configured_members(d->members, g->xml);
    note_outage_of_host(d, snapshot, outages, node);
    RESOURCES_FOREACH (r, snapshot) {
        if (r->in != g)
            continue;
        d->is_of_clone = d->is_of_clone || r->is_instance;
        g_hash_table_add(d->members, g_strndup(r->id, strcspn(r->id, ":")));
        note_outage_of_host(d, snapshot, outages, r->owner ? r->owner->id : NULL);
    }
    g_queue_push_head(&group->recent, d);
    if (group->recent.length > MAX_RECENT)
        disturbance_unref(g_queue_pop_tail(&group->recent));
    if (group->latest && !group->latest->is_over)
        return;
    disturbance_unref(group->latest);
    group->latest = disturbance_ref(d);
}

static bool is_group_at_rest(const struct cluster_snapshot *snapshot, const struct cib_group *g)
{
    bool has_resources = false;
    RESOURCES_FOREACH (r, snapshot) {
        if (r->in != g || r->part != CIB_PART_RESOURCE)
            continue;
        has_resources = true;
        if (r->condition != (r->wanted ? CIB_ONLINE : CIB_OFFLINE))
            return false;
    }
    return has_resources && !g->lacks_promoted;
}

static void note_loss_of_primary(struct disturbance *d, struct outage *o)
{
    if (!d || !o || o->ended_ms || !cause_answer_is(o->answer, CAUSE_NODE_LOST))
        return;
    outage_unref(d->outage);
    d->outage = outage_ref(o);
    d->has_lost_primary = true;
}

/* Notes a reported group or resource, and begins a disturbance of its group if it has become
 * worse. */
static void note_reported_object(struct disturbances *all, const struct cluster_snapshot *snapshot,
                                 const json_t *reported, bool is_group,
                                 const struct outages *outages, const struct disturbance *now)
{
    const char *id = json_text_field(reported, "id");
    const char *group_id = is_group ? id : json_text_field(reported, "group");
    const char *node = json_text_field(reported, is_group ? "owner" : "node");
    const bool is_online = strcmp(json_text_field(reported, "state"), "Online") == 0;
    const bool is_promoted = json_is_true(json_object_get(reported, "promoted"));
    const struct cib_object *object = cluster_snapshot_find(snapshot, id);
    struct followed_object *f = g_hash_table_lookup(all->objects, id);
    if (!f) {
        f = g_new0(struct followed_object, 1);
        f->is_group = is_group;
        g_hash_table_insert(all->objects, g_strdup(id), f);
    }

    const bool has_moved = f->node && *f->node && *node && strcmp(f->node, node) != 0;
    const bool is_worse =
        is_group ? has_moved : (f->is_online && !is_online) || (f->is_promoted && !is_promoted);
    if (is_worse)
        begin_disturbance(all, snapshot, group_id, f->node, outages, now);
    if (is_worse && f->is_promoted)
        note_loss_of_primary(disturbances_find_in_report(all, group_id, now->report),
                             outages_find(outages, f->node));

    if (object && (object->group || object->resource)) {
        g_free(f->name);
        f->name = g_strdup(object->group ? object->group->id : object->resource->name);
    }
    g_free(f->node);
    f->node = g_strdup(node);
    g_free(f->group);
    f->group = g_strdup(group_id);
    f->is_online = is_online;
    f->is_promoted = is_promoted;
    f->report = now->report;
}

/* The first report of a new connection does not name the instances that have stopped meanwhile. */
static void note_vanished_instances(const struct disturbances *all,
                                    const struct cluster_snapshot *snapshot,
                                    const struct outages *outages, const struct disturbance *now)
{
    GHashTableIter i;
    void *value;
    g_hash_table_iter_init(&i, all->objects);
    while (g_hash_table_iter_next(&i, NULL, &value)) {
        struct followed_object *f = value;
        if (f->is_group || !f->is_online || f->report == now->report)
            continue;
        begin_disturbance(all, snapshot, f->group, NULL, outages, now);
        f->is_online = f->is_promoted = false;
    }
}

/* A failed start makes nothing worse that was online, and a quick restart may be over before it is
 * reported. */
static void note_reported_operation(const struct disturbances *all,
                                    const struct cluster_snapshot *snapshot,
                                    const json_t *operation, const struct outages *outages,
                                    const struct disturbance *now)
{
    const char *kind = json_text_field(operation, "kind");
    const struct followed_object *f =
        g_hash_table_lookup(all->objects, json_text_field(operation, "resource"));
    const bool has_failed = strcmp(kind, "fail") == 0;
    if (!f || json_is_true(json_object_get(operation, "repeated")) ||
        !(has_failed || (strcmp(kind, "stop") == 0 && f->is_online)))
        return;
    begin_disturbance(all, snapshot, f->group, NULL, outages, now);
    struct disturbance *d = disturbances_find_in_report(all, f->group, now->report);
    if (d && has_failed)
        d->has_failure = true;
}

static void note_group_recovery(const struct disturbances *all,
                                const struct cluster_snapshot *snapshot, const char *id,
                                int64_t now_ms)
{
    const struct followed_object *f = g_hash_table_lookup(all->objects, id);
    const struct cib_object *object = cluster_snapshot_find(snapshot, id);
    struct disturbance *d = f ? f->latest : NULL;
    if (!d || d->ended_ms || !object || !object->group)
        return;
    d->is_over = d->is_over || f->is_online || is_group_at_rest(snapshot, object->group);
    d->ended_ms = f->is_online ? now_ms : 0;
    for (const GList *each = f->recent.head; d->ended_ms && each; each = each->next) {
        struct disturbance *within = each->data;
        within->ended_ms = within->ended_ms ? within->ended_ms : now_ms;
    }
}

void disturbances_note_state(struct disturbances *all, const struct cluster_snapshot *snapshot,
                             const json_t *report, const struct outages *outages,
                             const struct disturbance *now)
{
    const json_t *groups = json_object_get(report, "groups");
    const json_t *resources = json_object_get(report, "resources");
    const json_t *operations = json_object_get(report, "operations");
    const json_t *each;
    size_t i;
    json_array_foreach (groups, i, each)
        note_reported_object(all, snapshot, each, true, outages, now);
    json_array_foreach (resources, i, each)
        note_reported_object(all, snapshot, each, false, outages, now);
    if (now->is_after_gap)
        note_vanished_instances(all, snapshot, outages, now);
    json_array_foreach (operations, i, each)
        note_reported_operation(all, snapshot, each, outages, now);
    json_array_foreach (groups, i, each)
        note_group_recovery(all, snapshot, json_text_field(each, "id"), now->began_ms);
    json_array_foreach (resources, i, each)
        note_group_recovery(all, snapshot, json_text_field(each, "group"), now->began_ms);
    json_array_foreach (operations, i, each) {
        const struct followed_object *f =
            g_hash_table_lookup(all->objects, json_text_field(each, "resource"));
        if (f)
            note_group_recovery(all, snapshot, f->group, now->began_ms);
    }
    json_array_foreach (json_object_get(report, "gone"), i, each)
        g_hash_table_remove(all->objects, json_string_value(each));
}

struct disturbance *disturbances_find(const struct disturbances *all, const char *id)
{
    const struct followed_object *f = id ? g_hash_table_lookup(all->objects, id) : NULL;
    return f ? f->latest : NULL;
}

struct disturbance *disturbances_find_in_report(const struct disturbances *all, const char *id,
                                                int64_t report)
{
    const struct followed_object *f = g_hash_table_lookup(all->objects, id);
    for (const GList *each = f ? f->recent.head : NULL; each; each = each->next)
        if (report == 0 || ((const struct disturbance *)each->data)->report == report)
            return each->data;
    return NULL;
}

/* A broken replica keeps a disturbance from ending, for days if nobody repairs it. */
struct disturbance *disturbances_find_since(const struct disturbances *all, const char *id,
                                            int64_t since_ms)
{
    const struct followed_object *f = g_hash_table_lookup(all->objects, id);
    struct disturbance *found = NULL;
    if (!f || !f->latest || f->latest->began_ms >= since_ms)
        return f ? f->latest : NULL;
    for (const GList *each = f->recent.head; each; each = each->next) {
        struct disturbance *d = each->data;
        if (d->began_ms >= since_ms - (found ? 0 : SKEW_MS))
            found = d;
    }
    return found;
}

struct disturbance *disturbances_find_at(const struct disturbances *all, const char *id,
                                         int64_t began_ms)
{
    const struct followed_object *f = g_hash_table_lookup(all->objects, id);
    struct disturbance *found = NULL;
    for (const GList *each = f ? f->recent.head : NULL; each; each = each->next) {
        struct disturbance *d = each->data;
        if (llabs(d->began_ms - began_ms) <= (found ? llabs(found->began_ms - began_ms) : SKEW_MS))
            found = d;
    }
    return found;
}

struct disturbance *disturbances_find_failure(const struct disturbances *all, const char *id)
{
    const struct followed_object *f = g_hash_table_lookup(all->objects, id);
    for (const GList *each = f ? f->recent.head : NULL; each; each = each->next)
        if (((const struct disturbance *)each->data)->has_failure)
            return each->data;
    return NULL;
}

GHashTable *disturbances_list_groups(const struct disturbances *all)
{
    GHashTable *groups = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter i;
    void *value;
    g_hash_table_iter_init(&i, all->objects);
    while (g_hash_table_iter_next(&i, NULL, &value)) {
        const struct disturbance *d = ((const struct followed_object *)value)->latest;
        if (d && !d->is_over)
            g_hash_table_add(groups, d->group);
    }
    return groups;
}

static const char *find_reported_id(const struct disturbances *all, const char *name, bool is_group)
{
    GHashTableIter i;
    void *id, *value;
    g_hash_table_iter_init(&i, all->objects);
    while (g_hash_table_iter_next(&i, &id, &value)) {
        const struct followed_object *f = value;
        if (f->is_group == is_group && g_strcmp0(f->name, name) == 0)
            return id;
    }
    return NULL;
}

const char *disturbances_find_group_id(const struct disturbances *all, const char *group)
{
    return find_reported_id(all, group, true);
}

const char *disturbances_find_resource_id(const struct disturbances *all, const char *name)
{
    return find_reported_id(all, name, false);
}

static void free_followed_object(void *object)
{
    struct followed_object *f = object;
    disturbance_unref(f->latest);
    while (!g_queue_is_empty(&f->recent))
        disturbance_unref(g_queue_pop_head(&f->recent));
    g_free(f->group);
    g_free(f->name);
    g_free(f->node);
    g_free(f);
}

struct disturbances *disturbances_create(void)
{
    struct disturbances *all = g_new(struct disturbances, 1);
    all->objects = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_followed_object);
    return all;
}

void disturbances_destroy(struct disturbances *all)
{
    g_hash_table_destroy(all->objects);
    g_free(all);
}
