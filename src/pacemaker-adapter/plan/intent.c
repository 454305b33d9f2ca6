/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/intent.h"

#include <string.h>
#include <time.h>

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/footprint.h"
#include "pacemaker-adapter/plan/move.h"

/* A request that has changed nothing does not begin later than this. Its caller has long given
 * up. */
#define MAX_FIRST_STEP_DELAY_SECONDS 120

static int64_t intent_number(const json_t *intent, const char *name)
{
    return json_integer_value(json_object_get(intent, name));
}

static bool intent_flag(const json_t *intent, const char *name)
{
    return json_is_true(json_object_get(intent, name));
}

static char *intent_copy_text(const json_t *intent, const char *name)
{
    return *json_text_field(intent, name) ? strdup(json_text_field(intent, name)) : NULL;
}

static bool is_step_of_kind(const json_t *intent, const char *kind)
{
    return strcmp(json_text_field(intent, "kind"), kind) == 0;
}

/* A request with two stages continues only if its resources are as it has left them. */
static void add_named_resources(json_t *footprint, const struct plan *p)
{
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(p->in, "objects"), i, id) {
        const struct cib_object *o = plan_named(p, id);
        if (!o || !o->resource || !o->resource->xml)
            continue;
        footprint_add_element(footprint, o->resource->xml);
        CIB_FOREACH (set, plan_outermost(o->resource->xml), META) {
            footprint_add_element(footprint, set);
        }
    }
}

static void describe_effect(json_t *intent, const struct plan *p, const struct cib_edit *step)
{
    const xmlNode *cib = p->snapshot->tree;
    json_t *footprint = json_must(json_object());
    footprint_add_edit(footprint, cib, &p->edit);
    if (p->awaits_stop || p->stage > 0)
        add_named_resources(footprint, p);
    xmlDoc *after = cib_copy_document(cib);
    if (!after || cib_apply_edit(xmlDocGetRootElement(after), step) < 0)
        abort();
    json_set_value(intent, "footprint", footprint);
    json_set_value(intent, "before", json_integer(footprint_digest(footprint, cib)));
    json_set_value(intent, "after",
                   json_integer(footprint_digest(footprint, xmlDocGetRootElement(after))));
    xmlFreeDoc(after);
}

static json_t *describe_rest_of_plan(const struct plan *p)
{
    const struct buffer *removal = &p->edit.remove;
    return json_pack("{s:s%, s:s*, s:s*, s:I, s:i, s:b, s:b, s:b}", "remove",
                     removal->size > 0 ? (const char *)removal->data : "", removal->size, "move",
                     p->move, "moves_from", p->moves_from, "was_active", (json_int_t)p->was_active,
                     "stage", (int)p->stage, "awaits_stop", p->awaits_stop, "is_part", p->is_part,
                     "is_half_written", p->is_half_written);
}

json_t *intent_describe(const struct plan *p, const struct request_progress *progress)
{
    const struct cib_version version = cib_version_of(p->snapshot->tree);
    struct cib_edit step = {0};
    const char *kind;
    if (json_array_size(p->tools) > 0) {
        kind = p->evicts ? "eviction" : plan_prepares_start(p) ? "preparation" : "tool";
    } else if (cib_edit_has_update(&p->edit)) {
        kind = "update";
        step.update = p->edit.update;
    } else {
        kind = "removal";
        step.remove = p->edit.remove;
    }
    json_t *intent = json_must(json_pack(
        "{s:s, s:O, s:I, s:I, s:I, s:i, s:b, s:o}", "kind", kind, "request", p->in, "admin_epoch",
        (json_int_t)version.admin_epoch, "epoch", (json_int_t)version.epoch, "begun",
        (json_int_t)progress->begun, "stage", (int)progress->stage, "has_changed",
        progress->has_changed, "plan", describe_rest_of_plan(p)));
    describe_effect(intent, p, &step);
    return intent;
}

struct cib_version intent_version(const json_t *intent)
{
    return (struct cib_version){intent_number(intent, "admin_epoch"),
                                intent_number(intent, "epoch")};
}

struct request_progress intent_progress(const json_t *intent)
{
    return (struct request_progress){.begun = intent_number(intent, "begun"),
                                     .stage = (unsigned)intent_number(intent, "stage"),
                                     .has_changed = intent_flag(intent, "has_changed")};
}

void intent_restore_plan(const json_t *intent, bool is_done, struct plan *p)
{
    const json_t *rest = json_object_get(intent, "plan");
    const char *removal = json_text_field(rest, "remove");
    if (*removal && !(is_done && is_step_of_kind(intent, "removal")) &&
        buffer_append(&p->edit.remove, removal, strlen(removal)) < 0)
        abort();
    p->move = intent_copy_text(rest, "move");
    p->moves_from = intent_copy_text(rest, "moves_from");
    p->has_forecast = true;
    p->was_active = (size_t)intent_number(rest, "was_active");
    p->stage = (unsigned)intent_number(rest, "stage");
    p->awaits_stop = intent_flag(rest, "awaits_stop");
    p->is_part = intent_flag(rest, "is_part");
    p->is_half_written = is_done || intent_flag(rest, "is_half_written");
    p->removal_digest = footprint_digest_removal(&p->edit, p->snapshot->tree);
}

/* The constraint of a move is gone once the group has arrived. */
static bool is_finished_move(const json_t *intent, const struct cluster_snapshot *snapshot)
{
    _cleanup_(plan_fini) struct plan p = {.snapshot = snapshot,
                                          .in = json_object_get(intent, "request")};
    cib_edit_begin(&p.edit, snapshot->tree);
    intent_restore_plan(intent, true, &p);
    return p.moves_from && plan_has_arrived(&p);
}

bool intent_is_late(const json_t *intent)
{
    return time(NULL) - intent_number(intent, "begun") > MAX_FIRST_STEP_DELAY_SECONDS;
}

enum intent_outcome intent_judge(const json_t *intent, const struct cluster_snapshot *snapshot)
{
    const char *node = json_text_field(json_object_get(intent, "request"), "node");
    if (is_step_of_kind(intent, "eviction"))
        return cluster_snapshot_find(snapshot, node) ? INTENT_UNKNOWN : INTENT_DONE;
    /* A tool leaves no trace in the configuration. But the cleanup before a start is planned only
     * while it is needed. */
    const bool is_write = is_step_of_kind(intent, "update") || is_step_of_kind(intent, "removal");
    if (!is_write && !is_step_of_kind(intent, "preparation"))
        return INTENT_UNKNOWN;
    const int64_t digest = footprint_digest(json_object_get(intent, "footprint"), snapshot->tree);
    if (is_write && digest == intent_number(intent, "after"))
        return INTENT_DONE;
    if (digest != intent_number(intent, "before"))
        return INTENT_UNKNOWN;
    /* The elements are as the request's earlier write has left them. */
    if (intent_flag(json_object_get(intent, "plan"), "is_half_written") ||
        (intent_number(intent, "stage") > 0 && intent_flag(intent, "has_changed")))
        return INTENT_NOT_DONE;
    /* Two changes may be this write and its reversal. */
    if (is_write && cib_changes_since(snapshot->tree, intent_version(intent)) > 1)
        return is_finished_move(intent, snapshot) ? INTENT_DONE : INTENT_UNKNOWN;
    return intent_is_late(intent) ? INTENT_UNKNOWN : INTENT_NOT_DONE;
}
