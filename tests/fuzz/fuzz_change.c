/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <errno.h>

#include "base/text.h"
#include "event/event.h"

/* Any change can be written, and only a text that is not UTF-8 makes its JSON fail. */
static void check_event_of(const struct change *c)
{
    _cleanup_(buffer_fini) struct buffer json = {0}, text = {0};
    struct event_names names = {.types = UINT32_MAX};
    const struct event e = {&(struct port_notification){.change = *c}, &names, "", ""};
    CHECK(event_names_learn(&names, c) == 0);
    event_put_json(&json, &e);
    event_append_text(&text, &e, true);
    CHECK(json.failed || (text_is_utf8((char *)json.data, json.size) && !text.failed &&
                          !memchr(json.data, '\n', json.size)));
    event_names_fini(&names);
}

/* Each decoded change can be encoded, and a second round gives the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer first = {0}, second = {0}, v2 = {0};
    struct change c;

    if (change_decode(data, size, &c) < 0)
        return 0;
    CHECK(change_size(data) <= size && change_peek_kind(data) == c.kind);
    CHECK(change_peek_revision(data) == c.revision);
    int r = change_v2_buffer(&c, &v2);
    CHECK(r == 0 || r == -EILSEQ);
    check_event_of(&c);

    CHECK(change_encode(&c, &first) == 0);
    CHECK(change_size(first.data) == first.size);
    CHECK(change_decode(first.data, first.size, &c) == 0);
    CHECK(change_encode(&c, &second) == 0);
    CHECK(buffer_equal(&first, &second));
    return 0;
}
