/* SPDX-License-Identifier: MIT */
#include "model/disk.h"
#include "model/schema.h"
#include "model/size_limits.h"

#include <errno.h>
#include <stdio.h>

/* ---- effective values; the properties made here borrow their data ---- */

static struct property number_property(const char *name, uint32_t n)
{
    return (struct property){.name = (char *)name, .format = PROPERTY_DWORD, .number = n};
}

/* Returns PersistentState, which is a field of the object, because engines need it. */
static bool persistent_state(const struct object *o)
{
    return o->type == OBJECT_RESOURCE ? ((const struct resource *)o)->want_online
                                      : ((const struct group *)o)->want_online;
}

/* Returns the default of a property. A resource takes it from its type, and a type from its definition. */
static uint64_t default_number(const struct object *o, const struct property_schema *s)
{
    if (o->type == OBJECT_GROUP && text_equal(s->name, "DefaultOwner")) {
        const struct node *owner = ((const struct group *)o)->owner;
        return owner ? strtoul(owner->o.id, NULL, 10) : s->number;
    }
    if (o->type == OBJECT_RESOURCE && text_equal(s->name, "PendingTimeout")) {
        const struct object *t = &((const struct resource *)o)->resource_type->o;
        const struct property *p = property_find(&t->common, s->name);
        return p ? (uint32_t)p->number : ((const struct resource_type *)t)->pending_timeout_ms;
    }
    if (o->type == OBJECT_RESOURCE_TYPE) {
        const struct resource_type *t = (const struct resource_type *)o;
        if (text_equal(s->name, "PendingTimeout"))
            return t->pending_timeout_ms;
        if (text_equal(s->name, "LooksAlivePollInterval"))
            return t->looks_alive_ms;
        if (text_equal(s->name, "IsAlivePollInterval"))
            return t->is_alive_ms;
    }
    return s->number;
}

static bool is_number_schema(const struct property_schema *s)
{
    return s->format == PROPERTY_DWORD || s->format == PROPERTY_ULARGE_INTEGER;
}

static struct property default_common(const struct object *o, const struct property_schema *s)
{
    struct property p = {.name = (char *)s->name,
                         .format = s->format == ANY_FORMAT ? PROPERTY_BINARY : s->format};
    if (is_number_schema(s)) {
        p.number = default_number(o, s);
    } else {
        p.data = "";
        p.size = s->format == PROPERTY_SZ ? 1 : 0;
    }
    return p;
}

static struct property effective_common(const struct object *o, const struct property_schema *s)
{
    if (text_equal(s->name, PERSISTENT_STATE))
        return number_property(s->name, persistent_state(o));
    const struct property *set = property_find(&o->common, s->name);
    struct property p = set ? *set : default_common(o, s);
    p.name = (char *)s->name;
    return p;
}

uint32_t object_dword(const struct object *o, const char *name)
{
    const struct property_schema *s = schema_find(o->type, name);
    PRE(s);
    return (uint32_t)effective_common(o, s).number;
}

static const struct property_table *private_schema(const struct object *o)
{
    return o->type == OBJECT_RESOURCE ? &((const struct resource *)o)->resource_type->schema : NULL;
}

/* Returns a private property or its default, or NULL if it is neither set nor in the schema. */
static const struct property *effective_private(const struct object *o, const char *name)
{
    const struct property *set = property_find(&o->private_, name);
    if (set)
        return set;
    const struct property_table *schema = private_schema(o);
    return schema ? property_find(schema, name) : NULL;
}

/* ---- reading ---- */

static int read_common_properties(const struct model *m, const struct object *o,
                                  struct property_table *ret)
{
    int r = 0;
    for (const struct property_schema *s = schema_common(o->type); s && s->name && r == 0; s++) {
        struct property p = effective_common(o, s);
        if (!s->read_only && (s->format != ANY_FORMAT || property_find(&o->common, s->name)))
            r = property_set(ret, &p);
    }
    if (r == 0 && o->type == OBJECT_RESOURCE)
        r = property_set_text(ret, RESOURCE_TYPE_NAME,
                              resource_shown_type(m, (const struct resource *)o)->o.name);
    return r;
}

