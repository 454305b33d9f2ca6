/* SPDX-License-Identifier: MIT */
#include "engine/embedded/create_objects.h"

#include "base/error.h"
#include "base/part_warnings.h"
#include "engine/rehearsal.h"
#include "engine/timeout_change.h"

struct embedded_creation {
    struct validator *validator; /* may be NULL */
    struct part_warnings warnings;
};

static uint32_t warn_of_part_timeouts(void *context, struct model *copy,
                                      const struct model_command *part)
{
    struct embedded_creation *c = context;
    _cleanup_(timeout_change_fini) struct timeout_change timeouts = {};
    const uint32_t code = c->validator
                              ? timeout_change_foresee(c->validator, copy, part, NULL, &timeouts)
                              : ERR_SUCCESS;
    if (!code && timeouts.warning.size > 0)
        part_warnings_add(&c->warnings, part->name, (const char *)timeouts.warning.data);
    return code;
}

uint32_t embedded_create_objects(struct embedded *m, uint64_t number,
                                 const struct model_command *in)
{
    struct embedded_creation c = {.validator = m->validator};
    const struct creation_rehearsal h = {m->options, embedded_report, m, warn_of_part_timeouts, &c};
    _cleanup_free_ char *reason = NULL;
    uint32_t code =
        m->model_is_broken ? ERR_NOT_ENOUGH_MEMORY : rehearse_creations(&h, in, &reason);
    if (!code)
        code = embedded_apply(m, in);
    if (!code)
        reason = part_warnings_join(&c.warnings);
    part_warnings_fini(&c.warnings);
    if (reason)
        m->options->host.explain(m->options->host.context, reason);
    return code == VALIDATOR_ASKS ? validator_defer_request(m->validator, number, in) : code;
}
