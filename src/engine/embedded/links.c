/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "base/guid.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/embedded/internal.h"
#include "engine/embedded/link_filter.h"

/* Each accepted link is one interface of this node and one network of the cluster. This file
 * remembers what it has reported, because a user may rename a network. */

#define GROUPS (RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR)
/* addresses of one link; the best is shown, and the next one when it goes */
#define MAX_ADDRESSES 16
#define DUMP_TRIES 5
#define MESSAGES_SIZE 32768 /* libmnl advises this size for dumps; no single event is larger */
#define NETWORK_NAME "Cluster Network %u"
#define UNREPORTED UINT32_MAX

struct address {
    char text[INET6_ADDRSTRLEN];
    char subnet[INET6_ADDRSTRLEN + 4]; /* "192.0.2.0/24" */
};

struct link {
    struct link *next;
    int index;    /* the kernel's index; 0 if only the model knows the link so far */
    bool is_seen; /* the current dump has listed the link */
    bool is_up;
    char device[IFNAMSIZ];
    char network_id[GUID_TEXT_SIZE], interface_id[GUID_TEXT_SIZE];
    char *network_name; /* the initial name; the network may have been renamed since */
    struct address addresses[MAX_ADDRESSES];
    size_t address_count;
    uint32_t network_state, interface_state; /* states as last reported */
    struct address address;
};

struct links {
    struct embedded *engine;
    struct mnl_socket *socket;
    sd_event_source *source;
    struct link *first;
    struct link_filter filter;
    bool is_syncing;
    bool must_sync; /* a bridge may have become a network, or ceased to be one */
};

static void link_free(struct link *k)
{
    if (!k)
        return;
    free(k->network_name);
    free(k);
}

static void link_freep(struct link **k)
{
    link_free(*k);
}

static struct link *find_link_by_index(const struct links *l, int index)
{
    for (struct link *k = l->first; k; k = k->next)
        if (k->index == index)
            return k;
    return NULL;
}

static struct link *find_unclaimed_link(const struct links *l, const char *device)
{
    for (struct link *k = l->first; k; k = k->next)
        if (k->index == 0 && strcmp(k->device, device) == 0)
            return k;
    return NULL;
}

static void append_link(struct links *l, struct link *k)
{
    struct link **at = &l->first;

    while (*at)
        at = &(*at)->next;
    *at = k;
}

static bool is_network_name_taken(const struct links *l, const char *name)
{
    for (const struct link *k = l->first; k; k = k->next)
        if (text_equal(k->network_name, name))
            return true;
    return model_network(l->engine->options->model, name) != NULL;
}

static char *unused_network_name(const struct links *l)
{
    for (unsigned i = 1;; i++) {
        char *name = text_format(NETWORK_NAME, i);

        if (!name || !is_network_name_taken(l, name))
            return name;
        free(name);
    }
}

/* Creates a link. If network_name is NULL, its network gets an unused name. */
static struct link *create_network_link(struct links *l, const char *device,
                                        const char *network_name)
{
    _cleanup_(link_freep) struct link *k = calloc(1, sizeof(*k));

    if (!k)
        return NULL;
    snprintf(k->device, sizeof(k->device), "%s", device);
    k->network_state = k->interface_state = UNREPORTED;
    k->network_name = network_name ? strdup(network_name) : unused_network_name(l);
    if (!k->network_name || guid_make(k->network_id) < 0 || guid_make(k->interface_id) < 0)
        return NULL;
    append_link(l, k);
    return TAKE_PTR(k);
}

/* Ranks IPv4 addresses first and link-local IPv6 addresses last. */
static unsigned address_rank(const char *address)
{
    return !strchr(address, ':') ? 0 : strncmp(address, "fe80:", 5) == 0 ? 2 : 1;
}

static struct address first_address(const struct link *k)
{
    struct address best = {0};

    for (size_t i = 0; i < k->address_count; i++)
        if (!best.text[0] || address_rank(k->addresses[i].text) < address_rank(best.text))
            best = k->addresses[i];
    return best;
}

static void report_link_network(struct links *l, struct link *k, uint32_t state, const char *subnet)
{
    struct model_command in = {
        .kind = COMMAND_NETWORK_SEEN, .number = state, .data = subnet, .size = strlen(subnet)};

    /* Only a new network gets the name, so that a user's renaming stays. */
    if (!model_network(l->engine->options->model, k->network_id))
        in.name = k->network_name;
    if (k->network_state == UNREPORTED)
        in.new_id = k->network_id;
    else
        in.object_id = k->network_id;
    embedded_report(l->engine, &in);
    k->network_state = state;
    snprintf(k->address.subnet, sizeof(k->address.subnet), "%s", subnet);
}

