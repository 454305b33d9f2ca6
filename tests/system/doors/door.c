/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusport.h>

/* Asks the questions of test_doors.py in C:
 *   door look [GROUP]
 *   door follow GROUP REVISION
 *   door online|offline|deleted|STATE group|resource NAME SECONDS */

static int say(DWORD result)
{
    const char *word = result == ERROR_SUCCESS              ? "reached"
                       : result == ERROR_RESOURCE_FAILED    ? "failed"
                       : result == ERROR_CANCELLED          ? "overtaken"
                       : result == WAIT_TIMEOUT             ? "timeout"
                       : result == ERROR_ACCESS_DENIED      ? "denied"
                       : result == ERROR_RESOURCE_NOT_FOUND ? "gone"
                                                            : "error";
    return printf("%s\n%s\n", word, ClusportGetReason()) < 0;
}

static int look(HCLUSTER cluster, const char *group)
{
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection),
                                          .ppszGroups = (const char *[]){group, NULL}};
    const CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                                  .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = &selection,
                                  .pdwParts = (DWORD[]){ClusportPartName, ClusportPartState},
                                  .cParts = 2};
    CLUSPORT_OBJECTS *found;
    const DWORD error = ClusportReadObjects(cluster, &query, &found);
    if (error != ERROR_SUCCESS)
        return say(error);
    printf("%s", *found->szStale ? found->szStale : "current");
    for (size_t i = 0; i < found->cObjects; i++)
        printf(" %s=%s", found->ppszParts[2 * i], found->ppszParts[2 * i + 1]);
    LocalFree(found);
    return putchar('\n') < 0;
}

static int follow(HCLUSTER cluster, const char *group, const char *since)
{
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection),
                                          .ppszGroups = (const char *[]){group, NULL}};
    const CLUSPORT_FILTER filter = {
        .cbSize = sizeof(filter), .pszKinds = "resource.*", .pSelection = &selection};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options),
                                      .fSince = TRUE,
                                      .ullSince = strtoull(since, NULL, 10),
                                      .dwFormat = CLUSPORT_FORMAT_JSON};
    HCHANGE port;
    const DWORD error = ClusportCreatePort(cluster, &filter, 1, &options, &port);
    if (error != ERROR_SUCCESS)
        return say(error);
    for (CLUSPORT_NOTIFICATION *n; ClusportGetNotification(port, 0, &n) == ERROR_SUCCESS;) {
        puts(n->pszFormatted);
        ClusportFreeNotification(n);
    }
    return !CloseClusterNotifyPort(port);
}

static DWORD request(HCLUSTER cluster, const CLUSPORT_WAIT *w)
{
    const bool online = w->dwGoal == ClusportGoalOnline;
    WCHAR name[64];
    mbstowcs(name, w->pszName, 64);
    if (w->dwType == CLUSTER_OBJECT_TYPE_GROUP) {
        HGROUP g = OpenClusterGroup(cluster, name);
        return !g ? GetLastError() : online ? OnlineClusterGroup(g, NULL) : OfflineClusterGroup(g);
    }
    HRESOURCE r = OpenClusterResource(cluster, name);
    return !r ? GetLastError() : online ? OnlineClusterResource(r) : OfflineClusterResource(r);
}

static int await(HCLUSTER cluster, char **argv)
{
    const CLUSPORT_WAIT w = {.cbSize = sizeof(w),
                             .dwType = strcmp(argv[2], "group") == 0 ? CLUSTER_OBJECT_TYPE_GROUP
                                                                     : CLUSTER_OBJECT_TYPE_RESOURCE,
                             .pszName = argv[3],
                             .dwGoal = strcmp(argv[1], "online") == 0    ? ClusportGoalOnline
                                       : strcmp(argv[1], "offline") == 0 ? ClusportGoalOffline
                                       : strcmp(argv[1], "deleted") == 0 ? ClusportGoalDeleted
                                                                         : ClusportGoalState,
                             .pszState = argv[1]};
    DWORD result = w.dwGoal <= ClusportGoalOffline ? request(cluster, &w) : ERROR_SUCCESS;
    if (result == ERROR_SUCCESS || result == ERROR_IO_PENDING)
        result = ClusportWait(cluster, &w, (DWORD)atoi(argv[4]) * 1000);
    return say(result);
}

int main(int argc, char **argv)
{
    HCLUSTER cluster = OpenCluster(NULL);
    if (!cluster)
        return say(GetLastError());
    const int exit_code = argc <= 3   ? look(cluster, argv[2])
                          : argc == 4 ? follow(cluster, argv[2], argv[3])
                                      : await(cluster, argv);
    CloseCluster(cluster);
    return exit_code;
}
