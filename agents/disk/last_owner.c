/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "disk.h"
#include "rpc/rpc_interface.h"

#define DEFAULT_SOCKET "/run/clusport/clusport.sock"
#define SILENCE_MS 5000

/* Returns a Win32 code. */
static uint32_t ask_service_for_holder(struct private_FindDiskHolder *a, struct rpc_arena *arena)
{
    const char *socket = getenv("CLUSPORT_SOCKET");
    const struct rpc_client_options options = {.path = socket && *socket ? socket : DEFAULT_SOCKET,
                                               .is_named_by_user = socket && *socket,
                                               .timeout_ms = SILENCE_MS,
                                               .cancel_fd = -1};
    struct rpc_client *client;

    uint32_t code = rpc_client_connect(&options, &client);
    if (code)
        return code;
    code = rpc_client_call(client, &rpc_private, &private_op_FindDiskHolder, a, arena);
    rpc_client_close(client);
    rpc_client_unref(client);
    return code ? code : a->result;
}

/* A failover must not depend on a service, nor on a node that may be dead. */
char *last_owner_find_holder(const struct disk *d)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_FindDiskHolder a = {.resource_id = (char *)d->instance,
                                       .device = (char *)d->device};

    const uint32_t code = ask_service_for_holder(&a, &arena);
    if (code)
        fprintf(stderr, "the disk's last owner gave no answer (error %u)\n", (unsigned)code);
    return code || !*a.holder ? NULL : allocated(strdup(a.holder));
}
