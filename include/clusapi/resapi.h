/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_RESAPI_H
#define CLUSPORT_RESAPI_H

/* This is the part of Microsoft's resapi.h that clients of a cluster use: reading property lists,
 * walking resources and their dependencies, values in the cluster's registry, property tables, and
 * worker threads. The functions are in libresutils, which `pkg-config --libs resutils` names. It
 * uses only clusapi.h, whose rules on errors, threads and blocking hold here too. A function that
 * returns a DWORD may also return ERROR_NOT_ENOUGH_MEMORY, or the error of a cluster function that
 * it calls.
 *
 * The functions for Windows services and for resource DLLs are missing, because resources are OCF
 * agents and systemd units. docs/internals/API-COVERAGE.md lists their names. */

#include "clusapi.h"

CLUSAPI_BEGIN

/* ==== property lists ====
 *
 * Each function finds a property by its name, ignoring case, in a list as the *Control functions
 * return it.
 *   pPropertyList, cbPropertyListSize  in: the list and its size in bytes
 *   pszPropertyValue, pbPropertyValue  out: a copy of the value, which the caller frees with
 *                                      LocalFree
 *   pcbPropertyValueSize               out: the value's size in bytes
 *   the others                         out: the value
 * Outputs may be NULL: then the function only reports whether the property exists.
 * ERROR_FILE_NOT_FOUND (it does not), ERROR_INVALID_DATA (it has another format, or the list is
 * malformed). */

CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindSzProperty(PVOID pPropertyList, DWORD cbPropertyListSize,
                                                    LPCWSTR pszPropertyName,
                                                    LPWSTR *pszPropertyValue);
/* The first function returns the value as it was set, such as "%PATH%\x", and the second as it was
 * expanded. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindExpandSzProperty(PVOID pPropertyList,
                                                          DWORD cbPropertyListSize,
                                                          LPCWSTR pszPropertyName,
                                                          LPWSTR *pszPropertyValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindExpandedSzProperty(PVOID pPropertyList,
                                                            DWORD cbPropertyListSize,
                                                            LPCWSTR pszPropertyName,
                                                            LPWSTR *pszPropertyValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindMultiSzProperty(PVOID pPropertyList,
                                                         DWORD cbPropertyListSize,
                                                         LPCWSTR pszPropertyName,
                                                         LPWSTR *pszPropertyValue,
                                                         LPDWORD pcbPropertyValueSize);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindBinaryProperty(PVOID pPropertyList,
                                                        DWORD cbPropertyListSize,
                                                        LPCWSTR pszPropertyName,
                                                        LPBYTE *pbPropertyValue,
                                                        LPDWORD pcbPropertyValueSize);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindDwordProperty(PVOID pPropertyList,
                                                       DWORD cbPropertyListSize,
                                                       LPCWSTR pszPropertyName,
                                                       LPDWORD pdwPropertyValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindLongProperty(PVOID pPropertyList, DWORD cbPropertyListSize,
                                                      LPCWSTR pszPropertyName,
                                                      LPLONG plPropertyValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindULargeIntegerProperty(PVOID pPropertyList,
                                                               DWORD cbPropertyListSize,
                                                               LPCWSTR pszPropertyName,
                                                               ULONGLONG *plPropertyValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilFindFileTimeProperty(PVOID pPropertyList,
                                                          DWORD cbPropertyListSize,
                                                          LPCWSTR pszPropertyName,
                                                          LPFILETIME pftPropertyValue);

/* Returns ERROR_SUCCESS if a list is well formed, and each property occurs once and has a value.
 * Otherwise it returns ERROR_INVALID_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilVerifyPrivatePropertyList(PVOID pInPropertyList,
                                                               DWORD cbInPropertyListSize);

/* ==== resources ==== */

/* Returns whether two handles belong to the same resource. NULL equals NULL. */
CLUSAPI_FUNCTION BOOL WINAPI ResUtilResourcesEqual(HRESOURCE hSelf, HRESOURCE hResource);
/* These return whether a resource has that type, or that class. The result is also FALSE if the
 * cluster does not answer; if it did, GetLastError() is ERROR_SUCCESS. Of a class they compare only
 * rc, and SubClass if prci has one. */
CLUSAPI_FUNCTION BOOL WINAPI ResUtilResourceTypesEqual(LPCWSTR lpszResourceTypeName,
                                                       HRESOURCE hResource);
