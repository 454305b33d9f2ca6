/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "support/service.h"
#include "truth.h"

/* The client library, each call of its own made to fail. Another cluster handle, whose calls never
 * fail, makes the changes that are to be reported and looks at what is true. */

#define NO_PORT ((HCHANGE)INVALID_HANDLE_VALUE)
#define GROUPS (CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED)

static struct test_service *service;
static HCLUSTER steady;

/* The handles of the code under test. */
static HCLUSTER cluster;
static HGROUP group;
static HRESOURCE resource;
static HKEY key;
static HCHANGE port;

const DWORD refusals[] = {ERROR_NOT_ENOUGH_MEMORY, ERROR_TOO_MANY_OPEN_FILES,
                          RPC_S_SERVER_UNAVAILABLE, 0};

/* ---- the steady side ---- */

static void make_group(LPCWSTR name)
{
    HGROUP made = CreateClusterGroup(steady, name);
    EXPECT(made, "error %u", GetLastError());
    CloseClusterGroup(made);
}

static HKEY steady_root(void)
{
    HKEY root = GetClusterKey(steady, KEY_ALL_ACCESS);
    EXPECT(root, "error %u", GetLastError());
    return root;
}

static void open_all(void)
{
    cluster = OpenCluster(NULL);
    EXPECT(cluster, "error %u", GetLastError());
}

/* Handles are let go of in any order, and those that the cluster's close took with it as well. */
static void close_all(void)
{
    if (port)
        EXPECT(CloseClusterNotifyPort(port), "error %u", GetLastError());
    if (key)
        EXPECT_CODE((DWORD)ClusterRegCloseKey(key), ERROR_SUCCESS);
    if (resource)
        EXPECT(CloseClusterResource(resource), "error %u", GetLastError());
    if (group)
        EXPECT(CloseClusterGroup(group), "error %u", GetLastError());
    if (cluster)
        EXPECT(CloseCluster(cluster), "error %u", GetLastError());
    port = NULL;
    key = NULL;
    resource = NULL;
    group = NULL;
    cluster = NULL;
}

/* ---- opening and closing ---- */

static void body_open(void)
{
    cluster = OpenCluster(NULL);
    expect_read(error_of(cluster), "OpenCluster");
    if (!cluster)
        return;
    group = OpenClusterGroup(cluster, L"steady");
    expect_read(error_of(group), "OpenClusterGroup");
    HNODE node = OpenClusterNode(cluster, L"node1");
    expect_read(error_of(node), "OpenClusterNode");
    EXPECT(CloseCluster(cluster), "error %u", GetLastError());
    cluster = NULL;
    group = NULL;
    EXPECT(!node || !CloseClusterNode(node), "its cluster's close took it along");
}

/* ---- objects ---- */

static DWORD created, renamed, made_resource, deleted, deleted_resource;

static void body_objects(void)
{
    renamed = made_resource = deleted = deleted_resource = RPC_S_SERVER_UNAVAILABLE;
    group = CreateClusterGroup(cluster, L"made");
    created = error_of(group);
    if (!group)
        return;
    renamed = SetClusterGroupName(group, L"renamed");
    resource = CreateClusterResource(group, L"disk", L"ocf:heartbeat:Dummy", 0);
    made_resource = error_of(resource);
    WCHAR name[64];
    DWORD size = ARRAY_SIZE(name);
    if (GetClusterGroupState(group, name, &size) == ClusterGroupStateUnknown)
        expect_read(GetLastError(), "GetClusterGroupState");
    if (!resource)
        return;
    size = ARRAY_SIZE(name);
    if (GetClusterResourceState(resource, name, &size, NULL, NULL) == ClusterResourceStateUnknown)
        expect_read(GetLastError(), "GetClusterResourceState");
    deleted_resource = DeleteClusterResource(resource);
}

