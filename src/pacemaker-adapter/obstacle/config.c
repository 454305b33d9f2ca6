/* SPDX-License-Identifier: MIT */
#include <regex.h>

#include "pacemaker-adapter/cib/internal.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/parking_ban.h"
#include "pacemaker-adapter/obstacle/internal.h"

/* Reads options as the state does, and finds the resources that a constraint names. */

static const xmlNode *find_by_xml_id(const struct obstacle_search *s, const char *id)
{
    const xmlNode *n = cib_get(&s->state->reader->ids, NULL, id);
    /* A remote node has the id of its connection. */
    return cib_is(n, "node") ? cib_find_primitive(cib_first(s->configuration, "resources"), id) : n;
}

const char *obstacle_option(const struct obstacle_search *s, const xmlNode *owner, const char *set,
                            const char *name)
{
    const struct cib_subject about = {.now = s->state->now};
    return name ? cib_option(owner, set, name, &s->state->reader->ids, &about) : NULL;
}

const char *obstacle_cluster_option(const struct cluster_state *s, const char *name)
{
    return cib_property(s->reader, name, NULL);
}

bool obstacle_is_fence_device(const struct cib_resource *r)
{
    return g_str_has_prefix(r->type, "stonith:");
}

bool obstacle_needs_member(const struct cib_resource *r)
{
    return r->part == CIB_PART_CONNECTION || obstacle_is_fence_device(r) ||
           (r->xml && cib_plain_meta(r->xml, "remote-node"));
}

const xmlNode *obstacle_outermost(const xmlNode *element)
{
    for (; element && element->parent && element->parent->type == XML_ELEMENT_NODE;
         element = element->parent)
        if (cib_is(element->parent, "resources"))
            return element;
    return NULL;
}

bool obstacle_has_instances(const xmlNode *element)
{
    return cib_is(element, "clone") || cib_is(element, "master") || cib_is(element, "bundle");
}

static struct primitive describe_element(const struct obstacle_search *s, const xmlNode *element)
{
    const xmlNode *top = obstacle_outermost(element),
                  *template_ = find_by_xml_id(s, cib_attribute(element, "template")),
                  *typed = template_ ? template_ : element;
    return (struct primitive){.xml = element,
                              .template_ = template_,
                              .group = element && cib_is(element->parent, "group") ? element->parent
                                                                                   : NULL,
                              .clone = obstacle_has_instances(top) ? top : NULL,
                              .class_ = cib_attribute(typed, "class"),
                              .provider = cib_attribute(typed, "provider"),
                              .agent = cib_attribute(typed, "type")};
}

const char *obstacle_meta(const struct obstacle_search *s, const xmlNode *element, const char *name)
{
    const struct primitive p = describe_element(s, element);
    return name ? cib_meta(s->state->reader, &p, name) : NULL;
}

bool obstacle_is_switched_off(const struct obstacle_search *s, const xmlNode *element)
{
    const char *role = obstacle_meta(s, element, "target-role");
    return role && g_ascii_strcasecmp(role, "Stopped") == 0;
}

bool obstacle_is_wanted(const struct cluster_state *state, const xmlNode *cib,
                        const xmlNode *primitive)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, NULL);
    return !obstacle_is_switched_off(&s, primitive);
}

const xmlNode *obstacle_element_of(const struct obstacle_search *s, const struct cib_resource *r)
{
    if (r->xml || r->orphan)
        return r->xml;
    const xmlNode *own = find_by_xml_id(s, r->id);
    return cib_is(own, "primitive") ? own : find_by_xml_id(s, r->group);
}

const char *obstacle_element_name(const xmlNode *element)
{
    const char *name = cib_plain_meta(element, "clusapi-name");
    return name ? name : cib_attribute(element, "id");
}

/* A part of a clone stands for the whole clone. */
static void append_element(const xmlNode *element, GPtrArray *elements)
{
    const xmlNode *top = obstacle_outermost(element);
    if (top)
        g_ptr_array_add(elements, (void *)(obstacle_has_instances(top) ? top : element));
}

static void append_users_of_template(const xmlNode *parent, const char *id, GPtrArray *elements)
{
    CIB_FOREACH (n, parent, NULL) {
        if (!cib_is(n, "primitive"))
            append_users_of_template(n, id, elements);
        else if (cib_has(n, "template", id))
            append_element(n, elements);
    }
}

static void append_element_or_users(const xmlNode *n, GPtrArray *elements)
{
    if (cib_is(n, "template"))
        append_users_of_template(n->parent, cib_attribute(n, "id"), elements);
    else
        append_element(n, elements);
}

