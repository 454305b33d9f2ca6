/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_WANTED_H
#define CLI_APPLY_WANTED_H

#include "base/map.h"
#include "cli/cli.h"
#include "cli/text/diagnostics.h"

/* The configuration that the files declare. The order of their lines does not matter, and nothing
 * here asks a cluster. */

enum value_scope { SCOPE_BY_NAME, SCOPE_COMMON, SCOPE_PRIVATE };

struct wanted_value {
    char *item; /* NAME=VALUE, or NAME if it is unset */
    /* NAME=PATH of --secret-file, until values.c has replaced the placeholder in `item`. */
    char *secret_file;
    bool is_unset;
    bool yields; /* only a remark of an export unsets it, so any line for the property wins */
    enum value_scope scope;
    struct place place;
};

struct wanted_link {
    struct wanted_object *provider;
    bool is_alternative; /* "or" joins it with the link before it */
    struct place place;
};

enum wanted_run { RUN_UNSAID, RUN_ONLINE, RUN_OFFLINE };

struct wanted_object {
    enum cli_object_type kind;
    char *name;
    /* A group that is neither created nor deleted is only one that another starts after. */
    bool is_created, is_deleted;
    bool is_recursive, is_unchecked; /* the options of `delete` and `create` */
    struct place place;              /* of that line, or else of the first one with the name */
    struct place first_use;          /* the first line that needs its `create` */

    char *type;
    struct wanted_object *group;
    struct wanted_value *values;
    size_t value_count, value_capacity;
    struct wanted_link *links;
    size_t link_count, link_capacity;
    char **owners; /* ends with NULL; NULL without a line, and empty for --any */
    struct place owners_place;
    enum wanted_run run;
    size_t rename_number;  /* the index of the line that renames it, plus 1; or 0 */
    bool may_stay_stopped; /* a comment says that it was stopped when it was exported */
};

/* It acts if the old name exists and the new one does not. Renames may form a chain, which ends at
 * a name that a line creates or deletes. */
struct wanted_rename {
    enum cli_object_type kind;
    char *old_name, *new_name;
    struct place place;
};

struct wanted {
    struct cli *cli;
    struct map *groups, *resources; /* struct wanted_object */
    struct map *identities;         /* the clusters that end lines name; the value is the file */
    char **files;                   /* their names, to which the places point */
    size_t file_count, file_capacity;
    struct wanted_rename *renames;
    size_t rename_count, rename_capacity;
    bool may_be_empty; /* the caller accepts files that declare no group */
};

struct wanted wanted_begin(struct cli *cli);
/* These return 0, or an exit code after a message. */
[[nodiscard]] int wanted_add_file(struct wanted *w, const char *file, const void *data,
                                  size_t size);
/* Checks what needs all files: that each object which a line uses is created. */
[[nodiscard]] int wanted_finish(struct wanted *w);
void wanted_fini(struct wanted *w);

#endif
