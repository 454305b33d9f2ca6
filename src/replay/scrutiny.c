/* SPDX-License-Identifier: MIT */
#include "replay/scrutiny.h"

#include <inttypes.h>
#include <string.h>

#include "incident/archive.h"
#include "pacemaker-adapter/json_fields.h"
#include "replay/workers.h"

#define SLACK_MS 2000
/* `why` lists what one cause has affected, and groups leave long before their node shuts down */
#define RELATED_MS 600000

/* A question whose answer needed the scheduler, and has not got it. */
struct spared {
    char *group;
    int64_t at_ms;
};

struct scrutiny {
    struct selection selection;
    GHashTable *admitted; /* "TIME GROUP" of the questions that matter */
    GHashTable *answers;  /* see name_question() */
    GArray *spared;       /* of this replay, in the order of time */
    GArray *setbacks;     /* the times of such questions in this replay */
};

static char *name_moment(int64_t at_ms, const char *group)
{
    return g_strdup_printf("%" PRId64 " %s", at_ms, group);
}

/* Returns a name that is the same in each replay, or NULL. The time alone is not enough, because
 * several states can share it. */
static char *name_question(const json_t *question)
{
    json_auto_t *rest = json_must(json_deep_copy(question));
    json_object_del(rest, "question");
    json_object_del(rest, "cheap");
    _cleanup_free_ char *text = json_dumps(rest, JSON_COMPACT);
    return text && json_object_get(rest, "state") ? name_moment(adapter_now_ms(), text) : NULL;
}

/* ---- during a replay ---- */

static bool selects_all(const struct selection *s)
{
    return !s->since_ms && !s->until_ms && !s->name && !s->id && !s->outage_id && !s->is_newest;
}

json_t *scrutiny_recall(const struct scrutiny *s, const json_t *question, bool is_admitted)
{
    g_autofree char *name = name_question(question);
    if (name && is_admitted)
        workers_receive(name, s->answers);
    json_t *answer = name ? json_copy(g_hash_table_lookup(s->answers, name)) : NULL;
    if (answer)
        json_set_value(answer, "question", json_incref(json_object_get(question, "question")));
    return answer;
}

/* An outage is a setback for the groups that wait for the node. */
bool scrutiny_admits(struct scrutiny *s, const json_t *question)
{
    const int64_t now_ms = adapter_now_ms();
    g_autofree char *moment = name_moment(now_ms, json_text_field(question, "group"));
    const bool is_setback =
        json_object_get(question, "setback") || json_object_get(question, "node");
    if (is_setback)
        g_array_append_val(s->setbacks, now_ms);
    return !workers_may_skip() &&
           (is_setback || selects_all(&s->selection) || g_hash_table_contains(s->admitted, moment));
}

/* The tracker asks about each setback of planned work, so an answer that says "planned" hides
 * none. */
void scrutiny_note_answer(struct scrutiny *s, const json_t *question, json_t *answer)
{
    const struct spared spared = {(char *)json_text_field(question, "group"), adapter_now_ms()};
    g_autofree char *name = name_question(question);
    if (json_object_get(answer, "unexamined")) {
        json_set_value(answer, "planned", json_true());
        g_array_append_val(s->spared, ((struct spared){g_strdup(spared.group), spared.at_ms}));
    } else if (name) {
        workers_send(name, answer);
        g_hash_table_insert(s->answers, TAKE_PTR(name), json_must(json_copy(answer)));
    }
}

/* ---- after it ---- */

static const char *find_row(GHashTable *rows, bool is_outage, enum archive_row row, int64_t id)
{
    char key[ARCHIVE_KEY_SIZE];
    archive_row_key(is_outage, row, id, key);
    return g_hash_table_lookup(rows, key);
}

static struct archive_period widen_period(const char *index, int64_t by_ms)
{
    const struct archive_period p = archive_read_period(index, strlen(index));
    return (struct archive_period){p.began_ms - by_ms,
                                   p.ended_ms ? p.ended_ms + SLACK_MS : INT64_MAX};
}

/* Returns the last id of the rows. */
static int64_t find_last_id(GHashTable *rows)
{
    GHashTableIter i;
    void *key;
    int64_t last = 0;
    g_hash_table_iter_init(&i, rows);
    while (g_hash_table_iter_next(&i, &key, NULL))
        last = MAX(last, archive_id_of_key(key));
    return last;
}

