/* SPDX-License-Identifier: MIT */
#include "cli/objects/configuration.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/objects/group_details.h"
#include "cli/text/text.h"

/* ---- names ---- */

static int compare_listed_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void sort_names(struct name_list *names)
{
    if (names->count > 1)
        qsort(names->items, names->count, sizeof(*names->items), compare_listed_names);
}

static struct name_list names_of_part(const char *list)
{
    struct name_list names = {};
    for (const char *name = list; *name; name = next_listed(name))
        names.count++;
    if (names.count > 0)
        names.items = or_exit(calloc(names.count, sizeof(*names.items)));
    for (size_t i = 0; i < names.count; i++, list = next_listed(list))
        names.items[i] = list;
    return names;
}

static bool is_listed_name(const char *list, const char *name)
{
    while (*list && strcmp(list, name) != 0)
        list = next_listed(list);
    return *list;
}

static struct name_list nodes_except(const struct name_list *nodes, const char *excluded)
{
    struct name_list names = {.items = or_exit(calloc(nodes->count + 1, sizeof(*names.items)))};
    for (size_t i = 0; i < nodes->count; i++)
        if (!is_listed_name(excluded, nodes->items[i]))
            names.items[names.count++] = nodes->items[i];
    sort_names(&names);
    return names;
}

/* ---- expressions ---- */

static int compare_terms(const void *a, const void *b)
{
    const struct name_list *x = a, *y = b;
    return strcmp(x->items[0], y->items[0]);
}

char *expression_of_terms(struct name_list *terms, size_t count)
{
    struct buffer b = {};
    for (size_t i = 0; i < count; i++)
        sort_names(&terms[i]);
    qsort(terms, count, sizeof(*terms), compare_terms);
    for (size_t i = 0; i < count; i++) {
        buffer_printf(&b, "%s(", i == 0 ? "" : " and ");
        for (size_t k = 0; k < terms[i].count; k++)
            buffer_printf(&b, "%s[%s]", k == 0 ? "" : " or ", terms[i].items[k]);
        buffer_printf(&b, ")");
    }
    return or_exit(buffer_append(&b, "", 1) == 0 ? b.data : NULL);
}

/* A name may contain brackets and " or ". But the service lists the providers in the order in which
 * its expression has them, so their lengths tell where each one ends. */
static char *sort_expression(const char *expression, const struct name_list *providers)
{
    _cleanup_free_ struct name_list *terms = or_exit(calloc(providers->count, sizeof(*terms)));
    size_t count = 0;
    for (size_t i = 0; i < providers->count; i++) {
        if (i == 0 || strncmp(expression, "] or [", strlen("] or [")) != 0)
            terms[count++].items = providers->items + i;
        terms[count - 1].count++;
        expression += strcspn(expression, "[");
        expression += strnlen(expression, strlen("[") + strlen(providers->items[i]));
    }
    return expression_of_terms(terms, count);
}

/* ---- objects ---- */

/* The parts from STATUS on are not always read. */
enum {
    NAME,
    ID,
    TYPE,
    WANTED,
    EXPRESSION,
    RESOURCES,
    PROVIDERS,
    SETS,
    PRIVATE,
    SETTINGS,
    PREFERRED,
    EXCLUDED,
    STATUS,
    COMMON,
    PART_COUNT
};

static const DWORD configured_parts[PART_COUNT] = {[NAME] = ClusportPartName,
                                                   [ID] = ClusportPartId,
                                                   [TYPE] = ClusportPartRealType,
                                                   [WANTED] = ClusportPartPersistentState,
                                                   [EXPRESSION] = ClusportPartExpression,
                                                   [RESOURCES] = ClusportPartResources,
                                                   [PROVIDERS] = ClusportPartProviders,
                                                   [SETS] = ClusportPartProviderSets,
                                                   [PRIVATE] = ClusportPartPrivate,
                                                   [SETTINGS] = ClusportPartSettings,
                                                   [PREFERRED] = ClusportPartPreferredOwners,
                                                   [EXCLUDED] = ClusportPartExcludedNodes,
                                                   [STATUS] = ClusportPartStatusInformation,
                                                   [COMMON] = ClusportPartCommon};

typedef const char *const *part_row;

static struct configured_object configured_object_of(part_row row, size_t part_count)
{
    return (struct configured_object){.name = row[NAME],
                                      .private_list = row[PRIVATE],
                                      .settings_list = row[SETTINGS],
                                      .common_list = part_count > COMMON ? row[COMMON] : NULL,
                                      .providers = names_of_part(row[PROVIDERS]),
                                      .is_wanted = *row[WANTED] == '1'};
}

static void put_by_name(struct map *map, const char *name, const void *value)
{
    if (map_put(map, name, (void *)value) == -ENOMEM)
        or_exit(NULL);
}

