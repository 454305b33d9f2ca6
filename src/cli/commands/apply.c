/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>

#include "base/error.h"
#include "cli/apply/actions.h"
#include "cli/apply/carry_out.h"
#include "cli/apply/checks.h"
#include "cli/apply/compare.h"
#include "cli/apply/effects.h"
#include "cli/apply/files.h"
#include "cli/apply/print.h"
#include "cli/apply/steps.h"
#include "cli/apply/successors.h"
#include "cli/commands.h"
#include "cli/objects/cluster_identity.h"
#include "cli/options.h"
#include "cli/request_options.h"
#include "cli/session/connection.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* `clusport apply` makes groups equal to files. cli/apply/plan.h has the map of its parts. */

constexpr DWORD DEFAULT_MIN_UPTIME_MS = 5000;
constexpr DWORD SETTLING_MS = 15000;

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
        if (!other || !g->present || !plan_touches_group(g))
            continue;
        _cleanup_free_ char *own = cluster_identity(&p->present);
        return cli_fail(p->cli, 0,
                        "%s is of %s, and would change the group '%s' of %s; if you mean that, "
                        "shorten its last line to \"" END_LINE "\"",
                        (const char *)other->value, other->key, g->name, own);
    }
    return 0;
}

/* A leader of release 1.9 would start all of the earlier groups. No group can have an empty name,
 * so this creation changes nothing, and only tells whether the leader knows today's requests. */
