/* SPDX-License-Identifier: MIT */
#include "cli/objects/selection_options.h"

#include <string.h>

#include "cli/text/diagnostics.h"

static bool begins_with_object_type(const char *object)
{
    const size_t length = strcspn(object, "/");
    CLUSPORT_KIND kind;
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        if (strncmp(kind.pszObject, object, length) == 0 && kind.pszObject[length] == '\0')
            return true;
    return false;
}

const char *selection_find_bad_object(const struct selection_options *o)
{
    for (int i = 0; i < o->objects.count; i++)
        if (!begins_with_object_type(o->objects.items[i]))
            return o->objects.items[i];
    return NULL;
}

int selection_check_options(const struct cli *cli, const struct selection_options *o)
{
    const char *bad = selection_find_bad_object(o);
    return bad ? cli_usage(cli, "--object is TYPE or TYPE/NAME, like resource/disk, not '%s'", bad)
               : EXIT_DONE;
}

static const char *const *terminate_values(const struct value_list *values, const char **out)
{
    memcpy(out, values->items, (size_t)values->count * sizeof(*out));
    out[values->count] = NULL;
    return values->count > 0 ? out : NULL;
}

const CLUSPORT_SELECTION *selection_from_options(struct selection_options *o)
{
    o->selection = (CLUSPORT_SELECTION){.cbSize = sizeof(o->selection),
                                        .ppszObjects = terminate_values(&o->objects, o->lists[0]),
                                        .ppszGroups = terminate_values(&o->groups, o->lists[1]),
                                        .ppszTypes = terminate_values(&o->types, o->lists[2])};
    return o->objects.count + o->groups.count + o->types.count > 0 ? &o->selection : NULL;
}
