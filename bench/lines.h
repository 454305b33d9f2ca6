/* SPDX-License-Identifier: MIT */
#ifndef BENCH_LINES_H
#define BENCH_LINES_H

#include <stddef.h>

/* A connection whose protocol consists of lines that end with CR LF, as those of Redis and NATS do. */
struct lines {
    int fd;
    size_t at, size;
    char data[256 << 10];
};

/* Returns the next line without its end. It is valid until the next call. */
const char *lines_next(struct lines *l);
void lines_send(const struct lines *l, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
