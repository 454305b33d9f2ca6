/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/recovery.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "base/log.h"
#include "pacemaker-adapter/cib/xml.h"

#define MAX_STEPS 4
#define MAX_OUTPUT_SIZE 65536
#define MAX_REASON_LENGTH 200
#define OCF_NOT_RUNNING 7

struct recovery_step {
    GPid pid;
    int output; /* a file in memory with the output of a check, or -1 for the other step */
    char *id;
    recovery_ended *ended; /* NULL after recovery_cancel() */
    void *context;
};

static unsigned step_count; /* number of steps that are neither ended nor cancelled */

/* Returns the agent's exit reason, or "". */
static char *read_agent_reason(int fd)
{
    g_autofree char *text = g_malloc(MAX_OUTPUT_SIZE);
    const ssize_t size = pread(fd, text, MAX_OUTPUT_SIZE, 0);
    xmlDoc *doc = NULL;
    if (size <= 0 || cib_parse(text, (size_t)size, &doc) < 0)
        return g_strdup("");
    const xmlNode *action = cib_first(xmlDocGetRootElement(doc), "resource-agent-action");
    const char *said = cib_attribute(cib_first(action, "agent-status"), "reason");
    char *reason = g_utf8_substring(
        said ? said : "", 0, said ? MIN(g_utf8_strlen(said, -1), (glong)MAX_REASON_LENGTH) : 0);
    xmlFreeDoc(doc);
    return reason;
}

static void on_recovery_step_exit(GPid pid, gint status, gpointer context)
{
    struct recovery_step *s = context;
    const bool is_check = s->output >= 0;
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    const enum recovery_outcome outcome = code == (is_check ? OCF_NOT_RUNNING : 0) ? RECOVERY_DONE
                                          : code == 0 ? RECOVERY_RUNS
                                                      : RECOVERY_UNCLEAR;
    g_autofree char *reason = is_check ? read_agent_reason(s->output) : g_strdup("");
    g_spawn_close_pid(pid);
    if (is_check)
        close(s->output);
    /* The agent's reason may contain a secret, which only the service can hide. */
    if (s->ended && outcome == RECOVERY_UNCLEAR)
        log_warning("left_to_monitor resource=%s option=%s exit_code=%d", log_quote(s->id),
                    is_check ? "--force-check" : "--fail", code);
    if (s->ended) {
        g_autofree char *unclear = g_strdup_printf(
            "left to the monitor, because a check exited with %d instead of 7", code);
        step_count--;
        s->ended(s->context, outcome, outcome == RECOVERY_UNCLEAR ? unclear : reason);
    }
    g_free(s->id);
    g_free(s);
}

/* The next adapter decides again, so a late report of this one would be a second failure. */
static void end_with_adapter(gpointer)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

/* Takes `output`. */
static struct recovery_step *start_recovery_step(const char *const *argv, const char *id,
                                                 int output, recovery_ended *ended, void *context)
{
    const GSpawnFlags flags = G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                              G_SPAWN_STDERR_TO_DEV_NULL |
                              (output < 0 ? G_SPAWN_STDOUT_TO_DEV_NULL : 0);
    g_autoptr(GError) error = NULL;
    GPid pid;
    if (!g_spawn_async_with_fds(NULL, (gchar **)argv, NULL, flags,
                                output < 0 ? end_with_adapter : NULL, NULL, &pid, -1, output, -1,
                                &error)) {
        log_warning("left_to_monitor resource=%s reason=%s", log_quote(id),
                    log_quote(error->message));
        if (output >= 0)
            close(output);
        return NULL;
    }
    struct recovery_step *s = g_new(struct recovery_step, 1);
    *s = (struct recovery_step){pid, output, g_strdup(id), ended, context};
    step_count++;
    g_child_watch_add(pid, on_recovery_step_exit, s);
    return s;
}

/* Without an interval the agent would take the check for a probe, in which many agents answer
 * "not running" to any error. */
struct recovery_step *recovery_check(const char *id, const char *node, int64_t interval_ms,
                                     recovery_ended *ended, void *context)
{
    g_autofree char *interval = g_strdup_printf("CRM_meta_interval=%" PRId64, interval_ms);
    g_autofree char *on_node = g_strdup_printf("CRM_meta_on_node=%s", node);
    const char *const argv[] = {"crm_resource",    "--force-check", "--resource", id,
                                "--output-as=xml", interval,        on_node,      NULL};
    const int output = memfd_create("check", MFD_CLOEXEC);
    return output < 0 ? NULL : start_recovery_step(argv, id, output, ended, context);
}

struct recovery_step *recovery_fail(const char *id, const char *node, recovery_ended *ended,
                                    void *context)
{
    const char *const argv[] = {"crm_resource", "--fail", "--resource", id, "--node", node, NULL};
    return start_recovery_step(argv, id, -1, ended, context);
}

/* A check runs to its end, because crm_resource enforces the agent's time limit. */
void recovery_cancel(struct recovery_step *step)
{
    if (!step)
        return;
    if (step->output < 0)
        kill(step->pid, SIGKILL);
    step->ended = NULL;
    step_count--;
}

bool recovery_has_capacity(void)
{
    return step_count < MAX_STEPS;
}