static void after_objects(void)
{
    bool there = group_is_there(steady, L"made"), by_new_name = group_is_there(steady, L"renamed");
    expect_truth(created, there || by_new_name, "CreateClusterGroup");
    if (group)
        expect_truth(renamed, by_new_name, "SetClusterGroupName");
    bool disk = resource_is_there(steady, L"disk");
    if (resource)
        expect_truth(deleted_resource, !disk, "DeleteClusterResource");
    else if (group)
        expect_truth(made_resource, disk, "CreateClusterResource");
    close_all();
    drop_resource(steady, L"disk");
    drop_group(steady, L"made");
    drop_group(steady, L"renamed");
}

/* ---- the registry ---- */

static DWORD made_key, set, removed;

static void body_registry(void)
{
    BYTE data[32];
    DWORD size = sizeof(data), disposition;
    WCHAR name[64];
    set = removed = RPC_S_SERVER_UNAVAILABLE;
    made_key = RPC_S_SERVER_UNAVAILABLE;
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    expect_read(error_of(root), "GetClusterKey");
    if (!root)
        return;
    made_key = (DWORD)ClusterRegCreateKey(root, L"Faults\\Below", 0, KEY_ALL_ACCESS, NULL, &key,
                                          &disposition);
    ClusterRegCloseKey(root);
    if (made_key) {
        key = NULL;
        return;
    }
    set = ClusterRegSetValue(key, L"value", REG_BINARY, (const BYTE *)"12345", 5);
    DWORD error = (DWORD)ClusterRegQueryValue(key, L"value", NULL, data, &size);
    if (set == ERROR_SUCCESS) {
        expect_read(error, "ClusterRegQueryValue");
        EXPECT(error || (size == 5 && memcmp(data, "12345", 5) == 0), "another value");
    }
    size = ARRAY_SIZE(name);
    DWORD bytes = sizeof(data);
    error = (DWORD)ClusterRegEnumValue(key, 0, name, &size, NULL, data, &bytes);
    if (error != ERROR_NO_MORE_ITEMS)
        expect_read(error, "ClusterRegEnumValue");
}

static void after_registry(void)
{
    HKEY root = steady_root(), found = NULL;
    LONG error = ClusterRegOpenKey(root, L"Faults\\Below", KEY_ALL_ACCESS, &found);
    expect_truth(made_key, error == ERROR_SUCCESS, "ClusterRegCreateKey");
    if (error == ERROR_SUCCESS) {
        BYTE data[32];
        DWORD size = sizeof(data);
        LONG value = ClusterRegQueryValue(found, L"value", NULL, data, &size);
        if (key)
            expect_truth(set, value == ERROR_SUCCESS, "ClusterRegSetValue");
        ClusterRegCloseKey(found);
    }
    close_all();
    if (error == ERROR_SUCCESS) {
        EXPECT_CODE((DWORD)ClusterRegDeleteKey(root, L"Faults\\Below"), ERROR_SUCCESS);
        EXPECT_CODE((DWORD)ClusterRegDeleteKey(root, L"Faults"), ERROR_SUCCESS);
    }
    ClusterRegCloseKey(root);
}

static HREGBATCHPORT batches;

static void read_by_batch(HKEY root)
{
    HREGREADBATCH batch = NULL;
    HREGREADBATCHREPLY reply = NULL;
    CLUSTER_READ_BATCH_COMMAND c;
    DWORD error = (DWORD)ClusterRegCreateReadBatch(root, &batch);
    expect_read(error, "ClusterRegCreateReadBatch");
    if (error)
        return;
    expect_read((DWORD)ClusterRegReadBatchAddCommand(batch, L"None", L"value"),
                "ClusterRegReadBatchAddCommand");
    error = (DWORD)ClusterRegCloseReadBatch(batch, &reply);
    expect_read(error, "ClusterRegCloseReadBatch");
    if (error)
        return;
    EXPECT_CODE((DWORD)ClusterRegReadBatchReplyNextCommand(reply, &c), ERROR_SUCCESS);
    EXPECT_CODE(c.dwOptions, ERROR_FILE_NOT_FOUND);
    EXPECT_CODE((DWORD)ClusterRegCloseReadBatchReply(reply), ERROR_SUCCESS);
}

