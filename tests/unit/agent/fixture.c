/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "support/count.h"

#include <dirent.h>
#include <ftw.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "agent/container.h"
#include "base/macro.h"
#include "support/service.h"
#include "support/test.h"

#define CHECK_WAIT_USEC 10000000u

static void on_done(void *context, uint64_t operation, int exit_code, const char *detail,
                    struct failure)
{
    struct agent_fixture *f = context;

    f->results++;
    f->result_id = operation;
    f->exit_code = exit_code;
    snprintf(f->detail, sizeof(f->detail), "%s", detail);
}

static void on_check(void *context, const char *resource_id)
{
    struct agent_fixture *f = context;

    assert_string_equal(resource_id, RESOURCE_ID);
    f->checks++;
}

static void on_said(void *context, const char *resource_id, const char *line)
{
    struct agent_fixture *f = context;

    assert_string_equal(resource_id, RESOURCE_ID);
    snprintf(f->said, sizeof(f->said), "%s", line);
    f->said_count++;
}

void scratch_path(struct agent_fixture *f, const char *name, char out[256])
{
    char boot[64] = "";
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");

    assert_non_null(file);
    assert_non_null(fgets(boot, sizeof(boot), file));
    fclose(file);
    boot[strcspn(boot, "\n")] = '\0';
    const uint64_t container = container_start_ticks();
    if (container > 0)
        snprintf(boot + strlen(boot), sizeof(boot) - strlen(boot), "-%llu",
                 (unsigned long long)container);
    snprintf(out, 256, "%s.agents/%s/%s", f->state_dir, boot, name);
}

void end_agents(struct agent_fixture *f)
{
    char path[256];
    int pid;

    scratch_path(f, "", path);
    DIR *d = opendir(path);
    assert_non_null(d);
    for (const struct dirent *e; (e = readdir(d));)
        if (sscanf(e->d_name, "operation-%d-", &pid) == 1 && pid > 1)
            kill(-pid, SIGKILL);
    closedir(d);
}

struct agent_runner *make_runner(struct agent_fixture *f)
{
    struct agent_runner *runner = NULL;
    char path[512];

    snprintf(path, sizeof(path), "%s/ocf:%s:%s:/usr/lib/ocf/resource.d", f->folder,
             source_path("tests/support/ocf"), built_path("agents"));
    assert_int_equal(agent_runner_create(f->loop,
                                         &(struct agent_options){.ocf_path = path,
                                                                 .state_dir = f->state_dir,
                                                                 .node_name = "node1",
                                                                 .cluster_name = "testcluster",
                                                                 .check = on_check,
                                                                 .said = on_said,
                                                                 .check_context = f},
                                         on_done, f, &runner),
                     0);
    return runner;
}

void restart_runner(struct agent_fixture *f)
{
    agent_runner_destroy(f->runner);
    f->runner = make_runner(f);
}

void take_events(struct agent_fixture *f)
{
    while (sd_event_run(f->loop, 0) > 0)
        ;
}

int agent_fixture_setup(void **state)
{
    struct agent_fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    f->descriptors = count_descriptors();
    f->resource_id = RESOURCE_ID;
    snprintf(f->folder, sizeof(f->folder), "/tmp/clusport-agent-XXXXXX");
    assert_non_null(mkdtemp(f->folder));
    snprintf(f->state_dir, sizeof(f->state_dir), "%s/state", f->folder);
    assert_int_equal(mkdir(f->state_dir, 0700), 0);
    assert_true(sd_event_new(&f->loop) >= 0);
    f->runner = make_runner(f);
    *state = f;
    return 0;
}

int agent_fixture_teardown(void **state)
{
    struct agent_fixture *f = *state;

    agent_runner_destroy(f->runner);
    end_agents(f);
    sd_event_unref(f->loop);
    property_table_fini(&f->properties);
    remove_tree(f->folder);
    /* Threads of the runner may still be ending. */
    for (const time_t end = time(NULL) + 10; count_descriptors() > f->descriptors; sched_yield())
        if (time(NULL) > end)
            fail_msg("a descriptor is still open");
    free(f);
    return 0;
}

int begin(struct agent_fixture *f, enum operation_kind kind, const char *definition,
          uint32_t timeout_ms)
{
    struct resource_type type = {.definition = (char *)definition,
                                 .looks_alive_ms = 5000,
                                 .is_alive_ms = 60000,
                                 .pending_timeout_ms = 30000};
    struct agent_task task = {
        .id = ++f->last_id,
        .kind = kind,
        .timeout_ms = timeout_ms,
        .resource_id = (char *)f->resource_id,
        .resource_name = (char *)"Resource one",
        .properties = f->properties,
    };

    return agent_start(f->runner, &task, &type);
}

