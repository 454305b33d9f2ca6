/* SPDX-License-Identifier: MIT */
#include "agent/unit_facts.h"

#include <string.h>

#include "base/buffer.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/text.h"
#include "base/unit_note.h"

#define MAX_NAMED_PARTS 4

char *systemd_unit_name(const char *name)
{
    static const char *const kinds[] = {".service", ".socket", ".target",    ".timer", ".mount",
                                        ".path",    ".swap",   ".automount", ".slice", ".scope"};
    const char *dot = strrchr(name, '.');
    bool is_whole = false;

    for (size_t i = 0; dot && i < ARRAY_SIZE(kinds); i++)
        is_whole = is_whole || strcmp(dot, kinds[i]) == 0;
    return text_format("%s%s", name, is_whole ? "" : ".service");
}

bool unit_is_down(const json_t *unit)
{
    const char *state = json_text_field(unit, "ActiveState");
    return strcmp(state, "inactive") == 0 || strcmp(state, "failed") == 0;
}

const char *const unit_links_to_parts[] = {"ConsistsOf", NULL};

/* ---- units that hide a crash ---- */

const struct unit_query unit_query_monitor = {
    .properties = (const char *const[]){"ActiveState", "Job", "MainPID", "RemainAfterExit",
                                        "ConsistsOf", NULL},
    .links = unit_links_to_parts};

static bool is_unit_of_kind(const json_t *unit, const char *suffix)
{
    const char *kind = strrchr(json_text_field(unit, "name"), '.');
    return kind && strcmp(kind, suffix) == 0;
}

/* Without RemainAfterExit= a service ends with its last process, even if none is the main one. */
static bool stays_active_without_process(const json_t *unit)
{
    if (is_unit_of_kind(unit, ".target"))
        return true;
    return json_is_true(json_object_get(unit, "RemainAfterExit")) &&
           json_integer_value(json_object_get(unit, "MainPID")) == 0;
}

bool units_hide_crash(const json_t *units)
{
    const json_t *first = json_array_get(units, 0);
    return !unit_is_down(first) && stays_active_without_process(first);
}

/* A part that is ordered after its unit still waits for its job when the unit has started. */
bool unit_is_running_part(const json_t *unit)
{
    if (unit_is_aside(unit))
        return false;
    return !unit_is_down(unit) || json_integer_value(json_object_get(unit, "Job")) != 0;
}

static bool is_failed_part(const json_t *unit)
{
    return !unit_is_aside(unit) && !unit_is_running_part(unit) &&
           strcmp(json_text_field(unit, "ActiveState"), "failed") == 0;
}

/* A timer or path stays active without the server. */
static bool may_be_server(const json_t *unit)
{
    return !stays_active_without_process(unit) && !is_unit_of_kind(unit, ".timer") &&
           !is_unit_of_kind(unit, ".path");
}

bool units_have_running_part(const json_t *units)
{
    for (size_t i = 1; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i);
        if (unit_is_running_part(unit) && may_be_server(unit))
            return true;
    }
    return false;
}

const char *units_find_only_part(const json_t *units)
{
    const json_t *found = NULL;
    for (size_t i = 1; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i);
        if (!unit_is_running_part(unit) && !is_failed_part(unit))
            continue;
        if (found)
            return NULL;
        found = unit;
    }
    return found && !stays_active_without_process(found) ? json_text_field(found, "name") : NULL;
}

/* Returns the first name after `last`, or NULL. systemd's own order changes with each reload. */
static const char *find_next_part(const json_t *units, bool (*is_wanted)(const json_t *unit),
                                  const char *last)
{
    const char *next = NULL;
    for (size_t i = 1; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i);
        const char *name = json_text_field(unit, "name");
        if (is_wanted(unit) && strcmp(name, last) > 0 && (!next || strcmp(name, next) < 0))
            next = name;
    }
    return next;
}

/* Appends a clause such as "; running units that belong to it: a, b". Returns their number. */
static size_t append_unit_parts(struct buffer *text, const json_t *units, const char *adjective,
                                bool (*is_wanted)(const json_t *unit))
{
    size_t count = 0;
    for (const char *name = ""; (name = find_next_part(units, is_wanted, name)); count++) {
        if (count == 0)
            buffer_printf(text, "; %s units that belong to it: %s", adjective, name);
        else if (count < MAX_NAMED_PARTS)
            buffer_printf(text, ", %s", name);
    }
    if (count > MAX_NAMED_PARTS)
        buffer_printf(text, " and %zu more", count - MAX_NAMED_PARTS);
    return count;
}

char *units_explain_hidden_crash(const json_t *units)
{
    const json_t *first = json_array_get(units, 0);
    _cleanup_(buffer_fini) struct buffer text = {0};

    buffer_printf(&text, NOTE_UNMONITORED "%s is active without a main process",
                  json_text_field(first, "name"));
    size_t count = append_unit_parts(&text, units, "running", unit_is_running_part);
    count += append_unit_parts(&text, units, "failed", is_failed_part);
    if (count == 0 && json_array_size(json_object_get(first, "ConsistsOf")) > 0)
        buffer_printf(&text, "; no unit that belongs to it is running");
    if (buffer_append(&text, "", 1) < 0)
        return NULL;
    return strdup((const char *)text.data);
}

/* ---- parts that have ended ---- */

#define BEGAN_TO_START "InactiveExitTimestampMonotonic"
#define BECAME_ACTIVE "ActiveEnterTimestampMonotonic"
#define LEFT_ACTIVE "ActiveExitTimestampMonotonic"
#define WENT_DOWN "InactiveEnterTimestampMonotonic"

