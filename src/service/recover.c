/* SPDX-License-Identifier: MIT */
#include "service/recover.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/quote.h"
#include "base/text.h"
#include "service/load.h"
#include "service/set_aside.h"
#include "service/state_folder.h"

#define CHUNK_SIZE (4u << 20)

bool recover_helps_with(int error)
{
    return error == -EUCLEAN || error == -EBADMSG || error == -ENOMEDIUM;
}

char *recover_advice(const struct options *o)
{
    const bool is_default = strcmp(o->state_dir, DEFAULT_STATE_DIR) == 0;
    return text_format(
        "applications are left running. To continue in a new history with the intact data, run: "
        "clusportd --recover%s%s; to restore a backup, do that first, "
        "start the service, and run: clusport backup --restore DIRECTORY",
        is_default ? "" : " --state ", is_default ? "" : shell_word(o->state_dir));
}

/* Prints a line that may have bytes of the damaged file. */
static _printf_(2, 3) void print_recovery_line(FILE *to, const char *format, ...)
{
    char line[2048], safe[sizeof(line)];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof(line), format, args);
    va_end(args);
    quote_for_terminal(safe, sizeof(safe), line, "");
    fprintf(to, "%s\n", safe);
}

static void journal_closep(struct journal **j)
{
    journal_close(*j);
}

/* Returns 0 if nothing is damaged. Otherwise *ret_error says what is wrong, or is NULL. */
static int find_damage(const char *path, char **ret_error)
{
    _cleanup_(journal_closep) struct journal *j = NULL;
    _cleanup_free_ char *damage = NULL;
    struct model *m = NULL;
    uint64_t lost = 0;
    int r = journal_open(path, &(struct journal_options){.read_only = true}, &j, ret_error);
    if (r < 0)
        return r;
    r = load_model(j, &m, &damage);
    model_destroy(m);
    if (r == 0)
        r = journal_check_all(j, &lost);
    if (r == 0 && lost > 0) {
        damage = text_format("change %" PRIu64 " is corrupt", lost);
        r = -EUCLEAN;
    }
    if (r == 0)
        r = journal_check_pages(j);
    if (recover_helps_with(r))
        *ret_error = text_format("%s is damaged: %s", path, damage ? damage : journal_damage(j));
    return r;
}

/* ---- objects ---- */

static int on_sound_object(void *batch, enum object_type type, const char *key, const char *json,
                           size_t size)
{
    return journal_batch_put(batch, type, key, json, size);
}

static int on_damaged_object(void *, const char *damage)
{
    print_recovery_line(stdout, "discarded: %s", damage);
    return 0;
}

static int copy_sound_objects(struct journal *from, struct journal *to)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    /* No model loads without the registry's root key. A sound one replaces this empty one. */
    static const char root[] =
        "{\"id\":\"\",\"name\":\"\",\"state\":4294967295,\"created\":2,\"common\":[],"
        "\"private\":[],\"values\":[],\"security\":null,\"written_ns\":0}";
    int r = journal_batch_put(&b, OBJECT_REGISTRY, "", root, strlen(root));
    if (r == 0)
        r = journal_salvage_objects(
            from, &(struct journal_salvage){on_sound_object, on_damaged_object, &b});
    return r < 0 ? r : journal_commit(to, &b);
}

/* Removes objects until the others load. Returns -EBADMSG if the cluster's own objects are
 * missing. */
static int drop_dependent_objects(struct journal *j)
{
    for (;;) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {0};
        struct model *m = model_create();
        int r = m ? load_objects(j, m, 0) : -ENOMEM;
        const struct model_damage *d = r == -EBADMSG ? model_damaged(m) : NULL;
        if (r == 0 && !model_cluster(m))
            r = -EBADMSG;
        if (d) {
            print_recovery_line(stdout, "discarded: the %s needs an object that is missing",
                                d->name);
            r = journal_batch_put(&b, d->type, d->key, NULL, 0);
        }
        model_destroy(m);
        if (r == 0)
            r = journal_commit(j, &b);
        if (r < 0 || b.row_count == 0)
            return r;
    }
}

/* ---- changes ---- */

