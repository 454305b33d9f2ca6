/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_EVENTS_H
#define TESTS_SUPPORT_EVENTS_H

#include "support/cluster.h"

/* Ports on the test's cluster, and expectations about their events. Each port is closed after its test. The
 * expectations are macros, so that a failure names the test's line. An expectation of nothing does not wait, because
 * the service publishes the events of a request before it answers. */

#define NAME_ROOM 128

bool is_readable(int fd, int wait_ms);

/* ---- version 1 ---- */

HCHANGE watch(DWORD filter, DWORD_PTR key);
void watch_too(HCHANGE port, DWORD filter, HANDLE object, DWORD_PTR key);
DWORD take_event(HCHANGE port, DWORD wait_ms); /* returns the result of GetClusterNotify() */

#define expect_event(port, flag, key, name)                                                        \
    expect_event_at(port, flag, key, name, __FILE__, __LINE__)
#define expect_nothing(port) expect_nothing_at(port, __FILE__, __LINE__)
#define expect_stale(port) assert_int_equal(take_event(port, 0), ERROR_INVALID_HANDLE)
void expect_event_at(HCHANGE port, DWORD flag, DWORD_PTR key, LPCWSTR name, const char *file,
                     int line);
void expect_nothing_at(HCHANGE port, const char *file, int line);

/* ---- version 2 ---- */

#define V2_KEY 42
#define ALL(type) CLUSTER_OBJECT_TYPE_##type, CLUSTER_CHANGE_##type##_ALL_V2

struct event_v2 {
    DWORD type;
    LONGLONG flag;
    DWORD_PTR key;
    alignas(DWORD) BYTE buffer[1024];
    DWORD size;
    WCHAR object[NAME_ROOM], parent[NAME_ROOM], name[NAME_ROOM], type_name[NAME_ROOM];
};

HCHANGE watch_v2(DWORD type, LONGLONG flags); /* for the whole cluster, with V2_KEY */
DWORD get_v2(HCHANGE port, struct event_v2 *t, DWORD wait_ms);

/* Checks the next event except for its buffer, and returns it. NULL stands for an empty string. */
#define expect_v2(port, type, flag, ...)                                                           \
    expect_v2_at(port, CLUSTER_OBJECT_TYPE_##type, CLUSTER_CHANGE_##flag##_V2, __VA_ARGS__,        \
                 __FILE__, __LINE__)
#define expect_no_v2(port) expect_no_v2_at(port, __FILE__, __LINE__)
struct event_v2 expect_v2_at(HCHANGE port, DWORD type, LONGLONG flag, LPCWSTR object,
                             LPCWSTR parent, LPCWSTR name, LPCWSTR type_name, const char *file,
                             int line);
void expect_no_v2_at(HCHANGE port, const char *file, int line);

/* These check the buffer of an event. */
void has_number(struct event_v2 t, DWORD number);
void has_text(struct event_v2 t, LPCWSTR wanted);
void has_texts(struct event_v2 t, LPCWSTR first); /* a MULTI_SZ of one string */
void has_list(struct event_v2 t, struct property p);
void has_nothing(struct event_v2 t);

/* ---- clusport.h ---- */

/* Creates a port with one filter. Each argument may be NULL. Sets the size of the options. */
HCHANGE watch_kinds(const char *kinds, HANDLE object, CLUSPORT_OPTIONS *options);

/* Checks the kind and the name of the next notification, unless they are NULL. It is valid until the next call. */
#define expect_kind(port, kind, name) expect_kind_at(port, kind, name, __FILE__, __LINE__)
#define next_notification(port) expect_kind(port, NULL, NULL)
#define expect_no_notification(port) expect_no_notification_at(port, __FILE__, __LINE__)
const CLUSPORT_NOTIFICATION *expect_kind_at(HCHANGE port, const char *kind, LPCWSTR name,
                                            const char *file, int line);
void expect_no_notification_at(HCHANGE port, const char *file, int line);

#endif
