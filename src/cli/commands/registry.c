/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/json_write.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/last_error.h"
#include "cli/objects/object.h"
#include "cli/objects/parts.h"
#include "cli/objects/properties.h"
#include "cli/objects/registry_value.h"
#include "cli/options.h"
#include "cli/request_options.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* Opens the key at a path from the root, which is "". With `make` it creates missing keys. Returns
 * NULL after printing the error. */
static HKEY open_registry_path(struct cli *cli, const char *path, bool make)
{
    HKEY root = GetClusterKey(cli->cluster, KEY_ALL_ACCESS), key = NULL;
    if (!root) {
        cli_last_error(cli, "cannot open key", "");
        return NULL;
    }
    if (!*path)
        return root;
    WCHAR *wide = wide_from_text(path);
    DWORD r = make ? (DWORD)ClusterRegCreateKey(root, wide, 0, KEY_ALL_ACCESS, NULL, &key, NULL)
                   : (DWORD)ClusterRegOpenKey(root, wide, KEY_ALL_ACCESS, &key);
    free(wide);
    ClusterRegCloseKey(root);
    if (r != ERROR_SUCCESS)
        cli_fail(cli, r, "cannot %s key '%s'", make ? "create" : "open", path);
    return r == ERROR_SUCCESS ? key : NULL;
}

static const char *registry_type_name(DWORD type)
{
    switch (type) {
    case REG_SZ:
        return "sz";
    case REG_EXPAND_SZ:
        return "expand-sz";
    case REG_MULTI_SZ:
        return "multi-sz";
    case REG_DWORD:
        return "dword";
    case REG_QWORD:
        return "qword";
    case REG_BINARY:
        return "binary";
    default:
        return "other";
    }
}

/* Reading must work in an emergency, so it neither waits nor fails. */
static void note_last_known_registry(struct cli *cli)
{
    BOOL has_quorum;
    if (ClusportGetQuorum(cli->cluster, &has_quorum) == ERROR_SUCCESS && !has_quorum)
        cli_note(cli, "this node has no quorum or no ClusPort leader, so it has only the last "
                      "known values; 'clusport status' says why");
}

enum { ENTRY_NAME, ENTRY_TYPE, ENTRY_VALUE, ENTRY_PARTS };

static const char *entry_type_name(const char *const *entry)
{
    return *entry[ENTRY_TYPE] ? registry_type_name((DWORD)strtoul(entry[ENTRY_TYPE], NULL, 10))
                              : "key";
}

static void put_entry_as_json(struct buffer *json, const char *const *entry)
{
    struct listed_property p;
    const bool is_value = next_listed_property(&(const char *){entry[ENTRY_VALUE]}, &p);
    json_begin(json, '{');
    json_key(json, "kind");
    json_put_string(json, is_value ? "value" : "key");
    json_key(json, "name");
    json_put_string(json, entry[ENTRY_NAME]);
    json_key(json, "type");
    json_put_string(json, entry_type_name(entry));
    json_key(json, "value");
    if (is_value)
        put_listed_value(json, &p);
    else
        json_put_null(json);
    if (is_value && p.format == CLUSPROP_FORMAT_ULARGE_INTEGER) {
        json_key(json, "value_digits");
        json_put_string(json, p.value);
    }
    json_end(json, '}');
}

static void add_entry_to_table(struct table *t, const char *const *entry)
{
    struct listed_property p;
    table_add(t, entry[ENTRY_NAME]);
    table_add(t, entry_type_name(entry));
    if (!next_listed_property(&(const char *){entry[ENTRY_VALUE]}, &p)) {
        table_add(t, "-");
        return;
    }
    for (const char *item = p.items; *item == '='; item = next_listed(item))
        table_add_item(t, item + 1);
    table_end_cell(t);
}

static int verb_registry_list(struct cli *cli, int argc, char **argv)
{
    static const DWORD parts[ENTRY_PARTS] = {ClusportPartName, ClusportPartType, ClusportPartValue};
    static const struct column columns[] = {
        {"NAME", "name"}, {"TYPE", "type"}, {"VALUE", "value"}, {NULL, NULL}};
    const char *path = argc == 2 ? argv[1] : "";
    note_last_known_registry(cli);
    require_utf8(argc, argv);
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(
        cli->cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_REGISTRY),
                                       .pszName = path,
                                       .pdwParts = parts,
                                       .cParts = ENTRY_PARTS});
    if (!all)
        return cli_fail(cli, GetLastError(), "cannot open key '%s'", path);
    if (cli->json) {
        struct buffer json = begin_json_list("entries", NULL);
        for (size_t i = 0; i < all->cObjects; i++)
            put_entry_as_json(&json, all->ppszParts + i * ENTRY_PARTS);
        return print_json_list(&json);
    }
    struct table t;
    table_begin(&t, columns);
    for (size_t i = 0; i < all->cObjects; i++)
        add_entry_to_table(&t, all->ppszParts + i * ENTRY_PARTS);
    return table_print(cli, &t);
}

