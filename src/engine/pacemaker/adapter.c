/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/adapter.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/socket.h>

#include "base/child.h"
#include "base/fd_limit.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/log.h"
#include "base/silence.h"

/* An adapter that is too old for this protocol refuses the option, so its reports are never
 * misread. */
#define PROTOCOL_OPTION "--protocol=2"
#define RETRY_FIRST_USEC 100000u
#define RETRY_LONGEST_USEC 10000000u
#define RETRY_ACCURACY_USEC 10000u
#define END_WAIT_MS 2000
#define OVERDUE_TICKS 2 /* one tick may pass between two heartbeats */
/* A report of the largest cluster that the model can hold has a few MiB. */
#define MAX_LINE (64u << 20)
#define READ_SIZE (64u << 10)

struct adapter_process {
    sd_event *loop;
    char *program;
    struct adapter_events events;
    pid_t pid; /* 0 while the adapter does not run */
    int pidfd, fd;
    sd_event_source *readable, *exited, *retry, *tick;
    uint64_t retry_usec;
    struct buffer in, out;
    struct silence silence; /* of the running process */
    unsigned unheard_ticks; /* since the last heartbeat of any process */
    bool lags;
};

static void forget_adapter_process(struct adapter_process *a)
{
    a->readable = sd_event_source_disable_unref(a->readable);
    a->exited = sd_event_source_disable_unref(a->exited);
    if (a->fd >= 0)
        close(a->fd);
    if (a->pidfd >= 0)
        close(a->pidfd);
    a->fd = a->pidfd = -1;
    a->pid = 0;
    a->silence = (struct silence){0};
    buffer_clear(&a->in);
    buffer_clear(&a->out);
}

static void restart_adapter_later(struct adapter_process *a)
{
    a->retry_usec = MIN(MAX(a->retry_usec * 2, RETRY_FIRST_USEC), RETRY_LONGEST_USEC);
    sd_event_source_set_time_relative(a->retry, a->retry_usec);
    sd_event_source_set_enabled(a->retry, SD_EVENT_ONESHOT);
}

/* ---- heartbeats ---- */

static void start_adapter_tick(struct adapter_process *a)
{
    sd_event_source_set_time_relative(a->tick, SILENCE_TICK_MS * UINT64_C(1000));
    sd_event_source_set_enabled(a->tick, SD_EVENT_ONESHOT);
}

static void set_adapter_lag(struct adapter_process *a, bool lags)
{
    if (a->lags != lags && a->events.lags)
        a->events.lags(a->events.context, lags);
    a->lags = lags;
}

/* Returns whether the line was a heartbeat. The adapter begins with one. */
static bool take_adapter_heartbeat(struct adapter_process *a, const json_t *line)
{
    static uint8_t answer[] = "{\"command\":\"heartbeat\"}\n";
    if (strcmp(json_text_field(line, "report"), "heartbeat") != 0)
        return false;
    a->unheard_ticks = 0;
    start_adapter_tick(a);
    set_adapter_lag(a, json_is_true(json_object_get(line, "lags")));
    adapter_send(a, &(struct buffer){.data = answer, .size = sizeof(answer) - 1});
    return true;
}

static void kill_hung_adapter(struct adapter_process *a)
{
    kill(a->pid, SIGKILL);
    log_error("adapter_hangs consequence=%s", log_quote("the service kills it"));
    a->silence = (struct silence){0};
}

static int on_adapter_tick(sd_event_source *, uint64_t, void *context)
{
    struct adapter_process *a = context;
    start_adapter_tick(a);
    if (++a->unheard_ticks >= OVERDUE_TICKS)
        set_adapter_lag(a, true);
    if (a->pid && silence_tick(&a->silence, a->pid))
        kill_hung_adapter(a);
    return 0;
}

/* ---- lines ---- */

/* Kills the adapter after a line that cannot be read: the model would lack its content. The next
 * adapter begins with a whole report. */
static void kill_adapter(struct adapter_process *a, const char *why)
{
    log_error("adapter_not_understood reason=%s", log_quote(why));
    sd_event_source_set_enabled(a->readable, SD_EVENT_OFF);
    kill(a->pid, SIGKILL);
}

static void handle_adapter_lines(struct adapter_process *a)
{
    size_t done = 0;
    const uint8_t *end;
    while ((end = memchr(a->in.data + done, '\n', a->in.size - done))) {
        struct json_text_error error = {0};
        json_auto_t *json = NULL;
        size_t size = (size_t)(end - a->in.data) - done;
        int r = json_text_parse((const char *)a->in.data + done, size, &error, &json);
        if (r < 0) {
            kill_adapter(a, r == -EBADMSG ? error.reason : strerror(-r));
            return;
        }
        if (!take_adapter_heartbeat(a, json)) {
            a->retry_usec = 0;
            a->events.line(a->events.context, json);
        }
        done += size + 1;
    }
    buffer_drop(&a->in, done);
}