int model_resource_formats(struct property_table *ret)
{
    int r = 0;
    for (const struct property_schema *s = schema_common(OBJECT_RESOURCE); s->name && r == 0; s++)
        if (s->format != ANY_FORMAT)
            r = property_set(
                ret, &(struct property){.name = (char *)s->name, .format = s->format, .data = ""});
    return r;
}

static int read_private_properties(const struct object *o, struct property_table *ret)
{
    int r = 0;
    const struct property_table *schema = private_schema(o);
    for (size_t i = 0; schema && i < schema->count && r == 0; i++)
        r = property_set(ret, effective_private(o, schema->items[i].name));
    for (size_t i = 0; i < o->private_.count && r == 0; i++)
        r = property_set(ret, &o->private_.items[i]);
    return r;
}

/* Sets StatusInformation. clusport.h defines the bits for resources, and groups have none. */
static int set_status_information(uint64_t bits, struct property_table *ret)
{
    return property_set(ret, &(struct property){.name = "StatusInformation",
                                                .format = PROPERTY_ULARGE_INTEGER,
                                                .number = bits});
}

/* Returns whether the running resource has another value of this private property. A property that its type has gained
 * since the start had its default then. */
static bool differs_from_start(const struct resource *r, const char *name)
{
    const struct property *now = effective_private(&r->o, name);
    const struct property *then = property_find(&r->started_with, name);
    if (!then)
        then = property_find(&r->resource_type->schema, name);
    return !property_find(&r->resource_type->at_once, name) &&
           !(now && then && property_equal(now, then));
}

/* Counts the private properties whose values wait for a restart. *ret_first is the name of one of them, if there is any. */
static size_t count_unapplied(const struct resource *r, const char **ret_first)
{
    size_t count = 0;
    if ((r->o.state != RESOURCE_ONLINE && r->o.state != RESOURCE_ONLINE_PENDING) || !r->may_run)
        return 0;
    for (size_t i = 0; i < r->started_with.count; i++) {
        const char *name = r->started_with.items[i].name;
        if (differs_from_start(r, name) && count++ == 0)
            *ret_first = name;
    }
    for (size_t i = 0; i < r->o.private_.count; i++) {
        const char *name = r->o.private_.items[i].name;
        if (!property_find(&r->started_with, name) && differs_from_start(r, name) && count++ == 0)
            *ret_first = name;
    }
    return count;
}

bool resource_needs_restart(const struct resource *r)
{
    const char *changed;
    return count_unapplied(r, &changed) > 0;
}

static uint64_t status_of_resource(const struct resource *r)
{
    return (r->verified ? 0 : STATUS_BEING_CHECKED) |
           (resource_needs_restart(r) ? STATUS_NEEDS_RESTART : 0) |
           (r->degraded || r->loss ? STATUS_DEGRADED : 0) | (r->restarts ? STATUS_RESTARTS : 0) |
           (r->is_promoted ? STATUS_PROMOTED : 0);
}

static const char *object_note(const struct object *o)
{
    if (o->type == OBJECT_RESOURCE && !((const struct resource *)o)->verified)
        return "being checked";
    return text_or_empty(o->detail);
}

/* Says what a pending resource waits for, or returns "". */
static char *describe_wait(const struct resource *r)
{
    bool starts = r->o.state == RESOURCE_ONLINE_PENDING;
    if (!starts && r->o.state != RESOURCE_OFFLINE_PENDING)
        return strdup("");
    const struct pointer_list *others = starts ? &r->providers : &r->dependents;
    for (size_t i = 0; i < others->count; i++) {
        const struct object *other = others->items[i];
        bool is_done = starts ? other->state == RESOURCE_ONLINE
                              : other->state == RESOURCE_OFFLINE || other->state == RESOURCE_FAILED;
        if (!is_done)
            return text_format("waits until '%s' is %s", other->name,
                               starts ? "online" : "offline");
    }
    if (r->obstacle)
        return text_format("cannot be %s: %s", starts ? "started" : "stopped", r->obstacle);
    return text_format("%s%s%s",
                       starts ? "its start has not ended yet" : "its agent is still running",
                       r->progress ? ": " : "", text_or_empty(r->progress));
}

