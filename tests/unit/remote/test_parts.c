/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <fcntl.h>

#include "remote/connection.h"
#include "remote/log_limit.h"
#include "remote/spnego.h"
#include "support/test.h"

/* These tests check the parts of clusport-remote that work without a KDC. */

static void add_client(struct unauthenticated_clients *all, struct unauthenticated_client *s,
                       const char *text)
{
    struct in6_addr address;

    assert_int_equal(inet_pton(AF_INET6, text, &address), 1);
    assert_int_equal(unauthenticated_add(all, s, &address), 0);
}

static void test_oldest_client_of_the_busiest_origin_goes(void **)
{
    static const char *const addresses[] = {
        "::ffff:10.0.0.1", "::ffff:10.0.0.2", "::ffff:10.0.0.3",   "::ffff:10.0.0.4",
        "2001:db8:0:1::1", "2001:db8::1",     "2001:db8::8:0:0:2", "2001:db8::3",
        "2001:db8::4",     "::ffff:10.0.0.2"};
    struct unauthenticated_clients all = {.origins = map_create()};
    struct unauthenticated_client s[ARRAY_SIZE(addresses)];

    for (size_t i = 0; i < ARRAY_SIZE(s); i++)
        add_client(&all, &s[i], addresses[i]);
    assert_int_equal(all.count, ARRAY_SIZE(s));
    assert_int_equal(map_count(all.origins), 6);
    assert_ptr_equal(unauthenticated_choose_victim(&all), &s[5]);
    unauthenticated_remove(&all, &s[8]);
    unauthenticated_remove(&all, &s[8]);
    add_client(&all, &s[8], addresses[8]);
    unauthenticated_remove(&all, &s[6]);
    unauthenticated_remove(&all, &s[9]);
    for (size_t i = 5; i <= 7; i += 2) {
        assert_ptr_equal(unauthenticated_choose_victim(&all), &s[i]);
        unauthenticated_remove(&all, &s[i]);
    }
    add_client(&all, &s[9], addresses[9]);
    assert_ptr_equal(unauthenticated_choose_victim(&all), &s[1]);
    for (size_t i = 0; i < ARRAY_SIZE(s); i++)
        unauthenticated_remove(&all, &s[i]);
    assert_int_equal(all.count, 0);
    assert_null(unauthenticated_choose_victim(&all));
    map_destroy(all.origins);
}

static void test_association_lasts_as_long_as_its_connections(void **)
{
    struct map *all = map_create();
    struct remote_association *maker = remote_association_create(all), *second = NULL, *late = NULL;
    const uint32_t number = maker->number;

    assert_int_equal(remote_association_join(all, number, "alice", &second), 0);
    assert_int_equal(remote_association_join(all, number, "alice", &maker), 0);
    assert_int_equal(remote_association_join(all, number, "Alice", &late), -EPERM);
    assert_ptr_equal(second, maker);
    remote_association_leave(all, late);
    remote_association_leave(all, maker);
    assert_int_equal(map_count(all), 1);
    remote_association_leave(all, second);
    assert_int_equal(remote_association_join(all, number, "alice", &late), -ENOENT);
    map_destroy(all);
}

static unsigned count_allowed_lines(struct log_limit *limit)
{
    unsigned count = 0;

    for (unsigned i = 0; i < 100; i++)
        count += log_limit_allows(limit, "event");
    return count;
}

static void test_each_minute_has_its_lines(void **)
{
    struct log_limit limit = {0};

    assert_int_equal(count_allowed_lines(&limit), 30);
    limit.begun_s -= 40;
    assert_int_equal(count_allowed_lines(&limit), 0);
    limit.begun_s -= 20;
    assert_int_equal(count_allowed_lines(&limit), 30);
}

/* ---- verifiers ---- */

