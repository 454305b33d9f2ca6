/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_REQUEST_NOTE_H
#define ENGINE_PACEMAKER_REQUEST_NOTE_H

#include <jansson.h>

#include "model/model.h"

/* A request that has begun and has no answer yet has a note in the model, so that the next leader
 * can finish it. The note has the command without its data, and the adapter's last intent. A
 * request without a note has changed nothing. */

/* These two run within a transaction. `intent` is NULL if only the start order remains to be
 * written. */
void request_note_store(struct model *m, const struct model_command *in, const json_t *intent);
void request_note_remove(struct model *m, const char *request_id);

/* Returns false if out of memory. */
bool request_note_exists(const struct model *m, const char *request_id);

typedef int request_note_found(void *context, const struct model_command *in, json_t *intent);
/* Calls found() for each note, until it fails. Returns 0 or -errno. */
int request_notes_read(const struct model *m, request_note_found *found, void *context);

#endif
