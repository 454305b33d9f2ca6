/* SPDX-License-Identifier: MIT */
#include "base/part_warnings.h"

#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/macro.h"

void part_warnings_fini(struct part_warnings *w)
{
    for (size_t i = 0; i < w->kind_count; i++) {
        free(w->kinds[i].first_name);
        free(w->kinds[i].text);
    }
    *w = (struct part_warnings){};
}

void part_warnings_add(struct part_warnings *w, const char *name, const char *text)
{
    if (!text || !*text)
        return;
    for (size_t i = 0; i < w->kind_count; i++) {
        if (strcmp(w->kinds[i].text, text) == 0) {
            w->kinds[i].count++;
            return;
        }
    }
    _cleanup_free_ char *own_name = strdup(name), *own_text = strdup(text);
    if (w->kind_count == ARRAY_SIZE(w->kinds) || !own_name || !own_text)
        w->omitted++;
    else
        w->kinds[w->kind_count++] =
            (struct part_warning){TAKE_PTR(own_name), TAKE_PTR(own_text), .count = 1};
}

char *part_warnings_join(const struct part_warnings *w)
{
    _cleanup_(buffer_fini) struct buffer all = {};
    for (const struct part_warning *k = w->kinds; k < w->kinds + w->kind_count; k++) {
        buffer_printf(&all, "%s'%s'", all.size > 0 ? "; " : "", k->first_name);
        if (k->count > 1)
            buffer_printf(&all, " and %zu more", k->count - 1);
        buffer_printf(&all, ": %s", k->text);
    }
    if (all.size > 0 && w->omitted > 0)
        buffer_printf(&all, "; %zu more warnings are left out", w->omitted);
    if (all.size == 0 || buffer_append(&all, "", 1) < 0)
        return NULL;
    return (char *)buffer_take(&all, &(size_t){0});
}
