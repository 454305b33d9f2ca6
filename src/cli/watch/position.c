/* SPDX-License-Identifier: MIT */
#include "cli/watch/position.h"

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

/* The position file has one line of fixed size: a revision, the name of its history and a check,
 * padded with spaces. It is written in place. After a power cut it may hold an older revision; then
 * events are repeated, but none is skipped. Files of 0.2.0 have no history, nor have those that
 * people write.
 *
 * The check is the revision again and the time of its change, if that is known. So it ceases to
 * apply when somebody edits the first number. Release 1.9 takes it for a comment. */

#define LINE_SIZE 87
#define CHECK_SIZE 40
#define HISTORY_DIGITS 16
#define PADDING "        " /* each release has ended its line with at least these spaces */
#define MAX_READ 4096      /* comments may come before the position */

/* Reads the port's position, and returns whether it differs from that of the file. */
static bool position_has_moved(const struct position *p, HCHANGE port, CLUSPORT_POSITION *ret)
{
    *ret = (CLUSPORT_POSITION){.cbSize = sizeof(*ret)};
    return p->fd >= 0 && ClusportGetPosition(port, ret) == ERROR_SUCCESS &&
           (ret->ullRevision != p->at.ullRevision || strcmp(ret->szHistory, p->at.szHistory) != 0 ||
            (ret->llTime > 0 && ret->llTime != p->at.llTime));
}

static int write_position_file(struct position *p, const CLUSPORT_POSITION *now)
{
    const unsigned long long revision = now->ullRevision;
    char line[LINE_SIZE + 1], check[CHECK_SIZE + 1] = "";
    if (*now->szHistory && now->llTime > 0)
        snprintf(check, sizeof(check), "%llu %lld", revision, (long long)now->llTime);
    snprintf(line, sizeof(line), "%-20llu %-*.*s %-*s" PADDING "\n", revision, HISTORY_DIGITS,
             HISTORY_DIGITS, now->szHistory, CHECK_SIZE, check);
    const ssize_t written = pwrite(p->fd, line, LINE_SIZE, 0);
    if (written != LINE_SIZE)
        return written < 0 ? -errno : -ENOSPC;
    p->at = *now;
    p->is_new = false;
    return 0;
}

/* The library goes on trying after a timeout, but the watch may be about to end. An ordinary call
 * waits as long as the service is frozen, and fails if it is gone. A loop would also wait for a
 * majority. */
static DWORD acknowledge_events(struct cli *cli, const struct position *p, HCHANGE port)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    const DWORD r = ClusportAcknowledge(port);
    if (r != ERROR_TIMEOUT || !p->awaits_service ||
        ClusportGetServiceInfo(cli->cluster, &info) != ERROR_SUCCESS)
        return r;
    return ClusportAcknowledge(port);
}

/* After a failed acknowledgement the library tries again, and decides what is delivered. */
int position_save(struct cli *cli, struct position *p, HCHANGE port)
{
    CLUSPORT_POSITION now;
    if (p->is_of_reader && acknowledge_events(cli, p, port) == ERROR_DISK_FULL)
        cli_fail(cli, ERROR_DISK_FULL,
                 "cannot save the position yet, so a takeover would repeat this event");
    const int r = position_has_moved(p, port, &now) ? write_position_file(p, &now) : 0;
    return r < 0 ? cli_fail(cli, 0, "cannot write the position: %s", strerror(-r)) : EXIT_DONE;
}

int position_skip(struct cli *cli, struct position *p, HCHANGE port)
{
    CLUSPORT_POSITION now;
    if (p->is_new)
        return position_save(cli, p, port);
    if (p->is_of_reader)
        ClusportAcknowledge(port);
    else if (position_has_moved(p, port, &now))
        write_position_file(p, &now);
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

/* Returns the time of a check for this revision, or 0 if the two words are something else. */
static LONGLONG parse_position_check(const char *first, const char *second, uint64_t revision)
{
    uint64_t checked, time_ns;
    return second && parse_unsigned(first, &checked) && checked == revision &&
                   parse_unsigned(second, &time_ns) && time_ns <= INT64_MAX
               ? (LONGLONG)time_ns
               : 0;
}

/* Reads a revision, and then a history and a check if the next words have their form. */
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
        if (word)
            ret->llTime = parse_position_check(word, strtok_r(NULL, " \t", &rest), revision);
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
                               .pszHistory = p->at.szHistory,
                               .llSinceTime = p->at.llTime};
    return EXIT_DONE;
}