/* Reads the next sound changes from revision `from` on. The batch is empty at the end. */
static int read_sound_changes(struct journal *j, uint64_t from, struct journal_batch *b)
{
    size_t count = 0;
    buffer_clear(&b->changes);
    int r = journal_read(j, from, CHUNK_SIZE, &b->changes, &count);
    b->first_revision = count > 0 ? change_peek_revision(b->changes.data) : 0;
    b->last_revision = count > 0 ? b->first_revision + count - 1 : 0;
    return r;
}

/* Copies the newest sound changes that have no gap. */
static int copy_sound_changes(struct journal *from, struct journal *to)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    uint64_t first = 0, next = 0;
    int r;
    while ((r = read_sound_changes(from, next, &b)) == 0 && b.last_revision > 0) {
        first = b.first_revision == next ? first : b.first_revision;
        next = b.last_revision + 1;
    }
    for (uint64_t at = first; r == 0 && at < next; at = b.last_revision + 1) {
        r = read_sound_changes(from, at, &b);
        if (r == 0)
            r = b.first_revision == at ? journal_commit(to, &b) : -EIO;
    }
    return r;
}

/* ---- the new journal ---- */

static int create_empty_journal(const char *path, struct journal **ret, char **ret_error)
{
    int r = journal_remove_others(path);
    if (r == 0 && unlink(path) < 0 && errno != ENOENT)
        r = -errno;
    return r < 0 ? r : journal_open(path, &(struct journal_options){0}, ret, ret_error);
}

static int salvage_journal(const char *path, struct journal *to)
{
    const struct journal_options options = {.read_only = true, .is_unchecked = true};
    _cleanup_(journal_closep) struct journal *from = NULL;
    int r = journal_open(path, &options, &from, NULL);
    if (r == 0)
        r = copy_sound_objects(from, to);
    if (r == 0)
        r = drop_dependent_objects(to);
    return r < 0 ? r : copy_sound_changes(from, to);
}

static int make_recovered_journal(const char *path, const char *new, char **ret_error)
{
    _cleanup_(journal_closep) struct journal *j = NULL;
    int r = create_empty_journal(new, &j, ret_error);
    if (r < 0)
        return r;
    r = salvage_journal(path, j);
    if (recover_helps_with(r)) {
        puts(
            "discarded: all objects and changes, because the cluster's own objects cannot be read");
        journal_close(TAKE_PTR(j));
        r = create_empty_journal(new, &j, ret_error);
    } else if (r == 0 && journal_last_revision(j) > 0) {
        printf("kept: all other objects, and the changes %" PRIu64 " to %" PRIu64 "\n",
               journal_first_revision(j), journal_last_revision(j));
    }
    return r < 0 ? r : journal_close_alone(TAKE_PTR(j));
}

static int recover_in_folder(const char *folder, char **ret_error)
{
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, folder), *damage = NULL;
    _cleanup_free_ char *new = text_format("%s/" STATE_RESTORED, folder);
    int r = !path || !new              ? -ENOMEM
            : access(folder, F_OK) < 0 ? -errno
                                       : state_folder_open(folder, ret_error);
    if (r < 0)
        return r;
    _cleanup_close_ int lock = journal_lock(path);
    if (lock == -EBUSY)
        *ret_error = strdup("the service is running; stop it first. Applications keep running");
    if (lock < 0)
        return lock;
    r = find_damage(path, &damage);
    if (r == 0)
        print_recovery_line(stdout, "%s is not damaged; nothing was done", path);
    if (!recover_helps_with(r)) {
        *ret_error = TAKE_PTR(damage);
        return r;
    }
    print_recovery_line(stdout, "%s", damage ? damage : path);
    r = make_recovered_journal(path, new, ret_error);
    if (r == 0 && !set_journal_aside(folder, ASIDE_DAMAGED, true))
        r = -EIO;
    if (r == 0)
        puts("The service can start, in a new history. The damaged journal stays as " ASIDE_DAMAGED
             "-TIME.db.");
    return r;
}

int recover_journal(const struct options *o)
{
    _cleanup_free_ char *error = NULL;
    int r = recover_in_folder(o->state_dir, &error);
    fflush(stdout);
    if (r < 0 && error)
        print_recovery_line(stderr, "clusportd: %s", error);
    else if (r < 0)
        print_recovery_line(stderr, "clusportd: %s: %s", o->state_dir, strerror(-r));
    return r;
}
