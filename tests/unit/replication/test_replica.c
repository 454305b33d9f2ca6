/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "replication/message.h"
#include "replication/replica.h"
#include "support/rounds.h"

/* Random faults against the protocol: some nodes, a network that behaves as Corosync's groups were seen
 * to, and disks that may lose what was not synced. Checked throughout: what any node publishes is one
 * history, in which each request is once. At the end, with everything healed, all nodes have it all and
 * vote. Then an administrator wipes, rolls back or clones disks, or brings a foreign journal.
 *
 * A "side" is a set of nodes that reach each other. Its members get the same events in the same order.
 * After a cut both sides continue with the old membership for a while, and may deliver what the other one
 * never gets. */

#define MAX_NODES 5
#define MAX_ENTRIES 4096
#define OUT (-1)
#define CHECK(x, ...)                                                                              \
    do {                                                                                           \
        if (!(x)) {                                                                                \
            fprintf(stderr, __VA_ARGS__);                                                          \
            fprintf(stderr, "\nseed %lu, step %lu: %s\n", (unsigned long)sim.seed,                 \
                    (unsigned long)sim.step, #x);                                                  \
            exit(1);                                                                               \
        }                                                                                          \
    } while (0)

struct event {
    struct event *next;
    int from; /* a node; -1: the members have changed */
    uint32_t members[MAX_NODES];
    size_t member_count;
    struct buffer data;
};

struct queue {
    struct event *first, **end;
    size_t count;
};

struct stored { /* an entry on a disk */
    uint64_t request;
    struct entry_head head;
};

struct node {
    struct replica *replica; /* NULL: it is down */
    int side;                /* OUT: its service runs, and has left the group */
    struct queue in, out;
    const struct replica_write *write; /* in hand */
    struct node *copied_from;          /* NULL: no copy is under way */
    uint64_t copied, copied_history;
    bool is_old;    /* it compares no journals, like release 1.2.0 */
    bool is_astray; /* what it publishes is not the cluster's history */
    bool is_ahead;  /* it has reported entries that the cluster lacks */
    bool must_apply;
    /* the disk */
    uint64_t journal, history, promised, followed;
    struct stored entries[MAX_ENTRIES];
    uint64_t last, published, published_synced;
    uint64_t in_tables; /* what a copy of it has: the tables lag behind what it has published */
};

static struct {
    uint64_t seed, step;
    struct test_random random;
    int count;
    struct node nodes[MAX_NODES];
    bool untold[MAX_NODES];     /* of a side: its members do not know yet that they changed */
    uint64_t told[MAX_ENTRIES]; /* the history: the request of each entry that anybody published */
    uint64_t told_count, requests;
    uint64_t journals;
    bool is_left_out[MAX_NODES]; /* the configuration does not name it */
    bool may_replace;            /* a disk: all nodes have a vote */
    bool is_disk_lost;           /* one was replaced */
    bool may_configure;          /* the history has begun */
    bool is_administered;        /* the random faults are over */
} sim;

static int below(int limit)
{
    return (int)random_below(&sim.random, (uint32_t)limit);
}

static void put(struct queue *q, struct event *e)
{
    if (!q->first)
        q->end = &q->first;
    *q->end = e;
    q->end = &e->next;
    q->count++;
}

static struct event *take(struct queue *q)
{
    struct event *e = q->first;
    if (e) {
        q->first = e->next;
        e->next = NULL;
        q->count--;
    }
    return e;
}

static void drop(struct event *e)
{
    if (e)
        buffer_fini(&e->data);
    free(e);
}

/* ---- the host of a replica ---- */

static void on_send(void *context, struct buffer *message)
{
    struct node *n = context;
    struct event *e = calloc(1, sizeof(*e));
    e->from = (int)(n - sim.nodes);
    e->data = *message;
    *message = (struct buffer){0};
    put(&n->out, e);
}

static void on_write(void *context, const struct replica_write *w)
{
    struct node *n = context;
    CHECK(!n->write, "two writes at once");
    n->write = w;
}

static uint64_t request_of(const struct entry *e)
{
    uint64_t request = 0;
    if (e->batch.size == sizeof(request))
        memcpy(&request, e->batch.data, sizeof(request));
    return request;
}

/* Returns whether a majority of these voters has the entry on disk. The survivor of two votes alone. */
static bool is_at_most_voters(const struct voters *v, uint64_t number, uint64_t epoch)
{
    size_t count = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct node *n = &sim.nodes[v->items[i].node - 1];
        count += n->journal == v->items[i].journal && n->last >= number &&
                 n->entries[number].head.epoch == epoch;
    }
    return 2 * count > v->count;
}

