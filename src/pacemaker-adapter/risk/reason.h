/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_REASON_H
#define PACEMAKER_ADAPTER_RISK_REASON_H

#include "pacemaker-adapter/obstacle/survey.h"

/* Writes the reasons and warnings of a forecast. Each includes a command that fixes the problem, if
 * there is a safe one. */

/* The program with which the administrator edits constraints. */
enum risk_editor { RISK_EDITOR_CIBADMIN, RISK_EDITOR_PCS, RISK_EDITOR_CRM };

/* A cluster about which reasons speak: the real one, or a copy. What holds only in a copy is
 * worded with "would". */
struct risk_view {
    const struct cluster_state *state;
    const xmlNode *cib;
    const json_t *memory; /* see patches.h; may be NULL */
    /* This maps the id of an unlisted fence device to the names of its hosts, or to null if the
     * fencer has not named them. It is NULL where there is no fencer, as for files. */
    const json_t *fencer_answers;
    enum risk_editor editor;
    bool is_two_node;             /* Corosync gives each of two nodes quorum on its own */
    const struct risk_view *real; /* the origin of a copy, or NULL */
};

/* Only `kind` is required. */
struct risk_reason {
    const char *kind;
    const char *subject; /* name that distinguishes warnings of the same kind and node */
    const struct cib_node *node;
    int64_t time; /* seconds since 1970 */
    const char *remedy;
    const struct cib_group *group; /* group of the resource that has the obstacle */
    bool is_hint;                  /* a setting could be better, but nothing is broken */
    bool is_caution;               /* the text is advice, in the place of an unsafe remedy */
};

/* Appends a reason to an array, unless it is there. */
void reason_add(json_t *reasons, struct risk_reason reason, const char *format, ...) _printf_(3, 4);
/* Does the same with a reason from another array. */
void reason_append(json_t *reasons, json_t *reason);

/* Returns whether a node's attribute has another value in the copy than in the real cluster. */
bool reason_assumes_attribute(const struct risk_view *view, const struct cib_node *n,
                              const char *name);

/* Appends the reason for an obstacle that keeps a resource away from a node. */
void reason_add_obstacle(json_t *reasons, const struct risk_view *view,
                         const struct cib_resource *r, const struct cib_node *n,
                         const struct obstacle *o);

/* Appends why Pacemaker does not manage a resource. */
void reason_add_unmanaged(json_t *reasons, const struct risk_view *view,
                          const struct cib_resource *r);

#endif