CLUSAPI_FUNCTION BOOL WINAPI ResUtilIsResourceClassEqual(PCLUS_RESOURCE_CLASS_INFO prci,
                                                         HRESOURCE hResource);

/* Returns a resource's name (text+cch; the length is without the NUL). ERROR_MORE_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetResourceName(HRESOURCE hResource, LPWSTR pszResourceName,
                                                     DWORD *pcchResourceNameInOut);

typedef DWORD (*LPRESOURCE_CALLBACK)(HRESOURCE hSelf, HRESOURCE hEnum, PVOID pParameter);
typedef DWORD (*LPRESOURCE_CALLBACK_EX)(HCLUSTER hCluster, HRESOURCE hSelf, HRESOURCE hEnum,
                                        PVOID pParameter);

/* These call a function for each resource of hCluster, or of the cluster that OpenCluster(NULL)
 * opens.
 *   hSelf            in, may be NULL: a resource to leave out; the function gets this handle
 *   lpszResTypeName  in, may be NULL: only resources of this type count
 *   pResCallBack     gets a handle hEnum, which is closed afterwards. ERROR_NO_MORE_ITEMS ends the
 *                    enumeration; so does any other error, which is then returned
 *   pParameter       is passed to the function
 *   dwDesiredAccess  the access of hEnum, as in OpenClusterResourceEx; the forms without it use
 *                    MAXIMUM_ALLOWED */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilEnumResources(HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                                   LPRESOURCE_CALLBACK pResCallBack,
                                                   PVOID pParameter);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilEnumResourcesEx(HCLUSTER hCluster, HRESOURCE hSelf,
                                                     LPCWSTR lpszResTypeName,
                                                     LPRESOURCE_CALLBACK_EX pResCallBack,
                                                     PVOID pParameter);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilEnumResourcesEx2(HCLUSTER hCluster, HRESOURCE hSelf,
                                                      LPCWSTR lpszResTypeName,
                                                      LPRESOURCE_CALLBACK_EX pResCallBack,
                                                      PVOID pParameter, DWORD dwDesiredAccess);

/* These open a resource of that type, or class, on which another one depends. The caller closes it
 * with CloseClusterResource.
 *   hCluster  the dependent's cluster; ResUtilGetResourceDependency finds it automatically
 *   hSelf     the dependent
 *   bRecurse  TRUE includes indirect dependencies
 * They return NULL on failure: ERROR_RESOURCE_NOT_FOUND, or an error of the cluster. */
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependency(HANDLE hSelf,
                                                               LPCWSTR lpszResourceType);
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependencyByName(HCLUSTER hCluster,
                                                                     HANDLE hSelf,
                                                                     LPCWSTR lpszResourceType,
                                                                     BOOL bRecurse);
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependencyByClass(
    HCLUSTER hCluster, HANDLE hSelf, PCLUS_RESOURCE_CLASS_INFO prci, BOOL bRecurse);
/* Works like ResUtilGetResourceDependency, with the dependent's name in the cluster that
 * OpenCluster(NULL) opens. */
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceNameDependency(LPCWSTR lpszResourceName,
                                                                   LPCWSTR lpszResourceType);
/* These work like the four functions above, and take the access of the returned handle, as
 * OpenClusterResourceEx does. Those above ask for MAXIMUM_ALLOWED. */
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependencyEx(HANDLE hSelf,
                                                                 LPCWSTR lpszResourceType,
                                                                 DWORD dwDesiredAccess);
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependencyByNameEx(HCLUSTER hCluster,
                                                                       HANDLE hSelf,
                                                                       LPCWSTR lpszResourceType,
                                                                       BOOL bRecurse,
                                                                       DWORD dwDesiredAccess);
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceDependencyByClassEx(
    HCLUSTER hCluster, HANDLE hSelf, PCLUS_RESOURCE_CLASS_INFO prci, BOOL bRecurse,
    DWORD dwDesiredAccess);
CLUSAPI_FUNCTION HRESOURCE WINAPI ResUtilGetResourceNameDependencyEx(LPCWSTR lpszResourceName,
                                                                     LPCWSTR lpszResourceType,
                                                                     DWORD dwDesiredAccess);