static void body_batches(void)
{
    HREGBATCH batch = NULL;
    set = RPC_S_SERVER_UNAVAILABLE;
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    expect_read(error_of(root), "GetClusterKey");
    if (!root)
        return;
    if (ClusterRegCreateBatchNotifyPort(root, &batches) != ERROR_SUCCESS)
        batches = NULL;
    if (ClusterRegCreateBatch(root, &batch) == ERROR_SUCCESS) {
        ClusterRegBatchAddCommand(batch, CLUSREG_CREATE_KEY, L"Faults", 0, NULL, 0);
        ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"value", REG_BINARY, "12345", 5);
        set = (DWORD)ClusterRegCloseBatch(batch, TRUE, NULL);
    }
    read_by_batch(root);
    ClusterRegCloseKey(root);
}

/* All of it or nothing, and what was done is delivered. */
static void after_batches(void)
{
    HKEY root = steady_root(), found = NULL;
    LONG error = ClusterRegOpenKey(root, L"Faults", KEY_ALL_ACCESS, &found);
    expect_truth(set, error == ERROR_SUCCESS, "ClusterRegCloseBatch");
    if (error == ERROR_SUCCESS) {
        EXPECT_CODE((DWORD)ClusterRegQueryValue(found, L"value", NULL, NULL, NULL), ERROR_SUCCESS);
        ClusterRegCloseKey(found);
        EXPECT_CODE((DWORD)ClusterRegDeleteKey(root, L"Faults"), ERROR_SUCCESS);
    }
    if (batches && error == ERROR_SUCCESS) {
        HREGBATCHNOTIFICATION n = NULL;
        CLUSTER_BATCH_COMMAND c;
        EXPECT_CODE((DWORD)ClusterRegGetBatchNotification(batches, &n), ERROR_SUCCESS);
        EXPECT_CODE((DWORD)ClusterRegBatchReadCommand(n, &c), ERROR_SUCCESS);
        EXPECT_CODE(c.Command, CLUSREG_CREATE_KEY);
        EXPECT_CODE((DWORD)ClusterRegBatchReadCommand(n, &c), ERROR_SUCCESS);
        EXPECT_CODE(c.cbData, 5);
        EXPECT_CODE((DWORD)ClusterRegBatchCloseNotification(n), ERROR_SUCCESS);
    }
    if (batches)
        EXPECT_CODE((DWORD)ClusterRegCloseBatchNotifyPort(batches), ERROR_SUCCESS);
    batches = NULL;
    ClusterRegCloseKey(root);
    close_all();
}

/* ---- enumerations and control codes ---- */

static void body_lists(void)
{
    DWORD type, size, code = CLUSCTL_GROUP_GET_COMMON_PROPERTIES;
    WCHAR name[64];
    BYTE properties[4096];
    HCLUSENUM list = ClusterOpenEnum(cluster, CLUSTER_ENUM_GROUP | CLUSTER_ENUM_NODE);
    expect_read(error_of(list), "ClusterOpenEnum");
    if (list) {
        EXPECT(ClusterGetEnumCount(list) >= 2, "a list that is not whole");
        size = ARRAY_SIZE(name);
        expect_read(ClusterEnum(list, 0, &type, name, &size), "ClusterEnum");
        EXPECT_CODE(ClusterCloseEnum(list), ERROR_SUCCESS);
    }
    static const DWORD parts[] = {ClusportPartDetail, ClusportPartSettings, ClusportPartReadOnly};
    const CLUSPORT_QUERY query = {sizeof(query), CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP),
                                  .pdwParts = parts, .cParts = ARRAY_SIZE(parts)};
    CLUSPORT_OBJECTS *groups = NULL;
    expect_read(ClusportReadObjects(cluster, &query, &groups), "ClusportReadObjects");
    EXPECT(!groups || (groups->cObjects >= 2 && *groups->ppszParts[5]),
           "an answer that is not whole");
    LocalFree(groups);
    group = OpenClusterGroup(cluster, L"steady");
    expect_read(error_of(group), "OpenClusterGroup");
    if (!group)
        return;
    DWORD error =
        ClusterGroupControl(group, NULL, code, NULL, 0, properties, sizeof(properties), &size);
    expect_read(error, "ClusterGroupControl");
    error = ClusterGroupControl(group, NULL, code, NULL, 0, properties, 4, &size);
    if (error != ERROR_MORE_DATA)
        expect_read(error, "ClusterGroupControl");
}

