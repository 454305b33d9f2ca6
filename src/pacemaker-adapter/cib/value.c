/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <strings.h>

#include "pacemaker-adapter/cib/internal.h"
#include "pacemaker-adapter/cib/option.h"

/* Reads the values that Pacemaker uses on one node: its attributes, and the parameters that rules
 * choose by them (rule 29). */

const char *cib_node_attribute(const struct cib_node *n, const char *name)
{
    static const char *const kinds[] = {[CIB_NODE_MEMBER] = "cluster",
                                        [CIB_NODE_REMOTE] = "remote",
                                        [CIB_NODE_GUEST] = "container"};
    if (!n || !name)
        return NULL;
    const struct cib *c = n->in->reader;
    if (strcmp(name, "#uname") == 0)
        return n->name;
    if (strcmp(name, "#id") == 0)
        return n->id;
    if (strcmp(name, "#kind") == 0)
        return kinds[n->kind];
    if (strcmp(name, "#is_dc") == 0)
        return cib_has(c->configuration->parent, "dc-uuid", n->id) ? "true" : "false";
    if (strcmp(name, "#cluster-name") == 0)
        return cib_property(c, "cluster-name", NULL);
    if (strcmp(name, "#site-name") != 0)
        return cib_set_attribute(c, n->xml, n->state, name);
    const char *site = cib_set_attribute(c, n->xml, n->state, "site-name");
    return site ? site : cib_property(c, "cluster-name", NULL);
}

/* Compares versions such as "1.10" part by part. A missing part is 0. */
static int compare_version_parts(const char *a, const char *b)
{
    for (; *a || *b; a += *a == '.', b += *b == '.') {
        const long long x = strtoll(a, NULL, 10), y = strtoll(b, NULL, 10);
        if (x != y)
            return x < y ? -1 : 1;
        a += strcspn(a, ".");
        b += strcspn(b, ".");
    }
    return 0;
}

/* Values that are not numbers are compared as strings, whatever the type. */
static int compare_attribute(const char *a, const char *b, const char *type)
{
    char *rest_a, *rest_b;
    if (strcmp(type, "version") == 0)
        return compare_version_parts(a, b);
    const bool is_integer = strcmp(type, "integer") == 0;
    const double x = is_integer ? (double)strtoll(a, &rest_a, 10) : strtod(a, &rest_a);
    const double y = is_integer ? (double)strtoll(b, &rest_b, 10) : strtod(b, &rest_b);
    if (strcmp(type, "string") == 0 || rest_a == a || rest_b == b)
        return strcasecmp(a, b);
    return x < y ? -1 : x > y;
}

bool cib_expression_holds(const xmlNode *expression, const char *value, const char *wanted)
{
    const char *how = cib_attribute(expression, "operation");
    const char *type = cib_attribute(expression, "type");
    if (text_is(how, "defined") || text_is(how, "not_defined"))
        return (value != NULL) == text_is(how, "defined");
    if (!value || !wanted)
        return text_is(how, value == wanted ? "eq" : "ne");
    if (!type)
        type = text_is(how, "eq") || text_is(how, "ne") ? "string" : "number";
    const int order = compare_attribute(value, wanted, type);
    if (order == 0)
        return text_is(how, "eq") || text_is(how, "lte") || text_is(how, "gte");
    return text_is(how, "ne") || text_is(how, order < 0 ? "lt" : "gt") ||
           text_is(how, order < 0 ? "lte" : "gte");
}

bool cib_holds_on_node(const xmlNode *expression, const void *node)
{
    const char *name = cib_attribute(expression, "attribute");
    return cib_expression_holds(expression, cib_node_attribute(node, name),
                                cib_attribute(expression, "value"));
}

const char *cib_parameter(const struct cib_resource *r, const struct cib_node *n, const char *name)
{
    const struct cib_subject about = {
        .now = r->state->now, .node_holds = cib_holds_on_node, .node = n};
    const struct cib_table *ids = &r->state->reader->ids;
    const char *value =
        cib_option_with_template(r->xml, r->template_, "instance_attributes", name, ids, &about);
    for (const xmlNode *up = cib_parent_resource(r->xml); up && !value;
         up = cib_parent_resource(up))
        value = cib_option(up, "instance_attributes", name, ids, &about);
    return value;
}
