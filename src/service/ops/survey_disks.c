/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "model/disk.h"
#include "service/ops/disk_claims.h"

static bool is_held_pair(const struct disk_claim *a, const struct disk_claim *b)
{
    return a < b && resource_holds_disk(a->resource) && resource_holds_disk(b->resource);
}

void survey_ask_for_disks(struct survey *s)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    survey_note_result(s, disk_claims_list(survey_model(s), &all));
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
            survey_warn_of_owners(s, a->resource, b->resource, is_mounted);
        }
    }
}

void survey_report_disks(struct survey *s)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(list_fini) struct pointer_list reported = {0};
    const char *node;
    const json_t *answer;
    if (!s->disks || survey_error(s))
        return;
    survey_note_result(s, disk_claims_list(survey_model(s), &all));
    if (s->lacks_memory)
        return;
    survey_report_owners(s, &all, true, &reported);
    survey_report_owners(s, &all, false, &reported);
    json_object_foreach (s->disks, node, answer) {
        const uint32_t code = (uint32_t)json_integer_value(answer);
        /* A warning about an older release would stop the very upgrade that ends it. */
        if (!code || code == ERR_INVALID_FUNCTION)
            continue;
        _cleanup_free_ char *text =
            text_format("its disks were not checked: %s", survey_explain_silence(code));
        survey_warn(
            s, (struct service_condition){.kind = "disks-unchecked", .node = node, .text = text});
    }
}
