/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_LOAD_H
#define SERVICE_LOAD_H

#include "feed/feed.h"
#include "journal/journal.h"
#include "model/model.h"

/* Fills the model and the feed from the journal, when the service starts and after a failure. */

/* Loads the model as of the journal's last commit. Returns 0 or -errno. After -EUCLEAN (the journal
 * is damaged) and -EBADMSG (its objects are as they were stored, but invalid) *ret_damage becomes a
 * malloc'ed text that says what is wrong. */
int load_model(struct journal *j, struct model **ret, char **ret_damage);
/* Loads the objects into a new model. After -EBADMSG model_damaged() names the invalid one. */
int load_objects(struct journal *j, struct model *m, int64_t last_time_ns);
/* Creates a feed with the newest changes, so that readers can continue in memory. Returns 0 or
 * -errno. */
int load_feed(struct journal *j, const struct model *m, uint32_t feed_size,
              struct feed_writer **ret);
/* Publishes the journal's changes from a revision on. Returns 0, -ENODATA at a damaged change, or
 * -errno. */
int load_changes(struct journal *j, const struct model *m, uint32_t feed_size, uint64_t from,
                 struct feed_writer *w);
void load_log_damaged_change(uint64_t revision);

#endif
