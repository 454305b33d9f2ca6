/* SPDX-License-Identifier: MIT */
#include "agent/error_line.h"
#include "base/macro.h"
#include "support/test.h"

/* The output of programs that fail, and the line with the reason. */
static const struct {
    const char *program, *output, *reason;
} cases[] = {
    {"a shell", "reading web.conf\nweb.conf: line 5: unknown word\n",
     "web.conf: line 5: unknown word"},
    {"nobody", "\n \n", ""},
    {"Java",
     "starting\nException in thread \"main\" java.lang.RuntimeException: cannot start\n"
     "\tat Web.main(Web.java:5)\nCaused by: java.net.BindException: Address already in use\n"
     "\tat java.base/sun.nio.ch.Net.bind0(Native Method)\n\t... 12 more\n",
     "Caused by: java.net.BindException: Address already in use"},
    {"Python",
     "Traceback (most recent call last):\n  File \"web.py\", line 2, in <module>\n    start()\n    "
     "^^^^^^^\n"
     "ValueError: no port\n",
     "ValueError: no port"},
    {"Node.js",
     "node:events:505\n      throw er; // Unhandled 'error' event\n      ^\n\n"
     "Error: listen EADDRINUSE: address already in use :::80\n    at Server.listen "
     "(node:net:2099:7) {\n"
     "  code: 'EADDRINUSE',\n  port: 80\n}\n\nNode.js v20.19.2\n",
     "Error: listen EADDRINUSE: address already in use :::80"},
    {"Go",
     "panic: no configuration\n\ngoroutine 1 [running]:\nmain.main()\n\t/srv/web.go:5 +0x1d\nexit "
     "status 2\n",
     "panic: no configuration"},
    {"PHP",
     "PHP Fatal error:  Uncaught Exception: no database in /srv/web.php:3\nStack trace:\n#0 "
     "{main}\n"
     "  thrown in /srv/web.php on line 3\n",
     "PHP Fatal error:  Uncaught Exception: no database in /srv/web.php:3"},
    {"Ruby", "web.rb:1:in `start': no port (RuntimeError)\n\tfrom web.rb:5:in `<main>'\n",
     "web.rb:1:in `start': no port (RuntimeError)"},
    {"Rust",
     "thread 'main' panicked at src/main.rs:2:5:\nno port\n"
     "note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace\n",
     "no port"},
    {"C++",
     "terminate called after throwing an instance of 'std::runtime_error'\n  what():  no port\n",
     "  what():  no port"},
    {"PostgreSQL",
     "LOG:  could not bind IPv4 address \"127.0.0.1\": Address already in use\n"
     "FATAL:  could not create any TCP/IP sockets\nLOG:  database system is shut down\n",
     "FATAL:  could not create any TCP/IP sockets"},
    {"PostgreSQL as root",
     "\"root\" execution of the server is not permitted.\n"
     "The server must be started by an unprivileged user ID to prevent\n"
     "possible system security compromise.\n",
     "The server must be started by an unprivileged user ID to prevent possible system security "
     "compromise."},
    {"nginx",
     "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)\n"
     "nginx: [emerg] still could not bind()\n",
     "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)"},
    {"Redis", "*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\n>>> 'maxmemry 1gb'\nBad directive\n",
     "Bad directive"},
    {"a server that lives on", "FATAL:  password authentication failed\n1\n2\n3\n4\n5\nno memory\n",
     "no memory"},
    {"a panic", "PANIC: no log\nstopping\n", "PANIC: no log"},
    {"a critical error", "CRITICAL no log\nstopping\n", "CRITICAL no log"},
    {"an emergency", "[emerg] no log\nstopping\n", "[emerg] no log"},
    {"a last line after a fatal one", "FATAL: no log\n1\n2\n3\n4\n5\n", "FATAL: no log"},
    {"a message after a trace", "first\ngoroutine 1:\n\tat main\nmain()\n\nsecond\n", "second"},
    {"an empty line among frames", "first\n\tat main\n\n  code: 1\n", "first"},
    {"a message like a frame", "first\nat least one port is needed\n",
     "at least one port is needed"},
    {"a long sentence that has ended",
     "This first line has more than fifty letters in it, and ends.\nno port\n", "no port"},
    {"each first frame", "first\n  File \"a\"\n  x\nsecond\n  ... 1 more\n  ^\n  thrown in a\n",
     "second"},
    {"a mark", "first\n   ^\n", "first"},
    {"a place", "first\n  thrown in a\n", "first"},
    {"a file", "first\n  File \"a\", line 1\n    start()\n", "first"},
    {"Rust with a trace", "no port\nstack backtrace:\n   0: main\n", "no port"},
    {"two fatal errors", "FATAL: one\nFATAL: two\nend\n", "FATAL: two"},
    {"a wrapped line", "12345678 12345678 12345678 12345678 12345678 abcde\nf\n",
     "12345678 12345678 12345678 12345678 12345678 abcde f"},
    {"a line too short to be wrapped", "12345678 12345678 12345678 12345678 12345678 abcd\nf\n",
     "f"},
    {"a new sentence", "12345678 12345678 12345678 12345678 12345678 abcde\nNo port\n", "No port"},
    {"only a trace", "\tat Web.main(Web.java:5)\n\tat Web.run(Web.java:9)\n",
     "\tat Web.main(Web.java:5)"},
};

static void test_the_reason_is_found(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char copy[1024], found[128] = "", *rest = copy, *line;
        struct error_line words = {.line = found, .size = sizeof(found)};
        snprintf(copy, sizeof(copy), "%s", cases[i].output);
        while ((line = strsep(&rest, "\n")))
            error_line_add(&words, line);
        if (strcmp(found, cases[i].reason) != 0)
            fail_msg("%s: '%s'", cases[i].program, found);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_reason_is_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
