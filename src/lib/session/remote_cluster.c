/* SPDX-License-Identifier: MIT */
#include "lib/session/remote_cluster.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"
#include "rpc/slow_job.h"
#include "windows/last_error.h"

/* All lookups together may take this long. The resolver asks its second server after 5 seconds. */
#define RESOLVE_TIMEOUT_S 7
#define RESOLVE_MIN_MS 200 /* each lookup gets this time anyway, for /etc/hosts */
#define RESOLVE_AGAIN_MS 10000

uint32_t random_below(uint32_t limit)
{
    uint32_t number;
    if (getrandom(&number, sizeof(number), GRND_NONBLOCK) != sizeof(number))
        number = ((uint32_t)clock_now_ms(CLOCK_MONOTONIC) + (uint32_t)getpid()) * 2654435761u >> 8;
    return number % limit;
}

uint32_t blame_missing_descriptors(uint32_t error)
{
    int first[2], second[2];
    if (error == 0)
        return 0;
    bool has_enough = pipe2(first, O_CLOEXEC) == 0;
    if (has_enough) {
        has_enough = pipe2(second, O_CLOEXEC) == 0;
        close(first[0]);
        close(first[1]);
    }
    if (has_enough) {
        close(second[0]);
        close(second[1]);
        return error;
    }
    reason_set("");
    return ERR_TOO_MANY_OPEN_FILES;
}

void remote_cluster_destroy(struct remote_cluster *c)
{
    if (!c)
        return;
    address_list_fini(&c->given_names);
    address_list_fini(&c->node_names);
    address_list_fini(&c->resolved);
    address_list_fini(&c->worked);
    free(c);
}

