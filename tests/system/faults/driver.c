/* SPDX-License-Identifier: MIT */
#include "driver.h"

#include <dirent.h>
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/macro.h"
#include "support/rounds.h"
#include "support/service.h"

#define RUN_LIMIT_S (is_long_run() ? 600 : 120) /* only a hang takes so long */
#define WARM_UPS 3
#define REPEATS 8 /* what grows each time is a leak */
#define MAX_CASES 100000
#define SHARES 8     /* processes in a long run: they wait more than they compute */
#define MAX_FAILED 8 /* cases of a share */
#define MAX_TASKS 32
#define MISSES 3 /* runs without a fault that are the end: no two make quite the same calls */

static const char *const class_names[FAULT_CLASS_COUNT] = {"memory", "descriptor", "io", "process",
                                                           "sqlite"};

static struct fault_page *page;
static const struct fault_task *task;
static char injector[512];

/* ---- reports ---- */

static void print_place(const struct fault_place *place)
{
    char command[512], line[512] = "";
    snprintf(command, sizeof(command), "addr2line -Cpfse '%s' %#lx 2>/dev/null", place->module,
             (unsigned long)place->offset);
    FILE *f = popen(command, "r");
    if (f && !fgets(line, sizeof(line), f))
        line[0] = '\0';
    if (f)
        pclose(f);
    fprintf(stderr, "    %s+%#lx %s%s", place->module, (unsigned long)place->offset, line,
            *line ? "" : "\n");
}

static void print_case(void)
{
    if (!page || !task)
        return;
    atomic_store(&page->armed, false);
    fprintf(stderr, "task %s: class %s, n %lu, way %u, %s; %u of %lu calls failed\n", task->name,
            class_names[page->class], (unsigned long)page->nth, page->way,
            page->persistent ? "persistent" : "transient", atomic_load(&page->failed),
            (unsigned long)atomic_load(&page->counted));
    if (!atomic_load(&page->failed))
        return;
    fprintf(stderr, "  the first was %s, with error %d, in\n", page->function, page->error);
    for (unsigned i = 0; i < page->depth; i++)
        print_place(&page->places[i]);
}

_Noreturn void faults_fail(const char *file, int line, const char *condition, const char *format,
                           ...)
{
    va_list rest;
    alarm(0);
    print_case();
    fprintf(stderr, "%s:%d: not true: %s: ", file, line, condition);
    va_start(rest, format);
    vfprintf(stderr, format, rest);
    va_end(rest);
    fputc('\n', stderr);
    task = NULL;
    exit(1);
}

/* A hang or a crash: as much as can be said. */
static void on_end(int signal)
{
    void *trace[64];
    print_case();
    fprintf(stderr, "ended by signal %d (%s) in\n", signal, strsignal(signal));
    fflush(stderr);
    backtrace_symbols_fd(trace, backtrace(trace, 64), STDERR_FILENO);
    if (signal == SIGALRM)
        _exit(1);
    raise(signal); /* the handler is gone */
}

/* A helper of the tests gave up. */
static void at_exit(void)
{
    print_case();
}

/* ---- the injector ---- */

void faults_begin(char *argv[])
{
    snprintf(injector, sizeof(injector), "%s",
             built_path("tests/system/faults/libfaults-injector.so"));
    if (!dlsym(RTLD_DEFAULT, "faults_page")) {
        setenv("LD_PRELOAD", injector, 1);
        execv("/proc/self/exe", argv);
        perror("exec");
        exit(1);
    }
    static const int ends[] = {SIGALRM, SIGABRT, SIGSEGV, SIGBUS};
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
        sigaction(ends[i], &(struct sigaction){.sa_handler = on_end, .sa_flags = (int)SA_RESETHAND},
                  NULL);
    atexit(at_exit);
    setvbuf(stdout, NULL, _IOLBF, 0);
}

struct fault_page *faults_own_page(void)
{
    faults_page_fn get;
    *(void **)&get = dlsym(RTLD_DEFAULT, "faults_page");
    return get();
}

void faults_spare_this_thread(bool spare)
{
    static faults_spare_fn set;
    if (!set)
        *(void **)&set = dlsym(RTLD_DEFAULT, "faults_spare");
    set(spare);
}

