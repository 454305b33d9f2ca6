/* SPDX-License-Identifier: MIT */
#include "replay/workers.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define MAX_PROCESSES 16 /* each one plays all files, so more would only take memory */
#define TURN_MS 30000    /* questions that are close in time share runs of the scheduler */

static struct replay_worker {
    pid_t pid;
    FILE *pipe;
    json_int_t reached_ms; /* the time of its last answer */
} workers[MAX_PROCESSES];
static unsigned process_count, own_index; /* the main process has the index 0 */

/* Fibonacci hashing also spreads incidents that come at regular intervals. */
static unsigned find_turn_owner(void)
{
    const uint32_t hash = (uint32_t)(adapter_now_ms() / TURN_MS) * 2654435769u;
    return (unsigned)((uint64_t)hash * process_count >> 32);
}

void workers_start(void)
{
    cpu_set_t cpus;
    int ends[2];
    if (sched_getaffinity(0, sizeof(cpus), &cpus) == 0)
        process_count = (unsigned)MIN(CPU_COUNT(&cpus), MAX_PROCESSES);
    for (unsigned k = 1; k < process_count && !own_index && pipe2(ends, O_CLOEXEC) == 0; k++) {
        workers[k].pid = fork();
        own_index = workers[k].pid == 0 ? k : 0;
        workers[k].pipe = own_index ? fdopen(ends[1], "w") : fdopen(ends[0], "r");
        close(ends[own_index ? 0 : 1]);
        if (!workers[k].pipe)
            abort();
    }
    /* Only the main process shows its progress. */
    if (own_index && isatty(STDERR_FILENO) && !freopen("/dev/null", "w", stderr))
        _exit(EXIT_FAILURE);
}

void workers_end(void)
{
    if (own_index)
        _exit(EXIT_SUCCESS);
    for (struct replay_worker *w = workers + 1; w < workers + process_count && w->pipe; w++) {
        if (w->pid > 0 && kill(w->pid, SIGKILL) == 0)
            waitpid(w->pid, NULL, 0);
        fclose(w->pipe);
        *w = (struct replay_worker){0};
    }
}

bool workers_may_skip(void)
{
    return own_index && find_turn_owner() != own_index;
}

void workers_send(const char *name, json_t *answer)
{
    if (!own_index || workers_may_skip())
        return;
    json_auto_t *line = json_pack("[I, s, O]", (json_int_t)adapter_now_ms(), name, answer);
    if (json_dumpf(line, workers[own_index].pipe, 0) < 0 || fflush(workers[own_index].pipe) != 0)
        _exit(EXIT_FAILURE);
}

void workers_receive(const char *name, GHashTable *answers)
{
    struct replay_worker *w = &workers[own_index ? 0 : find_turn_owner()];
    while (w->pipe && w->reached_ms <= adapter_now_ms() && !g_hash_table_contains(answers, name)) {
        json_auto_t *line = json_loadf(w->pipe, JSON_DISABLE_EOF_CHECK, NULL);
        const char *answered;
        json_t *answer;
        if (json_unpack(line, "[I, s, O]", &w->reached_ms, &answered, &answer) < 0)
            return;
        g_hash_table_insert(answers, g_strdup(answered), answer);
    }
}
