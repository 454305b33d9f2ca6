/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "base/json_read.h"
#include "engine/pacemaker/internal.h"
#include "engine/timeout_change.h"

/* Remembers the time limits that the CIB has, and tells the adapter which ones to write. */

int timeouts_read_report(struct pacemaker *p, const json_t *report)
{
    const json_t *each;
    size_t i;
    if (json_is_true(json_object_get(report, "whole")))
        json_object_clear(p->timeouts);
    json_array_foreach (json_object_get(report, "gone"), i, each)
        if (json_is_string(each))
            json_object_del(p->timeouts, json_string_value(each));
    json_array_foreach (json_object_get(report, "resources"), i, each) {
        json_t *limits = json_object_get(each, "timeouts");
        if (limits && json_object_set(p->timeouts, json_text_field(each, "id"), limits) < 0)
            return -ENOMEM;
    }
    return 0;
}

bool pacemaker_find_timeouts(const struct engine *e, const struct resource *r,
                             struct engine_timeouts *ret)
{
    const struct pacemaker *p = container_of(e, const struct pacemaker, e);
    const json_t *reported = json_object_get(p->timeouts, r->o.id);
    if (!reported)
        return false;
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++)
        ret->limits.ms[k] =
            (uint32_t)json_integer_value(json_object_get(reported, timeout_operation(k)));
    ret->is_own = json_is_true(json_object_get(reported, "own"));
    return true;
}

uint32_t timeouts_amend_request(struct pacemaker *p, const struct model *m,
                                const struct model_command *in, json_t *request)
{
    _cleanup_(timeout_change_fini) struct timeout_change c = {0};
    struct engine_timeouts written = {0};
    const struct resource *r = model_resource(m, json_text_field(request, "object"));
    if (r)
        pacemaker_find_timeouts(&p->e, r, &written);
    const uint32_t code = timeout_change_foresee(p->validator, m, in, &written.limits, &c);
    if (code)
        return code;

    json_auto_t *limits = json_object();
    int result = 0;
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS && result == 0; k++)
        if (c.after.ms[k] > 0)
            result = json_object_set_new(limits, timeout_operation(k),
                                         json_pack("{s:I, s:s}", "ms", (json_int_t)c.after.ms[k],
                                                   "at_least", c.at_least[k] ? c.at_least[k] : ""));
    if (result == 0 && json_object_size(limits) > 0)
        result = json_object_set(request, "timeouts", limits);
    if (result == 0 && c.warning.size > 0)
        result = json_object_set_new(request, "warning", json_string((const char *)c.warning.data));
    return result < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
