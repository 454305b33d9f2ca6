/* SPDX-License-Identifier: MIT */
#include "replay/patch.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

static xmlNode *must_have_node(xmlNode *n)
{
    if (!n)
        abort();
    return n;
}

static xmlNode *append_to_patch(xmlNode *parent, const char *name)
{
    return must_have_node(xmlNewChild(parent, NULL, (const xmlChar *)name, NULL));
}

static void put_attribute(xmlNode *n, const char *name, const char *value)
{
    if (!xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value))
        abort();
}

static xmlNode *append_copy(xmlNode *parent, const xmlNode *n, bool is_deep)
{
    return xmlAddChild(parent,
                       must_have_node(xmlDocCopyNode((xmlNode *)n, parent->doc, is_deep ? 1 : 2)));
}

xmlNode *patch_create(void)
{
    xmlDoc *doc = xmlNewDoc((const xmlChar *)"1.0");
    xmlNode *patch =
        must_have_node(doc ? xmlNewDocNode(doc, NULL, (const xmlChar *)"diff", NULL) : NULL);
    xmlDocSetRootElement(doc, patch);
    put_attribute(patch, "format", "2");
    return patch;
}

bool patch_is_empty(const xmlNode *patch)
{
    return !patch->children;
}

/* ---- single changes ---- */

static xmlNode *append_change(xmlNode *patch, const char *operation, const xmlNode *old)
{
    g_autoptr(GString) path = g_string_new(NULL);
    for (const xmlNode *n = old; n && n->type == XML_ELEMENT_NODE; n = n->parent) {
        const char *id = cib_attribute(n, "id");
        g_autofree char *step =
            id ? g_strdup_printf("/%s[@id='%s']", n->name, id) : g_strdup_printf("/%s", n->name);
        g_string_prepend(path, step);
    }
    xmlNode *change = append_to_patch(patch, "change");
    put_attribute(change, "operation", operation);
    put_attribute(change, "path", path->str);
    return change;
}

static void append_creation(xmlNode *patch, const xmlNode *old_parent, const xmlNode *new,
                            unsigned long position, bool is_deep)
{
    char text[24];
    xmlNode *change = append_change(patch, "create", old_parent);
    g_snprintf(text, sizeof(text), "%lu", position);
    put_attribute(change, "position", text);
    append_copy(change, new, is_deep);
}

void patch_add_child(xmlNode *patch, const xmlNode *old_parent, const xmlNode *new, bool is_deep)
{
    append_creation(patch, old_parent, new, xmlChildElementCount((xmlNode *)old_parent), is_deep);
}

void patch_add_deletion(xmlNode *patch, const xmlNode *old)
{
    append_change(patch, "delete", old);
}

static const char *value_of_attribute(const xmlAttr *a)
{
    return a->children && a->children->content ? (const char *)a->children->content : "";
}

/* Nearly all elements are equal, and have their attributes in the same order. */
static bool have_same_attributes(const xmlNode *old, const xmlNode *new)
{
    const xmlAttr *a = old->properties, *b = new->properties;
    for (; a && b; a = a->next, b = b->next) {
        const char *value = strcmp((const char *)a->name, (const char *)b->name) == 0
                                ? value_of_attribute(b)
                                : cib_attribute(new, (const char *)a->name);
        if (!value || strcmp(value_of_attribute(a), value) != 0)
            return false;
    }
    return !a && !b;
}

static void list_changed_attribute(xmlNode *list, const xmlAttr *a, const char *value)
{
    xmlNode *each = append_to_patch(list, "change-attr");
    put_attribute(each, "name", (const char *)a->name);
    put_attribute(each, "operation", value ? "set" : "unset");
    if (value)
        put_attribute(each, "value", value);
}

void patch_add_attributes(xmlNode *patch, const xmlNode *old, const xmlNode *new)
{
    if (have_same_attributes(old, new))
        return;
    xmlNode *change = append_change(patch, "modify", old);
    xmlNode *list = append_to_patch(change, "change-list");
    for (const xmlAttr *a = new->properties; a; a = a->next)
        if (!cib_has(old, (const char *)a->name, value_of_attribute(a)))
            list_changed_attribute(list, a, value_of_attribute(a));
    for (const xmlAttr *a = old->properties; a; a = a->next)
        if (!cib_attribute(new, (const char *)a->name))
            list_changed_attribute(list, a, NULL);
    append_copy(append_to_patch(change, "change-result"), new, false);
}

