/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/rule.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "pacemaker-adapter/cib/xml.h"

/* ---- dates ---- */

#define DAY 86400

/* A time in the CIB. Durations are added to the calendar date, so the zone matters. */
struct moment {
    bool is_given, is_valid;
    int64_t at;
    int64_t zone; /* seconds east of UTC */
};

/* Reads "2026-03-01", "20260301", "2026-060" or "2026-W09-7". Returns what follows it, or NULL. */
static const char *read_date(const char *s, struct tm *t)
{
    const bool is_basic = strspn(s, "0123456789") >= 8;
    int year, a, b, used = 0;
    if (sscanf(s, is_basic ? "%4d%2d%2d%n" : "%4d-%2d-%2d%n", &year, &a, &b, &used) == 3) {
        t->tm_mon = a - 1;
        t->tm_mday = b;
    } else if (sscanf(s, "%4d-%3d%n", &year, &a, &used) == 2) {
        t->tm_mday = a;
    } else if (sscanf(s, "%4d-W%2d-%1d%n", &year, &a, &b, &used) == 3) {
        struct tm fourth = {.tm_year = year - 1900, .tm_mday = 4}; /* 4 January is in week 1 */
        timegm(&fourth);
        t->tm_mday = 4 - (fourth.tm_wday + 6) % 7 + (a - 1) * 7 + b - 1;
    } else {
        return NULL;
    }
    t->tm_year = year - 1900;
    return s + used;
}

/* Reads "12", "12:30", "1230", "12:30:15" or "123015". Returns what follows it. */
static const char *read_clock(const char *s, int ret[3])
{
    int used = 0;
    for (int i = 0; i < 3 && sscanf(s, "%2d%n", &ret[i], &used) == 1 && used == 2; i++) {
        s += used;
        s += *s == ':';
    }
    return s;
}

/* Reads a date and time. Without a zone it is this machine's local time. */
static struct moment read_moment(const char *s)
{
    struct tm t = {.tm_mday = 1, .tm_isdst = -1};
    int clock[3] = {0}, offset[3] = {0};
    struct moment m = {.is_given = s};
    s = s ? read_date(s, &t) : NULL;
    if (!s)
        return m;
    s = read_clock(s + strspn(s, " T"), clock);
    s += strcspn(s, "+-Z");
    t.tm_hour = clock[0];
    t.tm_min = clock[1];
    t.tm_sec = clock[2];
    if (*s) {
        read_clock(s + 1, offset);
        m.zone = (*s == '-' ? -1 : 1) * (offset[0] * 3600 + offset[1] * 60);
        m.at = timegm(&t) - m.zone;
    } else {
        m.at = mktime(&t);
        m.zone = t.tm_gmtoff;
    }
    m.is_valid = true;
    return m;
}

/* A month after 31 January is the last day of February. */
static struct moment add_duration(struct moment m, const xmlNode *duration)
{
    static const struct {
        const char *name;
        int64_t seconds;
    } units[] = {
        {"weeks", 7 * DAY}, {"days", DAY}, {"hours", 3600}, {"minutes", 60}, {"seconds", 1}};
    const int64_t months = cib_number(cib_attribute(duration, "years"), 0) * 12 +
                           cib_number(cib_attribute(duration, "months"), 0);
    time_t local = (time_t)(m.at + m.zone);
    struct tm t;
    if (!gmtime_r(&local, &t) || months < 0 || months > 12 * 10000)
        return (struct moment){.is_given = true};
    const int day = t.tm_mday;
    t.tm_mon += (int)months;
    local = timegm(&t);
    if (t.tm_mday != day)
        local -= (time_t)t.tm_mday * DAY;
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        const int64_t n = cib_number(cib_attribute(duration, units[i].name), 0);
        local += (time_t)(MIN(MAX(n, 0), INT32_MAX) * units[i].seconds);
    }
    m.at = local - m.zone;
    return m;
}

/* Returns whether the value is in a range such as "9-16", "5", "2020-" or "-6". A range of NULL
 * contains all values. */
