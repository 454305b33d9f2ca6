/* SPDX-License-Identifier: MIT */
#include "service/guard/address_guard.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "agent/definition.h"
#include "base/array.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/map.h"
#include "base/quote.h"
#include "base/text.h"
#include "service/conditions.h"

/* ---- the address of a resource ---- */

struct address_use {
    /* The address has one spelling here. It is "" if the resource should not run, or is exempt. */
    char address[INET6_ADDRSTRLEN];
    char device[IFNAMSIZ];
    char namespace[64];
};

static bool is_address_type(const struct resource_type *t)
{
    return strcmp(t->agent, "ocf:clusport:ip-address") == 0 ||
           strcmp(t->agent, "ocf:heartbeat:IPaddr2") == 0 ||
           strcmp(t->agent, "ocf:heartbeat:IPaddr") == 0;
}

static bool is_single_address(const struct resource *r)
{
    return !r->is_instance && is_address_type(r->resource_type);
}

/* A resource and the properties that a request sets. */
struct address_source {
    const struct resource *resource;
    const json_t *definition;
    const struct property_table *changes; /* may be NULL */
};

static const char *read_address_parameter(const struct address_source *s, const char *parameter)
{
    const char *fixed = json_text_or_null(json_object_get(s->definition, "parameters"), parameter);
    const json_t *declared = definition_find_property(s->definition, "parameter", parameter);
    const char *name = declared ? json_text_field(declared, "name") : parameter;
    const struct property *p = s->changes ? property_find(s->changes, name) : NULL;
    if (fixed)
        return fixed;
    if (!p)
        p = property_find(&s->resource->o.private_, name);
    if (!p || property_asks_for_default(p))
        p = property_find(&s->resource->resource_type->schema, name);
    return p && p->size > 0 && (p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ)
               ? p->data
               : "";
}

/* The agents take a mask behind the address, and a label behind the device. What is no address
 * does not start, and so clashes with nothing. */
static struct address_use read_address_use(const struct address_source *s)
{
    struct address_use use = {};
    const char *address = read_address_parameter(s, "ip"),
               *device = read_address_parameter(s, "nic");
    const int family = strchr(address, ':') ? AF_INET6 : AF_INET;
    char plain[INET6_ADDRSTRLEN];
    struct in6_addr binary = {};
    snprintf(plain, sizeof(plain), "%.*s", (int)strcspn(address, "/"), address);
    snprintf(use.device, sizeof(use.device), "%.*s", (int)strcspn(device, ":"), device);
    snprintf(use.namespace, sizeof(use.namespace), "%s",
             read_address_parameter(s, "network_namespace"));
    if (inet_pton(family, plain, &binary) != 1)
        return use;
    const bool is_loopback =
        family == AF_INET ? binary.s6_addr[0] == IN_LOOPBACKNET : IN6_IS_ADDR_LOOPBACK(&binary);
    if (!is_loopback && strcmp(use.device, "lo") != 0)
        inet_ntop(family, &binary, use.address, sizeof(use.address));
    return use;
}

/* The model has no links of this kind, so the kernel is asked about this node's. The usual name
 * counts too, because the link may exist only on other nodes. */
static bool is_dummy_link(const char *device)
{
    struct ethtool_drvinfo driver = {.cmd = ETHTOOL_GDRVINFO};
    struct ifreq question = {.ifr_data = (void *)&driver};
    if (!*device || strncmp(device, "dummy", strlen("dummy")) == 0)
        return *device;
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(question.ifr_name, sizeof(question.ifr_name), "%s", device);
    return fd >= 0 && ioctl(fd, SIOCETHTOOL, &question) == 0 && strcmp(driver.driver, "dummy") == 0;
}

static bool do_addresses_clash(const struct address_use *a, const struct address_use *b)
{
    if (!*a->address || strcmp(a->address, b->address) != 0 ||
        strcmp(a->namespace, b->namespace) != 0)
        return false;
    if (*a->device && *b->device && strcmp(a->device, b->device) != 0)
        return false;
    return !is_dummy_link(*a->device ? a->device : b->device);
}

