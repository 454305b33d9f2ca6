/* SPDX-License-Identifier: MIT */
#include "nodes.h"

#include <sys/eventfd.h>
#include <time.h>

#include "base/macro.h"
#include "journal/entries.h"
#include "replication/corosync/internal.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unit/journal/fixture.h"

#define SHORT_TIMER_MS 200
#define LARGE_BATCH_SIZE (32u << 10)

struct test_node nodes[MAX_NODES];
size_t configured_count;
static sd_event *loop;
static struct test_node *starting;
static atomic_uint silent_id;
static const struct test_node *hung_member;

/* ---- the group ---- */

struct delivery {
    struct delivery *next;
    enum { DELIVER_MEMBERS, DELIVER_MESSAGE, DELIVER_RING, DELIVER_LOSS } kind;
    uint32_t from;
    struct buffer data;
    uint32_t members[MAX_NODES], ended;
    size_t count;
};

struct test_group {
    struct test_node *node;
    const struct group_events *events;
    void *context;
    int fd;
    unsigned held; /* deliveries that wait for a silent node */
    struct delivery *first, **end;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* the journals' threads send too */

static void deliver(struct test_group *g, const struct delivery *d)
{
    *g->end = malloc(sizeof(*d));
    **g->end = *d;
    g->end = &(*g->end)->next;
    eventfd_write(g->fd, 1);
}

static void announce_members(unsigned side, uint32_t ended)
{
    struct delivery d = {.ended = ended};
    for (size_t i = 0; i < MAX_NODES; i++)
        if ((nodes[i].group || &nodes[i] == hung_member) && nodes[i].side == side)
            d.members[d.count++] = nodes[i].id;
    for (size_t i = 0; i < d.count; i++)
        if (nodes[d.members[i] - 1].group)
            deliver(nodes[d.members[i] - 1].group, &d);
}

void nodes_set_hung_member(const struct test_node *n)
{
    pthread_mutex_lock(&lock);
    hung_member = n;
    announce_members(0, 0);
    pthread_mutex_unlock(&lock);
}

static int join_group(struct test_node *n, const struct group_events *events, void *context,
                      struct group **ret)
{
    const int error = n->join_error;
    n->join_error = n->lacks_corosync ? error : 0;
    if (error)
        return error;
    struct test_group *g = calloc(1, sizeof(*g));
    *g = (struct test_group){n, events, context,  eventfd(0, EFD_NONBLOCK | EFD_SEMAPHORE),
                             0, NULL,   &g->first};
    pthread_mutex_lock(&lock);
    n->group = g;
    *ret = (struct group *)g;
    n->joins++;
    announce_members(n->side, 0);
    pthread_mutex_unlock(&lock);
    return 0;
}

#define JOIN(i)                                                                                    \
    static int join_##i(const char *, const struct group_events *e, void *c, struct group **ret)   \
    {                                                                                              \
        return join_group(&nodes[i], e, c, ret);                                                   \
    }
JOIN(0)
JOIN(1)
JOIN(2)

static int group_fd(const struct group *handle)
{
    const struct test_group *g = (const struct test_group *)handle;
    return g->fd;
}

static int group_dispatch(struct group *handle)
{
    struct test_group *g = (struct test_group *)handle;
    eventfd_t one;
    if (eventfd_read(g->fd, &one) < 0)
        return 0;
    if (silent_id) {
        g->held++;
        return 0;
    }
    pthread_mutex_lock(&lock);
    struct delivery *d = g->first;
    g->first = d->next;
    if (!g->first)
        g->end = &g->first;
    pthread_mutex_unlock(&lock);
    if (d->kind == DELIVER_LOSS)
        g->events->lost(g->context);
    else if (d->kind == DELIVER_RING)
        g->events->ring(g->context, (uint32_t[]){1, 2, 3}, configured_count);
    else if (d->kind == DELIVER_MESSAGE)
        g->events->message(g->context, d->from, d->data.data, d->data.size);
    else
        g->events->members(g->context, d->members, d->count, &d->ended, d->ended != 0);
    buffer_fini(&d->data);
    free(d);
    return 0;
}

static int group_send(struct group *handle, const struct iovec *parts, size_t count)
{
    struct test_group *g = (struct test_group *)handle;
    const int error = atomic_exchange(&g->node->send_error, 0);
    if (error)
        return error;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < MAX_NODES; i++) {
        struct delivery d = {.kind = DELIVER_MESSAGE, .from = g->node->id};
        if (!nodes[i].group || nodes[i].side != g->node->side)
            continue;
        for (size_t k = 0; k < count; k++)
            buffer_append(&d.data, parts[k].iov_base, parts[k].iov_len);
        struct reader in = reader_over(d.data.data, d.data.size);
        const uint32_t type =
            (reader_u32(&in) & 7) == 3 ? reader_u32(&in) : 0; /* a whole message */
        g->node->acks += &nodes[i] == g->node && type == MESSAGE_ACK;
        g->node->copy_wishes += &nodes[i] == g->node && type == MESSAGE_COPY_WANTED;
        if (d.data.size > 40) /* no ACK */
            g->node->sent_size = d.data.size;
        if (d.data.size > GROUP_MAX_MESSAGE)
            abort();
        deliver(nodes[i].group, &d);
    }
    pthread_mutex_unlock(&lock);
    return 0;
}

