/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_CAUSES_H
#define ENGINE_PACEMAKER_CAUSES_H

#include <jansson.h>

#include "engine/engine.h"
#include "incident/incident.h"

/* Translates between the tracker of incidents and the adapter's lines. */

/* Returns the command `why`, or NULL if out of memory. */
json_t *causes_encode_question(const struct incident_question *q);
/* Passes on what the tracker needs of a report `state` before it resumes, and before the model has
 * the state. */
void causes_prepare_state(struct incidents *t, const json_t *report);
void causes_resume(struct incidents *t, int64_t recorded_until_ns, const json_t *report);
/* These pass on the reports `state`, `cause` and `fenced`, within a transaction. The model has the
 * state already. */
void causes_apply_state(struct incidents *t, const json_t *report);
void causes_apply_cause(struct incidents *t, const json_t *report);
void causes_apply_fencing(struct incidents *t, const json_t *report);

/* A kill travels as the `number` and `name` of COMMAND_DESCRIBE_NODE. */
enum told_kill { TOLD_KILL_NONE, TOLD_KILL_PLAIN, TOLD_KILL_NO_MEMORY };
/* Tells the leader that a process of this resource or daemon was killed here. Both strings are NULL
 * if the process is unknown. */
void causes_tell_kill(const struct engine_options *o, const char *owner, const char *what);

#endif
