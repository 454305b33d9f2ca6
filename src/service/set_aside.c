/* SPDX-License-Identifier: MIT */
#include "service/set_aside.h"

#include <dirent.h>
#include <errno.h>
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

/* Returns a path with the current time, or with the next second that no earlier journal has. A service that was killed
 * may have moved only the log. */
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

/* A restored journal replaces the current one in one step, because a service that finds none starts an empty cluster. */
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
        return move_journal_file(journal, aside, "-lock", rename);
    journal_forget_mark(journal);
    if (rename(restored, journal) == 0)
        return true;
    log_error("not_restored error=%s", log_quote(strerror(errno)));
    return false;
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
