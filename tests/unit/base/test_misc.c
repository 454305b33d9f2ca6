/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/buffer.h"
#include "base/disk.h"
#include "base/error.h"
#include "base/fd_limit.h"
#include "base/guid.h"
#include "base/json_write.h"
#include "base/log.h"
#include "base/own_fd.h"
#include "base/signals.h"
#include "base/text.h"
#include "support/test.h"

#define WINERROR "/usr/share/mingw-w64/include/winerror.h"
/* The header lacks newer cluster codes, from this one on. */
#define NEWEST_THERE 5918

#define ERROR_CODE(name, number, message) {#name, number},
static const struct {
    const char *name;
    uint32_t number;
} codes[] = {
#include "base/error_codes.def"
};
#undef ERROR_CODE

/* The number of a name in that public-domain header, or -1. */
static long number_in(const char *path, const char *name)
{
    FILE *f = fopen(path, "re");
    char line[512], word[128];
    long number = -1, value;

    assert_non_null(f);
    while (number < 0 && fgets(line, sizeof(line), f)) {
        if (sscanf(line, "#define %127s __MSABI_LONG(%ld)", word, &value) != 2 &&
            sscanf(line, "#define %127s %ld", word, &value) != 2)
            continue;
        if (strcmp(word, name) == 0)
            number = value;
    }
    fclose(f);
    return number;
}

static void test_descriptor_limit_is_raised_but_not_for_children(void **)
{
    struct rlimit now, own;

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &own), 0);
    own.rlim_cur = 64;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &own), 0);
    fd_limit_raise();
    fd_limit_raise(); /* must not take the raised limit for the original one */
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &now), 0);
    assert_true(now.rlim_cur == own.rlim_max);

    pid_t child = fork();
    if (child == 0)
        for (;;)
            pause();
    assert_true(child > 0);
    fd_limit_restore(child);
    int r = prlimit(child, RLIMIT_NOFILE, NULL, &now);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    assert_int_equal(r, 0);
    assert_true(now.rlim_cur == 64);
}

static void test_error_codes_are_unique_and_explained(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        assert_non_null(error_sentence(codes[i].number));
        for (size_t k = 0; k < i; k++)
            assert_int_not_equal(codes[k].number, codes[i].number);
    }
    assert_null(error_sentence(0xDEADBEEF));
}

static void test_error_codes_are_those_of_windows(void **)
{
    if (access(WINERROR, R_OK) < 0) {
        print_message("skipped: %s is not installed\n", WINERROR);
        skip();
    }
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        const char *name = codes[i].name;
        bool is_bare = strncmp(name, "RPC_", 4) == 0 || strncmp(name, "WAIT_", 5) == 0;
        _cleanup_free_ char *full = text_format("%s%s", is_bare ? "" : "ERROR_", name);
        long number = number_in(WINERROR, full);
        if (number < 0 &&
            (codes[i].number >= NEWEST_THERE || codes[i].number == ERR_ASSERTION_FAILURE))
            continue; /* [MS-ERREF] has it */
        if (number != (long)codes[i].number)
            fail_msg("%s is %u here and %ld there", full, codes[i].number, number);
    }
}

static void test_errno_becomes_a_code(void **)
{
    assert_int_equal(error_from_errno(0), ERR_SUCCESS);
    assert_int_equal(error_from_errno(ENOMEM), ERR_NOT_ENOUGH_MEMORY);
    assert_int_equal(error_from_errno(-ECONNRESET), ERR_RPC_S_CALL_FAILED);
    assert_int_equal(error_from_errno(-EDOM), ERR_GEN_FAILURE);
    for (int e = 1; e < 200; e++)
        assert_int_not_equal(error_from_errno(-e), ERR_SUCCESS);
}

static void test_ids_are_random_version_4(void **)
{
    char ids[100][GUID_TEXT_SIZE];
    for (int i = 0; i < 100; i++) {
        assert_int_equal(guid_make(ids[i]), 0);
        assert_int_equal(strlen(ids[i]), 36);
        for (int k = 0; k < 36; k++) {
            if (k == 8 || k == 13 || k == 18 || k == 23)
                assert_int_equal(ids[i][k], '-');
            else
                assert_true(isdigit(ids[i][k]) || (ids[i][k] >= 'a' && ids[i][k] <= 'f'));
        }
        assert_int_equal(ids[i][14], '4');
        assert_non_null(strchr("89ab", ids[i][19]));
        for (int k = 0; k < i; k++)
            assert_string_not_equal(ids[k], ids[i]);
    }
    for (int k = 0; k < 36; k++) /* each random digit has its own bits */
        for (int other = 0; other < k && ids[0][k] != '-'; other++) {
            int same = 0;
            for (int i = 0; i < 100; i++)
                same += ids[i][k] == ids[i][other];
            assert_true(same < 100);
        }
}

