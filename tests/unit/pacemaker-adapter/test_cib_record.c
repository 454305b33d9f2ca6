/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/record.h"
#include "support/test.h"

static void a_key_is_read_as_far_as_it_goes(void **)
{
    static const struct {
        const char *key, *numbers, *fields;
        bool has_numbers, is_well_formed;
    } cases[] = {
        {"3:12:7:u:v", "12 7", "12 7 u:v", true, true},
        {"3:12:7:", "12 7", "12 7 ", true, true},
        {"3:12:7x:u", "12 7", "12 7x u", true, false},
        {"3:12:7", "12 7", NULL, true, false},
        {"3:12::u", "12 -1", "12  u", false, false},
        {"x:12:7:u", "-1 -1", "12 7 u", false, false},
        {"", "-1 -1", NULL, false, false},
        {NULL, "-1 -1", NULL, false, false},
    };
    char text[64];

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct cib_transition_key k = cib_record_parse_key(cases[i].key);
        snprintf(text, sizeof(text), "%d %d", k.transition, k.expected);
        assert_string_equal(text, cases[i].numbers);
        assert_int_equal(k.has_numbers, cases[i].has_numbers);
        assert_int_equal(k.is_well_formed, cases[i].is_well_formed);
        assert_int_equal(!k.controller, !cases[i].fields);
        if (!k.controller)
            continue;
        snprintf(text, sizeof(text), "%.*s %.*s %s", k.transition_field.length,
                 k.transition_field.text, k.expected_field.length, k.expected_field.text,
                 k.controller);
        assert_string_equal(text, cases[i].fields);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_key_is_read_as_far_as_it_goes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
