/* SPDX-License-Identifier: MIT */
#include "engine/embedded/link_filter.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/macro.h"

/* Only their names identify the links of containers that are routed and have no bridge. */
#define DEFAULT_PATTERNS                                                                           \
    "* !lo !docker* !podman* !veth* !ve-* !vb-* !br-* !virbr* !vnet* !lxc* !lxd* !incus* !cni* "   \
    "!cali* "                                                                                      \
    "!cilium* !flannel* !weave* !azv* !kube-* !nodelocaldns !tun* !tap* !ifb*"

static bool matches_link_patterns(const char *patterns, const char *name)
{
    _cleanup_free_ char *copy = strdup(patterns);
    char *rest = NULL;
    bool wanted = copy && copy[0] == '!';

    for (char *p = copy ? strtok_r(copy, " ", &rest) : NULL; p; p = strtok_r(NULL, " ", &rest)) {
        bool out = p[0] == '!';

        if (fnmatch(p + out, name, 0) == 0)
            wanted = !out;
    }
    return wanted;
}

/* Returns whether the link is the machine's end of a connection to a guest. A container's own link
 * is a "veth" too, but no port of a bridge. */
static bool leads_to_guest(const struct kernel_link *link)
{
    return strcmp(link->kind, "tun") == 0 || strcmp(link->kind, "macvtap") == 0 ||
           strcmp(link->kind, "vxlan") == 0 || strcmp(link->kind, "geneve") == 0 ||
           (strcmp(link->kind, "veth") == 0 && link->bridge != 0);
}

static bool has_way_out(const struct link_filter *f, int bridge)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->ports[i].bridge == bridge)
            return true;
    return false;
}

bool link_filter_update(struct link_filter *f, const struct kernel_link *link)
{
    const int bridge = leads_to_guest(link) ? 0 : link->bridge;
    size_t i = 0;

    while (i < f->count && f->ports[i].index != link->index)
        i++;
    if (bridge == (i < f->count ? f->ports[i].bridge : 0))
        return false;
    if (bridge == 0) {
        f->ports[i] = f->ports[--f->count];
        return true;
    }
    if (!ARRAY_RESERVE(f->ports, f->room, i + 1))
        return false;
    f->ports[i] = (struct bridge_port){.index = link->index, .bridge = bridge};
    f->count = MAX(f->count, i + 1);
    return true;
}

bool link_filter_accepts(const struct link_filter *f, const struct kernel_link *link)
{
    if (f->patterns)
        return matches_link_patterns(f->patterns, link->name);
    return matches_link_patterns(DEFAULT_PATTERNS, link->name) && !leads_to_guest(link) &&
           (strcmp(link->kind, "bridge") != 0 || has_way_out(f, link->index));
}

void link_filter_fini(struct link_filter *f)
{
    free(f->ports);
    *f = (struct link_filter){0};
}
