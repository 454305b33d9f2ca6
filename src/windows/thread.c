/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>

#include "windows.h"
#include "windows/handles.h"
#include "windows/last_error.h"

#define WINDOWS_DEFAULT_STACK ((size_t)1 << 20) /* musl's default is much smaller */
#define STACK_GRANULARITY ((size_t)64 << 10)

struct thread {
    struct lib_event ended; /* the handle has a reference, and the running thread has another */
    int fd;
    LPTHREAD_START_ROUTINE start;
    LPVOID parameter;
    DWORD exit_code; /* valid once `ended` is signalled */
};

static int thread_fd(struct lib_event *e)
{
    return container_of(e, struct thread, ended)->fd;
}

static void thread_free(struct thread *t)
{
    close(t->fd);
    free(t);
}

static void thread_release(struct handle_object *o)
{
    thread_free(container_of(o, struct thread, ended.o));
}

static void *thread_run(void *argument)
{
    struct thread *t = argument;

    t->exit_code = t->start(t->parameter);
    atomic_fetch_add(&t->ended.signals, 1);
    eventfd_write(t->fd, 1);
    handle_unref(&t->ended.o);
    return NULL;
}

static struct thread *thread_create(LPTHREAD_START_ROUTINE start, LPVOID parameter)
{
    struct thread *t = calloc(1, sizeof *t);

    if (!t)
        return NULL;
    t->ended.fd = thread_fd;
    t->start = start;
    t->parameter = parameter;
    t->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (t->fd >= 0)
        return t;
    free(t);
    return NULL;
}

/* On Windows a size says how much of the stack is committed at first, so programs pass small ones
 * and still use the whole default. Only a reservation limits the stack. */
static int set_thread_stack(pthread_attr_t *attributes, size_t size, bool is_reservation)
{
    size_t least = (size_t)PTHREAD_STACK_MIN;

    if (!is_reservation || size == 0) {
        pthread_attr_getstacksize(attributes, &least);
        least = MAX(least, WINDOWS_DEFAULT_STACK);
    }
    size = MAX(size, least);
    if (size > SIZE_MAX - STACK_GRANULARITY)
        return ENOMEM;
    return pthread_attr_setstacksize(attributes, ALIGN_UP(size, STACK_GRANULARITY));
}

static int thread_start(struct thread *t, size_t stack_size, bool is_reservation)
{
    pthread_attr_t attributes;
    pthread_t id;
    int r;

    r = pthread_attr_init(&attributes);
    if (r != 0)
        return r;
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    r = set_thread_stack(&attributes, stack_size, is_reservation);
    handle_ref(&t->ended.o);
    if (r == 0)
        r = pthread_create(&id, &attributes, thread_run, t);
    if (r != 0)
        handle_unref(&t->ended.o);
    pthread_attr_destroy(&attributes);
    return r;
}

HANDLE WINAPI CreateThread(LPSECURITY_ATTRIBUTES, SIZE_T dwStackSize,
                           LPTHREAD_START_ROUTINE lpStartAddress, LPVOID lpParameter,
                           DWORD dwCreationFlags, LPDWORD lpThreadId)
{
    API_CALL;
    static _Atomic DWORD last_id;
    struct thread *t;
    DWORD id;
    void *handle;

    if (!lpStartAddress || (dwCreationFlags & ~(DWORD)STACK_SIZE_PARAM_IS_A_RESERVATION)) {
        SetLastError(lpStartAddress ? ERROR_NOT_SUPPORTED : ERROR_INVALID_PARAMETER);
        return NULL;
    }
    t = thread_create(lpStartAddress, lpParameter);
    if (!t || lib_handle_insert(&t->ended.o, LIB_HANDLE_THREAD, thread_release, &handle) < 0) {
        if (t)
            thread_free(t);
        SetLastError(ERROR_NOT_ENOUGH_MEMORY);
        return NULL;
    }
    id = atomic_fetch_add(&last_id, 1) + 1;
    if (lpThreadId)
        *lpThreadId = id; /* set before the thread runs, because it may read the variable */
    if (thread_start(t, dwStackSize, dwCreationFlags & STACK_SIZE_PARAM_IS_A_RESERVATION) != 0) {
        handle_unref(lib_handle_remove(handle, LIB_HANDLE_THREAD));
        SetLastError(ERROR_NOT_ENOUGH_MEMORY);
        return NULL;
    }
    return handle;
}

BOOL WINAPI GetExitCodeThread(HANDLE hThread, LPDWORD lpExitCode)
{
    API_CALL;
    struct handle_object *o;
    struct thread *t;

    if (!lpExitCode) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    o = lib_handle_acquire(hThread, LIB_HANDLE_THREAD);
    if (!o) {
        SetLastError(ERROR_INVALID_HANDLE);
        return FALSE;
    }
    t = container_of(o, struct thread, ended.o);
    *lpExitCode = atomic_load(&t->ended.signals) ? t->exit_code : STILL_ACTIVE;
    handle_unref(o);
    return TRUE;
}

void WINAPI Sleep(DWORD dwMilliseconds)
{
    API_CALL;
    struct timespec left = {dwMilliseconds / 1000, (long)(dwMilliseconds % 1000) * 1000000};

    /* Cancelling is safe here, because Sleep() holds no lock. */
    pthread_setcancelstate(api_call_.cancel_state_before, NULL);
    if (dwMilliseconds == INFINITE)
        for (;;)
            pause();
    while (clock_nanosleep(CLOCK_MONOTONIC, 0, &left, &left) == EINTR)
        ;
}

/* ---- critical sections ---- */

static_assert(sizeof(pthread_mutex_t) <= sizeof(CRITICAL_SECTION),
              "CRITICAL_SECTION must have room for a mutex");

static pthread_mutex_t *section_mutex(LPCRITICAL_SECTION section)
{
    return (pthread_mutex_t *)(void *)section;
}

void WINAPI InitializeCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutexattr_t attributes;

    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutex_init(section_mutex(lpCriticalSection), &attributes);
    pthread_mutexattr_destroy(&attributes);
}

void WINAPI EnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_lock(section_mutex(lpCriticalSection));
}

BOOL WINAPI TryEnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    return pthread_mutex_trylock(section_mutex(lpCriticalSection)) == 0;
}

void WINAPI LeaveCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_unlock(section_mutex(lpCriticalSection));
}

void WINAPI DeleteCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_destroy(section_mutex(lpCriticalSection));
}
