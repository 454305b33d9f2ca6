/* SPDX-License-Identifier: MIT */
#include "model/activation.h"

#include "model/internal.h"

static int64_t read_activation_number(const json_t *j, const char *name, int64_t max)
{
    const int64_t number = json_integer_value(json_object_get(j, name));
    return number >= 0 && number <= max ? number : 0;
}

struct activation activation_from_json(const json_t *j)
{
    return (struct activation){
        .call = (uint32_t)read_activation_number(j, "call", UINT32_MAX),
        .time_s = read_activation_number(j, "time", UINT32_MAX),
        .digest = (uint32_t)read_activation_number(j, "digest", UINT32_MAX),
        .restart_digest = (uint32_t)read_activation_number(j, "restart_digest", UINT32_MAX)};
}

void model_record_activation(struct model *m, const struct resource *r, struct activation a)
{
    struct resource *own = (struct resource *)r;
    const struct activation *old = &r->activation;
    const bool is_known = old->call == a.call && old->time_s == a.time_s &&
                          old->digest == a.digest && old->restart_digest == a.restart_digest;
    if (is_known || r->o.state != RESOURCE_ONLINE)
        return;
    own->activation = a;
    object_touch(m, &own->o);
}

void model_mark_belated(struct model *m, bool is_on)
{
    m->is_belated = is_on;
}
