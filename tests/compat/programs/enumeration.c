// SPDX-License-Identifier: MIT
//
// Chapter "enumeration": prints the nodes, groups and resources of a cluster, and the resources of each group.

#include <ClusAPI.h>
#include <Windows.h>
#include <stdio.h>
#include <tchar.h>

#define BUFFER_INCREMENT 4 // so that names do not fit at first

// Gets an entry's name into a buffer that grows; the caller frees it.
static DWORD GetEntry(HCLUSENUM hEnum, DWORD dwIndex, LPDWORD lpdwType, LPWSTR *ppszName)
{
    DWORD cchName = BUFFER_INCREMENT;
    DWORD dwResult;

    *ppszName = (LPWSTR)LocalAlloc(LPTR, cchName * sizeof(WCHAR));
    if (*ppszName == NULL)
        return GetLastError();
    dwResult = ClusterEnum(hEnum, dwIndex, lpdwType, *ppszName, &cchName);
    if (dwResult == ERROR_MORE_DATA) {
        cchName++; // the length is without the terminating null
        LocalFree(*ppszName);
        *ppszName = (LPWSTR)LocalAlloc(LPTR, cchName * sizeof(WCHAR));
        if (*ppszName == NULL)
            return GetLastError();
        dwResult = ClusterEnum(hEnum, dwIndex, lpdwType, *ppszName, &cchName);
    }
    return dwResult;
}

static DWORD PrintMembers(HCLUSTER hCluster, LPCWSTR pszGroup)
{
    HGROUP hGroup = OpenClusterGroup(hCluster, pszGroup);
    HGROUPENUM hEnum;
    DWORD dwIndex, dwType, cchName;
    WCHAR szName[MAX_PATH];

    if (hGroup == NULL)
        return GetLastError();
    hEnum = ClusterGroupOpenEnum(hGroup, CLUSTER_GROUP_ENUM_CONTAINS);
    for (dwIndex = 0; dwIndex < ClusterGroupGetEnumCount(hEnum); dwIndex++) {
        cchName = ARRAYSIZE(szName);
        if (ClusterGroupEnum(hEnum, dwIndex, &dwType, szName, &cchName) == ERROR_SUCCESS)
            _tprintf(TEXT("    %-12s|\n"), szName);
    }
    ClusterGroupCloseEnum(hEnum);
    CloseClusterGroup(hGroup);
    return ERROR_SUCCESS;
}

int _tmain(int argc, TCHAR *argv[])
{
    HCLUSTER hCluster = OpenCluster(argc > 1 ? argv[1] : NULL);
    HCLUSENUM hEnum;
    DWORD dwIndex, dwType, dwResult = ERROR_SUCCESS;

    if (hCluster == NULL) {
        _tprintf(TEXT("OpenCluster failed: %lu\n"), GetLastError());
        return 1;
    }
    hEnum =
        ClusterOpenEnum(hCluster, CLUSTER_ENUM_NODE | CLUSTER_ENUM_GROUP | CLUSTER_ENUM_RESOURCE);
    for (dwIndex = 0; dwResult == ERROR_SUCCESS; dwIndex++) {
        LPWSTR pszName = NULL;

        dwResult = GetEntry(hEnum, dwIndex, &dwType, &pszName);
        if (dwResult == ERROR_SUCCESS) {
            _tprintf(TEXT("%s %s\n"),
                     dwType == CLUSTER_ENUM_NODE    ? TEXT("node")
                     : dwType == CLUSTER_ENUM_GROUP ? TEXT("group")
                                                    : TEXT("resource"),
                     pszName);
            if (dwType == CLUSTER_ENUM_GROUP)
                dwResult = PrintMembers(hCluster, pszName);
        }
        LocalFree(pszName);
    }
    ClusterCloseEnum(hEnum);
    CloseCluster(hCluster);
    return dwResult == ERROR_NO_MORE_ITEMS ? 0 : 1;
}
