/* SPDX-License-Identifier: MIT */
#include "engine/property_guard.h"

#include <errno.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"

const struct resource *property_guard_subject(const struct model *m, const struct model_command *in)
{
    if (in->kind != COMMAND_SET_PRIVATE_PROPERTIES || in->object_type != OBJECT_RESOURCE)
        return NULL;
    return model_resource(m, in->object_id);
}

uint32_t property_guard_foresee(struct validator *v, const struct resource *r,
                                const struct model_command *in, struct completeness *ret)
{
    _cleanup_(property_table_fini) struct property_table changes = {0};
    /* The model refuses a malformed list, which then changes nothing. */
    if (property_list_decode(in->data, in->size, &changes) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    return validator_check(v, r, &changes, ret);
}

uint32_t property_guard_check(struct validator *v, const struct resource *r,
                              const struct model_command *in, char **ret_reason)
{
    _cleanup_(completeness_fini) struct completeness before = {0};
    _cleanup_(completeness_fini) struct completeness after = {0};
    uint32_t code = property_guard_foresee(v, r, in, &after);
    if (code || !after.flaw)
        return code;
    /* A resource may run although it seems incomplete here, with a value that only its node has. */
    code = validator_check(v, r, NULL, &before);
    if (code)
        return code;
    if (before.flaw && after.missing_count <= before.missing_count)
        return ERR_SUCCESS;
    *ret_reason =
        text_format("%s could not run after this change, because it %s; take it offline first",
                    r->o.name, after.flaw);
    return *ret_reason ? ERR_INVALID_PARAMETER : ERR_NOT_ENOUGH_MEMORY;
}
