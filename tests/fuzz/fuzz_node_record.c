/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "incident/account.h"

/* The input is a node's file, and also the JSON that a node sends. A record that is accepted fits into the file, comes back from it
 * unchanged, and gives valid text. */

static void check_accounts(const struct node_record *r)
{
    char text[2 * ACCOUNT_TEXT_SIZE];
    struct account a;
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        const struct seen_outage outages[] = {
            {.began_ms = f->from_ms},
            {.timing = {.token_ms = 3000, .membership_ms = 6600},
             .began_ms = f->from_ms,
             .silence_ms = 3600},
            {.began_ms = f->until_ms, .gap_ms = 60000, .was_fenced_first = true}};
        account_format_fact(f, "n1", text);
        CHECK(text_is_utf8(text, strlen(text)));
        for (size_t k = 0; k < ARRAY_SIZE(outages); k++) {
            account_derive(r, &outages[k], &a);
            CHECK(!a.fact == !*a.text && text_is_utf8(a.text, strlen(a.text)));
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char file[NODE_RECORD_FILE_SIZE], again[NODE_RECORD_SLOT_SIZE];
    struct node_record r, next = {.boot = "next", .alive_ms = 1};
    if (node_record_decode_file((const char *)data, size, &r) < 0 &&
        node_record_decode((const char *)data, size, &r) < 0)
        return 0;
    check_accounts(&r);
    CHECK(node_record_encode_slot(&r, file) == 0);
    memcpy(file + NODE_RECORD_SLOT_SIZE, file, NODE_RECORD_SLOT_SIZE);
    CHECK(node_record_decode_file(file, sizeof(file), &r) == 0);
    CHECK(node_record_encode_slot(&r, again) == 0 && memcmp(file, again, sizeof(again)) == 0);
    node_record_continue(&next, &r);
    check_accounts(&next);
    return 0;
}
