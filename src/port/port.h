/* SPDX-License-Identifier: MIT */
#ifndef PORT_PORT_H
#define PORT_PORT_H

#include <stdint.h>

#include "base/buffer.h"
#include "change/change.h"
#include "change/selection.h"
#include "change/snapshot_filter.h"

/* A notification port has registrations and a position, but no queue. It turns changes into
 * notifications. The library uses it, and the service for clients that cannot map the feed. Its
 * changes come from a source (port/reader.h). It is not thread-safe: its owner locks.
 *
 * A registration is valid for a range of revisions: from its creation until its handle is closed.
 * So earlier changes are not delivered, HANDLE_CLOSE comes after all changes before the close, and
 * closing needs no memory.
 *
 * Notifications come in the order of revisions, and those of one change in the order of the
 * registrations. Synthetic events belong to no change (a handle was closed, the connection was
 * restored). They get a revision, and come before the change with that revision. */

/* The source of a port's changes. */
struct port_source {
    const struct port_source_methods *methods;
};

enum port_source_result {
    SOURCE_RECORD,
    /* There is no further change; *ret_next is the first revision that was not examined. */
    SOURCE_EMPTY,
    SOURCE_BEHIND,  /* as SOURCE_EMPTY, but other nodes have changes that will come */
    SOURCE_SKIPPED, /* no change before *ret_next has these kinds; ask again from there */
    SOURCE_LOST,    /* the changes from `from` until before *ret_next are permanently lost */
    SOURCE_PENDING, /* the change is being fetched; ask again when it has arrived */
    SOURCE_ERROR,   /* the source cannot be read now; ask again when the service is back */
};

#define PORT_KIND_WORDS ((CHANGE_KIND_COUNT + 63) / 64)

struct port_source_methods {
    /* Finds the first change with a revision >= from and a kind in `kinds` (a bit array of
     * CHANGE_KIND_COUNT bits). With SOURCE_RECORD *ret is valid until the next call on this source.
     * The source returns the same record as long as its revision is requested, even if the feed and
     * the journal no longer have it. So a record stays that a reader has peeked at, or that some
     * registrations have got. */
    enum port_source_result (*next)(struct port_source *s, uint64_t from, const uint64_t *kinds,
                                    const void **ret, size_t *ret_size, uint64_t *ret_next);
};

/* PORT_CLUSPORT is our addition (clusport.h): it registers by kinds, and its notifications have the
 * whole change. */
enum port_version { PORT_V1 = 1, PORT_V2 = 2, PORT_CLUSPORT = 3 };

/* These two events say whether a port has delivered the cluster's present state. They alternate,
 * and each goes to the first registration that asks for it. */
enum port_currency { PORT_CURRENT = 1, PORT_STALE = 2 };

/* A verdict says what a change means to the selection of a registration. */
enum port_verdict { VERDICT_INSIDE, VERDICT_OUTSIDE, VERDICT_ENTERED, VERDICT_LEFT };

/* A trace tells a port which objects there were at its position: see trace.c. */
struct port_trace {
    uint64_t kinds[PORT_KIND_WORDS];
    struct buffer names; /* for those changes before `next`: their object's name until then */
    uint64_t next, end;
    bool has_hole;        /* the source has lost changes on the way to `end` */
    struct buffer groups; /* the selected groups before `groups_end`, unless that is 0 */
    uint64_t groups_end;
    bool has_groups; /* a selection has that list */
    uint64_t judged; /* revision of the change whose verdicts the registrations have */
};

struct port {
    enum port_version version;
    bool report_lost; /* reports a lost range even if no registration asks for it */

    struct registration **registrations; /* in the order of their creation; filter.h */
    size_t registration_count, registration_capacity;
    size_t pending_count; /* number of undelivered synthetic events */
    size_t closed_count, unresolved_count;
    uint64_t kinds[PORT_KIND_WORDS];      /* kinds of all registrations */
    uint64_t read_kinds[PORT_KIND_WORDS]; /* `kinds`, and those from which it derives values */
    uint32_t wake_bits; /* feed_bits_of_kind() of the changes that must wake a thread */

