/* SPDX-License-Identifier: MIT */
#include <fnmatch.h>

#include "change/property_list.h"
#include "history.h"
#include "port/filter.h"
#include "support/no_memory.h"
#include "support/rounds.h"

/* A port with a selection is compared with a model that knows the whole cluster at each revision.
 * The port begins anywhere in a random history, and may lose parts of it. */

#define LENGTH 120
#define GROUPS 12
#define RESOURCES 12
#define COMMON(type) CHANGE_##type##_COMMON_PROPERTY

static const char *const names[] = {"web", "Web2", "db", "shop"}, *const types[] = {"A", "B"};

/* An object is absent without a name. Its number is its id, and is not used again. */
struct world {
    const char *groups[GROUPS];
    struct {
        const char *name, *type;
        unsigned group;
    } resources[RESOURCES];
    unsigned group_count, resource_count;
    enum change_kind kind; /* of the change that has led here */
    unsigned object;
};

static struct world worlds[LENGTH + 1];
static struct test_random dice;

#define ONE_OF(array) ((array)[random_below(&dice, ARRAY_SIZE(array))])

static const char *id_of(char letter, unsigned number)
{
    static char ids[2][GROUPS + RESOURCES][16];
    char *id = ids[letter == 'r'][number];
    snprintf(id, sizeof(ids[0][0]), "%c%u", letter, number);
    return id;
}

static struct change describe(const struct world *w, enum change_kind kind, unsigned i)
{
    if (change_kind_info(kind)->object == OBJECT_GROUP)
        return (struct change){.kind = kind, .object_id = id_of('g', i), .name = w->groups[i]};
    return (struct change){.kind = kind,
                           .object_id = id_of('r', i),
                           .parent_id = id_of('g', w->resources[i].group),
                           .name = w->resources[i].name,
                           .type_name = w->resources[i].type};
}

/* Records a change, which `w` already shows unless it is a deletion. `old` is the value of the
 * property, or without one the id of the former group. */
static void record(struct world *w, enum change_kind kind, unsigned i, const char *property,
                   const char *old)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct change c = describe(w, kind, i);
    if (property) {
        assert_int_equal(property_set_text(&table, property, old), 0);
        assert_int_equal(property_list_encode(&table, &list), 0);
        c.old_value = (struct change_value){VALUE_PROPERTIES, 0, list.data, list.size};
    } else if (old) {
        c.old_value = (struct change_value){VALUE_TEXT, 0, old, strlen(old)};
    }
    w->kind = kind;
    w->object = i;
    happen_as(c);
}

static bool is_empty_group(const struct world *w, unsigned g)
{
    for (unsigned r = 0; r < RESOURCES; r++)
        if (w->resources[r].name && w->resources[r].group == g)
            return false;
    return true;
}

static void change_a_group(struct world *w, unsigned g, unsigned what)
{
    const char *old = w->groups[g], *name = ONE_OF(names);
    if (what == 0 && w->group_count < GROUPS) {
        w->groups[w->group_count] = name;
        record(w, CHANGE_GROUP_ADDED, w->group_count++, NULL, NULL);
    } else if (old && what == 1 && g > 0 && is_empty_group(w, g)) { /* one group must stay */
        record(w, CHANGE_GROUP_DELETED, g, NULL, NULL);
        w->groups[g] = NULL;
    } else if (old && what == 2) {
        w->groups[g] = name;
        record(w, COMMON(GROUP), g, "Name", old);
    } else if (old && what == 3) {
        record(w, COMMON(GROUP), g, "Description", name);
    } else if (old) {
        record(w, CHANGE_GROUP_STATE, g, NULL, NULL);
    }
}

static void change_a_resource(struct world *w, unsigned g, unsigned what)
{
    const unsigned i = what == 0 ? w->resource_count : random_below(&dice, RESOURCES);
    const char *name = ONE_OF(names);
    const char *type = ONE_OF(types);
    if (i == RESOURCES || !w->groups[g] || (what > 0 && !w->resources[i].name))
        return;
    const typeof(w->resources[0]) old = w->resources[i];
    w->resources[i].name = what == 0 || what == 1 ? name : old.name;
    w->resources[i].type = what == 0 || what == 2 ? type : old.type;
    w->resources[i].group = what == 0 || what == 3 ? g : old.group;
    w->resource_count += what == 0;
    if (what == 1 || what == 2)
        record(w, COMMON(RESOURCE), i, what == 1 ? "Name" : "Type",
               what == 1 ? old.name : old.type);
    else if (what == 3)
        record(w, CHANGE_RESOURCE_OWNER_GROUP, i, NULL, id_of('g', old.group));
    else
        record(w,
               what == 0   ? CHANGE_RESOURCE_ADDED
               : what == 4 ? CHANGE_RESOURCE_DELETED
                           : CHANGE_RESOURCE_STATE,
               i, NULL, NULL);
    if (what == 4)
        w->resources[i].name = NULL;
}

