/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <ftw.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "journal/internal.h"
#include "support/test.h"

int scratch_setup(void **state)
{
    struct scratch *s = calloc(1, sizeof(*s));
    assert_non_null(s);
    snprintf(s->folder, sizeof(s->folder), "/tmp/journal-test-XXXXXX");
    assert_non_null(mkdtemp(s->folder));
    snprintf(s->path, sizeof(s->path), "%s/journal.db", s->folder);
    *state = s;
    return 0;
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static const char *mount_point_of(const struct scratch *s)
{
    static char path[sizeof(s->folder) + 8];
    snprintf(path, sizeof(path), "%s/small", s->folder);
    return path;
}

int scratch_teardown(void **state)
{
    struct scratch *s = *state;
    journal_close(s->journal);
    while (umount2(mount_point_of(s), MNT_DETACH) == 0)
        ;
    int r = nftw(s->folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    free(s);
    return r;
}

const char *beside(const struct scratch *s, const char *ending)
{
    static char paths[2][128];
    static unsigned next;
    snprintf(paths[++next % 2], sizeof(paths[0]), "%s%s", s->path, ending);
    return paths[next % 2];
}

const char *use_mount_point(struct scratch *s)
{
    assert_return_code(mkdir(mount_point_of(s), 0700), errno);
    snprintf(s->path, sizeof(s->path), "%s/journal.db", mount_point_of(s));
    return mount_point_of(s);
}

const char *use_tmpfs(struct scratch *s, const char *options)
{
    if (mount("none", use_mount_point(s), "tmpfs", 0, options) < 0) {
        print_message("skipped: a small file system cannot be mounted here\n");
        skip();
    }
    return mount_point_of(s);
}

struct journal *reopen_journal(struct scratch *s, const struct journal_options *options)
{
    journal_close(TAKE_PTR(s->journal));
    return s->journal = open_journal(s->path, options);
}

struct journal *open_journal(const char *path, const struct journal_options *options)
{
    static const struct journal_options defaults = {.keep_changes = JOURNAL_KEEP_CHANGES,
                                                    .keep_bytes = JOURNAL_KEEP_BYTES};
    struct journal *j = NULL;
    _cleanup_free_ char *error = NULL;

    int r = journal_open(path, options ? options : &defaults, &j, &error);
    if (r < 0)
        fail_msg("%d: %s", r, error ? error : "");
    assert_null(error);
    return j;
}

static void append_change(struct buffer *out, uint64_t revision, uint64_t first, uint64_t last,
                          size_t bytes)
{
    _cleanup_free_ char *value = malloc(bytes + 1);
    assert_non_null(value);
    memset(value, (int)('a' + revision % 26), bytes);
    const struct change c = {
        .revision = revision,
        .transaction = first,
        .last = revision == last,
        .time_ns = (int64_t)revision,
        .kind = CHANGE_CLUSTER_MEMBERSHIP,
        .new_value = {.kind = VALUE_BYTES, .data = value, .size = bytes},
        .actor.reason = REASON_ENGINE,
    };
    assert_int_equal(change_encode(&c, out), 0);
}

void make_batch(struct journal_batch *b, uint64_t first, uint64_t count, size_t bytes)
{
    b->first_revision = first;
    b->last_revision = first + count - 1;
    for (uint64_t r = first; r <= b->last_revision; r++)
        append_change(&b->changes, r, first, b->last_revision, bytes);
}

static int append_object(void *context, enum object_type type, const char *key, const char *json,
                         size_t size)
{
    struct buffer *out = context;
    assert_int_equal(strlen(json), size);
    return buffer_printf(out, "%d/%s=%s;", (int)type, key, json);
}

void assert_objects(struct journal *j, const char *wanted)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    assert_int_equal(journal_load(j, append_object, &out), 0);
    buffer_append(&out, "", 1);
    assert_string_equal((char *)out.data, wanted);
}

void put_row(struct journal_batch *b, enum object_type type, const char *key, const char *json)
{
    assert_int_equal(journal_batch_put(b, type, key, json, json ? strlen(json) : 0), 0);
}

int commit_changes(struct journal *j, uint64_t count, size_t bytes)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    make_batch(&b, journal_last_revision(j) + 1, count, bytes);
    return journal_commit(j, &b);
}

void assert_changes(struct journal *j, uint64_t from, uint64_t last)
{
    uint64_t expected = from;

    while (expected <= last) {
        _cleanup_(buffer_fini) struct buffer out = {0};
        size_t count = 0, seen = 0;
        assert_int_equal(journal_read(j, expected, 65536, &out, &count), 0);
        assert_true(count > 0);
        for (size_t at = 0; at < out.size; at += change_size(out.data + at), seen++) {
            struct change c;
            assert_int_equal(change_decode(out.data + at, out.size - at, &c), 0);
            assert_true(c.revision == expected);
            for (size_t i = 0; i < c.new_value.size; i++)
                assert_int_equal(((const char *)c.new_value.data)[i], 'a' + expected % 26);
            expected++;
        }
        assert_int_equal(seen, count);
    }
    assert_true(expected == last + 1);
}

int append_entry(struct journal *j, uint64_t number, const char *head,
                 const struct journal_batch *b, struct journal_write w)
{
    _cleanup_(buffer_fini) struct buffer encoded = {0};
    assert_int_equal(journal_batch_encode(b, &encoded), 0);
    w.entries =
        &(struct journal_entry){number, head, head ? strlen(head) : 0, encoded.data, encoded.size};
    w.entry_count = 1;
    w.sync = true;
    return journal_write(j, &w);
}

int apply_entries(struct journal *j, uint64_t up_to)
{
    return journal_write(j, &(struct journal_write){.apply = up_to});
}

int copy_journal(const char *from, struct journal *to, uint64_t after, uint64_t revision)
{
    struct journal_copy *c = NULL;
    int r = journal_copy_open(from, after, revision, &c), imported = 0;
    while (r == 0 && imported == 0) {
        _cleanup_(buffer_fini) struct buffer part = {0};
        r = journal_copy_next(c, 1000, &part);
        imported = r < 0 ? 0 : journal_copy_import(to, part.data, part.size);
        assert_true(imported >= 0);
    }
    journal_copy_close(c);
    return r;
}

uint64_t query_number(struct journal *j, const char *sql)
{
    uint64_t number = 0;
    const int r = journal_query_number(j, sql, &number);
    assert_true(r == 0 || r == -ENODATA);
    return number;
}

int run_in_child(int (*act)(const char *path), const char *path)
{
    int status;
    fflush(NULL);
    const pid_t child = fork();
    if (child == 0)
        _exit(act(path));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

uint64_t kill_writer(const char *path, uint64_t (*write_next)(struct journal *j), int calls)
{
    uint64_t result = 0;
    int reports[2], status;
    assert_return_code(pipe(reports), errno);
    fflush(NULL);
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1",
               1); /* after a failure the child must not run the other tests */
        struct journal *j = open_journal(path, NULL);
        do
            result = write_next(j);
        while (write(reports[1], &result, sizeof(result)) > 0);
        _exit(1);
    }
    close(reports[1]);
    while (read(reports[0], &result, sizeof(result)) > 0)
        if (--calls == 0)
            kill(child, SIGKILL);
    close(reports[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    return result;
}
