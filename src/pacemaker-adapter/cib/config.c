/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/internal.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "pacemaker-adapter/cib/option.h"

/* The limit for the instances of one unique clone or bundle. A short configuration could otherwise
 * ask for millions. */
#define MAX_INSTANCES 1000

const char *cib_property(const struct cib *c, const char *name, const char *newer_name)
{
    const struct cib_subject about = {.now = c->now};
    const xmlNode *config = cib_first(c->configuration, "crm_config");
    const bool knows_newer = newer_name && c->features >= CIB_FEATURES(3, 20) + 5;
    const char *v = knows_newer
                        ? cib_option(config, "cluster_property_set", newer_name, &c->ids, &about)
                        : NULL;
    return v ? v : cib_option(config, "cluster_property_set", name, &c->ids, &about);
}

static const char *find_meta(const struct cib *c, const struct primitive *p, const char *name,
                             bool ignores_policies)
{
    const struct cib_subject about = {.now = c->now,
                                      .class_ = p->class_,
                                      .provider = p->provider,
                                      .agent = p->agent,
                                      .ignores_policies = ignores_policies};
    const xmlNode *const from[] = {p->group, p->clone, cib_first(c->configuration, "rsc_defaults")};
    const char *v =
        cib_option_with_template(p->xml, p->template_, "meta_attributes", name, &c->ids, &about);
    for (size_t i = 0; i < ARRAY_SIZE(from) && !v; i++)
        v = cib_option(from[i], "meta_attributes", name, &c->ids, &about);
    /* Pacemaker reads a role in any case, and `crm_resource --restart` writes "stopped". */
    return v && text_is(name, "target-role") && strcasecmp(v, "Stopped") == 0 ? "Stopped" : v;
}

/* Returns a meta attribute (rule 8): that of the resource or its template, else its parents' from
 * the inside out, or the default. */
const char *cib_meta(const struct cib *c, const struct primitive *p, const char *name)
{
    return find_meta(c, p, name, false);
}

bool cib_is_critical(const struct cib *c, const struct primitive *p)
{
    return cib_true(find_meta(c, p, "critical", true), true);
}

/* Returns an attribute of the node with this <node> and <node_state>. A transient one overrides a
 * permanent one. */
const char *cib_set_attribute(const struct cib *c, const xmlNode *node, const xmlNode *state,
                              const char *name)
{
    const struct cib_subject about = {.now = c->now};
    const xmlNode *transient = cib_first(state, "transient_attributes");
    const char *v = cib_option(transient, "instance_attributes", name, &c->ids, &about);
    return v ? v : cib_option(node, "instance_attributes", name, &c->ids, &about);
}

/* Returns a meta attribute of the resource itself, which no parent and no default gives it. */
const char *cib_own_meta(const struct cib *c, const struct primitive *p, const char *name)
{
    const struct cib_subject about = {
        .now = c->now, .class_ = p->class_, .provider = p->provider, .agent = p->agent};
    return cib_option(p->xml, "meta_attributes", name, &c->ids, &about);
}

struct machine *cib_add_machine(struct cib *c, enum cib_node_kind kind, const char *id,
                                const char *name)
{
    struct machine *m = cib_alloc(&c->memory, sizeof(*m));
    if (!m)
        return NULL;
    m->node = (struct cib_node){.id = id, .name = name, .kind = kind};
    if (cib_put(&c->names, NULL, name, m) < 0 || cib_put(&c->names, NULL, id, m) < 0)
        return NULL;
    m->index = c->machine_count++;
    *c->machines_end = m;
    c->machines_end = &m->next;
    return m;
}

static int read_configured_nodes(struct cib *c)
{
    CIB_FOREACH (n, cib_first(c->configuration, "nodes"), "node") {
        const char *id = cib_attribute(n, "id"), *name = cib_attribute(n, "uname");
        const char *type = cib_attribute(n, "type");
        if (!id || text_is(type, "ping") || cib_get(&c->names, NULL, id))
            continue;
        struct machine *m = cib_add_machine(
            c, text_is(type, "remote") ? CIB_NODE_REMOTE : CIB_NODE_MEMBER, id, name ? name : id);
        if (!m)
            return -ENOMEM;
        m->config = n;
    }
    return 0;
}

static const char *own_or_template(const xmlNode *xml, const xmlNode *template_, const char *name)
{
    const char *v = cib_attribute(xml, name);
    return v ? v : cib_attribute(template_, name);
}

