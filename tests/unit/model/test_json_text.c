/* SPDX-License-Identifier: MIT */
#include <sys/mman.h>

#include "base/json_text.h"
#include "base/macro.h"
#include "support/test.h"

/* A text that jansson writes is read as the same tree. */
static void what_is_written_is_read(void **)
{
    static const char *const texts[] = {
        "{}",
        "[]",
        " [ 1 , -20 ,\t0,\r\n9223372036854775807 ] ",
        "{\"a\":{\"b\":[true,false,null]},\"\":\"\",\"\xc3\xa4\":[[],{}]}",
        "[\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u0041\\u00e4\\u20AC\\ud83d\\ude00\x7f\"]",
        "[1.5,-2e3,0.25E-2,-0]",
    };
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        json_auto_t *ours = NULL, *theirs = json_loads(texts[i], 0, NULL);
        assert_int_equal(json_text_parse(texts[i], strlen(texts[i]), NULL, &ours), 0);
        assert_non_null(theirs);
        assert_true(json_equal(ours, theirs));
    }
}

/* Only brackets within each other are limited. */
static void a_list_can_have_many_lists(void **)
{
    json_auto_t *lists = json_array(), *ours = NULL;
    for (int i = 0; i < 1000; i++)
        json_array_append_new(lists, i % 2 ? json_array() : json_object());
    _cleanup_free_ char *text = json_dumps(lists, 0);
    assert_non_null(text);
    assert_int_equal(json_text_parse(text, strlen(text), NULL, &ours), 0);
    assert_true(json_equal(ours, lists));
}

/* As some editors save it. */
static void a_name_outlasts_a_long_value(void **)
{
    char text[8192];
    snprintf(text, sizeof(text), "{\"outer\":{\"inner\":\"%08000d\"},\"next\":\"\"}", 0);
    json_auto_t *ours = NULL, *theirs = json_loads(text, 0, NULL);
    assert_int_equal(json_text_parse(text, strlen(text), NULL, &ours), 0);
    assert_true(json_equal(ours, theirs));
}

static void a_byte_order_mark_is_no_text(void **)
{
    static const char text[] = "{\"a\":1}";
    json_auto_t *ours = NULL;
    assert_int_equal(json_text_parse(text, sizeof(text) - 1, NULL, &ours), 0);
    assert_int_equal(json_integer_value(json_object_get(ours, "a")), 1);
}

static void what_is_wrong_is_named_with_its_line(void **)
{
    static const char *const wrong[] = {"1",
                                        "[1,]",
                                        "[1 2]",
                                        "{\"a\" 1}",
                                        "{a:1}",
                                        "[\"a\nb\"]",
                                        "[\"\\u0000\"]",
                                        "[\"\\ud800\"]",
                                        "[\"\\ud800\\u0041\"]",
                                        "[\"\xff\"]",
                                        "[tru]",
                                        "[-]",
                                        "[1-1]",
                                        "[+1]",
                                        "[9223372036854775808]",
                                        "[1e999]"};
    struct json_text_error error = {0};
    json_t *none = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        if (json_text_parse(wrong[i], strlen(wrong[i]), &error, &none) != -EBADMSG ||
            error.line != 1 || !error.reason[0])
            fail_msg("%s", wrong[i]);
    assert_int_equal(json_text_parse("[]\n]", 4, &error, &none), -EBADMSG);
    assert_int_equal(error.line, 2);
    assert_int_equal(json_text_parse("{\"a\":1,\n\"a\":2}", 14, &error, &none), -EBADMSG);
    assert_int_equal(error.line, 2);
    assert_string_equal(error.reason, "the name occurs twice");
    assert_int_equal(json_text_parse("[]\0", 3, NULL, &none), -EBADMSG);
    assert_null(none);
}

/* Parses a text that ends at a page which cannot be read. Returns the reason of its refusal, or "". */
static const char *refusal(const char *text, size_t size)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char *pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    struct json_text_error error = {.reason = ""};
    json_auto_t *root = NULL;
    assert_return_code(mprotect(pages + page, page, PROT_NONE), errno);
    json_text_parse(memcpy(pages + page - size, text, size), size, &error, &root);
    munmap(pages, 2 * page);
    return error.reason;
}

static void test_each_mistake_has_its_reason(void **)
{
    static const char escape[] = "invalid escape sequence";
    static const char *const cases[][2] = {
        {"[\"\\ud800\\udc00 \\udbff\\udfff \\ud7ff\\ue000\", 0.5, 9, true]", ""},
        {"{\"a\":[1.5,true,\"\\ud83d\\ude00\xc3\xa4\"],\"b\":{\"c\":null}}", ""},
        {"[\"\\ud800\\udbff\"]", escape},
        {"[\"\\ud800\\ue000\"]", escape},
        {"[\"\\ud800/udc00\"]", escape},
        {"[\"\\ud800\\xdc00\"]", escape},
        {"[\"\\ud800\\udc0g\"]", escape},
        {"[\"\\udc00\\udc00\"]", escape},
        {"[\"\\x0041\"]", escape},
        {"[\"\\u004g\"]", escape},
        {"[00]", "a value is expected"},
        {"[09]", "a value is expected"},
        {"[E]", "a value is expected"},
        {"[1 // no file\n]", "',' or ']' is expected"},
        {"{\"a\":1 2}", "',' or '}' is expected"},
        {"{a\":1}", "a quoted string is expected"},
        {"[0.0000000000000000000000000000000000000000000000000000000000001]", ""},
        {"[0.00000000000000000000000000000000000000000000000000000000000001]",
         "a number is malformed or too large"},
    };
    char nested[2 * 101];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        errno = ERANGE;
        assert_string_equal(refusal(cases[i][0], strlen(cases[i][0])), cases[i][1]);
        for (size_t size = 0; size < strlen(cases[i][0]); size++)
            assert_string_not_equal(refusal(cases[i][0], size), "");
    }
    memset(nested, '[', 101);
    memset(nested + 101, ']', 101);
    assert_string_equal(refusal(nested, sizeof(nested)), "too many nested brackets");
    assert_string_equal(refusal(nested + 1, sizeof(nested) - 2), "");
}

static void test_a_file_has_comments_and_lines(void **)
{
    _cleanup_(json_text_lines_fini) struct json_text_lines lines = {0};
    _cleanup_close_ int fd = memfd_create("json", MFD_CLOEXEC);
    json_auto_t *root = NULL;
    char path[32];
    dprintf(fd, "// %9000s\n{ // old Mac\r\"a\": [1,],\n\n\"b\": {\"c\": 1,\n\"d\": 2,},\n}//",
            "long");
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    assert_int_equal(json_text_read(path, NULL, &root, &lines), 0);
    assert_int_equal(json_text_line(&lines, root, 0), 2);
    assert_int_equal(json_text_line(&lines, root, 1), 4);
    assert_int_equal(json_text_line(&lines, root, 2), 0);
    assert_int_equal(json_text_line(&lines, json_object_get(root, "b"), 1), 5);
    assert_int_equal(json_text_read("/proc/none", NULL, &root, NULL), -ENOENT);
    assert_int_equal(json_text_read("/proc", NULL, &root, NULL), -EIO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_written_is_read),
        cmocka_unit_test(a_list_can_have_many_lists),
        cmocka_unit_test(a_name_outlasts_a_long_value),
        cmocka_unit_test(a_byte_order_mark_is_no_text),
        cmocka_unit_test(what_is_wrong_is_named_with_its_line),
        cmocka_unit_test(test_each_mistake_has_its_reason),
        cmocka_unit_test(test_a_file_has_comments_and_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
