/* SPDX-License-Identifier: MIT */
#include "service/conditions.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "base/macro.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "engine/fixed_parameter.h"
#include "service/failing_listeners.h"
#include "service/holds.h"
#include "service/node/disk.h"

#define LEAST_FREE_BYTES (256 << 10) /* the journal grows in such steps */

int conditions_append(json_t *list, struct service_condition c)
{
    char since[RFC3339_SIZE];
    rfc3339_format_ms(c.since_ns, since);
    return json_array_append_new(list,
                                 json_pack("{s:s, s:s*, s:s?, s:s, s:s?, s:s?}", "kind", c.kind,
                                           "subject", c.subject, "node", c.node, "text", c.text,
                                           "time", c.since_ns ? since : NULL, "remedy", c.remedy));
}

/* The journal notices a fault only at a commit, which an idle cluster may not make for weeks. */
static enum storage_state probe_storage(const char *directory)
{
    struct statvfs disk;
    const int fault = disk_find_fault(directory);
    if (fault < 0)
        return fault == -EROFS ? STORAGE_READ_ONLY : STORAGE_FAILS;
    if (statvfs(directory, &disk) < 0)
        return STORAGE_WORKS;
    if (disk.f_flag & ST_RDONLY)
        return STORAGE_READ_ONLY;
    if (disk.f_blocks > 0 && (uint64_t)disk.f_bavail * disk.f_frsize < LEAST_FREE_BYTES)
        return STORAGE_FULL;
    return STORAGE_WORKS;
}

static const char *describe_failed_write(const struct service *s)
{
    if (model_cluster(pipeline_model(s->pipeline))->is_mirror)
        return "ClusPort no longer follows the cluster";
    return "no application is monitored or restarted";
}

static int append_storage_condition(json_t *list, const struct service *s)
{
    const char *directory = s->options->state_dir;
    struct service_condition c = {.node = s->options->node_name};
    enum storage_state state = pipeline_storage_state(s->pipeline);
    if (state != STORAGE_WORKS)
        c.since_ns = pipeline_refuses_since_ns(s->pipeline);
    else if (!s->options->is_replayed)
        state = probe_storage(directory);

    _cleanup_free_ char *text = NULL;
    switch (state) {
    case STORAGE_WORKS:
        return 0;
    case STORAGE_FULL:
        c.kind = "journal-full";
        text = text_format("the disk with the journal in %s is full", directory);
        c.remedy = "Free some space on that disk.";
        break;
    case STORAGE_HELD:
        c.kind = "journal-full";
        text =
            text_format("a long read by another process has filled the journal in %s", directory);
        c.remedy = "Stop that process; 'journalctl -u clusportd' names it.";
        break;
    case STORAGE_READ_ONLY:
        c.kind = "journal-write";
        text = text_format("the disk with the journal in %s has become read-only", directory);
        c.remedy = "Repair that disk; 'journalctl -k' shows its errors.";
        break;
    case STORAGE_FAILS:
        c.kind = "journal-write";
        text = text_format("%s, because the journal in %s cannot be written",
                           describe_failed_write(s), directory);
        c.remedy = "Repair that disk, or free some space; 'journalctl -u clusportd' has the error.";
        break;
    }
    if (text)
        text_make_utf8(text);
    c.text = text;
    return conditions_append(list, c);
}

int conditions_append_own(json_t *list, const struct service *s)
{
    if (append_storage_condition(list, s) < 0 || holds_append_conditions(list, s) < 0)
        return -1;
    return failing_listeners_append_conditions(list, s);
}

int conditions_append_ignored_values(json_t *list, const struct model *m)
{
    const struct map *types = model_objects(m, OBJECT_RESOURCE_TYPE);
    for (struct map_entry *e = map_first(types); e; e = map_next(types, e)) {
        const struct resource_type *t = e->value;
        _cleanup_free_ char *text = NULL;
        if (fixed_parameter_describe_stored(m, t, &text) < 0)
            return -ENOMEM;
        const struct service_condition c = {
            .kind = "ignored-value",
            .subject = t->o.name,
            .text = text,
            .remedy = "Take those resources offline. In the type's file, move the value from "
                      "\"parameters\" to the property's \"default\". Then reload clusportd, and "
                      "bring them online."};
        if (text && conditions_append(list, c) < 0)
            return -ENOMEM;
    }
    return 0;
}
