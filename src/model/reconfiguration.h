/* SPDX-License-Identifier: MIT */
#ifndef MODEL_RECONFIGURATION_H
#define MODEL_RECONFIGURATION_H

#include "model/model.h"

/* The data of COMMAND_RECONFIGURE is a series of parts, each for another resource. A part has the
 * resource's id with a NUL, and then a property list, each after its size in 32 bits.
 *
 * The parts of COMMAND_CREATE_OBJECTS are encoded commands, each after its size. They create groups
 * and resources, and set the properties, owners and dependencies of these. Each has the name of its
 * object. */

/* The limit leaves room for the rest of the command in a message to another node. */
constexpr size_t MAX_RECONFIGURATION = 3u << 20;

/* Returns 0 or -ENOMEM. */
int reconfiguration_append_part(struct buffer *data, const char *id, const void *list, size_t size);
/* Returns as model_command_encode(). */
int creation_append_part(struct buffer *data, const struct model_command *part);

struct command_parts {
    const struct model_command *whole;
    struct reader rest; /* `failed` is set at malformed data, which ends the parts */
    size_t count;       /* of the parts that have been read */
    struct model_command part;
};

struct command_parts command_parts_of(const struct model_command *in);
/* Returns the next part, or NULL at the end. That of a RECONFIGURE is a SET_PRIVATE_PROPERTIES. A
 * command without parts is its own only one. */
const struct model_command *command_parts_next(struct command_parts *parts);

#define COMMAND_PARTS_FOREACH(part, in)                                                            \
    for (struct command_parts parts_ = command_parts_of(in);                                       \
         ((part) = command_parts_next(&parts_));)

/* Returns the code with which the model would refuse a part of a RECONFIGURE, or ERROR_SUCCESS. */
uint32_t reconfiguration_check(const struct model *m, const struct model_command *in);
/* Lists the private properties that the resource would have after the part. Returns 0 or -ENOMEM;
 * the caller calls property_table_fini() in both cases. */
int reconfiguration_merge_properties(const struct resource *r, const struct model_command *part,
                                     struct property_table *ret);
/* Returns 1 if the resource would need a restart after the part, 0 if not, or -ENOMEM. */
int reconfiguration_needs_restart(const struct resource *r, const struct model_command *part);
/* Returns whether a RECONFIGURE that names the resource gives it a new try. */
bool reconfiguration_retries(const struct resource *r);
/* Notes whether the agent ignores a property, for a type that declares none. A label needs no
 * restart. This needs no transaction, and lasts until the type changes. Returns 0 or -ENOMEM. */
int model_note_label(const struct resource *r, const char *name, bool is_label);

#endif
