/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request/joiner.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/log.h"
#include "pacemaker-adapter/plan/joining.h"

/* The pause after a run lets its patch arrive. It doubles after each failure. */
#define MIN_PAUSE_MS 500u
#define MAX_PAUSE_MS 600000u

struct joiner {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct pacing *pacing;
    guint wait; /* source that waits for cibadmin or for the end of the pause, or 0 */
    unsigned pause_ms;
};

static gboolean on_joiner_rested(gpointer joiner)
{
    struct joiner *j = joiner;
    cib_connection_update(j->connection);
    j->wait = 0;
    joiner_advance(j);
    return G_SOURCE_REMOVE;
}

/* `failure` is NULL after a success. */
static void pause_joiner(struct joiner *j, const char *failure)
{
    if (failure)
        log_warning("group_not_joined reason=%s consequence=%s", log_quote(failure),
                    log_quote("the new member runs beside its group until the next attempt"));
    j->pause_ms = failure ? MIN(2 * j->pause_ms, MAX_PAUSE_MS) : MIN_PAUSE_MS;
    j->wait = g_timeout_add(j->pause_ms, on_joiner_rested, j);
}

static void on_cibadmin_exit(GPid pid, gint status, gpointer joiner)
{
    struct joiner *j = joiner;
    g_spawn_close_pid(pid);
    if (status == 0)
        pacing_note_write(j->pacing);
    pause_joiner(j, status == 0 ? NULL : "cibadmin failed, or the configuration changed meanwhile");
}

/* Returns a file in memory with the patch, or -errno. An argument would show the passwords in
 * it. */
static int open_patch_file(xmlDoc *patch)
{
    xmlChar *text = NULL;
    int size = 0;
    _cleanup_close_ int fd = memfd_create("patch", MFD_CLOEXEC);
    if (fd < 0)
        return -errno;
    xmlDocDumpMemory(patch, &text, &size);
    const bool is_written = text && pwrite(fd, text, (size_t)size, 0) == size;
    xmlFree(text);
    return is_written ? TAKE_FD(fd) : -ENOMEM;
}

static void move_into_group(struct joiner *j, const struct cib_resource *member)
{
    static const char *const argv[] = {"cibadmin", "--patch", "--xml-pipe", NULL};
    const GSpawnFlags flags = G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                              G_SPAWN_STDOUT_TO_DEV_NULL | G_SPAWN_STDERR_TO_DEV_NULL;
    g_autoptr(GError) error = NULL;
    GPid pid;
    xmlDoc *patch = joining_create_patch(j->snapshot, member);
    _cleanup_close_ int input = open_patch_file(patch);
    xmlFreeDoc(patch);
    if (input < 0)
        pause_joiner(j, strerror(-input));
    else if (g_spawn_async_with_fds(NULL, (gchar **)argv, NULL, flags, NULL, NULL, &pid, input, -1,
                                    -1, &error))
        j->wait = g_child_watch_add(pid, on_cibadmin_exit, j);
    else
        pause_joiner(j, error->message);
}

void joiner_advance(struct joiner *j)
{
    if (j->wait || !j->snapshot->tree || !cluster_snapshot_may_write(j->snapshot))
        return;
    const struct cib_resource *member = joining_find_ready(j->snapshot);
    if (member && !pacing_must_wait(j->pacing))
        move_into_group(j, member);
}

struct joiner *joiner_create(const struct cluster_snapshot *snapshot,
                             struct cib_connection *connection, struct pacing *pacing)
{
    struct joiner *j = g_new(struct joiner, 1);
    *j = (struct joiner){
        .snapshot = snapshot, .connection = connection, .pacing = pacing, .pause_ms = MIN_PAUSE_MS};
    return j;
}

void joiner_destroy(struct joiner *j)
{
    g_clear_handle_id(&j->wait, g_source_remove);
    g_free(j);
}