/* ---- ports ---- */

/* The next event that is a change, while calls may fail. Events about the port itself, a lost
 * connection and the like, are legal in between. */
static DWORD next_of_v1(DWORD *ret_flag, WCHAR name[64])
{
    DWORD_PTR k;
    DWORD size = 64, error;
    do {
        size = 64;
        error = GetClusterNotify(port, &k, ret_flag, name, &size, LONG_MS);
    } while (error == ERROR_SUCCESS && *ret_flag == CLUSTER_CHANGE_CLUSTER_RECONNECT);
    return error;
}

/* Expects an event. After any failure it must come as soon as nothing fails. */
static void expect_told(DWORD flag, LPCWSTR name)
{
    DWORD got = 0;
    WCHAR text[64] = L"";
    DWORD error = next_of_v1(&got, text);
    EXPECT(error == ERROR_SUCCESS, "error %u instead of event %#x", error, flag);
    EXPECT(got == flag && lstrcmpW(text, name) == 0, "event %#x of %ls, not %#x of %ls", got, text,
           flag, name);
}

static unsigned reported; /* of the events, in the body */

static void body_port(void)
{
    WCHAR text[64], small[3];
    DWORD flag, size = ARRAY_SIZE(small), error;
    DWORD_PTR k;
    reported = 0;
    port = CreateClusterNotifyPort(NO_PORT, cluster, GROUPS, 7);
    expect_read(error_of(port), "CreateClusterNotifyPort");
    if (!port)
        return;
    group = OpenClusterGroup(cluster, L"steady");
    if (group) {
        error = RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_PROPERTY, (HANDLE)group, 8);
        expect_read(error, "RegisterClusterNotify");
    }
    faults_spare_this_thread(true);
    make_group(L"event");
    drop_group(steady, L"event");
    faults_spare_this_thread(false);
    error = GetClusterNotify(port, &k, &flag, small, &size, LONG_MS);
    if (error != ERROR_MORE_DATA)
        expect_read(error, "GetClusterNotify");
    for (; reported < 2; reported++) {
        error = next_of_v1(&flag, text);
        expect_read(error, "GetClusterNotify");
        if (error != ERROR_SUCCESS)
            return;
        EXPECT(
            flag == (reported == 0 ? CLUSTER_CHANGE_GROUP_ADDED : CLUSTER_CHANGE_GROUP_DELETED) &&
                lstrcmpW(text, L"event") == 0,
            "event %#x of %ls", flag, text);
    }
}

static void after_port(void)
{
    if (port && reported < 1)
        expect_told(CLUSTER_CHANGE_GROUP_ADDED, L"event");
    if (port && reported < 2)
        expect_told(CLUSTER_CHANGE_GROUP_DELETED, L"event");
    close_all();
}

static void body_port_v2(void)
{
    NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_DELETED_V2},
                           got = {0};
    WCHAR name[64] = L"", id[64], type[64], parent[64];
    BYTE buffer[256];
    DWORD n[5] = {64, 64, 64, 64, sizeof(buffer)};
    DWORD_PTR k;
    reported = 0;
    port = CreateClusterNotifyPortV2(NO_PORT, cluster, &filter, 1, 9);
    expect_read(error_of(port), "CreateClusterNotifyPortV2");
    if (!port)
        return;
    faults_spare_this_thread(true);
    make_group(L"event");
    drop_group(steady, L"event");
    faults_spare_this_thread(false);
    DWORD error = GetClusterNotifyV2(port, &k, &got, buffer, &n[4], id, &n[0], parent, &n[1], name,
                                     &n[2], type, &n[3], LONG_MS);
    expect_read(error, "GetClusterNotifyV2");
    reported = error == ERROR_SUCCESS;
}

