/* SPDX-License-Identifier: MIT
 *
 * Waits for resources that are added to the cluster, reads the type of each, and brings a "Physical Disk" online.
 *
 * The port delivers each event once, also across restarts of the service and changes of the leader. To include the disks that pcs or
 * crmsh add, run `clusport cluster set ShowPhysicalDisks=true` once. */
#include <stdio.h>

#include <windows.h>

#include <clusapi.h>

/* Returns whether the cluster cannot answer at the moment. After the last two errors the request may have been carried out, but it does no
 * harm to ask again for a resource to be online. */
static BOOL is_temporary(DWORD error)
{
    return error == RPC_S_SERVER_UNAVAILABLE || error == ERROR_CLUSTER_NODE_NOT_READY ||
           error == ERROR_CLUSTER_NODE_SHUTTING_DOWN || error == ERROR_BUSY ||
           error == RPC_S_CALL_FAILED || error == ERROR_TIMEOUT;
}

static DWORD bring_online_if_disk(HCLUSTER cluster, LPCWSTR name, BOOL *is_disk)
{
    WCHAR type[256];
    HRESOURCE resource = OpenClusterResource(cluster, name);
    if (!resource)
        return GetLastError();

    DWORD error = ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL,
                                         0, type, sizeof(type), NULL);
    if (error == ERROR_SUCCESS && lstrcmpi(type, L"Physical Disk") == 0) {
        *is_disk = TRUE;
        error = OnlineClusterResource(resource);
    }
    CloseClusterResource(resource);
    return error == ERROR_IO_PENDING ? ERROR_SUCCESS : error;
}

static void on_resource_added(HCLUSTER cluster, LPCWSTR name)
{
    BOOL is_disk = FALSE;
    DWORD error;
    /* The event does not come again, and later ones wait in the port meanwhile. */
    while (is_temporary(error = bring_online_if_disk(cluster, name, &is_disk))) {
        fwprintf(stderr, L"%ls has to wait: error %u\n", name, error);
        Sleep(500);
    }
    if (is_disk && error == ERROR_SUCCESS)
        wprintf(L"%ls is a disk, and is brought online\n", name);
    else if (is_disk)
        wprintf(L"%ls is a disk, and stays offline: error %u\n", name, error);
    else if (error != ERROR_SUCCESS) /* for example, it was deleted since */
        fwprintf(stderr, L"%ls is skipped: error %u\n", name, error);
}

int main(void)
{
    HCLUSTER cluster = OpenCluster(NULL);
    HCHANGE port = cluster ? CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                                     CLUSTER_CHANGE_RESOURCE_ADDED, 0)
                           : NULL;
    DWORD error = port ? ERROR_SUCCESS : GetLastError();
    if (port)
        wprintf(L"waiting for new resources\n");

    while (error == ERROR_SUCCESS) {
        WCHAR name[1024];
        DWORD size = ARRAYSIZE(name), what;
        DWORD_PTR key;
        fflush(stdout);
        error = GetClusterNotify(port, &key, &what, name, &size, INFINITE);
        if (error == ERROR_SUCCESS)
            on_resource_added(cluster, name);
    }
    fwprintf(stderr, L"error %u\n", error);
    CloseClusterNotifyPort(port);
    CloseCluster(cluster);
    return 1;
}
