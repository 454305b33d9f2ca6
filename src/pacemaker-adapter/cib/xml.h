/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_XML_H
#define PACEMAKER_ADAPTER_CIB_XML_H

#include <stddef.h>
#include <stdint.h>

#include <libxml/tree.h>

#include "base/macro.h"

/* Reads the elements of a CIB: attributes, references, numbers and times. */

/* An arena is memory that is released as a whole. */
struct cib_arena;

void cib_arena_destroy(struct cib_arena *a);         /* accepts NULL */
void *cib_alloc(struct cib_arena **a, size_t size);  /* returns zeroed memory, or NULL */
char *cib_copy(struct cib_arena **a, const char *s); /* copies NULL as "" */
char *cib_format(struct cib_arena **a, const char *format, ...) _printf_(2, 3);

/* A table maps texts to pointers. `of` is part of the key: any pointer, or NULL. The keys are not
 * copied. */
struct cib_table {
    struct cib_arena **memory;
    struct cib_table_slot *slots;
    size_t count, capacity;
};

void *cib_get(const struct cib_table *t, const void *of, const char *key); /* NULL when absent */
/* Adds a value. The first value of a key stays, and a key of NULL is ignored. Returns 0 or
 * -ENOMEM. */
int cib_put(struct cib_table *t, const void *of, const char *key, void *value);

/* Parses XML. Returns 0, -ENOMEM, or -EBADMSG if the text is no XML, is too deep, or has a document
 * type, which could name files to read. */
int cib_parse(const char *text, size_t size, xmlDoc **ret);

const char *cib_attribute(const xmlNode *n, const char *name); /* NULL when absent */
bool cib_has(const xmlNode *n, const char *attribute, const char *value);
bool cib_id_has_prefix(const xmlNode *n, const char *prefix);
bool cib_is(const xmlNode *n, const char *name);
/* These iterate over child elements. A parent of NULL has none, and a name of NULL matches all. */
xmlNode *cib_first(const xmlNode *parent, const char *name);
xmlNode *cib_next(const xmlNode *n, const char *name);
/* Returns the <primitive> with this id at any depth below `parent`, or NULL. */
const xmlNode *cib_find_primitive(const xmlNode *parent, const char *id);

#define CIB_FOREACH(child, parent, name)                                                           \
    for (xmlNode *child = cib_first(parent, name); child; child = cib_next(child, name))

/* Returns whether the value is a mask, such as "****", with which a support report has replaced a
 * secret. Accepts NULL. */
bool cib_is_mask(const char *s);
bool cib_true(const char *s, bool otherwise); /* returns `otherwise` for NULL */
#define CIB_INFINITY 1000000                  /* the score INFINITY */
int64_t cib_number(const char *s, int64_t otherwise);
/* Paused nodes have these attributes. */
#define CIB_CLOSED "clusapi-closed"
#define CIB_DRAIN_TARGET "clusapi-drain-target"
/* The ids of ClusPort's constraints have these prefixes. */
#define CIB_MOVE "clusapi-move-"       /* moves a group */
#define CIB_NOT_OWNER "clusapi-not-"   /* excludes a possible owner */
#define CIB_NEW "clusapi-new-"         /* parks a resource: plan/parking.h */
#define CIB_JOINING "clusapi-joining-" /* ties a new member to its <group>: plan/joining.h */
/* This meta attribute of a joining member has the id of the <group> that it joins. */
#define CIB_JOINS "clusapi-joins"
/* This meta attribute of an anchor marks an unplaced group: plan/new_group.h. */
#define CIB_CREATED_ON "clusapi-created-on"
/* The ids of policies have these prefixes. A policy is a set of meta attributes that follows from a
 * group's properties, and that administrators do not edit. */
#define CIB_FAILBACK "clusapi-failback-"
#define CIB_HOLD "clusapi-hold-"
bool cib_is_policy(const xmlNode *set);
/* Returns whether a location constraint or its rule applies only to the promoted instance. */
bool cib_has_promoted_role(const xmlNode *n);
/* Reads "10s", "5min" or "PT1H". Returns 0 if the text is no duration. */
int64_t cib_duration_ms(const char *s);

/* Returns the element that an id-ref names, or `n` itself, which may be NULL. `ids` makes the
 * search fast, and may be NULL. */
const xmlNode *cib_resolve(const xmlNode *n, const struct cib_table *ids);
/* Returns the group, clone or bundle that directly contains a resource, or NULL. */
const xmlNode *cib_parent_resource(const xmlNode *resource);
/* Returns the element whose children are the <nvpair> of a set. */
xmlNode *cib_pairs(const xmlNode *set);
/* Returns the "name" or "value" of an <nvpair>, else that of the pair that it refers to, or
 * NULL. */
const char *cib_pair_field(const xmlNode *pair, const char *field, const struct cib_table *ids);

#endif
