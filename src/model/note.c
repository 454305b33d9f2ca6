/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/json_text.h"
#include "model/internal.h"

/* Keeps what the layers above derive from the objects. The model stores and replicates it, and
 * reads little of it. */

const struct map *model_notes(const struct model *m)
{
    return m->notes;
}

int model_parse_note(const struct model *m, const char *key, json_t **ret)
{
    const char *note = map_get(m->notes, key);
    const int r = note ? json_text_parse(note, strlen(note), NULL, ret) : 0;
    return r == -ENOMEM ? r : 0;
}

int note_set(struct model *m, const char *key, const char *json, size_t size)
{
    free(map_remove(m->notes, key));
    if (!json)
        return 0;
    char *copy = strndup(json, size);
    const int r = copy ? map_put(m->notes, key, copy) : -ENOMEM;
    if (r < 0)
        free(copy);
    return r;
}

void notes_free(struct model *m)
{
    for (struct map_entry *e = m->notes ? map_first(m->notes) : NULL; e; e = map_next(m->notes, e))
        free(e->value);
    map_destroy(m->notes);
}

void model_record_note(struct model *m, const char *key, const struct buffer *json)
{
    const char *old = map_get(m->notes, key);
    if (json && buffer_failed(json)) {
        model_fail(m);
        return;
    }
    if (json ? old && strlen(old) == json->size && memcmp(old, json->data, json->size) == 0 : !old)
        return;
    check_result(m,
                 note_set(m, key, json ? (const char *)json->data : NULL, json ? json->size : 0));
    store_row(m, MODEL_ROW_NOTE, key, NULL);
}

void model_record_json_note(struct model *m, const char *key, const json_t *value)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    json_text_append(value, &json);
    model_record_note(m, key, &json);
}

void model_record_archive_row(struct model *m, const char *key, const struct buffer *json)
{
    const size_t index = m->out->stored_count;
    if (json && buffer_failed(json))
        model_fail(m);
    else
        store_row(m, MODEL_ROW_ARCHIVE, key, NULL);
    if (json && m->out->stored_count > index)
        m->out->stored[index].json = check_memory(m, strndup((const char *)json->data, json->size));
}
