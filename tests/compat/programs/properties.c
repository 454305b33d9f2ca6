// SPDX-License-Identifier: MIT
//
// Chapter "properties": walks a property list, finds values in it by ResUtil functions, and sets one.

#include <clusapi.h>
#include <resapi.h>
#include <stdio.h>
#include <strsafe.h>
#include <windows.h>

// Steps through the list with the helper union, and prints each name with its DWORD or text.
static void PrintList(LPVOID pList, DWORD cbList)
{
    CLUSPROP_BUFFER_HELPER cbh;
    DWORD dwCount;

    cbh.pb = (PBYTE)pList;
    UNREFERENCED_PARAMETER(cbList);
    for (dwCount = cbh.pList->nPropertyCount, cbh.pdw++; dwCount > 0; dwCount--) {
        LPCWSTR pszName = cbh.pName->sz;

        cbh.pb += sizeof(CLUSPROP_PROPERTY_NAME) + ALIGN_CLUSPROP(cbh.pName->cbLength);
        while (cbh.pSyntax->dw != CLUSPROP_SYNTAX_ENDMARK) {
            if (cbh.pSyntax->dw == CLUSPROP_SYNTAX_LIST_VALUE_DWORD)
                wprintf(L"%s = %lu\n", pszName, cbh.pDwordValue->dw);
            else if (cbh.pSyntax->dw == CLUSPROP_SYNTAX_LIST_VALUE_SZ)
                wprintf(L"%s = \"%s\"\n", pszName, cbh.pStringValue->sz);
            cbh.pb += sizeof(CLUSPROP_VALUE) + ALIGN_CLUSPROP(cbh.pValue->cbLength);
        }
        cbh.pdw++;
    }
}

// A list with one property, whose parts are declared by the macros.
static DWORD SetDescription(HRESOURCE hResource, LPCWSTR pszText)
{
    struct {
        DWORD nPropertyCount;
        CLUSPROP_PROPERTY_NAME_DECLARE(Name, sizeof("Description"));
        CLUSPROP_SZ_DECLARE(Value, 32);
        CLUSPROP_SYNTAX EndMark;
    } List;

    ZeroMemory(&List, sizeof(List));
    List.nPropertyCount = 1;
    List.Name.Syntax.dw = CLUSPROP_SYNTAX_NAME;
    List.Name.cbLength = sizeof(List.Name.sz);
    StringCchCopy(List.Name.sz, ARRAYSIZE(List.Name.sz), L"Description");
    List.Value.Syntax.dw = CLUSPROP_SYNTAX_LIST_VALUE_SZ;
    List.Value.cbLength = sizeof(List.Value.sz);
    StringCchPrintf(List.Value.sz, ARRAYSIZE(List.Value.sz), L"%s, %d", pszText, 2);
    List.EndMark.dw = CLUSPROP_SYNTAX_ENDMARK;
    return ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, &List,
                                  sizeof(List), NULL, 0, NULL);
}

int wmain(int argc, wchar_t *argv[])
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HRESOURCE hResource = OpenClusterResource(hCluster, argc > 1 ? argv[1] : L"page");
    DWORD cbList = 0, dwResult, dwRestart = 0;
    LPVOID pList;
    LPWSTR pszText = NULL;

    if (hResource == NULL) {
        wprintf(L"OpenClusterResource failed: %u\n", GetLastError());
        return 1;
    }
    dwResult = SetDescription(hResource, L"the page");
    if (dwResult != ERROR_SUCCESS)
        wprintf(L"SetDescription failed: %u\n", dwResult);

    ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL, 0, NULL,
                           0, &cbList);
    pList = LocalAlloc(LPTR, cbList);
    dwResult = ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL,
                                      0, pList, cbList, &cbList);
    if (dwResult == ERROR_SUCCESS)
        PrintList(pList, cbList);
    if (ResUtilFindSzProperty(pList, cbList, L"Description", &pszText) == ERROR_SUCCESS &&
        ResUtilFindDwordProperty(pList, cbList, L"RestartAction", &dwRestart) == ERROR_SUCCESS)
        wprintf(L"found: %s, %lu\n", pszText, dwRestart);
    LocalFree(pszText);
    LocalFree(pList);
    CloseClusterResource(hResource);
    CloseCluster(hCluster);
    return dwResult == ERROR_SUCCESS ? 0 : 1;
}
