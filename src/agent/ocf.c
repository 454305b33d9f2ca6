/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "agent/dead_start.h"
#include "agent/default_reason.h"
#include "agent/environment.h"
#include "agent/operation.h"
#include "agent/orphan.h"
#include "agent/output.h"
#include "agent/scratch.h"
#include "base/child.h"
#include "base/exit_note.h"
#include "base/fd_limit.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/quote.h"
#include "base/safe_path.h"
#include "base/text.h"
#include "catalog/stock_agents.h"

/* An OCF agent is a program that is called with the operation's name. Its parameters are in its
 * environment. It leads a session of its own, so that its time limit reaches all processes that it
 * has started, except daemons. */

/* A shell exits with these codes when a program that the agent uses cannot run, or is missing. */
#define SHELL_CANNOT_RUN 126
#define SHELL_NOT_FOUND 127

#define GRACE_MS 2000 /* time between SIGTERM and SIGKILL after the time limit */
#define OUTPUT_MS 250 /* interval at which the output is checked */

struct ocf_operation {
    struct operation o;
    pid_t pid;
    int pidfd;
    char *note; /* path of the note for the next service: orphan.h */
    sd_event_source *exited, *grace, *output_timer;
    struct dead_start *dead_start;    /* NULL if nothing is known of the agent */
    bool is_dead_start;               /* its start was ended early */
    uint64_t output_size;             /* size of the output when it was last read */
    char last_line[OUTPUT_LINE_SIZE]; /* last line of the output when the time limit expired */
};

static struct ocf_operation *ocf_operation_of(struct operation *o)
{
    return container_of(o, struct ocf_operation, o);
}

static bool is_plain_agent_name(const char *s, size_t length)
{
    if (length == 0 || s[0] == '.')
        return false;
    for (size_t i = 0; i < length; i++)
        if (!isalnum((unsigned char)s[i]) && !strchr("_-.+", s[i]))
            return false;
    return true;
}

/* Returns why the program must not be run, or NULL if it may. */
static char *find_program_obstacle(const char *path)
{
    _cleanup_free_ char *why = NULL;

    if (access(path, X_OK) < 0)
        return text_format("%s is not executable; to fix that: chmod +x %s", path,
                           shell_escaped(path));
    return safe_path_check(path, &why) == -EPERM
               ? text_format("%s is not run: %s", path, why ? why : "")
               : NULL;
}

/* Finds "PROVIDER:AGENT". Returns as agent_find(). */
static int ocf_find_program(const char *ocf_path, const char *spec, char **ret, char **ret_obstacle)
{
    const char *colon = strchr(spec, ':');
    _cleanup_free_ char *obstacle = NULL;
    struct stat st;

    if (!colon || !is_plain_agent_name(spec, (size_t)(colon - spec)) ||
        !is_plain_agent_name(colon + 1, strlen(colon + 1)))
        return -EINVAL;
    for (const char *at = ocf_path; *at;) {
        size_t length = strcspn(at, ":");
        _cleanup_free_ char *path =
            text_format("%.*s/%.*s/%s", (int)length, at, (int)(colon - spec), spec, colon + 1);

        if (!path)
            return -ENOMEM;
        if (length > 0 && stat(path, &st) == 0 && S_ISREG(st.st_mode)) {
            char *here = find_program_obstacle(path);
            if (!here) {
                *ret = TAKE_PTR(path);
                return 0;
            }
            if (obstacle)
                free(here);
            else
                obstacle = here;
        }
        at += length + (at[length] == ':');
    }
    *ret_obstacle = TAKE_PTR(obstacle);
    return *ret_obstacle ? -EACCES : -ENOENT;
}

/* Adds HOME. The programs of a private cluster get that of the user who runs it. */
static void add_agent_home(struct environment *env)
{
    const char *home = geteuid() == 0 ? "/" : getenv("HOME");
    struct passwd entry, *user = NULL;
    char texts[4096];

    if (!home || !*home) {
        getpwuid_r(geteuid(), &entry, texts, sizeof(texts), &user);
        home = user ? user->pw_dir : "/";
    }
    environment_add(env, "HOME", "%s", home);
}

