/* SPDX-License-Identifier: MIT */
#include "service/explain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/proc.h"
#include "base/quote.h"
#include "base/text.h"
#include "model/creation.h"
#include "model/disk.h"
#include "model/reader.h"
#include "model/schema.h"
#include "service/state_folder.h"

#define MAX_NAMED 8 /* longer lists end with "..." */

static void add_names(struct buffer *b, const struct pointer_list *objects)
{
    for (size_t i = 0; i < objects->count && i <= MAX_NAMED; i++) {
        const char *name = ((const struct object *)objects->items[i])->name;
        buffer_printf(b, "%s%s", i ? ", " : "", i < MAX_NAMED ? name : "...");
    }
}

static void explain_unknown_property(struct buffer *b, const struct model *m,
                                     const struct object *o, enum property_scope scope)
{
    _cleanup_(property_table_fini) struct property_table known = {0};
    if (model_properties(m, o, scope, &known) < 0)
        return;
    buffer_printf(b, "%s '%s' has the properties ", object_type_name(o->type), o->name);
    for (size_t i = 0; i < known.count; i++)
        buffer_printf(b, "%s%s", i ? ", " : "", known.items[i].name);
}

/* Explains the first property of the list that the model refuses alone. */
static void explain_property(struct buffer *b, const struct model *m, const struct object *o,
                             const struct model_command *in, uint32_t code)
{
    enum property_scope scope =
        in->kind == COMMAND_SET_COMMON_PROPERTIES ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    _cleanup_(property_table_fini) struct property_table asked = {0};
    _cleanup_(property_table_fini) struct property_table known = {0};
    if (property_list_decode(in->data, in->size, &asked) < 0 ||
        model_properties(m, o, scope, &known) < 0)
        return;
    for (size_t i = 0; i < asked.count; i++) {
        const struct property *p = &asked.items[i];
        struct property_table one = {.items = (struct property *)p, .count = 1};
        _cleanup_(buffer_fini) struct buffer list = {0};
        if (property_list_encode(&one, &list) < 0 ||
            model_validate_properties(m, o, scope, list.data, list.size) != code)
            continue;
        if (code == ERR_RESOURCE_PROPERTY_UNCHANGEABLE) {
            buffer_printf(b, "'%s' cannot be set", p->name);
        } else if (property_find(&known, p->name)) {
            buffer_printf(b, "'%s' does not take this value", p->name);
            const struct property_schema *s =
                scope == PROPERTIES_COMMON ? schema_find(o->type, p->name) : NULL;
            if (s && code == ERR_INVALID_PARAMETER)
                buffer_printf(b, "; it must be from %" PRIu64 " to %" PRIu64, s->min, s->max);
        } else {
            buffer_printf(b, "there is no property '%s'; ", p->name);
            explain_unknown_property(b, m, o, scope);
        }
        return;
    }
}

static void explain_pending(struct buffer *b, const struct resource *r)
{
    uint32_t s = r->o.state;
    if (s == RESOURCE_ONLINE_PENDING || s == RESOURCE_OFFLINE_PENDING)
        buffer_printf(b, "'%s' is %s; to wait for it: clusport wait --for state=%s resource %s",
                      r->o.name, object_state_name(OBJECT_RESOURCE, s),
                      s == RESOURCE_ONLINE_PENDING ? "online" : "offline",
                      shell_name(r->o.name, ""));
    else
        buffer_printf(b, "'%s' is %s", r->o.name, object_state_name(OBJECT_RESOURCE, s));
}

static void explain_undeletable(struct buffer *b, const struct resource *r)
{
    if (r->o.state == RESOURCE_FAILED)
        buffer_printf(b,
                      "'%s' may still run, because it could not be stopped; stop it yourself, and "
                      "then: clusport resource delete %s",
                      r->o.name, shell_name(r->o.name, "--force"));
    else
        explain_pending(b, r);
}

static void explain_state(struct buffer *b, const struct resource *r, const struct group *g)
{
    for (size_t i = 0; !r && g && i < g->resources.count; i++) {
        const struct resource *each = g->resources.items[i];
        if (each->o.state == RESOURCE_ONLINE_PENDING || each->o.state == RESOURCE_OFFLINE_PENDING)
            r = each;
    }
    if (r)
        explain_pending(b, r);
}

