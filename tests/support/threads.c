/* SPDX-License-Identifier: MIT */
#include "support/threads.h"

#include <dirent.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/times.h>
#include <unistd.h>

#define LONGEST_WAIT_MS 60000

pthread_t start_pthread(void *(*run)(void *), void *argument)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, run, argument) != 0)
        abort();
    return thread;
}

void *join_pthread(pthread_t thread)
{
    void *result = NULL;
    if (pthread_join(thread, &result) != 0)
        abort();
    return result;
}

/* Tests that freeze the time replace clock_gettime(), but not times(). */
int64_t unfrozen_clock_ms(void)
{
    struct tms unused;
    return (int64_t)times(&unused) * 1000 / sysconf(_SC_CLK_TCK);
}

void yield_or_abort(int64_t began_ms, const char *file, int line)
{
    if (unfrozen_clock_ms() - began_ms > LONGEST_WAIT_MS) {
        fprintf(stderr, "%s:%d: the wait does not end\n", file, line);
        abort();
    }
    sched_yield();
}

/* A thread that has ended counts as sleeping. */
static bool sleeps(long thread_id)
{
    char path[64], letter = 'S';
    snprintf(path, sizeof(path), "/proc/self/task/%ld/stat", thread_id);
    FILE *f = fopen(path, "re");
    const bool is_there = f && fscanf(f, "%*s %*s %c", &letter) == 1;
    if (f)
        fclose(f);
    return !is_there || letter == 'S';
}

static bool other_threads_sleep(void)
{
    bool all = true;
    DIR *threads = opendir("/proc/self/task");
    if (!threads)
        abort();
    for (const struct dirent *e; all && (e = readdir(threads));) {
        const long id = atol(e->d_name);
        all = id == 0 || id == syscall(SYS_gettid) || sleeps(id);
    }
    closedir(threads);
    return all;
}

void await_sleep_of_other_threads(void)
{
    /* One look is not enough: a thread may wake one that was looked at before, and go to sleep. */
    int looks = 0;
    REPEAT_WHILE (looks < 2)
        looks = other_threads_sleep() ? looks + 1 : 0;
}
