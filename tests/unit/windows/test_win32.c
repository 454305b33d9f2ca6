/* SPDX-License-Identifier: MIT */
/* The calls of windows.h and strsafe.h at their limits, through the library. */
#include "support/cluster.h"

#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>

#include <strsafe.h>
#include <windows.h>

#define MAX_WIDTH 65535 /* largest width and precision in a format */

#define EXPECT_FORMAT(expected, ...)                                                               \
    do {                                                                                           \
        WCHAR out_[64];                                                                            \
        assert_int_equal(StringCchPrintfW(out_, ARRAY_SIZE(out_), __VA_ARGS__), S_OK);             \
        assert_wide_equal(out_, expected);                                                         \
    } while (0)

static void test_sizes_of_arguments(void **state)
{
    EXPECT_FORMAT(L"-1 -32768 65536", L"%hhd %hd %d", 0x1ff, 0x18000, 0x10000);
    EXPECT_FORMAT(L"255 32768 65536", L"%hhu %hu %u", 0x1ff, 0x18000, 0x10000);
    EXPECT_FORMAT(L"-4294967298 -4294967298", L"%lld %zd", -0x100000002LL, (ssize_t)-0x100000002);
    EXPECT_FORMAT(L"100000002 0000000100000002", L"%zx %p", (size_t)0x100000002,
                  (void *)0x100000002);
    EXPECT_FORMAT(L"\u0416 \u0416 A", L"%c %lc %hc", 0x416, 0x416, 0x441);
    EXPECT_FORMAT(L"        7|         7|7  |", L"%9d|%10d|%--------------3d|", 7, 7, 7);
    EXPECT_FORMAT(L"a\ufffd", L"%hs", "a\xff");
}

static void test_widths_have_a_limit(void **state)
{
    static const struct {
        LPCWSTR format;
        int number;
        HRESULT result;
    } cases[] = {
        {L"%*d", MAX_WIDTH, STRSAFE_E_INSUFFICIENT_BUFFER},
        {L"%*d", MAX_WIDTH + 1, STRSAFE_E_INVALID_PARAMETER},
        {L"%*d", -MAX_WIDTH, STRSAFE_E_INSUFFICIENT_BUFFER},
        {L"%*d", -MAX_WIDTH - 1, STRSAFE_E_INVALID_PARAMETER},
        {L"%.*d", MAX_WIDTH, STRSAFE_E_INSUFFICIENT_BUFFER},
        {L"%.*d", MAX_WIDTH + 1, STRSAFE_E_INVALID_PARAMETER},
        {L"%\u0164", 1, STRSAFE_E_INVALID_PARAMETER},  /* its low byte is 'd' */
        {L"%\u012dd", 1, STRSAFE_E_INVALID_PARAMETER}, /* its low byte is '-' */
        {L"a%", 1, STRSAFE_E_INVALID_PARAMETER},
        {NULL, 1, STRSAFE_E_INVALID_PARAMETER},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        WCHAR out[4] = L"old";
        assert_int_equal(StringCchPrintfW(out, 4, cases[i].format, cases[i].number, 1),
                         cases[i].result);
        assert_int_equal(lstrlenW(out), cases[i].result == STRSAFE_E_INVALID_PARAMETER ? 0 : 3);
    }
}

static void test_output_that_fails(void **state)
{
    static const WCHAR lone[] = {'a', 0xd800, 0};
    char bytes[8] = "";
    FILE *memory = fmemopen(bytes, sizeof(bytes), "w"), *full = fopen("/dev/full", "we");
    assert_int_equal(clusport_fwprintf(memory, L"%n", NULL), -1);
    assert_int_equal(errno, EINVAL);
    assert_int_equal(clusport_fwprintf(memory, L"%*d", MAX_WIDTH + 1, 1), -1);
    assert_int_equal(errno, EOVERFLOW);
    assert_int_equal(clusport_fwprintf(memory, L"%s", lone), 2);
    fclose(memory);
    assert_string_equal(bytes, "a\xef\xbf\xbd");
    assert_int_equal(clusport_fwprintf(full, L"a"), -1);
    assert_int_equal(errno, ENOSPC);
    fclose(full);
}

