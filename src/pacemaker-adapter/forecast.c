/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/forecast.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "base/log.h"
#include "pacemaker-adapter/cib/xml.h"

struct forecast {
    forecast_done *done;         /* of forecast_start() */
    forecast_finished *finished; /* of forecast_run(); a cancelled forecast has neither */
    void *context;
    GPid pid;
    guint limit;
    int after, printed; /* files in memory, which crm_simulate writes */
};

static xmlDoc *read_forecast(int fd)
{
    struct stat file;
    xmlDoc *doc = NULL;
    if (fstat(fd, &file) < 0 || file.st_size <= 0)
        return NULL;
    char *text = mmap(NULL, (size_t)file.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (text == MAP_FAILED)
        return NULL;
    const int r = cib_parse(text, (size_t)file.st_size, &doc);
    munmap(text, (size_t)file.st_size);
    return r < 0 ? NULL : doc;
}

static void forecast_free(struct forecast *f)
{
    if (f->limit)
        g_source_remove(f->limit);
    if (f->after >= 0)
        close(f->after);
    if (f->printed >= 0)
        close(f->printed);
    free(f);
}

static void read_result(const struct forecast *f, struct forecast_result *result)
{
    result->after = read_forecast(f->after);
    if (!result->after || !f->finished)
        return;
    result->printed = read_forecast(f->printed);
    if (result->printed)
        result->actions = cib_first(xmlDocGetRootElement(result->printed), "actions");
    else
        g_clear_pointer(&result->after, xmlFreeDoc);
}

static void on_simulated(GPid pid, gint status, gpointer context)
{
    struct forecast *f = context;
    struct forecast_result result = {0};
    g_spawn_close_pid(pid);
    if (f->done || f->finished) {
        if (status == 0)
            read_result(f, &result);
        if (!result.after)
            log_warning("no_forecast program=crm_simulate status=%d", status);
    }
    if (f->done)
        f->done(result.after, f->context);
    else if (f->finished)
        f->finished(&result, f->context);
    xmlFreeDoc(result.after);
    xmlFreeDoc(result.printed);
    forecast_free(f);
}

static gboolean on_limit(gpointer context)
{
    struct forecast *f = context;
    f->limit = 0;
    kill(f->pid, SIGKILL);
    return G_SOURCE_REMOVE;
}

static int write_forecast_input(const xmlDoc *cib)
{
    xmlChar *text = NULL;
    int size = 0, fd = memfd_create("cib", MFD_CLOEXEC);
    xmlDocDumpMemory((xmlDoc *)cib, &text, &size);
    const bool is_written =
        fd >= 0 && text && write(fd, text, (size_t)size) == size && lseek(fd, 0, SEEK_SET) == 0;
    xmlFree(text);
    if (is_written)
        return fd;
    if (fd >= 0)
        close(fd);
    return -EIO;
}

/* The program opens the output by its path, so that nothing is left behind in any folder. */
static bool spawn_simulation(struct forecast *f, const struct forecast_options *options, int input,
                             GError **error)
{
    char path[64], date[32];
    struct tm utc;
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", getpid(), f->after);
    const char *argv[9] = {"crm_simulate", options->only_decides ? "--run" : "--simulate",
                           "--xml-pipe",   "--save-output",
                           path,           f->finished ? "--output-as=xml" : "--quiet"};
    size_t count = 6;
    if (options->time && gmtime_r(&options->time, &utc) &&
        strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%SZ", &utc)) {
        argv[count++] = "--set-datetime";
        argv[count++] = date;
    }
    return g_spawn_async_with_fds(NULL, (gchar **)argv, NULL,
                                  G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                      G_SPAWN_STDERR_TO_DEV_NULL,
                                  NULL, NULL, &f->pid, input, f->printed, -1, error);
}

static struct forecast *begin_forecast(const xmlDoc *cib, const struct forecast_options *options,
                                       const struct forecast *callbacks)
{
    GError *error = NULL;
    struct forecast *f = malloc(sizeof(*f));
    if (!f)
        return NULL;
    *f = *callbacks;
    f->after = memfd_create("forecast", MFD_CLOEXEC);
    f->printed = memfd_create("transition", MFD_CLOEXEC);
    const int input = write_forecast_input(cib);
    const bool is_started = input >= 0 && f->after >= 0 && f->printed >= 0 &&
                            spawn_simulation(f, options, input, &error);
    if (input >= 0)
        close(input);
    if (!is_started) {
        log_warning("no_forecast reason=%s", log_quote(error ? error->message : "out of memory"));
        g_clear_error(&error);
        forecast_free(f);
        return NULL;
    }
    if (options->limit_ms)
        f->limit = g_timeout_add(options->limit_ms, on_limit, f);
    g_child_watch_add(f->pid, on_simulated, f);
    return f;
}

int forecast_start(const xmlDoc *cib, forecast_done *done, void *context)
{
    const struct forecast callbacks = {.done = done, .context = context};
    return begin_forecast(cib, &(struct forecast_options){0}, &callbacks) ? 0 : -EIO;
}

struct forecast *forecast_run(const xmlDoc *cib, const struct forecast_options *options,
                              forecast_finished *finished, void *context)
{
    const struct forecast callbacks = {.finished = finished, .context = context};
    return begin_forecast(cib, options, &callbacks);
}

void forecast_cancel(struct forecast *f)
{
    if (!f)
        return;
    f->finished = NULL;
    kill(f->pid, SIGKILL);
}

xmlDoc *forecast_read_transition(const xmlDoc *cib)
{
    char from[64], to[64];
    int status = -1;
    const int input = write_forecast_input(cib), output = memfd_create("graph", MFD_CLOEXEC);
    snprintf(from, sizeof(from), "/proc/%d/fd/%d", getpid(), input);
    snprintf(to, sizeof(to), "/proc/%d/fd/%d", getpid(), output);
    const char *const argv[] = {"crm_simulate", "--run",        "--quiet", "--xml-file",
                                from,           "--save-graph", to,        NULL};
    if (input >= 0 && output >= 0)
        g_spawn_sync(NULL, (gchar **)argv, NULL,
                     G_SPAWN_SEARCH_PATH | G_SPAWN_STDOUT_TO_DEV_NULL | G_SPAWN_STDERR_TO_DEV_NULL,
                     NULL, NULL, NULL, NULL, &status, NULL);
    xmlDoc *graph = status == 0 ? read_forecast(output) : NULL;
    if (!graph)
        log_warning("no_forecast program=crm_simulate status=%d", status);
    if (input >= 0)
        close(input);
    if (output >= 0)
        close(output);
    return graph;
}
