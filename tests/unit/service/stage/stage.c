/* SPDX-License-Identifier: MIT */
/* Runs the service's loop step by step. The linker sends the calls of each function here with the prefix __wrap_ to it. */
#include "stage.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <time.h>

#include "base/guid.h"
#include "base/log.h"
#include "base/worker.h"
#include "service/node/timed_read.h"
#include "service/pipeline_internal.h"
#include "service/shutdown.h"
#include "support/no_memory.h"
#include "support/threads.h"
#include "unit/journal/unseal.h"

#define MAX_WORDS 24
#define BEGIN_NS (1700000000123 * NS_PER_MS) /* Tuesday 2023-11-14 22:13:20 UTC */
#define UPTIME_NS (1000456 * NS_PER_MS)

struct settings set;
struct service *service;
struct buffer said;
bool is_rehearsal;

static void say_list(const char *format, va_list args)
{
    AS_STAGE;
    _cleanup_free_ char *text = NULL;
    if (vasprintf(&text, format, args) < 0)
        abort();
    buffer_append(&said, text, strlen(text));
}

void say(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    say_list(format, args);
    va_end(args);
}

static void print_said(void)
{
    if (said.size > 0)
        fwrite(said.data, 1, said.size, stdout);
    buffer_fini(&said);
}

void give_up(const char *problem, const char *word)
{
    print_said();
    fflush(stdout);
    fprintf(stderr, "stage: %s: %s\n", problem, word ? word : "");
    _exit(3);
}

uint32_t number_of(const char *word)
{
    char *end = "";
    const unsigned long number = word ? strtoul(word, &end, 0) : 0;
    if (*end)
        give_up("this is no number", word);
    return (uint32_t)number;
}

/* ---- the machine ---- */

WRAP(time_t, time, time_t *ret)
{
    return ret ? __real_time(ret) : (time_t)(clock_now_ns(CLOCK_REALTIME) / NS_PER_S);
}

/* No scenario loses power. These two also replace the calls of SQLite. */
__attribute__((visibility("default"))) int fsync(int fd)
{
    return fd < 0 ? -1 : 0;
}

__attribute__((visibility("default"))) int fdatasync(int fd)
{
    return fsync(fd);
}

WRAP(int, gethostname, char *name, size_t size)
{
    snprintf(name, size, "n1.example.org");
    return 0;
}

/* C libraries have different texts. */
WRAP(char *, strerror, int error)
{
    static char text[20];
    snprintf(text, sizeof(text), "errno %d", error);
    return text;
}

WRAP(uid_t, geteuid, void)
{
    return set.uid && service_runs ? set.uid : __real_geteuid();
}

/* <grp.h> cannot be included, because the model has a struct group too. */
void *__real_getgrnam(const char *name), *__wrap_getgrnam(const char *name);
void *__wrap_getgrnam(const char *name)
{
    return __real_getgrnam(*set.group ? set.group : name);
}

WRAP(int, guid_make, char ret[GUID_TEXT_SIZE])
{
    static unsigned count;
    count += !is_rehearsal;
    snprintf(ret, GUID_TEXT_SIZE, "new-%u", count);
    return 0;
}

WRAP(void, log_write, enum log_level level, const char *format, ...)
{
    va_list args;
    say("%s: ", level == LOG_LEVEL_ERROR     ? "error"
                : level == LOG_LEVEL_WARNING ? "warning"
                                             : "log");
    va_start(args, format);
    say_list(format, args);
    va_end(args);
    say("\n");
}

WRAP(int, sd_notify, int, const char *state)
{
    say("systemd: %.*s\n", (int)strcspn(state, "\n"), state);
    return is_set_to_fail("sd_notify") ? -ENOMEM : 1;
}

