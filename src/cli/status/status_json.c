/* SPDX-License-Identifier: MIT */
#include "cli/status/status_json.h"

#include "base/json_text.h"
#include "base/json_write.h"
#include "cli/session/reconstruction.h"
#include "cli/text/text.h"

/* Megabytes of fresh memory would cost as much as the formatting, so the text leaves in pieces. */
#define PIECE_SIZE (32 << 10)

struct status_writer {
    FILE *file;
    struct buffer json, text;
    size_t depth;
};

static void write_status_piece(struct status_writer *w)
{
    w->depth = json_append_indented(&w->text, (const char *)w->json.data, w->json.size, w->depth);
    if (buffer_failed(&w->json) || buffer_failed(&w->text))
        or_exit(NULL);
    fwrite(w->text.data, 1, w->text.size, w->file);
    buffer_clear(&w->json);
    buffer_clear(&w->text);
}

/* The functions that write a member leave it out if its value is NULL or false. */

static inline void put_status_text(struct buffer *b, const char *key, const char *text)
{
    if (!text)
        return;
    json_key(b, key);
    json_put_string(b, text);
}

static void put_status_flag(struct buffer *b, const char *key, bool is_set)
{
    if (!is_set)
        return;
    json_key(b, key);
    json_put_flag(b, true);
}

static void put_status_value(struct buffer *b, const char *key, const json_t *value)
{
    if (!value)
        return;
    json_key(b, key);
    json_put_value(b, value);
}

static json_t *certainty_to_json(enum certainty c)
{
    return c == NOT_KNOWN ? json_null() : json_boolean(c == KNOWN_TRUE);
}

static void put_group_fields(struct buffer *b, const struct cluster_status *s,
                             const struct status_row *g)
{
    put_status_text(b, "owner", g->owner);
    put_status_text(b, "health", g->health);
    put_status_text(b, "actual_state", g->actual_state);
    put_status_flag(b, "migrating", g->is_migrating);
    put_status_text(b, "blocked_by", g->blocked_by);
    if (!s->has_forecast)
        return;
    put_status_text(b, "waits_for_node", g->awaited_node);
    put_status_flag(b, "stopped_by_design", g->is_stopped_by_design);
    put_status_value(b, "at_risk", certainty_to_json(g->is_at_risk));
    json_key(b, "risk");
    json_put_string(b, json_is_set(g->outlook, "at_risk") ? json_text_field(g->outlook, "summary")
                                                          : NULL);
    put_status_text(b, "down", g->down);
}

static void put_status_rows(struct status_writer *w, const char *key,
                            const struct cluster_status *s, const struct status_rows *rows)
{
    struct buffer *b = &w->json;
    json_key(b, key);
    json_begin(b, '[');
    STATUS_FOREACH (row, *rows) {
        json_begin(b, '{');
        if (b->size >= PIECE_SIZE)
            write_status_piece(w);
        put_status_text(b, "name", row->name);
        put_status_text(b, "id", row->id);
        put_status_text(b, "state", row->state);
        put_status_text(b, "detail", row->detail);
        if (rows == &s->resources) {
            put_status_text(b, "owner", row->owner);
            put_status_text(b, "group", row->parent);
            put_status_text(b, "type", row->type);
        } else if (rows == &s->groups) {
            put_group_fields(b, s, row);
        } else if (rows == &s->interfaces) {
            put_status_text(b, "network", row->parent);
            put_status_text(b, "node", row->owner);
        } else if (rows == &s->nodes) {
            put_status_flag(b, "stopping", row->is_stopping);
            put_status_value(b, "properties", json_object_get(s->node_properties, row->id));
        }
        json_end(b, '}');
    }
    json_end(b, ']');
}

static void put_service_fields(struct buffer *b, const struct cluster_status *s)
{
    const json_t *supervised = json_object_get(s->journals, "supervised");
    put_status_value(b, "journals", s->journals);
    put_status_value(b, "readers", s->readers);
    put_status_value(b, "timing", json_object_get(s->journals, "timing"));
    put_status_value(b, "corosync_wait", json_object_get(s->journals, "corosync_wait"));
    put_status_value(b, "supervised", json_is_false(supervised) ? supervised : NULL);
    put_status_text(b, "watch_resources", s->watch_resources);
    put_status_value(b, "silence", s->silence);
    if (!s->has_forecast)
        return;
    json_key(b, "forecast");
    json_begin(b, '{');
    put_status_text(b, "state", json_text_field(s->forecast, "state"));
    put_status_text(b, "detail", json_text_field(s->forecast, "detail"));
    json_end(b, '}');
}

void status_write_json(const struct cluster_status *s, FILE *file)
{
    struct status_writer w = {.file = file};
    struct buffer *b = &w.json;
    json_begin(b, '{');
    json_key(b, "version");
    json_put_number(b, 1);
    put_status_text(b, "cluster", s->cluster);
    put_status_text(b, "warning", s->warning);
    json_key(b, "revision");
    json_put_number(b, (int64_t)s->revision);
    put_status_value(b, "stale", json_boolean(*s->stale_reason));
    if (*s->stale_reason)
        put_status_text(b, "stale_reason", s->stale_reason);
    put_status_value(b, "quorate", certainty_to_json(s->has_quorum));
    put_status_value(b, "maintenance", certainty_to_json(s->is_in_maintenance));
    put_status_rows(&w, "nodes", s, &s->nodes);
    put_status_rows(&w, "networks", s, &s->networks);
    put_status_rows(&w, "interfaces", s, &s->interfaces);
    put_status_rows(&w, "groups", s, &s->groups);
    put_status_rows(&w, "resources", s, &s->resources);
    put_service_fields(b, s);
    put_status_value(b, "problems", s->problems);
    put_status_value(b, "reconstructed", reconstruction());
    json_end(b, '}');
    write_status_piece(&w);
    fputc('\n', file);
    buffer_fini(&w.json);
    buffer_fini(&w.text);
}
