/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

struct test_service *service;
HCLUSTER cluster;

/* A test that creates more ports closes the older ones itself. */
static HCHANGE recent_ports[64];
static size_t port_count;

/* ---- the cluster ---- */

void cluster_start(const char *const extra_args[])
{
    service = service_start(extra_args);
    cluster = OpenCluster(NULL);
    if (!cluster) {
        fprintf(stderr, "OpenCluster: error %u\n", GetLastError());
        exit(1);
    }
}

void cluster_stop(void)
{
    close_ports(NULL);
    CloseCluster(cluster);
    expect_no_connection(service);
    service_stop(service);
}

int cluster_setup(void **state)
{
    cluster_start(NULL);
    return 0;
}

int cluster_setup_with_network(void **state)
{
    cluster_start((const char *const[]){"--networks", "lo", NULL});
    return 0;
}

int cluster_teardown(void **state)
{
    cluster_stop();
    return 0;
}

int cluster_teardown_in_use(void **state)
{
    CloseCluster(cluster);
    service_stop(service);
    return 0;
}

HCHANGE close_after_test(HCHANGE port)
{
    if (!port)
        fail_msg("no port: error %u", GetLastError());
    recent_ports[port_count++ % ARRAY_SIZE(recent_ports)] = port;
    return port;
}

int close_ports(void **state)
{
    for (size_t i = 0; i < MIN(port_count, ARRAY_SIZE(recent_ports)); i++)
        assert_true(CloseClusterNotifyPort(recent_ports[i]));
    port_count = 0;
    return 0;
}

ULONGLONG last_revision(void)
{
    ULONGLONG revision = 0;
    assert_ok(ClusportGetRevision(cluster, &revision));
    return revision;
}

/* ---- strings ---- */

LPCWSTR wide(const char *ascii)
{
    static WCHAR texts[8][512];
    static unsigned next;
    WCHAR *out = texts[next++ % 8];
    size_t i = 0;

    for (; ascii[i] && i < 511; i++)
        out[i] = (WCHAR)ascii[i];
    out[i] = 0;
    return out;
}

const char *narrow(LPCWSTR string)
{
    static char texts[8][512];
    static unsigned next;
    char *out = texts[next++ % 8];
    size_t i = 0;
    for (; string[i] && i < 511; i++)
        out[i] = string[i] < 128 ? (char)string[i] : '?';
    out[i] = 0;
    return out;
}

DWORD size_of_string(LPCWSTR string)
{
    return (DWORD)(lstrlenW(string) + 1) * sizeof(WCHAR);
}

void check_text(text_fn get, void *context, LPCWSTR expected)
{
    DWORD length = (DWORD)lstrlenW(expected);
    WCHAR buffer[512];
    DWORD cch = 512;
    assert_int_equal(get(context, buffer, &cch), ERROR_SUCCESS);
    assert_wide_equal(buffer, expected);
    assert_int_equal(cch, length);

    cch = length + 1; /* exactly enough */
    assert_int_equal(get(context, buffer, &cch), ERROR_SUCCESS);
    assert_int_equal(cch, length);

    cch = 0;
    assert_int_equal(get(context, NULL, &cch), ERROR_SUCCESS);
    assert_int_equal(cch, length);

    memset(buffer, 0x55, sizeof(buffer));
    WCHAR beyond = buffer[length];
    cch = length; /* no capacity for the NUL */
    assert_int_equal(get(context, buffer, &cch), ERROR_MORE_DATA);
    assert_int_equal(cch, length);
    assert_int_equal(buffer[length], beyond);
    assert_int_equal(get(context, buffer, NULL), ERROR_INVALID_PARAMETER);
}

/* ---- control codes and properties ---- */

