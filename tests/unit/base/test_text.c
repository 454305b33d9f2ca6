/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/exit_note.h"
#include "base/file_text.h"
#include "base/macro.h"
#include "base/program_output.h"
#include "base/text.h"
#include "support/test.h"

static void test_utf8_takes_every_code_point_and_nothing_else(void **)
{
    for (uint32_t c = 0; c < 0x111000; c++) {
        char bytes[4];
        uint32_t back = 0xFFFFFFFF;
        size_t used = utf8_encode(c, bytes);
        if (c > 0x10FFFF || (c >= 0xD800 && c <= 0xDFFF)) {
            assert_int_equal(used, 0);
            continue;
        }
        assert_int_equal(utf8_decode(bytes, used, &back), used);
        assert_int_equal(back, c);
        assert_int_equal(utf8_decode(bytes, used - 1, &back), 0);
    }
}

static void test_malformed_utf8_is_refused(void **)
{
    static const char *const malformed[] = {
        "\x80",
        "\xC0\xAF",
        "\xC1\x81",
        "\xC3",
        "\xE0\x80\xAF",
        "\xED\xA0\x80",
        "\xF0\x80\x80\xAF",
        "\xF4\x90\x80\x80",
        "\xF5",
        "\xFF",
        "\xC3\x28",
        "\xE2\x82\x28",
        "ok\xE2\x82",
        "\xF0\x9F\x98\x28",
        "\xFE\xFE",
    };
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        assert_false(text_is_utf8(malformed[i], strlen(malformed[i])));
        assert_int_equal(buffer_append_u16(&b, 7), 0);
        assert_int_equal(utf16_append(&b, malformed[i], true), -EILSEQ);
        assert_int_equal(b.size, 2);
        /* comparison and hash are still defined */
        assert_true(text_equal(malformed[i], malformed[i]));
        assert_false(text_equal(malformed[i], "other"));
    }
    assert_true(text_is_utf8("a\0b", 3));
    assert_true(text_is_utf8("", 0));
}

static void test_malformed_utf8_is_replaced(void **)
{
    char broken[] = "a\xff\xfez\xc3\xa4\xed\xa0\x80\xe2\x82";
    text_make_utf8(broken);
    assert_string_equal(broken, "a??z\xc3\xa4?????");
    char good[] = "gr\xc3\xbc\xc3\x9f";
    text_make_utf8(good);
    assert_string_equal(good, "gr\xc3\xbc\xc3\x9f");
}

static void test_case_is_folded(void **)
{
    static const char *const equal[][2] = {
        {"Disk Q:", "dISK q:"}, {"École", "éCOLE"}, {"ΟΔΟΣ", "οδοσ"},
        {"ГРУППА", "группа"},   {"𐐀", "𐐨"},         {"", ""},
    };
    static const char *const different[][2] = {
        {"a", "b"},       {"a", "aa"}, {"", "a"},  {"É", "E"}, {"straße", "STRASSE"},
        {"dısk", "DISK"}, {"ſ", "S"},  {"[", "{"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(equal); i++) {
        assert_true(text_equal(equal[i][0], equal[i][1]));
        assert_true(text_hash(equal[i][0]) == text_hash(equal[i][1]));
    }
    for (size_t i = 0; i < ARRAY_SIZE(different); i++) {
        int order = text_compare(different[i][0], different[i][1]);
        assert_int_not_equal(order, 0);
        assert_int_equal(text_compare(different[i][1], different[i][0]), -order);
    }
    assert_true(text_compare(NULL, "") < 0);
    assert_true(text_compare("", NULL) > 0);
    assert_true(text_equal(NULL, NULL));
}

/* Its time is limited, however long the text is. */
static void test_end_of_long_text_is_not_hashed(void **)
{
    char text[5000];
    memset(text, 'a', sizeof(text));
    text[sizeof(text) - 1] = '\0';
    const uint64_t hash = text_hash(text);
    text[sizeof(text) - 2] = 'b';
    assert_true(text_hash(text) == hash);
    text[100] = 'b';
    assert_true(text_hash(text) != hash);
}

static void test_paths(void **)
{
    assert_true(text_path_within("Resources\\x", "resources"));
    assert_true(text_path_within("Resources", "RESOURCES"));
    assert_true(text_path_within("anything", ""));
    assert_true(text_path_within("", ""));
    assert_true(text_path_within("Écoles\\a", "éCOLES"));
    assert_false(text_path_within("ResourcesX", "Resources"));
    assert_false(text_path_within("Res", "Resources"));
    assert_false(text_path_within("", "Resources"));
}

static void test_utf16_round_trip(void **)
{
    static const char *const texts[] = {"",     "Physical Disk", "Größe",
                                        "磁盘", "a😀b",          "\xEF\xBF\xBF"};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        _cleanup_free_ char *back = NULL;
        assert_int_equal(utf16_append(&b, texts[i], true), 0);
        assert_int_equal(b.size, (utf16_length(texts[i]) + 1) * 2);
        assert_int_equal(b.data[b.size - 1] | b.data[b.size - 2], 0);
        assert_int_equal(utf16_to_utf8(b.data, b.size / 2, &back), 0);
        assert_string_equal(back, texts[i]);
    }
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_int_equal(utf16_append(&b, "a😀", false), 0);
    assert_int_equal(b.size, 6);
    assert_memory_equal(b.data, "a\0\x3D\xD8\x00\xDE", 6);
}

