/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/internal.h"
#include "pacemaker-adapter/report/internal.h"

#define DEFAULT_FENCING_TIMEOUT_MS 60000

/* Reads a duration, or the longest of a map such as "node1:0s;node2:10s". The limit keeps sums from
 * overflowing. */
static int64_t parse_longest_ms(const char *text)
{
    int64_t longest_ms = cib_duration_ms(text);
    g_auto(GStrv) pairs = g_strsplit_set(text ? text : "", "; \t", 0);
    for (char **pair = pairs; *pair; pair++)
        if (strchr(*pair, ':'))
            longest_ms = MAX(longest_ms, cib_duration_ms(strchr(*pair, ':') + 1));
    return CLAMP(longest_ms, 0, INT32_MAX);
}

static int64_t read_option_ms(const struct cluster_state *s, const char *name, const char *newer)
{
    return parse_longest_ms(cib_property(s->reader, name, newer));
}

static int64_t read_longer_ms(const struct cib_resource *device, const char *one, const char *other)
{
    return MAX(parse_longest_ms(cib_parameter(device, device->owner, one)),
               parse_longest_ms(cib_parameter(device, device->owner, other)));
}

/* Returns how many devices the fencer tries in turn for one node. */
static unsigned count_fencing_turns(const xmlNode *cib)
{
    const xmlNode *topology = cib_first(cib_first(cib, "configuration"), "fencing-topology");
    unsigned most = 1;
    CIB_FOREACH (first, topology, "fencing-level") {
        unsigned count = 0;
        CIB_FOREACH (level, topology, "fencing-level") {
            if (g_strcmp0(cib_attribute(level, "target"), cib_attribute(first, "target")) != 0)
                continue;
            for (const char *id = cib_attribute(level, "devices"); id && *id; count++)
                id = strchr(id + 1, ',');
        }
        most = MAX(most, count);
    }
    return most;
}

static int64_t estimate_fencing_ms(const struct cluster_state *s, const xmlNode *cib)
{
    const int64_t set_ms = read_option_ms(s, "stonith-timeout", "fencing-timeout");
    const int64_t usual_ms = set_ms ? set_ms : DEFAULT_FENCING_TIMEOUT_MS;
    int64_t device_ms = usual_ms;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if (!r->xml || !g_str_has_prefix(r->type, "stonith:"))
            continue;
        const int64_t own_ms = read_longer_ms(r, "pcmk_reboot_timeout", "pcmk_off_timeout");
        const int64_t delay_ms = read_longer_ms(r, "pcmk_delay_base", "pcmk_delay_max");
        device_ms = MAX(device_ms, MAX(own_ms, usual_ms) + delay_ms);
    }
    return read_option_ms(s, "priority-fencing-delay", NULL) +
           device_ms * count_fencing_turns(cib) +
           read_option_ms(s, "stonith-watchdog-timeout", "fencing-watchdog-timeout");
}

json_t *report_timing(const struct report_builder *b)
{
    struct cluster_timing *t = &b->all->timing;
    *t = b->external->timing;
    t->fencing_ms = estimate_fencing_ms(b->state, b->cib);
    t->reaction_ms = read_option_ms(b->state, "transition-delay", NULL);
    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "token_ms", (json_int_t)t->token_ms,
                     "membership_ms", (json_int_t)t->membership_ms, "device_ms",
                     (json_int_t)t->device_ms, "fencing_ms", (json_int_t)t->fencing_ms,
                     "reaction_ms", (json_int_t)t->reaction_ms);
}
