/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_STRESS_OBJECTS_H
#define TESTS_SYSTEM_STRESS_OBJECTS_H

#include <clusapi.h>

#include "support/rounds.h"

/* The handle of an object that a reader may register, with the flags of its type except HANDLE_CLOSE. */
struct handle {
    HANDLE object;
    DWORD v1_flags;
    NOTIFY_FILTER_AND_TYPE v2;
};

/* Opens a random one of the changer's objects. The handle is NULL if the object does not exist now. */
struct handle open_any(HCLUSTER cluster, struct test_random *random);
void close_object(const struct handle *h);
/* Returns a random part of the flags that is not empty. */
LONGLONG some_of(struct test_random *r, LONGLONG flags);

#endif
