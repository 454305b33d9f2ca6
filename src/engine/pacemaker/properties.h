/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_PROPERTIES_H
#define ENGINE_PACEMAKER_PROPERTIES_H

#include <jansson.h>

#include "model/model.h"

/* Properties of the model as fields of the adapter's requests and reports, where their values are
 * texts. The definition of a resource's type says which private properties are parameters of its
 * agent. The adapter decides where Pacemaker keeps them. */

/* Private properties with this prefix show the "settings" of the adapter's reports. */
#define SETTING "Pacemaker."
/* This one names what another tool has taken from ClusPort's part of the CIB. Its removal restores
 * that. */
#define SETTING_ALTERED SETTING "altered"

/* Returns whether only the model keeps the properties of this type, as for nodes and networks. The
 * adapter still adds the private properties "Pacemaker.*". */
bool properties_are_model_only(enum object_type type);
/* Checks that a command for the private properties of such an object changes none of "Pacemaker.*".
 * Returns a Win32 code. */
uint32_t properties_check_model_only(const struct model *m, const struct model_command *in);

/* Applies a command that follows from a report, and returns its code. Without memory the whole
 * transaction fails, because the adapter does not repeat a report. */
uint32_t properties_apply_reported(struct model *m, const struct model_command *in);

/* Returns the type name of a reported resource, and defines a type for its agent if there is none.
 * Returns NULL on failure. */
const char *properties_type_name(struct model *m, const json_t *resource);
/* Sets the properties of o to those of the report. */
void properties_show(struct model *m, const struct object *o, const json_t *reported);

/* Sets PersistentState so that it causes an event. */
void properties_show_wanted(struct model *m, const struct object *o, bool online);

/* Adds the type and the properties of a new resource to the adapter's command "create-resource".
 * Returns a Win32 code. PRE: model_check() accepted the command. */
uint32_t properties_of_new(const struct model *m, const struct model_command *in, json_t *request);
/* Adds the fields of the adapter's command "set" for a property list. Returns a Win32 code. PRE:
 * model_check() accepted the list. */
uint32_t properties_to_set(const struct model *m, const struct object *o, enum property_scope scope,
                           const void *list, size_t size, json_t *request);

#endif
