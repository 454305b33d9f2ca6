/* SPDX-License-Identifier: MIT */
#include "support.h"

#include <pwd.h>
#include <string.h>
#include <unistd.h>

/* Control codes: properties, and what else there is to know of an object. */

static void properties(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"properties", DUMMY, &group);
    BYTE list[1024], got[32768];
    DWORD size = text_property(list, L"Description", L"d\u00e4\U0001f600"), needed = 0, given = 0;
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                            list, size, NULL, 0, NULL),
                     ERROR_SUCCESS);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES,
                                            NULL, 0, NULL, 0, &needed),
                     ERROR_MORE_DATA);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES,
                                            NULL, 0, got, needed - 1, &given),
                     ERROR_MORE_DATA);
    assert_int_equal(given, needed);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES,
                                            NULL, 0, got, needed, &given),
                     ERROR_SUCCESS);
    assert_int_equal(given, needed);
    assert_wide_equal(find_value(got, given, L"Description"), L"d\u00e4\U0001f600");

    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                            list, size - 8, NULL, 0, NULL),
                     ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                            NULL, 0, NULL, 0, NULL),
                     RPC_X_BAD_STUB_DATA);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                            NULL, 4, NULL, 0, NULL),
                     ERROR_INVALID_PARAMETER);

    size = text_property(list, L"Freely named", L"value");
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES,
                                            list, size, NULL, 0, NULL),
                     ERROR_SUCCESS);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES,
                                            NULL, 0, got, sizeof(got), &given),
                     ERROR_SUCCESS);
    assert_wide_equal(find_value(got, given, L"freely named"), L"value");
    assert_int_equal(ClusterResourceControl(resource, NULL,
                                            CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS, NULL, 0, got,
                                            sizeof(got), &given),
                     ERROR_SUCCESS);
    assert_non_null(find_value(got, given, L"Description"));
    assert_int_equal(ClusterResourceControl(resource, NULL,
                                            CLUSCTL_RESOURCE_ENUM_PRIVATE_PROPERTIES, NULL, 0, got,
                                            sizeof(got), &given),
                     ERROR_SUCCESS);
    assert_int_equal(given % sizeof(WCHAR), 0);
    DWORD flags = 77;
    RESOURCE_FAILURE_INFO_BUFFER failures = {0};
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_FAILURE_INFO, NULL,
                                            0, &failures, sizeof(failures), NULL),
                     ERROR_SUCCESS);
    assert_int_equal(failures.dwVersion, RESOURCE_FAILURE_INFO_VERSION_1);
    assert_int_equal(failures.Info.dwRestartAttemptsRemaining, 3);
    assert_int_equal(failures.Info.dwRestartPeriodRemaining, 900000);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_FLAGS, NULL, 0,
                                            &flags, sizeof(flags), &given),
                     ERROR_SUCCESS);
    assert_int_equal(given, sizeof(flags));
    assert_int_equal(flags, 0);
    assert_int_equal(ClusterResourceControl(resource, (HNODE)resource, CLUSCTL_RESOURCE_GET_FLAGS,
                                            NULL, 0, &flags, sizeof(flags), &given),
                     ERROR_INVALID_HANDLE);
    HNODE node = OpenClusterNode(cluster, NULL);
    assert_int_equal(ClusterResourceControl(resource, node, CLUSCTL_RESOURCE_GET_FLAGS, NULL, 0,
                                            &flags, sizeof(flags), &given),
                     ERROR_SUCCESS);
    CloseClusterNode(node);
    delete_resource(resource, group);
}

/* One of the *Control functions with its object. */
struct controlled {
    DWORD(WINAPI *control)(HANDLE, HNODE, DWORD, LPVOID, DWORD, LPVOID, DWORD, LPDWORD);
    HANDLE object;
    DWORD get, set;
};

