/* SPDX-License-Identifier: MIT */
#include "event/names.h"

#include <errno.h>

#include "base/map.h"
#include "change/former.h"
#include "event/event.h"

void event_names_fini(struct event_names *t)
{
    for (struct map_entry *e = t->learned ? map_first(t->learned) : NULL; e;
         e = map_next(t->learned, e))
        free(e->value);
    map_destroy(t->learned);
    name_list_unref(t->read);
    free(t->cluster);
    buffer_fini(&t->deleted);
    *t = (struct event_names){0};
}

static bool has_names_of(const struct event_names *t, enum object_type type)
{
    return t->types & 1u << type;
}

bool event_names_need_kind(const struct event_names *t, enum change_kind kind)
{
    switch (kind) {
    case CHANGE_CLUSTER_RENAME:
    case CHANGE_NODE_ADDED:
    case CHANGE_NODE_DELETED:
    case CHANGE_NODE_COMMON_PROPERTY:
    case CHANGE_GROUP_ADDED:
    case CHANGE_GROUP_DELETED:
    case CHANGE_GROUP_COMMON_PROPERTY:
    case CHANGE_RESOURCE_ADDED:
    case CHANGE_RESOURCE_DELETED:
    case CHANGE_RESOURCE_COMMON_PROPERTY:
        return has_names_of(t, change_kind_info(kind)->object);
    default:
        return false;
    }
}

static const char *find_name_or_blank(const struct event_names *t, const char *id)
{
    if (!*id)
        return "";
    const char *name = t->learned ? map_get(t->learned, id) : NULL;
    return name ? name : name_list_find(t->read, id);
}

const char *event_names_find(const struct event_names *t, const char *id)
{
    const char *name = find_name_or_blank(t, id);
    return name && *name ? name : NULL;
}

bool event_names_lack(const struct event_names *t, const char *id)
{
    return !find_name_or_blank(t, id);
}

int event_names_set_cluster(struct event_names *t, const char *name)
{
    char *copy = strdup(name);
    if (!copy)
        return -ENOMEM;
    free(t->cluster);
    t->cluster = copy;
    return 0;
}

int event_names_set(struct event_names *t, const char *id, const char *name)
{
    const char *known = event_names_find(t, id);
    if (known && strcmp(known, name) == 0)
        return 0;
    _cleanup_free_ char *copy = strdup(name);
    if (!copy || (!t->learned && !(t->learned = map_create())))
        return -ENOMEM;
    free(map_remove(t->learned, id));
    if (map_put(t->learned, id, copy) < 0)
        return -ENOMEM;
    TAKE_PTR(copy);
    return 0;
}

int event_names_add(struct event_names *t, const char *id, const char *name)
{
    return event_names_lack(t, id) ? event_names_set(t, id, name) : 0;
}

/* A deleted object keeps its name until the next transaction, because later events of the same one
 * name it: its group loses it. The names that were read stay, since they do not grow. */
static void drop_deleted_names(struct event_names *t)
{
    const char *ids = (const char *)t->deleted.data;
    for (size_t at = 0; at < t->deleted.size; at += strlen(ids + at) + 1)
        free(map_remove(t->learned, ids + at));
    buffer_clear(&t->deleted);
}

int event_names_learn(struct event_names *t, const struct change *c)
{
    if (c->transaction != t->transaction)
        drop_deleted_names(t);
    t->transaction = c->transaction;
    const enum object_type type = change_kind_info(c->kind)->object;
    if (c->kind == CHANGE_CLUSTER_RENAME)
        return event_names_set_cluster(t, c->name);
    /* A report may come after the deletion of its object, whose name would then stay for ever. */
    if (type == OBJECT_CLUSTER || !has_names_of(t, type) || !*c->object_id ||
        event_is_report(c->kind))
        return 0;
    int r = event_names_set(t, c->object_id, c->name);
    if (r == 0 && t->learned && change_kind_deletes_named(c->kind))
        r = buffer_append(&t->deleted, c->object_id, strlen(c->object_id) + 1);
    t->deleted.failed = false; /* the caller may try again */
    return r;
}
