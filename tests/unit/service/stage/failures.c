/* SPDX-License-Identifier: MIT */
/* Makes the function fail that the setting `failing` names, and decides which allocations fail. */
#include <errno.h>
#include <stdio.h>
#include <systemd/sd-daemon.h>

#include "agent/agent.h"
#include "rpc/ndr.h"
#include "service/account_groups.h"
#include "service/journal_reader.h"
#include "stage.h"

bool is_set_to_fail(const char *function)
{
    if (strcmp(set.failing, function) != 0)
        return false;
    errno = ENOMEM;
    return true;
}

#define MAY_FAIL(name, parameters, ...)                                                            \
    typeof(name) __real_##name, __wrap_##name;                                                     \
    int __wrap_##name parameters                                                                   \
    {                                                                                              \
        return is_set_to_fail(#name) ? -ENOMEM : __real_##name(__VA_ARGS__);                       \
    }

MAY_FAIL(account_groups, (const char *name, uint32_t **ret, size_t *count), name, ret, count)
MAY_FAIL(feed_writer_create, (size_t size, struct feed_writer **ret), size, ret)
MAY_FAIL(journal_read,
         (struct journal * j, uint64_t from, size_t max, struct buffer *out, size_t *count), j,
         from, max, out, count)
MAY_FAIL(journal_reader_create,
         (sd_event * loop, const char *path, const struct pipeline *p, struct journal_reader **ret),
         loop, path, p, ret)
MAY_FAIL(link, (const char *old, const char *new), old, new)
MAY_FAIL(model_hide_in_changes, (const struct model *m, struct buffer *records), m, records)
MAY_FAIL(rename, (const char *old, const char *new), old, new)
MAY_FAIL(rpc_server_listen, (struct rpc_server * s, int fd), s, fd)
MAY_FAIL(sd_event_add_exit,
         (sd_event * loop, sd_event_source **ret, sd_event_handler_t handler, void *data), loop,
         ret, handler, data)
MAY_FAIL(sd_event_add_signal,
         (sd_event * loop, sd_event_source **ret, int number, sd_event_signal_handler_t handler,
          void *data),
         loop, ret, number, handler, data)
MAY_FAIL(worker_create, (sd_event * loop, const char *name, size_t threads, struct worker **ret),
         loop, name, threads, ret)

WRAP(int, model_end, struct model *m)
{
    const int r = __real_model_end(m);
    return is_set_to_fail("model_end") ? -ENOMEM : r;
}

WRAP(int, sd_event_add_time_relative, sd_event *loop, sd_event_source **ret, clockid_t clock,
     uint64_t usec, uint64_t accuracy, sd_event_time_handler_t handler, void *data)
{
    if (set.timeouts)
        say("timeout: %llu us\n", (unsigned long long)usec);
    return is_set_to_fail("sd_event_add_time_relative")
               ? -ENOMEM
               : __real_sd_event_add_time_relative(loop, ret, clock, usec, accuracy, handler, data);
}

WRAP(int, sd_listen_fds, int unset)
{
    return set.sockets ? (int)set.sockets : __real_sd_listen_fds(unset);
}

WRAP(int, agent_control, const struct agent_options *options, const struct agent_question *q,
     struct buffer *answer)
{
    if (set.agent_errno)
        return set.agent_errno == ETIMEDOUT ? AGENT_TIMED_OUT : -(int)set.agent_errno;
    return __real_agent_control(options, q, answer);
}

/* ---- memory ---- */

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

bool should_allocation_fail(void)
{
    if (service_runs && set.no_memory > 0)
        return set.no_memory--;
    return service_runs && allocations_until_failure > 0 && --allocations_until_failure == 0;
}

/* An allocation from an arena can fail too, even if the arena has free space now. */
WRAP(void *, rpc_arena_alloc, struct rpc_arena *a, size_t size)
{
    return should_allocation_fail() ? NULL : __real_rpc_arena_alloc(a, size);
}

WRAP(char *, rpc_arena_text, struct rpc_arena *a, const char *text)
{
    return should_allocation_fail() ? NULL : __real_rpc_arena_text(a, text);
}

WRAP(int, ndr_encode, const struct rpc_op *op, enum rpc_direction direction, const void *args,
     struct buffer *out)
{
    if (direction == RPC_IN || set.no_reply == 0)
        return __real_ndr_encode(op, direction, args, out);
    set.no_reply--;
    return -ENOMEM;
}
