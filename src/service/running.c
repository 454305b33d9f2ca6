/* SPDX-License-Identifier: MIT */
#include "service/running.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/by_hand.h"
#include "agent/scratch.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/quote.h"
#include "base/text.h"
#include "service/state_folder.h"
#include "service/status.h"

struct running_list {
    const struct options *options;
    const char *scratch;
    struct map *visited; /* the addresses of resources */
    bool has_heading;
};

static void print_running_line(struct running_list *l, const char *heading, const char *command,
                               const struct resource *r, const char *remark)
{
    char line[3 * QUOTE_WORD_SIZE], safe[sizeof(line)];

    if (!l->has_heading)
        puts(heading);
    l->has_heading = true;
    snprintf(line, sizeof(line), "  %-44s # %s (%s)%s", command, r->o.name,
             r->resource_type->o.name, remark);
    quote_for_terminal(safe, sizeof(safe), line, "");
    puts(safe);
}

/* Prints a resource after its dependents, which have to stop before it. */
static int print_running_resource(struct running_list *l, const struct resource *r)
{
    _cleanup_(definition_fini) struct definition d = {0};
    _cleanup_(buffer_fini) struct buffer command = {0};

    if (map_get_number(l->visited, (uintptr_t)r))
        return 0;
    int result = map_put_number(l->visited, (uintptr_t)r, l);
    for (size_t i = 0; i < r->dependents.count && result == 0; i++)
        result = print_running_resource(l, r->dependents.items[i]);
    if (result < 0 || !r->may_run)
        return result;
    result = definition_resolve(r->resource_type->definition, &r->started_with, &d);
    if (result == 0)
        result = by_hand_find_stop(l->options->ocf_path, l->scratch, r->o.id, &d, &command);
    if (result == -ENOMEM)
        return result;
    if (result != BY_HAND_NOTHING)
        print_running_line(
            l, "These resources keep running without clusportd. To stop them, run in this order:",
            result == BY_HAND_COMMAND ? (const char *)command.data : "", r,
            result == BY_HAND_COMMAND
                ? ""
                : ": only its agent can stop it, by 'clusport resource offline'");
    return 0;
}

/* Pacemaker runs the resources, and takes one whose agent is missing for failed. */
static void print_users_of_own_agents(struct running_list *l, const struct map *resources)
{
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        _cleanup_(definition_fini) struct definition d = {0};
        if (definition_resolve(r->resource_type->definition, &r->started_with, &d) == 0 &&
            strncmp(d.agent, "ocf:clusport:", 13) == 0)
            print_running_line(l,
                               "Pacemaker keeps running its resources. These need the agents of "
                               "ClusPort on each node that may run them:",
                               d.agent, r, "");
    }
}

static bool is_same_boot(const struct model *m, const char *state_dir)
{
    const struct map_entry *first = map_first(model_objects(m, OBJECT_NODE));
    const struct node *n = first ? first->value : NULL;
    char name[SCRATCH_BOOT_NAME_SIZE];

    return n &&
           (!n->boot_id || !scratch_boot_name(state_dir, name) || strcmp(name, n->boot_id) == 0);
}

static int print_running_resources(struct model *m, const struct options *o)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    struct running_list l = {.options = o};
    _cleanup_free_ char *scratch = NULL;

    if (model_cluster(m) && model_cluster(m)->is_mirror) {
        print_users_of_own_agents(&l, resources);
        return 0;
    }
    if (!is_same_boot(m, o->state_dir))
        return 0;
    l.visited = map_create();
    int r = l.visited ? scratch_prepare(o->state_dir, &scratch) : -ENOMEM;
    l.scratch = scratch;
    for (struct map_entry *e = map_first(resources); e && r == 0; e = map_next(resources, e))
        r = print_running_resource(&l, e->value);
    map_destroy(l.visited);
    return r;
}

int running_print(const struct options *o)
{
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, o->state_dir);

    if (path && access(path, F_OK) < 0 && errno == ENOENT)
        return 0; /* the service has never run */
    return status_print_with(o, print_running_resources);
}
