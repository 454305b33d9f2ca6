/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "base/last_words.h"
#include "base/macro.h"
#include "base/quote.h"
#include "base/signals.h"
#include "base/words.h"

/* attend PID_FILE END_FILE is the parent of an application that the agent generic-application keeps running. The
 * agent's parameters come in the environment.
 *
 * It adopts the processes that the application leaves behind, also those with sessions of their own, and ends when
 * the last one has ended. Their output goes to the system's log, or to that of clusportd. SIGTERM asks the
 * application to end, and SIGUSR1 kills all processes. PID_FILE has the process id and start time of the application
 * and of its parent. END_FILE says how the application ended.
 *
 * A control group would hold the processes together too. But its place in the tree belongs to systemd or to a
 * container's manager, and the agent has to work without either, and on Pacemaker. */

#define LINE_SIZE 1024
#define READ_SIZE 4096
#define CANNOT_RUN 126
#define PIPE_SIZE 65536

extern char **environ;

static const char *getenv_or(const char *name, const char *otherwise)
{
    const char *value = getenv(name);
    return value && *value ? value : otherwise;
}

/* ---- processes ---- */

struct process {
    pid_t parent;
    unsigned long long started;
};

static bool read_process_stat(pid_t pid, struct process *ret)
{
    char path[32], text[1024];
    snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    FILE *f = fopen(path, "re");
    size_t size = f ? fread(text, 1, sizeof(text) - 1, f) : 0;
    if (f)
        fclose(f);
    text[size] = '\0';
    /* The name in brackets may contain anything. */
    const char *rest = strrchr(text, ')');
    return rest && sscanf(rest,
                          ") %*c %d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d "
                          "%*d %*d %llu",
                          &ret->parent, &ret->started) == 2;
}

static bool is_descendant(pid_t pid)
{
    struct process p = {0};
    while (pid > 1 && read_process_stat(pid, &p) && p.parent != getpid())
        pid = p.parent;
    return pid > 1 && p.parent == getpid();
}

/* Sends the signal to all descendants, except those in process group `told`. */
static void signal_all(int signal, pid_t told)
{
    DIR *all = opendir("/proc");
    const struct dirent *e;
    while (all && (e = readdir(all))) {
        pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
        if (pid > 1 && is_descendant(pid) && (told == 0 || getpgid(pid) != told))
            kill(pid, signal);
    }
    if (all)
        closedir(all);
}

/* ---- their output ---- */

struct output {
    int fd, log;
    char name[201]; /* name of the resource, quoted for a log */
    char line[LINE_SIZE], last[LINE_SIZE];
    size_t size;
    struct last_words words; /* fills `last` */
    const char *folder;      /* scratch folder of the agents */
    bool is_unlogged;        /* lines only go into `last` */
};

/* Opens the standard error of clusportd, which is the log of a container. The service has noted its process id in
 * the agents' folder. It may have ended, and another program may have its id. Returns the descriptor, or -1. */
static int open_service_log(const char *folder)
{
    char path[4096], name[32] = "";
    int pid = 0;
    snprintf(path, sizeof(path), "%s/service", folder);
    FILE *note = fopen(path, "re");
    const bool is_noted = note && fscanf(note, "%d", &pid) == 1;
    if (note)
        fclose(note);
    snprintf(path, sizeof(path), "/proc/%d/comm", pid);
    FILE *comm = is_noted ? fopen(path, "re") : NULL;
    const bool is_service =
        comm && fgets(name, sizeof(name), comm) && strcmp(name, "clusportd\n") == 0;
    if (comm)
        fclose(comm);
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, STDERR_FILENO);
    return is_service ? open(path, O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC) : -1;
}

/* Containers have no log daemon. */
static void send_to_service(const struct output *o)
{
    char line[LINE_SIZE + 300], text[sizeof(line) * sizeof("\\u0000")];
    int log = open_service_log(o->folder);
    snprintf(line, sizeof(line), "%s[%d]: %s\n", o->name, getpid(), o->line);
    const size_t size = quote_for_terminal(text, sizeof(text), line, "\t\n");
    if (log < 0)
        return;
    if (write(log, text, size) < 0)
        errno = 0; /* there is no other place to report this */
    close(log);
}

/* Sends a line to the log without waiting. syslog() would wait for a log daemon that hangs, and block the
 * application. */
