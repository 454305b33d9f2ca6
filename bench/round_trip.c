/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/macro.h"
#include "replication/corosync/group.h"

/* round_trip MODULE answer: answers each message of the group.
 * round_trip MODULE ask FILE: for each byte of its input, a message, the answer of another node, and one
 * sync of a block; prints the nanoseconds. Both run in nodes of a cluster. */

#define BLOCK 4096
#define MESSAGE                                                                                    \
    "a change of a registry value has some hundred bytes: this is the least that it costs"

struct side {
    const struct group_methods *methods;
    struct group *group;
    bool answers, has_answer;
    size_t members;
};

static void on_members(void *context, const uint32_t *, size_t count, const uint32_t *, size_t)
{
    struct side *s = context;
    s->members = count;
}

static void on_ring(void *, const uint32_t *, size_t)
{
}

static void send_one(struct side *s)
{
    static char message[] = MESSAGE;
    const struct iovec part = {.iov_base = message, .iov_len = sizeof(message)};
    int r;
    while ((r = s->methods->send(s->group, &part, 1)) == -EAGAIN)
        ;
    if (r < 0)
        exit(1);
}

static void on_message(void *context, uint32_t node, const void *, size_t)
{
    struct side *s = context;
    if (node == s->methods->self(s->group))
        return;
    s->has_answer = true;
    if (s->answers)
        send_one(s);
}

static void on_lost(void *)
{
    exit(1);
}

static void wait_for_corosync(struct side *s)
{
    struct pollfd p = {.fd = s->methods->fd(s->group), .events = POLLIN};
    if (poll(&p, 1, -1) < 0 || s->methods->dispatch(s->group) < 0)
        exit(1);
}

static int64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

static int64_t ask(struct side *s, int fd)
{
    static const char block[BLOCK];
    int64_t start = now_ns();
    s->has_answer = false;
    send_one(s);
    while (!s->has_answer)
        wait_for_corosync(s);
    if (pwrite(fd, block, sizeof(block), 0) != sizeof(block) || fdatasync(fd) < 0)
        exit(1);
    return now_ns() - start;
}

int main(int argc, char **argv)
{
    static const struct group_events events = {
        .members = on_members, .ring = on_ring, .message = on_message, .lost = on_lost};
    struct side s = {.answers = argc == 3};
    char *error = NULL;
    if (argc < 3 || group_load(argv[1], &s.methods, &error) < 0) {
        fprintf(stderr, "round_trip: %s\n", error ? error : "what?");
        return 2;
    }
    if (s.methods->join("clusport-bench", &events, &s, &s.group) < 0)
        return 1;
    while (s.answers)
        wait_for_corosync(&s);
    int fd = open(argv[3], O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    while (s.members < 2)
        wait_for_corosync(&s);
    while (fd >= 0 && getchar() != EOF) {
        printf("%lld\n", (long long)ask(&s, fd));
        fflush(stdout);
    }
    s.methods->leave(s.group);
    return 0;
}
