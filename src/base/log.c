/* SPDX-License-Identifier: MIT */
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/quote.h"

/* ---- writing without waiting ---- */

/* Other processes share the flags of stderr, so it cannot get O_NONBLOCK. A line is written at once
 * where that is possible without waiting, so that a crash does not lose it. A thread writes the
 * others, and exists only while there are any. */

#define QUEUE_SIZE (256 << 10)
#define EXIT_WAIT_MS 1000
#define EXIT_STEP_MS 10

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char text[QUEUE_SIZE];
    size_t size;
    unsigned long long lost; /* lines that came after the text */
    bool has_writer;
} backlog;

/* Returns the number of bytes that need no further attempt. */
static size_t write_log_at_once(const char *line, size_t size)
{
    struct stat st;
    ssize_t n;
    if (fstat(STDERR_FILENO, &st) < 0)
        return size;
    if (S_ISSOCK(st.st_mode)) {
        n = send(STDERR_FILENO, line, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    } else if (S_ISFIFO(st.st_mode) || (S_ISCHR(st.st_mode) && isatty(STDERR_FILENO))) {
        /* This has flags of its own. It fails for a pipe of another user, for example. */
        _cleanup_close_ int fd =
            open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
        if (fd < 0)
            return 0;
        n = write(fd, line, size);
    } else {
        n = write(STDERR_FILENO, line, size);
    }
    return n >= 0 ? (size_t)n : errno == EAGAIN ? 0 : size;
}

static void write_log_patiently(const char *line, size_t size)
{
    for (size_t at = 0; at < size;) {
        const ssize_t n = write(STDERR_FILENO, line + at, size - at);
        if (n > 0)
            at += (size_t)n;
        else if (n < 0 && (errno == EAGAIN || errno == EINTR))
            poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        else
            return;
    }
}

/* Takes as many lines as a pipe keeps apart from those of other processes. Returns their size, or 0
 * if the writer must end. */
static size_t take_log_backlog(char ret[PIPE_BUF])
{
    pthread_mutex_lock(&lock);
    size_t size = MIN(backlog.size, (size_t)PIPE_BUF);
    if (size > 0) {
        const char *last = memrchr(backlog.text, '\n', size);
        size = last ? (size_t)(last + 1 - backlog.text) : size;
        memcpy(ret, backlog.text, size);
        backlog.size -= size;
        memmove(backlog.text, backlog.text + size, backlog.size);
    } else if (backlog.lost > 0) {
        size = (size_t)snprintf(ret, PIPE_BUF, "log_lines_lost count=%llu\n", backlog.lost);
        backlog.lost = 0;
    }
    backlog.has_writer = size > 0;
    pthread_mutex_unlock(&lock);
    return size;
}

static void *run_log_writer(void *)
{
    char lines[PIPE_BUF];
    for (size_t size; (size = take_log_backlog(lines)) > 0;)
        write_log_patiently(lines, size);
    return NULL;
}

/* The thread blocks all signals, because the program may wait for them in its loop. */
static bool start_log_writer(void)
{
    sigset_t all, before;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const bool is_started = pthread_create(&thread, NULL, run_log_writer, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (is_started)
        pthread_detach(thread);
    return is_started;
}

static void await_log_writer(void)
{
    for (int waited_ms = 0; waited_ms < EXIT_WAIT_MS; waited_ms += EXIT_STEP_MS) {
        pthread_mutex_lock(&lock);
        const bool has_writer = backlog.has_writer;
        pthread_mutex_unlock(&lock);
        if (!has_writer)
            return;
        poll(NULL, 0, EXIT_STEP_MS);
    }
}

static void forget_log_backlog_in_child(void)
{
    lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    backlog.size = 0;
    backlog.lost = 0;
    backlog.has_writer = false;
}

static void prepare_log_output(void)
{
    pthread_atfork(NULL, NULL, forget_log_backlog_in_child);
    atexit(await_log_writer);
}

void log_output_write(const char *line, size_t size)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, prepare_log_output);
    pthread_mutex_lock(&lock);
    const bool is_behind = backlog.has_writer || backlog.size > 0 || backlog.lost > 0;
    const size_t done = is_behind ? 0 : write_log_at_once(line, size), rest = size - done;
    if (backlog.lost > 0 || rest > QUEUE_SIZE - backlog.size) {
        backlog.lost++;
    } else {
        memcpy(backlog.text + backlog.size, line + done, rest);
        backlog.size += rest;
    }
    if (rest > 0 && !backlog.has_writer)
        backlog.has_writer = start_log_writer(); /* otherwise the next line tries again */
    pthread_mutex_unlock(&lock);
}