/* ASCII is examined in words of eight bytes. The text ends where its memory does, with no NUL. */
static void check_among_ascii(size_t before, const char *other, const char *wide, size_t units,
                              size_t after)
{
    const size_t bytes = before + strlen(other) + after;
    _cleanup_free_ char *text = malloc(bytes ? bytes : 1), *back = NULL;
    _cleanup_(buffer_fini) struct buffer got = {0}, wanted = {0};
    assert_non_null(text);
    for (size_t i = 0; i < bytes; i++)
        text[i] = (char)(0x7F - i);
    memcpy(text + before, other, bytes - before - after);
    buffer_append(&got, "-", 1); /* so the units are not aligned */
    buffer_append(&wanted, "-", 1);

    assert_int_equal(text_is_utf8(text, bytes), wide != NULL);
    assert_int_equal(utf16_append_bytes(&got, text, bytes, false), wide ? 0 : -EILSEQ);
    if (!wide) {
        assert_int_equal(got.size, 1);
        return;
    }
    for (size_t i = 0; i < before; i++)
        buffer_append_u16(&wanted, (uint8_t)text[i]);
    buffer_append(&wanted, wide, 2 * units);
    for (size_t i = bytes - after; i < bytes; i++)
        buffer_append_u16(&wanted, (uint8_t)text[i]);
    assert_int_equal(got.size, wanted.size);
    assert_memory_equal(got.data, wanted.data, wanted.size);
    assert_int_equal(utf16_to_utf8(got.data + 1, got.size / 2, &back), 0);
    assert_int_equal(strlen(back), bytes);
    assert_memory_equal(back, text, bytes);
    assert_int_equal(utf16_length(back), before + units + after);
}

