/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "attend.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/shell_words.h"
#include "base/signals.h"

#define CANNOT_RUN 126

extern char **environ;

/* ---- descendants ---- */

static bool is_descendant(pid_t pid)
{
    struct proc_stat p = {0};
    while (pid > 1 && proc_read_stat(pid, &p) && p.parent != getpid())
        pid = p.parent;
    return pid > 1 && p.parent == getpid();
}

void descendants_signal(int signal, pid_t skipped)
{
    _cleanup_(proc_list_close) struct proc_list all = {0};
    proc_list_open(&all);
    for (pid_t pid; (pid = proc_list_next(&all));) {
        /* The descriptor comes before the check, so the signal cannot reach a later process with
         * this id. */
        _cleanup_close_ int process = pid > 1 ? pidfd_open(pid, 0) : -1;
        if (!is_descendant(pid) || (skipped != 0 && getpgid(pid) == skipped))
            continue;
        if (process >= 0)
            pidfd_send_signal(process, signal, NULL, 0);
        else
            kill(pid, signal); /* some sandboxes refuse pidfd_open() */
    }
}

/* ---- starting a command ---- */

_Noreturn static void exit_cannot_run(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    _exit(CANNOT_RUN);
}

/* Stores the process id before the process becomes the application. So no unknown process is left,
 * whenever the agent is killed. An earlier file is overwritten, because a full disk has no block
 * for a new one. */
static void store_pid(const char *path)
{
    struct proc_stat own, parent;
    char line[64], new[4096];
    snprintf(new, sizeof(new), "%s.new", path);
    int fd = open(new, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0 || !proc_read_stat(getpid(), &own) || !proc_read_stat(getppid(), &parent))
        exit_cannot_run("the process ID could not be stored: %s", strerror(errno));
    int size = snprintf(line, sizeof(line), "%d %" PRIu64 " %d %" PRIu64, getpid(), own.start_ticks,
                        getppid(), parent.start_ticks);
    memset(line + size, ' ', sizeof(line) - (size_t)size);
    line[sizeof(line) - 1] = '\n';
    if (write(fd, line, sizeof(line)) != sizeof(line) || rename(new, path) < 0)
        exit_cannot_run("the process ID could not be stored: %s", strerror(errno));
}

static void become_user(const char *name)
{
    const struct passwd *u = getpwnam(name);
    if (!u)
        exit_cannot_run("there is no user %s", name);
    /* The user of a private cluster needs no switch, and may not set any groups. */
    if ((geteuid() == 0 || geteuid() != u->pw_uid) &&
        (initgroups(u->pw_name, u->pw_gid) < 0 || setgid(u->pw_gid) < 0 || setuid(u->pw_uid) < 0))
        exit_cannot_run("cannot switch to user %s: %s", name, strerror(errno));
    setenv("HOME", u->pw_dir, 1);
    setenv("USER", u->pw_name, 1);
    setenv("LOGNAME", u->pw_name, 1);
}

/* Removes the agent's variables from the environment, and adds `extra`. */
static void set_environment(const char *extra)
{
    struct buffer words = {0};
    char **kept = environ;
    for (char **e = environ; *e; e++) {
        if (strncmp(*e, "OCF_", 4) != 0 && strncmp(*e, "HA_", 3) != 0)
            *kept++ = *e;
    }
    *kept = NULL;
    unsetenv("LC_ALL"); /* it would override LANG */
    if (shell_words_split(extra, &words) < 0)
        exit_cannot_run("the environment has an unterminated quote");
    for (size_t at = 0, size; at < words.size; at += size) {
        char *word = (char *)words.data + at, *equals = strchr(word, '=');
        size = strlen(word) + 1;
        if (!equals || equals == word)
            exit_cannot_run("an entry of the environment is not NAME=value; quote a value that "
                            "contains spaces: "
                            "'NAME=two words'");
        *equals = '\0';
        if (setenv(word, equals + 1, 1) < 0)
            exit_cannot_run("environment: %s", strerror(errno));
    }
}

int command_stop_signal(void)
{
    return signal_from_name(getenv_or("OCF_RESKEY_stop_signal", "TERM"));
}

_Noreturn static void exec_shell_line(const char *line, const char *pid_file)
{
    const char *folder = getenv_or("OCF_RESKEY_directory", "/"),
               *user = getenv_or("OCF_RESKEY_user", NULL);
    char *extra = strdup(getenv_or("OCF_RESKEY_environment", ""));
    char *command = shell_line_with_exec(line);
    if (!extra || !command)
        exit_cannot_run("out of memory");
    if (command_stop_signal() == 0)
        exit_cannot_run("there is no signal %s; 'kill -l' lists them",
                        getenv("OCF_RESKEY_stop_signal"));
    setsid();
    if (pid_file)
        store_pid(pid_file);
    if (user)
        become_user(user);
    if (chdir(folder) < 0)
        exit_cannot_run("cannot enter %s: %s", folder, strerror(errno));
    set_environment(extra);
    execl("/bin/sh", "sh", "-c", command, NULL);
    exit_cannot_run("/bin/sh: %s", strerror(errno));
}

int command_launch(const char *line, const char *pid_file, struct command *ret)
{
    static const int handled[] = {SIGCHLD, SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM, SIGUSR1};
    int pipes[2];
    sigset_t set;

    sigemptyset(&set);
    for (size_t i = 0; i < ARRAY_SIZE(handled); i++)
        sigaddset(&set, handled[i]);
    sigprocmask(SIG_BLOCK, &set, NULL);
    sigdelset(&set, SIGPIPE); /* a log without a reader is no request */
    const int signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (signals < 0 || pipe2(pipes, O_CLOEXEC) < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0)
        return -errno;
    setsid();
    const pid_t pid = fork();
    if (pid < 0)
        return -errno;
    if (pid == 0) {
        sigemptyset(&set);
        sigprocmask(SIG_SETMASK, &set, NULL);
        /* A shell's background command ignores these two. */
        signal(SIGINT, SIG_DFL);
        signal(SIGQUIT, SIG_DFL);
        dup2(pipes[1], STDOUT_FILENO);
        dup2(pipes[1], STDERR_FILENO);
        exec_shell_line(line, pid_file);
    }
    close(pipes[1]);
    fcntl(pipes[0], F_SETFL, O_NONBLOCK);
    *ret = (struct command){.pid = pid, .output = pipes[0], .signals = signals};
    return 0;
}

int command_read_signal(const struct command *c)
{
    struct signalfd_siginfo info;
    return read(c->signals, &info, sizeof(info)) == sizeof(info) ? (int)info.ssi_signo : 0;
}
