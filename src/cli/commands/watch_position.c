/* SPDX-License-Identifier: MIT */
#include "cli/commands/watch_position.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file_text.h"
#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/utf8.h"

/* The position file has one line of fixed size: a revision and the name of its history, padded with
 * spaces. It is written in place. After a power cut it may hold an older revision; then events are
 * repeated, but none is skipped. Files of 0.2.0 have no history, nor have those that people
 * write. */

#define LINE_SIZE 53
#define HISTORY_DIGITS 16
#define PADDING "        " /* each release has ended its line with at least these spaces */
#define MAX_READ 4096      /* comments may come before the position */

/* Reads the port's position, and returns whether it differs from the saved one. The cluster keeps
 * only the revision of a reader. */
static bool position_has_moved(const struct position *p, HCHANGE port, CLUSPORT_POSITION *ret)
{
    *ret = (CLUSPORT_POSITION){.cbSize = sizeof(*ret)};
    return (p->reader || p->fd >= 0) && ClusportGetPosition(port, ret) == ERROR_SUCCESS &&
           (ret->ullRevision != p->at.ullRevision ||
            (!p->reader && strcmp(ret->szHistory, p->at.szHistory) != 0));
}

#define CLAIM_AGAIN_MS 500u

static DWORD claim_named_reader(struct cli *cli, const struct position *p, ULONGLONG since,
                                ULONGLONG *ret_done)
{
    _cleanup_free_ WCHAR *name = wide_from_text(p->reader);
    return ClusportClaimReader(cli->cluster, name, since, ret_done);
}

static bool is_disk_error(DWORD r)
{
    return r == ERROR_DISK_FULL || r == ERROR_IO_DEVICE;
}

static bool may_claim_later(DWORD r)
{
    return r == ERROR_SHARING_VIOLATION || r == RPC_S_SERVER_UNAVAILABLE || is_disk_error(r) ||
           r == ERROR_CLUSTER_NODE_NOT_READY || r == RPC_S_CALL_FAILED; /* there is no leader */
}

int position_claim(struct cli *cli, struct position *p, const struct deadline *deadline,
                   CLUSPORT_OPTIONS *port)
{
    ULONGLONG since = port->ullSince;
    DWORD r = port->fSince ? ERROR_SUCCESS : ClusportGetRevision(cli->cluster, &since);
    bool has_explained = false;
    p->is_lost = false;
    while (r == ERROR_SUCCESS &&
           may_claim_later(r = claim_named_reader(cli, p, since, &port->ullSince))) {
        if (is_disk_error(r) && !has_explained)
            cli_fail(cli, r, "cannot claim the name '%s' yet, and waits", p->reader);
        has_explained |= is_disk_error(r);
        const DWORD left = deadline_left(deadline);
        if (left == 0)
            return EXIT_TIMED_OUT;
        Sleep(MIN(left, CLAIM_AGAIN_MS));
        r = ERROR_SUCCESS;
    }
    port->fSince = TRUE;
    p->at = (CLUSPORT_POSITION){.ullRevision = port->ullSince};
    return r == ERROR_SUCCESS
               ? EXIT_DONE
               : cli_fail(cli, r, "cannot claim the name '%s' of --once-per-cluster", p->reader);
}

void position_release(struct cli *cli, struct position *p)
{
    _cleanup_free_ WCHAR *name = p->reader ? wide_from_text(p->reader) : NULL;
    p->is_lost = name && ClusportEndReader(cli->cluster, name, FALSE) != ERROR_DISK_FULL;
}

bool position_owns(struct cli *cli, struct position *p, ULONGLONG revision)
{
    ULONGLONG done = 0;
    if (!p->reader)
        return true;
    DWORD r = claim_named_reader(cli, p, p->at.ullRevision, &done);
    /* After a rollback the position lies ahead, and the port's report of that must be handled. */
    if (r == ERROR_INVALID_PARAMETER && ClusportGetRevision(cli->cluster, &done) == ERROR_SUCCESS)
        r = claim_named_reader(cli, p, done, &done);
    /* With a full disk no other program can take over, and failures are still events. */
    if (r == ERROR_DISK_FULL)
        return !p->is_lost;
    p->is_lost = r != ERROR_SUCCESS;
    return !p->is_lost && (revision == 0 || revision > done);
}

static DWORD save_reader_position(struct cli *cli, struct position *p, const CLUSPORT_POSITION *now)
{
    _cleanup_free_ WCHAR *name = wide_from_text(p->reader);
    const DWORD r = ClusportSaveReader(cli->cluster, name, now->ullRevision);
    if (r == ERROR_SUCCESS)
        p->at = *now;
    return r;
}

static int write_position_file(struct position *p, const CLUSPORT_POSITION *now)
{
    char line[LINE_SIZE + 1];
    snprintf(line, sizeof(line), "%-20llu %-31s\n", (unsigned long long)now->ullRevision,
             now->szHistory);
    const ssize_t written = pwrite(p->fd, line, LINE_SIZE, 0);
    if (written != LINE_SIZE)
        return written < 0 ? -errno : -ENOSPC;
    p->at = *now;
    p->is_new = false;
    return 0;
}

int position_save(struct cli *cli, struct position *p, HCHANGE port)
{
    CLUSPORT_POSITION now;
    if (!position_has_moved(p, port, &now))
        return EXIT_DONE;
    if (!p->reader) {
        const int r = write_position_file(p, &now);
        return r < 0 ? cli_fail(cli, 0, "cannot write the position: %s", strerror(-r)) : EXIT_DONE;
    }
    const DWORD r = save_reader_position(cli, p, &now);
    if (r == ERROR_DISK_FULL)
        cli_fail(cli, r, "cannot save the position yet, so a takeover would repeat this event");
    else if (r != ERROR_SUCCESS)
        p->is_lost = true; /* the next claim returns the last saved revision */
    return p->is_lost ? EXIT_ERROR : EXIT_DONE;
}

