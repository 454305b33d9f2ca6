/* SPDX-License-Identifier: MIT */
#include "cli/objects/property_scope.h"

#include <string.h>

#include "base/macro.h"
#include "cli/objects/properties.h"
#include "cli/request_options.h"

/* The API sets private and common properties with separate calls. This file lets one command name
 * both. */

struct scoped_items sort_by_scope(char **items, int count, const json_t *common)
{
    struct scoped_items s = {.items = items, .count = count};
    for (int i = 0; i < count; i++) {
        char *item = items[i];
        if (has_property_of(common, item))
            continue;
        memmove(items + s.private_count + 1, items + s.private_count,
                (size_t)(i - s.private_count) * sizeof(*items));
        items[s.private_count++] = item;
    }
    return s;
}

/* Returns the control code that has the same function as a resource's, for a CLUS_OBJECT_* kind of
 * object. */
static DWORD code_for_object(DWORD object, DWORD resource_code)
{
    return (object << CLUSCTL_OBJECT_SHIFT) | (resource_code & ((1u << CLUSCTL_OBJECT_SHIFT) - 1));
}

static struct property_change private_part_of(void *handle, DWORD object,
                                              const struct scoped_items *s)
{
    return (struct property_change){
        .handle = handle,
        .formats_code = code_for_object(object, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTY_FMTS),
        .set_code = code_for_object(object, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES),
        .items = s->items,
        .count = s->private_count};
}

static struct property_change common_part_of(void *handle, DWORD object,
                                             const struct scoped_items *s)
{
    return (struct property_change){
        .handle = handle,
        .formats_code = code_for_object(object, CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS),
        .set_code = code_for_object(object, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES),
        .are_common = true,
        .items = s->items + s->private_count,
        .count = s->count - s->private_count};
}

int preview_scoped_items(struct cli *cli, void *handle, DWORD object, const struct scoped_items *s,
                         bool unsets)
{
    const struct property_change own_part = private_part_of(handle, object, s);
    const struct property_change common_part = common_part_of(handle, object, s);
    struct property_arguments own = {0}, common = {0};
    int verdict = property_change_encode(cli, &own_part, unsets, &own);
    if (verdict == 0)
        verdict = property_change_encode(cli, &common_part, unsets, &common);
    const CLUSPORT_CHANGE change = {.dwKind = ClusportChangeProperties,
                                    .lpCommon = common.list,
                                    .cbCommon = common.list_size,
                                    .lpPrivate = own.list,
                                    .cbPrivate = own.list_size};
    if (verdict == 0)
        verdict = preview_change(cli, handle, change);
    property_arguments_finish(cli, &own, verdict);
    property_arguments_finish(cli, &common, verdict);
    return verdict;
}

static int store_scoped_items(struct cli *cli, void *handle, DWORD object,
                              const struct scoped_items *s, bool unsets, const char *failure)
{
    int (*const apply)(struct cli *, const struct property_change *, const char *) =
        unsets ? properties_unset : properties_set;
    const struct property_change own = private_part_of(handle, object, s);
    const struct property_change common = common_part_of(handle, object, s);
    if (common.count == 0 || own.count == 0)
        return apply(cli, common.count > 0 ? &common : &own, failure);
    struct property_change check = own;
    check.set_code = code_for_object(object, CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES);
    int exit_code = unsets ? EXIT_DONE : properties_set(cli, &check, failure);
    if (exit_code == EXIT_DONE)
        exit_code = apply(cli, &common, failure);
    return exit_code == EXIT_DONE ? apply(cli, &own, failure) : exit_code;
}

/* Returns NULL on failure, which json_equal() finds equal to nothing. */
static json_t *read_scope(void *handle, DWORD object, DWORD resource_code)
{
    DWORD size, error;
    _cleanup_free_ void *list =
        ask_object(handle, code_for_object(object, resource_code), &size, &error);
    return list ? properties_to_json(list, size) : NULL;
}

static json_t *read_both_scopes(void *handle, DWORD object)
{
    return json_pack("[o, o]", read_scope(handle, object, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES),
                     read_scope(handle, object, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES));
}

int change_scoped_items(struct cli *cli, void *handle, DWORD object, const struct scoped_items *s,
                        bool unsets, const char *failure)
{
    json_auto_t *before = read_both_scopes(handle, object);
    const int exit_code = store_scoped_items(cli, handle, object, s, unsets, failure);
    json_auto_t *after = read_both_scopes(handle, object);
    cli->has_changed |= !json_equal(before, after);
    return exit_code;
}
