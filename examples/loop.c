/* SPDX-License-Identifier: MIT
 *
 * Prints each Physical Disk that is added to the cluster, until Ctrl-C. */
#include <clusapi.h>
#include <err.h>
#include <windows.h>

static HCLUSTER cluster;

static BOOL WINAPI on_ctrl_c(DWORD event)
{
    (void)event;
    return CloseCluster(cluster); /* the loop gets HANDLE_CLOSE after all earlier events */
}

static void print_if_disk(LPCWSTR name)
{
    WCHAR type[512];
    HRESOURCE resource = OpenClusterResource(cluster, name);
    DWORD error = resource ? ERROR_SUCCESS : GetLastError();
    if (resource) {
        error = ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL, 0,
                                       type, sizeof type, NULL);
        CloseClusterResource(resource);
    }
    if (error != ERROR_SUCCESS) /* for example, it was deleted or renamed meanwhile */
        fwprintf(stderr, L"cannot read the type of %ls: error %u\n", name, error);
    else if (lstrcmpi(type, L"Physical Disk") == 0)
        wprintf(L"new Physical Disk: %ls\n", name);
    fflush(stdout);
}

int main(void)
{
    cluster = OpenCluster(NULL);
    if (!cluster && GetLastError() == ERROR_ACCESS_DENIED)
        errx(1, "access denied");
    if (!cluster)
        errx(1, "cannot open the cluster: error %u; does clusportd run?", GetLastError());
    DWORD change = CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_HANDLE_CLOSE;
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, change, 0);
    if (!port || !SetConsoleCtrlHandler(on_ctrl_c, TRUE))
        errx(1, "cannot set up the port: error %u", GetLastError());

    for (;;) {
        WCHAR name[512];
        DWORD length = ARRAYSIZE(name);
        DWORD_PTR key;
        DWORD error = GetClusterNotify(port, &key, &change, name, &length, INFINITE);
        if (error == ERROR_INVALID_DATA)
            fwprintf(stderr, L"events were lost: new disks may be missing here\n");
        else if (error != ERROR_SUCCESS)
            errx(1, "cannot read the port: error %u", error);
        else if (change == CLUSTER_CHANGE_HANDLE_CLOSE)
            return !CloseClusterNotifyPort(port);
        else
            print_if_disk(name);
    }
}