static bool starts_after_pending(const struct model *m, const struct group *g, char **ret_text)
{
    struct start_order order = {0};
    const struct object *earlier = NULL;
    int r = start_order_of(m, g, &order);
    for (size_t i = 0; r == 0 && i < order.groups.count && !earlier; i++) {
        const struct object *each = order.groups.items[i];
        earlier = each->state == GROUP_PENDING ? each : NULL;
    }
    start_order_fini(&order);
    if (earlier)
        *ret_text = text_format("waits until group '%s' is online", earlier->name);
    return earlier;
}

static bool has_node(const struct model *m, const struct resource *r)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    bool found = false;
    for (struct map_entry *e = map_first(nodes); e && !found; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        found = n->o.state == NODE_UP && resource_may_run_on(r, n);
    }
    return found;
}

/* Says why a resource does not run although it should, or returns "". */
static char *describe_absence(const struct model *m, const struct resource *r)
{
    char *text = NULL;
    if (!r->want_online || !r->group->want_online)
        return strdup("");
    if (!has_node(m, r))
        return strdup("no node that may run it is up");
    for (size_t i = 0, end; i < r->providers.count; i = end) {
        const struct object *first = r->providers.items[i];
        bool has_one = false;
        end = dependency_alternatives(r, i);
        for (size_t k = i; k < end; k++)
            has_one = has_one || ((struct object *)r->providers.items[k])->state == RESOURCE_ONLINE;
        if (!has_one)
            return text_format("waits until '%s' is online", first->name);
    }
    if (starts_after_pending(m, r->group, &text))
        return text;
    return strdup(m->cluster->is_mirror
                      ? "the reason is unknown; if it stays offline, 'crm_simulate "
                        "--live-check --show-scores' shows how Pacemaker decides"
                      : "waiting to start");
}

static char *describe_state(const struct model *m, const struct object *o)
{
    const struct resource *r = o->type == OBJECT_RESOURCE ? (const struct resource *)o : NULL;
    char at[32];
    for (size_t i = 0; r && o->state == RESOURCE_FAILED && r->restarts && *object_note(o) &&
                       i < r->dependents.count;
         i++) {
        const struct object *dependent = r->dependents.items[i];
        if (dependent->state == RESOURCE_OFFLINE_PENDING)
            return text_format("waits until '%s' is offline; %s", dependent->name, object_note(o));
    }
    if (r && r->obstacle && (!r->verified || (o->state == RESOURCE_ONLINE && !*object_note(o))))
        return text_format("cannot be checked: %s", r->obstacle);
    if (!r || *object_note(o))
        return strdup(object_note(o));
    _cleanup_free_ char *wait =
        o->state == RESOURCE_OFFLINE ? describe_absence(m, r) : describe_wait(r);
    if (!wait || !r->failure)
        return TAKE_PTR(wait);
    text_time(r->failure_time_ns, at);
    return text_format("%s%slast failure at %s: %s", wait, *wait ? "; " : "", at, r->failure);
}

char *object_status(const struct model *m, const struct object *o)
{
    const char *changed = NULL;
    const size_t count =
        o->type == OBJECT_RESOURCE ? count_unapplied((const struct resource *)o, &changed) : 0;
    _cleanup_free_ char *state = describe_state(m, o);
    char others[32] = "";
    if (!state || count == 0)
        return TAKE_PTR(state);
    if (count > 1)
        snprintf(others, sizeof(others), " and %zu more", count - 1);
    return text_format("needs a restart to apply %s%s%s%s", changed, others, *state ? "; " : "",
                       state);
}

static int set_status_text(const struct model *m, const struct object *o,
                           struct property_table *ret)
{
    _cleanup_free_ char *text = object_status(m, o);
    return text ? property_set_text(ret, detail_property(o->type), text) : -ENOMEM;
}

/* The embedded engine counts the restarts since the resource last ran for a RestartPeriod. */
static int set_fail_counts(const struct resource *r, struct property_table *ret)
{
    const struct node *n = resource_node(r);
    if (!r->fail_counts && !(n && r->failure && r->restart_count > 0))
        return 0;
    _cleanup_free_ char *counts = r->fail_counts
                                      ? strdup(r->fail_counts)
                                      : text_format("%s=%u", n->o.name, (unsigned)r->restart_count);
    if (!counts)
        return -ENOMEM;
    const size_t size = strlen(counts) + 1;
    for (char *space = counts; r->fail_counts && (space = strchr(space, ' '));)
        *space++ = '\0';
    return property_set_multi(ret, "FailCounts", counts, size);
}

