/* SPDX-License-Identifier: MIT */
#include "engine/timeout_change.h"

#include "base/error.h"
#include "base/macro.h"
#include "model/creation.h"

struct timeout_request {
    const struct resource *resource;
    bool is_new;
    bool is_of_type; /* the values are for the type, and `resource` stands for its resources */
    const struct property_table *values;
    const struct timeouts *written;
    struct timeouts advertised;
};

void timeout_change_fini(struct timeout_change *c)
{
    buffer_fini(&c->warning);
}

/* Returns NULL also for a value that a program only writes back. */
static const struct property *find_changed_time(const struct timeout_request *q, const char *name)
{
    const struct property *p = property_find(q->values, name);
    if (!p || property_asks_for_default(p))
        return p;
    return p->number == object_dword(&q->resource->o, name) ? NULL : p;
}

/* Returns a DeadlockTimeout that the resource has already, or 0. Alone it is a request to apply it,
 * because the monitor may have another limit. Among other properties it is only written back. */
static uint32_t find_repeated_deadlock_ms(const struct timeout_request *q)
{
    const struct property *p = property_find(q->values, "DeadlockTimeout");
    const size_t alone = property_find(q->values, "PendingTimeout") ? 2 : 1;
    return p && q->values->count == alone && !find_changed_time(q, p->name) ? (uint32_t)p->number
                                                                            : 0;
}

static bool is_timeout_touched(const struct timeout_request *q, enum timeout_kind kind)
{
    if (find_changed_time(q, timeout_property(kind)))
        return true;
    if (kind == TIMEOUT_MONITOR && find_repeated_deadlock_ms(q) > 0 &&
        timeout_setting(q->resource, kind) > 0)
        return true;
    if (!q->written)
        return false;
    /* An interval gives a monitor to a resource that has none. */
    return q->is_new || (kind == TIMEOUT_MONITOR && q->written->ms[kind] == 0 &&
                         find_changed_time(q, "IsAlivePollInterval"));
}

static void warn_of_timeout(struct timeout_change *c, enum timeout_kind kind, uint32_t ms,
                            const char *contrast, uint32_t other_ms)
{
    buffer_printf(&c->warning, "%sa %s gets %.10g s, although %s %.10g s",
                  c->warning.size > 0 ? "; " : "", timeout_operation(kind), ms / 1000.0, contrast,
                  other_ms / 1000.0);
}

/* Other tools change the limits in the CIB too, so a resource may have more than its property
 * says. Only a lower value takes that away. Returns the limit that results. */
static uint32_t change_written_timeout(const struct timeout_request *q, enum timeout_kind kind,
                                       uint32_t setting_ms, struct timeout_change *c)
{
    const uint32_t shown_ms = object_dword(&q->resource->o, timeout_property(kind));
    const uint32_t present_ms = q->written->ms[kind], ms = c->after.ms[kind];
    if (setting_ms >= shown_ms) {
        c->at_least[kind] = "present";
        return MAX(ms, present_ms);
    }
    if (present_ms > ms && present_ms != shown_ms && ms >= q->advertised.ms[kind])
        warn_of_timeout(c, kind, ms, "it had", present_ms);
    return ms;
}

/* Returns the limit that results. */
static uint32_t change_one_timeout(const struct timeout_request *q, enum timeout_kind kind,
                                   struct timeout_change *c)
{
    const struct resource_type *t = q->resource->resource_type;
    const struct property *p = find_changed_time(q, timeout_property(kind));
    const bool is_set = p && !property_asks_for_default(p);
    uint32_t setting_ms = timeout_setting(q->resource, kind);
    if (p) {
        const struct property *value =
            is_set || q->is_of_type ? p : property_find(&t->o.common, p->name);
        setting_ms = value ? (uint32_t)value->number : 0;
    }
    uint32_t ms = timeout_choose(kind, setting_ms, t->pending_timeout_ms, q->advertised.ms[kind]);
    c->after.ms[kind] = ms;
    if (is_set && ms > setting_ms)
        warn_of_timeout(c, kind, ms, "the setting is only", setting_ms);
    if ((is_set || !p) && q->written && q->written->ms[kind] > 0)
        ms = change_written_timeout(q, kind, setting_ms, c);
    else if (!timeout_is_lowered(kind, setting_ms, t->pending_timeout_ms))
        c->at_least[kind] = p ? "default" : "present";
    if (kind == TIMEOUT_MONITOR && ms > c->after.ms[kind])
        warn_of_timeout(c, kind, ms, "the setting is only", setting_ms);
    return ms;
}

