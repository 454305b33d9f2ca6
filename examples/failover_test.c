/* SPDX-License-Identifier: MIT
 *
 * Kills the node of a group on a temporary cluster, and checks the events.
 *
 *     cc failover_test.c -o failover_test $(pkg-config --cflags --libs clusapi)
 *     clusport-lab run --nodes 3 -- ./failover_test */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>

#include <windows.h>

#include <clusapi.h>

#define NAME_LENGTH 256
#define TIMEOUT_MS 60000

static void run(const char *command)
{
    if (system(command) != 0)
        errx(1, "failed: %s", command);
}

static void await_event(HCHANGE port, DWORD wanted, LPCWSTR object)
{
    WCHAR name[NAME_LENGTH];
    DWORD_PTR key;
    DWORD what;

    do {
        DWORD length = NAME_LENGTH;
        DWORD error = GetClusterNotify(port, &key, &what, name, &length, TIMEOUT_MS);

        if (error != ERROR_SUCCESS)
            errx(1, "no event for %ls: error %u", object, error);
    } while (what != wanted || lstrcmpi(name, object) != 0);
}

static BOOL is_online(HGROUP group, WCHAR node[NAME_LENGTH])
{
    DWORD length = NAME_LENGTH;

    return GetClusterGroupState(group, node, &length) == ClusterGroupOnline;
}

int main(void)
{
    WCHAR lost[NAME_LENGTH], owner[NAME_LENGTH];
    char command[2 * NAME_LENGTH];

    if (!getenv("CLUSPORT_LAB") ||
        !getenv("CLUSPORT_SOCKET")) /* It must not change a real cluster. */
        errx(2, "usage: clusport-lab run --nodes 3 -- ./failover_test");
    run("clusport group create web");
    run("clusport resource create page --group web --type ocf:heartbeat:Dummy");
    run("clusport group online web --wait --timeout 60s");

    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP web = OpenClusterGroup(cluster, L"web");
    HCHANGE port = CreateClusterNotifyPort(
        INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_NODE_STATE | CLUSTER_CHANGE_GROUP_STATE, 0);
    if (!port || !is_online(web, lost))
        errx(1, "cannot watch the running group: error %u", GetLastError());

    snprintf(command, sizeof command, "clusport-lab kill --wait %.255ls", lost);
    run(command);
    await_event(port, CLUSTER_CHANGE_NODE_STATE, lost);
    printf("NODE_STATE: %ls\n", lost);
    do
        await_event(port, CLUSTER_CHANGE_GROUP_STATE, L"web");
    while (!is_online(web, owner) || lstrcmpi(owner, lost) == 0);
    printf("GROUP_STATE: web moved from %ls to %ls\n", lost, owner);

    CloseClusterNotifyPort(port);
    CloseClusterGroup(web);
    CloseCluster(cluster);
    return 0;
}