static int read_only_of_resource(const struct model *m, const struct resource *r,
                                 struct property_table *ret)
{
    const struct resource_type *t = r->resource_type;
    int result = property_set_dword(ret, "Class", resource_class(r));
    if (result == 0)
        result = property_set_dword(ret, "Subclass", resource_subclass(r));
    if (result == 0 && resource_shown_type(m, r) != t)
        result = property_set_text(ret, "RealType", t->o.name);
    if (result == 0)
        result = property_set_dword(ret, "Characteristics", t->characteristics);
    if (result == 0)
        result = property_set_dword(ret, "Flags", 0);
    if (result == 0)
        result = property_set_dword(ret, "CoreResource", 0);
    if (result == 0)
        result = set_status_information(status_of_resource(r), ret);
    if (result == 0 && r->checked_ns)
        result = property_set(ret, &(struct property){.name = "LastCheck",
                                                      .format = PROPERTY_ULARGE_INTEGER,
                                                      .number = (uint64_t)r->checked_ns / 1000000});
    if (result == 0)
        result = set_fail_counts(r, ret);
    if (result == 0)
        result = set_status_text(m, &r->o, ret);
    return result;
}

static int read_only_of_group(const struct model *m, const struct group *g,
                              struct property_table *ret)
{
    const struct property *set = property_find(&g->o.common, "GroupType");
    uint32_t type = g->is_core ? GROUP_TYPE_CORE : GROUP_TYPE_UNKNOWN;
    int r = property_set_dword(ret, "GroupType", set ? (uint32_t)set->number : type);
    if (r == 0)
        r = set_status_information(0, ret);
    return r == 0 ? set_status_text(m, &g->o, ret) : r;
}

/* Returns the CLUSTER_NODE_DRAIN_STATUS of a node. */
static uint32_t drain_status(const struct node *n)
{
    uint32_t status = n->paused && n->drains_to ? 2 : 0; /* completed, or not initiated */
    for (size_t i = 0; i < n->groups.count && status > 0; i++) {
        const uint32_t state = ((const struct object *)n->groups.items[i])->state;
        if (state == GROUP_FAILED)
            return 3; /* the group cannot leave */
        if (state != GROUP_OFFLINE)
            status = 1; /* in progress */
    }
    return status;
}

/* Returns the number of the node to which the groups go. */
static uint32_t drain_target(const struct node *n)
{
    return n->drains_to && *n->drains_to ? (uint32_t)strtoul(n->drains_to, NULL, 10) : UINT32_MAX;
}

static int read_only_of_node(const struct model *m, const struct node *n,
                             struct property_table *ret)
{
    int r = property_set_text(ret, "NodeInstanceID", n->o.id);
    if (r == 0)
        r = property_set_dword(ret, "NodeDrainStatus", drain_status(n));
    if (r == 0)
        r = property_set_dword(ret, "NodeDrainTarget", drain_target(n));
    if (r == 0)
        r = property_set_dword(ret, "MajorVersion", WINDOWS_MAJOR);
    if (r == 0)
        r = property_set_dword(ret, "MinorVersion", WINDOWS_MINOR);
    if (r == 0)
        r = property_set_dword(ret, "BuildNumber", WINDOWS_BUILD);
    if (r == 0)
        r = property_set_text(ret, "CSDVersion", "");
    if (r == 0)
        r = property_set_dword(ret, "NodeHighestVersion", CLUSTER_VERSION);
    if (r == 0)
        r = property_set_dword(ret, "NodeLowestVersion", CLUSTER_VERSION);
    return r == 0 ? set_status_text(m, &n->o, ret) : r;
}

#define MAX_COROSYNC_NODES 128 /* CPG_MEMBERS_MAX */