static void send_line(struct output *o)
{
    static const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/dev/log"};
    char text[LINE_SIZE + 300], at[32];
    time_t now = time(NULL);
    struct tm t;
    strftime(at, sizeof(at), "%h %e %T", localtime_r(&now, &t));
    int size = snprintf(text, sizeof(text), "<%d>%s %s[%d]: %s", LOG_DAEMON | LOG_INFO, at, o->name,
                        getpid(), o->line);
    if (o->log < 0)
        o->log = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (sendto(o->log, text, (size_t)size, MSG_NOSIGNAL, (const struct sockaddr *)&address,
               sizeof(address)) < 0 &&
        (errno == ENOENT || errno == ECONNREFUSED))
        send_to_service(o);
}

static void end_line(struct output *o)
{
    o->line[o->size] = '\0';
    last_words_add(&o->words, o->line);
    if (o->size > 0 && !o->is_unlogged)
        send_line(o);
    o->size = 0;
}

static void take_output(struct output *o, const char *data, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (data[i] == '\n' || o->size == LINE_SIZE - 1)
            end_line(o);
        if (data[i] != '\n')
            o->line[o->size++] = (unsigned char)data[i] < ' ' ? ' ' : data[i];
    }
}

/* Returns as read(): 0 when all writers have ended. */
static ssize_t read_output(struct output *o)
{
    char data[READ_SIZE];
    ssize_t n = read(o->fd, data, sizeof(data));
    if (n > 0)
        take_output(o, data, (size_t)n);
    return n;
}

/* ---- the application ---- */

_Noreturn static void exit_cannot_run(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    _exit(CANNOT_RUN);
}

/* Stores the process id before the process becomes the application. So no unknown process is left, whenever the
 * agent is killed. An earlier file is overwritten, because a full disk has no block for a new one. */
static void store_pid(const char *path)
{
    struct process own, parent;
    char line[64], new[4096];
    snprintf(new, sizeof(new), "%s.new", path);
    int fd = open(new, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0 || !read_process_stat(getpid(), &own) || !read_process_stat(getppid(), &parent))
        exit_cannot_run("the process id could not be stored: %s", strerror(errno));
    int size = snprintf(line, sizeof(line), "%d %llu %d %llu", getpid(), own.started, getppid(),
                        parent.started);
    memset(line + size, ' ', sizeof(line) - (size_t)size);
    line[sizeof(line) - 1] = '\n';
    if (write(fd, line, sizeof(line)) != sizeof(line) || rename(new, path) < 0)
        exit_cannot_run("the process id could not be stored: %s", strerror(errno));
}

static void become_user(const char *name)
{
    const struct passwd *u = getpwnam(name);
    if (!u)
        exit_cannot_run("there is no user %s", name);
    if (initgroups(u->pw_name, u->pw_gid) < 0 || setgid(u->pw_gid) < 0 || setuid(u->pw_uid) < 0)
        exit_cannot_run("cannot become the user %s: %s", name, strerror(errno));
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
    if (words_split(extra, &words) < 0)
        exit_cannot_run("a quote is open in the environment");
    for (size_t at = 0, size; at < words.size; at += size) {
        char *word = (char *)words.data + at, *equals = strchr(word, '=');
        size = strlen(word) + 1;
        if (!equals || equals == word)
            exit_cannot_run(
                "a word of the environment is not NAME=value; a value with blanks is quoted: "
                "'NAME=two words'");
        *equals = '\0';
        if (setenv(word, equals + 1, 1) < 0)
            exit_cannot_run("environment: %s", strerror(errno));
    }
}

/* Returns the signal that stops the application, or 0 if the parameter names none. */
static int stop_signal(void)
{
    return signal_from_name(getenv_or("OCF_RESKEY_stop_signal", "TERM"));
}

_Noreturn static void exec_application(const char *pid_file)
{
    /* A command of several parts needs the shell until its end. */
    const char *line = getenv_or("OCF_RESKEY_command_line", ""),
               *folder = getenv_or("OCF_RESKEY_directory", "/"),
               *user = getenv_or("OCF_RESKEY_user", NULL);
    char *extra = strdup(getenv_or("OCF_RESKEY_environment", ""));
    char *command = malloc(strlen(line) + 8);
    if (!extra || !command)
        exit_cannot_run("out of memory");
    if (stop_signal() == 0)
        exit_cannot_run("there is no signal %s; 'kill -l' lists them",
                        getenv("OCF_RESKEY_stop_signal"));
    sprintf(command, "%s%s", strpbrk(line, ";&|\n") ? "" : "exec ", line);
    setsid();
    store_pid(pid_file);
    if (user)
        become_user(user);
    if (chdir(folder) < 0)
        exit_cannot_run("cannot enter %s: %s", folder, strerror(errno));
    set_environment(extra);
    execl("/bin/sh", "sh", "-c", command, NULL);
    exit_cannot_run("/bin/sh: %s", strerror(errno));
}