static void after_port_v2(void)
{
    NOTIFY_FILTER_AND_TYPE got = {0};
    WCHAR name[64] = L"";
    DWORD size = 64;
    DWORD_PTR k;
    if (port && !reported) {
        DWORD error = GetClusterNotifyV2(port, &k, &got, NULL, NULL, NULL, NULL, NULL, NULL, name,
                                         &size, NULL, NULL, LONG_MS);
        EXPECT_CODE(error, ERROR_SUCCESS);
        EXPECT(lstrcmpW(name, L"event") == 0, "%ls", name);
    }
    close_all();
}

/* ---- a port of our own: a snapshot, then what follows; and a descriptor to poll ---- */

static unsigned seen; /* 1: "steady" was in the snapshot; 2: "event" was delivered after it */

static DWORD own_format;

/* A call that fails must lose no event. */
static DWORD take_own_events(void)
{
    CLUSPORT_EVENTS *e = NULL;
    const DWORD error = ClusportGetEvents(port, LONG_MS, 100, &e);
    if (error != ERROR_SUCCESS)
        return error;
    seen |= (strstr(e->pData, "\"steady\"") ? 1 : 0) | (strstr(e->pData, "\"event\"") ? 2 : 0);
    EXPECT(strstr(e->pData, "\"node1\"") && e->pData[e->cbData - 1] == '\n', "%s", e->pData);
    LocalFree(e);
    return ERROR_SUCCESS;
}

static DWORD take_own(void)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    if (own_format)
        return take_own_events();
    DWORD error = ClusportGetNotification(port, LONG_MS, &n);
    if (error != ERROR_SUCCESS)
        return error;
    if (n->fInitial && lstrcmpW(n->pszName, L"steady") == 0)
        seen |= 1;
    if (!n->fInitial && strcmp(n->pszKind, "group.added") == 0 &&
        lstrcmpW(n->pszName, L"event") == 0)
        seen |= 2;
    ClusportFreeNotification(n);
    return ERROR_SUCCESS;
}

static void body_own(void)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "group.added"};
    const CLUSPORT_OPTIONS options = {
        .cbSize = sizeof(options), .fSnapshot = TRUE, .dwFormat = own_format};
    int fd = -1;
    seen = 0;
    DWORD error = ClusportCreatePort(cluster, &filter, 1, &options, &port);
    expect_read(error, "ClusportCreatePort");
    if (error != ERROR_SUCCESS) {
        port = NULL;
        return;
    }
    error = ClusportGetFd(port, &fd);
    expect_read(error, "ClusportGetFd");
    faults_spare_this_thread(true);
    make_group(L"event");
    faults_spare_this_thread(false);
    while (error == ERROR_SUCCESS && seen != 3)
        error = take_own();
    expect_read(error, "ClusportGetNotification");
}

static void body_json(void)
{
    own_format = CLUSPORT_FORMAT_JSON;
    body_own();
}

static void body_columns(void)
{
    own_format = CLUSPORT_FORMAT_COLUMNS;
    body_own();
}

static void after_own(void)
{
    while (port && seen != 3)
        EXPECT_CODE(take_own(), ERROR_SUCCESS);
    own_format = 0;
    close_all();
    drop_group(steady, L"event");
}

/* The descriptor becomes readable for an event that comes after all the faults. */
static void after_descriptor(void)
{
    int fd = -1;
    while (port && seen != 3)
        EXPECT_CODE(take_own(), ERROR_SUCCESS);
    if (port) {
        EXPECT_CODE(ClusportGetFd(port, &fd), ERROR_SUCCESS);
        drop_group(steady, L"event");
        make_group(L"event");
        struct pollfd p = {.fd = fd, .events = POLLIN};
        EXPECT(poll(&p, 1, LONG_MS) == 1, "the descriptor is not readable");
        seen &= ~2u;
        EXPECT_CODE(take_own(), ERROR_SUCCESS);
        EXPECT(seen == 3, "another event");
    }
    close_all();
    drop_group(steady, L"event");
}

/* ---- an event handle first, then the registration ---- */