static int read_only_of_cluster(const struct model *m, const struct object *o,
                                struct property_table *ret)
{
    const bool is_alone = !((const struct cluster *)o)->is_mirror;
    int r = property_set_dword(ret, "ClusterFunctionalLevel", CLUSTER_VERSION >> 16);
    if (r == 0)
        r = property_set_dword(ret, "ClusterUpgradeVersion", CLUSTER_VERSION & 0xffff);
    if (r == 0)
        r = property_set_dword(ret, "MaxNumberOfNodes", is_alone ? 1 : MAX_COROSYNC_NODES);
    return r == 0 ? set_status_text(m, o, ret) : r;
}

static int read_only_of_interface(const struct netinterface *i, struct property_table *ret)
{
    int r = property_set_text(ret, "Node", i->node ? i->node->o.name : "");
    if (r == 0)
        r = property_set_text(ret, "Network", i->network->o.name);
    if (r == 0)
        r = property_set_text(ret, "Adapter", i->device);
    if (r == 0)
        r = property_set_text(ret, "AdapterId", i->device);
    if (r == 0)
        r = property_set_text(ret, "Address", i->address);
    const bool is_v6 = strchr(i->address, ':');
    const size_t size = *i->address ? strlen(i->address) + 1 : 0;
    if (r == 0)
        r = property_set_multi(ret, "IPv4Addresses", i->address, is_v6 ? 0 : size);
    if (r == 0)
        r = property_set_multi(ret, "IPv6Addresses", i->address, is_v6 ? size : 0);
    return r;
}

static int read_only_of_network(const struct network *n, struct property_table *ret)
{
    const struct property *subnet = property_find(&n->o.common, "Subnet");
    _cleanup_free_ char *address = strdup(subnet ? (const char *)subnet->data : "");
    char *length = address ? strchr(address, '/') : NULL;
    if (!length)
        return address ? 0 : -ENOMEM;
    *length++ = 0;
    const bool is_v6 = strchr(address, ':');
    const unsigned bits = (unsigned)strtoul(length, NULL, 10);
    const uint32_t mask = bits == 0 || bits > 32 ? 0 : UINT32_MAX << (32 - bits);
    char mask_text[16];
    snprintf(mask_text, sizeof(mask_text), "%u.%u.%u.%u", mask >> 24, mask >> 16 & 255,
             mask >> 8 & 255, mask & 255);
    int r = property_set_text(ret, "Address", address);
    if (r == 0)
        r = property_set_text(ret, "AddressMask", is_v6 ? "" : mask_text);
    if (r == 0)
        r = property_set_multi(ret, is_v6 ? "IPv6Addresses" : "IPv4Addresses", address,
                               strlen(address) + 1);
    return r < 0 ? r
                 : property_set_multi(ret, is_v6 ? "IPv6PrefixLengths" : "IPv4PrefixLengths",
                                      length, strlen(length) + 1);
}

static int read_only_of_type(const struct resource_type *t, struct property_table *ret)
{
    int r = property_set_dword(ret, "Class", t->class_);
    if (r == 0)
        r = property_set_dword(ret, "Subclass", t->subclass);
    if (r == 0)
        r = property_set_dword(ret, "Characteristics", t->characteristics);
    return r == 0 ? property_set_text(ret, "DllName", t->agent) : r;
}

static int read_common_read_only(const struct model *m, const struct object *o,
                                 struct property_table *ret)
{
    const char *name = o->name;
    if (o->type == OBJECT_RESOURCE_TYPE)
        name = ((const struct resource_type *)o)->display_name;
    int r = property_set_text(ret, o->type == OBJECT_NODE ? "NodeName" : "Name", name);
    for (const struct property_schema *s = schema_common(o->type); s && s->name && r == 0; s++) {
        struct property p = effective_common(o, s);
        r = s->read_only ? property_set(ret, &p) : 0;
    }
    if (r < 0)
        return r;
    switch (o->type) {
    case OBJECT_RESOURCE:
        return read_only_of_resource(m, (const struct resource *)o, ret);
    case OBJECT_RESOURCE_TYPE:
        return read_only_of_type((const struct resource_type *)o, ret);
    case OBJECT_NETWORK_INTERFACE:
        return read_only_of_interface((const struct netinterface *)o, ret);
    case OBJECT_NETWORK:
        return read_only_of_network((const struct network *)o, ret);
    case OBJECT_NODE:
        return read_only_of_node(m, (const struct node *)o, ret);
    case OBJECT_GROUP:
        return read_only_of_group(m, (const struct group *)o, ret);
    case OBJECT_CLUSTER:
        return read_only_of_cluster(m, o, ret);
    default:
        return 0;
    }
}