static void test_strsafe_refuses_wrong_buffers(void **state)
{
    WCHAR out[4] = L"abc";
    const HRESULT results[] = {
        StringCchLengthW(out, 3, NULL),
        StringCchLengthW(out, 2, NULL),
        StringCchLengthW(NULL, 4, NULL),
        StringCchLengthW(out, STRSAFE_MAX_CCH + 1ULL, NULL),
        StringCchCatW(out, 3, L""),
        StringCchCopyW(NULL, 4, L""),
        StringCchCopyW(out, 4, NULL),
        StringCchCopyW(out, STRSAFE_MAX_CCH + 1ULL, L""),
        StringCchPrintfW(NULL, 4, L""),
        StringCchPrintfW(out, 0, L""),
        StringCchPrintfW(out, STRSAFE_MAX_CCH + 1ULL, L""),
    };
    for (size_t i = 0; i < ARRAY_SIZE(results); i++)
        if (results[i] != STRSAFE_E_INVALID_PARAMETER)
            fail_msg("call %zu returns %x", i, (unsigned)results[i]);
    assert_wide_equal(out, L"abc");
    assert_int_equal(StringCchLengthW(out, STRSAFE_MAX_CCH, NULL), S_OK);
    assert_int_equal(StringCchCopyW(out, STRSAFE_MAX_CCH, L"a"), S_OK);
    assert_int_equal(StringCchPrintfW(out, STRSAFE_MAX_CCH, L"b"), S_OK);

    assert_null(lstrcpyW(out, NULL));
    assert_null(lstrcpynW(out, NULL, 4));
    assert_null(lstrcpynW(NULL, L"a", 4));
    assert_true(lstrcmpW(out, NULL) > 0);
    assert_true(lstrcmpW((WCHAR[]){0xd800, 'a', 0}, (WCHAR[]){0xd800, 'b', 0}) < 0);
    assert_ptr_equal(lstrcpynW(out, L"a", 1), out);
    assert_wide_equal(out, L"");
}

static void test_conversions_check_their_arguments(void **state)
{
    WCHAR wide[2];
    char bytes[2];
    assert_int_equal(MultiByteToWideChar(CP_OEMCP, 0, "abc", 2, wide, 2), 2);
    assert_int_equal(WideCharToMultiByte(CP_THREAD_ACP, WC_NO_BEST_FIT_CHARS | WC_ERR_INVALID_CHARS,
                                         L"abc", 2, bytes, 2, NULL, NULL),
                     2);
    assert_int_equal(WideCharToMultiByte(CP_UTF8, 0, L"\U0010ffff", -1, NULL, 0, NULL, NULL), 5);
    assert_fails(MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, "a\xc3\xa4", 2, wide, 2),
                 ERROR_NO_UNICODE_TRANSLATION);
    assert_fails(MultiByteToWideChar(CP_UTF8, 1u << 20, "a", 1, wide, 2), ERROR_INVALID_PARAMETER);
    assert_fails(MultiByteToWideChar(CP_UTF8, 0, NULL, 1, wide, 2), ERROR_INVALID_PARAMETER);
    assert_fails(MultiByteToWideChar(CP_UTF8, 0, "a", 0, wide, 2), ERROR_INVALID_PARAMETER);
    assert_fails(MultiByteToWideChar(CP_UTF8, 0, "a", -2, wide, 2), ERROR_INVALID_PARAMETER);
    assert_fails(MultiByteToWideChar(CP_UTF8, 0, "a", 1, wide, -1), ERROR_INVALID_PARAMETER);
    assert_fails(MultiByteToWideChar(CP_UTF8, 0, "a", 1, NULL, 2), ERROR_INVALID_PARAMETER);
    assert_fails(WideCharToMultiByte(CP_UTF8, 0, NULL, 1, bytes, 2, NULL, NULL),
                 ERROR_INVALID_PARAMETER);
    assert_fails(WideCharToMultiByte(CP_UTF8, 0, L"a", 1, bytes, 2, NULL, &(BOOL){0}),
                 ERROR_INVALID_PARAMETER);
}

