/* SPDX-License-Identifier: MIT */
#include "resapi.h"

/* Returns the output of a control code, or NULL with GetLastError(). The caller frees it with
 * LocalFree. */
static void *read_control_output(HRESOURCE resource, DWORD code, DWORD *ret_size)
{
    DWORD capacity = 512, error;

    for (;;) {
        void *out = LocalAlloc(LMEM_ZEROINIT, capacity);

        if (!out)
            return NULL;
        error = ClusterResourceControl(resource, NULL, code, NULL, 0, out, capacity, ret_size);
        if (error == ERROR_SUCCESS)
            return out;
        LocalFree(out);
        if (error != ERROR_MORE_DATA) {
            SetLastError(error);
            return NULL;
        }
        capacity = *ret_size;
    }
}

static LPWSTR read_control_text(HRESOURCE resource, DWORD code)
{
    DWORD size;
    return read_control_output(resource, code, &size);
}

/* ---- comparison ---- */

BOOL WINAPI ResUtilResourcesEqual(HRESOURCE hSelf, HRESOURCE hResource)
{
    LPWSTR a, b;
    BOOL equal;

    if (hSelf == hResource)
        return TRUE;
    if (!hSelf || !hResource)
        return FALSE;
    a = read_control_text(hSelf, CLUSCTL_RESOURCE_GET_ID);
    b = a ? read_control_text(hResource, CLUSCTL_RESOURCE_GET_ID) : NULL;
    equal = b && lstrcmpiW(a, b) == 0;
    LocalFree(a);
    LocalFree(b);
    return equal;
}

BOOL WINAPI ResUtilResourceTypesEqual(LPCWSTR lpszResourceTypeName, HRESOURCE hResource)
{
    LPWSTR type = read_control_text(hResource, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE);
    BOOL equal = type && lstrcmpiW(type, lpszResourceTypeName) == 0;

    if (type && !equal)
        SetLastError(ERROR_SUCCESS);
    LocalFree(type);
    return equal;
}

BOOL WINAPI ResUtilIsResourceClassEqual(PCLUS_RESOURCE_CLASS_INFO prci, HRESOURCE hResource)
{
    DWORD size;
    CLUS_RESOURCE_CLASS_INFO *info;
    BOOL equal;

    if (!prci) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    info = read_control_output(hResource, CLUSCTL_RESOURCE_GET_CLASS_INFO, &size);
    equal = info && size >= sizeof(*info) && info->rc == prci->rc &&
            (prci->SubClass == 0 || info->SubClass == prci->SubClass);
    if (info && !equal)
        SetLastError(ERROR_SUCCESS);
    LocalFree(info);
    return equal;
}

DWORD WINAPI ResUtilGetResourceName(HRESOURCE hResource, LPWSTR pszResourceName,
                                    DWORD *pcchResourceNameInOut)
{
    LPWSTR name;
    DWORD length;
    BOOL fits;

    if (!pszResourceName || !pcchResourceNameInOut)
        return ERROR_INVALID_PARAMETER;
    name = read_control_text(hResource, CLUSCTL_RESOURCE_GET_NAME);
    if (!name)
        return GetLastError();
    length = (DWORD)lstrlenW(name);
    fits = length < *pcchResourceNameInOut;
    if (fits)
        lstrcpyW(pszResourceName, name);
    *pcchResourceNameInOut = length;
    LocalFree(name);
    return fits ? ERROR_SUCCESS : ERROR_MORE_DATA;
}

/* ---- enumeration ---- */

/* The common form of the functions that read an entry of an enumeration. */
typedef DWORD(WINAPI *enum_function)(void *enumeration, DWORD index, LPDWORD type, LPWSTR name,
                                     LPDWORD cch);

/* Returns the name of an entry, or NULL with GetLastError(). The caller frees it with LocalFree. */
static LPWSTR entry_name(enum_function get, void *enumeration, DWORD index)
{
    DWORD capacity = 128, type, error;

    for (;;) {
        DWORD length = capacity;
        LPWSTR name = LocalAlloc(LMEM_ZEROINIT, capacity * sizeof(WCHAR));

        if (!name)
            return NULL;
        error = get(enumeration, index, &type, name, &length);
        if (error == ERROR_SUCCESS)
            return name;
        LocalFree(name);
        if (error != ERROR_MORE_DATA) {
            SetLastError(error);
            return NULL;
        }
        capacity = length + 1;
    }
}

