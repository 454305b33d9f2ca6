/* SPDX-License-Identifier: MIT */
#include "base/time_property.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#define SECOND_MS 1000.0
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)
#define LONGEST_NUMBER 32

static const struct time_property time_properties[] = {
    {"DeadlockTimeout", 1, "ms", NULL, 0},
    {"IsAlivePollInterval", 1, "ms", "as its type says", 100},
    {"LooksAlivePollInterval", 1, "ms", "as its type says", 100},
    {"PendingTimeout", 1, "ms", NULL, 1000},
    {"RestartDelay", 1, "ms", NULL, 0},
    {"RestartPeriod", 1, "ms", NULL, 1000},
    {"RetryPeriodOnFailure", 1, "ms", "never", 1000},
    {"GroupStartDelay", 1, "ms", NULL, 0},
    {"ResiliencyPeriod", SECOND_MS, "s", NULL, 0},
    {"FailoverPeriod", HOUR_MS, "h", NULL, 0},
    /* properties of the cluster */
    {"AddEvictDelay", SECOND_MS, "s", NULL, 0},
    {"ClusterGroupWaitDelay", SECOND_MS, "s", NULL, 0},
    {"ClusSvcHangTimeout", SECOND_MS, "s", NULL, 0},
    {"CrossSiteDelay", 1, "ms", NULL, 0},
    {"CrossSubnetDelay", 1, "ms", NULL, 0},
    {"GroupDependencyTimeout", SECOND_MS, "s", NULL, 0},
    {"QuarantineDuration", SECOND_MS, "s", NULL, 0},
    {"QuorumArbitrationTimeMax", SECOND_MS, "s", NULL, 0},
    {"QuorumArbitrationTimeMin", SECOND_MS, "s", NULL, 0},
    {"RequestReplyTimeout", SECOND_MS, "s", NULL, 0},
    {"ResiliencyDefaultPeriod", SECOND_MS, "s", NULL, 0},
    {"SameSubnetDelay", 1, "ms", NULL, 0},
    {"SharedVolumeVssWriterOperationTimeout", SECOND_MS, "s", NULL, 0},
    {"ShutdownTimeoutInMinutes", MINUTE_MS, "min", NULL, 0},
    {"WitnessDatabaseWriteTimeout", SECOND_MS, "s", NULL, 0},
    {"WitnessRestartInterval", MINUTE_MS, "min", NULL, 0},
    /* hours of the day */
    {"FailbackWindowStart", 0, "o'clock", "any time", 0},
    {"FailbackWindowEnd", 0, "o'clock", "any time", 0},
};

const struct time_property *find_time_property(const char *name)
{
    for (size_t i = 0; i < sizeof(time_properties) / sizeof(time_properties[0]); i++)
        if (strcasecmp(time_properties[i].name, name) == 0)
            return &time_properties[i];
    return NULL;
}

/* Writes " (3 min)" for 180000 ms, or "" if no larger unit fits exactly. */
static void describe_time(const struct time_property *p, uint64_t number, char ret[LONGEST_NUMBER])
{
    static const struct {
        const char *unit;
        double ms;
    } units[] = {{"h", HOUR_MS}, {"min", MINUTE_MS}, {"s", SECOND_MS}};
    const double ms = (double)number * p->unit_ms;
    ret[0] = '\0';
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        const uint64_t count = (uint64_t)(ms / units[i].ms);
        if (ms <= 0 || units[i].ms <= p->unit_ms || (double)count * units[i].ms != ms)
            continue;
        snprintf(ret, LONGEST_NUMBER, " (%" PRIu64 " %s)", count, units[i].unit);
        return;
    }
}

const char *common_number_format(const char *name, uint64_t number, char ret[COMMON_NUMBER_SIZE])
{
    const struct time_property *p = find_time_property(name);
    char more[LONGEST_NUMBER];
    if (!p) {
        snprintf(ret, COMMON_NUMBER_SIZE, "%" PRIu64, number);
    } else if (p->highest && number == UINT32_MAX) {
        snprintf(ret, COMMON_NUMBER_SIZE, "%" PRIu64 " (%s)", number, p->highest);
    } else {
        describe_time(p, number, more);
        snprintf(ret, COMMON_NUMBER_SIZE, "%" PRIu64 " %s%s", number, p->unit, more);
    }
    return ret;
}
