/* SPDX-License-Identifier: MIT */
#include "cli/watch/hook.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/requests/deadline.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/watch/process.h"
#include "cli/watch/program.h"
#include "cli/watch/stop.h"

#define STOP_POLL_MS 200u
#define TRIES 3 /* attempts per event with --pipe */
/* Linux starts no program with a longer variable. Its name counts too. */
#define MAX_VARIABLE_SIZE (128u << 10)
/* Some shells stay between the watch and a script. SIGTERM would end them first, and so hide that
 * the script asks for a retry. A trap runs only after the current command. */
#define PASS_ON_RETRY "trap '[ $? = 75 ] && exit 75; trap - TERM; kill $$' TERM; "

/* ---- the environment of a hook ---- */

static void setenv_json(const char *name, const json_t *value)
{
    char *text = json_is_string(value) ? or_exit(strdup(json_string_value(value)))
                 : value && !json_is_null(value)
                     ? or_exit(json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY))
                     : NULL;
    const bool is_too_long = text && strlen(name) + sizeof("=") + strlen(text) > MAX_VARIABLE_SIZE;
    if (is_too_long)
        cli_note(NULL, "%s is too long for a variable; the command's input has it", name);
    if (text && !is_too_long)
        setenv(name, text, 1);
    else
        unsetenv(name);
    free(text);
}

/* Sets a variable such as CLUSPORT_INCIDENT_CAUSE for each fact in a field of these events, and
 * unsets those of others. */
static void set_fact_variables(const json_t *event)
{
    static const struct {
        const char *kinds, *field, *prefix, *keys[16];
    } all[] = {
        {"incident.",
         "new",
         "CLUSPORT_INCIDENT_",
         {"id", "cause", "cause_id", "planned", "summary", "began", "ended", "outcome", "from",
          "to", "by", "reason", "count", "downtime_ms", "max_downtime_ms", "supersedes"}},
        {"group.at-risk", "new", "CLUSPORT_", {"at_risk", "would_run_on"}},
        {"node.fenc",
         "new",
         "CLUSPORT_FENCING_",
         {"action", "reason", "executor", "origin", "client", "error"}},
        {"resource.",
         "failure",
         "CLUSPORT_FAILURE_",
         {"operation", "outcome", "node", "result", "exit_code", "signal"}},
    };
    const char *kind = json_text_field(event, "kind");
    for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
        const bool is_own = strncmp(kind, all[i].kinds, strlen(all[i].kinds)) == 0;
        const json_t *facts = is_own ? json_object_get(event, all[i].field) : NULL;
        for (size_t k = 0; k < ARRAY_SIZE(all[i].keys) && all[i].keys[k]; k++) {
            char *name = join_two(all[i].prefix, "", all[i].keys[k]);
            for (char *c = name; *c; c++)
                *c = (char)toupper((unsigned char)*c);
            setenv_json(name, json_object_get(facts, all[i].keys[k]));
            free(name);
        }
    }
}

static void set_hook_environment(const struct hook *h, const json_t *event)
{
    static const struct {
        const char *variable, *key;
    } all[] = {
        {"CLUSPORT_KIND", "kind"},
        {"CLUSPORT_NAME", "name"},
        {"CLUSPORT_ID", "id"},
        {"CLUSPORT_TYPE", "type"},
        {"CLUSPORT_GROUP", "group"},
        {"CLUSPORT_OWNER", "owner"},
        {"CLUSPORT_OLD", "old"},
        {"CLUSPORT_NEW", "new"},
        {"CLUSPORT_DETAIL", "detail"},
        {"CLUSPORT_SELECTION", "selection"},
        {"CLUSPORT_TIME", "time"},
        {"CLUSPORT_REVISION", "revision"},
        {"CLUSPORT_CLUSTER_NAME", "cluster"},
    };
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        setenv_json(all[i].variable, json_object_get(event, all[i].key));
    setenv_json("CLUSPORT_REASON", json_object_get(json_object_get(event, "actor"), "reason"));
    setenv_json("CLUSPORT_USER", json_object_get(json_object_get(event, "actor"), "user"));
    json_auto_t *turn = h->turn ? or_exit(json_integer((json_int_t)h->turn)) : NULL;
    setenv_json("CLUSPORT_TURN", turn);
    set_fact_variables(event);
    if (event)
        alert_set_variables(&h->alert, event);
}

