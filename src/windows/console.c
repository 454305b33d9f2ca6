/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/signals.h"
#include "windows.h"
#include "windows/handles.h"
#include "windows/last_error.h"

/* Control handlers may call any function, so they cannot run in a signal handler. A thread runs
 * them, and gets the signals through a pipe. */

static const struct {
    int signal;
    DWORD event;
} signals[] = {
    {SIGINT, CTRL_C_EVENT},
    {SIGQUIT, CTRL_BREAK_EVENT},
    {SIGHUP, CTRL_CLOSE_EVENT},
    {SIGTERM, CTRL_SHUTDOWN_EVENT},
};

static struct {
    pthread_mutex_t lock;
    PHANDLER_ROUTINE *handlers; /* in the order in which they were added */
    size_t count;
    int pipe[2];           /* 0: the library does not handle the signals yet */
    pid_t pid;             /* the process that has the thread */
    sigset_t program_mask; /* signal mask of the first caller */
    bool without_ctrl_c;
} console = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void on_console_signal(int signal)
{
    int before = errno;
    char i = 0;

    if (getpid() != console.pid) { /* a new child has not run forget_console() yet */
        signal_end_process(signal);
        return;
    }
    while (signals[(int)i].signal != signal)
        i++;
    if (write(console.pipe[1], &i, 1) < 0) {
        /* The pipe is full, so 65,536 signals already wait. */
    }
    errno = before;
}

static bool call_console_handlers(DWORD event)
{
    PHANDLER_ROUTINE *handlers;
    size_t count;
    BOOL handled = FALSE;

    pthread_mutex_lock(&console.lock);
    count = console.count;
    handlers = calloc(count + 1, sizeof(*handlers)); /* a handler may change the list */
    for (size_t i = 0; handlers && i < count; i++)
        handlers[i] = console.handlers[i];
    pthread_mutex_unlock(&console.lock);
    while (handlers && count > 0 && !handled)
        handled = handlers[--count](event);
    free(handlers);
    return handled;
}

/* Sets the thread's mask, but leaves the console's signals open: all other threads may block
 * them. */
static void set_console_mask(sigset_t mask)
{
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigdelset(&mask, signals[i].signal);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

static void *run_console_events(void *unused)
{
    sigset_t all;
    char i;

    /* A signal may be pending already, and must wait until the first call has added its handler. */
    pthread_mutex_lock(&console.lock);
    pthread_mutex_unlock(&console.lock);
    sigfillset(&all);
    for (;;) {
        set_console_mask(all); /* the program's own threads handle its other signals */
        const ssize_t n = read(console.pipe[0], &i, 1);
        if (n < 0 && errno == EINTR)
            continue;
        if (n != 1)
            return unused;
        const DWORD event = signals[(int)i].event;
        if (event == CTRL_C_EVENT && __atomic_load_n(&console.without_ctrl_c, __ATOMIC_SEQ_CST))
            continue;
        set_console_mask(console.program_mask); /* a program that a handler starts inherits it */
        if (!call_console_handlers(event) || event >= CTRL_CLOSE_EVENT)
            signal_end_process(signals[(int)i].signal);
    }
}

static bool is_console_signal_ignored(int signal)
{
    struct sigaction now;

    return sigaction(signal, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

static void take_console_signal(int signal)
{
    sigaction(signal, &(struct sigaction){.sa_handler = on_console_signal, .sa_flags = SA_RESTART},
              NULL);
}

static DWORD install_console_signals(void)
{
    pthread_t thread;
    sigset_t all;
    int r;

    if (console.pipe[1] > 0)
        return ERROR_SUCCESS;
    if (pipe2(console.pipe, O_CLOEXEC) < 0)
        return ERROR_NOT_ENOUGH_MEMORY;
    console.pid = getpid();
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &console.program_mask);
    r = pthread_create(&thread, NULL, run_console_events, NULL);
    pthread_sigmask(SIG_SETMASK, &console.program_mask, NULL);
    if (r != 0) {
        close(console.pipe[0]);
        close(console.pipe[1]);
        console.pipe[1] = 0;
        return ERROR_NOT_ENOUGH_MEMORY;
    }
    pthread_detach(thread);
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        if (!is_console_signal_ignored(signals[i].signal)) /* nohup sets SIG_IGN */
            take_console_signal(signals[i].signal);
    return ERROR_SUCCESS;
}

/* Resets the signals in a child of fork(). It does not have the thread, and its signals must not
 * reach the parent's thread. */
static void forget_console(void)
{
    pthread_mutex_init(&console.lock, NULL);
    if (console.pipe[1] == 0)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
        struct sigaction now;

        if (sigaction(signals[i].signal, NULL, &now) == 0 && now.sa_handler == on_console_signal)
            sigaction(signals[i].signal, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    }
    close(console.pipe[0]);
    close(console.pipe[1]);
    console.pipe[1] = 0;
    console.count = 0;
}
FORGET_AFTER_FORK(forget_console)

static DWORD console_add_handler(PHANDLER_ROUTINE handler)
{
    PHANDLER_ROUTINE *more = realloc(console.handlers, (console.count + 1) * sizeof(*more));

    if (!more)
        return ERROR_NOT_ENOUGH_MEMORY;
    console.handlers = more;
    more[console.count++] = handler;
    return ERROR_SUCCESS;
}

static DWORD console_remove_handler(PHANDLER_ROUTINE handler)
{
    size_t i = console.count;

    while (i > 0 && console.handlers[i - 1] != handler)
        i--;
    if (i == 0)
        return ERROR_INVALID_PARAMETER;
    for (; i < console.count; i++)
        console.handlers[i - 1] = console.handlers[i];
    console.count--;
    return ERROR_SUCCESS;
}

static void console_ignore_ctrl_c(bool ignore)
{
    __atomic_store_n(&console.without_ctrl_c, ignore, __ATOMIC_SEQ_CST);
    if (!ignore && is_console_signal_ignored(SIGINT)) /* a script starts its background jobs so */
        take_console_signal(SIGINT);
}

BOOL WINAPI SetConsoleCtrlHandler(PHANDLER_ROUTINE HandlerRoutine, BOOL Add)
{
    API_CALL;
    DWORD error;

    pthread_mutex_lock(&console.lock);
    error = install_console_signals();
    if (error == ERROR_SUCCESS && !HandlerRoutine)
        console_ignore_ctrl_c(Add != 0);
    else if (error == ERROR_SUCCESS)
        error = Add ? console_add_handler(HandlerRoutine) : console_remove_handler(HandlerRoutine);
    pthread_mutex_unlock(&console.lock);
    if (error != ERROR_SUCCESS)
        SetLastError(error);
    return error == ERROR_SUCCESS;
}