static void on_commit(void *context, struct entry *e)
{
    struct node *n = context;
    const uint64_t request = request_of(e), number = e->number;
    CHECK(number == n->published + 1 && number <= n->last, "node %ld: entry %lu after %lu",
          n - sim.nodes + 1, (unsigned long)number, (unsigned long)n->published);
    CHECK(n->entries[number].request == request, "it is not what is on disk");
    CHECK(n->is_astray || number <= sim.told_count + 1, "a gap in the history");
    if (n->is_astray) {
        n->in_tables = number;
    } else if (number <= sim.told_count) {
        CHECK(sim.told[number] == request, "two histories: entry %lu", (unsigned long)number);
    } else {
        for (uint64_t i = 1; i <= sim.told_count && request; i++)
            CHECK(sim.told[i] != request, "a request twice");
        CHECK(sim.is_disk_lost || is_at_most_voters(&e->head.voters, number, e->head.epoch) ||
                  is_at_most_voters(&n->entries[n->last].head.voters, number, e->head.epoch),
              "node %ld tells of entry %lu, which too few have", n - sim.nodes + 1,
              (unsigned long)number);
        sim.told[++sim.told_count] = request;
    }
    n->published = number;
    entries_free(e);
}

/* A request is one change, whose revision is the number of its entry. */
static uint64_t on_checksum(void *context, uint64_t revision)
{
    const struct node *n = context;
    if (revision == 0 || revision > n->published)
        return 0;
    return n->entries[revision].request ? n->entries[revision].request : UINT64_MAX;
}

static struct change_mark on_last_change(const struct entry *e)
{
    return (struct change_mark){request_of(e) ? e->number : 0, request_of(e)};
}

static struct journal_summary on_summarize(void *context)
{
    struct node *n = context;
    const uint64_t applied = MIN(n->in_tables, n->published);
    n->must_apply = applied < n->published;
    uint64_t revision = applied;
    while (revision > 0 && !n->entries[revision].request)
        revision--;
    return (struct journal_summary){.applied = applied,
                                    .last = {revision, on_checksum(context, revision)},
                                    .first_ns = n->history,
                                    .last_ns = UINT64_MAX};
}

static bool has_same_voters(const struct entry_head *a, const struct entry_head *b)
{
    bool is_same = a->voters.count == b->voters.count;
    for (size_t i = 0; is_same && i < a->voters.count; i++)
        is_same = a->voters.items[i].node == b->voters.items[i].node &&
                  a->voters.items[i].journal == b->voters.items[i].journal;
    return is_same;
}

/* Otherwise two primaries that do not know of each other's change could each have a majority. Two nodes have rules of their
 * own. */
static bool may_change_voters(const struct node *n, const struct entry *e)
{
    const struct entry_head *before = &n->entries[e->number - 1].head;
    return e->number == 1 || sim.count == 2 || before->epoch == e->head.epoch ||
           has_same_voters(before, &e->head);
}

