/* SPDX-License-Identifier: MIT */
#include "model/disk.h"

#include <stdio.h>
#include <string.h>

#include "base/device_name.h"
#include "model/internal.h"
#include "model/schema.h"

#define FILESYSTEM "ocf:heartbeat:Filesystem"
#define PHYSICAL_DISK "Physical Disk"
#define SUBCLASS_SHARED 0x80000000u

static bool has_comma_item(const char *list, const char *item)
{
    for (size_t length; *list; list += length + (list[length] != '\0')) {
        length = strcspn(list, ",");
        if (length == strlen(item) && strncmp(list, item, length) == 0)
            return true;
    }
    return false;
}

bool mounts_block_device(const char *device, const char *fstype, const char *options)
{
    struct device_name name;
    /* These accept any text as their device. A network share is neither a tag nor in /dev. */
    if (has_comma_item("none,tmpfs,ramfs,overlay,overlayfs", fstype) ||
        has_comma_item(options, "bind") || has_comma_item(options, "rbind") ||
        strncmp(device, "/dev/shm/", strlen("/dev/shm/")) == 0)
        return false;
    device_name_parse(device, &name);
    return name.tag || strncmp(name.path, "/dev/", strlen("/dev/")) == 0;
}

bool may_mount_block_device(const char *device, const char *fstype, const char *options)
{
    const bool is_path = device[0] == '/' && device[1] != '/'; /* CIFS has //SERVER/SHARE */
    return mounts_block_device(is_path ? "/dev/" : device, fstype, options);
}

/* The last of "ro" and "rw" counts. */
bool mounts_writable(const char *options)
{
    bool writes = true;
    for (size_t length; *options; options += length + (options[length] != '\0')) {
        length = strcspn(options, ",");
        if (length == 2 && strncmp(options, "ro", 2) == 0)
            writes = false;
        if (length == 2 && strncmp(options, "rw", 2) == 0)
            writes = true;
    }
    return writes;
}

bool is_cluster_file_system(const char *fstype, const char *options)
{
    if (strcmp(fstype, "vxfs") == 0)
        return has_comma_item(options, "cluster");
    return has_comma_item("gfs,gfs2,ocfs2,cvfs,gpfs,acfs", fstype) &&
           !has_comma_item(options, "lockproto=lock_nolock");
}

bool is_switch_on(const char *value)
{
    return text_equal(value, "true") || text_equal(value, "yes") || text_equal(value, "on") ||
           text_equal(value, "1");
}

bool resource_is_physical_disk(const struct resource *r)
{
    return strcmp(r->resource_type->agent, "ocf:clusport:physical-disk") == 0;
}

bool resource_is_mount(const struct resource *r)
{
    return strcmp(r->resource_type->agent, FILESYSTEM) == 0 || resource_is_physical_disk(r);
}

static const char *private_text_or_empty(const struct object *o, const char *name)
{
    const struct property *p = property_find(&o->private_, name);
    return p && p->format == PROPERTY_SZ && p->size > 0 ? p->data : "";
}

static bool is_filesystem_on_disk(const struct resource *r)
{
    return strcmp(r->resource_type->o.name, FILESYSTEM) == 0 &&
           (r->awaits_block_device || mounts_block_device(private_text_or_empty(&r->o, "device"),
                                                          private_text_or_empty(&r->o, "fstype"),
                                                          private_text_or_empty(&r->o, "options")));
}

uint32_t resource_class(const struct resource *r)
{
    return is_filesystem_on_disk(r) ? RESOURCE_CLASS_STORAGE : r->resource_type->class_;
}

uint32_t resource_subclass(const struct resource *r)
{
    return is_filesystem_on_disk(r) ? SUBCLASS_SHARED : r->resource_type->subclass;
}

bool selects_physical_disk(const struct object *o)
{
    if (o->type == OBJECT_CLUSTER)
        return text_equal(private_text_or_empty(o, SHOW_PHYSICAL_DISKS), "true");
    return o->type == OBJECT_RESOURCE && is_filesystem_on_disk((const struct resource *)o);
}

const struct resource_type *resource_shown_type(const struct model *m, const struct resource *r)
{
    const struct resource_type *disk =
        is_filesystem_on_disk(r) && selects_physical_disk(&m->cluster->o)
            ? model_resource_type(m, PHYSICAL_DISK)
            : NULL;
    return disk ? disk : r->resource_type;
}

