/* SPDX-License-Identifier: MIT */
#include "service/backup.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/safe_path.h"
#include "base/text.h"
#include "change/property_list.h"
#include "journal/entries.h"
#include "service/batch.h"
#include "service/load.h"
#include "service/request.h"
#include "service/set_aside.h"
#include "service/state_folder.h"

/* A backup is the journal as one file, in a folder that the user names. To restore a backup, the
 * service prepares a copy of it in the state folder, takes everything offline, and starts again
 * with that copy as its journal. */

struct backup {
    struct worker_job job;
    struct request *request;
    char *folder;
    uint32_t code;
    char *reason; /* malloc'ed or NULL */
    bool is_forced;
    struct journal *restored;
};

static char *restored_path(const struct backup *b)
{
    return text_format("%s/" STATE_RESTORED, b->request->service->options->state_dir);
}

/* Removes the files of an earlier attempt to restore. */
static void remove_restored(const struct backup *b)
{
    _cleanup_free_ char *path = restored_path(b);
    if (path && journal_remove_others(path) == 0)
        unlink(path);
}

/* ---- on the thread ---- */

/* Checks the backup's folder. A user who can write there could read the passwords, or decide what
 * the service runs. The state folder of a service is refused, because the copy would replace its
 * journal; the lock file gives it away. */
static int check_backup_folder(struct backup *b)
{
    struct stat st;
    _cleanup_free_ char *lock = text_format("%s/" STATE_JOURNAL "-lock", b->folder), *who = NULL;
    int r = !lock                      ? -ENOMEM
            : stat(b->folder, &st) < 0 ? -errno
            : S_ISDIR(st.st_mode)      ? 0
                                       : -ENOTDIR;
    if (r == -ENOENT)
        b->reason = text_format("there is no folder '%s' on the service's machine", b->folder);
    else if (r == -ENOTDIR)
        b->reason =
            text_format("'%s' is not a folder; name the one with " STATE_JOURNAL, b->folder);
    if (r < 0)
        return r;
    if (access(lock, F_OK) == 0) {
        b->reason = text_format(
            "'%s' is the state directory of a cluster service; specify another one", b->folder);
        return -EINVAL;
    }
    r = safe_path_check_directory(b->folder, &who);
    if (who)
        b->reason = text_format("others could read or change the backup: %s", who);
    return r;
}

/* Checks the backup's file. It must be a regular one, because opening a FIFO may block for ever. */
static int check_backup_file(struct backup *b, const char *path)
{
    struct stat st;
    _cleanup_free_ char *who = NULL;
    int r = stat(path, &st) < 0 ? -errno : S_ISREG(st.st_mode) ? 0 : -EBADMSG;
    if (r == 0)
        r = safe_path_check(path, &who);
    if (who)
        b->reason = text_format("others could have changed the backup: %s", who);
    else if (r < 0)
        b->reason = text_format("there is no backup '%s'", path);
    return r;
}

static void backup_set_result(struct backup *b, int r)
{
    b->code = r < 0 ? error_from_errno(r) : ERR_SUCCESS;
}

static void run_backup(struct worker_job *job)
{
    struct backup *b = container_of(job, struct backup, job);
    _cleanup_free_ char *journal =
        text_format("%s/" STATE_JOURNAL, b->request->service->options->state_dir);
    _cleanup_free_ char *copy = text_format("%s/" STATE_JOURNAL, b->folder);
    int r = journal && copy ? check_backup_folder(b) : -ENOMEM;
    struct journal_backup made = {0};
    if (r == 0 && journal_is_foreign_file(copy)) {
        b->reason = text_format(
            "'%s' exists and is not a backup; move it away, or specify another directory", copy);
        r = -EEXIST;
    }
    if (r == 0)
        r = journal_backup(journal, copy, &made);
    if (r == -EUCLEAN && !b->reason)
        b->reason = text_format("the journal is damaged: %s; restart the service, and see its log",
                                made.damage ? made.damage : JOURNAL_UNREADABLE);
    if (r == 0 && made.lost > 0)
        log_warning("change_damaged revision=%" PRIu64 " consequence=%s", made.lost,
                    log_quote("the backup has all objects, but only the later changes"));
    free(made.damage);
    backup_set_result(b, r);
}

/* Records a boot, because none of the backup's online resources will be running. Only the embedded
 * engine needs that: Pacemaker reports what runs. If `j` is NULL, it only checks that the model
 * accepts this. */
