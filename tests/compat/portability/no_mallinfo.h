/* SPDX-License-Identifier: MIT */
/* musl cannot tell how much memory is in use. The script musl includes this file first, and so skips the cases that ask. */
#include <stddef.h>

struct mallinfo2 {
    size_t uordblks, hblkhd;
};
#define mallinfo2()                                                                                \
    (print_message("skipped: musl has no mallinfo2()\n"), skip(), (struct mallinfo2){0})
