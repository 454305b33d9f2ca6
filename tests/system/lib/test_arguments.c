/* SPDX-License-Identifier: MIT */
/* Arguments of the library that are wrong, optional or at a limit, and each field of its results. */
#include "support/events.h"

#include <sched.h>

/* Checks the results of many calls, and names the first that differs. */
#define EXPECT_ALL(code, ...)                                                                      \
    do {                                                                                           \
        const DWORD results_[] = {__VA_ARGS__};                                                    \
        for (size_t i_ = 0; i_ < ARRAY_SIZE(results_); i_++)                                       \
            if (results_[i_] != (code))                                                            \
                fail_msg("call %zu returns %u", i_, results_[i_]);                                 \
    } while (0)
#define ERROR_OF(handle) ((handle) ? ERROR_SUCCESS : GetLastError())

static WCHAR text[64];

static void test_a_closed_handle_is_refused_before_all_else(void **state)
{
    HCLUSTER closed = OpenCluster(NULL);
    HKEY key = GetClusterKey(closed, KEY_ALL_ACCESS), opened;
    HGROUP group = OpenClusterGroup(closed, L"Cluster Group");
    HNODE node = OpenClusterNode(cluster, L"node1");
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    ULONGLONG revision;
    DWORD size = 0, granted = 7;
    assert_true(CloseCluster(closed));
    EXPECT_ALL(ERROR_INVALID_HANDLE, ClusportGetRevision(closed, &revision),
               ClusportGetQuorum(closed, &(BOOL){0}),
               ClusportDescribeType(closed, NULL, NULL, NULL),
               ClusportListPorts(closed, NULL, NULL), ClusportRecover(closed, 0, NULL),
               ClusportClaimReader(closed, NULL, 0, NULL), ClusportSaveReader(closed, NULL, 0),
               ClusportEndReader(closed, NULL, FALSE), ClusportGetNotification(NULL, 0, NULL),
               ClusportGetPosition(NULL, &position),
               GetClusterInformation(closed, text, &(DWORD){64}, NULL),
               ERROR_OF(GetClusterResourceTypeKey(closed, NULL, KEY_READ)),
               ERROR_OF(OpenClusterGroupSet(closed, NULL)),
               SetGroupDependencyExpression(group, NULL), SetClusterGroupNodeList(group, 1, &node),
               MoveClusterGroup(group, node), ClusterGroupEnumEx(NULL, 0, NULL, &size),
               (DWORD)ClusterRegOpenKey(key, NULL, KEY_READ, &opened),
               (DWORD)ClusterRegCreateKey(key, NULL, 0, KEY_READ, NULL, &opened, NULL),
               ClusterRegSetValue(key, NULL, REG_SZ, NULL, 1),
               (DWORD)ClusterRegGetKeySecurity(key, 0, NULL, NULL),
               (DWORD)ClusterRegSetKeySecurity(key, 0, NULL),
               ERROR_OF(OpenClusterNodeEx(closed, L"node1", GENERIC_READ, &granted)));
    assert_null(OpenClusterEx(NULL, 0, &granted));
    assert_int_equal(granted, 7);
}

static void test_missing_and_wrong_arguments(void **state)
{
    static WCHAR names[(64u << 10) / sizeof(WCHAR) + 1];
    HKEY key = open_root_key(), opened;
    HNODE node = OpenClusterNode(cluster, L"node1");
    CLUSPORT_RELEASE release = {.cbSize = sizeof(release) - 1};
    HREGBATCH batch;
    LPSTR loss;
    assert_ok(ClusterRegCreateBatch(key, &batch));
    EXPECT_ALL(ERROR_INVALID_PARAMETER, (DWORD)ClusterRegOpenKey(key, NULL, KEY_READ, &opened),
               (DWORD)ClusterRegOpenKey(key, L"Nodes", KEY_READ, NULL),
               (DWORD)ClusterRegCreateKey(key, L"k", 0, KEY_READ, NULL, NULL, NULL),
               ClusterRegSetValue(key, NULL, REG_BINARY, NULL, 0),
               (DWORD)ClusterRegQueryValue(key, NULL, NULL, NULL, NULL),
               GetClusterNetInterface(cluster, NULL, L"lo", NULL, NULL),
               GetClusterNetInterface(cluster, L"node1", NULL, NULL, NULL),
               RestoreClusterDatabase(NULL, FALSE, NULL), ClusportGetRelease(NULL, &release),
               ClusportRecover(cluster, 4, &loss),
               ClusportCreatePort(cluster, NULL, 1, NULL, &(HCHANGE){NULL}),
               PauseClusterNodeEx(node, FALSE, 0, node),
               ERROR_OF(ClusterNodeOpenEnumEx(node, CLUSTER_NODE_ENUM_GROUPS, &release)),
               ERROR_OF(ClusterGroupOpenEnumEx(cluster, names, sizeof(names), NULL, 0, 0)),
               (DWORD)ClusterRegBatchAddCommand(batch, CLUSREG_COMMAND_NONE, L"v", 0, NULL, 0),
               (DWORD)ClusterRegBatchAddCommand(batch, CLUSREG_LAST_COMMAND, L"v", 0, NULL, 0),
               (DWORD)ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_BINARY, names,
                                                (1u << 19) * sizeof(WCHAR) + 1));
    assert_int_equal(
        ERROR_OF(GetClusterResourceTypeKey(cluster, L"IP Address\\Parameters", KEY_READ)),
        ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(ERROR_OF(OpenClusterGroupSet(cluster, L"none")), ERROR_GROUPSET_NOT_FOUND);
    assert_ok(ClusterRegCloseBatch(batch, FALSE, NULL));
}

