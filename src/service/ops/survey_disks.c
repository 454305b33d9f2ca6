/* SPDX-License-Identifier: MIT */
#include "base/device_claim.h"
#include "base/text.h"
#include "model/disk.h"
#include "service/guard/disk_mounts.h"

static bool is_held_pair(const struct disk_claim *a, const struct disk_claim *b)
{
    return a < b && resource_holds_disk(a->resource) && resource_holds_disk(b->resource);
}

void survey_ask_for_disks(struct survey *s)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    survey_note_result(s, disk_claims_list(survey_model(s), &all));
    if (!s->lacks_memory && all.count > 0)
        disk_claims_ask_for_mounts(s, &all);
    DISK_CLAIM_FOREACH (a, &all) {
        DISK_CLAIM_FOREACH (b, &all) {
            if (!s->lacks_memory && is_held_pair(a, b) && disk_claims_could_clash(a, b)) {
                disk_claims_identify(s, &all);
                return;
            }
        }
    }
}

static void survey_warn_of_owners(struct survey *s, const struct resource *a,
                                  const struct resource *b, bool is_mounted)
{
    _cleanup_free_ char *text = NULL;
    if (is_mounted)
        text =
            text_format("one file system is MOUNTED TWICE, by %s on %s and by %s on %s, which "
                        "corrupts it; take both offline, and run fsck",
                        a->o.name, resource_node(a)->o.name, b->o.name, resource_node(b)->o.name);
    else
        text = text_format("%s and %s could mount one file system on two nodes, which would "
                           "corrupt it; take one offline",
                           a->o.name, b->o.name);
    survey_warn(s, (struct service_condition){.kind = is_mounted ? "mounted-twice" : "disk-owners",
                                              .subject = b->o.name,
                                              .text = text});
}

/* Warns of the pairs that are mounted now, or of the others. A resource is `reported` only once. */
static void survey_report_owners(struct survey *s, const struct disk_claims *all, bool is_mounted,
                                 struct pointer_list *reported)
{
    DISK_CLAIM_FOREACH (a, all) {
        DISK_CLAIM_FOREACH (b, all) {
            if (is_mounted != (a->is_of_directory && b->is_of_directory) || !is_held_pair(a, b))
                continue;
            if (list_contains(reported, b->resource) || !disk_claims_clash(s, a, b))
                continue;
            survey_note_result(s, list_append_once(reported, (void *)b->resource));
            if (is_mounted)
                survey_note_result(s, list_append_once(reported, (void *)a->resource));
            survey_warn_of_owners(s, a->resource, b->resource, is_mounted);
        }
    }
}

/* The ways to use a device, with the worst first. A shared holder may never write. */
enum device_use { USE_MOUNT, USE_EXCLUSIVE_HOLD, USE_SHARED_HOLD };

static enum device_use use_of_device(const struct node_mount *m)
{
    return !m->holder ? USE_MOUNT : m->is_shared_hold ? USE_SHARED_HOLD : USE_EXCLUSIVE_HOLD;
}

/* Returns a use by hand on another node that clashes with this one, or NULL. The lesser of the two
 * is `use`. */
static const struct node_mount *find_second_use(const struct node_mounts *mounts,
                                                const struct disk_claim *c,
                                                const struct node_mount *first, enum device_use use)
{
    NODE_MOUNT_FOREACH (m, mounts) {
        if (!m->is_by_hand || m->node == first->node ||
            MAX(use_of_device(m), use_of_device(first)) != use)
            continue;
        if (m->is_shareable && first->is_shareable)
            continue;
        if ((m->writes || first->writes) && node_mount_is_of_disk(m, c, first->identity))
            return m;
    }
    return NULL;
}

static char *explain_second_use(const char *name, const struct node_mount *a,
                                const struct node_mount *b)
{
    if (!a->holder && !b->holder)
        return text_format("the file system of %s is MOUNTED TWICE, on %s %s and on %s %s, which "
                           "corrupts it; take %s offline, unmount it everywhere, and run fsck",
                           name, a->node->o.name, a->place, b->node->o.name, b->place, name);
    const struct node_mount *held = b->holder ? b : a, *other = b->holder ? a : b;
    return text_format("the disk of %s is in use on %s %s, and %s %s on %s; a write by that "
                       "process would corrupt it",
                       name, other->node->o.name, other->place, held->holder,
                       device_describe_hold(!held->is_shared_hold), held->node->o.name);
}

