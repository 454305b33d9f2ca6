/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_CONFIG_H
#define PACEMAKER_ADAPTER_REPORT_CONFIG_H

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>
#include <jansson.h>
#include <stdlib.h>

#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"

/* Reads the parts of the configuration that reports show: parameters, settings, failures and constraints. */

static inline json_t *json_must(json_t *o)
{
    if (!o)
        abort();
    return o;
}

static inline void json_set_value(json_t *o, const char *name, json_t *value)
{
    if (json_object_set_new(o, name, json_must(value)) < 0)
        abort();
}

/* The text must be UTF-8, as all texts from libxml2 are. NULL becomes "". */
static inline void json_set_text(json_t *o, const char *name, const char *text)
{
    json_set_value(o, name, json_string(text ? text : ""));
}

static inline const char *json_field_text(const json_t *o, const char *name)
{
    const char *text = json_string_value(json_object_get(o, name));
    return text ? text : "";
}

/* Returns a meta attribute from the element's own sets, or NULL. */
const char *config_meta(const xmlNode *xml, const char *name);

/* Returns a table: XML id → GString with a sentence for each constraint that applies at the state's time. */
GHashTable *config_constraints(const xmlNode *cib, const struct cluster_state *s);

/* Returns a table: XML id → GPtrArray of its location constraints, the highest score first. */
GHashTable *config_locations(const xmlNode *cib);

/* Returns false if a set of options has a rule with dates that does not hold at the time `now`. */
bool config_set_applies(const xmlNode *set, int64_t now);

/* Returns the node on which the resource's agent runs, or NULL if it is stopped. In a bundle that is the guest node. */
const struct cib_node *config_node_of(const struct cib_resource *r);
/* Returns the parameters that the agent gets on the node, which may be NULL. */
json_t *config_parameters(const struct cib_resource *r, const struct cib_node *n);
/* Puts the parameters that the agent has where it runs into the field "parameters". */
void config_put_parameters(json_t *o, const struct cib_resource *r);

/* Returns the node attributes that administrators and agents have set. */
json_t *config_node_settings(const struct cib_node *n);
/* Adds the node's health to the notes, where an agent has found it red or yellow: "#health-cpu is red". */
void config_note_health(GString *notes, const struct cib_node *n);
/* Returns Pacemaker's fail counts as {"RESOURCE": {"NODE ID": COUNT}}. */
json_t *config_failures(const xmlNode *cib);
/* Returns the cluster options that an administrator has set and that apply at the time `now`. */
json_t *config_cluster_settings(const xmlNode *cib, int64_t now);
const char *config_cluster_name(const xmlNode *cib); /* "" if the CIB has none */

#endif
