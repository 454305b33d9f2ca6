/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/scheduler.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

#define SCHEDULER_LIMIT_MS 30000
#define CONTROLLER_LIMIT_MS 10000

enum scheduler_file { FILE_CIB, FILE_GRAPH, FILE_SUMMARY, FILE_COUNT };

struct scheduler_job {
    scheduler_done *done; /* NULL if the job blocks, or is cancelled */
    void *context;
    bool explains;
    GPid pid;
    guint limit;
    int files[FILE_COUNT]; /* descriptors of files in memory */
};

static void scheduler_job_free(struct scheduler_job *job)
{
    g_clear_handle_id(&job->limit, g_source_remove);
    for (int i = 0; i < FILE_COUNT; i++)
        if (job->files[i] >= 0)
            close(job->files[i]);
    g_free(job);
}

static bool create_scheduler_files(struct scheduler_job *job, const xmlDoc *cib)
{
    xmlChar *text = NULL;
    int size = 0;
    xmlDocDumpMemory((xmlDoc *)cib, &text, &size);
    bool is_ready = text != NULL;
    for (int i = 0; i < FILE_COUNT; i++) {
        job->files[i] = memfd_create("scheduler", MFD_CLOEXEC);
        is_ready = is_ready && job->files[i] >= 0;
    }
    is_ready = is_ready && pwrite(job->files[FILE_CIB], text, (size_t)size, 0) == size;
    xmlFree(text);
    return is_ready;
}

/* With these variables crm_simulate would read another CIB than ours, see only a part of it, or
 * write a log. */
static GStrv make_scheduler_environment(void)
{
    static const char *const harmful[] = {"CIB_shadow", "CIB_user", "PCMK_logfile", "HA_logfile"};
    GStrv environment = g_get_environ();
    for (size_t i = 0; i < ARRAY_SIZE(harmful); i++)
        environment = g_environ_unsetenv(environment, harmful[i]);
    /* It frees large XML trees, and needs a sixth less time without malloc's fast bins. */
    return g_environ_setenv(environment, "GLIBC_TUNABLES", "glibc.malloc.mxfast=0", FALSE);
}

static struct scheduler_job *spawn_scheduler(const xmlDoc *cib, struct scheduler_options options)
{
    struct scheduler_job *job = g_new0(struct scheduler_job, 1);
    job->explains = options.explains;
    const bool has_files = create_scheduler_files(job, cib);
    char paths[FILE_COUNT][64];
    for (int i = 0; i < FILE_COUNT; i++)
        snprintf(paths[i], sizeof(paths[i]), "/proc/%d/fd/%d", getpid(), job->files[i]);
    /* The scheduler reads the hours of a rule in the zone of this date, and the real one uses local
     * time. */
    g_autoptr(GDateTime) local =
        options.time ? g_date_time_new_from_unix_local(options.time) : NULL;
    g_autofree char *date =
        local ? g_date_time_format(local, "--set-datetime=%Y-%m-%d %H:%M:%S %:z") : NULL;
    g_auto(GStrv) environment = make_scheduler_environment();
    /* With --xml-file, crm_simulate overlooks the change of a private parameter, such as "user". So
     * it gets the copy as its live CIB. */
    g_autofree char *input = options.is_sanitized
                                 ? g_strconcat("--xml-file=", paths[FILE_CIB], NULL)
                                 : g_strdup("--live-check");
    environment = g_environ_setenv(environment, "CIB_file", paths[FILE_CIB], TRUE);
    /* Without --save-output, crm_simulate works on a file in Pacemaker's directory, which stays
     * there if it is killed. It has read its input before it writes. */
    const char *argv[] = {"crm_simulate",
                          "--run",
                          "--save-output",
                          paths[FILE_CIB],
                          "--save-graph",
                          paths[FILE_GRAPH],
                          input,
                          options.explains ? "--output-as=xml" : "--quiet",
                          date,
                          NULL};
    g_autoptr(GError) error = NULL;
    if (has_files &&
        g_spawn_async_with_fds(NULL, (gchar **)argv, environment,
                               G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                   G_SPAWN_STDERR_TO_DEV_NULL,
                               NULL, NULL, &job->pid, -1, job->files[FILE_SUMMARY], -1, &error))
        return job;
    log_warning("no_forecast reason=%s", log_quote(error ? error->message : "out of memory"));
    scheduler_job_free(job);
    return NULL;
}

/* Returns NULL if the scheduler has failed, or has written no XML. */
static xmlDoc *read_scheduler_file(const struct scheduler_job *job, enum scheduler_file which,
                                   int status)
{
    g_autoptr(GMappedFile) file = g_mapped_file_new_from_fd(job->files[which], FALSE, NULL);
    const size_t size = file && status == 0 ? g_mapped_file_get_length(file) : 0;
    xmlDoc *doc = NULL;
    if (size > 0 && cib_parse(g_mapped_file_get_contents(file), size, &doc) == 0)
        return doc;
    log_warning("no_forecast program=crm_simulate status=%d", status);
    return NULL;
}

