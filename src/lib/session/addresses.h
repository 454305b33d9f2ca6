/* SPDX-License-Identifier: MIT */
#ifndef LIB_SESSION_ADDRESSES_H
#define LIB_SESSION_ADDRESSES_H

#include <stddef.h>
#include <stdint.h>

#define HOST_NAME_SIZE 256

/* A place where a session may find a service. */
struct service_address {
    char path[HOST_NAME_SIZE + 16]; /* path of a socket, "HOST:PORT" or "[IPV6]:PORT" */
    char host[HOST_NAME_SIZE]; /* name in the Kerberos principal of the service; "" for a socket */
};

/* All zeroes is an empty list. */
struct address_list {
    struct service_address *items;
    size_t count;
};

void address_list_fini(struct address_list *l);
bool address_list_has(const struct address_list *l, const char *path);
/* Appends an address, unless the list has its path or is full (MAX_ADDRESSES). Returns 0 or
 * -ENOMEM. */
int address_list_add(struct address_list *l, const char *path, const char *host);
int address_list_add_all(struct address_list *l, const struct address_list *from);
/* Appends the sockets in a value of CLUSPORT_SOCKET. Returns 0 or -ENOMEM. */
int address_list_add_sockets(struct address_list *l, const char *paths);

struct host_and_port {
    char host[HOST_NAME_SIZE]; /* a host name in lower case, or a numeric address */
    uint16_t port;
};

/* Parses "HOST", "HOST:PORT", "IPV6" or "[IPV6]:PORT". Returns false for all other texts. */
bool host_and_port_parse(const char *text, uint16_t default_port, struct host_and_port *ret);
/* Appends a host and its port, as address_list_add() does. */
int address_list_add_host(struct address_list *l, const struct host_and_port *h, const char *host);

/* Returns the path of the file that lists the nodes of clusters. */
const char *clusters_file_path(void);
/* Appends the nodes that the file of clusters_file_path() lists for a cluster. Their default port
 * is the cluster's. Returns a Win32 code, and sets the thread's reason if the file is unreadable or
 * wrong. A missing file lists nothing. */
uint32_t clusters_file_read(const struct host_and_port *cluster, struct address_list *nodes);

#endif