static void report_link_interface(struct links *l, struct link *k, uint32_t state,
                                  const char *address)
{
    _cleanup_free_ char *name = text_format("%s - %s", l->engine->options->node_name, k->device);
    struct model_command in = {.kind = COMMAND_NETINTERFACE_SEEN,
                               .name = name,
                               .parent_id = k->network_id,
                               .type_name = k->device,
                               .number = state,
                               .data = address,
                               .size = strlen(address)};

    if (!name)
        return;
    if (k->interface_state == UNREPORTED)
        in.new_id = k->interface_id;
    else
        in.object_id = k->interface_id;
    embedded_report(l->engine, &in);
    k->interface_state = state;
    snprintf(k->address.text, sizeof(k->address.text), "%s", address);
}

static void report_link(struct links *l, struct link *k)
{
    uint32_t network_state = k->is_up ? NETWORK_UP : NETWORK_DOWN;
    uint32_t interface_state = k->is_up ? NETINTERFACE_UP : NETINTERFACE_FAILED;
    const struct address first = first_address(k);

    if (network_state != k->network_state || strcmp(first.subnet, k->address.subnet) != 0)
        report_link_network(l, k, network_state, first.subnet);
    if (interface_state != k->interface_state || strcmp(first.text, k->address.text) != 0)
        report_link_interface(l, k, interface_state, first.text);
}

static void report_link_gone(struct links *l, const struct link *k)
{
    if (k->interface_state != UNREPORTED)
        embedded_report(l->engine, &(struct model_command){.kind = COMMAND_NETINTERFACE_GONE,
                                                           .object_id = k->interface_id});
    if (k->network_state != UNREPORTED)
        embedded_report(l->engine, &(struct model_command){.kind = COMMAND_NETWORK_GONE,
                                                           .object_id = k->network_id});
}

static void remove_link(struct links *l, struct link *gone)
{
    struct link **at = &l->first;

    while (*at && *at != gone)
        at = &(*at)->next;
    if (!*at)
        return;
    *at = gone->next;
    report_link_gone(l, gone);
    link_free(gone);
}

static bool link_is_up(const struct ifinfomsg *info, const struct nlattr *operstate)
{
    uint8_t state = operstate ? mnl_attr_get_u8(operstate) : IF_OPER_UNKNOWN;

    if (!(info->ifi_flags & IFF_UP))
        return false;
    return state == IF_OPER_UP || (state == IF_OPER_UNKNOWN && (info->ifi_flags & IFF_RUNNING));
}

/* Returns the kind of a link, or "" for hardware. */
static const char *read_link_kind(const struct nlattr *info)
{
    const struct nlattr *a;

    mnl_attr_for_each_nested (a, info)
        if (mnl_attr_get_type(a) == IFLA_INFO_KIND &&
            mnl_attr_validate(a, MNL_TYPE_NUL_STRING) >= 0)
            return mnl_attr_get_str(a);
    return "";
}

static void on_link_changed(struct links *l, const struct nlmsghdr *h)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(h);
    struct kernel_link link = {.index = info->ifi_index, .kind = ""};
    struct link *k = find_link_by_index(l, info->ifi_index);
    const struct nlattr *a, *operstate = NULL;

    /* Bridges repeat the messages of their ports, without the ports' kinds. */
    if (info->ifi_family != AF_UNSPEC)
        return;
    mnl_attr_for_each (a, h, sizeof(*info)) {
        if (mnl_attr_get_type(a) == IFLA_IFNAME && mnl_attr_validate(a, MNL_TYPE_NUL_STRING) >= 0)
            link.name = mnl_attr_get_str(a);
        if (mnl_attr_get_type(a) == IFLA_OPERSTATE && mnl_attr_validate(a, MNL_TYPE_U8) >= 0)
            operstate = a;
        if (mnl_attr_get_type(a) == IFLA_MASTER && mnl_attr_validate(a, MNL_TYPE_U32) >= 0)
            link.bridge = (int)mnl_attr_get_u32(a);
        if (mnl_attr_get_type(a) == IFLA_LINKINFO)
            link.kind = read_link_kind(a);
    }
    l->must_sync |= link_filter_update(&l->filter, &link);
    const bool is_wanted = link.name && link_filter_accepts(&l->filter, &link);
    /* A link with another name is another link. */
    if (k && link.name && (!is_wanted || strcmp(link.name, k->device) != 0)) {
        remove_link(l, k);
        k = NULL;
    }
    if (!is_wanted)
        return;
    if (!k)
        k = find_unclaimed_link(l, link.name);
    if (!k)
        k = create_network_link(l, link.name, NULL);
    if (!k)
        return;
    k->index = info->ifi_index;
    k->is_seen = true;
    k->is_up = link_is_up(info, operstate);
    if (!l->is_syncing)
        report_link(l, k);
}

