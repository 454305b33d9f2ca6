/* SPDX-License-Identifier: MIT */
#include "model_fixture.h"

/* The text of a resource type's definition. One that is taken gives types that resources can be
 * made of. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(fixture_destroy) struct fixture w = fixture_create();
    struct model_command in = {.kind = COMMAND_DEFINE_TYPE, .data = data, .size = size};

    if (fixture_step(&w, &in) != 0)
        return 0;
    const struct map *types = model_objects(w.model, OBJECT_RESOURCE_TYPE);
    for (struct map_entry *e = map_first(types); e; e = map_next(types, e)) {
        in = (struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                    .new_id = e->key,
                                    .parent_id = "g",
                                    .name = e->key,
                                    .type_name = e->key};
        fixture_step(&w, &in);
        in = (struct model_command){.kind = COMMAND_ONLINE_RESOURCE, .object_id = e->key};
        fixture_step(&w, &in);
    }
    fixture_check(w.model);
    return 0;
}
