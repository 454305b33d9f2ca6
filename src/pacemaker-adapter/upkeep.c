/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/pause.h"

/* Makes the writes that no request waits for: they keep ClusPort's own constraints in step with the cluster. */

/* Without quorum, a write would change only the copy of the configuration that this partition has. */
static bool may_write_unasked(const struct adapter *a)
{
    return a->state->has_quorum && (!a->external.cluster || a->external.is_quorate);
}

static char *removal_path; /* XPath of the constraint that is being removed, or NULL */

static void on_leftover_removed(struct adapter *a, int code, void *context)
{
    (void)context;
    free(TAKE_PTR(removal_path));
    if (code)
        log_warning("constraint_left reason=%s", log_quote(pcmk_strerror(code)));
    else
        request_state_changed(a);
}

static void clear_leftovers(struct adapter *a, bool (*is_known)(const char *id))
{
    const xmlNode *n = removal_path ? NULL : move_leftover(a, is_known);
    struct cib_edit e;
    if (!n && !removal_path && may_write_unasked(a))
        n = pause_leftover(a);
    if (!n)
        return;
    cib_edit_begin(&e, a->tree);
    cib_edit_remove(&e, n);
    if (!e.code)
        removal_path = strndup((const char *)e.remove.data, e.remove.size);
    if (removal_path && adapter_write(a, ADAPTER_REMOVE, removal_path, NULL,
                                      cib_xpath | cib_multiple, on_leftover_removed, NULL) < 0)
        free(TAKE_PTR(removal_path));
    cib_edit_fini(&e);
}

static bool is_closing_nodes; /* a write for closed nodes is under way */

static void close_nodes(struct adapter *a);

static void on_nodes_closed(struct adapter *a, int code, void *context)
{
    g_autofree char *epoch = context;
    is_closing_nodes = false;
    if (code && code != -ENXIO)
        log_warning("node_not_closed reason=%s", log_quote(pcmk_strerror(code)));
    else if (a->tree && adapter_has_current_state(a) && !cib_has(a->tree, "epoch", epoch))
        close_nodes(a); /* more may have changed during the write */
}

/* Keeps the constraints of closed nodes up to date. The adapters of all nodes do this, so a write is void if the configuration
 * has changed since it was planned. */
static void close_nodes(struct adapter *a)
{
    const char *epoch = cib_attribute(a->tree, "epoch");
    struct plan p = {.adapter = a};
    if (is_closing_nodes || !epoch || !may_write_unasked(a))
        return;
    cib_edit_begin(&p.edit, a->tree);
    for (size_t i = 0; i < a->state->node_count; i++)
        if (a->state->nodes[i].closed)
            plan_close_node(&p, &a->state->nodes[i]);
    if (!p.edit.code && cib_edit_has_update(&p.edit)) {
        g_autofree char *section = g_strdup_printf("/cib[@epoch='%s']/configuration", epoch);
        char *planned = g_strdup(epoch);
        is_closing_nodes = adapter_write(a, ADAPTER_MODIFY, section, p.edit.update,
                                         cib_can_create | cib_xpath, on_nodes_closed, planned) == 0;
        if (!is_closing_nodes)
            g_free(planned);
    }
    plan_fini(&p);
}

void upkeep_constraints(struct adapter *a, bool (*is_known)(const char *id))
{
    clear_leftovers(a, is_known);
    close_nodes(a);
}
