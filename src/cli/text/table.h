/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_TABLE_H
#define CLI_TEXT_TABLE_H

#include "base/buffer.h"
#include "cli/cli.h"

#define MAX_COLUMNS 16

struct column {
    const char *title; /* NULL ends an array */
    const char *key;   /* key in the JSON object of a row; the column "state" has colours */
};

/* A table for people. It gets its cells row by row, and keeps them until the widths are known. */
struct table {
    const struct column *columns;
    size_t column_count;
    size_t next_column, row_count;
    int widths[MAX_COLUMNS];
    bool uses_last_column;
    struct buffer cells;
};

void table_begin(struct table *t, const struct column *columns);
/* Adds a copy of the next cell, which may have control characters. */
void table_add(struct table *t, const char *text);
/* Prints the table, without the last column if that is empty in all rows, and releases it. Returns
 * an exit code. */
int table_print(const struct cli *cli, struct table *t);

#endif
