/* SPDX-License-Identifier: MIT */
#include <inttypes.h>

#include "audit.h"
#include "base/text.h"
#include "disk.h"
#include "load.h"
#include "support/local_files.h"
#include "support/service.h"
#include "support/test.h"

/* The service's machine loses its power at random moments under load: what was synced is there
 * afterwards, of the rest what chance leaves. Nothing that a program was notified of is lost. */

struct fixture {
    struct disk *disk;
    struct test_service *service;
    struct load *load;
    struct audit *audit;
    char *copy, *copy_state;
    struct test_random random;
};

/* The state folder is not there yet: its name, and its parent's, must outlive a cut too. */
static void fixture_start(struct fixture *fixture, uint64_t seed)
{
    *fixture =
        (struct fixture){.disk = disk_make(), .random = random_of(seed), .audit = audit_make()};
    _cleanup_free_ char *state = text_format("%s/new/state", disk_folder(fixture->disk));
    const char *const args[] = {"--state", state, NULL};
    disk_attach(fixture->disk, DISK_HONEST);
    fixture->service = service_start(args);
    disk_detach(fixture->disk);
    fixture->copy = text_format("%s/copy", service_folder(fixture->service));
    fixture->copy_state = text_format("%s/new/state", fixture->copy);
    fixture->load = load_start();
}

static void fixture_stop(struct fixture *fixture)
{
    service_stop(fixture->service);
    disk_remove(fixture->disk);
    audit_free(fixture->audit);
    free(fixture->copy);
    free(fixture->copy_state);
}

static void go_on(struct fixture *fixture, enum disk_honesty honesty)
{
    disk_attach(fixture->disk, honesty);
    service_again(fixture->service);
    disk_detach(fixture->disk);
}

/* Cuts the power and audits the disk. Returns the audit's complaint, or NULL. */
static char *cut(struct fixture *fixture, enum disk_luck luck)
{
    load_await_done(fixture->load, 1 + random_below(&fixture->random, 200));
    usleep(random_below(&fixture->random, 3000)); /* not always just after an answer */
    service_kill(fixture->service);
    disk_cut(fixture->disk, luck, &fixture->random);
    disk_copy(fixture->disk, fixture->copy);
    char *wrong = audit_run(fixture->audit, fixture->copy_state, fixture->load);
    if (!wrong)
        assert_status_is_stale(fixture->copy_state, audit_last_revision(fixture->audit));
    remove_folder(fixture->copy);
    return wrong;
}

static void nothing_is_lost(void **)
{
    uint64_t seed = test_seed(20262), rounds = test_rounds(20, 200);
    struct fixture fixture;
    fixture_start(&fixture, seed);
    for (uint64_t round = 0; round < rounds; round++) {
        static const enum disk_luck lucks[] = {DISK_NOTHING, DISK_CHANCE, DISK_CHANCE,
                                               DISK_EVERYTHING};
        if (random_one_in(&fixture.random, 2)) { /* what a kill leaves in the page cache */
            load_await_done(fixture.load, 1 + random_below(&fixture.random, 20));
            service_kill(fixture.service);
            go_on(&fixture, DISK_HONEST);
        }
        /* The first: what was made at the first start is there for good. */
        enum disk_luck luck = lucks[round == 0 ? 0 : random_below(&fixture.random, 4)];
        char *wrong = cut(&fixture, luck);
        if (wrong)
            fail_msg("seed %" PRIu64 ", cut %" PRIu64 ": %s", seed, round, wrong);
        go_on(&fixture, DISK_HONEST);
    }
    load_await_delivered(fixture.load, audit_last_revision(fixture.audit));
    assert_int_equal(atomic_load(&fixture.load->refusals), 0);
    print_message("%" PRIu64 " cuts, %" PRIu64 " changes, %" PRIu64 " operations found\n", rounds,
                  audit_last_revision(fixture.audit), audit_operations(fixture.audit));
    load_stop(fixture.load);
    fixture_stop(&fixture);
}

/* This test can fail: a disk that does not do what it answers loses something, and it is seen. */
static void loss_on_a_lying_disk_is_found(void **)
{
    struct fixture fixture;
    fixture_start(&fixture, 1);
    service_kill(fixture.service);
    go_on(&fixture, DISK_LYING);
    char *wrong = cut(&fixture, DISK_NOTHING);
    assert_non_null(wrong);
    print_message("found: %s\n", wrong);
    assert_non_null(strstr(wrong, "is lost"));
    free(wrong);
    load_kill(fixture.load);
    fixture_stop(&fixture);
}

/* Promises are broken on such a disk: no checker may see it. */
static void unrecorded(char *argv[])
{
    if (!getenv("CLUSPORT_HISTORY"))
        return;
    unsetenv("CLUSPORT_HISTORY");
    unsetenv("LD_PRELOAD");
    execv("/proc/self/exe", argv);
    perror(argv[0]);
    exit(1);
}

int main(int argc, char *argv[])
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(nothing_is_lost)};
    const struct CMUnitTest lying[] = {cmocka_unit_test(loss_on_a_lying_disk_is_found)};
    load_main(argc, argv);
    if (argc == 1)
        return cmocka_run_group_tests(tests, NULL, NULL);
    unrecorded(argv);
    return cmocka_run_group_tests(lying, NULL, NULL);
}