static uint32_t group_self(const struct group *handle)
{
    const struct test_group *g = (const struct test_group *)handle;
    return g->node->id;
}

static int group_configured(struct group *g, struct group_node *all, size_t max)
{
    const int error = ((struct test_group *)g)->node->configuration_error;
    if (error) {
        /* Corosync may stop after a node's id is read, and before its name is. */
        all[0] = (struct group_node){.id = 1};
        return error;
    }
    for (uint32_t i = 0; i < MIN(configured_count, max); i++) {
        all[i].id = i + 1;
        snprintf(all[i].name, sizeof(all[i].name), "node%u", i + 1);
    }
    return (int)configured_count;
}

static void group_leave(struct group *handle)
{
    struct test_group *g = (struct test_group *)handle;
    if (!g)
        return;
    pthread_mutex_lock(&lock);
    g->node->group = NULL;
    announce_members(g->node->side, g->node->id);
    pthread_mutex_unlock(&lock);
    for (struct delivery *d; (d = g->first); free(d)) {
        g->first = d->next;
        buffer_fini(&d->data);
    }
    close(g->fd);
    free(g);
}

int group_load(const char *, const struct group_methods **ret, char **)
{
#define METHODS(i)                                                                                 \
    {                                                                                              \
        GROUP_VERSION, join_##i, group_fd, group_dispatch, group_send, group_self,                 \
            group_configured, group_leave                                                          \
    }
    static const struct group_methods methods[] = {METHODS(0), METHODS(1), METHODS(2)};
    *ret = &methods[starting->id - 1];
    return 0;
}

int group_inspect(struct group_view *ret)
{
    *ret = (struct group_view){
        .timing = {.token_ms = 27000, .membership_ms = 60000, .device_ms = 6000},
        .knows_links = true};
    for (uint32_t id = 1; id <= MAX_NODES; id++)
        if (id != silent_id)
            ret->reached[ret->reached_count++] = id;
    return 0;
}

void nodes_wait_for(const struct test_node *silent)
{
    nodes_settle();
    silent_id = silent ? silent->id : 0;
    for (struct test_node *n = nodes; n < nodes + MAX_NODES; n++)
        for (; n->group && n->group->held > 0; n->group->held--)
            eventfd_write(n->group->fd, 1);
}

void node_move(struct test_node *n, unsigned side)
{
    pthread_mutex_lock(&lock);
    const unsigned before = n->side;
    n->side = side;
    announce_members(before, 0);
    announce_members(side, 0);
    pthread_mutex_unlock(&lock);
}

static void deliver_locking(struct test_node *to, const struct delivery *d)
{
    pthread_mutex_lock(&lock);
    deliver(to->group, d);
    pthread_mutex_unlock(&lock);
}

void node_lose_corosync(struct test_node *n)
{
    deliver_locking(n, &(struct delivery){.kind = DELIVER_LOSS});
}

void node_report_ring(struct test_node *n)
{
    deliver_locking(n, &(struct delivery){.kind = DELIVER_RING});
}

void node_inject(struct test_node *to, const struct test_node *from, const struct buffer *message)
{
    struct delivery d = {.kind = DELIVER_MESSAGE, .from = from->id};
    buffer_append_u32(&d.data, 3); /* the first and last part */
    buffer_append(&d.data, message->data, message->size);
    deliver_locking(to, &d);
}

/* ---- the disks ---- */

static struct test_node *node_of_journal(const struct journal *j)
{
    static struct test_node none = {.disk = PTHREAD_MUTEX_INITIALIZER};
    struct test_node *found = &none;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < MAX_NODES; i++)
        if (nodes[i].journal == j)
            found = &nodes[i];
    pthread_mutex_unlock(&lock);
    return found;
}

