/* SPDX-License-Identifier: MIT */
#include "cli/serve/query.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "cli/serve/response.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

struct query {
    const struct query_parameter *parameters;
    unsigned seen; /* one bit for each parameter */
    char *why;
};

static char *store_query_value(const struct query_parameter *p, const char *value)
{
    if (p->text) {
        *p->text = value;
    } else if (p->list) {
        if (p->list->count == MAX_VALUES)
            return formatted_text("'%s' is given more than %d times", p->name, MAX_VALUES);
        p->list->items[p->list->count++] = value;
    } else {
        *p->flag = strcmp(value, "1") == 0 || strcmp(value, "true") == 0;
        if (!*p->flag && strcmp(value, "0") != 0 && strcmp(value, "false") != 0)
            return formatted_text("'%s' must be 0 or 1", p->name);
    }
    return NULL;
}

static char *take_query_parameter(struct query *q, const char *name, const char *value)
{
    if (!text_is_utf8(name, strlen(name)) || !text_is_utf8(value, strlen(value)))
        return or_exit(strdup("a parameter is not valid UTF-8"));
    for (unsigned i = 0; q->parameters[i].name; i++) {
        const struct query_parameter *p = &q->parameters[i];
        if (strcmp(p->name, name) != 0)
            continue;
        if (!*value)
            return formatted_text("'%s' needs a value", name);
        if (q->seen & 1u << i && !p->list)
            return formatted_text("'%s' is given twice", name);
        q->seen |= 1u << i;
        return store_query_value(p, value);
    }
    return formatted_text("there is no parameter '%s' here; /api/v1/openapi.json lists them", name);
}

static enum MHD_Result on_query_parameter(void *argument, enum MHD_ValueKind kind, const char *name,
                                          const char *value)
{
    struct query *q = argument;
    if (*name) /* "a=1&&b=2" has an empty one */
        q->why = take_query_parameter(q, name, value ? value : "");
    return q->why ? MHD_NO : MHD_YES;
}

char *query_read(struct MHD_Connection *connection, const struct query_parameter *parameters)
{
    struct query q = {.parameters = parameters};
    MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, on_query_parameter, &q);
    return q.why;
}

char *query_repair_time(const char *value)
{
    time_t at;
    char *text = value ? or_exit(strdup(value)) : NULL, *space = text ? strrchr(text, ' ') : NULL;
    if (space && !parse_point_in_time(text, time(NULL), &at))
        *space = '+';
    return text;
}

bool query_parse_time(const char *value, time_t now, time_t *ret)
{
    _cleanup_free_ char *text = query_repair_time(value);
    return parse_point_in_time(text, now, ret);
}

enum MHD_Result query_refuse(struct MHD_Connection *connection, char *why)
{
    const enum MHD_Result result = send_http_error(connection, MHD_HTTP_BAD_REQUEST, why);
    free(why);
    return result;
}
