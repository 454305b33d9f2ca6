/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "windows.h"
#include "windows/handles.h"
#include "windows/last_error.h"

/* ---- events ---- */

struct sync {
    struct lib_event e;
    int fd; /* an eventfd, readable while the event is signalled */
};

static int sync_fd(struct lib_event *e)
{
    return container_of(e, struct sync, e)->fd;
}

static void sync_release(struct handle_object *o)
{
    struct sync *s = container_of(o, struct sync, e.o);

    close(s->fd);
    free(s);
}

HANDLE WINAPI CreateEventW(LPSECURITY_ATTRIBUTES, BOOL bManualReset, BOOL bInitialState,
                           LPCWSTR lpName)
{
    API_CALL;
    struct sync *s;
    void *handle;

    if (lpName) {
        SetLastError(ERROR_NOT_SUPPORTED);
        return NULL;
    }
    s = calloc(1, sizeof *s);
    if (s) {
        s->e.fd = sync_fd;
        s->e.resets = !bManualReset;
        s->fd = eventfd(bInitialState != 0, EFD_CLOEXEC | EFD_NONBLOCK);
        if (s->fd >= 0 && lib_handle_insert(&s->e.o, LIB_HANDLE_SYNC, sync_release, &handle) == 0)
            return handle;
        if (s->fd >= 0)
            close(s->fd);
        free(s);
    }
    SetLastError(ERROR_NOT_ENOUGH_MEMORY);
    return NULL;
}

static BOOL set_signalled(HANDLE event, bool signalled)
{
    struct handle_object *o = lib_handle_acquire(event, LIB_HANDLE_SYNC);
    struct sync *s = o ? container_of(o, struct sync, e.o) : NULL;
    eventfd_t value;

    if (!s) {
        SetLastError(ERROR_INVALID_HANDLE);
        return FALSE;
    }
    if (signalled) {
        atomic_fetch_add(&s->e.signals, 1);
        eventfd_write(s->fd, 1);
    } else {
        eventfd_read(s->fd, &value);
    }
    handle_unref(o);
    return TRUE;
}

BOOL WINAPI SetEvent(HANDLE hEvent)
{
    API_CALL;
    return set_signalled(hEvent, true);
}

BOOL WINAPI ResetEvent(HANDLE hEvent)
{
    API_CALL;
    return set_signalled(hEvent, false);
}

/* ---- waiting ---- */

struct wait {
    struct lib_event *events[MAXIMUM_WAIT_OBJECTS];
    struct pollfd fds[MAXIMUM_WAIT_OBJECTS];
    DWORD count;
};

/* Resets an event if a wait resets it. Returns false if another thread's wait has already consumed
 * the signal. */
static bool consume_signal(const struct wait *w, DWORD i)
{
    eventfd_t value;
    bool taken = !w->events[i]->resets || eventfd_read(w->fds[i].fd, &value) == 0;

    atomic_load(&w->events[i]->signals);
    return taken;
}

static bool consume_all_signals(const struct wait *w)
{
    DWORD taken = 0;

    while (taken < w->count && consume_signal(w, taken))
        taken++;
    if (taken == w->count)
        return true;
    while (taken-- > 0)
        if (w->events[taken]->resets)
            eventfd_write(w->fds[taken].fd, 1);
    return false;
}

static struct timespec time_left(const struct timespec *deadline)
{
    const int64_t left_ns = timespec_to_ns(deadline) - clock_now_ns(CLOCK_MONOTONIC);
    return timespec_from_ns(left_ns > 0 ? left_ns : 0);
}

static DWORD wait_for_one(struct wait *w, const struct timespec *deadline)
{
    for (;;) {
        struct timespec left = deadline ? time_left(deadline) : (struct timespec){0};
        int r = ppoll(w->fds, w->count, deadline ? &left : NULL, NULL);

        if (r == 0)
            return WAIT_TIMEOUT;
        for (DWORD i = 0; r > 0 && i < w->count; i++)
            if (w->fds[i].revents != 0 && consume_signal(w, i))
                return WAIT_OBJECT_0 + i;
    }
}

static DWORD wait_for_all(struct wait *w, const struct timespec *deadline)
{
    for (;;) {
        struct pollfd missing[MAXIMUM_WAIT_OBJECTS];
        struct timespec left = deadline ? time_left(deadline) : (struct timespec){0};
        DWORD n = 0;

        poll(w->fds, w->count, 0);
        for (DWORD i = 0; i < w->count; i++)
            if (w->fds[i].revents == 0)
                missing[n++] = (struct pollfd){.fd = w->fds[i].fd, .events = POLLIN};
        if (n == 0 && consume_all_signals(w))
            return WAIT_OBJECT_0;
        if (n > 0 && ppoll(missing, n, deadline ? &left : NULL, NULL) == 0)
            return WAIT_TIMEOUT;
    }
}

static DWORD wait_add(struct wait *w, HANDLE handle)
{
    struct handle_object *o = lib_handle_acquire(handle, LIB_HANDLE_ANY);
    struct lib_event *e = o ? container_of(o, struct lib_event, o) : NULL;
    int fd;

    if (!o || (o->kind != LIB_HANDLE_THREAD && o->kind != LIB_HANDLE_EVENT &&
               o->kind != LIB_HANDLE_SYNC)) {
        handle_unref(o);
        return ERROR_INVALID_HANDLE;
    }
    fd = e->fd(e);
    w->events[w->count] = e;
    w->fds[w->count++] = (struct pollfd){.fd = fd, .events = POLLIN};
    return fd >= 0         ? ERROR_SUCCESS
           : fd == -EMFILE ? ERROR_TOO_MANY_OPEN_FILES
                           : ERROR_INVALID_HANDLE;
}

static bool has_duplicate(const HANDLE *handles, DWORD count)
{
    for (DWORD i = 0; i < count; i++)
        for (DWORD j = 0; j < i; j++)
            if (handles[i] == handles[j])
                return true;
    return false;
}

DWORD WINAPI WaitForMultipleObjects(DWORD nCount, const HANDLE *lpHandles, BOOL bWaitAll,
                                    DWORD dwMilliseconds)
{
    API_CALL;
    struct wait w = {.count = 0};
    DWORD result = WAIT_FAILED, error = ERROR_SUCCESS;

    if (nCount == 0 || nCount > MAXIMUM_WAIT_OBJECTS || !lpHandles ||
        (bWaitAll && has_duplicate(lpHandles, nCount)))
        error = ERROR_INVALID_PARAMETER;
    for (DWORD i = 0; i < nCount && error == ERROR_SUCCESS; i++)
        error = wait_add(&w, lpHandles[i]);
    const struct timespec deadline = clock_deadline(dwMilliseconds * NS_PER_MS);
    if (error == ERROR_SUCCESS)
        result = (bWaitAll ? wait_for_all
                           : wait_for_one)(&w, dwMilliseconds == INFINITE ? NULL : &deadline);
    else
        SetLastError(error);
    while (w.count > 0)
        handle_unref(&w.events[--w.count]->o);
    return result;
}

DWORD WINAPI WaitForSingleObject(HANDLE hHandle, DWORD dwMilliseconds)
{
    return WaitForMultipleObjects(1, &hHandle, FALSE, dwMilliseconds);
}
