/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_NOTIFY_STATES_H
#define TESTS_SYSTEM_NOTIFY_STATES_H

#include "support/events.h"

/* States in their exact order. Version 1 does not report them, so version 2 is used, which gives
 * each change's own state. */

#define ONLINE ClusterResourceOnline
#define OFFLINE ClusterResourceOffline
#define FAILED ClusterResourceFailed
#define ONLINE_PENDING ClusterResourceOnlinePending
#define OFFLINE_PENDING ClusterResourceOfflinePending

HCHANGE watch_states(void); /* of all resources and groups */

#define resource_goes(port, name, state)                                                           \
    expect_state_at(port, CLUSTER_OBJECT_TYPE_RESOURCE, name, state, __FILE__, __LINE__)
#define group_goes(port, name, state)                                                              \
    expect_state_at(port, CLUSTER_OBJECT_TYPE_GROUP, name, state, __FILE__, __LINE__)
void expect_state_at(HCHANGE port, DWORD type, LPCWSTR name, DWORD state, const char *file,
                     int line);

/* These expect the states of a resource and of its group "g", whose state follows that resource. */
void expect_start(HCHANGE port, LPCWSTR name);
void expect_stop(HCHANGE port, LPCWSTR name);
void expect_failure(HCHANGE port, LPCWSTR name);
void expect_restart(HCHANGE port, LPCWSTR name); /* a failure and a start */

/* Creates a resource whose process writes its id to a file in the service's folder. */
HRESOURCE make_application(HGROUP group, LPCWSTR name);
/* Waits until the application has written an id other than `previous`, and returns it. It may be online earlier. */
pid_t wait_pid(pid_t previous);

#endif