void obstacle_expand_name(const struct obstacle_search *s, const char *name, GPtrArray *elements)
{
    const xmlNode *n = find_by_xml_id(s, name);
    /* A reference to a tag has the tag's id, and comes first. */
    CIB_FOREACH (tag, cib_is(n, "resource_ref") ? cib_first(s->configuration, "tags") : NULL,
                 "tag") {
        n = cib_has(tag, "id", name) ? tag : n;
    }
    append_element_or_users(n, elements);
    CIB_FOREACH (reference, cib_is(n, "tag") ? n : NULL, "obj_ref") {
        append_element_or_users(find_by_xml_id(s, cib_attribute(reference, "id")), elements);
    }
}

bool obstacle_is_within(const struct obstacle_search *s, const xmlNode *element)
{
    bool found = cib_has(element, "id", s->r->group);
    for (const xmlNode *n = obstacle_element_of(s, s->r); n && !found; n = n->parent)
        found = n == element;
    return found;
}

static bool means_resource(const struct obstacle_search *s, const char *name)
{
    g_autoptr(GPtrArray) elements = g_ptr_array_new();
    bool found = false;
    obstacle_expand_name(s, name, elements);
    for (guint i = 0; i < elements->len && !found; i++)
        found = obstacle_is_within(s, elements->pdata[i]);
    return found;
}

static bool matches_pattern(const char *id, const char *pattern)
{
    regex_t compiled;
    if (id && cib_is_pattern_of_one_id(pattern)) /* each parked resource has such a pattern */
        return cib_pattern_names_id(pattern, id);
    if (!id || regcomp(&compiled, pattern + (*pattern == '!'), REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    const bool found = regexec(&compiled, id, 0, NULL, 0) == 0;
    regfree(&compiled);
    return found != (*pattern == '!');
}

bool obstacle_is_constrained(const struct obstacle_search *s, const xmlNode *constraint)
{
    const char *pattern = cib_attribute(constraint, "rsc-pattern");
    if (!s->is_for_promotion &&
        (cib_has_promoted_role(constraint) || cib_has(constraint, "rsc-role", "Promoted") ||
         cib_has(constraint, "rsc-role", "Master")))
        return false;
    /* Pacemaker compares a pattern only with the ids of outermost elements. */
    if (pattern)
        return matches_pattern(
            cib_attribute(obstacle_outermost(obstacle_element_of(s, s->r)), "id"), pattern);
    bool found = means_resource(s, cib_attribute(constraint, "rsc"));
    CIB_FOREACH (each, constraint, "resource_set") {
        const xmlNode *set = cib_resolve(each, NULL);
        CIB_FOREACH (reference, !s->is_for_promotion && cib_has_promoted_role(set) ? NULL : set,
                     "resource_ref") {
            found = found || means_resource(s, cib_attribute(reference, "id"));
        }
    }
    return found;
}

struct cib_resource obstacle_resource_of(const struct obstacle_search *s, const xmlNode *primitive)
{
    const struct cluster_state *state = s->state;
    const struct primitive p = describe_element(s, primitive);
    const xmlNode *top = obstacle_outermost(primitive);
    const char *id = cib_attribute(primitive, "id"), *group = cib_attribute(top, "id");
    for (size_t i = 0; !p.clone && i < state->resource_count; i++)
        if (are_same_text(state->resources[i].id, id))
            return state->resources[i];
    const int64_t threshold = cib_number(obstacle_meta(s, primitive, "migration-threshold"), 0);
    struct cib_resource r = {.id = id ? id : "",
                             .name = id ? id : "",
                             .group = group ? group : "",
                             .type = are_same_text(p.class_, "stonith") ? "stonith:" : "",
                             .managed = cib_is_managed(state->reader, &p),
                             .wanted = !obstacle_is_switched_off(s, primitive),
                             .is_instance = true,
                             .is_critical = true,
                             .max_failures = threshold > 0 ? threshold : CIB_INFINITY,
                             .failure_timeout_ms =
                                 cib_duration_ms(obstacle_meta(s, primitive, "failure-timeout")),
                             .xml = primitive,
                             .template_ = p.template_};
    for (size_t i = 0; i < state->group_count; i++)
        r.in = state->groups[i].xml == top ? &state->groups[i] : r.in;
    return r;
}

bool obstacle_is_replica(const struct cluster_state *state, const xmlNode *cib,
                         const struct cib_resource *r)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, r);
    const xmlNode *top = r->xml ? obstacle_outermost(r->xml) : NULL;
    /* The container of a bundle stands for the instance in it. */
    for (size_t i = 0; r->in && cib_is(r->in->xml, "bundle") && i < state->resource_count; i++)
        if (state->resources[i].in == r->in && state->resources[i].awaits_promotion)
            return true;
    return r->awaits_promotion ||
           (top && obstacle_has_instances(top) &&
            (cib_is(top, "master") || cib_true(obstacle_meta(&s, top, "promotable"), false)));
}
