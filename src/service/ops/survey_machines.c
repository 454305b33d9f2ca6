/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "base/clock.h"
#include "base/json_text.h"
#include "base/text.h"
#include "catalog/stock_agents.h"
#include "service/node/node_work.h"
#include "service/ops/survey.h"

#define MAX_CLOCK_DIFFERENCE_MS 5000
#define SBD_SEPARATORS "; \t\r\n"

/* ---- SBD ---- */

static void survey_split_paths(struct survey *s, const char *list, const char *separators,
                               json_t *paths)
{
    for (size_t length; list && *(list += strspn(list, separators)); list += length) {
        char path[PATH_MAX];
        length = strcspn(list, separators);
        *(char *)mempcpy(path, list, MIN(length, sizeof(path) - 1)) = '\0';
        text_make_utf8(path);
        survey_note_result(s, json_object_set_new(paths, path, json_null()));
    }
}

static void survey_add_fence_device(struct survey *s, const struct resource *r)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    const char *type = r->resource_type->o.name;
    if (strncmp(type, "stonith:", strlen("stonith:")) != 0 || !r->want_online ||
        stock_agent_find(type + strlen("stonith:"))->fence_method != FENCE_SBD_DISK)
        return;
    if (!s->fence_devices)
        s->fence_devices = json_object();
    if (!s->fence_devices ||
        model_properties(survey_model(s), &r->o, PROPERTIES_PRIVATE, &properties) < 0)
        s->lacks_memory = true;
    const struct property *devices = property_find(&properties, "devices"); /* fence_sbd */
    const struct property *list = devices ? devices : property_find(&properties, "sbd_device");
    if (list && list->format == PROPERTY_SZ && list->size > 0)
        survey_split_paths(s, list->data, devices ? "," SBD_SEPARATORS : SBD_SEPARATORS,
                           s->fence_devices);
}

/* `problem` has no NUL, and is empty if the node can read the device. */
static void survey_note_device(struct survey *s, const char *node, const char *path,
                               const char *problem, size_t size)
{
    _cleanup_free_ char *text = size > 0
                                    ? text_format("cannot read the SBD device %s: %.*s; fencing "
                                                  "may fail, or SBD may reset this node",
                                                  path, (int)size, problem)
                                    : NULL;
    if (text)
        text_make_utf8(text);
    survey_note_result(s, json_object_set_new(json_object_get(s->devices, node), path,
                                              size > 0 ? json_string(text) : json_null()));
}

static void on_sbd_device_read(struct survey *s, const struct survey_answer *a)
{
    if (!a->code)
        survey_note_device(s, a->node, a->input, a->data, a->size);
}

/* Each device has its own question, so that one that hangs does not hide the state of the
 * others. */
static void survey_ask_for_devices(struct survey *s, const char *node, const char *configured)
{
    static const char late[] = "no answer in time";
    json_auto_t *paths = json_object();
    const json_t *unused;
    const char *path;
    survey_split_paths(s, configured, SBD_SEPARATORS, paths);
    if (s->fence_devices)
        survey_note_result(s, json_object_update(paths, s->fence_devices));
    json_object_foreach (paths, path, unused) {
        survey_note_device(s, node, path, late, strlen(late));
        survey_ask(s, node, READ_SBD_DEVICE, path, on_sbd_device_read);
    }
}

static void survey_report_devices(struct survey *s)
{
    bool uses_sbd = s->fence_devices;
    const char *node, *path;
    json_t *devices, *value;
    json_object_foreach (s->devices, node, devices) {
        json_object_foreach (devices, path, value) {
            uses_sbd = true;
            if (json_is_string(value))
                survey_warn(s, (struct service_condition){.kind = "sbd-device",
                                                          .subject = path,
                                                          .node = node,
                                                          .text = json_string_value(value)});
        }
    }
    if (!uses_sbd)
        return;
    json_object_foreach (s->silent, node, value) {
        _cleanup_free_ char *text =
            text_format("its SBD devices were not checked: %s",
                        survey_explain_silence((uint32_t)json_integer_value(value)));
        survey_warn(
            s, (struct service_condition){.kind = "sbd-unchecked", .node = node, .text = text});
    }
}

