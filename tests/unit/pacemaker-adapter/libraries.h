/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_LIBRARIES_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_LIBRARIES_H

#include "pacemaker-adapter/report/config.h"

/* Sends a call, which json_pack() makes of the arguments, to stage.py. The result is valid until the next call. */
const json_t *call_stage(const char *format, ...);
#define CALL_INT(...) ((int)json_integer_value(call_stage(__VA_ARGS__)))

static inline int int_field(const json_t *o, const char *name)
{
    return (int)json_integer_value(json_object_get(o, name));
}

void deliver_to_corosync(json_t *event);

#endif