static void finish_write(struct node *n)
{
    const struct replica_write *w = n->write;
    if (w->promised)
        n->promised = w->promised;
    if (w->followed)
        n->followed = w->followed;
    if (w->cut)
        n->last = n->published;
    for (const struct entry *e = w->entries; e; e = e->next) {
        CHECK(e->number == n->last + 1 && e->number < MAX_ENTRIES, "a gap on disk");
        CHECK(may_change_voters(n, e), "voters changed before the primary committed an entry");
        n->entries[e->number] = (struct stored){.request = request_of(e), .head = e->head};
        n->last = e->number;
    }
    n->published_synced = n->published;
    if (w->cut || below(2))
        n->in_tables = n->published;
}

/* ---- nodes and sides ---- */

static void check_result(const struct node *n, int r)
{
    CHECK(r == 0, "node %ld: %s", n - sim.nodes + 1, strerror(-r));
}

/* All members of a side learn at the same place in their order who is there. */
static void tell_members(int side)
{
    struct event model = {.from = -1};
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].replica && sim.nodes[i].side == side)
            model.members[model.member_count++] = (uint32_t)i + 1;
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].replica && sim.nodes[i].side == side) {
            struct event *e = malloc(sizeof(*e));
            *e = model;
            put(&sim.nodes[i].in, e);
        }
    sim.untold[side] = false;
}

static void configure(struct node *n)
{
    uint32_t nodes[MAX_NODES];
    size_t count = 0;
    for (int i = 0; i < sim.count; i++)
        if (!sim.is_left_out[i])
            nodes[count++] = (uint32_t)i + 1;
    replica_set_configured(n->replica, nodes, count);
}

static void start(struct node *n)
{
    static const struct replica_reader reader = {on_summarize, on_checksum, on_last_change};
    struct replica_host host = {.send = on_send,
                                .write = on_write,
                                .commit = on_commit,
                                .reader = n->is_old ? NULL : &reader,
                                .context = n};
    struct replica_disk disk = {.journal = n->journal,
                                .history = n->history,
                                .promised = n->promised,
                                .followed = n->followed,
                                .published = n->published};
    if (n->published > 0)
        disk.head = n->entries[n->published].head;
    struct entry **end = &disk.pending;
    for (uint64_t i = n->published + 1; i <= n->last; i++) {
        struct entry *e = calloc(1, sizeof(*e));
        e->number = i;
        e->head = n->entries[i].head;
        if (n->entries[i].request)
            buffer_append(&e->batch, &n->entries[i].request, sizeof(uint64_t));
        *end = e;
        end = &e->next;
    }
    check_result(n, replica_create(&host, (uint32_t)(n - sim.nodes) + 1, &disk, &n->replica));
    configure(n);
}

static void empty(struct queue *q)
{
    while (q->first)
        drop(take(q));
}

static void crash(struct node *n)
{
    if (n->write && below(2))
        finish_write(n);
    n->write = NULL;
    n->copied_from = NULL;
    if (below(2)) /* the journal has not noted it with a sync */
        n->published = n->published_synced;
    replica_destroy(n->replica);
    n->replica = NULL;
    empty(&n->in);
    empty(&n->out);
    if (n->side != OUT)
        sim.untold[n->side] = true;
}

/* A copy takes time, in which the members may change. */
static void begin_copy(struct node *n)
{
    struct replica_info info, theirs;
    replica_get_info(n->replica, &info);
    struct node *p = info.primary ? &sim.nodes[info.primary - 1] : NULL;
    if (!p || p == n || !p->replica || p->side != n->side)
        return;
    replica_get_info(p->replica, &theirs);
    if (theirs.epoch != info.epoch)
        return;
    replica_hold(n->replica);
    n->copied_from = p;
    n->copied = p->in_tables;
    n->copied_history = p->history;
}

static void end_copy(struct node *n)
{
    const struct node *p = n->copied_from;
    struct entry_head head = {0};
    n->copied_from = NULL;
    if (below(4) == 0) { /* it was interrupted */
        check_result(n, replica_release(n->replica));
        return;
    }
    for (uint64_t i = n->published + 1; i <= n->copied; i++)
        n->entries[i] = p->entries[i];
    /* The tail is gone, also when the copy has brought nothing. */
    n->last = n->published = n->published_synced = n->in_tables =
        n->copied > n->published ? n->copied : n->published;
    n->history = n->copied_history;
    if (n->published > 0)
        head = n->entries[n->published].head;
    check_result(n, replica_copied(n->replica, n->history, n->published, 0, &head));
}

