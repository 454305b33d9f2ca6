/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_JOURNAL_UNSEAL_H
#define TESTS_UNIT_JOURNAL_UNSEAL_H

/* Makes a journal one of schema 4, which has no checksums. Its lock file has to go too. SQLite 3.34 cannot drop a column. */
#define UNSEAL_SQL                                                                                 \
    "ALTER TABLE change RENAME COLUMN checksum TO unused;"                                         \
    "ALTER TABLE object RENAME COLUMN checksum TO unused;"                                         \
    "ALTER TABLE tail RENAME COLUMN checksum TO unused;"                                           \
    "DELETE FROM meta WHERE key IN ('checksum', 'has_runs') OR key GLOB 'run *';"                  \
    "INSERT INTO meta SELECT 'change_bytes', coalesce(sum(size), 0) FROM change;"                  \
    "UPDATE meta SET value = 4 WHERE key = 'schema';"

#endif