static void test_flags_of_messages(void **state)
{
    const DWORD system = FORMAT_MESSAGE_FROM_SYSTEM;
    char out[256];
    SetLastError(ERROR_MORE_DATA);
    assert_int_equal(errno, ERROR_MORE_DATA); /* .NET and JNA read it there */
    const DWORD length = FormatMessageA(system, NULL, ERROR_ACCESS_DENIED, 0, out, 256, NULL);
    assert_int_equal(FormatMessageA(system | FORMAT_MESSAGE_MAX_WIDTH_MASK, NULL,
                                    ERROR_ACCESS_DENIED, 0, out, 256, NULL),
                     length - 1);
    assert_string_equal(out + length - 2, " ");
    assert_int_equal(GetLastError(), ERROR_MORE_DATA);
    assert_fails(FormatMessageA(system, NULL, 0, 0, NULL, 256, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(FormatMessageA(system | 1u << 20, NULL, 0, 0, out, 256, NULL),
                 ERROR_INVALID_PARAMETER);
}

static void test_memory_grows_with_zeroes(void **state)
{
    BYTE *p = LocalAlloc(LMEM_FIXED, 2000);
    memset(p, 7, 2000);
    p = LocalReAlloc(p, 100, LMEM_ZEROINIT); /* the bytes behind it stay as they are */
    const size_t kept = malloc_usable_size(p);
    p = LocalReAlloc(p, 2000, LMEM_ZEROINIT);
    for (size_t i = 0; i < 2000; i++)
        assert_int_equal(p[i], i < kept ? 7 : 0);
    assert_fails(LocalReAlloc(p, 1, 1u << 20), ERROR_INVALID_PARAMETER);
    assert_fails(LocalAlloc(1u << 20, 1), ERROR_INVALID_PARAMETER);
    p = LocalReAlloc(p, 0, 0);
    assert_non_null(p);
    LocalFree(p);
}

static void test_the_library_is_loaded_by_its_windows_name(void **state)
{
    static const LPCWSTR names[] = {L"clusapi", L"ClusApi.DLL", L"C:\\Windows\\clusapi.dll",
                                    L"./clusapi"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        SetLastError(ERROR_SUCCESS);
        HMODULE library = LoadLibraryW(names[i]);
        assert_non_null(GetProcAddress(library, "OpenCluster"));
        assert_ok(GetLastError());
        assert_fails(GetProcAddress(library, NULL), ERROR_PROC_NOT_FOUND);
        assert_true(FreeLibrary(library));
    }
    assert_fails(LoadLibraryW(L"clusapi.exe"), ERROR_MOD_NOT_FOUND);
    assert_fails(GetProcAddress(NULL, "OpenCluster"), ERROR_PROC_NOT_FOUND);
}

static ULONGLONG steps_of(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (ULONGLONG)t.tv_sec * 10000000 + (ULONGLONG)t.tv_nsec / 100;
}

static ULONGLONG steps_since_1970(FILETIME t)
{
    return ((ULONGLONG)t.dwHighDateTime << 32 | t.dwLowDateTime) - 116444736000000000;
}

static void test_clocks(void **state)
{
    const ULONGLONG boot = steps_of(CLOCK_BOOTTIME), wall = steps_of(CLOCK_REALTIME);
    const FILETIME june_2021 = {0, 0x01d76000};
    FILETIME t;
    SYSTEMTIME local;
    GetSystemTimeAsFileTime(&t);
    assert_in_range(steps_since_1970(t), wall, steps_of(CLOCK_REALTIME));
    Sleep(3);
    const ULONGLONG ticks = GetTickCount64();
    assert_in_range(ticks, boot / 10000 + 3, steps_of(CLOCK_BOOTTIME) / 10000);

    setenv("TZ", "AAA-5BBB,M3.5.0,M10.5.0", 1);
    tzset();
    assert_true(FileTimeToLocalFileTime(&june_2021, &t));
    assert_int_equal(steps_since_1970(t) - steps_since_1970(june_2021), 6 * 36000000000);
    setenv("TZ", "AAA-5", 1);
    tzset();
    GetLocalTime(&local);
    assert_in_range((local.wHour + 24 - wall / 36000000000 % 24) % 24, 5, 6);
    assert_fails(FileTimeToSystemTime(NULL, &local), ERROR_INVALID_PARAMETER);
    assert_fails(FileTimeToSystemTime(&t, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(FileTimeToLocalFileTime(&t, NULL), ERROR_INVALID_PARAMETER);
}

static void test_no_wait_ends_early(void **state)
{
    HANDLE never = CreateEventW(NULL, FALSE, FALSE, NULL);
    for (BOOL all = FALSE; all <= TRUE; all++) {
        const DWORD ms = all ? 20 : 1010;
        const ULONGLONG before = steps_of(CLOCK_MONOTONIC);
        assert_int_equal(WaitForMultipleObjects(1, &never, all, ms), WAIT_TIMEOUT);
        assert_true(steps_of(CLOCK_MONOTONIC) - before >= ms * 10000ULL);
    }
    CloseHandle(never);
}

static void test_the_most_objects_of_a_wait(void **state)
{
    HANDLE events[MAXIMUM_WAIT_OBJECTS + 1], unset = CreateEventW(NULL, TRUE, FALSE, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(events); i++)
        events[i] = unset;
    HANDLE set = events[MAXIMUM_WAIT_OBJECTS - 1] = CreateEventW(NULL, TRUE, TRUE, NULL);
    assert_int_equal(WaitForMultipleObjects(MAXIMUM_WAIT_OBJECTS, events, FALSE, 0),
                     WAIT_OBJECT_0 + MAXIMUM_WAIT_OBJECTS - 1);
    assert_int_equal(WaitForMultipleObjects(MAXIMUM_WAIT_OBJECTS + 1, events, FALSE, 0),
                     WAIT_FAILED);
    assert_int_equal(GetLastError(), ERROR_INVALID_PARAMETER);
    CloseHandle(set);
    CloseHandle(unset);
}

static DWORD WINAPI measure_stack(LPVOID ret_size)
{
    pthread_attr_t attributes;
    int detached = 0;
    pthread_getattr_np(pthread_self(), &attributes);
    pthread_attr_getstacksize(&attributes, ret_size);
    pthread_attr_getdetachstate(&attributes, &detached);
    pthread_attr_destroy(&attributes);
    return detached == PTHREAD_CREATE_DETACHED;
}

static void test_a_thread_has_its_stack(void **state)
{
    const size_t wanted = 40u << 20;
    size_t size = 0;
    DWORD is_detached = FALSE;
    HANDLE thread = CreateThread(NULL, wanted, measure_stack, &size, 0, NULL);
    assert_int_equal(WaitForSingleObject(thread, INFINITE), WAIT_OBJECT_0);
    assert_true(size >= wanted);
    assert_true(GetExitCodeThread(thread, &is_detached));
    assert_int_equal(is_detached, TRUE);
    assert_fails(GetExitCodeThread(thread, NULL), ERROR_INVALID_PARAMETER);
    assert_true(CloseHandle(thread));
    assert_fails(GetExitCodeThread(thread, &is_detached), ERROR_INVALID_HANDLE);
    assert_fails(CreateThread(NULL, SIZE_MAX, measure_stack, &size, 0, NULL),
                 ERROR_NOT_ENOUGH_MEMORY);
}

static size_t stack_for(size_t wanted, DWORD flags)
{
    size_t size = 0;
    HANDLE thread = CreateThread(NULL, wanted, measure_stack, &size, flags, NULL);
    assert_int_equal(WaitForSingleObject(thread, INFINITE), WAIT_OBJECT_0);
    CloseHandle(thread);
    return size;
}

/* The C library may reuse a somewhat larger stack, and sanitizers add to it. */
static void test_only_a_reservation_makes_a_stack_smaller(void **state)
{
    pthread_attr_t before, changed;
    const size_t usual = 16u << 20, small = 256u << 10;
    pthread_getattr_default_np(&before);
    pthread_attr_init(&changed);
    pthread_attr_setstacksize(&changed, small); /* as small as with musl */
    pthread_setattr_default_np(&changed);
    assert_true(stack_for(0, 0) >= 1u << 20);
    pthread_attr_setstacksize(&changed, usual);
    pthread_setattr_default_np(&changed);
    assert_true(stack_for(small, 0) >= usual);
    assert_true(stack_for(0, STACK_SIZE_PARAM_IS_A_RESERVATION) >= usual);
    assert_in_range(stack_for(1, STACK_SIZE_PARAM_IS_A_RESERVATION), 64u << 10, usual / 2);
    assert_in_range(stack_for(small, STACK_SIZE_PARAM_IS_A_RESERVATION), small, usual / 2);
    pthread_setattr_default_np(&before);
    pthread_attr_destroy(&before);
    pthread_attr_destroy(&changed);
}

static int lowest_free_descriptor(void)
{
    _cleanup_close_ int fd = dup(STDERR_FILENO);
    return fd;
}

static void test_events_and_threads_need_a_descriptor(void **state)
{
    const int fd = lowest_free_descriptor();
    struct rlimit limit;
    HANDLE event = CreateEventW(NULL, TRUE, FALSE, NULL);
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    assert_true(ResetEvent(event)); /* must not block, although the event is not set */
    CloseHandle(event);
    assert_null(CreateThread(NULL, SIZE_MAX, measure_stack, NULL, 0, NULL));
    assert_int_equal(lowest_free_descriptor(), fd);

    getrlimit(RLIMIT_NOFILE, &limit);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)fd, limit.rlim_max});
    assert_fails(CreateEventW(NULL, TRUE, FALSE, NULL), ERROR_NOT_ENOUGH_MEMORY);
    assert_fails(CreateThread(NULL, 0, measure_stack, NULL, 0, NULL), ERROR_NOT_ENOUGH_MEMORY);
    setrlimit(RLIMIT_NOFILE, &limit);
}

/* Runs a function in a child, and returns its status as waitpid() does. */
static int status_of(int (*function)(void))
{
    int status = -1;
    const pid_t child = fork();
    if (child == 0)
        _exit(function());
    waitpid(child, &status, 0);
    return status;
}

static HANDLE event_of_parent;

static int use_event_of_parent(void)
{
    HANDLE own = CreateEventW(NULL, TRUE, FALSE, NULL);
    return !SetEvent(own) || SetEvent(event_of_parent);
}

static int create_event_and_fork(void)
{
    event_of_parent = CreateEventW(NULL, TRUE, FALSE, NULL);
    return status_of(use_event_of_parent) != 0;
}

static void test_a_child_has_no_handle_of_its_parent(void **state)
{
    assert_int_equal(status_of(create_event_and_fork), 0);
}

/* The handlers write their letter here, followed by the number of the event. */
static int handled[2];

static BOOL note_event(char letter, DWORD event)
{
    return write(handled[1], (char[]){letter, (char)('0' + event)}, 2) == 2;
}

static BOOL WINAPI accept_event(DWORD event)
{
    return note_event('a', event);
}

static BOOL WINAPI refuse_event(DWORD event)
{
    return !note_event('r', event);
}

static _Noreturn void await_end_by(int signal)
{
    raise(signal);
    for (;;)
        pause();
}

static int end_by_interrupt(void)
{
    await_end_by(SIGINT);
}

static int refuse_an_interrupt(void)
{
    SetConsoleCtrlHandler(accept_event, TRUE);
    SetConsoleCtrlHandler(refuse_event, TRUE);
    if (status_of(end_by_interrupt) != SIGINT) /* a child has no handlers */
        return 1;
    SetConsoleCtrlHandler(accept_event, FALSE);
    if (SetConsoleCtrlHandler(accept_event, FALSE) || GetLastError() != ERROR_INVALID_PARAMETER)
        return 1;
    await_end_by(SIGINT);
}

static int accept_all_but_an_interrupt(void)
{
    SetConsoleCtrlHandler(refuse_event, TRUE);
    SetConsoleCtrlHandler(accept_event, TRUE);
    SetConsoleCtrlHandler(NULL, TRUE);
    raise(SIGINT);
    raise(SIGQUIT);
    await_end_by(SIGHUP);
}

static int refuse_a_shutdown(void)
{
    SetConsoleCtrlHandler(refuse_event, TRUE);
    await_end_by(SIGTERM);
}

/* A child that sets a handler gets its own signals, and calls none of its parent's handlers. */
static int start_a_child_with_a_handler(void)
{
    SetConsoleCtrlHandler(accept_event, TRUE);
    if (status_of(refuse_a_shutdown) != SIGTERM)
        return 1;
    await_end_by(SIGHUP);
}

static int run_as_under_nohup(void)
{
    signal(SIGHUP, SIG_IGN);
    SetConsoleCtrlHandler(accept_event, TRUE);
    raise(SIGHUP);
    await_end_by(SIGTERM);
}

/* SIGUSR1 is the program's own matter, and stays pending. */
static int start_with_blocked_and_pending_signals(void)
{
    sigset_t blocked;
    sigfillset(&blocked);
    sigdelset(&blocked, SIGALRM);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    kill(getpid(), SIGUSR1);
    kill(getpid(), SIGTERM);
    SetConsoleCtrlHandler(accept_event, TRUE);
    await_end_by(SIGUSR1);
}

static int run_as_a_background_job(void)
{
    signal(SIGINT, SIG_IGN);
    SetConsoleCtrlHandler(accept_event, TRUE);
    raise(SIGINT);
    SetConsoleCtrlHandler(NULL, FALSE);
    raise(SIGINT);
    await_end_by(SIGTERM);
}

/* The signal usually arrives before the child has returned from fork(). */
static int terminate_new_children(void)
{
    SetConsoleCtrlHandler(accept_event, TRUE);
    for (int i = 0, status; i < 20; i++) {
        const pid_t child = fork();
        if (child == 0)
            _exit((int)sleep(20));
        if (child < 0 || kill(child, SIGTERM) < 0 || waitpid(child, &status, 0) < 0 ||
            status != SIGTERM)
            return 1;
    }
    await_end_by(SIGHUP);
}

static void test_handlers_decide_whether_the_program_ends(void **state)
{
    static const struct {
        int (*program)(void);
        int signal;
        const char *calls;
    } cases[] = {{refuse_an_interrupt, SIGINT, "r0"},
                 {accept_all_but_an_interrupt, SIGHUP, "a1a2"},
                 {start_a_child_with_a_handler, SIGHUP, "r6a2"},
                 {start_with_blocked_and_pending_signals, SIGTERM, "a6"},
                 {run_as_a_background_job, SIGTERM, "a0a6"},
                 {terminate_new_children, SIGHUP, "a2"},
                 {run_as_under_nohup, SIGTERM, "a6"}};
    signal(SIGINT, SIG_DFL); /* a shell ignores some signals for its jobs in the background */
    signal(SIGQUIT, SIG_DFL);
    signal(SIGHUP, SIG_DFL);
    assert_return_code(pipe2(handled, O_NONBLOCK), errno);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char calls[16] = "";
        assert_int_equal(status_of(cases[i].program), cases[i].signal);
        assert_true(read(handled[0], calls, sizeof(calls) - 1) > 0);
        assert_string_equal(calls, cases[i].calls);
    }
}

