/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <wchar.h>

/* GetClusterNotify's buffers: whatever room is given, an event is consumed only with
 * ERROR_SUCCESS. */

#define NAME L"A group's name, some 40 characters long."
#define LENGTH ((DWORD)(sizeof NAME / sizeof(WCHAR) - 1))
#define FLAG CLUSTER_CHANGE_GROUP_ADDED
#define UNTOUCHED 0x5a5a5a5a

static HGROUP group;
static HCHANGE port; /* has one event: FLAG, key 1, NAME */

static void test_every_size(void **state)
{
    for (DWORD room = 0; room <= LENGTH; room++) {
        /* The buffer is on the heap, so that a sanitizer sees one byte too many. */
        WCHAR *name = malloc(room * sizeof(WCHAR) + 1);
        DWORD_PTR key = 0;
        DWORD flag = 0, length = room;

        assert_int_equal(GetClusterNotify(port, &key, &flag, name, &length, 0), ERROR_MORE_DATA);
        assert_int_equal(length, LENGTH);
        assert_int_equal(flag, FLAG);
        assert_true(key == 1);
        free(name);
    }
    WCHAR *name = malloc((LENGTH + 1) * sizeof(WCHAR));
    DWORD_PTR key = 0;
    DWORD flag = 0, length = LENGTH + 1;
    assert_ok(GetClusterNotify(port, &key, &flag, name, &length, 0));
    assert_int_equal(length, LENGTH);
    assert_wide_equal(name, NAME);
    free(name);
    expect_nothing(port);
}

/* Returns the next event as Microsoft's sample does: it repeats the call, and never sets the size. */
static DWORD next_without_setting_size(WCHAR *name, DWORD *size)
{
    DWORD_PTR key;
    DWORD flag, error = ERROR_MORE_DATA;
    for (int calls = 0; calls < 2 && error == ERROR_MORE_DATA; calls++)
        error = GetClusterNotify(port, &key, &flag, name, size, 0);
    return error;
}

static void test_size_that_is_never_set_again(void **state)
{
    static const WCHAR *const names[] = {
        L"d2",          L"disk-three",  L"x",
        L"disk-three2", L"disk-three3", L"A name that is just as long as the first"};
    WCHAR *name = malloc((LENGTH + 1) * sizeof(WCHAR));
    DWORD size = LENGTH + 1;

    assert_ok(next_without_setting_size(name, &size));
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        assert_int_equal(next_without_setting_size(name, &size), WAIT_TIMEOUT);
        remove_group(make_group(names[i]));
        assert_ok(next_without_setting_size(name, &size));
        assert_wide_equal(name, names[i]);
        assert_int_equal(size, wcslen(names[i]));
    }
    free(name);
}

/* The buffer is on the heap, so that a sanitizer sees a write beyond it. */
static void test_returned_length_is_no_capacity(void **state)
{
    WCHAR *name = malloc(4 * sizeof(WCHAR));
    DWORD_PTR key;
    DWORD flag, size = 4;

    assert_int_equal(GetClusterNotify(port, &key, &flag, name, &size, 0), ERROR_MORE_DATA);
    wmemset(name, L'x', 4);
    assert_int_equal(next_without_setting_size(name, &size), ERROR_MORE_DATA);
    assert_int_equal(size, LENGTH);
    assert_int_equal(wmemcmp(name, L"xxxx", 4), 0);
    free(name);
    expect_event(port, FLAG, 1, NAME);
}

/* A capacity holds until the program states another one, also in a call that times out, or uses other pointers. */
static void test_what_ends_a_stated_capacity(void **state)
{
    WCHAR name[LENGTH + 1], other[LENGTH + 1];
    DWORD size = LENGTH + 1, other_size = LENGTH + 1;

    assert_ok(next_without_setting_size(name, &size));
    size = 3;
    assert_int_equal(next_without_setting_size(name, &size), WAIT_TIMEOUT);
    remove_group(make_group(L"abc"));
    assert_int_equal(next_without_setting_size(name, &size), ERROR_MORE_DATA);
    for (int i = 0; i < 2; i++) {
        size = LENGTH + 1;
        assert_ok(next_without_setting_size(name, &size));
        assert_int_equal(next_without_setting_size(i ? name : other, i ? &other_size : &size),
                         WAIT_TIMEOUT);
        remove_group(make_group(i ? L"abcdef" : L"abcd"));
        assert_int_equal(next_without_setting_size(name, &size), ERROR_MORE_DATA);
    }
}

/* Refused before the event is looked at: it is there for a better call. */
static void test_null_outputs(void **state)
{
    WCHAR name[LENGTH + 1];
    DWORD_PTR key = UNTOUCHED;
    DWORD flag = UNTOUCHED, length = LENGTH + 1;

    assert_int_equal(GetClusterNotify(port, NULL, &flag, name, &length, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, NULL, name, &length, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, &flag, name, NULL, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(NULL, &key, &flag, name, &length, 0), ERROR_INVALID_HANDLE);
    assert_int_equal(GetClusterNotify(INVALID_HANDLE_VALUE, &key, &flag, name, &length, 0),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(GetClusterNotify((HCHANGE)(void *)group, &key, &flag, name, &length, 0),
                     ERROR_INVALID_HANDLE);
    assert_true(key == UNTOUCHED);
    assert_int_equal(flag, UNTOUCHED);
    assert_int_equal(length, LENGTH + 1);
    expect_event(port, FLAG, 1, NAME);
}

static void test_timeout_touches_nothing(void **state)
{
    WCHAR name[4] = L"abc";
    DWORD_PTR key = UNTOUCHED;
    DWORD flag = UNTOUCHED, length = 4;

    expect_event(port, FLAG, 1, NAME);
    for (DWORD wait = 0; wait <= 20; wait += 10) {
        assert_int_equal(GetClusterNotify(port, &key, &flag, name, &length, wait), WAIT_TIMEOUT);
        assert_true(key == UNTOUCHED);
        assert_int_equal(flag, UNTOUCHED);
        assert_int_equal(length, 4);
        assert_wide_equal(name, L"abc");
    }
}

/* An event that does not fit is before those after it. */
static void test_order_is_kept(void **state)
{
    WCHAR name[5];
    DWORD_PTR key;
    DWORD flag, length = 5;

    HGROUP next = make_group(L"B");
    assert_int_equal(GetClusterNotify(port, &key, &flag, name, &length, 0), ERROR_MORE_DATA);
    expect_event(port, FLAG, 1, NAME);
    expect_event(port, FLAG, 1, L"B");
    remove_group(next);
}

static int case_setup(void **state)
{
    port = watch(FLAG, 1);
    group = make_group(NAME);
    return 0;
}

static int case_teardown(void **state)
{
    remove_group(group);
    assert_true(CloseClusterNotifyPort(port));
    return 0;
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, case_setup, case_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_every_size),
        CASE(test_null_outputs),
        CASE(test_timeout_touches_nothing),
        CASE(test_order_is_kept),
        CASE(test_size_that_is_never_set_again),
        CASE(test_returned_length_is_no_capacity),
        CASE(test_what_ends_a_stated_capacity),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