/* ---- clocks ---- */

static int64_t survey_clock_bound(const struct survey *s, const char *node, const char *bound)
{
    return json_integer_value(json_object_get(json_object_get(s->clocks, node), bound));
}

/* A node has read its clock at some time between question and answer. Only the difference that no
 * delay explains counts. */
static void survey_report_clocks(struct survey *s)
{
    const char *node, *ahead = NULL, *behind = NULL;
    const json_t *unused;
    json_object_foreach (s->clocks, node, unused) {
        if (!ahead || survey_clock_bound(s, node, "least") > survey_clock_bound(s, ahead, "least"))
            ahead = node;
        if (!behind || survey_clock_bound(s, node, "most") < survey_clock_bound(s, behind, "most"))
            behind = node;
    }
    const int64_t difference_ms =
        ahead ? survey_clock_bound(s, ahead, "least") - survey_clock_bound(s, behind, "most") : 0;
    if (difference_ms <= MAX_CLOCK_DIFFERENCE_MS)
        return;
    _cleanup_free_ char *text =
        text_format("its clock is %" PRId64 " s behind that of %s; Pacemaker can overlook failures "
                    "on a node whose clock was set back",
                    (difference_ms + 500) / 1000, ahead);
    survey_warn(s, (struct service_condition){.kind = "clock", .node = behind, .text = text});
}

/* ---- the other services ---- */

static void on_conditions_listed(struct survey *s, const struct survey_answer *a)
{
    json_auto_t *list = NULL;
    if (a->code)
        return;
    if (json_text_parse(a->data, a->size, NULL, &list) == -ENOMEM)
        s->lacks_memory = true;
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_is_object(json_array_get(list, i)))
            survey_note_result(s, json_array_append(s->conditions, json_array_get(list, i)));
    }
}

/* ---- all of them ---- */

static void on_machine_described(struct survey *s, const struct survey_answer *a)
{
    struct reader r = reader_over(a->data, a->code ? 0 : a->size);
    const uint64_t time_ms = reader_u64(&r);
    if (r.failed || time_ms > INT64_MAX / 2 || !memchr(r.data + r.at, '\0', reader_left(&r))) {
        json_integer_set(json_object_get(s->silent, a->node), a->code);
        return;
    }
    json_object_del(s->silent, a->node);
    json_t *bounds =
        json_pack("{s:I, s:I}", "least", (json_int_t)time_ms - clock_now_ms(CLOCK_MONOTONIC) - 1,
                  "most", (json_int_t)time_ms - a->asked_ms + 1);
    survey_note_result(s, json_object_set_new(s->clocks, a->node, bounds));
    survey_ask_for_devices(s, a->node, (const char *)r.data + r.at);
}

void survey_ask_machines(struct survey *s)
{
    const struct map *resources = model_objects(survey_model(s), OBJECT_RESOURCE),
                     *nodes = model_objects(survey_model(s), OBJECT_NODE);
    s->clocks = json_object();
    s->devices = json_object();
    s->silent = json_object();
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
        survey_add_fence_device(s, e->value);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (!survey_can_ask(n) || n->o.state == NODE_DOWN)
            continue;
        survey_note_result(s, json_object_set_new(s->silent, n->o.name, json_integer(ERR_TIMEOUT)));
        survey_note_result(s, json_object_set_new(s->devices, n->o.name, json_object()));
        survey_ask(s, n->o.name, DESCRIBE_MACHINE, "", on_machine_described);
        if (!text_equal(n->o.name, s->service->options->node_name))
            survey_ask(s, n->o.name, LIST_CONDITIONS, "", on_conditions_listed);
    }
}

void survey_report_machines(struct survey *s)
{
    survey_report_devices(s);
    survey_report_clocks(s);
}
