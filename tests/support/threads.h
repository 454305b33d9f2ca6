/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_THREADS_H
#define TESTS_SUPPORT_THREADS_H

#include <pthread.h>

#include "base/clock.h"

/* These abort the program if they fail, because any thread may use them. */

pthread_t start_pthread(void *(*run)(void *), void *argument);
void *join_pthread(pthread_t thread); /* returns the thread's result */

/* Waits for another thread or process that announces nothing. Only a failure waits for the whole minute. */
#define WAIT_WHILE(condition)                                                                      \
    do {                                                                                           \
        REPEAT_WHILE (condition) {                                                                 \
        }                                                                                          \
    } while (0)
/* The same for a wait that has a body. */
#define REPEAT_WHILE(condition)                                                                    \
    for (const int64_t began_ms_ = unfrozen_clock_ms(); (condition);                               \
         yield_or_abort(began_ms_, __FILE__, __LINE__))
int64_t unfrozen_clock_ms(void);
void yield_or_abort(int64_t began_ms, const char *file, int line);

/* Returns when all other threads of the process sleep. It is not enough that one does: it might be waiting for a lock. */
void await_sleep_of_other_threads(void);

#endif