static int flush_to_adapter(struct adapter_process *a)
{
    while (a->out.size > 0) {
        ssize_t n = send(a->fd, a->out.data, a->out.size, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (n < 0 && errno == EAGAIN)
            break;
        if (n < 0)
            return -errno; /* on_exit_of_adapter() reports the adapter's end */
        buffer_drop(&a->out, (size_t)n);
    }
    return sd_event_source_set_io_events(a->readable, a->out.size ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

static int on_adapter_readable(sd_event_source *source, int fd, uint32_t events, void *context)
{
    struct adapter_process *a = context;
    if (events & EPOLLOUT)
        flush_to_adapter(a);
    if (!(events & (EPOLLIN | EPOLLHUP)))
        return 0;
    if (buffer_reserve(&a->in, READ_SIZE) < 0 || a->in.size > MAX_LINE) {
        kill_adapter(a, "the line is too long");
        return 0;
    }
    ssize_t n = recv(fd, a->in.data + a->in.size, READ_SIZE, MSG_DONTWAIT);
    if (n > 0) {
        const bool ends_line = memchr(a->in.data + a->in.size, '\n', (size_t)n);
        a->in.size += (size_t)n;
        a->silence = (struct silence){0};
        if (ends_line) /* otherwise each part of a long line would search all parts before it */
            handle_adapter_lines(a);
    } else if (n == 0 || errno != EAGAIN) {
        sd_event_source_set_enabled(source, SD_EVENT_OFF);
        kill(a->pid, SIGTERM); /* an adapter that has closed its output is unusable */
    }
    return 0;
}

int adapter_send(struct adapter_process *a, const struct buffer *line)
{
    if (!a->pid)
        return -ENOTCONN;
    if (buffer_append(&a->out, line->data, line->size) < 0) {
        a->out.failed = false; /* the waiting lines are intact, and later ones may fit */
        return -ENOMEM;
    }
    flush_to_adapter(a);
    return 0;
}

/* ---- the process ---- */

static int on_exit_of_adapter(sd_event_source *, int, uint32_t, void *context)
{
    struct adapter_process *a = context;
    siginfo_t info = {0};
    child_reap(a->pid, &info);
    log_warning("adapter_ended %s=%d consequence=%s",
                info.si_code == CLD_EXITED ? "exit_code" : "signal", info.si_status,
                log_quote("the service restarts it"));
    forget_adapter_process(a);
    restart_adapter_later(a);
    a->events.ended(a->events.context);
    return 0;
}

/* Returns the service's environment after one more variable, or NULL. Only the array is to be
 * freed. */
static char **extend_environment(char *variable)
{
    size_t count = 0;
    while (environ[count])
        count++;
    char **all = calloc(count + 2, sizeof(*all));
    if (!all)
        return NULL;
    all[0] = variable;
    memcpy(all + 1, environ, count * sizeof(*all));
    return all;
}

static int spawn_adapter(struct adapter_process *a)
{
    int ends[2];
    char variable[48]; /* asks for heartbeats */
    snprintf(variable, sizeof(variable), "CLUSPORT_SERVICE_PID=%d", (int)getpid());
    _cleanup_free_ char **environment = extend_environment(variable);
    if (!environment)
        return -ENOMEM;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return -errno;
    /* The adapter shares the service's standard error. */
    int r =
        child_spawn(&(struct child_program){.path = a->program,
                                            .argv = (char *[]){a->program, PROTOCOL_OPTION, NULL},
                                            .envp = environment,
                                            .standard = {ends[1], ends[1], STDERR_FILENO}},
                    &a->pid);
    close(ends[1]);
    a->fd = ends[0];
    if (r == 0) {
        fd_limit_restore(a->pid);
        a->pidfd = pidfd_open(a->pid, 0);
        r = a->pidfd < 0 ? -errno : 0;
    }
    if (r == 0)
        r = sd_event_add_io(a->loop, &a->exited, a->pidfd, EPOLLIN, on_exit_of_adapter, a);
    if (r >= 0)
        r = sd_event_add_io(a->loop, &a->readable, a->fd, EPOLLIN, on_adapter_readable, a);
    if (r >= 0)
        return 0;
    if (a->pid) {
        kill(a->pid, SIGKILL);
        child_reap(a->pid, NULL);
    }
    forget_adapter_process(a);
    return r;
}

static int on_adapter_retry(sd_event_source *, uint64_t, void *context)
{
    struct adapter_process *a = context;
    int r = spawn_adapter(a);
    if (r < 0) {
        log_error("adapter_not_started program=%s error=%s", log_quote(a->program),
                  log_quote(strerror(-r)));
        restart_adapter_later(a);
    }
    return 0;
}

int adapter_create(sd_event *loop, const char *program, const struct adapter_events *events,
                   struct adapter_process **ret)
{
    struct adapter_process *a = calloc(1, sizeof(*a));
    if (!a)
        return -ENOMEM;
    *a = (struct adapter_process){.loop = loop, .events = *events, .pidfd = -1, .fd = -1};
    a->program = strdup(program);
    int r = a->program ? sd_event_add_time_relative(loop, &a->retry, CLOCK_MONOTONIC, 0,
                                                    RETRY_ACCURACY_USEC, on_adapter_retry, a)
                       : -ENOMEM;
    if (r >= 0)
        r = sd_event_source_set_enabled(a->retry, SD_EVENT_OFF);
    if (r >= 0)
        r = sd_event_add_time_relative(loop, &a->tick, CLOCK_MONOTONIC, 0, RETRY_ACCURACY_USEC,
                                       on_adapter_tick, a);
    if (r >= 0)
        r = sd_event_source_set_enabled(a->tick, SD_EVENT_OFF);
    if (r >= 0)
        r = spawn_adapter(a);
    if (r < 0) {
        adapter_destroy(a);
        return r;
    }
    *ret = a;
    return 0;
}

/* The adapter exits when its input ends. */
void adapter_destroy(struct adapter_process *a)
{
    if (!a)
        return;
    if (a->pid) {
        shutdown(a->fd, SHUT_RDWR);
        if (poll(&(struct pollfd){.fd = a->pidfd, .events = POLLIN}, 1, END_WAIT_MS) <= 0)
            kill(a->pid, SIGKILL);
        child_reap(a->pid, NULL);
    }
    forget_adapter_process(a);
    sd_event_source_disable_unref(a->retry);
    sd_event_source_disable_unref(a->tick);
    buffer_fini(&a->in);
    buffer_fini(&a->out);
    free(a->program);
    free(a);
}
