/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_JOURNAL_DUMP_H
#define TESTS_UNIT_JOURNAL_DUMP_H

#include "journal/journal.h"

/* Appends what must be the same in the journals of all nodes, as text: the applied entry, rows and
 * changes from revision `from` on. Nothing that belongs to this one file, and no tail. */
int journal_dump(struct journal *j, uint64_t from, struct buffer *out);

#endif
