/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "base/secret_value.h"
#include "model/model.h"
#include "support/test.h"

/* Which parts of a message are hidden because a resource has a secret. */
static void test_only_the_secret_is_hidden(void **)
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

static void test_a_secret_that_pacemaker_has_cut(void **)
{
    char text[256];
    snprintf(text, sizeof(text), "%120sopen-ses (exit code 1)", "");
    secret_hide(text, "open-sesame");
    assert_string_equal(text + 120, "*** (exit code 1)");
}

static void test_passwords_inside_values(void **)
{
    static const struct {
        const char *value, *shown;
    } cases[] = {
        {"user=a,password=sesame,ro", "user=a,password=***,ro"},
        {"password=sesame a;b,ro", "password=***,ro"},
        {"ro,pass=a,,sesame b,password2=other", "ro,pass=***,password2=***"},
        {"Server=a;PWD={b;sesame};Uid=c", "Server=a;PWD=***;Uid=c"},
        {"host=a password='b\\' sesame' port=1", "host=a password=*** port=1"},
        {"run --db-password=a,sesame  -v", "run --db-password=***  -v"},
        {"env 'TOKEN=a sesame' run", "env 'TOKEN=***' run"},
        {"https://a/?token=sesame&b=c", "https://a/?token=***&b=c"},
        {"run postgres://a:sesame@b/c -v", "run postgres://***@b/c -v"},
        {"redis://:sesame@b http://c:80/@d", "redis://***@b http://c:80/@d"},
        {"a://b@c:sesame@d a://b:1,c@d", "a://***@d a://***@d"},
        {"a://b:sesame@c a://0123456789abcdefghij@c", "a://***@c a://***@c"},
        {"password=\"sesame\\", "password=***"},
        {"secret=sesame,secretfile=/a,credentials=/b", "secret=***,secretfile=/a,credentials=/b"},
        {"=,password=,passive=1,pass=sesame", "=,password=,passive=1,pass=***"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char value[64], text[] = "user sesame is refused";
        snprintf(value, sizeof(value), "%s", cases[i].value);
        secret_hide_inner(text, value);
        assert_string_equal(text, "user *** is refused");
        for (int again = 0; again < 2; again++) { /* stored changes are masked when read */
            assert_true(secret_mask_value(value));
            assert_string_equal(value, cases[i].shown);
        }
    }
}

static void test_urls_without_a_secret(void **)
{
    static const char *const values[] = {"ssh://git@host/a",
                                         "git+ssh://git@host:team/a.git@v1",
                                         "docker://a:b@sha256:0",
                                         "postgres://application_readonly_user@db",
                                         "sqlserver://db:1433;user=a@b",
                                         "http://a:${PORT}/send?to=b@c",
                                         "udp://@239.0.0.1:1234",
                                         "http://[::1]:80/@a",
                                         "s,://[^@]*@,://***@,"};
    for (size_t i = 0; i < ARRAY_SIZE(values); i++)
        if (secret_is_in_value(values[i]))
            fail_msg("%s", values[i]);
}

static void test_passwords_that_are_not_configured(void **)
{
    static const struct {
        int indent;
        const char *text, *shown;
    } cases[] = {
        {0, "(a://b:c/d#e@f); g", "(a://***@f); g"},
        {0, "-o user=a,password=sesame failed\nb,c", "-o user=a,password=*** failed\nb,c"},
        {0, "password='open sesame' b pass='cdef\nd'", "password=*** b pass=***\nd'"},
        {0, "needs password=VALUE (a pass=***); b", "needs password=VALUE (a pass=***); b"},
        {0, "PasswordAuthentication=no (bypass=True).", "PasswordAuthentication=no (bypass=True)."},
        {0, "password=no.one pass=yes1", "password=*** pass=***"},
        {0, "no tcp://db:postgres", "no tcp://db:postgres"},
        {110, "a://b:sesa", "a://***"},
        {110, "a://b:sesa (exit code 1)", "a://*** (exit code 1)"},
        {110, "a://b:80", "a://b:80"},
        {110, "docker://nginx:latest", "docker://nginx:latest"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char text[256];
        snprintf(text, sizeof(text), "%*s%s", cases[i].indent, "", cases[i].text);
        for (int again = 0; again < 2; again++) { /* stored texts are masked when read */
            secret_mask_message(text);
            assert_string_equal(text + cases[i].indent, cases[i].shown);
        }
    }
}

static void test_passwords_inside_a_list(void **)
{
    static const char shown[] = "pass=***\0ro\0token=***";
    char data[] = "pass=sesame\0ro\0token=barley";
    struct property p = {
        .name = "Options", .format = PROPERTY_MULTI_SZ, .data = data, .size = sizeof(data)};
    model_blank_secrets(&(struct object){.type = OBJECT_GROUP},
                        &(struct property_table){.items = &p, .count = 1});
    assert_int_equal(p.size, sizeof(shown));
    assert_memory_equal(data, shown, sizeof(shown));
}

/* A program that may only read does not see these properties. */
static void test_which_properties_are_secret(void **)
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
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(model_is_secret(&resource.o, cases[i].name), cases[i].of_resource);
        assert_int_equal(model_is_secret(&node, cases[i].name), cases[i].of_node);
    }
}

static void test_each_word_for_a_secret(void **)
{
    static const char *const secret[] = {
        "aPasswordB", "a_passwd_b",   "aPassPhrase2",   "PassCode2",       "credentials",
        "api_keys",   "Private Keys", "access-key-id",  "db_pass",         "P.W.D",
        "AuthToken",  "community",    "snmp_community", "CommunityString", "hexadecimal_kg"};
    static const char *const plain[] = {"passw0rd", "passive", "secre",          "key",
                                        "tokens",   "private", "community_file", NULL};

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
        cmocka_unit_test(test_a_secret_that_pacemaker_has_cut),
        cmocka_unit_test(test_passwords_inside_values),
        cmocka_unit_test(test_urls_without_a_secret),
        cmocka_unit_test(test_passwords_that_are_not_configured),
        cmocka_unit_test(test_passwords_inside_a_list),
        cmocka_unit_test(test_which_properties_are_secret),
        cmocka_unit_test(test_each_word_for_a_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
