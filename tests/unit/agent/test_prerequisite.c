/* SPDX-License-Identifier: MIT */
#include "agent/prerequisite.h"
#include "support/test.h"

/* tests/system/agent/test_outages.py has the real disks. It cannot show that a restart stays away,
 * because the disks of other tests would cause one. */

static bool is_watched_during_start(const char *device)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    struct prerequisites all = {0};

    assert_true(sd_event_new(&all.loop) >= 0);
    assert_int_equal(property_set_text(&properties, "device", device), 0);
    prerequisites_note_start(&all, "disk", "{\"agent\": \"ocf:heartbeat:Filesystem\"}",
                             &properties);
    const bool is_watched = all.awaited && map_get(all.awaited, "disk");
    prerequisites_fini(&all);
    sd_event_unref(all.loop);
    return is_watched;
}

static void test_a_start_awaits_only_disks_that_it_does_not_create(void **)
{
    assert_true(is_watched_during_start("LABEL=data"));
    assert_true(is_watched_during_start("/dev/no-such-disk"));
    assert_false(is_watched_during_start("/dev/null"));
    assert_false(is_watched_during_start("/srv/disk.img"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_start_awaits_only_disks_that_it_does_not_create)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