void await_result(struct agent_fixture *f)
{
    unsigned before = f->results;

    while (f->results == before)
        if (!f->pass_time || !f->pass_time())
            assert_true(sd_event_run(f->loop, UINT64_MAX) >= 0);
    assert_int_equal(f->results, before + 1);
}

void await_check(struct agent_fixture *f, unsigned before)
{
    while (f->checks == before)
        assert_true(sd_event_run(f->loop, CHECK_WAIT_USEC) > 0);
}

void await_watched(struct agent_fixture *f, const char *expected)
{
    for (bool is_watched = false; !is_watched;) {
        _cleanup_free_ char *watched = agent_describe_watch(f->runner, RESOURCE_ID);
        is_watched = watched && strcmp(watched, expected) == 0;
        if (!is_watched && sd_event_run(f->loop, CHECK_WAIT_USEC) <= 0)
            fail_msg("watched is %s, not %s", watched ? watched : "nothing", expected);
    }
}

int run(struct agent_fixture *f, enum operation_kind kind, const char *definition)
{
    assert_int_equal(begin(f, kind, definition, 20000), 0);
    await_result(f);
    assert_int_equal(f->result_id, f->last_id);
    return f->exit_code;
}

void install_own_agent(struct agent_fixture *f, const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/ocf", f->folder);
    mkdir(path, 0755);
    snprintf(path, sizeof(path), "%s/ocf/%.*s", f->folder, (int)strcspn(name, "/"), name);
    mkdir(path, 0755);
    snprintf(path, sizeof(path), "%s/ocf/%s", f->folder, name);
    write_text(path, text);
    assert_int_equal(chmod(path, 0755), 0);
}

void act(struct agent_fixture *f, const char *what)
{
    assert_int_equal(property_set_text(&f->properties, "act", what), 0);
}

void write_text(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    assert_true(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

void write_pid(const char *path, pid_t pid)
{
    char line[32];

    snprintf(line, sizeof(line), "%d\n", pid);
    write_text(path, line);
}

pid_t read_pid_at(const char *path)
{
    char line[128];

    assert_true(read_file(path, line, sizeof(line)));
    return (pid_t)strtol(line, NULL, 10);
}

pid_t read_pid(struct agent_fixture *f, const char *name)
{
    char path[256];

    scratch_path(f, name, path);
    return read_pid_at(path);
}

bool is_gone(pid_t pid)
{
    _cleanup_close_ int fd = pidfd_open(pid, 0);

    return fd < 0 || poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 10000) == 1;
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    remove(path);
    return 0;
}

void remove_tree(const char *path)
{
    nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

static bool try_read(const char *path, char *out, size_t size)
{
    FILE *file = fopen(path, "re");
    bool whole = false;

    if (!file)
        return false;
    whole = fgets(out, (int)size, file) && strchr(out, '\n');
    fclose(file);
    if (whole)
        out[strcspn(out, "\n")] = '\0';
    return whole;
}

bool read_file(const char *path, char *out, size_t size)
{
    char folder[256], event[4096];
    _cleanup_close_ int watch = inotify_init1(IN_CLOEXEC);

    snprintf(folder, sizeof(folder), "%.*s", (int)(strrchr(path, '/') - path), path);
    if (watch < 0 || inotify_add_watch(watch, folder, IN_CLOSE_WRITE | IN_MOVED_TO) < 0)
        return false;
    while (!try_read(path, out, size))
        if (read(watch, event, sizeof(event)) < 0)
            return false;
    return true;
}

/* Reaps all children, and ends with the result of this one. */
_Noreturn static void exit_with_child(pid_t child)
{
    int status;
    pid_t ended;

    while ((ended = wait(&status)) != child)
        if (ended < 0)
            _exit(1);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

bool hide_other_processes(void)
{
    if (unshare(CLONE_NEWPID | CLONE_NEWNS) < 0)
        return false;
    const pid_t init = fork();
    if (init != 0)
        exit_with_child(init);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
        mount("proc", "/proc", "proc", 0, NULL) < 0) {
        perror("mounting /proc");
        _exit(1);
    }
    const pid_t test = fork();
    if (test != 0)
        exit_with_child(test);
    return true;
}
