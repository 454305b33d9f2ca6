/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_HOLDS_H
#define SERVICE_HOLDS_H

#include <jansson.h>

#include "service/service.h"

/* A hold is the turn of a port that is connected to this node. The node watches its program: it
 * gives up a silent one, reports a stuck one, and tells the leader of an exit. */

#define HOLDER_SIZE 384 /* enough for the longest name of a node, two numbers and a port's id */
#define PROGRAM_TEXT_SIZE 160

struct hold_report {
    const char *name, *holder;
    const struct principal *program;
    uint32_t wait_ms, overdue_ms; /* as in port/turn.h */
};

/* Records a turn that the leader has confirmed. Without memory each renewal goes to the leader. */
void hold_confirm(struct service *s, const struct hold_report *report);
/* Notes that the holder has asked again. Returns whether the present leader has confirmed this
 * wait. */
bool hold_renew(struct service *s, const struct hold_report *report);
/* Forgets the holds of a holder, or of all that begin with it, and looks for their programs' exit
 * soon. */
void holds_drop(struct service *s, const char *holder);
/* Looks for the exit of this node's programs that have a reader or its reservation. */
void holds_watch(struct service *s);
void holds_fini(struct service *s);

/* Writes the text by which this node recognizes a process later: `local` of cluster_reader. */
void hold_describe_process(const struct service *s, uint32_t pid, char ret[HOLDER_SIZE]);
/* Writes a text for people, such as "process 4711 (clusport)". */
void hold_describe_program(const struct principal *program, char ret[PROGRAM_TEXT_SIZE]);
/* These return 0, or -1 if out of memory. */
int holds_append_conditions(json_t *list, const struct service *s);
int holds_add_readers(const struct model *m, json_t *status); /* to ClusportGetJournalStatus() */

#endif
