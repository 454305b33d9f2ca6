/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "change/registry_batch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(registry_batch_fini) struct registry_batch first = {0}, second = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};

    if (registry_batch_decode(data, size, &first) < 0 || first.count == 0)
        return 0;
    for (size_t i = 0; i < first.count; i++)
        CHECK(registry_batch_append(&list, &first.commands[i]) == 0);
    CHECK(registry_batch_decode(list.data, list.size, &second) == 0);
    CHECK(first.count == second.count);
    for (size_t i = 0; i < first.count; i++) {
        const struct registry_command *a = &first.commands[i], *b = &second.commands[i];
        CHECK(a->kind == b->kind && a->type == b->type && a->size == b->size);
        CHECK(strcmp(a->name, b->name) == 0);
        CHECK(a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
    }
    return 0;
}
