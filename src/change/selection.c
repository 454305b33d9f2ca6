/* SPDX-License-Identifier: MIT */
#include "change/selection.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

/* The wire form has the objects, the groups and the types. Each list is a 32-bit number of entries,
 * or NOT_GIVEN, and then the entries, each with its NUL. */
#define NOT_GIVEN UINT32_MAX

struct name_set {
    struct map *exact; /* NULL if the list is not given, so that the set has every name */
    const char **patterns;
    size_t pattern_count, pattern_capacity;
};

struct selection {
    struct buffer wire; /* owns the patterns */
    struct pattern_total patterns;
    struct name_set objects[OBJECT_QUORUM + 1], groups, types;
};

/* ---- names ---- */

/* Moves past one character of a text that has not ended, and returns it without its case. */
static uint32_t take_folded_character(const char **text)
{
    uint32_t c = (uint8_t)(*text)[0];
    const size_t used = c < 0x80 ? 1 : utf8_decode(*text, strnlen(*text, 4), &c);
    *text += MAX(used, (size_t)1);
    return text_fold_codepoint(c);
}

/* After a mismatch only the last star takes one more character: it can take all that an earlier one
 * could. So the time is at most the product of the two lengths. */
static bool pattern_matches_name(const char *pattern, const char *name)
{
    const char *after_star = NULL, *star_end = NULL;
    while (*name) {
        if (*pattern == '*') {
            after_star = ++pattern;
            star_end = name;
        } else if (!*pattern || take_folded_character(&pattern) != take_folded_character(&name)) {
            if (!after_star)
                return false;
            take_folded_character(&star_end);
            pattern = after_star;
            name = star_end;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

/* A pattern is not compared with the id, or "a*" would select objects by chance. */
static bool name_set_has(const struct name_set *set, const char *id, const char *name)
{
    if (!set->exact || (name && map_get(set->exact, name)) ||
        (id && *id && map_get(set->exact, id)))
        return true;
    for (size_t i = 0; name && i < set->pattern_count; i++)
        if (pattern_matches_name(set->patterns[i], name))
            return true;
    return false;
}

static int name_set_add(struct selection *s, struct name_set *set, const char *entry)
{
    if (!strchr(entry, '*')) {
        const int r = map_put(set->exact, entry, set);
        return r == -EEXIST ? 0 : r;
    }
    if (strcmp(entry, "*") != 0) {
        s->patterns.count++;
        s->patterns.bytes += strlen(entry);
    }
    if (s->patterns.bytes > SELECTION_MAX_PATTERN_BYTES)
        return -E2BIG;
    if (!ARRAY_RESERVE(set->patterns, set->pattern_capacity, set->pattern_count + 1))
        return -ENOMEM;
    set->patterns[set->pattern_count++] = entry;
    return 0;
}

static void name_set_fini(struct name_set *set)
{
    map_destroy(set->exact);
    free(set->patterns);
}

/* ---- the wire form ---- */

static int selection_add_object(struct selection *s, const char *entry)
{
    const size_t length = strcspn(entry, "/");
    for (unsigned type = OBJECT_NONE + 1; type < ARRAY_SIZE(s->objects); type++) {
        const char *name = object_type_name(type);
        if (strncmp(name, entry, length) == 0 && name[length] == '\0')
            return name_set_add(s, &s->objects[type], entry[length] ? entry + length + 1 : "*");
    }
    return -EINVAL;
}

/* Reads one list into its sets. Only the list of objects has several, one for each type. */
static int selection_read_list(struct selection *s, struct reader *in, struct name_set *sets,
                               size_t set_count)
{
    const uint32_t count = reader_u32(in);
    if (count == NOT_GIVEN)
        return 0;
    for (size_t i = 0; i < set_count; i++)
        if (!(sets[i].exact = map_create()))
            return -ENOMEM;
    for (uint32_t i = 0; i < count; i++) {
        const char *entry = (const char *)in->data + in->at;
        const size_t length = strnlen(entry, reader_left(in));
        if (!reader_bytes(in, length + 1) || !text_is_utf8(entry, length))
            return -EINVAL;
        const int r = set_count > 1 ? selection_add_object(s, entry) : name_set_add(s, sets, entry);
        if (r < 0)
            return r;
    }
    return 0;
}

int selection_decode(const void *data, size_t size, struct selection **ret)
{
    if (size == 0) {
        *ret = NULL;
        return 0;
    }
    if (size > SELECTION_MAX_SIZE)
        return -E2BIG;
    _cleanup_(selection_destroyp) struct selection *s = calloc(1, sizeof(*s));
    if (!s || buffer_append(&s->wire, data, size) < 0)
        return -ENOMEM;
    struct reader in = reader_over(s->wire.data, size);
    int r = selection_read_list(s, &in, s->objects, ARRAY_SIZE(s->objects));
    if (r == 0)
        r = selection_read_list(s, &in, &s->groups, 1);
    if (r == 0)
        r = selection_read_list(s, &in, &s->types, 1);
    if (r < 0)
        return r;
    if (in.failed || reader_left(&in) > 0)
        return -EINVAL;
    *ret = TAKE_PTR(s);
    return 0;
}

int selection_encode(const struct selection *s, struct buffer *out)
{
    return s ? buffer_append(out, s->wire.data, s->wire.size) : 0;
}

int selection_copy(const struct selection *s, struct selection **ret)
{
    return selection_decode(s ? s->wire.data : NULL, s ? s->wire.size : 0, ret);
}

static void selection_write_list(struct buffer *out, const char *const *list)
{
    uint32_t count = 0;
    while (list && list[count])
        count++;
    buffer_append_u32(out, list ? count : NOT_GIVEN);
    for (uint32_t i = 0; i < count; i++)
        buffer_append(out, list[i], strlen(list[i]) + 1);
}

int selection_create(const char *const *objects, const char *const *groups,
                     const char *const *types, struct selection **ret)
{
    _cleanup_(buffer_fini) struct buffer wire = {0};
    if (objects || groups || types) {
        selection_write_list(&wire, objects);
        selection_write_list(&wire, groups);
        selection_write_list(&wire, types);
    }
    return buffer_failed(&wire) ? -ENOMEM : selection_decode(wire.data, wire.size, ret);
}

void selection_destroy(struct selection *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(s->objects); i++)
        name_set_fini(&s->objects[i]);
    name_set_fini(&s->groups);
    name_set_fini(&s->types);
    buffer_fini(&s->wire);
    free(s);
}

void selection_count_patterns(const struct selection *s, struct pattern_total *total)
{
    total->count += s ? s->patterns.count : 0;
    total->bytes += s ? s->patterns.bytes : 0;
}

bool selection_allows_patterns(struct pattern_total total)
{
    return total.count <= SELECTION_MAX_PATTERNS && total.bytes <= SELECTION_MAX_PATTERN_BYTES;
}

/* ---- matching ---- */

bool selection_admits_type(const struct selection *s, enum object_type type)
{
    const struct map *exact = selection_exact_objects(s, type);
    if (exact && map_count(exact) == 0)
        return false;
    return !s || type == OBJECT_RESOURCE ||
           ((!s->groups.exact || type == OBJECT_GROUP) &&
            (!s->types.exact || type == OBJECT_RESOURCE_TYPE));
}

bool selection_matches_but_for_group(const struct selection *s, const struct selection_object *o)
{
    return !s ||
           (selection_admits_type(s, o->type) &&
            name_set_has(&s->objects[o->type], o->id, o->name) &&
            name_set_has(&s->types, NULL, o->type == OBJECT_RESOURCE ? o->type_name : o->name));
}

bool selection_matches_group(const struct selection *s, const char *id, const char *name)
{
    return !s || name_set_has(&s->groups, id, name);
}

bool selection_matches(const struct selection *s, const struct selection_object *o)
{
    return selection_matches_but_for_group(s, o) &&
           (o->type == OBJECT_RESOURCE ? selection_matches_group(s, o->group_id, o->group_name)
                                       : selection_matches_group(s, o->id, o->name));
}

bool selection_has_groups(const struct selection *s)
{
    return s && s->groups.exact;
}

const struct map *selection_exact_objects(const struct selection *s, enum object_type type)
{
    return s && s->objects[type].pattern_count == 0 ? s->objects[type].exact : NULL;
}

const struct map *selection_exact_groups(const struct selection *s)
{
    return s && s->groups.pattern_count == 0 ? s->groups.exact : NULL;
}
