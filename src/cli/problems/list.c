/* SPDX-License-Identifier: MIT */
#include "cli/problems/list.h"

#include <assert.h>

/* This file collects the symptoms of each problem, and then rates, words and sorts the problems. */

#define MAX_NAMES 3

static const char *const root_names[] = {
    [ROOT_CLUSTER] = "cluster",
    [ROOT_NODE] = "node",
    [ROOT_GROUP] = "group",
    [ROOT_LINK] = "link",
};

static const char *const affected_names[] = {
    [AFFECTED_GROUP] = "group",
    [AFFECTED_RESOURCE] = "resource",
    [AFFECTED_INTERFACE] = "interface",
};

static const char *const fencing_names[] = {
    [FENCING_PENDING] = "pending",
    [FENCING_ORDERED] = "ordered",
    [FENCING_FAILED] = "failed",
};

const char *problem_effect_name(enum effect effect)
{
    static const char *const names[] = {
        [EFFECT_NOTE] = "note",         [EFFECT_AT_RISK] = "at-risk", [EFFECT_STOPPED] = "stopped",
        [EFFECT_DEGRADED] = "degraded", [EFFECT_PENDING] = "pending", [EFFECT_FAILED] = "failed",
        [EFFECT_DOWN] = "down",
    };
    return names[effect];
}

/* ---- collecting ---- */

struct problem *problem_raise(struct problem_list *list, struct root root, unsigned weights)
{
    assert(root.type != ROOT_UNKNOWN);
    _cleanup_free_ char *key = join_two(root_names[root.type], ":", root.name);
    const json_t *place = json_object_get(list->places, key);
    if (place) {
        struct problem *p = &list->problems.items[json_integer_value(place)];
        p->weights |= weights;
        return p;
    }
    json_put(list->places, key, json_integer((json_int_t)list->problems.count));
    const struct problem created = {
        .root = root,
        .weights = weights,
        .since = "",
        .is_stale = list->view->staleness != STALE_NO,
        .known = or_exit(json_object()),
    };
    VECTOR_APPEND(list->problems, created);
    return &list->problems.items[list->problems.count - 1];
}

bool problem_set_cause(struct problem *p, const char *kind, const char *cause)
{
    if (p->cause)
        return false;
    p->kind = kind;
    p->cause = cause;
    return true;
}

void problem_add_line(const struct problem *p, struct problem_lines *lines, const char *text)
{
    assert(p->cause);
    const size_t limit =
        lines == &p->advice && p->root.type == ROOT_GROUP ? MAX_GROUP_ADVICE : MAX_LINES;
    if (!*text || lines->count >= limit || strstr(p->cause, text))
        return;
    for (size_t i = 0; i < lines->count; i++) {
        if (is_same_string(lines->items[i], text))
            return;
    }
    lines->items[lines->count++] = text;
}

void problem_note_time(struct problem *p, const char *time)
{
    if (*time && (!*p->since || strcmp(time, p->since) < 0))
        p->since = time;
}

/* Takes the malloc'ed key. */
static bool is_new_to_problem(struct problem *p, char *key)
{
    const bool is_new = !json_object_get(p->known, key);
    json_put(p->known, key, json_true());
    free(key);
    return is_new;
}

void problem_add_incident(struct problem *p, int64_t id)
{
    if (is_new_to_problem(p, formatted_text("%lld", (long long)id)))
        VECTOR_APPEND(p->incidents, id);
}

void problem_add_condition(struct problem *p, struct rated_condition rated)
{
    const struct condition *c = &rated.condition;
    if (is_new_to_problem(p, formatted_text("%s\n%s\n%s", c->kind, c->node, c->subject)))
        VECTOR_APPEND(p->conditions, rated);
}

void problem_add_affected(struct problem *p, struct affected affected)
{
    VECTOR_APPEND(p->affects, affected);
}

/* ---- rating ---- */

static const char *severity_now(unsigned weights)
{
    if (weights & (WEIGHT_HELD | WEIGHT_OUTAGE))
        return "critical";
    if (weights & (WEIGHT_RISK | WEIGHT_WEAKNESS | WEIGHT_FAULT))
        return "warning";
    return "info";
}

static const char *severity_if_lasting(unsigned weights)
{
    if (weights & (WEIGHT_UNDER_WAY | WEIGHT_HELD | WEIGHT_OUTAGE))
        return "critical";
    return weights == WEIGHT_NOTE ? "info" : "warning";
}

static void put_rating(json_t *object, unsigned weights)
{
    json_put(object, "severity", json_string(severity_now(weights)));
    json_put(object, "lasting", json_string(severity_if_lasting(weights)));
    json_put(object, "urgent", json_boolean(weights & (WEIGHT_FAULT | WEIGHT_OUTAGE)));
    json_put(object, "risk_only", json_boolean(weights == WEIGHT_RISK));
}

/* ---- wording ---- */

const char *text_with_node(const struct cluster_view *v, const char *node, const char *text)
{
    return *node ? view_keep(v, join_two(node, ": ", text)) : text;
}

/* Appends "db and web are DOWN", if there are groups with this effect. */
static void append_affected(char **text, const struct problem *p, enum effect effect,
                            const char *words)
{
    json_auto_t *names = or_exit(json_array());
    VECTOR_FOREACH (each, p->affects) {
        if (each->type == AFFECTED_GROUP && each->effect == effect)
            json_push(names, json_string(each->name));
    }
    if (json_array_size(names) == 0)
        return;
    _cleanup_free_ char *some = join_some(names, MAX_NAMES);
    append_piece(text, "; ", some);
    append_piece(text, json_array_size(names) > 1 ? " are " : " is ", words);
}

