/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SERVICE_H
#define TESTS_SUPPORT_SERVICE_H

#include <sys/types.h>

/* A real clusportd of the test's own, in a scratch folder. Any failure prints the service's log and
 * ends the test program with exit code 1: a test cannot continue without its service. The service dies
 * with the test program. */

struct test_service;

/* Starts the cluster "testcluster" with the node "node1", selects it, and returns when it is ready. It has no kernel links
 * unless extra_args has --networks. Its resource types are the shipped ones and those in tests/support/types. extra_args
 * ends with NULL, or is NULL. */
struct test_service *service_start(const char *const extra_args[]);
void service_select(const struct test_service *s); /* makes OpenCluster(NULL) open this service */
/* Returns whether OpenCluster(NULL) reaches services by TCP, as under tests/system/remote/through_tcp.py. */
bool service_is_remote(void);
/* Skips a cmocka test in that case, and prints why it needs a service on this machine. */
#define skip_if_remote(why)                                                                        \
    do {                                                                                           \
        if (service_is_remote()) {                                                                 \
            print_message("skipped through TCP: %s\n", why);                                       \
            skip();                                                                                \
        }                                                                                          \
    } while (0)
#define skip_unless_root()                                                                         \
    do {                                                                                           \
        if (geteuid() != 0) {                                                                      \
            print_message("skipped: this test needs root\n");                                      \
            skip();                                                                                \
        }                                                                                          \
    } while (0)
void service_stop(struct test_service *s);  /* halts the service and removes its folder */
void service_kill(struct test_service *s);  /* sends SIGKILL and waits */
void service_halt(struct test_service *s);  /* sends SIGTERM and expects exit code 0 */
void service_again(struct test_service *s); /* starts the service on the same folder */
/* Starts the service. Returns false if it ended before it was ready, with the status of waitpid(). */
bool service_try(struct test_service *s, int *ret_status);
/* Sends a signal, and returns the status with which the service ends. */
int service_signal(struct test_service *s, int signal);
/* Returns whether the service has ended without a signal of the test. */
bool service_ended(struct test_service *s, int *ret_status);
void service_forget(struct test_service *s); /* removes the state folder of a stopped service */
/* Sets variables, as "NAME=value", for each service that starts later. The array ends with NULL, and stays the caller's. */
void service_environment(const char *const variables[]);
void service_restart(struct test_service *s); /* kills the service and starts it again */

/* Each reference that the library fails to release keeps the connection, and no sanitizer sees that. The program then
 * fails when it ends, because cmocka ignores a failure in the teardown of a group. */
void expect_no_connection(const struct test_service *s);

const char *service_socket(const struct test_service *s);
const char *service_folder(const struct test_service *s); /* scratch folder, with "state" in it */
const char *service_log(const struct test_service *s);    /* the log file's path */
pid_t service_pid(const struct test_service *s);
int service_pidfd(const struct test_service *s); /* readable when the service has ended */

/* These return a path in the build or source tree. A few results at a time stay valid. */
const char *built_path(const char *relative);
const char *source_path(const char *relative);

/* Runs a program. Returns its exit code, or 128 plus its signal, and its output as malloc'ed texts. */
int run_program(const char *const argv[], char **ret_stdout, char **ret_stderr);

#endif