/* ---- messages ---- */

#define LINE_SIZE 4096

static enum log_level max_level = LOG_LEVEL_INFO;
static pthread_once_t journal_once = PTHREAD_ONCE_INIT;
static bool to_journal;

void log_set_level(enum log_level max)
{
    __atomic_store_n(&max_level, max, __ATOMIC_RELAXED);
}

int log_level_from_name(const char *name)
{
    static const struct {
        const char *name;
        enum log_level level;
    } levels[] = {
        {"error", LOG_LEVEL_ERROR},
        {"warning", LOG_LEVEL_WARNING},
        {"info", LOG_LEVEL_INFO},
        {"debug", LOG_LEVEL_DEBUG},
    };

    for (size_t i = 0; i < ARRAY_SIZE(levels); i++) {
        if (strcmp(levels[i].name, name) == 0)
            return (int)levels[i].level;
    }
    return -EINVAL;
}

/* Checks whether stderr still is the stream that systemd opened, which JOURNAL_STREAM names. */
static void find_systemd_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    uintmax_t device, inode;
    struct stat st;

    to_journal = stream && sscanf(stream, "%" SCNuMAX ":%" SCNuMAX, &device, &inode) == 2 &&
                 fstat(STDERR_FILENO, &st) == 0 && (uintmax_t)st.st_dev == device &&
                 (uintmax_t)st.st_ino == inode;
}

bool log_goes_to_journal(void)
{
    pthread_once(&journal_once, find_systemd_journal);
    return to_journal;
}

void log_write(enum log_level level, const char *format, ...)
{
    if (level > __atomic_load_n(&max_level, __ATOMIC_RELAXED))
        return;
    const int saved_errno = errno;

    char raw[LINE_SIZE], line[LINE_SIZE];
    size_t start = 0;
    if (log_goes_to_journal())
        start = (size_t)snprintf(line, sizeof(line), "<%d>", (int)level);

    va_list args;
    va_start(args, format);
    int n = vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    if (n >= 0) {
        for (char *end = raw; (end = strchr(end, '\n'));)
            *end = ' ';
        quote_for_terminal(line + start, sizeof(line) - start, raw, "");
        size_t size = strlen(line);
        line[size++] = '\n';
        log_output_write(line, size);
    }
    errno = saved_errno;
}

const char *log_quote_into(char out[LOG_QUOTE_SIZE], const char *value)
{
    static const char cut[] = "...\"";
    size_t at = 0;

    out[at++] = '"';
    for (const char *p = value ? value : ""; *p; p++) {
        const bool escape = *p == '"' || *p == '\\';
        if (at + escape + 1 + sizeof(cut) > LOG_QUOTE_SIZE) {
            for (; at > 1 && (*p & 0xc0) == 0x80; p--) /* no half character of UTF-8 stays */
                at--;
            memcpy(out + at, cut, sizeof(cut));
            return out;
        }
        if (escape)
            out[at++] = '\\';
        out[at++] = (unsigned char)*p < 0x20 || *p == 0x7F ? ' ' : *p;
    }
    out[at++] = '"';
    out[at] = '\0';
    return out;
}
