// SPDX-License-Identifier: MIT
//
// Sets a property, and gives it its default again by an empty value. Finds it by a BSTR, as programs with COM do.

#define _DEBUG
#include <clusapi.h>
#include <crtdbg.h>
#include <stdio.h>
#include <windows.h>

static DWORD GetDword(HRESOURCE hResource, BSTR bstrName)
{
    DWORD adwList[2048];
    CLUSPROP_BUFFER_HELPER cbh;

    if (ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL, 0,
                               adwList, sizeof(adwList), NULL) != ERROR_SUCCESS)
        return 0;
    cbh.pdw = adwList + 1;
    for (DWORD i = 0; i < adwList[0]; i++, cbh.pdw++) {
        int nOrder = CompareStringW(LOCALE_SYSTEM_DEFAULT, NORM_IGNORECASE, cbh.pName->sz, -1,
                                    bstrName, (int)SysStringLen(bstrName));

        _ASSERTE(nOrder != 0);
        while (cbh.pSyntax->dw != CLUSPROP_SYNTAX_ENDMARK) {
            if (nOrder == CSTR_EQUAL && cbh.pSyntax->dw == CLUSPROP_SYNTAX_LIST_VALUE_DWORD)
                return cbh.pDwordValue->dw;
            cbh.pb += sizeof(CLUSPROP_VALUE) + ALIGN_CLUSPROP(cbh.pValue->cbLength);
        }
    }
    return 0;
}

// With a length of 0 the number is not part of the value: a 0 in its place is the end mark.
static DWORD SetRestartDelay(HRESOURCE hResource, DWORD dwValue, DWORD cbValue)
{
    struct {
        DWORD nPropertyCount;
        CLUSPROP_PROPERTY_NAME_DECLARE(Name, sizeof("RestartDelay"));
        CLUSPROP_DWORD Value;
        CLUSPROP_SYNTAX EndMark;
    } List;

    ZeroMemory(&List, sizeof(List));
    List.nPropertyCount = 1;
    List.Name.Syntax.dw = CLUSPROP_SYNTAX_NAME;
    List.Name.cbLength = sizeof(List.Name.sz);
    lstrcpyW(List.Name.sz, L"RestartDelay");
    List.Value.Syntax.dw = CLUSPROP_SYNTAX_LIST_VALUE_DWORD;
    List.Value.cbLength = cbValue < sizeof(DWORD) ? cbValue : sizeof(DWORD);
    List.Value.dw = dwValue;
    return ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, &List,
                                  sizeof(List), NULL, 0, NULL);
}

int main(void)
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HRESOURCE hResource = OpenClusterResource(hCluster, L"page");
    BSTR bstrName = SysAllocString(L"restartdelay");
    DWORD dwResult = SetRestartDelay(hResource, 700, sizeof(DWORD));

    wprintf(L"set: %lu, %lu\n", dwResult, GetDword(hResource, bstrName));
    dwResult = SetRestartDelay(hResource, 0, 0);
    wprintf(L"empty: %lu, %lu\n", dwResult, GetDword(hResource, bstrName));
    SysFreeString(bstrName);
    CloseClusterResource(hResource);
    CloseCluster(hCluster);
    return 0;
}