/* The child sets the variables, because the environment must not change under other threads. */
static pid_t hook_spawn(const struct hook *h, int input, int output, const json_t *event)
{
    const pid_t pid = process_fork(input, output);
    if (pid != 0)
        return pid;
    if (!h->is_pipe)
        set_hook_environment(h, event);
    process_exec_shell(join_two(h->is_pipe ? "" : PASS_ON_RETRY, "", h->command));
}

/* ---- the events of one run ---- */

/* An alert is about one event. The others of a batch are not parsed, which would take most of the
 * time, so the alert forgets what they may have changed. */
static void show_event_to_alert(struct alert *a, json_t *last, const char *lines)
{
    if (strchr(lines, '\n'))
        alert_fini(a);
    if (last)
        alert_read_event(a, last);
}

/* ---- a process for each event or batch ---- */

/* Returns whether the hook ends within its limit. If its last attempt has hung, a stop of the watch
 * does not wait for this one. */
static bool await_hook_end(const struct hook *h, pid_t pid, bool has_hung, int *ret_status)
{
    const struct deadline limit = deadline_after(h->limit_ms);
    if (!has_hung)
        return process_await_end(pid, (int)h->limit_ms, ret_status);
    while (deadline_left(&limit) > 0 && !stop_is_pending())
        if (process_await_end(pid, (int)MIN(deadline_left(&limit), STOP_POLL_MS), ret_status))
            return true;
    return false;
}

static int hook_run_exec(struct cli *cli, struct hook *h, const struct hook_batch *b,
                         struct hook_attempts *attempts)
{
    const char *lines = hook_batch_lines(b);
    const int input = process_input_file(lines, strlen(lines));
    struct hook_ending ending = {};
    json_auto_t *event = hook_batch_last_event(b);
    if (attempts->count == 0 || attempts->revision == 0)
        show_event_to_alert(&h->alert, event, lines);
    retry_count_attempt(&h->retry, b, attempts);
    pid_t pid = hook_spawn(h, input, -1, event);
    close(input);
    if (pid < 0)
        return cli_fail(cli, 0, "cannot start '%s': %s", h->command, strerror(errno));
    ending.is_late = !await_hook_end(h, pid, attempts->was_late, &ending.status);
    if (ending.is_late && !(attempts->was_late && stop_is_pending())) {
        char *limit = duration_text(h->limit_ms);
        cli_fail(cli, 0, "'%s' takes longer than %s", h->command, limit);
        free(limit);
    }
    if (ending.is_late)
        process_terminate(pid, &ending.status);
    const int code = WIFEXITED(ending.status) ? WEXITSTATUS(ending.status) : -1;
    if ((code == 126 || code == 127) && command_lacks_program(h->command))
        return process_report_unusable(cli, h->command);
    h->has_asked_for_retry = code == EX_TEMPFAIL;
    retry_judge_attempt(cli, &h->retry, h->command, b, ending, attempts);
    return EXIT_DONE;
}

/* ---- one process for all events ---- */

void hook_end(struct hook *h)
{
    int status;
    alert_fini(&h->alert);
    if (h->pid <= 0)
        return;
    close(h->input); /* the hook reads end of file */
    if (!process_await_end(h->pid, PROCESS_GRACE_MS, &status))
        process_terminate(h->pid, &status);
    close(h->output);
    h->pid = 0;
}

static bool hook_open_pipe(struct hook *h)
{
    int to[2], from[2];
    if (pipe2(to, O_CLOEXEC) < 0)
        return false;
    if (pipe2(from, O_CLOEXEC) < 0) {
        close(to[0]);
        close(to[1]);
        return false;
    }
    h->pid = hook_spawn(h, to[0], from[1], NULL);
    close(to[0]);
    close(from[1]);
    h->input = to[1];
    h->output = from[0];
    h->answers = 0;
    fcntl(h->input, F_SETFL, O_NONBLOCK);
    if (h->pid > 0)
        return true;
    close(h->input);
    close(h->output);
    return false;
}

/* Counts the lines that the process has printed. Returns false if it has closed its output. */
static bool read_hook_answers(struct hook *h)
{
    char text[4096];
    const ssize_t size = read(h->output, text, sizeof(text));
    if (size <= 0)
        return size < 0 && errno == EINTR;
    for (const char *at = text; (at = memchr(at, '\n', (size_t)(text + size - at))); at++)
        h->answers++;
    return true;
}

/* Writes the line, and takes one as its answer. It reads meanwhile, because a process that repeats
 * a long line would otherwise block. Returns false if the process has ended or the time limit has
 * expired. */