/* If this process does not end, the test runner's SIGTERM cannot end it either. */
static int refuse_a_shutdown_as_process_1(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    return getpid() == 1 ? refuse_a_shutdown() : 1;
}

static int start_a_container(void)
{
    if (unshare(CLONE_NEWPID) < 0)
        return 77;
    const int status = status_of(refuse_a_shutdown_as_process_1);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

static void test_process_1_ends_after_its_handlers(void **state)
{
    char calls[16] = "";
    assert_return_code(pipe2(handled, O_NONBLOCK), errno);
    const int status = status_of(start_a_container);
    if (WEXITSTATUS(status) == 77) {
        print_message("only root can start a container\n");
        skip();
    }
    assert_int_equal(WEXITSTATUS(status), 128 + SIGTERM);
    assert_true(read(handled[0], calls, sizeof(calls) - 1) > 0);
    assert_string_equal(calls, "r6");
}

static void test_the_computer_name_is_the_host_name_up_to_a_dot(void **state)
{
    WCHAR name[HOST_NAME_MAX + 1];
    char longest[HOST_NAME_MAX];
    DWORD size = ARRAY_SIZE(name);
    if (unshare(CLONE_NEWUTS) < 0) {
        print_message("only root can set a host name of its own\n");
        skip();
    }
    memset(longest, 'a', sizeof(longest));
    assert_return_code(sethostname(longest, sizeof(longest)), errno);
    assert_true(GetComputerNameW(name, &size));
    assert_int_equal(size, HOST_NAME_MAX);
    assert_return_code(sethostname("one.example", strlen("one.example")), errno);
    assert_true(GetComputerNameW(name, &size));
    assert_int_equal(size, 3);
    assert_memory_equal(name, L"one", sizeof(L"one"));
}

static int use_descriptor_0(void)
{
    size_t size;
    close(STDIN_FILENO);
    HANDLE event = CreateEventW(NULL, TRUE, TRUE, NULL);
    if (WaitForSingleObject(event, 0) != WAIT_OBJECT_0 || !CloseHandle(event))
        return 1;
    return WaitForSingleObject(CreateThread(NULL, 0, measure_stack, &size, 0, NULL), INFINITE) !=
           WAIT_OBJECT_0;
}

static void test_a_program_without_standard_input_can_wait(void **state)
{
    assert_int_equal(status_of(use_descriptor_0), 0);
}

static int slow_pipe[2];

static void ignore_signal(int)
{
}

static void *print_numbers(void *text)
{
    FILE *file = fdopen(slow_pipe[1], "w");
    const int length = clusport_fwprintf(file, L"%hs", (char *)text);
    fclose(file);
    return length == (int)strlen(text) ? text : NULL;
}

/* A signal cuts a write to a full pipe short, or makes it fail with EINTR. */
static void test_interrupted_output_is_complete(void **state)
{
    static char text[40001], received[2 * sizeof(text)];
    struct sigaction before;
    void *result;
    size_t size = 0;
    for (size_t i = 0; i < sizeof(text) / 5; i++)
        snprintf(text + 5 * i, 6, "%04u ", (unsigned)i % 10000);
    assert_return_code(pipe(slow_pipe), errno);
    assert_return_code(fcntl(slow_pipe[1], F_SETPIPE_SZ, 4096), errno);
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = ignore_signal}, &before);
    pthread_t thread = start_pthread(print_numbers, text);
    for (ssize_t n; (n = read(slow_pipe[0], received + size, 256)) > 0;) {
        size += (size_t)n;
        assert_true(size < sizeof(text));
        pthread_kill(thread, SIGUSR1);
        sched_yield();
    }
    assert_int_equal(pthread_join(thread, &result), 0);
    sigaction(SIGUSR1, &before, NULL);
    close(slow_pipe[0]);
    assert_ptr_equal(result, text);
    assert_true(strcmp(received, text) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sizes_of_arguments),
        cmocka_unit_test(test_widths_have_a_limit),
        cmocka_unit_test(test_output_that_fails),
        cmocka_unit_test(test_strsafe_refuses_wrong_buffers),
        cmocka_unit_test(test_conversions_check_their_arguments),
        cmocka_unit_test(test_flags_of_messages),
        cmocka_unit_test(test_memory_grows_with_zeroes),
        cmocka_unit_test(test_the_library_is_loaded_by_its_windows_name),
        cmocka_unit_test(test_clocks),
        cmocka_unit_test(test_no_wait_ends_early),
        cmocka_unit_test(test_the_most_objects_of_a_wait),
        cmocka_unit_test(test_events_and_threads_need_a_descriptor),
        cmocka_unit_test(test_a_child_has_no_handle_of_its_parent),
        cmocka_unit_test(test_a_program_without_standard_input_can_wait),
        cmocka_unit_test(test_handlers_decide_whether_the_program_ends),
        cmocka_unit_test(test_process_1_ends_after_its_handlers),
        cmocka_unit_test(test_interrupted_output_is_complete),
        /* The last one, because its thread may still be ending when another test forks. */
        cmocka_unit_test(test_a_thread_has_its_stack),
        cmocka_unit_test(test_only_a_reservation_makes_a_stack_smaller),
        cmocka_unit_test(test_the_computer_name_is_the_host_name_up_to_a_dot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
