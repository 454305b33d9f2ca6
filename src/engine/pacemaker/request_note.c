/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/request_note.h"

#include <errno.h>
#include <string.h>

#include "base/base64.h"
#include "base/map.h"
#include "base/text.h"

/* The note "request ID" is {"command": Base64 of model_command_encode(), "intent": {...}}. */
#define KEY_PREFIX "request "

void request_note_store(struct model *m, const struct model_command *in, const json_t *intent)
{
    _cleanup_(buffer_fini) struct buffer encoded = {0};
    _cleanup_(buffer_fini) struct buffer text = {0};
    _cleanup_free_ char *key = text_format(KEY_PREFIX "%s", in->request_id);
    struct model_command brief = *in;
    brief.size = 0;
    if (brief.kind == COMMAND_CREATE_OBJECTS) /* it ends alike, and release 1.9 knows this kind */
        brief.kind = COMMAND_CREATE_RESOURCE;
    if (brief.kind == COMMAND_ONLINE_GROUP || brief.kind == COMMAND_ONLINE_RESOURCE)
        brief.number = 0; /* the intent names what starts, and release 1.9 lacks ONLINE_ALONE */
    if (!key || model_command_encode(&brief, &encoded) < 0 ||
        base64_append(&text, encoded.data, encoded.size) < 0) {
        model_fail(m);
        return;
    }
    json_auto_t *note =
        json_pack("{s:s%, s:O*}", "command", (const char *)text.data, text.size, "intent", intent);
    model_record_json_note(m, key, note);
}

void request_note_remove(struct model *m, const char *request_id)
{
    _cleanup_free_ char *key = text_format(KEY_PREFIX "%s", request_id);
    if (key)
        model_record_note(m, key, NULL);
    else
        model_fail(m);
}

bool request_note_exists(const struct model *m, const char *request_id)
{
    _cleanup_free_ char *key = text_format(KEY_PREFIX "%s", request_id);
    return key && map_get(model_notes(m), key);
}

static int request_note_read(const struct model *m, const char *key, request_note_found *found,
                             void *context)
{
    json_auto_t *note = NULL;
    _cleanup_free_ uint8_t *encoded = NULL;
    struct model_command in;
    size_t size = 0;
    int r = model_parse_note(m, key, &note);
    const char *text = json_string_value(json_object_get(note, "command"));
    if (r == 0)
        r = text ? base64_decode(text, &encoded, &size) : -EBADMSG;
    if (r == 0)
        r = model_command_decode(encoded, size, &in);
    if (r < 0) /* the command of a later release waits for a leader that knows it */
        return r == -EBADMSG ? 0 : r;
    in.request_id = key + strlen(KEY_PREFIX);
    return found(context, &in, json_object_get(note, "intent"));
}

int request_notes_read(const struct model *m, request_note_found *found, void *context)
{
    const struct map *notes = model_notes(m);
    int r = 0;
    for (struct map_entry *e = map_first(notes); e && r == 0; e = map_next(notes, e))
        if (strncmp(e->key, KEY_PREFIX, strlen(KEY_PREFIX)) == 0)
            r = request_note_read(m, e->key, found, context);
    return r;
}
