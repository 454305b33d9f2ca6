/* SPDX-License-Identifier: MIT */
/* The bytes of stubs and PDUs, by C706 and the IDL of MS-CMRP. One walker writes and reads them, so a wrong order or size
 * would show only with another implementation. */

#include "base/macro.h"
#include "base/text.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "support/no_memory.h"
#include "support/test.h"

#define NO_REPEAT SIZE_MAX

/* Makes bytes of words: a hexadecimal number has 32 bits, `P` is the next pointer, `H` a context handle of zeroes, `'a` a
 * string of one letter, and `.0102` are bytes. `=` marks a number that the form prescribes; the one with the index
 * `wrong` is one too high. Returns the count of such numbers. */
static size_t make_bytes(const char *words, size_t wrong, struct buffer *out)
{
    _cleanup_free_ char *copy = strdup(words);
    uint32_t pointer = 0x20000 - 4;
    size_t repeats = 0;
    for (char *rest = copy, *word; (word = strsep(&rest, " "));) {
        if (*word == '.') {
            for (uint8_t byte; sscanf(word + 1, "%2hhx", &byte) == 1; word += 2)
                buffer_append(out, &byte, 1);
        } else if (*word == 'H') {
            buffer_append_zero(out, RPC_CONTEXT_SIZE);
        } else if (*word == 'P') {
            buffer_append_u32(out, pointer += 4);
        } else if (*word == '\'') {
            buffer_append(out, (uint8_t[16]){2, [8] = 2, [12] = (uint8_t)word[1]}, 16);
        } else if (*word == '=') {
            buffer_append_u32(out, (uint32_t)strtoul(word + 1, NULL, 16) + (repeats++ == wrong));
        } else if (*word) {
            buffer_append_u32(out, (uint32_t)strtoul(word, NULL, 16));
        }
    }
    return repeats;
}

static void expect_bytes(struct buffer *b, const char *words)
{
    _cleanup_(buffer_fini) struct buffer expected = {0};
    make_bytes(words, NO_REPEAT, &expected);
    if (b->size != expected.size || memcmp(b->data, expected.data, b->size) != 0) {
        for (size_t i = 0; i < b->size; i++)
            print_message("%s%02x", i % 4 ? "" : " ", b->data[i]);
        fail_msg("that is not %s", words);
    }
    buffer_fini(b);
}

/* ---- stubs ---- */

struct stub {
    const struct rpc_op *op;
    enum rpc_direction direction;
    const void *args;
    const char *words;
};

#define STUB(name, direction, words, ...)                                                          \
    {&cmrp_op_##name, RPC_##direction, &(struct cmrp_##name){__VA_ARGS__}, words}
#define BYTES(text, capacity) {text, sizeof(text) - 1, capacity}

/* Decodes into a copy of the stub's arguments, because a client knows the capacities of its buffers. */
static int decode(const struct stub *s, const struct buffer *b, size_t arena_limit)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {.limit = arena_limit};
    alignas(16) uint8_t args[512];
    memcpy(args, s->args, s->op->args_size);
    return ndr_decode(s->op, s->direction, b->data, b->size, &arena, args);
}

static int decode_words(const struct stub *s, size_t wrong)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    make_bytes(s->words, wrong, &b);
    buffer_append_zero(&b, 64); /* so no stub fails only because it ends too soon */
    return decode(s, &b, 0);
}

static void expect_lack_of_memory_reported(const struct stub *s, const struct buffer *b)
{
    for (unsigned n = 1, limit = 16; n < 10; n++, limit += 16) {
        _cleanup_(buffer_fini) struct buffer out = {0};
        fail_allocation(n);
        int r = decode(s, b, 0);
        assert_int_equal(r, allocation_has_failed() ? -ENOMEM : 0);
        fail_allocation(n);
        r = ndr_encode(s->op, s->direction, s->args, &out);
        assert_int_equal(r, allocation_has_failed() ? -ENOMEM : 0);
        r = decode(s, b, limit);
        assert_true(r == 0 || r == -ENOMEM);
    }
}

