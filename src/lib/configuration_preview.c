/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "lib/api.h"

#define MAX_CONFIGURATION_BYTES (15u << 20) /* a request has at most 16 MiB */

/* The preview uses the live status, and that of a file is most of its size. XML has no '<' in a
 * value, so the tags can be found without a parser. */
static int append_cib_without_status(const char *xml, struct buffer *out)
{
    const char *configured = strstr(xml, "</configuration>");
    const char *status = configured ? strstr(configured, "<status>") : NULL;
    const char *end = status ? strstr(status, "</status>") : NULL;
    if (!end)
        return buffer_append(out, xml, strlen(xml));
    end += strlen("</status>");
    buffer_append(out, xml, (size_t)(status - xml));
    return buffer_append(out, end, strlen(end));
}

DWORD WINAPI ClusportPreviewConfiguration(HCLUSTER hCluster, LPCSTR pszXml, LPSTR *ppszPreview)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(buffer_fini) struct buffer text = {};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pszXml || !ppszPreview)
        return ERR_INVALID_PARAMETER;
    if (append_cib_without_status(pszXml, &text) < 0 || buffer_failed(&text))
        return ERR_NOT_ENOUGH_MEMORY;
    if (text.size > MAX_CONFIGURATION_BYTES) {
        reason_set("a configuration has at most 15 MiB");
        return ERR_INVALID_DATA;
    }
    struct private_PreviewConfiguration a = {
        .configuration = {.data = text.data, .size = (uint32_t)text.size}};
    const uint32_t error = object_ask(cluster, &private_op_PreviewConfiguration, &a, &arena);
    if (error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE) {
        reason_set("this node's clusportd is too old for that; ask a node that is upgraded");
        return ERR_CLUSTER_INCOMPATIBLE_VERSIONS;
    }
    char *preview =
        error ? NULL : strndup(a.preview.data ? (const char *)a.preview.data : "", a.preview.size);
    if (!preview)
        return error ? error : ERR_NOT_ENOUGH_MEMORY;
    *ppszPreview = preview;
    return ERR_SUCCESS;
}
