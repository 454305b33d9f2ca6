/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>

static DWORD cluster_name(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterInformation(context, buffer, cch, NULL);
}

static void names_of_the_local_service(void **state)
{
    static const LPCWSTR names[] = {NULL, L"", L".", L"localhost", L"node1", L"TESTCLUSTER"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        HCLUSTER c = OpenCluster(names[i]);
        assert_non_null(c);
        assert_int_not_equal(c, cluster);
        check_text(cluster_name, c, L"testcluster");
        assert_true(CloseCluster(c));
    }
    char host[256] = "";
    assert_int_equal(gethostname(host, sizeof(host) - 1), 0);
    HCLUSTER c = OpenCluster(wide(host));
    assert_non_null(c);
    CloseCluster(c);
    /* The name has spaces, so that it is not looked up in DNS. */
    assert_fails(OpenCluster(L"no such cluster"), RPC_S_SERVER_UNAVAILABLE);
    static const WCHAR bad[] = {0xd800, 0};
    assert_fails(OpenCluster(bad), ERROR_NO_UNICODE_TRANSLATION);
}

static void addresses_of_this_machine(void **state)
{
    static const LPCWSTR own[] = {L"127.0.0.1", L"127.1.2.3", L"::1"};
    for (size_t i = 0; i < ARRAY_SIZE(own); i++) {
        HCLUSTER c = OpenCluster(own[i]);
        assert_true(c || i == 2); /* not every machine has IPv6 */
        if (c)
            assert_true(CloseCluster(c));
    }
}

/* Runs in a process without a network, whose machine is "web1" and has a full name in its own /etc/hosts. */
static int open_by_full_name(const char *hosts)
{
    FILE *f = fopen(hosts, "we");
    if (!f || fputs("127.0.1.1 web1.example.org web1\n", f) < 0 || fclose(f) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
        mount(hosts, "/etc/hosts", NULL, MS_BIND, NULL) < 0 || sethostname("web1", 4) < 0)
        return 2;
    return OpenCluster(L"WEB1.example.org") && OpenCluster(L"web1") &&
                   !OpenCluster(L"web1.example.com") && !OpenCluster(L"web2.example.org") &&
                   !OpenCluster(L"192.0.2.1") && !OpenCluster(L"2001:db8::1") &&
                   sethostname("lost", 4) == 0 && !OpenCluster(L"lost.example.org")
               ? 0
               : 1;
}

static void full_name_of_this_machine(void **state)
{
    char hosts[] = "/tmp/clusport-hosts-XXXXXX";
    int status = 0, fd = mkstemp(hosts);
    assert_true(fd >= 0);
    close(fd);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0)
        _exit(access("/etc/hosts", F_OK) < 0 ||
                      unshare(CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWNET) < 0
                  ? 77
                  : open_by_full_name(hosts));
    assert_int_equal(waitpid(child, &status, 0), child);
    unlink(hosts);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
        printf("not tried: a full name; there is no /etc/hosts, or this user has no namespaces of "
               "its own\n");
    else
        assert_int_equal(status, 0);
}

static void no_service(void **state)
{
    skip_if_remote("it removes the socket");
    setenv("CLUSPORT_SOCKET", "/nonexistent/socket", 1);
    assert_fails(OpenCluster(NULL), RPC_S_SERVER_UNAVAILABLE);
    DWORD s = 99;
    assert_ok(GetNodeClusterState(NULL, &s));
    assert_int_not_equal(s, ClusterStateRunning);
    setenv("CLUSPORT_SOCKET", service_socket(service), 1);
}