static void test_optional_results_may_be_left_out(void **state)
{
    HNODE node = OpenClusterNodeEx(cluster, L"node1", GENERIC_READ, NULL);
    HCLUSTER reading = OpenClusterEx(NULL, GENERIC_READ, NULL);
    HCLUSENUM list = ClusterOpenEnum(cluster, CLUSTER_ENUM_NODE);
    HGROUPENUMEX groups = ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 0);
    DWORD type = 0, log_size = 7;
    EXPECT_ALL(ERROR_SUCCESS, ClusportSync(reading, NULL),
               GetClusterQuorumResource(cluster, NULL, NULL, NULL, NULL, &log_size));
    assert_int_not_equal(log_size, 7);
    EXPECT_ALL(ERROR_MORE_DATA, ClusterEnum(list, 0, &type, text, &(DWORD){1}),
               ClusterGroupEnumEx(groups, 0, NULL, &(DWORD){4096}));
    assert_int_equal(type, CLUSTER_ENUM_NODE);
    assert_ok(ClusterGroupCloseEnumEx(groups) | ClusterCloseEnum(list));
    assert_true(CloseClusterNode(node) && CloseCluster(reading));
}

static void test_versions_of_the_cluster_and_the_release(void **state)
{
    CLUSPORT_RELEASE library = {.cbSize = sizeof(library)}, of_service = library;
    CLUSTERVERSIONINFO version;
    memset(&version, 0xff, sizeof(version));
    version.dwVersionInfoSize = sizeof(version);
    assert_ok(GetClusterInformation(cluster, NULL, NULL, &version));
    assert_true(version.MinorVersion == 0 && version.szCSDVersion[0] == 0 && version.dwFlags == 0 &&
                version.dwReserved == 0);
    assert_int_equal(version.dwClusterLowestVersion, version.dwClusterHighestVersion);
    EXPECT_ALL(ERROR_SUCCESS, ClusportGetRelease(NULL, &library),
               ClusportGetRelease(cluster, &of_service));
    assert_true(library.cbSize == sizeof(library) && of_service.cbSize == sizeof(library));
    assert_string_equal(library.szVersion, ClusportVersion());
    assert_string_equal(of_service.szVersion, library.szVersion);
    assert_true(library.szCommit[0] && of_service.szCommit[0] && library.szOldest[0] &&
                of_service.szOldest[0]);
}

/* A self-relative descriptor with an owner, a group and two empty lists. */
static const BYTE descriptor[] = {
    1, 0, 0x14, 0x80, 20, 0, 0, 0, 32, 0, 0, 0, 44, 0, 0, 0, 52, 0, 0, 0, /* head */
    1, 1, 0,    0,    0,  0, 0, 5, 18, 0, 0, 0,                           /* owner */
    1, 1, 0,    0,    0,  0, 0, 5, 19, 0, 0, 0,                           /* group */
    2, 0, 8,    0,    0,  0, 0, 0,                                        /* system list */
    2, 0, 8,    0,    0,  0, 0, 0,                                        /* discretionary list */
};

