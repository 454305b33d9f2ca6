// SPDX-License-Identifier: MIT
//
// Chapter "virtual server": a group with an address, and a program that clients reach there.

#include <clusapi.h>
#include <resapi.h>
#include <stdio.h>
#include <windows.h>

typedef struct SERVER_PROPERTIES {
    LPWSTR Address;
    LPWSTR SubnetMask;
} SERVER_PROPERTIES;

// Where a property lies in the struct, for the utilities that make a property list of it.
static const RESUTIL_PROPERTY_ITEM AddressTable[] = {
    {(LPWSTR)L"Address",
     NULL,
     CLUSPROP_FORMAT_SZ,
     {0},
     0,
     0,
     RESUTIL_PROPITEM_REQUIRED,
     FIELD_OFFSET(SERVER_PROPERTIES, Address)},
    {(LPWSTR)L"SubnetMask",
     NULL,
     CLUSPROP_FORMAT_SZ,
     {0},
     0,
     0,
     0,
     FIELD_OFFSET(SERVER_PROPERTIES, SubnetMask)},
    {NULL, NULL, 0, {0}, 0, 0, 0, 0},
};

static const RESUTIL_PROPERTY_ITEM ProgramTable[] = {
    {(LPWSTR)L"CommandLine", NULL, CLUSPROP_FORMAT_SZ, {0}, 0, 0, RESUTIL_PROPITEM_REQUIRED, 0},
    {NULL, NULL, 0, {0}, 0, 0, 0, 0},
};

static HRESOURCE AddResource(HGROUP hGroup, LPCWSTR pszName, LPCWSTR pszType,
                             const RESUTIL_PROPERTY_ITEM *pTable, const void *pProperties)
{
    HRESOURCE hResource = CreateClusterResource(hGroup, pszName, pszType, 0);
    BYTE List[2048];
    DWORD cbList = sizeof(List), cbUsed, dwResult;

    dwResult = ResUtilPropertyListFromParameterBlock(pTable, List, &cbList,
                                                     (const BYTE *)pProperties, &cbUsed, NULL);
    if (dwResult == ERROR_SUCCESS)
        dwResult = ClusterResourceControl(hResource, NULL, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES,
                                          List, cbUsed, NULL, 0, NULL);
    if (dwResult != ERROR_SUCCESS)
        wprintf(L"%s: %lu\n", pszName, dwResult);
    return hResource;
}

static CLUSTER_GROUP_STATE WaitForGroup(HGROUP hGroup)
{
    CLUSTER_GROUP_STATE State;

    do
        State = GetClusterGroupState(hGroup, NULL, NULL);
    while (State == ClusterGroupPending);
    return State;
}

int main(void)
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HGROUP hGroup = CreateClusterGroup(hCluster, L"virtual server");
    SERVER_PROPERTIES Properties = {(LPWSTR)L"192.0.2.80", (LPWSTR)L"255.255.255.0"};
    LPWSTR pszCommand = (LPWSTR)L"sleep 1000";
    HRESOURCE hAddress = AddResource(hGroup, L"address", L"IP Address", AddressTable, &Properties);
    HRESOURCE hProgram =
        AddResource(hGroup, L"program", L"Generic Application", ProgramTable, &pszCommand);
    WCHAR szAddress[64] = L"", szMask[64] = L"", szNetwork[64] = L"";
    DWORD cchAddress = 64, cchMask = 64, cchNetwork = 64, dwResult;
    CLUSTER_GROUP_STATE State;

    AddClusterResourceDependency(hProgram, hAddress);
    OnlineClusterGroup(hGroup, NULL);
    State = WaitForGroup(hGroup);
    dwResult = ResUtilGetResourceDependentIPAddressProps(hProgram, szAddress, &cchAddress, szMask,
                                                         &cchMask, szNetwork, &cchNetwork);
    if (dwResult == ERROR_SUCCESS)
        wprintf(L"%s, %s: %s\n", szAddress, szMask,
                State == ClusterGroupOnline ? L"online" : L"not online");

    OfflineClusterGroup(hGroup);
    WaitForGroup(hGroup);
    DeleteClusterResource(hProgram);
    DeleteClusterResource(hAddress);
    CloseClusterResource(hProgram);
    CloseClusterResource(hAddress);
    dwResult = DeleteClusterGroup(hGroup);
    CloseClusterGroup(hGroup);
    CloseCluster(hCluster);
    return dwResult == ERROR_SUCCESS && State == ClusterGroupOnline ? 0 : 1;
}
