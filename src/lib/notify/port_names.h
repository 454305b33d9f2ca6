/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_PORT_NAMES_H
#define LIB_NOTIFY_PORT_NAMES_H

#include "event/names.h"
#include "lib/notify/port.h"

/* The names of other objects, for a port with a format. The port's lock protects the fields that
 * change. */
struct port_names {
    struct port_source source; /* passes the reader's changes on to the port */
    struct port_source *reader;
    struct api_object *cluster; /* a reference */
    uint64_t naming_kinds[PORT_KIND_WORDS];
    uint32_t types_in_values; /* the format names the ids in values if they have these types */
    uint32_t whole_types;     /* a filter for all objects needs these */
    struct event_names table;
    bool has_missed;           /* changes of names may have been missed */
    uint64_t asked_generation; /* the connection that was asked for them since then */

    uint64_t read_end;   /* the service's names have the changes before this revision */
    uint64_t undone_end; /* the changes from the position until before this one are taken back */
    uint64_t traced_end; /* the port reads ahead to here for the names, or 0 */

    uint32_t partial_types; /* the table lacks objects of these types */
    unsigned lookups;       /* questions for one object */
    uint64_t silent_generation;
    int64_t silent_until_ms; /* that connection has not answered, and is not asked until then */
};

/* Fills a struct of zeroes, and makes it the source of a new port. Returns a Win32 code. With
 * `begins_later` the names are read again before the first event. */
uint32_t port_names_attach_locked(struct port_names *n, struct notify_port *p,
                                  struct api_object *cluster, DWORD form,
                                  const struct port_registration *filters, size_t count,
                                  bool begins_later);
void port_names_fini(struct port_names *n);
/* Makes the port read the names again before its next event, because it has not passed changes. */
void port_names_note_missed(struct port_names *n);

/* Returns whether port_names_fetch_locked() must come before a peeked change is written. The port
 * is locked. */
bool port_names_lack(const struct port_names *n, const struct notify_port *p,
                     const struct change *c);
/* Takes a step to get these names. It begins with the peeked change and ends that peek, as
 * notify_port_unlock() does, but returns with the lock. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t port_names_fetch_locked(struct port_names *n, struct notify_port *p,
                                 const struct change *c);
/* Brings the names up to this notification. Returns false without memory. */
bool port_names_advance(struct port_names *n, const struct port_notification *to);

#endif
