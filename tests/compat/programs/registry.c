// SPDX-License-Identifier: MIT
//
// Chapter "registry": a program's own key in the cluster's registry.

#include <clusapi.h>
#include <resapi.h>
#include <stdio.h>
#include <windows.h>

int main(void)
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HKEY hRoot = GetClusterKey(hCluster, KEY_ALL_ACCESS);
    HKEY hKey = NULL;
    DWORD dwDisposition, dwIndex, dwPort = 0, dwResult;
    const DWORD dwNew = 8080;
    const WCHAR szHosts[] = L"alpha\0beta\0";
    LPWSTR pszText = NULL;

    dwResult = (DWORD)ClusterRegCreateKey(hRoot, L"Software\\Example", REG_OPTION_NON_VOLATILE,
                                          KEY_ALL_ACCESS, NULL, &hKey, &dwDisposition);
    if (dwResult != ERROR_SUCCESS) {
        wprintf(L"ClusterRegCreateKey failed: %lu\n", dwResult);
        return 1;
    }
    wprintf(L"created: %d\n", dwDisposition == REG_CREATED_NEW_KEY);
    ClusterRegSetValue(hKey, L"Port", REG_DWORD, (const BYTE *)&dwNew, sizeof(dwNew));
    ClusterRegSetValue(hKey, L"Hosts", REG_MULTI_SZ, (const BYTE *)szHosts, sizeof(szHosts));
    ResUtilSetSzValue(hKey, L"Title", L"100 %s", &pszText);
    wprintf(L"%s\n", pszText);
    LocalFree(pszText);

    for (dwIndex = 0;; dwIndex++) {
        WCHAR szName[64];
        BYTE Data[256];
        DWORD cchName = ARRAYSIZE(szName), cbData = sizeof(Data), dwType;

        dwResult = ClusterRegEnumValue(hKey, dwIndex, szName, &cchName, &dwType, Data, &cbData);
        if (dwResult != ERROR_SUCCESS)
            break;
        wprintf(L"%s: type %lu, %Iu units\n", szName, dwType,
                dwType == REG_DWORD ? (SIZE_T)cbData : cbData / sizeof(WCHAR));
    }
    ResUtilGetDwordValue(hKey, L"Port", &dwPort, 0);
    wprintf(L"port %#06lx\n", dwPort);

    ClusterRegCloseKey(hKey);
    ClusterRegDeleteKey(hRoot, L"Software\\Example");
    ClusterRegDeleteKey(hRoot, L"Software");
    ClusterRegCloseKey(hRoot);
    CloseCluster(hCluster);
    return dwResult == ERROR_NO_MORE_ITEMS && dwPort == dwNew ? 0 : 1;
}
