/* SPDX-License-Identifier: MIT
 *
 * Prints the changes of groups and resources, and stores its position in a file. The next run
 * resumes there, so it also prints what happened in between. The position is stored after an event
 * is handled: if the program is killed or the power fails, it may repeat that event, but skips
 * none. It is also stored in quiet times, because the changes that the filter skips move it too.
 * An old position would fall out of the stored history, and the next run would report a loss.
 * Usage: resume FILE */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <windows.h>

#include <clusport.h>

#define QUIET_MS 1000

static void exit_on_error(const char *function, DWORD error)
{
    if (error != ERROR_SUCCESS)
        errx(1, "%s: error %u %s", function, error, ClusportGetReason());
}

/* Returns FALSE if the file does not exist yet. */
static BOOL read_position_file(const char *path, CLUSPORT_POSITION *position)
{
    FILE *file = fopen(path, "r");
    if (!file && errno == ENOENT)
        return FALSE;
    if (!file)
        err(1, "cannot read %s", path);
    char revision[20], time[20] = "0";
    if (fscanf(file, "revision %19[0-9] of %31s at %19[0-9]", revision, position->szHistory, time) <
        2)
        errx(1, "%s is not a position file of this program; name a new file to start from now",
             path);
    position->ullRevision = strtoull(revision, NULL, 10);
    position->llTime = strtoll(time, NULL, 10);
    fclose(file);
    return TRUE;
}

/* Replaces the file atomically, so that a crash leaves either the old position or the new one. */
static void write_position_file(const char *path, HCHANGE port, CLUSPORT_POSITION *stored)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof position};
    const DWORD error = ClusportGetPosition(port, &position);
    if (error == ERROR_IO_PENDING) /* the port is still reporting a new history */
        return;
    exit_on_error("ClusportGetPosition", error);
    if (position.ullRevision == stored->ullRevision &&
        strcmp(position.szHistory, stored->szHistory) == 0)
        return;
    *stored = position;

    char temporary[4096];
    if (snprintf(temporary, sizeof temporary, "%s.XXXXXX", path) >= (int)sizeof temporary)
        errx(1, "the path is too long");
    const unsigned long long revision = position.ullRevision;
    const long long time = position.llTime;
    const int fd = mkstemp(temporary);
    if (fd < 0 ||
        dprintf(fd, "revision %llu of %s at %lld\n", revision, position.szHistory, time) < 0 ||
        fsync(fd) != 0 || close(fd) != 0 || rename(temporary, path) != 0)
        err(1, "cannot write %s", path);
    /* A new name survives a power cut only when its directory is synced too. */
    const int directory = open(dirname(temporary), O_RDONLY | O_DIRECTORY);
    if (directory < 0 || fsync(directory) != 0 || close(directory) != 0)
        err(1, "cannot sync the directory of %s", path);
}

int main(int argc, char **argv)
{
    if (argc != 2 || argv[1][0] == '-')
        errx(2, "usage: resume FILE");
    CLUSPORT_POSITION stored = {0};
    const BOOL has_position = read_position_file(argv[1], &stored);
    HCLUSTER cluster = OpenCluster(NULL);
    if (!cluster)
        errx(1, "cannot open the cluster (error %u); is clusportd running?", GetLastError());

    /* The history and the time let the port notice a restore, a rollback or another cluster. */
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof options,
                                      .fSince = has_position,
                                      .ullSince = stored.ullRevision,
                                      .pszHistory = stored.szHistory,
                                      .llSinceTime = stored.llTime};
    const CLUSPORT_FILTER filter = {.cbSize = sizeof filter, .pszKinds = "group.*,resource.*"};
    HCHANGE port;
    exit_on_error("ClusportCreatePort", ClusportCreatePort(cluster, &filter, 1, &options, &port));

    for (;;) {
        write_position_file(argv[1], port, &stored);
        CLUSPORT_NOTIFICATION *event;
        const DWORD error = ClusportGetNotification(port, QUIET_MS, &event);
        if (error == WAIT_TIMEOUT)
            continue;
        exit_on_error("ClusportGetNotification", error);
        if (strcmp(event->pszKind, "port.lost") == 0)
            wprintf(L"events were lost; read the cluster's state again\n");
        else
            wprintf(L"%hs %ls\n", event->pszKind, event->pszName);
        if (fflush(stdout) != 0 || ferror(stdout))
            err(1, "cannot print the event");
        ClusportFreeNotification(event);
    }
}