static void test_other_characters_at_the_edges_of_words(void **)
{
    static const struct {
        const char *utf8, *wide; /* wide is NULL if the text is malformed */
        size_t units;
    } others[] = {{"", "", 0},
                  {"\xC2\x80", "\x80\0", 1},
                  {"\xC5\x81", "\x41\x01", 1}, /* both bytes of its unit look like ASCII */
                  {"磁", "\xC1\x78", 1},
                  {"😀", "\x3D\xD8\x00\xDE", 2},
                  {"\x80", NULL, 0},
                  {"\xC3", NULL, 0},
                  {"\xFF", NULL, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        for (size_t before = 0; before <= 25; before++)
            for (size_t after = 0; after <= 17; after++)
                check_among_ascii(before, others[i].utf8, others[i].wide, others[i].units, after);
}

static void test_utf16_at_the_ends_of_the_surrogates(void **)
{
    static const struct {
        uint16_t units[3];
        size_t count;
        const char *utf8; /* NULL if the units are refused */
    } cases[] = {
        {{0xD7FF}, 1, "\xED\x9F\xBF"},
        {{0xE000}, 1, "\xEE\x80\x80"},
        {{0xFFFF}, 1, "\xEF\xBF\xBF"},
        {{0xD800, 0xDC00}, 2, "\xF0\x90\x80\x80"},
        {{0xDBFF, 0xDFFF}, 2, "\xF4\x8F\xBF\xBF"},
        {{'a', 'b', 'c'}, 2, "ab"},
        {{0xD800, 0xDC00}, 1, NULL},
        {{0xD800, 0xDBFF}, 2, NULL},
        {{0xD800, 0xE000}, 2, NULL},
        {{0xD7FF, 0xDC00}, 2, NULL},
        {{0xDC00, 0xDC00}, 2, NULL},
        {{0xD800, 'a'}, 2, NULL},
        {{'a', 0xD800}, 2, NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer wire = {0}, again = {0};
        _cleanup_free_ char *text = NULL;
        for (size_t k = 0; k < ARRAY_SIZE(cases[i].units); k++)
            buffer_append_u16(&wire, cases[i].units[k]);
        assert_int_equal(utf16_to_utf8(wire.data, cases[i].count, &text),
                         cases[i].utf8 ? 0 : -EILSEQ);
        if (!cases[i].utf8) {
            assert_null(text);
            continue;
        }
        assert_string_equal(text, cases[i].utf8);
        assert_int_equal(utf16_length(text), cases[i].count);
        assert_int_equal(utf16_append(&again, text, false), 0);
        assert_int_equal(again.size, 2 * cases[i].count);
        assert_memory_equal(again.data, wire.data, again.size);
    }
}

static void test_utf16_ends_at_a_nul(void **)
{
    _cleanup_free_ char *text = NULL;
    assert_int_equal(utf16_to_utf8((const uint8_t *)"a\0\0\0\0\xDC", 3, &text), 0);
    assert_string_equal(text, "a");
}

static void test_a_sequence_must_end_within_the_size(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_false(text_is_utf8("a\xC3\xA4", 2));
    assert_int_equal(utf16_append_bytes(&b, "a\xC3\xA4", 2, true), -EILSEQ);
    assert_int_equal(b.size, 0);
    assert_false(text_is_utf8("\xED\xBF\xBF", 3));
    assert_false(text_is_utf8("\xBF\x80", 2));
    assert_false(text_is_utf8("\xF9\x80\x80\x80", 4));
}

static void test_malformed_bytes_are_compared_and_counted(void **)
{
    assert_true(text_equal("a\xFF", "A\xFF"));
    assert_true(text_compare("a\xFE", "a\xFF") < 0);
    assert_true(text_compare("\x80", "\xF4\x8F\xBF\xBF") > 0);
    assert_int_equal(utf16_length("a\xFF-"), 3);
}

static void test_only_letters_of_ascii_are_folded(void **)
{
    for (uint32_t c = 0; c <= 0x80; c++)
        assert_int_equal(text_fold_codepoint(c), c >= 'a' && c <= 'z' ? c - 32 : c);
}

static void test_a_file_is_decoded_by_its_mark(void **)
{
#define FILE_OF(bytes) bytes, sizeof(bytes) - 1
    static const struct {
        const char *data;
        size_t size;
        const char *text; /* NULL if the file is not text */
    } cases[] = {
        {FILE_OF(""), ""},
        {FILE_OF("\xef\xbb\xbfx\xc3\xa4"), "x\xc3\xa4"},
        {FILE_OF("\xff\xfex\0\xe4\0"), "x\xc3\xa4"},
        {FILE_OF("\xfe\xff\0x\0\xe4"), "x\xc3\xa4"},
        {FILE_OF("# \xe4"), "# \xe4"},
        {FILE_OF("x\0y\0"), NULL},
        {FILE_OF("\xff\xfex\0\0\0y\0"), NULL},
        {FILE_OF("\xfe\xff\0x\0"), NULL},
        {FILE_OF("\xff\xfe\0\xd8"), NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_free_ char *text = NULL;
        assert_int_equal(file_text_decode(cases[i].data, cases[i].size, &text),
                         cases[i].text ? 0 : -EILSEQ);
        if (cases[i].text)
            assert_string_equal(text, cases[i].text);
    }
}

static void test_a_time_names_its_zone(void **)
{
    char text[32];

    setenv("TZ", "AAA-5", 1);
    tzset();
    text_time(1700000000999999999, text);
    assert_string_equal(text, "2023-11-15 03:13:20 +0500");
    setenv("TZ", "BBB0", 1);
    tzset();
    text_time(1700000000999999999, text);
    assert_string_equal(text, "2023-11-14 22:13:20 UTC");
}

static void test_only_the_start_of_a_reason_says_how_a_program_ended(void **)
{
    static const struct {
        const char *reason;
        int exit_code, signal;
    } cases[] = {
        {"the application ended with exit code 3: ended by signal 9", 3},
        {"the command ended immediately by signal 11 (Segmentation fault): exit code 4", -1, 11},
        {"the command left exit code 9 running and ended with exit code 0; it has to stay", 0},
        {"it was not ready within PendingTimeout: CheckCommand failed with exit code 4: no", 4},
        {"CheckCommand failed by signal 15 (Terminated)", -1, 15},
        {"IsAlive gave exit code 255", 255},
        {"exit code 2: ...in use", 2},
        {"ended by signal 6 (Aborted): ...twice", -1, 6},
        {"the application ended with an unknown exit status", -1},
        {"CheckCommand did not finish within 9 ms: exit code 3", -1},
        {"not ready: exit code 3", -1},
        {"exit code 256", -1},
        {"exit code ", -1},
        {"", -1},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct failure f = {0};
        exit_note_read_end(cases[i].reason, &f);
        if ((f.has_exit_code ? f.exit_code : -1) != cases[i].exit_code ||
            f.signal != cases[i].signal)
            fail_msg("'%s' gives %d and signal %d", cases[i].reason, f.exit_code, f.signal);
    }
}

static void test_a_reason_loses_the_line_of_its_program(void **)
{
    static const struct {
        const char *reason, *own, *line;
    } cases[] = {
        {"there is no user: x", "there is no user: x", ""},
        {"ended with exit code 1: a; last output: b", "ended with exit code 1",
         "a; last output: b"},
        {"exit code 0; a job?; last output: exit code 2: b", "exit code 0; a job?",
         "exit code 2: b"},
        {"by signal 6 (Aborted): exit code 1: b", "by signal 6 (Aborted)", "exit code 1: b"},
        {"not ready: CheckCommand did not finish within 9 ms: a",
         "not ready: CheckCommand did not finish within 9 ms", "a"},
        {"exit code 1: a: Permission Denied", "exit code 1 (permission denied)",
         "a: Permission Denied"},
        {"exit code 127: sh: a: not found", "exit code 127 (a program was not found)",
         "sh: a: not found"},
        /* Neither a success nor an old line has a cause. */
        {"ended with exit code 0: timed out", "ended with exit code 0", "timed out"},
        {"exit code 1: " PROGRAM_OUTPUT_IS_OLD "9 s earlier: timed out", "exit code 1",
         PROGRAM_OUTPUT_IS_OLD "9 s earlier: timed out"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char reason[200];
        strcpy(reason, cases[i].reason);
        assert_string_equal(program_output_find(reason), cases[i].line);
        program_output_withhold(reason, sizeof(reason));
        assert_string_equal(reason, cases[i].own);
    }
}

static void test_the_newest_cause_of_20_lines_counts(void **)
{
    char output[200] = "out of memory\nconnection refused\n";
    for (int i = 1; i < PROGRAM_OUTPUT_LINES; i++)
        strcat(output, "x\n");
    assert_string_equal(program_output_name_cause(output), "connection refused");
    assert_null(program_output_name_cause(strcat(output, "x")));
    assert_string_equal(program_output_name_cause("out of memory\ntimed out"), "timed out");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_utf8_takes_every_code_point_and_nothing_else),
        cmocka_unit_test(test_malformed_utf8_is_refused),
        cmocka_unit_test(test_malformed_utf8_is_replaced),
        cmocka_unit_test(test_case_is_folded),
        cmocka_unit_test(test_end_of_long_text_is_not_hashed),
        cmocka_unit_test(test_paths),
        cmocka_unit_test(test_utf16_round_trip),
        cmocka_unit_test(test_other_characters_at_the_edges_of_words),
        cmocka_unit_test(test_utf16_at_the_ends_of_the_surrogates),
        cmocka_unit_test(test_utf16_ends_at_a_nul),
        cmocka_unit_test(test_a_sequence_must_end_within_the_size),
        cmocka_unit_test(test_malformed_bytes_are_compared_and_counted),
        cmocka_unit_test(test_only_letters_of_ascii_are_folded),
        cmocka_unit_test(test_a_time_names_its_zone),
        cmocka_unit_test(test_a_file_is_decoded_by_its_mark),
        cmocka_unit_test(test_only_the_start_of_a_reason_says_how_a_program_ended),
        cmocka_unit_test(test_a_reason_loses_the_line_of_its_program),
        cmocka_unit_test(test_the_newest_cause_of_20_lines_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
