/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_CLI_CAPTURE_H
#define TESTS_UNIT_CLI_CAPTURE_H

#include <sys/mman.h>

#include "support/test.h"

/* A capture collects what the program prints to one descriptor. */
struct capture {
    int fd, saved_fd;
};

static inline struct capture capture_begin(int fd)
{
    const struct capture c = {.fd = fd, .saved_fd = dup(fd)};
    const int file = memfd_create("captured", 0);
    fflush(NULL);
    dup2(file, fd);
    close(file);
    return c;
}

/* Returns what was printed since capture_begin(), malloc'ed. */
static inline char *capture_end(struct capture c)
{
    char text[2048] = "";
    fflush(NULL);
    const ssize_t size = pread(c.fd, text, sizeof(text) - 1, 0);
    dup2(c.saved_fd, c.fd);
    close(c.saved_fd);
    assert_true(size >= 0);
    return strdup(text);
}

#endif