static bool in_range(const char *range, int value)
{
    char *end;
    if (!range)
        return true;
    const bool is_open = *range == '-';
    long from = is_open ? LONG_MIN : strtol(range, &end, 10), to = from;
    const char *rest = is_open ? range : end;
    if (rest == range && !is_open)
        return false;
    if (*rest == '-')
        to = rest[1] ? strtol(rest + 1, NULL, 10) : LONG_MAX;
    return value >= from && value <= to;
}

/* The units of a date. A <date_spec> that fails at one unit cannot hold before the next such unit
 * begins. */
enum unit {
    UNIT_YEAR,
    UNIT_MONTH,
    UNIT_WEEK,
    UNIT_DAY,
    UNIT_HOUR,
    UNIT_MINUTE,
    UNIT_SECOND,
    UNIT_NONE
};

static int64_t next_unit(int64_t at, enum unit unit)
{
    const time_t now = (time_t)at;
    struct tm t;
    if (!localtime_r(&now, &t))
        return INT64_MAX;
    if (unit >= UNIT_HOUR)
        return at + (unit == UNIT_HOUR     ? 3600 - t.tm_min * 60 - t.tm_sec
                     : unit == UNIT_MINUTE ? 60 - t.tm_sec
                                           : 1);
    struct tm next = {.tm_year = t.tm_year, .tm_mon = t.tm_mon, .tm_mday = 1, .tm_isdst = -1};
    if (unit == UNIT_YEAR) {
        next.tm_year++;
        next.tm_mon = 0;
    } else if (unit == UNIT_MONTH) {
        next.tm_mon++;
    } else {
        next.tm_mday = t.tm_mday + (unit == UNIT_WEEK ? 7 - (t.tm_wday + 6) % 7 : 1);
    }
    return mktime(&next);
}

/* Returns whether a <date_spec> holds. *ret_unit is the unit that must change before the result
 * can. */
static bool spec_holds(const xmlNode *spec, int64_t at, enum unit *ret_unit)
{
    const time_t now = (time_t)at;
    struct tm t;
    char week[16] = "";
    int week_year = 0, week_number = 0;
    *ret_unit = UNIT_NONE;
    if (!spec || !localtime_r(&now, &t))
        return false;
    if (strftime(week, sizeof(week), "%G %V", &t) > 0)
        sscanf(week, "%9d %2d", &week_year, &week_number);
    const struct {
        const char *name;
        int value;
        enum unit unit;
    } parts[] = {
        {"years", t.tm_year + 1900, UNIT_YEAR}, {"months", t.tm_mon + 1, UNIT_MONTH},
        {"weekyears", week_year, UNIT_WEEK},    {"weeks", week_number, UNIT_WEEK},
        {"monthdays", t.tm_mday, UNIT_DAY},     {"weekdays", t.tm_wday ? t.tm_wday : 7, UNIT_DAY},
        {"yeardays", t.tm_yday + 1, UNIT_DAY},  {"hours", t.tm_hour, UNIT_HOUR},
        {"minutes", t.tm_min, UNIT_MINUTE},     {"seconds", t.tm_sec, UNIT_SECOND}};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        const char *range = cib_attribute(spec, parts[i].name);
        if (range)
            *ret_unit = parts[i].unit;
        if (!in_range(range, parts[i].value))
            return false;
    }
    return true;
}

/* Returns the next time at which the result of a <date_spec> may change. */
static int64_t spec_changes(const xmlNode *spec, int64_t now)
{
    enum unit unit;
    const bool holds = spec_holds(spec, now, &unit);
    int64_t at = now;
    for (int step = 0; step < 100 && unit != UNIT_NONE; step++) {
        at = next_unit(at, unit);
        if (at <= now || at == INT64_MAX)
            return INT64_MAX;
        if (spec_holds(spec, at, &unit) != holds)
            return at;
    }
    return unit == UNIT_NONE ? INT64_MAX : at; /* the result is the same until then */
}

/* Returns whether a <date_expression> holds. *ret_changes is the next time at which the result
 * changes. */
