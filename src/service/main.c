/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <systemd/sd-daemon.h>

#include "agent/container.h"
#include "base/child.h"
#include "base/fd_limit.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text.h"
#include "engine/unused_state.h"
#include "service/agent_setup.h"
#include "service/backup.h"
#include "service/forgotten_engine.h"
#include "service/holds.h"
#include "service/identity.h"
#include "service/journal_reader.h"
#include "service/listen.h"
#include "service/node/node_memory.h"
#include "service/node/node_work.h"
#include "service/recover.h"
#include "service/running.h"
#include "service/service.h"
#include "service/set_aside.h"
#include "service/state_folder.h"
#include "service/status.h"

static const int handled_signals[] = {SIGTERM, SIGINT, SIGHUP};
static sd_event_source *signal_sources[ARRAY_SIZE(handled_signals)];

static int report_start_error(const char *what, int error)
{
    log_error("start_failed error=%s", log_quote(what ? what : strerror(-error)));
    return error;
}

static const char *with_errno_text(const char *what, int error)
{
    static char text[128];
    snprintf(text, sizeof(text), "%s: %s", what, strerror(-error));
    return text;
}

/* ---- events ---- */

/* Tells systemd that the service is ready. Without that, systemd would wait until its timeout. */
static int report_ready(void)
{
    int r = sd_notify(0, "READY=1\nSTATUS=The node is up.");
    return r < 0
               ? report_start_error(
                     with_errno_text("systemd cannot be notified that the service is ready", r), r)
               : 0;
}

static void on_pipeline_ready(void *context)
{
    struct service *s = context;
    const char *warning = forgotten_engine_warning(s->options);
    if (warning)
        log_warning("pacemaker_ignored reason=%s", log_quote(warning));
    readers_end_earlier(s);
    hardware_describe(s);
    int r = rpc_server_listen(s->rpc, TAKE_FD(s->listen_fd));
    if (r < 0)
        report_start_error(with_errno_text("the socket cannot be served", r), r);
    else
        r = report_ready();
    if (r < 0) {
        sd_event_exit(s->loop, EXIT_FAILURE);
        return;
    }
    log_info("ready socket=%s state_dir=%s", log_quote(s->options->socket_path),
             log_quote(s->options->state_dir));
}

/* A new node is ready only after its copy. Each part extends the start by five minutes, which also
 * cover the restart after the last one. */
static void on_pipeline_copying(void *context)
{
    const struct service *s = context;
    if (s->listen_fd >= 0)
        sd_notify(0, "EXTEND_TIMEOUT_USEC=300000000\nSTATUS=Copying the cluster's journal.");
}

static void on_pipeline_published(void *context)
{
    rpc_ports_published(context);
    followers_published(context);
    forecast_waits_published(context);
}

/* Makes a node of a cluster start again without its journal. It gets the cluster's from the
 * others. */
static void give_up_damaged_journal(struct service *s, const char *damage)
{
    log_error(
        "journal_damaged error=%s consequence=%s", log_quote(damage),
        log_quote("it is set aside, and this node returns as a new one, without a vote; check "
                  "the disk"));
    s->must_restart = !s->is_stopping;
    s->aside_prefix = ASIDE_DAMAGED;
}

