/* SPDX-License-Identifier: MIT */
#include <inttypes.h>

#include "history.h"
#include "support/rounds.h"

/* Compares a port, which has no queue, with a plain queue. Both must deliver the same for any events in any order. */

#define MOST 512
#define STEPS 200

/* Entries come in the order of their fields from `revision` to `registration`. */
struct entry {
    uint64_t revision;
    bool is_change; /* also the report of a loss, which takes the place of changes */
    unsigned serial;
    uint64_t registration; /* its key: they count up */
    uint32_t flag;
    bool is_loss;
    bool is_repeated; /* it corrects the event before it */
};

struct registered {
    uint64_t key, owner, from, until;
    uint32_t flags;
};

struct queue {
    struct entry entries[MOST];
    size_t count;
    struct registered all[MOST]; /* the key is the index + 1 */
    size_t all_count, open_count;
    unsigned serial;
    struct entry peeked;      /* the registration is 0: nothing was peeked at */
    struct entry quorum_news; /* where the last change of quorum belongs */
    uint64_t
        half_delivered; /* the change that was delivered last: the others who ask for it are next */
    bool quorum_lost;
    uint32_t truth; /* the last of RECONNECT and CLUSTER_STATE that has happened */
    uint64_t delivered;
    struct test_random random;
};

static void put(struct queue *q, struct entry e)
{
    assert_true(q->count < MOST);
    q->entries[q->count++] = e;
}

static void drop(struct queue *q, size_t i)
{
    memmove(&q->entries[i], &q->entries[i + 1], (--q->count - i) * sizeof(*q->entries));
}

static bool is_same(const struct entry *a, const struct entry *b)
{
    return a->registration == b->registration && a->flag == b->flag &&
           a->is_change == b->is_change && (!a->is_change || a->revision == b->revision);
}

static bool is_before(const struct entry *a, const struct entry *b)
{
    if (a->revision != b->revision)
        return a->revision < b->revision;
    if (a->is_change != b->is_change)
        return b->is_change;
    return a->serial != b->serial ? a->serial < b->serial : a->registration < b->registration;
}

/* Returns the index of the entry that is next, or the count. */
static size_t find_next(const struct queue *q)
{
    size_t first = q->count;
    for (size_t i = 0; i < q->count; i++) {
        const struct entry *e = &q->entries[i]; /* those of one change are in their order */
        if ((q->peeked.registration != 0 && is_same(e, &q->peeked)) ||
            (e->is_change && e->revision == q->half_delivered) ||
            (e->is_loss && port->lost_first > 0))
            return i;
        if (first == q->count || is_before(&q->entries[i], &q->entries[first]))
            first = i;
    }
    return first;
}

static size_t find_pending(const struct queue *q, uint64_t registration, uint32_t flag)
{
    size_t i = 0;
    while (i < q->count && (q->entries[i].is_change || q->entries[i].flag != flag ||
                            (registration != 0 && q->entries[i].registration != registration)))
        i++;
    return i;
}

/* ---- what happens ---- */

/* Returns where an event belongs that comes before all changes, but after what was peeked at or what some
 * registrations have had. */
static uint64_t present_moment(const struct queue *q)
{
    return MAX(port->peeked_before, MAX(port->revision, q->half_delivered + 1));
}

static bool is_open(const struct registered *r)
{
    return r->until == UINT64_MAX;
}

static void change(struct queue *q)
{
    static const enum change_kind kinds[] = {CHANGE_RESOURCE_STATE, CHANGE_GROUP_STATE,
                                             CHANGE_NODE_STATE};
    static const uint32_t flags[] = {RESOURCE_STATE, GROUP_STATE, 0};
    unsigned which = random_below(&q->random, ARRAY_SIZE(kinds));
    uint64_t revision = happen(kinds[which], "o");
    for (size_t i = 0; i < q->all_count; i++)
        if (is_open(&q->all[i]) && q->all[i].flags & flags[which])
            put(q, (struct entry){.revision = revision,
                                  .is_change = true,
                                  .registration = q->all[i].key,
                                  .flag = flags[which]});
}

static struct entry loss_report(uint64_t registration, uint64_t first)
{
    return (struct entry){.revision = first,
                          .is_change = true,
                          .is_loss = true,
                          .registration = registration,
                          .flag = RECONNECT};
}

