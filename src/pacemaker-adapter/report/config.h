/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_CONFIG_H
#define PACEMAKER_ADAPTER_REPORT_CONFIG_H

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>
#include <jansson.h>

#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

/* Reads the parts of the configuration that reports show: parameters, settings, failures and
 * constraints. */

/* Returns a table: XML id → GString with a sentence for each constraint that applies at the state's
 * time. */
GHashTable *config_constraints(const xmlNode *cib, const struct cluster_state *s);
/* Returns what other tools have given to the operations of an anchor or of its member, and no
 * property shows: "monitor: on-fail=fence; stop: timeout=10s". Returns NULL if there is nothing. */
char *config_describe_foreign_operations(const xmlNode *primitive);

/* Returns a table: XML id → GPtrArray of its location constraints, the highest score first.
 * The twin of a parking ban (cib/parking_ban.h) is listed under its rsc-pattern instead of an XML
 * id. */
GHashTable *config_locations(const xmlNode *cib);

/* Returns the node on which the resource's agent runs, or NULL if it is stopped. In a bundle that
 * is the guest node. */
const struct cib_node *config_node_of(const struct cib_resource *r);
/* Returns the parameters that the agent gets on the node, which may be NULL. */
json_t *config_parameters(const struct cib_resource *r, const struct cib_node *n);
/* Puts the parameters that the agent has where it runs into the field "parameters". */
void config_put_parameters(json_t *o, const struct cib_resource *r);

/* Returns the node attributes that administrators and agents have set. */
json_t *config_node_settings(const struct cib_node *n);
/* Returns a text for each attribute that is red or yellow: "#health-cpu is red". */
GPtrArray *config_list_bad_health(const struct cib_node *n);
/* Adds those texts to the notes. */
void config_note_health(GString *notes, const struct cib_node *n);
/* Returns Pacemaker's fail counts as {"RESOURCE": {"NODE ID": COUNT}}. */
json_t *config_failures(const xmlNode *cib);
/* Returns the cluster options that an administrator has set and that apply at the time `now`. */
json_t *config_cluster_settings(const xmlNode *cib, int64_t now);
const char *config_cluster_name(const xmlNode *cib); /* "" if the CIB has none */

/* These concern unplaced groups: plan/new_group.h. */
const xmlNode *config_find_new_group_mark(const struct cib_group *g); /* its <nvpair>, or NULL */
bool config_is_unplaced(const struct cib_group *g);
/* Returns the owner that programs see, or NULL. For an unplaced group this is the node on which the
 * group was created, as long as that node is up and neither paused nor in maintenance. */
const struct cib_node *config_shown_owner(const struct cluster_state *s, const struct cib_group *g);

#endif
