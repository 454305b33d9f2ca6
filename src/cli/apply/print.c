/* SPDX-License-Identifier: MIT */
#include "cli/apply/print.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "cli/apply/actions.h"
#include "cli/apply/effects.h"
#include "cli/objects/group_details.h"
#include "cli/objects/object.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* ---- JSON ---- */

static json_t *plan_object_to_json(const struct plan_object *o)
{
    return or_exit(json_pack("{s:s, s:s, s:s*}", "kind", object_type_word(o->kind), "name", o->name,
                             "group", o->group ? o->group->name : NULL));
}

static void add_planned_change(const struct plan_object *o, json_t *plan)
{
    if (o->present && !o->details && !o->is_leftover)
        return;
    json_t *entry = plan_object_to_json(o);
    if (o->is_leftover && !o->is_pruned) {
        if (o->is_spared)
            json_put(entry, "obstacle", json_string("unmanaged"));
        json_push(json_object_get(plan, "leftovers"), entry);
        return;
    }
    json_put(entry, "change",
             json_string(o->is_leftover ? "delete"
                         : o->present   ? "update"
                                        : "create"));
    if (!o->present && o->group)
        json_put(entry, "type", json_string(o->wanted->type));
    json_put(entry, "details", o->details ? json_incref(o->details) : json_array());
    json_push(json_object_get(plan, "changes"), entry);
}

/* Several previews may have the same action. */
static void add_planned_action(json_t *actions, json_t *seen, const char *action,
                               const char *resource, const char *group)
{
    _cleanup_free_ char *key = formatted_text("%s %s\n%s", action, resource ? resource : "", group);
    if (json_object_get(seen, key))
        return;
    json_put(seen, key, json_true());
    json_push(actions, json_pack("{s:s, s:s?, s:s}", "action", action, "resource", resource,
                                 "group", group));
}

static json_t *list_planned_actions(const struct plan *p)
{
    json_t *actions = or_exit(json_array());
    json_auto_t *seen = or_exit(json_object());
    PLAN_FOREACH (g, p->groups) {
        bool has_member_action = false;
        PLAN_FOREACH (r, g->members) {
            const char *action = plan_action_of(r);
            if (action)
                add_planned_action(actions, seen, action, r->name, g->name);
            has_member_action |= action != NULL;
        }
        if (plan_action_of(g) && !has_member_action)
            add_planned_action(actions, seen, plan_action_of(g), NULL, g->name);
    }
    JSON_FOREACH (a, p->other_actions)
        add_planned_action(actions, seen, json_text_field(a, "action"),
                           json_text_field(a, "resource"), json_text_field(a, "group"));
    return actions;
}

/* Returns why the resource does not run as the files say although no step is for it, or NULL. */
static const char *name_plan_obstacle(const struct plan_object *r)
{
    if (r->is_unmanaged && !r->goes_down)
        return "unmanaged";
    if (plan_action_of(r) || r->may_restart)
        return NULL;
    if (is_restart_deferred(r) || r->is_settling)
        return "restart-pending";
    return r->runs && (r->has_failed || !r->is_up) ? "down" : NULL;
}

static json_t *list_plan_obstacles(const struct plan *p)
{
    json_t *all = or_exit(json_array());
    PLAN_FOREACH (r, p->resources) {
        if (!r->wanted || !name_plan_obstacle(r))
            continue;
        json_t *entry = plan_object_to_json(r);
        json_put(entry, "obstacle", json_string(name_plan_obstacle(r)));
        json_push(all, entry);
    }
    return all;
}

/* ---- what other tools have set ---- */

static void add_foreign_setting(json_t *all, const struct plan_object *o, const char *part,
                                json_t *text)
{
    json_t *entry = plan_object_to_json(o);
    json_put(entry, "part", json_string(part));
    json_put(entry, "setting", text);
    json_push(all, entry);
}

/* The phrases are separated by "; ". */
static void add_foreign_phrases(json_t *all, const struct plan_object *o, const char *part,
                                const char *phrases)
{
    while (*phrases) {
        const char *end = strstr(phrases, "; ");
        const size_t length = end ? (size_t)(end - phrases) : strlen(phrases);
        add_foreign_setting(all, o, part, json_stringn(phrases, length));
        phrases += length + (end ? strlen("; ") : 0);
    }
}