/* ---- differences ---- */

static bool are_twins(const xmlNode *a, const xmlNode *b)
{
    return a && strcmp((const char *)a->name, (const char *)b->name) == 0 &&
           g_strcmp0(cib_attribute(a, "id"), cib_attribute(b, "id")) == 0;
}

xmlNode *patch_find_twin(const xmlNode *parent, const xmlNode *element)
{
    CIB_FOREACH (child, parent, NULL) {
        if (are_twins(child, element))
            return child;
    }
    return NULL;
}

/* Returns the twin of an element, which is usually the one after the last twin. */
static const xmlNode *find_next_twin(const xmlNode *parent, const xmlNode **last,
                                     const xmlNode *element)
{
    const xmlNode *next = *last ? cib_next(*last, NULL) : cib_first(parent, NULL);
    const xmlNode *twin = are_twins(next, element) ? next : patch_find_twin(parent, element);
    *last = twin ? twin : *last;
    return twin;
}

/* A child that has moved is deleted, and recreated. */
void patch_add_differences(xmlNode *patch, const xmlNode *old, const xmlNode *new)
{
    const xmlNode *next = cib_first(old, NULL);
    unsigned long position = 0;
    patch_add_attributes(patch, old, new);
    CIB_FOREACH (child, new, NULL) {
        const xmlNode *twin = next;
        while (twin && !are_twins(twin, child))
            twin = cib_next(twin, NULL);
        for (; twin && next != twin; next = cib_next(next, NULL))
            patch_add_deletion(patch, next);
        if (twin) {
            patch_add_differences(patch, twin, child);
            next = cib_next(twin, NULL);
        } else {
            append_creation(patch, old, child, position, true);
        }
        position++;
    }
    for (; next; next = cib_next(next, NULL))
        patch_add_deletion(patch, next);
}

static xmlNode *append_patch(GPtrArray *patches)
{
    xmlNode *patch = patch_create();
    g_ptr_array_add(patches, patch);
    return patch;
}

void patch_list_differences(GPtrArray *patches, const xmlNode *old, const xmlNode *new)
{
    const xmlNode *last = NULL;
    CIB_FOREACH (child, old, NULL) {
        if (!find_next_twin(new, &last, child))
            patch_add_deletion(append_patch(patches), child);
    }
    last = NULL;
    CIB_FOREACH (child, new, NULL) {
        const xmlNode *twin = find_next_twin(old, &last, child);
        if (!twin) {
            patch_add_child(append_patch(patches), old, child, true);
            continue;
        }
        if (!have_same_attributes(twin, child))
            patch_add_attributes(append_patch(patches), twin, child);
        patch_list_differences(patches, twin, child);
    }
}

/* ---- versions ---- */

static const char *const counters[] = {"admin_epoch", "epoch", "num_updates", NULL};

bool patch_has_same_head(const xmlNode *old, const xmlNode *new)
{
    for (const xmlAttr *a = new->properties; a; a = a->next)
        if (!g_strv_contains(counters, (const char *)a->name) &&
            !cib_has(old, (const char *)a->name, value_of_attribute(a)))
            return false;
    return true;
}

bool patch_changes(const xmlNode *patch, const char *path)
{
    CIB_FOREACH (change, patch, "change") {
        if (g_str_has_prefix(cib_attribute(change, "path"), path))
            return true;
    }
    return false;
}

/* The versions are made up, because one difference between two files becomes several patches. */
void patch_add_version(xmlNode *patch, const xmlNode *cib, const xmlNode *head)
{
    const size_t counted = patch_changes(patch, "/cib/configuration") ? 1 : 2;
    xmlNode *version = append_to_patch(patch, "version");
    xmlNode *source = append_to_patch(version, "source"),
            *target = append_to_patch(version, "target");
    xmlNode *result = must_have_node(xmlDocCopyNode((xmlNode *)(head ? head : cib), patch->doc, 2));
    for (size_t k = 0; counters[k]; k++) {
        char text[24];
        const int64_t number = cib_number(cib_attribute(cib, counters[k]), 0);
        g_snprintf(text, sizeof(text), "%" PRId64, number);
        put_attribute(source, counters[k], text);
        g_snprintf(text, sizeof(text), "%" PRId64, number + (k == counted));
        put_attribute(target, counters[k], text);
        put_attribute(result, counters[k], text);
    }
    patch_add_attributes(patch, cib, result);
    xmlFreeNode(result);
}