static int verb_registry_get(struct cli *cli, int argc, char **argv)
{
    note_last_known_registry(cli);
    HKEY key = open_registry_path(cli, argv[1], false);
    if (!key)
        return EXIT_ERROR;
    WCHAR *name = wide_from_text(argv[2]);
    DWORD type = 0, size = 0;
    BYTE *data = NULL;
    LONG r = (LONG)ClusterRegQueryValue(key, name, &type, NULL, &size);
    if (r == ERROR_SUCCESS || r == ERROR_MORE_DATA) {
        data = or_exit(malloc((size_t)size + 1));
        r = (LONG)ClusterRegQueryValue(key, name, &type, data, &size);
    }
    int exit_code;
    if (r == ERROR_SUCCESS)
        exit_code = print_object(
            cli, or_exit(json_pack("{s:s, s:s, s:o, s:o*}", "name", argv[2], "type",
                                   registry_type_name(type), "value",
                                   registry_value_to_json(type, data, size), "value_digits",
                                   registry_value_digits(type, data, size))));
    else
        exit_code = cli_fail(cli, (DWORD)r, "cannot read value '%s'", argv[2]);
    free(data);
    free(name);
    ClusterRegCloseKey(key);
    return exit_code;
}

static int verb_registry_create(struct cli *cli, int argc, char **argv)
{
    HKEY key = open_registry_path(cli, argv[1], true);
    if (!key)
        return EXIT_ERROR;
    ClusterRegCloseKey(key);
    return print_done(cli, "created", argv[1]);
}

/* Opens the group or resource whose properties a key shows. Other keys give no handle. */
static struct cli_object find_object_of_key(struct cli *cli, const char *path, bool *is_private)
{
    _cleanup_free_ char *copy = or_exit(strdup(path));
    char *rest = copy;
    const char *folder = strsep(&rest, "\\");
    const char *id = strsep(&rest, "\\");
    const bool is_group = strcasecmp(folder, "Groups") == 0;
    *is_private = rest && strcasecmp(rest, "Parameters") == 0;
    if (!id || (rest && !*is_private))
        return (struct cli_object){0};
    if (!is_group && strcasecmp(folder, "Resources") != 0)
        return (struct cli_object){0};
    struct cli_object o = cli_object_find(cli->cluster, is_group ? CLI_GROUP : CLI_RESOURCE, id);
    o.name = path;
    return o;
}

static bool is_common_property_of(const struct cli_object *o, const char *name)
{
    json_auto_t *common =
        ask_formats(o->handle, o->type == CLI_GROUP ? CLUSCTL_GROUP_GET_COMMON_PROPERTY_FMTS
                                                    : CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS);
    return find_property_of(common, name);
}

/* Works as preview_request() for a value that is set or, without data, deleted. */
static int preview_registry_value(struct cli *cli, const char *path, const char *name, DWORD type,
                                  const void *data, DWORD size)
{
    bool is_private;
    _cleanup_object_ struct cli_object o = find_object_of_key(cli, path, &is_private);
    if (!o.handle || (!is_private && !is_common_property_of(&o, name)))
        return preview_harmless_change(cli);
    DWORD list_size;
    _cleanup_free_ void *list = make_list_of_value(name, type, data, size, &list_size);
    CLUSPORT_CHANGE change = {.dwKind = ClusportChangeProperties};
    if (is_private) {
        change.lpPrivate = list;
        change.cbPrivate = list_size;
    } else {
        change.lpCommon = list;
        change.cbCommon = list_size;
    }
    return preview_change(cli, o.handle, change);
}

/* Returns whether the value exists with this type and data. Creates no key, and prints no error. */
static bool has_registry_value(struct cli *cli, const char *path, const WCHAR *name, DWORD type,
                               const void *data, DWORD size)
{
    HKEY root = GetClusterKey(cli->cluster, KEY_READ), key = NULL;
    _cleanup_free_ WCHAR *wide_path = wide_from_text(path);
    _cleanup_free_ BYTE *old = or_exit(malloc(size));
    DWORD old_type, old_size = size;
    const bool is_read =
        root && (!*path || ClusterRegOpenKey(root, wide_path, KEY_READ, &key) == ERROR_SUCCESS) &&
        ClusterRegQueryValue(key ? key : root, name, &old_type, old, &old_size) == ERROR_SUCCESS;
    if (key)
        ClusterRegCloseKey(key);
    if (root)
        ClusterRegCloseKey(root);
    return is_read && old_type == type && old_size == size && memcmp(old, data, size) == 0;
}

