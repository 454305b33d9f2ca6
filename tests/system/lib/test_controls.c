/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

#include <pwd.h>

/* Control codes: properties, and what else there is to know of an object. */

static void properties(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"properties", DUMMY, &group);
    BYTE got[32768];
    const struct property p = text_property(L"Description", L"d\u00e4\U0001f600");
    DWORD needed = 0, given = 0;
    /* The end mark of the list is optional. */
    assert_ok(control(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, p.data, p.size - 4, NULL, 0,
                      NULL));
    assert_int_equal(
        control(resource, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL, 0, NULL, 0, &needed),
        ERROR_MORE_DATA);
    assert_int_equal(
        control(resource, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL, 0, got, needed - 1, &given),
        ERROR_MORE_DATA);
    assert_int_equal(given, needed);
    given = control_get(resource, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, got, needed);
    assert_int_equal(given, needed);
    assert_wide_equal(find_value(got, given, L"Description"), L"d\u00e4\U0001f600");

    assert_int_equal(control(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, p.data, p.size - 12,
                             NULL, 0, NULL),
                     ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(
        control(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, NULL, 0, NULL, 0, NULL),
        RPC_X_BAD_STUB_DATA);
    assert_int_equal(
        control(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, NULL, 4, NULL, 0, NULL),
        ERROR_INVALID_PARAMETER);

    set_private(resource, text_property(L"Freely named", L"value"));
    given = control_get(resource, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES, got, sizeof(got));
    assert_wide_equal(find_value(got, given, L"freely named"), L"value");
    given = control_get(resource, CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS, got, sizeof(got));
    assert_non_null(find_value(got, given, L"Description"));
    given = control_get(resource, CLUSCTL_RESOURCE_ENUM_PRIVATE_PROPERTIES, got, sizeof(got));
    assert_int_equal(given % sizeof(WCHAR), 0);
    DWORD flags = 77;
    RESOURCE_FAILURE_INFO_BUFFER failures = {0};
    control_get(resource, CLUSCTL_RESOURCE_GET_FAILURE_INFO, &failures, sizeof(failures));
    assert_int_equal(failures.dwVersion, RESOURCE_FAILURE_INFO_VERSION_1);
    assert_int_equal(failures.Info.dwRestartAttemptsRemaining, 3);
    assert_int_equal(failures.Info.dwRestartPeriodRemaining, 900000);
    given = control_get(resource, CLUSCTL_RESOURCE_GET_FLAGS, &flags, sizeof(flags));
    assert_int_equal(given, sizeof(flags));
    assert_int_equal(flags, 0);
    assert_int_equal(ClusterResourceControl(resource, (HNODE)resource, CLUSCTL_RESOURCE_GET_FLAGS,
                                            NULL, 0, &flags, sizeof(flags), &given),
                     ERROR_INVALID_HANDLE);
    HNODE node = OpenClusterNode(cluster, NULL);
    assert_ok(ClusterResourceControl(resource, node, CLUSCTL_RESOURCE_GET_FLAGS, NULL, 0, &flags,
                                     sizeof(flags), &given));
    remove_with_group(resource, group);
}

