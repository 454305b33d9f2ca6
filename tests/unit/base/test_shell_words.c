/* SPDX-License-Identifier: MIT */
#include "base/edit_distance.h"
#include "base/macro.h"
#include "base/shell_words.h"
#include "support/test.h"

/* Checks the words of a line. In `words` each is followed by '|'. */
static void expect(const char *line, int result, const char *words)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_int_equal(shell_words_split(line, &b), result);
    if (result < 0)
        return;
    for (size_t i = 0; i < b.size; i++)
        b.data[i] = b.data[i] ? b.data[i] : '|';
    assert_int_equal(buffer_append(&b, "", 1), 0);
    assert_string_equal((char *)b.data, words);
}

static void test_lines(void **)
{
    expect("", 0, "");
    expect(" A=1\tB=2\n", 0, "A=1|B=2|");
    expect("'A=one two' B=\"it's\" \"\"", 0, "A=one two|B=it's||");
    expect("a\\ b 'c\\d' \"e\\f \\\" \\$\" g\\", 0, "a b|c\\d|e\\f \" $|g\\|");
    expect("$(reboot) `x` *", 0, "$(reboot)|`x`|*|");
    expect("'a\\\\b' 'c\\'", 0, "a\\\\b|c\\|");
    expect("\"\\\\ \\`\"\nx", 0, "\\ `|x|");
    expect("'open", -EINVAL, NULL);
    expect("a \"b\\\"", -EINVAL, NULL);
}

static void test_what_is_joined_is_split(void **)
{
    static const char *const words[] = {"plain",   "",           "two words", "it's",
                                        "a\"b\\c", "two\nlines", "$x"};
    _cleanup_(buffer_fini) struct buffer line = {0}, again = {0};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        assert_int_equal(shell_words_append(&line, words[i]), 0);
    assert_int_equal(buffer_append(&line, "", 1), 0);
    assert_string_equal((char *)line.data,
                        "plain '' 'two words' 'it'\\''s' 'a\"b\\c' 'two\nlines' $x");
    assert_int_equal(shell_words_split((char *)line.data, &again), 0);
    const char *at = (char *)again.data;
    for (size_t i = 0; i < ARRAY_SIZE(words); at += strlen(at) + 1, i++)
        assert_string_equal(at, words[i]);
    assert_ptr_equal(at, again.data + again.size);
}

static void test_slips_between_words(void **)
{
    static const struct {
        const char *a, *b;
        size_t slips;
    } cases[] = {
        {"", "", 0},        {"state", "STATE", 0},    {"sttae", "state", 1}, {"stat", "state", 1},
        {"", "abc", 3},     {"status", "state", 2},   {"ab", "ba", 1},       {"states", "state", 1},
        {"online", "l", 5}, {"kitten", "sitting", 3}, {"ab", "ca", 2},       {"ab", "bc", 2},
        {"aab", "b", 2},    {"abab", "ba", 2},        {"abcd", "badc", 2},
    };
    char longest[LONGEST_SLIPS + 2] = "";
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(edit_distance(cases[i].a, cases[i].b), cases[i].slips);
        assert_int_equal(edit_distance(cases[i].b, cases[i].a), cases[i].slips);
    }
    memset(longest, 'a', LONGEST_SLIPS);
    assert_int_equal(edit_distance(longest, longest), 0);
    longest[LONGEST_SLIPS] = 'a';
    assert_int_equal(edit_distance(longest, longest + 1), LONGEST_SLIPS);
    assert_int_equal(edit_distance(longest + 1, longest), LONGEST_SLIPS);
}

static void test_each_special_character_is_quoted(void **)
{
    for (const char *c = "\t\"\\"; *c; c++) {
        _cleanup_(buffer_fini) struct buffer line = {0};
        assert_int_equal(shell_words_append(&line, (char[]){*c, 0}), 0);
        assert_int_equal(line.size, 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_slips_between_words),
        cmocka_unit_test(test_lines),
        cmocka_unit_test(test_what_is_joined_is_split),
        cmocka_unit_test(test_each_special_character_is_quoted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
