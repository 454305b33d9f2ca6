/* SPDX-License-Identifier: MIT */
#ifndef MODEL_READER_H
#define MODEL_READER_H

#include <string.h>

#include "model/model.h"

/* A reader is free, has a holder, or is reserved: its port has lost it without proof that its work
 * has ended. Only that port can claim a reserved reader. */

constexpr size_t READER_PORT_SIZE = 40; /* room for the id of a port, with its NUL */

static inline bool reader_is_reserved(const struct cluster_reader *r)
{
    return !*r->holder && r->port && r->wait_ms > 0;
}

/* Returns whether this port, which may be NULL, has had the reader's last turn. */
static inline bool reader_has_port(const struct cluster_reader *r, const char *port)
{
    return r->port && port && strcmp(r->port, port) == 0;
}

/* Returns whether another program or port has the reader, or its reservation. */
static inline bool reader_is_taken(const struct cluster_reader *r, const char *holder,
                                   const char *port)
{
    return !reader_has_port(r, port) &&
           (*r->holder ? strcmp(r->holder, holder) != 0 : reader_is_reserved(r));
}

/* Returns whether a holder begins with whole parts of a name: "node/run" begins with "node", but
 * "node2/run" does not. */
static inline bool reader_holder_begins_with(const char *holder, const char *beginning)
{
    const size_t size = strlen(beginning);
    return strncmp(holder, beginning, size) == 0 &&
           (size == 0 || holder[size] == '/' || holder[size] == '\0');
}

/* Returns the length of the node's name, with which a holder and a process begin. */
static inline int reader_node_length(const char *holder_or_process)
{
    return (int)strcspn(holder_or_process, "/");
}

/* Returns whether the program of the reader's last turn was a process of this node. */
static inline bool reader_is_local_to(const struct cluster_reader *r, const char *node)
{
    return r->local && reader_holder_begins_with(r->local, node);
}

#endif