static void test_base64(void **)
{
    static const char *const known[][2] = {
        {"", ""}, {"f", "Zg=="}, {"fo", "Zm8="}, {"foo", "Zm9v"}, {"foob", "Zm9vYg=="}};
    static const char *const bad[] = {
        "Z",        "Zg=",     "Zg",   "Z===",  "====", "Zh==", "Zm9=", "Zm 9", "Zg==A",
        "Zg==Zg==", "Zm9\x80", "Zg=A", "QUJDR", "QUJ{", "QUJ`", "QUJ[", "QUJ@", "QUJ:"};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++) {
        _cleanup_(buffer_fini) struct buffer text = {0};
        assert_int_equal(base64_append(&text, known[i][0], strlen(known[i][0])), 0);
        buffer_append_zero(&text, 1);
        _cleanup_free_ uint8_t *data = NULL;
        size_t size = 99;
        assert_string_equal((char *)text.data, known[i][1]);
        assert_int_equal(base64_decode((char *)text.data, &data, &size), 0);
        assert_int_equal(size, strlen(known[i][0]));
        assert_string_equal((char *)data, known[i][0]);
    }
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        uint8_t *data = NULL;
        size_t size = 99;
        assert_int_equal(base64_decode(bad[i], &data, &size), -EBADMSG);
        assert_null(data);
        assert_int_equal(size, 99);
    }
    uint8_t all[256];
    for (size_t i = 0; i < sizeof(all); i++)
        all[i] = (uint8_t)(i * 37);
    for (size_t n = 0; n <= sizeof(all); n++) {
        _cleanup_(buffer_fini) struct buffer text = {0};
        assert_int_equal(base64_append(&text, all, n), 0);
        buffer_append_zero(&text, 1);
        _cleanup_free_ uint8_t *data = NULL;
        size_t size;
        assert_int_equal(base64_decode((char *)text.data, &data, &size), 0);
        assert_int_equal(size, n);
        assert_memory_equal(data, all, n);
    }
}

static void test_json_is_written(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    json_begin(&b, '{');
    json_key(&b, "text");
    json_put_text(&b, "a\"b\\c\n\x1f \xc3\xa4:");
    json_key(&b, "list");
    json_begin(&b, '[');
    json_begin(&b, '[');
    json_end(&b, ']');
    json_begin(&b, '{');
    json_end(&b, '}');
    json_put_flag(&b, false);
    json_put_number(&b, 0);
    json_put_number(&b, INT64_MIN);
    json_put_number(&b, INT64_MAX);
    json_put_flag(&b, true);
    json_put_null(&b);
    json_put_base64(&b, "foo", 3);
    json_put_base64(&b, "", 0);
    json_put_text(&b, "");
    json_end(&b, ']');
    json_end(&b, '}');
    buffer_append_zero(&b, 1);
    assert_false(buffer_failed(&b));
    assert_string_equal((char *)b.data,
                        "{\"text\":\"a\\u0022b\\u005cc\\u000a\\u001f \xc3\xa4:\",\"list\":"
                        "[[],{},false,0,-9223372036854775808,9223372036854775807,true,null,"
                        "\"Zm9v\",\"\",\"\"]}");
    json_put_text(&b, "\xc3(");
    assert_true(buffer_failed(&b));
}

static void test_json_for_users_is_written(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0}, shown = {0};
    json_begin(&b, '{');
    json_put_key(&b, "a long\"key:{");
    json_begin(&b, '[');
    json_put_string(&b, "eight by\\/\b\f\n\r\t\x1f\x7f\xc2\x9b\xc3\xa4");
    json_put_string_bytes(&b, "a\0b", 2);
    json_put_string(&b, NULL);
    json_put_raw(&b, "{}", 2);
    json_end(&b, ']');
    json_end(&b, '}');
    json_append_printable(&shown, b.data, b.size, true);
    json_append_printable(&shown, "\"\x7f\"\n", 4, false);
    json_put_number(&shown, 1);
    buffer_append_zero(&shown, 1);
    assert_false(buffer_failed(&b) || buffer_failed(&shown));
    assert_string_equal((char *)shown.data,
                        "{\n  \"a long\\\"key:{\": [\n"
                        "    \"eight by\\\\/\\b\\f\\n\\r\\t\\u001F\\u007f\\u009b\xc3\xa4\",\n"
                        "    \"a\\u0000\",\n    null,\n    {}\n  ]\n}\"\\u007f\"\n1");
}

