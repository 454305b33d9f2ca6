/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <libxml/parser.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/obstacle.h"

/* print_reasons FILE...: prints for compare-reasons the resources of each CIB that should run, whether they do, and
 * what would keep them from starting. */

static void print_reason(const char *state, const char *name, const char *node, char *reason)
{
    printf("%s\t%s%s%s\t%s\n", state, name, *node ? "@" : "", node, reason ? reason : "");
    free(reason);
}

/* The state does not list the stopped instances of an anonymous clone. */
static void print_instances(const struct cluster_state *s, const xmlNode *cib,
                            const struct cib_group *g, const char *id)
{
    for (size_t n = 0; n < s->node_count; n++) {
        bool is_listed = s->nodes[n].internal;
        for (size_t i = 0; i < s->resource_count; i++) {
            const struct cib_resource *r = &s->resources[i];
            const char *at = strrchr(r->name, '@');
            is_listed |= r->in == g &&
                         (!at || (strcmp(r->id, id) == 0 && strcmp(at + 1, s->nodes[n].name) == 0));
        }
        char *reason = is_listed ? NULL : obstacle_explain_instance(s, cib, g, id, &s->nodes[n]);
        if (reason || (!is_listed && g->wanted))
            print_reason("stopped", id, s->nodes[n].name, reason);
    }
}

static void print_resources(const struct cluster_state *s, const xmlNode *cib)
{
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *r = &s->resources[i];
        if (r->xml && r->wanted && r->managed)
            print_reason(r->role == CIB_STOPPED ? "stopped" : "active", r->name, "",
                         obstacle_explain(s, cib, r));
    }
    for (size_t i = 0; i < s->group_count; i++) {
        const xmlNode *clone = s->groups[i].xml, *group = cib_first(clone, "group");
        if (!cib_is(clone, "clone") && !cib_is(clone, "master"))
            continue;
        CIB_FOREACH (primitive, group ? group : clone, "primitive") {
            print_instances(s, cib, &s->groups[i], cib_attribute(primitive, "id"));
        }
    }
}

int main(int argc, char *argv[])
{
    for (int i = 1; i < argc; i++) {
        struct cluster_state *s = NULL;
        xmlDoc *d = xmlReadFile(argv[i], NULL, XML_PARSE_NONET);
        if (!d || cib_state_create(xmlDocGetRootElement(d), time(NULL), &s) < 0) {
            fprintf(stderr, "%s is not a CIB\n", argv[i]);
            return 1;
        }
        printf("file\t%s\n", argv[i]);
        print_resources(s, xmlDocGetRootElement(d));
        cib_state_destroy(s);
        xmlFreeDoc(d);
    }
    return 0;
}
