/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_STREAM_H
#define CLI_SERVE_STREAM_H

#include <clusport.h>

#include "cli/serve/mhd.h"

/* A stream sends the events of one port as server-sent events. Unread events wait in the service's
 * journal, so a reader that stalls delays no other. */

struct stream_request {
    const char *kinds;                   /* NULL for all */
    const CLUSPORT_SELECTION *selection; /* NULL for all objects */
    bool is_initial;
    bool ends_at_marker; /* the stream ends after "caught-up" */
    ULONGLONG since;     /* revision after which the stream begins; unused with is_initial */
    /* This names the history to which `since` belongs, and its last revision. */
    CLUSPORT_SERVICE_INFO info;
};

/* Sets what applies to all streams, before the first one. They end when the descriptor `end` is
 * readable. */
void streams_configure(int end, bool is_cluster_elsewhere);
/* Creates the response, which then owns the cluster handle and the reader slot. Returns
 * ERROR_SUCCESS, or the error from creating the port. */
DWORD stream_create_response(struct MHD_Connection *connection, HCLUSTER cluster,
                             const struct stream_request *request, struct MHD_Response **ret);

#define STREAM_RETRY "retry: 1000\n" /* milliseconds until a client connects again */

#endif
