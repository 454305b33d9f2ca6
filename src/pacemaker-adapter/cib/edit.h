/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_EDIT_H
#define PACEMAKER_ADAPTER_CIB_EDIT_H

#include <stdint.h>

#include <libxml/tree.h>
#include <libxml/xpath.h>

#include "base/buffer.h"
#include "pacemaker-adapter/cib/rule.h"
#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"

/* An index has the first element with each "id" and "id-ref" that a configuration has ever had. */
struct cib_index {
    struct cib_table ids, references;
};

/* Builds one change of a CIB's configuration. It does no I/O and only reads the tree. The first
 * error is kept, and the functions do nothing after it, so a series of calls needs only one check
 * at its end. */
struct cib_edit {
    const xmlNode *configuration;
    const struct cib_index *index; /* of `configuration`; may be NULL */
    xmlNode *update;               /* <configuration> with only the changed parts; NULL if none */
    struct buffer remove;          /* XPath of the elements to remove; empty if none */
    uint32_t code;                 /* Win32 code of the first error, or 0 */
    char *reason;
    const struct cib_node *node; /* node for which rules of options are read, or NULL */
};

void cib_edit_begin(struct cib_edit *e, const xmlNode *cib);
void cib_edit_fini(struct cib_edit *e);
bool cib_edit_has_update(const struct cib_edit *e);
/* Returns whether an element of the update is itself a change. An element with no attribute but its
 * id is only the path to changed descendants, unless it is a <resource_ref>. */
bool cib_edit_changes_element(const xmlNode *n);
/* Returns the elements of a <cib> that the edit removes, or NULL if out of memory. PRE: `remove` is
 * not empty. */
xmlXPathObject *cib_edit_find_removed(const struct cib_edit *e, const xmlNode *cib);
void cib_edit_refuse(struct cib_edit *e, uint32_t code, const char *reason, ...) _printf_(3, 4);

/* ---- reading ---- */

#define META "meta_attributes"
#define PARAMETERS "instance_attributes"
/* Refusals recommend these tools for changing templates, references and rules. */
#define CIB_EDITORS "'pcs cluster edit' or 'crm configure edit'"

/* Returns the primitive, group, clone or bundle with this id at any depth, or NULL. */
const xmlNode *cib_resource_xml(const struct cib_edit *e, const char *id);
/* Returns the element of the configuration that an element of the update changes, or NULL if it is
 * new. */
const xmlNode *cib_edit_original(const struct cib_edit *e, const xmlNode *n);
const xmlNode *cib_template_of(const xmlNode *resource); /* NULL if it has none */
/* Returns whether an id-ref of the configuration names this id. */
bool cib_is_referred_to(const struct cib_edit *e, const char *id);
/* Returns whether an <op> has this name and applies to a resource in its ordinary running role. A
 * monitor for the role Stopped or Promoted does not count, and does not replace the template's
 * ordinary monitor. */
bool cib_is_usual_operation(const xmlNode *op, const char *name);
/* Returns what rules can test of a resource now. */
struct cib_subject cib_edit_subject(const xmlNode *resource);

/* Returns the value of an option of an object or its template, or NULL. It ignores policies and
 * sets that have a rule. `set` is META or PARAMETERS. */
const char *cib_option_xml(const xmlNode *owner, const char *set, const char *name);
/* Returns the value that an option would have after cib_edit_option() removed it from the resource,
 * or NULL if it would have none. That value comes from a template, a shared set, a rule that holds
 * now, or rsc_defaults. The options of parent resources are ignored. */
const char *cib_given_option(const struct cib_edit *e, const xmlNode *resource, const char *set,
                             const char *name);

/* ---- changing: returned elements belong to the update, and are NULL after an error ---- */

/* Returns a section of the update, such as "resources". */
xmlNode *cib_edit_section(struct cib_edit *e, const char *name);
xmlNode *cib_edit_existing(struct cib_edit *e, const xmlNode *n);
/* Adds an element with exactly this id, or with none for NULL. */
xmlNode *cib_edit_add(struct cib_edit *e, xmlNode *parent, const char *name, const char *id);
/* Adds an element. Its id is the formatted text, adjusted to be valid and unused. */
xmlNode *cib_edit_new(struct cib_edit *e, xmlNode *parent, const char *name, const char *id, ...)
    _printf_(4, 5);
void cib_edit_attribute(struct cib_edit *e, xmlNode *n, const char *name, const char *value);
/* Sets an option of `owner`, an element of the update. A value of NULL removes the option. Other
 * objects and values under rules stay as they are; where that is impossible, the edit is
 * refused. */
void cib_edit_option(struct cib_edit *e, xmlNode *owner, const char *set, const char *name,
                     const char *value);
/* Removes an element, and the permissions of ACLs that refer to it or to a part of it. */
void cib_edit_remove(struct cib_edit *e, const xmlNode *n);

#endif
