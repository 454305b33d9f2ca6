/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"
#include "support/test.h"

/* Lets nodes with different journals meet, and checks which of them take part in the election.
 * tests/long/mutations/admission shows that each reason of admission.c is needed here. */

#define NODE_COUNT 4
#define RECOVERED (UINT64_C(1) << RECOVERIES_SHIFT)

/* Numbers are added to those of an ordinary journal. */
struct arrival {
    const char *voters; /* node ids; NULL ends the list */
    uint64_t history, branch, epoch, length, age, voter_changes, keys;
    bool was_always_alone, is_copy, has_served, has_yielded;
    uint32_t minor; /* of its release 1.MINOR, by default 8; up to 7 only its HELLO is different */
};

static struct arrival arrivals[NODE_COUNT];
static struct {
    uint32_t from;
    struct buffer data;
} sent[64];
static size_t sent_count;

static void on_arrival_send(void *context, struct buffer *data)
{
    const struct arrival *a = context;
    struct message m;
    assert_true(sent_count < ARRAY_SIZE(sent));
    assert_int_equal(message_decode(data->data, data->size, &m), 0);
    m.keeps_leader = m.keeps_leader && a->minor != 3;
    if (a->minor > 0 && a->minor <= 7)
        m.release = (struct node_release){0};
    sent[sent_count].from = (uint32_t)(a - arrivals) + 1;
    assert_int_equal(message_encode(&m, &sent[sent_count++].data), 0);
}

/* The scenarios end before the first promise is on disk. */
static void on_arrival_write(void *, const struct replica_write *w)
{
    assert_null(w->entries);
}

static uint64_t on_arrival_checksum(void *context, uint64_t revision)
{
    const struct arrival *a = context;
    return 1000 * a->branch + revision;
}

static struct journal_summary on_arrival_summarize(void *context)
{
    const struct arrival *a = context;
    const uint64_t last = 10 + a->length;
    return (struct journal_summary){.applied = last,
                                    .last = {last, on_arrival_checksum(context, last)},
                                    .first_ns = 100 - a->age,
                                    .key_count = a->keys};
}

static struct replica *create_arrival(uint32_t node)
{
    static const struct replica_reader reader = {.summarize = on_arrival_summarize,
                                                 .checksum = on_arrival_checksum};
    struct arrival *a = &arrivals[node - 1];
    const uint32_t minor = a->minor ? a->minor : 8;
    const struct replica_host host = {
        .send = on_arrival_send,
        .write = on_arrival_write,
        .reader = &reader,
        .release = {RELEASE(1, minor), minor > 7 ? RELEASE(1, minor - 1) : 0},
        .context = a};
    struct replica_disk disk = {.journal = a->is_copy ? 9 : 10 * a->history + node,
                                .history = 1 + a->history,
                                .promised = 1 + a->epoch,
                                .followed = 1 + a->epoch,
                                .published = 10 + a->length};
    struct voters *v = &disk.head.voters;
    struct replica *r = NULL;
    v->since = a->was_always_alone ? 1 : 2 + a->voter_changes;
    for (const char *digit = a->voters; *digit; digit++) {
        const uint32_t id = (uint32_t)(*digit - '0');
        v->items[v->count++] = (struct voter){.node = id, .journal = 10 * a->history + id};
    }
    assert_int_equal(replica_create(&host, node, &disk, &r), 0);
    r->has_served = a->has_served;
    r->admission.rival = a->has_yielded ? 9 : 0;
    return r;
}

static void assert_choice_outlasts_members(struct replica *r, const uint32_t *ids, size_t count)
{
    struct replica_info info;
    replica_hold(r); /* it sends nothing */
    assert_int_equal(replica_members(r, ids, count), 0);
    replica_get_info(r, &info);
    assert_true(info.contender && info.other.last.revision);
}

static void assert_admitted(const char *expected, const struct arrival list[NODE_COUNT])
{
    static const uint32_t ids[NODE_COUNT] = {1, 2, 3, 4};
    struct replica *replicas[NODE_COUNT];
    char admitted[NODE_COUNT + 1] = "";
    size_t count = 0;
    memcpy(arrivals, list, sizeof(arrivals));
    sent_count = 0;
    for (; count < NODE_COUNT && list[count].voters; count++)
        replicas[count] = create_arrival(ids[count]);
    for (size_t i = 0; i < count; i++)
        assert_int_equal(replica_members(replicas[i], ids, count), 0);
    for (size_t k = 0; k < sent_count; k++) {
        struct buffer *data = &sent[k].data;
        for (size_t i = 0; i < count; i++)
            assert_int_equal(replica_message(replicas[i], sent[k].from, data->data, data->size), 0);
        buffer_fini(data);
    }
    for (size_t i = 0; i < count; i++) {
        if (peer_of(replicas[i], ids[i]))
            admitted[strlen(admitted)] = (char)('1' + i);
        else if (!releases_find_conflict(replicas[i]).keeps_out)
            assert_choice_outlasts_members(replicas[i], ids, count);
        replica_destroy(replicas[i]);
    }
    assert_string_equal(admitted, expected);
}

#define ADMITS(expected, ...) assert_admitted(expected, (struct arrival[NODE_COUNT]){__VA_ARGS__})