static LONG set_changed_descriptor(HKEY key, size_t at, BYTE byte)
{
    static alignas(DWORD) BYTE copy[66000];
    memcpy(copy, descriptor, sizeof(descriptor));
    copy[at] = byte;
    return ClusterRegSetKeySecurity(key, OWNER_SECURITY_INFORMATION | GROUP_SECURITY_INFORMATION,
                                    copy);
}

static void test_each_part_of_a_descriptor_is_measured(void **state)
{
    static const BYTE damages[][2] = {{0, 2},   {3, 0},  {4, 19}, {6, 1}, {20, 2},
                                      {21, 16}, {32, 2}, {46, 7}, {54, 7}};
    HKEY root = open_root_key();
    BYTE out[128];
    DWORD size = sizeof(out);
    HKEY key = make_key(root, L"secured");
    for (size_t i = 0; i < ARRAY_SIZE(damages); i++)
        assert_int_equal(set_changed_descriptor(key, damages[i][0], damages[i][1]),
                         ERROR_INVALID_PARAMETER);
    assert_ok(set_changed_descriptor(key, 55, 1));  /* a list of 264 bytes */
    assert_ok(set_changed_descriptor(key, 33, 15)); /* the group ends last */
    assert_int_equal(ClusterRegGetKeySecurity(key, GROUP_SECURITY_INFORMATION, NULL, &size),
                     ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(size, 20 + 8 + 4 * 15);
    assert_ok(ClusterRegGetKeySecurity(key, GROUP_SECURITY_INFORMATION, out, &size));
    assert_memory_equal(out + 22, descriptor + 34, sizeof(descriptor) - 34);

    assert_ok(ClusterRegDeleteKey(root, L"secured"));
    EXPECT_ALL(ERROR_KEY_DELETED,
               (DWORD)ClusterRegGetKeySecurity(key, GROUP_SECURITY_INFORMATION, out, &size),
               (DWORD)ClusterRegQueryInfoKey(key, NULL, NULL, NULL, NULL, &size, NULL, NULL));
}

static void test_a_short_name_buffer_still_gets_the_size_of_the_data(void **state)
{
    HKEY root = GetClusterKey(cluster, KEY_READ),
         key = NULL; /* the access of a key restricts nothing */
    FILETIME first = {0}, second = {0};
    DWORD type = 0, size = 0;
    assert_ok(ClusterRegCreateKey(root, L"values", 0, GENERIC_READ, NULL, &key, NULL));
    assert_ok(ClusterRegQueryInfoKey(key, NULL, NULL, NULL, NULL, NULL, NULL, &first));
    assert_ok(ClusterRegSetValue(key, L"name", REG_BINARY, (const BYTE *)"abc", 3));
    assert_ok(ClusterRegQueryInfoKey(key, NULL, NULL, NULL, NULL, NULL, NULL, &second));
    assert_int_not_equal(first.dwLowDateTime, second.dwLowDateTime);
    assert_int_equal(ClusterRegEnumValue(key, 0, text, &(DWORD){2}, &type, NULL, &size),
                     ERROR_MORE_DATA);
    assert_true(type == REG_BINARY && size == 3);
}

static void test_each_name_of_the_machine_opens_its_cluster(void **state)
{
    static const LPCWSTR names[] = {L"BOX.example.test", L"box",      L"", L".",
                                    L"LocalHost",        L"127.1.2.3"};
    if (unshare(CLONE_NEWUTS) < 0) {
        print_message("only root can give the test a host name of its own\n");
        skip();
    }
    assert_return_code(sethostname("box.example.test", 16), errno);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_true(CloseCluster(OpenCluster(names[i])));
    setenv("CLUSPORT_CLUSTER", "", 1);
    assert_true(CloseCluster(OpenCluster(NULL)));
    unsetenv("CLUSPORT_CLUSTER");
    assert_true(GetComputerNameW(text, &(DWORD){64}));
    assert_wide_equal(text, L"box");
}

static void test_a_batch_notification_names_the_key_of_each_value(void **state)
{
    static const LPCWSTR keys[] = {L"one", L"two", L"one"};
    HREGBATCHPORT port;
    HKEY key = make_key(open_root_key(), L"watched");
    assert_ok(ClusterRegCreateBatchNotifyPort(key, &port));
    for (WCHAR round = 'a'; round <= 'b'; round++) { /* in the second round the keys exist */
        HREGBATCHNOTIFICATION notification;
        CLUSTER_BATCH_COMMAND command;
        HREGBATCH batch;
        assert_ok(ClusterRegCreateBatch(key, &batch));
        for (DWORD i = 0; i < ARRAY_SIZE(keys); i++) {
            const WCHAR value[] = {round, (WCHAR)('0' + i), 0};
            assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_CREATE_KEY, keys[i], 0, NULL, 0));
            assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, value, REG_DWORD, &i, 4));
        }
        assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
        assert_ok(ClusterRegGetBatchNotification(port, &notification));
        for (DWORD i = 0; i < 2 * ARRAY_SIZE(keys); i++) {
            assert_ok(ClusterRegBatchReadCommand(notification, &command));
            assert_int_equal(command.Command, i % 2 ? CLUSREG_SET_VALUE : CLUSREG_CREATE_KEY);
            assert_wide_equal(command.wzName,
                              i % 2 ? ((WCHAR[]){round, (WCHAR)('0' + i / 2), 0}) : keys[i / 2]);
        }
        assert_ok(ClusterRegBatchCloseNotification(notification));
    }
    assert_ok(ClusterRegCloseBatchNotifyPort(port));
}

