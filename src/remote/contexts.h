/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_CONTEXTS_H
#define REMOTE_CONTEXTS_H

#include "rpc/pdu.h"

/* The presentation contexts of a client: the numbers by which its requests name an interface. The
 * service hears of a client only after the login, so binds are answered here. Towards the service
 * the numbers are always the same. */

#define CONTEXT_CMRP 0
#define CONTEXT_PRIVATE 1

struct client_contexts {
    bool is_own; /* the client is our own library: see KERBEROS_OWN_ID */
    bool has_cmrp, has_private;
    uint16_t cmrp_id; /* the client's number for MS-CMRP */
};

bool context_offers(const struct pdu_context *context, const struct rpc_interface *interface);
/* Sets the result with this index in the answer to a bind. */
void context_set_result(struct pdu_bind_ack *ack, unsigned index, const struct pdu_context *context,
                        bool is_accepted);
/* Sets all results for a bind or alter_context, and notes the accepted contexts. */
void contexts_negotiate(struct client_contexts *contexts, const struct pdu_bind *bind,
                        struct pdu_bind_ack *ack);
/* Appends the bind for the service. */
void contexts_encode_service_bind(const struct client_contexts *contexts, uint32_t call_id,
                                  uint16_t max_received, struct buffer *out);
/* Returns the service's number for the client's, or -ENOENT. */
int contexts_map_to_service(const struct client_contexts *contexts, uint16_t id);
uint16_t contexts_map_to_client(const struct client_contexts *contexts, uint16_t id);

#endif
