/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/operation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/rule.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/properties/properties.h"

/* Changes the time limit or the interval of an operation, and keeps everything else that the
 * operation has. */

static const xmlNode *find_operation(const xmlNode *operations, const char *name,
                                     unsigned *ret_count)
{
    const xmlNode *found = NULL;
    *ret_count = 0;
    CIB_FOREACH (op, operations, NULL) {
        if (!cib_is_usual_operation(op, name))
            continue;
        found = found ? found : op;
        ++*ret_count;
    }
    return found;
}

/* Returns whether a change of the primitive's <operations> would reach other resources, or hide
 * those that it refers to. */
static bool shares_operations(const struct plan *p, const xmlNode *primitive)
{
    const xmlNode *own = cib_first(primitive, "operations");
    const xmlNode *used = own ? own : cib_first(cib_template_of(primitive), "operations");
    const char *id = cib_attribute(own, "id");
    return cib_attribute(used, "id-ref") || (id && cib_is_referred_to(&p->edit, id));
}

/* An attribute of the <op> would override the rule. */
static bool has_rule_for(const xmlNode *op, const char *attribute)
{
    bool found = false;
    CIB_FOREACH (each, cib_attribute(op, attribute) ? NULL : op, META) {
        const xmlNode *set = cib_resolve(each, NULL);
        CIB_FOREACH (pair, cib_first(set, "rule") ? set : NULL, "nvpair") {
            found = found || g_strcmp0(cib_pair_field(pair, "name", NULL), attribute) == 0;
        }
    }
    return found;
}

/* Returns whether a rule of op_defaults gives the operation options at its interval, and none at
 * the new one. */
static bool loses_defaults(const struct plan *p, const xmlNode *primitive, const xmlNode *op,
                           int64_t interval_ms)
{
    struct cib_subject before = cib_edit_subject(primitive);
    bool found = false;
    before.operation = cib_attribute(op, "name");
    before.interval_ms = cib_duration_ms(cib_attribute(op, "interval"));
    struct cib_subject after = before;
    after.interval_ms = interval_ms;
    CIB_FOREACH (each, cib_first(p->edit.configuration, "op_defaults"), META) {
        const xmlNode *set = cib_resolve(each, NULL);
        found = found || (cib_rule_allows(set, &before) && !cib_rule_allows(set, &after));
    }
    return found;
}

/* Pacemaker tells monitors apart by their intervals, and ignores a second one with the same. */
static bool is_interval_taken(const xmlNode *primitive, int64_t interval_ms)
{
    const xmlNode *const from[] = {primitive, cib_template_of(primitive)};
    bool found = false;
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (op, cib_first(from[i], "operations"), "op") {
            found = found ||
                    (cib_has(op, "name", "monitor") && !cib_is_usual_operation(op, "monitor") &&
                     cib_duration_ms(cib_attribute(op, "interval")) == interval_ms);
        }
    }
    return found;
}

/* An operation of the primitive replaces the template's as a whole, so it repeats its attributes
 * and refers to its sets. */
static void repeat_operation(struct plan *p, xmlNode *op, const xmlNode *inherited)
{
    for (const xmlAttr *a = inherited->properties; a; a = a->next) {
        const char *name = (const char *)a->name;
        if (strcmp(name, "id") != 0)
            cib_edit_attribute(&p->edit, op, name, cib_attribute(inherited, name));
    }
    CIB_FOREACH (set, inherited, NULL) {
        cib_edit_attribute(&p->edit, cib_edit_add(&p->edit, op, (const char *)set->name, NULL),
                           "id-ref", cib_attribute(cib_resolve(set, NULL), "id"));
    }
}

/* Returns the operation in the update for a primitive that has none of this name. `inherited` may
 * be NULL. */
static xmlNode *add_operation(struct plan *p, xmlNode *primitive, const char *name,
                              const xmlNode *inherited)
{
    const xmlNode *present = cib_first(cib_edit_original(&p->edit, primitive), "operations");
    xmlNode *operations =
        present ? cib_edit_existing(&p->edit, present) : cib_first(primitive, "operations");
    unsigned count;
    if (!operations)
        operations = cib_edit_add(&p->edit, primitive, "operations", NULL);
    xmlNode *op = (xmlNode *)find_operation(operations, name, &count);
    if (op)
        return op;
    op = cib_edit_new(&p->edit, operations, "op", "%s-%s", cib_attribute(primitive, "id"), name);
    cib_edit_attribute(&p->edit, op, "name", name);
    cib_edit_attribute(&p->edit, op, "interval", strcmp(name, "monitor") == 0 ? "60s" : "0s");
    if (inherited)
        repeat_operation(p, op, inherited);
    return op;
}

/* Makes the monitor the thorough check of its type, unless an administrator has given it
 * parameters. `old` is the monitor as it is now, or NULL. */
static void put_check_level(struct plan *p, xmlNode *op, const xmlNode *old)
{
    const int64_t level = json_integer_value(json_object_get(p->in, "check_level"));
    char text[32];
    if (level <= 0 || cib_first(old, "instance_attributes"))
        return;
    snprintf(text, sizeof(text), "%" PRId64, level);
    cib_edit_option(&p->edit, op, "instance_attributes", "OCF_CHECK_LEVEL", text);
}

