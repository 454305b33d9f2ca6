/* SPDX-License-Identifier: MIT */
#include "replay/logs/evidence.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "replay/clocks.h"
#include "replay/logs/ranking.h"
#include "replay/secrets.h"

#define MAX_NAMED_INPUTS 5
#define USUAL_REACH_MS 30000 /* lines are sought so far from a time that is only roughly known */
#define HOUR_MS 3600000
#define ZONE_STEP_S 900 /* each zone is a multiple of this from UTC */
#define ZONE_TOLERANCE_S 5

struct inquiry {
    const struct sequence *sequence;
    const json_t *incident;
    int64_t began_ms, ended_ms; /* it ends with its last step */
    int64_t earliest_ms;        /* a step can be older than the incident */
    const struct input *input;  /* the first that shows it */
    GHashTable *types;          /* of the resources, by their ids; all strings here are interned */
    GHashTable *failure_ms;     /* how long their last failed operation took */
    GHashTable *ids;            /* of the resources, by the names that `input` gives them */
    GArray *topics;
    struct ranking *ranking;
    const char *needle;
    bool has_zone;
    bool is_live; /* see struct inputs */
    int offset_s;
};

static int64_t read_ms_field(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

/* ---- the inputs ---- */

/* Incidents have names, and Pacemaker's logs have ids. A copy of a resource repeats the name, but
 * is known by its id. */
static void learn_resource_name(struct inquiry *q, const char *name, const char *id)
{
    const char *known_as = g_hash_table_contains(q->ids, name) ? id : name;
    g_hash_table_insert(q->ids, (char *)g_intern_string(known_as), (char *)g_intern_string(id));
}

/* Returns the interned name of a primitive's agent, or that of its unit without ".service". */
static const char *name_application(const xmlNode *primitive)
{
    const char *name = cib_attribute(primitive, "type");
    const bool has_unit_parameter =
        cib_has(primitive, "provider", "clusport") && cib_has(primitive, "type", "generic-service");
    CIB_FOREACH (set, has_unit_parameter ? primitive : NULL, "instance_attributes")
        CIB_FOREACH (pair, cib_pairs(set), "nvpair")
            if (cib_has(pair, "name", "unit") && cib_attribute(pair, "value"))
                name = cib_attribute(pair, "value");
    g_autofree char *stem = g_strdup(name);
    if (g_str_has_suffix(stem, ".service"))
        *strrchr(stem, '.') = '\0';
    return g_intern_string(stem);
}

static void learn_from_element(struct inquiry *q, const xmlNode *n)
{
    const char *id = cib_attribute(n, "id"), *type = cib_attribute(n, "type");
    if (cib_is(n, "primitive") && id && type)
        g_hash_table_insert(q->types, (char *)g_intern_string(id), (char *)name_application(n));
    /* An anchor has the name of its group, which a resource can have too. */
    const bool is_anchor = cib_has(n, "provider", "clusport") && cib_has(n, "type", "group");
    if (cib_is(n, "primitive") && id && !is_anchor && !q->input)
        learn_resource_name(q, obstacle_element_name(n), id);
    if (id && g_str_has_suffix(id, "_last_failure_0"))
        g_hash_table_insert(q->failure_ms, (char *)g_intern_string(cib_attribute(n->parent, "id")),
                            GINT_TO_POINTER((int)cib_number(cib_attribute(n, "exec-time"), 0)));
    CIB_FOREACH (child, n, NULL)
        learn_from_element(q, child);
}

static void learn_from_input(struct inquiry *q, const struct inputs *in, const struct input *which)
{
    xmlDoc *doc = inputs_parse(in, which);
    if (!doc)
        return;
    if (!q->input)
        g_hash_table_remove_all(q->ids);
    learn_from_element(q, xmlDocGetRootElement(doc));
    secrets_learn(in->secrets, xmlDocGetRootElement(doc));
    xmlFreeDoc(doc);
}

/* Returns the names of the incident's inputs. It also reads the one before and the saved CIBs,
 * which can have other passwords. */
static json_t *read_incident_inputs(struct inquiry *q, const struct inputs *in)
{
    json_t *names = json_must(json_array());
    for (guint i = 0; i < in->all->len; i++)
        if (((struct input *)in->all->pdata[i])->kind == FOUND_CIB)
            learn_from_input(q, in, in->all->pdata[i]);
    for (guint i = 0, last = q->sequence->links->len - 1; i <= last; i++) {
        const struct input *each = sequence_at(q->sequence, i)->input;
        const bool is_later = q->input && (each->time * 1000 > q->ended_ms ||
                                           json_array_size(names) == MAX_NAMED_INPUTS);
        if (is_later ||
            (i < last && sequence_at(q->sequence, i + 1)->input->time < q->began_ms / 1000))
            continue;
        learn_from_input(q, in, each);
        if (i < last && each->time < q->began_ms / 1000)
            continue;
        q->input = q->input ? q->input : each;
        if (each->kind != FOUND_CIB)
            json_array_append_new(names, json_string(each->name));
    }
    return names;
}

/* ---- the topics ---- */

static void add_topic(struct inquiry *q, struct topic t, int64_t lead_ms)
{
    const json_t *incident = q->incident;
    const int64_t end_ms = *json_text_field(incident, "ended")
                               ? q->began_ms + read_ms_field(incident, "duration_ms")
                               : INT64_MAX;
    const char *named = g_hash_table_lookup(q->ids, t.resource);
    g_autofree char *id =
        named ? g_strdup(named) : g_strndup(t.resource, strcspn(t.resource, "@:"));
    const char *type = g_hash_table_lookup(q->types, id);
    t.resource = g_intern_string(id);
    t.type = type ? type : "";
    t.from_ms = t.began_ms - MIN(lead_ms, MAX_REACH_MS);
    /* An incident can begin only with the end of a long operation. */
    if (t.kind == TOPIC_FAILURE && t.began_ms == t.ended_ms)
        t.began_ms -= GPOINTER_TO_INT(g_hash_table_lookup(q->failure_ms, t.resource));
    t.from_ms = MIN(t.from_ms, t.began_ms);
    /* What an agent says during the recovery is no longer about its failure. */
    struct topic *before =
        q->topics->len ? &g_array_index(q->topics, struct topic, q->topics->len - 1) : NULL;
    if (before && before->kind == TOPIC_FAILURE && t.kind == TOPIC_OPERATION)
        before->to_ms = MAX(before->ended_ms, t.began_ms);
    const int reach_ms[TOPIC_KIND_COUNT] = {[TOPIC_FAILURE] = USUAL_REACH_MS,
                                            [TOPIC_NODE] = MAX_REACH_MS};
    t.to_ms = CLAMP(end_ms, t.ended_ms, t.ended_ms + reach_ms[t.kind]);
    q->earliest_ms = MIN(q->earliest_ms, t.began_ms);
    g_array_append_val(q->topics, t);
}

static void list_topics(struct inquiry *q)
{
    const json_t *incident = q->incident, *step;
    /* The first fault can be older than its first sign by as much as the bounds of the downtime
     * differ. */
    const int64_t lead_ms =
        read_ms_field(incident, "max_downtime_ms") - read_ms_field(incident, "downtime_ms");
    const char *cause = json_text_field(incident, "cause");
    struct topic whole = {
        TOPIC_NODE, json_text_field(incident, json_object_get(incident, "node") ? "node" : "from"),
        "", .began_ms = q->began_ms, .ended_ms = q->began_ms};
    const char *failed = NULL;
    bool is_stopped = false; /* once the failed resource has stopped, a fencing has another cause */
    size_t i;
    json_array_foreach (json_object_get(incident, "steps"), i, step) {
        const char *kind = json_text_field(step, "kind");
        struct topic t = {strcmp(kind, "fail") == 0                   ? TOPIC_FAILURE
                          : strcmp(kind, "fence") == 0 && !is_stopped ? TOPIC_NODE
                                                                      : TOPIC_OPERATION,
                          json_text_field(step, "node"), json_text_field(step, "resource"),
                          .began_ms = q->began_ms + read_ms_field(step, "offset_ms")};
        t.ended_ms = t.began_ms + read_ms_field(step, "duration_ms");
        const int64_t reach_ms = (failed ? MIN(lead_ms, USUAL_REACH_MS) : lead_ms) +
                                 (json_object_get(step, "timed_out") ? USUAL_REACH_MS : 0);
        failed = t.kind == TOPIC_FAILURE ? t.resource : failed;
        is_stopped = g_strcmp0(failed, t.resource) == 0 ? strcmp(kind, "stop") == 0 : is_stopped;
        if (strcmp(kind, "notice") == 0)
            whole.ended_ms = t.ended_ms;
        else
            add_topic(q, t, t.kind == TOPIC_FAILURE ? reach_ms : 0);
    }
    if (json_is_true(json_object_get(incident, "planned")))
        return;
    if (g_strv_contains((const char *[]){"node-lost", "fenced", "quorum-lost", "unknown", NULL},
                        cause))
        add_topic(q, whole, MAX(lead_ms, USUAL_REACH_MS));
    /* Only the summary names the failure in another group that has led to this. */
    g_autofree const char **names = (const char **)g_hash_table_get_keys_as_array(q->ids, NULL);
    whole.kind = TOPIC_FAILURE;
    whole.node = strcmp(cause, "fenced") == 0 ? whole.node : "";
    for (i = 0; !failed && (whole.resource = names[i]); i++)
        if (log_text_find_name(json_text_field(incident, "summary"), names[i]))
            add_topic(q, whole, USUAL_REACH_MS);
}

/* ---- the lines ---- */

/* A later line can repeat the name or the number, so the earliest counts. */
static void on_line_with_known_time(const struct spooled_line *line, void *inquiry)
{
    struct inquiry *q = inquiry;
    const int64_t known_s =
        *q->needle == ' ' ? strtoll(strstr(line->text, q->needle), NULL, 10) : q->input->time;
    const int64_t ahead_s = line->at_ms / 1000 - CLAMP(known_s, 0, UINT32_MAX) + ZONE_TOLERANCE_S;
    const int64_t rest_s = (ahead_s % ZONE_STEP_S + ZONE_STEP_S) % ZONE_STEP_S;
    if (line->fields.stamp.has_zone || rest_s > 2 * ZONE_TOLERANCE_S || ABS(ahead_s) > DAY_S ||
        (q->has_zone && ahead_s > q->offset_s))
        return;
    q->has_zone = true;
    q->offset_s = (int)(ahead_s - rest_s);
}

/* A line that names the input, or that has its own time in seconds since 1970, shows the zone of
 * the logs. That is better than the report's, which can be of another season. */
static void find_zone_of_logs(struct inquiry *q, struct spool *logs, const char *zone)
{
    g_autofree char *name = g_path_get_basename(q->input->name);
    g_autofree char *saved = g_strdup_printf("/%.*s.bz2", (int)strcspn(name, "."), name),
                    *seconds = g_strdup_printf(" %" PRId64, q->began_ms / 1000000);
    struct tm local = {0};
    if (zone)
        setenv("TZ", zone, 1);
    tzset();
    localtime_r(&(time_t){q->began_ms / 1000}, &local);
    q->offset_s = (int)local.tm_gmtoff;
    const int64_t at_ms = q->began_ms + (zone ? q->offset_s * 1000 : 0),
                  reach_ms = (zone ? 1 : 14) * HOUR_MS + MAX_REACH_MS;
    for (int i = 0; i < 2 && !q->has_zone; i++) {
        q->needle = i == 0 ? saved : seconds;
        spool_visit(logs, (struct spool_query){at_ms - reach_ms, at_ms + reach_ms, 0, q->needle},
                    on_line_with_known_time, q);
    }
    q->has_zone |= getenv("TZ") != NULL;
}

/* A node is often named after an address, as "node1-hb.example.com" on the host node1. Otherwise
 * the report's directory may name it. */
static const struct input_node *find_node_of_line(const struct input *in,
                                                  const struct spooled_line *line)
{
    const struct input_node *by_prefix = NULL, *by_path = NULL;
    const size_t size = strlen(line->fields.host);
    for (const struct input_node *n = in->nodes; n < in->nodes + in->node_count; n++) {
        const char next = size && g_ascii_strncasecmp(n->name, line->fields.host, size) == 0
                              ? n->name[size]
                              : '0';
        if (!next || next == '.')
            return n;
        by_prefix = g_ascii_isdigit(next) ? by_prefix : n;
        by_path = !size && log_text_find_name(line->file, n->name) ? n : by_path;
    }
    return by_prefix ? by_prefix : by_path;
}

static void on_line_near_incident(const struct spooled_line *line, void *inquiry)
{
    struct inquiry *q = inquiry;
    const struct input_node *n = find_node_of_line(q->input, line);
    if (q->has_zone || line->fields.stamp.has_zone)
        ranking_offer(q->ranking, line, n ? n->name : NULL,
                      line->at_ms - (n ? clocks_read_lead(q->sequence->clocks, n->id) * 1000 : 0));
}

static char *explain_missing_lines(const struct inquiry *q, const struct spool *logs, int error)
{
    if (error < 0)
        return g_strdup(
            error == -EFBIG
                ? "There are too many logs, and some were not searched; name only those of that "
                  "day."
                : "Some logs were not searched, because /var/tmp is full or has failed.");
    g_autoptr(GString) note = g_string_new(NULL);
    for (guint i = 0; q->has_zone && i < q->topics->len; i++) {
        const struct topic *t = &g_array_index(q->topics, struct topic, i);
        if (t->kind != TOPIC_OPERATION && *t->node && !t->is_covered &&
            !log_text_find_name(note->str, t->node))
            g_string_append_printf(note, "%s %s", note->len ? "," : " The logs of", t->node);
    }
    if (note->len && q->is_live)
        g_string_append(note, " for that time were not found. Each node has only its own, so run "
                              "this command there, as root.");
    else if (note->len)
        g_string_append(note, " are missing for that time, or have another host name.");
    if (!q->has_zone)
        g_string_append(note, " The files do not show the cluster's time zone, so lines without "
                              "one are left out. Set TZ to that zone, as in TZ=UTC.");
    if (spool_first_unreadable(logs))
        g_string_append_printf(note, " Lines whose time cannot be read are left out, such as %s.",
                               spool_first_unreadable(logs));
    return note->len ? g_utf8_make_valid(note->str + 1, -1) : NULL;
}

json_t *evidence_collect(struct spool *logs, const struct inputs *in,
                         const struct sequence *sequence, const json_t *incident)
{
    g_autoptr(GHashTable) types = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) failure_ms = g_hash_table_new(NULL, NULL);
    g_autoptr(GHashTable) ids = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GArray) topics = g_array_new(FALSE, FALSE, sizeof(struct topic));
    struct inquiry q = {sequence,
                        incident,
                        .types = types,
                        .failure_ms = failure_ms,
                        .ids = ids,
                        .topics = topics,
                        .ranking = ranking_create(topics)};
    q.earliest_ms = q.began_ms = read_ms_field(incident, "began_ms");
    q.is_live = in->is_live;
    q.ended_ms = read_ms_field(incident, "last_step_ms");
    json_t *inputs = read_incident_inputs(&q, in);
    list_topics(&q);
    find_zone_of_logs(&q, logs, in->zone);
    const int r = spool_visit(
        logs,
        (struct spool_query){q.earliest_ms - ROUTINE_MS, q.ended_ms + MAX_REACH_MS, q.offset_s},
        on_line_near_incident, &q);
    g_autofree char *note = in->has_logs ? explain_missing_lines(&q, logs, r) : NULL;
    return json_must(json_pack("{s:o, s:o, s:s?}", "inputs", inputs, "lines",
                               ranking_finish(q.ranking, in->secrets->values), "note", note));
}
