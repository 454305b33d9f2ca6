/* SPDX-License-Identifier: MIT */
#include "cli/apply/wanted.h"

#include <errno.h>

#include "base/array.h"
#include "base/error.h"
#include "base/expression_text.h"
#include "base/text.h"
#include "change/object_limits.h"
#include "change/property_list.h"
#include "cli/apply/script.h"
#include "cli/objects/secret_file.h"
#include "cli/objects/verb_arguments.h"
#include "cli/options.h"
#include "cli/text/text.h"

/* One line, with its arguments as a verb gets them. */
struct declaration {
    struct wanted *wanted;
    struct cli *cli;
    struct place place;
    enum cli_object_type kind;
    int argc;
    char **argv;
    const struct script_command *command;
};

static const char *kind_word_of(const struct wanted_object *o)
{
    return o->kind == CLI_GROUP ? "group" : "resource";
}

/* Returns the object with this name, and adds it at its first mention. */
static struct wanted_object *mention_object(struct wanted *w, enum cli_object_type kind,
                                            const char *name, struct place place)
{
    struct map *all = kind == CLI_GROUP ? w->groups : w->resources;
    struct wanted_object *o = map_get(all, name);
    if (o)
        return o;
    o = or_exit(malloc(sizeof(*o)));
    *o = (struct wanted_object){.kind = kind, .name = or_exit(strdup(name)), .place = place};
    return or_exit(map_put(all, name, o) == 0 ? o : NULL);
}

static struct wanted_object *use_object(const struct declaration *d, enum cli_object_type kind,
                                        const char *name)
{
    struct wanted_object *o = mention_object(d->wanted, kind, name, d->place);
    if (!o->first_use.file)
        o->first_use = d->place;
    return o;
}

static int refuse_contradiction(const struct declaration *d, const struct wanted_object *o,
                                const char *what, struct place other)
{
    return cli_usage(d->cli, "%s '%s' has %s at %s:%u", kind_word_of(o), o->name, what, other.file,
                     other.line);
}

/* ---- properties ---- */

static void append_wanted_value(struct wanted_object *o, struct wanted_value v)
{
    or_exit(ARRAY_RESERVE(o->values, o->value_capacity, o->value_count + 1) ? o : NULL);
    o->values[o->value_count++] = v;
}

/* A word that is no assignment is mostly the rest of a value with blanks, and may be a secret. */
static int add_wanted_values(const struct declaration *d, struct wanted_object *o,
                             const struct verb_arguments *a, bool are_unset)
{
    if (a->secrets.count > 0)
        return cli_usage(d->cli, "--secret would ask for a value; use --secret-file NAME=PATH");
    if (o->value_count + (size_t)a->count + (size_t)a->secret_files.count > PROPERTY_LIST_MAX)
        return cli_usage(d->cli, "an object has at most %d properties", PROPERTY_LIST_MAX);
    const enum value_scope scope = a->is_common      ? SCOPE_COMMON
                                   : a->is_unchecked ? SCOPE_PRIVATE
                                                     : SCOPE_BY_NAME;
    for (int i = 0; i < a->count; i++) {
        const char *item = a->items[i], *equals = strchr(item, '=');
        const struct place place = script_place_of(d->command, item);
        if (!*item || equals == item || (equals != NULL) == are_unset) {
            complain_about(place);
            return cli_usage(d->cli, "property %d of this command is not %s", i + 1,
                             are_unset ? "a name" : "NAME=VALUE; a value with blanks needs quotes");
        }
        append_wanted_value(o, (struct wanted_value){.item = or_exit(strdup(item)),
                                                     .is_unset = are_unset,
                                                     .scope = scope,
                                                     .place = place});
    }
    for (int i = 0; i < a->secret_files.count; i++) {
        const char *option = a->secret_files.items[i];
        append_wanted_value(o, (struct wanted_value){.item = secret_file_placeholder(option),
                                                     .secret_file = or_exit(strdup(option)),
                                                     .scope = scope,
                                                     .place = script_place_of(d->command, option)});
    }
    return 0;
}

static int declare_setting(struct declaration *d, bool unsets)
{
    struct verb_arguments a;
    const int exit_code = take_setting_arguments(d->cli, d->kind, unsets, d->argc, d->argv, &a);
    return exit_code ? exit_code : add_wanted_values(d, use_object(d, d->kind, a.name), &a, unsets);
}