static uint32_t change_all_timeouts(struct validator *v, struct timeout_request *q,
                                    struct timeout_change *c)
{
    if (!is_timeout_touched(q, TIMEOUT_START) && !is_timeout_touched(q, TIMEOUT_MONITOR))
        return ERR_SUCCESS;
    const uint32_t code = validator_read_timeouts(v, q->resource->resource_type, &q->advertised);
    if (code && code != ERR_CAN_NOT_COMPLETE)
        return code;
    if (code && q->written)
        buffer_printf(&c->warning, "the agent's metadata cannot be read on the leader, so the "
                                   "timeouts may be too short; see `clusport check`");
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++) {
        if (!is_timeout_touched(q, k))
            continue;
        const uint32_t ms = change_one_timeout(q, k, c);
        if (ms >= q->advertised.ms[k])
            continue;
        warn_of_timeout(c, k, ms, "the agent asks for", q->advertised.ms[k]);
        if (k == TIMEOUT_STOP && q->written)
            buffer_printf(&c->warning, ", and a stop that times out can fence its node");
    }
    return ERR_SUCCESS;
}

uint32_t timeout_change_foresee(struct validator *v, const struct model *m,
                                const struct model_command *in, const struct timeouts *written,
                                struct timeout_change *out)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    struct timeout_request q = {.values = &values, .written = written};
    struct creation first;
    const struct object *changed = NULL;
    if (in->kind == COMMAND_CREATE_RESOURCE && creation_read(m, in, &first) == ERR_SUCCESS) {
        q.resource = &first.draft;
        q.is_new = true;
        in = &first.common;
    } else if (in->kind == COMMAND_SET_COMMON_PROPERTIES && in->object_type == OBJECT_RESOURCE) {
        q.resource = model_resource(m, in->object_id);
    } else if (in->kind == COMMAND_SET_COMMON_PROPERTIES &&
               in->object_type == OBJECT_RESOURCE_TYPE && !written) {
        /* On one machine a type's value applies to each resource that has none. */
        changed = model_object(m, OBJECT_RESOURCE_TYPE, in->object_id);
        first.draft = (struct resource){.o.type = OBJECT_RESOURCE,
                                        .resource_type = (struct resource_type *)changed};
        q.resource = changed ? &first.draft : NULL;
        q.is_of_type = true;
    }
    if (!q.resource)
        return ERR_SUCCESS;
    if (in->size > 0) {
        const uint32_t code = model_validate_properties(m, changed ? changed : &q.resource->o,
                                                        PROPERTIES_COMMON, in->data, in->size);
        if (code) /* the model refuses the command itself */
            return code == ERR_NOT_ENOUGH_MEMORY ? code : ERR_SUCCESS;
        if (property_list_decode(in->data, in->size, &values) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    const uint32_t code = change_all_timeouts(v, &q, out);
    if (find_repeated_deadlock_ms(&q) > 0 && timeout_setting(q.resource, TIMEOUT_MONITOR) == 0)
        buffer_printf(&out->warning,
                      "%sthe default of DeadlockTimeout has no effect: set any other value",
                      out->warning.size > 0 ? "; " : "");
    if (out->warning.size > 0)
        buffer_append(&out->warning, "", 1);
    return buffer_failed(&out->warning) ? ERR_NOT_ENOUGH_MEMORY : code;
}