#define CONTROLLED(function, object, kind)                                                         \
    {                                                                                              \
        (void *)(function), (object), CLUSCTL_##kind##_GET_COMMON_PROPERTIES,                      \
            CLUSCTL_##kind##_SET_COMMON_PROPERTIES                                                 \
    }

/* Programs compare and parse what Windows Server 2022 gives. */
static void properties_as_on_windows(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"windows", DUMMY, &group);
    HNODE node = OpenClusterNode(cluster, NULL);
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");
    const struct controlled all[] = {CONTROLLED(ClusterControl, cluster, CLUSTER),
                                     CONTROLLED(ClusterNodeControl, node, NODE),
                                     CONTROLLED(ClusterGroupControl, group, GROUP),
                                     CONTROLLED(ClusterNetworkControl, network, NETWORK),
                                     CONTROLLED(ClusterResourceControl, resource, RESOURCE)};
    static BYTE got[32768];
    DWORD size = 0, end[2], number = 0;
    ULONGLONG status = 1;
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        assert_int_equal(
            all[i].control(all[i].object, NULL, all[i].get, NULL, 0, got, sizeof(got), &size),
            ERROR_SUCCESS);
        memcpy(end, got + size - 8, 8); /* of the last property, and of the list */
        assert_int_equal(end[0], CLUSPROP_SYNTAX_ENDMARK);
        assert_int_equal(end[1], CLUSPROP_SYNTAX_ENDMARK);
        assert_int_equal(all[i].control(all[i].object, NULL, all[i].set, got, size, NULL, 0, NULL),
                         ERROR_SUCCESS);
    }
    assert_wide_equal(find_value(got, size, L"Type"), DUMMY);

    assert_int_equal(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_RO_COMMON_PROPERTIES, NULL,
                                         0, got, sizeof(got), &size),
                     ERROR_SUCCESS);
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
        assert_int_equal(
            ClusterControl(cluster, NULL, of_cluster[i].code, NULL, 0, got, sizeof(got), &size),
            ERROR_SUCCESS);
        memcpy(&value, find_value(got, size, of_cluster[i].name), of_cluster[i].size);
        assert_int_equal(value, of_cluster[i].value);
    }
    assert_int_equal(ClusterResourceTypeControl(cluster, DUMMY, NULL,
                                                CLUSCTL_RESOURCE_TYPE_GET_RO_COMMON_PROPERTIES,
                                                NULL, 0, got, sizeof(got), &size),
                     ERROR_SUCCESS);
    assert_wide_equal(find_value(got, size, L"DllName"), DUMMY);
    for (DWORD minutes = 1440; minutes <= 1441; minutes++) {
        size = dword_property(got, L"ShutdownTimeoutInMinutes", minutes);
        assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES, got,
                                        size, NULL, 0, NULL),
                         minutes == 1440 ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER);
    }
    size = dword_property(got, L"FixQuorum", 1);
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES, got, size,
                                    NULL, 0, NULL),
                     ERROR_RESOURCE_PROPERTY_UNCHANGEABLE);

    size = text_property(got, L"Type", L"Generic Service");
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                                            got, size, NULL, 0, NULL),
                     ERROR_RESOURCE_PROPERTY_UNCHANGEABLE);
    size = text_property(got, L"SharedVolumesRoot", L"C:\\ClusterStorage"); /* kept */
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES, got, size,
                                    NULL, 0, NULL),
                     ERROR_SUCCESS);
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, NULL, 0,
                                    got, sizeof(got), &size),
                     ERROR_SUCCESS);
    assert_wide_equal(find_value(got, size, L"SharedVolumesRoot"), L"C:\\ClusterStorage");
    unsigned spelt = 0;
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_ENUM_COMMON_PROPERTIES, NULL, 0,
                                    got, sizeof(got), &size),
                     ERROR_SUCCESS);
    for (LPCWSTR name = (LPCWSTR)(void *)got; *name; name += lstrlenW(name) + 1)
        spelt += lstrcmpW(name, L"ClusterEnforcedAntiaffinity") == 0 ||
                 lstrcmpW(name, L"Security Descriptor") == 0 ||
                 lstrcmpW(name, L"MaxNumberOfNodes") == 0 ||
                 lstrcmpW(name, L"QuorumTypeValue") == 0;
    assert_int_equal(spelt, 4);
    CloseClusterNetwork(network);
    CloseClusterNode(node);
    delete_resource(resource, group);
}

