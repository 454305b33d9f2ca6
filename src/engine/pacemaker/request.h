/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_REQUEST_H
#define ENGINE_PACEMAKER_REQUEST_H

#include <jansson.h>

#include "base/buffer.h"
#include "model/model.h"

/* Turns a command into a line for the adapter. It checks the command against the model first, so
 * that errors are those of the embedded engine. Only a preview can start a group on another node,
 * and gets a second line in `next`; other callers pass NULL. Returns a Win32 code; success without
 * a line means that there is nothing to do. */
uint32_t request_encode(struct model *m, uint64_t number, const struct model_command *in,
                        struct buffer *line, struct buffer *next);

/* Does the same for a preview, in which a resource goes offline before it is deleted. */
uint32_t request_encode_preview(struct model *m, const struct model_command *in,
                                struct buffer *line, struct buffer *next);

/* Returns the ids of a list of objects, or NULL if out of memory. */
json_t *request_list_ids(const struct pointer_list *resources);

/* Appends a move without any check. `n` may be NULL, and `token` is that of its preview, or 0.
 * Returns a Win32 code. */
uint32_t request_encode_move(const struct group *g, const struct node *n, uint64_t token,
                             uint64_t number, struct buffer *line);

/* Appends the request that gives Pacemaker the model's start order. Returns a Win32 code. */
uint32_t request_start_order(const struct model *m, uint64_t number, struct buffer *line);

/* Appends a request for each group of the report that failures must no longer move, or may move
 * again. Returns a Win32 code. */
uint32_t request_hold(const struct model *m, uint64_t number, const json_t *report,
                      struct buffer *lines);

#endif
