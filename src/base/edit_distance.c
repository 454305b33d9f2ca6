/* SPDX-License-Identifier: MIT */
#include "base/edit_distance.h"

#include <ctype.h>
#include <string.h>

static bool is_same_letter(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

size_t edit_distance(const char *a, const char *b)
{
    const size_t width = strlen(b);
    size_t rows[3][LONGEST_SLIPS + 1];
    if (width > LONGEST_SLIPS || strlen(a) > LONGEST_SLIPS)
        return LONGEST_SLIPS;
    size_t *before = rows[0], *above = rows[1], *row = rows[2];
    for (size_t k = 0; k <= width; k++)
        above[k] = k;
    for (size_t i = 1; a[i - 1]; i++) {
        row[0] = i;
        for (size_t k = 1; k <= width; k++) {
            size_t best = above[k - 1] + !is_same_letter(a[i - 1], b[k - 1]);
            if (above[k] + 1 < best)
                best = above[k] + 1;
            if (row[k - 1] + 1 < best)
                best = row[k - 1] + 1;
            if (i > 1 && k > 1 && is_same_letter(a[i - 1], b[k - 2]) &&
                is_same_letter(a[i - 2], b[k - 1]) && before[k - 2] + 1 < best)
                best = before[k - 2] + 1;
            row[k] = best;
        }
        size_t *oldest = before;
        before = above;
        above = row;
        row = oldest;
    }
    return above[width];
}
