/* SPDX-License-Identifier: MIT */
#include "service/guard/guard.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "service/guard/address_guard.h"
#include "service/guard/disk_guard.h"
#include "service/guard/disk_paths.h"
#include "service/guard/replica_guard.h"
#include "service/guard/side_effects.h"

/* The first refusal counts. Those that need no scheduler come first. */
static guard_function *const guards[] = {
    address_guard_judge,
    disk_paths_judge,
    disk_guard_judge,
    replica_guard_judge,
};

uint32_t guards_judge(const struct guard_case *c, struct verdict *v)
{
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < ARRAY_SIZE(guards) && !code && guard_case_may_start(c); i++)
        code = guards[i](c, v);
    return code || !c->is_safe ? code : side_effects_judge(c, v);
}

_printf_(1, 0) static char *format_verdict_text(const char *format, va_list args)
{
    char *text;
    return vasprintf(&text, format, args) < 0 ? NULL : text;
}

uint32_t verdict_refuse(struct verdict *v, uint32_t code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    free(v->refusal);
    v->refusal = format_verdict_text(format, args);
    va_end(args);
    return v->refusal ? code : ERR_NOT_ENOUGH_MEMORY;
}

uint32_t verdict_warn(struct verdict *v, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    _cleanup_free_ char *text = format_verdict_text(format, args);
    va_end(args);
    char *all = text && v->warning ? text_format("%s; %s", v->warning, text) : TAKE_PTR(text);
    if (!all)
        return ERR_NOT_ENOUGH_MEMORY;
    free(v->warning);
    v->warning = all;
    return ERR_SUCCESS;
}

void verdict_fini(struct verdict *v)
{
    free(v->refusal);
    free(v->warning);
    buffer_fini(&v->rivals);
}