static void node_cluster_state(void **state)
{
    DWORD s = 99;
    assert_ok(GetNodeClusterState(NULL, &s));
    assert_int_equal(s, ClusterStateRunning);
    assert_ok(GetNodeClusterState(L"node1", &s));
    assert_int_equal(s, ClusterStateRunning);
    assert_int_equal(GetNodeClusterState(L"no such node", &s), RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(GetNodeClusterState(NULL, NULL), ERROR_INVALID_PARAMETER);
}

static void information(void **state)
{
    check_text(cluster_name, cluster, L"testcluster");
    CLUSTERVERSIONINFO info = {.dwVersionInfoSize = sizeof(info)};
    assert_ok(GetClusterInformation(cluster, NULL, NULL, &info));
    assert_int_equal(info.MajorVersion, 10); /* Windows Server 2022 */
    assert_int_equal(info.MinorVersion, 0);
    assert_int_equal(info.BuildNumber, 20348);
    assert_true(lstrlenW(info.szVendorId) > 0);
    assert_int_equal(info.dwClusterHighestVersion,
                     CLUSTER_MAKE_VERSION(NT12_MAJOR_VERSION, FE_UPGRADE_VERSION));
    assert_true(info.dwClusterHighestVersion >= info.dwClusterLowestVersion);
    CLUSTERVERSIONINFO small = {.dwVersionInfoSize = sizeof(CLUSTERVERSIONINFO_NT4),
                                .dwReserved = 77};
    assert_ok(GetClusterInformation(cluster, NULL, NULL, &small));
    assert_int_equal(small.MajorVersion, info.MajorVersion);
    assert_int_equal(small.dwReserved, 77);
    small.dwVersionInfoSize = 7;
    assert_int_equal(GetClusterInformation(cluster, NULL, NULL, &small), ERROR_INVALID_PARAMETER);
}

static void renaming_the_cluster(void **state)
{
    assert_int_equal(SetClusterName(cluster, NULL), ERROR_INVALID_PARAMETER);
    DWORD r = SetClusterName(cluster, L"n\u00e4me");
    assert_true(r == ERROR_SUCCESS || r == ERROR_RESOURCE_PROPERTIES_STORED);
    check_text(cluster_name, cluster, L"n\u00e4me");
    SetClusterName(cluster, L"testcluster");
    check_text(cluster_name, cluster, L"testcluster");
}

static bool enum_holds(DWORD flag, LPCWSTR wanted)
{
    HCLUSENUM e = ClusterOpenEnum(cluster, flag);
    assert_non_null(e);
    DWORD count = ClusterGetEnumCount(e);
    bool found = false;
    for (DWORD i = 0; i < count; i++) {
        WCHAR name[256];
        DWORD type = 0, cch = 256;
        assert_ok(ClusterEnum(e, i, &type, name, &cch));
        assert_int_equal(type, flag);
        assert_int_equal(cch, lstrlenW(name));
        found = found || lstrcmpiW(name, wanted) == 0;
    }
    WCHAR name[256];
    DWORD type = 0, cch = 256;
    assert_int_equal(ClusterEnum(e, count, &type, name, &cch), ERROR_NO_MORE_ITEMS);
    assert_ok(ClusterCloseEnum(e));
    assert_int_equal(ClusterCloseEnum(e), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusterEnum(e, 0, &type, name, &cch), ERROR_INVALID_HANDLE);
    assert_fails(ClusterGetEnumCount(e), ERROR_INVALID_HANDLE);
    return found;
}

static DWORD first_entry(void *context, LPWSTR buffer, LPDWORD cch)
{
    DWORD type = 0;
    return ClusterEnum(context, 0, &type, buffer, cch);
}

static void enumeration(void **state)
{
    HGROUP group = make_group(L"enumerated");
    assert_true(enum_holds(CLUSTER_ENUM_NODE, L"node1"));
    assert_true(enum_holds(CLUSTER_ENUM_GROUP, L"enumerated"));
    assert_true(enum_holds(CLUSTER_ENUM_RESTYPE, L"Physical Disk"));
    remove_group(group);
    assert_false(enum_holds(CLUSTER_ENUM_GROUP, L"enumerated"));

    HCLUSENUM e = ClusterOpenEnum(cluster, CLUSTER_ENUM_NODE);
    check_text(first_entry, e, L"node1");
    WCHAR name[8];
    DWORD cch = 8;
    assert_ok(ClusterEnum(e, 0, NULL, name, &cch));
    ClusterCloseEnum(e);
    assert_fails(ClusterOpenEnum(cluster, 0x100), ERROR_INVALID_PARAMETER);
    assert_fails(ClusterOpenEnum(NULL, CLUSTER_ENUM_NODE), ERROR_INVALID_HANDLE);
}

static void control_codes(void **state)
{
    BYTE buffer[16384];
    DWORD size =
        control_get(cluster, CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, buffer, sizeof(buffer));
    assert_true(size >= 4);
    assert_int_equal(
        control(cluster, CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, NULL, 0, NULL, 5, &size),
        ERROR_INVALID_PARAMETER);
    assert_int_equal(control(cluster, CLUSCTL_CLUSTER_UNKNOWN, NULL, 0, NULL, 0, NULL),
                     ERROR_INVALID_FUNCTION);
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_NODE_GET_NAME, NULL, 0, NULL, 0, NULL),
                     ERROR_INVALID_FUNCTION);
}

static void quorum_resource(void **state)
{
    WCHAR name[64], device[64];
    DWORD cch_name = 64, cch_device = 64, log_size = 0;
    assert_ok(GetClusterQuorumResource(cluster, name, &cch_name, device, &cch_device, &log_size));
    assert_int_equal(cch_name, lstrlenW(name));
    assert_int_equal(
        GetClusterQuorumResource(NULL, name, &cch_name, device, &cch_device, &log_size),
        ERROR_INVALID_HANDLE);
    assert_int_equal(SetClusterQuorumResource(NULL, NULL, 0), ERROR_INVALID_HANDLE);
}

