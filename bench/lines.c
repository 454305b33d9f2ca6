/* SPDX-License-Identifier: MIT */
#include "lines.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "bench.h"

const char *lines_next(struct lines *l)
{
    char *end;
    while (!(end = memchr(l->data + l->at, '\n', l->size - l->at))) {
        l->size -= l->at;
        memmove(l->data, l->data + l->at, l->size);
        l->at = 0;
        const ssize_t n = read(l->fd, l->data + l->size, sizeof(l->data) - l->size);
        if (n <= 0)
            fail("the connection to a peer is lost");
        l->size += (size_t)n;
    }
    const char *line = l->data + l->at;
    l->at = (size_t)(end + 1 - l->data);
    end[end > line ? -1 : 0] = '\0';
    return line;
}

void lines_send(const struct lines *l, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const int n = vdprintf(l->fd, format, args);
    va_end(args);
    if (n < 0)
        fail("cannot write to a peer");
}