static void test_verifier_is_appended_and_cut(void **)
{
    const struct verifier v = {.type = 9, .level = 6, .id = 0x04030201, .token = {3, "abc"}};

    for (size_t body = 0; body <= 4; body++) {
        _cleanup_(buffer_fini) struct buffer out = {0};
        const uint8_t padding = -body & 3,
                      trailer[] = {9, 6, padding, 0, 1, 2, 3, 4, 'a', 'b', 'c'};
        struct pdu_header h;
        struct verifier read;

        buffer_append(&out, "x\5\0\20\3\20\0\0\0\0\0\0\0\1\0\0\0body", 1 + 16 + body);
        assert_int_equal(verifier_append(&out, 1, &v), 0);
        uint8_t *fragment = out.data + 1, *padding_size = fragment + 16 + body + padding + 2;
        assert_int_equal(out.size - 1, 16 + body + padding + sizeof(trailer));
        assert_memory_equal(fragment + 16 + body + padding, trailer, sizeof(trailer));
        assert_int_equal(pdu_header_decode(fragment, &h), 0);
        *padding_size = (uint8_t)(body + padding + 1);
        assert_int_equal(verifier_cut(fragment, &h, &read), -EBADMSG);
        *padding_size = padding;
        h.auth_size += body + padding + 1;
        assert_int_equal(verifier_cut(fragment, &h, &read), -EBADMSG);
        h.auth_size = 3;
        assert_int_equal(verifier_cut(fragment, &h, &read), 0);
        assert_true(read.type == 9 && read.level == 6 && read.id == v.id && read.token.length == 3);
        assert_memory_equal(read.token.value, "abc", 3);
        assert_true(h.fragment_size == 16 + body && h.auth_size == 0);
        assert_int_equal(pdu_header_decode(fragment, &h), 0);
        assert_int_equal(h.fragment_size, 16 + body);
        assert_int_equal(verifier_cut(fragment, &h, &read), -ENODATA);
    }
}

static void test_sizes_that_a_fragment_cannot_have(void **)
{
    _cleanup_(buffer_fini) struct buffer leg = {0}, out = {0};
    struct seal without_keys = {.token_size = 7};

    for (size_t token = 3; token <= 4; token++) {
        out.size = 0;
        buffer_append_zero(&out, 1 + UINT16_MAX - 11);
        assert_int_equal(verifier_append(&out, 1, &(struct verifier){.token = {token, "abcd"}}),
                         token == 3 ? 0 : -EMSGSIZE);
    }
    out.size = 1;
    buffer_append(&leg, "\5\0\2\3\20\0\0\0", 8);
    buffer_append_zero(&leg, UINT16_MAX);
    /* GSSAPI refuses those that pass the checks, and the plain fragment must not stay in the output then. */
    static const int cases[][4] = {{23, 23, 7, -EBADMSG},       {24, 25, 7, -EBADMSG},
                                   {24, 24, 0, -EBADMSG},       {24, 24, 7, -EIO},
                                   {65512, 65512, 15, -EIO},    {65512, 65512, 16, -EMSGSIZE},
                                   {65513, 65513, 7, -EMSGSIZE}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        buffer_put_u32(&leg, 8, (uint32_t)cases[i][0]);
        without_keys.token_size = (size_t)cases[i][2];
        assert_int_equal(seal_fragment(&without_keys, leg.data, (size_t)cases[i][1], &out),
                         cases[i][3]);
        assert_int_equal(out.size, 1);
    }
}

static void test_copies_of_a_connection_share_no_nonce(void **)
{
    static const uint8_t plain[40] = "\5\0\2\3\20\0\0\0\50";
    const struct seal original = {.id = KERBEROS_OWN_ID, .token_size = CIPHER_TOKEN_SIZE};
    struct buffer sealed[2] = {0};

    for (size_t i = 0; i < ARRAY_SIZE(sealed); i++) {
        struct seal copy = original;
        assert_int_equal(seal_fragment(&copy, plain, sizeof(plain), &sealed[i]), 0);
    }
    assert_memory_not_equal(sealed[0].data, sealed[1].data, sizeof(plain));
    for (size_t i = 0; i < ARRAY_SIZE(sealed); i++) {
        struct seal copy = original;
        assert_int_equal(unseal_fragment(&copy, sealed[i].data, sealed[i].size), sizeof(plain));
        assert_memory_equal(sealed[i].data, plain, sizeof(plain));
        buffer_fini(&sealed[i]);
    }
}

static void test_texts_of_gssapi(void **)
{
    char text[200];

    kerberos_describe_status(GSS_S_DEFECTIVE_TOKEN, 0, text, sizeof(text));
    assert_string_equal(text, "Invalid token was supplied");
    kerberos_describe_status(GSS_S_DEFECTIVE_TOKEN, 12345, text, sizeof(text));
    assert_string_equal(text, "Invalid token was supplied");
}

/* ---- SPNEGO ---- */

#define TOKEN(bytes) ((gss_buffer_desc){sizeof(bytes) - 1, bytes})