static int declare_set(struct declaration *d)
{
    return declare_setting(d, false);
}

static int declare_unset(struct declaration *d)
{
    return declare_setting(d, true);
}

/* ---- objects ---- */

static int declare_create(struct declaration *d)
{
    struct verb_arguments a;
    const int exit_code = take_creation_arguments(d->cli, d->kind, d->argc, d->argv, &a);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = use_object(d, d->kind, a.name);
    struct wanted_object *group = a.group ? use_object(d, CLI_GROUP, a.group) : NULL;
    if (o->is_deleted)
        return refuse_contradiction(d, o, "a line that deletes it", o->place);
    if (o->is_created && strcmp(o->name, a.name) != 0)
        return cli_usage(d->cli, "'%s' is the %s '%s' of %s:%u, because names ignore case", a.name,
                         kind_word_of(o), o->name, o->place.file, o->place.line);
    if (o->is_created && group && (group != o->group || !text_equal(o->type, a.type)))
        return refuse_contradiction(d, o, "another group or type", o->place);
    if (!o->is_created) {
        free(o->name);
        o->name = or_exit(strdup(a.name));
        o->type = a.type ? or_exit(strdup(a.type)) : NULL;
        o->group = group;
        o->place = d->place;
        o->is_created = true;
    }
    o->is_unchecked |= a.is_unchecked;
    return add_wanted_values(d, o, &a, false);
}

static int declare_delete(struct declaration *d)
{
    struct verb_arguments a;
    const int exit_code = take_group_deletion_arguments(d->cli, d->argc, d->argv, &a);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = mention_object(d->wanted, d->kind, a.name, d->place);
    if (o->is_created)
        return refuse_contradiction(d, o, "a line that creates it", o->place);
    o->is_deleted = true;
    o->is_recursive |= a.is_recursive;
    o->place = d->place;
    return 0;
}

static bool has_wanted_owners(const struct wanted_object *o, const struct verb_arguments *a)
{
    for (int i = 0; i < a->count; i++)
        if (!text_equal(o->owners[i], a->items[i]))
            return false;
    return !o->owners[a->count];
}

static int declare_owners(struct declaration *d)
{
    struct verb_arguments a;
    const int exit_code = take_owner_arguments(d->cli, d->kind, d->argc, d->argv, &a);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = use_object(d, d->kind, a.name);
    if (o->owners)
        return has_wanted_owners(o, &a)
                   ? 0
                   : refuse_contradiction(d, o, "other owners", o->owners_place);
    o->owners = or_exit(calloc((size_t)a.count + 1, sizeof(*o->owners)));
    for (int i = 0; i < a.count; i++)
        o->owners[i] = or_exit(strdup(a.items[i]));
    o->owners_place = d->place;
    return 0;
}

/* The command waits anyway, and has a limit of its own. */
static int declare_run(struct declaration *d, enum wanted_run run)
{
    const char *name;
    const struct option options[] = {{.name = "--wait", .is_given = &(bool){}},
                                     {.name = "--timeout", .duration_ms = &(DWORD){}},
                                     {}};
    const int exit_code = cli_take_name(d->cli, &d->argc, d->argv, options, 0, "the name", &name);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = use_object(d, d->kind, name);
    if (o->run != RUN_UNSAID && o->run != run)
        return cli_usage(d->cli, "group '%s' cannot be both online and offline", name);
    o->run = run;
    return 0;
}

static int declare_online(struct declaration *d)
{
    return declare_run(d, RUN_ONLINE);
}

static int declare_offline(struct declaration *d)
{
    return declare_run(d, RUN_OFFLINE);
}

/* ---- renames ---- */

static int declare_rename(struct declaration *d)
{
    struct wanted *w = d->wanted;
    struct verb_arguments a;
    const int exit_code = take_renaming_arguments(d->cli, d->kind, d->argc, d->argv, &a);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = mention_object(w, d->kind, a.name, d->place);
    if (o->rename_number) {
        const struct wanted_rename *other = &w->renames[o->rename_number - 1];
        return strcmp(other->new_name, a.items[0]) == 0
                   ? 0
                   : refuse_contradiction(d, o, "another new name", other->place);
    }
    or_exit(ARRAY_RESERVE(w->renames, w->rename_capacity, w->rename_count + 1) ? w : NULL);
    w->renames[w->rename_count++] = (struct wanted_rename){d->kind, or_exit(strdup(a.name)),
                                                           or_exit(strdup(a.items[0])), d->place};
    o->rename_number = w->rename_count;
    return 0;
}

