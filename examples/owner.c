/* SPDX-License-Identifier: MIT
 *
 * Prints when a group arrives on this node or leaves it, or when that is unknown. It keeps an exact
 * cache of the groups, from a snapshot and the events after it. This is no fencing: the group may
 * have left a few seconds before the program hears of it.
 * Usage: owner GROUP */
#include <err.h>
#include <stdlib.h>
#include <string.h>

#include <windows.h>

#include <clusport.h>

/* Each event of a group has its present name and node, so the cache needs no other call. */
static struct group {
    WCHAR *id, *name, *node_id;
    DWORD state;
    struct group *next;
} *groups;

static const char *wanted;
static WCHAR wanted_name[256], own_node_id[256];

static void exit_on_error(const char *function, DWORD error)
{
    if (error != ERROR_SUCCESS)
        errx(1, "%s: error %u %s", function, error, ClusportGetReason());
}

static void set_text(WCHAR **text, const WCHAR *value)
{
    free(*text);
    if (!(*text = wcsdup(value)))
        err(1, "cannot keep a group");
}

static void remove_group(struct group **link)
{
    struct group *group = *link;
    *link = group->next;
    free(group->id);
    free(group->name);
    free(group->node_id);
    free(group);
}

static void update_cache(const CLUSPORT_NOTIFICATION *event)
{
    struct group **link = &groups;
    while (*link && wcscmp((*link)->id, event->pszObjectId) != 0)
        link = &(*link)->next;
    if (!*link) {
        if (!(*link = calloc(1, sizeof **link)))
            err(1, "cannot keep a group");
        (*link)->state = ClusterGroupOffline; /* a new group begins so */
    }
    set_text(&(*link)->id, event->pszObjectId);
    set_text(&(*link)->name, event->pszName);
    set_text(&(*link)->node_id, event->pszNodeId);
    if (event->dwNewState != (DWORD)-1)
        (*link)->state = event->dwNewState;
    if (strcmp(event->pszKind, "group.deleted") == 0)
        remove_group(link);
}

static BOOL is_online_here(void)
{
    for (const struct group *group = groups; group; group = group->next)
        if (lstrcmpi(group->name, wanted_name) == 0)
            return group->state == ClusterGroupOnline && wcscmp(group->node_id, own_node_id) == 0;
    return FALSE;
}

/* Prints the answer if it has changed. */
static void print_answer(const char *answer, const WCHAR *reason)
{
    static const char *last = "";
    if (strcmp(answer, last) != 0)
        wprintf(L"%hs: %hs%ls\n", wanted, answer, reason);
    last = answer;
    if (fflush(stdout) != 0)
        err(1, "cannot print the answer");
}

/* Returns after a loss of events, because only a new snapshot can repair the cache. */
static void follow_port(HCHANGE port)
{
    BOOL is_current = FALSE, is_lost = FALSE;
    while (!is_lost) {
        CLUSPORT_NOTIFICATION *event;
        DWORD error = ClusportGetNotification(port, 0, &event);
        if (error == WAIT_TIMEOUT) { /* nothing is unread, so a current cache is complete */
            if (is_current)
                print_answer(is_online_here() ? "online here" : "not online here", L"");
            error = ClusportGetNotification(port, INFINITE, &event);
        }
        exit_on_error("ClusportGetNotification", error);
        if (strcmp(event->pszKind, "port.current") == 0) {
            is_current = TRUE;
        } else if (strcmp(event->pszKind, "port.stale") == 0) {
            is_current = FALSE;
            print_answer("unknown: ", event->NewValue.pData);
        } else if (strcmp(event->pszKind, "port.lost") == 0) {
            is_lost = TRUE;
        } else {
            update_cache(event);
        }
        ClusportFreeNotification(event);
    }
}

static void read_own_node_id(HCLUSTER cluster)
{
    CLUSPORT_SERVICE_INFO service = {.cbSize = sizeof service};
    exit_on_error("ClusportGetServiceInfo", ClusportGetServiceInfo(cluster, &service));
    HNODE node = OpenClusterNode(cluster, service.szNodeName);
    DWORD length = ARRAYSIZE(own_node_id);
    exit_on_error("OpenClusterNode", node ? ERROR_SUCCESS : GetLastError());
    exit_on_error("GetClusterNodeId", GetClusterNodeId(node, own_node_id, &length));
    CloseClusterNode(node);
}

int main(int argc, char **argv)
{
    if (argc != 2 || argv[1][0] == '-' ||
        !MultiByteToWideChar(CP_UTF8, 0, argv[1], -1, wanted_name, ARRAYSIZE(wanted_name)))
        errx(2, "usage: owner GROUP");
    wanted = argv[1];
    HCLUSTER cluster = OpenCluster(NULL);
    if (!cluster)
        errx(1, "cannot open the cluster (error %u); is clusportd running?", GetLastError());
    read_own_node_id(cluster);

    const CLUSPORT_OPTIONS options = {.cbSize = sizeof options, .fSnapshot = TRUE};
    const CLUSPORT_FILTER filter = {.cbSize = sizeof filter, .pszKinds = "group.*,port.*"};
    for (;;) {
        HCHANGE port;
        exit_on_error("ClusportCreatePort",
                      ClusportCreatePort(cluster, &filter, 1, &options, &port));
        follow_port(port);
        CloseClusterNotifyPort(port);
        while (groups)
            remove_group(&groups);
    }
}
