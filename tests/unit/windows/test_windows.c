/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>

#include "base/macro.h"
#include "strsafe.h"
#include "support/test.h"
#include "windows/handles.h"
#include "windows/wide.h"

static_assert(sizeof(INT64) == 8 && (INT64)-1 < 0 && (UINT64)-1 > 0, "INT64, UINT64");

/* Checks that a call fails, and sets the last error itself. */
#define assert_failure(has_failed, error)                                                          \
    assert_int_equal((SetLastError(0), (has_failed)) ? GetLastError() : 0, error)

static void *other_thread(void *argument)
{
    *(DWORD *)argument = GetLastError();
    SetLastError(ERROR_GROUP_NOT_FOUND);
    return NULL;
}

static void test_last_error_is_the_threads_own(void **)
{
    pthread_t t;
    DWORD there = 1234;

    SetLastError(ERROR_MORE_DATA);
    assert_int_equal(pthread_create(&t, NULL, other_thread, &there), 0);
    pthread_join(t, NULL);
    assert_int_equal(there, 0);
    assert_int_equal(GetLastError(), ERROR_MORE_DATA);
}

static int sign(int n)
{
    return (n > 0) - (n < 0);
}

static void test_text(void **)
{
    WCHAR out[4] = {'x', 'x', 'x', 'x'};

    assert_int_equal(lstrcmpi(L"Physical Disk", L"PHYSICAL DISK"), 0);
    assert_int_equal(lstrcmpi(L"Gro\u00df \u00c4rger", L"GRO\u00df \u00e4RGER"), 0);
    assert_int_equal(lstrcmpi(L"\u0416\u0430\u0431\u0430", L"\u0436\u0410\u0411\u0410"), 0);
    assert_int_equal(lstrcmpi(L"\U00010400", L"\U00010428"), 0);
    assert_int_not_equal(lstrcmp(L"a", L"A"), 0);
    assert_int_equal(sign(lstrcmpi(L"Disk", L"Disk 1")), -1);
    assert_int_equal(sign(lstrcmpi(L"disk b", L"Disk A")), 1);
    assert_int_equal(sign(lstrcmp(L"\uff5e", L"\U00010000")), -1);
    assert_int_equal(lstrcmpi(NULL, NULL), 0);
    assert_int_equal(sign(lstrcmpi(NULL, L"")), -1);
    assert_int_equal(lstrlen(NULL), 0);
    assert_int_equal(lstrlen(L"abc"), 3);
    assert_ptr_equal(lstrcpyn(out, L"abcdef", 3), out);
    assert_int_equal(out[1], 'b');
    assert_int_equal(out[2], 0);
    assert_int_equal(out[3], 'x');
    assert_null(lstrcpyn(out, L"abc", 0));
    assert_null(lstrcpy(NULL, L"abc"));
    lstrcpy(out, L"xyz");
    assert_int_equal(lstrcmp(out, L"xyz"), 0);
    out[1] = 0;
    assert_int_equal(lstrcmp(lstrcat(out, L"yz"), L"xyz"), 0);
    assert_int_equal(wcscpy_s(out, 4, L"abcd"), ERANGE);
    assert_int_equal(out[0], 0);
    assert_int_equal(wcscpy_s(out, 4, L"ab"), 0);
    assert_int_equal(wcscat_s(out, 4, L"cd"), ERANGE);
    assert_int_equal(wcscat_s(out, 4, L"c"), 0);
    assert_int_equal(lstrcmp(out, L"abc"), 0);
    assert_int_equal(wcsncpy_s(out, 4, L"vwxyz", 4), ERANGE);
    assert_int_equal(out[0], 0);
    assert_int_equal(wcsncpy_s(out, 4, L"vwxyz", _TRUNCATE), STRUNCATE);
    assert_int_equal(lstrcmp(out, L"vwx"), 0);
    assert_int_equal(wcsncpy_s(out, 4, L"vwxyz", 2), 0);
    assert_int_equal(lstrcmp(out, L"vw"), 0);
}