typedef DWORD(WINAPI *control_function)(void *, HNODE, DWORD, LPVOID, DWORD, LPVOID, DWORD,
                                        LPDWORD);

static void test_each_kind_answers_through_a_host_node_and_names_its_close(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"hosted", DUMMY, &group);
    HNODE host = OpenClusterNode(cluster, NULL);
    HCHANGE port = watch(0, 0);
    const struct {
        void *function, *object;
        DWORD code;
        LPCWSTR name;
    } kinds[] = {
        {(void *)ClusterNodeControl, OpenClusterNode(cluster, NULL), CLUSCTL_NODE_GET_NAME,
         L"node1"},
        {(void *)ClusterGroupControl, OpenClusterGroup(cluster, L"hosted"), CLUSCTL_GROUP_GET_NAME,
         L"hosted"},
        {(void *)ClusterResourceControl, OpenClusterResource(cluster, L"hosted"),
         CLUSCTL_RESOURCE_GET_NAME, L"hosted"},
        {(void *)ClusterNetworkControl, OpenClusterNetwork(cluster, L"Cluster Network 1"),
         CLUSCTL_NETWORK_GET_NAME, L"Cluster Network 1"},
        {(void *)ClusterNetInterfaceControl, OpenClusterNetInterface(cluster, L"node1 - lo"),
         CLUSCTL_NETINTERFACE_GET_NAME, L"node1 - lo"},
    };
    CLUS_RESOURCE_CLASS_INFO class;
    DWORD size = 0;

    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        assert_ok(((control_function)kinds[i].function)(kinds[i].object, host, kinds[i].code, NULL,
                                                        0, text, sizeof(text), NULL));
        assert_wide_equal(text, kinds[i].name);
        assert_ok(RegisterClusterNotify(port, CLUSTER_CHANGE_HANDLE_CLOSE, kinds[i].object, 1));
        assert_true(CloseHandle(kinds[i].object));
        assert_ok(
            GetClusterNotify(port, &(DWORD_PTR){0}, &(DWORD){0}, text, &(DWORD){64}, INFINITE));
        assert_wide_equal(text, kinds[i].name);
    }
    EXPECT_ALL(ERROR_SUCCESS,
               ClusterControl(cluster, host, CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER, NULL, 0, text,
                              sizeof(text), NULL),
               ClusterResourceTypeControl(cluster, L"Physical Disk", host,
                                          CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO, NULL, 0, &class,
                                          sizeof(class), NULL));
    assert_int_equal(class.rc, CLUS_RESCLASS_STORAGE);
    control(resource, CLUSCTL_RESOURCE_GET_CLASS_INFO, NULL, 0, NULL, 0, &size);
    assert_int_equal(size, sizeof(class));
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNode(host));
    remove_with_group(resource, group);
}

static void test_a_new_type_has_what_the_program_gave(void **state)
{
    BYTE list[4096];

    assert_ok(CreateClusterResourceType(cluster, L"Made", L"Shown", DUMMY, 700, 900));
    DWORD size =
        control_get(L"Made", CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, list, sizeof(list));
    assert_memory_equal(find_value(list, size, L"LooksAlivePollInterval"), &(DWORD){700}, 4);
    assert_memory_equal(find_value(list, size, L"IsAlivePollInterval"), &(DWORD){900}, 4);
    size = control_get(L"Made", CLUSCTL_RESOURCE_TYPE_GET_RO_COMMON_PROPERTIES, list, sizeof(list));
    assert_wide_equal(find_value(list, size, L"Name"), L"Shown");
    assert_ok(DeleteClusterResourceType(cluster, L"Made"));
}