static pid_t fork_application(const char *pid_file, int output)
{
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    /* A shell's background command ignores these two. */
    signal(SIGINT, SIG_DFL);
    signal(SIGQUIT, SIG_DFL);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    exec_application(pid_file);
}

/* Writes how the application ended. A reader finds the whole file or none. */
static void write_end(const char *path, int status, const struct output *o)
{
    char new[4096];
    snprintf(new, sizeof(new), "%s.new", path);
    int fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
                  0600); /* the output may contain secrets */
    FILE *f = fd < 0 ? NULL : fdopen(fd, "w");
    if (!f)
        return;
    if (WIFEXITED(status))
        fprintf(f, "with exit code %d", WEXITSTATUS(status));
    else
        fprintf(f, "by signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
    fprintf(f, "%s%s\n", *o->last ? ": " : "", o->last);
    if (fclose(f) == 0)
        rename(new, path);
}

/* Writes the end file with the application's last words, and only then logs them: a pipe full of short lines takes seconds on a
 * busy machine, and the agent waits for the file. Reads only what fits into the pipe, because other processes may print forever. */
static void report_application_end(const char *end_file, int status, struct output *o)
{
    static char rest[PIPE_SIZE];
    const ssize_t n = read(o->fd, rest, sizeof(rest));
    const size_t size = n > 0 ? (size_t)n : 0;
    struct output unlogged = *o;

    unlogged.words.line = unlogged.last;
    unlogged.is_unlogged = true;
    take_output(&unlogged, rest, size);
    end_line(&unlogged);
    write_end(end_file, status, &unlogged);
    take_output(o, rest, size);
    end_line(o);
}

/* Runs until no descendant is left. Returns the application's exit status, as waitpid() gives it. */
static int attend_application(pid_t application, const char *end_file, int signals,
                              struct output *o)
{
    struct pollfd fds[] = {{.fd = o->fd, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    struct signalfd_siginfo info;
    int result = -1, status;
    bool was_asked = false, must_kill = false;
    for (;;) {
        if (poll(fds, 2, -1) < 0)
            continue;
        if (fds[0].revents && read_output(o) == 0)
            fds[0].fd = -1;
        if (!fds[1].revents || read(signals, &info, sizeof(info)) != sizeof(info))
            continue;
        must_kill |= info.ssi_signo == SIGUSR1;
        if (info.ssi_signo == SIGTERM && result < 0) {
            was_asked = true;
            kill(-application, stop_signal());
        }
        pid_t ended;
        while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
            if (ended != application)
                continue;
            result = status;
            report_application_end(end_file, status, o);
            signal_all(SIGTERM, was_asked ? application : 0);
        }
        if (ended < 0)
            return result;
        /* The kill is repeated after each end. A process that signal_all() had not reached yet may have started
         * another, with an id that signal_all() had already passed. */
        if (must_kill)
            signal_all(SIGKILL, 0);
    }
}

int main(int argc, char *argv[])
{
    static const int handled[] = {SIGCHLD, SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM, SIGUSR1};
    struct output o = {.log = -1};
    int pipes[2];
    sigset_t set;
    if (argc != 3) {
        fprintf(stderr, "attend PID_FILE END_FILE: for the agent generic-application\n");
        return EXIT_FAILURE;
    }
    quote_for_terminal(
        o.name, sizeof(o.name),
        getenv_or("CLUSPORT_RESOURCE_NAME", getenv_or("OCF_RESOURCE_INSTANCE", "application")), "");
    o.words = (struct last_words){.line = o.last, .size = sizeof(o.last)};
    o.folder = dirname(strdup(argv[1]));
    sigemptyset(&set);
    for (size_t i = 0; i < ARRAY_SIZE(handled); i++)
        sigaddset(&set, handled[i]);
    sigprocmask(SIG_BLOCK, &set, NULL);
    int signals = signalfd(-1, &set, SFD_CLOEXEC);
    if (signals < 0 || pipe2(pipes, O_CLOEXEC) < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0)
        return EXIT_FAILURE;
    setsid();
    pid_t application = fork_application(argv[1], pipes[1]);
    if (application < 0)
        return EXIT_FAILURE;
    close(pipes[1]);
    o.fd = pipes[0];
    fcntl(o.fd, F_SETFL, O_NONBLOCK);
    int status = attend_application(application, argv[2], signals, &o);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