static void add_configured_resource(struct configuration *c, const struct configured_group *g,
                                    part_row row, size_t part_count)
{
    struct configured_resource *r = &c->resources[c->resource_count++];
    *r = (struct configured_resource){
        .o = configured_object_of(row, part_count),
        .group = g,
        .type = row[TYPE],
        .status = part_count > STATUS ? strtoull(row[STATUS], NULL, 10) : 0};
    if (*row[EXPRESSION] && r->o.providers.count > 0)
        r->expression = sort_expression(row[EXPRESSION], &r->o.providers);
    sort_names(&r->o.providers);
    r->o.has_owners = *row[EXCLUDED];
    if (r->o.has_owners)
        r->o.owners = nodes_except(&c->nodes, row[EXCLUDED]);
}

/* Until a resource is added, `resources_by_name` has its row. */
static void add_configured_group(struct configuration *c, part_row row, size_t part_count)
{
    struct configured_group *g = &c->groups[c->group_count++];
    *g = (struct configured_group){.o = configured_object_of(row, part_count),
                                   .id = row[ID],
                                   .is_foreign = find_listed_text(row[PRIVATE], PACEMAKER_KIND),
                                   .provider_sets = row[SETS],
                                   .resources = c->resources + c->resource_count};
    sort_names(&g->o.providers);
    g->o.owners = names_of_part(row[PREFERRED]);
    g->o.has_owners = g->o.owners.count > 0;
    put_by_name(c->groups_by_name, g->o.name, g);

    struct name_list members = names_of_part(row[RESOURCES]);
    sort_names(&members);
    for (size_t i = 0; i < members.count; i++) {
        part_row member = map_remove(c->resources_by_name, members.items[i]);
        if (!member)
            continue;
        add_configured_resource(c, g, member, part_count);
        g->resource_count++;
    }
    free(members.items);
}

static int compare_rows(const void *a, const void *b)
{
    return strcmp((*(const part_row *)a)[NAME], (*(const part_row *)b)[NAME]);
}

static void add_configured_objects(struct configuration *c, size_t part_count)
{
    const CLUSPORT_OBJECTS *all = c->answer;
    const size_t group_count = all->cOfType[CLUSTER_OBJECT_TYPE_GROUP];
    _cleanup_free_ part_row *rows = or_exit(calloc(group_count + 1, sizeof(*rows)));
    c->groups = or_exit(calloc(group_count + 1, sizeof(*c->groups)));
    c->resources = or_exit(calloc(all->cObjects - group_count + 1, sizeof(*c->resources)));
    for (size_t i = 0; i < all->cObjects; i++) {
        part_row row = all->ppszParts + i * part_count;
        if (i < group_count)
            rows[i] = row;
        else
            put_by_name(c->resources_by_name, row[NAME], row);
    }
    qsort(rows, group_count, sizeof(*rows), compare_rows);
    for (size_t i = 0; i < group_count; i++)
        add_configured_group(c, rows[i], part_count);
    for (size_t i = 0; i < c->resource_count; i++)
        put_by_name(c->resources_by_name, c->resources[i].o.name, &c->resources[i]);
}

/* ---- reading ---- */

static bool read_cluster_and_nodes(struct cli *cli, struct configuration *c)
{
    const CLUSPORT_OBJECTS *all = c->cluster_answer = read_object_parts(
        cli->cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_CLUSTER) |
                                                  CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_NODE),
                                       .pdwParts = configured_parts,
                                       .cParts = NAME + 1});
    if (!all)
        return false;
    const size_t first = all->cOfType[CLUSTER_OBJECT_TYPE_CLUSTER];
    c->cluster = first > 0 ? all->ppszParts[0] : "";
    c->nodes = (struct name_list){(const char **)all->ppszParts + first, all->cObjects - first};
    return true;
}

bool configuration_read(struct cli *cli, const char *const *groups, bool with_common,
                        struct configuration *ret)
{
    *ret = (struct configuration){.groups_by_name = or_exit(map_create()),
                                  .resources_by_name = or_exit(map_create()),
                                  .types.cli = cli};
    if (!read_cluster_and_nodes(cli, ret) || !known_types_learn_access(&ret->types))
        return false;
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection), .ppszGroups = groups};
    CLUSPORT_QUERY query = {.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP) |
                                       CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                            .pSelection = &selection,
                            .pdwParts = configured_parts,
                            .cParts = with_common ? PART_COUNT : STATUS};
    ret->answer = read_object_parts(cli->cluster, query);
    if (ret->answer)
        add_configured_objects(ret, query.cParts);
    return ret->answer;
}

static void configured_object_fini(struct configured_object *o)
{
    free(o->providers.items);
    free(o->owners.items);
}

void configuration_fini(struct configuration *c)
{
    for (size_t i = 0; i < c->group_count; i++)
        configured_object_fini(&c->groups[i].o);
    for (size_t i = 0; i < c->resource_count; i++) {
        configured_object_fini(&c->resources[i].o);
        free(c->resources[i].expression);
    }
    free(c->groups);
    free(c->resources);
    map_destroy(c->groups_by_name);
    map_destroy(c->resources_by_name);
    known_types_fini(&c->types);
    LocalFree(c->answer);
    LocalFree(c->cluster_answer);
    *c = (struct configuration){};
}
