/* SPDX-License-Identifier: MIT
 *
 * Reconciles all resources, or those of one group. For each state it prints when its handler began,
 * how many resources are online, and the values that begin with "mark".
 * Usage: reconciler [GROUP] */
#include <err.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <clusport.h>

enum { NAME, ID, STATE, OWNER, GROUP, TYPE, DETAIL, PRIVATE, PARTS };

static void print_state_summary(const CLUSPORT_OBJECTS *state)
{
    struct timespec began;
    const char *mark = "";
    unsigned online = 0;
    clock_gettime(CLOCK_MONOTONIC, &began);
    for (size_t i = 0; i < state->cObjects; i++) {
        const char *const *parts = state->ppszParts + i * PARTS;
        const char *value = ClusportFindProperty(parts[PRIVATE], "Value0");
        online += strcmp(parts[STATE], "Online") == 0;
        if (value && strncmp(value, "mark", strlen("mark")) == 0)
            mark = value;
    }
    printf("%lld.%09ld %u %s\n", (long long)began.tv_sec, began.tv_nsec, online, mark);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    static const DWORD parts[PARTS] = {ClusportPartName,   ClusportPartId,     ClusportPartState,
                                       ClusportPartOwner,  ClusportPartGroup,  ClusportPartType,
                                       ClusportPartDetail, ClusportPartPrivate};
    const CLUSPORT_SELECTION group = {.cbSize = sizeof(group),
                                      .ppszGroups = (const char *const *)argv + 1};
    const CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                                  .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = argc > 1 ? &group : NULL,
                                  .pdwParts = parts,
                                  .cParts = PARTS};
    HCHANGE port;
    CLUSPORT_OBJECTS *state;
    DWORD error = ClusportCreateStatePort(OpenCluster(NULL), &query, NULL, &port);
    while (error == ERROR_SUCCESS && (error = ClusportGetState(port, INFINITE, &state)) == 0) {
        print_state_summary(state);
        ClusportFinishState(port, NULL);
        LocalFree(state);
    }
    errx(1, "error %u: %s", (unsigned)error, ClusportGetReason());
}
