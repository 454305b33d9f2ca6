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
    size_t cell_start; /* offset of the text of an unfinished cell, or 0 */
};

void table_begin(struct table *t, const struct column *columns);
/* Adds a copy of the next cell, which may have control characters. */
void table_add(struct table *t, const char *text);
/* These add a cell that is a list: its items, which may be none, and then its end. */
void table_add_item(struct table *t, const char *text);
void table_end_cell(struct table *t);
/* Prints the table, without the last column if that is empty in all rows, and releases it. Returns
 * an exit code. */
int table_print(const struct cli *cli, struct table *t);

#endif