static void register_one(struct queue *q)
{
    static const uint32_t flags[] = {RESOURCE_STATE, GROUP_STATE,  RECONNECT,
                                     CLUSTER_STATE,  HANDLE_CLOSE, QUORUM_STATE};
    struct registered r = {.key = q->all_count + 1,
                           .owner = 1 + random_below(&q->random, 4),
                           .from = history.last + 1,
                           .until = UINT64_MAX};
    for (size_t i = 0; i < ARRAY_SIZE(flags); i++)
        r.flags |= random_below(&q->random, 2) * flags[i];
    add((struct port_registration){
        .v1_flags = r.flags, .key = r.key, .owner = r.owner, .owner_name = "owner"});
    q->all[q->all_count++] = r;
    q->open_count++;
    if (port->new_history && r.flags & RECONNECT)
        put(q, loss_report(r.key, 0));
    if (!q->quorum_lost)
        return;
    q->quorum_news.registration = r.key;
    q->quorum_news.revision = MAX(q->quorum_news.revision, port->peeked_before);
    if (r.flags & QUORUM_STATE)
        put(q, q->quorum_news);
    for (size_t i = 0; i < q->count; i++) /* it is one event for all */
        if (q->entries[i].flag == QUORUM_STATE)
            q->entries[i].revision = q->quorum_news.revision;
}

static void close_one(struct queue *q)
{
    uint64_t owner = 1 + random_below(&q->random, 4);
    port_handle_closed(port, owner, history.last + 1);
    q->serial++;
    for (size_t i = 0; i < q->all_count; i++) {
        struct registered *r = &q->all[i];
        if (r->owner != owner || !is_open(r))
            continue;
        r->until = history.last + 1;
        q->open_count--;
        if (r->flags & HANDLE_CLOSE)
            put(q, (struct entry){.revision = r->until,
                                  .serial = q->serial,
                                  .registration = r->key,
                                  .flag = HANDLE_CLOSE});
    }
}

/* An event that is still to come is not doubled, and others join it. */
static void connection(struct queue *q, uint32_t flag)
{
    struct entry e = {.revision = history.last + 1, .serial = ++q->serial, .flag = flag};
    q->truth = flag;
    for (size_t i = 0; i < q->count; i++)
        if (!q->entries[i].is_change && q->entries[i].flag == flag && !q->entries[i].is_repeated)
            e = q->entries[i];
    for (size_t i = 0; i < q->all_count; i++) {
        e.registration = q->all[i].key;
        if (is_open(&q->all[i]) && q->all[i].flags & flag &&
            find_pending(q, e.registration, flag) == q->count)
            put(q, e);
    }
    (flag == RECONNECT ? port_reconnected : port_cluster_lost)(port, history.last + 1);
}

/* A registration that did not learn of the last change yet needs to know of neither. */
static void change_quorum(struct queue *q)
{
    q->quorum_lost = !q->quorum_lost;
    q->quorum_news =
        (struct entry){.revision = present_moment(q), .serial = ++q->serial, .flag = QUORUM_STATE};
    bool knows_not[MOST] = {false};
    for (size_t i = q->count; i-- > 0;) {
        if (q->entries[i].flag != QUORUM_STATE)
            continue;
        knows_not[q->entries[i].registration] = true;
        if (!is_same(&q->entries[i], &q->peeked))
            drop(q, i);
    }
    for (size_t i = 0; i < q->all_count; i++) {
        q->quorum_news.registration = q->all[i].key;
        if (is_open(&q->all[i]) && q->all[i].flags & QUORUM_STATE && !knows_not[q->all[i].key])
            put(q, q->quorum_news);
    }
    port_set_quorum(port, !q->quorum_lost);
}

static bool has_entry(const struct queue *q, uint64_t registration)
{
    for (size_t i = 0; i < q->count; i++)
        if (q->entries[i].registration == registration)
            return true;
    return false;
}

/* Puts the report of a loss in the place of all changes from `first` up to and without `end`. */
static void replace_by_loss(struct queue *q, uint64_t first, uint64_t end)
{
    for (size_t i = q->count; i-- > 0;)
        if (q->entries[i].is_change && q->entries[i].revision < end)
            drop(q, i);
    for (size_t i = 0; i < q->all_count; i++)
        if (q->all[i].flags & RECONNECT && q->all[i].from < end && q->all[i].until > first)
            put(q, loss_report(q->all[i].key, first));
}

/* The journal drops old changes. A change that is half delivered, or was peeked at, stays (port/port.h). */
static void lose_changes(struct queue *q)
{
    uint64_t next = history.last + 1;
    if (q->peeked.registration != 0 || port->next_registration > 0 || port->lost_first > 0 ||
        port->revision == next || history.kept > port->revision)
        return;
    history.kept = port->revision + 1 + random_below(&q->random, (uint32_t)(next - port->revision));
    replace_by_loss(q, port->revision, history.kept);
}

/* The service has a different history. It is unknown which changes of the old one were lost. So each registration
 * that asks for losses gets this one, even if its handle was closed and it has a pending event. */
