/* SPDX-License-Identifier: MIT */
#include "unit/incident/history.h"

#include "base/clock.h"
#include "base/json_text.h"
#include "engine/recorder.h"
#include "incident/archive.h"
#include "support/test.h"

#define KEPT 64

static struct kept_row {
    char key[ARCHIVE_KEY_SIZE], json[12000];
} kept[KEPT];
static size_t kept_count;

void history_clear(void)
{
    kept_count = 0;
}

bool history_take_row(const struct stored_object *row)
{
    struct kept_row *k = kept;
    if (row->type != MODEL_ROW_ARCHIVE)
        return false;
    if (strstr(row->key, "index") || strstr(row->key, "brief") || strstr(row->key, "output"))
        return true;
    while (k < kept + kept_count && strcmp(k->key, row->key) != 0)
        k++;
    kept_count += k == kept + kept_count;
    assert_true(kept_count < KEPT);
    snprintf(k->key, sizeof(k->key), "%s", row->key);
    assert_true(snprintf(k->json, sizeof(k->json), "%s", row->json ? row->json : "") <
                (int)sizeof(k->json));
    return true;
}

void history_report_event(const struct change *c, history_printer *print)
{
    if (c->kind == CHANGE_INCIDENT_BEGAN || c->kind == CHANGE_INCIDENT_ENDED ||
        c->kind == CHANGE_NODE_FENCED || c->kind == CHANGE_NODE_FENCING_FAILED ||
        c->kind == CHANGE_GROUP_AT_RISK)
        print("%s %s: %.*s", change_kind_info(c->kind)->json, c->name, (int)c->detail_size,
              c->detail);
}

static const char *text_of(const json_t *o, const char *name)
{
    const char *text = json_string_value(json_object_get(o, name));
    return text ? text : "-";
}

static long long number_of(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

/* Appends the fields that most incidents do not have. */
static void append_rare_fields(const json_t *i, struct buffer *out)
{
    static const char *const names[] = {"planned",   "by",         "reason",  "advice",
                                        "caused_by", "supersedes", "has_gap", "steps_left_out",
                                        "account",   "estimated",  "lead_ms"};
    for (size_t k = 0; k < ARRAY_SIZE(names); k++) {
        const json_t *value = json_object_get(i, names[k]);
        if (json_is_true(value))
            buffer_printf(out, ", %s", names[k]);
        else if (json_is_string(value))
            buffer_printf(out, ", %s=%s", names[k], json_string_value(value));
        else if (json_integer_value(value))
            buffer_printf(out, ", %s=%lld", names[k], number_of(i, names[k]));
    }
    if (number_of(i, "max_downtime_ms") != number_of(i, "downtime_ms"))
        buffer_printf(out, ", at most %lld", number_of(i, "max_downtime_ms"));
    if (number_of(i, "count") != 1)
        buffer_printf(out, ", count=%lld", number_of(i, "count"));
    if (number_of(i, "cause_id") != number_of(i, "id"))
        buffer_printf(out, ", cause_id=%lld", number_of(i, "cause_id"));
}

static void report_incident(const json_t *i, bool of_nodes, history_printer *print)
{
    _cleanup_(buffer_fini) struct buffer rare = {0};
    const json_t *steps = json_object_get(i, "steps"), *s;
    size_t k;
    append_rare_fields(i, &rare);
    buffer_append(&rare, "", 1);
    print("%lld %s %s, %s to %s, at %.12s for %lld ms, down %lld%s", number_of(i, "id"),
          text_of(i, of_nodes ? "node" : "group"), text_of(i, "outcome"), text_of(i, "from"),
          text_of(i, "to"), text_of(i, "began") + 11, number_of(i, "duration_ms"),
          number_of(i, "downtime_ms"), (const char *)rare.data);
    print("  %s: %s", text_of(i, "cause"), text_of(i, "summary"));
    json_array_foreach (steps, k, s) {
        if (k < 8 || k + 2 >= json_array_size(steps))
            print("  %lld+%lld %s: %s", number_of(s, "offset_ms"), number_of(s, "duration_ms"),
                  text_of(s, "kind"), text_of(s, "text"));
        else if (k == 8)
            print("  (%zu steps in all)", json_array_size(steps));
    }
}

static json_t *parse_object(const void *text, size_t size)
{
    json_t *json = NULL;
    assert_int_equal(json_text_parse(text, size, NULL, &json), 0);
    return json;
}

static void report_gaps(const struct model *m, history_printer *print)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    const json_t *gap;
    size_t k;
    assert_int_equal(archive_encode_gaps(m, &(struct archive_filter){0}, 0, NULL, &text), 0);
    json_auto_t *gaps = parse_object(text.data, text.size);
    json_array_foreach (gaps, k, gap)
        print("gap from %s to %s (%s): %s", text_of(gap, "began"), text_of(gap, "ended"),
              text_of(gap, "reason"), text_of(gap, "text"));
}

void history_report(const struct model *m, const char *state_dir, bool of_nodes,
                    history_printer *print)
{
    struct incident_clock clock;
    recorder_read_clock(state_dir, &clock);
    for (const struct kept_row *k = kept; k < kept + kept_count; k++) {
        _cleanup_(buffer_fini) struct buffer open = {0};
        if (of_nodes != (k->key[0] == 'o'))
            continue;
        if (!k->json[0]) {
            print("%s is removed", k->key);
            continue;
        }
        json_auto_t *row = parse_object(k->json, strlen(k->json));
        if (json_is_null(json_object_get(row, "ended")))
            assert_int_equal(archive_encode_open(m, of_nodes, number_of(row, "id"), &clock,
                                                 clock_now_ns(CLOCK_REALTIME), -1, &open),
                             0);
        json_auto_t *now = open.size > 0 ? parse_object(open.data, open.size) : NULL;
        report_incident(now ? now : row, of_nodes, print);
    }
    if (!of_nodes)
        report_gaps(m, print);
}
