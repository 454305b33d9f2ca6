/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request/step.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/footprint.h"

#define CONFIGURATION_PATH "/cib/configuration"

struct running_step {
    struct cib_connection *connection;
    struct plan *plan;
    struct cib_version version;
    step_done *done;
    void *context;
    int errors; /* standard error of the program */
};

static void end_running_step(struct running_step *s, enum step_outcome outcome,
                             const char *warnings)
{
    s->done(outcome, warnings, s->context);
    g_free(s);
}

/* ---- writes ---- */

static enum step_outcome explain_failed_write(struct cib_edit *e, int code)
{
    switch (abs(code)) {
    case ENOTCONN:
    case ECOMM:
    case ETIME:
    case ETIMEDOUT:
        return STEP_LOST;
    case EACCES:
    case EPERM:
        cib_edit_refuse(e, ERR_ACCESS_DENIED,
                        "Pacemaker's access rules refuse it; the service must run as root or in "
                        "group haclient");
        break;
    case pcmk_err_no_quorum:
        cib_edit_refuse(
            e, ERR_CLUSTER_NODE_NOT_READY,
            "this node has no quorum; 'corosync-quorumtool' shows which nodes are missing");
        break;
    case pcmk_err_schema_validation:
        cib_edit_refuse(e, ERR_INVALID_PARAMETER,
                        "the configuration would not be valid; 'crm_verify --live-check --verbose' "
                        "says whether it is now");
        break;
    default:
        cib_edit_refuse(e, code == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_GEN_FAILURE,
                        "Pacemaker refused the change: %s", pcmk_strerror(code));
    }
    return STEP_FAILED;
}

/* Without a match for its XPath an update fails with -ENXIO, but a removal succeeds. */
static enum step_outcome conclude_write(const struct running_step *s, int code)
{
    struct plan *p = s->plan;
    const bool is_update = cib_edit_has_update(&p->edit);
    if (!p->snapshot->tree)
        return STEP_LOST;
    const int64_t to_remove = footprint_digest_removal(&p->edit, p->snapshot->tree);
    if (!code && !is_update && to_remove != 0)
        code = -ENXIO;
    if (code == -ENXIO && cib_changes_since(p->snapshot->tree, s->version) != 0)
        return STEP_OUTDATED;
    if (code)
        return explain_failed_write(&p->edit, code);
    if (is_update)
        xmlFreeDoc(TAKE_PTR(p->edit.update)->doc);
    else
        buffer_clear(&p->edit.remove);
    p->is_half_written = true;
    p->removal_digest = to_remove;
    return STEP_DONE;
}

static void on_step_written(int code, void *step)
{
    end_running_step(step, conclude_write(step, code), NULL);
}

static int write_step(struct running_step *s)
{
    const struct cib_edit *e = &s->plan->edit;
    g_autofree char *configuration =
        g_strdup_printf("/cib[@admin_epoch='%" PRId64 "'][@epoch='%" PRId64 "']/configuration",
                        s->version.admin_epoch, s->version.epoch);
    if (cib_edit_has_update(e))
        return cib_connection_write(s->connection, CIB_WRITE_MODIFY, configuration, e->update,
                                    cib_can_create | cib_xpath, on_step_written, s);
    g_autofree char *removal = g_strndup((const char *)e->remove.data, e->remove.size);
    g_auto(GStrv) parts = g_strsplit(removal, CONFIGURATION_PATH, 0);
    g_autofree char *path = g_strjoinv(configuration, parts);
    return cib_connection_write(s->connection, CIB_WRITE_REMOVE, path, NULL,
                                cib_xpath | cib_multiple, on_step_written, s);
}

/* ---- pcs, and crm_resource, which unlike the library is the same in all versions ---- */

/* Returns the rest of the first line with this word, or the whole text if there is none. */
static char *said_after(const char *text, const char *word)
{
    const char *at = strstr(text, word);
    return at ? g_strndup(at + strlen(word), strcspn(at + strlen(word), "\n")) : g_strdup(text);
}

static char *collect_warnings(const char *text)
{
    static const char word[] = "Warning: ";
    GString *all = g_string_new(NULL);
    while ((text = strstr(text, word))) {
        text += strlen(word);
        g_string_append_printf(all, "%s%.*s", all->len ? "; " : "", (int)strcspn(text, "\n"), text);
    }
    return g_string_free(all, all->len == 0);
}

static void on_exit_of_tool(GPid pid, gint status, gpointer step)
{
    struct running_step *s = step;
    struct plan *p = s->plan;
    char text[8192];
    ssize_t size = read(s->errors, text, sizeof(text) - 1);
    close(s->errors);
    g_spawn_close_pid(pid);
    text[MAX(size, 0)] = '\0';
    cib_connection_update(s->connection); /* patches may have come while the tool ran */
    g_autofree char *warnings = p->evicts ? collect_warnings(text) : NULL;
    g_autofree char *error = said_after(text, p->evicts ? "Error: " : "");
    /* A tool that is killed, or that loses Pacemaker, may have done its work. pcs may fail after it
     * has changed some nodes. */
    const bool is_certain = !p->evicts && WIFEXITED(status) &&
                            WEXITSTATUS(status) != CRM_EX_DISCONNECT &&
                            WEXITSTATUS(status) != CRM_EX_TIMEOUT;
    if (!is_certain && plan_prepares_start(p)) {
        end_running_step(s, STEP_LOST, NULL);
        return;
    }
    if (status != 0)
        cib_edit_refuse(&p->edit, is_certain ? ERR_GEN_FAILURE : ERR_RPC_S_CALL_FAILED,
                        "%s failed: %s",
                        json_string_value(json_array_get(json_array_get(p->tools, 0), 0)), error);
    json_array_remove(p->tools, 0);
    end_running_step(s, status == 0 ? STEP_DONE : STEP_FAILED, warnings);
}

/* crm_resource could otherwise act long after the next leader has answered. pcs must finish, to
 * leave all nodes alike. */
static void tie_tool_to_adapter(void *)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

static void run_tool(struct running_step *s)
{
    const json_t *arguments = json_array_get(s->plan->tools, 0);
    const char *argv[10] = {0};
    g_autoptr(GError) error = NULL;
    GPid pid;
    for (size_t i = 0; i < json_array_size(arguments) && i < ARRAY_SIZE(argv) - 1; i++)
        argv[i] = json_string_value(json_array_get(arguments, i));
    if (g_spawn_async_with_pipes(NULL, (gchar **)argv, NULL,
                                 G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                     G_SPAWN_STDOUT_TO_DEV_NULL,
                                 s->plan->evicts ? NULL : tie_tool_to_adapter, NULL, &pid, NULL,
                                 NULL, &s->errors, &error)) {
        g_child_watch_add(pid, on_exit_of_tool, s);
        return;
    }
    cib_edit_refuse(&s->plan->edit, ERR_GEN_FAILURE, "%s%s", error->message,
                    s->plan->evicts
                        ? "; install pcs and set it up with 'pcs host auth' and the names of all "
                          "nodes. Where crmsh manages the cluster: 'crm cluster remove NODE'"
                        : "");
    end_running_step(s, STEP_FAILED, NULL);
}

void step_take(struct cib_connection *connection, struct plan *p, struct cib_version version,
               step_done *done, void *context)
{
    struct running_step *s = g_new(struct running_step, 1);
    *s = (struct running_step){
        .connection = connection, .plan = p, .version = version, .done = done, .context = context};
    if (json_array_size(p->tools) > 0) {
        run_tool(s);
        return;
    }
    const int error = write_step(s);
    if (error < 0)
        on_step_written(error, s);
}
