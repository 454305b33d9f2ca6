/* SPDX-License-Identifier: MIT */
#include "service/ops/incident_effects.h"

#include <errno.h>

#include "base/json_text.h"
#include "base/json_write.h"

#define SLACK_MS 1000
#define ASSUMED_LEAD_MS 600000 /* for a shutdown whose beginning is not recorded, as up to 1.1.0 */

/* An incident that an outage, or another incident of that time, has caused. */
struct effect_candidate {
    int64_t id, caused_by;
    bool is_affected;
};

struct searched_outage {
    json_t *record;               /* NULL if its row is damaged */
    struct archive_period period; /* period of the outage, with some slack */
    int64_t lead_ms;              /* groups may have left the node this long before */
    struct buffer candidates;     /* of struct effect_candidate, the newest first */
};

struct effect_search {
    struct outage_effects *effects;
    struct journal *journal;
    struct archive_period period; /* period of the incident that is being read */
};

static size_t count_searched_outages(const struct outage_effects *e)
{
    return e->outages.size / sizeof(struct searched_outage);
}

static struct searched_outage *searched_outage_at(const struct outage_effects *e, size_t index)
{
    return (struct searched_outage *)(void *)e->outages.data + index;
}

static bool has_record_text(const json_t *record, const char *key, const char *text)
{
    const char *own = json_string_value(json_object_get(record, key));
    return own && text && strcmp(own, text) == 0;
}

int outage_effects_add(struct outage_effects *e, const char *json, size_t size,
                       struct archive_period period)
{
    json_auto_t *record = NULL;
    if (size > 0 && json_text_parse(json, size, NULL, &record) == -ENOMEM)
        return -ENOMEM;
    period.began_ms -= SLACK_MS;
    period.ended_ms += period.ended_ms > 0 ? SLACK_MS : 0;
    const int64_t lead_ms = json_integer_value(json_object_get(record, "lead_ms"));
    const int64_t assumed_ms = has_record_text(record, "cause", "standby") ? ASSUMED_LEAD_MS : 0;
    const struct searched_outage o = {.record = record,
                                      .period = period,
                                      .lead_ms =
                                          lead_ms > 0 ? MIN(lead_ms, LONGEST_MS) : assumed_ms};
    if (buffer_append(&e->outages, &o, sizeof(o)) < 0)
        return -ENOMEM;
    record = NULL;
    return 0;
}

/* ---- the rule ---- */

static bool has_step_on_node(const json_t *incident, const char *kind, const char *node)
{
    const json_t *step;
    size_t k;
    json_array_foreach (json_object_get(incident, "steps"), k, step) {
        if (has_record_text(step, "kind", kind) && has_record_text(step, "node", node))
            return true;
    }
    return false;
}

/* Returns whether the group waited for the node's fencing, or left the node because of its
 * outage. */
static bool is_hit_by_outage(const json_t *incident, struct archive_period period,
                             const struct searched_outage *o)
{
    const char *node = json_string_value(json_object_get(o->record, "node"));
    const bool has_left = has_record_text(incident, "from", node);
    const bool has_same_cause =
        json_equal(json_object_get(incident, "cause"), json_object_get(o->record, "cause"));
    if (period.ended_ms > 0 && period.ended_ms < o->period.began_ms)
        return has_left && has_same_cause; /* only a shutdown moves groups in advance */
    const bool is_loss = has_record_text(incident, "cause", "node-lost") ||
                         has_record_text(incident, "cause", "fenced") ||
                         has_record_text(incident, "cause", "quorum-lost");
    return has_step_on_node(incident, "fence", node) || (has_left && (is_loss || has_same_cause));
}

/* Marks the incidents that an affected one has caused, however indirectly. */
static void mark_dependent_candidates(struct buffer *candidates)
{
    struct effect_candidate *all = (void *)candidates->data;
    const size_t count = candidates->size / sizeof(*all);
    for (bool has_marked = true; has_marked;) {
        has_marked = false;
        for (size_t i = 0; i < count; i++)
            for (size_t k = 0; k < count && !all[i].is_affected; k++)
                if (all[k].is_affected && all[k].id == all[i].caused_by)
                    has_marked = all[i].is_affected = true;
    }
}

