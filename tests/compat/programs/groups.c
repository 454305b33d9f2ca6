// SPDX-License-Identifier: MIT
//
// Chapter "groups": makes a group, brings it online and offline, renames and deletes it.

#include <clusapi.h>
#include <stdio.h>
#include <windows.h>

static LPCWSTR StateName(CLUSTER_GROUP_STATE State)
{
    static const LPCWSTR Names[] = {L"online", L"offline", L"failed", L"partially online",
                                    L"pending"};
    return State >= ClusterGroupOnline && State <= ClusterGroupPending ? Names[State] : L"unknown";
}

// Both functions return ERROR_IO_PENDING when the work goes on behind them.
static CLUSTER_GROUP_STATE WaitForGroup(HGROUP hGroup)
{
    CLUSTER_GROUP_STATE State;
    WCHAR szNode[MAX_COMPUTERNAME_LENGTH + 1];
    DWORD cchNode;

    do {
        cchNode = ARRAYSIZE(szNode);
        State = GetClusterGroupState(hGroup, szNode, &cchNode);
    } while (State == ClusterGroupPending);
    wprintf(L"%ws on %ws\n", StateName(State), szNode);
    return State;
}

// Programs that also run on machines without the cluster's DLL find its functions so.
static void Rename(HGROUP hGroup, LPCWSTR pszName)
{
    HMODULE hModule = LoadLibrary(L"clusapi.dll");
    PCLUSAPI_SET_CLUSTER_GROUP_NAME pfnSetClusterGroupName =
        (PCLUSAPI_SET_CLUSTER_GROUP_NAME)(void *)GetProcAddress(hModule, "SetClusterGroupName");

    if (pfnSetClusterGroupName != NULL)
        pfnSetClusterGroupName(hGroup, pszName);
    FreeLibrary(hModule);
}

int main(void)
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HGROUP hGroup = CreateClusterGroup(hCluster, L"Böhm & Söhne");
    HRESOURCE hResource = CreateClusterResource(hGroup, L"work", L"ocf:heartbeat:Dummy", 0);
    WCHAR szMessage[256];
    DWORD dwResult;

    if (hGroup == NULL || hResource == NULL) {
        wprintf(L"failed: %lu\n", GetLastError());
        return 1;
    }
    dwResult = OnlineClusterGroup(hGroup, NULL);
    if (dwResult != ERROR_SUCCESS && dwResult != ERROR_IO_PENDING)
        return 1;
    if (WaitForGroup(hGroup) != ClusterGroupOnline)
        return 1;

    // A group that is not empty cannot be deleted.
    dwResult = DeleteClusterGroup(hGroup);
    FormatMessage(FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_IGNORE_INSERTS, NULL, dwResult,
                  MAKELANGID(LANG_NEUTRAL, SUBLANG_DEFAULT), szMessage, ARRAYSIZE(szMessage), NULL);
    fputws(dwResult == ERROR_DIR_NOT_EMPTY ? L"not empty\n" : szMessage, stdout);

    Rename(hGroup, L"other");
    OfflineClusterGroup(hGroup);
    WaitForGroup(hGroup);
    DeleteClusterResource(hResource);
    CloseClusterResource(hResource);
    dwResult = DeleteClusterGroup(hGroup);
    CloseClusterGroup(hGroup);
    hGroup = OpenClusterGroup(hCluster, L"other");
    wprintf(L"deleted: %s\n",
            hGroup == NULL && GetLastError() == ERROR_GROUP_NOT_FOUND ? L"yes" : L"no");
    CloseCluster(hCluster);
    return HRESULT_FROM_WIN32(dwResult) == S_OK ? 0 : 1;
}
