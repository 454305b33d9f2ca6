/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <poll.h>
#include <sys/wait.h>

#include "audit.h"
#include "base/text.h"
#include "disk.h"
#include "load.h"
#include "support/service.h"
#include "support/test.h"

#define LONGEST_WAIT_MS 60000 /* only a failure waits so long */

/* Commits fail under load, in two ways. On a full disk the service refuses changes and continues; a refused change
 * never appears, neither after a kill nor when there is space again. After a failed sync it is unknown whether the
 * changes are on disk, so the service ends without an answer. */

struct setup {
    struct disk *disk;
    struct audit *audit;
    struct test_service *service;
    struct load *load;
    struct test_random random;
    char *folder;
    uint64_t seed, round;
};

static void start(struct setup *s, uint64_t seed)
{
    *s = (struct setup){
        .disk = disk_make(), .audit = audit_make(), .seed = seed, .random = random_of(seed)};
    s->folder = text_format("%s/state", disk_folder(s->disk));
    const char *const args[] = {"--state", s->folder, NULL};
    disk_attach(s->disk, DISK_HONEST);
    s->service = service_start(args);
    s->load = load_start();
}

static void check_journal(struct setup *s)
{
    char *wrong = audit_run(s->audit, s->folder, s->load);
    if (wrong)
        fail_msg("seed %" PRIu64 ", round %" PRIu64 ": %s", s->seed, s->round, wrong);
    assert_status_is_stale(s->folder, audit_last_revision(s->audit));
}

static void stop(struct setup *s)
{
    disk_detach(s->disk);
    print_message("%" PRIu64 " failures, %" PRIu64 " operations found, %u refused\n", s->round,
                  audit_operations(s->audit), atomic_load(&s->load->refusals));
    load_await_delivered(s->load, audit_last_revision(s->audit));
    load_stop(s->load);
    service_stop(s->service);
    audit_free(s->audit);
    disk_remove(s->disk);
    free(s->folder);
}

static void what_a_full_disk_refused_never_appears(void **)
{
    struct setup s;
    uint64_t rounds = test_rounds(8, 60);
    for (start(&s, test_seed(20263)); s.round < rounds; s.round++) {
        load_await_done(s.load, 1 + random_below(&s.random, 50));
        disk_fill(s.disk, true);
        load_await_refusal(s.load);
        bool killed_first = random_one_in(&s.random, 2);
        if (killed_first)
            service_kill(s.service);
        disk_fill(s.disk, false);
        if (!killed_first) {
            load_await_accepted(s.load);
            service_kill(s.service);
        }
        check_journal(&s);
        service_again(s.service);
    }
    stop(&s);
}

static void await_failure(struct test_service *service)
{
    int status;
    struct pollfd end = {.fd = service_pidfd(service), .events = POLLIN};
    assert_int_equal(poll(&end, 1, LONGEST_WAIT_MS), 1);
    assert_true(service_ended(service, &status));
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 0);
}

static void failed_sync_ends_the_service_unanswered(void **)
{
    struct setup s;
    int status;
    uint64_t rounds = test_rounds(8, 60);
    for (start(&s, test_seed(20264)); s.round < rounds; s.round++) {
        load_await_done(s.load, 1 + random_below(&s.random, 50));
        disk_fail_syncs(s.disk, true);
        load_await_done(s.load, 0); /* there are changes to commit */
        await_failure(s.service);
        assert_false(service_try(s.service, &status)); /* nor does it start on such a disk */
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 0);
        disk_fail_syncs(s.disk, false);
        check_journal(&s);
        service_again(s.service);
    }
    assert_int_equal(atomic_load(&s.load->refusals), 0);
    stop(&s);
}

/* The other tests know all that is written, or their cuts are none. */
static void all_that_is_written_is_known(void **)
{
    struct disk *disk = disk_make();
    _cleanup_free_ char *folder = text_format("%s/state", disk_folder(disk));
    const char *const args[] = {"--state", folder, NULL};
    disk_attach(disk, DISK_HONEST);
    struct test_service *service = service_start(args);
    struct load *load = load_start();
    for (unsigned i = 0; i < 10; i++)
        load_await_done(load, 200);
    load_stop(load);
    service_restart(service);
    service_halt(service);
    disk_detach(disk);
    assert_disk_is_known(disk);
    service_stop(service);
    disk_remove(disk);
}

int main(int argc, char *argv[])
{
    load_main(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_that_is_written_is_known),
        cmocka_unit_test(what_a_full_disk_refused_never_appears),
        cmocka_unit_test(failed_sync_ends_the_service_unanswered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