static DWORD node_id(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterNodeId(context, buffer, cch);
}

static void nodes(void **state)
{
    HNODE node = OpenClusterNode(cluster, L"NODE1"), own = OpenClusterNode(cluster, NULL);
    assert_non_null(node);
    assert_non_null(own);
    assert_int_not_equal(node, own);
    WCHAR id[64];
    DWORD cch = 64;
    assert_ok(GetClusterNodeId(node, id, &cch));
    check_text(node_id, node, id);
    check_text(node_id, NULL, id);
    HNODE by_id = OpenClusterNode(cluster, id);
    assert_non_null(by_id);
    assert_int_equal(GetClusterNodeState(by_id), ClusterNodeUp);
    assert_fails(OpenClusterNode(cluster, L"nobody"), ERROR_CLUSTER_NODE_NOT_FOUND);
    assert_fails(OpenClusterNode(NULL, L"node1"), ERROR_INVALID_HANDLE);

    assert_int_equal(ResumeClusterNode(node), ERROR_CLUSTER_NODE_NOT_PAUSED);
    assert_ok(PauseClusterNode(node));
    assert_int_equal(GetClusterNodeState(own), ClusterNodePaused);
    assert_ok(PauseClusterNode(node));
    assert_ok(ResumeClusterNode(node));
    assert_int_equal(GetClusterNodeState(own), ClusterNodeUp);

    WCHAR name[64];
    DWORD size = control_get(node, CLUSCTL_NODE_GET_NAME, name, sizeof(name));
    assert_wide_equal(name, L"node1");
    assert_int_equal(size, sizeof(L"node1"));

    assert_int_equal(EvictClusterNode(node), ERROR_CANT_EVICT_ACTIVE_NODE);
    HCLUSTER other = GetClusterFromNode(node);
    assert_non_null(other);
    check_text(cluster_name, other, L"testcluster");
    CloseCluster(other);
    HNODEENUM e = ClusterNodeOpenEnum(node, CLUSTER_NODE_ENUM_ALL);
    assert_non_null(e);
    assert_int_equal(ClusterNodeEnum(e, ClusterNodeGetEnumCount(e), NULL, NULL, NULL),
                     ERROR_NO_MORE_ITEMS);
    assert_ok(ClusterNodeCloseEnum(e));

    assert_true(CloseClusterNode(node));
    assert_fails(CloseClusterNode(node), ERROR_INVALID_HANDLE);
    SetLastError(0);
    assert_int_equal(GetClusterNodeState(node), ClusterNodeStateUnknown);
    assert_int_equal(GetLastError(), ERROR_INVALID_HANDLE);
}

static void check_key(HKEY key, LPCWSTR name)
{
    WCHAR text[256];
    DWORD size = sizeof(text);
    assert_non_null(key);
    assert_ok(ClusterRegQueryValue(key, L"Name", NULL, (BYTE *)text, &size));
    assert_wide_equal(text, name);
    assert_ok(ClusterRegCloseKey(key));
}

static void networks(void **state)
{
    HCLUSENUM e = ClusterOpenEnum(cluster, CLUSTER_ENUM_NETWORK | CLUSTER_ENUM_NETINTERFACE);
    assert_non_null(e);
    for (DWORD i = 0; i < ClusterGetEnumCount(e); i++) {
        WCHAR name[256], again[256];
        DWORD type = 0, cch = 256;
        assert_ok(ClusterEnum(e, i, &type, name, &cch));
        if (type == CLUSTER_ENUM_NETWORK) {
            HNETWORK n = OpenClusterNetwork(cluster, name);
            assert_non_null(n);
            assert_int_not_equal(GetClusterNetworkState(n), ClusterNetworkStateUnknown);
            check_key(GetClusterNetworkKey(n, KEY_READ), name);
            control_get(n, CLUSCTL_NETWORK_GET_NAME, again, sizeof(again));
            assert_wide_equal(again, name);
            cch = 256;
            assert_ok(GetClusterNetworkId(n, again, &cch));
            HNETWORKENUM interfaces = ClusterNetworkOpenEnum(n, CLUSTER_NETWORK_ENUM_ALL);
            assert_true(ClusterNetworkGetEnumCount(interfaces) > 0);
            cch = 256;
            assert_ok(ClusterNetworkEnum(interfaces, 0, &type, again, &cch));
            assert_ok(ClusterNetworkCloseEnum(interfaces));
            WCHAR interface[256];
            cch = 256;
            assert_ok(GetClusterNetInterface(cluster, L"node1", name, interface, &cch));
            assert_wide_equal(interface, again);
            HCLUSTER other = GetClusterFromNetwork(n);
            assert_non_null(other);
            CloseCluster(other);
            assert_ok(SetClusterNetworkName(n, L"Backbone"));
            HNETWORK renamed = OpenClusterNetwork(cluster, L"backbone");
            assert_non_null(renamed);
            assert_true(CloseClusterNetwork(renamed));
            assert_ok(SetClusterNetworkName(n, name));
            assert_true(CloseClusterNetwork(n));
        } else {
            HNETINTERFACE n = OpenClusterNetInterface(cluster, name);
            assert_non_null(n);
            assert_int_not_equal(GetClusterNetInterfaceState(n), ClusterNetInterfaceStateUnknown);
            check_key(GetClusterNetInterfaceKey(n, KEY_READ), name);
            control_get(n, CLUSCTL_NETINTERFACE_GET_NODE, again, sizeof(again));
            assert_wide_equal(again, L"node1");
            HCLUSTER other = GetClusterFromNetInterface(n);
            assert_non_null(other);
            CloseCluster(other);
            assert_true(CloseClusterNetInterface(n));
        }
    }
    assert_true(ClusterGetEnumCount(e) >= 2);
    ClusterCloseEnum(e);
    DWORD cch = 0;
    assert_fails(OpenClusterNetwork(cluster, L"no such"), ERROR_CLUSTER_NETWORK_NOT_FOUND);
    assert_fails(OpenClusterNetInterface(cluster, L"no such"),
                 ERROR_CLUSTER_NETINTERFACE_NOT_FOUND);
    assert_int_not_equal(GetClusterNetInterface(cluster, L"node1", L"no such", NULL, &cch),
                         ERROR_SUCCESS);
    assert_int_equal(GetClusterNetworkState(NULL), ClusterNetworkStateUnknown);
    assert_int_equal(GetClusterNetInterfaceState(NULL), ClusterNetInterfaceStateUnknown);
}