WRAP(int, journal_write, struct journal *j, const struct journal_write *w)
{
    struct test_node *n = node_of_journal(j);
    pthread_mutex_lock(&n->disk);
    pthread_mutex_unlock(&n->disk);
    const int error = n->write_error;
    return error ? error : __real_journal_write(j, w);
}

WRAP(int, journal_copy_import, struct journal *j, const void *part, size_t size)
{
    const int error = atomic_exchange(&node_of_journal(j)->import_error, 0);
    node_of_journal(j)->copied += size;
    node_of_journal(j)->copied_at = journal_last_revision(j);
    return error ? error : __real_journal_copy_import(j, part, size);
}

WRAP(int, journal_make_room, struct journal *j)
{
    const int error = atomic_exchange(&node_of_journal(j)->room_error, 0);
    return error ? error : __real_journal_make_room(j);
}

WRAP(int, journal_test_disk, struct journal *j)
{
    const int error = node_of_journal(j)->test_error;
    return error ? error : __real_journal_test_disk(j);
}

WRAP(enum journal_room, journal_room, const struct journal *j)
{
    return node_of_journal(j)->is_full ? JOURNAL_DISK_IS_FULL : __real_journal_room(j);
}

const char *failing_function;
int failing_error;

static bool must_fail(const char *function)
{
    if (gettid() != getpid() || !failing_function || strcmp(failing_function, function) != 0)
        return false;
    failing_function = NULL;
    return true;
}

WRAP(int, journal_batch_encode, const struct journal_batch *b, struct buffer *out)
{
    return must_fail("journal_batch_encode") ? failing_error : __real_journal_batch_encode(b, out);
}

WRAP(int, journal_batch_decode, const void *data, size_t size, struct journal_batch *ret)
{
    return must_fail("journal_batch_decode") ? failing_error
                                             : __real_journal_batch_decode(data, size, ret);
}

WRAP(int, journal_load_protocol, struct journal *j, journal_each_row each, void *context)
{
    return must_fail("journal_load_protocol") ? failing_error
                                              : __real_journal_load_protocol(j, each, context);
}

WRAP(int, journal_read_tail, struct journal *j,
     int (*each)(void *, uint64_t, const void *, size_t, const void *, size_t), void *context)
{
    return must_fail("journal_read_tail") ? failing_error
                                          : __real_journal_read_tail(j, each, context);
}

WRAP(int, worker_create, sd_event *event, const char *name, size_t max_threads, struct worker **ret)
{
    return must_fail("worker_create") ? failing_error
                                      : __real_worker_create(event, name, max_threads, ret);
}

/* ---- the service ---- */

static void on_stored(void *context, int result, enum journal_room room)
{
    struct test_node *n = context;
    n->room = room;
    assert_int_equal(result, 0);
    assert_true(n->is_storing);
    n->is_storing = false;
    n->revision = MAX(n->revision, n->batch.last_revision);
}

static void on_lead(void *context, bool leads)
{
    struct test_node *n = context;
    assert_true(n->leads != leads);
    if (leads) /* the engine starts from the whole journal */
        assert_int_equal(n->revision, journal_last_revision(n->journal));
    n->leads = leads;
    n->is_storing = false;
    n->changes = 0;
    n->gone[0] = '\0';
}

static void on_load(void *context)
{
    struct test_node *n = context;
    const uint64_t revision = journal_last_revision(n->journal);
    assert_true(revision >= n->revision); /* a published change is never taken back */
    n->revision = revision;
    n->loads++;
}

static void on_committed(void *context, const struct journal_batch *b)
{
    struct test_node *n = context;
    if (b->first_revision == 0)
        return;
    assert_int_equal(b->first_revision, n->revision + 1);
    n->revision = b->last_revision;
    if (b->changes.size >= LARGE_BATCH_SIZE) /* readers that it overruns find it in the journal */
        assert_true(node_applied_revision(n) >= n->revision);
}

static void on_execute(void *context, uint64_t number, const struct model_command *command)
{
    struct test_node *n = context;
    assert_true(n->leads);
    n->executed++;
    if (command && command->number == SIZE_HELD) {
        n->held_number = number;
        return;
    }
    n->changes += command != NULL;
    n->change_size = command ? command->number : n->change_size;
    n->r->methods->answer(n->r, number, ANSWER_CODE, ANSWER_REASON);
}