typedef DWORD(WINAPI *control_function)(void *, HNODE, DWORD, LPVOID, DWORD, LPVOID, DWORD,
                                        LPDWORD);

/* Values outside the ranges that Microsoft documents have an effect too. */
static void undocumented_values(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"ranges", DUMMY, &group);
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");
    const struct {
        control_function control;
        void *object;
        DWORD set, validate;
    } cluster_ = {(control_function)(void *)ClusterControl, cluster,
                  CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES,
                  CLUSCTL_CLUSTER_VALIDATE_COMMON_PROPERTIES},
      group_ = {(control_function)(void *)ClusterGroupControl, group,
                CLUSCTL_GROUP_SET_COMMON_PROPERTIES, CLUSCTL_GROUP_VALIDATE_COMMON_PROPERTIES},
      network_ = {(control_function)(void *)ClusterNetworkControl, network,
                  CLUSCTL_NETWORK_SET_COMMON_PROPERTIES,
                  CLUSCTL_NETWORK_VALIDATE_COMMON_PROPERTIES},
      resource_ = {(control_function)(void *)ClusterResourceControl, resource,
                   CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES,
                   CLUSCTL_RESOURCE_VALIDATE_COMMON_PROPERTIES};
    const struct {
        const typeof(cluster_) *of;
        LPCWSTR name;
        DWORD usual, odd;
    } cases[] = {
        {&cluster_, L"SameSubnetThreshold", 3, 2},
        {&cluster_, L"CrossSubnetThreshold", 3, 2},
        {&cluster_, L"PlumbAllCrossSubnetRoutes", 2, 3},
        {&cluster_, L"RouteHistoryLength", 40, 41},
        {&cluster_, L"ResourceDllDeadlockPeriod", 180, 179},
        {&group_, L"Priority", 3000, 3001},
        {&group_, L"DefaultOwner", 512, 513},
        {&group_, L"DefaultOwner", MAXDWORD, MAXDWORD - 1},
        {&network_, L"Metric", 1, 0},
        {&network_, L"Metric", 0x0fffffff, 0x10000000},
        {&resource_, L"IsAlivePollInterval", 10, 9},
    };
    assert_non_null(network);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        BYTE list[256];
        for (unsigned odd = 0; odd < 2; odd++) {
            DWORD size = dword_property(list, cases[i].name, odd ? cases[i].odd : cases[i].usual);
            const DWORD codes[] = {cases[i].of->validate, cases[i].of->set};
            for (size_t j = 0; j < 2; j++) {
                DWORD error = cases[i].of->control(cases[i].of->object, NULL, codes[j], list, size,
                                                   NULL, 0, NULL);
                if (error != ERROR_SUCCESS)
                    fail_msg("case %zu: %u", i, (unsigned)error);
            }
        }
    }
    CloseClusterNetwork(network);
    delete_resource(resource, group);
}

static void addresses(void **state)
{
    (void)state;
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
    HRESOURCE resource = make_resource(L"address", L"IP Address", &group);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        BYTE list[256];
        DWORD size = text_property(list, cases[i].name, cases[i].value);
        assert_int_equal(ClusterResourceControl(resource, NULL,
                                                CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES, list,
                                                size, NULL, 0, NULL),
                         cases[i].error);
        assert_int_equal(ClusterResourceControl(resource, NULL,
                                                CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, list, size,
                                                NULL, 0, NULL),
                         cases[i].error);
    }
    delete_resource(resource, group);
}