    uint64_t revision;              /* revision of the next change to deliver */
    size_t next_registration;       /* next registration to try with that change */
    uint64_t lost_first, lost_last; /* lost changes that are still to be reported */
    bool new_history;               /* the lost changes are those of the old history */
    struct buffer snapshot;         /* encoded records, delivered before all changes */
    size_t snapshot_at;
    struct buffer values; /* records derived from the change at `revision`: change/parameters.h */
    size_t values_left;   /* bytes at their end that are due to the previous registration */

    /* The position of synthetic events of the whole port, among changes and among each other. */
    struct port_moment {
        uint64_t revision;
        uint32_t serial;
    } cluster_lost, reconnected, quorum_changed;
    uint32_t serial;        /* number of the last synthetic event */
    uint32_t limited_close; /* `serial` at the last port_limit_closes() */
    bool quorum_lost;       /* the last value of port_set_quorum() */
    bool is_cut_off;        /* the connection was given up, and is not restored yet */
    bool lacks_groups;      /* the selected groups at `revision` are unknown, so no record comes */
    bool has_selection;     /* a registration has one */

    unsigned wanted_currency; /* bits of port_currency of all registrations */
    enum port_currency told;  /* the last of these events, or 0 */
    bool has_gap;             /* changes were lost, so the port cannot become current */
    /* With wanted_currency, the owner sets these two before each port_peek(). */
    const char *stale_reason; /* why the source does not follow the cluster, or NULL */
    bool is_in_doubt;         /* the source may lack changes that the port has delivered */

    /* The last result of port_peek(), for port_consume(). */
    enum port_peeked {
        PEEKED_NONE,
        PEEKED_CHANGE,
        PEEKED_SYNTHETIC,
        PEEKED_LOST,
        PEEKED_CURRENCY,
        PEEKED_INITIAL
    } peeked;
    size_t peeked_at;       /* index of its registration */
    size_t peeked_left;     /* `values_left` after it */
    uint64_t peeked_before; /* the peeked notification comes before this revision; 0 without one */
    /* The registration and type of a synthetic event that was peeked at and not consumed. */
    const struct registration *peeked_registration;
    uint8_t peeked_event;
    enum port_currency peeked_currency;

    struct port_trace *trace; /* NULL unless the port has a selection or a format */

    char *cluster_name;       /* the name in RECONNECT and CLUSTER_STATE */
    uint64_t delivered, lost; /* numbers of notifications and of lost changes */
};

struct port *port_create(enum port_version version, const char *cluster_name,
                         uint64_t next_revision); /* returns NULL if out of memory */
void port_destroy(struct port *p);                /* accepts NULL */

/* ---- registering ---- */

/* Describes a registration for port_add(), which copies the texts. */
struct port_registration {
    /* The events. Each version has its own fields for them. */
    uint32_t v1_flags;
    uint32_t v2_type;
    int64_t v2_flags;
    uint64_t kinds[PORT_KIND_WORDS]; /* for PORT_CLUSPORT */
    struct kind_set initial_kinds;   /* for PORT_CLUSPORT: the kinds of a snapshot's records */
    unsigned currency;               /* for PORT_CLUSPORT: bits of port_currency */
    /* The objects. OBJECT_NONE is all objects. Otherwise the flags must be valid for handles of
     * that type, and object_id is an id, the path of a registry key, the name of a resource type,
     * or NULL for all objects of the type. PORT_CLUSPORT uses only object_id. */
    enum object_type handle_type;
    const char *object_id;
    const struct selection *selection; /* for the first port_add() of PORT_CLUSPORT, or NULL */
    uint64_t key;   /* chosen by the caller, and returned with each notification */
    uint64_t owner; /* the handle whose close ends the registration, or 0 */
    /* The handle through which `owner` was opened; its close ends the registration without an
     * event. */
    uint64_t parent;
    const char *owner_name; /* the name in HANDLE_CLOSE; NULL is "" */
    uint64_t from;          /* the first revision to be delivered */
};

