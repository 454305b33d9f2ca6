/* SPDX-License-Identifier: MIT */
#ifndef MODEL_STARTS_H
#define MODEL_STARTS_H

#include "model/model.h"

/* Decides once what a command starts and stops, for both engines, their previews and the guards. */

/* ---- the rules of dependencies ---- */

/* How an engine takes part in starts_walk(). */
struct start_walk {
    /* Returns whether the resource is online or on its way, also through this walk. */
    bool (*is_coming_up)(const struct resource *r, void *context);
    /* Is called before the resource's providers. If it returns false, they are skipped. */
    bool (*enter)(const struct resource *r, void *context);
    void (*leave)(const struct resource *r, void *context); /* after the providers; may be NULL */
    void *context;
};

/* Visits a resource and the providers that its start needs. If one of several alternatives is
 * coming up, the others stay as they are. */
void starts_walk(const struct start_walk *w, const struct resource *r);

/* Returns whether a dependent could go on with this provider. */
typedef bool provider_test(const struct resource *dependent, const struct resource *provider,
                           const void *context);
bool resource_can_run_without(const struct resource *r, const struct pointer_list *gone,
                              provider_test *can_use, const void *context);
/* Extends a list of stopping resources by the dependents that cannot run without them. Returns 0 or
 * -ENOMEM. */
int stops_add_dependents(struct pointer_list *stopping, provider_test *can_use,
                         const void *context);

/* ---- commands ---- */

struct starts {
    struct pointer_list resources; /* some may be online already */
    struct pointer_list groups;    /* the groups that start as a whole */
};

bool command_is_online(const struct model_command *in);   /* of a group or resource */
bool command_may_restart(const struct model_command *in); /* a restart or a reconfiguration */
/* Returns the group in which the command brings something online, or NULL. */
const struct group *command_find_started_group(const struct model *m,
                                               const struct model_command *in);
/* Returns whether the command ends a pause or maintenance, after which Pacemaker may start what is
 * wanted. */
bool command_lifts_hold(const struct model_command *in);
/* Returns whether a resource should run, and has neither started nor failed. It stays pending for
 * some seconds after Pacemaker has given up on its provider. */
bool resource_awaits_start(const struct resource *r);
bool resources_include_failed(const struct pointer_list *resources);
/* Lists what the command brings online, with providers and earlier groups, or what it gives
 * another attempt, with the disks that wait for that. Returns 0 or -ENOMEM; the caller calls
 * starts_fini() in both cases. */
int command_list_starts(const struct model *m, const struct model_command *in, struct starts *ret);
void starts_fini(struct starts *s);

#endif
