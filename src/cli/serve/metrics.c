/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/serve/metrics_cluster.h"
#include "cli/serve/metrics_events.h"
#include "cli/session/outages.h"
#include "cli/text/text.h"

/* This file answers /metrics of `clusport serve` in time. A call to a hung service outlasts a
 * scrape, so another thread reads the cluster, and the scrape stops waiting for it. Each format has
 * at most one such thread: scrapes that arrive during a reading share the next one. */

#define DEFAULT_TIMEOUT_S 10 /* Prometheus' default for a scrape */
#define LONGEST_TIMEOUT_S 60
#define STOP_PATIENCE_NS NS_PER_S

struct metrics_reading {
    bool is_openmetrics;
    uint64_t started, finished; /* numbers of readings; they differ while one runs */
    unsigned scrapes;           /* that wait */
    char *text;                 /* result of the last reading, until the last scrape takes it */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the readings */
static pthread_cond_t reading_finished;
static struct metrics_reading readings[] = {{.is_openmetrics = false}, {.is_openmetrics = true}};

/* Returns the malloc'ed text of all metrics. Without `asks_service` it shows the service as
 * down. */
static char *write_all_metrics(bool is_openmetrics, bool asks_service)
{
    struct buffer text = {0};
    const struct metrics_page p = {&text, is_openmetrics};
    if (asks_service)
        metrics_put_cluster(&p);
    else
        metrics_put_up(&p, false);
    metrics_put_events(&p);
    if (is_openmetrics)
        buffer_printf(&text, "# EOF\n");
    buffer_append(&text, "", 1);
    return or_exit(buffer_failed(&text) ? NULL : text.data);
}

static void *run_metrics_reading(void *argument)
{
    struct metrics_reading *r = argument;
    char *text = write_all_metrics(r->is_openmetrics, true);
    pthread_mutex_lock(&lock);
    free(r->text);
    r->text = text;
    r->finished++;
    pthread_cond_broadcast(&reading_finished);
    pthread_mutex_unlock(&lock);
    return NULL;
}

static bool start_metrics_reading(struct metrics_reading *r)
{
    pthread_t thread;
    if (!start_thread(&thread, run_metrics_reading, r))
        return false;
    pthread_detach(thread);
    r->started++;
    return true;
}

/* Waits with the lock until the reading with this number has finished, and starts it if necessary.
 * Returns false after `patience_ns`, or if no thread starts. */
static bool await_metrics_reading(struct metrics_reading *r, uint64_t number, int64_t patience_ns)
{
    const struct timespec deadline = clock_deadline(patience_ns);
    while (r->finished < number) {
        if (r->started == r->finished && !start_metrics_reading(r))
            return false;
        if (pthread_cond_timedwait(&reading_finished, &lock, &deadline) != 0)
            break;
    }
    return r->finished >= number;
}

/* Returns half of the scrape's timeout, so that the answer is in time even on a busy machine. */
static int64_t scrape_patience_ns(const char *timeout)
{
    const double seconds = timeout ? strtod(timeout, NULL) : 0;
    return (int64_t)((seconds > 0 ? MIN(seconds, LONGEST_TIMEOUT_S) : DEFAULT_TIMEOUT_S) *
                     NS_PER_S / 2);
}

char *metrics_text(bool is_openmetrics, const char *timeout)
{
    struct metrics_reading *r = &readings[is_openmetrics];
    char *text = NULL;
    pthread_mutex_lock(&lock);
    r->scrapes++;
    /* A reading that already runs may lack changes from before this request. */
    if (await_metrics_reading(r, r->started + 1, scrape_patience_ns(timeout)))
        text = r->scrapes == 1 ? TAKE_PTR(r->text) : or_exit(strdup(r->text));
    r->scrapes--;
    pthread_mutex_unlock(&lock);
    return text ? text : write_all_metrics(is_openmetrics, false);
}

bool metrics_start(const struct cli *cli, int end)
{
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&reading_finished, &attributes);
    pthread_condattr_destroy(&attributes);
    return metrics_events_start(cli, end);
}

void metrics_stop(void)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < ARRAY_SIZE(readings); i++)
        await_metrics_reading(&readings[i], readings[i].started, STOP_PATIENCE_NS);
    pthread_mutex_unlock(&lock);
    metrics_events_stop();
}
