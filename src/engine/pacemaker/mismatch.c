/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/mismatch.h"

#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "base/macro.h"
#include "base/text.h"

/* from the ids of the objects concerned to texts like "node 'a'" */
#define NOTE_MISMATCHES "mismatches"

static bool is_whole_report(const json_t *report)
{
    return json_is_true(json_object_get(report, "whole"));
}

/* ---- names that have moved to other ids ---- */

/* Returns whether the object still has its name after the report. */
static bool keeps_its_name(const json_t *report, const char *list, const struct object *present)
{
    const json_t *o;
    size_t i;
    json_array_foreach (json_object_get(report, list), i, o) {
        if (text_equal(json_text_field(o, "id"), present->id))
            return text_equal(json_text_field(o, "name"), present->name);
    }
    json_array_foreach (json_object_get(report, "gone"), i, o) {
        if (text_equal(json_string_value(o), present->id))
            return false;
    }
    return !is_whole_report(report);
}

static void remove_stale_interface(struct model *m, const struct netinterface *i)
{
    model_apply(m,
                &(struct model_command){.kind = COMMAND_NETINTERFACE_GONE, .object_id = i->o.id});
}

static void remove_stale_node(struct model *m, const struct node *n)
{
    const struct map *interfaces = model_objects(m, OBJECT_NETWORK_INTERFACE);
    for (struct map_entry *e = map_first(interfaces), *next; e; e = next) {
        const struct netinterface *i = e->value;
        next = map_next(interfaces, e);
        if (i->node == n)
            remove_stale_interface(m, i);
    }
    model_apply(m, &(struct model_command){.kind = COMMAND_NODE_GONE, .object_id = n->o.id});
}

bool mismatch_remove_renumbered(struct model *m, const json_t *report)
{
    const json_t *o;
    size_t i;
    bool has_removed = false;
    json_array_foreach (json_object_get(report, "nodes"), i, o) {
        const struct node *n = model_node(m, json_text_field(o, "name"));
        if (n && !text_equal(n->o.id, json_text_field(o, "id")) &&
            !keeps_its_name(report, "nodes", &n->o)) {
            remove_stale_node(m, n);
            has_removed = true;
        }
    }
    json_array_foreach (json_object_get(report, "interfaces"), i, o) {
        const struct netinterface *n = model_netinterface(m, json_text_field(o, "name"));
        if (n && !text_equal(n->o.id, json_text_field(o, "id")) &&
            !keeps_its_name(report, "interfaces", &n->o)) {
            remove_stale_interface(m, n);
            has_removed = true;
        }
    }
    return has_removed;
}

/* ---- the comparison ---- */

/* Names of other objects than nodes may differ, because the mirror makes them unique. */
static bool is_shown_as_reported(const struct model *m, enum object_type type, const json_t *o)
{
    const struct object *shown = model_object(m, type, json_text_field(o, "id"));
    if (shown && type == OBJECT_NODE)
        return strcmp(shown->name, json_text_field(o, "name")) == 0;
    if (shown && type == OBJECT_RESOURCE)
        return ((const struct resource *)shown)->group ==
               model_group(m, json_text_field(o, "group"));
    return shown != NULL;
}

/* A mismatch also concerns the node that has the reported name, and the group that lacks a
 * member. */
static void add_mismatch(struct model *m, json_t *found, enum object_type type, const json_t *o)
{
    const char *name = json_text_field(o, "name");
    const struct node *namesake = type == OBJECT_NODE ? model_node(m, name) : NULL;
    const char *other = namesake ? namesake->o.id : json_text_field(o, "group");
    _cleanup_free_ char *text = text_format("%s '%s'", object_type_name(type), name);
    if (json_object_set_new(found, json_text_field(o, "id"), json_string(text)) < 0 ||
        (*other && json_object_set_new(found, other, json_string(text)) < 0))
        model_fail(m);
}

bool mismatch_record(struct model *m, const json_t *report)
{
    static const struct {
        enum object_type type;
        const char *name;
    } lists[] = {{OBJECT_NODE, "nodes"},
                 {OBJECT_GROUP, "groups"},
                 {OBJECT_RESOURCE, "resources"},
                 {OBJECT_NETWORK, "networks"},
                 {OBJECT_NETWORK_INTERFACE, "interfaces"}};
    json_auto_t *found = NULL;
    const json_t *o;
    size_t i;
    if (!is_whole_report(report) && model_parse_note(m, NOTE_MISMATCHES, &found) < 0)
        model_fail(m);
    for (size_t k = 0; k < ARRAY_SIZE(lists); k++) {
        json_array_foreach (json_object_get(report, lists[k].name), i, o) {
            if (is_shown_as_reported(m, lists[k].type, o))
                continue;
            found = found ? found : json_object();
            add_mismatch(m, found, lists[k].type, o);
        }
    }
    if (found)
        model_record_json_note(m, NOTE_MISMATCHES, found);
    else
        model_record_note(m, NOTE_MISMATCHES, NULL);
    return found != NULL;
}

int mismatch_describe(const struct model *m, const struct model_command *in, char **ret)
{
    json_auto_t *found = NULL;
    const json_t *what;
    const char *id;
    const int r = model_parse_note(m, NOTE_MISMATCHES, &found);
    json_object_foreach (found, id, what) {
        if (!json_is_string(what) ||
            (in && !text_equal(id, in->object_id) && !text_equal(id, in->parent_id)))
            continue;
        *ret = text_format("ClusPort cannot show %s as Pacemaker reports it, and refuses requests "
                           "that concern it; "
                           "look for a duplicate or invalid name in 'crm_mon -1', and for "
                           "'not_shown' in the leader's log",
                           json_string_value(what));
        return *ret ? 0 : -ENOMEM;
    }
    return r;
}