static DWORD WINAPI read_cluster_entry(void *enumeration, DWORD index, LPDWORD type, LPWSTR name,
                                       LPDWORD cch)
{
    return ClusterEnum(enumeration, index, type, name, cch);
}

static DWORD WINAPI read_resource_entry(void *enumeration, DWORD index, LPDWORD type, LPWSTR name,
                                        LPDWORD cch)
{
    return ClusterResourceEnum(enumeration, index, type, name, cch);
}

DWORD WINAPI ResUtilEnumResourcesEx2(HCLUSTER hCluster, HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                     LPRESOURCE_CALLBACK_EX pResCallBack, PVOID pParameter,
                                     DWORD dwDesiredAccess)
{
    HCLUSENUM list;
    DWORD error = ERROR_SUCCESS;

    if (!pResCallBack)
        return ERROR_INVALID_PARAMETER;
    list = ClusterOpenEnum(hCluster, CLUSTER_ENUM_RESOURCE);
    if (!list)
        return GetLastError();
    for (DWORD i = 0; error == ERROR_SUCCESS; i++) {
        LPWSTR name = entry_name(read_cluster_entry, list, i);
        HRESOURCE resource =
            name ? OpenClusterResourceEx(hCluster, name, dwDesiredAccess, NULL) : NULL;

        if (resource) {
            if (!(hSelf && ResUtilResourcesEqual(hSelf, resource)) &&
                (!lpszResTypeName || ResUtilResourceTypesEqual(lpszResTypeName, resource)))
                error = pResCallBack(hCluster, hSelf, resource, pParameter);
            CloseClusterResource(resource);
            /* Ignore a resource that was deleted after the enumeration began. */
        } else if (!name || GetLastError() != ERROR_RESOURCE_NOT_FOUND) {
            error = GetLastError();
        }
        LocalFree(name);
    }
    ClusterCloseEnum(list);
    return error == ERROR_NO_MORE_ITEMS ? ERROR_SUCCESS : error;
}

DWORD WINAPI ResUtilEnumResourcesEx(HCLUSTER hCluster, HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                    LPRESOURCE_CALLBACK_EX pResCallBack, PVOID pParameter)
{
    return ResUtilEnumResourcesEx2(hCluster, hSelf, lpszResTypeName, pResCallBack, pParameter,
                                   MAXIMUM_ALLOWED);
}

struct plain_callback {
    LPRESOURCE_CALLBACK function;
    PVOID parameter;
};

static DWORD call_without_cluster(HCLUSTER cluster, HRESOURCE self, HRESOURCE resource,
                                  PVOID parameter)
{
    const struct plain_callback *c = parameter;
    (void)cluster;
    return c->function(self, resource, c->parameter);
}

DWORD WINAPI ResUtilEnumResources(HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                  LPRESOURCE_CALLBACK pResCallBack, PVOID pParameter)
{
    struct plain_callback callback = {pResCallBack, pParameter};
    HCLUSTER cluster;
    DWORD error;

    if (!pResCallBack)
        return ERROR_INVALID_PARAMETER;
    cluster = OpenCluster(NULL);
    if (!cluster)
        return GetLastError();
    error =
        ResUtilEnumResourcesEx(cluster, hSelf, lpszResTypeName, call_without_cluster, &callback);
    CloseCluster(cluster);
    return error;
}

/* ---- dependencies ---- */

struct resource_visit {
    struct resource_visit *before;
    LPWSTR name;
};

/* A search for a resource by its type, or else by its class. */
struct resource_search {
    LPCWSTR type;
    PCLUS_RESOURCE_CLASS_INFO class_info;
    DWORD access;                /* access of the handle to return */
    struct resource_visit *last; /* the resource visited last */
};

/* Records the visit of a resource, and takes ownership of the name. Returns ERROR_ALREADY_EXISTS if
 * another path has already led to that resource. */
static DWORD add_visit(struct resource_search *w, LPWSTR name)
{
    struct resource_visit *v = w->last;

    while (v && lstrcmpW(v->name, name) != 0)
        v = v->before;
    if (v) {
        LocalFree(name);
        return ERROR_ALREADY_EXISTS;
    }
    v = LocalAlloc(LMEM_ZEROINIT, sizeof(*v));
    if (!v) {
        LocalFree(name);
        return ERROR_NOT_ENOUGH_MEMORY;
    }
    v->before = w->last;
    v->name = name;
    w->last = v;
    return ERROR_SUCCESS;
}