int model_properties(const struct model *m, const struct object *o, enum property_scope scope,
                     struct property_table *ret)
{
    switch (scope) {
    case PROPERTIES_COMMON:
        return read_common_properties(m, o, ret);
    case PROPERTIES_COMMON_READ_ONLY:
        return read_common_read_only(m, o, ret);
    case PROPERTIES_PRIVATE:
        return read_private_properties(o, ret);
    case PROPERTIES_PRIVATE_READ_ONLY:
        return 0;
    }
    return 0;
}

/* ---- setting ---- */

static bool is_read_only_common(const struct model *m, const struct object *o, const char *name)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    return read_common_read_only(m, o, &t) == 0 && property_find(&t, name);
}

static uint32_t check_common(const struct model *m, const struct object *o,
                             const struct property *p)
{
    const struct property_schema *s = schema_find(o->type, p->name);
    if (!s || s->read_only)
        return is_read_only_common(m, o, p->name) ? ERR_RESOURCE_PROPERTY_UNCHANGEABLE
                                                  : ERR_INVALID_PARAMETER;
    if (property_asks_for_default(p) || s->format == ANY_FORMAT)
        return ERR_SUCCESS;
    if (p->format != s->format)
        return ERR_INVALID_DATA;
    if (o->type == OBJECT_RESOURCE && text_equal(s->name, RESOURCE_TYPE_NAME))
        return text_equal(p->data, resource_shown_type(m, (const struct resource *)o)->o.name)
                   ? ERR_SUCCESS
                   : ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    if (is_number_schema(s) && p->number != s->number && (p->number < s->min || p->number > s->max))
        return ERR_INVALID_PARAMETER;
    return ERR_SUCCESS;
}

static uint32_t check_private(const struct object *o, const struct property *p)
{
    const struct property_table *schema = private_schema(o);
    const struct property *known = schema ? property_find(schema, p->name) : NULL;
    if (!known || property_asks_for_default(p))
        return ERR_SUCCESS;
    bool both_text = (known->format == PROPERTY_SZ || known->format == PROPERTY_EXPAND_SZ) &&
                     (p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ);
    return both_text || p->format == known->format ? ERR_SUCCESS : ERR_INVALID_DATA;
}

#define SMALLEST_PROPERTY                                                                          \
    24 /* bytes in a list: a name of one letter, an empty value and the end mark */

static uint32_t decode_property_list(const void *list, size_t size, struct property_table *ret)
{
    struct reader r = reader_over(list, size);
    const uint32_t count = reader_u32(&r);
    if (count > PROPERTY_LIST_MAX &&
        count <= size / SMALLEST_PROPERTY) /* a larger count is malformed */
        return ERR_NOT_ENOUGH_QUOTA;
    switch (property_list_decode(list, size, ret)) {
    case 0:
        return ERR_SUCCESS;
    case -ENOMEM:
        return ERR_NOT_ENOUGH_MEMORY;
    case -ENOBUFS:
        return ERR_INSUFFICIENT_BUFFER;
    default:
        return ERR_INVALID_DATA;
    }
}

