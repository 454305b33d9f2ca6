/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <clusport.h>
#include <jansson.h>

#include "base/buffer.h"
#include "base/macro.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/commands/check.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

#define MAX_CIB_MIB ((size_t)256) /* with its status, which the library does not send */

/* Reads the file, and ends it with a NUL. Returns 0 or an exit code. */
static int read_cib_file(const struct cli *cli, const char *path, struct buffer *out)
{
    _cleanup_close_ int fd =
        strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : 1;
    while (size > 0 && out->size <= MAX_CIB_MIB << 20) {
        or_exit(buffer_reserve(out, 1 << 16) == 0 ? out : NULL);
        size = read(fd, out->data + out->size, 1 << 16);
        if (size > 0 && memchr(out->data + out->size, '\0', (size_t)size))
            return cli_fail(cli, 0, "%s is not a CIB in XML; is it compressed?", path);
        out->size += (size_t)MAX(size, 0);
    }
    if (size < 0)
        return cli_fail(cli, 0, "cannot read %s: %s", path, strerror(errno));
    if (size > 0)
        return cli_fail(cli, 0, "%s has more than %zu MiB", path, MAX_CIB_MIB);
    or_exit(buffer_append(out, "", 1) == 0 ? out : NULL);
    return 0;
}

/* ---- the text ---- */

/* Returns the malloc'ed note of an action. */
static char *describe_pushed_action(const json_t *action)
{
    const bool has_old_data =
        json_object_get(action, "old_data") || json_object_get(action, "old_successor");
    char *note = or_exit(strdup(has_old_data                      ? "OLD DATA"
                                : json_object_get(action, "disk") ? "LOSES ITS DISK"
                                                                  : ""));
    if (json_object_get(action, "parameters")) {
        _cleanup_free_ char *names = join_texts(json_object_get(action, "parameters"), ", ");
        _cleanup_free_ char *changed = formatted_text("changed: %s", names);
        append_piece(&note, "; ", changed);
    }
    return note;
}

static int print_pushed_actions(struct cli *cli, json_t *actions)
{
    if (json_array_size(actions) == 0) {
        puts("nothing would start, stop or move");
        return EXIT_DONE;
    }
    JSON_FOREACH (action, actions) {
        _cleanup_free_ char *note = describe_pushed_action(action);
        json_put((json_t *)action, "note", json_string(note));
    }
    return print_list(cli, "actions", json_incref(actions),
                      (struct column[]){{"WOULD", "action"},
                                        {"RESOURCE", "resource"},
                                        {"GROUP", "group"},
                                        {"FROM", "from"},
                                        {"TO", "to"},
                                        {"NOTE", "note"},
                                        {NULL, NULL}});
}

/* Pacemaker reloads such a resource, or does not manage it now. */
static void print_changes_without_action(const json_t *preview)
{
    json_auto_t *listed = or_exit(json_object());
    JSON_FOREACH (action, json_object_get(preview, "actions")) {
        json_put(listed, json_text_field(action, "resource"), json_true());
    }
    JSON_FOREACH (change, json_object_get(preview, "changes")) {
        const char *resource = json_text_field(change, "resource");
        if (json_object_get(listed, resource))
            continue;
        _cleanup_free_ char *names = join_texts(json_object_get(change, "parameters"), ", ");
        _cleanup_free_ char *line =
            formatted_text("the push would not restart '%s'; changed: %s", resource, names);
        print_sentence(line, 0, 2);
    }
}

static void print_pushed_verdict(const json_t *preview)
{
    const json_t *refusal = json_object_get(preview, "refusal");
    if (refusal) {
        _cleanup_free_ char *line = formatted_text(
            "UNSAFE: ClusPort would refuse this as a request, but cannot stop a push: %s",
            json_text_field(refusal, "reason"));
        putchar('\n');
        print_sentence(line, 0, 2);
    }
}

static void print_pushed_forecast(const struct cli *cli, const json_t *forecast)
{
    if (json_array_size(json_object_get(forecast, "groups")) > 0) {
        puts("\nAfter the push, these groups could not fail over:");
        print_forecast_table(cli, forecast);
    }
    if (json_array_size(json_object_get(forecast, "warnings")) > 0) {
        puts("\nAfter the push, `clusport check` would also warn:");
        print_risk_reasons(json_object_get(forecast, "warnings"), 2, "");
    }
}

static void note_limits_of_preview(const struct cli *cli, const json_t *preview)
{
    if (json_is_set(preview, "outdated"))
        cli_note(cli, "warning: the cluster's configuration has changed since the file was made; "
                      "this preview includes undoing those changes");
    if (*json_text_field(preview, "warning"))
        cli_note(cli, "warning: %s", json_text_field(preview, "warning"));
    if (!json_is_object(json_object_get(preview, "forecast")))
        cli_note(cli, "warning: cannot tell which groups could no longer fail over: Pacemaker's "
                      "scheduler has not answered in time");
    JSON_FOREACH (action, json_object_get(preview, "actions")) {
        if (*json_text_field(action, "unchecked"))
            cli_note(cli, "replication is not checked for '%s': %s",
                     json_text_field(action, "resource"), json_text_field(action, "unchecked"));
    }
}

static int print_pushed_preview(struct cli *cli, json_t *preview)
{
    if (cli->json) {
        json_t *whole = or_exit(json_pack("{s:i}", "version", 1));
        json_object_update(whole, preview);
        return print_object(cli, whole);
    }
    int exit_code = print_pushed_actions(cli, json_object_get(preview, "actions"));
    print_changes_without_action(preview);
    print_pushed_verdict(preview);
    print_pushed_forecast(cli, json_object_get(preview, "forecast"));
    exit_code = exit_code ? exit_code : flush_output();
    note_limits_of_preview(cli, preview);
    return exit_code;
}

/* ---- the command ---- */

static int run_preview(struct cli *cli, int argc, char **argv)
{
    _cleanup_(buffer_fini) struct buffer file = {};
    const char *path;
    LPSTR text;
    int exit_code =
        cli_take_name(cli, &argc, argv, (struct option[]){{}}, ACCEPT_DASH, "FILE", &path);
    exit_code = exit_code ? exit_code : read_cib_file(cli, path, &file);
    exit_code = exit_code ? exit_code : cli_open(cli);
    if (exit_code != 0)
        return exit_code;
    const DWORD error = ClusportPreviewConfiguration(cli->cluster, (const char *)file.data, &text);
    if (error != ERROR_SUCCESS)
        return cli_fail(cli, error, "cannot preview %s", path);
    json_auto_t *preview = or_exit(json_loads(text, 0, NULL));
    LocalFree(text);
    const bool is_harmful =
        json_is_set(preview, "interrupts") || json_object_get(preview, "refusal");
    exit_code = print_pushed_preview(cli, preview);
    return exit_code == EXIT_DONE && is_harmful ? EXIT_FALSE : exit_code;
}

const struct command command_preview = {
    .name = "preview",
    .arguments = "FILE",
    .summary = "show what pushing a file of pcs or crm would do",
    .help = "pcs cluster cib a.xml; pcs -f a.xml resource ban db; clusport preview a.xml\n"
            "Shows what would start, stop, restart, move, be promoted or be fenced, whether\n"
            "that endangers data, and which groups could then no longer fail over. It changes\n"
            "nothing. The exit code is 3 if the push would interrupt something or is unsafe.\n"
            "FILE is a whole CIB or its <configuration>; - is standard input.",
    .run = run_preview,
};
