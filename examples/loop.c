/* SPDX-License-Identifier: MIT
 *
 * Prints each Physical Disk that is added to the cluster, until Ctrl-C. */
#include <clusapi.h>
#include <err.h>
#include <windows.h>

enum { ADDED_KEY, STOP_KEY }; /* each event has the key of its registration */

static HCLUSTER stopper; /* a second handle of the cluster: closing it ends the loop */
static HCHANGE port;

/* Runs in a thread of its own. The loop gets HANDLE_CLOSE after all earlier events. That event
 * waits while the service is down, so after two seconds this closes the port instead. */
static BOOL WINAPI on_ctrl_c(DWORD event)
{
    (void)event;
    CloseCluster(stopper);
    Sleep(2000);
    return CloseClusterNotifyPort(port);
}

static DWORD print_if_disk(HCLUSTER cluster, LPCWSTR name)
{
    WCHAR type[512];
    HRESOURCE resource = OpenClusterResource(cluster, name);
    if (!resource)
        return GetLastError();
    DWORD error = ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL,
                                         0, type, sizeof type, NULL);
    CloseClusterResource(resource);
    if (error == ERROR_SUCCESS && lstrcmpi(type, L"Physical Disk") == 0)
        wprintf(L"new Physical Disk: %ls\n", name);
    fflush(stdout);
    return error;
}

int main(void)
{
    HCLUSTER cluster = OpenCluster(NULL);
    if (!cluster && GetLastError() == ERROR_ACCESS_DENIED)
        errx(1, "access denied");
    if (!cluster || !(stopper = OpenCluster(NULL)))
        errx(1, "cannot open the cluster: error %u; does clusportd run?", GetLastError());
    port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_RESOURCE_ADDED,
                                   ADDED_KEY);
    if (!port || !CreateClusterNotifyPort(port, stopper, CLUSTER_CHANGE_HANDLE_CLOSE, STOP_KEY) ||
        !SetConsoleCtrlHandler(on_ctrl_c, TRUE))
        errx(1, "cannot set up the port: error %u", GetLastError());

    for (;;) {
        WCHAR name[512];
        DWORD change, length = ARRAYSIZE(name);
        DWORD_PTR key;
        DWORD error = GetClusterNotify(port, &key, &change, name, &length, INFINITE);
        if (error == ERROR_INVALID_HANDLE) /* on_ctrl_c() has closed the port */
            break;
        if (error == ERROR_INVALID_DATA) {
            fwprintf(stderr, L"events were lost: new disks may be missing here\n");
            continue;
        }
        if (error != ERROR_SUCCESS)
            errx(1, "cannot read the port: error %u", error);
        if (key == STOP_KEY)
            break;

        error = print_if_disk(cluster, name);
        if (error == ERROR_RESOURCE_NOT_FOUND || error == ERROR_RESOURCE_NOT_AVAILABLE)
            fwprintf(stderr, L"skipped %ls: it was deleted or renamed meanwhile\n", name);
        else if (error != ERROR_SUCCESS)
            errx(1, "cannot read the type of a new resource: error %u", error);
    }
    CloseClusterNotifyPort(port); /* closing it twice does no harm */
    CloseCluster(cluster);
    return 0;
}
