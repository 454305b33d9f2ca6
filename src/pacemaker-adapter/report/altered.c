/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/altered.h"

#include <string.h>

#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/properties/properties.h"
#include "pacemaker-adapter/properties/stored_text.h"

static void note_altered(GHashTable *all, const char *id, unsigned parts)
{
    if (id && parts)
        g_hash_table_insert(
            all, (void *)id,
            GUINT_TO_POINTER(GPOINTER_TO_UINT(g_hash_table_lookup(all, id)) | parts));
}

/* ---- constraints ---- */

static bool has_usual_attribute(const xmlNode *n, const char *name, const char *usual)
{
    return !cib_attribute(n, name) || cib_has(n, name, usual);
}

bool altered_is_binding(const xmlNode *n)
{
    if (cib_is(n, "rsc_colocation"))
        return cib_number(cib_attribute(n, "score"), 0) >= CIB_INFINITY &&
               has_usual_attribute(n, "node-attribute", "#uname");
    return has_usual_attribute(n, "kind", "Mandatory") &&
           cib_number(cib_attribute(n, "score"), CIB_INFINITY) > 0 &&
           cib_true(cib_attribute(n, "symmetrical"), true) &&
           has_usual_attribute(n, "first-action", "start") &&
           has_usual_attribute(n, "then-action", "start");
}

static void add_tie(GHashTable *ties, const char *kind, const char *id, const char *other)
{
    if (id && other)
        g_hash_table_add(ties, g_strjoin(" ", kind, id, other, NULL));
}

static bool has_tie(GHashTable *ties, const char *kind, const char *id, const char *other)
{
    g_autofree char *key = g_strjoin(" ", kind, id, other, NULL);
    return g_hash_table_contains(ties, key);
}

/* An administrator's constraint counts if it says the same as ours. */
static GHashTable *collect_ties(const xmlNode *constraints)
{
    GHashTable *ties = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    CIB_FOREACH (n, constraints, NULL) {
        const char *rsc = cib_attribute(n, "rsc"), *with = cib_attribute(n, "with-rsc");
        if (with && cib_number(cib_attribute(n, "score"), 0) < 0) {
            add_tie(ties, "apart", rsc, with);
            add_tie(ties, "apart", with, rsc);
        } else if (altered_is_binding(n)) {
            add_tie(ties, "with", rsc, with);
            add_tie(ties, "after", cib_attribute(n, "then"), cib_attribute(n, "first"));
        }
    }
    return ties;
}

/* ---- members ---- */

const xmlNode *altered_find_operation(const xmlNode *primitive, const char *name)
{
    const xmlNode *found = NULL;
    CIB_FOREACH (op, cib_first(primitive, "operations"), "op") {
        found = cib_has(op, "name", name) ? op : found;
    }
    return found;
}

/* PendingTimeout shows only the limit of the start. A resource that was moved into the group may
 * never have had one for its stop. */
static bool has_lost_stop(const struct cib_resource *r)
{
    return !r->template_ && cib_plain_meta(r->xml, "clusapi-id") &&
           cib_attribute(altered_find_operation(r->xml, "start"), "timeout") &&
           !altered_find_operation(r->xml, "stop");
}

static unsigned find_altered_of_member(GHashTable *ties, const struct cib_resource *r)
{
    return (has_tie(ties, "with", r->id, r->in->id) ? 0 : ALTERED_COLOCATION) |
           (has_tie(ties, "after", r->id, r->in->id) ? 0 : ALTERED_ORDER) |
           (has_lost_stop(r) ? ALTERED_STOP : 0);
}

/* ---- anchors ---- */

static int64_t stored_number(const xmlNode *anchor, const char *name, int64_t otherwise)
{
    const char *text = cib_plain_meta(anchor, name);
    return text ? g_ascii_strtoll(text, NULL, 10) : otherwise;
}

int64_t altered_due_priority(const xmlNode *anchor)
{
    return stored_number(anchor, COMMON_PREFIX "Priority", USUAL_PRIORITY) - USUAL_PRIORITY;
}

static const char *stored_class_names(const xmlNode *anchor)
{
    const char *names = cib_plain_meta(anchor, COMMON_PREFIX "AntiAffinityClassNames");
    return names && *names ? names : NULL;
}

const char *altered_due_stickiness(const xmlNode *anchor)
{
    if (stored_number(anchor, COMMON_PREFIX "AutoFailbackType", 0) != 1)
        return stored_class_names(anchor) ? STICKINESS_APART : STICKINESS;
    return stored_number(anchor, COMMON_PREFIX "FailbackWindowStart", 24) < 24 ? NULL : "0";
}

/* An administrator may give a priority to a group that has none, and choose how sticky one is. */
static unsigned find_altered_of_anchor(const xmlNode *anchor)
{
    const char *due = altered_due_stickiness(anchor);
    const bool is_sticky = cib_number(cib_plain_meta(anchor, "resource-stickiness"), 0) > 0;
    const bool has_other_priority =
        altered_due_priority(anchor) != 0 &&
        stored_number(anchor, "priority", 0) != altered_due_priority(anchor);
    return (has_other_priority ? ALTERED_PRIORITY : 0) |
           (due && is_sticky == (strcmp(due, "0") == 0) ? ALTERED_STICKINESS : 0);
}

/* `classes` maps each class name to the ids of the groups that have come before. */
static void check_classes(GHashTable *all, GHashTable *ties, json_t *classes,
                          const struct cib_group *g)
{
    if (!stored_class_names(g->xml))
        return;
    g_autofree char *text = stored_text_decode(stored_class_names(g->xml));
    g_auto(GStrv) names = g_strsplit(text, "\n", 0);
    for (char **name = names; *name; name++) {
        if (!json_object_get(classes, *name))
            json_set_value(classes, *name, json_must(json_object()));
        json_t *others = json_object_get(classes, *name), *unused;
        const char *other;
        json_object_foreach (others, other, unused)
            if (strcmp(other, g->id) != 0 && !has_tie(ties, "apart", g->id, other))
                note_altered(all, g->id, ALTERED_APART);
        json_set_value(others, g->id, json_null());
    }
}

/* ---- all of them ---- */

GHashTable *altered_find(const xmlNode *cib, const struct cluster_state *s)
{
    const xmlNode *constraints = cib_first(cib_first(cib, "configuration"), "constraints");
    g_autoptr(GHashTable) ties = collect_ties(constraints);
    json_auto_t *classes = json_must(json_object());
    GHashTable *all = g_hash_table_new(g_str_hash, g_str_equal);
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->xml && r->in && r->in->has_anchor)
            note_altered(all, r->id, find_altered_of_member(ties, r));
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++) {
        if (!g->has_anchor)
            continue;
        note_altered(all, g->id, find_altered_of_anchor(g->xml));
        check_classes(all, ties, classes, g);
    }
    CIB_FOREACH (n, constraints, "rsc_order") {
        if (cib_id_has_prefix(n, ALTERED_DEPENDENCY_PREFIX) && !altered_is_binding(n))
            note_altered(all, cib_attribute(n, "then"), ALTERED_DEPENDENCY);
    }
    return all;
}

char *altered_describe(unsigned parts)
{
    static const char *const names[] = {"colocation with its group",
                                        "order after its group",
                                        "order after a provider",
                                        "stop operation",
                                        "priority",
                                        "resource-stickiness",
                                        "colocation against a group of its class"};
    GString *text = g_string_new(NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++)
        if (parts & 1u << i)
            g_string_append_printf(text, "%s%s", text->len > 0 ? ", " : "", names[i]);
    return g_string_free(text, FALSE);
}
