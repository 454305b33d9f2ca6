/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/risk_worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib-unix.h>

#include "base/log.h"
#include "pacemaker-adapter/io/corosync_votes.h"
#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/assess.h"
#include "pacemaker-adapter/risk/forecast_report.h"

#define WORKER_NICE 5    /* it is added; with more, a busy machine would give no answer */
#define STEP_SECONDS 120 /* a process that makes no progress for this long is ended */
#define REST_FACTOR 11 /* in a large cluster it rests this many times as long as it has computed */

struct risk_worker {
    risk_worker_done *done;
    risk_worker_progress *progress;
    void *context;
    pid_t pid; /* also the id of its process group */
    int fd;
    guint source;
    GString *received;
};

/* ---- in the forked process ---- */

/* The process writes a line "DONE TOTAL" for each step, and then its result without a newline. The
 * end of its input means "hurry". */
static int adapter_fd = -1;

static int64_t read_cpu_us(int who)
{
    struct rusage used = {0};
    getrusage(who, &used);
    return (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * G_USEC_PER_SEC + used.ru_utime.tv_usec +
           used.ru_stime.tv_usec;
}

static void rest_after_work(void)
{
    static int64_t paid_us;
    const int64_t used_us = read_cpu_us(RUSAGE_SELF) + read_cpu_us(RUSAGE_CHILDREN);
    alarm(0);
    (void)poll(&(struct pollfd){.fd = adapter_fd, .events = POLLIN}, 1,
               (int)((used_us - paid_us) / 1000 * REST_FACTOR));
    paid_us = used_us;
    alarm(STEP_SECONDS);
}

static struct transition *schedule_at_once(const xmlDoc *cib)
{
    alarm(STEP_SECONDS);
    return scheduler_run_blocking(cib);
}

static struct transition *schedule_and_rest(const xmlDoc *cib)
{
    struct transition *t = scheduler_run_blocking(cib);
    rest_after_work();
    return t;
}

static void write_worker_progress(unsigned done, unsigned total)
{
    dprintf(adapter_fd, "%u %u\n", done, total);
}

struct forecast_task {
    enum risk_task kind;
    const struct cluster_snapshot *snapshot;
    const json_t *memory, *fencer_answers;
};

static json_t *compute_forecast_task(const void *forecast_task)
{
    const struct forecast_task *task = forecast_task;
    const struct cluster_snapshot *snapshot = task->snapshot;
    struct votes votes;
    const bool has_votes = corosync_read_votes(&snapshot->external, &votes);
    g_autofree char *fingerprint = has_votes ? votes_fingerprint(&votes) : NULL;
    const bool must_poll = has_votes && (votes.has_device || votes.is_last_man_standing);
    const bool is_costly = risk_is_costly(snapshot->state);
    const struct risk_question q = {.snapshot = snapshot,
                                    .votes = has_votes ? &votes : NULL,
                                    .memory = task->memory,
                                    .fencer_answers = task->fencer_answers,
                                    .editor = forecast_find_editor(),
                                    .progress = is_costly ? write_worker_progress : NULL,
                                    .schedule = is_costly ? schedule_and_rest : schedule_at_once};
    return json_must(json_pack("{s:s*, s:b, s:o*}", "votes", fingerprint, "must_poll", must_poll,
                               "forecast", task->kind == RISK_ASSESS ? risk_assess(&q) : NULL));
}

/* Pacemaker and the service must see the end of the adapter's connections, so this process holds
 * none of them. */
static void keep_only_descriptor(int kept)
{
    const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    dup2(nothing, STDIN_FILENO);
    dup2(nothing, STDOUT_FILENO);
    g_autoptr(GDir) all = g_dir_open("/proc/self/fd", 0, NULL);
    for (const char *name; all && (name = g_dir_read_name(all));) {
        const int fd = (int)g_ascii_strtoll(name, NULL, 10);
        if (fd > STDERR_FILENO && fd != kept && !(fcntl(fd, F_GETFL) & O_DIRECTORY))
            close(fd);
    }
}

static void on_worker_alarm(int)
{
    kill(0, SIGKILL);
}

static _Noreturn void run_forked_task(risk_worker_work *work, const void *task, int fd)
{
    if (setpgid(0, 0) < 0)
        _exit(1);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_NAME, "clusport-check");
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + WORKER_NICE);
    signal(SIGCHLD, SIG_DFL);
    signal(SIGALRM, on_worker_alarm);
    alarm(STEP_SECONDS);
    keep_only_descriptor(fd);
    adapter_fd = fd;
    FILE *out = fdopen(fd, "w");
    const json_t *result = work(task);
    _exit(!out || json_dumpf(result, out, JSON_COMPACT) < 0 || fflush(out) != 0);
}