static char *summarize_problem(const struct problem *p)
{
    char *text = or_exit(strdup(""));
    append_affected(&text, p, EFFECT_DOWN, "DOWN");
    append_affected(&text, p, EFFECT_PENDING, "not online");
    if (is_same_string(p->kind, "stopped"))
        append_affected(&text, p, EFFECT_STOPPED, "kept stopped");
    else if (!*text && is_same_string(p->kind, "pending")) /* only fencing devices */
        append_affected(&text, p, EFFECT_STOPPED, "not online");
    const bool all_serve = !*text;
    append_piece(&text, ": ", p->cause);
    if (all_serve) {
        append_affected(&text, p, EFFECT_DEGRADED, "degraded");
        append_affected(&text, p, EFFECT_AT_RISK, "at risk");
    }
    if (p->is_stale)
        append_piece(&text, " ", "(last known)");
    return text;
}

static json_t *string_or_json_null(const char *text)
{
    return *text ? json_string(text) : json_null();
}

static json_t *problem_lines_to_json(const struct problem_lines *lines)
{
    char *all = or_exit(strdup(""));
    for (size_t i = 0; i < lines->count; i++)
        append_piece(&all, "\n", lines->items[i]);
    return json_take_text(all);
}

static json_t *affected_to_json(const struct affected *a)
{
    const char *type = affected_names[a->type];
    char *text = formatted_text("%s '%s' is %s", type, a->name, a->state);
    if (*a->note)
        append_piece(&text, ": ", a->note);
    const bool is_down = a->effect == EFFECT_DOWN || a->effect == EFFECT_PENDING;
    json_t *o = or_exit(json_object());
    json_put(o, "type", json_string(type));
    json_put(o, "name", json_string(a->name));
    json_put(o, "down", json_boolean(is_down));
    json_put(o, "effect", json_string(problem_effect_name(a->effect)));
    json_put(o, "text", json_take_text(text));
    return o;
}

static json_t *condition_to_json(const struct rated_condition *rated)
{
    const struct condition *c = &rated->condition;
    json_t *o = or_exit(json_object());
    json_put(o, "id", json_sprintf("%s:%s:%s", c->kind, c->node, c->subject));
    json_put(o, "kind", json_string(c->kind));
    json_put(o, "subject", json_string(c->subject));
    json_put(o, "node", string_or_json_null(c->node));
    json_put(o, "since", string_or_json_null(c->since));
    json_put(o, "text", json_string(c->text));
    json_put(o, "remedy", json_string(c->remedy));
    put_rating(o, rated->weight);
    return o;
}

static json_t *problem_to_json(const struct problem *p)
{
    assert(p->kind && p->cause);
    json_t *o = or_exit(json_object());
    json_put(o, "key", json_sprintf("%s:%s", root_names[p->root.type], p->root.name));
    json_put(o, "name", json_string(p->root.name));
    json_put(o, "kind", json_string(p->kind));
    put_rating(o, p->weights);
    json_put(o, "stale", json_boolean(p->is_stale));
    json_put(o, "since", string_or_json_null(p->since));
    json_put(o, "summary", json_take_text(summarize_problem(p)));
    json_put(o, "cause", json_string(p->cause));
    json_put(o, "why", problem_lines_to_json(&p->why));
    json_put(o, "forecast", problem_lines_to_json(&p->forecast));
    json_put(o, "advice", problem_lines_to_json(&p->advice));
    json_put(o, "outage", p->outage ? json_integer(p->outage->id) : json_null());
    if (p->fencing != FENCING_NONE)
        json_put(o, "fencing", json_string(fencing_names[p->fencing]));

    json_t *incidents = json_array(), *affects = json_array(), *conditions = json_array();
    VECTOR_FOREACH (id, p->incidents)
        json_push(incidents, json_integer(*id));
    VECTOR_FOREACH (each, p->affects)
        json_push(affects, affected_to_json(each));
    VECTOR_FOREACH (each, p->conditions)
        json_push(conditions, condition_to_json(each));
    json_put(o, "incidents", incidents);
    json_put(o, "affects", affects);
    json_put(o, "conditions", conditions);
    return o;
}

/* ---- sorting ---- */

#define LAST_RANK 8

/* The reason why the others are only last known comes first. Then the heaviest weight decides. */
static int rank_problem(const struct problem_list *list, const struct problem *p)
{
    if (list->view->staleness != STALE_NO && p == list->problems.items)
        return 0;
    int rank = LAST_RANK;
    for (unsigned rest = p->weights; rest; rest >>= 1)
        rank--;
    assert(rank > 0);
    return rank;
}

json_t *problems_finish(struct problem_list *list)
{
    json_t *sorted = or_exit(json_array());
    for (int rank = 0; rank <= LAST_RANK; rank++) {
        VECTOR_FOREACH (p, list->problems) {
            if (rank_problem(list, p) == rank)
                json_push(sorted, problem_to_json(p));
        }
    }
    VECTOR_FOREACH (p, list->problems) {
        free(p->affects.items);
        free(p->conditions.items);
        free(p->incidents.items);
        json_decref(p->known);
    }
    json_decref(list->places);
    free(list->problems.items);
    return sorted;
}
