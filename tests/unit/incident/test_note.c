/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "incident/record.h"
#include "support/test.h"

/* Snapshots and incident.ended are made of the note. */
static void an_incident_that_is_open_during_an_upgrade_loses_its_passwords(void **)
{
    const struct incident stored = {.name = "bypass=on",
                                    .object_id = "1",
                                    .note.clock = "boot",
                                    .summary = "no postgres://shop:sesame@db",
                                    .reason = "token=sesame"};
    _cleanup_(buffer_fini) struct buffer note = {0};
    _cleanup_(incident_freep) struct incident *read = NULL;
    assert_int_equal(incident_encode_note(&stored, &note), 0);
    assert_int_equal(buffer_append(&note, "", 1), 0);
    assert_int_equal(incident_decode_note((const char *)note.data, &read), 0);
    assert_string_equal(read->summary, "no postgres://***@db");
    assert_string_equal(read->reason, "token=***");
    assert_string_equal(read->name, "bypass=on");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_that_is_open_during_an_upgrade_loses_its_passwords),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
