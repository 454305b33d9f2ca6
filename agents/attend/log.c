/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <syslog.h>
#include <unistd.h>

#include "attend.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/quote.h"

/* Lines go to /dev/log, or without a log daemon to the log of clusportd or Pacemaker. They wait in
 * a queue while the log is slow or restarts. If the queue is full, the application waits, as it
 * would for any reader of a pipe. If the log has also accepted nothing for HUNG_MS, further lines
 * are dropped, and a line in their place counts them. */

#define MAX_QUEUED_BYTES ((size_t)1 << 20)
#define MAX_QUEUED_LINES 10000
#define LINES_AT_ONCE 512 /* signals are handled in between */
#define HUNG_MS 5000
#define RETRY_MS 200
#define HUNG_RETRY_MS 1000
#define LINGER_MS 60000 /* time for which the last lines wait for a log that hangs or is missing */

enum log_target {
    TARGET_NONE,
    TARGET_DATAGRAMS, /* /dev/log */
    TARGET_STREAM,    /* /dev/log, of some log daemons */
    TARGET_SERVICE_FILE,
    TARGET_SERVICE_SOCKET,
    TARGET_PACEMAKER_FILE,
};

static struct {
    char name[201]; /* name of the resource, quoted for a log */
    pid_t pid;
    const char *scratch;
    struct buffer lines; /* each line ends with a NUL */
    size_t first, count; /* offset of the next line, and number of lines from there on */
    unsigned long long lost;
    int64_t progress_ms; /* time since which the next line waits */
    enum log_target target;
    int fd;
    size_t sent; /* bytes of the next line's message that a stream has accepted */
} queue = {.fd = -1};

void log_queue_init(const char *scratch)
{
    quote_for_terminal(
        queue.name, sizeof(queue.name),
        getenv_or("CLUSPORT_RESOURCE_NAME", getenv_or("OCF_RESOURCE_INSTANCE", "application")), "");
    queue.pid = getpid();
    queue.scratch = scratch;
}

/* ---- the targets ---- */

static bool connect_log_daemon(int type)
{
    static const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/dev/log"};
    _cleanup_close_ int fd = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
        return false;
    queue.fd = TAKE_FD(fd);
    queue.target = type == SOCK_DGRAM ? TARGET_DATAGRAMS : TARGET_STREAM;
    queue.sent = 0;
    return true;
}

/* Returns the process id that clusportd has noted, or 0. It may have exited, and another program
 * may have its id. */
static pid_t find_service_process(void)
{
    char path[4096], name[PROC_NAME_SIZE] = "";
    int pid = 0;
    snprintf(path, sizeof(path), "%s/service", queue.scratch);
    FILE *note = fopen(path, "re");
    const bool is_noted = note && fscanf(note, "%d", &pid) == 1;
    if (note)
        fclose(note);
    if (is_noted)
        proc_read_name(pid, name);
    return strcmp(name, "clusportd") == 0 ? pid : 0;
}

/* Opens the log of the program that runs the agent: the standard error of clusportd, or Pacemaker's
 * file. */
static void open_service_log(void)
{
    const pid_t pid = find_service_process();
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, STDERR_FILENO);
    queue.fd = open(pid ? path : getenv_or("PCMK_logfile", ""),
                    O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (queue.fd >= 0)
        queue.target = pid ? TARGET_SERVICE_FILE : TARGET_PACEMAKER_FILE;
    if (queue.fd >= 0 || pid == 0)
        return;
    /* A socket cannot be opened by a path. */
    _cleanup_close_ int process = pidfd_open(pid, 0);
    queue.fd = pidfd_getfd(process, STDERR_FILENO, 0);
    if (queue.fd >= 0)
        queue.target = TARGET_SERVICE_SOCKET;
}

static void close_log_target(void)
{
    if (queue.fd >= 0)
        close(TAKE_FD(queue.fd));
    queue.target = TARGET_NONE;
}

static bool is_target_a_daemon(void)
{
    return queue.target == TARGET_DATAGRAMS || queue.target == TARGET_STREAM;
}

/* The log of clusportd is opened for each batch: a restarted service has another, and the reader of
 * its pipe waits until all writers have closed it. */
static void open_log_target(void)
{
    if (is_target_a_daemon())
        return;
    close_log_target();
    if (!connect_log_daemon(SOCK_DGRAM) &&
        !(errno == EPROTOTYPE && connect_log_daemon(SOCK_STREAM)))
        open_service_log();
}

