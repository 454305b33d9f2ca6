/* SPDX-License-Identifier: MIT */
#include "cli/text/quantity.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/duration.h"
#include "base/time_property.h"
#include "cli/text/text.h"

/* This file reads numbers and durations as people type them, and formats them. */

#define SECOND_MS 1000.0
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)
#define ROUNDING 1e-6 /* in floating point 2.3 s are slightly less than 2300 ms */
#define LONGEST_NUMBER 32
#define DIGITS "0123456789"

bool parse_unsigned(const char *text, uint64_t *ret)
{
    char *end;
    const bool is_hex = strpbrk(text, "xX");
    errno = 0;
    unsigned long long n = strtoull(text, &end, is_hex ? 16 : 10);
    if (errno || end == text || *end || strchr(text, '-'))
        return false;
    *ret = n;
    return true;
}

/* Reads the unit at *text and advances *text. Returns the unit in milliseconds, or 0 if there is
 * none. */
static double take_unit(const char **text)
{
    static const struct {
        const char *names;
        double ms;
    } units[] = {
        {" ms msec msecs millisecond milliseconds ", 1},
        {" s sec secs second seconds ", SECOND_MS},
        {" m min mins minute minutes ", MINUTE_MS},
        {" h hr hrs hour hours ", HOUR_MS},
        {" d day days ", 24 * HOUR_MS},
        {" w week weeks ", 7 * 24 * HOUR_MS},
    };
    char word[LONGEST_NUMBER];
    size_t length = 0;
    while (isalpha((unsigned char)(*text)[length]))
        length++;
    if (length == 0 || length > sizeof(word) - 3)
        return 0;
    snprintf(word, sizeof(word), " %.*s ", (int)length, *text);
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        if (strcasestr(units[i].names, word)) {
            *text += length;
            return units[i].ms;
        }
    return 0;
}

/* Reads the number at *text and advances *text. It takes all forms of strtod(), because programs
 * print "5e-05". "0,5" is a half; "1,500" is refused, because it may also mean 1500. */
static bool take_decimal(const char **text, double *ret)
{
    char *copy = or_exit(strdup(*text)), *comma = copy + strspn(copy, DIGITS), *end;
    const size_t decimals = *comma == ',' ? strspn(comma + 1, DIGITS) : 0;
    if (decimals != 0 && decimals != 3)
        *comma = '.';
    *ret = strtod(copy, &end);
    const size_t length = (size_t)(end - copy);
    free(copy);
    *text += length;
    return length > 0 && *ret >= 0 && isfinite(*ret);
}

/* Reads times such as "90s", "5 min", "0,5h" and "1h 30m". A number without a unit counts in
 * plain_ms. */
static bool parse_time_span(const char *text, double plain_ms, double *ret_ms)
{
    double all = 0, n;
    bool has_unit = false;
    do {
        text += strspn(text, " \t");
        if (!take_decimal(&text, &n))
            return false;
        text += strspn(text, " \t");
        double unit = take_unit(&text);
        if (unit == 0 && (*text || has_unit))
            return false;
        has_unit = unit > 0;
        all += n * (has_unit ? unit : plain_ms);
        text += strspn(text, " \t");
    } while (*text);
    *ret_ms = all;
    return true;
}

char *read_duration(const char *text, DWORD *ret_ms)
{
    double ms;
    if (!parse_time_span(text, SECOND_MS, &ms))
        return formatted_text("'%s' is not a duration like 500ms, 30s, 5m or 1h", text);
    if (ms >= INFINITE)
        return formatted_text("'%s' is longer than 49 days", text);
    *ret_ms = (DWORD)(ms + ROUNDING);
    return NULL;
}

bool parse_long_duration(const char *text, double *ret_ms)
{
    return parse_time_span(text, SECOND_MS, ret_ms);
}

char *duration_text(int64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    return formatted_text("%s", duration_format(ms, text));
}

/* ---- properties ---- */

/* Returns the number of whole hours in "22:00", or -1. */
static int parse_hour(const char *text)
{
    int hour = -1, minute = -1, end = 0;
    return sscanf(text, "%2d:%2d%n", &hour, &minute, &end) == 2 && !text[end] && minute == 0 ? hour
                                                                                             : -1;
}

char *read_common_time(const char *name, const char *text, uint64_t *ret)
{
    const struct time_property *p = find_time_property(name);
    double ms;
    if (!p)
        return formatted_text("'%s' does not fit '%s', which is a whole number", text, name);
    if (p->unit_ms == 0) {
        int hour = parse_hour(text);
        *ret = (uint64_t)hour;
        return hour >= 0 ? NULL
                         : formatted_text("'%s' does not fit '%s', which is an hour from 0 to 23",
                                          text, name);
    }
    if (!parse_time_span(text, p->unit_ms, &ms))
        return formatted_text(
            "'%s' does not fit '%s', which is a time like 30s, 5m or 1h; a plain number is in %s",
            text, name, p->unit);
    const double units = ms / p->unit_ms;
    if (units >= UINT32_MAX)
        return formatted_text("'%s' does not fit '%s': it is too long; the maximum is %" PRIu32
                              " %s",
                              text, name, UINT32_MAX - 1, p->unit);
    *ret = (uint64_t)(units + ROUNDING);
    if (units - (double)*ret > ROUNDING)
        return formatted_text("'%s' does not fit '%s', which counts in steps of 1 %s", text, name,
                              p->unit);
    return NULL;
}

char *short_time_warning(const char *name, const char *text)
{
    const struct time_property *p = find_time_property(name);
    uint64_t number;
    if (p && parse_unsigned(text, &number) && number > 0 && (double)number < p->shortest)
        return formatted_text("%s=%s is %s %s; for seconds: %s=%ss", p->name, text, text, p->unit,
                              p->name, text);
    return NULL;
}

char *common_number_text(const char *name, uint64_t number)
{
    char text[COMMON_NUMBER_SIZE];
    return or_exit(strdup(common_number_format(name, number, text)));
}