static void test_each_type_has_its_form(void **)
{
    const struct stub stubs[] = {
        STUB(OpenResource, IN, "2 =0 2 .61000000", .name = "a"),
        STUB(GetClusterVersion2, OUT, ".0100020003000000 P 'v 0 P 14 5 6 7 8 9 a", 1, 2, 3, "v",
             NULL, {20, 5, 6, 7, 8}, 9, 10),
        STUB(EnumKey, OUT, "P 'k 2 1 3 4", .name = "k", .last_write = 0x100000002, 3, 4),
        STUB(ChangeResourceGroupEx, IN, "H H 2 1", .flags = 0x100000002),
        STUB(AddNotifyResourceTypeV2, IN, "H 0 2 1 3 't 4", .filter = 0x100000002, 3, "t", 4),
        STUB(AddNotifyV2, IN, "H H 1 0 2 0 3 4 5", .filter = {1, 2}, 3, 4, 5),
        STUB(SetResourceDependencyExpression, IN, "H P 'e", .expression = "e"),
        STUB(SetResourceDependencyExpression, IN, "H 0", .expression = NULL),
        STUB(SetValue, IN, "H 'n 7 3 .61626300 =3", .value_name = "n", 7, BYTES("abc", 0)),
        STUB(ResourceControl, IN, "H 7 P 3 .61626300 =3 9", .code = 7, BYTES("abc", 0),
             .output.capacity = 9),
        STUB(ResourceControl, IN, "H 7 0 =0 9", .code = 7, .output.capacity = 9),
        STUB(ResourceControl, OUT, "9 =0 2 .61620000 =2 3 4 5", .output = BYTES("ab", 9), 3, 4, 5),
        STUB(QueryValue, OUT, "7 =5 .6162000000000000 3 4 5", .type = 7, BYTES("ab", 5), 3, 4, 5),
        STUB(EnumValue, OUT, "P 'n 7 2 .61620000 =2 3 4 5", .value_name = "n", 7, BYTES("ab", 9), 3,
             4, 5),
        STUB(ExecuteBatch, IN, "H 2 =2 .6162", .batch = BYTES("ab", 0)),
        STUB(ExecuteReadBatch, OUT, "2 P =2 .61620000 3 4", .reply = BYTES("ab", 0), 3, 4),
        STUB(ExecuteReadBatch, OUT, "=0 0 3 4", .rpc_status = 3, 4),
        STUB(SetKeySecurity, IN, "H 7 P 9 2 =9 =0 =2 .6162", .security_information = 7,
             BYTES("ab", 9)),
        STUB(CreateKey, IN, "H 'k 1 2 P c P 9 2 3 =9 =0 =2 .6162", .subkey = "k", 1, 2,
             &(struct rpc_security_attributes){12, BYTES("ab", 9), 3}),
        STUB(CreateGroupEx, IN, "'g P 1 2", "g", &(struct rpc_group_info){1, 2}),
        STUB(SetGroupNodeList, IN, "H P 6 .610000006200630000000000 =6",
             .nodes = {(char *[]){"a", "bc"}, 2}),
        STUB(SetGroupNodeList, IN, "H 0 =0", .nodes = {0}),
        STUB(SetNetworkPriorityOrder, IN, "2 =2 P P 'a 'b", {(char *[]){"a", "b"}, 2}),
        STUB(CreateEnum, OUT, "P 2 =2 1 P 2 P 'a 'b 3 4",
             .list = {(struct rpc_enum_entry[]){{1, "a"}, {2, "b"}}, 2}, 3, 4),
        STUB(CreateEnum, OUT, "P 0 =0 3 4", .rpc_status = 3, 4),
        STUB(CreateGroupEnum, OUT,
             "P 1 =1 P P 5 P 6 1 P 2 P 'n 'i 'o =1 .61000000 =2 .62630000 3 4",
             .list = {&(struct rpc_group_enum_entry){"n", "i", 5, "o", 6, BYTES("a", 0),
                                                     BYTES("bc", 0)},
                      1},
             3, 4),
        STUB(CreateGroupEnum, OUT, "P 1 =1 0 0 0 0 0 =0 0 =0 0 0 0",
             .list = {&(struct rpc_group_enum_entry){0}, 1}),
        STUB(CreateResourceEnum, OUT,
             "P 1 =1 P P P P 1 P 2 P 'n 'i 'o 'p =1 .61000000 =2 .62630000 3 4",
             .list = {&(struct rpc_resource_enum_entry){"n", "i", "o", "p", BYTES("a", 0),
                                                        BYTES("bc", 0)},
                      1},
             3, 4),
        STUB(GetNotifyAsync, OUT, "P 2 5 6 P 7 8 P 'a 'b =2 3",
             .notifications = {(struct rpc_notification[]){{5, 6, "a"}, {7, 8, "b"}}, 2}, 3),
        STUB(GetNotifyAsync, OUT, "0 =0 3", .result = 3),
        STUB(GetNotifyV2, OUT, "P 1 5 0 6 0 7 0 P 2 P P P P =2 .61620000 'i 'p 'n 't =1 3",
             .notifications = {&(struct rpc_notification_v2){
                                   5, {6, 7}, BYTES("ab", 0), "i", "p", "n", "t"},
                               1},
             3),
        STUB(GetNotifyV2, OUT, "P 1 0 0 0 0 0 0 0 =0 0 0 0 0 =1 0",
             .notifications = {&(struct rpc_notification_v2){0}, 1}),
    };
    for (const struct stub *s = stubs; s < stubs + ARRAY_SIZE(stubs); s++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        assert_int_equal(ndr_encode(s->op, s->direction, s->args, &b), 0);
        expect_bytes(&b, s->words);
        const size_t repeats = make_bytes(s->words, NO_REPEAT, &b);
        expect_lack_of_memory_reported(s, &b);
        for (size_t i = 0; i < repeats; i++)
            if (decode_words(s, i) != -EBADMSG)
                fail_msg("%s is read with a wrong number %zu", s->words, i);
    }
}