static void test_signature_of_spnego_is_checked(void **)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    const gss_buffer_desc with_both = TOKEN("\xa1\x0c\x30\x0a\xa2\x03\x04\x01t\xa3\x03\x04\x01s"),
                          only_token = TOKEN("\xa1\x07\x30\x05\xa2\x03\x04\x01t");
    gss_buffer_desc only_signature = TOKEN("\xa1\x07\x30\x05\xa3\x03\x04\x01s"), none = {0};

    spnego_copy_mechanisms(TOKEN("\x60\x09\xa0\x07\x30\x05\xa0\x04xyz"), &list);
    spnego_copy_mechanisms(
        TOKEN("\x60\x82\x00\x11\x06\x01o\xa0\x81\x0b\x30\x09\xa1\x00\xa0\x03xyz\xa2\x00"), &list);
    assert_int_equal(list.size, 3);
    assert_memory_equal(list.data, "xyz", 3);
    assert_int_equal(spnego_answer_signature(GSS_C_NO_CONTEXT, &list, with_both, &none), -EBADMSG);
    assert_int_equal(spnego_answer_signature(GSS_C_NO_CONTEXT, &list, only_token, &none), 0);
    assert_int_equal(spnego_answer_signature(GSS_C_NO_CONTEXT, &list, only_signature, &none), 0);
    assert_int_equal(spnego_answer_signature(GSS_C_NO_CONTEXT, &list, with_both, &only_signature),
                     0);
    assert_int_equal(none.length, 0);
}

/* ---- streams ---- */

static struct stream streams[2];
static unsigned ready_count;
static bool had_input;

static void on_test_stream_ready(struct stream *s, bool has_input)
{
    ready_count++;
    had_input = has_input;
    stream_close(&streams[s == streams]);
}

/* Returns how many streams were ready. */
static unsigned run_loop_once(sd_event *loop)
{
    ready_count = 0;
    assert_true(sd_event_run(loop, 0) >= 0);
    return ready_count;
}

static void test_streams(void **)
{
    _cleanup_(sd_event_unrefp) sd_event *loop = NULL;
    struct stream_set set;
    int ends[2][2];

    assert_true(sd_event_new(&loop) >= 0);
    assert_int_equal(stream_set_init(&set, loop), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends[i]), 0);
        assert_int_equal(stream_open(&streams[i], &set, ends[i][0], on_test_stream_ready), 0);
        assert_int_equal(write(ends[i][1], "abc", 3), 3);
    }
    assert_int_equal(run_loop_once(loop), 1); /* the first one closes the other */
    const int open = !streams[0].set;
    struct stream *s = &streams[open];
    assert_true(had_input && fcntl(ends[!open][0], F_GETFD) < 0);

    assert_int_equal(stream_watch(s, false), 0);
    assert_int_equal(run_loop_once(loop), 0);
    buffer_append_zero(&s->output, 4 << 20);
    assert_int_equal(stream_watch(s, false), 0);
    assert_true(run_loop_once(loop) == 1 && !had_input);
    for (int i = 0; i < 2; i++) { /* the second time the socket has no room, and no input */
        assert_int_equal(stream_send(s), 0);
        assert_int_equal(stream_receive(s), 0);
    }
    assert_in_range(s->output.size, 1, (4 << 20) - 1);
    stream_drop_input(s, 1);
    assert_true(s->input.size == 2 && s->input.data[0] == 'b');
    stream_drop_input(s, 2);
    assert_null(s->input.data);

    close(ends[open][1]);
    assert_true(run_loop_once(loop) == 1 && had_input);
    assert_int_equal(stream_receive(s), -ECONNRESET);
    assert_int_equal(stream_send(s), -EPIPE);
    assert_int_equal(s->output.size, 0);
    stream_close(s);
    close(ends[!open][1]);
    stream_set_fini(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_oldest_client_of_the_busiest_origin_goes),
        cmocka_unit_test(test_association_lasts_as_long_as_its_connections),
        cmocka_unit_test(test_each_minute_has_its_lines),
        cmocka_unit_test(test_verifier_is_appended_and_cut),
        cmocka_unit_test(test_sizes_that_a_fragment_cannot_have),
        cmocka_unit_test(test_copies_of_a_connection_share_no_nonce),
        cmocka_unit_test(test_texts_of_gssapi),
        cmocka_unit_test(test_signature_of_spnego_is_checked),
        cmocka_unit_test(test_streams),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
