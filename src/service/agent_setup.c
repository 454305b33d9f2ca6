/* SPDX-License-Identifier: MIT */
#include "service/agent_setup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/container.h"
#include "agent/scratch.h"
#include "base/child.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/paths.h"
#include "base/safe_path.h"
#include "base/text.h"

#define LIMITER "clusport/.attend"
#define LIMITER_LEAST_LIFE_MS 1000

int agent_setup_socket(const struct options *o)
{
    char here[PATH_MAX] = "";

    if (o->use_pacemaker)
        return 0;
    if (strcmp(o->socket_path, DEFAULT_SOCKET) == 0)
        return unsetenv("CLUSPORT_SOCKET") == 0 ? 0 : -errno;
    if (o->socket_path[0] != '/' && !getcwd(here, sizeof(here)))
        return -errno;
    _cleanup_free_ char *path = text_format("%s%s%s", here, *here ? "/" : "", o->socket_path);
    return path && setenv("CLUSPORT_SOCKET", path, 1) == 0 ? 0 : -ENOMEM;
}

/* A private service has both a socket and a state directory of its own. Addresses on the host's
 * network outlive a container and its /run, and would count as foreign without their notes. */
static bool runs_applications_of_machine(const struct options *o)
{
    return !o->use_pacemaker && geteuid() == 0 && !container_ends_with_service() &&
           !container_has_host_network() &&
           (strcmp(o->socket_path, DEFAULT_SOCKET) == 0 ||
            strcmp(o->state_dir, DEFAULT_STATE_DIR) == 0);
}

void agent_setup_directory(const struct options *o)
{
    const int r = runs_applications_of_machine(o) ? scratch_choose_memory(o->state_dir) : 0;

    if (r < 0)
        log_warning("agents_not_in_memory error=%s consequence=%s", log_quote(strerror(-r)),
                    log_quote("their files stay on the disk, so applications depend on it"));
}

/* ---- the limiter of the agents' output ---- */

static int64_t limiter_started_ms;

/* Returns the malloc'ed path of the limiter in one of these directories, or NULL. */
static char *find_limiter(const char *ocf_path)
{
    for (const char *at = ocf_path; at && *at;) {
        const size_t length = strcspn(at, ":");
        _cleanup_free_ char *path = text_format("%.*s/" LIMITER, (int)length, at), *why = NULL;

        if (path && access(path, X_OK) == 0 && safe_path_check(path, &why) != -EPERM)
            return TAKE_PTR(path);
        at += length + (at[length] == ':');
    }
    return NULL;
}

static void report_missing_limiter(const char *error)
{
    log_warning("output_not_limited program=" LIMITER " error=%s consequence=%s", log_quote(error),
                log_quote("a daemon that writes to its agent's output can fill /run"));
}

static int on_limiter_exit(sd_event_source *source, int, uint32_t, void *options)
{
    sd_event *loop = sd_event_source_get_event(source);

    sd_event_source_set_floating(source, false); /* this frees it, and closes the pipe */
    if (clock_now_ms(CLOCK_MONOTONIC) - limiter_started_ms < LIMITER_LEAST_LIFE_MS)
        report_missing_limiter("it has exited immediately");
    else
        agent_setup_limiter(options, loop);
    return 0;
}

/* Each of the two processes sees at a pipe when the other one has exited. */
static int start_limiter(const struct options *o, sd_event *loop)
{
    _cleanup_(sd_event_source_unrefp) sd_event_source *source = NULL;
    _cleanup_free_ char *path = find_limiter(o->ocf_path), *scratch = NULL;
    int ends[2];
    pid_t pid;

    if (!path && !(path = find_limiter(DEFAULT_OCF_PATH)))
        return -ENOENT;
    int r = scratch_prepare(o->state_dir, &scratch);
    if (r < 0)
        return r;
    _cleanup_free_ char *variable = text_format("HA_RSCTMP=%s", scratch);
    if (!variable || pipe2(ends, O_CLOEXEC) < 0)
        return variable ? -errno : -ENOMEM;
    _cleanup_close_ int its_end = ends[0], own_end = ends[1];
    r = child_spawn(&(struct child_program){.path = path,
                                            .argv = (char *[]){path, "--limit-output", NULL},
                                            .envp = (char *[]){variable, NULL},
                                            .standard = {its_end, -1, -1},
                                            .is_detached = true},
                    &pid);
    if (r < 0)
        return r;
    child_reap(pid, NULL); /* it continues in a child */
    limiter_started_ms = clock_now_ms(CLOCK_MONOTONIC);
    r = sd_event_add_io(loop, &source, own_end, 0, on_limiter_exit, (void *)o);
    if (r < 0)
        return r;
    sd_event_source_set_io_fd_own(source, true);
    TAKE_FD(own_end);
    return sd_event_source_set_floating(source, true);
}

void agent_setup_limiter(const struct options *o, sd_event *loop)
{
    const int r = runs_applications_of_machine(o) ? start_limiter(o, loop) : 0;

    if (r < 0)
        report_missing_limiter(strerror(-r));
}
