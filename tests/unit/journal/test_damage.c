/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "base/text.h"
#include "fixture.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "support/rounds.h"
#include "support/test.h"
#include "unseal.h"

/* Whatever happens to the files of a journal, it gives what was stored or says that it cannot. */

#define ENTRIES 40
#define LAST_REVISION (3 * (ENTRIES - 1)) /* the last entry stays in the tail */
#define SECTOR 512

enum { DATABASE, LOG, LOCK, FILE_COUNT };
static const char *const endings[FILE_COUNT] = {"", "-wal", "-lock"};
static const struct journal_options writing = {0};

static void read_file(const char *path, struct buffer *out)
{
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(buffer_append_zero(out, (size_t)st.st_size), 0);
    assert_int_equal(read(fd, out->data, out->size), out->size);
}

static void write_file(const char *path, const struct buffer *b)
{
    _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, b->data, b->size), b->size);
}

/* Entry n has three changes, puts a row, and deletes an earlier one now and then. */
static void write_entry(struct journal *j, uint64_t n)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    char key[32], json[400];
    make_batch(&b, 3 * n - 2, 3, 50);
    snprintf(key, sizeof(key), "k%" PRIu64, n % 30);
    snprintf(json, sizeof(json), "{\"name\":\"n%" PRIu64 "\",\"value\":\"%0300d\"}", n, 1);
    put_row(&b, OBJECT_GROUP, key, json);
    snprintf(key, sizeof(key), "k%" PRIu64, n / 2);
    if (n % 8 == 0)
        put_row(&b, OBJECT_GROUP, key, NULL);
    const struct journal_write w = {.apply = n - 1, .promised = n};
    assert_int_equal(append_entry(j, n, "head", &b, w), 0);
}

static struct journal *filled_journal(const char *path)
{
    struct journal *j = open_journal(path, &writing);
    for (uint64_t n = 1; n <= ENTRIES; n++) {
        write_entry(j, n);
        if (n == ENTRIES - 3)
            assert_int_equal(journal_execute(j, "PRAGMA wal_checkpoint(TRUNCATE)"), 0);
    }
    return j;
}

static int describe_row(void *out, enum object_type type, const char *key, const char *json,
                        size_t size)
{
    return buffer_printf(out, "%d %s %.*s\n", (int)type, key, (int)size, json);
}

static int describe_entry(void *out, uint64_t number, const void *head, size_t head_size,
                          const void *batch, size_t batch_size)
{
    buffer_append_u64(out, number);
    buffer_append(out, head, head_size);
    return buffer_append(out, batch, batch_size);
}

/* Appends all but the changes and the journal's id. */
static int describe(struct journal *j, struct buffer *out)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    int r = journal_get_place(j, &p);
    buffer_printf(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", p.history,
                  p.promised, p.applied, p.last, journal_last_revision(j));
    r = r < 0 ? r : journal_load(j, describe_row, out);
    return r < 0 ? r : journal_read_tail(j, describe_entry, out);
}

/* Checks that each change is as it was stored or is reported. Returns the number of the reported ones. */
static uint64_t count_lost_changes(struct journal *j, const struct buffer *stored)
{
    const size_t size = stored->size / LAST_REVISION;
    uint64_t lost = 0;
    for (uint64_t from = journal_first_revision(j); from <= LAST_REVISION;) {
        _cleanup_(buffer_fini) struct buffer got = {0};
        size_t count = 0;
        assert_int_equal(journal_read(j, from, SIZE_MAX, &got, &count), 0);
        const uint64_t first = MAX(from, journal_damaged_change(j) + 1);
        assert_true(count > 0 || first > LAST_REVISION);
        assert_true(first + count <= LAST_REVISION + 1 && got.size == count * size);
        if (count > 0)
            assert_memory_equal(got.data, stored->data + (first - 1) * size, got.size);
        lost += first - from;
        from = first + count;
    }
    return lost;
}

/* Flips a bit, zeroes a sector or cuts the file, at a place that has content. */
static void damage_file(struct test_random *random, struct buffer *b)
{
    size_t at = random_below(random, (uint32_t)b->size);
    if (random_one_in(random, 3)) /* the structure of a page is at its beginning */
        at = at / 8192 * 8192 + at % 120;
    while (b->data[at % b->size] == 0)
        at++;
    at %= b->size;
    const uint32_t kind = random_below(random, 10);
    if (kind == 0)
        b->size = at;
    else if (kind == 1)
        memset(b->data + at / SECTOR * SECTOR, 0,
               MIN((size_t)SECTOR, b->size - at / SECTOR * SECTOR));
    else
        b->data[at] ^= (uint8_t)(1u << random_below(random, 8));
}