static bool date_holds(const xmlNode *e, int64_t now, int64_t *ret_changes)
{
    const char *operation = cib_attribute(e, "operation");
    struct moment start = read_moment(cib_attribute(e, "start")),
                  end = read_moment(cib_attribute(e, "end"));
    const xmlNode *duration = cib_first(e, "duration");
    *ret_changes = INT64_MAX;
    if (operation && strcasecmp(operation, "date_spec") == 0) {
        enum unit unit;
        return spec_holds(cib_first(e, "date_spec"), now, &unit);
    }
    if (operation && strcasecmp(operation, "gt") == 0) {
        start.at++; /* the expression holds from the next second on */
        end = (struct moment){0};
    } else if (operation && strcasecmp(operation, "lt") == 0) {
        end.at--;
        start = (struct moment){0};
    } else if (!end.is_given && start.is_valid && duration) {
        end = add_duration(start, duration);
    }
    if ((start.is_given && !start.is_valid) || (end.is_given && !end.is_valid) ||
        (!start.is_given && !end.is_given))
        return false;
    if (start.is_given && now < start.at) {
        *ret_changes = start.at;
        return false;
    }
    if (end.is_given && now <= end.at)
        *ret_changes = end.at + 1;
    return !end.is_given || now <= end.at;
}

int64_t cib_date_changes(const xmlNode *expression, int64_t now)
{
    int64_t changes;
    if (cib_has(expression, "operation", "date_spec"))
        return spec_changes(cib_first(expression, "date_spec"), now);
    date_holds(expression, now, &changes);
    return changes;
}

/* ---- rules ---- */

/* Tests only a node's name and id. An expression about another attribute does not hold. */
static bool node_matches(const xmlNode *e, const struct cib_subject *about)
{
    const char *name = cib_attribute(e, "attribute"), *value = cib_attribute(e, "value");
    const char *own = !name                         ? NULL
                      : strcmp(name, "#uname") == 0 ? about->node_name
                      : strcmp(name, "#id") == 0    ? about->node_id
                                                    : NULL;
    if (!own || !value)
        return false;
    return strcasecmp(own, value) == 0 ? cib_has(e, "operation", "eq")
                                       : cib_has(e, "operation", "ne");
}

static bool attribute_matches(const xmlNode *e, const char *name, const char *value)
{
    const char *wanted = cib_attribute(e, name);
    return !wanted || (value && strcmp(wanted, value) == 0);
}

/* A rule can refer to itself, so only this many references in a row are followed. */
#define MAX_REFERENCES 3

/* libxml2 limits the depth of the elements. */
static bool evaluate_rule(const xmlNode *rule, const struct cib_subject *about, unsigned references)
{
    if (cib_attribute(rule, "id-ref"))
        return references < MAX_REFERENCES &&
               evaluate_rule(cib_resolve(rule, NULL), about, references + 1);
    const char *how = cib_attribute(rule, "boolean-op");
    const bool any = how && strcmp(how, "or") == 0;
    int64_t changes;
    CIB_FOREACH (e, rule, NULL) {
        bool holds = false;
        if (cib_is(e, "rule"))
            holds = evaluate_rule(e, about, references);
        else if (cib_is(e, "date_expression"))
            holds = !about->ignores_dates && date_holds(e, about->now, &changes);
        else if (cib_is(e, "expression"))
            holds = about->node_holds ? about->node_holds(e, about->node) : node_matches(e, about);
        else if (cib_is(e, "rsc_expression"))
            holds = about->agent && attribute_matches(e, "class", about->class_) &&
                    attribute_matches(e, "provider", about->provider) &&
                    attribute_matches(e, "type", about->agent);
        else if (cib_is(e, "op_expression"))
            holds = about->operation && attribute_matches(e, "name", about->operation) &&
                    (!cib_attribute(e, "interval") ||
                     cib_duration_ms(cib_attribute(e, "interval")) == about->interval_ms);
        if (holds == any)
            return any;
    }
    return !any;
}

bool cib_rule_holds(const xmlNode *rule, const struct cib_subject *about)
{
    return evaluate_rule(rule, about, 0);
}

bool cib_rule_allows(const xmlNode *element, const struct cib_subject *about)
{
    const xmlNode *rule = cib_first(element, "rule");
    return !rule || cib_rule_holds(rule, about);
}

bool cib_rule_has_date(const xmlNode *rule)
{
    CIB_FOREACH (e, rule, NULL) {
        if (cib_is(e, "date_expression") || (cib_is(e, "rule") && cib_rule_has_date(e)))
            return true;
    }
    return false;
}