WRAP(int, execv, const char *path, char *const[])
{
    say("executes %s with %s\n", path,
        sd_listen_fds(0) == 1 && sd_is_socket_unix(SD_LISTEN_FDS_START, 0, 1, "socket", 0) > 0
            ? "its socket"
            : "no socket");
    sigset_t pending;
    sigpending(&pending);
    for (int number = 1; number <= SIGTERM; number++)
        if (sigismember(&pending, number) == 1)
            say("signal %d waits for it\n", number);
    return is_set_to_fail("execv") ? -1 : 0;
}

static void (*on_machine_state)(void *context, bool shuts_down);

WRAP(int, shutdown_ask, sd_event *, void (*answer)(void *context, bool shuts_down), void *,
     struct shutdown **ret)
{
    AS_STAGE;
    if (is_set_to_fail("shutdown_ask"))
        return -ENOMEM;
    *ret = calloc(1, 256); /* has no bus and no timer for shutdown_free() */
    say("systemd is asked whether the machine shuts down\n");
    on_machine_state = answer;
    return 0;
}

WRAP(void, shutdown_hold, struct shutdown *s)
{
    PRE(s);
    say("systemd is told to wait\n");
}

static void (*on_pacemaker_stop)(void *context);

WRAP(void, shutdown_await_pacemaker, struct shutdown *s, void (*done)(void *context))
{
    PRE(s);
    on_pacemaker_stop = done;
}

static bool (*is_trusted)(void *context, const struct principal *client);

WRAP(int, rpc_server_create, const struct rpc_server_options *options, struct rpc_server **ret)
{
    struct rpc_server_options o = *options;
    if (is_set_to_fail("rpc_server_create"))
        return -ENOMEM;
    is_trusted = o.trusted;
    service = o.context;
    service->run = 0xabc;
    service->access.owner[0] = '\0'; /* whoever runs the test */
    o.transports = client_transports;
    return __real_rpc_server_create(&o, ret);
}

/* ---- threads ---- */

static struct worker_job *jobs, **jobs_end = &jobs;

WRAP(void, worker_submit, struct worker *, struct worker_job *job)
{
    job->next = NULL;
    *jobs_end = job;
    jobs_end = &job->next;
}

static void end_first_job(bool runs)
{
    struct worker_job *job = jobs;
    jobs = job->next;
    if (!jobs)
        jobs_end = &jobs;
    if (runs)
        job->run(job);
    job->done(job);
}

/* By the scenario's clock the patience would be over before an idle thread has ended. */
WRAP(bool, worker_abandon, struct worker *w, unsigned)
{
    while (jobs)
        end_first_job(false);
    worker_destroy(w);
    return true;
}

/* The kernel does not know the scenario's clock, by which no device hangs. */
WRAP(bool, timed_read_await, struct timed_read *r, void *ret)
{
    WAIT_WHILE(!__real_timed_read_await(r, ret));
    return true;
}

/* ---- the loop ---- */

static sd_event_source *timer_of(bool is_disk)
{
    return is_disk ? service->pipeline->retry : service->own_again;
}

static bool is_timer_set[2];

/* Stops a timer that the service has just set, until the step `timer`. */
static void hold_timer(bool is_disk)
{
    sd_event_source *timer = timer_of(is_disk);
    uint64_t due = 0, now = 0;
    if (!timer || sd_event_source_get_enabled(timer, NULL) <= 0 ||
        sd_event_source_get_time(timer, &due) < 0 || due == 1)
        return;
    sd_event_now(service->loop, CLOCK_MONOTONIC, &now);
    say("timer: %s in %u ms\n", is_disk ? "disk" : "own", (unsigned)((due - now) / 1000));
    sd_event_source_set_enabled(timer, SD_EVENT_OFF);
    is_timer_set[is_disk] = true;
}

static void play_timer(char **words)
{
    const bool is_disk = strcmp(words[0], "disk") == 0;
    if (!is_timer_set[is_disk])
        give_up("the timer is not set", words[0]);
    is_timer_set[is_disk] = false;
    sd_event_source_set_time(timer_of(is_disk), 1);
    sd_event_source_set_enabled(timer_of(is_disk), SD_EVENT_ONESHOT);
}