/* Returns Address, SubnetMask and Network of the "IP Address" on which a resource depends directly.
 * Each size is the buffer's capacity in WCHARs before the call, and the length with the NUL after
 * it. One variable for several buffers gets the greatest length. ERROR_NO_MORE_ITEMS (there is no
 * such dependency), ERROR_MORE_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetResourceDependentIPAddressProps(
    HRESOURCE hResource, LPWSTR pszAddress, DWORD *pcchAddress, LPWSTR pszSubnetMask,
    DWORD *pcchSubnetMask, LPWSTR pszNetwork, DWORD *pcchNetwork);

/* ==== values in the cluster's registry ====
 *
 *   hkeyClusterKey, pszValueName  in: a key of clusapi.h and the value's name
 * The caller frees returned strings and data with LocalFree. */

/* Returns a string, or NULL on failure, and then GetLastError() says why: ERROR_INVALID_PARAMETER
 * if the value is not a string. */
CLUSAPI_FUNCTION LPWSTR WINAPI ResUtilGetSzValue(HKEY hkeyClusterKey, LPCWSTR pszValueName);
/* These read a number, or give dwDefaultValue if the value is missing. ERROR_INVALID_PARAMETER (it
 * is not a 32-bit or 64-bit number, respectively). */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetDwordValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                   LPDWORD pdwOutValue, DWORD dwDefaultValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetQwordValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                   ULONGLONG *pqwOutValue,
                                                   ULONGLONG qwDefaultValue);
/* Reads a value of any type, as bytes. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetBinaryValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                    LPBYTE *ppbOutValue, LPDWORD pcbOutValueSize);
#define ResUtilGetMultiSzValue(key, name, value, size)                                             \
    ResUtilGetBinaryValue((key), (name), (LPBYTE *)(value), (size))

/* These set a value. On Pacemaker that can restart a resource; see ClusterRegSetValue.
 *   ppszOutString, ppbOutValue, pdwOutValue  in and out, may be NULL: the program's copy of the
 *                                            value, which is freed and replaced by a new one */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetSzValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                LPCWSTR pszNewValue, LPWSTR *ppszOutString);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetDwordValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                   DWORD dwNewValue, LPDWORD pdwOutValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetQwordValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                   ULONGLONG qwNewValue, ULONGLONG *pqwOutValue);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetExpandSzValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                      LPCWSTR pszNewValue, LPWSTR *ppszOutString);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetMultiSzValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                     LPCWSTR pszNewValue, DWORD cbNewValueSize,
                                                     LPWSTR *ppszOutValue, LPDWORD pcbOutValueSize);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetBinaryValue(HKEY hkeyClusterKey, LPCWSTR pszValueName,
                                                    LPBYTE pbNewValue, DWORD cbNewValueSize,
                                                    LPBYTE *ppbOutValue, LPDWORD pcbOutValueSize);

/* ==== property tables ====
 *
 * A table lists properties with their formats and limits, and where each value is stored in a
 * struct of the program, its parameter block. It ends with an item without a name. */

#define RESUTIL_PROPITEM_READ_ONLY 0x00000001
#define RESUTIL_PROPITEM_REQUIRED 0x00000002
#define RESUTIL_PROPITEM_SIGNED 0x00000004
#define RESUTIL_PROPITEM_IN_MEMORY 0x00000008

typedef struct RESUTIL_LARGEINT_DATA {
    LARGE_INTEGER Default;
    LARGE_INTEGER Minimum;
    LARGE_INTEGER Maximum;
} RESUTIL_LARGEINT_DATA, *PRESUTIL_LARGEINT_DATA;

typedef struct RESUTIL_ULARGEINT_DATA {
    ULARGE_INTEGER Default;
    ULARGE_INTEGER Minimum;
    ULARGE_INTEGER Maximum;
} RESUTIL_ULARGEINT_DATA, *PRESUTIL_ULARGEINT_DATA;

typedef struct RESUTIL_FILETIME_DATA {
    FILETIME Default;
    FILETIME Minimum;
    FILETIME Maximum;
} RESUTIL_FILETIME_DATA, *PRESUTIL_FILETIME_DATA;

