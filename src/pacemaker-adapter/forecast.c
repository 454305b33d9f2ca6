/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/forecast.h"

#include <errno.h>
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
    forecast_done *done;
    void *context;
    int output; /* a file in memory, which crm_simulate writes */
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

static void on_simulated(GPid pid, gint status, gpointer context)
{
    struct forecast *f = context;
    xmlDoc *after = status == 0 ? read_forecast(f->output) : NULL;
    if (!after)
        log_warning("no_forecast program=crm_simulate status=%d", status);
    g_spawn_close_pid(pid);
    close(f->output);
    f->done(after, f->context);
    xmlFreeDoc(after);
    free(f);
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
int forecast_start(const xmlDoc *cib, forecast_done *done, void *context)
{
    char path[64];
    GPid pid;
    GError *error = NULL;
    struct forecast *f = malloc(sizeof(*f));
    const int input = write_forecast_input(cib), output = memfd_create("forecast", MFD_CLOEXEC);
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", getpid(), output);
    const char *const argv[] = {"crm_simulate",  "--simulate", "--quiet", "--xml-pipe",
                                "--save-output", path,         NULL};
    const bool is_started =
        f && input >= 0 && output >= 0 &&
        g_spawn_async_with_fds(NULL, (gchar **)argv, NULL,
                               G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                   G_SPAWN_STDOUT_TO_DEV_NULL | G_SPAWN_STDERR_TO_DEV_NULL,
                               NULL, NULL, &pid, input, -1, -1, &error);
    if (input >= 0)
        close(input);
    if (is_started) {
        *f = (struct forecast){.done = done, .context = context, .output = output};
        g_child_watch_add(pid, on_simulated, f);
        return 0;
    }
    log_warning("no_forecast reason=%s", log_quote(error ? error->message : "out of memory"));
    g_clear_error(&error);
    if (output >= 0)
        close(output);
    free(f);
    return -EIO;
}