static void test_what_is_read_and_what_is_not(void **)
{
    const struct stub malformed[] = {
        STUB(OpenResource, IN, "1 0 2 .61000000", 0),
        STUB(OpenResource, IN, "0 0 0", 0),
        STUB(OpenResource, IN, "1 0 1 .64000000", 0),
        STUB(OpenResource, IN, "2 0 2 .00000000", 0),
        STUB(OpenResource, IN, "2 0 2 .3dd80000", 0),
        STUB(SetGroupNodeList, IN, "H P 3 .3100000032000000 3", .result = 0),
        STUB(OpenResource, IN, "2 0 2 .61000001", 0),
        STUB(QueryValue, IN, "H 'n 4000001", .type = 0),
        STUB(ResourceControl, OUT, "9 0 2 .61620000 2 0 0 0", .output.capacity = 1),
        STUB(EnumValue, OUT, "0 0 2 .61620000 2 0 0 0", .data.capacity = 1),
        STUB(SetKeySecurity, IN, "H 7 P 1 2 1 0 2 .6162", .result = 0),
        STUB(SetGroupNodeList, IN, "H P 3 .00d8000000000000 3", .result = 0),
        STUB(SetGroupNodeList, IN, "H P 2 .61006200 2", .result = 0),
        STUB(SetNetworkPriorityOrder, IN, "1 1 0 'a", .result = 0),
    };
    const struct stub valid[] = {
        STUB(OpenResource, IN, "9 0 2 .61000000", 0),
        STUB(QueryValue, IN, "H 'n 4000000", .type = 0),
        STUB(EnumValue, IN, "H 0 ffffffff", .type = 0),
        STUB(ResourceControl, IN, "H 0 0 0 ffffffff", .code = 0),
        STUB(CreateEnum, OUT, "0 3 4", 0),
        STUB(GetClusterVersion2, OUT, "0 0 0 0 0 3 4", 0),
        STUB(SetGroupNodeList, IN, "H P 1 .61000000 1", .result = 0),
        STUB(SetGroupNodeList, IN, "H P 2 .00010000 2", .result = 0),
    };
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++)
        if (decode_words(&malformed[i], NO_REPEAT) != -EBADMSG)
            fail_msg("%s is read", malformed[i].words);
    for (size_t i = 0; i < ARRAY_SIZE(valid); i++)
        if (decode_words(&valid[i], NO_REPEAT) != 0)
            fail_msg("%s is not read", valid[i].words);
}