static void deliver(struct node *n)
{
    struct event *e = take(&n->in);
    if (!e)
        return;
    int r = e->from < 0
                ? replica_members(n->replica, e->members, e->member_count)
                : replica_message(n->replica, (uint32_t)e->from + 1, e->data.data, e->data.size);
    drop(e);
    if (n->is_astray && r == -ENOTRECOVERABLE) {
        n->is_ahead = true;
        return;
    }
    check_result(n, r);
    struct replica_info info;
    replica_get_info(n->replica, &info);
    if (info.must_rejoin && !n->in.first)
        tell_members(n->side);
}

/* The next message that a node has sent gets its place in the order of its side. */
static void order_message(struct node *n)
{
    struct event *e = take(&n->out);
    if (!e)
        return;
    for (int i = 0; i < sim.count; i++) {
        struct node *to = &sim.nodes[i];
        if (!to->replica || to->side != n->side || to->side == OUT)
            continue;
        struct event *copy = calloc(1, sizeof(*copy));
        copy->from = e->from;
        buffer_append(&copy->data, e->data.data, e->data.size);
        put(&to->in, copy);
    }
    drop(e);
}

static bool knows(const struct node *n, uint64_t request)
{
    for (uint64_t i = 1; i <= n->last; i++)
        if (n->entries[i].request == request)
            return true;
    return false;
}

static void propose(struct node *n)
{
    check_result(n, replica_tend_voters(n->replica));
    if (!replica_may_propose(n->replica))
        return;
    uint64_t request = 1 + (uint64_t)below((int)sim.requests + 2);
    if (sim.is_administered) /* like a change, which has its time */
        request = sim.requests + 1;
    if (knows(n, request))
        return;
    sim.requests = request > sim.requests ? request : sim.requests;
    struct buffer batch = {0};
    buffer_append(&batch, &request, sizeof(request));
    check_result(n, replica_propose(n->replica, &batch));
}

/* ---- what happens ---- */

static void work(struct node *n)
{
    if (!n->replica)
        return;
    switch (below(6)) {
    case 0:
    case 1:
        order_message(n);
        break;
    case 2:
    case 3:
        deliver(n);
        break;
    case 4:
        if (n->write) {
            finish_write(n);
            n->write = NULL;
            check_result(n, replica_written(n->replica, false));
        } else if (n->must_apply) {
            n->must_apply = false;
            n->in_tables = n->published;
            check_result(n, replica_applied(n->replica));
        }
        break;
    default:
        if (n->copied_from)
            end_copy(n);
        else if (replica_needs_copy(n->replica))
            begin_copy(n);
        else
            propose(n);
        break;
    }
}

static void cut(void)
{
    int from = sim.nodes[below(sim.count)].side, to = below(sim.count);
    if (from == OUT)
        return;
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].side == to)
            return;
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].side == from && below(2))
            sim.nodes[i].side = to;
    sim.untold[from] = sim.untold[to] = true;
}

static void merge(int a, int b)
{
    if (a == b || a == OUT || b == OUT)
        return;
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].side == b)
            sim.nodes[i].side = a;
    sim.untold[b] = false;
    tell_members(a);
}

static void boot(struct node *n)
{
    if (n->side == OUT)
        n->side = (int)(n - sim.nodes);
    if (!n->replica)
        start(n);
    tell_members(n->side);
}

/* An administrator takes a node out of the configuration, or back into it. The nodes read it at different times. One node
 * alone would be another cluster. */
