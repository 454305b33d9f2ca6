/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/series.h"

#include "base/error.h"
#include "base/part_warnings.h"
#include "pacemaker-adapter/cib/draft.h"
#include "pacemaker-adapter/preview/rehearsal.h"

/* Each plan sees the XML of all earlier ones. But deriving the state takes as long as the cluster
 * is large, so that is repeated only for a request whose object is new or has changed. */
struct series {
    struct plan *whole;
    struct cib_draft *draft;
    struct cluster_snapshot snapshot; /* of the draft; empty before the first request */
    json_t *outdated;                 /* set of the ids that the snapshot lacks or shows wrongly */
    bool lacks_objects;
    struct part_warnings warnings;
};

static bool names_outdated_object(const struct series *s, const json_t *in)
{
    if (s->lacks_objects && !json_object_get(in, "id")) /* it may name them in any field */
        return true;
    return json_object_get(s->outdated, json_text_field(in, "object")) ||
           json_object_get(s->outdated, json_text_field(in, "group"));
}

static void note_outdated_objects(struct series *s, const struct plan *p)
{
    const struct cib_object *g = plan_named(p, json_object_get(p->in, "group"));
    if (json_object_get(p->in, "id")) {
        json_set_value(s->outdated, json_text_field(p->in, "id"), json_true());
        s->lacks_objects = true;
    }
    if (json_object_get(p->in, "object"))
        json_set_value(s->outdated, json_text_field(p->in, "object"), json_true());
    if (g && g->group && !g->group->has_anchor) /* the next member of a <group> follows this one */
        json_set_value(s->outdated, g->id, json_true());
}

static void derive_draft_snapshot(struct series *s)
{
    rehearsal_snapshot_fini(&s->snapshot);
    if (rehearsal_snapshot_init(&s->snapshot, cib_draft_document(s->draft), s->whole->snapshot) < 0)
        cib_edit_refuse(&s->whole->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    json_object_clear(s->outdated);
    s->lacks_objects = false;
}

static bool is_one_write(const struct plan *p)
{
    return json_array_size(p->tools) == 0 && !p->move && !p->awaits_stop && !p->is_part;
}

static void plan_next_of_series(struct series *s, const json_t *request,
                                void (*plan_one)(struct plan *p, json_t *in))
{
    json_auto_t *in = json_must(json_deep_copy(request));
    _cleanup_(plan_fini) struct plan p = {.snapshot = &s->snapshot, .in = in};
    const char *name = json_text_field(request, "name");
    cib_draft_begin_edit(s->draft, &p.edit);
    plan_one(&p, in);
    if (!is_one_write(&p))
        cib_edit_refuse(&p.edit, ERR_NOT_SUPPORTED, "this takes more than a write");
    if (p.edit.code) {
        cib_edit_refuse(&s->whole->edit, p.edit.code, "'%s': %s", name, p.edit.reason);
        return;
    }
    part_warnings_add(&s->warnings, name, p.warning ? p.warning->str : NULL);
    note_outdated_objects(s, &p);
    cib_draft_apply(s->draft, &p.edit);
}

/* Pacemaker's library needs n * n / 2 steps to add the n-th constraint of a patch, and neither the
 * fencer nor any adapter does anything else meanwhile. This many take about half a second. */
constexpr double MAX_PATCH_STEPS = 2e8;
constexpr int CONSTRAINTS_OF_NEW_RESOURCE = 4;

static bool would_stall_pacemaker(const struct plan *p, const json_t *requests)
{
    const double before = (double)xmlChildElementCount((xmlNode *)plan_constraints(p));
    double after = before;
    for (size_t i = 0; i < json_array_size(requests); i++)
        after +=
            json_object_get(json_array_get(requests, i), "agent") ? CONSTRAINTS_OF_NEW_RESOURCE : 1;
    return (after * after * after - before * before * before) / 6 > MAX_PATCH_STEPS;
}

void plan_series(struct plan *p, void (*plan_one)(struct plan *p, json_t *in))
{
    const json_t *requests = json_object_get(p->in, "of");
    if (would_stall_pacemaker(p, requests))
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_QUOTA,
                        "so many objects at once would hold up Pacemaker; create fewer at a time");
    if (p->edit.code)
        return;
    struct series s = {.whole = p,
                       .draft = cib_draft_create(p->snapshot->tree),
                       .outdated = json_must(json_object())};
    for (size_t i = 0; i < json_array_size(requests) && !p->edit.code; i++) {
        const json_t *request = json_array_get(requests, i);
        if (i == 0 || names_outdated_object(&s, request))
            derive_draft_snapshot(&s);
        if (!p->edit.code)
            plan_next_of_series(&s, request, plan_one);
    }
    if (!p->edit.code)
        cib_draft_finish(s.draft, &p->edit);
    _cleanup_free_ char *warning = part_warnings_join(&s.warnings);
    if (warning)
        p->warning = g_string_new(warning);
    part_warnings_fini(&s.warnings);
    json_decref(s.outdated);
    rehearsal_snapshot_fini(&s.snapshot);
    cib_draft_destroy(s.draft);
}