static void test_what_cannot_be_written(void **)
{
    const struct stub stubs[] = {
        STUB(OpenResource, IN, "no UTF-8", .name = "\xff"),
        STUB(OpenResource, IN, "no name", .name = NULL),
        STUB(ResourceControl, OUT, "too little room", .output = BYTES("ab", 1)),
        STUB(SetValue, IN, "no data", .value_name = "n", .data.size = 1),
        STUB(ExecuteBatch, IN, "no batch", .batch.size = 1),
        STUB(QueryValue, IN, "too much", .value_name = "n", .data.capacity = RPC_MAX_BYTES + 1),
        STUB(QueryValue, OUT, "too little room", .data = BYTES("ab", 1)),
        STUB(ResourceControl, OUT, "no output", .output = {NULL, 1, 1}),
        STUB(SetKeySecurity, IN, "too little room", .descriptor = BYTES("ab", 1)),
        STUB(SetGroupNodeList, IN, "an empty item", .nodes = {(char *[]){""}, 1}),
        STUB(SetGroupNodeList, IN, "no item", .nodes = {(char *[]){NULL}, 1}),
        STUB(SetGroupNodeList, IN, "no UTF-8", .nodes = {(char *[]){"\xff"}, 1}),
        STUB(SetNetworkPriorityOrder, IN, "no id", {(char *[]){NULL}, 1}),
        STUB(SetNetworkPriorityOrder, IN, "too many", {NULL, RPC_MAX_ENTRIES + 1}),
        STUB(CreateEnum, OUT, "too many", .list.count = RPC_MAX_ENTRIES + 1),
        STUB(GetNotifyAsync, OUT, "too many", .notifications.count = RPC_MAX_ENTRIES + 1),
        STUB(CreateGroupEnum, OUT, "no properties",
             .list = {&(struct rpc_group_enum_entry){.properties.size = 1}, 1}),
        STUB(GetNotifyV2, OUT, "no buffer",
             .notifications = {&(struct rpc_notification_v2){.buffer.size = 1}, 1}),
    };
    for (const struct stub *s = stubs; s < stubs + ARRAY_SIZE(stubs); s++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        if (ndr_encode(s->op, s->direction, s->args, &b) != -EINVAL)
            fail_msg("%s is written with %s", s->op->name, s->words);
    }
}

static void test_the_longest_list_of_texts(void **)
{
    static char text[RPC_MAX_STRING_UNITS];
    const struct stub s = STUB(SetGroupNodeList, IN, "", .nodes = {(char *[]){text}, 1});
    _cleanup_(buffer_fini) struct buffer b = {0};
    memset(text, 'x', RPC_MAX_STRING_UNITS - 1);
    assert_int_equal(ndr_encode(s.op, RPC_IN, s.args, &b), -EINVAL);
    text[RPC_MAX_STRING_UNITS - 2] = '\0';
    buffer_clear(&b);
    assert_int_equal(ndr_encode(s.op, RPC_IN, s.args, &b), 0);
    assert_int_equal(decode(&s, &b, 0), 0);
    buffer_put_u32(&b, 24, RPC_MAX_STRING_UNITS + 1);
    buffer_append_u32(&b, RPC_MAX_STRING_UNITS + 1);
    assert_int_equal(decode(&s, &b, 0), -EBADMSG);
}

/* A count gets memory only if it is within the limit, and the stub has the bytes for so many entries. The arena refuses that
 * memory, so the result shows whether the decoder has asked for it. */
