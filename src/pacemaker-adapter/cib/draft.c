/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/draft.h"

#include <glib.h>
#include <stdlib.h>

#include "pacemaker-adapter/cib/apply.h"

struct cib_draft {
    xmlDoc *document;
    struct cib_arena *memory;
    struct cib_index index;
    GHashTable *added;   /* set of the elements that the original lacks */
    GHashTable *changed; /* set of the elements whose attributes have changed */
    GPtrArray *retired;  /* elements and attributes that are no longer in the document */
    struct cib_edit all; /* has the removals from the original */
};

static xmlNode *configuration_of_draft(const struct cib_draft *d)
{
    return cib_first(xmlDocGetRootElement(d->document), "configuration");
}

static void index_draft_element(struct cib_draft *d, xmlNode *n, bool is_added)
{
    if (cib_put(&d->index.ids, NULL, cib_attribute(n, "id"), n) < 0 ||
        cib_put(&d->index.references, NULL, cib_attribute(n, "id-ref"), n) < 0)
        abort();
    if (is_added)
        g_hash_table_add(d->added, n);
    CIB_FOREACH (inner, n, NULL) {
        index_draft_element(d, inner, is_added);
    }
}

struct cib_draft *cib_draft_create(const xmlNode *cib)
{
    struct cib_draft *d = g_new(struct cib_draft, 1);
    *d = (struct cib_draft){.document = cib_copy_document(cib),
                            .index = {.ids.memory = &d->memory, .references.memory = &d->memory},
                            .added = g_hash_table_new(NULL, NULL),
                            .changed = g_hash_table_new(NULL, NULL),
                            .retired = g_ptr_array_new_with_free_func((GDestroyNotify)xmlFreeNode)};
    if (!d->document)
        abort();
    cib_edit_begin(&d->all, xmlDocGetRootElement(d->document));
    index_draft_element(d, configuration_of_draft(d), false);
    return d;
}

void cib_draft_destroy(struct cib_draft *d)
{
    cib_edit_fini(&d->all);
    g_ptr_array_unref(d->retired);
    g_hash_table_unref(d->changed);
    g_hash_table_unref(d->added);
    cib_arena_destroy(d->memory);
    xmlFreeDoc(d->document);
    g_free(d);
}

const xmlDoc *cib_draft_document(const struct cib_draft *d)
{
    return d->document;
}

void cib_draft_begin_edit(const struct cib_draft *d, struct cib_edit *e)
{
    cib_edit_begin(e, xmlDocGetRootElement(d->document));
    e->index = &d->index;
}

/* ---- an edit changes the draft ---- */

static void retire_from_draft(struct cib_draft *d, xmlNode *n)
{
    xmlUnlinkNode(n);
    g_ptr_array_add(d->retired, n);
}

static void set_draft_attribute(struct cib_draft *d, xmlNode *n, const xmlChar *name,
                                const char *value)
{
    if (cib_has(n, (const char *)name, value))
        return;
    xmlAttr *old = xmlHasProp(n, name);
    if (old)
        retire_from_draft(d, (xmlNode *)old);
    if (!xmlNewProp(n, name, (const xmlChar *)value))
        abort();
    g_hash_table_add(d->changed, n);
}

static xmlNode *find_draft_counterpart(const struct cib_draft *d, const xmlNode *parent,
                                       const xmlNode *update)
{
    const char *id = cib_attribute(update, "id");
    if (id && !cib_get(&d->index.ids, NULL, id))
        return NULL;
    CIB_FOREACH (n, parent, (const char *)update->name) {
        if (!id || cib_has(n, "id", id))
            return n;
    }
    return NULL;
}

static void merge_into_draft(struct cib_draft *d, xmlNode *parent, const xmlNode *update)
{
    xmlNode *n = find_draft_counterpart(d, parent, update);
    if (!n) {
        n = xmlAddChild(parent, xmlDocCopyNode((xmlNode *)update, d->document, 1));
        if (!n)
            abort();
        index_draft_element(d, n, true);
        return;
    }
    for (const xmlAttr *a = update->properties; a; a = a->next)
        set_draft_attribute(d, n, a->name, cib_attribute(update, (const char *)a->name));
    CIB_FOREACH (inner, update, NULL) {
        merge_into_draft(d, n, inner);
    }
}

/* The matches are in the order of the document, so an element goes before one that contains it. */
static void remove_from_draft(struct cib_draft *d, const struct cib_edit *e)
{
    xmlXPathObject *found = cib_edit_find_removed(e, xmlDocGetRootElement(d->document));
    if (!found)
        abort();
    for (xmlNodeSet *set = found->nodesetval; set && set->nodeNr > 0;) {
        xmlNode *n = set->nodeTab[--set->nodeNr];
        if (!g_hash_table_contains(d->added, n))
            cib_edit_remove(&d->all, n);
        retire_from_draft(d, n);
    }
    xmlXPathFreeObject(found);
}

void cib_draft_apply(struct cib_draft *d, const struct cib_edit *e)
{
    if (cib_edit_has_update(e))
        merge_into_draft(d, xmlDocGetRootElement(d->document), e->update);
    if (e->remove.size > 0)
        remove_from_draft(d, e);
}

/* ---- all edits as one ---- */

static void collect_draft_changes(struct cib_draft *d, const xmlNode *parent)
{
    struct cib_edit *e = &d->all;
    xmlNode *own = NULL; /* the parent in the update */
    CIB_FOREACH (n, parent, NULL) {
        if (g_hash_table_contains(d->added, n)) {
            own = own ? own : cib_edit_existing(e, parent);
            if (own && !xmlAddChild(own, xmlDocCopyNode(n, own->doc, 1)))
                abort();
            continue;
        }
        xmlNode *same = g_hash_table_contains(d->changed, n) ? cib_edit_existing(e, n) : NULL;
        for (const xmlAttr *a = same ? n->properties : NULL; a; a = a->next)
            cib_edit_attribute(e, same, (const char *)a->name,
                               cib_attribute(n, (const char *)a->name));
        collect_draft_changes(d, n);
    }
}

void cib_draft_finish(struct cib_draft *d, struct cib_edit *ret)
{
    collect_draft_changes(d, configuration_of_draft(d));
    d->all.configuration = ret->configuration;
    *ret = d->all;
    d->all = (struct cib_edit){};
}