static bool is_property_in_files(const struct wanted_object *w, const char *name)
{
    for (size_t i = 0; i < w->value_count; i++) {
        _cleanup_free_ char *own =
            or_exit(strndup(w->values[i].item, strcspn(w->values[i].item, "=")));
        if (text_equal(own, name))
            return true;
    }
    return false;
}

static void add_foreign_settings(json_t *all, const struct plan_object *o)
{
    static const char prefix[] = "Pacemaker.";
    struct listed_property p;
    if (!o->wanted || !o->present)
        return;
    for (const char *at = o->present->private_list; next_listed_property(&at, &p);) {
        if (!has_text_prefix(p.name, prefix) || !*p.value)
            continue;
        const char *name = p.name + strlen(prefix);
        const bool is_ours = strcmp(name, "id") == 0 || strcmp(p.name, PACEMAKER_KIND) == 0 ||
                             strcmp(p.name, PACEMAKER_ALTERED) == 0;
        if (strcmp(p.name, PACEMAKER_CONSTRAINTS) == 0)
            add_foreign_phrases(all, o, "constraint", p.value);
        else if (strcmp(name, "operations") == 0)
            add_foreign_phrases(all, o, "operation", p.value);
        else if (!is_ours && !is_property_in_files(o->wanted, p.name))
            add_foreign_setting(all, o, "meta attribute", json_sprintf("%s=%s", name, p.value));
    }
}

/* ---- the whole plan ---- */

static json_t *list_omitted_checks(const struct plan *p)
{
    if (!p->present.types.is_reader || !plan_touches_any_group(p))
        return or_exit(json_array());
    return or_exit(json_pack("[sss]", "the agents' own validation",
                             "the guards for disks, addresses and replicas",
                             "which resources would restart or move"));
}

json_t *plan_list_undeleted(const struct plan *p)
{
    json_t *all = or_exit(json_array());
    PLAN_FOREACH (g, p->groups) {
        PLAN_FOREACH (r, g->members)
            if (p->options.prunes && r->is_leftover && !r->is_gone)
                json_push(all, plan_object_to_json(r));
        if (p->options.prunes && g->is_leftover && !g->is_gone)
            json_push(all, plan_object_to_json(g));
    }
    return all;
}

json_t *plan_to_json(const struct plan *p)
{
    json_t *plan =
        or_exit(json_pack("{s:i, s:[], s:o, s:[], s:O, s:O, s:[]}", "version", 1, "changes",
                          "actions", list_planned_actions(p), "leftovers", "not_compared",
                          p->not_compared, "kept", p->kept, "other_groups"));
    json_put(plan, "obstacles", list_plan_obstacles(p));
    json_put(plan, "not_checked", list_omitted_checks(p));
    json_t *foreign = or_exit(json_array());
    json_put(plan, "other_tools", foreign);
    PLAN_FOREACH (g, p->groups) {
        add_planned_change(g, plan);
        add_foreign_settings(foreign, g);
        PLAN_FOREACH (r, g->members) {
            add_planned_change(r, plan);
            add_foreign_settings(foreign, r);
        }
        if (!g->wanted && !g->is_leftover && !present_group(g)->is_foreign &&
            strcmp(g->name, CORE_GROUP) != 0)
            json_push(json_object_get(plan, "other_groups"), json_string(g->name));
    }
    json_put(plan, "differs",
             json_boolean(json_array_size(json_object_get(plan, "changes")) > 0 ||
                          json_array_size(json_object_get(plan, "actions")) > 0 ||
                          json_array_size(json_object_get(plan, "obstacles")) > 0 ||
                          json_array_size(json_object_get(plan, "leftovers")) > 0));
    return plan;
}

/* ---- text ---- */

_printf_(1, 2) static void print_plan_line(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    _cleanup_free_ char *line = vformatted_text(format, args);
    va_end(args);
    _cleanup_free_ char *safe = escape_controls(line, "");
    puts(safe);
}

static void print_planned_detail(const json_t *detail)
{
    const char *part = json_text_field(detail, "part"), *name = json_text_field(detail, "property");
    const char *old = json_text_or_null(detail, "old"), *new = json_text_or_null(detail, "new");
    const char *none = strcmp(part, "owners") == 0 ? "any" : "none";
    if (strcmp(part, "restart") == 0)
        print_plan_line("  runs with earlier properties");
    else if (strcmp(part, "restore") == 0)
        print_plan_line("  restore what another tool has deleted or changed: %s", old);
    else if (!*name)
        print_plan_line("  %s: %s -> %s", part, old ? old : none, new ? new : none);
    else if (json_is_set(detail, "hidden"))
        print_plan_line("  %s %s (not shown)", json_text_field(detail, "change"), name);
    else if (!new)
        print_plan_line("  reset %s (was '%s')", name, old);
    else if (old)
        print_plan_line("  set %s to '%s' (was '%s')", name, new, old);
    else
        print_plan_line("  set %s to '%s'", name, new);
}