static int forget_boot(const struct options *o, struct model *m, struct journal *j)
{
    const struct change_actor actor = {.node = o->node_name, .reason = REASON_ENGINE};
    struct model_output out = {0};
    struct batch batch = {0};
    if (o->use_pacemaker)
        return 0;
    model_begin(m, model_time(m), &actor, &out);
    uint32_t code = model_apply(m, &(struct model_command){.kind = COMMAND_NODE_STARTED,
                                                           .object_id = FIRST_NODE_ID,
                                                           .name = o->node_name,
                                                           .new_id = ENGINE_BOOT_RESTORED});
    int r = model_end(m);
    if (r == 0)
        r = code ? -EBADMSG : batch_add(&batch, &out, NULL);
    if (r == 0)
        r = batch_encode(&batch, m);
    if (r == 0 && j)
        r = journal_commit(j, &batch.rows);
    batch_fini(&batch);
    model_output_fini(&out);
    return r;
}

/* Copies the backup into the state folder, and loads that copy as the service will. */
static int load_backup(struct backup *b, const char *from, const char *to, struct model **ret)
{
    const struct journal_options options = {.keep_changes = JOURNAL_KEEP_CHANGES};
    struct journal_backup made;
    int r = journal_backup(from, to, &made);
    _cleanup_free_ char *damage = made.damage;
    if (r == 0 && made.lost > 0) {
        damage = text_format("change %" PRIu64 " is corrupt", made.lost);
        r = -EUCLEAN;
    }
    if (r == 0)
        r = journal_open(to, &options, &b->restored, &b->reason);
    if (r == 0)
        r = load_model(b->restored, ret, &damage);
    if ((r == -EUCLEAN || damage) && !b->reason)
        b->reason = text_format("the backup is damaged: %s", damage ? damage : JOURNAL_UNREADABLE);
    return r;
}

static void run_restore(struct worker_job *job)
{
    struct backup *b = container_of(job, struct backup, job);
    _cleanup_free_ char *from = text_format("%s/" STATE_JOURNAL, b->folder);
    _cleanup_free_ char *to = restored_path(b);
    struct model *m = NULL;
    int r = from && to ? check_backup_folder(b) : -ENOMEM;
    if (r == 0)
        r = check_backup_file(b, from);
    remove_restored(b);
    if (r == 0)
        r = load_backup(b, from, to, &m);
    if (r == 0)
        r = forget_boot(b->request->service->options, m, NULL);
    model_destroy(m);
    backup_set_result(b, r);
}

/* ---- on the loop ---- */

static void backup_reply(struct backup *b)
{
    if (b->code && b->reason)
        request_explain(b->request, "%s", b->reason);
    free(b->reason);
    request_reply(b->request, b->code);
}

static void on_backup_done(struct worker_job *job)
{
    backup_reply(container_of(job, struct backup, job));
}

/* Replies before the restart. Programs see their connection end, and continue with the new
 * service. */
static void on_restore_done(struct worker_job *job)
{
    struct backup *b = container_of(job, struct backup, job);
    struct service *s = b->request->service;
    _cleanup_(buffer_fini) struct buffer text = {0};
    if (!b->code && s->is_stopping)
        b->code = ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (!b->code)
        b->code = pipeline_restore(s->pipeline, b->restored, b->is_forced, &text);
    if (text.size > 0 && buffer_append(&text, "", 1) == 0)
        b->reason = strdup((const char *)text.data);
    int r = b->restored ? journal_close_alone(b->restored) : 0;
    if (!b->code)
        backup_set_result(b, r);
    s->is_restoring = !b->code;
    if (b->code)
        remove_restored(b);
    backup_reply(b);
    if (!s->is_restoring)
        return;
    log_info("restores");
    s->must_restart = s->has_restored_journal = true;
    pipeline_shut_down_for_restore(s->pipeline);
}

static uint32_t backup_submit(struct request *r, const char *folder, bool is_forced,
                              void (*run)(struct worker_job *job),
                              void (*done)(struct worker_job *job))
{
    if (*folder != '/') {
        request_explain(r, "the path must be absolute, such as /srv/backup");
        return ERR_BAD_PATHNAME;
    }
    struct service *s = r->service;
    struct backup *b = request_alloc(r, sizeof(*b));
    if (!b || (!s->backups && worker_create(s->loop, "backup", 1, &s->backups) < 0))
        return ERR_NOT_ENOUGH_MEMORY;
    *b = (struct backup){.job = {.run = run, .done = done},
                         .request = r,
                         .folder = request_text(r, folder),
                         .code = ERR_CLUSTER_NODE_SHUTTING_DOWN,
                         .is_forced = is_forced};
    if (!b->folder)
        return ERR_NOT_ENOUGH_MEMORY;
    worker_submit(s->backups, &b->job);
    return REQUEST_PENDING;
}