static void resource_types(void **state)
{
    BYTE buffer[16384];
    DWORD size = control_get(L"physical disk", CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, buffer,
                             sizeof(buffer));
    assert_true(size > 4);
    assert_int_equal(control(L"no such", CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, NULL, 0,
                             buffer, sizeof(buffer), &size),
                     ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(control(NULL, CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, NULL, 0, buffer,
                             sizeof(buffer), &size),
                     ERROR_INVALID_PARAMETER);
    HRESTYPEENUM e =
        ClusterResourceTypeOpenEnum(cluster, L"Physical Disk", CLUSTER_RESOURCE_TYPE_ENUM_NODES);
    assert_non_null(e);
    assert_int_equal(ClusterResourceTypeGetEnumCount(e), 1);
    WCHAR name[64];
    DWORD cch = 64, type = 0;
    assert_ok(ClusterResourceTypeEnum(e, 0, &type, name, &cch));
    assert_wide_equal(name, L"node1");
    assert_int_equal(type, CLUSTER_RESOURCE_TYPE_ENUM_NODES);
    assert_ok(ClusterResourceTypeCloseEnum(e));
    assert_fails(ClusterResourceTypeOpenEnum(cluster, L"no such", 1),
                 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    LPCWSTR agent = L"ocf:heartbeat:Dummy";
    assert_ok(CreateClusterResourceType(cluster, L"Own", L"Our own", agent, 700, 0));
    assert_int_equal(CreateClusterResourceType(cluster, L"OWN", NULL, agent, 0, 0),
                     ERROR_ALREADY_EXISTS);
    assert_int_equal(CreateClusterResourceType(cluster, L"Other", NULL, L"", 0, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(CreateClusterResourceType(cluster, NULL, NULL, agent, 0, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(CreateClusterResourceType(NULL, L"Other", NULL, agent, 0, 0),
                     ERROR_INVALID_HANDLE);
    HGROUP group = make_group(L"of our own");
    HRESOURCE resource = make_resource(group, L"one of our own", L"own");
    assert_int_equal(DeleteClusterResourceType(cluster, L"Own"), ERROR_DIR_NOT_EMPTY);
    remove_resource(resource);
    remove_group(group);
    assert_ok(DeleteClusterResourceType(cluster, L"own"));
    assert_int_equal(DeleteClusterResourceType(cluster, L"own"),
                     ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(DeleteClusterResourceType(cluster, NULL), ERROR_INVALID_PARAMETER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_of_the_local_service),
        cmocka_unit_test(addresses_of_this_machine),
        cmocka_unit_test(full_name_of_this_machine),
        cmocka_unit_test(no_service),
        cmocka_unit_test(node_cluster_state),
        cmocka_unit_test(information),
        cmocka_unit_test(renaming_the_cluster),
        cmocka_unit_test(enumeration),
        cmocka_unit_test(control_codes),
        cmocka_unit_test(quorum_resource),
        cmocka_unit_test(nodes),
        cmocka_unit_test(networks),
        cmocka_unit_test(resource_types),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