static void on_away(void *context, const char *reason)
{
    struct test_node *n = context;
    assert_true(reason || n->away[0]);
    n->was_away = true;
    snprintf(n->away, sizeof(n->away), "%s", reason ? reason : "");
}

static void on_waits(void *context, const struct corosync_wait *wait)
{
    ((struct test_node *)context)->wait = *wait;
}

static void on_stuck(void *context)
{
    struct test_node *n = context;
    assert_true(n->is_storing);
    assert_int_equal(journal_last_revision(n->journal), n->revision);
    n->was_stuck = true;
}

static void on_gone(void *context, const char *name)
{
    struct test_node *n = context;
    snprintf(n->gone + strlen(n->gone), sizeof(n->gone) - strlen(n->gone), "%s", name);
}

static void on_met(void *context, uint32_t node)
{
    ((struct test_node *)context)->met |= node <= MAX_NODES ? 1u << node : 0;
}

static void on_serve(void *context, uint64_t number, const void *, size_t size)
{
    struct test_node *n = context;
    n->question = number;
    n->question_size = size;
}

static void on_ended(void *context, int error, enum replication_end end)
{
    struct test_node *n = context;
    n->fatal_error = error;
    n->must_restart = end == END_AND_START;
    n->empty_starts += end == END_AND_START_EMPTY;
}

static void set_journal(struct test_node *n, struct journal *j)
{
    pthread_mutex_lock(&lock);
    n->journal = j;
    pthread_mutex_unlock(&lock);
}

int node_try_start(struct test_node *n)
{
    const struct replication_host host = {n,          on_stored, on_lead, on_load, on_committed,
                                          on_execute, on_away,   on_gone, on_met,  on_serve,
                                          on_ended,   on_waits,  on_stuck};
    set_journal(n, open_journal(n->path, NULL));
    const struct replication_corosync_options options = {loop, n->journal, n->path, NULL};
    n->revision = journal_last_revision(n->journal);
    starting = n;
    const int r = replication_corosync_create(&options, &host, &n->r, NULL);
    if (r < 0) {
        set_journal(n, NULL);
        journal_close(options.journal);
    }
    return r;
}

void node_start(struct test_node *n)
{
    assert_int_equal(node_try_start(n), 0);
    n->r->methods->set_able(n->r, true);
}

void node_stop(struct test_node *n)
{
    struct journal *j = n->journal;
    if (!n->r)
        return;
    n->r->methods->free(n->r);
    n->r = NULL;
    set_journal(n, NULL);
    journal_close(j);
    journal_batch_fini(&n->batch);
    n->leads = n->is_storing = n->must_restart = false;
    n->away[0] = '\0';
}

static void add_random_row(struct test_node *n)
{
    static uint32_t x = 1;
    char key[32], *json = calloc(1, n->row_size + 1);
    for (size_t i = 0; i < n->row_size; i++) {
        x = x * 1664525 + 1013904223;
        json[i] = (char)('a' + (x >> 28));
    }
    snprintf(key, sizeof(key), "%u", x);
    put_row(&n->batch, n->row_type, key, json);
    free(json);
}

static void store_batch(struct test_node *n)
{
    journal_batch_fini(&n->batch);
    if (n->changes > 0)
        make_batch(&n->batch, n->revision + 1, n->changes, n->change_size);
    if (n->row_size > 0)
        add_random_row(n);
    n->changes = 0;
    n->is_storing = true;
    n->r->methods->store(n->r, &n->batch, false);
}

/* Handles one event, for which it waits this long, and acts as each service. Returns whether there was anything to do. */
static bool run_event(uint64_t usec)
{
    int handled = sd_event_run(loop, usec);
    assert_true(handled >= 0);
    for (struct test_node *n = nodes; n < nodes + MAX_NODES; n++) {
        if (n->must_restart) {
            node_stop(n);
            node_start(n);
            n->restarts++;
            handled++;
        }
        if (n->leads && !n->is_storing && n->r->methods->has_answers(n->r)) {
            store_batch(n);
            handled++;
        }
    }
    return handled > 0;
}

static bool is_any_node_writing(void)
{
    for (struct test_node *n = nodes; n < nodes + MAX_NODES; n++)
        if (n->r &&
            (has_running_job(corosync_of(n->r)) || corosync_of(n->r)->waiting.is_inspecting))
            return true;
    return false;
}