/* ---- in the adapter ---- */

static void on_worker_reaped(GPid pid, gint, gpointer)
{
    g_spawn_close_pid(pid);
}

/* The process is reaped only from here on, so its number is still its own. */
void risk_worker_cancel(struct risk_worker *w)
{
    if (!w)
        return;
    kill(-w->pid, SIGKILL);
    g_child_watch_add(w->pid, on_worker_reaped, NULL);
    g_source_remove(w->source);
    close(w->fd);
    g_string_free(w->received, TRUE);
    g_free(w);
}

void risk_worker_hurry(struct risk_worker *w)
{
    shutdown(w->fd, SHUT_WR);
}

static void read_worker_progress(struct risk_worker *w)
{
    for (char *end, *rest; (end = strchr(w->received->str, '\n'));) {
        const int done = (int)strtol(w->received->str, &rest, 10);
        w->progress(done, (int)strtol(rest, NULL, 10), w->context);
        g_string_erase(w->received, 0, end + 1 - w->received->str);
    }
}

static gboolean on_worker_output(int fd, GIOCondition, void *worker)
{
    struct risk_worker *w = worker;
    char buffer[65536];
    const ssize_t n = read(fd, buffer, sizeof(buffer));
    if (n > 0)
        g_string_append_len(w->received, buffer, n);
    if (w->progress)
        read_worker_progress(w);
    if (n > 0 || (n < 0 && errno == EINTR))
        return G_SOURCE_CONTINUE;
    json_auto_t *result = json_loadb(w->received->str, w->received->len, 0, NULL);
    const struct risk_worker ended = *w;
    risk_worker_cancel(w);
    ended.done(result, ended.context);
    return G_SOURCE_CONTINUE; /* risk_worker_cancel() has removed this source */
}

static struct risk_worker *fork_risk_worker(risk_worker_work *work, const void *task,
                                            risk_worker_done *done, risk_worker_progress *progress,
                                            void *context)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return NULL;
    const pid_t pid = fork();
    if (pid == 0)
        run_forked_task(work, task, ends[1]);
    if (pid < 0)
        log_warning("no_forecast reason=%s", log_quote(strerror(errno)));
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return NULL;
    }
    setpgid(pid, pid); /* the process may be cancelled before it has done this itself */
    struct risk_worker *w = g_new(struct risk_worker, 1);
    *w = (struct risk_worker){
        .done = done, .progress = progress, .context = context, .pid = pid, .fd = ends[0]};
    w->received = g_string_new(NULL);
    w->source =
        g_unix_fd_add_full(G_PRIORITY_LOW, w->fd, G_IO_IN | G_IO_HUP, on_worker_output, w, NULL);
    return w;
}

struct risk_worker *risk_worker_start(enum risk_task task, const struct cluster_snapshot *snapshot,
                                      const json_t *memory, const json_t *fencer_answers,
                                      risk_worker_done *done, risk_worker_progress *progress,
                                      void *context)
{
    const struct forecast_task whole = {task, snapshot, memory, fencer_answers};
    return fork_risk_worker(compute_forecast_task, &whole, done, progress, context);
}

struct risk_worker *risk_worker_compute(risk_worker_work *work, risk_worker_done *done,
                                        void *context)
{
    return fork_risk_worker(work, context, done, NULL, context);
}
