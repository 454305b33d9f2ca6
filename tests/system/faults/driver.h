/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_FAULTS_DRIVER_H
#define TESTS_SYSTEM_FAULTS_DRIVER_H

#include "injector.h"

/* Runs a task again and again, with the 1st call of a class made to fail, the 2nd, the 3rd, until a
 * run meets no fault; alone, and with every later one. `make long-run` takes every case, in several
 * processes; else there is a limit of cases for each task, spread over all of them from a place
 * that the seed gives. */

struct fault_task {
    const char *name;
    void (*before)(void); /* without faults; NULL: nothing */
    void (*body)(void);
    void (*after)(void); /* without faults again: what must be true; lets go of everything */
    unsigned classes;    /* bits of enum fault_class */
    unsigned max_usual;  /* cases of each class in a run that is not the long run's; 0: every n */
    unsigned only_once; /* classes whose failures do not last: what a client meets then is a hang */
    /* The task leaves no descriptor in the page's process, and no memory if that is this process. */
    bool leaves_nothing;
};

#define FAULTS_ALL ((1u << FAULT_CLASS_COUNT) - 1)
#define FAULTS_CLIENT (FAULTS_ALL & ~(1u << FAULT_SQLITE))

/* Restarts the program with the injector preloaded, unless it already is. main() calls this first. */
void faults_begin(char *argv[]);
/* In a long run, returns in several processes, each of which runs its share of every task's cases:
 * before the first task and the service. This process ends with what came of all of them. */
void faults_share(void);
/* The page of this program itself. */
struct fault_page *faults_own_page(void);
void faults_spare_this_thread(bool spare);
/* A page for another process: environment variables for it, "NAME=value", NULL at the end. */
struct fault_page *faults_shared_page(const char *ret_environment[3]);

/* Leaves nothing armed. Which tasks run: all, or the one that CLUSPORT_TASK names; a long run
 * begins each class with call CLUSPORT_NTH. */
void faults_run(struct fault_page *page, const struct fault_task *task);
uint32_t faults_hit(void); /* calls that failed, in the run under way */
void faults_repeat(void);  /* from after(): the body once more, with the same call failing */
/* Repeats the body this often, unless no call fails any more. faults_hit() stays that of the first run. */
void faults_repeat_many(unsigned count);

/* Ends the program, with all that is known of the case. */
#define EXPECT(condition, ...)                                                                     \
    ((condition) ? (void)0 : faults_fail(__FILE__, __LINE__, #condition, __VA_ARGS__))
_Noreturn void faults_fail(const char *file, int line, const char *condition, const char *format,
                           ...) __attribute__((format(printf, 4, 5)));
#define EXPECT_CODE(code, expected)                                                                \
    do {                                                                                           \
        unsigned code_ = (code), expected_ = (expected);                                           \
        EXPECT(code_ == expected_, "%s is %u, not %u", #code, code_, expected_);                   \
    } while (0)

#endif