static void begin_history(struct queue *q)
{
    if (q->peeked.registration != 0 || port->lost_first > 0)
        return;
    const uint64_t next = 2 + random_below(&q->random, (uint32_t)history.last + 10);
    history.last = next - 1;
    history.kept = 0;
    q->half_delivered = 0;
    q->quorum_news.revision = next;
    for (size_t i = 0; i < q->all_count; i++)
        if (q->all[i].until <= port->revision && !has_entry(q, q->all[i].key))
            q->all[i].flags = 0; /* it ended long ago */
    replace_by_loss(q, 0, UINT64_MAX);
    for (size_t i = 0; i < q->count; i++)
        if (!q->entries[i].is_change && !q->entries[i].is_repeated)
            q->entries[i].revision = next;
    q->truth = RECONNECT;
    for (size_t i = 0; i < q->all_count; i++) {
        q->all[i].from = next;
        if (!is_open(&q->all[i]))
            q->all[i].until = next;
    }
    port_begin_history(port, next);
    port_consume(port); /* what was peeked at is of the old one */
}

/* ---- delivery ---- */

/* The true one of RECONNECT and CLUSTER_STATE follows the last that is not. */
static void correct(struct queue *q, uint32_t delivered)
{
    if ((delivered | q->truth) != (RECONNECT | CLUSTER_STATE) ||
        find_pending(q, 0, delivered) < q->count)
        return;
    for (size_t i = 0; i < q->all_count; i++) {
        const struct registered *r = &q->all[i];
        if (r->flags & q->truth && find_pending(q, r->key, q->truth) == q->count &&
            (is_open(r) || find_pending(q, r->key, HANDLE_CLOSE) < q->count))
            put(q, (struct entry){.registration = r->key, .flag = q->truth, .is_repeated = true});
    }
}

static void look(struct queue *q, bool consume)
{
    struct port_notification n;
    size_t next = find_next(q);
    memset(&n, 0x55, sizeof(n)); /* the port sets everything */
    if (next == q->count) {
        uint64_t position;
        assert_int_equal(port_peek(port, &history.source, &n), PORT_EMPTY);
        assert_true(port_position(port, &position));
        assert_int_equal(position, history.last);
        port_consume(port); /* nothing was peeked at */
        assert_int_equal(port->delivered, q->delivered);
        assert_int_equal(port->registration_count, q->open_count);
        return;
    }
    struct entry e = q->entries[next];
    assert_int_equal(port_peek(port, &history.source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.key, e.registration);
    assert_int_equal(n.v1_flag, e.flag);
    assert_int_equal(n.lost_first != 0, e.is_loss);
    if (e.is_change && !e.is_loss)
        assert_int_equal(n.change.revision, e.revision);
    q->peeked = e;
    if (consume) {
        port_consume(port);
        port_consume(port); /* counts once */
        assert_int_equal(port->delivered, ++q->delivered);
        drop(q, next);
        correct(q, e.flag);
        q->half_delivered = e.is_change && !e.is_loss ? e.revision : 0;
        q->peeked = (struct entry){0};
    }
    uint64_t position;
    if (!port_position(port, &position))
        return;
    for (size_t i = 0; i < q->count; i++) /* another port that begins after it misses nothing */
        assert_true(!q->entries[i].is_change || q->entries[i].revision > position);
}

static void compare_with_a_queue(uint64_t seed)
{
    struct queue q = {.truth = RECONNECT, .random = random_of(seed)};
    start_port(PORT_V1);
    const uint32_t looks =
        random_below(&q.random, 40); /* a fast reader has often read everything */
    for (int step = 0; step < STEPS; step++) {
        switch (random_below(&q.random, 12 + looks)) {
        case 0:
            register_one(&q);
            break;
        case 1:
            if (random_one_in(&q.random, 2))
                close_one(&q);
            break;
        case 2:
            connection(&q, RECONNECT);
            break;
        case 3:
            connection(&q, CLUSTER_STATE);
            break;
        case 4:
            change_quorum(&q);
            break;
        case 5:
            if (random_one_in(&q.random, 4))
                lose_changes(&q);
            else if (random_one_in(&q.random, 20))
                begin_history(&q);
            break;
        case 6:
        case 7:
        case 8:
        case 9:
            change(&q);
            break;
        default:
            look(&q, random_below(&q.random, 4) > 0);
        }
    }
    while (q.count > 0)
        look(&q, true);
    look(&q, true);
}

static uint64_t current_seed;

/* A failed assertion leaves the test. */
static int print_seed(void **state)
{
    printf("the last seed was CLUSPORT_SEED=%" PRIu64 "\n", current_seed);
    return stop_port(state);
}

static void a_port_delivers_what_a_queue_would(void **)
{
    uint64_t first = test_seed(1), rounds = test_rounds(1000, 1000000);
    for (uint64_t seed = first; seed < first + rounds; seed++) {
        current_seed = seed;
        compare_with_a_queue(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_port_delivers_what_a_queue_would, print_seed)};
    return cmocka_run_group_tests_name("port-queue", tests, NULL, NULL);
}