static HANDLE event;
static DWORD registered;

static void before_event(void)
{
    open_all();
    make_group(L"event");
    group = OpenClusterGroup(cluster, L"event");
    EXPECT(group, "error %u", GetLastError());
}

static void body_event(void)
{
    registered = RPC_S_SERVER_UNAVAILABLE;
    port = CreateClusterNotifyPort(NO_PORT, (HCLUSTER)INVALID_HANDLE_VALUE, 0, 0);
    expect_read(error_of(port), "CreateClusterNotifyPort");
    if (!port)
        return;
    DWORD error = GetNotifyEventHandle(port, &event);
    expect_read(error, "GetNotifyEventHandle");
    if (error == ERROR_SUCCESS)
        registered = RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_DELETED, (HANDLE)group, 5);
}

/* Checks that a failure left nothing half done: after another attempt the event is delivered exactly once. */
static void after_event(void)
{
    if (port) {
        EXPECT_CODE(GetNotifyEventHandle(port, &event), ERROR_SUCCESS);
        if (truth_of(registered) != TRUTH_DONE)
            EXPECT_CODE(RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_DELETED, (HANDLE)group, 5),
                        ERROR_SUCCESS);
        drop_group(steady, L"event");
        EXPECT(WaitForSingleObject(event, LONG_MS) == WAIT_OBJECT_0, "the event is not set");
        expect_told(CLUSTER_CHANGE_GROUP_DELETED, L"event");
        DWORD flag, size = 0;
        DWORD_PTR k;
        EXPECT_CODE(GetClusterNotify(port, &k, &flag, NULL, &size, 0), WAIT_TIMEOUT);
    }
    close_all();
    drop_group(steady, L"event");
}

/* ---- a service that goes and comes back ---- */

static void before_restart(void)
{
    open_all();
    port = CreateClusterNotifyPort(NO_PORT, cluster, GROUPS, 7);
    EXPECT(port, "error %u", GetLastError());
    make_group(L"event"); /* not taken before the restart */
}

static void body_restart(void)
{
    faults_spare_this_thread(true);
    service_restart(service);
    drop_group(steady, L"event");
    faults_spare_this_thread(false);
}

static void after_restart(void)
{
    expect_told(CLUSTER_CHANGE_GROUP_ADDED, L"event");
    expect_told(CLUSTER_CHANGE_GROUP_DELETED, L"event");
    make_group(L"later");
    expect_told(CLUSTER_CHANGE_GROUP_ADDED, L"later");
    drop_group(steady, L"later");
    close_all();
}

/* ---- many failures in a row ---- */

#define STREAK 40 /* more than any allowance of a connection */

static void body_new_port(void)
{
    HCHANGE made = CreateClusterNotifyPort(NO_PORT, cluster, GROUPS, 7);
    expect_read(error_of(made), "CreateClusterNotifyPort");
    CloseClusterNotifyPort(made);
}

static void after_streak(void)
{
    faults_repeat_many(STREAK);
    port = CreateClusterNotifyPort(NO_PORT, cluster, GROUPS, 7);
    EXPECT(port, "error %u", GetLastError());
    make_group(L"event");
    expect_told(CLUSTER_CHANGE_GROUP_ADDED, L"event");
    close_all();
    drop_group(steady, L"event");
}

/* Lets the process open only this many further descriptors. */
static void leave_free_descriptors(unsigned count, struct rlimit limit)
{
    for (limit.rlim_cur = 0; fcntl((int)limit.rlim_cur, F_GETFD) >= 0 || count-- > 0;)
        limit.rlim_cur++;
    EXPECT(setrlimit(RLIMIT_NOFILE, &limit) == 0, "%m");
}

/* The injector cannot make the kernel drop a descriptor that the service sends, so this shortage is real. It begins at each
 * step of the reconnection, which cannot succeed earlier because the port's socket is a link that is missing. */