__extension__ typedef struct RESUTIL_PROPERTY_ITEM {
    LPWSTR Name;
    LPWSTR KeyName; /* a key below the one that a function gets, or NULL */
    DWORD Format;   /* CLUSPROP_FORMAT_* */
    union {
        DWORD_PTR DefaultPtr;
        DWORD Default;
        LPVOID lpDefault; /* a string, or data of `Minimum` bytes */
        PRESUTIL_LARGEINT_DATA LargeIntData;
        PRESUTIL_ULARGEINT_DATA ULargeIntData;
        PRESUTIL_FILETIME_DATA FileTimeData;
    };
    DWORD Minimum; /* limits of a DWORD or LONG */
    DWORD Maximum;
    DWORD Flags; /* RESUTIL_PROPITEM_* */
    DWORD
    Offset; /* offset in the parameter block of a DWORD, LONG or LPWSTR; for BINARY and MULTI_SZ
                   that of a pointer, which a DWORD with the size in bytes follows */
} RESUTIL_PROPERTY_ITEM, *PRESUTIL_PROPERTY_ITEM;

/* Writes the names in a table one after the other, each with its NUL, and one more NUL.
 *   cbOutPropertiesSize  the buffer's capacity in bytes
 *   pcbBytesReturned     out: the number of bytes written
 *   pcbRequired          out: the needed size in bytes, after ERROR_MORE_DATA */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilEnumProperties(const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                                    LPWSTR pszOutProperties,
                                                    DWORD cbOutPropertiesSize,
                                                    LPDWORD pcbBytesReturned, LPDWORD pcbRequired);

/* Checks whether a property list may be set.
 *   Reserved                 must be NULL
 *   bAllowUnknownProperties  TRUE skips properties that are not in the table
 *   pOutParams               out, may be NULL: a parameter block that gets the values; its strings
 *                            and data are freed and replaced
 * After these errors nothing has changed: ERROR_INVALID_PARAMETER (a property is unknown, or out of
 * its limits), ERROR_INVALID_DATA (another format, or no list), ERROR_INSUFFICIENT_BUFFER (the list
 * is longer than cbInPropertyListSize), ERROR_RESOURCE_PROPERTY_UNCHANGEABLE (a property is
 * read-only). */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilVerifyPropertyTable(
    const RESUTIL_PROPERTY_ITEM *pPropertyTable, PVOID Reserved, BOOL bAllowUnknownProperties,
    PVOID pInPropertyList, DWORD cbInPropertyListSize, LPBYTE pOutParams);
/* Checks a list like ResUtilVerifyPropertyTable, and then stores its values in the cluster's
 * registry. On Pacemaker that can restart a resource; see ClusterRegSetValue. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilSetPropertyTable(HKEY hkeyClusterKey,
                                                      const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                                      PVOID Reserved, BOOL bAllowUnknownProperties,
                                                      PVOID pInPropertyList,
                                                      DWORD cbInPropertyListSize,
                                                      LPBYTE pOutParams);

/* Fills a parameter block from the registry. A missing value gets its default. The block's strings
 * and data are freed and replaced.
 *   bCheckForRequiredProperties  with TRUE, a missing REQUIRED property is ERROR_FILE_NOT_FOUND
 *   pszNameOfPropInError         out, may be NULL: the name of the property that failed; it belongs
 *                                to the table
 * ERROR_INVALID_DATA (a value has another type), ERROR_BAD_ARGUMENTS (a NULL). */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetPropertiesToParameterBlock(
    HKEY hkeyClusterKey, const RESUTIL_PROPERTY_ITEM *pPropertyTable, LPBYTE pOutParams,
    BOOL bCheckForRequiredProperties, LPWSTR *pszNameOfPropInError);
/* These build a property list from a parameter block, or from the registry.
 *   pcbOutPropertyListSize, cbOutPropertyListSize  in: the buffer's capacity in bytes
 *   pcbBytesReturned, pcbRequired                  as in ResUtilEnumProperties
 * ERROR_MORE_DATA, ERROR_BAD_ARGUMENTS (ResUtilGetProperties without a table). */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilPropertyListFromParameterBlock(
    const RESUTIL_PROPERTY_ITEM *pPropertyTable, PVOID pOutPropertyList,
    LPDWORD pcbOutPropertyListSize, const BYTE *pInParams, LPDWORD pcbBytesReturned,
    LPDWORD pcbRequired);
CLUSAPI_FUNCTION DWORD WINAPI ResUtilGetProperties(HKEY hkeyClusterKey,
                                                   const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                                   PVOID pOutPropertyList,
                                                   DWORD cbOutPropertyListSize,
                                                   LPDWORD pcbBytesReturned, LPDWORD pcbRequired);
