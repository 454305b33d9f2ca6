/* SPDX-License-Identifier: MIT */
#include "cli/apply/uptime.h"

#include "base/text.h"
#include "change/progress.h"
#include "cli/objects/object.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static struct plan_object *group_of_planned(struct plan_object *o)
{
    return o->group ? o->group : o;
}

/* Returns an object whose keys are the resources for which a wait would not end at once, or that
 * have a loss. The value is the detail of such a loss. Returns NULL if the states are unknown.
 * Only the entries for `awaited` are certain: a plan may wait for each new provider in turn, so
 * a wait for one resource does not read all. */
static json_t *read_unfinished_resources(const struct applying *a, struct plan_list awaited)
{
    enum { NAME, PROGRESS, DETAIL, PART_COUNT };
    static const DWORD parts[] = {ClusportPartName, ClusportPartToOnline, ClusportPartDetail};
    const bool is_single = awaited.count == 1 && awaited.items[0]->group;
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(
        a->cli->cluster,
        (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                         .pszName = is_single ? awaited.items[0]->name : NULL,
                         .pdwParts = parts,
                         .cParts = PART_COUNT});
    if (!all || (*all->szStale && strcmp(all->szStale, "checking") != 0))
        return NULL;
    json_t *unfinished = or_exit(json_object());
    for (size_t i = 0; i < all->cObjects; i++) {
        const char *const *row = all->ppszParts + i * PART_COUNT;
        if (strcmp(row[PROGRESS], PROGRESS_REACHED) != 0)
            json_put(unfinished, row[NAME], json_true());
        else if (strstr(row[DETAIL], DETAIL_OF_LOSS))
            json_put(unfinished, row[NAME], json_string(row[DETAIL]));
    }
    return unfinished;
}

/* One resource may fail, or stop with a provider, while the wait is for another. */
int await_online_objects(const struct applying *a, struct plan_list all)
{
    for (bool has_waited = all.count > 0; has_waited;) {
        json_auto_t *unfinished = read_unfinished_resources(a, all);
        has_waited = false;
        PLAN_FOREACH (o, all) {
            const bool is_done =
                unfinished && o->group && !json_is_true(json_object_get(unfinished, o->name));
            if (is_done || group_of_planned(o)->has_gone_wrong)
                continue;
            const int exit_code = await_planned_state(a, o, true);
            if (exit_code != 0 && exit_code != EXIT_FALSE)
                return exit_code;
            group_of_planned(o)->has_gone_wrong = exit_code == EXIT_FALSE;
            has_waited |= unfinished && o->group;
        }
    }
    return 0;
}

/* ---- the time after the start ---- */

struct uptime_watch {
    const struct applying *a;
    struct plan_list resources;
    struct map *by_name;
    HCHANGE port;
    bool is_disturbed; /* the time has to begin again */
    bool has_told_loss;
};

static void take_uptime_event(struct uptime_watch *w, const CLUSPORT_NOTIFICATION *n)
{
    _cleanup_free_ char *name = text_from_wide(n->pszName);
    _cleanup_free_ char *detail = text_from_wide(n->pszDetail);
    const struct plan_object *r = map_get(w->by_name, name);
    w->is_disturbed |= strcmp(n->pszKind, "port.lost") == 0;
    if (!r || r->group->has_gone_wrong)
        return;
    w->is_disturbed |= n->dwNewState != n->dwOldState || strstr(detail, DETAIL_OF_LOSS);
    if (n->dwNewState != ClusterResourceFailed)
        return;
    r->group->has_gone_wrong = true;
    cli_fail(w->a->cli, 0, "resource '%s' failed soon after its start%s%s", r->name,
             *detail ? ": " : "", detail);
}

/* A loss is no failure yet: a job that has finished has one too, until its agent has checked it. */
static void note_lasting_losses(struct uptime_watch *w)
{
    json_auto_t *unfinished = read_unfinished_resources(w->a, w->resources);
    w->is_disturbed |= !unfinished;
    PLAN_FOREACH (r, w->resources) {
        const json_t *reason =
            r->group->has_gone_wrong ? NULL : json_object_get(unfinished, r->name);
        w->is_disturbed |= reason != NULL;
        if (!json_is_string(reason) || w->has_told_loss)
            continue;
        cli_note(NULL, "still waiting: resource '%s': %s", r->name, json_string_value(reason));
        w->has_told_loss = true;
    }
}

/* Takes events for --min-uptime, or until one disturbs. Returns 0 or an exit code. */
static int watch_uptime_once(struct uptime_watch *w)
{
    const struct deadline end = deadline_after(w->a->plan->options.min_uptime_ms);
    w->is_disturbed = false;
    while (!w->is_disturbed && deadline_left(&end) > 0) {
        CLUSPORT_NOTIFICATION *n = NULL;
        const DWORD left = deadline_left(w->a->deadline);
        if (left == 0) {
            cli_fail(w->a->cli, 0,
                     "the timeout has expired before the resources had run for --min-uptime");
            return EXIT_TIMED_OUT;
        }
        const DWORD r = ClusportGetNotification(w->port, MIN(left, deadline_left(&end)), &n);
        if (r == WAIT_TIMEOUT)
            continue;
        if (r != ERROR_SUCCESS)
            return cli_fail(w->a->cli, r, "cannot continue waiting");
        take_uptime_event(w, n);
        ClusportFreeNotification(n);
    }
    if (!w->is_disturbed)
        note_lasting_losses(w);
    return 0;
}

static bool has_sound_resource(struct plan_list resources)
{
    PLAN_FOREACH (r, resources)
        if (!r->group->has_gone_wrong)
            return true;
    return false;
}

int await_uptime(const struct applying *a, struct plan_list resources)
{
    if (a->plan->options.min_uptime_ms == 0 || resources.count == 0)
        return 0;
    _cleanup_(map_destroyp) struct map *by_name = or_exit(map_create());
    struct uptime_watch w = {a, resources, by_name, .is_disturbed = true};
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "resource.state"};
    PLAN_FOREACH (r, resources)
        or_exit(map_put(by_name, r->name, r) == 0 ? r : NULL);
    const DWORD r = ClusportCreatePort(a->cli->cluster, &filter, 1, NULL, &w.port);
    if (r != ERROR_SUCCESS)
        return cli_fail(a->cli, r, "cannot wait");
    int exit_code = 0;
    while (exit_code == 0 && w.is_disturbed && has_sound_resource(resources)) {
        exit_code = await_online_objects(a, resources);
        if (exit_code == 0 && has_sound_resource(resources))
            exit_code = watch_uptime_once(&w);
    }
    CloseClusterNotifyPort(w.port);
    return exit_code;
}