struct primitive *cib_add_primitive(struct cib *c, const xmlNode *xml, const char *id)
{
    struct primitive *p = cib_alloc(&c->memory, sizeof(*p));
    if (!p)
        return NULL;
    const char *template_ = cib_attribute(xml, "template");
    p->id = id;
    p->xml = xml;
    p->template_ = template_ ? cib_get(&c->ids, NULL, template_) : NULL;
    p->class_ = own_or_template(xml, p->template_, "class");
    p->provider = own_or_template(xml, p->template_, "provider");
    p->agent = own_or_template(xml, p->template_, "type");
    p->clone_max = -1;
    *c->primitives_end = p;
    c->primitives_end = &p->next;
    return p;
}

bool cib_is_managed(const struct cib *c, const struct primitive *p)
{
    return !c->maintenance && !cib_true(cib_meta(c, p, "maintenance"), false) &&
           cib_true(cib_meta(c, p, "is-managed"), true);
}

struct instance *cib_add_instance(struct cib *c, struct primitive *p, const char *id)
{
    struct instance *i = cib_alloc(&c->memory, sizeof(*i));
    if (!i)
        return NULL;
    i->of = p;
    i->id = i->name = id;
    if (text_is(p->provider, "clusport") && text_is(p->agent, "group"))
        i->part = CIB_PART_ANCHOR;
    i->managed = cib_is_managed(c, p);
    if (p->last)
        p->last->next = i;
    else
        p->first = i;
    p->last = i;
    return i;
}

/* Adds a resource that a bundle or guest node implies and the configuration does not list. */
static struct instance *add_implied(struct cib *c, const struct primitive *like, const char *id,
                                    const char *provider, const char *agent, enum cib_part part)
{
    struct primitive *p = id ? cib_add_primitive(c, NULL, id) : NULL;
    if (!p)
        return NULL;
    p->class_ = "ocf";
    p->provider = provider;
    p->agent = agent;
    p->group = like->group;
    p->clone = like->clone;
    struct instance *i = cib_add_instance(c, p, id);
    if (!i || cib_put(&c->instances, NULL, id, i) < 0)
        return NULL;
    i->part = part;
    return i;
}

/* Adds a guest node and its connection (rule 3). */
static int add_guest(struct cib *c, const char *name, struct instance *container)
{
    struct instance *connection =
        add_implied(c, container->of, name, "pacemaker", "remote", CIB_PART_CONNECTION);
    struct machine *m = connection ? cib_get(&c->names, NULL, name) : NULL;
    if (connection && !m)
        m = cib_add_machine(c, CIB_NODE_GUEST, name, name);
    if (!m)
        return -ENOMEM;
    m->node.kind = CIB_NODE_GUEST;
    m->connection = connection;
    m->container = connection->container = container;
    container->is_container = true;
    return 0;
}

static int read_primitive(struct cib *c, const xmlNode *xml, const xmlNode *group,
                          const xmlNode *clone, struct primitive **ret)
{
    const char *id = cib_attribute(xml, "id");
    struct primitive *p = cib_add_primitive(c, xml, id ? id : "");
    if (!p)
        return -ENOMEM;
    p->group = group;
    p->clone = clone;
    *ret = p;
    if (clone)
        return 0;
    struct instance *i = cib_add_instance(c, p, p->id);
    if (!i || cib_put(&c->instances, NULL, p->id, i) < 0)
        return -ENOMEM;
    const char *guest = cib_meta(c, p, "remote-node");
    if (guest)
        return add_guest(c, guest, i);
    if (!text_is(p->class_, "ocf") || !text_is(p->provider, "pacemaker") ||
        !text_is(p->agent, "remote"))
        return 0;
    struct machine *m = cib_get(&c->names, NULL, p->id);
    if (!m)
        m = cib_add_machine(c, CIB_NODE_REMOTE, p->id, p->id);
    if (!m)
        return -ENOMEM;
    m->connection = i;
    i->part = CIB_PART_CONNECTION;
    return 0;
}

static bool can_be_unique(const struct primitive *p)
{
    return text_is(p->class_, "ocf") || text_is(p->class_, "stonith");
}

/* Returns whether each instance of a clone is a resource of its own. Only the field `clone` of the
 * argument is set. */
static bool is_unique(const struct cib *c, const struct primitive *clone)
{
    const char *unique = cib_meta(c, clone, "globally-unique");
    if (unique || c->features < CIB_FEATURES(3, 20))
        return cib_true(unique, false);
    return cib_number(cib_meta(c, clone, "clone-node-max"), 1) > 1;
}