static void make_history(void)
{
    for (struct world w = {0}; history.last < LENGTH; worlds[history.last] = w) {
        const unsigned g = random_below(&dice, MAX(w.group_count, 1u));
        if (random_one_in(&dice, 3))
            change_a_group(&w, g, random_below(&dice, 5));
        else
            change_a_resource(&w, g, random_below(&dice, 8));
    }
}

static void append_snapshot(uint64_t revision, struct buffer *out)
{
    for (unsigned i = 0; i < GROUPS + RESOURCES; i++) {
        struct change c = i < GROUPS
                              ? describe(&worlds[revision], CHANGE_GROUP_ADDED, i)
                              : describe(&worlds[revision], CHANGE_RESOURCE_ADDED, i - GROUPS);
        c.initial = true;
        c.revision = c.transaction = revision;
        if (c.name)
            assert_int_equal(change_encode(&c, out), 0);
    }
}

/* ---- the model ---- */

static struct wish {
    const char *objects[2], *groups[2], *types[2];
    uint64_t kinds[PORT_KIND_WORDS];
} wishes[2];

static bool fits(const char *pattern, const char *name)
{
    return !pattern || fnmatch(pattern, name, FNM_CASEFOLD) == 0;
}

static bool has_group(const struct wish *wish, const struct world *w, unsigned g)
{
    return w->groups[g] &&
           (fits(wish->groups[0], w->groups[g]) || fits(wish->groups[0], id_of('g', g)));
}

static bool is_wished(const struct wish *wish, const struct world *w, enum object_type type,
                      unsigned i)
{
    char object[32];
    const char *name = type == OBJECT_GROUP ? w->groups[i] : w->resources[i].name;
    snprintf(object, sizeof(object), "%s/%s", object_type_name(type), name ? name : "");
    if (!name || !fits(wish->objects[0], object))
        return false;
    if (type == OBJECT_GROUP)
        return !wish->types[0] && has_group(wish, w, i);
    return fits(wish->types[0], w->resources[i].type) && has_group(wish, w, w->resources[i].group);
}

static bool follows(const struct wish *wish, enum object_type type)
{
#define HAS(kind) filter_has_kind(wish->kinds, CHANGE_##kind)
    if (type == OBJECT_GROUP)
        return HAS(GROUP_STATE) || HAS(GROUP_COMMON_PROPERTY) ||
               (HAS(GROUP_ADDED) && HAS(GROUP_DELETED));
    return (!wish->objects[0] || *wish->objects[0] == 'r') &&
           (HAS(RESOURCE_STATE) || HAS(RESOURCE_OWNER_GROUP) ||
            (HAS(RESOURCE_ADDED) && HAS(RESOURCE_DELETED)));
}

/* Returns the word for a change, or NULL if the wish does not get it. */
static const char *expected_word(const struct wish *wish, uint64_t revision)
{
    const struct world *w = &worlds[revision];
    const enum object_type type = change_kind_info(w->kind)->object;
    const unsigned i = w->object;
    const bool was_in = is_wished(wish, w - 1, type, i), is_in = is_wished(wish, w, type, i);
    const char *kind = change_kind_info(w->kind)->json;
    if (strstr(kind, "added") || strstr(kind, "deleted"))
        return (was_in || is_in) && filter_has_kind(wish->kinds, w->kind) ? "" : NULL;
    if (was_in != is_in && follows(wish, type))
        return is_in ? "entered" : "left";
    if (type == OBJECT_GROUP && has_group(wish, w, i) != has_group(wish, w - 1, i) &&
        follows(wish, OBJECT_RESOURCE))
        return has_group(wish, w, i) ? "entered" : "left";
    return is_in && filter_has_kind(wish->kinds, w->kind) ? "" : NULL;
}