static void free_visits(struct resource_search *w)
{
    while (w->last) {
        struct resource_visit *v = w->last;
        w->last = v->before;
        LocalFree(v->name);
        LocalFree(v);
    }
}

static BOOL resource_matches_search(HRESOURCE resource, const struct resource_search *w)
{
    return w->type ? ResUtilResourceTypesEqual(w->type, resource)
                   : ResUtilIsResourceClassEqual(w->class_info, resource);
}

/* Searches the providers of a resource. The recursion ends, because the cluster allows no cycles
 * and limits the depth. */
static HRESOURCE find_provider(HCLUSTER cluster, HRESOURCE dependent, struct resource_search *w,
                               BOOL recurse)
{
    HRESENUM list = ClusterResourceOpenEnum(dependent, CLUSTER_RESOURCE_ENUM_DEPENDS);
    HRESOURCE found = NULL;
    DWORD error = list ? ERROR_SUCCESS : GetLastError();

    for (DWORD i = 0; !found && error == ERROR_SUCCESS; i++) {
        LPWSTR name = entry_name(read_resource_entry, list, i);
        HRESOURCE provider = NULL;

        error = name ? add_visit(w, name) : GetLastError();
        if (error == ERROR_ALREADY_EXISTS) {
            error = ERROR_SUCCESS;
            continue;
        }
        if (error == ERROR_SUCCESS) {
            provider = OpenClusterResourceEx(cluster, name, w->access, NULL);
            error = provider ? ERROR_SUCCESS : GetLastError();
        }
        if (provider && resource_matches_search(provider, w)) {
            found = provider;
        } else if (provider) {
            found = recurse ? find_provider(cluster, provider, w, TRUE) : NULL;
            CloseClusterResource(provider);
        }
    }
    if (list)
        ClusterResourceCloseEnum(list);
    if (!found)
        SetLastError(error == ERROR_NO_MORE_ITEMS ? ERROR_RESOURCE_NOT_FOUND : error);
    return found;
}

