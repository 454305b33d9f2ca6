/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/value.h"

#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/properties/stored_text.h"

/* Writes the parameters and meta attributes of a request. Each comes back as it was set, or the
 * request is refused. */

void plan_check_text(struct plan *p, const char *what, const char *text)
{
    const char *flaw = stored_text_flaw(p->snapshot->tree, text);
    if (flaw)
        cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER, "%s has %s", what, flaw);
}

/* Returns the string, or NULL for a value that is removed. */
static const char *text_of_option(struct plan *p, const char *name, const json_t *value)
{
    if (!json_is_string(value) && !json_is_null(value))
        cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER, "%s is not a string", name);
    return json_string_value(value);
}

/* Returns the value that an element of the update has without an option of its own, or NULL. */
static const char *inherited_value(struct plan *p, const xmlNode *owner, const char *set,
                                   const char *name)
{
    const xmlNode *n = p->edit.code ? NULL : cib_edit_original(&p->edit, owner);
    const char *value = n ? cib_given_option(&p->edit, n, set, name) : NULL;
    for (; n && !value && n != plan_outermost(n); n = n->parent)
        value = cib_option_xml(n->parent, set, name);
    return value;
}

/* Removes an option. If the object has none of its own, the request is refused where it would leave
 * an inherited value. */
static void remove_option(struct plan *p, xmlNode *owner, const char *set, const char *name,
                          bool is_inherited)
{
    const size_t before = p->edit.remove.size;
    cib_edit_option(&p->edit, owner, set, name, NULL);
    if (is_inherited && p->edit.remove.size == before)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s has %s from a template, a parent, the defaults, a rule or a shared "
                        "set; remove it there with " CIB_EDITORS,
                        cib_attribute(owner, "id"), name);
}

/* A name that was unread may be a parameter by now. Its stored value would hide the new one. */
static void remove_outdated_copy(struct plan *p, xmlNode *primitive, const char *parameter)
{
    g_autofree char *name = g_strconcat(PRIVATE_PREFIX, parameter, NULL);
    if (!json_object_get(json_object_get(p->in, "meta"), name))
        cib_edit_option(&p->edit, primitive, META, name, NULL);
}

void plan_put_parameters(struct plan *p, xmlNode *primitive)
{
    const struct cib_object *o = plan_named(p, json_object_get(p->in, "object"));
    const char *name;
    json_t *value;
    p->edit.node = o && o->resource ? o->resource->owner : NULL;
    json_object_foreach (json_object_get(p->in, "parameters"), name, value) {
        const char *text = text_of_option(p, name, value);
        remove_outdated_copy(p, primitive, name);
        if (!text) {
            remove_option(p, primitive, PARAMETERS, name,
                          inherited_value(p, primitive, PARAMETERS, name));
            continue;
        }
        const char *flaw = stored_parameter_flaw(name, text);
        g_autofree char *what = g_strdup_printf("the parameter %s", name);
        if (flaw)
            cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER,
                            "Pacemaker cannot pass '%s' to the agent: %s", name, flaw);
        plan_check_text(p, what, text);
        cib_edit_option(&p->edit, primitive, PARAMETERS, name, text);
    }
    p->edit.node = NULL;
}

/* Only ClusPort reads these meta attributes, so they can be encoded. */
static void put_stored_property(struct plan *p, xmlNode *owner, const char *name, const char *text)
{
    const char *prefix = g_str_has_prefix(name, PRIVATE_PREFIX)      ? PRIVATE_PREFIX
                         : g_str_has_prefix(name, LONE_GROUP_PREFIX) ? LONE_GROUP_PREFIX
                                                                     : COMMON_PREFIX;
    g_autofree char *rest = stored_text_encode(p->snapshot->tree, name + strlen(prefix));
    g_autofree char *stored_name = g_strconcat(prefix, rest, NULL);
    g_autofree char *stored = text ? stored_text_encode(p->snapshot->tree, text) : NULL;
    if (strcmp(stored_name, name) != 0 ||
        !text) /* an older release may have stored the name as it is */
        cib_edit_option(&p->edit, owner, META, name, NULL);
    if (strcmp(stored_name, name) != 0 || text)
        cib_edit_option(&p->edit, owner, META, stored_name, stored);
}

/* A request removes "critical" to make a resource critical, and "maintenance" to end that mode. */
static void remove_meta(struct plan *p, xmlNode *owner, const char *name)
{
    const char *inherited = inherited_value(p, owner, META, name);
    const bool is_setting = json_object_get(json_object_get(p->in, "settings"), name);
    if (!is_setting && strcmp(name, "critical") == 0 && !cib_true(inherited, true))
        cib_edit_option(&p->edit, owner, META, name, "true");
    else if (strcmp(name, "maintenance") == 0)
        remove_option(p, owner, META, name, cib_true(inherited, false));
    else
        remove_option(p, owner, META, name,
                      is_setting && cib_option_xml(cib_edit_original(&p->edit, owner), META, name));
}

void plan_put_meta(struct plan *p, xmlNode *owner)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(p->in, "meta"), name, value) {
        const char *text = text_of_option(p, name, value);
        const bool is_ours = g_str_has_prefix(name, COMMON_PREFIX);
        if (is_ours && json_object_get(json_object_get(p->in, "settings"), name))
            cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER,
                            "ClusPort keeps its own data in meta attributes such as %s; choose "
                            "another name",
                            name);
        if (p->edit.code)
            return;
        if (is_ours) {
            put_stored_property(p, owner, name, text);
        } else if (text) {
            plan_check_text(p, "the name of a meta attribute", name);
            plan_check_text(p, name, text);
            cib_edit_option(&p->edit, owner, META, name, text);
        } else {
            remove_meta(p, owner, name);
        }
    }
}
