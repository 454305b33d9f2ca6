/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_PLAN_H
#define CLI_APPLY_PLAN_H

#include <jansson.h>

#include "change/selection.h"
#include "cli/apply/wanted.h"
#include "cli/objects/configuration.h"
#include "cli/objects/property_arguments.h"

/* `clusport apply` has one plan, which these files fill and use in this order:
 *
 *   files.c, script.c, wanted.c  read the files
 *   plan.c        pairs their objects with those of the cluster, and sorts them
 *   compare.c     finds what differs, with values.c for the properties
 *   effects.c     decides what starts, stops and restarts
 *   successors.c  finds resources that take over an address, a disk or a unit
 *   checks.c      asks the service what it would refuse, and what it would restart
 *   steps.c       turns these decisions into a list of steps
 *   actions.c     derives the starts, stops and restarts from that list
 *   print.c       prints the plan
 *   carry_out.c   takes the steps, with requests.c and uptime.c
 *
 * Each run plans from the cluster as it is, so it also finishes a run that was killed. */

#define PACEMAKER_CONSTRAINTS "Pacemaker.constraints" /* private property */

struct plan_link {
    struct plan_object *provider;
    bool is_alternative; /* "or" joins it with the link before it */
};

struct plan_list {
    struct plan_object **items;
    size_t count, capacity;
};

/* A group, or a resource of a group that the files name. */
struct plan_object {
    enum cli_object_type kind;
    const char *name;                        /* as the cluster spells it after the renames */
    const struct wanted_object *wanted;      /* NULL unless a line creates it */
    const struct configured_object *present; /* NULL if it is new */
    struct plan_object *group;               /* of a resource */
    struct plan_list members;                /* of a group; providers come first */
    struct plan_link *links;                 /* what it will depend on */
    size_t link_count;
    unsigned depth; /* the length of its longest chain of links */

    /* The state of a resource. One that is up is neither Offline nor Failed. */
    bool is_online, is_up, has_failed;
    bool has_recovered; /* it has a failure on record */
    bool is_unmanaged;  /* it is in maintenance, or Pacemaker leaves it alone for another reason */
    bool is_settling;   /* Pacemaker has yet to apply its parameters, or those of a provider */
    char *node;         /* NULL for a new one */

    /* These are the differences. */
    bool is_leftover; /* the files lack it in their groups or scope, or a line deletes it */
    struct property_arguments common, own; /* their lists are NULL if nothing changes */
    struct property_arguments whole;       /* all private properties, if some may be missing */
    bool changes_links, changes_owners;
    struct name_list owners; /* the nodes of its line; with --any a group has none */
    bool needs_restart;      /* it runs with other properties than it has */
    json_t *details;         /* all that for print.c, without secrets; or NULL */
    bool has_successor;      /* another resource gets its address, disk or the like */

    /* These are the effects. */
    bool is_pruned;       /* it is a leftover that this run deletes */
    bool is_spared;       /* its restart or deletion could harm a resource in maintenance */
    bool runs;            /* it should run afterwards */
    bool follows_stopped; /* the group starts after one in which something stays stopped */
    bool is_barred;       /* a line stops it, or a provider that it needs */
    bool starts, stops, retries;
    bool resumes;         /* it waits for a provider that starts or is tried again */
    bool is_previewed;    /* a preview restarts it, perhaps only because of a provider */
    bool restarts_itself; /* the service's preview says so */
    bool may_restart;     /* a preview moves or restarts it for another reason, or is missing */
    bool restarts;        /* by itself, or with a provider */
    bool is_needed;       /* a resource that stays up depends on it, perhaps indirectly */
    bool is_early;        /* it starts before anything that runs is touched */
    bool is_late;         /* it cannot, because it has to wait for a restart or a stop */
    bool links_late;      /* it is up, and gets a provider that is not online by then */
    bool is_held;         /* so its restart is a stop, and a start after that provider's */
    bool stops_early;     /* before the restarts; a leftover does only if it is in the way */

    /* The steps do this to it. Both together are a restart. */
    bool goes_down, comes_up;

    /* These change while the steps are taken. */
    bool has_gone_wrong;  /* a wait for a resource of this group has failed */
    unsigned steps_ahead; /* a bit for each kind of step that it has yet to get */
    bool is_gone;         /* the leftover has been deleted, or has left the files' groups */
};

struct plan_options {
    bool prunes;
    const struct selection *scope; /* or NULL */
    DWORD min_uptime_ms;
};

struct plan {
    struct cli *cli;
    const struct wanted *wanted;
    struct plan_options options;
    struct configuration present;
    struct map *groups_by_name, *resources_by_name; /* by the names after the renames */
    struct map *new_names[2];                       /* of resources and groups, by the old ones */
    struct plan_list groups;    /* all; a group comes after those that it starts after */
    struct plan_list resources; /* the members of these groups, in their order */
    json_t *not_compared;       /* the properties that a reader does not get */
    json_t *kept;               /* the secrets that the files lack */
    json_t *other_actions;      /* from previews, for what effects.c does not foresee */
    struct step *steps;
    size_t step_count, step_capacity;
};

#define PLAN_FOREACH(each, list)                                                                   \
    for (struct plan_object **each##_at = (list).items, *each;                                     \
         each##_at && each##_at < (list).items + (list).count && (each = *each##_at); each##_at++)

/* Reads the cluster. Returns 0, or an exit code after a message. The caller sets the first three
 * fields, and calls apply_plan_fini() in both cases. */
[[nodiscard]] int plan_read(struct plan *p);
void apply_plan_fini(struct plan *p);

void plan_list_append(struct plan_list *l, struct plan_object *o);
/* Returns the object that has this name before the renames, or NULL. */
struct plan_object *plan_find_present(const struct plan *p, enum cli_object_type kind,
                                      const char *name);

/* Returns the index after the alternatives of which the link `first` is the first. */
size_t plan_clause_end(const struct plan_object *o, size_t first);
/* Returns a malloc'ed expression of the links. With `keeps`, it has only the clauses with a
 * provider that this accepts. */
char *plan_expression(const struct plan_object *r, bool (*keeps)(const struct plan_object *));
/* Takes the reference. */
void plan_add_detail(struct plan_object *o, json_t *detail);
/* Returns the place of the line that creates the object, or none. */
struct place plan_place(const struct plan_object *o);

static inline const struct configured_resource *present_resource(const struct plan_object *r)
{
    return r->present ? container_of(r->present, const struct configured_resource, o) : NULL;
}

static inline const struct configured_group *present_group(const struct plan_object *g)
{
    return g->present ? container_of(g->present, const struct configured_group, o) : NULL;
}

/* Returns whether the error says that another program has just deleted a leftover. */
static inline bool is_leftover_gone(const struct plan_object *o, DWORD error)
{
    return o->is_leftover &&
           (error == ERROR_RESOURCE_NOT_FOUND || error == ERROR_RESOURCE_NOT_AVAILABLE ||
            error == ERROR_GROUP_NOT_FOUND || error == ERROR_GROUP_NOT_AVAILABLE);
}

static inline bool has_text_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool is_renamed(const struct plan_object *o)
{
    return o->present && strcmp(o->name, o->present->name) != 0;
}

static inline bool is_wanted_now(const struct plan_object *o)
{
    return o->present && o->present->is_wanted;
}

#endif