static void emit_shown_type(struct model *m, const struct object *o, bool is_disk)
{
    _cleanup_(property_table_fini) struct property_table real = {0}, disk = {0};
    check_result(m, property_set_text(&real, RESOURCE_TYPE_NAME, FILESYSTEM));
    check_result(m, property_set_text(&disk, RESOURCE_TYPE_NAME, PHYSICAL_DISK));
    emit_properties(m, change_property_kind(OBJECT_RESOURCE, PROPERTIES_COMMON), o,
                    is_disk ? &real : &disk, is_disk ? &disk : &real);
}

void emit_shown_types(struct model *m, const struct object *o)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    if (!model_resource_type(m, PHYSICAL_DISK))
        return;
    if (o->type == OBJECT_CLUSTER) {
        for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
            if (is_filesystem_on_disk(e->value))
                emit_shown_type(m, e->value, selects_physical_disk(o));
    } else if (selects_physical_disk(&m->cluster->o)) {
        emit_shown_type(m, o, selects_physical_disk(o));
    }
}

/* ---- directories ---- */

/* Skips the slashes and each "." before the next name of a path. */
static const char *skip_to_path_name(const char *path)
{
    for (path += strspn(path, "/"); path[0] == '.' && (!path[1] || path[1] == '/');)
        path += 1 + strspn(path + 1, "/");
    return path;
}

const char *path_within(const char *path, const char *directory)
{
    if (*path && (*path == '/') != (!*directory || *directory == '/'))
        return NULL;
    for (;;) {
        path = skip_to_path_name(path);
        directory = skip_to_path_name(directory);
        const size_t length = strcspn(directory, "/");
        if (length == 0)
            return *path ? path : ".";
        if (strcspn(path, "/") != length || strncmp(path, directory, length) != 0)
            return NULL;
        path += length;
        directory += length;
    }
}

/* Returns NULL for a resource that is no disk. */
static const char *configured_mount_point(const struct resource *r)
{
    if (resource_class(r) != RESOURCE_CLASS_STORAGE)
        return NULL;
    const struct property *p = property_find(&r->o.private_, "Directory");
    if (!p || p->format != PROPERTY_SZ || p->size == 0)
        return NULL;
    return p->data;
}

bool disk_is_nested_in(const struct resource *inner, const struct resource *outer)
{
    const char *outside = configured_mount_point(outer);
    const char *inside = outside ? configured_mount_point(inner) : NULL;
    const char *rest = inside ? path_within(inside, outside) : NULL;
    return rest && strcmp(rest, ".") != 0;
}

/* ---- one disk, one owner ---- */

bool resource_holds_disk(const struct resource *r)
{
    return r->want_online || r->o.state != RESOURCE_OFFLINE;
}

bool command_has_rivals(const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_ONLINE_GROUP:
    case COMMAND_MOVE_GROUP:
    case COMMAND_ONLINE_RESOURCE:
    case COMMAND_RESTART_RESOURCE:
    case COMMAND_CLEAN_UP_RESOURCE:
    case COMMAND_CHANGE_RESOURCE_GROUP:
    case COMMAND_ADD_POSSIBLE_OWNER:
    case COMMAND_SET_PRIVATE_PROPERTIES:
    case COMMAND_RECONFIGURE:
        return in->name && *in->name;
    default: /* the name may have another meaning */
        return false;
    }
}

const struct resource *command_find_rival(const struct model *m, const struct model_command *in)
{
    char id[256];
    if (!command_has_rivals(in))
        return NULL;
    for (const char *at = in->name; at; at = strchr(at + 1, '[')) {
        const struct resource *r = sscanf(at, "[%255[^]]", id) == 1 ? model_resource(m, id) : NULL;
        if (r && resource_holds_disk(r))
            return r;
    }
    return NULL;
}

char *explain_owned_disk(const struct model *m, const struct resource *owner)
{
    if (map_count(model_objects(m, OBJECT_NODE)) == 1)
        return text_format("the file system or its directory belongs to '%s' of group '%s', and "
                           "the stop of one resource would unmount both; take '%s' offline first, "
                           "or repeat the request with --accept-data-loss",
                           owner->o.name, owner->group->o.name, owner->o.name);
    return text_format("the file system belongs to '%s' of group '%s', and mounting it on two "
                       "nodes would corrupt it; take '%s' offline first",
                       owner->o.name, owner->group->o.name, owner->o.name);
}
