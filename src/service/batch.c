/* SPDX-License-Identifier: MIT */
#include "service/batch.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/macro.h"

#define NEARBY 16 /* note_object() looks for a duplicate among this many last objects */

static_assert(MODEL_ROW_NOTE == JOURNAL_NOTE_TYPE && MODEL_ROW_ARCHIVE == JOURNAL_ARCHIVE_TYPE,
              "the model and the journal mean the same rows");

static int note_object(struct batch *b, enum object_type type, const char *key)
{
    for (size_t i = b->object_count; i > 0 && i + NEARBY > b->object_count; i--)
        if (b->objects[i - 1].type == type && strcmp(b->objects[i - 1].key, key) == 0)
            return 0;
    if (!ARRAY_RESERVE(b->objects, b->object_capacity, b->object_count + 1))
        return -ENOMEM;
    char *copy = strdup(key);
    if (!copy)
        return -ENOMEM;
    b->objects[b->object_count++] = (struct batch_object){.type = type, .key = copy};
    return 0;
}

int batch_put_object(struct batch *b, const struct object *o)
{
    return note_object(b, o->type, o->id);
}

int batch_encode(struct batch *b, const struct model *m)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    int r = 0;
    for (size_t i = 0; i < b->object_count && r == 0; i++) {
        const struct batch_object *it = &b->objects[i];
        buffer_clear(&json);
        r = model_row_encode(m, it->type, it->key, &json);
        if (r == 0)
            r = journal_batch_put(&b->rows, it->type, it->key,
                                  json.size > 0 ? (const char *)json.data : NULL, json.size);
    }
    return r;
}

static int add_changes(struct batch *b, const struct model_output *out)
{
    if (out->change_count == 0)
        return 0;
    uint64_t first = change_peek_revision(out->changes.data);
    if (b->rows.first_revision == 0)
        b->rows.first_revision = first;
    b->rows.last_revision = first + out->change_count - 1;
    return buffer_append(&b->rows.changes, out->changes.data, out->changes.size);
}

int batch_add(struct batch *b, const struct model_output *out, struct engine_action *actions)
{
    if (b->last_action)
        b->last_action->next = actions;
    else
        b->actions = actions;
    for (; actions; actions = actions->next)
        b->last_action = actions;
    int r = add_changes(b, out);
    for (size_t i = 0; r == 0 && i < out->stored_count; i++) {
        const struct stored_object *row = &out->stored[i];
        r = row->type == MODEL_ROW_ARCHIVE
                ? journal_batch_put(&b->rows, row->type, row->key, row->json,
                                    row->json ? strlen(row->json) : 0)
                : note_object(b, row->type, row->key);
    }
    return r;
}

void batch_wait(struct batch *b, struct pipeline_wait *w)
{
    w->next = NULL;
    if (b->last_wait)
        b->last_wait->next = w;
    else
        b->waits = w;
    b->last_wait = w;
}

bool batch_needs_commit(const struct batch *b)
{
    return b->object_count > 0 || b->rows.row_count > 0 || b->rows.changes.size > 0;
}

bool batch_is_empty(const struct batch *b)
{
    return !batch_needs_commit(b) && !b->actions && !b->waits;
}

void batch_answer(struct batch *b, uint32_t error)
{
    struct pipeline_wait *w = TAKE_PTR(b->waits);
    b->last_wait = NULL;
    while (w) {
        struct pipeline_wait *next = w->next;
        w->done(w, error);
        w = next;
    }
}

void batch_fini(struct batch *b)
{
    engine_actions_free(b->actions);
    journal_batch_fini(&b->rows);
    for (size_t i = 0; i < b->object_count; i++)
        free(b->objects[i].key);
    free(b->objects);
    *b = (struct batch){0};
}
