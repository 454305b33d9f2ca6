/* SPDX-License-Identifier: MIT */
#include "base/signals.h"

#include <strings.h>
#include <unistd.h>

#include "base/macro.h"

/* musl and glibc before 2.32 have no sigabbrev_np(). */
static const char *const signal_names[] = {
#define SIGNAL(name) [SIG##name] = #name
    SIGNAL(HUP),    SIGNAL(INT),  SIGNAL(QUIT),  SIGNAL(ILL),  SIGNAL(TRAP), SIGNAL(ABRT),
    SIGNAL(BUS),    SIGNAL(FPE),  SIGNAL(KILL),  SIGNAL(USR1), SIGNAL(SEGV), SIGNAL(USR2),
    SIGNAL(PIPE),   SIGNAL(ALRM), SIGNAL(TERM),  SIGNAL(CHLD), SIGNAL(CONT), SIGNAL(STOP),
    SIGNAL(TSTP),   SIGNAL(TTIN), SIGNAL(TTOU),  SIGNAL(URG),  SIGNAL(XCPU), SIGNAL(XFSZ),
    SIGNAL(VTALRM), SIGNAL(PROF), SIGNAL(WINCH), SIGNAL(POLL), SIGNAL(PWR),  SIGNAL(SYS),
#ifdef SIGSTKFLT
    SIGNAL(STKFLT),
#endif
#undef SIGNAL
};

int signal_from_name(const char *name)
{
    name += strncasecmp(name, "SIG", 3) == 0 ? 3 : 0;
    for (size_t i = 1; i < ARRAY_SIZE(signal_names); i++)
        if (signal_names[i] && strcasecmp(signal_names[i], name) == 0)
            return (int)i;
    return 0;
}

const char *signal_to_name(int number)
{
    return number > 0 && (size_t)number < ARRAY_SIZE(signal_names) ? signal_names[number] : NULL;
}

static bool may_stay_ignored(int number)
{
    return number == SIGHUP || number == SIGINT || number == SIGQUIT || number == SIGTSTP ||
           number == SIGTTIN || number == SIGTTOU || number == SIGPIPE ||
           number == SIGXFSZ; /* the write then fails, and the program reports it */
}

void signals_reset_inherited(const sigset_t *blocked)
{
    for (int number = 1; number <= SIGRTMAX; number++) {
        struct sigaction now;
        /* A handler is not inherited: a library or a sanitizer has set it. */
        if (!may_stay_ignored(number) && sigaction(number, NULL, &now) == 0 &&
            now.sa_handler == SIG_IGN)
            signal(number, SIG_DFL);
    }
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, blocked ? blocked : &none, NULL);
}

void signal_end_process(int number)
{
    if (getpid() == 1)
        _exit(128 + number);
    sigaction(number, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    raise(number);
}

void signals_let_end_process_1(void)
{
    static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGPIPE, SIGTERM};
    if (getpid() != 1)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(ending); i++) {
        struct sigaction now;
        if (sigaction(ending[i], NULL, &now) == 0 && now.sa_handler == SIG_DFL)
            sigaction(ending[i], &(struct sigaction){.sa_handler = signal_end_process}, NULL);
    }
}