/* Returns whether Pacemaker promotes an instance when it can. */
static bool wants_promotion(const struct cib *c, const struct primitive *p)
{
    const char *role = cib_meta(c, p, "target-role"), *max = cib_meta(c, p, "promoted-max");
    max = max ? max : cib_meta(c, p, "master-max");
    return p->promotable && cib_number(max, 1) > 0 && !text_is(role, "Unpromoted") &&
           !text_is(role, "Slave");
}

/* Reads a clone (rules 2 and 5). */
static int read_clone(struct cib *c, const xmlNode *clone)
{
    struct primitive **before = c->primitives_end, *p;
    /* Without a schema a clone can have both, and then the first one counts. */
    const xmlNode *primitive = cib_first(clone, "primitive");
    const xmlNode *group =
        primitive && cib_next(primitive, "group") ? NULL : cib_first(clone, "group");
    int r = 0;
    CIB_FOREACH (xml, group ? group : clone, "primitive") {
        r = read_primitive(c, xml, group, clone, &p);
        if (r < 0)
            return r;
    }
    struct primitive whole = {.clone = clone};
    int64_t max = cib_number(cib_meta(c, &whole, "clone-max"), -1);
    bool promotable = cib_is(clone, "master") || cib_true(cib_meta(c, &whole, "promotable"), false);
    bool unique = is_unique(c, &whole);
    for (p = *before; p; p = p->next)
        unique = unique && can_be_unique(p);
    for (p = *before; p; p = p->next) {
        p->promotable = promotable;
        p->awaits_promotion = wants_promotion(c, p);
        p->per_node = !unique;
        p->clone_max = max;
        if (!unique) {
            r = cib_put(&c->clones, NULL, p->id, p);
            if (r < 0)
                return r;
            continue;
        }
        int64_t count = max < 0 ? (int64_t)c->machine_count : MIN(max, MAX_INSTANCES);
        for (int64_t n = 0; n < count; n++) {
            const char *id = cib_format(&c->memory, "%s:%d", p->id, (int)n);
            struct instance *i = id ? cib_add_instance(c, p, id) : NULL;
            if (!i || cib_put(&c->instances, NULL, id, i) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}

/* Returns the address that comes `n` after the first one. */
static const char *count_address(struct cib *c, const char *first, unsigned n)
{
    uint8_t a[16];
    char text[INET6_ADDRSTRLEN];
    int family = strchr(first, ':') ? AF_INET6 : AF_INET;
    if (inet_pton(family, first, a) != 1)
        return cib_format(&c->memory, "%s+%u", first, n);
    int last = family == AF_INET ? 3 : 15;
    for (; n > 0; n--) {
        /* In Pacemaker's counting x.254 is followed by y.1. */
        bool full = a[last] >= (family == AF_INET ? 254 : 255);
        a[last] = full ? family == AF_INET : a[last] + 1;
        for (int i = last - 1; full && i >= 0; i--)
            full = ++a[i] == 0;
    }
    return cib_copy(&c->memory, inet_ntop(family, a, text, sizeof(text)));
}

static int add_replica(struct cib *c, const xmlNode *bundle, const char *technology,
                       struct primitive *inner, unsigned n)
{
    const char *id = cib_attribute(bundle, "id");
    const char *first = cib_attribute(cib_first(bundle, "network"), "ip-range-start");
    const struct primitive like = {.clone = bundle};
    const char *name = cib_format(&c->memory, "%s-%s-%u", id ? id : "", technology, n);
    struct instance *container =
        add_implied(c, &like, name, "heartbeat", technology, CIB_PART_CONTAINER);
    if (!container)
        return -ENOMEM;
    if (!inner)
        container->part = CIB_PART_RESOURCE;
    struct instance *ip = NULL;
    if (first) {
        const char *address = count_address(c, first, n);
        name = address ? cib_format(&c->memory, "%s-ip-%s", id ? id : "", address) : NULL;
        ip = add_implied(c, &like, name, "heartbeat", "IPaddr2", CIB_PART_ADDRESS);
        if (!ip)
            return -ENOMEM;
        ip->whole = container;
    }
    if (!inner)
        return 0;
    name = cib_format(&c->memory, "%s-%u", id ? id : "", n);
    if (!name || add_guest(c, name, container) < 0)
        return -ENOMEM;
    /* With several replicas on a node each has a number, and is a resource of its own. */
    bool unique =
        cib_number(cib_attribute(cib_first(bundle, technology), "replicas-per-host"), 1) > 1;
    const char *inner_id = unique ? cib_format(&c->memory, "%s:%u", inner->id, n) : inner->id;
    struct instance *i = inner_id ? cib_add_instance(c, inner, inner_id) : NULL;
    if (!i || cib_put(unique ? &c->instances : &c->clones, NULL, inner_id,
                      unique ? (void *)i : (void *)inner) < 0)
        return -ENOMEM;
    i->name = name;
    i->home = cib_get(&c->names, NULL, name);
    i->container = container;
    i->home->node.internal = true;
    container->whole = i->home->connection->whole = i;
    if (ip)
        ip->whole = i;
    return 0;
}

/* Reads a bundle (rule 4). */
static int read_bundle(struct cib *c, const xmlNode *bundle)
{
    static const char *const technologies[] = {"docker", "podman", "rkt"};
    const xmlNode *container = NULL, *xml = cib_first(bundle, "primitive");
    const char *technology = "docker";
    for (size_t i = 0; i < ARRAY_SIZE(technologies) && !container; i++) {
        container = cib_first(bundle, technologies[i]);
        technology = container ? technologies[i] : technology;
    }
    const char *promoted = cib_attribute(container, "promoted-max");
    promoted = promoted ? promoted : cib_attribute(container, "masters");
    int64_t count = cib_number(cib_attribute(container, "replicas"), cib_number(promoted, 1));
    struct primitive *inner = NULL;
    if (xml) {
        int r = read_primitive(c, xml, NULL, bundle, &inner);
        if (r < 0)
            return r;
        inner->promotable =
            cib_number(promoted, 0) > 0 ||
            cib_true(cib_meta(c, &(struct primitive){.clone = bundle}, "promotable"), false);
        inner->awaits_promotion = wants_promotion(c, inner);
    }
    for (int64_t n = 0; n < MIN(MAX(count, 1), MAX_INSTANCES); n++) {
        int r = add_replica(c, bundle, technology, inner, (unsigned)n);
        if (r < 0)
            return r;
    }
    return 0;
}

static int read_configured_resources(struct cib *c)
{
    struct primitive *p;
    CIB_FOREACH (xml, cib_first(c->configuration, "resources"), NULL) {
        int r = 0;
        if (cib_is(xml, "primitive"))
            r = read_primitive(c, xml, NULL, NULL, &p);
        else if (cib_is(xml, "clone") || cib_is(xml, "master"))
            r = read_clone(c, xml);
        else if (cib_is(xml, "bundle"))
            r = read_bundle(c, xml);
        else if (cib_is(xml, "group"))
            CIB_FOREACH (member, xml, "primitive") {
                r = r < 0 ? r : read_primitive(c, member, xml, NULL, &p);
            }
        if (r < 0)
            return r;
    }
    return 0;
}

/* Nodes with a watchdog fence themselves. Pacemaker relies on that even if the watchdog's timeout
 * is 0, which disables it. */
static void read_watchdog(struct cib *c)
{
    const char *time = cib_property(c, "stonith-watchdog-timeout", "fencing-watchdog-timeout");
    c->can_fence = cib_true(cib_property(c, "have-watchdog", NULL), false);
    c->fence_device = c->watchdog_fences =
        c->can_fence && time && (*time == '-' || cib_duration_ms(time) > 0);
}

int cib_read_configuration(struct cib *c)
{
    int r = read_configured_nodes(c);
    if (r < 0)
        return r;
    c->fencing = cib_true(cib_property(c, "stonith-enabled", "fencing-enabled"), true);
    c->startup_fencing = cib_true(cib_property(c, "startup-fencing", NULL), true);
    c->pending_timeout = cib_duration_ms(cib_property(c, "node-pending-timeout", NULL)) / 1000;
    c->maintenance = cib_true(cib_property(c, "maintenance-mode", NULL), false);
    c->ignores_quorum = text_is(cib_property(c, "no-quorum-policy", NULL), "ignore");
    read_watchdog(c);
    c->stop_orphans =
        cib_true(cib_property(c, "stop-orphan-resources", "stop-removed-resources"), true);
    r = read_configured_resources(c);
    c->configured_count = c->machine_count;
    for (struct primitive *p = c->primitives; p && r == 0; p = p->next) {
        const char *container = cib_meta(c, p, "container");
        struct instance *container_instance =
            container ? cib_get(&c->instances, NULL, container) : NULL;
        if (container_instance && p->first && !p->first->container) {
            p->first->container = container_instance;
            container_instance->is_container = true;
        }
        p->failure_timeout_ms = cib_duration_ms(cib_meta(c, p, "failure-timeout"));
        c->fence_device = c->fence_device || text_is(p->class_, "stonith");
    }
    c->can_fence = c->can_fence || c->fence_device;
    return r;
}
