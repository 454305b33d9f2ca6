/* SPDX-License-Identifier: MIT */
#include "cli/serve/objects_response.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/objects/objects_json.h"
#include "cli/serve/response.h"
#include "cli/text/text.h"

/* The tag is weak, because two answers with the same objects may differ in their revision. */
static struct MHD_Response *add_objects_headers(struct MHD_Response *response, unsigned code,
                                                const char *digest)
{
    _cleanup_free_ char *tag = join_two("W/\"", digest, "\"");
    MHD_add_response_header(add_http_headers(response, code, "application/json"), "ETag", tag);
    return response;
}

struct MHD_Response *objects_response_create(const CLUSPORT_OBJECTS *state, bool indents)
{
    size_t size;
    char *document = objects_json_write(state, indents, &size);
    /* A client must not act on stale objects. If their tag matched the same objects once they are
     * current, it would wait in vain. */
    return add_objects_headers(
        MHD_create_response_from_buffer(size, document, MHD_RESPMEM_MUST_FREE), MHD_HTTP_OK,
        *state->szStale ? "stale" : state->szDigest);
}

struct MHD_Response *objects_response_create_unchanged(const char *digest)
{
    return add_objects_headers(MHD_create_response_from_buffer(0, "", MHD_RESPMEM_PERSISTENT),
                               MHD_HTTP_NOT_MODIFIED, digest);
}

/* A search accepts a list, and a tag that has lost its quotes in a shell or its "W/" in a proxy. */
bool objects_tags_match(const char *tags, const char *digest)
{
    return strstr(tags, digest) || strcmp(tags, "*") == 0;
}

unsigned objects_status_of_error(DWORD error)
{
    return error == ERROR_INVALID_PARAMETER ? MHD_HTTP_BAD_REQUEST : MHD_HTTP_SERVICE_UNAVAILABLE;
}
