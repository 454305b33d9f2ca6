/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_EMBEDDED_LINK_FILTER_H
#define ENGINE_EMBEDDED_LINK_FILTER_H

#include <stddef.h>

/* Decides which links of the kernel are networks of the cluster. If the administrator has given
 * patterns, only they decide. Otherwise the links of virtual machines and containers are left out,
 * by their names, their kinds, and the bridges that only they use. */

struct kernel_link {
    int index;
    int bridge;       /* index of the link whose port this one is, or 0 */
    const char *name; /* NULL if unknown */
    const char *kind; /* "bridge" or "veth", for example; "" for hardware */
};

struct link_filter {
    const char *patterns; /* borrowed; NULL for the default */
    struct bridge_port {
        int index, bridge;
    } *ports; /* ports of bridges that lead out of this machine */
    size_t count, room;
};

/* Notes the bridge of which a link is a port. Returns whether that may change which other links are
 * networks. */
bool link_filter_update(struct link_filter *f, const struct kernel_link *link);

bool link_filter_accepts(const struct link_filter *f, const struct kernel_link *link);

void link_filter_fini(struct link_filter *f);

#endif
