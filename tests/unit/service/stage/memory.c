/* SPDX-License-Identifier: MIT */
/* Makes allocations of the service fail, including those from an arena that still has room. */
#include <errno.h>

#include "stage.h"
#include "rpc/ndr.h"

bool service_runs;
unsigned allocations_until_failure;

bool swap_service_runs(bool runs)
{
    const bool before = service_runs;
    service_runs = runs;
    return before;
}

void restore_service_runs(const bool *before)
{
    service_runs = *before;
}

static bool must_fail(void)
{
    if (service_runs && set.no_memory > 0)
        return set.no_memory--;
    return service_runs && allocations_until_failure > 0 && --allocations_until_failure == 0;
}

#define MAY_FAIL(name, parameters, ...)                                                            \
    void *__real_##name parameters;                                                                \
    void *__wrap_##name parameters;                                                                \
    void *__wrap_##name parameters                                                                 \
    {                                                                                              \
        return must_fail() ? NULL : __real_##name(__VA_ARGS__);                                    \
    }

MAY_FAIL(malloc, (size_t size), size)
MAY_FAIL(calloc, (size_t count, size_t size), count, size)
MAY_FAIL(realloc, (void *old, size_t size), old, size)
MAY_FAIL(reallocarray, (void *old, size_t count, size_t size), old, count, size)
MAY_FAIL(strdup, (const char *text), text)
MAY_FAIL(strndup, (const char *text, size_t size), text, size)
MAY_FAIL(rpc_arena_alloc, (struct rpc_arena * a, size_t size), a, size)
MAY_FAIL(rpc_arena_text, (struct rpc_arena * a, const char *text), a, text)

__typeof__(ndr_encode) __real_ndr_encode, __wrap_ndr_encode;
int __wrap_ndr_encode(const struct rpc_op *op, enum rpc_direction direction, const void *args,
                      struct buffer *out)
{
    if (direction == RPC_IN || set.no_reply == 0)
        return __real_ndr_encode(op, direction, args, out);
    set.no_reply--;
    return -ENOMEM;
}
