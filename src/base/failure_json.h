/* SPDX-License-Identifier: MIT */
#ifndef BASE_FAILURE_JSON_H
#define BASE_FAILURE_JSON_H

#include "base/failure.h"
#include "base/json_read.h"

/* These are inline, because the library links this module and does not need jansson. */

static inline json_int_t read_failure_number(const json_t *object, const char *key)
{
    const json_t *number = json_object_get(object, key);
    return json_is_integer(number) ? json_integer_value(number) : -1;
}

/* Reads the fields of failure_put_fields(). The object may be NULL. */
static inline struct failure failure_from_json(const json_t *object)
{
    struct failure f = {.outcome = failure_outcome_of_name(json_text_field(object, "outcome"))};
    if (f.outcome == FAILURE_ABSENT)
        return f;
    f.operation = failure_operation_of_name(json_text_field(object, "operation"));
    failure_set_result(&f, read_failure_number(object, "result"));
    failure_set_exit_code(&f, read_failure_number(object, "exit_code"));
    failure_set_signal(&f, read_failure_number(object, "signal"));
    return f;
}

#endif