static int refuse_starts_under_old_leader(const struct plan *p)
{
    for (const struct step *s = p->steps; s && s < p->steps + p->step_count; s++) {
        if (s->kind != STEP_START)
            continue;
        const struct plan_object *g = s->o->group ? s->o->group : s->o;
        if (!g->follows_stopped)
            continue;
        if (ClusportCreateObjects(p->cli->cluster, &(CLUSPORT_NEW_OBJECT){L""}, 1) !=
            ERR_CLUSTER_INCOMPATIBLE_VERSIONS)
            return 0;
        return cli_fail(p->cli, 0,
                        "with a node of release 1.9, a start in group '%s' would also start what "
                        "is stopped in the groups before it; finish the upgrade first",
                        g->name);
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

/* Pacemaker needs some seconds to tell whether a changed setting restarts a resource at all. Only a
 * resource that is still unsettled after that is a difference. A real run waits later anyway. */
static void await_settled_resources(struct plan *p, const struct deadline *deadline)
{
    const struct deadline end = deadline_after(MIN(deadline_left(deadline), SETTLING_MS));
    PLAN_FOREACH (r, p->resources) {
        const CLUSPORT_WAIT wait = {.cbSize = sizeof(wait),
                                    .dwType = CLUSTER_OBJECT_TYPE_RESOURCE,
                                    .pszName = r->present ? r->present->name : NULL,
                                    .dwGoal = ClusportGoalOnline};
        if (r->is_settling)
            r->is_settling =
                ClusportWait(p->cli->cluster, &wait, deadline_left(&end)) != ERROR_SUCCESS;
    }
}

static int make_checked_plan(struct plan *p, const struct deadline *deadline)
{
    int exit_code = plan_find_differences(p);
    if (exit_code == 0)
        exit_code = plan_find_successors(p);
    if (exit_code == 0)
        exit_code = refuse_files_of_other_cluster(p);
    if (exit_code == 0)
        exit_code = plan_check(p);
    if (exit_code != 0)
        return exit_code;
    if (p->cli->request.is_dry_run)
        await_settled_resources(p, deadline);
    plan_restarts(p);
    plan_make_steps(p);
    exit_code = plan_derive_actions(p);
    return exit_code ? exit_code : refuse_starts_under_old_leader(p);
}

/* Returns the run's exit code. A leftover that stays for a maintenance makes --prune fail too. */
static int report_undeleted_objects(const struct plan *p, json_t *plan, int exit_code)
{
    json_auto_t *undeleted = plan_list_undeleted(p);
    if (exit_code == 0 && json_array_size(undeleted) == 0)
        return EXIT_DONE;
    json_put(plan, "not_deleted", json_incref(undeleted));
    JSON_FOREACH (o, undeleted)
        cli_note(p->cli, "not deleted: %s '%s'", json_text_field(o, "kind"),
                 json_text_field(o, "name"));
    return exit_code ? exit_code : EXIT_FALSE;
}

/* People get the plan before its first step. Programs get it at the end, with "changed". */
static int show_and_follow_plan(struct plan *p, const struct deadline *deadline)
{
    struct cli *cli = p->cli;
    json_auto_t *plan = plan_to_json(p);
    const bool has_steps = plan_touches_any_group(p);
    int exit_code = cli->json ? EXIT_DONE : print_plan_text(plan);
    if (exit_code == 0 && cli->request.is_safe)
        exit_code = refuse_interruptions(cli, plan);
    if (exit_code == 0 && cli->request.is_dry_run) {
        cli->has_changed = has_steps;
        exit_code = json_is_set(plan, "differs") ? EXIT_FALSE : EXIT_DONE;
    } else if (exit_code == 0) {
        exit_code = report_undeleted_objects(p, plan, plan_carry_out(p, deadline));
        if (exit_code == 0 && has_steps && !cli->json)
            puts("applied");
    }
    if (!cli->json)
        return exit_code;
    json_put(plan, "changed", json_boolean(cli->has_changed));
    return print_object(cli, json_incref(plan)) == EXIT_DONE ? exit_code : EXIT_ERROR;
}

/* Leaves *ret NULL without a pattern. Returns 0 or an exit code. */
static int create_scope(const struct cli *cli, const struct value_list *patterns,
                        struct selection **ret)
{
    const char *groups[MAX_VALUES + 1] = {};
    for (int i = 0; i < patterns->count; i++)
        if (!*(groups[i] = patterns->items[i]))
            return cli_usage(cli, "--scope needs a pattern of group names, such as 'shop-*'");
    const int r = patterns->count > 0 ? selection_create(NULL, groups, NULL, ret) : 0;
    or_exit(r == -ENOMEM ? NULL : ret);
    return r < 0 ? cli_usage(cli, "a pattern of --scope is too long, or not UTF-8") : 0;
}

static int run_apply(struct cli *cli, int argc, char **argv)
{
    struct plan_options chosen = {.min_uptime_ms = DEFAULT_MIN_UPTIME_MS};
    struct value_list patterns = {};
    _cleanup_(selection_destroyp) struct selection *scope = NULL;
    DWORD timeout_ms = INFINITE;
    const struct option options[] = {
        {.name = "--prune", .is_given = &chosen.prunes},
        {.name = "--scope", .list = &patterns},
        {.name = "--min-uptime", .duration_ms = &chosen.min_uptime_ms},
        {.name = "--timeout", .duration_ms = &timeout_ms},
        {.name = "--dry-run", .is_given = &cli->request.is_dry_run},
        {.name = "--safe", .is_given = &cli->request.is_safe},
        {.name = "--accept-data-loss", .is_given = &cli->request.accepts_data_loss},
        {.name = "--reason", .text = &cli->request.reason},
        {}};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code == 0)
        exit_code = create_scope(cli, &patterns, &scope);
    if (exit_code != 0 || argc < 2)
        return exit_code ? exit_code : cli_usage(cli, "FILE is missing; - is standard input");
    _cleanup_(wanted_fini) struct wanted wanted = wanted_begin(cli);
    chosen.scope = scope;
    wanted.may_be_empty = scope != NULL;
    exit_code = wanted_read(&wanted, argv + 1);
    const struct deadline deadline = deadline_after(timeout_ms);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code == 0)
        exit_code = check_ability_to_apply(cli);
    if (exit_code == 0)
        exit_code = send_request_options(cli);
    if (exit_code != 0)
        return exit_code;
    _cleanup_(apply_plan_fini) struct plan plan = {cli, &wanted, chosen};
    exit_code = make_checked_plan(&plan, &deadline);
    return exit_code ? exit_code : show_and_follow_plan(&plan, &deadline);
}

const struct command command_apply = {
    .name = "apply",
    .arguments = "[--dry-run] [--prune] [--scope PATTERN] [--safe] [--timeout DURATION] FILE...",
    .summary = "make groups equal to files that export has written",
    .help = "clusport export web >web.sh; edit web.sh; clusport apply web.sh\n"
            "Checks the files, prints a plan, carries it out, and waits (exit code 3 if a\n"
            "resource fails). What the files lack is reset in the groups that they name,\n"
            "except secrets. A file ends with the line \"# end\"; - is standard input,\n"
            "and a directory stands for its *.sh files.\n"
            "No shell runs. If it is interrupted, run it again.\n"
            "\n"
            "--dry-run              only print the plan; exit code 3 if anything differs\n"
            "--prune                stop and delete the resources that the files lack, and\n"
            "                       groups with a `group delete` line or only in the scope\n"
            "--scope PATTERN        the files have all groups with such names: 'shop-*'\n"
            "--safe                 refuse a plan that restarts, stops or moves anything\n"
            "--min-uptime DURATION  how long what has started must run without a failure\n"
            "                       before anything is deleted; 5s by default\n"
            "--timeout DURATION     stop waiting after this time, with exit code 124\n"
            "--reason TEXT          record a reason, which `clusport history` shows\n"
            "--accept-data-loss     proceed even if a request may lose data",
    .run = run_apply,
};
