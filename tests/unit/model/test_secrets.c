/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "model/model.h"
#include "support/test.h"

/* Which parts of a message are hidden because a resource has a secret. */
static void test_only_the_secret_is_hidden(void **state)
{
    static const struct {
        const char *secret, *text, *shown;
    } cases[] = {
        {"4711-0815", "the door 4711-0815 is closed", "the door *** is closed"},
        {"4711-0815", "the text was cut: 4711-0", "the text was cut: ***"},
        {"a", "the application has failed at a start", "the application has failed at a start"},
        {"a", "pin=a, pin 'a' and \"a\"; area=all", "pin=*, pin '*' and \"*\"; area=all"},
        {"1", "start gave exit code 1", "start gave exit code 1"},
        {"is", "this is what 'is' is", "this is what '**' is"},
        {"ab", "`ab` x=abc x=ab1 x=ab;", "`**` x=abc x=ab1 x=**;"},
        {"abc", "abc x=abc", "abc x=***"},
        {"four\tfive\rnine\nzero=last", "zero, last, nine, five, four.",
         "***, ***, ***, ***, ***."},
        {"abcde", "abcd", "***"},
        {"abcd", "xabcdabcdx", "x******x"},
        {"a bc", "xa bcx", "x***x"},
        {"abcdefg", "cut abcd", "cut ***"},
        {"abcdefg", "cut abc", "cut abc"},
        {"one=more words", "words, one more", "***, one ***"},
        {"ab", "ab 'ab\" 'ab' x=ab", "ab 'ab\" '**' x=**"},
        {"", "nothing", "nothing"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char text[64];
        snprintf(text, sizeof(text), "%s", cases[i].text);
        secret_hide(text, cases[i].secret);
        assert_string_equal(text, cases[i].shown);
    }
    char assigned[] = "=a";
    secret_hide(assigned + 1, "a"); /* what precedes the text does not count */
    assert_string_equal(assigned, "=a");
}

/* A program that may only read does not see these properties. */
static void test_which_properties_are_secret(void **state)
{
    struct resource_type type = {0};
    const struct resource resource = {.o.type = OBJECT_RESOURCE, .resource_type = &type};
    static const struct object node = {.type = OBJECT_NODE};
    static const struct {
        const char *name;
        bool of_resource, of_node;
    } cases[] = {
        {"SerialNumber", false, true}, {"Model", false, false},
        {"Password", true, true},      {"API-Key", true, true},
        {"admin_pwd", true, true},     {"pwd_file", false, false},
        {"token", true, true},         {"tokenizer", false, false},
        {"my_secret_of", true, true},  {"", false, false},
        {"compassion", false, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(model_is_secret(&resource.o, cases[i].name), cases[i].of_resource);
        assert_int_equal(model_is_secret(&node, cases[i].name), cases[i].of_node);
    }
}

static void test_each_word_for_a_secret(void **state)
{
    static const char *const secret[] = {
        "aPasswordB", "a_passwd_b",   "aPassPhrase2",   "PassCode2",       "credentials",
        "api_keys",   "Private Keys", "access-key-id",  "db_pass",         "P.W.D",
        "AuthToken",  "community",    "snmp_community", "CommunityString", "hexadecimal_kg"};
    static const char *const plain[] = {"passw0rd", "passive", "secre",          "key",
                                        "tokens",   "private", "community_file", NULL};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(secret); i++)
        if (!name_is_secret(secret[i]))
            fail_msg("%s", secret[i]);
    for (size_t i = 0; i < ARRAY_SIZE(plain); i++)
        assert_false(name_is_secret(plain[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_secret_is_hidden),
        cmocka_unit_test(test_which_properties_are_secret),
        cmocka_unit_test(test_each_word_for_a_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
