/* SPDX-License-Identifier: MIT */
#ifndef PORT_PORT_TABLE_H
#define PORT_PORT_TABLE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/buffer.h"
#include "port/port.h"

/* The counters of a process's ports. The service makes a memfd for them, the process writes it with
 * plain atomic stores, and the service reads it with pread() when a client lists the ports. So
 * counting costs no call, a process can only lie about its own ports, and no process can harm the
 * service through a mapping. */

#define PORT_TABLE_MAX 16383 /* further ports are not listed */

struct port_table;      /* the table of this process; thread-safe */
struct port_table_slot; /* belongs to one port; all functions accept NULL */

/* Creates a table in the memory of this process. Returns 0 or -errno. */
int port_table_create(struct port_table **ret);
void port_table_destroy(struct port_table *t); /* accepts NULL */
/* Moves the counters to memory that the service can read. The descriptor still belongs to the
 * caller. Numbers that other threads count meanwhile may be missing until the next
 * port_table_update(). Returns 0 or -errno. */
int port_table_move(struct port_table *t, int fd);

/* Returns the slot of a new port, or NULL if the table is full. */
struct port_table_slot *port_table_add(struct port_table *t, uint64_t id, enum port_version version,
                                       int64_t created_ns);
void port_table_remove(struct port_table *t, struct port_table_slot *s);
/* Writes the current counters and registrations. The caller has locked the port. */
void port_table_update(struct port_table_slot *s, const struct port *p, uint32_t waiting);

/* An entry of the list of ports. */
struct port_info {
    uint64_t id;
    enum port_version version;
    uint32_t waiting; /* number of threads that wait on the port */
    uint32_t registrations;
    int64_t created_ns; /* wall clock time */
    uint64_t revision;  /* revision of the next change to deliver */
    uint64_t delivered, lost;
    uint64_t kinds[PORT_KIND_WORDS]; /* kinds of all registrations */
};

/* Creates the memory for the table of another process. Returns a descriptor or -errno. */
int port_table_memory(void);
/* Reads the table of another process, which may have any content, and calls each() for each port
 * until a result is not 0. Each read reduces *budget. Returns that result, 0, -EBADMSG, -errno, or
 * -ENOSPC if the budget is too small. */
int port_table_read(int fd, size_t *budget,
                    int (*each)(void *context, const struct port_info *info), void *context);

/* A line of the service's list of all ports, and its form on the private interface. Its text is
 * borrowed from the bytes. */
struct port_listing {
    uint32_t pid, uid;
    const char *program;
    struct port_info port;
};

int port_listing_append(const struct port_listing *l, struct buffer *out); /* 0, -ENOMEM */
/* Reads the next line. Returns 1, 0 at the end, or -EBADMSG. */
int port_listing_next(struct reader *r, struct port_listing *ret);

#endif