static void watch_feed(void)
{
    static uint64_t head;
    static bool lacks_quorum;
    const struct feed *f = pipeline_feed(service->pipeline);
    if (set.trace && feed_head_revision(f) != head)
        say("feed: up to %u\n", (unsigned)feed_head_revision(f));
    head = feed_head_revision(f);
    if (lacks_quorum == feed_has_quorum(f))
        say("feed: %s\n", lacks_quorum ? "quorum" : "no quorum");
    lacks_quorum = !feed_has_quorum(f);
}

static bool has_ended(void)
{
    return sd_event_get_state(service->loop) == SD_EVENT_FINISHED;
}

static int on_woken(sd_event_source *, void *)
{
    return 0;
}

/* Makes the loop dispatch an event, as it does whenever the real engine, replication or threads report something. */
static void wake_loop(void)
{
    sd_event_add_defer(service->loop, NULL, on_woken, NULL);
}

static bool run_once(void)
{
    if (sd_event_run(service->loop, 0) > 0)
        return true;
    if (jobs && !set.hold_threads)
        end_first_job(true);
    else if (!run_replication())
        return false;
    wake_loop();
    return true;
}

void settle(void)
{
    for (bool is_busy = true; is_busy && !has_ended();) {
        hold_timer(true);
        hold_timer(false);
        service_runs = true;
        is_busy = run_once();
        service_runs = false;
        watch_feed();
        is_busy |= hear_replies();
    }
}

/* ---- steps ---- */

