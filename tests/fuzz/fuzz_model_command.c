/* SPDX-License-Identifier: MIT */
#include "model/reconfiguration.h"
#include "model_fixture.h"

/* Parts that have passed the check are the whole data, and the model refuses none of them. */
static void apply_checked_parts(struct fixture *w, const struct model_command *in)
{
    const struct model_command *part;
    size_t size = 0;
    COMMAND_PARTS_FOREACH (part, in) {
        size += 2 * sizeof(uint32_t) + strlen(part->object_id) + 1 + part->size;
        CHECK(reconfiguration_needs_restart(model_resource(w->model, part->object_id), part) >= 0);
        CHECK(model_check(w->model, part) == 0);
        fixture_step(w, part);
    }
    CHECK(size == in->size);
}

/* The bytes of another node are a command, or are refused. The model stays consistent whatever a command says. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer again = {0};
    struct model_command in;

    if (model_command_decode(data, size, &in) < 0)
        return 0;
    CHECK(model_command_encode(&in, &again) == 0);
    CHECK(again.size == size && memcmp(again.data, data, size) == 0);
    _cleanup_(fixture_destroy) struct fixture w = fixture_create();
    if (in.kind == COMMAND_RECONFIGURE && reconfiguration_check(w.model, &in) == 0)
        apply_checked_parts(&w, &in);
    fixture_step(&w, &in);
    fixture_check(w.model);
    return 0;
}