/* Copies a block. The new one has strings and data of its own. */
CLUSAPI_FUNCTION DWORD WINAPI ResUtilDupParameterBlock(LPBYTE pOutParams, const BYTE *pInParams,
                                                       const RESUTIL_PROPERTY_ITEM *pPropertyTable);
/* Frees a block's strings and data, except those that pInParams has too. pInParams may be NULL. */
CLUSAPI_FUNCTION void WINAPI ResUtilFreeParameterBlock(LPBYTE pOutParams, const BYTE *pInParams,
                                                       const RESUTIL_PROPERTY_ITEM *pPropertyTable);

/* ==== miscellaneous ==== */

/* Returns a copy, which the caller frees with LocalFree, or NULL on failure, and then
 * GetLastError() says why. */
CLUSAPI_FUNCTION LPWSTR WINAPI ResUtilDupString(LPCWSTR pszInString);
/* Returns whether a path is valid. Differs: it must be absolute as on Linux, like "/srv/data", and
 * have fewer than 4096 WCHARs. In Wine a path with a drive is valid too. */
CLUSAPI_FUNCTION BOOL WINAPI ResUtilIsPathValid(LPCWSTR pszPath);

/* ==== worker threads ==== */

typedef struct CLUS_WORKER {
    HANDLE hThread;
    BOOL Terminate;
} CLUS_WORKER, *PCLUS_WORKER;

typedef DWORD(WINAPI *PWORKER_START_ROUTINE)(PCLUS_WORKER pWorker, LPVOID lpThreadParameter);

/* Starts a thread, which must regularly ask ClusWorkerCheckTerminate whether it should exit.
 *   lpWorker  out: belongs to the program, and must exist until ClusWorkerTerminate has returned */
CLUSAPI_FUNCTION DWORD WINAPI ClusWorkerCreate(PCLUS_WORKER lpWorker,
                                               PWORKER_START_ROUTINE lpStartAddress,
                                               PVOID lpParameter);
CLUSAPI_FUNCTION BOOL WINAPI ClusWorkerCheckTerminate(PCLUS_WORKER lpWorker);
/* Asks the thread to exit, and waits until it has. A second call returns immediately. */
CLUSAPI_FUNCTION void WINAPI ClusWorkerTerminate(PCLUS_WORKER lpWorker);

/* ---- types of pointers to these functions ---- */

typedef __typeof__(&ClusWorkerCheckTerminate) PCLUSAPIClusWorkerCheckTerminate;
typedef __typeof__(&ClusWorkerCreate) PCLUSAPI_CLUS_WORKER_CREATE;
typedef __typeof__(&ClusWorkerTerminate) PCLUSAPI_CLUS_WORKER_TERMINATE;
typedef __typeof__(&ResUtilDupParameterBlock) PRESUTIL_DUP_PARAMETER_BLOCK;
typedef __typeof__(&ResUtilDupString) PRESUTIL_DUP_STRING;
typedef __typeof__(&ResUtilEnumProperties) PRESUTIL_ENUM_PROPERTIES;
typedef __typeof__(&ResUtilEnumResources) PRESUTIL_ENUM_RESOURCES;
typedef __typeof__(&ResUtilEnumResourcesEx) PRESUTIL_ENUM_RESOURCES_EX;
typedef __typeof__(&ResUtilEnumResourcesEx2) PRESUTIL_ENUM_RESOURCES_EX2;
typedef __typeof__(&ResUtilFindBinaryProperty) PRESUTIL_FIND_BINARY_PROPERTY;
typedef __typeof__(&ResUtilFindDwordProperty) PRESUTIL_FIND_DWORD_PROPERTY;
typedef __typeof__(&ResUtilFindExpandSzProperty) PRESUTIL_FIND_EXPAND_SZ_PROPERTY;
typedef __typeof__(&ResUtilFindExpandedSzProperty) PRESUTIL_FIND_EXPANDED_SZ_PROPERTY;
typedef __typeof__(&ResUtilFindFileTimeProperty) PRESUTIL_FIND_FILETIME_PROPERTY;
typedef __typeof__(&ResUtilFindLongProperty) PRESUTIL_FIND_LONG_PROPERTY;
typedef __typeof__(&ResUtilFindMultiSzProperty) PRESUTIL_FIND_MULTI_SZ_PROPERTY;
typedef __typeof__(&ResUtilFindSzProperty) PRESUTIL_FIND_SZ_PROPERTY;
typedef __typeof__(&ResUtilFindULargeIntegerProperty) PRESUTIL_FIND_ULARGEINTEGER_PROPERTY;
typedef __typeof__(&ResUtilFreeParameterBlock) PRESUTIL_FREE_PARAMETER_BLOCK;
typedef __typeof__(&ResUtilGetBinaryValue) PRESUTIL_GET_BINARY_VALUE;
typedef __typeof__(&ResUtilGetDwordValue) PRESUTIL_GET_DWORD_VALUE;
typedef __typeof__(&ResUtilGetProperties) PRESUTIL_GET_PROPERTIES;
typedef __typeof__(&ResUtilGetPropertiesToParameterBlock)
    PRESUTIL_GET_PROPERTIES_TO_PARAMETER_BLOCK;
