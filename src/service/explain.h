/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_EXPLAIN_H
#define SERVICE_EXPLAIN_H

#include "journal/journal.h"
#include "model/model.h"

/* Returns a malloc'ed sentence that says why the engine refused a command and what the user can do,
 * judging by the current model. Returns NULL if it has nothing to add to the code. */
char *explain_refusal(const struct model *m, const struct model_command *in, uint32_t code);

/* Does the same for a list of properties, whose object need not be in the model. */
char *explain_refused_list(const struct model *m, const struct object *o,
                           const struct model_command *in, uint32_t code);

/* Returns a malloc'ed sentence that names the limit which a refused command exceeds, or NULL if the
 * code means no limit. */
char *explain_limit(const struct model_command *in, uint32_t code);

/* Returns a malloc'ed sentence that says why changes of programs are refused while the engine
 * continues, or NULL. */
char *explain_no_room(enum journal_room room, const char *state_dir);

#endif