/* Programs compare and parse what Windows Server 2022 gives. */
static void properties_as_on_windows(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"windows", DUMMY, &group);
    HNODE node = OpenClusterNode(cluster, NULL);
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");
    const struct {
        void *object;
        DWORD type;
    } all[] = {{cluster, CLUS_OBJECT_CLUSTER},
               {node, CLUS_OBJECT_NODE},
               {group, CLUS_OBJECT_GROUP},
               {network, CLUS_OBJECT_NETWORK},
               {resource, CLUS_OBJECT_RESOURCE}};
    static BYTE got[32768];
    DWORD size = 0, end[2], number = 0;
    ULONGLONG status = 1;
    for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
        const DWORD type = all[i].type << CLUSCTL_OBJECT_SHIFT;
        size = control_get(all[i].object, type | CLCTL_GET_COMMON_PROPERTIES, got, sizeof(got));
        memcpy(end, got + size - 8, 8); /* of the last property, and of the list */
        assert_int_equal(end[0], CLUSPROP_SYNTAX_ENDMARK);
        assert_int_equal(end[1], CLUSPROP_SYNTAX_ENDMARK);
        assert_ok(
            control(all[i].object, type | CLCTL_SET_COMMON_PROPERTIES, got, size, NULL, 0, NULL));
    }
    assert_wide_equal(find_value(got, size, L"Type"), DUMMY);

    size = control_get(group, CLUSCTL_GROUP_GET_RO_COMMON_PROPERTIES, got, sizeof(got));
    memcpy(&number, find_value(got, size, L"GroupType"), sizeof(number));
    memcpy(&status, find_value(got, size, L"StatusInformation"), sizeof(status));
    assert_int_equal(number, 9999); /* ClusGroupTypeUnknown */
    assert_int_equal(status, 0);

    static const struct {
        LPCWSTR name;
        DWORD code, size;
        ULONGLONG value;
    } of_cluster[] = {
        {L"ShutdownTimeoutInMinutes", CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, 4, 20},
        {L"S2DCacheMetadataReserveBytes", CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, 8, 34359738368},
        {L"ClusSvcRegroupTickInMilliseconds", CLUSCTL_CLUSTER_GET_RO_COMMON_PROPERTIES, 4, 300},
    };
    for (size_t i = 0; i < 3; i++) {
        ULONGLONG value = 0;
        size = control_get(cluster, of_cluster[i].code, got, sizeof(got));
        memcpy(&value, find_value(got, size, of_cluster[i].name), of_cluster[i].size);
        assert_int_equal(value, of_cluster[i].value);
    }
    size = control_get(DUMMY, CLUSCTL_RESOURCE_TYPE_GET_RO_COMMON_PROPERTIES, got, sizeof(got));
    assert_wide_equal(find_value(got, size, L"DllName"), DUMMY);
    for (DWORD minutes = 1440; minutes <= 1441; minutes++)
        assert_int_equal(control_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES,
                                     dword_property(L"ShutdownTimeoutInMinutes", minutes)),
                         minutes == 1440 ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER);
    assert_int_equal(control_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES,
                                 dword_property(L"FixQuorum", 1)),
                     ERROR_RESOURCE_PROPERTY_UNCHANGEABLE);

    assert_int_equal(control_set(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                 text_property(L"Type", L"Generic Service")),
                     ERROR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_ok(control_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES,
                          text_property(L"SharedVolumesRoot", L"C:\\ClusterStorage"))); /* kept */
    size = control_get(cluster, CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, got, sizeof(got));
    assert_wide_equal(find_value(got, size, L"SharedVolumesRoot"), L"C:\\ClusterStorage");
    unsigned spelt = 0;
    size = control_get(cluster, CLUSCTL_CLUSTER_ENUM_COMMON_PROPERTIES, got, sizeof(got));
    for (LPCWSTR name = (LPCWSTR)(void *)got; *name; name += lstrlenW(name) + 1)
        spelt += lstrcmpW(name, L"ClusterEnforcedAntiaffinity") == 0 ||
                 lstrcmpW(name, L"Security Descriptor") == 0 ||
                 lstrcmpW(name, L"MaxNumberOfNodes") == 0 ||
                 lstrcmpW(name, L"QuorumTypeValue") == 0;
    assert_int_equal(spelt, 4);
    remove_with_group(resource, group);
}