int position_skip(struct cli *cli, struct position *p, HCHANGE port)
{
    CLUSPORT_POSITION now;
    ULONGLONG done;
    if (p->is_new)
        return position_save(cli, p, port);
    if (!position_has_moved(p, port, &now))
        return EXIT_DONE;
    if (!p->reader)
        write_position_file(p, &now);
    else if (save_reader_position(cli, p, &now) == ERROR_SHARING_VIOLATION &&
             claim_named_reader(cli, p, p->at.ullRevision, &done) == ERROR_SUCCESS &&
             done < now.ullRevision) /* a lost connection has ended the claim */
        save_reader_position(cli, p, &now);
    return EXIT_DONE;
}

int position_clear(struct cli *cli, struct position *p)
{
    if (p->fd >= 0 && ftruncate(p->fd, 0) < 0)
        return cli_fail(cli, 0, "cannot empty '%s': %s", p->path, strerror(errno));
    return EXIT_DONE;
}

int position_begin(struct cli *cli, struct position *p, HCHANGE port)
{
    if (p->fd < 0 || !p->is_new)
        return EXIT_DONE;
    int exit_code = position_save(cli, p, port);
    char *target = realpath(p->path, NULL); /* the path may be a link into another folder */
    int folder = target ? open(dirname(target), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (exit_code == EXIT_DONE && (folder < 0 || fsync(p->fd) < 0 || fsync(folder) < 0))
        exit_code = cli_fail(cli, 0, "cannot write '%s': %s", p->path, strerror(errno));
    if (folder >= 0)
        close(folder);
    free(target);
    return exit_code;
}

/* Returns the next line that has more than a comment after '#', without that comment; or NULL. */
static char *next_position_line(char **text)
{
    for (char *line; (line = strsep(text, "\r\n"));) {
        line[strcspn(line, "#")] = '\0';
        line += strspn(line, " \t");
        if (*line)
            return line;
    }
    return NULL;
}

enum position_line { POSITION_ABSENT, POSITION_ALONE, POSITION_WITH_TEXT };

/* Reads a revision, and then a history if the next word has the form of one. */
static enum position_line parse_position_line(char *line, CLUSPORT_POSITION *ret)
{
    char *rest;
    uint64_t revision;
    if (!line || !parse_unsigned(strtok_r(line, " \t", &rest), &revision))
        return POSITION_ABSENT;
    ret->ullRevision = revision;
    const char *word = strtok_r(NULL, " \t", &rest);
    if (word && strlen(word) == HISTORY_DIGITS &&
        strspn(word, "0123456789abcdef") == HISTORY_DIGITS) {
        memcpy(ret->szHistory, word, HISTORY_DIGITS + 1);
        word = strtok_r(NULL, " \t", &rest);
    }
    return word ? POSITION_WITH_TEXT : POSITION_ALONE;
}

/* A comment without '#' may follow the position, in its line and below it. A list has more lines
 * with only a number, and a log has more lines like its first. */
static bool parse_position(char *text, CLUSPORT_POSITION *ret)
{
    const enum position_line first = parse_position_line(next_position_line(&text), ret);
    if (first == POSITION_ABSENT)
        return false;
    for (char *line; (line = next_position_line(&text));) {
        const enum position_line later = parse_position_line(line, &(CLUSPORT_POSITION){0});
        if (later == POSITION_ALONE || later == first)
            return false;
    }
    return true;
}

static bool parse_position_file(char *text, size_t size, CLUSPORT_POSITION *ret)
{
    text[size] = '\0';
    /* After the line that a watch has saved comes the rest of what it has overwritten. */
    const size_t length = strspn(text, "0123456789abcdef ");
    if (isdigit((unsigned char)*text) &&
        memmem(text, length + 1, PADDING "\n", strlen(PADDING "\n")))
        size = length;
    _cleanup_free_ char *decoded = NULL;
    return size < MAX_READ && file_text_decode(text, size, &decoded) == 0 &&
           parse_position(decoded, ret);
}

int position_open(struct cli *cli, struct position *p, const char *path, CLUSPORT_OPTIONS *port)
{
    char text[MAX_READ + 1];
    const bool has_existed = access(path, F_OK) == 0;
    p->path = path;
    p->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (p->fd < 0)
        return cli_fail(cli, 0, "cannot open '%s': %s", path, strerror(errno));
    if (flock(p->fd, LOCK_EX | LOCK_NB) < 0)
        return cli_fail(cli, 0, "another clusport uses '%s'", path);
    const ssize_t size = pread(p->fd, text, MAX_READ, 0);
    if (size < 0)
        return cli_fail(cli, 0, "cannot read '%s': %s", path, strerror(errno));
    p->is_new = size == 0;
    /* Scripts prepare the file with touch or mktemp. An interrupted snapshot leaves it empty too,
     * and simply starts over. */
    if (p->is_new && has_existed && !port->fSnapshot)
        cli_note(
            cli,
            "'%s' is empty, so this is a first start; if a saved position was lost, events since "
            "then may be skipped",
            path);
    if (p->is_new)
        return EXIT_DONE;
    if (!parse_position_file(text, (size_t)size, &p->at))
        return cli_fail(cli, 0,
                        "'%s' holds no position, or other data too; specify a file that is new, or "
                        "has only the revision of the last handled event",
                        path);
    *port = (CLUSPORT_OPTIONS){.cbSize = sizeof(*port),
                               .fSince = TRUE,
                               .ullSince = p->at.ullRevision,
                               .pszHistory = p->at.szHistory};
    return EXIT_DONE;
}
