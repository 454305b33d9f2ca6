/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/edit.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"

void cib_edit_begin(struct cib_edit *e, const xmlNode *cib)
{
    *e = (struct cib_edit){.configuration = cib_first(cib, "configuration")};
    if (!e->configuration)
        cib_edit_refuse(e, ERR_CLUSTER_NODE_NOT_READY, "Pacemaker has no configuration yet");
}

void cib_edit_fini(struct cib_edit *e)
{
    if (e->update)
        xmlFreeDoc(e->update->doc);
    buffer_fini(&e->remove);
    free(e->reason);
    *e = (struct cib_edit){0};
}

void cib_edit_refuse(struct cib_edit *e, uint32_t code, const char *reason, ...)
{
    va_list args;
    if (e->code)
        return;
    e->code = code;
    va_start(args, reason);
    if (vasprintf(&e->reason, reason, args) < 0)
        e->reason = NULL;
    va_end(args);
}

static void *refuse_for_memory(struct cib_edit *e)
{
    cib_edit_refuse(e, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    return NULL;
}

/* ---- reading ---- */

/* Returns the element with this id at any depth below `parent`. A name of NULL matches all
 * elements, including references, which have the id of their target. */
static const xmlNode *find_id(const xmlNode *parent, const char *name, const char *id)
{
    const xmlNode *found = NULL;
    CIB_FOREACH (n, parent, NULL) {
        found = cib_has(n, "id", id) && (!name || cib_is(n, name)) ? n : find_id(n, name, id);
        if (found)
            break;
    }
    return found;
}

/* Works like find_id() within the configuration. */
static const xmlNode *find_configured_id(const struct cib_edit *e, const xmlNode *parent,
                                         const char *name, const char *id)
{
    const xmlNode *first = e->index && id ? cib_get(&e->index->ids, NULL, id) : NULL;
    if (e->index && !first)
        return NULL;
    for (const xmlNode *n = first; n && (!name || cib_is(first, name)); n = n->parent)
        if (n->parent == parent)
            return first;
    return find_id(parent, name, id);
}

const xmlNode *cib_resource_xml(const struct cib_edit *e, const char *id)
{
    return id ? find_configured_id(e, cib_first(e->configuration, "resources"), NULL, id) : NULL;
}

const xmlNode *cib_edit_original(const struct cib_edit *e, const xmlNode *n)
{
    return find_configured_id(e, e->configuration, (const char *)n->name, cib_attribute(n, "id"));
}

static const xmlNode *enclosing_element(const xmlNode *n, const char *name)
{
    while (n && (n->type != XML_ELEMENT_NODE || !cib_is(n, name)))
        n = n->parent;
    return n;
}

const xmlNode *cib_template_of(const xmlNode *resource)
{
    const char *id = cib_attribute(resource, "template");
    CIB_FOREACH (n, id ? enclosing_element(resource, "resources") : NULL, "template") {
        if (cib_has(n, "id", id))
            return n;
    }
    return NULL;
}

static bool has_id_reference(const xmlNode *within, const char *id)
{
    CIB_FOREACH (n, within, NULL) {
        if (cib_has(n, "id-ref", id) || has_id_reference(n, id))
            return true;
    }
    return false;
}

bool cib_is_referred_to(const struct cib_edit *e, const char *id)
{
    return (!e->index || cib_get(&e->index->references, NULL, id)) &&
           has_id_reference(e->configuration, id);
}

/* ---- changing ---- */

bool cib_edit_changes_element(const xmlNode *n)
{
    bool found = cib_is(n, "resource_ref");
    for (const xmlAttr *a = n ? n->properties : NULL; a; a = a->next)
        found = found || strcmp((const char *)a->name, "id") != 0;
    return found;
}

static bool has_values(const xmlNode *n)
{
    bool found = cib_edit_changes_element(n);
    for (const xmlNode *c = cib_first(n, NULL); c && !found; c = cib_next(c, NULL))
        found = has_values(c);
    return found;
}

bool cib_edit_has_update(const struct cib_edit *e)
{
    return has_values(e->update);
}

static xmlNode *root_of_update(struct cib_edit *e)
{
    if (e->code || e->update)
        return e->code ? NULL : e->update;
    xmlDoc *doc = xmlNewDoc((const xmlChar *)"1.0");
    xmlNode *root = doc ? xmlNewDocNode(doc, NULL, (const xmlChar *)"configuration", NULL) : NULL;
    if (!root) {
        xmlFreeDoc(doc);
        return refuse_for_memory(e);
    }
    xmlDocSetRootElement(doc, root);
    e->update = root;
    return root;
}

xmlNode *cib_edit_add(struct cib_edit *e, xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = e->code || !parent ? NULL : xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
    if (!e->code && !n)
        return refuse_for_memory(e);
    if (id)
        cib_edit_attribute(e, n, "id", id);
    return n;
}

void cib_edit_attribute(struct cib_edit *e, xmlNode *n, const char *name, const char *value)
{
    if (!e->code && !xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value))
        refuse_for_memory(e);
}

