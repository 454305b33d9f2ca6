/* SPDX-License-Identifier: MIT */
#include "no_memory.h"

#include <errno.h>
#include <stdarg.h>
#include <stddef.h>

static unsigned countdown;
static bool has_failed;
static bool (*condition)(void);

void fail_allocation(unsigned n)
{
    countdown = n;
    has_failed = false;
}

bool allocation_has_failed(void)
{
    countdown = 0;
    return has_failed;
}

void fail_allocations_if(bool (*should_fail)(void))
{
    condition = should_fail;
}

static bool must_fail(void)
{
    if (!(condition && condition()) && (countdown == 0 || --countdown > 0))
        return false;
    errno = ENOMEM;
    has_failed = true;
    return true;
}

/* The linker's option --wrap leads the calls here. */
#define WRAP_ALLOCATOR(type, failure, name, parameters, arguments)                                 \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters                                                                  \
    {                                                                                              \
        return must_fail() ? (failure) : __real_##name arguments;                                  \
    }

/* clang-format off */
WRAP_ALLOCATOR(void *, NULL, malloc, (size_t size), (size))
WRAP_ALLOCATOR(void *, NULL, calloc, (size_t count, size_t size), (count, size))
WRAP_ALLOCATOR(void *, NULL, realloc, (void *p, size_t size), (p, size))
WRAP_ALLOCATOR(void *, NULL, reallocarray, (void *p, size_t count, size_t size), (p, count, size))
WRAP_ALLOCATOR(char *, NULL, strdup, (const char *s), (s))
WRAP_ALLOCATOR(char *, NULL, strndup, (const char *s, size_t size), (s, size))
WRAP_ALLOCATOR(int, -1, vasprintf, (char **ret, const char *format, va_list arguments), (ret, format, arguments))
#ifdef __GLIBC__ /* _FORTIFY_SOURCE calls this in place of vasprintf(). */
WRAP_ALLOCATOR(int, -1, __vasprintf_chk, (char **ret, int flag, const char *format, va_list arguments), (ret, flag, format, arguments))
#endif
/* clang-format on */
