/* SPDX-License-Identifier: MIT */
#ifndef LIB_GIVEN_SELECTION_H
#define LIB_GIVEN_SELECTION_H

#include <errno.h>

#include "base/error.h"
#include "change/selection.h"
#include "clusport.h"
#include "windows/last_error.h"

/* Checks and copies a program's selection, which may be NULL. */
static inline uint32_t selection_from_program(const CLUSPORT_SELECTION *given,
                                              struct selection **ret)
{
    *ret = NULL;
    if (!given)
        return 0;
    if (given->cbSize < sizeof(*given))
        return ERR_INVALID_PARAMETER;
    const int r = selection_create(given->ppszObjects, given->ppszGroups, given->ppszTypes, ret);
    if (r == -E2BIG)
        reason_set("a selection has at most 1 MiB, and its patterns 16 KiB");
    if (r == -EINVAL)
        reason_set("a selection has texts of UTF-8, and its objects are TYPE or TYPE/NAME");
    return r == 0 ? 0 : r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
}

#endif
