/* SPDX-License-Identifier: MIT */
#include <fnmatch.h>

#include "change/selection.h"
#include "support/no_memory.h"
#include "support/rounds.h"
#include "support/test.h"

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

static const struct selection_object web_1 = {OBJECT_RESOURCE, "a1", "web-1", "g1", "Web", "ocf:x"},
                                     web = {.type = OBJECT_GROUP, .id = "g1", .name = "Web"},
                                     type = {.type = OBJECT_RESOURCE_TYPE, .name = "ocf:x"},
                                     node = {.type = OBJECT_NODE, .id = "1", .name = "web"};

/* Returns a letter for each of the four objects that is selected. */
static const char *selected_by(const char *const *objects, const char *const *groups,
                               const char *const *types)
{
    static char letters[5];
    const struct selection_object *all[] = {&web_1, &web, &type, &node};
    _cleanup_(selection_destroyp) struct selection *s = NULL, *copy = NULL;
    assert_int_equal(selection_create(objects, groups, types, &s), 0);
    assert_int_equal(selection_copy(s, &copy), 0);
    memset(letters, 0, sizeof(letters));
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        if (selection_matches(copy, all[i]))
            letters[strlen(letters)] = "rgtn"[i];
    return letters;
}

static void each_list_that_is_given_must_hold(void **)
{
    assert_string_equal(selected_by(NULL, NULL, NULL), "rgtn");
    assert_string_equal(selected_by(LIST("node", "resource/WEB-1"), NULL, NULL), "rn");
    assert_string_equal(selected_by(LIST("group/G1", "resource-type/ocf:*"), NULL, NULL), "gt");
    assert_string_equal(selected_by(NULL, LIST("db", "web"), NULL), "rg");
    assert_string_equal(selected_by(NULL, LIST("g1"), NULL), "rg");
    assert_string_equal(selected_by(NULL, NULL, LIST("*")), "rt");
    assert_string_equal(selected_by(NULL, LIST("w*"), LIST("OCF:X")), "r");
    assert_string_equal(selected_by(LIST("group"), LIST("web"), NULL), "g");
    assert_string_equal(selected_by(LIST("resource"), LIST("db"), NULL), "");
    assert_string_equal(selected_by(NULL, (const char *const[]){NULL}, NULL), "");
    assert_string_equal(selected_by(LIST("resource/a*"), NULL, NULL), ""); /* only the id fits */
}

static bool pattern_selects(const char *pattern, const char *name)
{
    _cleanup_(selection_destroyp) struct selection *s = NULL;
    assert_int_equal(selection_create(NULL, LIST(pattern), NULL, &s), 0);
    return selection_matches_group(s, NULL, name);
}

static void only_the_star_is_special(void **)
{
    assert_true(pattern_selects("disk[1]*", "Disk[1]"));
    assert_false(pattern_selects("disk[1]*", "disk1"));
    assert_false(pattern_selects("a?*", "ab"));
    assert_true(pattern_selects("a\\*", "a\\b"));
    assert_true(pattern_selects("*\xc3\x84*", "b\xc3\xa4r"));
    assert_false(pattern_selects("*\xc3\x96*", "b\xc3\xa4r"));
}

static void draw_text(struct test_random *random, const char *letters, char ret[8])
{
    memset(ret, 0, 8);
    for (uint32_t left = random_below(random, 8); left > 0; left--)
        ret[left - 1] = letters[random_below(random, (uint32_t)strlen(letters))];
}

static void patterns_agree_with_the_shell(void **)
{
    const uint64_t seed = test_seed(1);
    struct test_random random = random_of(seed);
    for (uint64_t left = test_rounds(20000, 2000000); left > 0; left--) {
        char pattern[8], name[8];
        draw_text(&random, "aAb**", pattern);
        draw_text(&random, "aabB*", name);
        if (pattern_selects(pattern, name) != (fnmatch(pattern, name, FNM_CASEFOLD) == 0))
            fail_msg("seed %llu: '%s' and '%s'", (unsigned long long)seed, pattern, name);
    }
}

static void exact_names_can_be_looked_up(void **)
{
    _cleanup_(selection_destroyp) struct selection *s = NULL;
    assert_int_equal(
        selection_create(LIST("resource/a", "resource/A", "group/b*"), LIST("g"), NULL, &s), 0);
    assert_int_equal(map_count(selection_exact_objects(s, OBJECT_RESOURCE)), 1);
    assert_null(selection_exact_objects(s, OBJECT_GROUP));
    assert_string_equal(map_first(selection_exact_groups(s))->key, "g");
    assert_false(selection_admits_type(s, OBJECT_NODE));
}

static void bad_selections_are_refused(void **)
{
    struct selection *s = NULL;
    _cleanup_free_ char *text = calloc(1, SELECTION_MAX_SIZE + 1);
    assert_int_equal(selection_create(LIST("resources/a"), NULL, NULL, &s), -EINVAL);
    assert_int_equal(selection_create(LIST("/a"), NULL, NULL, &s), -EINVAL);
    assert_int_equal(selection_create(NULL, NULL, LIST("\xff"), &s), -EINVAL);
    memset(text, '*', SELECTION_MAX_PATTERN_BYTES + 1);
    assert_int_equal(selection_create(NULL, LIST(text), NULL, &s), -E2BIG);
    memset(text, 'a', SELECTION_MAX_SIZE);
    assert_int_equal(selection_create(NULL, LIST(text), NULL, &s), -E2BIG);
    assert_int_equal(selection_decode("\1\0\0\0node", 8, &s), -EINVAL);
    assert_null(s);
}

static void each_allocation_may_fail(void **)
{
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        _cleanup_(selection_destroyp) struct selection *s = NULL;
        fail_allocation(n);
        const int r = selection_create(LIST("node", "group/a"), LIST("b", "c*"), LIST("d"), &s);
        has_failed = allocation_has_failed();
        assert_int_equal(r, has_failed ? -ENOMEM : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_list_that_is_given_must_hold),
        cmocka_unit_test(only_the_star_is_special),
        cmocka_unit_test(patterns_agree_with_the_shell),
        cmocka_unit_test(exact_names_can_be_looked_up),
        cmocka_unit_test(bad_selections_are_refused),
        cmocka_unit_test(each_allocation_may_fail),
    };
    return cmocka_run_group_tests_name("selection", tests, NULL, NULL);
}
