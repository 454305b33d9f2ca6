/* SPDX-License-Identifier: MIT */
#include "cli/text/times.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

/* This file reads and formats points in time, in this program's time zone. The C library handles
 * the calendar and daylight saving. The program `date` knows more words, but takes "2h" for a time
 * zone and 01/02 for January. */

/* Returns the time of these fields. If the clock shows that hour twice, it returns the first. */
static time_t time_of_fields(const struct tm *fields)
{
    struct tm summer = *fields, any = *fields;
    summer.tm_isdst = 1;
    any.tm_isdst = -1;
    const time_t first = mktime(&summer), at = mktime(&any);
    return summer.tm_isdst == 1 && summer.tm_hour == fields->tm_hour &&
                   summer.tm_min == fields->tm_min
               ? first
               : at;
}

/* Moves *day back by this many days, to midnight. */
static void go_back_days(struct tm *day, int days)
{
    day->tm_mday -= days;
    day->tm_hour = 12; /* noon exists on every day */
    day->tm_isdst = -1;
    mktime(day);
    day->tm_hour = 0;
}

/* A time as it was typed. One that recurs, such as "18:00", "Monday" or "Dec 3", stands for its
 * latest occurrence. */
struct typed_time {
    time_t at;
    bool is_whole_day; /* it has no time of day */
    int recurs_days;   /* the next occurrence follows within this many days; 0 if there is none */
};

static bool is_real_day(const struct tm *day)
{
    struct tm real = *day;
    go_back_days(&real, 0);
    return real.tm_mday == day->tm_mday;
}

/* Reads "Dec 3" as the latest such day. Returns the rest of the text, or NULL. */
static const char *take_day_of_year(const char *text, struct tm *day)
{
    struct tm given = *day;
    const char *rest = strptime(text, "%b %d", &given);
    if (!rest || isdigit((unsigned char)*rest))
        return NULL;
    if (given.tm_mon * 32 + given.tm_mday > day->tm_mon * 32 + day->tm_mday)
        given.tm_year--;
    if (!is_real_day(&given))
        return NULL;
    *day = given;
    return rest + (*rest == ',');
}

/* Reads "today", "yesterday", the latest day such as "Monday" or "Dec 3", or "2026-12-24". Returns
 * the rest of the text, or NULL if it begins with no day. */
static const char *take_day(const char *text, struct tm *day, int *ret_recurs_days)
{
    struct tm given = *day;
    const char *rest;
    *ret_recurs_days = 0;
    if (strncasecmp(text, "today", 5) == 0)
        return text + 5;
    if (strncasecmp(text, "yesterday", 9) == 0) {
        go_back_days(day, 1);
        return text + 9;
    }
    if ((rest = strptime(text, "%a", &given))) {
        go_back_days(day, (day->tm_wday - given.tm_wday + 7) % 7);
        *ret_recurs_days = 7;
        return rest;
    }
    if ((rest = take_day_of_year(text, day))) {
        *ret_recurs_days = 366;
        return rest;
    }
    rest = is_ambiguous_date(text) ? NULL : strptime(text, "%Y-%m-%d", &given);
    if (!rest || !is_real_day(&given))
        return NULL;
    *day = given;
    return rest;
}

/* Reads "18:00" or "18:00:05.123". Returns the rest of the text, or NULL if it begins with no time
 * of day. */
static const char *take_clock(const char *text, struct tm *fields)
{
    const char *rest = strptime(text, "%H:%M:%S", fields);
    if (!rest)
        return strptime(text, "%H:%M", fields);
    return *rest == '.' ? rest + 1 + strspn(rest + 1, "0123456789") : rest;
}

/* Reads "UTC", "Z", "+05:30", "+0530" or "+05", as seconds east of UTC. The %z of musl would refuse
 * the colon. */
