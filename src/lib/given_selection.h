/* SPDX-License-Identifier: MIT */
#ifndef LIB_GIVEN_SELECTION_H
#define LIB_GIVEN_SELECTION_H

#include <errno.h>

#include "base/error.h"
#include "change/selection.h"
#include "clusport.h"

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
    return r == 0 ? 0 : r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
}

#endif
