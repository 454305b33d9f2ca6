/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/text.h"
#include "engine/pacemaker/pushed_model.h"
#include "model/forecast.h"
#include "service/guard/disk_paths.h"
#include "service/guard/judge.h"

/* Says what the push of a configuration would do. The adapter predicts, the guards judge its
 * actions, and this file joins their answers. Only administrators may ask, because the answer tells
 * whether a guessed secret is right. */

struct configuration_call {
    struct engine_preview preview;
    struct request *request;
    struct pushed_model pushed;
    json_t *facts; /* the adapter's result, without the state */
};

/* ---- the answer ---- */

static bool is_interruption(const json_t *action)
{
    const char *what = json_text_field(action, "action");
    return strcmp(what, "start") != 0 && strcmp(what, "promote") != 0;
}

/* A file asks for all that it does, so no action is "unasked". */
static int complete_pushed_actions(const json_t *facts, json_t *answer)
{
    json_auto_t *changed = json_object();
    json_t *actions = json_object_get(answer, "actions"), *each;
    bool interrupts = false;
    size_t i;
    json_array_foreach (json_object_get(facts, "changes"), i, each) {
        if (json_object_set(changed, json_text_field(each, "resource"),
                            json_object_get(each, "parameters")) < 0)
            return -ENOMEM;
    }
    json_array_foreach (json_object_get(facts, "fenced"), i, each) {
        if (json_array_insert_new(actions, i,
                                  json_pack("{s:s, s:n, s:n, s:O, s:n}", "action", "fence",
                                            "resource", "group", "from", each, "to")) < 0)
            return -ENOMEM;
    }
    json_array_foreach (actions, i, each) {
        json_t *parameters = json_object_get(changed, json_text_field(each, "resource"));
        interrupts = interrupts || is_interruption(each);
        json_object_del(each, "unasked");
        if (parameters && json_object_set(each, "parameters", parameters) < 0)
            return -ENOMEM;
    }
    return json_object_set_new(answer, "interrupts", json_boolean(interrupts)) < 0 ? -ENOMEM : 0;
}

/* Returns the forecast's "groups" and "warnings", or NULL if out of memory. It leaves out the
 * groups that SingleNode excuses. */
static json_t *describe_pushed_forecast(const struct model *m)
{
    json_auto_t *stored = NULL;
    if (forecast_read_stored(m, &stored) < 0)
        return NULL;
    json_auto_t *forecast = forecast_describe(m, stored, NULL, NULL);
    json_t *groups = json_object_get(forecast, "groups");
    for (size_t i = json_array_size(groups); i-- > 0;) {
        const json_t *g = json_array_get(groups, i);
        if (!json_is_true(json_object_get(g, "at_risk")) &&
            strcmp(json_text_field(g, "outcome"), "down") != 0)
            json_array_remove(groups, i);
    }
    return json_pack("{s:O, s:O}", "groups", groups, "warnings",
                     json_object_get(forecast, "warnings"));
}

static uint32_t set_configuration_answer(struct configuration_call *c, uint32_t code,
                                         const char *refusal)
{
    struct request *r = c->request;
    struct private_PreviewConfiguration *a = r->args;
    _cleanup_(buffer_fini) struct buffer text = {};
    json_auto_t *answer = NULL;
    if (disk_paths_add_losses(request_model(r), &c->preview.effects) < 0 ||
        effects_add_warning(&c->preview.effects, r->warning) < 0 ||
        effects_to_json(&c->preview.effects, code, refusal, &text) < 0 ||
        json_text_parse((const char *)text.data, text.size, NULL, &answer) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    json_auto_t *more =
        json_pack("{s:O, s:O, s:o}", "changes", json_object_get(c->facts, "changes"), "outdated",
                  json_object_get(c->facts, "outdated"), "forecast",
                  json_object_get(c->facts, "forecast") ? describe_pushed_forecast(c->pushed.model)
                                                        : json_null());
    buffer_clear(&text);
    json_object_del(answer, "awaited");
    if (complete_pushed_actions(c->facts, answer) < 0 || json_object_update(answer, more) < 0 ||
        json_text_append(answer, &text) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_bytes(r, text.data, text.size, &a->preview);
}

/* ---- the call ---- */

static void end_configuration_call(struct configuration_call *c, uint32_t code)
{
    pushed_model_fini(&c->pushed);
    effects_fini(&c->preview.effects);
    json_decref(c->facts);
    request_reply(c->request, code);
}

/* A code without a sentence is a fault of the service, and no verdict. */
static void on_configuration_judged(void *call, uint32_t code, const char *refusal)
{
    end_configuration_call(call,
                           code && !refusal ? code : set_configuration_answer(call, code, refusal));
}

static void on_configuration_predicted(struct engine_preview *preview, uint32_t code,
                                       const char *reason)
{
    struct configuration_call *c = container_of(preview, struct configuration_call, preview);
    struct request *r = c->request;
    if (code && reason && *reason)
        request_explain(r, "%s", reason);
    if (!code) {
        c->facts = json_copy((json_t *)preview->result);
        json_object_del(c->facts, "state");
        if (!c->facts ||
            pushed_model_init(&c->pushed, request_model(r), preview->result, &preview->effects) < 0)
            code = ERR_NOT_ENOUGH_MEMORY;
    }
    if (code)
        end_configuration_call(c, code);
    else
        request_judge_list(r, &(struct judged_list){.model = c->pushed.model,
                                                    .possible = &c->pushed.possible,
                                                    .effects = &preview->effects,
                                                    .done = on_configuration_judged,
                                                    .context = c});
}

PRIVATE_OPERATION(PreviewConfiguration)
{
    const char *text = a->configuration.data ? (const char *)a->configuration.data : "";
    const size_t size = a->configuration.data ? a->configuration.size : 0;
    uint32_t code = request_check_access(r, ACCESS_ALL);
    if (code)
        return code;
    if (!r->service->options->use_pacemaker) {
        request_explain(r, "only Pacemaker has such a configuration; for a file of 'clusport "
                           "export', run 'clusport apply --dry-run'");
        return ERR_NOT_SUPPORTED;
    }
    if (memchr(text, '\0', size) || !text_is_utf8(text, size)) {
        request_explain(r, "the file is not a CIB in XML and UTF-8");
        return ERR_INVALID_DATA;
    }
    code = request_check_states(r);
    if (code)
        return code;
    struct configuration_call *c = request_alloc(r, sizeof(*c) + size + 1);
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    char *copy = memcpy(c + 1, text, size);
    copy[size] = '\0';
    *c = (struct configuration_call){
        .preview = {.done = on_configuration_predicted, .configuration = copy}, .request = r};
    pipeline_preview(r->service->pipeline, NULL, 0, &c->preview);
    return REQUEST_PENDING;
}