static void explain_unavailable_nodes(struct buffer *b, const struct model *m,
                                      const struct model_command *in)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    if (in->kind == COMMAND_MOVE_GROUP && map_count(nodes) == 1) {
        buffer_printf(b, "this cluster has only one node");
        return;
    }
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct object *n = e->value;
        if (n->state != NODE_UP)
            buffer_printf(b, "%snode '%s' is %s", b->size ? ", " : "", n->name,
                          object_state_name(OBJECT_NODE, n->state));
    }
}

static void explain_paused(struct buffer *b, const struct model *m)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    buffer_printf(b, "paused: ");
    bool is_first = true;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct object *n = e->value;
        if (n->state != NODE_PAUSED)
            continue;
        buffer_printf(b, "%s%s", is_first ? "" : ", ", n->name);
        is_first = false;
    }
    buffer_printf(b, "; `clusport node resume NODE` ends that");
}

static void explain_dependency(struct buffer *b, const struct model *m,
                               const struct model_command *in)
{
    const struct resource *r = model_resource(m, in->object_id);
    const struct resource *on = model_resource(m, in->parent_id);
    char group[QUOTE_WORD_SIZE + sizeof("--group ")];
    if (!r || !on || r->group == on->group)
        return;
    snprintf(group, sizeof(group), "--group %s", shell_word(on->group->o.name));
    buffer_printf(b,
                  "'%s' is in group '%s' and '%s' in '%s'; only resources of one group can depend "
                  "on each other: clusport resource move %s",
                  r->o.name, r->group->o.name, on->o.name, on->group->o.name,
                  shell_name(r->o.name, group));
}

static void explain_code(struct buffer *b, const struct model *m, const struct model_command *in,
                         uint32_t code)
{
    const struct resource *r = model_resource(m, in->object_id);
    const struct group *g = model_group(m, in->object_id);
    const struct object *o;
    const char *name = r ? r->o.name : g ? g->o.name : "";
    switch (code) {
    case ERR_OBJECT_ALREADY_EXISTS:
        buffer_printf(b, "there is already an object of this kind with the name '%s'", in->name);
        break;
    case ERR_RESOURCE_ONLINE:
        if (r && in->kind == COMMAND_DELETE_RESOURCE && r->node &&
            strchr(name, '@')) /* the resource is an instance of a clone */
            buffer_printf(b,
                          "'%s' is %s; take all of '%s' offline first: clusport group offline "
                          "'%s' --wait",
                          name, object_state_name(OBJECT_RESOURCE, r->o.state), r->group->o.name,
                          r->group->o.name);
        else if (r && in->kind == COMMAND_DELETE_RESOURCE)
            buffer_printf(b, "'%s' is %s; take it offline first: clusport resource offline %s",
                          name, object_state_name(OBJECT_RESOURCE, r->o.state),
                          shell_name(name, "--wait"));
        else if (r && in->kind == COMMAND_REMOVE_DEPENDENCY)
            buffer_printf(b,
                          "'%s' is %s, and no other alternative of that dependency is online; "
                          "bring one online, or first: clusport resource offline %s",
                          name, object_state_name(OBJECT_RESOURCE, r->o.state),
                          shell_name(name, "--wait"));
        else if (in->kind == COMMAND_ADD_DEPENDENCY || in->kind == COMMAND_SET_DEPENDENCIES)
            buffer_printf(b, "first bring the resource that it will depend on online");
        break;
    case ERR_DEPENDENT_RESOURCE_EXISTS:
        buffer_printf(b, "these depend on '%s': ", name);
        if (r)
            add_names(b, &r->dependents);
        break;
    case ERR_DIR_NOT_EMPTY:
        if (!g)
            break;
        buffer_printf(b, "group '%s' still has: ", name);
        add_names(b, &g->resources);
        buffer_printf(b, "; to delete them too: clusport group delete %s",
                      shell_name(name, "--recursive"));
        break;
    case ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND:
        buffer_printf(b,
                      "there is no type or agent '%s'; `clusport type list` names the types, and "
                      "agents are named like ocf:heartbeat:nginx or systemd:nginx",
                      in->type_name ? in->type_name : in->name);
        break;
    case ERR_INVALID_STATE:
        if (r && in->kind == COMMAND_DELETE_RESOURCE)
            explain_undeletable(b, r);
        else
            explain_state(b, r, g);
        break;
    case ERR_HOST_NODE_NOT_AVAILABLE:
        explain_unavailable_nodes(b, m, in);
        break;
    case ERR_SHARING_VIOLATION: {
        const struct cluster_reader *reader = model_reader(m, in->name);
        if (reader && *reader->holder)
            buffer_printf(b, "'%s' is read on node '%.*s'", reader->name,
                          reader_node_length(reader->holder), reader->holder);
        else if (reader && reader_is_reserved(reader))
            buffer_printf(b, "'%s' is reserved for a program that may still be working",
                          reader->name);
        break;
    }
    case ERR_NOT_SUPPORTED:
        if (in->kind == COMMAND_SET_MAINTENANCE_MODE)
            buffer_printf(b,
                          "only a Pacemaker cluster has a maintenance mode; on a single machine "
                          "'clusport resource maintenance NAME on' stops the checks of a resource");
        break;
    case ERR_CANT_EVICT_ACTIVE_NODE:
        buffer_printf(b, "this cluster has only one node, and cannot exist without it");
        break;
    case ERR_SHARING_PAUSED:
        explain_paused(b, m);
        break;
    case ERR_HOST_NODE_NOT_GROUP_OWNER:
        if (r)
            buffer_printf(b,
                          "the groups are on different nodes; take '%s' offline first, and all "
                          "resources that dependencies tie to it",
                          r->o.name);
        break;
    case ERR_INVALID_PARAMETER:
    case ERR_INVALID_DATA:
    case ERR_RESOURCE_PROPERTY_UNCHANGEABLE:
        if (in->kind == COMMAND_ADD_DEPENDENCY)
            explain_dependency(b, m, in);
        if (in->kind != COMMAND_SET_COMMON_PROPERTIES && in->kind != COMMAND_SET_PRIVATE_PROPERTIES)
            break;
        o = in->object_type == OBJECT_CLUSTER ? &model_cluster(m)->o
                                              : model_object(m, in->object_type, in->object_id);
        if (o)
            explain_property(b, m, o, in, code);
        break;
    default:
        break;
    }
}