/* Returns 0 when the whole line is sent, -EAGAIN, or another -errno. */
static int send_log_line(const char *line)
{
    char plain[LINE_SIZE + 300], text[sizeof(plain) * sizeof("\\u0000")], at[32];
    const time_t now = time(NULL);
    struct tm t;
    size_t size = 0;

    strftime(at, sizeof(at), "%h %e %T", localtime_r(&now, &t));
    snprintf(plain, sizeof(plain), "%s[%d]: %s%s", queue.name, queue.pid, line,
             is_target_a_daemon() ? "" : "\n");
    if (is_target_a_daemon()) {
        size = (size_t)snprintf(text, sizeof(text), "<%d>%s %s", LOG_DAEMON | LOG_INFO, at, plain);
        size += queue.target == TARGET_STREAM; /* the NUL ends a message, as with syslog() */
    } else {
        /* `clusport why --logs` finds a line by its time and host. */
        struct utsname host;
        if (queue.target == TARGET_PACEMAKER_FILE && uname(&host) == 0)
            size = (size_t)snprintf(text, sizeof(text), "%s %s ", at, host.nodename);
        size += quote_for_terminal(text + size, sizeof(text) - size, plain, "\t\n");
    }
    while (queue.sent < size) {
        const char *rest = text + queue.sent;
        const ssize_t n =
            queue.target == TARGET_SERVICE_FILE || queue.target == TARGET_PACEMAKER_FILE
                ? write(queue.fd, rest, size - queue.sent)
                : send(queue.fd, rest, size - queue.sent, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n <= 0)
            return n < 0 ? -errno : -EIO;
        queue.sent += (size_t)n;
    }
    queue.sent = 0;
    return 0;
}

/* ---- the queue ---- */

static bool log_queue_is_full(void)
{
    return queue.count >= MAX_QUEUED_LINES || queue.lines.size - queue.first >= MAX_QUEUED_BYTES;
}

static bool log_queue_is_hung(void)
{
    return queue.count > 0 && clock_now_ms(CLOCK_MONOTONIC) - queue.progress_ms >= HUNG_MS;
}

bool log_queue_is_busy(void)
{
    return log_queue_is_full() && !log_queue_is_hung();
}

static bool log_queue_append(const char *line)
{
    queue.lines.failed = false; /* memory may be available again */
    if (buffer_append(&queue.lines, line, strlen(line) + 1) < 0)
        return false;
    if (queue.count++ == 0)
        queue.progress_ms = clock_now_ms(CLOCK_MONOTONIC);
    return true;
}

static void log_queue_report_loss(void)
{
    char line[100];

    if (queue.lost == 0)
        return;
    snprintf(line, sizeof(line), "%llu line%s of output lost: the log did not accept them in time",
             queue.lost, queue.lost == 1 ? "" : "s");
    if (log_queue_append(line))
        queue.lost = 0;
}

void log_queue_add(const char *line)
{
    if (log_queue_is_full() && log_queue_is_hung()) {
        queue.lost++;
        return;
    }
    log_queue_report_loss();
    queue.lost += !log_queue_append(line);
}

int log_queue_send(struct pollfd *ret)
{
    int r = 0;

    if (queue.count > 0)
        open_log_target();
    for (int i = 0; i < LINES_AT_ONCE && queue.count > 0 && queue.fd >= 0; i++) {
        const char *line = (const char *)queue.lines.data + queue.first;
        r = send_log_line(line);
        if (r < 0)
            break;
        queue.first += strlen(line) + 1;
        queue.count--;
        queue.progress_ms = clock_now_ms(CLOCK_MONOTONIC);
        log_queue_report_loss();
    }
    if (queue.first > 0 && queue.first >= queue.lines.size / 2) {
        buffer_drop(&queue.lines, queue.first);
        queue.first = 0;
    }
    if ((r < 0 && r != -EAGAIN) || (queue.count == 0 && !is_target_a_daemon()))
        close_log_target();
    *ret = (struct pollfd){.fd = queue.count > 0 ? queue.fd : -1, .events = POLLOUT};
    return queue.count == 0 ? -1 : log_queue_is_hung() ? HUNG_RETRY_MS : RETRY_MS;
}

/* Reports to the service's log how many lines a log daemon has not accepted. */
static void log_queue_give_up(void)
{
    queue.lost += queue.count;
    queue.count = queue.first = queue.sent = 0;
    buffer_clear(&queue.lines);
    log_queue_report_loss();
    close_log_target();
    open_service_log();
    if (queue.count > 0 && queue.fd >= 0)
        send_log_line((const char *)queue.lines.data);
}

void log_queue_finish(const struct command *c)
{
    struct pollfd fds[] = {{.fd = -1}, {.fd = c->signals, .events = POLLIN}};

    while (log_queue_send(&fds[0]) >= 0 && fds[0].fd >= 0 && !log_queue_is_hung()) {
        poll(fds, 2, RETRY_MS);
        if (command_read_signal(c) == SIGUSR1)
            break;
    }
    /* A stop waits for this process, so another one waits for the log. */
    if (queue.count == 0 || fork() != 0)
        return;
    queue.progress_ms = clock_now_ms(CLOCK_MONOTONIC);
    while (log_queue_send(&fds[0]) >= 0 &&
           clock_now_ms(CLOCK_MONOTONIC) - queue.progress_ms < LINGER_MS &&
           access(queue.scratch, F_OK) == 0) {
        poll(fds, 2, RETRY_MS);
        if (command_read_signal(c) != 0)
            break;
    }
    log_queue_give_up();
    _exit(EXIT_SUCCESS);
}