static void test_random_damage(void **state)
{
    const struct scratch *s = *state;
    struct buffer files[FILE_COUNT] = {0};
    _cleanup_(buffer_fini) struct buffer wanted = {0}, changes = {0}, objects = {0};
    struct journal *j = filled_journal(s->path),
                   *other = open_journal(beside(s, ".other"), &writing);
    unsigned refused = 0, with_losses = 0;
    assert_int_equal(describe(j, &wanted) | journal_load(j, describe_row, &objects), 0);
    assert_int_equal(journal_read(j, 1, SIZE_MAX, &changes, &(size_t){0}), 0);
    for (int i = 0; i < FILE_COUNT; i++) /* as after a crash */
        read_file(beside(s, endings[i]), &files[i]);
    journal_close(j);

    const uint64_t first = test_seed(1), rounds = test_rounds(300, 100000);
    for (uint64_t seed = first; seed < first + rounds; seed++) {
        _cleanup_(buffer_fini) struct buffer got = {0}, damaged = {0}, copied = {0};
        struct test_random random = random_of(seed);
        const uint32_t pick = random_below(&random, 20), which = pick == 0  ? LOCK
                                                                 : pick < 4 ? LOG
                                                                            : DATABASE;
        buffer_append(&damaged, files[which].data, files[which].size);
        damage_file(&random, &damaged);
        unlink(beside(s, "-shm"));
        for (uint32_t i = 0; i < FILE_COUNT; i++)
            write_file(beside(s, endings[i]), i == which ? &damaged : &files[i]);

        j = NULL;
        int r = journal_open(s->path, &writing, &j, NULL);
        r = r < 0 ? r : describe(j, &got);
        /* The file's header may also claim a newer format, of SQLite or of the journal. */
        if ((r < 0 && which == LOCK) ||
            (r < 0 && r != -EUCLEAN && r != -ENOMEDIUM && r != -EACCES && r != -EPROTONOSUPPORT))
            fail_msg("seed %" PRIu64 ": the error is %d", seed, r);
        if (r == 0 && (got.size != wanted.size || memcmp(got.data, wanted.data, got.size) != 0))
            fail_msg("seed %" PRIu64 ": the journal has other content", seed);
        const bool has_losses = r == 0 && count_lost_changes(j, &changes) > 0;
        if (j && (r < 0 || has_losses) && copy_journal(s->path, other, 0, 0) == 0) {
            assert_int_equal(journal_load(other, describe_row, &copied), 0);
            assert_int_equal(copied.size, objects.size);
            assert_memory_equal(copied.data, objects.data, objects.size);
            assert_int_equal(journal_last_revision(other), LAST_REVISION);
            assert_int_equal(count_lost_changes(other, &changes), 0);
        }
        refused += r < 0;
        with_losses += has_losses;
        journal_close(j);
    }
    print_message("%u refused, %u with lost changes\n", refused, with_losses);
    assert_true(rounds < 30 || (refused > 0 && with_losses > 0));
    journal_close(other);
    for (int i = 0; i < FILE_COUNT; i++)
        buffer_fini(&files[i]);
}

/* None of these changes the bytes of a row that is read. */
static void test_rows_that_are_missing_or_old(void **state)
{
    static const char *const damages[][2] = {
        {"DELETE FROM object WHERE key = 'k1'", "objects are missing"},
        {"INSERT INTO object SELECT type, 'k99', json, entry, NULL FROM object LIMIT 1",
         "objects are missing"},
        {"UPDATE object SET key = CAST(key AS BLOB) WHERE key = 'k1'", "the group 'n31' (key k1)"},
        {"DELETE FROM deleted WHERE entry = 8", "objects are missing"},
        {"DELETE FROM tail", "its place in the cluster"},
        {"UPDATE meta SET value = value - 1 WHERE key = 'promised'", "its place in the cluster"},
        {"UPDATE tail SET head = 'hear'", "entry 40 "},
        {"DELETE FROM change WHERE revision = 117", "its last change"},
    };
    const struct scratch *s = *state;
    struct journal *j = filled_journal(s->path);
    for (size_t i = 0; i < ARRAY_SIZE(damages); i++) {
        assert_int_equal(journal_execute(j, "BEGIN") | journal_execute(j, damages[i][0]), 0);
        assert_int_equal(journal_check_all(j, &(uint64_t){0}), -EUCLEAN);
        if (!strstr(journal_damage(j), damages[i][1]))
            fail_msg("after %s: %s", damages[i][0], journal_damage(j));
        assert_int_equal(journal_execute(j, "ROLLBACK") | journal_check_all(j, &(uint64_t){0}), 0);
    }
    journal_close(j);
}