static void change_configuration(void)
{
    int left = 0;
    for (int i = 0; i < sim.count; i++)
        left += !sim.is_left_out[i];
    const int changed = below(sim.count);
    if (!sim.may_configure || (left == 2 && !sim.is_left_out[changed]))
        return;
    sim.is_left_out[changed] = !sim.is_left_out[changed];
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].replica && below(2))
            configure(&sim.nodes[i]);
}

static void wipe(struct node *n)
{
    n->journal = ++sim.journals;
    n->history = 100 + sim.journals;
    n->promised = n->followed = n->last = n->published = n->published_synced = n->in_tables = 0;
}

/* A node comes back with an empty disk: its journal had a vote, and the new one has none. The others must be a majority. */
static void replace_disk(struct node *n)
{
    if (n->replica || !sim.may_replace)
        return;
    sim.may_replace = false;
    sim.is_disk_lost = true;
    wipe(n);
    boot(n);
}

/* Corosync ends at this node, or its disk is full: the service continues without the group until it joins again. */
static void leave(struct node *n)
{
    if (!n->replica || n->side == OUT)
        return;
    sim.untold[n->side] = true;
    n->side = OUT;
    empty(&n->in);
    empty(&n->out);
    check_result(n, replica_members(n->replica, NULL, 0));
}

/* The survivor of two learns that the other one has left the group, or has it switched off. */
static void fence_other(struct node *n)
{
    struct node *other = &sim.nodes[n == sim.nodes];
    struct replica_info info;
    if (sim.count != 2 || !n->replica || n->side == OUT ||
        (other->side == n->side && other->replica))
        return;
    replica_get_info(n->replica, &info);
    for (size_t i = 0; i < info.member_count; i++)
        if (info.members[i].node == (uint32_t)(other - sim.nodes) + 1 && info.members[i].is_member)
            return; /* it has not noticed yet */
    if (other->replica && other->side != OUT)
        crash(other);
    check_result(n, replica_set_peer_ended(n->replica, (uint32_t)(other - sim.nodes) + 1, true));
}

static void disturb(void)
{
    struct node *n = &sim.nodes[below(sim.count)];
    switch (below(12)) {
    case 10:
    case 11:
        change_configuration();
        break;
    case 9:
        replace_disk(n);
        break;
    case 8:
        leave(n);
        break;
    case 7:
    case 6:
        fence_other(n);
        break;
    case 0:
        cut();
        break;
    case 1:
        merge(n->side, sim.nodes[below(sim.count)].side);
        break;
    case 2:
        if (n->replica)
            crash(n);
        break;
    case 3:
        if (!n->replica || n->side == OUT)
            boot(n);
        break;
    default: {
        int side = below(sim.count);
        if (sim.untold[side])
            tell_members(side);
        break;
    }
    }
}

static bool is_settled(void)
{
    for (int i = 0; i < sim.count; i++) {
        struct replica_info info;
        replica_get_info(sim.nodes[i].replica, &info);
        if (!info.epoch || info.published != sim.told_count || info.published != info.number)
            return false;
        for (size_t k = 0; k < info.member_count; k++)
            if (!info.members[k].is_voter)
                return false;
    }
    return true;
}

static void heal(void)
{
    memset(sim.is_left_out, 0, sizeof(sim.is_left_out));
    for (int i = 0; i < sim.count; i++) {
        sim.nodes[i].side = 0;
        if (!sim.nodes[i].replica)
            start(&sim.nodes[i]);
        configure(&sim.nodes[i]);
    }
    memset(sim.untold, 0, sizeof(sim.untold));
    tell_members(0);
    uint64_t before = sim.told_count;
    for (int i = 0; i < 200000; i++, sim.step++) {
        work(&sim.nodes[below(sim.count)]);
        if (sim.told_count >= before + 5 && i % 64 == 0 && is_settled())
            return;
    }
    CHECK(false, "it does not continue after everything is healed");
}

/* ---- what administrators do ---- */

static struct node snapshots[MAX_NODES];