/* ---- all addresses, now and after a request ---- */

struct address_claim {
    const struct resource *resource;
    struct address_use now, after;
};

struct address_claims {
    struct address_claim *items; /* sorted by the address after the request */
    size_t count, capacity;
    json_t *definitions; /* by the name of the type */
};

static void address_claims_fini(struct address_claims *all)
{
    free(all->items);
    json_decref(all->definitions);
}

/* Pacemaker does not stop what it does not manage. */
static bool should_address_run(const struct resource *r)
{
    return r->want_online || (r->management == MANAGEMENT_OFF && r->o.state == RESOURCE_ONLINE);
}

/* Returns NULL if out of memory. */
static const json_t *find_address_definition(struct address_claims *all,
                                             const struct resource_type *t)
{
    json_t *parsed = json_object_get(all->definitions, t->o.name);
    if (parsed)
        return parsed;
    if (json_text_parse(t->definition, strlen(t->definition), NULL, &parsed) < 0 ||
        json_object_set_new(all->definitions, t->o.name, parsed) < 0)
        return NULL;
    return parsed;
}

/* The leader refuses a list that cannot be decoded. */
static int read_edited_properties(const struct possible_effects *p, const struct resource *r,
                                  struct property_table *ret)
{
    for (size_t i = 0; i < p->edit_count; i++)
        if (p->edits[i].resource == r && p->edits[i].data)
            return property_list_decode(p->edits[i].data, p->edits[i].size, ret) == -ENOMEM
                       ? -ENOMEM
                       : 0;
    return 0;
}

static int add_address_claim(struct address_claims *all, const struct possible_effects *p,
                             const struct resource *r)
{
    _cleanup_(property_table_fini) struct property_table changes = {};
    struct address_source source = {r, find_address_definition(all, r->resource_type), NULL};
    struct address_claim claim = {.resource = r};
    if (!source.definition || read_edited_properties(p, r, &changes) < 0 ||
        !ARRAY_RESERVE(all->items, all->capacity, all->count + 1))
        return -ENOMEM;
    if (should_address_run(r))
        claim.now = read_address_use(&source);
    source.changes = &changes;
    claim.after =
        should_address_run(r) && changes.count == 0 ? claim.now : read_address_use(&source);
    if (*claim.after.address)
        all->items[all->count++] = claim;
    return 0;
}

static int compare_address_claims(const void *a, const void *b)
{
    const struct address_claim *x = a, *y = b;
    const int order = strcmp(x->after.address, y->after.address);
    return order ? order : strcmp(x->resource->o.name, y->resource->o.name);
}

static int list_address_claims(const struct model *m, const struct possible_effects *p,
                               struct address_claims *ret)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (!is_single_address(r) || !(should_address_run(r) || list_contains(&p->starts, r)))
            continue;
        if (!ret->definitions)
            ret->definitions = json_object();
        if (add_address_claim(ret, p, r) < 0)
            return -ENOMEM;
    }
    if (ret->count > 1)
        qsort(ret->items, ret->count, sizeof(*ret->items), compare_address_claims);
    return 0;
}

/* Visits each later claim to the address of `first`. */
#define SAME_ADDRESS_FOREACH(other, first, all)                                                    \
    for (const struct address_claim *other = (first) + 1;                                          \
         other < (all)->items + (all)->count &&                                                    \
         strcmp(other->after.address, (first)->after.address) == 0;                                \
         other++)

/* ---- the guard ---- */

static bool concerns_an_address(const struct possible_effects *p)
{
    for (size_t i = 0; i < p->starts.count; i++)
        if (is_single_address(p->starts.items[i]) && !should_address_run(p->starts.items[i]))
            return true;
    for (size_t i = 0; i < p->edit_count; i++)
        if (p->edits[i].data && is_single_address(p->edits[i].resource))
            return true;
    return false;
}

