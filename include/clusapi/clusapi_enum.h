/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_ENUM_H
#define CLUSPORT_CLUSAPI_ENUM_H

/* This part of clusapi.h opens objects with specific access rights, and has the enumerations that
 * return more than a name. */

#include "clusapi_types.h"

CLUSAPI_BEGIN

/* ==== opening with specific access rights ====
 *
 * These work like OpenCluster, OpenClusterNode, OpenClusterGroup, OpenClusterResource,
 * OpenClusterNetwork and OpenClusterNetInterface, and their handles are closed in the same way.
 *   dwDesiredAccess    GENERIC_READ allows reading the object and waiting for its events.
 *                      GENERIC_ALL also allows changing it. MAXIMUM_ALLOWED is GENERIC_ALL if this
 *                      user may have that, and otherwise GENERIC_READ. Of several flags the most
 *                      permissive one applies
 *   lpdwGrantedAccess  out: GENERIC_READ or GENERIC_ALL, unchanged on failure; may be NULL
 * They return NULL on failure: ERROR_ACCESS_DENIED (GENERIC_ALL for a user who may only read the
 * cluster), ERROR_INVALID_PARAMETER (no flag, or an unknown one). A change through a handle for
 * reading fails with ERROR_ACCESS_DENIED. This protects a program from its own mistakes, and not
 * the cluster from the program: objects and registry keys that are opened through a cluster's
 * handle have their own access rights. GetClusterFrom* returns a handle with the access of the
 * cluster handle through which the object was opened. Differs: the functions without Ex also work
 * for users who may only read. */

CLUSAPI_FUNCTION HCLUSTER WINAPI OpenClusterEx(LPCWSTR lpszClusterName, DWORD DesiredAccess,
                                               DWORD *GrantedAccess);
CLUSAPI_FUNCTION HNODE WINAPI OpenClusterNodeEx(HCLUSTER hCluster, LPCWSTR lpszNodeName,
                                                DWORD dwDesiredAccess, DWORD *lpdwGrantedAccess);
CLUSAPI_FUNCTION HGROUP WINAPI OpenClusterGroupEx(HCLUSTER hCluster, LPCWSTR lpszGroupName,
                                                  DWORD dwDesiredAccess, DWORD *lpdwGrantedAccess);
CLUSAPI_FUNCTION HRESOURCE WINAPI OpenClusterResourceEx(HCLUSTER hCluster, LPCWSTR lpszResourceName,
                                                        DWORD dwDesiredAccess,
                                                        DWORD *lpdwGrantedAccess);
CLUSAPI_FUNCTION HNETWORK WINAPI OpenClusterNetworkEx(HCLUSTER hCluster, LPCWSTR lpszNetworkName,
                                                      DWORD dwDesiredAccess,
                                                      DWORD *lpdwGrantedAccess);
CLUSAPI_FUNCTION HNETINTERFACE WINAPI OpenClusterNetInterfaceEx(HCLUSTER hCluster,
                                                                LPCWSTR lpszInterfaceName,
                                                                DWORD dwDesiredAccess,
                                                                DWORD *lpdwGrantedAccess);

/* ==== items ====
 *
 * An item is one buffer: the struct, then the strings and lists that it points to. So a program
 * that moves an item must correct its pointers. Sizes are in bytes, with a string's NUL. No pointer
 * is NULL: a missing string is "", and a missing property list is empty. */

typedef struct _CLUSTER_ENUM_ITEM {
    DWORD dwVersion; /* CLUSTER_ENUM_ITEM_VERSION */
    DWORD dwType;    /* one flag of CLUSTER_ENUM or CLUSTER_NODE_ENUM */
    DWORD cbId;
    LPWSTR lpszId; /* a GUID, a node's number, or a resource type's name */
    DWORD cbName;
    LPWSTR lpszName;
} CLUSTER_ENUM_ITEM, *PCLUSTER_ENUM_ITEM;

#define CLUSTER_ENUM_ITEM_VERSION_1 0x00000001
#define CLUSTER_ENUM_ITEM_VERSION CLUSTER_ENUM_ITEM_VERSION_1

typedef struct _CLUSTER_GROUP_ENUM_ITEM {
    DWORD dwVersion; /* CLUSTER_GROUP_ENUM_ITEM_VERSION */
    DWORD cbId;
    LPWSTR lpszId;
    DWORD cbName;
    LPWSTR lpszName;
    CLUSTER_GROUP_STATE state;
    DWORD cbOwnerNode;
    LPWSTR lpszOwnerNode;
    DWORD dwFlags; /* CLUS_FLAGS: CLUS_FLAG_CORE for "Cluster Group" */
    DWORD cbProperties;
    PVOID pProperties; /* list of the requested properties (clusapi_property.h) */
    DWORD cbRoProperties;
    PVOID pRoProperties; /* list of the requested read-only properties */
} CLUSTER_GROUP_ENUM_ITEM, *PCLUSTER_GROUP_ENUM_ITEM;

#define CLUSTER_GROUP_ENUM_ITEM_VERSION_1 0x00000001
#define CLUSTER_GROUP_ENUM_ITEM_VERSION CLUSTER_GROUP_ENUM_ITEM_VERSION_1

