/* SPDX-License-Identifier: MIT */
#include "service/identity.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"

static bool is_ip_address(const char *text)
{
    struct in_addr address;
    return strchr(text, ':') || inet_pton(AF_INET, text, &address) == 1;
}

const char *identity_choose_name(const struct options *o, const char *configured)
{
    if (*configured && !is_ip_address(configured))
        return configured;
    /* Pacemaker calls a node by its full host name if corosync.conf has only an address. */
    return o->machine_name == o->short_host_name ? o->host_name : o->machine_name;
}

const char *identity_name_for_clients(const struct options *o)
{
    return o->machine_name == o->short_host_name ? o->node_name : o->machine_name;
}

const struct node *identity_find_node(const struct options *o, const struct model *m,
                                      const char *name)
{
    const struct node *n = model_node(m, name);
    const bool is_this_node = text_equal(name, o->machine_name) || text_equal(name, o->host_name) ||
                              text_equal(name, o->short_host_name);
    return !n && is_this_node && o->use_pacemaker ? model_node(m, o->node_name) : n;
}
