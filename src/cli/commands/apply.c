/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/apply/carry_out.h"
#include "cli/apply/checks.h"
#include "cli/apply/compare.h"
#include "cli/apply/effects.h"
#include "cli/apply/print.h"
#include "cli/commands.h"
#include "cli/objects/cluster_identity.h"
#include "cli/options.h"
#include "cli/request_options.h"
#include "cli/session/connection.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* `clusport apply` makes groups equal to files. cli/apply/plan.h has the map of its parts. */

constexpr size_t MAX_FILE_MIB = 64;

/* ---- files ---- */

/* Returns 0, -EFBIG or -errno. */
static int read_applied_file(const char *path, struct buffer *out)
{
    _cleanup_close_ int fd =
        strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : 1;
    while (size > 0 && out->size <= MAX_FILE_MIB << 20) {
        or_exit(buffer_reserve(out, 1 << 16) == 0 ? out : NULL);
        size = read(fd, out->data + out->size, 1 << 16);
        out->size += (size_t)MAX(size, 0);
    }
    return size < 0 ? -errno : size > 0 ? -EFBIG : 0;
}

static int read_wanted_configuration(struct wanted *w, char **paths)
{
    for (; *paths; paths++) {
        _cleanup_(buffer_fini) struct buffer text = {};
        const char *name = strcmp(*paths, "-") == 0 ? "standard input" : *paths;
        const int r = read_applied_file(*paths, &text);
        if (r == -EFBIG)
            return cli_fail(w->cli, 0, "%s has more than %zu MiB", name, MAX_FILE_MIB);
        if (r < 0)
            return cli_fail(w->cli, 0, "cannot read %s: %s", name, strerror(-r));
        const int exit_code = wanted_add_file(w, name, text.data, text.size);
        if (exit_code != 0)
            return exit_code;
    }
    return wanted_finish(w);
}

/* ---- refusals of a whole plan ---- */

/* An empty request changes nothing, and tells whether all nodes can do the real one. */
static int check_ability_to_apply(struct cli *cli)
{
    const DWORD r = ClusportReconfigure(cli->cluster, NULL, 0);
    if (r == ERROR_SUCCESS ||
        (r == ERROR_ACCESS_DENIED && cli->request.is_dry_run && !cli->request.is_safe))
        return 0;
    return cli_fail(cli, r, "cannot apply the files");
}

static int refuse_files_of_other_cluster(const struct plan *p)
{
    const struct map *all = p->wanted->identities;
    const struct map_entry *other = map_first(all);
    while (other && is_cluster_identity(&p->present, other->key))
        other = map_next(all, other);
    PLAN_FOREACH (g, p->groups) {
        if (!other || !g->present || !plan_touches_group(p, g))
            continue;
        _cleanup_free_ char *own = cluster_identity(&p->present);
        return cli_fail(p->cli, 0,
                        "%s is of %s, and would change the group '%s' of %s; if you mean that, "
                        "shorten its last line to \"" END_LINE "\"",
                        (const char *)other->value, other->key, g->name, own);
    }
    return 0;
}

static int refuse_interruptions(struct cli *cli, const json_t *plan)
{
    json_auto_t *all = or_exit(json_array());
    JSON_FOREACH (a, json_object_get(plan, "actions")) {
        if (!json_has_text(a, "action", "start") && !json_has_text(a, "action", "promote") &&
            *json_text_field(a, "resource"))
            json_push(all, json_sprintf("%s '%s'", json_text_field(a, "action"),
                                        json_text_field(a, "resource")));
    }
    _cleanup_free_ char *some = join_some(all, FEW_NAMES);
    return json_array_size(all) == 0
               ? 0
               : cli_fail(cli, 0, "--safe refuses the plan, which would %s; nothing was changed",
                          some);
}

/* ---- the command ---- */

static int find_differences(struct plan *p)
{
    int exit_code = plan_read(p);
    if (exit_code == 0)
        exit_code = plan_compare(p);
    return exit_code ? exit_code : plan_starts_and_stops(p);
}

static int make_checked_plan(struct plan *p)
{
    int exit_code = find_differences(p);
    if (exit_code == 0)
        exit_code = refuse_files_of_other_cluster(p);
    if (exit_code == 0 && !p->present.types.is_reader)
        exit_code = plan_check(p);
    if (exit_code == 0)
        plan_restarts(p);
    return exit_code;
}

