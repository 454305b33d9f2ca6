/* SPDX-License-Identifier: MIT */
#include "cli/why/repeats.h"

#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/text/text.h"

#define LONG_TEXT 80   /* a text with more bytes is printed only once */
#define KEPT_PREFIX 34 /* this leaves room for the reference in a row of 80 columns */

/* Only these numbers may differ between attempts. Others can be exit codes, or parts of names. */
#define PID "(process |pid[ =]|PID )[0-9]+|\\[[0-9]{4,}]" /* [404] would be a status */
#define PID_OR_CLOCK PID "|[0-9]{2}:[0-9]{2}:[0-9]{2}([.,][0-9]+)?"

/* Returns an array with a text for each row, which is equal for rows that say the same. */
static json_t *make_step_keys(const json_t *rows)
{
    json_t *keys = or_exit(json_array());
    regex_t varying;
    regmatch_t match;
    if (regcomp(&varying, PID_OR_CLOCK, REG_EXTENDED) != 0)
        or_exit(NULL);
    JSON_FOREACH (row, rows) {
        char *key = or_exit(strdup(json_text_field(row, "text")));
        for (char *at = key; regexec(&varying, at, 1, &match, 0) == 0; at += match.rm_so)
            memmove(at + match.rm_so, at + match.rm_eo, strlen(at + match.rm_eo) + 1);
        json_push(keys, json_take_text(key));
    }
    regfree(&varying);
    return keys;
}

static bool are_steps_alike(const json_t *keys, size_t a, size_t b)
{
    return json_equal(json_array_get(keys, a), json_array_get(keys, b));
}

/* Returns how often the `length` steps before `at` are repeated in full from there on. */
static size_t count_repetitions(const json_t *keys, size_t at, size_t length)
{
    size_t end = at;
    while (end < json_array_size(keys) && are_steps_alike(keys, end, end - length))
        end++;
    return (end - at) / length;
}

/* Returns the length of the shortest attempt whose repetitions at `at` take more than one row, or
 * 0. */
static size_t find_attempt_length(const json_t *keys, size_t at, size_t longest)
{
    for (size_t length = 1; length <= longest; length++)
        if (count_repetitions(keys, at, length) * length > 1)
            return length;
    return 0;
}

static json_t *make_repetition_row(const json_t *rows, size_t at, size_t length, size_t count)
{
    const json_t *last = json_array_get(rows, at + (count - 1) * length);
    _cleanup_free_ char *steps =
        length == 1 ? formatted_text("step") : formatted_text("%zu steps", length);
    char *text = count == 1 ? formatted_text("(the %s above, once more)", steps)
                            : formatted_text("(the %s above, %zu more times, last at %s)", steps,
                                             count, json_text_field(last, "time"));
    return json_pack("{s:s, s:s, s:o}", "time", json_text_field(json_array_get(rows, at), "time"),
                     "took", "", "text", json_take_text(text));
}

/* Returns a copy of a row, with only the first words of a long text that an earlier row has. */
static json_t *abridge_step(const json_t *rows, const json_t *keys, size_t at)
{
    json_t *row = or_exit(json_copy(json_array_get(rows, at)));
    const char *text = json_text_field(row, "text");
    size_t first = 0, kept = KEPT_PREFIX;
    while (first < at && !are_steps_alike(keys, first, at))
        first++;
    if (first == at || strlen(text) <= LONG_TEXT)
        return row;
    while (kept > 0 && text[kept] != ' ')
        kept--;
    json_put(row, "text",
             json_take_text(formatted_text("%.*s... (as at %s)", (int)kept, text,
                                           json_text_field(json_array_get(rows, first), "time"))));
    return row;
}

json_t *fold_repeated_steps(const json_t *rows)
{
    json_auto_t *keys = make_step_keys(rows);
    json_t *folded = or_exit(json_array());
    size_t shown = 0; /* "the steps above" can only be those since the last fold */
    for (size_t at = 0; at < json_array_size(rows);) {
        const size_t length = find_attempt_length(keys, at, shown);
        if (length == 0) {
            json_push(folded, abridge_step(rows, keys, at++));
            shown++;
            continue;
        }
        const size_t count = count_repetitions(keys, at, length);
        json_push(folded, or_exit(make_repetition_row(rows, at, length, count)));
        at += count * length;
        shown = 0;
    }
    return folded;
}