static void run_restarts_without_descriptors(void)
{
    char path[256];
    struct rlimit usual;
    EXPECT(getrlimit(RLIMIT_NOFILE, &usual) == 0, "%m");
    snprintf(path, sizeof(path), "%s/link", service_folder(service));
    EXPECT(symlink(service_socket(service), path) == 0, "%m");
    setenv("CLUSPORT_SOCKET", path, 1);
    for (unsigned left = 0; left < 6; left++) {
        before_restart();
        EXPECT(unlink(path) == 0, "%m");
        body_restart();
        leave_free_descriptors(left, usual);
        EXPECT(symlink(service_socket(service), path) == 0, "%m");
        for (unsigned i = 0; i < STREAK; i++)
            CloseClusterNotifyPort(CreateClusterNotifyPort(NO_PORT, cluster, GROUPS, 8));
        EXPECT(setrlimit(RLIMIT_NOFILE, &usual) == 0, "%m");
        after_restart();
    }
    setenv("CLUSPORT_SOCKET", service_socket(service), 1);
    unlink(path);
}

/* ---- answers are whole or missing ---- */

static alignas(8) BYTE answer[8192], whole_answer[sizeof(answer)];
#define ANSWER_TEXT (LPWSTR)(void *) answer, &(DWORD){256}
#define ANSWER_BYTES                                                                               \
    answer, &(DWORD)                                                                               \
    {                                                                                              \
        sizeof(answer)                                                                             \
    }

static DWORD read_cluster(void)
{
    return GetClusterInformation(cluster, ANSWER_TEXT, NULL);
}

static DWORD read_definition(void)
{
    return ClusportDescribeType(cluster, L"Generic Application", (LPSTR)ANSWER_BYTES);
}

static DWORD read_type_properties(void)
{
    return ClusterResourceTypeControl(cluster, L"Generic Application", NULL,
                                      CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, NULL, 0, answer,
                                      sizeof(answer), &(DWORD){0});
}

static DWORD read_named_properties(void)
{
    static WCHAR names[] = L"Description\0";
    return ClusterControl(cluster, NULL, CLUSCTL_CLUSTER_GET_COMMON_PROPERTIES, names,
                          sizeof(names), answer, sizeof(answer), &(DWORD){0});
}

static DWORD read_group_item(void)
{
    static const WCHAR names[] = L"Description\0", read_only[] = L"Name\0";
    HGROUPENUMEX list =
        ClusterGroupOpenEnumEx(cluster, names, sizeof(names), read_only, sizeof(read_only), 0);
    if (!list)
        return GetLastError();
    const DWORD error = ClusterGroupEnumEx(list, 0, (PCLUSTER_GROUP_ENUM_ITEM)(void *)ANSWER_BYTES);
    EXPECT_CODE(ClusterGroupCloseEnumEx(list), ERROR_SUCCESS);
    return error;
}

static DWORD read_node_item(void)
{
    HCLUSENUMEX list = ClusterOpenEnumEx(cluster, CLUSTER_ENUM_NODE, NULL);
    if (!list)
        return GetLastError();
    const DWORD error = ClusterEnumEx(list, 0, (PCLUSTER_ENUM_ITEM)(void *)ANSWER_BYTES);
    EXPECT_CODE(ClusterCloseEnumEx(list), ERROR_SUCCESS);
    return error;
}

static DWORD read_node_id(void)
{
    HNODE node = OpenClusterNode(cluster, L"node1"); /* CloseCluster() closes it */
    return node ? GetClusterNodeId(node, ANSWER_TEXT) : GetLastError();
}

static DWORD read_key_name(void)
{
    key = GetClusterKey(cluster, KEY_READ);
    return key ? (DWORD)ClusterRegEnumKey(key, 0, ANSWER_TEXT, NULL) : GetLastError();
}

static DWORD read_text_value(void)
{
    group = OpenClusterGroup(cluster, L"steady");
    key = group ? GetClusterGroupKey(group, KEY_READ) : NULL;
    return key ? (DWORD)ClusterRegQueryValue(key, L"Name", NULL, ANSWER_BYTES) : GetLastError();
}

