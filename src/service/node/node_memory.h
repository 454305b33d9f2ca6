/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_NODE_MEMORY_H
#define SERVICE_NODE_NODE_MEMORY_H

#include <jansson.h>

#include "model/model.h"

/* Keeps what this node has seen for the disk guard, across restarts: the file systems that device
 * names last stood for, and the nodes whose service it has met. It is no part of the journal, so it
 * works with peers of any release. These functions are thread-safe, and only the first waits for
 * the disk. */

/* Reads the file, and keeps it up to date from now on. A missing or damaged one counts as empty. */
void node_memory_load(const char *state_dir);

/* Remembers the identities in an answer to IDENTIFY_DISKS, and adds DISKS_LAST_KNOWN. Each question
 * has all names that are in use, so the others are forgotten. This and the next function return 0
 * or -ENOMEM. */
int node_memory_complete_disks(json_t *answer);
int node_memory_note_disk(const char *name, const char *identity);

void node_memory_note_peer(uint32_t node);
bool node_memory_has_peer(const struct node *n);
/* Forgets the nodes that the cluster no longer has, because a new one may get the id. */
void node_memory_forget_former_peers(const struct model *m);

#endif