uint32_t remote_cluster_create(const char *name, struct remote_cluster **ret)
{
    struct host_and_port given;
    if (!host_and_port_parse(name, REMOTE_DEFAULT_PORT, &given)) {
        reason_printf("'%.100s' is neither this machine's cluster nor a host name", name);
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    struct remote_cluster *c = calloc(1, sizeof(*c));
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    c->name = given;
    char *last = c->name.host + strlen(c->name.host) - 1;
    if (*last == '.') /* only DNS needs the dot of an absolute name */
        *last = '\0';
    uint32_t error = clusters_file_read(&c->name, &c->given_names);
    if (error == 0 && c->given_names.count == 0 &&
        address_list_add_host(&c->given_names, &given, c->name.host) < 0)
        error = ERR_NOT_ENOUGH_MEMORY;
    if (error != 0) {
        remote_cluster_destroy(c);
        return error;
    }
    *ret = c;
    return 0;
}

/* ---- from names to addresses ---- */

struct lookup_job {
    struct slow_job job;
    struct host_and_port name;
    struct addrinfo *found;
    int result; /* result of getaddrinfo() */
};

static void lookup_job_run(struct slow_job *job)
{
    struct lookup_job *l = container_of(job, struct lookup_job, job);
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    l->result = getaddrinfo(l->name.host, NULL, &hints, &l->found);
}

static void lookup_job_destroy(struct slow_job *job)
{
    struct lookup_job *l = container_of(job, struct lookup_job, job);
    if (l->result == 0)
        freeaddrinfo(l->found);
    free(l);
}

/* Appends the addresses of a name. Returns 0 or an error of getaddrinfo(). */
static int look_up_host(const struct service_address *name, int64_t deadline_ms, int cancel_fd,
                        struct address_list *addresses)
{
    struct lookup_job *l = malloc(sizeof(*l));
    if (!l)
        return EAI_MEMORY;
    *l = (struct lookup_job){.job = {.run = lookup_job_run, .destroy = lookup_job_destroy},
                             .result = EAI_FAIL};
    host_and_port_parse(name->path, 0, &l->name);
    const int64_t left_ms = deadline_ms - clock_now_ms(CLOCK_MONOTONIC);
    const int r = slow_job_run(&l->job, (unsigned)MAX(left_ms, RESOLVE_MIN_MS), cancel_fd);
    if (r < 0)
        return r == -ENOMEM ? EAI_MEMORY : EAI_AGAIN;
    int result = l->result;
    for (const struct addrinfo *a = result == 0 ? l->found : NULL; a; a = a->ai_next) {
        struct host_and_port h = {.port = l->name.port};
        if (getnameinfo(a->ai_addr, a->ai_addrlen, h.host, sizeof(h.host), NULL, 0,
                        NI_NUMERICHOST) == 0 &&
            address_list_add_host(addresses, &h, name->host) < 0)
            result = EAI_MEMORY;
    }
    lookup_job_destroy(&l->job);
    return result;
}

static uint32_t explain_failed_lookup(const struct remote_cluster *c, int result)
{
    struct host_and_port first;
    host_and_port_parse(c->given_names.items[0].path, 0, &first);
    if (result == EAI_MEMORY)
        return ERR_NOT_ENOUGH_MEMORY;
    if (result == EAI_AGAIN)
        reason_printf("DNS does not answer for the name '%s'; check /etc/resolv.conf, or list the "
                      "addresses of the cluster's nodes in %s",
                      first.host, clusters_file_path());
    else if (strncmp(first.host, c->name.host, strlen(c->name.host)) == 0 &&
             strlen(first.host) <= strlen(c->name.host) + 1)
        reason_printf("the name '%s' is unknown; add it to DNS, or list the cluster's nodes in %s",
                      first.host, clusters_file_path());
    else
        reason_printf("the name '%s' is unknown, which %s lists for '%s'; correct it there",
                      first.host, clusters_file_path(), c->name.host);
    return ERR_RPC_S_SERVER_UNAVAILABLE;
}

static bool is_numeric_address(const struct service_address *a)
{
    struct host_and_port h;
    struct in_addr ipv4;
    return host_and_port_parse(a->path, 0, &h) &&
           (strchr(h.host, ':') || inet_pton(AF_INET, h.host, &ipv4) == 1);
}

uint32_t remote_cluster_find_first_addresses(struct remote_cluster *c,
                                             struct address_list *addresses)
{
    const struct address_list *names = &c->given_names;
    const int64_t deadline_ms = clock_now_ms(CLOCK_MONOTONIC) + (int64_t)RESOLVE_TIMEOUT_S * 1000;
    int first_result = 0;
    size_t looked_up = 0;
    for (size_t i = 0; i < names->count; i++)
        if (is_numeric_address(&names->items[i]) &&
            address_list_add(&c->resolved, names->items[i].path, names->items[i].host) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    for (; looked_up < names->count && c->resolved.count == 0; looked_up++) {
        const int result = look_up_host(&names->items[looked_up], deadline_ms, -1, &c->resolved);
        if (looked_up == 0)
            first_result = result;
    }
    if (c->resolved.count == 0)
        return explain_failed_lookup(c, first_result);
    c->given_count = c->resolved.count;
    if (looked_up == names->count)
        c->resolved_at_ms = clock_now_ms(CLOCK_MONOTONIC);
    return address_list_add_all(addresses, &c->resolved) < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
}

void remote_cluster_resolve(struct remote_cluster *c, int cancel_fd, struct address_list *addresses)
{
    struct address_list found = {0};
    const int64_t deadline_ms = clock_now_ms(CLOCK_MONOTONIC) + (int64_t)RESOLVE_TIMEOUT_S * 1000;
    if (c->resolved_at_ms != 0 &&
        clock_now_ms(CLOCK_MONOTONIC) - c->resolved_at_ms < RESOLVE_AGAIN_MS)
        return;
    for (size_t i = 0; i < c->given_names.count; i++)
        look_up_host(&c->given_names.items[i], deadline_ms, cancel_fd, &found);
    const size_t given_count = found.count;
    for (size_t i = 0; i < c->node_names.count; i++)
        look_up_host(&c->node_names.items[i], deadline_ms, cancel_fd, &found);
    c->resolved_at_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (found.count == 0)
        return;
    address_list_fini(&c->resolved);
    c->resolved = found;
    c->given_count = given_count;
    address_list_add_all(addresses,
                         &c->resolved); /* after a failure the next lookup adds the rest */
}

/* ---- the nodes that a node tells ---- */

struct learned_nodes {
    const struct remote_cluster *cluster;
    uint16_t port;      /* all nodes are assumed to have the port of the connected one */
    bool proves_itself; /* the program has opened a node, so each node proves its own name */
    struct address_list names, of_connected, of_others;
};

static void learned_nodes_fini(struct learned_nodes *l)
{
    address_list_fini(&l->names);
    address_list_fini(&l->of_connected);
    address_list_fini(&l->of_others);
}

static bool has_same_first_label(const char *a, const char *b)
{
    const size_t length = strcspn(a, ".");
    return length == strcspn(b, ".") && strncmp(a, b, length) == 0;
}

/* Makes a node's name as long as the name that the program has opened: both are short, or both have
 * a domain. */
static bool spell_node_name(const struct learned_nodes *l, const char *node,
                            struct host_and_port *ret)
{
    char text[2 * HOST_NAME_SIZE];
    const char *domain = strchr(l->cluster->name.host, '.');
    if (domain)
        snprintf(text, sizeof(text), "%.255s%s", node, strchr(node, '.') ? "" : domain);
    else
        snprintf(text, sizeof(text), "%.*s", (int)strcspn(node, "."), node);
    return !strchr(text, ':') && host_and_port_parse(text, l->port, ret);
}

/* Reads a line "NAME ADDRESS...". Returns 0 or -ENOMEM. */
static int learn_node(struct learned_nodes *l, char *line, bool is_connected)
{
    struct host_and_port node, address;
    char *rest = NULL;
    const char *word = strtok_r(line, " ", &rest);
    if (!word || !spell_node_name(l, word, &node))
        return 0;
    l->proves_itself |= has_same_first_label(node.host, l->cluster->name.host);
    int r = address_list_add_host(&l->names, &node, node.host);
    while (r == 0 && (word = strtok_r(NULL, " ", &rest)))
        if (host_and_port_parse(word, l->port, &address))
            r = address_list_add_host(is_connected ? &l->of_connected : &l->of_others, &address,
                                      node.host);
    return r;
}

static void set_host_to_prove(struct address_list *l, const char host[HOST_NAME_SIZE])
{
    for (size_t i = 0; i < l->count; i++)
        memcpy(l->items[i].host, host, HOST_NAME_SIZE);
}

static bool read_learned_nodes(struct learned_nodes *l, struct rpc_client *client)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ListNodeAddresses a = {0};
    char *rest = NULL;
    if (rpc_client_call(client, &rpc_private, &private_op_ListNodeAddresses, &a, &arena) != 0 ||
        a.result != 0 || !a.nodes)
        return false;
    for (char *line = strtok_r(a.nodes, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        if (learn_node(l, line, line == a.nodes) < 0)
            return false;
    if (!l->proves_itself) {
        set_host_to_prove(&l->names, l->cluster->name.host);
        set_host_to_prove(&l->of_connected, l->cluster->name.host);
        set_host_to_prove(&l->of_others, l->cluster->name.host);
    }
    return true;
}

static void shuffle_addresses(struct address_list *l)
{
    for (size_t i = l->count; i > 1; i--) {
        struct service_address *other = &l->items[random_below((uint32_t)i)];
        const struct service_address last = l->items[i - 1];
        l->items[i - 1] = *other;
        *other = last;
    }
}

/* Appends those of the first `count` addresses of `from` that the connected node does not have.
 * Returns 0 or -ENOMEM. */
static int add_addresses_of_others(struct address_list *to, const struct address_list *from,
                                   size_t count, const struct learned_nodes *l)
{
    int r = 0;
    for (size_t i = 0; i < count && r == 0; i++)
        if (!address_list_has(&l->of_connected, from->items[i].path))
            r = address_list_add(to, from->items[i].path, from->items[i].host);
    return r;
}

/* Puts the addresses in order for the next connection. Addresses that have worked or that the user
 * gave come first, because a node also names those of networks that this machine cannot reach.
 * Within both parts the connected node comes last, because the list is needed when that node is
 * lost. The others are in random order, so that its programs do not all turn to the same one.
 * Returns 0 or -ENOMEM. */
static int order_next_addresses(struct learned_nodes *l, const struct service_address *current,
                                struct address_list *next)
{
    const struct remote_cluster *c = l->cluster;
    if (address_list_add(&l->of_connected, current->path, current->host) < 0 ||
        add_addresses_of_others(next, &c->worked, c->worked.count, l) < 0 ||
        add_addresses_of_others(next, &c->resolved, c->given_count, l) < 0 ||
        add_addresses_of_others(&l->of_others, &c->resolved, c->resolved.count, l) < 0)
        return -ENOMEM;
    shuffle_addresses(next);
    shuffle_addresses(&l->of_others);
    if (address_list_add_all(next, &c->worked) < 0 || address_list_add_all(next, &l->of_others) < 0)
        return -ENOMEM;
    return address_list_add_all(next, &l->of_connected);
}

void remote_cluster_learn_nodes(struct remote_cluster *c, struct rpc_client *client,
                                size_t connected, struct address_list *addresses)
{
    const struct service_address *current = &addresses->items[connected];
    _cleanup_(learned_nodes_fini) struct learned_nodes l = {.cluster = c};
    _cleanup_(address_list_fini) struct address_list next = {0};
    l.port = (uint16_t)strtoul(strrchr(current->path, ':') + 1, NULL, 10);
    if (address_list_add(&c->worked, current->path, current->host) < 0 ||
        !read_learned_nodes(&l, client) || order_next_addresses(&l, current, &next) < 0)
        return;
    address_list_fini(addresses);
    address_list_fini(&c->node_names);
    *addresses = next;
    c->node_names = l.names;
    next = l.names = (struct address_list){0};
    c->resolved_at_ms = 0;
}
