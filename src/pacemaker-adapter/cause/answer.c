/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/answer.h"

#include <string.h>

json_t *cause_answer_create(enum incident_cause kind, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    g_autofree char *summary = g_strdup_vprintf(format, args);
    va_end(args);
    return json_must(
        json_pack("{s:s, s:b, s:s}", "cause", incident_cause_names[kind], "planned",
                  kind == CAUSE_REQUEST || kind == CAUSE_STANDBY || kind == CAUSE_CONFIGURATION,
                  "summary", summary));
}

bool cause_answer_is(const json_t *answer, enum incident_cause kind)
{
    return strcmp(json_text_field(answer, "cause"), incident_cause_names[kind]) == 0;
}

void cause_answer_set(json_t *answer, const char *field, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);
    va_end(args);
    json_set_text(answer, field, text);
}

void cause_answer_set_author(json_t *answer, const json_t *author)
{
    const char *user = json_text_field(author, "user");
    const char *program = json_text_field(author, "program");
    if (strcmp(program, ADAPTER_NAME) == 0) {
        /* The user of the adapter is not the one who asked. */
        json_set_value(answer, "own", json_true());
        cause_answer_set(answer, "summary", "%s on request", json_text_field(answer, "summary"));
        return;
    }
    if (*user)
        json_set_text(answer, "by", user);
    cause_answer_set(answer, "summary", "%s%s%s%s%s", json_text_field(answer, "summary"),
                     *user ? " by " : "", user, *program ? " with " : "", program);
}

json_t *cause_answer_add_step(json_t *answer, const char *kind, const char *text, const char *node,
                              int64_t ago_ms, int64_t duration_ms)
{
    json_t *step =
        json_must(json_pack("{s:s, s:s, s:s*, s:I, s:I}", "kind", kind, "text", text, "node", node,
                            "ago_ms", (json_int_t)ago_ms, "duration_ms", (json_int_t)duration_ms));
    if (!json_object_get(answer, "steps"))
        json_set_value(answer, "steps", json_array());
    if (json_array_append_new(json_object_get(answer, "steps"), step) < 0)
        abort();
    return step;
}

void cause_answer_add_monitor(json_t *answer, const char *node, int64_t unnoticed_ms)
{
    const int64_t tenths = (unnoticed_ms + 50) / 100;
    g_autofree char *text =
        g_strdup_printf("a monitor found the failure, which may have happened up to %g s earlier",
                        (double)tenths / 10);
    json_set_value(cause_answer_add_step(answer, "notice", text, node, 0, 0), "estimated",
                   json_true());
    json_set_value(answer, "unnoticed_ms", json_integer(unnoticed_ms));
}