static void on_link_gone(struct links *l, const struct nlmsghdr *h)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(h);
    struct link *k = find_link_by_index(l, info->ifi_index);

    /* When a port leaves a bridge the kernel sends the same message, for the bridge's family. */
    if (info->ifi_family != AF_UNSPEC)
        return;
    l->must_sync |=
        link_filter_update(&l->filter, &(struct kernel_link){.index = info->ifi_index, .kind = ""});
    if (k)
        remove_link(l, k);
}

static bool read_link_address(const struct nlmsghdr *h, struct address *ret)
{
    char subnet[INET6_ADDRSTRLEN];
    uint8_t bytes[16];
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(h);
    size_t size = info->ifa_family == AF_INET ? 4 : 16;
    const struct nlattr *a, *address = NULL, *local = NULL;

    if (info->ifa_family != AF_INET && info->ifa_family != AF_INET6)
        return false;
    mnl_attr_for_each (a, h, sizeof(*info)) {
        if (mnl_attr_get_payload_len(a) != size)
            continue;
        if (mnl_attr_get_type(a) == IFA_LOCAL)
            local = a;
        if (mnl_attr_get_type(a) == IFA_ADDRESS)
            address = a;
    }
    if (local)
        address = local;
    if (!address)
        return false;
    memcpy(bytes, mnl_attr_get_payload(address), size);
    inet_ntop(info->ifa_family, bytes, ret->text, sizeof(ret->text));
    for (size_t bit = info->ifa_prefixlen; bit < 8 * size; bit++)
        bytes[bit / 8] &= (uint8_t)~(0x80u >> bit % 8);
    inet_ntop(info->ifa_family, bytes, subnet, sizeof(subnet));
    snprintf(ret->subnet, sizeof(ret->subnet), "%s/%u", subnet, info->ifa_prefixlen);
    return true;
}

static void on_address_changed(struct links *l, const struct nlmsghdr *h)
{
    const struct ifaddrmsg *info = mnl_nlmsg_get_payload(h);
    struct link *k = find_link_by_index(l, (int)info->ifa_index);
    struct address address;
    size_t i = 0;

    if (!k || !read_link_address(h, &address))
        return;
    while (i < k->address_count && strcmp(k->addresses[i].text, address.text) != 0)
        i++;
    if (h->nlmsg_type == RTM_DELADDR && i < k->address_count) {
        k->address_count--;
        memmove(&k->addresses[i], &k->addresses[i + 1], (k->address_count - i) * sizeof(address));
    } else if (h->nlmsg_type == RTM_NEWADDR && i == k->address_count && i < MAX_ADDRESSES) {
        k->addresses[k->address_count++] = address;
    }
    if (!l->is_syncing)
        report_link(l, k);
}

static int on_netlink_message(const struct nlmsghdr *h, void *data)
{
    size_t head = h->nlmsg_type == RTM_NEWADDR || h->nlmsg_type == RTM_DELADDR
                      ? sizeof(struct ifaddrmsg)
                      : sizeof(struct ifinfomsg);

    if (mnl_nlmsg_get_payload_len(h) < head)
        return MNL_CB_OK;
    switch (h->nlmsg_type) {
    case RTM_NEWLINK:
        on_link_changed(data, h);
        break;
    case RTM_DELLINK:
        on_link_gone(data, h);
        break;
    case RTM_NEWADDR:
    case RTM_DELADDR:
        on_address_changed(data, h);
        break;
    }
    return MNL_CB_OK;
}

static void mnl_socket_closep(struct mnl_socket **s)
{
    if (*s)
        mnl_socket_close(*s);
}

/* Reads all links or addresses. Uses a socket of its own, so that answers and events are not mixed.
 * The kernel has the answer ready, so this does not block. */
static int dump_from_kernel(struct links *l, uint16_t type)
{
    _cleanup_(mnl_socket_closep) struct mnl_socket *s =
        mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    _cleanup_free_ char *buffer = malloc(MESSAGES_SIZE);
    struct nlmsghdr *h;
    struct rtgenmsg *family;
    ssize_t n;
    int r = MNL_CB_OK;

    if (!s || !buffer)
        return s ? -ENOMEM : -errno;
    if (mnl_socket_bind(s, 0, MNL_SOCKET_AUTOPID) < 0)
        return -errno;
    h = mnl_nlmsg_put_header(buffer);
    h->nlmsg_type = type;
    h->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    h->nlmsg_seq = 1;
    family = mnl_nlmsg_put_extra_header(h, sizeof(*family));
    family->rtgen_family = AF_UNSPEC;
    if (mnl_socket_sendto(s, h, h->nlmsg_len) < 0)
        return -errno;
    while (r == MNL_CB_OK) {
        n = mnl_socket_recvfrom(s, buffer, MESSAGES_SIZE);
        r = n < 0
                ? MNL_CB_ERROR
                : mnl_cb_run(buffer, (size_t)n, 1, mnl_socket_get_portid(s), on_netlink_message, l);
    }
    return r == MNL_CB_ERROR ? -errno : 0;
}

