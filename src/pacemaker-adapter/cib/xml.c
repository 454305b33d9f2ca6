/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/xml.h"

#include <errno.h>
#include <libxml/parser.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BLOCK_SIZE 65536

struct cib_arena {
    struct cib_arena *next;
    size_t used, size;
    alignas(max_align_t) char data[];
};

void cib_arena_destroy(struct cib_arena *a)
{
    while (a) {
        struct cib_arena *next = a->next;
        free(a);
        a = next;
    }
}

void *cib_alloc(struct cib_arena **a, size_t size)
{
    if (size > SIZE_MAX / 2)
        return NULL;
    size = ALIGN_UP(size, alignof(max_align_t));
    if (!*a || size > (*a)->size - (*a)->used) {
        size_t room = MAX(size, (size_t)BLOCK_SIZE);
        struct cib_arena *block = calloc(1, sizeof(*block) + room);
        if (!block)
            return NULL;
        block->size = room;
        block->next = *a;
        *a = block;
    }
    void *p = (*a)->data + (*a)->used;
    (*a)->used += size;
    return p;
}

char *cib_copy(struct cib_arena **a, const char *s)
{
    size_t size = s ? strlen(s) : 0;
    char *copy = cib_alloc(a, size + 1);
    return copy && size > 0 ? memcpy(copy, s, size + 1) : copy;
}

char *cib_format(struct cib_arena **a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int size = vsnprintf(NULL, 0, format, args);
    va_end(args);
    char *s = size < 0 ? NULL : cib_alloc(a, (size_t)size + 1);
    if (!s)
        return NULL;
    va_start(args, format);
    vsnprintf(s, (size_t)size + 1, format, args);
    va_end(args);
    return s;
}

struct cib_table_slot {
    const void *of;
    const char *key; /* NULL in a free slot */
    void *value;
};

static struct cib_table_slot *find_cib_slot(const struct cib_table *t, const void *of,
                                            const char *key)
{
    uint64_t hash = 14695981039346656037u ^ (uintptr_t)of;
    for (const char *s = key; *s; s++)
        hash = (hash ^ (unsigned char)*s) * 1099511628211u;
    size_t i = (hash ^ hash >> 32) & (t->capacity - 1);
    while (t->slots[i].key && (t->slots[i].of != of || strcmp(t->slots[i].key, key) != 0))
        i = (i + 1) & (t->capacity - 1);
    return &t->slots[i];
}

void *cib_get(const struct cib_table *t, const void *of, const char *key)
{
    return key && t->count > 0 ? find_cib_slot(t, of, key)->value : NULL;
}

static int grow_cib_table(struct cib_table *t)
{
    struct cib_table larger = {.memory = t->memory, .capacity = MAX(t->capacity * 2, (size_t)64)};
    larger.slots = cib_alloc(t->memory, larger.capacity * sizeof(*larger.slots));
    if (!larger.slots)
        return -ENOMEM;
    for (size_t i = 0; i < t->capacity; i++) {
        if (t->slots[i].key)
            *find_cib_slot(&larger, t->slots[i].of, t->slots[i].key) = t->slots[i];
    }
    larger.count = t->count;
    *t = larger;
    return 0;
}

int cib_put(struct cib_table *t, const void *of, const char *key, void *value)
{
    if (!key)
        return 0;
    if (t->count >= t->capacity / 2 && grow_cib_table(t) < 0)
        return -ENOMEM;
    struct cib_table_slot *slot = find_cib_slot(t, of, key);
    if (slot->key)
        return 0;
    *slot = (struct cib_table_slot){.of = of, .key = key, .value = value};
    t->count++;
    return 0;
}

int cib_parse(const char *text, size_t size, xmlDoc **ret)
{
    if (size > INT_MAX)
        return -EBADMSG;
    xmlDoc *d = xmlReadMemory(text, (int)size, "cib", NULL,
                              XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    const xmlError *error = xmlGetLastError();
    if (!d)
        return error && error->code == XML_ERR_NO_MEMORY ? -ENOMEM : -EBADMSG;
    if (d->intSubset || !xmlDocGetRootElement(d)) {
        xmlFreeDoc(d);
        return -EBADMSG;
    }
    *ret = d;
    return 0;
}

/* This is the hottest comparison of the adapter, and most names differ in their first letter. */
static bool is_same_name(const xmlChar *own, const char *name)
{
    return own[0] == (xmlChar)name[0] && strcmp((const char *)own, name) == 0;
}

const char *cib_attribute(const xmlNode *e, const char *name)
{
    for (const xmlAttr *a = e ? e->properties : NULL; a; a = a->next) {
        if (is_same_name(a->name, name))
            return a->children && a->children->content ? (const char *)a->children->content : "";
    }
    return NULL;
}

bool cib_has(const xmlNode *e, const char *attribute, const char *value)
{
    const char *own = cib_attribute(e, attribute);
    return own && strcmp(own, value) == 0;
}

bool cib_id_has_prefix(const xmlNode *e, const char *prefix)
{
    const char *id = cib_attribute(e, "id");
    return id && strncmp(id, prefix, strlen(prefix)) == 0;
}

bool cib_is(const xmlNode *e, const char *name)
{
    return e && strcmp((const char *)e->name, name) == 0;
}

static xmlNode *find_from(xmlNode *e, const char *name)
{
    while (e && (e->type != XML_ELEMENT_NODE || (name && !cib_is(e, name))))
        e = e->next;
    return e;
}

xmlNode *cib_first(const xmlNode *parent, const char *name)
{
    return parent ? find_from(parent->children, name) : NULL;
}

xmlNode *cib_next(const xmlNode *e, const char *name)
{
    return find_from(e->next, name);
}

const xmlNode *cib_find_primitive(const xmlNode *parent, const char *id)
{
    const xmlNode *found = NULL;
    CIB_FOREACH (n, parent, NULL) {
        found = found                                            ? found
                : cib_is(n, "primitive") && cib_has(n, "id", id) ? n
                                                                 : cib_find_primitive(n, id);
    }
    return found;
}

bool cib_is_mask(const char *s)
{
    return s && (strspn(s, "*") >= 3 || strcmp(s, "*REMOVED BY SUPPORTCONFIG*") == 0);
}

bool cib_true(const char *s, bool otherwise)
{
    static const char *const words[] = {"true", "on", "yes", "y", "1"};
    if (!s)
        return otherwise;
    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (strcasecmp(s, words[i]) == 0)
            return true;
    }
    return false;
}

