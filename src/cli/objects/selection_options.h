/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_SELECTION_OPTIONS_H
#define CLI_OBJECTS_SELECTION_OPTIONS_H

#include <clusport.h>

#include "cli/options.h"

/* The words with which a user selects objects. The library applies them. */
struct selection_options {
    struct value_list objects, groups, types;
    /* selection_from_options() fills in the rest. */
    const char *lists[3][MAX_VALUES + 1];
    CLUSPORT_SELECTION selection;
};

/* These are the entries for a command's array of struct option. */
/* clang-format off */
#define SELECTION_OPTIONS(o)                                                                       \
    {.name = "--object", .list = &(o)->objects},                                                   \
    {.name = "--group", .list = &(o)->groups},                                                     \
    {.name = "--type", .list = &(o)->types}
/* clang-format on */

/* Returns the first of the objects that is not TYPE or TYPE/NAME, or NULL. */
const char *selection_find_bad_object(const struct selection_options *o);
/* Reports such an object as a wrong argument. Returns 0 or an exit code. */
int selection_check_options(const struct cli *cli, const struct selection_options *o);
/* Returns the selection, which borrows from `o`, or NULL if no word was given. */
const CLUSPORT_SELECTION *selection_from_options(struct selection_options *o);

#endif
