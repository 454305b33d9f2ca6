/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/patches.h"

#include <string.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "pacemaker-adapter/cib/inert.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

#define MAX_BANS 200
#define CONSTRAINTS_PATH "/cib/configuration/constraints"

/* ---- the scheduler ---- */

static bool is_deciding_change(const xmlNode *change, const xmlNode *cib)
{
    const char *path = cib_attribute(change, "path");
    const xmlNode *result = cib_first(cib_first(change, "change-result"), NULL);
    const char *name = cib_attribute(result, "name");
    if (cib_is(result, "cib"))
        return g_strcmp0(cib_attribute(result, "have-quorum"), cib_attribute(cib, "have-quorum"));
    /* The newer agents of SAP HANA keep their time stamp among the cluster's options. */
    if (path && name && g_str_has_prefix(path, "/cib/configuration/crm_config/"))
        return !g_pattern_match_simple("hana_*_site_lpt_*", name);
    return !cib_change_is_inert(change, cib);
}

bool patch_concerns_scheduler(const xmlNode *patch, const xmlNode *cib)
{
    CIB_FOREACH (change, patch, "change") {
        if (is_deciding_change(change, cib))
            return true;
    }
    return false;
}

/* ---- bans ---- */

static json_t *remembered_bans(json_t *memory)
{
    if (!json_object_get(memory, "constraints"))
        json_set_value(memory, "constraints", json_object());
    return json_object_get(memory, "constraints");
}

/* An object keeps the order of its keys, so the first ban is the oldest. */
static void forget_oldest_bans(json_t *bans)
{
    while (json_object_size(bans) > MAX_BANS)
        json_object_del(bans, json_object_iter_key(json_object_iter(bans)));
}

static bool is_foreign_ban(const xmlNode *c)
{
    return cib_is(c, "rsc_location") && cib_attribute(c, "id") &&
           !cib_id_has_prefix(c, "clusapi-") &&
           (cib_number(cib_attribute(c, "score"), 0) < 0 || cib_id_has_prefix(c, "cli-ban-"));
}

void patch_note_bans(json_t *memory, const xmlNode *patch, json_t *author, int64_t now)
{
    static const char prefix[] = CONSTRAINTS_PATH "/rsc_location[@id='";
    json_t *bans = remembered_bans(memory);
    CIB_FOREACH (change, patch, "change") {
        const char *path = cib_attribute(change, "path");
        const xmlNode *result = cib_first(change, "change-result");
        const xmlNode *c = cib_first(result ? result : change, "rsc_location");
        if (is_foreign_ban(c)) {
            json_set_value(bans, cib_attribute(c, "id"),
                           json_pack("{s:O*, s:I}", "author", author, "time", (json_int_t)now));
        } else if (cib_has(change, "operation", "delete") && path &&
                   g_str_has_prefix(path, prefix)) {
            const char *start = path + strlen(prefix), *end = start + strcspn(start, "'");
            g_autofree char *id = g_strndup(start, (gsize)(end - start));
            if (strcmp(end, "']") == 0)
                json_object_del(bans, id);
        }
    }
    forget_oldest_bans(bans);
}

void memory_merge_bans(json_t *memory, const json_t *other, const xmlNode *cib)
{
    json_t *bans = remembered_bans(memory), *theirs = json_object_get(other, "constraints");
    if (json_is_object(theirs) && json_object_update_missing(bans, theirs) < 0)
        abort();
    if (!cib)
        return;
    json_auto_t *present = json_must(json_object());
    CIB_FOREACH (c, cib_first(cib_first(cib, "configuration"), "constraints"), "rsc_location") {
        if (is_foreign_ban(c))
            json_set_value(present, cib_attribute(c, "id"), json_true());
    }
    for (void *i = json_object_iter(bans), *next; i; i = next) {
        next = json_object_iter_next(bans, i);
        if (!json_object_get(present, json_object_iter_key(i)))
            json_object_del(bans, json_object_iter_key(i));
    }
    forget_oldest_bans(bans);
}