static const struct plan_object *find_touched_group(const struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        if (plan_touches_group(p, g))
            return g;
    return NULL;
}

/* Another program may have changed the groups meanwhile, such as a run with other files. */
static int confirm_applied_plan(const struct plan *applied)
{
    _cleanup_(apply_plan_fini) struct plan p = {applied->cli, applied->wanted, applied->prunes};
    const int exit_code = find_differences(&p);
    const struct plan_object *g = exit_code == 0 ? find_touched_group(&p) : NULL;
    if (g)
        cli_fail(p.cli, 0,
                 "group '%s' still differs from the files, and --dry-run shows how; has another "
                 "program changed it?",
                 g->name);
    return g ? EXIT_FALSE : exit_code;
}

/* People get the plan before its first step. Programs get it at the end, with "changed". */
static int show_and_follow_plan(struct plan *p, const struct deadline *deadline)
{
    struct cli *cli = p->cli;
    json_auto_t *plan = plan_to_json(p);
    const bool has_steps = find_touched_group(p);
    int exit_code = cli->json ? EXIT_DONE : print_plan_text(plan);
    if (exit_code == 0 && cli->request.is_safe)
        exit_code = refuse_interruptions(cli, plan);
    if (exit_code == 0 && cli->request.is_dry_run) {
        cli->has_changed = has_steps;
        exit_code = json_is_set(plan, "differs") ? EXIT_FALSE : EXIT_DONE;
    } else if (exit_code == 0) {
        exit_code = plan_carry_out(p, deadline);
        if (exit_code == 0 && has_steps)
            exit_code = confirm_applied_plan(p);
        if (exit_code == 0 && has_steps && !cli->json)
            puts("applied");
    }
    if (!cli->json)
        return exit_code;
    json_put(plan, "changed", json_boolean(cli->has_changed));
    return print_object(cli, json_incref(plan)) == EXIT_DONE ? exit_code : EXIT_ERROR;
}

static int run_apply(struct cli *cli, int argc, char **argv)
{
    bool prunes = false;
    DWORD timeout_ms = INFINITE;
    const struct option options[] = {
        {.name = "--prune", .is_given = &prunes},
        {.name = "--timeout", .duration_ms = &timeout_ms},
        {.name = "--dry-run", .is_given = &cli->request.is_dry_run},
        {.name = "--safe", .is_given = &cli->request.is_safe},
        {.name = "--accept-data-loss", .is_given = &cli->request.accepts_data_loss},
        {.name = "--reason", .text = &cli->request.reason},
        {}};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code != 0 || argc < 2)
        return exit_code ? exit_code : cli_usage(cli, "FILE is missing; - is standard input");
    _cleanup_(wanted_fini) struct wanted wanted = wanted_begin(cli);
    exit_code = read_wanted_configuration(&wanted, argv + 1);
    const struct deadline deadline = deadline_after(timeout_ms);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code == 0)
        exit_code = check_ability_to_apply(cli);
    if (exit_code == 0)
        exit_code = send_request_options(cli);
    if (exit_code != 0)
        return exit_code;
    _cleanup_(apply_plan_fini) struct plan plan = {cli, &wanted, prunes};
    exit_code = make_checked_plan(&plan);
    return exit_code ? exit_code : show_and_follow_plan(&plan, &deadline);
}

const struct command command_apply = {
    .name = "apply",
    .arguments = "[--dry-run] [--prune] [--safe] [--timeout DURATION] FILE...",
    .summary = "make groups equal to files that export has written",
    .help = "clusport export web >web.sh; edit web.sh; clusport apply web.sh\n"
            "Checks the files, prints a plan, carries it out, and waits (exit code 3 if a\n"
            "resource fails). What the files lack is reset in the groups that they name,\n"
            "except secrets. A file ends with the line \"# end\"; - is standard input.\n"
            "No shell runs. If it is interrupted, run it again.\n"
            "\n"
            "--dry-run           only print the plan; exit code 3 if anything differs\n"
            "--prune             stop and delete the resources that the files lack, and the\n"
            "                    groups that have a `group delete` line\n"
            "--safe              refuse a plan that restarts, stops or moves anything\n"
            "--timeout DURATION  stop waiting after this time, with exit code 124\n"
            "--reason TEXT       record a reason, which `clusport history` shows\n"
            "--accept-data-loss  proceed even if a request may lose data",
    .run = run_apply,
};