static void play_set(char **words)
{
#define NUMBER(name)                                                                               \
    if (strcmp(words[0], #name) == 0)                                                              \
        set.name = number_of(words[1]);                                                            \
    else
#define TEXT(name)                                                                                 \
    if (strcmp(words[0], #name) == 0)                                                              \
        snprintf(set.name, sizeof(set.name), "%s", words[1]);                                      \
    else
    SETTINGS(NUMBER, TEXT) give_up("there is no such setting", words[0]);
}

static void play_wait(char **words)
{
    clock_skip_to_us(frozen_clock_us() + number_of(words[0]) * UINT64_C(1000000));
}

static void play_signal(char **words)
{
    raise((int)number_of(words[0]));
}

static void play_step(char **words);

/* Plays a step after the loop has read a signal, and before it handles it. */
static void play_late_signal(char **words)
{
    play_signal(words);
    if (sd_event_prepare(service->loop) == 0)
        sd_event_wait(service->loop, 0);
    play_step(words + 1);
    sd_event_dispatch(service->loop);
}

static void play_machine(char **words)
{
    on_machine_state(service, number_of(words[0]));
}

static void play_pacemaker_stop(char **)
{
    on_pacemaker_stop(service);
}

static void play_options(char **)
{
    const struct pipeline_options *o = &service->pipeline->options;
    const char *const texts[] = {
        o->engine.cluster_name, o->engine.node_name, o->engine.state_dir,
        o->engine.types_path,   o->engine.ocf_path,  o->engine.adapter,
        o->engine.networks,     o->group_module,     service->options->remote_user};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        say("%s ", texts[i] ? texts[i] : "-");
    say("\nkeeps %" PRIu64 " changes and %" PRIu64 " bytes; the feed has %u\n", o->keep_changes,
        o->keep_bytes, o->feed_size);
}

static void play_logins(char **words)
{
    say("%u logins wait\n", service->remote_lookup_count);
    service->remote_lookup_count = number_of(words[0]);
}

static void play_trust(char **)
{
    struct principal *p = principal_create(1);
    for (unsigned i = 0; i < 4; i++) {
        p->local = i < 2;
        p->groups[0] = i % 2 ? service->access.read_gid : service->access.admin_gid;
        say("%s %s: %s\n", p->local ? "local" : "remote", i % 2 ? "reader" : "admin",
            is_trusted(service, p) ? "trusted" : "not trusted");
    }
    principal_unref(p);
}

static void play_sql(char **words)
{
    sqlite3 *db = NULL;
    if (sqlite3_open(words[0], &db) != SQLITE_OK ||
        sqlite3_exec(db, words[1], NULL, NULL, NULL) != SQLITE_OK)
        give_up("SQLite refuses it", sqlite3_errmsg(db));
    sqlite3_close(db);
}

static void play_unseal(char **words)
{
    char lock[200];
    play_sql((char *[]){words[0], (char[]){UNSEAL_SQL}});
    snprintf(lock, sizeof(lock), "%s-lock", words[0]);
    unlink(lock);
}

static void play_shell(char **words)
{
    char line[500];
    FILE *f = popen(words[0], "r");
    while (fgets(line, sizeof(line), f))
        say("%s", line);
    if (pclose(f) != 0)
        say("fails\n");
}

static void play_step(char **words)
{
    static const struct {
        const char *name;
        void (*play)(char **words);
        bool is_event; /* it stands for something that the loop would dispatch */
    } steps[] = {
        {"set", play_set},
        {"wait", play_wait},
        {"client", play_client},
        {"hang-up", play_hang_up},
        {"timer", play_timer},
        {"signal", play_signal},
        {"late-signal", play_late_signal},
        {"logins", play_logins},
        {"trust", play_trust},
        {"sql", play_sql},
        {"unseal", play_unseal},
        {"options", play_options},
        {"shell", play_shell},
        {"machine", play_machine, true},
        {"pacemaker-stops", play_pacemaker_stop, true},
        {"engine", play_engine, true},
        {"peers", play_peers, true},
        {"stored", play_stored, true},
    };
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        if (strcmp(words[0], steps[i].name) != 0)
            continue;
        steps[i].play(words + 1);
        if (steps[i].is_event)
            wake_loop();
        return;
    }
    if (!play_call(words))
        give_up("there is no such step", words[0]);
}

/* Plays the lines of the input, whose words are separated by tabs. A form feed ends the output of each. */
static void play_steps(void)
{
    _cleanup_free_ char *line = NULL;
    size_t capacity = 0;
    for (;;) {
        char *words[MAX_WORDS] = {0};
        if (service)
            settle();
        if (service && has_ended())
            return;
        print_said();
        putchar('\f');
        if (getline(&line, &capacity, stdin) < 0)
            return;
        line[strcspn(line, "\n")] = '\0';
        char *rest = line;
        for (size_t i = 0; rest && i < MAX_WORDS - 1; i++)
            words[i] = strsep(&rest, "\t");
        play_step(words);
    }
}

static bool is_cut_short; /* the scenario has ended before the service */

WRAP(int, sd_event_loop, sd_event *loop)
{
    int code = 0;
    play_steps();
    is_cut_short = !has_ended();
    sd_event_get_exit_code(loop, &code);
    return code;
}

/* Leaves out sockets, because a thread may still be closing one. */
static unsigned count_open_files(void)
{
    unsigned count = 0;
    struct stat st;
    for (int fd = 0; fd < 256; fd++)
        count += fstat(fd, &st) == 0 && !S_ISSOCK(st.st_mode);
    return count;
}

int __real_main(int argc, char *argv[]), __wrap_main(int argc, char *argv[]);
int __wrap_main(int argc, char *argv[])
{
    clock_freeze_system(BEGIN_NS, UPTIME_NS);
    const unsigned files = count_open_files();
    fail_allocations_if(should_allocation_fail);
    for (; argc > 3 && strcmp(argv[argc - 3], "set") == 0; argv[argc -= 3] = NULL)
        play_set(argv + argc - 2);
    const int code = __real_main(argc, argv);
    hear_replies();
    end_clients();
    service = NULL;
    if (count_open_files() != files)
        say("error: files stay open\n");
    if (is_cut_short && (said.size == 0 || !memmem(said.data, said.size, "error: ", 7))) {
        buffer_fini(&said);
        return 0;
    }
    say("exit %d\n", code);
    play_steps();
    return 0;
}
