/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/objects/status.h"
#include "cli/session/own_program.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* This file reads the objects of the status from the database of a service that does not run. */

/* Executes the clusportd that was installed or built with this program, or else the one in PATH. */
static void exec_service(const char *state)
{
    const char *path = find_own_program((const char *[]){
        "../sbin/clusportd", "../service/clusportd" /* in the build folder */, NULL});
    if (path)
        execl(path, "clusportd", "--print-status", "--state", state, (char *)NULL);
    execlp("clusportd", "clusportd", "--print-status", "--state", state, (char *)NULL);
    perror("clusportd");
    _exit(EXIT_ERROR);
}

/* Returns the objects that the database holds, or NULL after printing the error. The service's
 * program reads them. Its errors share the pipe with its output, so that they can be passed on in
 * the chosen format. */
static json_t *read_stored_objects(const char *state)
{
    int ends[2];
    const pid_t pid = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (pid < 0) {
        cli_fail(NULL, ERROR_SUCCESS, "cannot start clusportd: %s", strerror(errno));
        return NULL;
    }
    if (pid == 0) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        exec_service(state);
    }
    close(ends[1]);
    FILE *in = or_exit(fdopen(ends[0], "r"));
    json_t *objects = or_exit(json_array());
    char *line = NULL;
    size_t capacity = 0;
    while (getline(&line, &capacity, in) > 0)
        if (json_array_append_new(objects, json_loads(line, 0, NULL)) < 0)
            cli_fail(NULL, ERROR_SUCCESS, "%.*s", (int)strcspn(line, "\n"), line);
    free(line);
    fclose(in);
    int status = -1;
    waitpid(pid, &status, 0);
    if (status == 0)
        return objects;
    json_decref(objects);
    return NULL;
}

/* Returns the names of all objects, by type and then by id. */
static json_t *names_of_objects(const json_t *objects)
{
    json_t *by_type = or_exit(json_object()), *o;
    size_t i;
    json_array_foreach (objects, i, o) {
        json_t *by_id = json_object_get(by_type, json_text_field(o, "type"));
        if (!by_id) {
            by_id = or_exit(json_object());
            if (json_object_set_new(by_type, json_text_field(o, "type"), by_id) < 0)
                or_exit(NULL);
        }
        if (json_object_set(by_id, json_text_field(o, "id"), json_object_get(o, "name")) < 0)
            or_exit(NULL);
    }
    return by_type;
}

static const char *name_by_id(const json_t *names, const char *type, const char *id)
{
    const char *name = json_string_value(json_object_get(json_object_get(names, type), id));
    return name ? name : "";
}

/* Returns NULL for a type that has no rows. */
static struct status_rows *find_rows_of_type(struct cluster_status *s, const char *type)
{
    return strcmp(type, "resource") == 0       ? &s->resources
           : strcmp(type, "group") == 0        ? &s->groups
           : strcmp(type, "node") == 0         ? &s->nodes
           : strcmp(type, "network") == 0      ? &s->networks
           : strcmp(type, "netinterface") == 0 ? &s->interfaces
                                               : NULL;
}

struct cluster_status *status_read_stored_objects(const char *state)
{
    json_t *objects = read_stored_objects(state);
    if (!objects)
        return NULL;
    struct cluster_status *s = status_create();
    json_auto_t *names = names_of_objects(objects);
    json_push(s->kept, objects);
    s->revision = (uint64_t)json_number_field(json_array_get(objects, 0), "revision");
    s->is_stale = true;
    s->stale_reason = "disconnected";
    JSON_FOREACH (o, objects) {
        if (json_has_text(o, "type", "cluster")) {
            s->cluster = json_text_field(o, "name");
            s->warning = json_text_field(o, "detail");
        }
        struct status_rows *rows = find_rows_of_type(s, json_text_field(o, "type"));
        if (!rows)
            continue;
        struct status_row *row = status_add_row(rows);
        row->name = json_text_field(o, "name");
        row->id = json_text_field(o, "id");
        row->state = json_text_field(o, "state");
        row->detail = json_text_field(o, "detail");
        row->type = json_text_field(o, "resource_type");
        row->owner = name_by_id(names, "node", json_text_field(o, "node"));
        row->parent = name_by_id(names, rows == &s->interfaces ? "network" : "group",
                                 json_text_field(o, "parent"));
    }
    status_link_members(s);
    return s;
}