/* Adds all of the registrations or none. Returns 0, -ENOMEM, -EINVAL for flags that are undefined
 * or of several types, or -EBADF for flags that are invalid for that type of handle. HANDLE_CLOSE
 * is valid for any handle. Registry flags for all objects watch the root key, and with SUBTREE all
 * keys. */
int port_add(struct port *p, const struct port_registration *registrations, size_t count);
/* Returns whether the registration asks for HANDLE_CLOSE, and so needs owner_name. */
bool port_registration_has_close(const struct port_registration *r, enum port_version version);
/* Takes the records of a snapshot, which the port delivers first. Each goes to every registration
 * that has it among its initial_kinds and its objects. */
void port_set_snapshot(struct port *p, struct buffer *records);
/* Moves a port that has delivered nothing yet to next_revision, in whatever history. It has lost
 * nothing then. */
void port_start_over(struct port *p, uint64_t next_revision);

/* ---- trace.c: the names that objects had at the port's position ---- */

/* Makes the port keep what changes of these kinds say of names. It must come before any reading
 * ahead. Returns 0 or -ENOMEM. */
int port_trace_kinds(struct port *p, const uint64_t *kinds);
/* Returns false while a change is half delivered, because its record must stay in the source. */
bool port_may_trace(const struct port *p);
/* Makes the port deliver no further change until port_read_ahead() has got to `end`. */
void port_trace_until(struct port *p, uint64_t end);
/* Reads up to there, or to the source's end. Returns -EAGAIN if the source must be asked again, or
 * -ENOMEM. Otherwise the source must go back to the position, and 1 says that it has lost changes.
 * It must then forget the records that it has had for the port, whose names may be wrong. */
int port_read_ahead(struct port *p, struct port_source *s);

static inline bool port_is_tracing(const struct port *p)
{
    return p->trace && p->trace->end > p->revision && p->trace->end > p->trace->next;
}

typedef int port_name_callback(void *context, enum object_type type, const char *id,
                               const char *name);
/* Tells the names at the position, of the objects with a change ahead. Both return 0 or -ENOMEM. */
int port_tell_former_names(const struct port *p, port_name_callback *tell, void *context);

/* While a port `lacks_groups`, this returns whether port_set_groups() must come next. */
bool port_needs_groups(const struct port *p);
/* Copies the groups from a snapshot, which must have at least the selected ones, and must not be
 * older than the port's position. The port must then read ahead. Returns 0 or -ENOMEM. */
int port_set_groups(struct port *p, const struct buffer *records, uint64_t next_revision);
/* After that, gives the registrations their groups at the position. Returns 0 or -ENOMEM. */
int port_find_groups(struct port *p);
/* Decodes the next readable record from offset *at on, and moves *at behind it. */
bool port_next_record(const struct buffer *records, size_t *at, struct change *ret);

/* ---- events outside the history ---- */

/* Returns whether closing the handle ends a registration. */
bool port_has_owner(const struct port *p, uint64_t owner);
/* Ends the registrations of a closed handle before next_revision. HANDLE_CLOSE follows there. */
void port_handle_closed(struct port *p, uint64_t owner, uint64_t next_revision);
/* Ends the registrations of a handle that was closed while disconnected, when the end of the
 * history is unknown. port_resolve_closes() sets it later. Until then the source must return no
 * change that may be from after the close. */
void port_handle_closed_disconnected(struct port *p, uint64_t owner, int64_t closed_ns);
/* Ends the registrations that were closed while disconnected. The current run of the service began
 * at began_ns with incarnation_revision, and its next change is next_revision. Registrations that
 * were closed before it began end with its first revision, and all others before next_revision, so
 * that no change is missing. */