typedef __typeof__(&ResUtilGetQwordValue) PRESUTIL_GET_QWORD_VALUE;
typedef __typeof__(&ResUtilGetResourceDependency) PRESUTIL_GET_RESOURCE_DEPENDENCY;
typedef __typeof__(&ResUtilGetResourceDependencyByClass) PRESUTIL_GET_RESOURCE_DEPENDENCY_BY_CLASS;
typedef __typeof__(&ResUtilGetResourceDependencyByClassEx)
    PRESUTIL_GET_RESOURCE_DEPENDENCY_BY_CLASS_EX;
typedef __typeof__(&ResUtilGetResourceDependencyByName) PRESUTIL_GET_RESOURCE_DEPENDENCY_BY_NAME;
typedef __typeof__(&ResUtilGetResourceDependencyByNameEx)
    PRESUTIL_GET_RESOURCE_DEPENDENCY_BY_NAME_EX;
typedef __typeof__(&ResUtilGetResourceDependencyEx) PRESUTIL_GET_RESOURCE_DEPENDENCY_EX;
typedef __typeof__(&ResUtilGetResourceDependentIPAddressProps)
    PRESUTIL_GET_RESOURCE_DEPENDENTIP_ADDRESS_PROPS;
typedef __typeof__(&ResUtilGetResourceName) PRESUTIL_GET_RESOURCE_NAME;
typedef __typeof__(&ResUtilGetResourceNameDependency) PRESUTIL_GET_RESOURCE_NAME_DEPENDENCY;
typedef __typeof__(&ResUtilGetResourceNameDependencyEx) PRESUTIL_GET_RESOURCE_NAME_DEPENDENCY_EX;
typedef __typeof__(&ResUtilGetSzValue) PRESUTIL_GET_SZ_VALUE;
typedef __typeof__(&ResUtilIsPathValid) PRESUTIL_IS_PATH_VALID;
typedef __typeof__(&ResUtilIsResourceClassEqual) PRESUTIL_IS_RESOURCE_CLASS_EQUAL;
typedef __typeof__(&ResUtilPropertyListFromParameterBlock)
    PRESUTIL_PROPERTY_LIST_FROM_PARAMETER_BLOCK;
typedef __typeof__(&ResUtilResourceTypesEqual) PRESUTIL_RESOURCE_TYPES_EQUAL;
typedef __typeof__(&ResUtilResourcesEqual) PRESUTIL_RESOURCES_EQUAL;
typedef __typeof__(&ResUtilSetBinaryValue) PRESUTIL_SET_BINARY_VALUE;
typedef __typeof__(&ResUtilSetDwordValue) PRESUTIL_SET_DWORD_VALUE;
typedef __typeof__(&ResUtilSetExpandSzValue) PRESUTIL_SET_EXPAND_SZ_VALUE;
typedef __typeof__(&ResUtilSetMultiSzValue) PRESUTIL_SET_MULTI_SZ_VALUE;
typedef __typeof__(&ResUtilSetPropertyTable) PRESUTIL_SET_PROPERTY_TABLE;
typedef __typeof__(&ResUtilSetQwordValue) PRESUTIL_SET_QWORD_VALUE;
typedef __typeof__(&ResUtilSetSzValue) PRESUTIL_SET_SZ_VALUE;
typedef __typeof__(&ResUtilVerifyPrivatePropertyList) PRESUTIL_VERIFY_PRIVATE_PROPERTY_LIST;
typedef __typeof__(&ResUtilVerifyPropertyTable) PRESUTIL_VERIFY_PROPERTY_TABLE;

CLUSAPI_END

#endif