static void test_a_false_count_gets_no_memory(void **)
{
    const struct {
        struct stub head; /* `=` marks the count */
        size_t entry_size;
    } lists[] = {
        {STUB(SetNetworkPriorityOrder, IN, "= =", .result = 0), 4},
        {STUB(CreateEnum, OUT, "P = =", .result = 0), 8},
        {STUB(CreateGroupEnum, OUT, "P = =", .result = 0), 36},
        {STUB(CreateResourceEnum, OUT, "P = =", .result = 0), 32},
        {STUB(GetNotifyAsync, OUT, "P =", .result = 0), 12},
        {STUB(GetNotifyV2, OUT, "P =", .result = 0), 48},
        {STUB(ExecuteBatch, IN, "H = =", .result = 0), 1},
    };
    static const struct {
        uint32_t count, missing;
        int result;
    } cases[] = {{RPC_MAX_ENTRIES, 0, -ENOMEM},
                 {RPC_MAX_ENTRIES, 1, -EBADMSG},
                 {RPC_MAX_ENTRIES + 1, 0, -EBADMSG}};
    _cleanup_free_ uint8_t *bytes = calloc(RPC_MAX_ENTRIES + 2, 48);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const bool has_limit = lists[i].entry_size > 1;
        for (size_t k = 0; k < ARRAY_SIZE(cases) - !has_limit; k++) {
            _cleanup_(buffer_fini) struct buffer head = {0};
            for (size_t n = make_bytes(lists[i].head.words, NO_REPEAT, &head); n > 0; n--)
                buffer_put_u32(&head, head.size - 4 * n, cases[k].count);
            const struct buffer b = {.data = memcpy(bytes, head.data, head.size),
                                     .size = head.size + cases[k].count * lists[i].entry_size -
                                             cases[k].missing};
            if (decode(&lists[i].head, &b, 4096) != cases[k].result)
                fail_msg("%s has another result in case %zu", lists[i].head.op->name, k);
        }
    }
}

/* Samba's IDL has one byte for the last flag of some requests. */
static void test_a_last_flag_may_be_short(void **)
{
    static const struct {
        const char *words;
        int result;
        uint32_t force;
    } cases[] = {{"H", -EBADMSG}, {"H .07", 0, 7}, {"H .070101", 0, 7}, {"H 107", 0, 0x107}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct cmrp_DeleteGroup a = {0};
        make_bytes(cases[i].words, NO_REPEAT, &b);
        assert_int_equal(ndr_decode(&cmrp_op_DeleteGroup, RPC_IN, b.data, b.size, NULL, &a),
                         cases[i].result);
        assert_int_equal(a.force, cases[i].force);
    }
}

static void test_reasons(void **)
{
    static const char *const cases[][2] = {{".6162 2 59485721", "ab"}, {"7 .61ff 2 59485721", "a?"},
                                           {"0 59485721", ""},         {".6162 3 59485721", NULL},
                                           {".6162 2 59485720", NULL}, {"59485721", NULL}};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer b = {0};
    char text[NDR_REASON_MAX + 2] = "";
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        make_bytes(cases[i][0], NO_REPEAT, &b);
        assert_true(text_equal(ndr_read_reason(b.data, b.size, &arena), cases[i][1]));
        buffer_fini(&b);
    }
    assert_int_equal(ndr_append_reason(&b, "ab"), 0);
    expect_bytes(&b, cases[0][0]);

    /* A long reason is cut, but not within a character. */
    memset(text, 'x', NDR_REASON_MAX + 1);
    for (size_t cut = 0; cut < 2; cut++) {
        buffer_clear(&b);
        ndr_append_reason(&b, text);
        assert_int_equal(strlen(ndr_read_reason(b.data, b.size, &arena)), 1000 - cut);
        memcpy(text + NDR_REASON_MAX - 1, "\xc3\xa4", 2);
    }
    make_bytes("3e9 59485721", NO_REPEAT, &b);
    assert_null(ndr_read_reason(b.data, b.size, &arena));
}

/* ---- PDUs ---- */

#define NDR32 "8a885d04 11c91ceb 0008e89f 6048102b 2"
#define FEATURES "6cb71c2c 45409812 3 0"
#define BIND ".05000b03 10 48 7 20001 3 1 "
#define CONTEXT "10004 5 0 0 0 70006 "
#define REFUSAL "9f0b3c52 4a776d1e 415e2b8c 360fa9d7"

