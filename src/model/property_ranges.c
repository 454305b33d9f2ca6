/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model/schema.h"

/* Microsoft's pages allow less than the model does. Other values have an effect too, so they only
 * cause a warning. */
static const struct {
    enum object_type type;
    const char *name;
    uint64_t min, max;
    bool takes_zero; /* 0 is valid too, which is our addition */
} ranges[] = {
    {OBJECT_CLUSTER, "ClusterLogSize", 8, UINT32_MAX, false},
    {OBJECT_CLUSTER, "CrossSubnetThreshold", 3, 120, false},
    {OBJECT_CLUSTER, "PlumbAllCrossSubnetRoutes", 0, 2, false},
    {OBJECT_CLUSTER, "ResourceDllDeadlockPeriod", 180, UINT32_MAX, false},
    {OBJECT_CLUSTER, "RootMemoryReserved", 64, UINT32_MAX, false},
    {OBJECT_CLUSTER, "RouteHistoryLength", 0, 40, false},
    {OBJECT_CLUSTER, "S2DCacheDesiredState", 0, 2, false},
    {OBJECT_CLUSTER, "SameSubnetThreshold", 3, 120, false},
    {OBJECT_GROUP, "DefaultOwner", 0, 512, false},
    {OBJECT_GROUP, "Priority", 0, 3000, false},
    {OBJECT_NETWORK, "Metric", 1, 0x0fffffff, false},
    {OBJECT_RESOURCE, "IsAlivePollInterval", 10, UINT32_MAX, true},
    {OBJECT_RESOURCE, "LooksAlivePollInterval", 10, UINT32_MAX, true},
};

static int find_range(const struct object *o, const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
        if (ranges[i].type == o->type && text_equal(ranges[i].name, name))
            return (int)i;
    return -ENOENT;
}

/* Returns whether a common property is outside its range. Then *ret has a text for people, or NULL
 * if out of memory. */
static bool complain_of_range(const struct object *o, const struct property *p, char **ret)
{
    int r = find_range(o, p->name);
    if (r < 0 || p->format != PROPERTY_DWORD ||
        (p->number >= ranges[r].min && p->number <= ranges[r].max) ||
        (p->number == 0 && ranges[r].takes_zero) ||
        p->number == schema_find(o->type, p->name)->number)
        return false;
    *ret = text_format("%s is %" PRIu64 ", but Windows accepts only %" PRIu64 " to %" PRIu64,
                       ranges[r].name, p->number, ranges[r].min, ranges[r].max);
    return true;
}

/* ---- addresses ---- */

/* Reads four decimal numbers with dots between them. Unlike inet_pton() it accepts leading zeros,
 * as agents do in masks. */
static bool parse_dotted_mask(const char *text, uint32_t *ret)
{
    uint32_t mask = 0;

    for (int i = 0; i < 4; i++) {
        const size_t digits = strspn(text, "0123456789");
        const unsigned long part = strtoul(text, NULL, 10);
        if (digits == 0 || digits > 3 || part > UINT8_MAX || text[digits] != (i < 3 ? '.' : '\0'))
            return false;
        mask = mask << 8 | (uint32_t)part;
        text += digits + 1;
    }
    *ret = mask;
    return true;
}

/* Returns whether the text is an IPv4 mask, or a number of bits. Agents ignore spaces after the
 * number. */
static bool is_netmask(const char *text)
{
    uint32_t mask;
    if (parse_dotted_mask(text, &mask)) {
        const uint32_t host = ~mask;
        return (host & (host + 1)) == 0;
    }
    const size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits <= 3 && !text[digits + strspn(text + digits, " \t\n")] &&
           strtoul(text, NULL, 10) <= 128;
}

/* Returns whether the text is an address. A mask may follow it, as in the output of `ip`. That is
 * not checked, because the agent ignores it if the resource has a mask of its own. */
static bool is_address(const char *text)
{
    char address[INET6_ADDRSTRLEN] = "";
    struct in6_addr parsed;
    const size_t length = strcspn(text, "/");
    if (length >= sizeof(address))
        return false;
    memcpy(address, text, length);
    return inet_pton(AF_INET, address, &parsed) == 1 || inet_pton(AF_INET6, address, &parsed) == 1;
}

static bool is_among_choices(const char *text, const char *choices)
{
    while (*choices) {
        const size_t length = strcspn(choices, " ");
        if (length == strlen(text) && strncmp(choices, text, length) == 0)
            return true;
        choices += length + strspn(choices + length, " ");
    }
    return false;
}

static bool complain_of_choice(const struct property *p, const char *choices, char **ret)
{
    char number[16];
    snprintf(number, sizeof(number), "%u", (unsigned)p->number);
    const char *text = p->format == PROPERTY_DWORD               ? number
                       : p->format == PROPERTY_SZ && p->size > 1 ? (const char *)p->data
                                                                 : NULL;
    if (!text || is_among_choices(text, choices))
        return false;
    *ret = text_format("%s: '%s' is not one of: %s", p->name, text, choices);
    return true;
}

/* Returns whether a private property lacks the content that its type demands. Sets *ret as
 * complain_of_range() does. */
static bool complain_of_content(const struct object *o, const struct property *p, char **ret)
{
    const struct property *content =
        o->type == OBJECT_RESOURCE
            ? property_find(&((const struct resource *)o)->resource_type->content, p->name)
            : NULL;
    if (content && content->format == PROPERTY_SZ)
        return complain_of_choice(p, (const char *)content->data, ret);
    if (!content || p->format != PROPERTY_SZ || p->size <= 1)
        return false;
    const bool needs_address = content->number == CONTENT_ADDRESS;
    if (needs_address ? is_address(p->data) : is_netmask(p->data))
        return false;
    *ret = text_format("%s: '%s' is not %s", p->name, (char *)p->data,
                       needs_address ? "an IP address" : "a netmask, such as 24 or 255.255.255.0");
    return true;
}

uint32_t model_check_documented(const struct model *m, const struct object *o,
                                enum property_scope scope, const void *list, size_t size,
                                char **ret_reason)
{
    _cleanup_(property_table_fini) struct property_table asked = {0};
    const uint32_t code = model_check_unmasked(m, o, scope, list, size, ret_reason);
    if (code)
        return code;
    const int r = property_list_decode(list, size, &asked);
    if (r < 0) /* the command itself refuses a malformed list */
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    for (size_t i = 0; i < asked.count; i++) {
        const struct property *p = &asked.items[i];
        _cleanup_(property_table_fini) struct property_table all = {0};
        _cleanup_free_ char *complaint = NULL;
        if (!(scope == PROPERTIES_COMMON ? complain_of_range : complain_of_content)(o, p,
                                                                                    &complaint))
            continue;
        if (model_properties(m, o, scope, &all) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        /* A program that reads a list, changes one property and sets the list must succeed. */
        const struct property *now = property_find(&all, p->name);
        if (now && property_equal(now, p))
            continue;
        *ret_reason = TAKE_PTR(complaint);
        return scope == PROPERTIES_COMMON ? ERR_SUCCESS : ERR_INVALID_PARAMETER;
    }
    return ERR_SUCCESS;
}
