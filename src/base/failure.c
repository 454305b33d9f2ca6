/* SPDX-License-Identifier: MIT */
#include "base/failure.h"

#include <assert.h>
#include <string.h>

#include "base/json_write.h"
#include "base/macro.h"

static_assert(sizeof(struct failure) == 7, "the struct has no holes");

static const char *const failure_outcomes[] = {"", "failed", "timed-out", "not-run", "simulated"};
static const char *const failure_operations[] = {"",        "start",  "stop",        "monitor",
                                                 "promote", "demote", "migrate_to",  "migrate_from",
                                                 "notify",  "reload", "reload-agent"};

/* Pacemaker and our runner have these results for an operation that has not ended by itself. */
enum { RESULT_UNKNOWN = 193, RESULT_TIMEOUT = 198 };

const char *failure_outcome_name(unsigned outcome)
{
    return outcome < ARRAY_SIZE(failure_outcomes) ? failure_outcomes[outcome] : "";
}

const char *failure_operation_name(unsigned operation)
{
    return operation < ARRAY_SIZE(failure_operations) ? failure_operations[operation] : "";
}

static unsigned find_failure_name(const char *const *names, unsigned count, const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return 0;
}

enum failure_outcome failure_outcome_of_name(const char *name)
{
    return find_failure_name(failure_outcomes, ARRAY_SIZE(failure_outcomes), name);
}

enum failure_operation failure_operation_of_name(const char *name)
{
    return find_failure_name(failure_operations, ARRAY_SIZE(failure_operations), name);
}

static bool fits_exit_status(int64_t number)
{
    return number >= 0 && number <= UINT8_MAX;
}

void failure_set_result(struct failure *f, int64_t result)
{
    f->has_result =
        fits_exit_status(result) && result != RESULT_UNKNOWN && result != RESULT_TIMEOUT;
    f->result = f->has_result ? (uint8_t)result : 0;
}

void failure_set_exit_code(struct failure *f, int64_t exit_code)
{
    f->has_exit_code = fits_exit_status(exit_code);
    f->exit_code = f->has_exit_code ? (uint8_t)exit_code : 0;
}

void failure_set_signal(struct failure *f, int64_t signal)
{
    f->signal = fits_exit_status(signal) ? (uint8_t)signal : 0;
}

static void put_failure_name(struct buffer *out, const char *key, const char *name)
{
    if (!*name)
        return;
    json_key(out, key);
    json_put_text(out, name);
}

static void put_failure_number(struct buffer *out, const char *key, bool is_known, uint8_t number)
{
    if (!is_known)
        return;
    json_key(out, key);
    json_put_number(out, number);
}

void failure_put_fields(struct buffer *out, const struct failure *f)
{
    put_failure_name(out, "operation", failure_operation_name(f->operation));
    put_failure_name(out, "outcome", failure_outcome_name(f->outcome));
    put_failure_number(out, "result", f->has_result, f->result);
    put_failure_number(out, "exit_code", f->has_exit_code, f->exit_code);
    put_failure_number(out, "signal", f->signal != 0, f->signal);
}