static void print_planned_change(const json_t *c)
{
    const char *change = json_text_field(c, "change"), *name = json_text_field(c, "name");
    if (json_object_get(c, "type"))
        print_plan_line("create resource '%s' in group '%s', of type '%s'", name,
                        json_text_field(c, "group"), json_text_field(c, "type"));
    else
        print_plan_line("%s %s '%s'", change, json_text_field(c, "kind"), name);
    JSON_FOREACH (detail, json_object_get(c, "details"))
        print_planned_detail(detail);
}

static void print_plan_obstacles(const json_t *plan, const char *obstacle, const char *words,
                                 const char *remedy)
{
    json_auto_t *names = or_exit(json_array());
    JSON_FOREACH (o, json_object_get(plan, "obstacles"))
        if (json_has_text(o, "obstacle", obstacle))
            json_push(names, json_string(json_text_field(o, "name")));
    _cleanup_free_ char *some = join_some(names, FEW_NAMES);
    if (json_array_size(names) > 0)
        print_plan_line("%s: %s; %s", words, some, remedy);
}

int print_plan_text(const json_t *plan)
{
    const json_t *others = json_object_get(plan, "other_groups");
    JSON_FOREACH (change, json_object_get(plan, "changes"))
        print_planned_change(change);
    JSON_FOREACH (a, json_object_get(plan, "actions")) {
        if (*json_text_field(a, "resource"))
            print_plan_line("%s '%s' of group '%s'", json_text_field(a, "action"),
                            json_text_field(a, "resource"), json_text_field(a, "group"));
        else
            print_plan_line("%s group '%s'", json_text_field(a, "action"),
                            json_text_field(a, "group"));
    }
    JSON_FOREACH (o, json_object_get(plan, "leftovers"))
        print_plan_line("left over: %s '%s'; --prune deletes it%s", json_text_field(o, "kind"),
                        json_text_field(o, "name"),
                        json_object_get(o, "obstacle") ? " after the maintenance in its group"
                                                       : "");
    print_plan_obstacles(plan, "unmanaged", "not managed, so not kept as the files say",
                         "end the maintenance, or unset Pacemaker.is-managed");
    print_plan_obstacles(plan, "restart-pending", "running with earlier properties",
                         "run `clusport apply` again after the maintenance, or wait for Pacemaker");
    print_plan_obstacles(plan, "down", "not running",
                         "'clusport status' says why, and `clusport group online` tries again");
    JSON_FOREACH (o, json_object_get(plan, "not_compared"))
        print_plan_line("not compared: %s of '%s', which only administrators can read",
                        json_text_field(o, "property"), json_text_field(o, "name"));
    JSON_FOREACH (o, json_object_get(plan, "kept"))
        print_plan_line(
            "kept: %s of '%s', a secret that the files lack; an `unset` line removes it",
            json_text_field(o, "property"), json_text_field(o, "name"));
    JSON_FOREACH (o, json_object_get(plan, "other_tools"))
        print_plan_line("left alone: %s of %s '%s', by another tool: %s",
                        json_text_field(o, "part"), json_text_field(o, "kind"),
                        json_text_field(o, "name"), json_text_field(o, "setting"));
    JSON_FOREACH (check, json_object_get(plan, "not_checked"))
        print_plan_line("not checked for a read-only user: %s", json_string_value(check));
    if (json_array_size(others) > 0) {
        _cleanup_free_ char *names = join_some(others, FEW_NAMES);
        print_plan_line("groups that the files do not name: %s", names);
    }
    const bool has_gaps = json_array_size(json_object_get(plan, "not_compared")) > 0 ||
                          json_array_size(json_object_get(plan, "other_tools")) > 0 ||
                          json_array_size(json_object_get(plan, "kept")) > 0;
    if (!json_is_set(plan, "differs"))
        puts(has_gaps ? "nothing else differs" : "nothing differs");
    return flush_output();
}