static void test_json_is_indented_in_pieces(void **)
{
    static const char *const pieces[] = {"{\"a\":[{", "\"b\":[]},{", "\"c\":\"\x7f\"}]}"};
    _cleanup_(buffer_fini) struct buffer shown = {0};
    size_t depth = 0;
    for (size_t i = 0; i < ARRAY_SIZE(pieces); i++)
        depth = json_append_indented(&shown, pieces[i], strlen(pieces[i]), depth);
    buffer_append_zero(&shown, 1);
    assert_string_equal((char *)shown.data, "{\n  \"a\": [\n    {\n      \"b\": []\n    },\n"
                                            "    {\n      \"c\": \"\\u007f\"\n    }\n  ]\n}");
}

static void test_buffer_and_reader_agree(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    buffer_append(&b, "x", 1);
    buffer_append_u16(&b, 0x1234);
    buffer_align(&b, 8);
    buffer_append_u32(&b, 0);
    buffer_append_u64(&b, 0x0123456789ABCDEFu);
    buffer_printf(&b, "%d-%s", 42, "end");
    buffer_put_u32(&b, 8, 0xCAFEBABE);
    assert_false(buffer_failed(&b));
    assert_int_equal(b.size, 26);

    struct reader r = reader_over(b.data, b.size);
    assert_int_equal(reader_u8(&r), 'x');
    assert_int_equal(reader_u16(&r), 0x1234);
    reader_align(&r, 8);
    assert_int_equal(reader_u32(&r), 0xCAFEBABE);
    assert_true(reader_u64(&r) == 0x0123456789ABCDEFu);
    assert_memory_equal(reader_bytes(&r, 6), "42-end", 6);
    assert_false(r.failed);
    assert_int_equal(reader_u8(&r), 0);
    assert_true(r.failed);
    assert_null(reader_bytes(&r, 0));

    assert_int_equal(buffer_reserve(&b, SIZE_MAX - 3), -ENOMEM);
    assert_true(buffer_failed(&b));
    assert_int_equal(buffer_append(&b, "y", 1), -ENOMEM);
    assert_int_equal(b.size, 26);
    buffer_clear(&b);
    assert_int_equal(buffer_append(&b, "y", 1), 0);
}

/* Collects the output on stderr of a child process that calls `write_log`. */
static void log_of(void (*write_log)(void), bool as_journal, char *out, size_t size)
{
    int p[2];
    assert_int_equal(pipe2(p, O_CLOEXEC), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct stat st;
        char stream[64];
        dup2(p[1], STDERR_FILENO);
        fstat(STDERR_FILENO, &st);
        snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
        setenv("JOURNAL_STREAM", as_journal ? stream : "1:1", 1);
        write_log();
        _exit(0);
    }
    close(p[1]);
    size_t at = 0;
    for (ssize_t n; at < size - 1 && (n = read(p[0], out + at, size - 1 - at)) > 0;)
        at += (size_t)n;
    out[at] = '\0';
    close(p[0]);
    int status = -1;
    waitpid(child, &status, 0);
    assert_int_equal(status, 0);
}

static void write_lines(void)
{
    log_debug("hidden");
    log_info("started name=%s", log_quote("a \"b\"\\\n"));
    log_set_level(LOG_LEVEL_WARNING);
    log_info("hidden");
    log_warning("two\nlines");
}

static void write_long_lines(void)
{
    char text[10000];
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    log_error("%s", log_quote(text));
    log_error("%s", text);
}

#define UNREAD_LINES 20000

/* Returns when the child has logged all lines. It lives on. */
static pid_t log_in_child(int writer)
{
    int done[2];
    char byte;
    assert_int_equal(pipe(done), 0);
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        dup2(writer, STDERR_FILENO);
        for (int i = 0; i < UNREAD_LINES; i++)
            log_info("%0200d", i);
        close(done[1]);
        pause();
        _exit(1);
    }
    close(done[1]);
    assert_int_equal(read(done[0], &byte, 1), 0);
    close(done[0]);
    return child;
}

