/* SPDX-License-Identifier: MIT */
#include "model/path_disks.h"

#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/text.h"
#include "model/disk.h"
#include "model/schema.h"

#define DIRECTORY_PARAMETER "directory"

/* Returns "" for a property that is missing or no string. A command line may quote its program. */
static const char *path_of_property(const struct property *p)
{
    const bool is_string = p && (p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ);
    const char *value = is_string && p->size > 0 ? p->data : "";
    return value + (*value == '"' || *value == '\'');
}

/* ---- the directories of the disks ---- */

/* Returns the type's definition, or NULL if out of memory. `parsed` keeps it for other disks. */
static const json_t *parse_type_once(const struct resource_type *type, json_t *parsed)
{
    json_t *definition = json_object_get(parsed, type->o.id);
    if (!definition &&
        (json_text_parse(type->definition, strlen(type->definition), NULL, &definition) < 0 ||
         json_object_set_new(parsed, type->o.id, definition) < 0))
        return NULL;
    return definition;
}

/* Returns the name of the property that gives the agent its directory, or NULL. */
static const char *find_directory_property(const json_t *definition)
{
    const json_t *declared = json_object_get(definition, "properties"), *each;
    size_t i;
    json_array_foreach (declared, i, each) {
        if (strcmp(json_text_field(each, "parameter"), DIRECTORY_PARAMETER) == 0)
            return json_text_field(each, "name");
    }
    return declared ? NULL : DIRECTORY_PARAMETER;
}

static const char *directory_of_mount(const struct resource *r, const json_t *definition)
{
    const json_t *fixed = json_object_get(definition, "parameters");
    const char *name = find_directory_property(definition);
    if (!name || json_object_get(fixed, DIRECTORY_PARAMETER))
        return json_text_field(fixed, DIRECTORY_PARAMETER);
    const struct property *started = r->may_run ? property_find(&r->started_with, name) : NULL;
    return path_of_property(started ? started : property_effective_private(&r->o, name));
}

static int add_mount_directory(const struct resource *r, json_t *parsed, json_t *directories)
{
    const json_t *definition = parse_type_once(r->resource_type, parsed);
    if (!definition)
        return -ENOMEM;
    const char *directory = directory_of_mount(r, definition);
    if (!directory[strspn(directory, "/")])
        return 0;
    return json_object_set_new(directories, r->o.id, json_string(directory)) < 0 ? -ENOMEM : 0;
}

json_t *model_list_mount_directories(const struct model *m)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    json_auto_t *parsed = json_object(), *directories = json_object();
    for (struct map_entry *e = map_first(resources); e && parsed; e = map_next(resources, e))
        if (resource_is_mount(e->value) && add_mount_directory(e->value, parsed, directories) < 0)
            return NULL;
    return parsed ? json_incref(directories) : NULL;
}

bool disks_share_directory(const json_t *directories, const struct resource *a,
                           const struct resource *b)
{
    const char *x = json_text_field(directories, a->o.id);
    const char *y = json_text_field(directories, b->o.id);
    return *x && *y && path_within(x, y) && path_within(y, x);
}

/* ---- the paths of their users ---- */

bool resource_has_absolute_path(const struct resource *r)
{
    for (size_t i = 0; i < r->o.private_.count; i++)
        if (*path_of_property(&r->o.private_.items[i]) == '/')
            return true;
    return false;
}

bool resource_ignores_disk_paths(const struct resource *r)
{
    const struct property *p = property_find(&r->o.private_, IGNORE_DISK_PATHS);
    return p && (p->format == PROPERTY_DWORD ? p->number != 0 : is_switch_on(path_of_property(p)));
}

bool property_is_on_disk(const struct resource *user, const struct property *p,
                         const char *directory)
{
    const char *rest = path_within(path_of_property(p), directory);
    if (!rest || model_is_secret(&user->o, p->name))
        return false;
    /* Two mounts with one directory are alternatives, and neither is on the other. */
    const bool is_mount_point = resource_is_mount(user) && text_equal(p->name, "Directory");
    return !is_mount_point || strcmp(rest, ".") != 0;
}

static bool have_common_owner(const struct model *m, const struct resource *a,
                              const struct resource *b)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e))
        if (resource_may_run_on(a, e->value) && resource_may_run_on(b, e->value))
            return true;
    return false;
}

const struct resource *property_find_disk(const struct model *m, const json_t *directories,
                                          const struct resource *user, const struct property *p)
{
    const struct resource *found = NULL;
    const char *id, *innermost = "/";
    const json_t *value;
    if (*path_of_property(p) != '/')
        return NULL;
    json_object_foreach ((json_t *)directories, id, value) {
        const char *directory = json_string_value(value);
        if (!property_is_on_disk(user, p, directory))
            continue;
        const struct resource *disk = model_resource(m, id);
        if (!disk || disk == user || !have_common_owner(m, user, disk))
            continue;
        const bool is_deeper = !path_within(innermost, directory);
        if (is_deeper || (disk->group == user->group && path_within(directory, innermost))) {
            found = disk;
            innermost = directory;
        }
    }
    return found;
}