/* Values outside the ranges that Microsoft documents have an effect too. */
static void undocumented_values(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"ranges", DUMMY, &group);
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");
    const struct {
        void *object;
        DWORD type;
        LPCWSTR name;
        DWORD usual, odd;
    } cases[] = {
        {cluster, CLUS_OBJECT_CLUSTER, L"SameSubnetThreshold", 3, 2},
        {cluster, CLUS_OBJECT_CLUSTER, L"CrossSubnetThreshold", 3, 2},
        {cluster, CLUS_OBJECT_CLUSTER, L"PlumbAllCrossSubnetRoutes", 2, 3},
        {cluster, CLUS_OBJECT_CLUSTER, L"RouteHistoryLength", 40, 41},
        {cluster, CLUS_OBJECT_CLUSTER, L"ResourceDllDeadlockPeriod", 180, 179},
        {group, CLUS_OBJECT_GROUP, L"Priority", 3000, 3001},
        {group, CLUS_OBJECT_GROUP, L"DefaultOwner", 512, 513},
        {group, CLUS_OBJECT_GROUP, L"DefaultOwner", MAXDWORD, MAXDWORD - 1},
        {network, CLUS_OBJECT_NETWORK, L"Metric", 1, 0},
        {network, CLUS_OBJECT_NETWORK, L"Metric", 0x0fffffff, 0x10000000},
        {resource, CLUS_OBJECT_RESOURCE, L"IsAlivePollInterval", 10, 9},
    };
    assert_non_null(network);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const DWORD type = cases[i].type << CLUSCTL_OBJECT_SHIFT;
        for (unsigned odd = 0; odd < 2; odd++) {
            const struct property p =
                dword_property(cases[i].name, odd ? cases[i].odd : cases[i].usual);
            if (control_set(cases[i].object, type | CLCTL_VALIDATE_COMMON_PROPERTIES, p) !=
                    ERROR_SUCCESS ||
                control_set(cases[i].object, type | CLCTL_SET_COMMON_PROPERTIES, p) !=
                    ERROR_SUCCESS)
                fail_msg("case %zu is refused", i);
        }
    }
    remove_with_group(resource, group);
}

static void addresses(void **state)
{
    static const struct {
        LPCWSTR name, value;
        DWORD error;
    } cases[] = {
        {L"Address", L"192.0.2.300", ERROR_INVALID_PARAMETER},
        {L"Address", L"192.0.2", ERROR_INVALID_PARAMETER},
        {L"Address", L"host", ERROR_INVALID_PARAMETER},
        {L"Address", L"192.0.2.1/", ERROR_SUCCESS},
        {L"Address", L"2001:db8::1", ERROR_SUCCESS},
        {L"Address", L"192.0.2.1/24", ERROR_SUCCESS},
        {L"Address", L"192.0.2.1", ERROR_SUCCESS},
        {L"SubnetMask", L"255.0.255.0", ERROR_INVALID_PARAMETER},
        {L"SubnetMask", L"999", ERROR_INVALID_PARAMETER},
        {L"SubnetMask", L"24 bits", ERROR_INVALID_PARAMETER},
        {L"SubnetMask", L"24", ERROR_SUCCESS},
        {L"SubnetMask", L"255.255.255.0", ERROR_SUCCESS},
        {L"SubnetMask", L"", ERROR_SUCCESS},
        {L"Network", L"anything", ERROR_SUCCESS},
    };
    HGROUP group;
    HRESOURCE resource = make_with_group(L"address", L"IP Address", &group);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct property p = text_property(cases[i].name, cases[i].value);
        assert_int_equal(control_set(resource, CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES, p),
                         cases[i].error);
        assert_int_equal(control_set(resource, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, p),
                         cases[i].error);
    }
    remove_with_group(resource, group);
}

static DWORD ask_type(LPCWSTR type, DWORD code, LPCWSTR path, void *out, DWORD size,
                      DWORD *ret_size)
{
    return ClusterResourceTypeControl(cluster, type, NULL, code, (void *)path,
                                      path ? size_of_string(path) : 0, out, size, ret_size);
}