static bool parse_time_zone(const char *text, long *ret_offset)
{
    static const char *const formats[] = {"%H:%M", "%H%M", "%H"};
    *ret_offset = 0;
    if (*text != '+' && *text != '-')
        return strcmp(text, "UTC") == 0 || strcmp(text, "Z") == 0;
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        struct tm zone = {0};
        const char *end = strptime(text + 1, formats[i], &zone);
        if (end && !*end) {
            *ret_offset = (*text == '-' ? -60L : 60L) * (zone.tm_hour * 60 + zone.tm_min);
            return true;
        }
    }
    return false;
}

/* Reads "2h ago", or "2h". */
static bool parse_ago(const char *text, time_t now, time_t *ret)
{
    const char *ago = strcasestr(text, "ago"), *end = ago ? ago : text + strlen(text);
    if (end == text || (ago ? ago[3 + strspn(ago + 3, " ")] : !isalpha((unsigned char)end[-1])))
        return false;
    char *duration = or_exit(strndup(text, (size_t)(end - text)));
    double ms;
    const bool is_good = parse_long_duration(duration, &ms);
    free(duration);
    if (is_good)
        *ret = ms / 1000 < (double)now ? now - (time_t)(ms / 1000) : 0;
    return is_good;
}

static bool parse_typed_time(const char *text, time_t now, struct typed_time *ret)
{
    struct tm fields;
    *ret = (struct typed_time){.at = now};
    text += strspn(text, " ");
    if ((strncasecmp(text, "now", 3) == 0 && !text[3 + strspn(text + 3, " ")]) ||
        parse_ago(text, now, &ret->at))
        return true;
    localtime_r(&now, &fields);
    fields.tm_hour = fields.tm_min = fields.tm_sec = 0;
    const char *day = take_day(text, &fields, &ret->recurs_days), *rest = day ? day : text;
    rest += *rest == 'T' ? 1 : strspn(rest, " ");
    if (day && !*rest) {
        ret->at = time_of_fields(&fields);
        ret->is_whole_day = true;
        return true;
    }
    rest = take_clock(rest, &fields);
    if (!rest)
        return false;
    rest += strspn(rest, " ");
    if (*rest) { /* a time zone follows, as in JSON */
        long offset;
        if (!day || !parse_time_zone(rest, &offset))
            return false;
        ret->at = timegm(&fields) - offset;
        return true;
    }
    ret->at = time_of_fields(&fields);
    if (!day)
        ret->recurs_days = 1;
    if (!day && ret->at > now) { /* the time has not come today, so yesterday's is meant */
        const struct tm clock = fields;
        go_back_days(&fields, 1);
        fields.tm_hour = clock.tm_hour;
        ret->at = time_of_fields(&fields);
    }
    return true;
}

bool parse_point_in_time(const char *text, time_t now, time_t *ret)
{
    struct typed_time typed;
    if (!parse_typed_time(text, now, &typed))
        return false;
    *ret = typed.at;
    return true;
}

bool is_ambiguous_date(const char *text)
{
    text += strspn(text, " ");
    const size_t digits = strspn(text, "0123456789");
    const char *next = text + digits;
    if (digits == 0 || digits > 3 || !*next || !strchr("-./", *next) ||
        !isdigit((unsigned char)next[1]))
        return false;
    return *next != '.' || next[1 + strspn(next + 1, "0123456789")] == '.'; /* "1.5h" is no date */
}

char *describe_bad_time(const char *option, const char *text)
{
    if (is_ambiguous_date(text))
        return formatted_text(
            "%s: the date '%s' is ambiguous; write it as YYYY-MM-DD, or as in 'Dec 24'", option,
            text);
    return formatted_text(
        "%s must be a time such as 1w, '2h ago', 18:00, 'yesterday 18:00', 'Dec 24' or "
        "'2026-12-24 18:00', not '%s'",
        option, text);
}

/* ---- periods ---- */

