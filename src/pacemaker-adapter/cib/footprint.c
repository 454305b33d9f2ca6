/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/footprint.h"

#include <glib.h>
#include <libxml/xpath.h>
#include <string.h>

#include "pacemaker-adapter/json_fields.h"

/* A reference has the id of its target, so the key has the id of the parent too. */
static char *footprint_key(const xmlNode *n)
{
    const char *parent = cib_attribute(n->parent, "id"), *id = cib_attribute(n, "id");
    return g_strjoin("/", parent ? parent : "", (const char *)n->name, id ? id : "", NULL);
}

void footprint_add_element(json_t *footprint, const xmlNode *n)
{
    g_autofree char *key = footprint_key(n);
    json_set_value(footprint, key, json_true());
}

static void footprint_add_update(json_t *footprint, const xmlNode *update)
{
    CIB_FOREACH (n, update, NULL) {
        if (cib_edit_changes_element(n))
            footprint_add_element(footprint, n);
        else
            footprint_add_update(footprint, n);
    }
}

void footprint_add_edit(json_t *footprint, const xmlNode *cib, const struct cib_edit *e)
{
    footprint_add_update(footprint, e->update);
    if (e->remove.size == 0)
        return;
    xmlXPathObject *found = cib_edit_find_removed(e, cib);
    if (!found)
        abort();
    for (int i = 0; found->nodesetval && i < found->nodesetval->nodeNr; i++)
        footprint_add_element(footprint, found->nodesetval->nodeTab[i]);
    xmlXPathFreeObject(found);
}

static uint64_t hash_attribute(const char *key, const char *name, const char *value)
{
    g_autofree char *text = g_strjoin(" ", key, name, value, NULL);
    g_autofree char *hex = g_compute_checksum_for_string(G_CHECKSUM_SHA256, text, -1);
    hex[2 * sizeof(uint64_t)] = '\0';
    return g_ascii_strtoull(hex, NULL, 16);
}

/* Returns whether an element is a name, a description or the like that only ClusPort reads, or its
 * automatic hold. */
static bool is_bookkeeping(const xmlNode *n)
{
    const char *name = cib_is(n, "nvpair") ? cib_attribute(n, "name") : NULL;
    return cib_id_has_prefix(n, CIB_HOLD) ||
           (name && g_str_has_prefix(name, "clusapi-") && strcmp(name, "clusapi-id") != 0 &&
            strcmp(name, "clusapi-group") != 0);
}

static uint64_t sum_attribute_hashes(const json_t *footprint, const xmlNode *parent, bool is_inside)
{
    uint64_t sum = 0;
    CIB_FOREACH (n, parent, NULL) {
        g_autofree char *key = footprint_key(n);
        const bool counts = (is_inside && !is_bookkeeping(n)) || json_object_get(footprint, key);
        for (const xmlAttr *a = counts ? n->properties : NULL; a; a = a->next)
            sum +=
                hash_attribute(key, (const char *)a->name, cib_attribute(n, (const char *)a->name));
        sum += sum_attribute_hashes(footprint, n, counts);
    }
    return sum;
}

int64_t footprint_digest(const json_t *footprint, const xmlNode *cib)
{
    return (int64_t)(sum_attribute_hashes(footprint, cib_first(cib, "configuration"), false) >> 1);
}

int64_t footprint_digest_removal(const struct cib_edit *e, const xmlNode *cib)
{
    json_auto_t *footprint = json_must(json_object());
    footprint_add_edit(footprint, cib, &(struct cib_edit){.remove = e->remove});
    return json_object_size(footprint) > 0 ? footprint_digest(footprint, cib) : 0;
}
