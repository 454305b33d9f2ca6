/* SPDX-License-Identifier: MIT */
#include "model/model.h" /* before GLib, which replaces MIN and MAX */

#include "replay/exit_reasons.h"

/* Immediate recovery reports a real crash with this command. The files do not say who ran it. */
#define REPORTED "reported by ClusPort's immediate recovery, or with 'crm_resource --fail'"

static void list_records_with_reason(const xmlNode *parent, GPtrArray *records)
{
    CIB_FOREACH (child, parent, NULL) {
        const char *reason = cib_attribute(child, "exit-reason");
        if (reason && *reason)
            g_ptr_array_add(records, child);
        list_records_with_reason(child, records);
    }
}

static char *reword_exit_reason(const xmlNode *record, const GPtrArray *secrets)
{
    if (cib_has(record, "operation", "asyncmon") &&
        cib_has(record, "exit-reason", "Simulated failure"))
        return g_strdup(REPORTED);
    g_autofree char *reason = g_strdup(cib_attribute(record, "exit-reason"));
    for (guint i = 0; i < secrets->len; i++)
        secret_hide(reason, secrets->pdata[i]);
    secret_mask_message(reason);
    return g_utf8_make_valid(reason, -1);
}

void exit_reasons_rewrite(xmlNode *cib, struct secrets *secrets)
{
    g_autoptr(GPtrArray) records = g_ptr_array_new();
    list_records_with_reason(cib_first(cib, "status"), records);
    if (records->len > 0)
        secrets_learn(secrets, cib_first(cib, "configuration"));
    for (guint i = 0; i < records->len; i++) {
        g_autofree char *reason = reword_exit_reason(records->pdata[i], secrets->values);
        if (!xmlSetProp(records->pdata[i], BAD_CAST "exit-reason", BAD_CAST reason))
            abort();
    }
}