static void copy_disk(struct node *to, const struct node *from)
{
    to->journal = from->journal;
    to->history = from->history;
    to->promised = from->promised;
    to->followed = from->followed;
    to->last = from->last;
    to->published = to->published_synced = to->in_tables = from->published;
    memcpy(to->entries, from->entries, (from->last + 1) * sizeof(*from->entries));
}

static void take_snapshots(void)
{
    for (int i = 0; i < sim.count; i++)
        copy_disk(&snapshots[i], &sim.nodes[i]);
}

/* The journal is from a single machine, or from a cluster that may have been recovered. */
static void bring_foreign_journal(struct node *n)
{
    const int self = (int)(n - sim.nodes);
    struct entry_head head = {.epoch = 1 + (uint64_t)below(200), .format = 1};
    wipe(n);
    head.voters.since = 1 + (uint64_t)below(2);
    head.voters.count = below(2) ? 1 : (size_t)sim.count;
    if (head.voters.since > 1 && below(2))
        head.epoch = replica_epoch_after(head.epoch);
    for (int i = 0; i < (int)head.voters.count; i++)
        head.voters.items[i] = (struct voter){(uint32_t)((self + i) % sim.count) + 1, 1,
                                              i == 0 ? n->journal : ++sim.journals};
    n->promised = n->followed = head.epoch;
    n->last = n->published = n->published_synced = n->in_tables = 2 + (uint64_t)below(200);
    for (uint64_t i = 1; i <= n->last; i++)
        n->entries[i] = (struct stored){++sim.requests, head};
}

static void await_entries(void)
{
    const uint64_t wanted = sim.told_count + 4 + (uint64_t)below(8);
    for (int i = 0; sim.told_count < wanted; i++, sim.step++) {
        CHECK(i < 200000, "the cluster does not continue");
        work(&sim.nodes[below(sim.count)]);
    }
}

static bool has_the_history(const struct node *n)
{
    for (uint64_t i = 1; i <= n->published; i++)
        if (i > sim.told_count || n->entries[i].request != sim.told[i])
            return false;
    return true;
}

/* Only the newcomer may be told to join. Otherwise it must have the cluster's history. */
static void let_in(struct node *newcomer)
{
    const uint64_t wanted = MAX(sim.told_count, newcomer->last) + 4;
    newcomer->side = 0;
    boot(newcomer);
    for (int i = 0; newcomer->published < wanted; i++, sim.step++) {
        struct node *n = &sim.nodes[below(sim.count)];
        struct replica_info info;
        CHECK(i < 200000, "the newcomer neither follows nor is told to join");
        work(n);
        replica_get_info(n->replica, &info);
        if (!n->is_ahead && !(info.is_foreign && info.primary))
            continue;
        CHECK(n == newcomer, "node %ld is told to join the newcomer", n - sim.nodes + 1);
        crash(n);
        wipe(n);
        break;
    }
    newcomer->is_astray = newcomer->is_ahead = false;
    heal();
    for (int i = 0; i < sim.count; i++)
        CHECK(has_the_history(&sim.nodes[i]), "voter %d differs", i + 1);
}

static bool has_old_nodes(void)
{
    for (int i = 0; i < sim.count; i++)
        if (sim.nodes[i].is_old)
            return true;
    return false;
}

static void replace_one_journal(void)
{
    const int chosen = below(sim.count);
    struct node *n = &sim.nodes[chosen], *other = &sim.nodes[(chosen + 1) % sim.count];
    crash(n);
    tell_members(0);
    while (other->in.first)
        deliver(other);
    fence_other(other);
    await_entries();
    n->is_old = false;
    n->is_astray = true;
    switch (below(4)) {
    case 0:
        wipe(n);
        break;
    case 1:
        copy_disk(n, &snapshots[chosen]);
        break;
    case 2:
        copy_disk(n, other);
        break;
    default:
        bring_foreign_journal(n);
        break;
    }
    if (!has_old_nodes() && below(2)) { /* it runs for a while before it finds the others */
        n->side = 1;
        boot(n);
        for (int i = below(200); i > 0; i--)
            work(n);
    }
    let_in(n);
}

