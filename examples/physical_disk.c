/* SPDX-License-Identifier: MIT
 *
 * Waits for resources that are added to the cluster, reads the type of each, and brings a "Physical Disk" online. */
#include <stdio.h>

#include <windows.h>

#include <clusapi.h>

static void on_resource_added(HCLUSTER cluster, LPCWSTR name)
{
    WCHAR type[256];
    HRESOURCE resource = OpenClusterResource(cluster, name);
    if (!resource) /* it was deleted since */
        return;

    DWORD error = ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL,
                                         0, type, sizeof(type), NULL);
    if (error == ERROR_SUCCESS && lstrcmpi(type, L"Physical Disk") == 0) {
        error = OnlineClusterResource(resource);
        if (error == ERROR_SUCCESS || error == ERROR_IO_PENDING)
            wprintf(L"%ls is a disk, and is brought online\n", name);
        else
            wprintf(L"%ls is a disk, and stays offline: error %u\n", name, error);
    }
    CloseClusterResource(resource);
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
