/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_JOURNAL_CHECK_H
#define TESTS_UNIT_JOURNAL_CHECK_H

#include "journal/journal.h"

/* SQLite's integrity check, and whether all changes are there and can be decoded. 0, -EBADMSG,
 * -errno */
int journal_check(struct journal *j);

#endif