static void on_pipeline_stopped(void *context, int error)
{
    struct service *s = context;
    if (error == -EUCLEAN && s->options->use_pacemaker) {
        give_up_damaged_journal(s, "a part of it is corrupt");
        sd_event_exit(s->loop, EXIT_SUCCESS);
        return;
    }
    if (error < 0)
        log_error("ended error=%s", log_quote(strerror(-error)));
    sd_event_exit(s->loop, error < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

static void on_pipeline_restart(void *context, bool empty)
{
    struct service *s = context;
    s->must_restart = !s->is_stopping;
    if (empty) {
        s->aside_prefix = ASIDE_SOUND;
        set_aside_note_intent(s->options->state_dir);
    }
    sd_event_exit(s->loop, EXIT_SUCCESS);
}

/* The name usually arrives before the socket is served. If Corosync starts later, the service
 * starts again, because clients and threads already use the machine's name. */
static void on_pipeline_named(void *context, const char *name)
{
    struct service *s = context;
    const char *own = identity_choose_name(s->options, name);
    if (strcmp(own, s->options->node_name) == 0)
        return;
    log_info("node_named name=%s", log_quote(own));
    if (s->listen_fd >= 0)
        snprintf(s->options->node_name, sizeof(s->options->node_name), "%s", own);
    else
        on_pipeline_restart(s, false);
}

/* The system's databases may take long, so a thread looks the groups up. */
struct access_reload {
    struct worker_job job;
    struct service *service;
    struct access_rules rules;
    const char *missing; /* name of a group that does not exist, or NULL */
};

static void look_up_groups(struct worker_job *job)
{
    struct access_reload *r = container_of(job, struct access_reload, job);
    r->missing = NULL;
    access_rules_read(&r->rules, r->service->options, &r->missing);
}

static void on_groups_looked_up(struct worker_job *job)
{
    struct access_reload *r = container_of(job, struct access_reload, job);
    if (r->missing)
        log_warning("group_missing name=%s", log_quote(r->missing));
    else
        r->service->access = r->rules;
    free(r);
}

static void reload_configuration(struct service *s)
{
    log_info("reload");
    struct access_reload *r = calloc(1, sizeof(*r));
    if (r && !s->lookups && worker_create(s->loop, "lookups", 1, &s->lookups) < 0)
        free(TAKE_PTR(r));
    if (r) {
        r->job = (struct worker_job){.run = look_up_groups, .done = on_groups_looked_up};
        r->service = s;
        worker_submit(s->lookups, &r->job);
    }
    pipeline_reload(s->pipeline);
}

static void on_pacemaker_stopped(void *context)
{
    const struct service *s = context;
    pipeline_stop(s->pipeline);
}

static void stop_or_shut_down(void *context, bool machine_shuts_down)
{
    struct service *s = context;
    if (s->has_restored_journal) { /* the restore ends the service when all is offline */
        sd_notify(0, "STOPPING=1\nSTATUS=Restoring a backup; taking resources offline.");
        if (s->shutdown)
            shutdown_hold(s->shutdown);
        return;
    }
    if (!machine_shuts_down) {
        sd_notify(0, "STOPPING=1\nSTATUS=Leaving the cluster; applications keep running.");
        pipeline_stop(s->pipeline);
        return;
    }
    /* The history needs this node's service, and its vote, while Pacemaker stops the resources. */
    if (s->options->use_pacemaker && s->shutdown) {
        log_info("machine_shuts_down consequence=%s",
                 log_quote("the service runs until Pacemaker has stopped"));
        sd_notify(0, "STOPPING=1\nSTATUS=The machine is shutting down; waiting for Pacemaker.");
        shutdown_hold(s->shutdown);
        shutdown_await_pacemaker(s->shutdown, on_pacemaker_stopped);
        return;
    }
    log_info("machine_shuts_down consequence=%s",
             log_quote("resources are taken offline, and come back with the machine"));
    sd_notify(0, "STOPPING=1\nSTATUS=The machine is shutting down; taking resources offline.");
    if (s->shutdown)
        shutdown_hold(s->shutdown);
    pipeline_shut_down(s->pipeline);
}

static int on_service_signal(sd_event_source *, const struct signalfd_siginfo *info, void *context)
{
    struct service *s = context;
    if (info->ssi_signo == SIGHUP) {
        reload_configuration(s);
        return 0;
    }
    if (s->is_stopping)
        return sd_event_exit(s->loop, EXIT_FAILURE);
    s->is_stopping = true;
    s->must_restart = false;
    log_info("stopping signal=%" PRIu32, info->ssi_signo);
    if (container_ends_with_service())
        stop_or_shut_down(s, true);
    else if (info->ssi_signo != SIGTERM ||
             shutdown_ask(s->loop, stop_or_shut_down, s, &s->shutdown) < 0)
        stop_or_shut_down(s, false);
    return 0;
}

static int on_child_ended(sd_event_source *, const struct signalfd_siginfo *, void *)
{
    child_reap_orphans();
    return 0;
}

/* Raises signals again that the loop has read but not handled when it ends. They are blocked, so a
 * service that starts again in this process gets them. */
static int on_loop_exit(sd_event_source *, void *)
{
    for (size_t i = 0; i < ARRAY_SIZE(handled_signals); i++)
        if (sd_event_source_get_pending(signal_sources[i]) > 0)
            raise(handled_signals[i]);
    return 0;
}

/* ---- start and end ---- */

/* Makes the service reap the daemons that agents start, unless systemd does. The first process of a
 * container may not reap them, or may be the service itself. */
static int adopt_orphans(struct service *s)
{
    if (getpid() != 1 && sd_booted() > 0)
        return 0;
    child_adopt_orphans();
    return sd_event_add_signal(s->loop, NULL, SIGCHLD, on_child_ended, s);
}

static int open_loop(struct service *s)
{
    sigset_t mask;
    sigemptyset(&mask);
    for (size_t i = 0; i < ARRAY_SIZE(handled_signals); i++)
        sigaddset(&mask, handled_signals[i]);
    sigaddset(&mask, SIGCHLD);
    signals_reset_inherited(&mask);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a write beyond the limit then fails, as on a full disk */
    fd_limit_raise();
    int r = sd_event_new(&s->loop);
    for (size_t i = 0; i < ARRAY_SIZE(handled_signals) && r >= 0; i++)
        r = sd_event_add_signal(s->loop, &signal_sources[i], handled_signals[i], on_service_signal,
                                s);
    if (r >= 0)
        r = sd_event_add_exit(s->loop, NULL, on_loop_exit, s);
    if (r >= 0)
        r = adopt_orphans(s);
    if (r >= 0)
        r = sd_event_set_watchdog(s->loop, true);
    return r < 0 ? report_start_error(NULL, r) : 0;
}

static int read_access_rules(struct service *s)
{
    const char *missing;
    if (access_rules_read(&s->access, s->options, &missing) == 0)
        return 0;
    _cleanup_free_ char *text =
        text_format("there is no group %s; create it, or specify another with "
                    "--admin-group or --read-group",
                    missing);
    return report_start_error(text, -ENOENT);
}

static int open_state_folder(const struct service *s)
{
    _cleanup_free_ char *error = NULL;
    int r = state_folder_open(s->options->state_dir, &error);
    return r < 0 ? report_start_error(error, r) : 0;
}

static int open_socket(struct service *s)
{
    _cleanup_free_ char *error = NULL;
    int r = listen_open(s->options->socket_path, &s->socket_file, &error);
    if (r < 0)
        return report_start_error(error, r);
    s->listen_fd = s->socket_fd = r;
    r = agent_setup_socket(s->options);
    return r < 0 ? report_start_error(with_errno_text("the socket's path is unknown", r), r) : 0;
}

static bool admits_client(void *context, const struct principal *client,
                          char ret_refusal[RPC_REFUSAL_SIZE])
{
    const struct service *s = context;
    if (access_of(&s->access, client) != ACCESS_NONE || access_may_speak_for(&s->access, client))
        return true;
    access_explain(&s->access, client, ACCESS_READ, ret_refusal);
    log_debug("refused user=%s program=%s", log_quote(client->name), log_quote(client->program));
    return false;
}

static bool is_trusted_client(void *context, const struct principal *client)
{
    const struct service *s = context;
    return client->local && access_of(&s->access, client) == ACCESS_ALL;
}

static int open_rpc(struct service *s)
{
    static const struct rpc_service services[] = {
        {.interface = &rpc_cmrp, .handlers = cmrp_handlers},
        {.interface = &rpc_private, .handlers = private_handlers},
    };
    const struct rpc_server_options options = {.loop = s->loop,
                                               .services = services,
                                               .service_count = ARRAY_SIZE(services),
                                               .context = s,
                                               .trusted = is_trusted_client,
                                               .admits = admits_client};
    int r = rpc_server_create(&options, &s->rpc);
    return r < 0 ? report_start_error(NULL, r) : 0;
}

static int open_pipeline(struct service *s)
{
    const struct options *o = s->options;
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, o->state_dir);
    _cleanup_free_ char *error = NULL;
    if (!path)
        return report_start_error(NULL, -ENOMEM);
    if (o->use_pacemaker && !set_aside_resume(o->state_dir))
        return report_start_error("the journal cannot be set aside", -EIO);
    const struct pipeline_options options = {
        .loop = s->loop,
        .create_engine = o->use_pacemaker ? engine_pacemaker_create : engine_embedded_create,
        .journal_path = path,
        .keep_changes = o->keep_changes,
        .keep_bytes = o->keep_bytes,
        .feed_size = o->feed_size,
        .engine = {.cluster_name = o->cluster_name,
                   .node_name = o->node_name,
                   .node_id = FIRST_NODE_ID,
                   .state_dir = o->state_dir,
                   .types_path = o->types_path,
                   .ocf_path = o->ocf_path,
                   .adapter = o->adapter,
                   .networks = o->networks,
                   .keeps_record = true},
        .context = s,
        .ready = on_pipeline_ready,
        .published = on_pipeline_published,
        .named = on_pipeline_named,
        .copying = on_pipeline_copying,
        .stopped = on_pipeline_stopped,
        .restart = on_pipeline_restart,
        .serve = node_serve,
        .met = node_memory_note_peer,
        .is_replicated = o->use_pacemaker,
        .group_module = o->corosync,
        .has_lost_journal = o->use_pacemaker && has_damaged_journal_aside(o->state_dir),
    };
    if (o->use_pacemaker)
        node_memory_load(o->state_dir);
    int r = pipeline_create(&options, &s->pipeline, &error);
    if (r == ENGINE_UNUSED_STATE) {
        log_info("state_set_aside reason=%s",
                 log_quote("it belongs to the embedded engine, and nothing was created in it"));
        s->must_restart = true;
        s->aside_prefix = ASIDE_SOUND;
        return r;
    }
    /* Invalid objects with right checksums would be the same on all nodes, so no node gives them
     * up. */
    if (o->use_pacemaker && (r == -EUCLEAN || r == -ENOMEDIUM)) {
        give_up_damaged_journal(s, error);
        return r;
    }
    if (recover_helps_with(r)) {
        _cleanup_free_ char *advice = recover_advice(o);
        log_error("start_failed error=%s consequence=%s", log_quote(error), log_quote(advice));
        return r;
    }
    if (r == 0)
        r = journal_reader_create(s->loop, path, s->pipeline, &s->reader);
    return r < 0 ? report_start_error(error, r) : 0;
}

/* Refuses a kernel on which clients could write to the feed. Its version does not tell, because
 * distributions add features. */
static int check_kernel_features(void)
{
    _cleanup_close_ int memory = memfd_create("clusport-probe", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (memory < 0)
        return report_start_error(NULL, -errno);
    const char *too_old = "the kernel is too old: clusportd needs Linux 5.14 or later";
    if (fcntl(memory, F_ADD_SEALS, F_SEAL_FUTURE_WRITE) < 0 && errno == EINVAL)
        return report_start_error(too_old, -ENOSYS);
    _cleanup_close_ int process = pidfd_open(getpid(), 0);
    if (process < 0 && errno == ENOSYS)
        log_warning("agents_unavailable reason=%s", log_quote(too_old));
    return 0;
}

static int service_open(struct service *s)
{
    int r = getrandom(&s->run, sizeof(s->run), 0) == sizeof(s->run)
                ? open_loop(s)
                : report_start_error(NULL, -EIO);
    if (r == 0)
        r = check_kernel_features();
    if (r == 0)
        r = read_access_rules(s);
    if (r == 0)
        r = open_state_folder(s);
    if (r == 0)
        r = open_socket(s);
    if (r == 0)
        r = open_rpc(s);
    if (r < 0)
        return r;
    agent_setup_directory(s->options);
    r = open_pipeline(s);
    if (r < 0)
        return r;
    const char *refusal = forgotten_engine_refusal(s->options, pipeline_model(s->pipeline));
    if (refusal)
        return report_start_error(refusal, -EINVAL);
    agent_setup_limiter(s->options, s->loop);
    return 0;
}

#define PATIENCE_S 3 /* time to wait for a thread whose directory service or disk does not answer */

/* Closes the connections first, because that ends the calls that wait. The pipeline comes last,
 * because it ends the feed. */
static void service_close(struct service *s)
{
    if (!s->must_restart)
        listen_remove(s->options->socket_path, &s->socket_file);
    rpc_server_destroy(s->rpc);
    s->rpc = NULL;
    worker_abandon(s->lookups, PATIENCE_S);
    worker_abandon(s->remote_lookups, PATIENCE_S);
    worker_abandon(s->worker, PATIENCE_S);
    worker_abandon(s->backups, PATIENCE_S);
    shutdown_free(s->shutdown);
    journal_reader_destroy(s->reader);
    pipeline_destroy(s->pipeline);
    own_requests_fini(s);
    holds_fini(s);
    json_decref(s->survey_cache.conditions);
    json_decref(s->survey_cache.strays);
    json_decref(s->survey_cache.stopping);
    if (s->listen_fd >= 0)
        close(s->listen_fd);
    for (size_t i = 0; i < ARRAY_SIZE(handled_signals); i++)
        sd_event_source_unref(signal_sources[i]);
    sd_event_unref(s->loop);
}

/* Keeps freed pages in the process. Batches and chunks of the journal are large and frequent, and
 * returning their pages to the system each time costs several times as much as filling them. */
static void keep_free_memory(void)
{
    mallopt(M_MMAP_THRESHOLD, 4 << 20);
    mallopt(M_TRIM_THRESHOLD, 16 << 20);
}

/* Executes the service again in the same process, so that its parent sees no exit. Programs that
 * connect meanwhile wait at the socket. */
static int start_again(int socket, char *argv[])
{
    char pid[16];
    log_info("starts_again");
    snprintf(pid, sizeof(pid), "%d", (int)getpid());
    if (setenv("LISTEN_PID", pid, 1) < 0 || setenv("LISTEN_FDS", "1", 1) < 0 ||
        (socket == SD_LISTEN_FDS_START ? fcntl(socket, F_SETFD, 0)
                                       : dup2(socket, SD_LISTEN_FDS_START)) < 0 ||
        execv("/proc/self/exe", argv) < 0)
        return report_start_error("the service cannot restart", -errno);
    return 0;
}

/* Returns the highest revision that this node has used. Its journal's tables may be behind. */
static uint64_t highest_revision(const struct pipeline *p)
{
    return MAX(model_revision(pipeline_model(p)), feed_head_revision(pipeline_feed(p)));
}

int main(int argc, char *argv[])
{
    struct options options;
    prctl(PR_SET_NAME, "clusportd"); /* after start_again() the name is "exe" */
    keep_free_memory();
    int r = options_parse(&options, argc, argv);
    if (r != 0)
        return r < 0 ? 2 : EXIT_SUCCESS;
    /* The service does this in open_loop(), because signals may be pending from before
     * start_again(). */
    if (options.print_status || options.print_running || options.recovers)
        signals_reset_inherited(NULL);
    if (options.print_status)
        return status_print(&options) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
    if (options.print_running)
        return running_print(&options) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
    if (options.recovers)
        return recover_journal(&options) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
    struct service s = {.options = &options, .listen_fd = -1};
    r = service_open(&s);
    int status = r < 0 ? EXIT_FAILURE : sd_event_loop(s.loop);
    if (status < 0)
        log_error("loop_failed error=%s", log_quote(strerror(-status)));
    _cleanup_close_ int socket = s.must_restart ? fcntl(s.socket_fd, F_DUPFD_CLOEXEC, 3) : -1;
    const uint64_t replaced = s.has_restored_journal ? highest_revision(s.pipeline) : 0;
    service_close(&s);
    /* The client of a restore has its answer, so the backup is put in place after a signal too. */
    if (s.has_restored_journal)
        backup_install_restored(&options, replaced);
    else if (s.must_restart && s.aside_prefix &&
             !set_journal_aside(options.state_dir, s.aside_prefix, false))
        return EXIT_FAILURE;
    if (s.must_restart)
        return start_again(socket, argv) < 0 ? EXIT_FAILURE : status;
    return status < 0 ? EXIT_FAILURE : status;
}