/* Logs far more than fits, and only then reads: each line must be there in its turn, or be counted in its place. */
static void expect_lines_or_their_count(int reader, int writer)
{
    static const char lost_prefix[] = "log_lines_lost count=";
    const int flags = fcntl(writer, F_GETFL);
    FILE *in = fdopen(reader, "r");
    char line[256];
    long next = 0, lost = 0;
    assert_non_null(in);
    const pid_t child = log_in_child(writer);
    const int flags_in_stall = fcntl(writer, F_GETFL);
    while (next < UNREAD_LINES && fgets(line, sizeof(line), in)) {
        if (strncmp(line, lost_prefix, strlen(lost_prefix)) == 0) {
            lost = strtol(line + strlen(lost_prefix), NULL, 10);
            next += lost;
        } else if (strspn(line, "0123456789") == 200 && strtol(line, NULL, 10) == next) {
            next++;
        } else {
            break;
        }
    }
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    close(writer);
    fclose(in);
    assert_int_equal(next, UNREAD_LINES);
    assert_true(lost > 0);
    assert_int_equal(flags_in_stall, flags);
}

static void test_stalled_pipe(void **)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    expect_lines_or_their_count(ends[0], ends[1]);
}

static void test_stalled_nonblocking_pipe(void **)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    expect_lines_or_their_count(ends[0], ends[1]);
}

static void test_stalled_socket(void **)
{
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    expect_lines_or_their_count(ends[0], ends[1]);
}

static void test_stalled_terminal(void **)
{
    char name[64];
    const int master = posix_openpt(O_RDWR | O_NOCTTY);
    assert_int_equal(unlockpt(master), 0);
    assert_int_equal(ptsname_r(master, name, sizeof(name)), 0);
    const int terminal = open(name, O_WRONLY | O_NOCTTY);
    assert_true(terminal >= 0);
    expect_lines_or_their_count(master, terminal);
}

static void test_log(void **)
{
    char out[16384];
    log_of(write_lines, false, out, sizeof(out));
    assert_string_equal(out, "started name=\"a \\\"b\\\"\\\\ \"\ntwo lines\n");
    log_of(write_lines, true, out, sizeof(out));
    assert_string_equal(out, "<6>started name=\"a \\\"b\\\"\\\\ \"\n<4>two lines\n");
    log_of(write_long_lines, false, out, sizeof(out));
    char *second = strchr(out, '\n') + 1;
    assert_memory_equal(second - 5, "...\"\n", 5);
    assert_int_equal(second - out, LOG_QUOTE_SIZE);
    assert_int_equal(strlen(second), 4096);

    assert_int_equal(log_level_from_name("debug"), LOG_LEVEL_DEBUG);
    assert_int_equal(log_level_from_name("info"), LOG_LEVEL_INFO);
    assert_int_equal(log_level_from_name("warning"), LOG_LEVEL_WARNING);
    assert_int_equal(log_level_from_name("error"), LOG_LEVEL_ERROR);
    assert_int_equal(log_level_from_name("loud"), -EINVAL);
}

static void test_a_buffer_is_taken_with_its_size(void **)
{
    struct buffer b = {0};
    size_t size = 0;
    assert_int_equal(buffer_printf(&b, "%256s", "x"), 0);
    assert_true(b.capacity > 256); /* vsnprintf() has written a NUL there */
    free(buffer_take(&b, &size));
    assert_int_equal(size, 256);
    assert_null(b.data);
}

static void test_a_failed_buffer_takes_nothing(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_int_equal(base64_append(&b, "", SIZE_MAX), -ENOMEM);
    assert_true(buffer_failed(&b));
    buffer_put_u32(&b, 8, 1);
    assert_int_equal(buffer_printf(&b, "x"), -ENOMEM);
    assert_int_equal(b.size, 0);
}

static void test_quoted_values_fit_and_have_no_control_characters(void **)
{
    char out[LOG_QUOTE_SIZE + 1], value[2 * LOG_QUOTE_SIZE] = "";
    memset(out, 'x', sizeof(out));
    assert_string_equal(log_quote_into(out, "\x1F!\x7F~\x80"), "\" ! ~\x80\"");
    assert_string_equal(log_quote_into(out, NULL), "\"\"");
    for (size_t plain = 0; plain < 2; plain++) {
        memset(value, '"', sizeof(value) - 1);
        memset(value, 'a', plain);
        assert_in_range(strlen(log_quote_into(out, value)), LOG_QUOTE_SIZE - 2, LOG_QUOTE_SIZE - 1);
    }
}

static void write_to_closed_stream(void)
{
    log_write(LOG_LEVEL_ERROR, "first");
    close(STDERR_FILENO);
    errno = EDOM;
    log_write(LOG_LEVEL_ERROR, "lost");
    if (errno != EDOM)
        _exit(1);
}

static void test_the_log_keeps_errno(void **)
{
    char out[16];
    log_of(write_to_closed_stream, false, out, sizeof(out));
    assert_string_equal(out, "first\n");
}