static void test_a_handle_keeps_its_object_and_its_access(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"first", DUMMY, &group),
              provider = make_resource(group, L"provider", DUMMY);
    HGROUPSET set = CreateClusterGroupSet(cluster, L"set");
    HCLUSTER reading = OpenClusterEx(NULL, GENERIC_READ, NULL);
    HNODE own = OpenClusterNodeEx(cluster, NULL, GENERIC_READ, NULL);
    HGROUP guarded = OpenClusterGroupEx(cluster, L"first", GENERIC_READ, NULL);

    EXPECT_ALL(ERROR_ACCESS_DENIED, PauseClusterNode(own),
               ERROR_OF(CreateClusterGroupSet(reading, L"x")),
               AddClusterGroupToGroupSetDependency(guarded, set),
               ClusterRemoveGroupFromGroupSet(guarded), SetGroupDependencyExpression(guarded, L""),
               ClusportClaimReader(reading, L"r", 0, &(ULONGLONG){0}));
    assert_ok(AddClusterResourceDependency(resource, provider));
    assert_ok(SetClusterResourceName(resource, L"second") | DeleteClusterGroupSet(set));
    assert_true(CloseClusterGroupSet(CreateClusterGroupSet(cluster, L"set")));
    assert_int_equal(DeleteClusterGroupSet(set), ERROR_GROUPSET_NOT_FOUND);
    assert_ok(ClusportForceDeleteResource(resource));
    assert_int_not_equal(ERROR_OF(GetClusterResourceKey(resource, KEY_READ)), ERROR_FILE_NOT_FOUND);
    assert_true(CloseCluster(reading));
    remove_with_group(provider, group);
}

static void test_a_refusal_has_its_reason_until_the_next_call(void **state)
{
    HKEY root = open_root_key();
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");

    make_key(root, L"full\\sub");
    assert_int_equal(ClusterRegDeleteKey(root, L"full"), ERROR_ACCESS_DENIED);
    assert_non_null(strstr(ClusportGetReason(), "subkeys"));
    assert_int_equal(GetClusterNetworkState(network), ClusterNetworkUp);
    assert_string_equal(ClusportGetReason(), "");
    assert_int_equal(ClusterRegDeleteKey(root, L"none"), ERROR_FILE_NOT_FOUND);
}

static void test_a_batch_has_each_command_that_the_api_knows(void **state)
{
    static BYTE largest[(1u << 19) * sizeof(WCHAR)];
    HKEY root = open_root_key();
    HREGBATCH batch;
    INT failed = 7;

    assert_ok(ClusterRegCreateBatch(root, &batch));
    for (int command = 0; command <= CLUSREG_LAST_COMMAND; command++) {
        const bool is_known =
            (command >= CLUSREG_SET_VALUE && command <= CLUSREG_DELETE_VALUE) ||
            (command >= CLUSREG_CONDITION_EXISTS && command <= CLUSREG_CONDITION_KEY_NOT_EXISTS);
        assert_int_equal(
            ClusterRegBatchAddCommand(batch, (CLUSTER_REG_COMMAND)command, L"v", 0, NULL, 0),
            is_known ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER);
    }
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_SZ, largest,
                                        sizeof(largest)));
    assert_int_equal(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_SZ, largest, 2),
                     sizeof(WCHAR) == 2 ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER);
    assert_ok(ClusterRegCloseBatch(batch, FALSE, &failed));
    assert_int_equal(failed, -1);
}

