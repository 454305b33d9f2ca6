/* SPDX-License-Identifier: MIT */
#include "engine/preview_warning.h"

#include <errno.h>

#include "base/json_text.h"

int preview_add_warning(struct buffer *preview, const char *warning)
{
    json_auto_t *parsed = NULL;
    if (!warning)
        return 0;
    const int r = json_text_parse((const char *)preview->data, preview->size, NULL, &parsed);
    if (r < 0)
        return r;
    const char *first = json_string_value(json_object_get(parsed, "warning"));
    json_t *all = first ? json_sprintf("%s; %s", first, warning) : json_string(warning);
    if (json_object_set_new(parsed, "warning", all) < 0)
        return -ENOMEM;
    buffer_clear(preview);
    return json_text_append(parsed, preview);
}
