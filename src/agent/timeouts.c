/* SPDX-License-Identifier: MIT */
#include "agent/timeouts.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "agent/metadata.h"
#include "agent/ocf_program.h"
#include "base/macro.h"
#include "model/schema.h"

const char *timeout_operation(enum timeout_kind kind)
{
    static const char *const names[TIMEOUT_KINDS] = {"start", "stop", "monitor"};
    return names[kind];
}

const char *timeout_property(enum timeout_kind kind)
{
    return kind == TIMEOUT_MONITOR ? "DeadlockTimeout" : "PendingTimeout";
}

uint32_t timeout_setting(const struct resource *r, enum timeout_kind kind)
{
    const struct property *p = property_find(&r->o.common, timeout_property(kind));
    if (!p)
        p = property_find(&r->resource_type->o.common, timeout_property(kind));
    return p ? (uint32_t)p->number : 0;
}

bool timeout_is_lowered(enum timeout_kind kind, uint32_t setting_ms, uint32_t pending_ms)
{
    const struct property_schema *s = schema_find(OBJECT_RESOURCE, timeout_property(kind));
    return setting_ms > 0 && setting_ms < (kind == TIMEOUT_MONITOR ? s->number : pending_ms);
}

uint32_t timeout_choose(enum timeout_kind kind, uint32_t setting_ms, uint32_t pending_ms,
                        uint32_t advertised_ms)
{
    if (timeout_is_lowered(kind, setting_ms, pending_ms))
        return setting_ms;
    if (setting_ms > 0)
        return MAX(setting_ms, advertised_ms);
    if (kind != TIMEOUT_MONITOR)
        return MAX(pending_ms, advertised_ms);
    /* The default of DeadlockTimeout would leave a hung resource unnoticed for five minutes. */
    return advertised_ms > 0 ? advertised_ms : AGENT_CHECK_TIMEOUT_MS;
}

struct timeouts timeouts_choose_all(const struct resource *r, const struct timeouts *advertised)
{
    struct timeouts t;
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++)
        t.ms[k] = timeout_choose(k, timeout_setting(r, k), r->resource_type->pending_timeout_ms,
                                 advertised->ms[k]);
    return t;
}

struct timeouts timeouts_in_metadata(const char *xml, unsigned check_level)
{
    struct timeouts t;
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++) {
        t.ms[k] = metadata_timeout_ms(xml, timeout_operation(k), check_level);
        if (t.ms[k] == 0) /* some agents give their only monitor a depth */
            t.ms[k] = metadata_timeout_ms(xml, timeout_operation(k), UINT_MAX);
    }
    return t;
}

int timeouts_ask_agent(const char *ocf_path, const char *definition, struct timeouts *ret)
{
    _cleanup_(definition_fini) struct definition d = {0};
    _cleanup_(buffer_fini) struct buffer xml = {0};
    int r = definition_resolve(definition, &(struct property_table){0}, &d);
    if (r == 0 && strncmp(d.agent, "ocf:", strlen("ocf:")) == 0)
        r = ocf_read_metadata(ocf_path, NULL, d.agent + strlen("ocf:"), "meta-data", &xml);
    if (r < 0)
        return r;
    if (buffer_append(&xml, "", 1) < 0)
        return -ENOMEM;
    *ret = timeouts_in_metadata((const char *)xml.data, d.check_level);
    return 0;
}