static bool matches_row(const struct archive_filter *f, const char *index)
{
    return index && archive_matches(f, index, strlen(index));
}

/* Returns the time around the one incident or outage that `why` would explain. It is empty if there
 * is none. */
static struct archive_period find_explained(const struct selection *s, GHashTable *rows,
                                            const struct archive_filter *f, bool is_outage)
{
    const char *index = find_row(rows, is_outage, ARCHIVE_INDEX, is_outage ? s->outage_id : s->id);
    const bool searches = s->is_newest && !s->outage_id && (s->name || !is_outage);
    for (int64_t id = searches && !index ? find_last_id(rows) : 0; id > 0 && !matches_row(f, index);
         id--)
        index = find_row(rows, is_outage, ARCHIVE_INDEX, id);
    return index && (s->id || s->outage_id || matches_row(f, index))
               ? widen_period(index, is_outage ? RELATED_MS : SLACK_MS)
               : (struct archive_period){0};
}

static bool do_periods_overlap(struct archive_period a, struct archive_period b)
{
    return a.began_ms <= b.ended_ms && b.began_ms <= a.ended_ms;
}

static bool has_setback_within(const struct scrutiny *s, struct archive_period p)
{
    for (guint k = 0; k < s->setbacks->len; k++) {
        const int64_t at_ms = g_array_index(s->setbacks, int64_t, k);
        if (at_ms >= p.began_ms && at_ms <= p.ended_ms)
            return true;
    }
    return false;
}

/* Returns whether the incident has a question that was spared. */
static bool admit_questions(struct scrutiny *s, const char *brief, struct archive_period p)
{
    json_auto_t *incident = json_loads(brief ? brief : "", 0, NULL);
    bool has_spared = false;
    for (guint k = 0; k < s->spared->len; k++) {
        const struct spared *q = &g_array_index(s->spared, struct spared, k);
        if (q->at_ms >= p.began_ms && q->at_ms <= p.ended_ms &&
            strcmp(q->group, json_text_field(incident, "group_id")) == 0)
            has_spared |= g_hash_table_add(s->admitted, name_moment(q->at_ms, q->group));
    }
    return has_spared;
}

bool scrutiny_review(struct scrutiny *s, GHashTable *rows)
{
    workers_end();
    const struct selection *chosen = &s->selection;
    _cleanup_free_ char *name = chosen->name ? archive_encode_name(chosen->name) : NULL;
    const struct archive_filter f = {
        .names = {name}, .since_ms = chosen->since_ms, .until_ms = chosen->until_ms};
    const bool is_list = !chosen->is_newest && !chosen->id && !chosen->outage_id;
    const struct archive_period incident = find_explained(chosen, rows, &f, false),
                                outage = find_explained(chosen, rows, &f, true);
    bool must_repeat = false;
    for (int64_t id = s->spared->len > 0 ? find_last_id(rows) : 0; id > 0; id--) {
        const char *index = find_row(rows, false, ARCHIVE_INDEX, id);
        const struct archive_period p =
            index ? widen_period(index, SLACK_MS) : (struct archive_period){0};
        if (index && ((is_list && matches_row(&f, index)) || do_periods_overlap(p, incident) ||
                      do_periods_overlap(p, outage) || has_setback_within(s, p)))
            must_repeat |= admit_questions(s, find_row(rows, false, ARCHIVE_BRIEF, id), p);
    }
    g_array_set_size(s->spared, 0);
    g_array_set_size(s->setbacks, 0);
    return must_repeat;
}

static void clear_spared(void *spared)
{
    g_free(((struct spared *)spared)->group);
}

static void release_answer(void *answer)
{
    json_decref(answer);
}

struct scrutiny *scrutiny_create(const struct selection *selection)
{
    struct scrutiny *s = g_new(struct scrutiny, 1);
    *s = (struct scrutiny){
        .selection = *selection,
        .admitted = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
        .answers = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, release_answer),
        .spared = g_array_new(FALSE, FALSE, sizeof(struct spared)),
        .setbacks = g_array_new(FALSE, FALSE, sizeof(int64_t))};
    g_array_set_clear_func(s->spared, clear_spared);
    return s;
}

void scrutiny_destroy(struct scrutiny *s)
{
    g_hash_table_destroy(s->admitted);
    g_hash_table_destroy(s->answers);
    g_array_unref(s->spared);
    g_array_unref(s->setbacks);
    g_free(s);
}