/* Otherwise the resource is only set to run with the address of its properties. */
static bool has_its_address(const struct resource *r)
{
    return r->o.state == RESOURCE_ONLINE && !resource_needs_restart(r);
}

static uint32_t refuse_second_address(struct verdict *v, const struct address_claim *a,
                                      const struct address_claim *b)
{
    const bool is_first_older = strcmp(a->now.address, a->after.address) == 0;
    const struct address_claim *holder = is_first_older ? a : b, *second = is_first_older ? b : a;
    if (strcmp(holder->now.address, holder->after.address) != 0)
        return verdict_refuse(v, ERR_CLUSTER_IPADDR_IN_USE,
                              "'%s' and '%s' would both have the address %s; give one of them "
                              "another address, or repeat the request with --accept-data-loss",
                              a->resource->o.name, b->resource->o.name, a->after.address);
    return verdict_refuse(v, ERR_CLUSTER_IPADDR_IN_USE,
                          "'%s' cannot have the address %s, because '%s' of group '%s' %s; "
                          "first run 'clusport resource offline %s --wait', or repeat the request "
                          "with --accept-data-loss",
                          second->resource->o.name, a->after.address, holder->resource->o.name,
                          holder->resource->group->o.name,
                          has_its_address(holder->resource) ? "has it"
                                                            : "is still set to run with it",
                          shell_escaped_name(holder->resource->o.name));
}

uint32_t address_guard_judge(const struct guard_case *c, struct verdict *v)
{
    _cleanup_(address_claims_fini) struct address_claims all = {};
    if (c->accepts_loss || !concerns_an_address(c->possible))
        return ERR_SUCCESS;
    if (list_address_claims(c->model, c->possible, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < all.count; i++) {
        const struct address_claim *a = &all.items[i];
        SAME_ADDRESS_FOREACH(b, a, &all)
        {
            if (do_addresses_clash(&a->after, &b->after) && !do_addresses_clash(&a->now, &b->now))
                return refuse_second_address(v, a, b);
        }
    }
    return ERR_SUCCESS;
}

/* ---- the problem ---- */

static int append_address_condition(json_t *conditions, const struct address_claim *a,
                                    const struct address_claim *b)
{
    _cleanup_free_ char *text = text_format(
        "'%s' of group '%s' and '%s' of group '%s' %s the address %s", a->resource->o.name,
        a->resource->group->o.name, b->resource->o.name, b->resource->group->o.name,
        has_its_address(a->resource) && has_its_address(b->resource) ? "both have"
                                                                     : "are both set to run with",
        a->now.address);
    const struct service_condition c = {
        .kind = "address-twice",
        .subject = a->now.address,
        .text = text,
        .remedy = "Take one of the two resources offline, or give it another address."};
    return conditions_append(conditions, c) < 0 ? -ENOMEM : 0;
}

/* Tickets or time rules may keep one of the two stopped for as long as the other one runs. */
static const struct address_claim *find_active_rival(const struct address_claims *all,
                                                     const struct address_claim *a)
{
    SAME_ADDRESS_FOREACH(b, a, all)
    {
        if (a->resource->o.state != RESOURCE_OFFLINE && b->resource->o.state != RESOURCE_OFFLINE &&
            do_addresses_clash(&a->now, &b->now))
            return b;
    }
    return NULL;
}

int address_guard_add_conditions(const struct model *m, json_t *conditions)
{
    _cleanup_(address_claims_fini) struct address_claims all = {};
    const char *reported = "";
    int e = list_address_claims(m, &(struct possible_effects){}, &all);
    for (size_t i = 0; i < all.count && e == 0; i++) {
        const struct address_claim *a = &all.items[i];
        const struct address_claim *b =
            strcmp(a->now.address, reported) == 0 ? NULL : find_active_rival(&all, a);
        if (!b)
            continue;
        reported = a->now.address;
        e = append_address_condition(conditions, a, b);
    }
    return e;
}