static void test_copies_begin_after_a_damaged_change(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = filled_journal(s->path),
                   *other = open_journal(beside(s, ".other"), &writing);
    struct journal_backup made;
    for (uint64_t n = 1; n <= 6; n++)
        write_entry(other, n);
    assert_int_equal(
        journal_execute(j, "UPDATE change SET checksum = 1 WHERE revision IN (60, 100)"), 0);
    assert_int_equal(copy_journal(s->path, other, 5, 15), 0);
    assert_int_equal(journal_first_revision(other), 101);
    assert_changes(other, 101, LAST_REVISION);
    journal_close(other);

    assert_int_equal(journal_backup(s->path, beside(s, ".backup"), &made), 0);
    assert_int_equal(made.lost, 100);
    assert_int_equal(journal_backup(beside(s, ".backup"), beside(s, ".again"), &made), 0);
    assert_int_equal(made.lost, 0);

    /* A damaged journal does not replace the last good backup. */
    assert_int_equal(journal_execute(j, "UPDATE object SET entry = 7 WHERE key = 'k2'"), 0);
    assert_int_equal(journal_backup(s->path, beside(s, ".backup"), &made), -EUCLEAN);
    assert_non_null(strstr(made.damage, "(key k2)"));
    free(made.damage);
    other = open_journal(beside(s, ".backup"), &writing);
    assert_int_equal(journal_check_all(other, &made.lost), 0);
    assert_changes(other, 101, LAST_REVISION);
    journal_close(other);
    journal_close(j);
}

/* A commit without a sync may be lost, and so may the mark. */
static void test_the_mark_is_never_ahead(void **state)
{
    const struct scratch *s = *state;
    _cleanup_(buffer_fini) struct buffer before = {0}, after = {0}, log = {0}, database = {0};
    struct journal *j = filled_journal(s->path);
    read_file(beside(s, "-lock"), &before);
    read_file(beside(s, "-wal"), &log);
    read_file(s->path, &database);
    assert_int_equal(apply_entries(j, ENTRIES), 0);
    read_file(beside(s, "-lock"), &after);
    assert_memory_equal(before.data, after.data, before.size);

    assert_int_equal(journal_write(j, &(struct journal_write){.promised = 99, .sync = true}), 0);
    journal_close(TAKE_PTR(j));
    write_file(s->path, &database);
    write_file(beside(s, "-wal"), &log);
    for (int i = 0; i < 2; i++) /* a refusal changes nothing */
        assert_int_equal(journal_open(s->path, &writing, &j, NULL), -EUCLEAN);
    write_file(beside(s, "-lock"), &before);
    journal_close(open_journal(s->path, &writing));
}

static void test_an_older_journal_gets_checksums(void **state)
{
    const struct scratch *s = *state;
    _cleanup_(buffer_fini) struct buffer wanted = {0};
    struct journal *j = filled_journal(s->path);
    assert_int_equal(describe(j, &wanted) | journal_execute(j, UNSEAL_SQL), 0);
    journal_close(j);
    assert_int_equal(unlink(beside(s, "-lock")), 0);
    for (int writes = 0; writes <= 1; writes++) {
        _cleanup_(buffer_fini) struct buffer got = {0};
        j = open_journal(s->path, &(struct journal_options){.read_only = !writes});
        assert_int_equal(describe(j, &got), 0);
        assert_int_equal(got.size, wanted.size);
        assert_memory_equal(got.data, wanted.data, wanted.size);
        assert_changes(j, 1, LAST_REVISION);
        journal_close(j);
    }
    j = open_journal(s->path, &writing);
    write_entry(j, ENTRIES + 1);
    assert_int_equal(journal_check_all(j, &(uint64_t){0}), 0);
    assert_int_equal(journal_execute(j, "UPDATE object SET json = '{}' WHERE key = 'k2'"), 0);
    assert_int_equal(journal_check_all(j, &(uint64_t){0}), -EUCLEAN);
    journal_close(j);
}

/* Stored journals have the checksums of libxxhash, which has a method for each of these sizes. */
static void test_checksums_stay_the_same(void **)
{
    static const struct {
        size_t size;
        uint64_t checksum;
    } all[] = {{0, 0x2d06800538d394c2},   {3, 0x5f4299fc161c9cbb},   {8, 0x3a1c2d7c85af88f8},
               {16, 0x8355e3a6f61770db},  {100, 0x004e4f921a64bd1c}, {200, 0xf42a8864feaf0703},
               {5000, 0xb418500fc42320ee}};
    uint8_t data[5000];
    for (size_t i = 0; i < sizeof(data); i++)
        data[i] = (uint8_t)(i % 251);
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        assert_int_equal(journal_checksum_bytes(data, all[i].size), all[i].checksum);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_random_damage),
        SCRATCH_TEST(test_rows_that_are_missing_or_old),
        SCRATCH_TEST(test_copies_begin_after_a_damaged_change),
        SCRATCH_TEST(test_the_mark_is_never_ahead),
        SCRATCH_TEST(test_an_older_journal_gets_checksums),
        cmocka_unit_test(test_checksums_stay_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