struct fault_page *faults_shared_page(const char *ret_environment[3])
{
    static char preload[640], variable[640];
    int fd = memfd_create("faults", MFD_CLOEXEC); /* stays: each start opens it */
    EXPECT(fd >= 0 && ftruncate(fd, sizeof(struct fault_page)) == 0, "%m");
    void *map = mmap(NULL, sizeof(struct fault_page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    EXPECT(map != MAP_FAILED, "%m");
    snprintf(preload, sizeof(preload), "LD_PRELOAD=%s", injector);
    snprintf(variable, sizeof(variable), FAULTS_PAGE_VARIABLE "=/proc/%d/fd/%d", getpid(), fd);
    ret_environment[0] = preload;
    ret_environment[1] = variable;
    ret_environment[2] = NULL;
    return map;
}

/* ---- one run ---- */

struct held {
    int64_t blocks;
    int descriptors;
};

static int count_descriptors(void)
{
    char path[32];
    snprintf(path, sizeof(path), "/proc/%d/fd", atomic_load(&page->pid));
    DIR *folder = opendir(path);
    int count = 0;
    while (folder && readdir(folder))
        count++;
    if (folder)
        closedir(folder);
    return count;
}

static struct held held_now(void)
{
    return (struct held){.blocks = atomic_load(&page->blocks), .descriptors = count_descriptors()};
}

void faults_repeat(void)
{
    atomic_store(&page->counted, 0);
    atomic_store(&page->failed, 0);
    page->depth = 0;
    atomic_store(&page->armed, page->nth > 0);
    task->body();
    atomic_store(&page->armed, false);
}

void faults_repeat_many(unsigned count)
{
    const uint32_t first_hit = faults_hit();
    while (count-- > 0 && faults_hit() > 0)
        faults_repeat();
    atomic_store(&page->failed, first_hit);
}

static void run_once(uint64_t nth)
{
    alarm(RUN_LIMIT_S);
    page->nth = nth;
    if (task->before)
        task->before();
    faults_repeat();
    if (task->after)
        task->after();
    alarm(0);
}

uint32_t faults_hit(void)
{
    return atomic_load(&page->failed);
}

/* Threads and first uses take and keep a little; what grows with each run of a case is lost. Not so
 * a service's memory: its database's cache grows with every change. */
static void check_held(struct held *before)
{
    struct held first = held_now(), now = first;
    bool own = atomic_load(&page->pid) == getpid();
    bool blocks = own && now.blocks > before->blocks,
         descriptors = now.descriptors > before->descriptors;
    for (unsigned i = 0; i < REPEATS && (blocks || descriptors); i++) {
        struct held last = now;
        run_once(page->nth);
        now = held_now();
        blocks = blocks && now.blocks > last.blocks;
        descriptors = descriptors && now.descriptors > last.descriptors;
    }
    EXPECT(!blocks, "%ld blocks of memory are lost", (long)(first.blocks - before->blocks));
    EXPECT(!descriptors, "%d descriptors are lost", first.descriptors - before->descriptors);
    *before = now;
}

/* ---- a long run's shares ---- */

/* The position within a share, for the process that continues after a failed case. */
struct place {
    unsigned task, class;
    uint64_t n;
};

struct long_run {
    struct place at[SHARES];
    struct tally {
        char task[32];
        _Atomic uint64_t cases, last_hit[SHARES];
    } tallies[MAX_TASKS][FAULT_CLASS_COUNT];
};

static struct long_run *long_run;
static struct place resume; /* what is before it was done by another process */
static unsigned own_share, task_number;

static pid_t start_share(unsigned share)
{
    fflush(NULL);
    pid_t parent = getpid(), pid = fork();
    EXPECT(pid >= 0, "%m");
    if (pid > 0)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(1);
    setvbuf(stderr, NULL, _IOFBF, 1 << 16); /* what one says comes in one piece */
    own_share = share;
    resume = long_run->at[share];
    return 0;
}

static void print_tallies(void)
{
    for (unsigned t = 0; t < MAX_TASKS; t++)
        for (unsigned class = 0; class < FAULT_CLASS_COUNT; class++) {
            struct tally *tally = &long_run->tallies[t][class];
            uint64_t last = 0;
            for (unsigned i = 0; i < SHARES; i++)
                last = MAX(last, atomic_load(&tally->last_hit[i]));
            if (*tally->task)
                printf("%s: %s: every call up to the last, %lu; %lu cases\n", tally->task,
                       class_names[class], (unsigned long)last,
                       (unsigned long)atomic_load(&tally->cases));
        }
}

/* A process that failed has printed why, and its service is in an unknown state: a new process continues. */
void faults_share(void)
{
    pid_t pids[SHARES];
    unsigned failed[SHARES] = {0}, all_failed = 0;
    if (!is_long_run())
        return;
    long_run =
        mmap(NULL, sizeof(*long_run), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    EXPECT(long_run != MAP_FAILED, "%m");
    for (unsigned i = 0; i < SHARES; i++)
        if ((pids[i] = start_share(i)) == 0)
            return;
    for (unsigned left = SHARES; left > 0;) {
        int status;
        pid_t pid = wait(&status);
        unsigned i = 0;
        while (i < SHARES && pids[i] != pid)
            i++;
        EXPECT(i < SHARES, "%m");
        if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
            left--;
            continue;
        }
        all_failed++;
        if (++failed[i] == MAX_FAILED)
            left--;
        else if ((pids[i] = start_share(i)) == 0)
            return;
    }
    print_tallies();
    if (all_failed)
        printf("%u cases failed\n", all_failed);
    exit(all_failed ? 1 : 0);
}

/* ---- all runs of a task ---- */

static void run_case(struct held *held, uint64_t n, unsigned way, bool persistent)
{
    page->way = way;
    page->persistent = persistent;
    run_once(n);
    if (task->leaves_nothing)
        check_held(held);
}

static uint64_t run_some(bool persistent, uint64_t first, uint64_t step, uint64_t max)
{
    struct held held = held_now();
    uint64_t cases = 0;
    for (uint64_t n = first; cases < max; n += step, cases++) {
        run_case(&held, n, (unsigned)(n % FAULT_WAYS), persistent);
        if (faults_hit() == 0)
            return cases;
        EXPECT(cases < MAX_CASES, "there is no end");
    }
    return cases;
}

/* How many calls of the class a run makes when nothing fails. */
static uint64_t count_calls(void)
{
    page->persistent = false;
    run_once(UINT64_MAX);
    return atomic_load(&page->counted);
}

static void run_usual(enum fault_class class, uint64_t calls)
{
    struct test_random random = random_of(test_seed(1));
    uint64_t max = task->max_usual ? task->max_usual : calls + 1;
    uint64_t step = MAX(calls / max, (uint64_t)1);
    uint64_t first = 1 + random_below(&random, (uint32_t)step);
    uint64_t cases = run_some(false, first, step, UINT64_MAX);
    /* Only a few cases have a permanent fault, because the library waits long for an unresponsive service. */
    uint64_t few = class == FAULT_IO ? 1 : 3;
    if (task->max_usual)
        few = MIN(few, max / 16);
    if (few > 0 && !(task->only_once & 1u << class)) {
        step = MAX(calls / few, (uint64_t)1);
        first = 1 + random_below(&random, (uint32_t)step);
        cases += run_some(true, first, step, few);
    }
    printf("%s: %s: %lu calls, %lu cases\n", task->name, class_names[class], (unsigned long)calls,
           (unsigned long)cases);
}

/* One call, in each of its ways, once and for ever. false: there is no such call. */
static bool run_call(struct held *held, struct tally *tally, uint64_t n, bool lasting)
{
    unsigned ways = 1;
    bool hit = false;
    for (unsigned way = 0; way < ways; way++)
        for (int persistent = 0; persistent <= lasting; persistent++) {
            run_case(held, n, way, persistent);
            hit = hit || faults_hit() > 0;
            if (faults_hit() > 0)
                ways = MAX(ways, page->ways);
            atomic_fetch_add(&tally->cases, 1);
        }
    return hit;
}

static void run_every(enum fault_class class)
{
    struct held held = held_now();
    struct tally *tally = &long_run->tallies[task_number][class];
    struct place *at = &long_run->at[own_share];
    bool resumed = resume.task == task_number && resume.class == class;
    const char *first = getenv("CLUSPORT_NTH");
    uint64_t n = resumed ? resume.n + SHARES : own_share + (first ? strtoull(first, NULL, 10) : 1);
    snprintf(tally->task, sizeof(tally->task), "%s", task->name);
    for (unsigned misses = 0; misses < MISSES; n += SHARES) {
        *at = (struct place){.task = task_number, .class = class, .n = n};
        bool hit = run_call(&held, tally, n, !(task->only_once & 1u << class));
        misses = hit ? 0 : misses + 1;
        if (hit)
            atomic_store(&tally->last_hit[own_share], n);
        EXPECT(n < MAX_CASES, "there is no end");
    }
    printf("%s: %s: share %u of %u is done, with call %lu\n", task->name, class_names[class],
           own_share + 1, SHARES, (unsigned long)n);
}

static bool was_done(unsigned class)
{
    return task_number < resume.task || (task_number == resume.task && class < resume.class);
}

static bool cannot_work([[maybe_unused]] enum fault_class class)
{
#ifdef FAULTS_WITHOUT_MEMORY
    if (class == FAULT_MEMORY) {
        printf("%s: no faults of memory: the sanitizer's allocator cannot be replaced\n",
               task->name);
        return true;
    }
#endif
    return false;
}

void faults_run(struct fault_page *p, const struct fault_task *t)
{
    const char *only = getenv("CLUSPORT_TASK");
    task_number++;
    if (only && strcmp(only, t->name) != 0)
        return;
    page = p;
    task = t;
    for (unsigned i = 0; i < WARM_UPS; i++)
        run_once(0);
    bool has_class = false, has_calls = false;
    for (unsigned class = 0; class < FAULT_CLASS_COUNT; class++) {
        if (!(t->classes & 1u << class) || cannot_work(class))
            continue;
        page->class = class;
        uint64_t calls = count_calls();
        has_class = true;
        has_calls |= calls > 0;
        if (!is_long_run())
            run_usual(class, calls);
        else if (!was_done(class))
            run_every(class);
    }
    EXPECT(has_calls || !has_class, "no call was counted, so no fault was injected");
    task = NULL;
}
