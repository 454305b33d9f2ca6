/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/apply.h"

#include <errno.h>
#include <libxml/xpath.h>
#include <stdlib.h>
#include <string.h>

xmlDoc *cib_copy_document(const xmlNode *cib)
{
    xmlDoc *doc = xmlNewDoc((const xmlChar *)"1.0");
    xmlNode *copy = doc ? xmlDocCopyNode((xmlNode *)cib, doc, 1) : NULL;
    if (!copy) {
        xmlFreeDoc(doc);
        return NULL;
    }
    xmlDocSetRootElement(doc, copy);
    return doc;
}

void cib_drop_element(xmlNode *n)
{
    xmlUnlinkNode(n);
    xmlFreeNode(n);
}

/* Returns the child that has the name of `update`, and its id if it has one. A missing child is
 * added. */
static xmlNode *ensure_counterpart(xmlNode *parent, const xmlNode *update)
{
    const char *id = cib_attribute(update, "id");
    CIB_FOREACH (n, parent, (const char *)update->name) {
        if (!id || cib_has(n, "id", id))
            return n;
    }
    return xmlNewChild(parent, NULL, update->name, NULL);
}

static int merge_update(xmlNode *parent, const xmlNode *update)
{
    xmlNode *n = ensure_counterpart(parent, update);
    int r = n ? 0 : -ENOMEM;
    for (const xmlAttr *a = update->properties; a && r == 0; a = a->next)
        if (!xmlSetProp(n, a->name, (const xmlChar *)cib_attribute(update, (const char *)a->name)))
            r = -ENOMEM;
    CIB_FOREACH (inner, update, NULL) {
        r = r < 0 ? r : merge_update(n, inner);
    }
    return r;
}

static int remove_matches(const xmlNode *cib, const struct cib_edit *e)
{
    xmlXPathObject *found = cib_edit_find_removed(e, cib);
    if (!found)
        return -ENOMEM;
    /* The matches are in the order of the document, so an element goes before one that contains
     * it. */
    xmlNodeSet *set = found->nodesetval;
    while (set && set->nodeNr > 0)
        cib_drop_element(set->nodeTab[--set->nodeNr]);
    xmlXPathFreeObject(found);
    return 0;
}

int cib_apply_edit(xmlNode *cib, const struct cib_edit *e)
{
    const int r = cib_edit_has_update(e) ? merge_update(cib, e->update) : 0;
    return r < 0 || e->remove.size == 0 ? r : remove_matches(cib, e);
}