static void what_types_answer(void **state)
{
    static BYTE list[16384];
    DWORD size = 0;
    assert_ok(ask_type(L"Physical Disk", CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS,
                       NULL, list, sizeof(list), &size));
    WORD format;
    memcpy(&format, find_value(list, size, L"Device"), sizeof(format));
    assert_int_equal(format, CLUSPROP_FORMAT_SZ);
    assert_ok(ask_type(DUMMY, CLUSCTL_RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS, NULL, list,
                       sizeof(list), &size));
    memcpy(&format, find_value(list, size, L"RestartThreshold"), sizeof(format));
    assert_int_equal(format, CLUSPROP_FORMAT_DWORD);

    static const struct {
        LPCWSTR type;
        DWORD code;
        LPCWSTR path;
        DWORD error;
    } paths[] = {
        {L"Generic Application", CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_PATH, L"/bin/sh", 0},
        {L"Generic Application", CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_PATH, L"/etc",
         ERROR_PATH_NOT_FOUND},
        {L"Generic Script", CLUSCTL_RESOURCE_TYPE_GEN_SCRIPT_VALIDATE_PATH, L"/nothing",
         ERROR_PATH_NOT_FOUND},
        {L"Generic Application", CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_DIRECTORY, L"/etc", 0},
        {L"Generic Application", CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_DIRECTORY, L"etc",
         ERROR_BAD_PATHNAME},
        {DUMMY, CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_PATH, L"/bin/sh", ERROR_INVALID_FUNCTION},
        {L"Physical Disk", CLUSCTL_RESOURCE_TYPE_STORAGE_IS_CSV_FILE, L"/etc/passwd",
         ERROR_CLUSTER_NOT_SHARED_VOLUME},
        {L"Network Name", CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME, L"web-1", 0},
        {L"Network Name", CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME,
         L"a23456789012345678901234567890123456789012345678901234567890123", 0},
        {L"Network Name", CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME,
         L"a234567890123456789012345678901234567890123456789012345678901234", ERROR_INVALID_NAME},
        {L"Network Name", CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME, L"-web",
         ERROR_INVALID_NAME},
        {L"Network Name", CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME, L"web.",
         ERROR_INVALID_NAME},
        {DUMMY, CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME, L"web", ERROR_INVALID_FUNCTION},
    };
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        assert_int_equal(ask_type(paths[i].type, paths[i].code, paths[i].path, NULL, 0, NULL),
                         paths[i].error);
}

/* The agent has codes of its own: it answers with the code and the input. */
static void codes_of_an_agent(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"asked", L"ocf:test:talker", &group);
    const DWORD code = CLUSCTL_USER_CODE(5, CLUS_OBJECT_RESOURCE);
    char answer[64] = "";
    DWORD size = 0;
    assert_int_equal(code, 0x01800014);
    assert_ok(control(resource, code, "a\0b", 3, answer, sizeof(answer), &size));
    assert_int_equal(size, 14);
    assert_memory_equal(answer, "0x01800014 a\0b", 14);
    assert_int_equal(control(resource, code, "a\0b", 3, answer, 13, &size), ERROR_MORE_DATA);
    assert_int_equal(size, 14);
    assert_int_equal(ClusterResourceControl(resource, NULL, 0x01200005, NULL, 0, answer,
                                            sizeof(answer), &size), /* as the manual has the bit */
                     ERROR_INVALID_PARAMETER);
    remove_with_group(resource, group);
    resource = make_with_group(L"does not know", DUMMY, &group);
    assert_int_equal(control(resource, code, NULL, 0, NULL, 0, NULL), ERROR_INVALID_FUNCTION);
    remove_with_group(resource, group);
}

static void the_service_has_a_user(void **state)
{
    HNODE node = OpenClusterNode(cluster, NULL);
    WCHAR name[64] = L"";
    const char *user = getpwuid(geteuid())->pw_name; /* this program started it */
    DWORD size =
        control_get(node, CLUSCTL_NODE_GET_CLUSTER_SERVICE_ACCOUNT_NAME, name, sizeof(name));
    assert_wide_equal(name, wide(user));
    assert_int_equal(size, (strlen(user) + 1) * sizeof(WCHAR));
}

