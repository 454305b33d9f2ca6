/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_FORMAT_H
#define LIB_NOTIFY_FORMAT_H

#include "event/names.h"
#include "lib/notify/port.h"

/* A port with a format writes its events as JSON or text. For that it follows the names of objects
 * and looks up those of users. */

bool notify_format_is_known(DWORD format);
/* Gives a new port its format, and reads the names. With `begins_later` it reads them again before
 * its first event. Returns a Win32 code. The caller holds no lock. */
uint32_t notify_format_attach(struct notify_port *p, struct api_object *cluster, DWORD format,
                              const struct port_registration *filters, size_t count,
                              bool begins_later);
void notify_format_start_over_locked(struct notify_port *p); /* the port has a new position */
const struct event_names *notify_format_names(const struct notify_format *f);
void notify_format_destroy(struct notify_format *f); /* accepts NULL */

/* Works like notify_port_wait_and_lock(), and fetches what the notification's format needs. */
uint32_t notify_format_wait_and_lock(struct notify_port *p, DWORD milliseconds,
                                     struct port_notification *ret);
/* Appends that notification without a NUL. A lack of memory marks `out` as failed. */
void notify_format_append_locked(struct notify_port *p, const struct port_notification *n,
                                 struct buffer *out);
/* Returns who has asked for its change, or "". */
const char *notify_format_user_locked(const struct notify_port *p, const struct change *c);

#endif