int64_t cib_number(const char *s, int64_t otherwise)
{
    char *end;
    if (!s)
        return otherwise;
    if (strcasecmp(s, "INFINITY") == 0 || strcasecmp(s, "+INFINITY") == 0)
        return CIB_INFINITY;
    if (strcasecmp(s, "-INFINITY") == 0)
        return -CIB_INFINITY;
    errno = 0;
    long long v = strtoll(s, &end, 10);
    return end == s || errno ? otherwise : v;
}

bool cib_is_policy(const xmlNode *set)
{
    const char *id = cib_attribute(set, "id");
    return id && (strncmp(id, CIB_FAILBACK, strlen(CIB_FAILBACK)) == 0 ||
                  strncmp(id, CIB_HOLD, strlen(CIB_HOLD)) == 0);
}

bool cib_has_promoted_role(const xmlNode *e)
{
    return cib_has(e, "role", "Promoted") || cib_has(e, "role", "Master");
}

static int64_t clamp_ms(double ms)
{
    return ms > 0 && ms < 1e15 ? (int64_t)ms : ms > 0 ? (int64_t)1e15 : 0;
}

/* Reads a duration of ISO 8601, such as "P1DT2H30M". */
static int64_t iso_duration_ms(const char *s)
{
    double seconds = 0;
    bool in_time = false;
    for (s++; *s;) {
        if (*s == 'T') {
            in_time = true;
            s++;
            continue;
        }
        char *end;
        double n = strtod(s, &end);
        if (end == s || !*end)
            return 0;
        double unit = *end == 'Y'   ? 31557600
                      : *end == 'M' ? (in_time ? 60 : 2629800)
                      : *end == 'W' ? 604800
                      : *end == 'D' ? 86400
                      : *end == 'H' ? 3600
                      : *end == 'S' ? 1
                                    : 0;
        seconds += n * unit;
        s = end + 1;
    }
    return clamp_ms(seconds * 1000);
}

int64_t cib_duration_ms(const char *s)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"", 1000},     {"s", 1000},    {"sec", 1000},   {"ms", 1},
                 {"msec", 1},    {"us", 0.001},  {"usec", 0.001}, {"m", 60000},
                 {"min", 60000}, {"h", 3600000}, {"hr", 3600000}};
    if (!s)
        return 0;
    s += strspn(s, " \t");
    if (*s == 'P')
        return iso_duration_ms(s);
    char *end;
    double n = strtod(s, &end);
    if (end == s)
        return 0;
    end += strspn(end, " \t");
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        if (strcasecmp(end, units[i].name) == 0)
            return clamp_ms(n * units[i].ms);
    }
    return 0;
}

static const xmlNode *find_referenced(const xmlNode *parent, const char *name, const char *id)
{
    const xmlNode *found = NULL;
    for (const xmlNode *n = cib_first(parent, NULL); n && !found; n = cib_next(n, NULL))
        found = cib_is(n, name) && cib_has(n, "id", id) ? n : find_referenced(n, name, id);
    return found;
}

const xmlNode *cib_resolve(const xmlNode *n, const struct cib_table *ids)
{
    const char *id = cib_attribute(n, "id-ref");
    if (!id)
        return n;
    const xmlNode *other = ids ? cib_get(ids, NULL, id) : NULL;
    if (!other)
        other = find_referenced(cib_first(xmlDocGetRootElement(n->doc), "configuration"),
                                (const char *)n->name, id);
    return other ? other : n;
}

const xmlNode *cib_parent_resource(const xmlNode *resource)
{
    const xmlNode *up = resource ? resource->parent : NULL;
    return up && up->type == XML_ELEMENT_NODE && !cib_is(up, "resources") ? up : NULL;
}

xmlNode *cib_pairs(const xmlNode *set)
{
    /* Before 1.0 the pairs were in an element of their own. */
    xmlNode *pairs = cib_first(set, "attributes");
    return pairs ? pairs : (xmlNode *)set;
}

const char *cib_pair_field(const xmlNode *pair, const char *field, const struct cib_table *ids)
{
    const char *own = cib_attribute(pair, field);
    return own ? own : cib_attribute(cib_resolve(pair, ids), field);
}
