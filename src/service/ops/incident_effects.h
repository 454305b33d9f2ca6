/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_INCIDENT_EFFECTS_H
#define SERVICE_OPS_INCIDENT_EFFECTS_H

#include "base/buffer.h"
#include "incident/archive.h"
#include "journal/journal.h"

/* Finds the incidents that the outages of nodes have caused. They are derived for each query and
 * not stored, so the outages of earlier releases have them too. The functions that return a number
 * return 0 or -errno. */

struct outage_effects {
    struct buffer outages; /* the outages in the order in which they were added */
};

/* Adds an outage, given as its stored JSON and the period of its index row. */
int outage_effects_add(struct outage_effects *e, const char *json, size_t size,
                       struct archive_period period);
/* Searches the incidents once for all outages that were added. It reads the disk. */
int outage_effects_search(struct outage_effects *e, struct journal *j);
/* Adds the field "affected" to the JSON of the outage with this index. That JSON must be the end of
 * `json`. */
void outage_effects_put(const struct outage_effects *e, size_t index, struct buffer *json);
void outage_effects_fini(struct outage_effects *e);

#endif