static void build_agent_environment(const struct operation *o, const struct agent_options *options,
                                    const char *scratch, struct environment *env)
{
    environment_add(env, "PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    /* This gives English messages and allows all file names. LC_ALL would override what an
     * application sets. */
    environment_add(env, "LANG", "C.UTF-8");
    add_agent_home(env);
    environment_add(env, "SHELL", "/bin/sh");
    environment_add(env, "OCF_ROOT", "/usr/lib/ocf");
    environment_add(env, "OCF_RA_VERSION_MAJOR", "1");
    environment_add(env, "OCF_RA_VERSION_MINOR", "1");
    /* The instance is the id, because it has plain characters and stays when the resource is
     * renamed. */
    environment_add(env, "OCF_RESOURCE_INSTANCE", "%s", o->resource_id);
    environment_add(env, "OCF_RESOURCE_PROVIDER", "%.*s", (int)strcspn(o->spec, ":"), o->spec);
    environment_add(env, "OCF_RESOURCE_TYPE", "%s", strchr(o->spec, ':') + 1);
    environment_add(env, "OCF_CHECK_LEVEL", "%u", o->check_level);
    environment_add(env, "OCF_RESKEY_CRM_meta_timeout", "%" PRIu32, o->timeout_ms);
    environment_add(env, "OCF_RESKEY_CRM_meta_interval", "%" PRIu32, o->interval_ms);
    environment_add(env, "OCF_RESKEY_CRM_meta_name", "%s", o->name);
    environment_add(env, "OCF_RESKEY_CRM_meta_on_node", "%s", options->node_name);
    if (scratch)
        environment_add(env, "HA_RSCTMP", "%s", scratch);
    environment_add(env, "HA_LOGFACILITY", "none");
    environment_add(env, "HA_debug", "0");
    environment_add(env, "CLUSPORT_RESOURCE_NAME", "%s", o->resource_name);
    environment_add(env, "CLUSPORT_CLUSTER_NAME", "%s", options->cluster_name);
    /* The service has this variable only if its agents need it: service/agent_setup.h. */
    const char *socket = getenv("CLUSPORT_SOCKET");
    if (socket)
        environment_add(env, "CLUSPORT_SOCKET", "%s", socket);
    for (size_t i = 0; i < o->parameters.count; i++) {
        const struct parameter *p = &o->parameters.items[i];
        char name[128];

        if ((size_t)snprintf(name, sizeof(name), "OCF_RESKEY_%s", p->name) < sizeof(name))
            environment_add(env, name, "%s", p->value);
    }
}

static int exit_code_of(const siginfo_t *info)
{
    return info->si_code == CLD_EXITED ? info->si_status : AGENT_GENERIC;
}

/* Returns whether the agent could not check or stop: it was killed, or something that it needs is
 * missing now. */
static bool is_no_answer(const struct operation *o, const siginfo_t *info)
{
    int code = info->si_status;
    bool is_answer = info->si_code == CLD_EXITED &&
                     (code < AGENT_ARGUMENTS || code > AGENT_NOT_CONFIGURED) &&
                     code != SHELL_CANNOT_RUN && code != SHELL_NOT_FOUND;
    return !o->metadata && o->kind != OPERATION_START && !is_answer;
}

static void describe_exit(struct ocf_operation *p, const siginfo_t *info, const char *output,
                          char ret[OUTPUT_LINE_SIZE])
{
    struct operation *o = &p->o;
    bool is_change = o->kind == OPERATION_START || o->kind == OPERATION_STOP;
    bool is_news = is_change || !(agent_is_running(exit_code_of(info)) ||
                                  exit_code_of(info) == AGENT_NOT_RUNNING);

    /* Stock agents may give reasons at successful checks too, and other ones each time. */
    const bool has_reason =
        output_explain(output, o->resource_name, o->name, is_news && !o->metadata, ret);
    const bool is_own_reason = has_reason && strncmp(o->spec, "clusport:", 9) == 0;
    o->has_remark = is_own_reason || (has_reason && o->kind == OPERATION_STOP);
    o->failure = (struct failure){0};
    if (info->si_code == CLD_EXITED)
        failure_set_result(&o->failure, info->si_status);
    if (info->si_code == CLD_EXITED && is_own_reason)
        exit_note_read_end(ret, &o->failure);
    default_reason_from_log(o, output, ret);
    if (info->si_code != CLD_EXITED)
        snprintf(ret, OUTPUT_LINE_SIZE, "%s was terminated by signal %d", o->name, info->si_status);
    else if (!ret[0])
        default_reason_explain(o, info->si_status, ret);
}

/* Explains a start that the service has ended early. The agent's last output is the reason. */
static void explain_dead_start(const struct operation *o, const char *output,
                               char ret[OUTPUT_LINE_SIZE])
{
    char line[OUTPUT_LINE_SIZE];
    output_explain(output, o->resource_name, o->name, false, line);
    snprintf(ret, OUTPUT_LINE_SIZE, "its program exited immediately%s%.400s", line[0] ? ": " : "",
             line);
}

static int on_agent_exit(sd_event_source *source, int fd, uint32_t events, void *userdata)
{
    struct ocf_operation *p = userdata;
    struct operation *o = &p->o;
    _cleanup_(buffer_fini) struct buffer output = {0};
    char detail[OUTPUT_LINE_SIZE];
    siginfo_t info = {0};

    (void)source;
    (void)events;
    /* The agent is not reaped yet, so its id still names its process group and no other. */
    if (waitid(P_PIDFD, (id_t)fd, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid == 0)
        return 0;
    if (o->has_timed_out)
        kill(-p->pid, SIGKILL);
    orphan_forget(TAKE_PTR(p->note));
    child_reap(p->pid, &info);
    p->pid = 0;
    bool has_output = output_read(runner_scratch(o->runner), o->resource_id, o->name, &output) == 0;
    char *text = has_output ? (char *)output.data : "";
    if (has_output)
        parameters_hide(&o->parameters, text);
    describe_exit(p, &info, text, detail);
    if (p->is_dead_start)
        explain_dead_start(o, text, detail);
    if (o->metadata)
        operation_done(o, exit_code_of(&info), text);
    else if (o->has_timed_out)
        operation_done(o, AGENT_TIMED_OUT, p->last_line);
    else if (is_no_answer(o, &info))
        operation_retry(o, detail);
    else
        operation_done(o, exit_code_of(&info), detail);
    return 0;
}

/* Reads the last line that the agent has printed so far, or "" if there is none. */
static void read_last_line(const struct operation *o, char ret[OUTPUT_LINE_SIZE])
{
    _cleanup_(buffer_fini) struct buffer output = {0};

    ret[0] = '\0';
    if (output_read(runner_scratch(o->runner), o->resource_id, o->name, &output) < 0)
        return;
    parameters_hide(&o->parameters, (char *)output.data);
    output_explain((char *)output.data, o->resource_name, o->name, false, ret);
}

/* Tells the runner's owner the agent's last line, if the output has changed. */
static void report_agent_progress(struct ocf_operation *p, uint64_t output_size)
{
    const struct operation *o = &p->o;
    const struct agent_options *options = runner_options(o->runner);
    char line[OUTPUT_LINE_SIZE];

    if (!options->said || (o->kind != OPERATION_START && o->kind != OPERATION_STOP) ||
        output_size == p->output_size)
        return;
    p->output_size = output_size;
    read_last_line(o, line);
    if (line[0])
        options->said(options->check_context, o->resource_id, line);
}

static int on_output_timer(sd_event_source *source, uint64_t usec, void *userdata)
{
    struct ocf_operation *p = userdata;
    const struct operation *o = &p->o;

    report_agent_progress(p, output_limit(runner_scratch(o->runner), o->resource_id, o->name));
    sd_event_source_set_time(source, usec + OUTPUT_MS * 1000ull);
    return sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
}

static int watch_agent_process(struct ocf_operation *p)
{
    p->pidfd = pidfd_open(p->pid, 0);
    if (p->pidfd < 0)
        return -errno;
    int r = sd_event_add_time_relative(runner_loop(p->o.runner), &p->output_timer, CLOCK_MONOTONIC,
                                       OUTPUT_MS * 1000ull, 0, on_output_timer, p);
    return r < 0 ? r
                 : sd_event_add_io(runner_loop(p->o.runner), &p->exited, p->pidfd, EPOLLIN,
                                   on_agent_exit, p);
}

static void ocf_init(struct operation *o)
{
    ocf_operation_of(o)->pidfd = -1;
}

static int on_agent_grace_end(sd_event_source *source, uint64_t usec, void *userdata)
{
    struct ocf_operation *p = userdata;

    (void)source;
    (void)usec;
    if (p->pid > 0)
        kill(-p->pid, SIGKILL);
    return 0;
}

static void ocf_expire(struct operation *o)
{
    struct ocf_operation *p = ocf_operation_of(o);

    if (p->pid <= 0)
        return;
    read_last_line(o, p->last_line);
    kill(-p->pid, SIGTERM);
    if (sd_event_add_time_relative(runner_loop(o->runner), &p->grace, CLOCK_MONOTONIC,
                                   GRACE_MS * 1000ull, 0, on_agent_grace_end, p) < 0)
        kill(-p->pid, SIGKILL);
}

static int spawn_monitor(void *context, pid_t *ret)
{
    const struct ocf_operation *p = context;
    const struct agent_options *options = runner_options(p->o.runner);
    _cleanup_(environment_fini) struct environment env = {0};
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    struct operation monitor = p->o;

    monitor.name = "monitor";
    int r = ocf_find_program(options->ocf_path, monitor.spec, &path, &obstacle);
    if (r < 0)
        return r;
    build_agent_environment(&monitor, options, runner_scratch(p->o.runner), &env);
    if (env.failed)
        return -ENOMEM;
    r = child_spawn(&(struct child_program){.path = path,
                                            .argv = (char *[]){path, (char *)monitor.name, NULL},
                                            .envp = env.items,
                                            .standard = {-1, -1, -1},
                                            .is_detached = true},
                    ret);
    if (r == 0)
        fd_limit_restore(*ret);
    return r;
}

static void on_dead_start(void *context)
{
    struct ocf_operation *p = context;
    log_info("agent_start_in_vain resource=%s agent=%s", log_quote(p->o.resource_name), p->o.spec);
    p->is_dead_start = true;
    ocf_expire(&p->o);
}

static void watch_for_dead_start(struct ocf_operation *p)
{
    if (p->o.kind == OPERATION_START && !p->o.metadata &&
        stock_agent_find(p->o.spec)->monitors_process)
        dead_start_watch(&(struct dead_start_options){.loop = runner_loop(p->o.runner),
                                                      .agent = p->pid,
                                                      .resource_id = p->o.resource_id,
                                                      .scratch = runner_scratch(p->o.runner),
                                                      .spawn_monitor = spawn_monitor,
                                                      .found = on_dead_start,
                                                      .context = p},
                         &p->dead_start);
}

/* Explains why the system did not run the agent. */
static const char *spawn_error(int error)
{
    return error == ENOENT    ? "the interpreter in its #! line is missing"
           : error == ENOEXEC ? "it has no #! line"
                              : strerror(error);
}

static int ocf_start(struct operation *o)
{
    _cleanup_(environment_fini) struct environment env = {0};
    _cleanup_free_ char *path = NULL, *why = NULL;
    struct ocf_operation *p = ocf_operation_of(o);
    const char *scratch = runner_scratch(o->runner);
    char obstacle[DETAIL_SIZE];

    int r = ocf_find_program(runner_options(o->runner)->ocf_path, o->spec, &path, &why);
    if (r == -ENOMEM)
        return r;
    if (r < 0) {
        if (why)
            snprintf(obstacle, sizeof(obstacle), "%s", why);
        else
            snprintf(obstacle, sizeof(obstacle), "the agent ocf:%s is not installed", o->spec);
        operation_retry(o, obstacle);
        return 0;
    }
    build_agent_environment(o, runner_options(o->runner), scratch, &env);
    if (env.failed)
        return -ENOMEM;
    /* The programs that the agent has started write to this file as long as they run. */
    output_limit(scratch, o->resource_id, "start");
    _cleanup_close_ int output = output_open(scratch, o->resource_id, o->name);
    if (output < 0)
        return output;
    r = child_spawn(&(struct child_program){.path = path,
                                            .argv = (char *[]){path, (char *)o->name, NULL},
                                            .envp = env.items,
                                            .standard = {-1, output, output},
                                            .is_detached = true},
                    &p->pid);
    if (r < 0) {
        snprintf(obstacle, sizeof(obstacle), "%s: %s", path, spawn_error(-r));
        operation_retry(o, obstacle);
        return 0;
    }
    close(TAKE_FD(output)); /* frees a descriptor for the pidfd */
    fd_limit_restore(p->pid);
    p->note = orphan_note(scratch, p->pid, o->resource_id, o->deadline_us);
    r = watch_agent_process(p);
    if (r < 0) {
        /* The service would not see the agent's end. */
        kill(-p->pid, SIGKILL);
        child_reap(p->pid, NULL);
        orphan_forget(TAKE_PTR(p->note));
        operation_retry(o, strerror(-r));
        return 0;
    }
    watch_for_dead_start(p);
    return 0;
}

static void ocf_fini(struct operation *o)
{
    struct ocf_operation *p = ocf_operation_of(o);

    sd_event_source_disable_unref(p->exited);
    sd_event_source_disable_unref(p->grace);
    sd_event_source_disable_unref(p->output_timer);
    dead_start_free(p->dead_start);
    free(p->note);
    if (p->pidfd >= 0)
        close(p->pidfd);
}

/* ---- control codes ---- */

#define CONTROL_MS 8000 /* less than another node waits for the answer */
#define CONTROL_LOOK_MS 100
#define CONTROL_MAX_ANSWER (1 << 20)

/* Creates a file in memory. Unlike with a pipe, neither side can block the other. */
static int create_memory_file(const void *data, size_t size)
{
    _cleanup_close_ int fd = memfd_create("clusport-control", MFD_CLOEXEC);
    if (fd < 0 || (size > 0 && pwrite(fd, data, size, 0) != (ssize_t)size))
        return fd < 0 ? -errno : -EIO;
    return TAKE_FD(fd);
}

/* Waits for the agent within the limits of time and output, and reaps it. PRE: it is not reaped
 * yet. */
static int wait_for_agent(pid_t pid, int output)
{
    siginfo_t info = {0};
    struct stat st = {0};
    int left = CONTROL_MS;
    struct pollfd exited = {.fd = pidfd_open(pid, 0), .events = POLLIN};
    while (exited.fd >= 0 && poll(&exited, 1, CONTROL_LOOK_MS) == 0 && left > 0 &&
           fstat(output, &st) == 0 && st.st_size <= CONTROL_MAX_ANSWER)
        left -= CONTROL_LOOK_MS;
    const bool ended = exited.revents & POLLIN;
    if (exited.fd >= 0)
        close(exited.fd);
    if (!ended)
        kill(-pid, SIGKILL);
    child_reap(pid, &info);
    return ended ? exit_code_of(&info) : AGENT_TIMED_OUT;
}

static int read_agent_answer(int fd, struct buffer *ret)
{
    uint8_t part[4096];
    ssize_t n;
    for (off_t at = 0; (n = pread(fd, part, sizeof(part), at)) > 0; at += n)
        if (at + n > CONTROL_MAX_ANSWER || buffer_append(ret, part, (size_t)n) < 0)
            return -ENOMEM;
    return n < 0 ? -errno : 0;
}

/* Runs an agent and waits some seconds for it. Returns its exit code or -errno. */
static int run_agent(const char *path, const char *operation, const struct environment *env,
                     int input, int errors, struct buffer *answer)
{
    _cleanup_close_ int output = create_memory_file(NULL, 0);
    pid_t pid = 0;

    if (env->failed || output < 0)
        return env->failed ? -ENOMEM : output;
    int r = child_spawn(
        &(struct child_program){.path = path,
                                .argv = (char *[]){(char *)path, (char *)operation, NULL},
                                .envp = env->items,
                                .standard = {input, output, errors},
                                .is_detached = true},
        &pid);
    if (r < 0)
        return r;
    fd_limit_restore(pid);
    const int code = wait_for_agent(pid, output);
    r = code == AGENT_OK ? read_agent_answer(output, answer) : 0;
    return r < 0 ? r : code;
}

/* An agent that is ready to be run for a question. */
struct agent_call {
    struct definition definition;
    struct environment env;
    char *path;
};

static void agent_call_fini(struct agent_call *c)
{
    definition_fini(&c->definition);
    environment_fini(&c->env);
    free(c->path);
}

/* Returns 0, -errno, or the exit code that stands for an agent that cannot be run. */
static int agent_call_prepare(struct agent_call *c, const struct agent_options *options,
                              const struct agent_question *q, const char *operation)
{
    _cleanup_free_ char *obstacle = NULL, *scratch = NULL;
    int r = definition_resolve(q->definition, q->properties, &c->definition);
    if (r < 0)
        return r;
    if (strncmp(c->definition.agent, "ocf:", 4) != 0)
        return AGENT_UNIMPLEMENTED;
    r = agent_find(options, c->definition.agent, &c->path, &obstacle);
    if (r < 0)
        return r == -ENOMEM ? r : AGENT_NOT_INSTALLED;
    if (options->state_dir && (r = scratch_prepare(options->state_dir, &scratch)) < 0)
        return r;
    const struct operation o = {.name = operation,
                                .resource_id = (char *)q->resource_id,
                                .resource_name = (char *)q->resource_name,
                                .spec = c->definition.agent + 4,
                                .parameters = c->definition.parameters,
                                .timeout_ms = CONTROL_MS};
    build_agent_environment(&o, options, scratch, &c->env);
    return 0;
}

int agent_control(const struct agent_options *options, const struct agent_question *q,
                  struct buffer *answer)
{
    _cleanup_(agent_call_fini) struct agent_call c = {0};
    const int r = agent_call_prepare(&c, options, q, "control");
    if (r != 0)
        return r;
    environment_add(&c.env, "CLUSPORT_CONTROL_CODE", "0x%08" PRIx32, q->code);
    _cleanup_close_ int input = create_memory_file(q->input, q->input_size);
    if (input < 0)
        return input;
    return run_agent(c.path, "control", &c.env, input, -1, answer);
}

int agent_try(const struct agent_options *options, const struct agent_question *q,
              const char *operation, char reason[AGENT_REASON_SIZE])
{
    _cleanup_(agent_call_fini) struct agent_call c = {0};
    _cleanup_(buffer_fini) struct buffer output = {0};
    char line[OUTPUT_LINE_SIZE];
    reason[0] = '\0';
    const int r = agent_call_prepare(&c, options, q, operation);
    if (r != 0)
        return r;
    _cleanup_close_ int errors = create_memory_file(NULL, 0);
    if (errors < 0)
        return errors;
    const int exit_code = run_agent(c.path, operation, &c.env, -1, errors, &output);
    if (read_agent_answer(errors, &output) < 0 || buffer_append(&output, "", 1) < 0)
        return exit_code;
    parameters_hide(&c.definition.parameters, (char *)output.data);
    output_explain((char *)output.data, q->resource_name, operation, false, line);
    snprintf(reason, AGENT_REASON_SIZE, "%.*s", AGENT_REASON_SIZE - 1, line);
    text_make_utf8(reason);
    return exit_code;
}

int ocf_read_metadata(const char *ocf_path, const char *scratch, const char *spec,
                      const char *resource_id, struct buffer *ret)
{
    static const struct agent_options options = {.node_name = "", .cluster_name = ""};
    _cleanup_(environment_fini) struct environment env = {0};
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    const struct operation o = {.name = "meta-data",
                                .resource_id = (char *)resource_id,
                                .resource_name = (char *)"",
                                .spec = (char *)spec,
                                .timeout_ms = CONTROL_MS};

    int r = ocf_find_program(ocf_path, spec, &path, &obstacle);
    if (r < 0)
        return r;
    build_agent_environment(&o, &options, scratch, &env);
    r = run_agent(path, o.name, &env, -1, -1, ret);
    return r > 0 ? -EIO : r;
}

const struct agent_class agent_class_ocf = {
    .prefix = "ocf:",
    .object_size = sizeof(struct ocf_operation),
    .has_metadata = true,
    .init = ocf_init,
    .start = ocf_start,
    .expire = ocf_expire,
    .fini = ocf_fini,
    .find = ocf_find_program,
};