const struct unit_query unit_query_wrapper = {
    .properties =
        (const char *const[]){"ActiveState", "Job", "MainPID", "RemainAfterExit", "ConsistsOf",
                              "Wants", "Requires", "SubState", "Result", "Type", "TriggeredBy",
                              BEGAN_TO_START, BECAME_ACTIVE, LEFT_ACTIVE, WENT_DOWN, NULL},
    .links = unit_links_to_parts};

static json_int_t unit_number(const json_t *unit, const char *property)
{
    return json_integer_value(json_object_get(unit, property));
}

static bool does_unit_list(const json_t *unit, const char *property, const json_t *name)
{
    const json_t *names = json_object_get(unit, property);
    for (size_t i = 0; i < json_array_size(names); i++)
        if (json_equal(json_array_get(names, i), name))
            return true;
    return false;
}

/* A start of the first unit does not touch other parts. An old failure of one of those would
 * restart the healthy ones without end. */
static bool is_part_pulled_in(const json_t *units, const json_t *part)
{
    const json_t *name = json_object_get(part, "name");
    for (size_t i = 0; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i);
        if (!unit_is_down(unit) &&
            (does_unit_list(unit, "Wants", name) || does_unit_list(unit, "Requires", name)))
            return true;
    }
    return false;
}

/* A part that only a timer, path or socket starts is expected to end. */
static bool is_lasting_part(const json_t *units, const json_t *part)
{
    return may_be_server(part) && (json_array_size(json_object_get(part, "TriggeredBy")) == 0 ||
                                   is_part_pulled_in(units, part));
}

const char *units_find_serving_part(const json_t *units)
{
    for (size_t i = 1; i < json_array_size(units); i++) {
        const json_t *unit = json_array_get(units, i);
        if (!unit_is_aside(unit) && is_lasting_part(units, unit) &&
            strcmp(json_text_field(unit, "ActiveState"), "active") == 0)
            return json_text_field(unit, "name");
    }
    return NULL;
}

/* A restart would not repeat a job that others have started, such as a backup. */
static bool does_failure_count(const json_t *units, const json_t *part)
{
    const bool is_job = strcmp(json_text_field(part, "Type"), "oneshot") == 0;
    return is_part_pulled_in(units, part) ||
           (!is_job &&
            unit_number(part, WENT_DOWN) > unit_number(json_array_get(units, 0), BEGAN_TO_START));
}

static bool is_counted_failure(const json_t *units, const json_t *part)
{
    return is_failed_part(part) && does_failure_count(units, part);
}

const char *units_find_failed_part(const json_t *units)
{
    for (size_t i = 1; i < json_array_size(units); i++)
        if (is_counted_failure(units, json_array_get(units, i)))
            return json_text_field(json_array_get(units, i), "name");
    return NULL;
}

/* A part that has not come up must not keep the running ones down, as each restart would. */
const char *units_find_ended_part(const json_t *units, const char *seen)
{
    const json_t *first = json_array_get(units, 0);
    json_int_t ended_us = unit_number(first, BECAME_ACTIVE);
    const bool has_running_part = units_have_running_part(units);
    const char *ended = seen;

    if (unit_number(first, "Job") != 0) /* the parts may be stopping with it */
        return NULL;
    for (size_t i = 1; i < json_array_size(units); i++) {
        const json_t *part = json_array_get(units, i);
        const bool has_run = unit_number(part, LEFT_ACTIVE) > unit_number(first, BEGAN_TO_START);
        if (is_counted_failure(units, part) && (has_run || !has_running_part))
            return json_text_field(part, "name");
        if (is_lasting_part(units, part) && unit_number(part, LEFT_ACTIVE) > ended_us) {
            ended_us = unit_number(part, LEFT_ACTIVE);
            ended = json_text_field(part, "name");
        }
    }
    return has_running_part ? NULL : ended;
}

bool unit_awaits_restart_after_failure(const json_t *unit)
{
    return strstr(json_text_field(unit, "SubState"), "auto-restart") &&
           strcmp(json_text_field(unit, "Result"), "success") != 0;
}

/* ---- stops ---- */

const struct unit_query unit_query_stop = {
    .properties =
        (const char *const[]){"Id", "ActiveState", "After", "ConsistsOf", "TriggeredBy", NULL},
    .links = unit_links_to_parts,
    .side_links = (const char *const[]){"TriggeredBy", NULL}};

/* The first unit may be down and still have a job that would start it. */
static bool is_stop_due(const json_t *units, size_t at, const json_t *stopped)
{
    const json_t *unit = json_array_get(units, at);
    if (unit_is_aside(unit) || json_object_get(stopped, json_text_field(unit, "name")))
        return false;
    return at == 0 || !unit_is_down(unit);
}

static bool must_stop_later(const json_t *units, const json_t *unit, const json_t *stopped)
{
    for (size_t i = 0; i < json_array_size(units); i++)
        if (is_stop_due(units, i, stopped) &&
            does_unit_list(json_array_get(units, i), "After", json_object_get(unit, "Id")))
            return true;
    return false;
}

const char *units_choose_stop(const json_t *units, const json_t *stopped)
{
    const json_t *chosen = NULL; /* in a cycle, the last one */
    for (size_t i = 0; i < json_array_size(units); i++) {
        if (!is_stop_due(units, i, stopped))
            continue;
        chosen = json_array_get(units, i);
        if (!must_stop_later(units, chosen, stopped))
            break;
    }
    return chosen ? json_text_field(chosen, "name") : NULL;
}

const char *units_find_active_trigger(const json_t *units)
{
    const json_t *names = json_object_get(json_array_get(units, 0), "TriggeredBy");
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *trigger = units_find(units, json_string_value(json_array_get(names, i)));
        if (trigger && !unit_is_down(trigger))
            return json_text_field(trigger, "name");
    }
    return NULL;
}
