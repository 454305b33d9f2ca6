/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <sched.h>
#include <stdatomic.h>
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

/* A capacity holds until the program states another one, also in a call that times out. */
static void test_what_ends_a_stated_capacity(void **state)
{
    WCHAR name[LENGTH + 1];
    DWORD size = LENGTH + 1;

    assert_ok(next_without_setting_size(name, &size));
    size = 3;
    assert_int_equal(next_without_setting_size(name, &size), WAIT_TIMEOUT);
    remove_group(make_group(L"abc"));
    assert_int_equal(next_without_setting_size(name, &size), ERROR_MORE_DATA);
}

/* The returned length becomes the true capacity of a buffer whose address had a larger one. */
static void test_buffer_that_grows_to_the_returned_length(void **state)
{
    static WCHAR name[LENGTH + 1];
    static DWORD size = LENGTH + 1;
    DWORD_PTR key;
    DWORD flag, error, capacity = 0;

    remove_group(make_group(L"a"));
    remove_group(make_group(L"a longer one"));
    assert_ok(next_without_setting_size(name, &size));
    assert_ok(next_without_setting_size(name, &size));
    do {
        capacity = size > capacity ? size : capacity + 1;
        wmemset(name, L'x', LENGTH + 1);
        size = capacity;
        error = GetClusterNotify(port, &key, &flag, name, &size, 0);
        assert_int_equal(name[capacity], L'x');
    } while (error == ERROR_MORE_DATA);
    assert_ok(error);
    assert_wide_equal(name, L"a longer one");
}

static void test_null_name_consumes_the_event(void **state)
{
    DWORD_PTR key;
    DWORD flag, length = 0;

    assert_ok(GetClusterNotify(port, &key, &flag, NULL, &length, 0));
    assert_int_equal(length, LENGTH);
    expect_nothing(port);
}

/* ---- loops that never set the size, beside each other ---- */

#define ROOM 8
#define THREADS 4

/* The buffer is on the heap, so that a sanitizer sees a write beyond it. */
struct loop {
    HCHANGE port;
    WCHAR *name;
    DWORD size;
};

static struct loop new_loop(HCHANGE on)
{
    return (struct loop){on, malloc(ROOM * sizeof(WCHAR)), ROOM};
}

static DWORD WINAPI poll_in_loop(void *argument)
{
    struct loop *l = argument;
    DWORD_PTR key;
    DWORD flag;
    return GetClusterNotify(l->port, &key, &flag, l->name, &l->size, 0);
}

static DWORD poll_in_new_thread(void *loop)
{
    return join_thread(start_thread(poll_in_loop, loop));
}

/* Adds a group with a name of this length, and returns the name. */
static LPCWSTR add_group_of_length(DWORD length)
{
    const WCHAR *name = &NAME[LENGTH - length];
    remove_group(make_group(name));
    return name;
}

/* Two loops, which may be the same, take turns with their calls. Each has a port of its own. */
static void take_turns(struct loop *a, struct loop *b, LPTHREAD_START_ROUTINE poll)
{
    static const DWORD lengths[] = {1, 2, ROOM - 1, LENGTH - 1, ROOM, 2 * ROOM, 3, ROOM - 1};
    struct loop *loops[] = {a, b};
    const HCHANGE ports[] = {watch(FLAG, 1), watch(FLAG, 1)};

    for (size_t i = 0; i < ARRAY_SIZE(lengths); i++) {
        LPCWSTR name = add_group_of_length(lengths[i]);
        bool has_it[2] = {false};
        for (int call = 0; call < 6; call++) {
            struct loop *l = loops[call % 2];
            l->port = ports[call % 2];
            const DWORD error = poll(l);
            if (error == ERROR_SUCCESS)
                assert_wide_equal(l->name, name);
            else
                assert_int_equal(error, has_it[call % 2] ? WAIT_TIMEOUT : ERROR_MORE_DATA);
            has_it[call % 2] |= error == ERROR_SUCCESS;
        }
        for (size_t k = 0; k < 2; k++) {
            assert_int_equal(has_it[k], lengths[i] < ROOM);
            if (!has_it[k])
                expect_event(ports[k], FLAG, 1, name);
        }
    }
    free(a->name);
    if (b != a)
        free(b->name);
}

static void test_two_ports_with_one_buffer(void **state)
{
    struct loop l = new_loop(NULL);
    take_turns(&l, &l, poll_in_loop);
}

static void test_two_ports_with_two_buffers(void **state)
{
    struct loop a = new_loop(NULL), b = new_loop(NULL);
    take_turns(&a, &b, poll_in_loop);
}

static void test_buffer_that_is_handed_between_threads(void **state)
{
    struct loop l = new_loop(NULL);
    take_turns(&l, &l, poll_in_new_thread);
}

/* The length that one buffer has lacked says nothing about another. */
static void test_two_buffers_with_one_size(void **state)
{
    struct loop l = new_loop(port);
    WCHAR *first = l.name;
    assert_int_equal(poll_in_loop(&l), ERROR_MORE_DATA);
    expect_event(port, FLAG, 1, NAME);
    add_group_of_length(2 * ROOM);
    l.name = malloc(ROOM * sizeof(WCHAR));
    assert_int_equal(poll_in_loop(&l), ERROR_MORE_DATA);
    free(l.name);
    free(first);
}

static atomic_uint events;
static atomic_uint sizes[THREADS]; /* what each thread's last call has returned */
static struct loop thread_loops[THREADS];

static DWORD WINAPI run_loop(void *argument)
{
    struct loop *l = argument;
    DWORD_PTR key;
    DWORD flag, error;
    do {
        error = GetClusterNotify(l->port, &key, &flag, l->name, &l->size, INFINITE);
        sizes[l - thread_loops] = l->size;
        events += error == ERROR_SUCCESS;
        sched_yield();
    } while (error == ERROR_SUCCESS || error == ERROR_MORE_DATA);
    return error;
}

static void test_four_threads(void **state)
{
    HCHANGE shared = watch(FLAG, 1);
    HANDLE threads[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        thread_loops[i] = new_loop(shared);
        threads[i] = start_thread(run_loop, &thread_loops[i]);
    }
    for (unsigned round = 1; round <= 3; round++) {
        for (DWORD length = 1; length < ROOM; length++)
            add_group_of_length(length);
        WAIT_WHILE(events < round * (ROOM - 1));
        /* All learn the length of a name that is too long. The next one is only less too long. */
        for (DWORD length = LENGTH - 1; length >= ROOM; length /= 2) {
            LPCWSTR name = add_group_of_length(length);
            for (size_t i = 0; i < THREADS; i++)
                WAIT_WHILE(sizes[i] != length);
            expect_event(shared, FLAG, 1, name);
        }
        assert_int_equal(events, round * (ROOM - 1));
    }
    assert_true(CloseClusterNotifyPort(shared));
    for (size_t i = 0; i < THREADS; i++) {
        assert_int_equal(join_thread(threads[i]), ERROR_INVALID_HANDLE);
        free(thread_loops[i].name);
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
    return close_ports(state);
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
        CASE(test_buffer_that_grows_to_the_returned_length),
        CASE(test_null_name_consumes_the_event),
        CASE(test_two_ports_with_one_buffer),
        CASE(test_two_ports_with_two_buffers),
        CASE(test_buffer_that_is_handed_between_threads),
        CASE(test_two_buffers_with_one_size),
        CASE(test_four_threads),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