static DWORD ask_type(LPCWSTR type, DWORD code, LPCWSTR path, void *out, DWORD size,
                      DWORD *ret_size)
{
    return ClusterResourceTypeControl(cluster, type, NULL, code, (void *)path,
                                      path ? (lstrlenW(path) + 1) * sizeof(WCHAR) : 0, out, size,
                                      ret_size);
}

static void what_types_answer(void **state)
{
    (void)state;
    static BYTE list[16384];
    DWORD size = 0;
    assert_int_equal(ask_type(L"Physical Disk",
                              CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS, NULL, list,
                              sizeof(list), &size),
                     ERROR_SUCCESS);
    WORD format;
    memcpy(&format, find_value(list, size, L"Device"), sizeof(format));
    assert_int_equal(format, CLUSPROP_FORMAT_SZ);
    assert_int_equal(ask_type(DUMMY, CLUSCTL_RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS, NULL,
                              list, sizeof(list), &size),
                     ERROR_SUCCESS);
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
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        assert_int_equal(ask_type(paths[i].type, paths[i].code, paths[i].path, NULL, 0, NULL),
                         paths[i].error);
}

/* The agent has codes of its own: it answers with the code and the input. */
static void codes_of_an_agent(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"asked", L"ocf:test:talker", &group);
    const DWORD code = CLUSCTL_USER_CODE(5, CLUS_OBJECT_RESOURCE);
    char answer[64] = "";
    DWORD size = 0;
    assert_int_equal(code, 0x01800014);
    assert_int_equal(
        ClusterResourceControl(resource, NULL, code, "a\0b", 3, answer, sizeof(answer), &size),
        ERROR_SUCCESS);
    assert_int_equal(size, 14);
    assert_memory_equal(answer, "0x01800014 a\0b", 14);
    assert_int_equal(ClusterResourceControl(resource, NULL, code, "a\0b", 3, answer, 13, &size),
                     ERROR_MORE_DATA);
    assert_int_equal(size, 14);
    assert_int_equal(ClusterResourceControl(resource, NULL, 0x01200005, NULL, 0, answer,
                                            sizeof(answer), &size), /* as the manual has the bit */
                     ERROR_INVALID_PARAMETER);
    delete_resource(resource, group);
    resource = make_resource(L"does not know", DUMMY, &group);
    assert_int_equal(ClusterResourceControl(resource, NULL, code, NULL, 0, NULL, 0, NULL),
                     ERROR_INVALID_FUNCTION);
    delete_resource(resource, group);
}

static void the_service_has_a_user(void **state)
{
    (void)state;
    HNODE node = OpenClusterNode(cluster, NULL);
    WCHAR name[64] = L"", expected[64] = L"";
    DWORD size = 0;
    const char *user = getpwuid(geteuid())->pw_name; /* this program started it */
    for (size_t i = 0; user[i] && i < 63; i++)
        expected[i] = (WCHAR)user[i];
    assert_int_equal(ClusterNodeControl(node, NULL, CLUSCTL_NODE_GET_CLUSTER_SERVICE_ACCOUNT_NAME,
                                        NULL, 0, name, sizeof(name), &size),
                     ERROR_SUCCESS);
    assert_wide_equal(name, expected);
    assert_int_equal(size, (strlen(user) + 1) * sizeof(WCHAR));
    CloseClusterNode(node);
}