DWORD control(const void *object, DWORD code, const void *in, DWORD in_size, void *out,
              DWORD capacity, LPDWORD ret_size)
{
    void *h = (void *)object, *input = (void *)in;
    switch (code >> CLUSCTL_OBJECT_SHIFT) {
    case CLUS_OBJECT_CLUSTER:
        return ClusterControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_NODE:
        return ClusterNodeControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_GROUP:
        return ClusterGroupControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_GROUPSET:
        return ClusterGroupSetControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_NETWORK:
        return ClusterNetworkControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_NETINTERFACE:
        return ClusterNetInterfaceControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    case CLUS_OBJECT_RESOURCE_TYPE:
        return ClusterResourceTypeControl(cluster, object, NULL, code, input, in_size, out,
                                          capacity, ret_size);
    default:
        return ClusterResourceControl(h, NULL, code, input, in_size, out, capacity, ret_size);
    }
}

DWORD control_get(const void *object, DWORD code, void *out, DWORD capacity)
{
    DWORD size = 0;
    const DWORD error = control(object, code, NULL, 0, out, capacity, &size);
    if (error != ERROR_SUCCESS)
        fail_msg("control code %#x: error %u", code, error);
    return size;
}

static BYTE property_list[4096];

static DWORD put_value(DWORD at, DWORD syntax, const void *data, DWORD size)
{
    const CLUSPROP_VALUE head = {.Syntax.dw = syntax, .cbLength = size};
    assert_true(at + sizeof(head) + size + 12 < sizeof(property_list));
    memcpy(property_list + at, &head, sizeof(head));
    memcpy(property_list + at + sizeof(head), data, size);
    return at + (DWORD)sizeof(head) + ALIGN_CLUSPROP(size);
}

static struct property make_property(LPCWSTR name, DWORD syntax, const void *data, DWORD size)
{
    memset(property_list, 0, sizeof(property_list));
    memcpy(property_list, &(DWORD){1}, sizeof(DWORD));
    DWORD at = put_value(sizeof(DWORD), CLUSPROP_SYNTAX_NAME, name, size_of_string(name));
    at = put_value(at, syntax, data, size);
    /* The end marks of the property and of the list are zero. */
    return (struct property){property_list, at + 2 * sizeof(DWORD)};
}

struct property dword_property(LPCWSTR name, DWORD value)
{
    return make_property(name, CLUSPROP_SYNTAX_LIST_VALUE_DWORD, &value, sizeof(value));
}

struct property text_property(LPCWSTR name, LPCWSTR value)
{
    return make_property(name, CLUSPROP_SYNTAX_LIST_VALUE_SZ, value, size_of_string(value));
}

DWORD control_set(const void *object, DWORD code, struct property p)
{
    return control(object, code, p.data, p.size, NULL, 0, NULL);
}

void set_common(HRESOURCE resource, struct property p)
{
    assert_ok(control_set(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, p));
}

void set_private(HRESOURCE resource, struct property p)
{
    assert_ok(control_set(resource, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, p));
}

const void *find_value(const BYTE *list, DWORD size, LPCWSTR wanted)
{
    for (DWORD at = 4; at + 8 <= size;) {
        DWORD syntax, bytes;
        memcpy(&syntax, list + at, 4);
        if (syntax == CLUSPROP_SYNTAX_ENDMARK) {
            at += 4;
            continue;
        }
        memcpy(&bytes, list + at + 4, 4);
        const void *data = list + at + 8;
        at += 8 + (bytes + 3) / 4 * 4;
        assert_true(at <= size);
        if (syntax == CLUSPROP_SYNTAX_NAME && lstrcmpiW(data, wanted) == 0)
            return (const void *)(list + at + 8);
    }
    return NULL;
}

static LPCWSTR read_id(const void *object, DWORD code)
{
    static WCHAR ids[128][64];
    static size_t count;
    assert_true(count < ARRAY_SIZE(ids));
    control_get(object, code, ids[count], sizeof(ids[count]));
    return ids[count++];
}

LPCWSTR id_of_resource(HRESOURCE resource)
{
    return read_id(resource, CLUSCTL_RESOURCE_GET_ID);
}

LPCWSTR id_of_group(HGROUP group)
{
    return read_id(group, CLUSCTL_GROUP_GET_ID);
}

/* ---- groups and resources ---- */

