/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/waits.h"

#include "base/error.h"
#include "engine/pacemaker/request.h"
#include "model/json_text.h"

struct adapter_wait {
    struct adapter_wait *next;
    int64_t number;
    struct engine_preview *preview; /* NULL if `request` waits for the forecast */
    uint64_t request;
};

/* Sends a request, whose reference it takes. */
static uint32_t send_and_wait(struct adapter_waits *all, struct adapter_process *adapter,
                              json_t *request, struct adapter_wait wait)
{
    json_auto_t *own = request;
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_free_ struct adapter_wait *w = malloc(sizeof(*w));
    wait.number = -2 - (int64_t)all->last_number++; /* the engine uses -1 */
    wait.next = all->first;
    if (!w || !own || json_object_set_new(own, "request", json_integer(wait.number)) < 0 ||
        json_text_append(own, &line) < 0 || buffer_append(&line, "\n", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (adapter_send(adapter, &line) < 0)
        return ERR_CLUSTER_NODE_NOT_READY;
    *w = wait;
    all->first = TAKE_PTR(w);
    return ENGINE_ANSWERS_LATER;
}

static int set_inner_request(json_t *preview, const char *name, const struct buffer *line)
{
    json_t *inner = NULL;
    if (line->size == 0)
        return 0;
    const int r = json_text_parse((const char *)line->data, line->size, NULL, &inner);
    json_object_del(inner, "request");
    return r < 0 ? r : json_object_set_new(preview, name, inner);
}

uint32_t waits_send_preview(struct adapter_waits *all, struct adapter_process *adapter,
                            struct model *m, const struct model_command *in,
                            struct engine_preview *preview)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_(buffer_fini) struct buffer next = {0};
    const uint32_t code = request_encode_preview(m, in, &line, &next);
    if (code)
        return code;
    if (line.size == 0) {
        preview->done(preview, ERR_SUCCESS, "{\"actions\":[]}");
        return ENGINE_ANSWERS_LATER;
    }
    json_auto_t *request = json_pack("{s:s}", "command", "preview");
    if (!request || set_inner_request(request, "of", &line) < 0 ||
        set_inner_request(request, "then", &next) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return send_and_wait(all, adapter, TAKE_PTR(request),
                         (struct adapter_wait){.preview = preview});
}

uint32_t waits_send_await_forecast(struct adapter_waits *all, struct adapter_process *adapter,
                                   uint64_t request)
{
    return send_and_wait(all, adapter, json_pack("{s:s}", "command", "await-forecast"),
                         (struct adapter_wait){.request = request});
}

static void end_wait(struct adapter_wait **at, const struct engine_host *host, uint32_t code,
                     const char *text)
{
    _cleanup_free_ struct adapter_wait *w = *at;
    *at = w->next;
    if (w->preview)
        w->preview->done(w->preview, code, text);
    else if (host)
        host->answer(host->context, w->request, code, text);
}

bool waits_take_answer(struct adapter_waits *all, const struct engine_host *host,
                       const json_t *answer)
{
    _cleanup_(buffer_fini) struct buffer result = {0};
    const uint32_t code = (uint32_t)json_integer_value(json_object_get(answer, "code"));
    struct adapter_wait **at = &all->first;
    while (*at && (*at)->number != json_integer_value(json_object_get(answer, "request")))
        at = &(*at)->next;
    if (!*at)
        return false;
    if ((*at)->preview)
        (*at)->preview->token = (uint64_t)json_integer_value(json_object_get(answer, "token"));
    if (code || !(*at)->preview)
        end_wait(at, host, code, reported_text(answer, "reason"));
    else if (!json_is_object(json_object_get(answer, "result")))
        end_wait(at, host, ERR_CAN_NOT_COMPLETE, "");
    else if (json_text_append(json_object_get(answer, "result"), &result) < 0 ||
             buffer_append(&result, "", 1) < 0)
        end_wait(at, host, ERR_NOT_ENOUGH_MEMORY, "");
    else
        end_wait(at, host, ERR_SUCCESS, (const char *)result.data);
    return true;
}

void waits_end_all(struct adapter_waits *all, const struct engine_host *host, uint32_t code,
                   const char *reason)
{
    while (all->first)
        end_wait(&all->first, host, code, reason);
}