static void a_recovery_displaces_only_its_own_cluster(void **)
{
    const struct arrival running = {.voters = "123", .has_served = true};
    const uint64_t related = HISTORY_FAMILY + 1;
    ADMITS("1", {.voters = "1", .history = related, .epoch = RECOVERED}, running, running);
    ADMITS("23", {.voters = "1", .history = 1, .epoch = RECOVERED}, running, running);
    ADMITS("23", {.voters = "1", .history = related, .epoch = RECOVERED, .is_copy = true}, running,
           running);
}

static void a_cluster_boots_after_a_reused_node(void **)
{
    ADMITS("23", {.voters = "1", .history = 1, .age = 1, .keys = 1, .has_served = true},
           {.voters = "123"}, {.voters = "123"});
}

static void the_survivor_restarts_beside_a_node_that_has_yielded(void **)
{
    ADMITS("2", {.voters = "1", .history = 1, .has_served = true, .has_yielded = true},
           {.voters = "2"});
}

static void a_leftover_of_the_installation_starts_first(void **)
{
    const struct arrival leftover = {
        .voters = "1", .history = 1, .age = 1, .was_always_alone = true, .has_served = true};
    ADMITS("2", leftover, {.voters = "12"});
    ADMITS("2", leftover, {.voters = "2", .keys = 1, .was_always_alone = true});
}

static void a_reused_node_joins_a_running_one(void **)
{
    const struct arrival reused = {.voters = "1", .history = 1, .age = 1, .length = 1, .keys = 1};
    ADMITS("2", reused, {.voters = "2", .has_served = true});
    ADMITS("2", reused, {.voters = "2", .has_served = true, .keys = 1, .was_always_alone = true});
}

static void the_survivor_boots_with_a_node_that_cannot_lead(void **)
{
    ADMITS("2", {.voters = "123", .history = 1, .age = 1}, {.voters = "2"});
}

static void a_rolled_back_node_has_run_beside_the_survivor(void **)
{
    ADMITS("2", {.voters = "1", .branch = 1, .has_served = true},
           {.voters = "2", .voter_changes = 2, .has_served = true});
}

static void a_new_history_has_run_beside_the_survivor(void **)
{
    ADMITS("2", {.voters = "1", .history = 1, .has_served = true},
           {.voters = "2", .age = 1, .has_served = true});
}

static void both_rooms_have_continued(void **)
{
    const struct arrival east = {.voters = "13"}, west = {.voters = "24", .branch = 1};
    ADMITS("13", east, west, east, west);
}

static void a_node_stays_out_beside_release_1_3(void **)
{
    const struct arrival running = {.voters = "123", .has_served = true};
    ADMITS("2", {.voters = "1", .history = 1}, {.voters = "2", .has_served = true, .minor = 3});
    ADMITS("1", {.voters = "123", .minor = 3}, running, running);
    ADMITS("123", {.voters = "123", .minor = 7}, running, running);
}

static void of_two_distant_releases_one_stays_out(void **)
{
    const struct arrival running = {.voters = "123", .has_served = true};
    ADMITS("123", running, running, {.voters = "123", .minor = 9});
    ADMITS("23", {.voters = "123", .minor = 10}, running, running);
    ADMITS("2", {.voters = "12"}, {.voters = "12", .minor = 10});
    ADMITS("2", {.voters = "12"}, {.voters = "12", .minor = 10, .has_served = true});
    ADMITS("2", {.voters = "12", .minor = 9, .has_served = true}, {.voters = "12", .minor = 7});
}

static void a_hello_hides_which_voters_were_never_present(void **)
{
    static const struct replica r;
    struct message m = {.voters = {.count = 2, .items = {{.node = 1, .journal = 7}, {.node = 2}}}};
    admission_make_hello(&r, &m);
    assert_true(is_voter_in(&m.voters, 1, 7) && !is_voter_in(&m.voters, 2, 0));
}

/* The second node has got a copy, and has not followed the epoch yet. */
static void a_follower_of_the_only_voter_lags(void **)
{
    ADMITS("12", {.voters = "3", .epoch = 1}, {.voters = "3", .length = 1});
}

static void the_only_voter_has_continued_its_past(void **)
{
    ADMITS("2", {.voters = "1", .epoch = 1}, {.voters = "2", .length = 1, .has_served = true});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recovery_displaces_only_its_own_cluster),
        cmocka_unit_test(a_cluster_boots_after_a_reused_node),
        cmocka_unit_test(the_survivor_restarts_beside_a_node_that_has_yielded),
        cmocka_unit_test(a_leftover_of_the_installation_starts_first),
        cmocka_unit_test(a_reused_node_joins_a_running_one),
        cmocka_unit_test(the_survivor_boots_with_a_node_that_cannot_lead),
        cmocka_unit_test(a_rolled_back_node_has_run_beside_the_survivor),
        cmocka_unit_test(a_new_history_has_run_beside_the_survivor),
        cmocka_unit_test(both_rooms_have_continued),
        cmocka_unit_test(a_node_stays_out_beside_release_1_3),
        cmocka_unit_test(of_two_distant_releases_one_stays_out),
        cmocka_unit_test(a_hello_hides_which_voters_were_never_present),
        cmocka_unit_test(a_follower_of_the_only_voter_lags),
        cmocka_unit_test(the_only_voter_has_continued_its_past),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
