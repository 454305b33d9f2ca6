/* SPDX-License-Identifier: MIT */
#include "cli/objects/property_scope.h"

#include <string.h>

#include "base/macro.h"
#include "cli/objects/control.h"
#include "cli/objects/properties.h"
#include "cli/objects/property_arguments.h"
#include "cli/request_options.h"
#include "cli/text/diagnostics.h"

/* The API sets private and common properties with separate calls. This file lets one command name
 * both. */

struct scoped_items sort_by_scope(char **items, int count, const json_t *common)
{
    struct scoped_items s = {.items = items, .count = count};
    for (int i = 0; i < count; i++) {
        char *item = items[i];
        if (find_property_of(common, item))
            continue;
        memmove(items + s.private_count + 1, items + s.private_count,
                (size_t)(i - s.private_count) * sizeof(*items));
        items[s.private_count++] = item;
    }
    return s;
}

/* Returns the object's control code that has the same function as this one of a resource. */
static DWORD code_for_object(const struct cli_object *o, DWORD resource_code)
{
    const DWORD object = !o                     ? CLUS_OBJECT_CLUSTER
                         : o->type == CLI_GROUP ? CLUS_OBJECT_GROUP
                                                : CLUS_OBJECT_RESOURCE;
    return (object << CLUSCTL_OBJECT_SHIFT) | (resource_code & ((1u << CLUSCTL_OBJECT_SHIFT) - 1));
}

static struct property_arguments items_of_scope(const struct scoped_items *s, bool are_common,
                                                bool unsets)
{
    const int count = are_common ? s->count - s->private_count : s->private_count;
    return (struct property_arguments){.items = s->items + (are_common ? s->private_count : 0),
                                       .count = count,
                                       .are_common = are_common,
                                       .unset_count = unsets ? count : 0};
}

static int encode_scope(struct cli *cli, const struct cli_object *o, struct property_arguments *a)
{
    const DWORD code = a->are_common ? CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS
                                     : CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTY_FMTS;
    a->formats = ask_formats(o ? o->handle : cli->cluster, code_for_object(o, code));
    return property_arguments_encode(cli, a);
}

int preview_scoped_items(struct cli *cli, const struct cli_object *o, const struct scoped_items *s,
                         bool unsets)
{
    struct property_arguments own = items_of_scope(s, false, unsets);
    struct property_arguments common = items_of_scope(s, true, unsets);
    int verdict = own.count > 0 ? encode_scope(cli, o, &own) : 0;
    if (verdict == 0 && common.count > 0)
        verdict = encode_scope(cli, o, &common);
    const CLUSPORT_CHANGE change = {.dwKind = ClusportChangeProperties,
                                    .lpCommon = common.list,
                                    .cbCommon = common.list_size,
                                    .lpPrivate = own.list,
                                    .cbPrivate = own.list_size};
    if (verdict == 0)
        verdict = preview_change(cli, o->handle, change);
    property_arguments_finish(cli, &own, verdict);
    property_arguments_finish(cli, &common, verdict);
    return verdict;
}

static DWORD set_encoded_scope(struct cli *cli, const struct cli_object *o,
                               const struct property_arguments *a)
{
    const DWORD flags = a->are_common ? CLUSPORT_SET_COMMON : 0;
    if (!o)
        return ClusportSetProperties(cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, flags,
                                     a->list, a->list_size);
    const DWORD type =
        o->type == CLI_GROUP ? CLUSTER_OBJECT_TYPE_GROUP : CLUSTER_OBJECT_TYPE_RESOURCE;
    return ClusportSetProperties(cli->cluster, type, o->id, flags, a->list, a->list_size);
}

static DWORD validate_private_scope(struct cli *cli, const struct cli_object *o,
                                    const struct property_arguments *a)
{
    return send_control(o ? o->handle : cli->cluster,
                        code_for_object(o, CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES), a->list,
                        a->list_size);
}

/* Returns an exit code. */
static int send_scope(struct cli *cli, const struct cli_object *o, struct property_arguments a,
                      bool only_validates, const char *failure)
{
    int exit_code = encode_scope(cli, o, &a);
    if (exit_code == 0) {
        const DWORD r =
            only_validates ? validate_private_scope(cli, o, &a) : set_encoded_scope(cli, o, &a);
        print_request_warning(cli, r);
        if (r != ERROR_SUCCESS && r != ERROR_RESOURCE_PROPERTIES_STORED)
            exit_code = cli_fail(cli, r, "%s", failure);
    }
    /* To unset a mistyped name succeeds, and still deserves a hint. */
    property_arguments_finish(cli, &a, a.unset_count > 0 ? EXIT_ERROR : exit_code);
    return exit_code;
}

static int store_scoped_items(struct cli *cli, const struct cli_object *o,
                              const struct scoped_items *s, bool unsets, const char *failure)
{
    const struct property_arguments own = items_of_scope(s, false, unsets);
    const struct property_arguments common = items_of_scope(s, true, unsets);
    int exit_code = EXIT_DONE;
    if (own.count > 0 && common.count > 0 && !unsets)
        exit_code = send_scope(cli, o, own, true, failure);
    if (exit_code == EXIT_DONE && common.count > 0)
        exit_code = send_scope(cli, o, common, false, failure);
    if (exit_code == EXIT_DONE && (own.count > 0 || common.count == 0))
        exit_code = send_scope(cli, o, own, false, failure);
    return exit_code;
}

/* Returns NULL on failure, which json_equal() finds equal to nothing. */
static json_t *read_both_scopes(struct cli *cli, const struct cli_object *o)
{
    static const struct keyed_part parts[] = {
        {"private", ClusportPartPrivate}, {"common", ClusportPartCommon}, {}};
    return o ? cli_object_row(o, parts)
             : read_object_row(cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, parts);
}

int change_scoped_items(struct cli *cli, const struct cli_object *o, const struct scoped_items *s,
                        bool unsets, const char *failure)
{
    json_auto_t *before = read_both_scopes(cli, o);
    const int exit_code = store_scoped_items(cli, o, s, unsets, failure);
    json_auto_t *after = read_both_scopes(cli, o);
    cli->has_changed |= !json_equal(before, after);
    return exit_code;
}