/* Returns whether all properties together fit a change record, and a list that can be set again. */
static uint32_t check_list_size(const struct model *m, const struct object *o,
                                enum property_scope scope, const struct property_table *values)
{
    _cleanup_(property_table_fini) struct property_table after = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    int r = model_properties(m, o, scope, &after);
    for (size_t i = 0; i < values->count && r == 0; i++) {
        const struct property *p = &values->items[i];
        if (property_asks_for_default(p))
            property_remove(&after, p->name);
        else
            r = property_set(&after, p);
    }
    if (r == 0)
        r = property_list_encode(&after, &list);
    if (r < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return after.count > PROPERTY_LIST_MAX || list.size > MAX_LIST ? ERR_NOT_ENOUGH_QUOTA
                                                                   : ERR_SUCCESS;
}

static uint32_t decode_checked(const struct model *m, const struct object *o,
                               enum property_scope scope, const void *list, size_t size,
                               struct property_table *ret)
{
    if (scope != PROPERTIES_COMMON && scope != PROPERTIES_PRIVATE)
        return ERR_INVALID_PARAMETER;
    uint32_t code = decode_property_list(list, size, ret);
    for (size_t i = 0; i < ret->count && code == ERR_SUCCESS; i++) {
        const struct property *p = &ret->items[i];
        code = *p->name == 0                ? ERR_INVALID_PARAMETER
               : scope == PROPERTIES_COMMON ? check_common(m, o, p)
                                            : check_private(o, p);
    }
    return code == ERR_SUCCESS ? check_list_size(m, o, scope, ret) : code;
}

uint32_t model_validate_properties(const struct model *m, const struct object *o,
                                   enum property_scope scope, const void *list, size_t size)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    return decode_checked(m, o, scope, list, size, &values);
}

static struct object *find_object_of_command(const struct model *m, const struct model_command *in)
{
    if (in->object_type == OBJECT_CLUSTER)
        return &m->cluster->o;
    return object_find(m, in->object_type, in->object_id);
}

static uint32_t code_for_missing_object(enum object_type type)
{
    static const uint32_t codes[OBJECT_QUORUM + 1] = {
        [OBJECT_GROUP] = ERR_GROUP_NOT_FOUND,
        [OBJECT_RESOURCE] = ERR_RESOURCE_NOT_FOUND,
        [OBJECT_RESOURCE_TYPE] = ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
        [OBJECT_NETWORK_INTERFACE] = ERR_CLUSTER_NETINTERFACE_NOT_FOUND,
        [OBJECT_NETWORK] = ERR_CLUSTER_NETWORK_NOT_FOUND,
        [OBJECT_NODE] = ERR_CLUSTER_NODE_NOT_FOUND,
    };
    uint32_t code = type <= OBJECT_QUORUM ? codes[type] : 0;
    return code ? code : ERR_INVALID_PARAMETER;
}

static void store_common(struct object *o, const struct property *p, struct model *m)
{
    if (text_equal(p->name, PERSISTENT_STATE))
        model_record_wanted(m, o, !property_asks_for_default(p) && p->number != 0);
    else if (property_asks_for_default(p))
        property_remove(&o->common, p->name);
    else
        check_result(m, property_set(&o->common, p));
}

static void store_private(struct object *o, const struct property *p, struct model *m)
{
    if (property_asks_for_default(p))
        property_remove(&o->private_, p->name);
    else
        check_result(m, property_set(&o->private_, p));
}

/* Sets a common property, and adds the old and the new value to the tables if they differ. */
static void set_common_property(struct model *m, struct object *o, const struct property *p,
                                struct property_table *old_values,
                                struct property_table *new_values)
{
    const struct property_schema *s = schema_find(o->type, p->name);
    struct property before = effective_common(o, s);
    struct property after = property_asks_for_default(p) ? default_common(o, s) : *p;
    bool is_type = o->type == OBJECT_RESOURCE && text_equal(s->name, RESOURCE_TYPE_NAME);
    if (is_type || property_equal(&before, &after)) /* nobody sets the type of a resource */
        return;
    /* Must be copied before the next line overwrites it. */
    check_result(m, property_set(old_values, &before));
    store_common(o, p, m);
    after = effective_common(o, s);
    check_result(m, property_set(new_values, &after));
}

static void set_private_property(struct model *m, struct object *o, const struct property *p,
                                 struct property_table *old_values,
                                 struct property_table *new_values)
{
    const struct property *before = effective_private(o, p->name);
    if (property_asks_for_default(p) ? !property_find(&o->private_, p->name)
                                     : before && property_equal(before, p))
        return;
    size_t noted = old_values->count;
    if (before)
        check_result(m, property_set(old_values, before));
    store_private(o, p, m);
    const struct property *after = effective_private(o, p->name);
    if (before && after && !m->failed && property_equal(&old_values->items[noted], after)) {
        property_remove(old_values, p->name); /* the new value is the default anyway */
        object_touch(m, o); /* a later definition of the type may have another default */
        return;
    }
    if (after)
        check_result(m, property_set(new_values, after));
}

