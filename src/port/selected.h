/* SPDX-License-Identifier: MIT */
#ifndef PORT_SELECTED_H
#define PORT_SELECTED_H

#include "change/former.h"
#include "change/selection.h"
#include "port/port.h"

/* Applies the selection of one registration. A change has the name and type of its object, but only
 * the id of a resource's group. So the registration keeps the ids of the groups that have a
 * selected name or id. trace.c finds the first ones, and the changes tell the rest. */
struct selected {
    struct selection *selection;
    struct map *groups; /* has the ids as keys; NULL if the selection has no groups */
    /* A bit for each type of object whose entering and leaving the registration gets. */
    unsigned followed_types;
};

/* Copies the selection of a registration with these kinds. Returns NULL if out of memory. */
struct selected *selected_create(const struct selection *selection, const uint64_t *kinds);
void selected_destroy(struct selected *s); /* accepts NULL */
/* Adds the kinds that it must see, whether or not the registration gets them. */
void selected_add_kinds(const struct selected *s, uint64_t *kinds);
/* Adds the kinds that give a group its name, or take it. */
void selected_add_group_kinds(uint64_t *kinds);
/* Selects the group until its rename, if it has a selected name or id. Returns 0 or -ENOMEM. */
int selected_offer_group(struct selected *s, const char *id, const char *name);
void selected_forget_groups(struct selected *s);
/* Returns whether the object of a record is selected now. */
bool selected_has(const struct selected *s, const struct change *c);

/* Takes in the next change, which it must see only once. Returns a port_verdict, or -ENOMEM. */
int selected_judge(struct selected *s, const struct change *c, const struct former_object *former);

#endif