/* Starts the backup. A node that cannot reach the others saves the state that it has. */
static void on_backup_synced(struct pipeline_wait *w, uint32_t)
{
    struct request *r = container_of(w, struct request, flight.wait);
    const struct cmrp_BackupClusterDatabase *a = r->args;
    uint32_t code = backup_submit(r, a->path, false, run_backup, on_backup_done);
    if (code != REQUEST_PENDING)
        request_reply(r, code);
}

OPERATION(BackupClusterDatabase)
{
    r->flight.wait.done = on_backup_synced;
    pipeline_sync(r->service->pipeline, &r->flight.wait);
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(Restore)
{
    if (r->service->is_restoring) {
        request_explain(r, "a backup is already being restored; the service restarts with it when "
                           "all its resources are offline");
        return ERR_SHARING_VIOLATION;
    }
    uint32_t code = backup_submit(r, a->path, a->is_forced, run_restore, on_restore_done);
    r->service->is_restoring = code == REQUEST_PENDING;
    return code;
}

/* ---- after the service has stopped, which uses revisions too ---- */

/* Applies the entries of a cluster's journal. They count as committed, because this node is the
 * only voter now. */
static int apply_restored_tail(struct journal *j)
{
    _cleanup_(journal_place_fini) struct journal_place place = {0};
    const int r = journal_get_place(j, &place);
    return r < 0 ? r : journal_write(j, &(struct journal_write){.apply = place.last, .sync = true});
}

/* Leaves out the replaced revisions and one more, so that even a reader of the last one sees a
 * loss. A journal ends with a change, so one follows that all releases know and that sets nothing.
 * It has the backup's time, since which nothing is recorded. */
static int skip_replaced_revisions(const struct options *o, const struct model *m,
                                   struct journal *j, uint64_t replaced)
{
    const uint64_t revision = MAX(replaced, model_revision(m)) + 2;
    _cleanup_(journal_batch_fini) struct journal_batch b = {.first_revision = revision,
                                                            .last_revision = revision};
    _cleanup_(buffer_fini) struct buffer none = {0};
    if (!model_cluster(m)) /* the backup is that of a node which never joined a cluster */
        return 0;
    int r = property_list_encode(&(struct property_table){0}, &none);
    const struct change_value value = {
        .kind = VALUE_PROPERTIES, .data = none.data, .size = none.size};
    const struct change c = {.revision = revision,
                             .transaction = revision,
                             .last = true,
                             .time_ns = model_time(m),
                             .kind = CHANGE_CLUSTER_COMMON_PROPERTY,
                             .object_id = model_cluster(m)->o.id,
                             .name = model_cluster(m)->o.name,
                             .old_value = value,
                             .new_value = value,
                             .actor = {.node = o->node_name, .reason = REASON_ENGINE}};
    if (r == 0)
        r = change_encode(&c, &b.changes);
    return r < 0 ? r : journal_commit_after_gap(j, &b);
}

static int continue_restored_journal(const struct options *o, struct journal *j, uint64_t replaced,
                                     char **ret_error)
{
    struct model *m = NULL;
    int r = o->use_pacemaker ? apply_restored_tail(j) : 0;
    if (r == 0)
        r = load_model(j, &m, ret_error);
    if (r == 0)
        r = skip_replaced_revisions(o, m, j, replaced);
    model_destroy(TAKE_PTR(m));
    if (r == 0)
        r = load_model(j, &m, ret_error); /* this model counts from the new revision */
    if (r == 0)
        r = forget_boot(o, m, j);
    model_destroy(m);
    return r;
}

void backup_install_restored(const struct options *o, uint64_t replaced_revision)
{
    _cleanup_free_ char *path = text_format("%s/" STATE_RESTORED, o->state_dir), *error = NULL;
    struct journal *j = NULL;
    int r = path ? journal_open(path, &(struct journal_options){0}, &j, &error) : -ENOMEM;
    if (r == 0) {
        r = continue_restored_journal(o, j, replaced_revision, &error);
        const int closed = journal_close_alone(j);
        r = r < 0 ? r : closed;
    }
    if (r < 0)
        log_error("not_restored error=%s", log_quote(error ? error : strerror(-r)));
    else
        set_journal_aside(o->state_dir, ASIDE_SOUND, true);
}