void port_resolve_closes(struct port *p, int64_t began_ns, uint64_t incarnation_revision,
                         uint64_t next_revision);
/* Returns whether any HANDLE_CLOSE is undelivered, if the port has a registration of this handle or
 * of one that was opened through it. */
bool port_owes_close(const struct port *p, uint64_t owner);
/* Makes port_cut_closes() apply to the registrations of all handles that are closed by now. */
void port_limit_closes(struct port *p);
/* Ends those registrations where the port is, after port_peek() has found nothing. Their missing
 * changes are reported as lost, as far as they are known before next_revision. The position stays,
 * so other registrations still get them. Returns whether any close was waiting. */
bool port_cut_closes(struct port *p, uint64_t next_revision);
/* These add RECONNECT when a lost connection is restored, or CLUSTER_STATE when it is given up, for
 * each registration that asks for the event. An event that is still pending is not doubled. But if
 * the last one that is delivered is no longer true, the other follows again. */
void port_reconnected(struct port *p, uint64_t next_revision);
void port_cluster_lost(struct port *p, uint64_t next_revision);
/* Sets whether the node has quorum. The caller does that before each port_peek(). A registration
 * that asks for QUORUM_STATE begins as if there was quorum, and gets an event when that is wrong.
 * The event comes before all unread changes: a slow reader must not act for minutes on a node that
 * has no quorum. A loss that ends before the program peeks at its event is not delivered. */
void port_set_quorum(struct port *p, bool quorate);
/* Continues the port in a different history, with the change next_revision. All undelivered changes
 * are lost. The port reports that with `new_history`. */
void port_begin_history(struct port *p, uint64_t next_revision);

/* Returns the revision up to which everything was delivered, so that another port can continue
 * after it. Returns false while the port still has to deliver a snapshot, or to report a new
 * history. */
bool port_position(const struct port *p, uint64_t *ret_revision);

/* ---- delivery ---- */

/* A notification. It borrows from the port and its source until the next call on the port.
 *
 * For a lost range version 1 gets CLUSTER_RECONNECT for each registration with that flag, version 2
 * gets LOST_NOTIFICATIONS for each registration with that flag, and PORT_CLUSPORT always gets one
 * notification. If no registration has the flag, a port with report_lost gets one that is
 * `unasked`. */
struct port_notification {
    uint64_t key;
    /* Exactly one bit; 0 if version 1 has no such event (only for PORT_CLUSPORT). */
    uint32_t v1_flag;
    uint32_t v2_type;
    int64_t v2_flag;
    const char *selection; /* "entered", "left" or "" */
    const char *name, *object_id, *parent_id, *type_name;
    struct change change; /* has the kind CHANGE_NONE for synthetic events and losses */
    /* For a synthetic QUORUM_STATE: whether quorum was lost or regained. */
    bool quorum_lost;
    enum port_currency currency;    /* 0 for other events; PORT_STALE has its reason as new value */
    uint64_t lost_first, lost_last; /* the revisions of lost changes, or 0 */
    /* The port continues in a different history, and the lost changes are unknown. */
    bool new_history;
    bool unasked; /* a loss that belongs to no registration, and so has no key */
};

enum port_result {
    PORT_NOTIFICATION,
    PORT_EMPTY,
    PORT_UNAVAILABLE, /* the source is fetching changes, or failed */
};

/* Returns the next notification, again and again until port_consume() moves past it, whatever
 * happens in between; only the events of port_currency come and go as the facts do. An unreadable
 * record is skipped and counted as lost. */
enum port_result port_peek(struct port *p, struct port_source *s, struct port_notification *ret);
/* Peeks only at PORT_STALE, for an owner that lets the port deliver nothing else. Returns false if
 * the program knows that the port is stale, or has not asked for it. */
bool port_peek_stale(struct port *p, const char *reason, struct port_notification *ret);
void port_consume(struct port *p);

#endif