static void test_only_an_own_descriptor_is_used(void **)
{
    int mine[2], other[2];
    assert_return_code(pipe(mine) | pipe(other), errno);
    struct own_fd kept = own_fd(mine[0]), replaced = own_fd(mine[1]);
    assert_int_equal(own_fd_get(&kept), mine[0]);
    own_fd_close(&kept);
    assert_int_equal(kept.number, -1);
    assert_int_equal(fcntl(mine[0], F_GETFD), -1);
    assert_int_equal(own_fd(mine[0]).number, -1);

    assert_int_equal(dup2(other[1], mine[1]), mine[1]);
    assert_int_equal(own_fd_get(&replaced), -1);
    own_fd_close(&replaced);
    assert_return_code(close(mine[1]) | close(other[0]) | close(other[1]), errno);
}

static void test_disks_that_write_in_place(void **)
{
    assert_true(disk_writes_in_place("/dev/shm"));
    assert_false(disk_writes_in_place("/proc"));
    assert_false(disk_writes_in_place("/proc/none"));
}

static void test_an_error_of_a_request_that_has_begun_leaves_its_outcome_open(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        const uint32_t code = codes[i].number;
        const bool says_nothing_happened =
            code == ERR_NOT_ENOUGH_MEMORY || code == ERR_TOO_MANY_OPEN_FILES ||
            code == ERR_RPC_S_SERVER_UNAVAILABLE || code == ERR_CLUSTER_NODE_NOT_READY ||
            code == ERR_CLUSTER_NODE_SHUTTING_DOWN;
        assert_int_equal(error_once_begun(code),
                         says_nothing_happened ? ERR_RPC_S_CALL_FAILED : code);
    }
}

static void test_base64_has_the_usual_digits(void **)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    _cleanup_free_ uint8_t *data = NULL;
    size_t size = 0;

    assert_int_equal(base64_decode(digits, &data, &size), 0);
    for (size_t i = 0; i < 64; i++)
        assert_int_equal((data[i * 6 / 8] << 8 | data[i * 6 / 8 + 1]) >> (10 - i * 6 % 8) & 63, i);
}

static void test_a_buffer_drops_its_beginning(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};

    buffer_append(&b, "abcdef", 6);
    buffer_drop(&b, 2);
    assert_memory_equal(b.data, "cdef", 4);
    buffer_drop(&b, 3);
    assert_true(b.size == 1 && b.data[0] == 'f');
}

static void test_names_of_signals(void **)
{
    assert_int_equal(signal_from_name("HUP"), SIGHUP);
    assert_int_equal(signal_from_name("sigint"), SIGINT);
    assert_int_equal(signal_from_name("SIGSYS"), SIGSYS);
    assert_int_equal(signal_from_name("SIG") | signal_from_name("") | signal_from_name("TERMS") |
                         signal_from_name("SIXHUP"),
                     0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_descriptor_limit_is_raised_but_not_for_children),
        cmocka_unit_test(test_error_codes_are_unique_and_explained),
        cmocka_unit_test(test_error_codes_are_those_of_windows),
        cmocka_unit_test(test_errno_becomes_a_code),
        cmocka_unit_test(test_ids_are_random_version_4),
        cmocka_unit_test(test_base64),
        cmocka_unit_test(test_json_is_written),
        cmocka_unit_test(test_json_for_users_is_written),
        cmocka_unit_test(test_json_is_indented_in_pieces),
        cmocka_unit_test(test_buffer_and_reader_agree),
        cmocka_unit_test(test_log),
        cmocka_unit_test(test_stalled_pipe),
        cmocka_unit_test(test_stalled_nonblocking_pipe),
        cmocka_unit_test(test_stalled_socket),
        cmocka_unit_test(test_stalled_terminal),
        cmocka_unit_test(test_a_buffer_is_taken_with_its_size),
        cmocka_unit_test(test_a_failed_buffer_takes_nothing),
        cmocka_unit_test(test_quoted_values_fit_and_have_no_control_characters),
        cmocka_unit_test(test_the_log_keeps_errno),
        cmocka_unit_test(test_only_an_own_descriptor_is_used),
        cmocka_unit_test(test_disks_that_write_in_place),
        cmocka_unit_test(test_an_error_of_a_request_that_has_begun_leaves_its_outcome_open),
        cmocka_unit_test(test_base64_has_the_usual_digits),
        cmocka_unit_test(test_a_buffer_drops_its_beginning),
        cmocka_unit_test(test_names_of_signals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
