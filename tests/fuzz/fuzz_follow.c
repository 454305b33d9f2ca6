/* SPDX-License-Identifier: MIT */
#include "model_fixture.h"

#include <stdlib.h>

/* The input has rows of another node's model, one on each line: a digit for the type, the key, a tab, the JSON. Without a tab
 * the object is deleted. An accepted cluster can be read, stored and changed. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct model_row rows[32];
    size_t count = 0;
    _cleanup_free_ char *text = strndup((const char *)data, size);
    char *rest = text;

    CHECK(text);
    while (rest && *rest && count < ARRAY_SIZE(rows)) {
        char *json = strsep(&rest, "\n");
        if (!*json)
            continue;
        const char *key = strsep(&json, "\t");
        rows[count++] = (struct model_row){.type = (enum object_type)(*key - '0'),
                                           .key = *key ? key + 1 : key,
                                           .json = json,
                                           .size = json ? strlen(json) : 0};
    }
    _cleanup_(fixture_destroy) struct fixture w = fixture_create();
    failover_destroy(TAKE_PTR(w.failover)); /* it holds resources */
    /* The second time the objects are there. */
    for (size_t times = 0; times < 2; times++)
        if (model_follow(w.model, rows, count, 99, 1) < 0)
            return 0;
    _cleanup_(buffer_fini) struct buffer snapshot = {0};
    CHECK(model_snapshot(w.model, &snapshot, &(size_t){0}) == 0);
    CHECK(failover_create(w.model, &w.failover) == 0);
    const struct model_command in = {.kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1"};
    fixture_step(&w, &in);
    return 0;
}
