/* SPDX-License-Identifier: MIT */
#include "state_text.h"

static const char *const conditions[] = {"Offline", "Online", "PartialOnline", "Failed", "Pending"};
static const char *const roles[] = {"Stopped", "Started", "Unpromoted", "Promoted"};

static void print_node(FILE *to, const struct cib_node *n)
{
    fprintf(to, "node\t%s\t%s%s%s%s%s%s\n", n->name, n->online ? " online" : "",
            n->pending ? " pending" : "", n->stopping ? " stopping" : "",
            n->standby ? " standby" : "", n->maintenance ? " maintenance" : "",
            n->unclean ? " unclean" : "");
}

static void print_resource(FILE *to, const struct cib_resource *r)
{
    fprintf(to, "resource\t%s\t%s\t%s\t%s\t%s\t", r->id, r->name, r->group, r->type,
            roles[r->role]);
    for (size_t i = 0; i < r->node_count; i++)
        fprintf(to, "%s%s", i ? "," : "", r->nodes[i]->name);
    fprintf(to, "\t%s%s%s%s\t%s\t%s\n", r->managed ? "" : " unmanaged",
            r->blocked ? " blocked" : "", r->orphan ? " orphan" : "", r->failed ? " failed" : "",
            r->pending_operation ? r->pending_operation : "",
            r->part ? "-" : conditions[r->condition]);
    if (r->failed_operation)
        fprintf(to, "failure\t%s\t%s\t%d\t%d\t%s\n", r->failed_operation, r->failed_reason,
                r->failed_result, r->failed_status, r->failed_node->name);
    for (size_t i = 0; i < r->provider_count; i++)
        fprintf(to, "provider\t%s\n", r->providers[i]->name);
}

void print_state(FILE *to, const struct cluster_state *s)
{
    for (size_t i = 0; i < s->node_count; i++)
        print_node(to, &s->nodes[i]);
    for (size_t i = 0; i < s->resource_count; i++)
        print_resource(to, &s->resources[i]);
    for (size_t i = 0; i < s->group_count; i++)
        fprintf(to, "group\t%s\t%s\t%s\t%s\n", s->groups[i].id, conditions[s->groups[i].condition],
                s->groups[i].owner ? s->groups[i].owner->name : "",
                s->groups[i].wanted ? "wanted" : "");
}
