/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <poll.h>

__attribute__((format(printf, 3, 4))) static _Noreturn void fail_at(const char *file, int line,
                                                                    const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vprint_error(format, args);
    va_end(args);
    _fail(file, line);
    abort();
}

static void compare_string(LPCWSTR got, LPCWSTR wanted, const char *what, const char *file,
                           int line)
{
    wanted = wanted ? wanted : L"";
    if (lstrcmpW(got, wanted) != 0)
        fail_at(file, line, "%s: wanted \"%s\", got \"%s\"\n", what, narrow(wanted), narrow(got));
}

bool is_readable(int fd, int wait_ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    return poll(&p, 1, wait_ms) == 1 && (p.revents & POLLIN);
}

/* ---- version 1 ---- */

HCHANGE watch(DWORD filter, DWORD_PTR key)
{
    return close_after_test(CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, filter, key));
}

void watch_too(HCHANGE port, DWORD filter, HANDLE object, DWORD_PTR key)
{
    assert_ok(RegisterClusterNotify(port, filter, object, key));
}

DWORD take_event(HCHANGE port, DWORD wait_ms)
{
    return GetClusterNotify(port, &(DWORD_PTR){0}, &(DWORD){0}, NULL, NULL, wait_ms);
}

void expect_event_at(HCHANGE port, DWORD flag, DWORD_PTR key, LPCWSTR name, const char *file,
                     int line)
{
    WCHAR got_name[NAME_ROOM] = L"";
    DWORD got_flag = 0, length = NAME_ROOM;
    DWORD_PTR got_key = 0;
    DWORD error = GetClusterNotify(port, &got_key, &got_flag, got_name, &length, EVENT_WAIT_MS);
    if (error != ERROR_SUCCESS || got_flag != flag || got_key != key)
        fail_at(file, line, "wanted flag %#x key %ju, got flag %#x key %ju \"%s\" (error %u)\n",
                flag, (uintmax_t)key, got_flag, (uintmax_t)got_key, narrow(got_name), error);
    compare_string(got_name, name, "name", file, line);
    assert_int_equal(length, lstrlenW(name));
}

void expect_nothing_at(HCHANGE port, const char *file, int line)
{
    WCHAR name[NAME_ROOM] = L"";
    DWORD flag = 0, length = NAME_ROOM;
    DWORD_PTR key = 0;
    DWORD error = GetClusterNotify(port, &key, &flag, name, &length, 0);
    if (error != WAIT_TIMEOUT)
        fail_at(file, line, "wanted nothing, got flag %#x key %ju \"%s\" (error %u)\n", flag,
                (uintmax_t)key, narrow(name), error);
}

/* ---- version 2 ---- */

HCHANGE watch_v2(DWORD type, LONGLONG flags)
{
    NOTIFY_FILTER_AND_TYPE filter = {type, flags};
    return close_after_test(
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &filter, 1, V2_KEY));
}

DWORD get_v2(HCHANGE port, struct event_v2 *t, DWORD wait_ms)
{
    NOTIFY_FILTER_AND_TYPE what = {0};
    DWORD lengths[] = {NAME_ROOM, NAME_ROOM, NAME_ROOM, NAME_ROOM};
    *t = (struct event_v2){.size = sizeof t->buffer};
    DWORD error = GetClusterNotifyV2(port, &t->key, &what, t->buffer, &t->size, t->object,
                                     &lengths[0], t->parent, &lengths[1], t->name, &lengths[2],
                                     t->type_name, &lengths[3], wait_ms);
    t->type = what.dwObjectType;
    t->flag = what.FilterFlags;
    const LPCWSTR strings[] = {t->object, t->parent, t->name, t->type_name};
    for (size_t i = 0; error == ERROR_SUCCESS && i < ARRAY_SIZE(strings); i++)
        assert_int_equal(lengths[i], lstrlenW(strings[i]) + 1);
    return error;
}

struct event_v2 expect_v2_at(HCHANGE port, DWORD type, LONGLONG flag, LPCWSTR object,
                             LPCWSTR parent, LPCWSTR name, LPCWSTR type_name, const char *file,
                             int line)
{
    struct event_v2 t;
    DWORD error = get_v2(port, &t, EVENT_WAIT_MS);
    if (error != ERROR_SUCCESS || t.type != type || t.flag != flag || t.key != V2_KEY)
        fail_at(file, line, "wanted type %u flag %#jx, got type %u flag %#jx \"%s\" (error %u)\n",
                type, (uintmax_t)flag, t.type, (uintmax_t)t.flag, narrow(t.name), error);
    compare_string(t.object, object, "object id", file, line);
    compare_string(t.parent, parent, "parent id", file, line);
    compare_string(t.name, name, "name", file, line);
    compare_string(t.type_name, type_name, "type", file, line);
    return t;
}

void expect_no_v2_at(HCHANGE port, const char *file, int line)
{
    struct event_v2 t;
    DWORD error = get_v2(port, &t, 0);
    if (error != WAIT_TIMEOUT)
        fail_at(file, line, "wanted nothing, got type %u flag %#jx \"%s\" (error %u)\n", t.type,
                (uintmax_t)t.flag, narrow(t.name), error);
}

void has_number(struct event_v2 t, DWORD number)
{
    assert_int_equal(t.size, sizeof(number));
    assert_memory_equal(t.buffer, &number, sizeof(number));
}

void has_text(struct event_v2 t, LPCWSTR wanted)
{
    assert_int_equal(t.size, size_of_string(wanted));
    assert_memory_equal(t.buffer, wanted, t.size);
}

void has_texts(struct event_v2 t, LPCWSTR first)
{
    const DWORD size = size_of_string(first);
    assert_int_equal(t.size, size + sizeof(WCHAR));
    assert_memory_equal(t.buffer, first, size);
    assert_memory_equal(t.buffer + size, L"", sizeof(WCHAR));
}

void has_list(struct event_v2 t, struct property p)
{
    assert_int_equal(t.size, p.size);
    assert_memory_equal(t.buffer, p.data, p.size);
}

void has_nothing(struct event_v2 t)
{
    assert_int_equal(t.size, 0);
}

/* ---- clusport.h ---- */

HCHANGE watch_kinds(const char *kinds, HANDLE object, CLUSPORT_OPTIONS *options)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = kinds, .hObject = object};
    HCHANGE port = NULL;
    if (options)
        options->cbSize = sizeof(*options);
    assert_ok(ClusportCreatePort(cluster, &filter, 1, options, &port));
    return close_after_test(port);
}

const CLUSPORT_NOTIFICATION *expect_kind_at(HCHANGE port, const char *kind, LPCWSTR name,
                                            const char *file, int line)
{
    static CLUSPORT_NOTIFICATION *n;
    ClusportFreeNotification(TAKE_PTR(n));
    const DWORD error = ClusportGetNotification(port, EVENT_WAIT_MS, &n);
    if (error != ERROR_SUCCESS)
        fail_at(file, line, "wanted a notification, got error %u\n", error);
    if (kind && strcmp(n->pszKind, kind) != 0)
        fail_at(file, line, "wanted %s, got %s \"%s\"\n", kind, n->pszKind, narrow(n->pszName));
    if (name)
        compare_string(n->pszName, name, "name", file, line);
    return n;
}

void expect_no_notification_at(HCHANGE port, const char *file, int line)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    const DWORD error = ClusportGetNotification(port, 0, &n);
    if (error != WAIT_TIMEOUT || n)
        fail_at(file, line, "wanted nothing, got %s (error %u)\n", n ? n->pszKind : "no kind",
                error);
}
