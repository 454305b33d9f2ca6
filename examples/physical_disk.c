/* SPDX-License-Identifier: MIT
 *
 * Waits for resources that are added to the cluster, reads the type of each, and brings a
 * "Physical Disk" online. Ctrl-C ends it.
 *
 * The port delivers each event once, also across restarts of the service and changes of the leader.
 * The disks that pcs or crmsh add count too, by the cluster's property ShowPhysicalDisks. */
#include <stdio.h>
#include <stdlib.h>

#include <windows.h>

#include <clusapi.h>

/* CreateClusterResource takes no properties, so a disk may get its device after RESOURCE_ADDED.
 * Until then it stays in this list. */
static struct added {
    struct added *next;
    HRESOURCE resource;
    BOOL is_disk;
    WCHAR name[1024];
} *waiting;

static HCLUSTER cluster;
static HCHANGE port;
static HANDLE stopping;

/* Ends the wait in GetClusterNotify. Unlike a signal handler it has a thread of its own, so it may
 * close the port. */
static BOOL WINAPI on_console_event(DWORD event)
{
    SetEvent(stopping);
    CloseClusterNotifyPort(port);
    /* After these events the process is ended as soon as the handler returns, so main() gets time
     * to finish first. */
    if (event == CTRL_CLOSE_EVENT || event == CTRL_SHUTDOWN_EVENT)
        Sleep(30000);
    return TRUE;
}

/* Returns whether the cluster cannot answer at the moment. After the last two errors the request
 * may have been carried out, but it does no harm to ask again for a resource to be online. */
static BOOL is_temporary(DWORD error)
{
    return error == RPC_S_SERVER_UNAVAILABLE || error == ERROR_CLUSTER_NODE_NOT_READY ||
           error == ERROR_CLUSTER_NODE_SHUTTING_DOWN || error == ERROR_BUSY ||
           error == RPC_S_CALL_FAILED || error == ERROR_TIMEOUT;
}

/* Returns ERROR_FILE_NOT_FOUND if a private property is missing or empty. */
static DWORD check_parameter(HRESOURCE resource, LPCWSTR name)
{
    HKEY parameters, key = GetClusterResourceKey(resource, KEY_READ);
    if (!key)
        return GetLastError();
    DWORD size = 0, error = ClusterRegOpenKey(key, L"Parameters", KEY_READ, &parameters);
    ClusterRegCloseKey(key);
    if (error != ERROR_SUCCESS)
        return error;
    error = ClusterRegQueryValue(parameters, name, NULL, NULL, &size);
    ClusterRegCloseKey(parameters);
    return error == ERROR_SUCCESS && size <= sizeof(WCHAR) ? ERROR_FILE_NOT_FOUND : error;
}

/* Returns ERROR_FILE_NOT_FOUND if the resource has to wait for its properties. */
static DWORD bring_online_if_disk(struct added *a)
{
    WCHAR type[256];
    if (!a->resource && !(a->resource = OpenClusterResource(cluster, a->name)))
        return GetLastError();

    /* The type is read last, because a Filesystem resource becomes a "Physical Disk" by its
     * device. */
    DWORD unready = check_parameter(a->resource, L"Device");
    if (unready == ERROR_SUCCESS)
        unready = check_parameter(a->resource, L"Directory");
    DWORD error = ClusterResourceControl(a->resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE,
                                         NULL, 0, type, sizeof(type), NULL);
    a->is_disk = error == ERROR_SUCCESS && lstrcmpi(type, L"Physical Disk") == 0;
    if (error != ERROR_SUCCESS)
        return error;
    if (!a->is_disk)
        return lstrcmpi(type, L"ocf:heartbeat:Filesystem") == 0 ? unready : ERROR_SUCCESS;
    error = unready ? unready : OnlineClusterResource(a->resource);
    return error == ERROR_IO_PENDING ? ERROR_SUCCESS : error;
}

/* Returns whether the program is done with the resource. */
static BOOL handle_added(struct added *a)
{
    DWORD error;
    /* The event does not come again, and later ones wait in the port meanwhile. */
    while (is_temporary(error = bring_online_if_disk(a))) {
        fwprintf(stderr, L"%ls has to wait: error %u\n", a->name, error);
        if (WaitForSingleObject(stopping, 500) == WAIT_OBJECT_0)
            return FALSE;
    }
    if (error == ERROR_FILE_NOT_FOUND)
        return FALSE;
    if (a->is_disk && error == ERROR_SUCCESS)
        wprintf(L"%ls is a disk, and is brought online\n", a->name);
    else if (a->is_disk)
        wprintf(L"%ls is a disk, and stays offline: error %u\n", a->name, error);
    else if (error != ERROR_SUCCESS) /* for example, it was deleted since */
        fwprintf(stderr, L"%ls is skipped: error %u\n", a->name, error);
    return TRUE;
}

static void forget_added(struct added **link)
{
    struct added *a = *link;
    *link = a->next;
    if (a->resource)
        CloseClusterResource(a->resource);
    free(a);
}

static DWORD handle_next_event(void)
{
    struct added event = {.next = waiting};
    DWORD size = ARRAYSIZE(event.name), what;
    DWORD_PTR key;
    DWORD error = GetClusterNotify(port, &key, &what, event.name, &size, INFINITE);
    if (error != ERROR_SUCCESS)
        return error;

    /* A port of this version reports a loss and a harmless restart with the same event. */
    if (what == CLUSTER_CHANGE_CLUSTER_RECONNECT)
        fwprintf(stderr, L"reconnected, or events were lost: check for disks that are offline\n");
    if (what == CLUSTER_CHANGE_RESOURCE_ADDED) {
        struct added *a = malloc(sizeof(*a));
        if (!a)
            return ERROR_NOT_ENOUGH_MEMORY;
        *a = event;
        waiting = a;
    }
    /* All of them are checked, because a resource may have another name by now. */
    for (struct added **link = &waiting; *link;) {
        if (handle_added(*link))
            forget_added(link);
        else
            link = &(*link)->next;
    }
    return ERROR_SUCCESS;
}

int main(void)
{
    const DWORD filter = CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_RESOURCE_PROPERTY |
                         CLUSTER_CHANGE_CLUSTER_RECONNECT;
    stopping = CreateEvent(NULL, TRUE, FALSE, NULL);
    cluster = stopping ? OpenCluster(NULL) : NULL;
    port = cluster ? CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, filter, 0) : NULL;
    DWORD error =
        port && SetConsoleCtrlHandler(on_console_event, TRUE) ? ERROR_SUCCESS : GetLastError();
    if (error == ERROR_SUCCESS)
        wprintf(L"waiting for new resources\n");

    while (error == ERROR_SUCCESS) {
        fflush(stdout);
        error = handle_next_event();
    }
    const BOOL is_stopped = WaitForSingleObject(stopping, 0) == WAIT_OBJECT_0;
    if (!is_stopped) {
        fwprintf(stderr, L"error %u\n", error);
        CloseClusterNotifyPort(port);
    }
    while (waiting)
        forget_added(&waiting);
    CloseCluster(cluster);
    return is_stopped ? 0 : 1;
}