static void test_each_pdu_has_its_form(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    pdu_bind_encode(&b, 7, &(struct pdu_bind){1, 2, 3, 1, {{4, {5}, 6, 7}}});
    expect_bytes(&b, BIND CONTEXT NDR32);
    pdu_bind_ack_encode(&b, PDU_BIND_ACK, 7, &(struct pdu_bind_ack){1, 2, 3, 2, {{0, 0}, {2, 1}}});
    expect_bytes(&b, ".05000c13 10 50 7 20001 3 0 2 0 " NDR32 " 10002 0 0 0 0 0");
    pdu_bind_nak_encode(&b, 7, 8, NULL);
    expect_bytes(&b, ".05000d03 10 15 7 .0800010500");
    pdu_bind_nak_encode(&b, 7, 0, "ab");
    expect_bytes(&b, ".05000d03 10 27 7 .0000010500 " REFUSAL " .6162");
    pdu_fault_encode(&b, 7, 1, 2);
    expect_bytes(&b, ".05000303 10 20 7 0 1 2 0");
    assert_int_equal(pdu_response_encode(&b, 32, 7, 1, NULL, 0), 0);
    expect_bytes(&b, ".05000203 10 18 7 0 1");
    /* Each fragment but the last has a multiple of eight bytes, and says how many are still to come. */
    assert_int_equal(pdu_request_encode(&b, 39, 7, 1, 2, "aaaaaaaabbbbbbbbc", 17), 0);
    expect_bytes(&b, ".05000001 10 20 7 11 20001 61616161 61616161 "
                     ".05000000 10 20 7 9 20001 62626262 62626262 .05000002 10 19 7 1 20001 .63");
    assert_int_equal(pdu_response_encode(&b, 32, 7, 1, "aaaaaaaa", 8), 0);
    expect_bytes(&b, ".05000203 10 20 7 8 1 61616161 61616161");
    fail_allocation(1);
    assert_int_equal(pdu_response_encode(&b, 32, 7, 1, "a", 1), -ENOMEM);
}

/* Decodes a PDU whose size is what the words have, and describes it. */
static void describe_pdu(struct buffer *b, char out[200])
{
    struct pdu_header h;
    struct pdu_bind bind;
    struct pdu_bind_ack ack;
    struct pdu_stub s;
    const char *text = "";
    b->data[8] = (uint8_t)b->size;
    b->data[9] = (uint8_t)(b->size >> 8);
    assert_int_equal(pdu_header_decode(b->data, &h), 0);
    strcpy(out, "malformed");
    if (h.type == PDU_BIND && pdu_bind_decode(b->data, &h, &bind) == 0) {
        const struct pdu_context *c = bind.contexts;
        sprintf(out, "%u %u %u %u: %u %u %u.%u %u", bind.max_sent, bind.max_received, bind.group,
                bind.count, c->id, c->uuid[0], c->major, c->minor, c->transfer);
    } else if (h.type == PDU_BIND_ACK && pdu_bind_ack_decode(b->data, &h, &ack) == 0) {
        sprintf(out, "%u %u %u %u: %u %u", ack.max_sent, ack.max_received, ack.group, ack.count,
                ack.results[0].result, ack.results[0].reason);
    } else if (h.type == PDU_BIND_NAK) {
        const int size = (int)pdu_bind_nak_text(b->data, &h, &text);
        sprintf(out, "'%.*s'", size, text);
    } else if (h.type <= PDU_FAULT && pdu_stub_decode(b->data, &h, &s) == 0) {
        sprintf(out, "%u %u %u %u '%.*s'", s.hint, s.context_id, s.opnum, s.status, (int)s.size,
                (const char *)s.data);
    }
}