static HRESOURCE find_dependency(HCLUSTER cluster, HANDLE self, struct resource_search *w,
                                 BOOL recurse)
{
    HRESOURCE found;

    if (!w->type && !w->class_info) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return NULL;
    }
    found = find_provider(cluster, (HRESOURCE)self, w, recurse);
    free_visits(w);
    return found;
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByNameEx(HCLUSTER hCluster, HANDLE hSelf,
                                                      LPCWSTR lpszResourceType, BOOL bRecurse,
                                                      DWORD dwDesiredAccess)
{
    struct resource_search w = {.type = lpszResourceType, .access = dwDesiredAccess};
    return find_dependency(hCluster, hSelf, &w, bRecurse);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByName(HCLUSTER hCluster, HANDLE hSelf,
                                                    LPCWSTR lpszResourceType, BOOL bRecurse)
{
    return ResUtilGetResourceDependencyByNameEx(hCluster, hSelf, lpszResourceType, bRecurse,
                                                MAXIMUM_ALLOWED);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByClassEx(HCLUSTER hCluster, HANDLE hSelf,
                                                       PCLUS_RESOURCE_CLASS_INFO prci,
                                                       BOOL bRecurse, DWORD dwDesiredAccess)
{
    struct resource_search w = {.class_info = prci, .access = dwDesiredAccess};
    return find_dependency(hCluster, hSelf, &w, bRecurse);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByClass(HCLUSTER hCluster, HANDLE hSelf,
                                                     PCLUS_RESOURCE_CLASS_INFO prci, BOOL bRecurse)
{
    return ResUtilGetResourceDependencyByClassEx(hCluster, hSelf, prci, bRecurse, MAXIMUM_ALLOWED);
}

/* Returns a cluster handle that the process never closes. Closing it would also close the resources
 * opened through it, and the caller closes only the resource. After fork() the handle is invalid,
 * so the child opens another one. */
static HCLUSTER local_cluster(void)
{
    static HCLUSTER kept;
    HCLUSTER cluster = __atomic_load_n(&kept, __ATOMIC_ACQUIRE), opened;

    if (cluster && GetClusterInformation(cluster, NULL, NULL, NULL) != ERROR_INVALID_HANDLE)
        return cluster;
    opened = OpenCluster(NULL);
    if (!opened ||
        __atomic_compare_exchange_n(&kept, &cluster, opened, 0, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
        return opened;
    CloseCluster(opened); /* another thread has stored its handle first */
    return cluster;
}

HRESOURCE WINAPI ResUtilGetResourceDependencyEx(HANDLE hSelf, LPCWSTR lpszResourceType,
                                                DWORD dwDesiredAccess)
{
    HCLUSTER cluster = local_cluster();
    return cluster ? ResUtilGetResourceDependencyByNameEx(cluster, hSelf, lpszResourceType, FALSE,
                                                          dwDesiredAccess)
                   : NULL;
}

HRESOURCE WINAPI ResUtilGetResourceDependency(HANDLE hSelf, LPCWSTR lpszResourceType)
{
    return ResUtilGetResourceDependencyEx(hSelf, lpszResourceType, MAXIMUM_ALLOWED);
}

HRESOURCE WINAPI ResUtilGetResourceNameDependencyEx(LPCWSTR lpszResourceName,
                                                    LPCWSTR lpszResourceType, DWORD dwDesiredAccess)
{
    HCLUSTER cluster = local_cluster();
    HRESOURCE self = cluster ? OpenClusterResource(cluster, lpszResourceName) : NULL;
    HRESOURCE found = self ? ResUtilGetResourceDependencyByNameEx(cluster, self, lpszResourceType,
                                                                  FALSE, dwDesiredAccess)
                           : NULL;

    if (self)
        CloseClusterResource(self);
    return found;
}

HRESOURCE WINAPI ResUtilGetResourceNameDependency(LPCWSTR lpszResourceName,
                                                  LPCWSTR lpszResourceType)
{
    return ResUtilGetResourceNameDependencyEx(lpszResourceName, lpszResourceType, MAXIMUM_ALLOWED);
}

/* Copies a text property to the caller. On input *cch is the capacity, and on output the length,
 * both with the NUL. */
static DWORD copy_property_to_caller(void *list, DWORD size, LPCWSTR name, LPWSTR buffer,
                                     DWORD *cch)
{
    LPWSTR value;
    DWORD capacity, error = ResUtilFindSzProperty(list, size, name, &value);

    if (error != ERROR_SUCCESS)
        return error;
    capacity = *cch;
    *cch = (DWORD)lstrlenW(value) + 1;
    if (*cch > capacity)
        error = ERROR_MORE_DATA;
    else
        lstrcpyW(buffer, value);
    LocalFree(value);
    return error;
}

DWORD WINAPI ResUtilGetResourceDependentIPAddressProps(HRESOURCE hResource, LPWSTR pszAddress,
                                                       DWORD *pcchAddress, LPWSTR pszSubnetMask,
                                                       DWORD *pcchSubnetMask, LPWSTR pszNetwork,
                                                       DWORD *pcchNetwork)
{
    HRESOURCE address;
    DWORD *const cch[] = {pcchAddress, pcchSubnetMask, pcchNetwork};
    DWORD size, sizes[3], errors[3], error = ERROR_SUCCESS;
    void *list;

    if (!pszAddress || !pcchAddress || !pszSubnetMask || !pcchSubnetMask || !pszNetwork ||
        !pcchNetwork)
        return ERROR_INVALID_PARAMETER;
    address = ResUtilGetResourceDependency(hResource, L"IP Address");
    if (!address)
        return GetLastError() == ERROR_RESOURCE_NOT_FOUND ? ERROR_NO_MORE_ITEMS : GetLastError();
    list = read_control_output(address, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES, &size);
    if (!list)
        error = GetLastError();
    CloseClusterResource(address);
    if (!list)
        return error;
    /* One variable may be the capacity of several buffers. It then gets their greatest size. */
    for (int i = 0; i < 3; i++)
        sizes[i] = *cch[i];
    errors[0] = copy_property_to_caller(list, size, L"Address", pszAddress, &sizes[0]);
    errors[1] = copy_property_to_caller(list, size, L"SubnetMask", pszSubnetMask, &sizes[1]);
    errors[2] = copy_property_to_caller(list, size, L"Network", pszNetwork, &sizes[2]);
    LocalFree(list);
    *pcchAddress = *pcchSubnetMask = *pcchNetwork = 0;
    for (int i = 0; i < 3; i++)
        if (*cch[i] < sizes[i])
            *cch[i] = sizes[i];
    for (int i = 0; error == ERROR_SUCCESS && i < 3; i++)
        error = errors[i];
    return error;
}
