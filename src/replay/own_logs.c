/* SPDX-License-Identifier: MIT */
#include "replay/own_logs.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "replay/logs/evidence.h"
#include "replay/logs/ranking.h"

#include "pacemaker-adapter/json_fields.h"

/* The star takes in the rotated files. */
static const char *const log_file_patterns[] = {"/var/log/pacemaker/pacemaker.log*",
                                                "/var/log/pacemaker.log*",
                                                "/var/log/corosync/corosync.log*",
                                                "/var/log/cluster/corosync.log*",
                                                "/var/log/messages*",
                                                "/var/log/syslog*"};

/* The CIB has the types of resources, and the passwords to mask. Returns whether it was read. */
static bool read_running_cib(struct inputs *in)
{
    g_autofree char *text = NULL;
    if (!g_spawn_sync(NULL, (char *[]){"cibadmin", "--query", NULL}, NULL,
                      G_SPAWN_SEARCH_PATH | G_SPAWN_STDERR_TO_DEV_NULL, NULL, NULL, &text, NULL,
                      NULL, NULL))
        return false;
    if (!g_str_has_prefix(text, "<cib"))
        return false;
    inputs_add(in, &(struct found_file){.kind = FOUND_CIB,
                                        .name = "cibadmin",
                                        .folder = "",
                                        .modified = time(NULL),
                                        .text = text,
                                        .size = strlen(text)});
    return in->all->len > 0;
}

static void on_own_log_found(const struct found_file *, void *)
{
}

static void on_own_log_line(const struct found_line *line, void *logs)
{
    spool_add(logs, line);
}

/* Returns the first error for g_free(), or NULL. */
static char *spool_log_files(struct spool *logs, int64_t since_s)
{
    char *first_error = NULL;
    glob_t files = {0};
    for (size_t i = 0; i < ARRAY_SIZE(log_file_patterns); i++)
        glob(log_file_patterns[i], files.gl_pathc > 0 ? GLOB_APPEND : 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct stat status;
        if (stat(files.gl_pathv[i], &status) < 0 || !S_ISREG(status.st_mode))
            continue;
        if (status.st_size == 0 || status.st_mtime < since_s)
            continue;
        g_autofree char *error =
            files_read(files.gl_pathv[i], on_own_log_found, on_own_log_line, logs);
        if (!first_error)
            first_error = TAKE_PTR(error);
    }
    globfree(&files);
    return first_error;
}

static void spool_system_journal(struct spool *logs, int64_t since_s, int64_t until_s)
{
    g_autofree char *since = g_strdup_printf("--since=@%" PRId64, since_s);
    g_autofree char *until = g_strdup_printf("--until=@%" PRId64, until_s);
    char *argv[] = {"journalctl", "--quiet", "--output=short-iso-precise", since, until, NULL};
    int fd;
    if (!g_spawn_async_with_pipes(NULL, argv, NULL,
                                  G_SPAWN_SEARCH_PATH | G_SPAWN_STDERR_TO_DEV_NULL, NULL, NULL,
                                  NULL, NULL, &fd, NULL, NULL))
        return; /* the machine has no systemd */
    FILE *output = fdopen(fd, "r");
    if (!output)
        abort();
    struct found_line line = {.name = "journal", .modified = time(NULL), .is_first = true};
    _cleanup_free_ char *text = NULL;
    size_t capacity = 0;
    while (getline(&text, &capacity, output) > 0) {
        line.text = text;
        line.size = strcspn(text, "\n");
        line.number++;
        spool_add(logs, &line);
        line.is_first = false;
    }
    fclose(output);
}

json_t *own_logs_quote(const json_t *incident)
{
    const int64_t began_ms = json_integer_value(json_object_get(incident, "began_ms"));
    const int64_t ended_ms = json_integer_value(json_object_get(incident, "last_step_ms"));
    const int64_t since_s = (began_ms - ROUTINE_MS) / 1000;
    _cleanup_(inputs_fini) struct inputs in;
    inputs_init(&in);
    if (!read_running_cib(&in))
        return json_must(json_pack("{s:s}", "note",
                                   "No line is quoted, because 'cibadmin --query' fails, and the "
                                   "CIB has the passwords to mask. Use sudo, on a node where "
                                   "Pacemaker runs."));
    in.has_logs = in.is_live = true;
    in.zone = g_strdup(":/etc/localtime"); /* the daemons do not have the user's TZ */
    _cleanup_(sequence_fini) struct sequence sequence;
    sequence_init(&sequence, &in);

    struct spool *logs = spool_create();
    g_autofree char *error = spool_log_files(logs, since_s);
    spool_system_journal(logs, since_s, (ended_ms + MAX_REACH_MS) / 1000);
    json_t *evidence = evidence_collect(logs, &in, &sequence, incident);
    spool_destroy(logs);
    if (error) {
        g_autofree char *note = g_strconcat(error, ". ", json_text_field(evidence, "note"), NULL);
        json_set_text(evidence, "note", g_strchomp(note));
    }
    return evidence;
}