/* ---- the comparison ---- */

static void add_random_wishes(uint64_t from)
{
    static const char *const objects[] = {NULL, NULL, "resource/web*", "resource/db", "group/*b*"};
    static const char *const groups[] = {NULL, "web", "WEB*", "*o*", "g1"};
    static const char *const wished_types[] = {NULL, NULL, "a"};
    static const enum change_kind kinds[] = {CHANGE_GROUP_ADDED,    CHANGE_GROUP_DELETED,
                                             CHANGE_GROUP_STATE,    COMMON(GROUP),
                                             CHANGE_RESOURCE_ADDED, CHANGE_RESOURCE_DELETED,
                                             CHANGE_RESOURCE_STATE, CHANGE_RESOURCE_OWNER_GROUP};
    struct selection *selections[2];
    struct port_registration r[2];

    for (unsigned i = 0; i < 2; i++) {
        struct wish *w = &wishes[i];
        *w = (struct wish){0};
        w->objects[0] = ONE_OF(objects);
        w->groups[0] = ONE_OF(groups);
        w->types[0] = ONE_OF(wished_types);
        for (uint32_t left = 1 + random_below(&dice, 4); left > 0; left--)
            filter_add_kind(w->kinds, ONE_OF(kinds));
        assert_int_equal(selection_create(*w->objects ? w->objects : NULL,
                                          *w->groups ? w->groups : NULL,
                                          *w->types ? w->types : NULL, &selections[i]),
                         0);
        r[i] = (struct port_registration){.key = i, .selection = selections[i], .from = from};
        memcpy(r[i].kinds, w->kinds, sizeof(w->kinds));
    }
    assert_int_equal(port_add(port, r, 2), 0);
    selection_destroy(selections[0]);
    selection_destroy(selections[1]);
}

static unsigned failing_allocation;

/* Acts as the port's owner. The service may be anywhere from the port's position on. */
static enum port_result peek_with_groups(struct port_notification *ret)
{
    while (port->lacks_groups) {
        _cleanup_(buffer_fini) struct buffer present = {0};
        const uint64_t at = port->revision - 1;
        const uint64_t now = MAX(history.kept, at + 1) - 1;
        const uint64_t chosen = now + random_below(&dice, (uint32_t)(LENGTH - now + 1));
        append_snapshot(chosen, &present);
        history.fails = random_one_in(&dice, 3);
        if (failing_allocation > 0)
            fail_allocation(failing_allocation++);
        if ((!port_needs_groups(port) || port_set_groups(port, &present, chosen + 1) == 0) &&
            port_read_ahead(port, &history.source) >= 0)
            port_find_groups(port);
        allocation_has_failed();
        history.fails = false;
    }
    return port_peek(port, &history.source, ret);
}

