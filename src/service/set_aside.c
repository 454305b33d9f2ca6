/* SPDX-License-Identifier: MIT */
#include "service/set_aside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"
#include "journal/journal.h"
#include "service/state_folder.h"

#define INTENT_FILE "clusport.db-to-set-aside"

static bool move_journal_file(const char *journal, const char *aside, const char *ending,
                              int (*move)(const char *old, const char *new))
{
    _cleanup_free_ char *old = text_format("%s%s", journal, ending);
    _cleanup_free_ char *new = text_format("%s%s", aside, ending);
    if (old && new && (move(old, new) == 0 || errno == ENOENT))
        return true;
    log_error("not_set_aside path=%s error=%s", log_quote(old), log_quote(strerror(errno)));
    return false;
}

static bool sync_journal_names(const char *journal)
{
    const int r = journal_sync_folder(journal);
    if (r < 0)
        log_error("not_set_aside path=%s error=%s", log_quote(journal), log_quote(strerror(-r)));
    return r == 0;
}

/* The intent must not outlive the journal that it is about. */
static bool forget_set_aside_intent(const char *state_dir)
{
    _cleanup_close_ int folder = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder >= 0 &&
        (unlinkat(folder, INTENT_FILE, 0) < 0 ? errno == ENOENT : fsync(folder) == 0))
        return true;
    log_error("not_set_aside path=%s error=%s", log_quote(state_dir), log_quote(strerror(errno)));
    return false;
}

/* Returns a path with the current time, or with the next second that no earlier journal has. A
 * service that was killed may have moved only the log. */
static char *unused_aside_path(const char *state_dir, const char *prefix)
{
    for (int64_t now = time(NULL);; now++) {
        _cleanup_free_ char *path = text_format("%s/%s-%" PRId64 ".db", state_dir, prefix, now);
        _cleanup_free_ char *log = path ? text_format("%s-wal", path) : NULL;
        if (!log)
            return NULL;
        if (access(path, F_OK) < 0 && access(log, F_OK) < 0)
            return TAKE_PTR(path);
    }
}

/* A restored journal replaces the current one in one step, because a service that finds none starts
 * an empty cluster. */
bool set_journal_aside(const char *state_dir, const char *prefix, bool installs_restored)
{
    _cleanup_free_ char *aside = unused_aside_path(state_dir, prefix);
    _cleanup_free_ char *journal = text_format("%s/" STATE_JOURNAL, state_dir);
    _cleanup_free_ char *restored = text_format("%s/" STATE_RESTORED, state_dir);
    if (!aside || !journal || !restored) {
        log_error("not_set_aside path=%s error=%s", log_quote(state_dir),
                  log_quote(strerror(ENOMEM)));
        return false;
    }
    if (!move_journal_file(journal, aside, "-wal", rename) ||
        !move_journal_file(journal, aside, "-shm", rename) ||
        !move_journal_file(journal, aside, "", installs_restored ? link : rename))
        return false;
    if (!installs_restored)
        return move_journal_file(journal, aside, "-lock", rename) && sync_journal_names(journal) &&
               forget_set_aside_intent(state_dir);
    /* No power cut may leave the old log beside the new journal, or lose the old journal. */
    if (!sync_journal_names(journal))
        return false;
    journal_forget_mark(journal);
    if (rename(restored, journal) == 0)
        return sync_journal_names(journal);
    log_error("not_restored error=%s", log_quote(strerror(errno)));
    return false;
}

void set_aside_note_intent(const char *state_dir)
{
    _cleanup_free_ char *path = text_format("%s/" INTENT_FILE, state_dir);
    _cleanup_close_ int fd =
        path ? open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) : -1;
    const int r = fd < 0 || fsync(fd) < 0 ? -errno : journal_sync_folder(path);
    if (r < 0)
        log_warning("set_aside_not_noted error=%s", log_quote(strerror(-r)));
}

bool set_aside_resume(const char *state_dir)
{
    _cleanup_free_ char *path = text_format("%s/" INTENT_FILE, state_dir);
    _cleanup_free_ char *journal = text_format("%s/" STATE_JOURNAL, state_dir);
    if (!path || !journal)
        return false;
    if (access(path, F_OK) < 0)
        return true;
    _cleanup_close_ int lock = journal_lock(journal);
    if (lock < 0)
        return true; /* the journal then fails to open, and says why */
    return set_journal_aside(state_dir, ASIDE_SOUND, false);
}

bool has_damaged_journal_aside(const char *state_dir)
{
    DIR *folder = opendir(state_dir);
    bool has = false;
    for (const struct dirent *e; folder && !has && (e = readdir(folder));)
        has = strncmp(e->d_name, ASIDE_DAMAGED "-", strlen(ASIDE_DAMAGED "-")) == 0;
    if (folder)
        closedir(folder);
    return has;
}