/* Returns the last second of the local day that is this many days after a time. */
static time_t end_of_day(time_t at, int days_later)
{
    struct tm fields;
    localtime_r(&at, &fields);
    go_back_days(&fields, -1 - days_later);
    fields.tm_min = fields.tm_sec = 0;
    return time_of_fields(&fields) - 1;
}

/* Returns the first reading of `until` with which the period is not empty, or else the plain
 * one. */
static time_t find_period_end(const char *text, struct typed_time until, time_t since)
{
    if (until.at > since || (until.at == since && !until.is_whole_day))
        return until.at;
    if (until.is_whole_day && end_of_day(until.at, 0) >= since)
        return end_of_day(until.at, 0);
    struct typed_time next;
    return until.recurs_days > 0 &&
                   parse_typed_time(text, end_of_day(until.at, until.recurs_days), &next)
               ? next.at
               : until.at;
}

static int64_t limited_nanoseconds(time_t at)
{
    return MIN(MAX((int64_t)at, 0), INT64_MAX / NS_PER_S - 1) * NS_PER_S;
}

const char *parse_period(const char *since, const char *until, time_t now, struct period *ret)
{
    struct typed_time first = {0}, last;
    if (since && !parse_typed_time(since, now, &first))
        return since;
    if (until && !parse_typed_time(until, now, &last))
        return until;
    *ret = (struct period){.since_ns = limited_nanoseconds(first.at)};
    if (until) /* its whole second counts, because tables show whole seconds */
        ret->until_ns =
            limited_nanoseconds(since ? find_period_end(until, last, first.at) : last.at) +
            NS_PER_S - 1;
    return NULL;
}

bool parse_json_time(const char *text, int64_t *ret_ms)
{
    struct tm fields = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &fields);
    if (!rest)
        return false;
    int64_t ms = 0;
    rest += *rest == '.';
    for (int i = 0; i < 3; i++)
        ms = 10 * ms + (isdigit((unsigned char)*rest) ? *rest++ - '0' : 0);
    *ret_ms = (int64_t)timegm(&fields) * 1000 + ms;
    return true;
}

/* ---- times that are shown ---- */

/* Sets the local fields of a time. Returns whether it is in this year. */
static bool read_local_fields(int64_t at_ms, struct tm *fields)
{
    const time_t at = (time_t)(at_ms / 1000), now = time(NULL);
    struct tm today;
    localtime_r(&now, &today);
    localtime_r(&at, fields);
    return fields->tm_year == today.tm_year;
}

char *local_day_text(int64_t at_ms)
{
    struct tm fields;
    char text[32];
    const bool is_this_year = read_local_fields(at_ms, &fields);
    strftime(text, sizeof(text), is_this_year ? "%b" : "%Y-%m-%d", &fields);
    return is_this_year ? formatted_text("%s %d", text, fields.tm_mday) : or_exit(strdup(text));
}

char *local_moment_text(int64_t at_ms)
{
    struct tm fields;
    char text[32];
    const bool is_this_year = read_local_fields(at_ms, &fields);
    strftime(text, sizeof(text), is_this_year ? "%b %d %H:%M:%S" : "%Y-%m-%d %H:%M:%S", &fields);
    return or_exit(strdup(text));
}

char *local_clock_text(int64_t at_ms)
{
    struct tm fields;
    read_local_fields(at_ms, &fields);
    return formatted_text("%02d:%02d:%02d.%03d", fields.tm_hour, fields.tm_min, fields.tm_sec,
                          (int)(at_ms % 1000));
}

char *local_time_text(time_t at)
{
    struct tm fields, today;
    const time_t now = time(NULL);
    char text[32];
    localtime_r(&now, &today);
    localtime_r(&at, &fields);
    const bool is_today = fields.tm_yday == today.tm_yday && fields.tm_year == today.tm_year;
    strftime(text, sizeof(text), is_today ? "%H:%M:%S" : "%Y-%m-%d %H:%M:%S", &fields);
    return or_exit(strdup(text));
}