#define CHECK(condition)                                                                           \
    do {                                                                                           \
        if (!(condition))                                                                          \
            fail_msg("seed %llu: %s", (unsigned long long)seed, #condition);                       \
    } while (0)

static unsigned crossings;

static void compare_change(uint64_t seed, uint64_t revision)
{
    struct port_notification n;
    for (unsigned i = 0; i < 2; i++) {
        const char *word = expected_word(&wishes[i], revision);
        if (!word)
            continue;
        for (int again = 0; again < 2; again++) {
            CHECK(peek_with_groups(&n) == PORT_NOTIFICATION);
            CHECK(n.change.revision == revision && n.key == i && strcmp(n.selection, word) == 0);
        }
        port_consume(port);
        crossings += *word != '\0';
    }
}

static void compare_history(uint64_t seed)
{
    struct port_notification n;
    dice = random_of(seed);
    start_port(PORT_CLUSPORT);
    make_history();
    const uint64_t from = 1 + random_below(&dice, LENGTH);
    add_random_wishes(from);
    failing_allocation = random_one_in(&dice, 4);
    for (uint64_t revision = from; revision <= LENGTH; revision++) {
        compare_change(seed, revision);
        if (port->revision != revision + 1 || revision + 10 > LENGTH || !random_one_in(&dice, 5))
            continue;
        history.kept = revision + 2 + random_below(&dice, 8);
        CHECK(peek_with_groups(&n) == PORT_NOTIFICATION && n.lost_first == revision + 1);
        port_consume(port);
        revision = history.kept - 1;
    }
    CHECK(peek_with_groups(&n) == PORT_EMPTY);
}

static void a_port_agrees_with_the_model(void **)
{
    const uint64_t first = test_seed(1), rounds = test_rounds(2000, 200000);
    for (uint64_t seed = first; seed < first + rounds; seed++)
        compare_history(seed);
    assert_true(rounds < 100 || crossings > rounds);
}

static void select_group_web(enum change_kind kind)
{
    _cleanup_(selection_destroyp) struct selection *s = NULL;
    start_port(PORT_CLUSPORT);
    assert_int_equal(selection_create(NULL, (const char *[]){"web", NULL}, NULL, &s), 0);
    struct port_registration r = {.selection = s};
    filter_add_kind(r.kinds, kind);
    add(r);
}

static void an_incident_ends_after_the_deletion_of_its_group(void **)
{
    select_group_web(CHANGE_INCIDENT_ENDED);
    assert_int_equal(port_set_groups(port, &(struct buffer){0}, 1), 0);
    assert_int_equal(port_find_groups(port), 0);
    happen_as((struct change){.kind = CHANGE_GROUP_ADDED, .object_id = "g", .name = "web"});
    happen_as((struct change){.kind = CHANGE_GROUP_DELETED, .object_id = "g", .name = "web"});
    happen_as((struct change){.kind = CHANGE_INCIDENT_ENDED, .object_id = "g", .name = "web"});
    expect(0, 0, "web");
}

/* A source that went back would drop the oldest changes that it has just got, again and again. */
static void a_port_reads_ahead_only_once_for_losses_in_a_row(void **)
{
    select_group_web(CHANGE_GROUP_STATE);
    happen_often(9, CHANGE_GROUP_STATE, "web");
    assert_int_equal(port_set_groups(port, &(struct buffer){0}, 10), 0);
    assert_int_equal(port_read_ahead(port, &history.source), 0);
    assert_int_equal(port_find_groups(port), 0);
    history.kept = 3;
    assert_int_equal(peek().lost_last, 2);
    port_consume(port);
    assert_false(port_is_tracing(port));
    assert_int_equal(port_find_groups(port), 0);
    assert_int_equal(peek().change.revision, 3);
}

static void a_new_history_has_its_own_groups(void **)
{
    select_group_web(CHANGE_GROUP_STATE);
    port_set_groups(port, &(struct buffer){0}, 1);
    port_find_groups(port);
    happen_as((struct change){.kind = CHANGE_GROUP_ADDED, .object_id = "g", .name = "web"});
    expect_nothing();
    port_begin_history(port, 2);
    assert_true(peek().new_history);
    port_consume(port);
    port_set_groups(port, &(struct buffer){0}, 2);
    port_find_groups(port);
    happen_as((struct change){.kind = CHANGE_GROUP_STATE, .object_id = "g", .name = "shop"});
    expect_nothing();
}

/* The node of the snapshot was ahead of the one that the port reads now. */
static void groups_that_the_source_does_not_reach_are_asked_for_again(void **)
{
    select_group_web(CHANGE_GROUP_STATE);
    happen(CHANGE_GROUP_STATE, "web");
    expect_unavailable();
    assert_int_equal(port_set_groups(port, &(struct buffer){0}, 5), 0);
    assert_int_equal(port_read_ahead(port, &history.source), 0);
    assert_true(port_needs_groups(port));
    expect_unavailable();
}

static void reading_ahead_tells_of_a_hole(void **)
{
    select_group_web(CHANGE_GROUP_STATE);
    happen_often(9, CHANGE_GROUP_STATE, "web");
    history.kept = 3;
    port_trace_until(port, 5);
    assert_int_equal(port_read_ahead(port, &history.source), 1);
    port_trace_until(port, 10);
    assert_int_equal(port_read_ahead(port, &history.source), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PORT_TEST(a_port_agrees_with_the_model),
        PORT_TEST(an_incident_ends_after_the_deletion_of_its_group),
        PORT_TEST(a_port_reads_ahead_only_once_for_losses_in_a_row),
        PORT_TEST(a_new_history_has_its_own_groups),
        PORT_TEST(groups_that_the_source_does_not_reach_are_asked_for_again),
        PORT_TEST(reading_ahead_tells_of_a_hole),
    };
    return cmocka_run_group_tests_name("port selection", tests, NULL, NULL);
}
