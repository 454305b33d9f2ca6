/* SPDX-License-Identifier: MIT */
#ifndef MODEL_CREATION_H
#define MODEL_CREATION_H

#include "model/model.h"

/* The data of COMMAND_CREATE_RESOURCE is empty, or has the resource's first properties: the size of
 * the common list in 32 bits, that list, and the private list. Either list may have no bytes. */
struct creation {
    /* The draft is the resource before it gets them, so that they can be checked. It is not in the
     * model, and owns nothing. */
    struct resource draft;
    struct model_command common, private_; /* the commands that set them */
};

/* Takes such a command apart; *ret borrows from it. Returns a Win32 code. */
uint32_t creation_read(const struct model *m, const struct model_command *in, struct creation *ret);
/* Does the same with a type that need not be in the model. */
uint32_t creation_read_with_type(const struct model *m, const struct model_command *in,
                                 struct resource_type *type, struct creation *ret);
/* Checks the list of c->common or c->private_. Returns a Win32 code. */
uint32_t creation_check_list(const struct model *m, const struct creation *c,
                             const struct model_command *set);
/* Returns the Win32 code with which a new group or resource would be refused for its name. */
uint32_t creation_check_name(const struct model *m, enum object_type type, const char *name);

#endif
