/* SPDX-License-Identifier: MIT */
/* Ends the test if the linked modules lock a mutex twice, unlock one that the thread does not hold, or keep one until the
 * end. Without this a missing lock would show only in a rare race. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

static thread_local pthread_mutex_t *held[8];
static thread_local size_t held_count;

static void require(int condition, const char *mistake)
{
    if (!condition) {
        fprintf(stderr, "FAIL: %s\n", mistake);
        abort();
    }
}

static size_t index_of(const pthread_mutex_t *mutex)
{
    size_t i = 0;
    while (i < held_count && held[i] != mutex)
        i++;
    return i;
}

typeof(pthread_mutex_lock) __real_pthread_mutex_lock, __wrap_pthread_mutex_lock;
int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex)
{
    require(index_of(mutex) == held_count, "a thread locks a mutex that it holds");
    require(held_count < sizeof(held) / sizeof(*held), "a thread holds too many mutexes");
    held[held_count++] = mutex;
    return __real_pthread_mutex_lock(mutex);
}

typeof(pthread_mutex_unlock) __real_pthread_mutex_unlock, __wrap_pthread_mutex_unlock;
int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    const size_t i = index_of(mutex);
    require(i < held_count, "a thread unlocks a mutex that it does not hold");
    held[i] = held[--held_count];
    return __real_pthread_mutex_unlock(mutex);
}

__attribute__((destructor)) static void check_at_exit(void)
{
    require(held_count == 0, "the main thread ends with a locked mutex");
}