/* An object that no line declares under its new name would be pruned, or be nobody's. */
static int check_wanted_rename(const struct wanted *w, const struct wanted_rename *r)
{
    const struct map *all = r->kind == CLI_GROUP ? w->groups : w->resources;
    const struct wanted_object *old = map_get(all, r->old_name), *o = old;
    complain_about(r->place);
    if ((old->is_created || old->is_deleted) && !text_equal(r->old_name, r->new_name))
        return cli_usage(w->cli,
                         "the %s '%s' is renamed here, and %s at %s:%u; use its new name "
                         "in all other lines",
                         kind_word_of(old), r->old_name, old->is_created ? "created" : "deleted",
                         old->place.file, old->place.line);
    for (unsigned length = 0; o && o->rename_number && length < MAX_DEPTH; length++) {
        r = &w->renames[o->rename_number - 1];
        o = map_get(all, r->new_name);
        if (o && (o->is_created || o->is_deleted))
            return 0;
    }
    return cli_usage(w->cli, "no line creates the %s '%s', which is a new name of '%s'",
                     kind_word_of(old), r->new_name, old->name);
}

/* ---- dependencies ---- */

static int add_wanted_link(const struct cli *cli, struct wanted_object *o, struct wanted_link link)
{
    const size_t limit = o->kind == CLI_GROUP ? MAX_LISTED_GROUPS : MAX_PROVIDERS;
    for (size_t i = 0; i < o->link_count; i++)
        if (o->links[i].provider == link.provider)
            return 0;
    if (o->link_count == limit)
        return cli_usage(cli, "a %s depends on at most %zu others", kind_word_of(o), limit);
    or_exit(ARRAY_RESERVE(o->links, o->link_capacity, o->link_count + 1) ? o : NULL);
    o->links[o->link_count++] = link;
    return 0;
}

/* Only wanted_finish() can tell an expression from a name that begins like one. */
static int declare_depend(struct declaration *d)
{
    struct verb_arguments a;
    const int exit_code = take_dependency_arguments(d->cli, d->kind, d->argc, d->argv, &a);
    if (exit_code != 0)
        return exit_code;
    struct wanted_object *o = use_object(d, d->kind, a.name);
    struct wanted_object *provider = mention_object(d->wanted, d->kind, a.items[0], d->place);
    return add_wanted_link(d->cli, o, (struct wanted_link){provider, .place = d->place});
}

static void *find_created_resource(const void *wanted, const char *name)
{
    struct wanted_object *o = map_get(((const struct wanted *)wanted)->resources, name);
    return o && o->is_created ? o : NULL;
}

static int expand_wanted_expression(struct wanted *w, struct wanted_object *o)
{
    const struct wanted_link line = o->links[0];
    const char *text = line.provider->name;
    _cleanup_(expression_terms_fini) struct expression_terms terms = {};
    const uint32_t code =
        expression_text_read(text, strlen(text), find_created_resource, w, &terms);
    or_exit(code == ERR_NOT_ENOUGH_MEMORY ? NULL : w);
    if (code != ERR_SUCCESS)
        return cli_usage(w->cli, "the expression %s",
                         code == ERR_RESOURCE_NOT_FOUND ? "names a resource that no line creates"
                         : code == ERR_DEPENDENCY_ALREADY_EXISTS
                             ? "names a resource twice"
                             : "must have a form such as '[a] and ([b] or [c])'");
    int exit_code = 0;
    o->link_count = 0;
    for (size_t i = 0; i < terms.count && exit_code == 0; i++)
        exit_code = add_wanted_link(
            w->cli, o,
            (struct wanted_link){terms.items[i].object, terms.items[i].is_alternative, line.place});
    return exit_code;
}

