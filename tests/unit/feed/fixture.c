/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "support/threads.h"

#include <fcntl.h>

struct feed_writer *writer;
struct feed *feed;
struct feed_cursor cursor;
struct buffer chunk;

void append(struct buffer *out, uint64_t revision, enum change_kind kind, size_t payload)
{
    char name[32];
    char *data = malloc(payload + 1);
    memset(data, 'a' + (int)(revision % 26), payload);
    snprintf(name, sizeof(name), "object-%llu", (unsigned long long)revision);
    struct change c = {.revision = revision,
                       .transaction = revision,
                       .time_ns = (int64_t)revision * 1000,
                       .kind = kind,
                       .last = true,
                       .object_id = name,
                       .name = name,
                       .new_value = {VALUE_BYTES, 0, data, payload}};
    assert_int_equal(change_encode(&c, out), 0);
    free(data);
}

void publish(uint64_t revision, enum change_kind kind, size_t payload)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    append(&b, revision, kind, payload);
    feed_publish(writer, b.data, b.size);
}

int try_to_open(struct feed **ret)
{
    struct feed_wake_word *word;
    int r = feed_wake_word_open(writer, USER, &word);
    return r < 0 ? r : feed_open(feed_writer_fd(writer), feed_wake_word_fd(word), ret);
}

void start_feed(size_t ring_size, uint64_t last)
{
    tear_down(NULL);
    assert_int_equal(feed_writer_create(ring_size, &writer), 0);
    if (last > 0)
        feed_writer_begin(writer, last);
    assert_int_equal(try_to_open(&feed), 0);
}

int set_up(void **)
{
    start_feed(RING, 0);
    return 0;
}

int tear_down(void **)
{
    feed_unref(TAKE_PTR(feed));
    feed_writer_destroy(TAKE_PTR(writer));
    buffer_fini(&chunk);
    return 0;
}

void seek(uint64_t revision)
{
    assert_int_equal(feed_seek(feed, revision, &cursor), 0);
}

void await_in_futex(pid_t pid)
{
    char path[64], text[256];
    snprintf(path, sizeof(path), "/proc/%d/syscall", (int)pid);
    bool waits = false;
    REPEAT_WHILE (!waits) {
        _cleanup_close_ int fd = open(path, O_RDONLY);
        assert_true(fd >= 0);
        ssize_t n = read(fd, text, sizeof(text) - 1);
        assert_true(n >= 0);
        text[n] = '\0';
        waits = strtol(text, NULL, 10) == 202 /* futex on x86-64 */ || strncmp(text, "98 ", 3) == 0;
    }
}