static void test_conversion(void **)
{
    const char *text = "Gro\xc3\x9f \xf0\x90\x90\x80";
    const size_t length = sizeof(WCHAR) == 2 ? 7 : 6;
    WCHAR bad[] = {'a', 0xd800, 'b', 0};
    _cleanup_(buffer_fini) struct buffer wide = {0};
    char *back = NULL;

    assert_int_equal(wide_append(&wide, text, true), 0);
    assert_int_equal(wide_length((WCHAR *)(void *)wide.data), length);
    assert_int_equal(wide_to_utf8((WCHAR *)(void *)wide.data, &back), 0);
    assert_string_equal(back, text);
    free(back);
    back = (char *)bad;
    assert_int_equal(wide_to_utf8(bad, &back), -EILSEQ);
    assert_ptr_equal(back, bad);
    assert_int_equal(wide_append(&wide, "\xc3(", true), -EILSEQ);
    assert_int_equal(wide_to_utf8(NULL, &back), 0);
    assert_null(back);
}

static void test_giving(void **)
{
    WCHAR out[6] = {'?', '?', '?', '?', '?', '?'};
    DWORD n = 6;

    assert_int_equal(wide_copy_to_caller("Disk1", out, &n), ERROR_SUCCESS);
    assert_int_equal(n, 5);
    assert_int_equal(lstrcmp(out, L"Disk1"), 0);
    /* 5: no capacity for the NUL. */
    assert_int_equal(wide_copy_to_caller("Disk1", out, &n), ERROR_MORE_DATA);
    assert_int_equal(n, 5);
    assert_int_equal(lstrcmp(out, L"Disk"), 0);
    n = 0;
    out[0] = '!';
    assert_int_equal(wide_copy_to_caller("Disk1", out, &n), ERROR_MORE_DATA);
    assert_int_equal(n, 5);
    assert_int_equal(out[0], '!');
    n = 0;
    assert_int_equal(wide_copy_to_caller("Disk1", NULL, &n), ERROR_SUCCESS);
    assert_int_equal(n, 5);
    n = 1;
    assert_int_equal(wide_copy_to_caller(NULL, out, &n), ERROR_SUCCESS);
    assert_int_equal(n, 0);
    assert_int_equal(out[0], 0);
    assert_int_equal(wide_copy_to_caller("x", out, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(wide_copy_to_caller("x", NULL, NULL), ERROR_SUCCESS);
    /* U+1F600 takes two units if they have 16 bits. */
    const DWORD length = sizeof(WCHAR) == 2 ? 4 : 3;
    n = length;
    assert_int_equal(wide_copy_to_caller("a\U0001F600z", out, &n), ERROR_MORE_DATA);
    assert_int_equal(n, length);
    n = length + 1;
    assert_int_equal(wide_copy_to_caller("a\U0001F600z", out, &n), ERROR_SUCCESS);
    assert_int_equal(n, length);
    assert_memory_equal(out, L"a\U0001F600z", (length + 1) * sizeof(WCHAR));
}

static void test_computer_name(void **)
{
    WCHAR name[MAX_COMPUTERNAME_LENGTH + 1];
    DWORD n = MAX_COMPUTERNAME_LENGTH + 1, length;

    assert_true(GetComputerName(name, &n));
    assert_int_equal(n, lstrlen(name));
    assert_true(n > 0);
    length = n;
    n = length; /* one too few */
    assert_failure(!GetComputerName(name, &n), ERROR_BUFFER_OVERFLOW);
    assert_int_equal(n, length + 1);
    assert_failure(!GetComputerName(NULL, &n), ERROR_INVALID_PARAMETER);
}

static void test_memory(void **)
{
    unsigned char *p = LocalAlloc(LPTR, 1000), sum = 0;

    assert_non_null(p);
    for (int i = 0; i < 1000; i++)
        sum |= p[i];
    assert_int_equal(sum, 0);
    memset(p, 0xaa, 1000);
    p = LocalReAlloc(p, 100000, LMEM_ZEROINIT | LMEM_MOVEABLE);
    assert_non_null(p);
    assert_int_equal(p[999], 0xaa);
    for (int i = 2000; i < 100000; i++)
        sum |= p[i];
    assert_int_equal(sum, 0);
    assert_null(LocalFree(p));
    assert_null(LocalFree(NULL));
    assert_failure(!LocalAlloc(0x8000, 1), ERROR_INVALID_PARAMETER);
    assert_failure(!LocalAlloc(LPTR, (SIZE_T)-1), ERROR_NOT_ENOUGH_MEMORY);
    assert_null(LocalReAlloc(NULL, 1, 0));

    p = HeapAlloc(GetProcessHeap(), HEAP_ZERO_MEMORY, 10);
    assert_int_equal(p[9], 0);
    assert_true(HeapFree(GetProcessHeap(), 0, HeapReAlloc(GetProcessHeap(), 0, p, 20)));
}

static void test_times(void **)
{
    /* 2024-02-29 23:59:58.123, a Thursday */
    const ULARGE_INTEGER leap_day = {.QuadPart = 133537247981230000};
    const FILETIME at = {leap_day.LowPart, leap_day.HighPart}, bad = {0, 0x80000000};
    FILETIME local;
    SYSTEMTIME t;

    assert_true(FileTimeToSystemTime(&at, &t));
    assert_memory_equal(&t, (&(SYSTEMTIME){2024, 2, 4, 29, 23, 59, 58, 123}), sizeof t);
    setenv("TZ", "XYZ-2", 1);
    tzset();
    assert_true(FileTimeToLocalFileTime(&at, &local) && FileTimeToSystemTime(&local, &t));
    assert_memory_equal(&t, (&(SYSTEMTIME){2024, 3, 5, 1, 1, 59, 58, 123}), sizeof t);
    assert_failure(!FileTimeToSystemTime(&bad, &t), ERROR_INVALID_PARAMETER);
    assert_false(FileTimeToLocalFileTime(NULL, &local));

    GetSystemTimeAsFileTime(&local);
    assert_true(local.dwHighDateTime > at.dwHighDateTime);
    GetLocalTime(&t);
    assert_true(t.wYear > 2024);
    unsetenv("TZ");
}

static void test_libraries(void **)
{
    assert_failure(!LoadLibrary(L"ntdsapi.dll"), ERROR_MOD_NOT_FOUND);
    assert_null(LoadLibrary(NULL));
    assert_failure(!GetProcAddress(NULL, "OpenCluster"), ERROR_PROC_NOT_FOUND);
    assert_failure(!FreeLibrary(NULL), ERROR_INVALID_HANDLE);
}

static void test_messages(void **)
{
    const DWORD flags = FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_IGNORE_INSERTS;
    WCHAR text[200], *allocated = NULL;
    DWORD n;

    n = FormatMessage(flags, NULL, ERROR_GROUP_NOT_FOUND, 0, text, 200, NULL);
    assert_true(n > 2);
    assert_int_equal(n, lstrlen(text));
    assert_int_equal(lstrcmp(text + n - 2, L"\r\n"), 0);
    assert_failure(!FormatMessage(flags, NULL, ERROR_GROUP_NOT_FOUND, 0, text, n, NULL),
                   ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(FormatMessage(flags | FORMAT_MESSAGE_ALLOCATE_BUFFER, NULL,
                                   ERROR_GROUP_NOT_FOUND, 0, (LPWSTR)(void *)&allocated, 0, NULL),
                     n);
    assert_int_equal(lstrcmp(allocated, text), 0);
    LocalFree(allocated);
    char narrow[200], *narrow_allocated = NULL;
    assert_int_equal(FormatMessageA(flags, NULL, ERROR_GROUP_NOT_FOUND, 0, narrow, 200, NULL), n);
    for (DWORD i = 0; i <= n; i++)
        assert_int_equal(narrow[i], text[i]);
    assert_failure(!FormatMessageA(flags, NULL, ERROR_GROUP_NOT_FOUND, 0, narrow, n, NULL),
                   ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(FormatMessageA(flags | FORMAT_MESSAGE_ALLOCATE_BUFFER, NULL,
                                    ERROR_GROUP_NOT_FOUND, 0, (LPSTR)&narrow_allocated, 0, NULL),
                     n);
    assert_string_equal(narrow_allocated, narrow);
    LocalFree(narrow_allocated);
    assert_failure(!FormatMessageA(flags, NULL, 0x0badcafe, 0, narrow, 200, NULL),
                   ERROR_MR_MID_NOT_FOUND);
    assert_failure(!FormatMessage(flags, NULL, 0x0badcafe, 0, text, 200, NULL),
                   ERROR_MR_MID_NOT_FOUND);
    assert_failure(!FormatMessage(0, NULL, 5, 0, text, 200, NULL), ERROR_INVALID_PARAMETER);
}

/* CloseHandle needs all kinds of handles, and so the whole library. */
static bool close_kind(HANDLE handle, enum lib_handle_kind kind)
{
    struct handle_object *o = lib_handle_remove(handle, kind);
    handle_unref(o);
    return o != NULL;
}

static bool close_thread(HANDLE thread)
{
    return close_kind(thread, LIB_HANDLE_THREAD);
}

static DWORD WINAPI read_a_byte(LPVOID parameter)
{
    char c = 0;

    return read(*(int *)parameter, &c, 1) == 1 ? (DWORD)c : 0;
}

static void test_threads(void **)
{
    DWORD code = 0, id = 0;
    int pipes[2];
    HANDLE t;

    assert_int_equal(pipe(pipes), 0);
    t = CreateThread(NULL, 1 << 20, read_a_byte, &pipes[0], 0, &id);
    assert_non_null(t);
    assert_int_not_equal(id, 0);
    assert_true(GetExitCodeThread(t, &code));
    assert_int_equal(code, STILL_ACTIVE);
    assert_int_equal(WaitForSingleObject(t, 0), WAIT_TIMEOUT);
    assert_int_equal(WaitForSingleObject(t, 20), WAIT_TIMEOUT);
    assert_int_equal(write(pipes[1], "*", 1), 1);
    assert_int_equal(WaitForSingleObject(t, INFINITE), WAIT_OBJECT_0);
    assert_true(GetExitCodeThread(t, &code));
    assert_int_equal(code, '*');
    assert_true(close_thread(t));
    assert_false(close_thread(t));
    assert_int_equal(WaitForSingleObject(t, 0), WAIT_FAILED);
    assert_false(GetExitCodeThread(INVALID_HANDLE_VALUE, &code));
    assert_failure(!CreateThread(NULL, 0, read_a_byte, NULL, 4, NULL), ERROR_NOT_SUPPORTED);
    assert_failure(!CreateThread(NULL, 0, NULL, NULL, 0, NULL), ERROR_INVALID_PARAMETER);

    close(pipes[0]);
    close(pipes[1]);
}

static DWORD WINAPI echo_a_byte(LPVOID parameter)
{
    const int *fds = parameter;
    char c = 0;

    return read(fds[0], &c, 1) == 1 && write(fds[1], &c, 1) == 1;
}

static void test_closing_a_handle_does_not_end_its_thread(void **)
{
    static int fds[2]; /* the thread may still hold them when this returns */
    int in[2], out[2];
    char c = 0;

    assert_int_equal(pipe(in), 0);
    assert_int_equal(pipe(out), 0);
    fds[0] = in[0];
    fds[1] = out[1];
    assert_true(close_thread(CreateThread(NULL, 0, echo_a_byte, fds, 0, NULL)));
    assert_int_equal(write(in[1], "+", 1), 1);
    assert_int_equal(read(out[0], &c, 1), 1);
    assert_int_equal(c, '+');
    close(in[1]);
    close(out[0]);
}

struct pipe_event {
    struct lib_event e;
    int fd;
    bool released;
};

static int pipe_event_fd(struct lib_event *e)
{
    return container_of(e, struct pipe_event, e)->fd;
}

static void pipe_event_release(struct handle_object *o)
{
    container_of(o, struct pipe_event, e.o)->released = true;
}

static void test_events(void **)
{
    struct pipe_event event = {.e.fd = pipe_event_fd};
    int pipes[2];
    void *h;

    assert_int_equal(pipe(pipes), 0);
    event.fd = pipes[0];
    assert_int_equal(lib_handle_insert(&event.e.o, LIB_HANDLE_EVENT, pipe_event_release, &h), 0);
    assert_int_equal(WaitForSingleObject(h, 0), WAIT_TIMEOUT);
    assert_int_equal(WaitForSingleObject(h, 10), WAIT_TIMEOUT);
    assert_int_equal(write(pipes[1], "*", 1), 1);
    assert_int_equal(WaitForSingleObject(h, INFINITE), WAIT_OBJECT_0);
    assert_int_equal(WaitForSingleObject(h, INFINITE), WAIT_OBJECT_0); /* level-triggered */
    assert_int_equal(WaitForSingleObject(h, 0), WAIT_OBJECT_0);
    assert_null(lib_handle_acquire(h, LIB_HANDLE_PORT));
    handle_unref(lib_handle_remove(h, LIB_HANDLE_EVENT));
    assert_true(event.released);
    assert_int_equal(WaitForSingleObject(h, 0), WAIT_FAILED);
    close(pipes[0]);
    close(pipes[1]);
}

static DWORD WINAPI set_event(LPVOID event)
{
    return (DWORD)SetEvent(event);
}

static void test_waiting_for_several(void **)
{
    HANDLE once = CreateEvent(NULL, FALSE, FALSE, NULL),
           stays = CreateEvent(NULL, TRUE, TRUE, NULL);
    HANDLE both[] = {once, stays}, twice[] = {once, once}, thread;

    assert_int_equal(WaitForMultipleObjects(2, both, FALSE, INFINITE), WAIT_OBJECT_0 + 1);
    assert_int_equal(WaitForMultipleObjects(2, both, TRUE, 0), WAIT_TIMEOUT);
    assert_int_equal(WaitForMultipleObjects(2, both, TRUE, 10), WAIT_TIMEOUT);
    assert_true(SetEvent(once));
    assert_true(SetEvent(once));
    assert_int_equal(WaitForMultipleObjects(2, both, FALSE, 0), WAIT_OBJECT_0);
    assert_int_equal(WaitForSingleObject(once, 0), WAIT_TIMEOUT); /* the wait has reset it */
    thread = CreateThread(NULL, 0, set_event, once, 0, NULL);
    assert_int_equal(WaitForMultipleObjects(2, both, TRUE, INFINITE), WAIT_OBJECT_0);
    assert_int_equal(WaitForSingleObject(once, 0), WAIT_TIMEOUT);
    assert_int_equal(WaitForMultipleObjects(2, (HANDLE[]){once, thread}, FALSE, INFINITE), 1);
    assert_true(ResetEvent(stays));
    assert_int_equal(WaitForSingleObject(stays, 0), WAIT_TIMEOUT);

    assert_failure(WaitForMultipleObjects(2, twice, TRUE, 0) == WAIT_FAILED,
                   ERROR_INVALID_PARAMETER);
    assert_int_equal(WaitForMultipleObjects(0, both, FALSE, 0), WAIT_FAILED);
    assert_int_equal(WaitForMultipleObjects(MAXIMUM_WAIT_OBJECTS + 1, both, FALSE, 0), WAIT_FAILED);
    assert_int_equal(WaitForMultipleObjects(2, NULL, FALSE, 0), WAIT_FAILED);
    assert_failure(!SetEvent(thread), ERROR_INVALID_HANDLE);
    assert_failure(!CreateEvent(NULL, FALSE, FALSE, L"name"), ERROR_NOT_SUPPORTED);
    close_thread(thread);
    assert_true(close_kind(once, LIB_HANDLE_SYNC));
    assert_failure(WaitForMultipleObjects(2, both, FALSE, 0) == WAIT_FAILED, ERROR_INVALID_HANDLE);
    assert_true(close_kind(stays, LIB_HANDLE_SYNC));
}

static DWORD WINAPI try_to_enter(LPVOID section)
{
    BOOL entered = TryEnterCriticalSection(section);

    if (entered)
        LeaveCriticalSection(section);
    return (DWORD)entered;
}

static DWORD result_of(LPTHREAD_START_ROUTINE function, LPVOID parameter)
{
    HANDLE thread = CreateThread(NULL, 0, function, parameter, 0, NULL);
    DWORD code = 1234;

    WaitForSingleObject(thread, INFINITE);
    GetExitCodeThread(thread, &code);
    close_thread(thread);
    return code;
}

static void test_critical_sections(void **)
{
    CRITICAL_SECTION section;

    InitializeCriticalSection(&section);
    EnterCriticalSection(&section);
    EnterCriticalSection(&section);
    LeaveCriticalSection(&section);
    assert_int_equal(result_of(try_to_enter, &section), FALSE);
    LeaveCriticalSection(&section);
    assert_int_equal(result_of(try_to_enter, &section), TRUE);
    DeleteCriticalSection(&section);
}

static HANDLE interrupted;

static BOOL WINAPI note_control(DWORD event)
{
    return event == CTRL_BREAK_EVENT ? FALSE : SetEvent(interrupted);
}

static BOOL WINAPI refuse_control(DWORD)
{
    return FALSE;
}

/* Ctrl+C is handled; closing the program ends it also then. The exit status says which step failed. */
static void wait_for_controls(void)
{
    signal(SIGINT, SIG_DFL); /* a shell ignores it for its jobs in the background */
    interrupted = CreateEvent(NULL, FALSE, FALSE, NULL);
    if (!SetConsoleCtrlHandler(note_control, TRUE) || !SetConsoleCtrlHandler(refuse_control, TRUE))
        _exit(1);
    raise(SIGINT);
    if (WaitForSingleObject(interrupted, INFINITE) != WAIT_OBJECT_0)
        _exit(2);
    if (!SetConsoleCtrlHandler(refuse_control, FALSE) ||
        SetConsoleCtrlHandler(refuse_control, FALSE))
        _exit(3);
    raise(SIGTERM);
    Sleep(INFINITE);
}

static void test_control_handlers(void **)
{
    int status;
    pid_t child = fork();

    if (child == 0)
        wait_for_controls();
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGTERM);
}

static void test_code_pages(void **)
{
    const WCHAR bad[] = {'a', 0xd800, 0};
    WCHAR wide[8];
    char narrow[8];

    assert_int_equal(MultiByteToWideChar(CP_UTF8, 0, "Gr\xc3\xb6\xc3\x9f", -1, wide, 8), 5);
    assert_int_equal(lstrcmp(wide, L"Gr\u00f6\u00df"), 0);
    assert_int_equal(MultiByteToWideChar(CP_ACP, 0, "abc", 3, NULL, 0), 3);
    assert_failure(!MultiByteToWideChar(CP_UTF8, 0, "abc", -1, wide, 3), ERROR_INSUFFICIENT_BUFFER);
    assert_failure(!MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, "\xc3(", -1, wide, 8),
                   ERROR_NO_UNICODE_TRANSLATION);
    assert_int_equal(MultiByteToWideChar(CP_UTF8, 0, "\xc3(", -1, wide, 8), 3);
    assert_int_equal(wide[0], 0xfffd);
    assert_failure(!MultiByteToWideChar(1252, 0, "a", -1, wide, 8), ERROR_INVALID_PARAMETER);

    assert_int_equal(WideCharToMultiByte(CP_UTF8, 0, L"\u00f6", -1, narrow, 8, NULL, NULL), 3);
    assert_string_equal(narrow, "\xc3\xb6");
    assert_int_equal(WideCharToMultiByte(CP_UTF8, 0, bad, -1, narrow, 8, NULL, NULL), 5);
    assert_string_equal(narrow, "a\xef\xbf\xbd");
    assert_int_equal(
        WideCharToMultiByte(CP_UTF8, WC_ERR_INVALID_CHARS, bad, -1, narrow, 8, NULL, NULL), 0);
    assert_int_equal(WideCharToMultiByte(CP_UTF8, 0, L"a", -1, narrow, 8, "?", NULL), 0);
}

#define assert_text(expected, ...)                                                                 \
    do {                                                                                           \
        WCHAR text_[200];                                                                          \
        assert_int_equal(swprintf(text_, 200, __VA_ARGS__), lstrlen(expected));                    \
        assert_int_equal(lstrcmp(text_, expected), 0);                                             \
    } while (0)

static void test_formats(void **)
{
    const WCHAR unterminated[] = {'a', 'b'};
    WCHAR small[4];

    assert_text(L"Disk 1", L"%s %d", L"Disk", 1);
    assert_text(L"narrow narrow narrow", L"%S %hs %hS", "narrow", "narrow", "narrow");
    assert_text(L"wide wide wide", L"%ls %ws %lS", L"wide", L"wide", L"wide");
    assert_text(L"\u00f6|\u00f6", L"%S|%s", "\xc3\xb6", L"\u00f6");
    assert_text(L"xyz%", L"%c%C%hc%%", L'x', 'y', 'z');
    assert_text(L"(null) (null)", L"%s %S", (WCHAR *)NULL, (char *)NULL);
    assert_text(L"   ab|ab   |ab", L"%5s|%-5s|%.*s", L"ab", L"ab", 2, unterminated);
    assert_text(L"ab   |   ab", L"%*s|%*.2s", -5, L"ab", 5, L"abcd");
    assert_text(L"-1 4294967295 ffffffff", L"%ld %lu %lx", (LONG)-1, (DWORD)-1, (DWORD)-1);
    assert_text(L"-1 18446744073709551615 0X1F", L"%I64d %llu %#I64X", -1LL, -1ULL, 31LL);
    assert_text(L"7 -1 65535 +00042", L"%Iu %I32d %hu %+06d", (SIZE_T)7, -1, 65535, 42);
    assert_text(L"1.50 1e+10 2.5", L"%.2f %g %Lg", 1.5, 1e10, 2.5L);
    assert_text(L"00000000000000FF", L"%p", (void *)255);

    assert_int_equal(swprintf(small, 4, L"%s", L"abcd"), -1);
    assert_int_equal(lstrcmp(small, L"abc"), 0);
    assert_int_equal(swprintf(small, 4, L"%n", &(int){0}), -1);
    assert_int_equal(swprintf(small, 4, L"%"), -1);
    assert_int_equal(swprintf(small, 4, L"%y"), -1);
    assert_int_equal(swprintf(small, 4, L"%99999999999d", 1), -1);
    assert_int_equal(swprintf(small, 4, L"%*d", INT32_MIN, 1), -1);
}

/* Text of printf and wprintf comes out in the order of the calls, whichever was first. */
static void test_output(void **)
{
    for (int wide_first = 0; wide_first < 2; wide_first++) {
        char text[64] = {0};
        FILE *f = tmpfile();

        if (!wide_first)
            fputs("narrow ", f);
        assert_int_equal(fwprintf(f, L"%s\u00f6 ", L"wide"), 6);
        fputs("narrow ", f);
        assert_true(fputws(L"100%", f) >= 0);
        assert_int_equal(fflush(f), 0);
        assert_true(pread(fileno(f), text, sizeof text - 1, 0) > 0);
        assert_string_equal(text, wide_first ? "wide\xc3\xb6 narrow 100%"
                                             : "narrow wide\xc3\xb6 narrow 100%");
        fclose(f);
    }
}

static void test_comparing_counted_strings(void **)
{
    const WCHAR unterminated[] = {'a', 0xd83d}; /* the first half of a pair */

    assert_int_equal(CompareString(LOCALE_SYSTEM_DEFAULT, 0, L"Ä", -1, L"ä", -1), CSTR_LESS_THAN);
    assert_int_equal(CompareString(0, NORM_IGNORECASE, L"Äb", -1, L"äBc", 2), CSTR_EQUAL);
    assert_int_equal(CompareStringOrdinal(L"abc", -1, L"AB", -1, TRUE), CSTR_GREATER_THAN);
    assert_int_equal(CompareString(0, 0, L"a\0b", 3, L"a\0c", 3), CSTR_LESS_THAN);
    assert_int_equal(CompareString(0, 0, unterminated, 2, unterminated, 2), CSTR_EQUAL);
    assert_int_equal(CompareString(0, 0, NULL, 0, L"", -1), CSTR_EQUAL);
    assert_int_equal(CompareString(0, 0, NULL, -1, L"", -1), 0);
    assert_failure(!CompareString(0, 0x4, L"a", -1, L"a", -1), ERROR_INVALID_PARAMETER);
}

static void test_strings_of_com(void **)
{
    BSTR whole = SysAllocString(OLESTR("abc")), counted = SysAllocStringLen(L"a\0bc", 3);

    assert_int_equal(SysStringLen(whole), 3);
    assert_int_equal(SysStringByteLen(counted), 3 * sizeof(WCHAR));
    assert_memory_equal(counted, L"a\0b", 4 * sizeof(WCHAR));
    assert_int_equal(SysStringLen(NULL), 0);
    assert_null(SysAllocString(NULL));
    assert_null(SysAllocStringLen(NULL, UINT32_MAX));
    SysFreeString(whole);
    SysFreeString(counted);
    SysFreeString(NULL);
}

static void test_strsafe(void **)
{
    WCHAR text[6];
    size_t length = 0;

    assert_int_equal(StringCchCopy(text, 6, L"abc"), S_OK);
    assert_int_equal(StringCchCat(text, 6, L"def"), STRSAFE_E_INSUFFICIENT_BUFFER);
    assert_int_equal(lstrcmp(text, L"abcde"), 0);
    assert_int_equal(StringCchLength(text, 6, &length), S_OK);
    assert_int_equal(length, 5);
    assert_int_equal(StringCchLength(text, 5, &length), STRSAFE_E_INVALID_PARAMETER);
    assert_int_equal(StringCchCat(text, 5, L""), STRSAFE_E_INVALID_PARAMETER);
    assert_int_equal(StringCchCopyN(text, 6, L"xyz", 2), S_OK);
    assert_int_equal(lstrcmp(text, L"xy"), 0);
    assert_int_equal(StringCbPrintf(text, sizeof text, L"%s-%d", L"ab", 1234),
                     STRSAFE_E_INSUFFICIENT_BUFFER);
    assert_int_equal(lstrcmp(text, L"ab-12"), 0);
    assert_int_equal(StringCchCopy(text, 0, L""), STRSAFE_E_INVALID_PARAMETER);
    assert_int_equal(StringCchPrintf(text, 6, L"%n", &(int){0}), STRSAFE_E_INVALID_PARAMETER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_last_error_is_the_threads_own),
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_conversion),
        cmocka_unit_test(test_giving),
        cmocka_unit_test(test_computer_name),
        cmocka_unit_test(test_memory),
        cmocka_unit_test(test_times),
        cmocka_unit_test(test_libraries),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_threads),
        cmocka_unit_test(test_closing_a_handle_does_not_end_its_thread),
        cmocka_unit_test(test_events),
        cmocka_unit_test(test_waiting_for_several),
        cmocka_unit_test(test_critical_sections),
        cmocka_unit_test(test_control_handlers),
        cmocka_unit_test(test_code_pages),
        cmocka_unit_test(test_formats),
        cmocka_unit_test(test_output),
        cmocka_unit_test(test_comparing_counted_strings),
        cmocka_unit_test(test_strings_of_com),
        cmocka_unit_test(test_strsafe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