HGROUP make_group(LPCWSTR name)
{
    HGROUP group = CreateClusterGroup(cluster, name);
    if (!group)
        fail_msg("CreateClusterGroup %s: error %u", narrow(name), GetLastError());
    return group;
}

void remove_group(HGROUP group)
{
    assert_ok(DeleteClusterGroup(group));
    assert_true(CloseClusterGroup(group));
}

void remove_group_by_name(LPCWSTR name)
{
    remove_group(OpenClusterGroup(cluster, name));
}

HRESOURCE make_resource(HGROUP group, LPCWSTR name, LPCWSTR type)
{
    HRESOURCE resource = CreateClusterResource(group, name, type, 0);
    if (!resource)
        fail_msg("CreateClusterResource %s: error %u", narrow(name), GetLastError());
    return resource;
}

void remove_resource(HRESOURCE resource)
{
    offline_and_wait(resource);
    assert_ok(DeleteClusterResource(resource));
    assert_true(CloseClusterResource(resource));
}

HRESOURCE make_with_group(LPCWSTR name, LPCWSTR type, HGROUP *ret_group)
{
    *ret_group = make_group(name);
    return make_resource(*ret_group, name, type);
}

void remove_with_group(HRESOURCE resource, HGROUP group)
{
    remove_resource(resource);
    remove_group(group);
}

void wait_for_state(HRESOURCE resource, CLUSTER_RESOURCE_STATE state)
{
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, 0, 0);
    CLUSTER_RESOURCE_STATE now;
    assert_ok(RegisterClusterNotify(port, CLUSTER_CHANGE_RESOURCE_STATE, resource, 0));
    while ((now = GetClusterResourceState(resource, NULL, NULL, NULL, NULL)) != state) {
        assert_int_not_equal(now, ClusterResourceStateUnknown);
        if (GetClusterNotify(port, &(DWORD_PTR){0}, &(DWORD){0}, NULL, NULL, EVENT_WAIT_MS) !=
            ERROR_SUCCESS)
            fail_msg("state %d instead of %d", now, state);
    }
    assert_true(CloseClusterNotifyPort(port));
}

static void wait_after_request(DWORD error, HRESOURCE resource, CLUSTER_RESOURCE_STATE state)
{
    if (error != ERROR_SUCCESS)
        assert_int_equal(error, ERROR_IO_PENDING);
    wait_for_state(resource, state);
}

void online_and_wait(HRESOURCE resource)
{
    wait_after_request(OnlineClusterResource(resource), resource, ClusterResourceOnline);
}

void offline_and_wait(HRESOURCE resource)
{
    wait_after_request(OfflineClusterResource(resource), resource, ClusterResourceOffline);
}

/* ---- the registry ---- */

HKEY open_root_key(void)
{
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    assert_non_null(root);
    return root;
}

HKEY make_key(HKEY parent, LPCWSTR path)
{
    HKEY key = NULL;
    assert_ok(ClusterRegCreateKey(parent, path, 0, KEY_ALL_ACCESS, NULL, &key, NULL));
    return key;
}

void set_dword(HKEY key, LPCWSTR name, DWORD value)
{
    assert_ok(ClusterRegSetValue(key, name, REG_DWORD, (const BYTE *)&value, sizeof(value)));
}

/* ---- threads and programs ---- */

HANDLE start_thread(LPTHREAD_START_ROUTINE run, void *argument)
{
    HANDLE thread = CreateThread(NULL, 0, run, argument, 0, NULL);
    assert_non_null(thread);
    return thread;
}

DWORD join_thread(HANDLE thread)
{
    DWORD code = 0;
    assert_int_equal(WaitForSingleObject(thread, 2 * EVENT_WAIT_MS), WAIT_OBJECT_0);
    assert_true(GetExitCodeThread(thread, &code));
    assert_true(CloseHandle(thread));
    return code;
}

void shell(const char *format, ...)
{
    char command[1024];
    va_list args;

    va_start(args, format);
    vsnprintf(command, sizeof command, format, args);
    va_end(args);
    if (system(command) != 0)
        fail_msg("failed: %s", command);
}
