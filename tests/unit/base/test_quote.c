/* SPDX-License-Identifier: MIT */
#include "base/quote.h"
#include "support/service.h"
#include "support/test.h"

static const char *const odd_texts[] = {"",
                                        "plain",
                                        "Bob's disk",
                                        "a';echo ran;'",
                                        "$(echo ran) `echo ran` $HOME",
                                        "a\\",
                                        "\"*\" ~ #x !! {a,b} a=b",
                                        "x\xc2\x9bm\xe2\x80\xae",
                                        "\033[2J\t\r",
                                        "two\nlines\n",
                                        "Latin-1 \xe9",
                                        "Grüße 100%"};

static void test_a_shell_reads_the_text_back(void **)
{
    for (size_t i = 0; i < 2 * sizeof odd_texts / sizeof odd_texts[0]; i++) {
        const char *text = odd_texts[i / 2];
        char command[QUOTE_WORD_SIZE + 32], shown[sizeof command], wanted[100], *out = NULL,
                                                                                *err = NULL;
        snprintf(command, sizeof command, "printf '<%%s>' %s",
                 i % 2 ? shell_word(text) : shell_escaped(text));
        snprintf(wanted, sizeof wanted, "<%s>", text);
        assert_int_equal(run_program((const char *[]){"/bin/sh", "-c", command, NULL}, &out, &err),
                         0);
        assert_string_equal(out, wanted);
        quote_for_terminal(shown, sizeof shown, command, "\n");
        assert_string_equal(shown, command);
        free(out);
        free(err);
    }
}

static void test_a_name_is_no_option(void **)
{
    assert_string_equal(shell_name("web", "--wait"), "'web' --wait");
    assert_string_equal(shell_name("--host=x", "--wait"), "--wait -- '--host=x'");
    assert_string_equal(shell_escaped_name("-a b"), "-- -a\\ b");
    assert_string_equal(shell_escaped("node-1.example.org"), "node-1.example.org");
}

static void test_a_word_is_never_cut(void **)
{
    char text[QUOTE_WORD_SIZE] = "";
    memset(text, 'x', sizeof text - 3);
    assert_int_equal(strlen(shell_word(text)), sizeof text - 1);
    assert_string_equal(shell_name(text, "--wait"), "NAME");
    text[sizeof text - 3] = 'x';
    assert_string_equal(shell_word(text), "NAME");
    assert_string_equal(shell_name(text, ""), "NAME");
}

static void test_a_terminal_gets_only_text(void **)
{
    char out[64];
    quote_for_terminal(out, sizeof out, "ü\033\xc2\x9b\xe2\x80\xae\x9b\n\t\x7f", "\n");
    assert_string_equal(out, "ü\\u001b\\u009b\\u202e\\x9b\n\\u0009\\u007f");
    assert_int_equal(quote_for_terminal(out, 3, "aüb", ""), 4);
    assert_string_equal(out, "a");
    assert_int_equal(quote_for_terminal(out, 6, "ü😀b", ""), 7);
    assert_string_equal(out, "ü");
    assert_int_equal(quote_for_terminal(NULL, 0, "\033", ""), 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_shell_reads_the_text_back),
        cmocka_unit_test(test_a_name_is_no_option),
        cmocka_unit_test(test_a_word_is_never_cut),
        cmocka_unit_test(test_a_terminal_gets_only_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
