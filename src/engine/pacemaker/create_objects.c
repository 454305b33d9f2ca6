/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/json_text.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/request.h"
#include "engine/rehearsal.h"

/* Turns a CREATE_OBJECTS into one request for the adapter, which has the requests of its parts. */

struct encoded_series {
    struct pacemaker *engine;
    json_t *steps;
};

static uint32_t encode_creation_part(void *context, struct model *copy,
                                     const struct model_command *part)
{
    const struct encoded_series *s = context;
    _cleanup_(buffer_fini) struct buffer line = {};
    json_auto_t *request = NULL;
    const uint32_t code = request_encode(copy, 0, part, &line, NULL);
    if (code || line.size == 0)
        return code;
    if (json_text_parse((const char *)line.data, line.size, NULL, &request) < 0 ||
        json_object_set_new(request, "name", json_string(part->name)) < 0 ||
        json_array_append(s->steps, request) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    json_object_del(request, "request");
    return timeouts_amend_request(s->engine, copy, part, request);
}

uint32_t create_objects_encode(struct pacemaker *p, const struct model_command *in,
                               json_t *requests, char **ret_reason)
{
    json_auto_t *steps = json_array();
    struct encoded_series s = {p, steps};
    const struct creation_rehearsal h = {p->options, apply_observation, p, encode_creation_part,
                                         &s};
    const uint32_t code = rehearse_creations(&h, in, ret_reason);
    if (code || json_array_size(steps) == 0)
        return code;
    json_t *request = json_pack("{s:s, s:O}", "command", "series", "of", steps);
    return json_array_append_new(requests, request) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