/* Returns the part of *c for which the model refuses a new resource with this code, or NULL. */
static const struct model_command *find_refused_list(const struct model *m,
                                                     const struct model_command *in, uint32_t code,
                                                     struct creation *c)
{
    if (in->kind != COMMAND_CREATE_RESOURCE || !code || creation_read(m, in, c))
        return NULL;
    if (creation_check_list(m, c, &c->private_) == code)
        return &c->private_;
    return creation_check_list(m, c, &c->common) == code ? &c->common : NULL;
}

static char *take_explanation(struct buffer *b, const struct model_command *in, uint32_t code)
{
    if (b->size == 0)
        return explain_limit(in, code);
    return buffer_append(b, "", 1) < 0 ? NULL : (char *)buffer_take(b, &(size_t){0});
}

char *explain_refused_list(const struct model *m, const struct object *o,
                           const struct model_command *in, uint32_t code)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    if (code != ERR_NOT_ENOUGH_QUOTA)
        explain_property(&b, m, o, in, code);
    return take_explanation(&b, in, code);
}

char *explain_refusal(const struct model *m, const struct model_command *in, uint32_t code)
{
    const struct resource *rival = code == ERR_SHARING_VIOLATION ? command_find_rival(m, in) : NULL;
    if (rival)
        return explain_owned_disk(m, rival);
    _cleanup_(buffer_fini) struct buffer b = {0};
    if (!model_cluster(m))
        return NULL;
    struct creation c;
    const struct model_command *list = find_refused_list(m, in, code, &c);
    if (list)
        return explain_refused_list(m, &c.draft.o, list, code);
    explain_code(&b, m, in, code);
    return take_explanation(&b, in, code);
}

static void describe_process(pid_t pid, char out[64])
{
    char name[PROC_NAME_SIZE];
    proc_read_name(pid, name);
    if (name[0])
        snprintf(out, 64, "process %" PRId32 " (%.31s)", (int32_t)pid, name);
    else
        snprintf(out, 64, "a process");
}

char *explain_no_room(enum journal_room room, const char *state_dir)
{
    char process[64];
    if (room == JOURNAL_DISK_IS_FULL)
        return text_format("the disk with %s is full; free some space there", state_dir);
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, state_dir);
    describe_process(path ? journal_find_reader(path) : 0, process);
    return text_format("%s reads the journal in %s in one long transaction, and its write-ahead "
                       "log has grown too large; stop that process",
                       process, state_dir);
}