typedef struct _CLUSTER_RESOURCE_ENUM_ITEM {
    DWORD dwVersion; /* CLUSTER_RESOURCE_ENUM_ITEM_VERSION */
    DWORD cbId;
    LPWSTR lpszId;
    DWORD cbName;
    LPWSTR lpszName;
    DWORD cbOwnerGroupName;
    LPWSTR lpszOwnerGroupName;
    DWORD cbOwnerGroupId;
    LPWSTR lpszOwnerGroupId;
    DWORD cbProperties;
    PVOID pProperties; /* list of the requested properties (clusapi_property.h) */
    DWORD cbRoProperties;
    PVOID pRoProperties; /* list of the requested read-only properties */
} CLUSTER_RESOURCE_ENUM_ITEM, *PCLUSTER_RESOURCE_ENUM_ITEM;

#define CLUSTER_RESOURCE_ENUM_ITEM_VERSION_1 0x00000001
#define CLUSTER_RESOURCE_ENUM_ITEM_VERSION CLUSTER_RESOURCE_ENUM_ITEM_VERSION_1

/* ==== enumerations ====
 *
 * These work like ClusterOpenEnum, ClusterGetEnumCount, ClusterEnum and ClusterCloseEnum, but Enum
 * returns items. All items of an enumeration are a consistent snapshot. Only Open asks the service.
 *   pOptions  must be NULL
 *   pItem     out: the item, in the version of this header; its old contents are not read. NULL
 *             asks only for the size
 *   cbItem    in: pItem's size in bytes; out: the item's size
 * Open returns NULL on failure: ERROR_INVALID_PARAMETER (an unknown flag in dwType, or options).
 * Enum may return ERROR_MORE_DATA (pItem is NULL or too small, and unchanged; *cbItem is the needed
 * size) or ERROR_NO_MORE_ITEMS (no item has that index; *cbItem is unchanged). */

CLUSAPI_FUNCTION HCLUSENUMEX WINAPI ClusterOpenEnumEx(HCLUSTER hCluster, DWORD dwType,
                                                      PVOID pOptions);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGetEnumCountEx(HCLUSENUMEX hClusterEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterEnumEx(HCLUSENUMEX hClusterEnum, DWORD dwIndex,
                                            PCLUSTER_ENUM_ITEM pItem, LPDWORD cbItem);
CLUSAPI_FUNCTION DWORD WINAPI ClusterCloseEnumEx(HCLUSENUMEX hClusterEnum);

CLUSAPI_FUNCTION HNODEENUMEX WINAPI ClusterNodeOpenEnumEx(HNODE hNode, DWORD dwType,
                                                          PVOID pOptions);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeGetEnumCountEx(HNODEENUMEX hNodeEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeEnumEx(HNODEENUMEX hNodeEnum, DWORD dwIndex,
                                                PCLUSTER_ENUM_ITEM pItem, LPDWORD cbItem);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeCloseEnumEx(HNODEENUMEX hNodeEnum);

/* These enumerate all groups, or all resources, of the cluster with some of their common
 * properties.
 *   lpszProperties                names of common properties in any case, each with its NUL, and
 *                                 one more NUL at the end; NULL for none. Properties that an object
 *                                 does not have are left out
 *   lpszRoProperties              names of read-only common properties, in the same form
 *   cbProperties, cbRoProperties  the sizes of both in bytes, at most 16 KiB as UTF-16
 *   dwFlags                       must be 0
 * Open returns NULL on failure, with ERROR_INVALID_PARAMETER for other flags, lists that are too
 * long or are not strings, or a size without a list. For the rest see ClusterOpenEnumEx. */

CLUSAPI_FUNCTION HGROUPENUMEX WINAPI ClusterGroupOpenEnumEx(HCLUSTER hCluster,
                                                            LPCWSTR lpszProperties,
                                                            DWORD cbProperties,
                                                            LPCWSTR lpszRoProperties,
                                                            DWORD cbRoProperties, DWORD dwFlags);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupGetEnumCountEx(HGROUPENUMEX hGroupEnumEx);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupEnumEx(HGROUPENUMEX hGroupEnumEx, DWORD dwIndex,
                                                 PCLUSTER_GROUP_ENUM_ITEM pItem, LPDWORD cbItem);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupCloseEnumEx(HGROUPENUMEX hGroupEnumEx);

CLUSAPI_FUNCTION HRESENUMEX WINAPI ClusterResourceOpenEnumEx(HCLUSTER hCluster,
                                                             LPCWSTR lpszProperties,
                                                             DWORD cbProperties,
                                                             LPCWSTR lpszRoProperties,
                                                             DWORD cbRoProperties, DWORD dwFlags);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceGetEnumCountEx(HRESENUMEX hResourceEnumEx);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceEnumEx(HRESENUMEX hResourceEnumEx, DWORD dwIndex,
                                                    PCLUSTER_RESOURCE_ENUM_ITEM pItem,
                                                    LPDWORD cbItem);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceCloseEnumEx(HRESENUMEX hResourceEnumEx);

CLUSAPI_END

#endif