static struct transition *read_transition(const struct scheduler_job *job, int status)
{
    return job->explains ? transition_parse(NULL, read_scheduler_file(job, FILE_SUMMARY, status))
                         : transition_parse(read_scheduler_file(job, FILE_GRAPH, status), NULL);
}

static void on_scheduler_exited(GPid pid, gint status, gpointer context)
{
    struct scheduler_job *job = context;
    struct scheduler_result result = {.transition = job->done ? read_transition(job, status) : NULL,
                                      .was_killed =
                                          WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL};
    g_spawn_close_pid(pid);
    if (result.transition && !job->explains)
        result.after = read_scheduler_file(job, FILE_CIB, status);
    /* crm_simulate --simulate would copy the whole CIB for each action, which takes minutes for the
     * drain of a large node. */
    if (result.after)
        simulated_cib_apply(result.after, result.transition, time(NULL));
    if (job->done)
        job->done(&result, job->context);
    transition_destroy(result.transition);
    xmlFreeDoc(result.after);
    scheduler_job_free(job);
}

static gboolean on_scheduler_limit(gpointer context)
{
    struct scheduler_job *job = context;
    job->limit = 0;
    kill(job->pid, SIGKILL);
    return G_SOURCE_REMOVE;
}

struct scheduler_job *scheduler_run(const xmlDoc *cib, struct scheduler_options options,
                                    scheduler_done *done, void *context)
{
    struct scheduler_job *job = spawn_scheduler(cib, options);
    if (!job)
        return NULL;
    job->done = done;
    job->context = context;
    job->limit = g_timeout_add(options.limit_ms ? options.limit_ms : SCHEDULER_LIMIT_MS,
                               on_scheduler_limit, job);
    g_child_watch_add(job->pid, on_scheduler_exited, job);
    return job;
}

static void on_controller_answered(GPid pid, gint status, gpointer context)
{
    struct scheduler_job *job = context;
    char answer[512] = "";
    struct scheduler_result result = {
        .is_idle = status == 0 &&
                   pread(job->files[FILE_SUMMARY], answer, sizeof(answer) - 1, 0) > 0 &&
                   strstr(answer, "S_IDLE")};
    g_spawn_close_pid(pid);
    if (job->done)
        job->done(&result, job->context);
    scheduler_job_free(job);
}

struct scheduler_job *scheduler_ask_controller(const struct cluster_state *s, const xmlNode *cib,
                                               int64_t reaction_ms, scheduler_done *done,
                                               void *context)
{
    g_autofree char *option = NULL;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count && !option; n++)
        if (n->kind == CIB_NODE_MEMBER && cib_has(cib, "dc-uuid", n->id))
            option = g_strconcat("--status=", n->name, NULL);
    if (!option || reaction_ms > 0)
        return NULL;
    struct scheduler_job *job = g_new(struct scheduler_job, 1);
    *job = (struct scheduler_job){.done = done, .context = context};
    for (int i = 0; i < FILE_COUNT; i++)
        job->files[i] = i == FILE_SUMMARY ? memfd_create("controller", MFD_CLOEXEC) : -1;
    const char *argv[] = {"crmadmin", option, NULL};
    g_auto(GStrv) environment = make_scheduler_environment();
    if (job->files[FILE_SUMMARY] < 0 ||
        !g_spawn_async_with_fds(NULL, (gchar **)argv, environment,
                                G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                    G_SPAWN_STDERR_TO_DEV_NULL,
                                NULL, NULL, &job->pid, -1, job->files[FILE_SUMMARY], -1, NULL)) {
        scheduler_job_free(job);
        return NULL;
    }
    job->limit = g_timeout_add(CONTROLLER_LIMIT_MS, on_scheduler_limit, job);
    g_child_watch_add(job->pid, on_controller_answered, job);
    return job;
}

void scheduler_cancel(struct scheduler_job *job)
{
    if (!job)
        return;
    job->done = NULL;
    kill(job->pid, SIGKILL);
}

static void kill_scheduler_after(const struct scheduler_job *job, unsigned limit_ms)
{
    _cleanup_close_ int process = pidfd_open(job->pid, 0);
    struct pollfd end = {.fd = process, .events = POLLIN};
    if (process >= 0 && TEMP_FAILURE_RETRY(poll(&end, 1, (int)limit_ms)) == 0)
        kill(job->pid, SIGKILL);
}

struct transition *scheduler_run_blocking(const xmlDoc *cib)
{
    return scheduler_run_blocking_with(cib, (struct scheduler_options){0});
}

struct transition *scheduler_run_blocking_with(const xmlDoc *cib, struct scheduler_options options)
{
    struct scheduler_job *job = spawn_scheduler(cib, options);
    int status = -1;
    if (!job)
        return NULL;
    if (options.limit_ms)
        kill_scheduler_after(job, options.limit_ms);
    while (waitpid(job->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    struct transition *t = read_transition(job, status);
    scheduler_job_free(job);
    return t;
}

bool scheduler_awaits_nodes(const struct cluster_state *s)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if ((n->pending && !n->is_idle) || cib_has(n->state, "join", "pending"))
            return true;
    return !s->has_quorum;
}

bool scheduler_is_unsettled(const struct cluster_state *s)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->pending_operation)
            return true;
    return scheduler_awaits_nodes(s);
}