static void test_pdus_of_other_implementations(void **)
{
    static const char *const cases[][2] = {
        {BIND CONTEXT NDR32, "1 2 3 1: 4 5 6.7 1"},
        {BIND CONTEXT FEATURES " 1", "1 2 3 1: 4 5 6.7 2"},
        {BIND CONTEXT FEATURES " 2", "1 2 3 1: 4 5 6.7 0"},
        {BIND CONTEXT "8a885d04 11c91ceb 0008e89f 6048102b 1", "1 2 3 1: 4 5 6.7 0"},
        {BIND "20004 5 0 0 0 70006 " FEATURES " 1 " NDR32, "1 2 3 1: 4 5 6.7 1"},
        {BIND "20004 5 0 0 0 70006 " NDR32 " " FEATURES " 1", "1 2 3 1: 4 5 6.7 1"},
        {BIND "20004 5 0 0 0 70006 H " NDR32, "1 2 3 1: 4 5 6.7 1"},
        {BIND "20004 5 0 0 0 70006 " NDR32 " H", "1 2 3 1: 4 5 6.7 1"},
        {BIND CONTEXT FEATURES, "malformed"},
        {".05000b03 10 0 7 20001 3 0", "malformed"},
        {".05000b03 10 0 7 20001 3 11 H H H H H H H H H H H H H H H H H H H H H", "malformed"},
        {".05000c03 10 0 7 20001 3 .0400313335000000 1 10002 H", "1 2 3 1: 2 1"},
        {".05000c03 10 0 7 20001 3 0 1 10002 0 0 0 0", "malformed"},
        {".05000c03 10 0 7 20001 3 0 11 H H H H H H H H H H H H H H H H H H H H H", "malformed"},
        {".05000d03 10 0 7 .00000205000501 " REFUSAL " .6162", "'ab'"},
        {".05000d03 10 0 7 .0000010500 9f0b3c52 4a776d1e 415e2b8c 0 .6162", "''"},
        {".05000d03 10 0 7 .0000010500", "''"},
        {".05000003 10 0 7 3 20001 .6162", "3 1 2 0 'ab'"},
        {".05000083 10 0 7 3 20001 1 2 3 4 .6162", "3 1 2 0 'ab'"},
        {".05000283 10 0 7 3 1 .6162", "3 1 0 0 'ab'"},
        {".05000303 10 0 7 3 1 5", "3 1 0 5 ''"},
        {".05000003 10 10000 7 3 20001 .6162", "malformed"},
        {".05000003 10 0 7 3 .010002", "malformed"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        char text[200];
        make_bytes(cases[i][0], NO_REPEAT, &b);
        describe_pdu(&b, text);
        if (strcmp(text, cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], text);
    }
}

static void test_headers(void **)
{
    static const struct {
        const char *words;
        int result;
        struct pdu_header header;
    } cases[] = {
        {".05010203 10 40014 7", 0, {2, 3, 20, 4, 7}},
        {".05000203 10 10 7", 0, {2, 3, 16, 0, 7}},
        {".05000203 0 .0014000400000007", -EPROTO, {2, 3, 20, 4, 7}},
        {".05000203 11 40014 7", -EPROTO, {2, 3, 20, 4, 7}},
        {".05000203 110 40014 7", -EPROTO, {2, 3, 20, 4, 7}},
        {".05020203 10 14 7", -EBADMSG},
        {".06000203 10 14 7", -EBADMSG},
        {".05000203 10 f 7", -EBADMSG},
        {".05000203 10 50014 7", -EBADMSG},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct pdu_header h = {0};
        const struct pdu_header *e = &cases[i].header;
        make_bytes(cases[i].words, NO_REPEAT, &b);
        assert_int_equal(pdu_header_decode(b.data, &h), cases[i].result);
        assert_true(h.type == e->type && h.flags == e->flags && h.call_id == e->call_id &&
                    h.fragment_size == e->fragment_size && h.auth_size == e->auth_size);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_type_has_its_form),
        cmocka_unit_test(test_what_is_read_and_what_is_not),
        cmocka_unit_test(test_what_cannot_be_written),
        cmocka_unit_test(test_the_longest_list_of_texts),
        cmocka_unit_test(test_a_false_count_gets_no_memory),
        cmocka_unit_test(test_a_last_flag_may_be_short),
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_each_pdu_has_its_form),
        cmocka_unit_test(test_pdus_of_other_implementations),
        cmocka_unit_test(test_headers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