static void test_a_batch_notification_selects_its_key_again_after_a_deletion(void **state)
{
    static const struct {
        CLUSTER_REG_COMMAND command;
        LPCWSTR name;
    } steps[] = {{CLUSREG_CREATE_KEY, L"kept"}, {CLUSREG_SET_VALUE, L"a"},
                 {CLUSREG_DELETE_KEY, L"old"},  {CLUSREG_CREATE_KEY, L"kept"},
                 {CLUSREG_SET_VALUE, L"b"},     {CLUSREG_CREATE_KEY, L""},
                 {CLUSREG_SET_VALUE, L"c"}};
    HREGBATCHNOTIFICATION notification;
    CLUSTER_BATCH_COMMAND command;
    HREGBATCHPORT port;
    HREGBATCH batch;

    HKEY key = make_key(open_root_key(), L"x\\yy");
    make_key(key, L"old");
    EXPECT_ALL(ERROR_SUCCESS, (DWORD)ClusterRegCreateBatchNotifyPort(key, &port),
               (DWORD)ClusterRegCreateBatch(key, &batch));
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
        assert_ok(ClusterRegBatchAddCommand(batch, steps[i].command, steps[i].name, REG_SZ, L"text",
                                            sizeof(L"text")));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    assert_ok(ClusterRegGetBatchNotification(port, &notification));
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        assert_ok(ClusterRegBatchReadCommand(notification, &command));
        assert_int_equal(command.Command, steps[i].command);
        assert_wide_equal(command.wzName, steps[i].name);
        assert_int_equal(command.cbData,
                         steps[i].command == CLUSREG_SET_VALUE ? sizeof(L"text") : 0);
    }
    EXPECT_ALL(ERROR_SUCCESS, (DWORD)ClusterRegBatchCloseNotification(notification),
               (DWORD)ClusterRegCloseBatchNotifyPort(port));
}

static DWORD WINAPI describe_dummy(HCLUSTER c, LPSTR to, LPDWORD size)
{
    return ClusportDescribeType(c, DUMMY, to, size);
}

static void test_each_text_needs_room_for_its_end(void **state)
{
    static const struct {
        DWORD(WINAPI *get)(HCLUSTER, LPSTR, LPDWORD);
        const char *part;
    } texts[] = {{ClusportGetAddress, ""},
                 {ClusportGetJournalStatus, "\"leader\""},
                 {describe_dummy, "Dummy"}};
    static char bytes[8192];
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        DWORD needed = 0;
        assert_ok(texts[i].get(cluster, NULL, NULL));
        assert_int_equal(texts[i].get(cluster, bytes, NULL), ERROR_INVALID_PARAMETER);
        assert_ok(texts[i].get(cluster, NULL, &needed));
        assert_in_range(needed, 1, sizeof(bytes) - 1);
        DWORD size = needed - 1;
        memset(bytes, '#', sizeof(bytes));
        assert_int_equal(texts[i].get(cluster, bytes, &size), ERROR_MORE_DATA);
        assert_true(size == needed && bytes[0] == '#');
        assert_ok(texts[i].get(cluster, bytes, &size));
        assert_true(size == needed && strlen(bytes) == needed - 1 && bytes[needed] == '#');
        assert_true(texts[i].part[0] ? strstr(bytes, texts[i].part) != NULL
                                     : (needed > 1) == service_is_remote());
    }
}

static void test_the_input_of_a_control_has_a_limit(void **state)
{
    const DWORD limit = 32u << 20;
    void *zeroes = calloc(1, limit + 1);
    assert_int_equal(control(cluster, CLUSCTL_CLUSTER_UNKNOWN, zeroes, limit + 1, NULL, 0, NULL),
                     ERROR_INVALID_PARAMETER);
    free(zeroes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_a_closed_handle_is_refused_before_all_else),
        CLUSTER_TEST(test_missing_and_wrong_arguments),
        CLUSTER_TEST(test_optional_results_may_be_left_out),
        CLUSTER_TEST(test_versions_of_the_cluster_and_the_release),
        CLUSTER_TEST(test_each_part_of_a_descriptor_is_measured),
        CLUSTER_TEST(test_a_short_name_buffer_still_gets_the_size_of_the_data),
        CLUSTER_TEST(test_each_name_of_the_machine_opens_its_cluster),
        CLUSTER_TEST(test_a_batch_notification_names_the_key_of_each_value),
        CLUSTER_TEST(test_each_kind_answers_through_a_host_node_and_names_its_close),
        CLUSTER_TEST(test_a_new_type_has_what_the_program_gave),
        CLUSTER_TEST(test_a_handle_keeps_its_object_and_its_access),
        CLUSTER_TEST(test_a_refusal_has_its_reason_until_the_next_call),
        CLUSTER_TEST(test_a_batch_has_each_command_that_the_api_knows),
        CLUSTER_TEST(test_a_batch_notification_selects_its_key_again_after_a_deletion),
        CLUSTER_TEST(test_each_text_needs_room_for_its_end),
        CLUSTER_TEST(test_the_input_of_a_control_has_a_limit),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
