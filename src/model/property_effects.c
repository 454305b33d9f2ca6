/* SPDX-License-Identifier: MIT */
#include "model/property_effects.h"

#include <inttypes.h>
#include <strings.h>

#include "base/duration.h"
#include "model/schema.h"

enum effect_place { ON_ONE_MACHINE, IN_OWN_GROUP, IN_FOREIGN_GROUP, EFFECT_PLACE_COUNT };

static const struct property_effect {
    enum object_type type;
    const char *name;
    const char *advice[EFFECT_PLACE_COUNT]; /* NULL where there is no warning */
} effects[] = {
#define APPLIES NULL
#define REFUSED NULL
#define EFFECT(object, property, ...) {OBJECT_##object, #property, {__VA_ARGS__}},
#include "base/property_effects.def"
};

static const char *const restart_properties[] = {"RestartDelay", "RestartThreshold",
                                                 "RestartPeriod", "RetryPeriodOnFailure"};

bool restart_uses_backoff(const struct object *resource)
{
    for (size_t i = 0; i < ARRAY_SIZE(restart_properties); i++) {
        const char *name = restart_properties[i];
        if (object_dword(resource, name) != schema_find(OBJECT_RESOURCE, name)->number)
            return false;
    }
    return true;
}

bool restart_keeps_trying(const struct object *resource)
{
    return restart_uses_backoff(resource) && object_dword(resource, "RestartAction") != RESTART_NOT;
}

uint32_t restart_retry_ms(const struct object *resource)
{
    return MAX(object_dword(resource, "RetryPeriodOnFailure"),
               object_dword(resource, "RestartPeriod"));
}

/* Warns of a wait that the administrator has not chosen with RetryPeriodOnFailure. */
static void warn_of_retry_wait(const struct object *o, struct buffer *warnings)
{
    char text[DURATION_TEXT_SIZE];
    const uint32_t threshold = object_dword(o, "RestartThreshold");
    const uint32_t wait_ms = restart_retry_ms(o);
    const bool is_chosen =
        wait_ms == object_dword(o, "RetryPeriodOnFailure") && wait_ms != DEFAULT_RETRY_PERIOD_MS;
    const uint64_t restarts_ms = (uint64_t)threshold * MAX(object_dword(o, "RestartDelay"), 1u);
    if (restart_uses_backoff(o) || is_chosen || restarts_ms > object_dword(o, "RestartPeriod"))
        return;
    buffer_printf(warnings,
                  "; the backoff is off: after %" PRIu32 " restart%s the resource stays failed for "
                  "%s; to shorten that, set both RetryPeriodOnFailure and RestartPeriod",
                  threshold, threshold == 1 ? "" : "s",
                  wait_ms == UINT32_MAX ? "ever" : duration_format(wait_ms, text));
}

static uint32_t dword_after_changes(const struct object *o, const struct property_table *changes,
                                    const char *name)
{
    const struct property *p = property_find(changes, name);
    if (!p)
        return object_dword(o, name);
    return (uint32_t)(property_asks_for_default(p) ? schema_find(o->type, name)->number
                                                   : p->number);
}

static int warn_of_lost_backoff(const struct object *o, const struct property_table *changes,
                                struct buffer *warnings)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    bool has_changed = false;
    for (size_t i = 0; i < ARRAY_SIZE(restart_properties); i++) {
        const char *name = restart_properties[i];
        const struct property p = {.name = (char *)name,
                                   .format = PROPERTY_DWORD,
                                   .number = dword_after_changes(o, changes, name)};
        const int r = property_set(&values, &p);
        if (r < 0)
            return r;
        has_changed = has_changed || p.number != object_dword(o, name);
    }
    struct resource after = *(const struct resource *)o;
    after.o.common = values;
    if (has_changed && dword_after_changes(o, changes, "RestartAction") != RESTART_NOT)
        warn_of_retry_wait(&after.o, warnings);
    return 0;
}

static enum effect_place find_effect_place(const struct model *m, const struct object *o)
{
    if (!model_cluster(m)->is_mirror)
        return ON_ONE_MACHINE;
    if (o->type == OBJECT_RESOURCE)
        o = &((const struct resource *)o)->group->o;
    return property_find(&o->private_, "Pacemaker.kind") ? IN_FOREIGN_GROUP : IN_OWN_GROUP;
}

static const char *describe_effect_place(const struct property_effect *e, enum effect_place place)
{
    if (e->advice[ON_ONE_MACHINE] && e->advice[IN_OWN_GROUP])
        return "in ClusPort";
    if (place == ON_ONE_MACHINE)
        return "on a single machine";
    if (e->type == OBJECT_RESOURCE_TYPE)
        return "on the resources that Pacemaker already has";
    return e->advice[IN_OWN_GROUP] ? "on Pacemaker"
                                   : "in a group that was not created through ClusPort";
}

/* Returns false for a value that is only written back, or restores the default. */
static bool is_new_setting(const struct object *o, const struct property *p)
{
    const struct property_schema *s = schema_find(o->type, p->name);
    const struct property now = property_effective_common(o, s);
    const struct property usual = property_default_common(o, s);
    return !property_asks_for_default(p) && !property_equal(p, &now) && !property_equal(p, &usual);
}

int property_effects_warn(const struct model *m, const struct object *o,
                          const struct property_table *changes, struct buffer *warnings)
{
    const enum effect_place place = find_effect_place(m, o);
    for (const struct property_effect *e = effects; e < effects + ARRAY_SIZE(effects); e++) {
        const struct property *p = e->type == o->type ? property_find(changes, e->name) : NULL;
        if (p && e->advice[place] && is_new_setting(o, p))
            buffer_printf(warnings, "; %s has no effect %s: %s", e->name,
                          describe_effect_place(e, place), e->advice[place]);
    }
    if (place == ON_ONE_MACHINE && o->type == OBJECT_RESOURCE)
        return warn_of_lost_backoff(o, changes, warnings);
    return 0;
}

static bool is_common_only_stored(const struct object *o, const struct property *p)
{
    for (const struct property_effect *e = effects; e < effects + ARRAY_SIZE(effects); e++)
        if (e->type == o->type && text_equal(e->name, p->name))
            return e->advice[IN_OWN_GROUP] && e->advice[IN_FOREIGN_GROUP];
    return schema_find(o->type, p->name) && !text_equal(p->name, PERSISTENT_STATE);
}

/* Even a label can give a resource that does not run another attempt. */
static bool is_private_only_stored(const struct object *o, const struct property *p)
{
    if (strncasecmp(p->name, "Pacemaker.", strlen("Pacemaker.")) == 0)
        return false;
    return o->type == OBJECT_GROUP ||
           (o->state == RESOURCE_ONLINE &&
            property_is_label(((const struct resource *)o)->resource_type, p));
}

bool property_effects_spare_pacemaker(const struct model *m, const struct model_command *in)
{
    _cleanup_(property_table_fini) struct property_table changes = {};
    const bool is_common = in->kind == COMMAND_SET_COMMON_PROPERTIES;
    if (!is_common && in->kind != COMMAND_SET_PRIVATE_PROPERTIES)
        return false;
    if (!in->object_id || (in->object_type != OBJECT_GROUP && in->object_type != OBJECT_RESOURCE))
        return false;
    const struct object *o = model_object(m, in->object_type, in->object_id);
    if (!o || property_list_decode(in->data, in->size, &changes) < 0)
        return false;
    for (size_t i = 0; i < changes.count; i++)
        if (!(is_common ? is_common_only_stored : is_private_only_stored)(o, &changes.items[i]))
            return false;
    return true;
}
