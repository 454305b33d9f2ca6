/* SPDX-License-Identifier: MIT */
#include "replay/zone.h"

#include <string.h>
#include <time.h>

#define ZONE_STEP_S 900 /* each zone is a multiple of this from UTC */
#define MAX_OFFSET_S (14L * 3600)
#define WRITING_S 3
#define EXAMINED_SIZE 4096

/* Returns the first group of the pattern for g_free(), or NULL. */
static char *find_in_head(const struct found_file *file, const char *pattern)
{
    g_autoptr(GRegex) regex = g_regex_new(pattern, G_REGEX_MULTILINE | G_REGEX_RAW, 0, NULL);
    g_autoptr(GMatchInfo) match = NULL;
    g_regex_match_full(regex, file->text, (gssize)MIN(file->size, EXAMINED_SIZE), 0, 0, &match,
                       NULL);
    return g_match_info_matches(match) ? g_match_info_fetch(match, 1) : NULL;
}

static void offer_zone(struct inputs *in, const char *zone, int64_t rank)
{
    if (rank <= in->zone_rank)
        return;
    g_free(in->zone);
    in->zone = g_strdup(zone);
    in->zone_rank = rank;
}

static void offer_zone_name(struct inputs *in, const struct found_file *file, const char *pattern,
                            int64_t rank)
{
    g_autofree char *name = find_in_head(file, pattern);
    g_autofree char *path = g_strconcat("/usr/share/zoneinfo/", name, NULL);
    if (g_file_test(path, G_FILE_TEST_IS_REGULAR))
        offer_zone(in, name, rank);
}

/* An offset says nothing of summer time. So the latest one wins, and this machine's zone stands for
 * it if that fits. */
static void offer_zone_offset(struct inputs *in, int64_t offset_s, int64_t at)
{
    g_autoptr(GDateTime) local = g_date_time_new_from_unix_local(at);
    if (!local || llabs(offset_s) > MAX_OFFSET_S)
        return;
    const int minutes = abs((int)offset_s) / 60;
    g_autofree char *fixed =
        g_strdup_printf("<%c%02d%02d>%s%d:%02d", offset_s < 0 ? '-' : '+', minutes / 60,
                        minutes % 60, offset_s > 0 ? "-" : "", minutes / 60, minutes % 60);
    const bool fits = g_date_time_get_utc_offset(local) == offset_s * G_TIME_SPAN_SECOND;
    offer_zone(in, fits ? g_time_zone_get_identifier(g_date_time_get_timezone(local)) : fixed, at);
}

/* The file has a local time as date(1) or ctime(3) write it, which may be the time `at`. */
static void offer_local_time(struct inputs *in, const struct found_file *file, int64_t at)
{
    g_autofree char *text =
        find_in_head(file, "\\b(\\w{3} +\\d+ \\d+:\\d+:\\d+ (\\S+ )?\\d{4})\\b");
    struct tm fields = {0};
    if (!text || !strptime(text, "%b %d %T", &fields) ||
        !strptime(strrchr(text, ' '), " %Y", &fields))
        return;
    for (int64_t offset_s = timegm(&fields) - at, k = 0; k <= WRITING_S; k++)
        if ((offset_s + k) % ZONE_STEP_S == 0)
            offer_zone_offset(in, offset_s + k, at);
}

void zone_learn(struct inputs *in, const struct found_file *file)
{
    if (file->kind == FOUND_CLOCK) {
        offer_zone_name(in, file, "(?:Time ?zone: |/zoneinfo/)([A-Z][\\w/+-]+)", INT64_MAX);
        offer_zone_name(in, file, "\\A([A-Z][\\w/+-]+)$", INT64_MAX - 1); /* /etc/timezone */
        offer_local_time(in, file, CLAMP(file->modified, 0, UINT32_MAX));
    } else if (file->kind == FOUND_LOG || file->kind == FOUND_FENCINGS) {
        g_autofree char *text =
            find_in_head(file, "(?:^|')([\\d-]{10}[T ][\\d:.]+ ?[+-]\\d\\d:?\\d\\d)");
        struct tm fields = {0};
        const char *rest = text ? strptime(g_strdelimit(text, "T", ' '), "%F %T", &fields) : NULL;
        const int64_t local = timegm(&fields);
        if (rest && strptime(strpbrk(rest, "+-"), "%z", &fields))
            offer_zone_offset(in, fields.tm_gmtoff, local - fields.tm_gmtoff);
    } else if (file->kind <= FOUND_ERROR && file->text) {
        /* A change of the configuration sets cib-last-written in local time, and runs the scheduler
         * at once. */
        g_autofree char *at = find_in_head(
            file, "\\A<cib(?=[^>]* num_updates=\"0\")[^>]* execution-date=\"(\\d{1,10})\"");
        if (at)
            offer_local_time(in, file, strtoll(at, NULL, 10));
    }
}
