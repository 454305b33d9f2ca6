/* SPDX-License-Identifier: MIT */
#ifndef MODEL_STORE_H
#define MODEL_STORE_H

#include <jansson.h>

#include "model/internal.h"

int store_append_texts(struct buffer *b,
                       /* Appends each text with its NUL; returns -EBADMSG for other items. */
                       const json_t *list);

/* load.c: the row of an object that is being loaded. */
struct loading {
    size_t loader; /* index of the loader for its type */
    uint64_t created;
    json_t *json;
    struct object *present; /* the object to update, or NULL for a new one */
};

/* Adds a row to m->loading. Returns 0, -EBADMSG or -ENOMEM. */
int load_prepare(struct model *m, enum object_type type, const char *key, const char *json,
                 size_t size, struct loading **ret);
/* Creates or updates the objects of all rows in m->loading, and frees the rows. The caller has
 * removed the names of present objects from the model's map. Returns 0, or -EBADMSG or -ENOMEM, and
 * then the model can only be destroyed. */
int load_all(struct model *m);

#endif
