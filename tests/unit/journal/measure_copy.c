/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "fixture.h"
#include "journal/entries.h"
#include "support/test.h"

/* measure_copy [CHANGES [BYTES OF A PART]]: how fast a journal is copied into another. */

static double now(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    const uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000;
    const size_t part_size = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000000;
    void *from = NULL, *to = NULL;
    struct journal_copy *c = NULL;
    struct buffer part = {0};
    size_t sent = 0;
    double importing = 0;
    int r = 0;

    scratch_setup(&from);
    scratch_setup(&to);
    struct journal *a = open_journal(((struct scratch *)from)->path, NULL);
    struct journal *b = open_journal(((struct scratch *)to)->path, NULL);
    while (journal_last_revision(a) < count)
        assert_int_equal(commit_changes(a, 10000, 40), 0);

    const double start = now(CLOCK_MONOTONIC), cpu = now(CLOCK_PROCESS_CPUTIME_ID);
    assert_int_equal(journal_copy_open(((struct scratch *)from)->path, 0, 0, &c), 0);
    while (r == 0) {
        buffer_clear(&part);
        assert_int_equal(journal_copy_next(c, part_size, &part), 0);
        sent += part.size;
        importing -= now(CLOCK_MONOTONIC);
        r = journal_copy_import(b, part.data, part.size);
        importing += now(CLOCK_MONOTONIC);
    }
    const double seconds = now(CLOCK_MONOTONIC) - start;
    const double computing = now(CLOCK_PROCESS_CPUTIME_ID) - cpu;
    assert_int_equal(r, 1);
    assert_true(journal_last_revision(b) == journal_last_revision(a));
    printf("%.0f changes/s, %.1f s (%.1f s importing, %.1f s of CPU), %.0f bytes sent per change\n",
           (double)count / seconds, seconds, importing, computing, (double)sent / (double)count);
    journal_copy_close(c);
    journal_close(a);
    journal_close(b);
    buffer_fini(&part);
    scratch_teardown(&from);
    scratch_teardown(&to);
    return 0;
}