/* No time passes during a write, so that the speed of the disk does not decide when a timer is due. */
void nodes_run_once(void)
{
    if (run_event(0))
        return;
    if (!is_any_node_writing() && clock_next_timer_ms() <= SHORT_TIMER_MS)
        clock_run_ms(clock_next_timer_ms());
    else
        run_event(100000);
}

void nodes_settle(void)
{
    while (run_event(is_any_node_writing() ? UINT64_MAX : 0) || is_any_node_writing())
        ;
}

void nodes_pass_ms(uint64_t ms)
{
    nodes_settle();
    clock_run_ms(ms);
}

/* ---- for the tests ---- */

uint64_t node_applied_revision(const struct test_node *n)
{
    struct journal *reader = open_journal(n->path, &(struct journal_options){.read_only = true});
    const uint64_t revision = journal_last_revision(reader);
    journal_close(reader);
    return revision;
}

bool node_describes(const struct test_node *n, const char *part)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    assert_int_equal(n->r->methods->describe(n->r, "", &json), 0);
    return memmem(json.data, json.size, part, strlen(part));
}

static struct test_node *find_leader(void)
{
    struct test_node *leader = NULL;
    for (struct test_node *n = nodes; n < nodes + MAX_NODES; n++)
        if (n->leads && n->side == 0)
            leader = n;
    for (struct test_node *n = nodes; leader && n < nodes + MAX_NODES; n++) {
        char voter[64];
        snprintf(voter, sizeof(voter), "\"node%u\",\"state\":\"voter\",\"behind\":0", n->id);
        if (n->r && n->side == 0 &&
            (!n->group || n->group->first || !node_describes(leader, voter) || n->away[0] ||
             is_out_of_group(corosync_of(n->r)) ||
             corosync_of(n->r)->leader.leadership != LEADER_KNOWN ||
             corosync_of(n->r)->history != corosync_of(leader->r)->history ||
             n->revision != leader->revision))
            return NULL;
    }
    return leader;
}

struct test_node *nodes_await_leader(void)
{
    struct test_node *leader;
    AWAIT((leader = find_leader()));
    return leader;
}

struct test_node *nodes_start(size_t count)
{
    configured_count = count;
    for (size_t i = 0; i < count; i++)
        node_start(&nodes[i]);
    return nodes_await_leader();
}

struct test_node *node_after(const struct test_node *n)
{
    return &nodes[n->id % configured_count];
}

static void end_request(struct test_request *q, uint32_t code, const char *reason)
{
    assert_false(q->is_answered || q->has_failed);
    q->code = code;
    q->revision = q->node->revision;
    snprintf(q->reason, sizeof(q->reason), "%s", reason);
}

static void on_answered(struct replication_request *base, uint32_t code, const char *reason)
{
    struct test_request *q = container_of(base, struct test_request, base);
    end_request(q, code, reason);
    q->is_answered = true;
}

static void on_failed(struct replication_request *base, uint32_t code, const char *reason)
{
    struct test_request *q = container_of(base, struct test_request, base);
    end_request(q, code, reason);
    q->has_failed = true;
}

uint32_t node_request(struct test_node *n, uint32_t size, struct test_request *q)
{
    const struct model_command command = {
        .kind = COMMAND_ONLINE_GROUP, .object_id = "g", .number = size};
    *q = (struct test_request){.base = {.answered = on_answered, .failed = on_failed}, .node = n};
    return n->r->methods->request(n->r, size ? &command : NULL, &q->base);
}

void node_write(struct test_node *n, uint32_t size)
{
    static struct test_request q;
    assert_int_equal(node_request(n, size, &q), 0);
    AWAIT(q.is_answered);
    assert_int_equal(q.code, ANSWER_CODE);
    assert_string_equal(q.reason, ANSWER_REASON);
}

int nodes_setup(void **state)
{
    scratch_setup(state);
    const struct scratch *s = *state;
    failing_function = NULL;
    failing_error = -EIO;
    silent_id = 0;
    hung_member = NULL;
    for (uint32_t i = 0; i < MAX_NODES; i++) {
        nodes[i] = (struct test_node){.id = i + 1, .disk = PTHREAD_MUTEX_INITIALIZER};
        snprintf(nodes[i].path, sizeof(nodes[i].path), "%s/%u.db", s->folder, i + 1);
    }
    return MIN(sd_event_new(&loop), 0);
}

int nodes_teardown(void **state)
{
    for (size_t i = 0; i < MAX_NODES; i++)
        node_stop(&nodes[i]);
    assert_int_equal(clock_count_timers(), 0);
    sd_event_unref(loop);
    return scratch_teardown(state);
}