static const json_t *requested_monitor_interval(const struct plan *p)
{
    return json_object_get(json_object_get(p->in, "operations"), "monitor-interval");
}

/* Returns the time limit below which the request must not take an operation. `old` may be NULL. */
static int64_t find_least_timeout(const struct plan *p, const xmlNode *primitive, const char *name,
                                  const xmlNode *old)
{
    const char *at_least =
        json_text_field(json_object_get(json_object_get(p->in, "timeouts"), name), "at_least");
    const xmlNode *present = strcmp(at_least, "present") == 0 ? old : NULL;
    /* A long default, such as the 600 s of crmsh, would leave a hang unnoticed. */
    if (!*at_least || (!present && strcmp(name, "monitor") == 0))
        return 0;
    struct cib_subject about = cib_edit_subject(primitive);
    about.operation = name;
    about.interval_ms = cib_duration_ms(cib_attribute(old, "interval"));
    if (strcmp(name, "monitor") == 0 && requested_monitor_interval(p))
        about.interval_ms = json_integer_value(requested_monitor_interval(p));
    return properties_read_timeout_ms(p->edit.configuration, present, &about);
}

/* Returns whether the monitor can get a time limit, and warns otherwise. A refusal would break
 * programs, because releases up to 1.3 have accepted DeadlockTimeout for any resource. */
static bool check_monitor_timeout(struct plan *p, const xmlNode *primitive, const xmlNode *old,
                                  unsigned count)
{
    const bool has_one = count == 1 || (count == 0 && requested_monitor_interval(p));
    if (has_one && !shares_operations(p, primitive) && !has_rule_for(old, "timeout"))
        return true;
    p->warning = p->warning ? g_string_append(p->warning, "; ") : g_string_new(NULL);
    g_string_append_printf(p->warning,
                           "DeadlockTimeout has no effect, because %s has no monitor, several, or "
                           "one that is shared or has a rule; set the timeout with " CIB_EDITORS,
                           cib_attribute(primitive, "id"));
    return false;
}

/* `attribute` is "timeout" or "interval". */
static void set_operation(struct plan *p, xmlNode *primitive, const char *name,
                          const char *attribute, int64_t ms)
{
    if (p->edit.code)
        return;
    const char *id = cib_attribute(primitive, "id");
    const xmlNode *present = cib_edit_original(&p->edit, primitive);
    const bool is_interval = strcmp(attribute, "interval") == 0;
    char text[32];
    unsigned count;
    const xmlNode *own = find_operation(cib_first(present, "operations"), name, &count);
    const xmlNode *old =
        own ? own : find_operation(cib_first(cib_template_of(present), "operations"), name, &count);
    if (!is_interval) {
        if (strcmp(name, "monitor") == 0 && !check_monitor_timeout(p, present, old, count))
            return;
        const int64_t least_ms = find_least_timeout(p, present ? present : primitive, name, old);
        ms = MAX(ms, least_ms);
    }
    if (shares_operations(p, present))
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s shares its operations with other resources by id-ref; change them "
                        "with " CIB_EDITORS,
                        id);
    if (count > 1)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s has several operations '%s'; change them with " CIB_EDITORS,
                        own ? id : cib_attribute(present, "template"), name);
    if (is_interval && ms > 0 && is_interval_taken(present, ms))
        cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER,
                        "%s has a monitor for another role with this interval; choose another one",
                        id);
    if (has_rule_for(old, attribute) ||
        (old && is_interval && ms > 0 && loses_defaults(p, present, old, ms)))
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "with another %s, a rule for the operation '%s' of %s would no longer "
                        "apply; change both with " CIB_EDITORS,
                        attribute, name, id);
    xmlNode *n = own ? cib_edit_existing(&p->edit, own) : add_operation(p, primitive, name, old);
    snprintf(text, sizeof(text), ms % 1000 ? "%" PRId64 "ms" : "%" PRId64 "s",
             ms % 1000 ? ms : ms / 1000);
    if (is_interval)
        cib_edit_attribute(&p->edit, n, "enabled", ms > 0 ? "true" : "false");
    if (!is_interval || ms > 0)
        cib_edit_attribute(&p->edit, n, attribute, text);
    if (is_interval)
        put_check_level(p, n, old);
}

void plan_put_operations(struct plan *p, xmlNode *primitive)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(p->in, "operations"), name, value) {
        int64_t ms = json_integer_value(value);
        bool is_interval = strcmp(name, "monitor-interval") == 0;
        if (!json_is_integer(value) || ms < 0 || ms > UINT32_MAX ||
            (!is_interval && strcmp(name, "start") != 0 && strcmp(name, "stop") != 0 &&
             strcmp(name, "monitor") != 0))
            cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER, "invalid operation or time: %s", name);
        set_operation(p, primitive, is_interval ? "monitor" : name,
                      is_interval ? "interval" : "timeout", ms);
    }
}