/* Returns whether it has warned. */
static bool survey_report_second_use(struct survey *s, const struct disk_claim *c,
                                     const struct node_mounts *mounts, enum device_use use)
{
    const char *name = c->resource->o.name;
    if (use == USE_SHARED_HOLD && c->ignores_writers)
        return false;
    NODE_MOUNT_FOREACH (m, mounts) {
        const struct node_mount *second =
            node_mount_is_of_claim(m, c) ? find_second_use(mounts, c, m, use) : NULL;
        if (!second)
            continue;
        _cleanup_free_ char *text = explain_second_use(name, m, second);
        const char *kind = use == USE_SHARED_HOLD ? "disk-owners" : "mounted-twice";
        survey_warn(s, (struct service_condition){.kind = kind, .subject = name, .text = text});
        return true;
    }
    return false;
}

/* Releases up to 1.2 mounted such a disk read-only, and it keeps running after an upgrade. */
static void survey_note_protected_disks(struct survey *s, const struct disk_claims *all,
                                        const struct node_mounts *mounts)
{
    json_t *notes = json_object_get(s->forecast, "notes");
    if (!notes)
        return;
    DISK_CLAIM_FOREACH (c, all) {
        const struct resource *r = c->resource;
        if (c->is_of_directory || !c->writes || !resource_is_physical_disk(r))
            continue;
        const struct node_mount *m = node_mounts_find_own(mounts, r);
        if (!m || !m->needs_ro)
            continue;
        _cleanup_free_ char *text =
            text_format("%s would not start again, because its device is write-protected; if that "
                        "is intended, add ro to its Options",
                        r->o.name);
        json_t *note =
            json_pack("{s:s, s:s, s:s, s:n, s:n, s:s}", "kind", "disk-write-protected", "node",
                      m->node->o.name, "text", text, "time", "remedy", "group", r->group->o.name);
        survey_note_result(s, json_array_append_new(notes, note));
    }
}

/* Returns why a node has not checked all disks of resources, or NULL. */
static const char *explain_unchecked_disks(const struct survey *s, const char *node,
                                           const struct node_mounts *mounts)
{
    static const char hung[] = "the device of a resource does not answer";
    json_t *identified = json_object_get(s->disks, node);
    const json_t *answers[] = {identified, json_object_get(s->mounts, node)}, *identities;
    const char *name;
    for (size_t i = 0; i < ARRAY_SIZE(answers); i++) {
        const uint32_t code = (uint32_t)json_integer_value(answers[i]);
        if (code)
            return survey_explain_silence(code);
    }
    json_object_foreach (identified, name, identities) {
        if (json_is_integer(identities))
            return hung;
    }
    NODE_MOUNT_FOREACH (m, mounts) {
        if (m->is_hung && json_object_size(m->names) > 0 && text_equal(m->node->o.name, node))
            return hung;
    }
    return NULL;
}

static void survey_report_unchecked_disks(struct survey *s, const struct node_mounts *mounts)
{
    for (void *at = json_object_iter(s->mounts); at; at = json_object_iter_next(s->mounts, at)) {
        const char *node = json_object_iter_key(at);
        const char *reason = explain_unchecked_disks(s, node, mounts);
        const struct node *n = model_node(survey_model(s), node);
        if (!reason || !n || n->o.state == NODE_DOWN)
            continue;
        _cleanup_free_ char *text = text_format("its disks were not checked: %s", reason);
        survey_warn(
            s, (struct service_condition){.kind = "disks-unchecked", .node = node, .text = text});
    }
}

void survey_report_disks(struct survey *s)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    _cleanup_(list_fini) struct pointer_list reported = {0};
    if (!s->mounts || survey_error(s))
        return;
    if (disk_claims_list(survey_model(s), &all) < 0 || node_mounts_list(s, &all, &mounts) < 0) {
        s->lacks_memory = true;
        return;
    }
    if (s->disks)
        survey_report_owners(s, &all, true, &reported);
    for (enum device_use use = USE_MOUNT; use <= USE_SHARED_HOLD; use++) {
        DISK_CLAIM_FOREACH (c, &all) {
            if (!c->is_shareable && !list_contains(&reported, c->resource) &&
                survey_report_second_use(s, c, &mounts, use))
                survey_note_result(s, list_append_once(&reported, (void *)c->resource));
        }
    }
    if (s->disks)
        survey_report_owners(s, &all, false, &reported);
    survey_note_protected_disks(s, &all, &mounts);
    survey_report_unchecked_disks(s, &mounts);
}

/* One machine mounts nothing twice, so the answer gets only the notes. */
static void on_own_disks_surveyed(struct survey *s)
{
    survey_report_disks(s);
    s->done(s->request, s->lacks_memory ? NULL : s->forecast);
}

void survey_run_on_machine(struct request *r, json_t *forecast, survey_done *done)
{
    struct survey *s = survey_begin(r, SURVEY_TIMEOUT_USEC, on_own_disks_surveyed, NULL);
    if (!s) {
        done(r, NULL);
        return;
    }
    s->done = done;
    s->forecast = json_incref(forecast);
    s->conditions = json_array();
    survey_ask_for_disks(s);
    survey_ask_for_units(s);
    survey_unref(s);
}
