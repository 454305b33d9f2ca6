/* SPDX-License-Identifier: MIT */
#include "states.h"

HCHANGE watch_states(void)
{
    NOTIFY_FILTER_AND_TYPE filters[] = {
        {CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_CHANGE_RESOURCE_STATE_V2},
        {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_STATE_V2},
    };
    return close_after_test(
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, filters, 2, 0));
}

void expect_state_at(HCHANGE port, DWORD type, LPCWSTR name, DWORD state, const char *file,
                     int line)
{
    struct event_v2 t;
    DWORD got, error = get_v2(port, &t, EVENT_WAIT_MS);
    memcpy(&got, t.buffer, sizeof(got));
    if (error == ERROR_SUCCESS && t.type == type && lstrcmpW(t.name, name) == 0 &&
        t.size == sizeof(got) && got == state)
        return;
    print_error("wanted type %u \"%ls\" state %u, got type %u \"%ls\" state %u (error %u)\n", type,
                name, state, t.type, t.name, got, error);
    _fail(file, line);
}

void expect_start(HCHANGE port, LPCWSTR name)
{
    resource_goes(port, name, ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, name, ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);
}

void expect_stop(HCHANGE port, LPCWSTR name)
{
    resource_goes(port, name, OFFLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, name, OFFLINE);
    group_goes(port, L"g", ClusterGroupOffline);
}

void expect_failure(HCHANGE port, LPCWSTR name)
{
    resource_goes(port, name, FAILED);
    group_goes(port, L"g", ClusterGroupFailed);
}

void expect_restart(HCHANGE port, LPCWSTR name)
{
    expect_failure(port, name);
    expect_start(port, name);
}

HRESOURCE make_application(HGROUP group, LPCWSTR name)
{
    HRESOURCE resource = make_resource(group, name, L"Generic Application");
    char command[256];
    snprintf(command, sizeof command, "sh -c 'echo $$ >%s/app.pid; exec sleep 100000'",
             service_folder(service));
    set_private(resource, text_property(L"CommandLine", wide(command)));
    set_common(resource, dword_property(L"LooksAlivePollInterval", 100));
    set_common(resource, dword_property(L"RestartDelay", 50));
    return resource;
}

/* Returns 0 if the file has no id. */
static pid_t read_pid(void)
{
    char path[128];
    int pid = 0;
    snprintf(path, sizeof path, "%s/app.pid", service_folder(service));
    FILE *f = fopen(path, "re");
    if (f && fscanf(f, "%d\n", &pid) != 1)
        pid = 0;
    if (f)
        fclose(f);
    return pid;
}

pid_t wait_pid(pid_t previous)
{
    pid_t pid;
    WAIT_WHILE((pid = read_pid()) == 0 || pid == previous);
    return pid;
}
