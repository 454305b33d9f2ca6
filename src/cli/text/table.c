/* SPDX-License-Identifier: MIT */
#include "cli/text/table.h"

#include <limits.h>
#include <stdio.h>

#include "base/quote.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

#define ROOM_FOR_TEXT 30 /* with fewer columns left, a row's last cell wraps to the left edge */
#define OUTPUT_SIZE (60u << 10) /* rows are written in pieces that fit into a pipe */

/* The printable text of a cell follows this in the table, with its NUL. */
struct cell_head {
    uint32_t size;
    int width;
};

struct cell {
    struct cell_head head;
    const char *text;
};

void table_begin(struct table *t, const struct column *columns)
{
    *t = (struct table){.columns = columns};
    while (columns[t->column_count].title)
        t->column_count++;
    PRE(t->column_count <= MAX_COLUMNS);
    for (size_t c = 0; c < t->column_count; c++)
        table_add(t, columns[c].title);
    t->uses_last_column = false;
}

static void count_table_cell(struct table *t, struct cell_head head)
{
    t->widths[t->next_column] = MAX(t->widths[t->next_column], head.width);
    if (++t->next_column < t->column_count)
        return;
    t->next_column = 0;
    t->row_count++;
    t->uses_last_column |= head.size > 0;
}

void table_add(struct table *t, const char *text)
{
    size_t size = 0;
    while (text[size] >= ' ' && text[size] <= '~')
        size++;
    if (t->cell_start || text[size]) {
        table_add_item(t, text);
        table_end_cell(t);
        return;
    }
    /* Nearly all cells need no escapes, and have one column for each byte. */
    const struct cell_head head = {(uint32_t)size, (int)size};
    buffer_append(&t->cells, &head, sizeof(head));
    or_exit(buffer_append(&t->cells, text, size + 1) == 0 ? t : NULL);
    count_table_cell(t, head);
}

void table_add_item(struct table *t, const char *text)
{
    if (t->cell_start) {
        buffer_append(&t->cells, ", ", 2);
    } else {
        buffer_append(&t->cells, &(struct cell_head){0}, sizeof(struct cell_head));
        t->cell_start = t->cells.size;
    }
    quote_append_for_terminal(&t->cells, text, strlen(text), "");
}

void table_end_cell(struct table *t)
{
    if (!t->cell_start)
        table_add_item(t, "");
    struct cell_head head;
    const size_t start = t->cell_start;
    t->cell_start = 0;
    or_exit(buffer_append(&t->cells, "", 1) == 0 ? t : NULL);
    head.size = (uint32_t)(t->cells.size - 1 - start);
    head.width = text_width((const char *)t->cells.data + start);
    memcpy(t->cells.data + start - sizeof(head), &head, sizeof(head));
    count_table_cell(t, head);
}

static void write_rows(struct buffer *rows)
{
    or_exit(buffer_failed(rows) ? NULL : rows);
    if (rows->size > 0)
        fwrite(rows->data, 1, rows->size, stdout);
    buffer_clear(rows);
}

static void append_blanks(struct buffer *out, size_t count)
{
    if (count == 0 || buffer_reserve(out, count) < 0)
        return;
    INVARIANT(out->data);
    memset(out->data + out->size, ' ', count);
    out->size += count;
}

/* Appends a row up to its last cell that is not empty. Only a terminal has an edge to wrap at. */
static void append_row(const struct cli *cli, const struct table *t, const struct cell *row,
                       size_t count, struct buffer *out)
{
    const int edge = terminal_width();
    while (count > 1 && row[count - 1].head.size == 0)
        count--;
    for (size_t c = 0, column = 0; c < count; column += (size_t)t->widths[c++] + 2) {
        const bool is_last = c + 1 == count;
        const bool is_state = cli->color && strcmp(t->columns[c].key, "state") == 0;
        const char *color = is_state ? color_of_state(cli, row[c].text) : "";
        if (*color)
            buffer_append(out, color, strlen(color));
        if (is_last && edge != INT_MAX) {
            write_rows(out);
            print_wrapped(row[c].text, (int)column,
                          edge - (int)column > ROOM_FOR_TEXT ? (int)column : 4);
        } else {
            buffer_append(out, row[c].text, row[c].head.size);
        }
        append_blanks(out, is_last ? 0 : (size_t)(t->widths[c] - row[c].head.width));
        if (*color)
            buffer_append(out, COLOR_END(cli), strlen(COLOR_END(cli)));
        if (is_last)
            buffer_append(out, "\n", 1);
        else
            buffer_append(out, "  ", 2);
    }
}

int table_print(const struct cli *cli, struct table *t)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    const size_t shown = t->column_count - (t->row_count > 1 && !t->uses_last_column);
    const uint8_t *at = t->cells.data;
    for (size_t i = 0; i < t->row_count; i++) {
        struct cell row[MAX_COLUMNS] = {0};
        for (struct cell *c = row; c < row + t->column_count; c++) {
            memcpy(&c->head, at, sizeof(c->head));
            c->text = (const char *)at + sizeof(c->head);
            at += sizeof(c->head) + c->head.size + 1;
        }
        append_row(cli, t, row, shown, &out);
        if (out.size >= OUTPUT_SIZE)
            write_rows(&out);
    }
    write_rows(&out);
    buffer_fini(&t->cells);
    return flush_output();
}