static int verb_registry_set(struct cli *cli, int argc, char **argv)
{
    const char *type = "sz";
    const struct option options[] = {{.name = "--type", .text = &type}, {0}};
    int exit_code = 0;
    if (registry_set_is_positional(argc, argv)) {
        type = argc == 6 ? argv[5] : type;
        argc = 4;
    } else {
        exit_code = cli_take_options(cli, &argc, argv, options, ACCEPT_DASH);
    }
    if (exit_code == 0 && argc != 4)
        exit_code = argc < 4 ? cli_usage(cli, "KEY, VALUE or DATA is missing")
                             : cli_bad_argument(cli, argv[4]);
    if (exit_code != 0)
        return exit_code;
    _cleanup_free_ WCHAR *text = wide_from_text(argv[3]);
    uint64_t number = 0;
    const void *data = text;
    DWORD size = (DWORD)(((size_t)lstrlenW(text) + 1) * sizeof(WCHAR)), number_type = REG_SZ;
    if (strcmp(type, "expand-sz") == 0) {
        number_type = REG_EXPAND_SZ;
    } else if (strcmp(type, "dword") == 0 || strcmp(type, "qword") == 0) {
        bool four = type[0] == 'd';
        if (!parse_unsigned(argv[3], &number) || (four && number > UINT32_MAX)) {
            return cli_usage(cli, "'%s' is not a %s, which is a whole number from 0 to %" PRIu64,
                             argv[3], type, four ? UINT32_MAX : UINT64_MAX);
        }
        data = &number;
        size = four ? 4 : 8;
        number_type = four ? REG_DWORD : REG_QWORD;
    } else if (strcmp(type, "sz") != 0) {
        return cli_usage(cli, "there is no type '%s'", type);
    }

    _cleanup_free_ WCHAR *name = wide_from_text(argv[2]);
    cli->has_changed = !has_registry_value(cli, argv[1], name, number_type, data, size);
    const int verdict = preview_registry_value(cli, argv[1], argv[2], number_type, data, size);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    HKEY key = open_registry_path(cli, argv[1], true);
    if (!key)
        return EXIT_ERROR;
    DWORD r = ClusterRegSetValue(key, name, number_type, data, size);
    ClusterRegCloseKey(key);
    return r == ERROR_SUCCESS ? print_done(cli, "set", argv[2])
                              : cli_fail(cli, r, "cannot set value '%s'", argv[2]);
}

static int verb_registry_delete(struct cli *cli, int argc, char **argv)
{
    const int verdict = argc == 3 ? preview_registry_value(cli, argv[1], argv[2], REG_SZ, NULL, 0)
                                  : preview_harmless_change(cli);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    HKEY key = open_registry_path(cli, argc == 3 ? argv[1] : "", false);
    if (!key)
        return EXIT_ERROR;
    WCHAR *name = wide_from_text(argv[argc - 1]);
    DWORD r = argc == 3 ? ClusterRegDeleteValue(key, name) : (DWORD)ClusterRegDeleteKey(key, name);
    free(name);
    ClusterRegCloseKey(key);
    return r == ERROR_SUCCESS ? print_done(cli, "deleted", argv[argc - 1])
                              : cli_fail(cli, r, "cannot delete '%s'", argv[argc - 1]);
}

static const struct verb verbs[] = {
    {"list", "[KEY]", verb_registry_list},
    {"get", "KEY VALUE", verb_registry_get},
    {"set", "KEY VALUE DATA [--type sz|expand-sz|dword|qword]", verb_registry_set, EFFECT_PREVIEWED,
     .tells_change = true},
    {"create", "KEY", verb_registry_create},
    {"delete", "KEY [VALUE]", verb_registry_delete, EFFECT_PREVIEWED},
    {NULL},
};

const struct command command_registry = {
    .name = "registry",
    .summary = "read and change the keys and values that all nodes share",
    .help = "KEY is a path from the root, with '\\' as the separator; '' is the root.\n"
            "The values below Groups and Resources are properties. On Pacemaker, a change of\n"
            "one can stop, restart or move resources.\n"
            "\n"
            "--reason   record a reason, which `clusport history` shows\n"
            "--dry-run  list what would start, stop and move, without doing it\n"
            "--safe     refuse to stop, restart or move anything",
    .verbs = verbs,
};