static void what_linux_has_not(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"without checkpoints", DUMMY, &group);
    const DWORD codes[] = {CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT,
                           CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT,
                           CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_64BIT,
                           CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT,
                           CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT,
                           CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT_EX,
                           CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT};
    WCHAR key[] = L"Software\\App", keys[8] = L"x";
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++)
        assert_int_equal(control(resource, codes[i], key, sizeof(key), NULL, 0, NULL),
                         ERROR_CALL_NOT_IMPLEMENTED);
    control_get(DUMMY, CLUSCTL_RESOURCE_TYPE_GET_REGISTRY_CHECKPOINTS, keys, sizeof(keys));
    assert_wide_equal(keys, L"");
    assert_int_equal(control(cluster, CLUSCTL_CLUSTER_SHUTDOWN, NULL, 0, NULL, 0, NULL),
                     ERROR_CALL_NOT_IMPLEMENTED);
    remove_with_group(resource, group);
}

static DWORD check_voter(DWORD code, LPCWSTR id, DWORD *ret)
{
    return control(cluster, code, (void *)id, size_of_string(id), ret, sizeof(*ret), NULL);
}

static void who_has_a_vote(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"without a vote", DUMMY, &group);
    WCHAR node[64], id[64];
    DWORD size = 64, lost = 7;
    assert_ok(GetCurrentClusterNodeId(node, &size));
    assert_ok(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, node, &lost));
    assert_int_equal(lost, CLUSTER_QUORUM_LOST);
    lost = 7; /* without its only node there is no cluster */
    assert_ok(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_EVICT, node, &lost));
    assert_int_equal(lost, CLUSTER_QUORUM_LOST);
    control_get(resource, CLUSCTL_RESOURCE_GET_ID, id, sizeof(id));
    assert_ok(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, id, &lost));
    assert_int_equal(lost, CLUSTER_QUORUM_MAINTAINED);
    assert_int_equal(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, L"77", &lost),
                     ERROR_INVALID_PARAMETER);
    remove_with_group(resource, group);
}

/* Nothing is ever stuck here. */
static void who_orders_the_changes(void **state)
{
    struct {
        DWORD change;
        WCHAR name[6];
    } owner;
    struct {
        DWORD change, nodes[2];
    } stuck = {.nodes = {7, 7}};
    DWORD size = 0;
    HNODE node = OpenClusterNode(cluster, L"node1");
    assert_int_equal(control(cluster, CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER, NULL, 0, &owner,
                             sizeof(owner) - 1, &size),
                     ERROR_MORE_DATA);
    assert_int_equal(size, sizeof(DWORD) + sizeof(L"node1"));
    control_get(cluster, CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER, &owner, sizeof(owner));
    assert_wide_equal(owner.name, L"node1");
    size = control_get(node, CLUSCTL_NODE_GET_STUCK_NODES, &stuck, sizeof(stuck));
    assert_int_equal(size, sizeof(stuck));
    assert_int_equal(stuck.change, owner.change);
    assert_int_equal(stuck.nodes[0] | stuck.nodes[1], 0);
}

static void a_group_that_never_moved(void **state)
{
    CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT moved = {.GetTickCount64 = 7, .GetSystemTime.wYear = 7};
    HGROUP group = OpenClusterGroup(cluster, L"Cluster Group");
    DWORD size = control_get(group, CLUSCTL_GROUP_GET_LAST_MOVE_TIME, &moved, sizeof(moved));
    assert_int_equal(size, sizeof(moved));
    assert_int_equal(moved.GetTickCount64, 0);
    assert_memory_equal(&moved.GetSystemTime, &(SYSTEMTIME){0}, sizeof(SYSTEMTIME));
    assert_int_equal(moved.NodeId, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(properties),
        cmocka_unit_test(properties_as_on_windows),
        cmocka_unit_test(undocumented_values),
        cmocka_unit_test(addresses),
        cmocka_unit_test(what_types_answer),
        cmocka_unit_test(the_service_has_a_user),
        cmocka_unit_test(what_linux_has_not),
        cmocka_unit_test(who_has_a_vote),
        cmocka_unit_test(who_orders_the_changes),
        cmocka_unit_test(a_group_that_never_moved),
        cmocka_unit_test(codes_of_an_agent),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