/* ---- the search ---- */

static bool overlaps_outage(const struct searched_outage *o, struct archive_period p)
{
    return o->record && (o->period.ended_ms == 0 || p.began_ms <= o->period.ended_ms) &&
           (p.ended_ms == 0 || p.ended_ms >= o->period.began_ms - o->lead_ms);
}

static bool overlaps_any_outage(void *context, const char *index, size_t size)
{
    const struct effect_search *s = context;
    const struct archive_period period = archive_read_period(index, size);
    for (size_t k = 0; k < count_searched_outages(s->effects); k++)
        if (overlaps_outage(searched_outage_at(s->effects, k), period))
            return true;
    return false;
}

static int on_candidate_row(void *context, enum object_type, const char *, const char *json,
                            size_t size)
{
    const struct effect_search *s = context;
    json_auto_t *incident = NULL;
    if (json_text_parse(json, size, NULL, &incident) == -ENOMEM)
        return -ENOMEM;
    for (size_t k = 0; incident && k < count_searched_outages(s->effects); k++) {
        struct searched_outage *o = searched_outage_at(s->effects, k);
        if (!overlaps_outage(o, s->period))
            continue;
        const struct effect_candidate c = {
            .id = json_integer_value(json_object_get(incident, "id")),
            .caused_by = json_integer_value(json_object_get(incident, "caused_by")),
            .is_affected = is_hit_by_outage(incident, s->period, o)};
        if ((c.is_affected || c.caused_by) && buffer_append(&o->candidates, &c, sizeof(c)) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int on_candidate_index(void *context, enum object_type, const char *key, const char *index,
                              size_t size)
{
    struct effect_search *s = context;
    char row_key[ARCHIVE_KEY_SIZE];
    archive_row_key(false, ARCHIVE_WHOLE, archive_id_of_key(key), row_key);
    s->period = archive_read_period(index, size);
    return journal_read_archive(s->journal, row_key, on_candidate_row, s);
}

int outage_effects_search(struct outage_effects *e, struct journal *j)
{
    struct effect_search s = {.effects = e, .journal = j};
    char first_key[ARCHIVE_KEY_SIZE], last_key[ARCHIVE_KEY_SIZE];
    if (count_searched_outages(e) == 0)
        return 0;
    archive_row_key(false, ARCHIVE_INDEX, 0, first_key);
    archive_row_key(false, ARCHIVE_INDEX, INT64_MAX, last_key);
    const int r = journal_scan_archive(j, &(struct journal_archive_scan){first_key, last_key,
                                                                         overlaps_any_outage,
                                                                         on_candidate_index, &s});
    for (size_t k = 0; k < count_searched_outages(e); k++)
        mark_dependent_candidates(&searched_outage_at(e, k)->candidates);
    return r;
}

void outage_effects_put(const struct outage_effects *e, size_t index, struct buffer *json)
{
    const struct buffer *candidates = &searched_outage_at(e, index)->candidates;
    const struct effect_candidate *all = (const void *)candidates->data;
    if (buffer_failed(json))
        return;
    json->size--; /* reopens the object */
    json_key(json, "affected");
    json_begin(json, '[');
    for (size_t k = candidates->size / sizeof(*all); k > 0; k--)
        if (all[k - 1].is_affected)
            json_put_number(json, all[k - 1].id);
    json_end(json, ']');
    json_end(json, '}');
}

void outage_effects_fini(struct outage_effects *e)
{
    for (size_t k = 0; k < count_searched_outages(e); k++) {
        json_decref(searched_outage_at(e, k)->record);
        buffer_fini(&searched_outage_at(e, k)->candidates);
    }
    buffer_fini(&e->outages);
}
