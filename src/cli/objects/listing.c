/* SPDX-License-Identifier: MIT */
#include "cli/objects/listing.h"

#include <stdlib.h>
#include <strings.h>

#include "base/json_write.h"
#include "cli/objects/last_error.h"
#include "cli/objects/parts.h"
#include "cli/objects/selection_options.h"
#include "cli/session/connection.h"
#include "cli/session/supervision.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

#define STATE_NUMBERS (ClusterResourceOfflinePending + 1) /* no state has a larger number */

struct list_request {
    const struct listing *listing;
    struct selection_options selected;
    const char *states[STATE_NUMBERS]; /* the wanted ones, each once */
    size_t state_count;
    DWORD parts[ARRAY_SIZE(((struct listing *)NULL)->parts) + 3];
    size_t column_count, part_count;
};

/* ---- the arguments ---- */

static bool is_among_states(const struct list_request *r, const char *state)
{
    for (size_t i = 0; i < r->state_count; i++)
        if (strcmp(r->states[i], state) == 0)
            return true;
    return false;
}

/* "pending" also means OnlinePending and OfflinePending. */
static bool is_state_meant(const char *state, const char *given)
{
    return strcasecmp(state, given) == 0 ||
           (strcasecmp(given, "pending") == 0 && strstr(state, "Pending"));
}

/* Returns 0 or an exit code. */
static int take_listed_state(struct cli *cli, struct list_request *r, const char *given)
{
    _cleanup_free_ char *known = or_exit(strdup(""));
    bool is_known = false;
    for (DWORD number = 0; number < STATE_NUMBERS; number++) {
        const char *state = state_name(r->listing->word, number);
        if (strcmp(state, "Unknown") == 0)
            continue;
        append_piece(&known, ", ", state);
        if (!is_state_meant(state, given))
            continue;
        is_known = true;
        if (!is_among_states(r, state))
            r->states[r->state_count++] = state;
    }
    return is_known ? 0
                    : cli_usage(cli, "a %s has no state '%s'; there are: %s", r->listing->word,
                                given, known);
}

static int take_listed_states(struct cli *cli, struct list_request *r,
                              const struct value_list *given)
{
    int exit_code = 0;
    for (int i = 0; i < given->count; i++) {
        _cleanup_free_ char *copy = or_exit(strdup(given->items[i]));
        for (char *rest = copy; rest && exit_code == 0;)
            exit_code = take_listed_state(cli, r, strsep(&rest, ","));
    }
    return exit_code;
}

/* Returns 0 or an exit code. */
static int take_list_options(struct cli *cli, int argc, char **argv, struct list_request *r)
{
    struct value_list states = {0};
    const struct option options[] = {
        {.name = "--state", .list = &states}, SELECTION_OPTIONS(&r->selected), {0}};
    int exit_code = cli_take_options(cli, &argc, argv, options, ACCEPT_DASH);
    if (exit_code == 0 && argc > 1)
        exit_code = cli_bad_argument(cli, argv[1]);
    if (exit_code == 0)
        exit_code = selection_check_options(cli, &r->selected);
    if (exit_code != 0)
        return exit_code;
    /* An empty list would pass for an answer. */
    const CLUSTER_OBJECT_TYPE type = r->listing->type;
    if (r->selected.types.count > 0 && type != CLUSTER_OBJECT_TYPE_RESOURCE)
        return cli_usage(cli, "--type selects resources, not %s", r->listing->key);
    if (r->selected.groups.count > 0 && type == CLUSTER_OBJECT_TYPE_NODE)
        return cli_usage(cli, "--group selects groups and resources, not nodes");
    for (int i = 0; i < r->selected.objects.count; i++) {
        const char *object = r->selected.objects.items[i], *word = r->listing->word;
        if (strcspn(object, "/") != strlen(word) || strncmp(object, word, strlen(word)) != 0)
            return cli_usage(cli, "'%s' selects no %s", object, r->listing->key);
    }
    require_utf8(r->selected.objects.count, (char **)r->selected.objects.items);
    require_utf8(r->selected.groups.count, (char **)r->selected.groups.items);
    require_utf8(r->selected.types.count, (char **)r->selected.types.items);
    return take_listed_states(cli, r, &states);
}

/* ---- the rows ---- */