xmlNode *cib_edit_section(struct cib_edit *e, const char *name)
{
    xmlNode *root = root_of_update(e), *section = cib_first(root, name);
    return section ? section : cib_edit_add(e, root, name, NULL);
}

/* The update repeats the elements around a changed one, with nothing but their ids. */
xmlNode *cib_edit_existing(struct cib_edit *e, const xmlNode *n)
{
    if (n == e->configuration)
        return root_of_update(e);
    xmlNode *parent = cib_edit_existing(e, n->parent);
    const char *name = (const char *)n->name, *id = cib_attribute(n, "id");
    for (xmlNode *same = cib_first(parent, name); same; same = cib_next(same, NULL))
        if (cib_is(same, name) && (!id || cib_has(same, "id", id)))
            return same;
    return cib_edit_add(e, parent, name, id);
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

/* Returns a malloc'ed id that is valid and unused. An XML id begins with a letter, and has letters,
 * digits and a few signs. */
static char *choose_unused_id(struct cib_edit *e, const char *wanted)
{
    _cleanup_free_ char *base = text_format("%s%s", is_letter(*wanted) ? "" : "_", wanted);
    for (char *c = base; c && *c; c++)
        *c = is_letter(*c) || strchr("-.0123456789", *c) ? *c : '-';
    char *id = base ? strdup(base) : NULL;
    for (unsigned n = 2;
         id && (find_configured_id(e, e->configuration, NULL, id) || find_id(e->update, NULL, id));
         n++) {
        free(id);
        id = text_format("%s-%u", base, n);
    }
    return id;
}

xmlNode *cib_edit_new(struct cib_edit *e, xmlNode *parent, const char *name, const char *id, ...)
{
    _cleanup_free_ char *wanted = NULL;
    va_list args;
    if (e->code)
        return NULL;
    va_start(args, id);
    if (vasprintf(&wanted, id, args) < 0)
        wanted = NULL;
    va_end(args);
    _cleanup_free_ char *chosen = wanted ? choose_unused_id(e, wanted) : NULL;
    return chosen ? cib_edit_add(e, parent, name, chosen) : refuse_for_memory(e);
}

/* A reference has the id of its target, so the path needs the id of the parent too. */
static void append_removal(struct cib_edit *e, const xmlNode *n)
{
    const char *id = cib_attribute(n, "id"), *parent = cib_attribute(n->parent, "id");
    if (e->code)
        return;
    if (!id || strchr(id, '\'') || (parent && strchr(parent, '\''))) {
        cib_edit_refuse(e, ERR_NOT_SUPPORTED,
                        "a <%s> of the configuration has no usable id; remove it with 'cibadmin'",
                        (const char *)n->name);
        return;
    }
    buffer_printf(&e->remove, "%s/cib/configuration//%s", e->remove.size ? "|" : "",
                  (const char *)n->parent->name);
    if (parent)
        buffer_printf(&e->remove, "[@id='%s']", parent);
    if (buffer_printf(&e->remove, "/%s[@id='%s']", (const char *)n->name, id) < 0)
        refuse_for_memory(e);
}

static bool contains_element_id(const xmlNode *n, const char *id)
{
    /* The id of a reference is that of its target. */
    bool found = cib_has(n, "id", id) && !cib_is(n, "resource_ref") && !cib_is(n, "obj_ref");
    for (const xmlNode *child = cib_first(n, NULL); child && !found; child = cib_next(child, NULL))
        found = contains_element_id(child, id);
    return found;
}

/* The schema refuses an ACL's permission for an element that does not exist. Its role stays, even
 * if it becomes empty, because users and groups refer to that. */
static void remove_permissions_within(struct cib_edit *e, const xmlNode *n)
{
    CIB_FOREACH (role, cib_first(e->configuration, "acls"), "acl_role") {
        CIB_FOREACH (permission, role, "acl_permission") {
            const char *reference = cib_attribute(permission, "reference");
            if (reference && contains_element_id(n, reference))
                append_removal(e, permission);
        }
    }
}

void cib_edit_remove(struct cib_edit *e, const xmlNode *n)
{
    append_removal(e, n);
    remove_permissions_within(e, n);
}

xmlXPathObject *cib_edit_find_removed(const struct cib_edit *e, const xmlNode *cib)
{
    _cleanup_free_ char *path = strndup((const char *)e->remove.data, e->remove.size);
    xmlXPathContext *context = path ? xmlXPathNewContext(cib->doc) : NULL;
    xmlXPathObject *found = context ? xmlXPathEvalExpression((const xmlChar *)path, context) : NULL;
    xmlXPathFreeContext(context);
    return found;
}
