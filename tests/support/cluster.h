/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CLUSTER_H
#define TESTS_SUPPORT_CLUSTER_H

#include <clusapi.h>
#include <clusport.h>

#include "base/macro.h"
#include "support/service.h"
#include "support/test.h"
#include "support/threads.h"

/* The fixture and the actions of tests that use the public API, with either width of WCHAR. A helper that returns no
 * error code fails the test. A test need not close the handles of objects and keys, because the end of the cluster
 * closes them. */

#define DUMMY L"ocf:heartbeat:Dummy"
#define EVENT_WAIT_MS 20000 /* only a failure waits so long */

#define assert_ok(call) assert_int_equal(call, ERROR_SUCCESS)
#define assert_wide_equal(a, b) assert_int_equal(lstrcmpW((a), (b)), 0)
/* Checks that the call fails with this last error. */
#define assert_fails(call, error)                                                                  \
    do {                                                                                           \
        SetLastError(ERROR_SUCCESS);                                                               \
        assert_false(call);                                                                        \
        assert_int_equal(GetLastError(), (error));                                                 \
    } while (0)

/* ---- the cluster ---- */

extern struct test_service *service;
extern HCLUSTER cluster;

void cluster_start(const char *const extra_args[]); /* takes the arguments of service_start() */
/* Fails if another cluster handle is still open, or a port that close_ports() does not know. */
void cluster_stop(void);

/* These are setups and teardowns for cmocka. */
int cluster_setup(void **state);
int cluster_setup_with_network(void **state); /* the network is that of the link "lo" */
int cluster_teardown(void **state);
int cluster_teardown_in_use(void **state); /* accepts open handles */
int close_ports(void **state);             /* closes the ports of close_after_test() */

/* These are entries of a list of tests. The first uses the cluster of its group, and the second starts its own. */
#define CLUSTER_TEST(test) cmocka_unit_test_teardown(test, close_ports)
#define OWN_CLUSTER_TEST(test, setup) cmocka_unit_test_setup_teardown(test, setup, cluster_teardown)

/* Checks that the port was created, and returns it. The test may close it earlier. */
HCHANGE close_after_test(HCHANGE port);
ULONGLONG last_revision(void);

/* ---- strings ---- */

/* These convert ASCII. A few results at a time stay valid. */
LPCWSTR wide(const char *ascii);
const char *narrow(LPCWSTR string);
DWORD size_of_string(LPCWSTR string); /* in bytes, with the NUL */

/* Checks a function that returns a string with each kind of buffer. */
typedef DWORD (*text_fn)(void *context, LPWSTR buffer, LPDWORD cch);
void check_text(text_fn get, void *context, LPCWSTR expected);

/* ---- control codes and properties ---- */

/* Calls the control function for the type of object in the code's highest byte. For a resource type, the object is its
 * name. */
DWORD control(const void *object, DWORD code, const void *in, DWORD in_size, void *out,
              DWORD capacity, LPDWORD ret_size);
/* Sends a code without input, and returns the size of its output. */
DWORD control_get(const void *object, DWORD code, void *out, DWORD capacity);

/* A list of one property. It is valid until the next one is created. */
struct property {
    void *data;
    DWORD size;
};
struct property dword_property(LPCWSTR name, DWORD value);
struct property text_property(LPCWSTR name, LPCWSTR value);
DWORD control_set(const void *object, DWORD code, struct property p);
void set_common(HRESOURCE resource, struct property p);
void set_private(HRESOURCE resource, struct property p);
/* Returns the value of a property in a list, or NULL. */
const void *find_value(const BYTE *list, DWORD size, LPCWSTR wanted);

/* The results stay valid. */
LPCWSTR id_of_resource(HRESOURCE resource);
LPCWSTR id_of_group(HGROUP group);

/* ---- groups and resources ---- */

HGROUP make_group(LPCWSTR name);
void remove_group(HGROUP group); /* deletes and closes it */
void remove_group_by_name(LPCWSTR name);

HRESOURCE make_resource(HGROUP group, LPCWSTR name, LPCWSTR type);
void remove_resource(HRESOURCE resource); /* takes it offline, deletes and closes it */
/* These create and remove a resource together with a group of the same name. */
HRESOURCE make_with_group(LPCWSTR name, LPCWSTR type, HGROUP *ret_group);
void remove_with_group(HRESOURCE resource, HGROUP group);

void wait_for_state(HRESOURCE resource, CLUSTER_RESOURCE_STATE state);
void online_and_wait(HRESOURCE resource);
void offline_and_wait(HRESOURCE resource);

/* ---- the registry ---- */

HKEY open_root_key(void);
HKEY make_key(HKEY parent, LPCWSTR path); /* creates or opens it */
void set_dword(HKEY key, LPCWSTR name, DWORD value);

/* ---- threads and programs ---- */

HANDLE start_thread(LPTHREAD_START_ROUTINE run, void *argument);
DWORD join_thread(HANDLE thread); /* closes the handle, and returns the exit code */

/* Runs a shell command that must succeed. */
void shell(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
