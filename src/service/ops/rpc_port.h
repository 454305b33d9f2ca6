/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_RPC_PORT_H
#define SERVICE_OPS_RPC_PORT_H

#include "port/port.h"
#include "port/reader.h"
#include "service/journal_reader.h"
#include "service/request.h"

/* The service keeps a port for a client that knows only MS-CMRP. It has the library's port code on
 * the same feed, and the calls that wait for the next notification. */

enum rpc_port_form { FORM_ONE, FORM_MANY, FORM_MANY_V2 };

/* A call that waits, in the call's arena. */
struct rpc_port_call {
    struct request *request;
    enum rpc_port_form form;
    struct rpc_port *port;
    struct rpc_port_call *next;
};

/* The event of a ReAddNotify that finds that the object's state has changed since the client last
 * knew it. */
struct rpc_port_state_event {
    uint32_t key, flag, sequence;
    uint64_t revision; /* revision of the change before which it is delivered */
    struct rpc_port_state_event *next;
    char name[];
};

/* Consumed notifications whose reply could not be sent. The next call gets them first. Only the
 * list of the port's version is used. */
struct rpc_port_unsent {
    struct rpc_arena arena; /* the arena of the failed call */
    struct rpc_notifications list;
    struct rpc_notifications_v2 list_v2;
    struct rpc_notification one; /* the notification of a GetNotify */
    uint32_t sequence;           /* state sequence of `one` */
};

struct rpc_port {
    struct service *service;
    const struct principal *client; /* the association's principal, for the list of ports */
    struct rpc_association *association;
    uint64_t charged; /* RPC_REGISTRATIONS taken for the port and its registrations */
    uint64_t id;
    int64_t created_ns;
    struct port *port;
    struct port_reader reader;
    struct journal_fetch *fetch; /* the chunk of the journal that is being read, or NULL */
    struct rpc_port_call *calls, **calls_end;
    struct rpc_port_state_event *state_events, **state_events_end;
    struct rpc_port_unsent unsent;
    uint32_t loss_key; /* key of a RECONNECT that no registration asks for */
    bool is_unblocked;
    struct rpc_port *next, **link; /* on the service's list */
};

int rpc_port_create(struct service *s, enum port_version version, struct rpc_association *a,
                    const struct principal *client, struct rpc_port **ret);
/* Takes the quota for one more registration. Returns false if the client has too many. */
bool rpc_port_has_room(struct rpc_port *p);
void rpc_port_close(struct rpc_port *p); /* calls that wait get ERROR_NO_MORE_ITEMS */
/* Queues a state event. Returns 0 or -ENOMEM. */
int rpc_port_put_state(struct rpc_port *p, uint32_t key, uint32_t flag, uint32_t sequence,
                       const char *name);
void rpc_port_wait(struct rpc_port *p, struct request *r, enum rpc_port_form form);
void rpc_port_end_calls(struct rpc_port *p, uint32_t result);
/* Ends the calls that wait, and all later ones: a client's last GetNotify may arrive after its
 * UnblockGetNotifyCall, on another connection. */
void rpc_port_unblock(struct rpc_port *p);
/* Makes a port of version 1 report lost changes with RECONNECT and this key, if no registration for
 * the whole cluster gets that event. [MS-CMRP] 3.1.4.2.66 asks for it on every port. */
void rpc_port_report_losses(struct rpc_port *p, uint32_t key);
/* Appends the service's ports, as port_listing_append() does. */
int rpc_port_list(const struct service *s, struct buffer *out);
uint64_t rpc_port_next_revision(const struct rpc_port *p);

#endif