static DWORD read_key_security(void)
{
    key = GetClusterKey(cluster, KEY_READ);
    return key ? (DWORD)ClusterRegGetKeySecurity(key, DACL_SECURITY_INFORMATION, ANSWER_BYTES)
               : GetLastError();
}

static DWORD read_port_count(void)
{
    CLUSPORT_PORT *ports = NULL;
    const DWORD error = ClusportListPorts(cluster, &ports, (LPDWORD)(void *)answer);
    ClusportFreePorts(ports);
    return error;
}

static DWORD (*read_answer)(void);

static void body_answer(void)
{
    memset(answer, 0, sizeof(answer));
    const DWORD error = read_answer();
    expect_read(error, "the call");
    EXPECT(error || memcmp(answer, whole_answer, sizeof(answer)) == 0, "another answer");
}

static void run_answers(void)
{
#define READER(name)                                                                               \
    {                                                                                              \
        #name, read_##name                                                                         \
    }
    static const struct {
        const char *name;
        DWORD (*read)(void);
    } readers[] = {READER(cluster),          READER(definition), READER(type_properties),
                   READER(named_properties), READER(group_item), READER(node_item),
                   READER(node_id),          READER(key_name),   READER(text_value),
                   READER(key_security),     READER(port_count)};

    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        read_answer = readers[i].read;
        memset(answer, 0, sizeof(answer));
        open_all();
        const DWORD error = read_answer();
        EXPECT(error == ERROR_SUCCESS, "%s: error %u", readers[i].name, error);
        close_all();
        memcpy(whole_answer, answer, sizeof(answer));
        faults_run(faults_own_page(),
                   &(struct fault_task){readers[i].name, open_all, body_answer, close_all,
                                        1u << FAULT_MEMORY, 0, 0, true});
    }
}

static const struct fault_task tasks[] = {
    {"open", NULL, body_open, close_all, FAULTS_CLIENT, 0, 0, true},
    {"objects", open_all, body_objects, after_objects, FAULTS_CLIENT, 32, 0, true},
    {"registry", open_all, body_registry, after_registry, FAULTS_CLIENT, 15, 0, true},
    {"batches", open_all, body_batches, after_batches, FAULTS_CLIENT, 15, 0, true},
    {"lists", open_all, body_lists, close_all, FAULTS_CLIENT, 0, 0, true},
    {"port", open_all, body_port, after_port, FAULTS_CLIENT, 0, 0, true},
    {"port-v2", open_all, body_port_v2, after_port_v2, FAULTS_CLIENT, 0, 0, true},
    {"port-own", open_all, body_own, after_own, FAULTS_CLIENT, 0, 0, true},
    {"port-json", open_all, body_json, after_own, FAULTS_CLIENT, 0, 0, true},
    {"port-columns", open_all, body_columns, after_own, FAULTS_CLIENT, 0, 0, true},
    {"port-fd", open_all, body_own, after_descriptor, FAULTS_CLIENT, 15, 0, true},
    {"port-event", before_event, body_event, after_event, FAULTS_CLIENT, 0, 0, true},
    {"port-streak", open_all, body_new_port, after_streak, FAULTS_CLIENT, 0, 1u << FAULT_IO, true},
    {"restart", before_restart, body_restart, after_restart, FAULTS_CLIENT, 6, 0, true},
};

int main(int, char *argv[])
{
    faults_begin(argv);
    faults_share();
    service = service_start(NULL);
    /* With another time-out it has a connection of its own, which no fault breaks. */
    setenv("CLUSPORT_CALL_TIMEOUT", "59", 1);
    steady = OpenCluster(NULL);
    unsetenv("CLUSPORT_CALL_TIMEOUT");
    EXPECT(steady, "error %u", GetLastError());
    make_group(L"steady");
    for (size_t i = 0; i < ARRAY_SIZE(tasks); i++)
        faults_run(faults_own_page(), &tasks[i]);
    run_answers();
    run_restarts_without_descriptors();
    CloseCluster(steady);
    /* A leaked reference keeps a shared connection only once, so no repeated case shows it. */
    expect_no_connection(service);
    service_stop(service);
    return 0;
}