static bool exchange_lines(struct hook *h, const char *line)
{
    const struct deadline deadline = deadline_after(h->limit_ms);
    for (size_t left = strlen(line);;) {
        const ssize_t written = left ? write(h->input, line, left) : 0;
        if (written < 0 && errno != EAGAIN && errno != EINTR)
            return false;
        line += MAX(written, 0);
        left -= (size_t)MAX(written, 0);
        if (left == 0 && h->answers > 0) {
            h->answers--;
            return true;
        }
        struct pollfd fds[] = {{.fd = h->output, .events = POLLIN},
                               {.fd = h->input, .events = POLLOUT}};
        const DWORD left_ms = deadline_left(&deadline);
        if (left_ms == 0 || poll(fds, left ? 2 : 1, (int)left_ms) == 0)
            return false;
        if (fds[0].revents && !read_hook_answers(h))
            return false;
    }
}

static int hook_run_pipe(struct cli *cli, struct hook *h, const struct hook_batch *b,
                         struct hook_attempts *attempts)
{
    _cleanup_free_ char *line = join_two(hook_batch_lines(b), "\n", "");
    if (h->pid > 0 || hook_open_pipe(h)) {
        if (exchange_lines(h, line))
            return EXIT_DONE;
        hook_end(h);
        if (++attempts->count < TRIES) {
            attempts->delay_ms = 1;
            return EXIT_DONE;
        }
    }
    _cleanup_free_ char *summary = hook_batch_summary(b),
                        *format = describe_script_format(h->command);
    return cli_fail(cli, 0, "'%s' did not confirm %s; %s", h->command, summary,
                    format ? format : "it must print a line for each event");
}

int hook_run(struct cli *cli, struct hook *h, const struct hook_batch *b,
             struct hook_attempts *attempts)
{
    attempts->delay_ms = 0;
    return h->is_pipe ? hook_run_pipe(cli, h, b, attempts) : hook_run_exec(cli, h, b, attempts);
}

/* ---- the last events before a stop ---- */

static sigset_t stop_signal(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    return set;
}

void hook_defer_stop(struct hook *h)
{
    const sigset_t stop = stop_signal();
    h->stop_fd = signalfd(-1, &stop, SFD_CLOEXEC);
    h->defers_stop = h->stop_fd >= 0 && sigprocmask(SIG_BLOCK, &stop, NULL) == 0;
}

void hook_allow_stop(struct hook *h)
{
    const sigset_t stop = stop_signal();
    if (!h->defers_stop)
        return;
    h->defers_stop = false;
    close(h->stop_fd);
    sigprocmask(SIG_UNBLOCK, &stop, NULL);
}

static bool is_stop_deferred(const struct hook *h)
{
    sigset_t pending;
    return h->defers_stop && sigpending(&pending) == 0 && sigismember(&pending, SIGTERM);
}

DWORD hook_await_event(struct hook *h, HCHANGE port, DWORD ms, CLUSPORT_NOTIFICATION **ret)
{
    const struct deadline end = deadline_after(ms);
    for (int port_fd; h->defers_stop;) {
        const bool must_stop = is_stop_deferred(h); /* the last events came before the signal */
        const DWORD r = ClusportGetNotification(port, 0, ret), left = deadline_left(&end);
        if (r != WAIT_TIMEOUT || (left == 0 && !must_stop))
            return r;
        if (must_stop || ClusportGetFd(port, &port_fd) != ERROR_SUCCESS)
            hook_allow_stop(h);
        else
            poll((struct pollfd[]){{port_fd, POLLIN, 0}, {h->stop_fd, POLLIN, 0}}, 2,
                 (int)MIN(left, (DWORD)INT32_MAX));
    }
    return ClusportGetNotification(port, deadline_left(&end), ret);
}

static void *ask_for_revision(void *cluster)
{
    return ClusportGetRevision(cluster, &(ULONGLONG){0}) == ERROR_SUCCESS ? cluster : NULL;
}

/* The call would wait five seconds for the service to come back. */
static bool is_service_gone(HCLUSTER cluster)
{
    pthread_t thread;
    void *answer = NULL;
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    if (!start_thread(&thread, ask_for_revision, cluster))
        return false;
    if (pthread_timedjoin_np(thread, &answer, &until) != 0)
        pthread_detach(thread);
    return !answer;
}

void hook_consider_stop(struct hook *h, HCLUSTER cluster)
{
    if (!is_stop_deferred(h))
        return;
    if (!h->is_finishing && is_service_gone(cluster)) {
        h->is_finishing = true;
        h->last_start = deadline_after(h->limit_ms);
    }
    if (!h->is_finishing || deadline_left(&h->last_start) == 0)
        hook_allow_stop(h);
}
