/* SPDX-License-Identifier: MIT */
#include "model_fixture.h"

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
    fixture_step(&w, &in);
    fixture_check(w.model);
    return 0;
}
