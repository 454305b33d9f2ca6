/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/corosync_timeouts.h"

#include <stdlib.h>
#include <string.h>

#include "pacemaker-adapter/corosync_text.h"

/* Corosync waits for the token, and then for a consensus on the new members. knet notices the silence earlier, so a node whose
 * link still worked has announced its departure. Other transports show every link as up. */
int64_t corosync_estimate_silence_ms(bool had_link)
{
    cmap_handle_t map;
    uint32_t token = 0, consensus = 0;
    if (cmap_initialize(&map) != CS_OK)
        return 0;
    cmap_get_uint32(map, "runtime.config.totem.token", &token);
    cmap_get_uint32(map, "runtime.config.totem.consensus", &consensus);
    char *transport = corosync_read_text(map, "totem.transport");
    cmap_finalize(map);
    const bool is_knet = !transport || strcmp(transport, "knet") == 0;
    free(transport);
    return is_knet && had_link ? 0 : (int64_t)token + consensus;
}
