/* SPDX-License-Identifier: MIT */
#include "agent/ocf_program.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>

#include "agent/operation.h"
#include "agent/output.h"
#include "agent/scratch.h"
#include "base/child.h"
#include "base/fd_limit.h"
#include "base/macro.h"
#include "base/paths.h"
#include "base/program_output.h"
#include "base/quote.h"
#include "base/safe_path.h"
#include "base/text.h"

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

int ocf_find_program(const char *ocf_path, const char *spec, char **ret, char **ret_obstacle)
{
    const char *colon = strchr(spec, ':');
    _cleanup_free_ char *obstacle = NULL;
    struct stat st;

    if (!colon || !is_plain_agent_name(spec, (size_t)(colon - spec)) ||
        !is_plain_agent_name(colon + 1, strlen(colon + 1)))
        return -EINVAL;
    for (const char *at = ocf_path ? ocf_path : DEFAULT_OCF_PATH; *at;) {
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

void ocf_build_environment(const struct operation *o, const struct agent_options *options,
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

int ocf_exit_code(const siginfo_t *info)
{
    return info->si_code == CLD_EXITED ? info->si_status : AGENT_GENERIC;
}

/* ---- calls that block ---- */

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
    return ended ? ocf_exit_code(&info) : AGENT_TIMED_OUT;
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
    r = ocf_find_program(options->ocf_path, c->definition.agent + 4, &c->path, &obstacle);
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
    ocf_build_environment(&o, options, scratch, &c->env);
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
    const bool is_reason =
        output_explain((char *)output.data, q->resource_name, operation, false, line);
    const char *before = !*line ? "" : is_reason ? ": " : PROGRAM_OUTPUT_MARKER;
    snprintf(reason, AGENT_REASON_SIZE, "%s%.*s", before,
             AGENT_REASON_SIZE - (int)sizeof(PROGRAM_OUTPUT_MARKER), line);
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
    ocf_build_environment(&o, &options, scratch, &env);
    r = run_agent(path, o.name, &env, -1, -1, ret);
    return r > 0 ? -EIO : r;
}