/* The last node keeps what the others forget. */
static void roll_back_majority(void)
{
    struct node *last = &sim.nodes[sim.count - 1];
    const uint64_t remembered = sim.told_count;
    take_snapshots();
    heal();
    for (int i = 0; i < sim.count; i++)
        crash(&sim.nodes[i]);
    sim.told_count = remembered;
    for (int i = 0; i < sim.count - 1; i++) {
        copy_disk(&sim.nodes[i], &snapshots[i]);
        boot(&sim.nodes[i]);
    }
    await_entries();
    last->is_astray = true;
    let_in(last);
}

static void administer(void)
{
    sim.is_administered = sim.is_disk_lost = true;
    if (sim.count > 2 && !has_old_nodes() && below(4) == 0)
        roll_back_majority();
    else
        replace_one_journal();
}

static void run(uint64_t seed, int count)
{
    memset(&sim, 0, sizeof(sim));
    sim.seed = seed;
    sim.count = count;
    sim.random = random_of(seed);
    for (int i = 0; i < count; i++) {
        sim.nodes[i].journal = ++sim.journals;
        sim.nodes[i].history = 100 + sim.journals;
        sim.nodes[i].side = below(2); /* some find each other only later */
        sim.nodes[i].is_old = seed % 3 == 0 && below(2);
        start(&sim.nodes[i]);
    }
    tell_members(0);
    tell_members(1);
    /* Some mistakes show only when the members change often. */
    uint32_t calm =
        below(2) ? 4 + random_below(&sim.random, 40) : 20 + random_below(&sim.random, 300);
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 3000; i++, sim.step++) {
            work(&sim.nodes[below(count)]);
            if (random_one_in(&sim.random, calm))
                disturb();
        }
        if (round == 1)
            take_snapshots();
        heal();
        /* With fewer voters the loss of a disk may be one too many. */
        sim.may_replace = count > 2 && below(2);
        sim.may_configure = count > 2 && !sim.may_replace;
    }
    administer();
    for (int i = 0; i < count; i++) {
        replica_destroy(sim.nodes[i].replica);
        empty(&sim.nodes[i].in);
        empty(&sim.nodes[i].out);
    }
}

/* A node's STATE arrives as it was sent. */
static void send_everything(void)
{
    for (unsigned flags = 0; flags < 4; flags++) {
        _cleanup_(buffer_fini) struct buffer out = {0};
        struct message got;
        const struct message m = {.type = MESSAGE_STATE,
                                  .epoch = 2,
                                  .number = 3,
                                  .followed = 4,
                                  .format = 5,
                                  .journal = 6,
                                  .history = 7,
                                  .revision = 8,
                                  .formed = flags & 1,
                                  .can_lead = flags & 2,
                                  .voters = {.since = 9, .count = 1, .items = {{10, 11, 12}}}};
        CHECK(message_encode(&m, &out) == 0 && message_decode(out.data, out.size, &got) == 0,
              "a message");
        CHECK(got.epoch == 2 && got.number == 3 && got.followed == 4 && got.format == 5 &&
                  got.journal == 6 && got.history == 7 && got.revision == 8 &&
                  got.formed == m.formed && got.can_lead == m.can_lead && got.voters.since == 9 &&
                  got.voters.count == 1 &&
                  memcmp(got.voters.items, m.voters.items, sizeof(m.voters.items[0])) == 0,
              "a message with flags %u", flags);
    }
}

int main(void)
{
    send_everything();
    uint64_t first = test_seed(1), rounds = test_rounds(800, 100000);
    for (uint64_t seed = first; seed < first + rounds; seed++)
        run(seed, 2 + (int)(seed % 4));
    printf("%lu histories, each with cuts, crashes and merges\n", (unsigned long)rounds);
    return 0;
}