static void what_linux_has_not(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"without checkpoints", DUMMY, &group);
    const DWORD codes[] = {CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT,
                           CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT,
                           CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_64BIT,
                           CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT,
                           CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT,
                           CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT_EX,
                           CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT};
    WCHAR key[] = L"Software\\App", keys[8] = L"x";
    for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
        assert_int_equal(
            ClusterResourceControl(resource, NULL, codes[i], key, sizeof(key), NULL, 0, NULL),
            ERROR_CALL_NOT_IMPLEMENTED);
    assert_int_equal(ClusterResourceTypeControl(cluster, DUMMY, NULL,
                                                CLUSCTL_RESOURCE_TYPE_GET_REGISTRY_CHECKPOINTS,
                                                NULL, 0, keys, sizeof(keys), NULL),
                     ERROR_SUCCESS);
    assert_wide_equal(keys, L"");
    assert_int_equal(
        ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_SHUTDOWN, NULL, 0, NULL, 0, NULL),
        ERROR_CALL_NOT_IMPLEMENTED);
    delete_resource(resource, group);
}

static DWORD check_voter(DWORD code, LPCWSTR id, DWORD *ret)
{
    return ClusterControl(cluster, NULL, code, (void *)id, (lstrlenW(id) + 1) * sizeof(WCHAR), ret,
                          sizeof(*ret), NULL);
}

static void who_has_a_vote(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"without a vote", DUMMY, &group);
    WCHAR node[64], id[64];
    DWORD size = 64, lost = 7;
    assert_int_equal(GetCurrentClusterNodeId(node, &size), ERROR_SUCCESS);
    assert_int_equal(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, node, &lost), ERROR_SUCCESS);
    assert_int_equal(lost, CLUSTER_QUORUM_LOST);
    lost = 7; /* without its only node there is no cluster */
    assert_int_equal(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_EVICT, node, &lost), ERROR_SUCCESS);
    assert_int_equal(lost, CLUSTER_QUORUM_LOST);
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_ID, NULL, 0, id,
                                            sizeof(id), NULL),
                     ERROR_SUCCESS);
    assert_int_equal(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, id, &lost), ERROR_SUCCESS);
    assert_int_equal(lost, CLUSTER_QUORUM_MAINTAINED);
    assert_int_equal(check_voter(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, L"77", &lost),
                     ERROR_INVALID_PARAMETER);
    delete_resource(resource, group);
}

/* Nothing is ever stuck here. */
static void who_orders_the_changes(void **state)
{
    (void)state;
    struct {
        DWORD change;
        WCHAR name[6];
    } owner;
    struct {
        DWORD change, nodes[2];
    } stuck = {.nodes = {7, 7}};
    DWORD size = 0;
    HNODE node = OpenClusterNode(cluster, L"node1");
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER, NULL, 0,
                                    &owner, sizeof(owner) - 1, &size),
                     ERROR_MORE_DATA);
    assert_int_equal(size, sizeof(DWORD) + sizeof(L"node1"));
    assert_int_equal(ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER, NULL, 0,
                                    &owner, sizeof(owner), NULL),
                     ERROR_SUCCESS);
    assert_wide_equal(owner.name, L"node1");
    assert_int_equal(ClusterNodeControl(node, NULL, CLUSCTL_NODE_GET_STUCK_NODES, NULL, 0, &stuck,
                                        sizeof(stuck), &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof(stuck));
    assert_int_equal(stuck.change, owner.change);
    assert_int_equal(stuck.nodes[0] | stuck.nodes[1], 0);
    assert_true(CloseClusterNode(node));
}

static void a_group_that_never_moved(void **state)
{
    (void)state;
    CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT moved = {.GetTickCount64 = 7, .GetSystemTime.wYear = 7};
    DWORD size = 0;
    HGROUP group = OpenClusterGroup(cluster, L"Cluster Group");
    assert_int_equal(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_LAST_MOVE_TIME, NULL, 0,
                                         &moved, sizeof(moved), &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof(moved));
    assert_int_equal(moved.GetTickCount64, 0);
    assert_memory_equal(&moved.GetSystemTime, &(SYSTEMTIME){0}, sizeof(SYSTEMTIME));
    assert_int_equal(moved.NodeId, 1);
    assert_true(CloseClusterGroup(group));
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
    return cmocka_run_group_tests(tests, start_service, stop_service);
}
