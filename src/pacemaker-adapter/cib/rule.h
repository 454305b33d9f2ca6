/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_RULE_H
#define PACEMAKER_ADAPTER_CIB_RULE_H

#include <stdint.h>

#include <libxml/tree.h>

/* The rules of a CIB decide whether a set of options or a constraint applies at some time, to some
 * node or resource. */

/* The subject has everything that a rule can test. */
struct cib_subject {
    int64_t now;
    const char *class_, *provider, *agent; /* NULL unless the subject is a resource */
    const char *operation;                 /* NULL unless the subject is an operation */
    int64_t interval_ms;
    const char *node_id, *node_name; /* NULL without a node: no node expression holds */
    /* If this callback is set, it evaluates node expressions, using all attributes of `node`.
     * Otherwise only the node's name and id can be tested. */
    bool (*node_holds)(const xmlNode *expression, const void *node);
    const void *node;
    bool ignores_dates;    /* no date expression holds */
    bool ignores_policies; /* options in ClusPort's policy sets do not count */
};

bool cib_rule_holds(const xmlNode *rule, const struct cib_subject *about);
/* Returns whether the element has no rule, or one that holds. */
bool cib_rule_allows(const xmlNode *element, const struct cib_subject *about);
/* Returns whether the rule, or one within it, has a <date_expression>. */
bool cib_rule_has_date(const xmlNode *rule);

/* Returns when a <date_expression> may next begin or cease to hold, in seconds since 1970, or
 * INT64_MAX for never. */
int64_t cib_date_changes(const xmlNode *expression, int64_t now);

#endif