/* Returns whether all changes also apply to the running resource. */
static bool are_changes_immediate(const struct object *o, const struct property_table *old_values,
                                  const struct property_table *new_values)
{
    const struct property_table *at_once = &((const struct resource *)o)->resource_type->at_once;
    for (size_t i = 0; i < old_values->count; i++)
        if (!property_find(at_once, old_values->items[i].name))
            return false;
    for (size_t i = 0; i < new_values->count; i++)
        if (!property_find(at_once, new_values->items[i].name))
            return false;
    return true;
}

static uint32_t object_set_properties(struct model *m, const struct model_command *in,
                                      enum property_scope scope)
{
    struct object *o = find_object_of_command(m, in);
    if (!o)
        return code_for_missing_object(in->object_type);
    _cleanup_(property_table_fini) struct property_table values = {0};
    _cleanup_(property_table_fini) struct property_table old_values = {0};
    _cleanup_(property_table_fini) struct property_table new_values = {0};
    uint32_t code = decode_checked(m, o, scope, in->data, in->size, &values);
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    const bool selected_disk = selects_physical_disk(o);
    if (o->type == OBJECT_RESOURCE && scope == PROPERTIES_PRIVATE)
        ((struct resource *)o)->awaits_block_device = false;
    for (size_t i = 0; i < values.count; i++) {
        if (scope == PROPERTIES_COMMON)
            set_common_property(m, o, &values.items[i], &old_values, &new_values);
        else
            set_private_property(m, o, &values.items[i], &old_values, &new_values);
    }
    if (old_values.count == 0 && new_values.count == 0)
        return ERR_SUCCESS;
    object_touch(m, o);
    model_blank_secrets(o, &old_values);
    model_blank_secrets(o, &new_values);
    emit_properties(m, change_property_kind(o->type, scope), o, &old_values, &new_values);
    if (selects_physical_disk(o) != selected_disk)
        emit_shown_types(m, o);
    bool runs =
        o->type == OBJECT_RESOURCE && o->state != RESOURCE_OFFLINE && o->state != RESOURCE_FAILED;
    return runs && scope == PROPERTIES_PRIVATE &&
                   !are_changes_immediate(o, &old_values, &new_values)
               ? ERR_RESOURCE_PROPERTIES_STORED
               : ERR_SUCCESS;
}

uint32_t handle_set_common_properties(struct model *m, const struct model_command *in)
{
    return object_set_properties(m, in, PROPERTIES_COMMON);
}

uint32_t handle_set_private_properties(struct model *m, const struct model_command *in)
{
    return object_set_properties(m, in, PROPERTIES_PRIVATE);
}

static const struct list_schema *find_list(enum object_type type, const char *name)
{
    const struct list_schema *l = schema_lists;
    while (l->name && (l->type != type || !text_equal(l->name, name)))
        l++;
    return l->name ? l : NULL;
}

uint32_t handle_set_list(struct model *m, const struct model_command *in)
{
    struct object *o = find_object_of_command(m, in);
    if (!o)
        return code_for_missing_object(in->object_type);
    if (in->size > MAX_LIST)
        return ERR_NOT_ENOUGH_QUOTA;
    _cleanup_(property_table_fini) struct property_table values = {0};
    uint32_t code = decode_property_list(in->data, in->size, &values);
    if (code != ERR_SUCCESS)
        return code;
    const struct property *list = values.count == 1 ? &values.items[0] : NULL;
    const struct list_schema *schema = list ? find_list(o->type, list->name) : NULL;
    if (!schema || list->format != PROPERTY_MULTI_SZ)
        return ERR_INVALID_PARAMETER;
    CHECKED(m);
    const struct property *before = property_find(&o->common, schema->name);
    if (before && property_equal(before, list))
        return ERR_SUCCESS;
    emit(m, schema->change, o, before ? value_text_list(before->data, before->size) : value_none(),
         value_text_list(list->data, list->size), REASON_NONE);
    check_result(m, property_set(&o->common, list));
    object_touch(m, o);
    return ERR_SUCCESS;
}