/* Copies the parts of an object, and returns whether its state is wanted. */
static bool take_listed_row(const struct list_request *r, const CLUSPORT_OBJECTS *all, size_t i,
                            const char **row)
{
    PRE(r->column_count <= r->part_count);
    bool is_wanted = r->state_count == 0;
    for (size_t k = 0; k < r->part_count; k++) {
        const DWORD part = r->parts[k];
        row[k] = all->ppszParts[i * r->part_count + k];
        if (part == ClusportPartState)
            is_wanted = is_wanted || is_among_states(r, row[k]);
        row[k] = known_part(all, part, row[k]);
    }
    return is_wanted;
}

static void add_names_cell(struct table *t, const char *names)
{
    for (const char *name = names; *name; name = next_listed(name))
        table_add_item(t, name);
    table_end_cell(t);
}

static int print_listed_table(struct cli *cli, const struct list_request *r,
                              const CLUSPORT_OBJECTS *all)
{
    const char *row[ARRAY_SIZE(r->parts)];
    struct table t;
    table_begin(&t, r->listing->columns);
    for (size_t i = 0; i < all->cObjects; i++) {
        if (!take_listed_row(r, all, i, row))
            continue;
        for (size_t k = 0; k < r->column_count; k++)
            if (r->parts[k] == ClusportPartResources)
                add_names_cell(&t, row[k]);
            else
                table_add(&t, row[k]);
    }
    return table_print(cli, &t);
}

static void put_names_as_json(struct buffer *json, const char *names)
{
    json_begin(json, '[');
    for (const char *name = names; *name; name = next_listed(name))
        json_put_string(json, name);
    json_end(json, ']');
}

static void put_properties_as_members(struct buffer *json, const char *list)
{
    for (struct listed_property p; next_listed_property(&list, &p);) {
        json_put_key(json, p.name);
        put_listed_value(json, &p);
    }
}

static void put_listed_row(struct buffer *json, const struct list_request *r, const char **row)
{
    json_begin(json, '{');
    for (size_t k = 0; k < r->column_count; k++) {
        json_key(json, r->listing->columns[k].key);
        if (r->parts[k] == ClusportPartResources)
            put_names_as_json(json, row[k]);
        else
            json_put_string(json, row[k]);
    }
    size_t k = r->column_count;
    if (k < r->part_count && r->parts[k] == ClusportPartId) {
        json_key(json, "id");
        json_put_string(json, row[k++]);
    }
    if (k < r->part_count) {
        json_key(json, "common");
        json_begin(json, '{');
        for (; k < r->part_count; k++)
            put_properties_as_members(json, row[k]);
        json_end(json, '}');
    }
    json_end(json, '}');
}

static int print_listed_json(const struct list_request *r, const CLUSPORT_OBJECTS *all)
{
    const char *row[ARRAY_SIZE(r->parts)];
    struct buffer json = begin_json_list(r->listing->key, all->szStale);
    for (size_t i = 0; i < all->cObjects; i++)
        if (take_listed_row(r, all, i, row))
            put_listed_row(&json, r, row);
    return print_json_list(&json);
}

int list_objects(struct cli *cli, int argc, char **argv, const struct listing *listing)
{
    struct list_request r = {.listing = listing};
    int exit_code = take_list_options(cli, argc, argv, &r);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code != 0)
        return exit_code;
    bool has_id = false;
    for (; listing->columns[r.column_count].title; r.column_count++) {
        r.parts[r.part_count++] = listing->parts[r.column_count];
        has_id |= listing->parts[r.column_count] == ClusportPartId;
    }
    if (cli->json && !has_id)
        r.parts[r.part_count++] = ClusportPartId;
    if (cli->json && listing->json_has_common) {
        r.parts[r.part_count++] = ClusportPartCommon;
        r.parts[r.part_count++] = ClusportPartReadOnly;
    }
    const CLUSPORT_QUERY query = {.dwTypes = CLUSPORT_TYPE_BIT(listing->type),
                                  .pSelection = selection_from_options(&r.selected),
                                  .pdwParts = r.parts,
                                  .cParts = (DWORD)r.part_count};
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(cli->cluster, query);
    if (!all)
        return cli_last_error(cli, "cannot list", listing->key);
    if (r.state_count > 0 && !all->fQuorate)
        return cli_fail(cli, ERROR_SUCCESS,
                        "cannot select by state: this node has no quorum, so it knows only the "
                        "last states; 'clusport status' shows them");
    if (all->cObjects == 0 && query.pSelection)
        cli_note(cli, "no %s matches the selection", listing->word);
    warn_of_stale_answer(cli, all->szStale);
    return cli->json ? print_listed_json(&r, all) : print_listed_table(cli, &r, all);
}