static int dump_links_and_addresses(struct links *l)
{
    int r;

    for (struct link *k = l->first; k; k = k->next) {
        k->is_seen = false;
        k->address_count = 0;
    }
    l->must_sync = false;
    r = dump_from_kernel(l, RTM_GETLINK);
    /* A bridge can come before its ports. */
    if (r == 0 && l->must_sync)
        r = dump_from_kernel(l, RTM_GETLINK);
    l->must_sync = false;
    return r < 0 ? r : dump_from_kernel(l, RTM_GETADDR);
}

/* Reads the links from the kernel, and reports the differences. */
static int sync_links(struct links *l)
{
    struct link *next;
    int r = -EINTR;

    l->is_syncing = true;
    /* Links that change meanwhile interrupt a dump. */
    for (int i = 0; r == -EINTR && i < DUMP_TRIES; i++)
        r = dump_links_and_addresses(l);
    l->is_syncing = false;
    if (r < 0)
        return r;
    for (struct link *k = l->first; k; k = next) {
        next = k->next;
        if (k->is_seen)
            report_link(l, k);
        else
            remove_link(l, k);
    }
    return 0;
}

static int on_netlink_readable(sd_event_source *, int fd, uint32_t, void *userdata)
{
    struct links *l = userdata;
    alignas(struct nlmsghdr) char buffer[MESSAGES_SIZE];
    bool missed = false;
    ssize_t n;
    int r;

    while ((n = recv(fd, buffer, sizeof(buffer), 0)) > 0 || (n < 0 && errno == ENOBUFS)) {
        missed |= n < 0;
        /* After a gap in the events all links are read again. */
        if (!missed)
            mnl_cb_run(buffer, (size_t)n, 0, 0, on_netlink_message, l);
    }
    if (missed)
        log_info("links_missed");
    else if (!l->must_sync)
        return 0;
    r = sync_links(l);
    if (r < 0)
        log_error("links_unknown error=%s", log_quote(strerror(-r)));
    return 0;
}

static int restore_link(struct links *l, const struct netinterface *i)
{
    struct link *k = create_network_link(l, i->device ? i->device : "", i->network->o.name);
    const struct property *subnet = property_find(&i->network->o.common, "Subnet");

    if (!k)
        return -ENOMEM;
    snprintf(k->interface_id, sizeof(k->interface_id), "%s", i->o.id);
    snprintf(k->network_id, sizeof(k->network_id), "%s", i->network->o.id);
    snprintf(k->address.text, sizeof(k->address.text), "%s", i->address ? i->address : "");
    snprintf(k->address.subnet, sizeof(k->address.subnet), "%s",
             subnet ? (const char *)subnet->data : "");
    k->interface_state = i->o.state;
    k->network_state = i->network->o.state;
    return 0;
}

/* Restores the links from the model, so that each keeps its interface and network after a
 * restart. */
static int restore_all_links(struct links *l)
{
    const struct engine_options *o = l->engine->options;
    const struct map *all = model_objects(o->model, OBJECT_NETWORK_INTERFACE);

    for (struct map_entry *e = all ? map_first(all) : NULL; e; e = map_next(all, e)) {
        const struct netinterface *i = e->value;

        if (i->node && i->network && strcmp(i->node->o.id, o->node_id) == 0 &&
            restore_link(l, i) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int watch_kernel_links(struct links *l)
{
    int fd;

    l->socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (!l->socket || mnl_socket_bind(l->socket, GROUPS, MNL_SOCKET_AUTOPID) < 0)
        return -errno;
    fd = mnl_socket_get_fd(l->socket);
    return MIN(
        sd_event_add_io(l->engine->options->loop, &l->source, fd, EPOLLIN, on_netlink_readable, l),
        0);
}

static void links_stopp(struct links **l)
{
    links_stop(*l);
}

int links_start(struct embedded *m, struct links **ret)
{
    _cleanup_(links_stopp) struct links *l = calloc(1, sizeof(*l));
    int error;

    if (!l)
        return -ENOMEM;
    l->engine = m;
    l->filter.patterns = m->options->networks;
    error = restore_all_links(l);
    if (error == 0)
        error = watch_kernel_links(l);
    if (error == 0)
        error = sync_links(l);
    if (error < 0)
        return error;
    *ret = TAKE_PTR(l);
    return 0;
}

void links_stop(struct links *l)
{
    if (!l)
        return;
    sd_event_source_disable_unref(l->source);
    mnl_socket_closep(&l->socket);
    for (struct link *k = l->first, *next; k; k = next) {
        next = k->next;
        link_free(k);
    }
    link_filter_fini(&l->filter);
    free(l);
}
