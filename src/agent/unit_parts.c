/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "agent/unit_facts.h"
#include "agent/unit_operation.h"
#include "agent/watch.h"
#include "base/json_read.h"
#include "base/macro.h"

/* A wrapper is a unit that stays active whatever becomes of its parts, such as Debian's
 * postgresql.service. This file finds the part whose end or loop is that of the resource. */

const char *name_judged_unit(const struct unit_operation *u, char ret[UNIT_SUBJECT_SIZE])
{
    if (u->ended_part)
        snprintf(ret, UNIT_SUBJECT_SIZE, "%s, a part of %s,", u->ended_part, u->unit);
    else
        snprintf(ret, UNIT_SUBJECT_SIZE, "%s", u->unit);
    return ret;
}

const struct unit_course *course_of_part(const struct unit_operation *u, const char *part)
{
    return watch_part_course(runner_watch(u->o.runner), u->o.resource_id, part);
}

static void continue_without_parts(struct unit_operation *u)
{
    free(TAKE_PTR(u->ended_part));
    unit_walk_fini(&u->walk);
    u->after_parts(u);
}

/* A walk reads one property at a time, so it can mistake a restart for an end. */
static int on_ended_part_state(sd_bus_message *m, void *userdata, _unused_ sd_bus_error *error)
{
    struct unit_operation *u = userdata;
    struct unit_state part = {0};

    u->call = sd_bus_slot_unref(u->call);
    if (!sd_bus_message_is_method_error(m, NULL))
        unit_state_read(&part, m);
    const bool has_ended = unit_state_is_down(&part) && part.job == 0;
    if (is_unit_steady(&part))
        json_object_del(parts_looping_by_link(u), u->unit);
    u->is_part_restarting =
        u->is_part_restarting && !has_ended && part.active[0] && !is_unit_steady(&part);
    if (!has_ended && !u->is_part_restarting) {
        continue_without_parts(u);
        return 0;
    }
    u->state = part;
    u->after_parts(u);
    return 0;
}

/* systemd forgets a part that has ended cleanly, unless another unit refers to it. */
static const char *recall_serving_part(const struct unit_operation *u)
{
    const char *serving = units_find_serving_part(u->walk.units);

    if (serving)
        json_object_set_new(parts_seen_by_link(u), u->unit, json_string(serving));
    return json_string_value(json_object_get(parts_seen_by_link(u), u->unit));
}

/* A start after a loop waits for the part that has looped. */
static const char *find_unproven_part(const struct unit_operation *u)
{
    const char *name = json_string_value(json_object_get(parts_looping_by_link(u), u->unit));
    const json_t *part = units_find(u->walk.units, name);

    if (u->o.care == CARE_LOOP && part && unit_is_running_part(part))
        return name;
    json_object_del(parts_looping_by_link(u), u->unit);
    return NULL;
}

/* Visits every part, so that each one's course is known by the next check. */
static const char *find_restarting_part(const struct unit_operation *u)
{
    const char *looping = NULL, *waiting = NULL;

    for (size_t i = 1; i < json_array_size(u->walk.units); i++) {
        const json_t *part = json_array_get(u->walk.units, i);
        const char *name = json_text_field(part, "name");
        if (!unit_is_running_part(part))
            continue;
        if (is_loop_to_report(u, course_of_part(u, name)))
            looping = name;
        else if (unit_awaits_restart_after_failure(part))
            waiting = name;
    }
    return looping ? looping : waiting;
}

static const char *choose_judged_part(struct unit_operation *u)
{
    const char *ended = units_find_ended_part(u->walk.units, recall_serving_part(u));

    u->is_part_restarting = !ended;
    if (ended)
        return ended;
    return u->o.kind == OPERATION_START ? find_unproven_part(u) : find_restarting_part(u);
}

static void on_wrapper_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    if (error) {
        continue_without_parts(u);
        return;
    }
    const char *ended = units_hide_crash(w->units) ? choose_judged_part(u) : NULL;
    if (!ended) {
        u->after_parts(u);
        return;
    }
    u->ended_part = strdup(ended);
    free(TAKE_PTR(u->path));
    if (!u->ended_part || sd_bus_path_encode(SYSTEMD_PATH "/unit", ended, &u->path) < 0 ||
        ask_for_unit_state(u, on_ended_part_state) < 0)
        continue_without_parts(u);
}

/* Only a wrapper is worth the longer query. */
static void on_active_unit_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    if (!error && !units_hide_crash(w->units))
        u->after_parts(u);
    else if (error || unit_walk_begin(w, bus_of_operation(u), u->unit, &unit_query_wrapper,
                                      on_wrapper_read) < 0)
        continue_without_parts(u);
}

void look_at_parts(struct unit_operation *u, void (*next)(struct unit_operation *u))
{
    u->after_parts = next;
    free(TAKE_PTR(u->ended_part));
    if (unit_walk_begin(&u->walk, bus_of_operation(u), u->unit, &unit_query_monitor,
                        on_active_unit_read) < 0)
        continue_without_parts(u);
}