static int check_wanted_links(struct wanted *w, struct wanted_object *o)
{
    for (size_t i = 0; i < o->link_count; i++) {
        const struct wanted_object *p = o->links[i].provider;
        complain_about(o->links[i].place);
        if (p->is_deleted)
            return cli_usage(w->cli, "group '%s' is deleted at %s:%u", p->name, p->place.file,
                             p->place.line);
        if (!p->is_created && o->kind == CLI_RESOURCE && is_dependency_expression(p->name)) {
            if (o->link_count > 1)
                return cli_usage(w->cli, "an expression must be the only `depend` line of '%s'",
                                 o->name);
            const int exit_code = expand_wanted_expression(w, o);
            return exit_code ? exit_code : check_wanted_links(w, o);
        }
        if (!p->is_created && o->kind == CLI_RESOURCE)
            return cli_usage(w->cli, "no line creates the resource '%s'", p->name);
        if (p->group != o->group)
            return cli_usage(w->cli,
                             "'%s' cannot depend on '%s' of another group; to order the groups: "
                             "clusport group depend",
                             o->name, p->name);
    }
    return 0;
}

/* ---- lines ---- */

enum { OF_GROUP = 1 << CLI_GROUP, OF_RESOURCE = 1 << CLI_RESOURCE };

static const struct {
    const char *verb;
    unsigned kinds;
    int (*declare)(struct declaration *d);
} declaring_verbs[] = {
    {"create", OF_GROUP | OF_RESOURCE, declare_create},
    {"set", OF_GROUP | OF_RESOURCE, declare_set},
    {"unset", OF_GROUP | OF_RESOURCE, declare_unset},
    {"depend", OF_GROUP | OF_RESOURCE, declare_depend},
    {"owners", OF_GROUP | OF_RESOURCE, declare_owners},
    {"rename", OF_GROUP | OF_RESOURCE, declare_rename},
    {"offline", OF_GROUP | OF_RESOURCE, declare_offline},
    {"stop", OF_GROUP | OF_RESOURCE, declare_offline},
    {"online", OF_GROUP, declare_online},
    {"start", OF_GROUP, declare_online},
    {"delete", OF_GROUP, declare_delete},
};

/* A shell would run `clusport` with these, so none of them may pass for a property. */
static int refuse_options_of_call(const struct cli *cli, int argc, char **argv)
{
    static const char *const names[] = {"--format", "--socket",  "--host", "--cluster",
                                        "--reason", "--dry-run", "--safe", "--accept-data-loss",
                                        "--help",   "-h"};
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        for (size_t k = 0; argv[i][0] == '-' && k < ARRAY_SIZE(names); k++)
            if (strcspn(argv[i], "=") == strlen(names[k]) &&
                strncmp(argv[i], names[k], strlen(names[k])) == 0)
                return cli_usage(cli, "%s belongs to `clusport apply`, not into a file", names[k]);
    return 0;
}

static int take_declaration(struct wanted *w, const struct script_command *c)
{
    const int argc = c->argc;
    char **argv = c->argv;
    const bool is_ours = argc > 2 && strcmp(argv[0], "clusport") == 0;
    const unsigned kind = !is_ours                           ? 0
                          : strcmp(argv[1], "group") == 0    ? OF_GROUP
                          : strcmp(argv[1], "resource") == 0 ? OF_RESOURCE
                                                             : 0;
    const int exit_code = is_ours ? refuse_options_of_call(w->cli, argc, argv) : 0;
    if (exit_code != 0)
        return exit_code;
    for (size_t i = 0; i < ARRAY_SIZE(declaring_verbs); i++)
        if ((declaring_verbs[i].kinds & kind) && strcmp(argv[2], declaring_verbs[i].verb) == 0)
            return declaring_verbs[i].declare(&(struct declaration){
                w, w->cli, c->place, kind == OF_GROUP ? CLI_GROUP : CLI_RESOURCE, argc - 2,
                argv + 2, c});
    if (strchr(argv[0], '=') || argv[0][0] == '-')
        return cli_usage(w->cli, "this line declares nothing; if it continues a command, the line "
                                 "before it must end with \\ and must not be a comment");
    return cli_usage(w->cli, "this line declares nothing; a file has only `clusport group "
                             "create|set|unset|depend|owners|rename|online|offline|delete` and "
                             "`clusport resource create|set|unset|depend|owners|rename|offline`");
}

