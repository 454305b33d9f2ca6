// SPDX-License-Identifier: MIT
//
// Chapter "resources": two resources of which one depends on the other, a private property, and what the utilities say
// of them.

#include <ResApi.h>
#include <stdio.h>
#include <windows.h>

static DWORD PrintResource(HRESOURCE hSelf, HRESOURCE hResource, PVOID pParameter)
{
    WCHAR szName[MAX_PATH], szNode[MAX_PATH], szGroup[MAX_PATH];
    DWORD cchName = MAX_PATH, cchNode = MAX_PATH, cchGroup = MAX_PATH;
    CLUSTER_RESOURCE_STATE State =
        GetClusterResourceState(hResource, szNode, &cchNode, szGroup, &cchGroup);

    UNREFERENCED_PARAMETER(hSelf);
    ResUtilGetResourceName(hResource, szName, &cchName);
    if (wcscmp(szGroup, (LPCWSTR)pParameter) == 0)
        wprintf(L"%-8s %s\n", szName, State == ClusterResourceOnline ? L"online" : L"not online");
    return ERROR_SUCCESS;
}

static void WaitForResource(HRESOURCE hResource)
{
    while (GetClusterResourceState(hResource, NULL, NULL, NULL, NULL) >= ClusterResourcePending) {
    }
}

static BOOL Online(HRESOURCE hResource)
{
    DWORD dwResult = OnlineClusterResource(hResource);

    WaitForResource(hResource);
    return dwResult == ERROR_SUCCESS || dwResult == ERROR_IO_PENDING;
}

static BOOL Remove(HRESOURCE hResource)
{
    DWORD dwResult = OfflineClusterResource(hResource);

    WaitForResource(hResource);
    dwResult = DeleteClusterResource(hResource);
    return CloseClusterResource(hResource) && dwResult == ERROR_SUCCESS;
}

int main(void)
{
    static const WCHAR szType[] = L"ocf:heartbeat:Dummy";
    HCLUSTER hCluster = OpenCluster(NULL);
    HGROUP hGroup = CreateClusterGroup(hCluster, L"resources");
    HRESOURCE hData = CreateClusterResource(hGroup, L"data", szType, 0);
    HRESOURCE hServer = CreateClusterResource(hGroup, L"server", szType, 0);
    HRESOURCE hFound;
    BOOL bDone;

    if (hData == NULL || hServer == NULL ||
        AddClusterResourceDependency(hServer, hData) != ERROR_SUCCESS) {
        wprintf(L"failed: %lu\n", GetLastError());
        return 1;
    }
    if (!Online(hServer)) // and what it depends on
        return 1;
    ResUtilEnumResources(NULL, szType, PrintResource, (PVOID)L"resources");

    hFound = ResUtilGetResourceDependency(hServer, szType);
    wprintf(L"depends on data: %d, can it the other way: %d\n",
            ResUtilResourcesEqual(hFound, hData), CanResourceBeDependent(hData, hServer));
    CloseClusterResource(hFound);

    bDone = Remove(hServer) && Remove(hData);
    bDone = DeleteClusterGroup(hGroup) == ERROR_SUCCESS && bDone;
    CloseClusterGroup(hGroup);
    CloseCluster(hCluster);
    return bDone ? 0 : 1;
}
