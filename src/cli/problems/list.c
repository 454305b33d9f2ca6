/* SPDX-License-Identifier: MIT */
#include "cli/problems/internal.h"

/* This file collects the symptoms of each problem, and then rates, words and sorts the problems. */

#define MAX_NAMES 3
#define MAX_TEXTS 4
#define CRITICAL (SYMPTOM_HELD | SYMPTOM_OUTAGE)
#define WARNING (SYMPTOM_RISK | SYMPTOM_WEAKNESS | SYMPTOM_FAULT)

json_t *problem_raise(const struct problem_survey *s, const char *type, const char *name,
                      enum symptom_weight weight)
{
    _cleanup_free_ char *key = join_two(type, ":", name);
    if (!json_object_get(s->found, key))
        json_put(s->found, key,
                 json_pack("{s:s, s:s, s:b, s:n, s:{}, s:{}, s:n, s:[], s:[]}", "key", key, "name",
                           name, "stale", s->is_stale, "since", "why", "advice", "outage",
                           "incidents", "affects"));
    json_t *problem = json_object_get(s->found, key);
    json_put(problem, "weights", json_integer(json_number_field(problem, "weights") | weight));
    return problem;
}

bool problem_set_cause(json_t *problem, const char *kind, const char *format, ...)
{
    if (json_object_get(problem, "cause"))
        return false;
    va_list args;
    va_start(args, format);
    json_put(problem, "kind", json_string(kind));
    json_put(problem, "cause", json_take_text(vformatted_text(format, args)));
    va_end(args);
    return true;
}

void problem_add_text(json_t *problem, const char *field, const char *text)
{
    if (*text)
        json_put(json_object_get(problem, field), text, json_true());
}

void problem_note_time(json_t *problem, const char *time)
{
    const char *since = json_text_field(problem, "since");
    if (*time && (!*since || strcmp(time, since) < 0))
        json_put(problem, "since", json_string(time));
}

void problem_add_effect(json_t *problem, const char *type, const json_t *row, const char *effect,
                        const char *state, const char *detail)
{
    const char *name = json_text_field(row, "name");
    json_t *text =
        json_sprintf("%s '%s' is %s%s%s", type, name, state, *detail ? ": " : "", detail);
    const bool is_down = strcmp(effect, "down") == 0 || strcmp(effect, "pending") == 0;
    json_push(json_object_get(problem, "affects"),
              json_pack("{s:s, s:s, s:b, s:s, s:o}", "type", type, "name", name, "down", is_down,
                        "effect", effect, "text", text));
}

bool problem_reason_closes_node(const json_t *reason)
{
    return *json_text_field(reason, "node") &&
           (json_has_text(reason, "kind", "down") || json_has_text(reason, "kind", "standby") ||
            json_has_text(reason, "kind", "health") ||
            json_has_text(reason, "kind", "maintenance"));
}

void problem_add_reasons(json_t *problem, const json_t *reasons)
{
    const bool is_of_node = strncmp(json_text_field(problem, "key"), "node:", strlen("node:")) == 0;
    JSON_FOREACH (reason, reasons) {
        const char *node = json_text_field(reason, "node");
        _cleanup_free_ char *text =
            join_two(node, *node ? ": " : "", json_text_field(reason, "text"));
        if (!json_has_text(reason, "kind", "dependency")) /* "affects" has the dependents */
            problem_add_text(problem, "why", text);
        if (is_of_node || !problem_reason_closes_node(reason)) /* it would not cure another root */
            problem_add_text(problem, "advice", json_text_field(reason, "remedy"));
    }
}

/* Appends "db and web are DOWN", if there are groups with this effect. */
static void append_affected(char **text, const json_t *problem, const char *effect,
                            const char *words)
{
    json_auto_t *names = or_exit(json_array());
    JSON_FOREACH (each, json_object_get(problem, "affects")) {
        if (json_has_text(each, "type", "group") && json_has_text(each, "effect", effect))
            json_push(names, json_incref(json_object_get(each, "name")));
    }
    _cleanup_free_ char *some = join_some(names, MAX_NAMES);
    _cleanup_free_ char *clause =
        join_two(some, json_array_size(names) > 1 ? " are " : " is ", words);
    if (*some)
        append_piece(text, "; ", clause);
}

static char *summarize_problem(const json_t *problem)
{
    char *text = or_exit(strdup(""));
    append_affected(&text, problem, "down", "DOWN");
    append_affected(&text, problem, "pending", "not online");
    if (json_has_text(problem, "kind", "stopped"))
        append_affected(&text, problem, "stopped", "kept stopped");
    else if (!*text && json_has_text(problem, "kind", "pending")) /* only fencing devices */
        append_affected(&text, problem, "stopped", "not online");
    const bool all_serve = !*text;
    append_piece(&text, ": ", json_text_field(problem, "cause"));
    if (all_serve) {
        append_affected(&text, problem, "degraded", "degraded");
        append_affected(&text, problem, "at-risk", "at risk");
    }
    if (json_is_set(problem, "stale"))
        append_piece(&text, " ", "(last known)");
    return text;
}

/* Replaces a set of strings by the first ones that add something to the cause. Each has a line, because some are commands. */
static void join_problem_texts(json_t *problem, const char *field)
{
    char *all = or_exit(strdup(""));
    const char *text;
    const json_t *unused;
    size_t count = 0;
    json_object_foreach(json_object_get(problem, field), text, unused)
    {
        if (!strstr(json_text_field(problem, "cause"), text) && count++ < MAX_TEXTS)
            append_piece(&all, "\n", text);
    }
    json_put(problem, field, json_take_text(all));
}

static json_t *name_severity(bool is_critical, bool is_warning)
{
    return json_string(is_critical ? "critical" : is_warning ? "warning" : "info");
}

static json_t *finish_problem(json_t *p)
{
    const json_int_t w = json_number_field(p, "weights");
    json_object_del(p, "weights");
    json_put(p, "severity", name_severity(w & CRITICAL, w & WARNING));
    json_put(p, "lasting", name_severity(w & (CRITICAL | SYMPTOM_UNDER_WAY), w));
    json_put(p, "urgent", json_boolean(w & (SYMPTOM_FAULT | SYMPTOM_OUTAGE)));
    json_put(p, "risk_only", json_boolean(w == SYMPTOM_RISK));
    json_put(p, "summary", json_take_text(summarize_problem(p)));
    join_problem_texts(p, "why");
    join_problem_texts(p, "advice");
    return json_incref(p);
}

json_t *problems_finish(const struct problem_survey *s)
{
    json_t *list = or_exit(json_array()), *p;
    const char *key;
    /* The reason why the others are only last known comes first. */
    if (s->is_stale)
        json_push(list, finish_problem(json_object_iter_value(json_object_iter(s->found))));
    for (int least = 2 * SYMPTOM_OUTAGE; least > 0;) {
        least /= 2;
        json_object_foreach(s->found, key, p)
        {
            if (json_object_get(p, "weights") && json_number_field(p, "weights") >= least)
                json_push(list, finish_problem(p));
        }
    }
    return list;
}