static int on_script_command(void *wanted, const struct script_command *c)
{
    struct wanted *w = wanted;
    const int exit_code = take_declaration(w, c);
    /* Each resource may also have an expression, which counts as a name until the end. */
    if (exit_code == 0 && map_count(w->groups) + map_count(w->resources) > 2 * MAX_OBJECTS)
        return cli_usage(w->cli, "a cluster has at most %d objects", MAX_OBJECTS);
    return exit_code;
}

/* A remark needs no line that creates its resource, so it may stay when that is removed. */
static int on_script_remark(void *wanted, const struct script_command *c)
{
    char **word = c->argv + (c->argc > 4 && strcmp(c->argv[3], "--") == 0 ? 4 : 3);
    struct wanted_object *o = mention_object(wanted, CLI_RESOURCE, *word, c->place);
    const bool unsets = strcmp(c->argv[2], "unset") == 0;
    o->may_stay_stopped |= !unsets;
    while (unsets && *++word)
        if (**word && !strchr(*word, '='))
            append_wanted_value(o, (struct wanted_value){.item = or_exit(strdup(*word)),
                                                         .is_unset = true,
                                                         .yields = true,
                                                         .scope = SCOPE_PRIVATE,
                                                         .place = c->place});
    return 0;
}

static void on_script_identity(void *wanted, struct place place, const char *identity)
{
    struct wanted *w = wanted;
    or_exit(map_put(w->identities, identity, (void *)place.file) == -ENOMEM ? NULL : w);
}

/* ---- all files ---- */

struct wanted wanted_begin(struct cli *cli)
{
    return (struct wanted){cli, or_exit(map_create()), or_exit(map_create()),
                           or_exit(map_create())};
}

int wanted_add_file(struct wanted *w, const char *file, const void *data, size_t size)
{
    const struct script_reader reader = {on_script_command, on_script_remark, on_script_identity,
                                         w};
    or_exit(ARRAY_RESERVE(w->files, w->file_capacity, w->file_count + 1) ? w : NULL);
    char *name = w->files[w->file_count++] = or_exit(strdup(file));
    return script_read(w->cli, name, data, size, &reader);
}

static int check_wanted_objects(struct wanted *w, const struct map *all, size_t *declared)
{
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        struct wanted_object *o = e->value;
        complain_about(o->first_use);
        if (o->first_use.file && !o->is_created && strchr(o->name, '=')) /* it may be a secret */
            return cli_usage(w->cli, "the %s's name must come before NAME=VALUE", kind_word_of(o));
        if (o->first_use.file && !o->is_created)
            return cli_usage(w->cli, "no line creates the %s '%s'", kind_word_of(o), o->name);
        const int exit_code = check_wanted_links(w, o);
        if (exit_code != 0)
            return exit_code;
        *declared += o->is_created || o->is_deleted;
    }
    return 0;
}

int wanted_finish(struct wanted *w)
{
    size_t declared = 0;
    int exit_code = 0;
    for (size_t i = 0; i < w->rename_count && exit_code == 0; i++)
        exit_code = check_wanted_rename(w, &w->renames[i]);
    if (exit_code == 0)
        exit_code = check_wanted_objects(w, w->groups, &declared);
    if (exit_code == 0)
        exit_code = check_wanted_objects(w, w->resources, &declared);
    complain_about(NO_PLACE);
    if (exit_code == 0 && declared == 0 && !w->may_be_empty)
        return cli_usage(w->cli, "no line creates or deletes a group");
    return exit_code;
}

static void free_wanted_objects(struct map *all)
{
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        struct wanted_object *o = e->value;
        for (size_t i = 0; i < o->value_count; i++) {
            free(o->values[i].item);
            free(o->values[i].secret_file);
        }
        for (char **owner = o->owners; owner && *owner; owner++)
            free(*owner);
        free(o->owners);
        free(o->values);
        free(o->links);
        free(o->type);
        free(o->name);
        free(o);
    }
    map_destroy(all);
}

void wanted_fini(struct wanted *w)
{
    free_wanted_objects(w->groups);
    free_wanted_objects(w->resources);
    map_destroy(w->identities);
    for (size_t i = 0; i < w->rename_count; i++) {
        free(w->renames[i].old_name);
        free(w->renames[i].new_name);
    }
    free(w->renames);
    for (size_t i = 0; i < w->file_count; i++)
        free(w->files[i]);
    free(w->files);
}
