/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_CONNECTION_H
#define REMOTE_CONNECTION_H

#include <arpa/inet.h>

#include "remote/association.h"
#include "remote/contexts.h"
#include "remote/remote.h"

/*            bind      last leg         local name,         the service
 *                                       connected           admits the user
 *   UNBOUND -----> LOGIN ----> LOOKING_UP --------> ADMITTING -----------> OPEN
 *      |             |             |                    |                   | the ticket or the
 *      |             |             +----> REFUSED <-----+ after an auth3    | service has ended,
 *      |             |             |         | a call   |                   | or a fragment is
 *      v             v             v         v          v                   v not properly sealed
 *      +-------------+-------------+---------+----------+-------------------+--> CLOSING --> ENDED
 *
 *   MAPPING --> ENDED
 *
 * Every state leads to ENDED when the client goes away or breaks the protocol. Every state has a
 * time limit. In all states but OPEN the client counts as unauthenticated. */
enum remote_state {
    REMOTE_MAPPING, /* the client talks to the endpoint mapper */
    REMOTE_UNBOUND,
    REMOTE_LOGIN,
    REMOTE_LOOKING_UP, /* a thread finds the user's local name and connects to the service */
    REMOTE_ADMITTING,  /* the service has been told whose connection this is */
    REMOTE_OPEN,
    REMOTE_REFUSED, /* the client's last leg has no answer, so its first call will get the fault */
    /* the client is to read the rest and close first: closing with unread input resets a
     * connection */
    REMOTE_CLOSING,
    REMOTE_ENDED, /* the connection is destroyed at the end of the current callback */
};

struct remote_connection {
    struct remote *remote;
    enum remote_state state;
    /* Handles the input that the state allows, and sends the output. This is the way back to
     * connection.c. It may destroy the connection, so a callback of the loop calls it last, and a
     * handler of fragments never does. */
    void (*resume)(struct remote_connection *c);
    struct stream client, service;
    sd_event_source *timer;
    struct unauthenticated_client unauthenticated;
    struct in6_addr address;     /* the client's address; mapped if it is IPv4 */
    char peer[INET6_ADDRSTRLEN]; /* the same for the log */

    /* The bind sets these. */
    struct seal seal;
    struct client_contexts contexts;
    struct buffer mechanisms; /* the list that a client of SPNEGO has offered, until its last leg */
    uint16_t max_sent, max_received; /* the sizes of fragments to and from the client */
    uint32_t group;                  /* the number of the association */
    /* The connection that makes an association holds it from its bind on, and the others after
     * their login. */
    struct remote_association *association;

    /* The last leg sets these. */
    char *user; /* the name in Kerberos, with the realm */
    uint32_t lifetime_s;
    /* the answer to an alter_context, held back until the service admits the user */
    struct buffer welcome;
    uint32_t welcome_call_id;
    struct user_lookup *lookup; /* set in LOOKING_UP */
    uint32_t refusal_status;    /* set in REFUSED */

    char *local_name; /* set from ADMITTING on */
    struct follower follower;
};

/* connection.c */

/* Takes the socket, also on failure. `state` is REMOTE_MAPPING or REMOTE_UNBOUND. Returns 0 or
 * -errno. */
int remote_connection_create(struct remote *remote, int fd, const struct in6_addr *address,
                             enum remote_state state);
void remote_connection_destroy(struct remote_connection *c);

/* The handlers of fragments return 0, or -errno to end the connection without a word. */

/* login.c */
int login_handle_bind(struct remote_connection *c, uint8_t *fragment, struct pdu_header *h);
int login_handle_leg(struct remote_connection *c, uint8_t *fragment, struct pdu_header *h);
int login_handle_later_alter(struct remote_connection *c, const uint8_t *fragment,
                             const struct pdu_header *h);

/* relay.c */
int relay_to_service(struct remote_connection *c, uint8_t *fragment, const struct pdu_header *h);
int relay_to_client(struct remote_connection *c, uint8_t *fragment, const struct pdu_header *h);

/* admission.c */
int admission_begin(struct remote_connection *c, gss_name_t user); /* takes the name */
#define SPEAK_FOR_CALL_ID 2
/* Appends the bind and the SpeakFor that begin a connection of this client's user to the
 * service. */
int admission_encode_request(const struct remote_connection *c, uint32_t association,
                             struct buffer *out);
void admission_cancel_lookup(struct remote_connection *c);
int admission_handle_answer(struct remote_connection *c, const uint8_t *fragment,
                            const struct pdu_header *h);
/* Logs the reason and refuses the user. `status` is NCA_ACCESS_DENIED or
 * KERBEROS_FAULT_UNAVAILABLE. */
void admission_refuse(struct remote_connection *c, uint32_t status, const char *format, ...)
    _printf_(3, 4);

/* connection_state.c */

/* Changes the state and starts its time limit. The state becomes REMOTE_ENDED instead if that
 * fails. */
void remote_connection_enter(struct remote_connection *c, enum remote_state state);
/* Answers a call with a fault, and closes the connection. Only our own library gets the text, which
 * may be NULL. */
void remote_connection_fail_call(struct remote_connection *c, uint32_t call_id, uint32_t status,
                                 const char *text);

#endif
