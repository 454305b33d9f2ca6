/* SPDX-License-Identifier: MIT */
/* The hand-over of a reader, under random faults. The model, the leader's reservations and the
 * ports' rules are the product's. The nodes, the network and the programs are simulated. */
#include <inttypes.h>

#include "base/macro.h"
#include "fixture.h"
#include "port/turn.h"
#include "service/reservations.h"
#include "support/rounds.h"

constexpr int STEP_MS = 100;
constexpr int FAULTS_MS = 600000;
constexpr int CALM_MS = 400000;
constexpr int PROGRAM_COUNT = 3;
constexpr int EVENT_COUNT = 60;
constexpr int SILENT_MS = 30000;
/* A node that is cut off confirms turns for so long, while the others may go on at once. */
constexpr int UNAWARE_MS = TURN_STALE_MS - TURN_LEASE_MS;

/* Each program has a node of its own. */
struct program {
    struct turn turn;
    char port[READER_PORT_SIZE];
    uint64_t position, connection;
    int64_t work_ends_ms;    /* 0 while it is idle */
    bool was_frozen_at_work; /* the promise does not cover that work */
    int64_t frozen_until_ms, away_until_ms, cut_since_ms, cut_until_ms, gone_ms;

    enum { ASKS_NOTHING, QUESTION_TRAVELS, ANSWER_TRAVELS } asking;
    struct turn_question question;
    struct turn_answer answer;
    int64_t arrives_ms;

    bool has_hold; /* what its node knows */
    uint32_t held_wait_ms;
    struct turn_answer held;
    int64_t asked_ms;
};

struct world {
    struct fixture f;
    struct test_random random;
    struct reservations reservations;
    struct program programs[PROGRAM_COUNT];
    bool ignores_waits, names_current;
    int64_t now_ms;
    uint64_t published, handled, last_turn, port_count;
    unsigned takeovers;
    const char *violation;
};

static const char *holder_of(const struct world *w, const struct program *p)
{
    static char text[128];
    snprintf(text, sizeof(text), "n%td/%" PRIu64 "/%s", p - w->programs, p->connection, p->port);
    return text;
}

static uint32_t execute(struct world *w, struct model_command in)
{
    in.name = "r";
    w->f.now_ns = w->now_ms * MS;
    const uint32_t code = fixture_step(&w->f, &in);
    reservations_update(&w->reservations, w->f.m, w->now_ms);
    return code;
}

static void end_holder(struct world *w, struct program *p)
{
    execute(w, (struct model_command){.kind = COMMAND_END_READER, .object_id = holder_of(w, p)});
}

static void prove_end(struct world *w, const char *port)
{
    execute(w, (struct model_command){.kind = COMMAND_END_READER, .parent_id = port});
}

static void start_program(struct world *w, struct program *p)
{
    p->turn = (struct turn){.limit_ms = 1000 + random_below(&w->random, 59000),
                            .names_current = w->names_current};
    snprintf(p->port, sizeof(p->port), "p%" PRIu64, ++w->port_count);
    p->work_ends_ms = p->frozen_until_ms = 0;
    p->asking = ASKS_NOTHING;
    p->has_hold = false;
    p->connection++;
}

static bool is_cut(const struct world *w, const struct program *p)
{
    return w->now_ms < p->cut_until_ms;
}

static int draw_delay_ms(struct world *w)
{
    const bool is_slow = w->now_ms < FAULTS_MS && random_one_in(&w->random, 20);
    return (int)random_below(&w->random, is_slow ? 8000 : 200);
}

static struct turn_answer ask_leader(struct world *w, struct program *p)
{
    const struct turn_question *q = &p->question;
    char turn[32];
    snprintf(turn, sizeof(turn), "%" PRIu64, q->turn);
    const uint32_t code = execute(
        w, (struct model_command){.kind = q->saves ? COMMAND_SAVE_READER : COMMAND_CLAIM_READER,
                                  .object_id = holder_of(w, p),
                                  .parent_id = p->port,
                                  .new_id = turn,
                                  .number = w->ignores_waits ? 0 : q->wait_ms,
                                  .revision = q->saves ? q->revision : 0});
    const struct cluster_reader *r = model_reader(w->f.m, "r");
    p->has_hold = code == 0;
    p->held_wait_ms = q->wait_ms;
    p->held = (struct turn_answer){code, r->turn, r->revision};
    return p->held;
}

static struct turn_answer answer_question(struct world *w, struct program *p)
{
    const struct cluster_reader *r = model_reader(w->f.m, "r");
    const bool is_unaware = is_cut(w, p) && w->now_ms - p->cut_since_ms < UNAWARE_MS;
    const bool seems_holder = is_cut(w, p) ? is_unaware : r && !strcmp(r->holder, holder_of(w, p));
    if (w->now_ms < p->away_until_ms || p->answer.connection != p->connection)
        return (struct turn_answer){ERR_RPC_S_SERVER_UNAVAILABLE};
    p->asked_ms = w->now_ms;
    if (p->has_hold && seems_holder && p->question.turn && !p->question.saves &&
        p->held_wait_ms == p->question.wait_ms)
        return p->held;
    if (is_cut(w, p))
        return (struct turn_answer){ERR_CLUSTER_NODE_NOT_READY};
    const struct turn_answer a = ask_leader(w, p);
    p->arrives_ms = w->now_ms + draw_delay_ms(w);
    const bool is_lost = w->now_ms < FAULTS_MS && random_one_in(&w->random, 30);
    return is_lost ? (struct turn_answer){ERR_RPC_S_CALL_FAILED} : a;
}

static void run_thread(struct world *w, struct program *p)
{
    if (p->asking == ASKS_NOTHING && w->now_ms >= p->turn.due_ms) {
        p->question = turn_ask(&p->turn, w->now_ms);
        p->answer.connection = p->connection;
        p->arrives_ms = w->now_ms + draw_delay_ms(w);
        p->asking = QUESTION_TRAVELS;
    }
    if (p->asking == QUESTION_TRAVELS && w->now_ms >= p->arrives_ms) {
        const uint64_t connection = p->answer.connection;
        p->answer = answer_question(w, p);
        p->answer.connection = connection;
        p->asking = ANSWER_TRAVELS;
    }
    if (p->asking == ANSWER_TRAVELS && w->now_ms >= p->arrives_ms) {
        p->asking = ASKS_NOTHING;
        if (turn_take_answer(&p->turn, &p->question, &p->answer)) {
            p->position = p->turn.stored;
            w->takeovers++;
        }
    }
}

static bool has_turn(const struct world *w, const struct program *p)
{
    return turn_is_held(&p->turn, p->connection, w->now_ms);
}

static void begin_work(struct world *w, struct program *p)
{
    for (const struct program *o = w->programs; o < w->programs + PROGRAM_COUNT; o++)
        if (o->work_ends_ms && !o->was_frozen_at_work)
            w->violation = "two programs work at once";
    if (p->turn.number < w->last_turn)
        w->violation = "a lower turn follows a higher one";
    if (p->position > w->handled)
        w->violation = "an event is skipped";
    w->last_turn = p->turn.number;
    p->position++;
    turn_note_delivery(&p->turn);
    const bool is_slow = w->now_ms < FAULTS_MS && random_one_in(&w->random, 3);
    p->work_ends_ms = w->now_ms + 1 + random_below(&w->random, is_slow ? p->turn.limit_ms : 500);
    p->was_frozen_at_work = false;
}

/* A program's acknowledgement is only for its own turn: `position` begins anew with another. */
static void run_program(struct world *w, struct program *p)
{
    const bool has_finished = p->work_ends_ms && w->now_ms >= p->work_ends_ms;
    if (has_finished) {
        p->work_ends_ms = 0;
        w->handled = MAX(w->handled, p->position);
        turn_acknowledge(&p->turn);
        p->turn.handled = p->position;
    }
    if (!has_turn(w, p))
        turn_note_barred(&p->turn);
    else if (turn_offer_event(&p->turn, p->position < w->published, w->now_ms) && !p->work_ends_ms)
        begin_work(w, p);
    if (has_finished && turn_has_news(&p->turn))
        p->turn.due_ms = 0;
}

static void inject_fault(struct world *w)
{
    struct program *p = &w->programs[random_below(&w->random, PROGRAM_COUNT)];
    const int64_t until_ms = w->now_ms + random_below(&w->random, 120000);
    if (is_cut(w, p) || w->now_ms < p->away_until_ms)
        return;
    switch (random_below(&w->random, 6)) {
    case 0:
        p->cut_since_ms = w->now_ms;
        p->cut_until_ms = until_ms;
        p->gone_ms = w->now_ms + 1 + random_below(&w->random, 6000);
        break;
    case 1: /* the service restarts */
        end_holder(w, p);
        p->connection++;
        p->has_hold = false;
        p->away_until_ms = until_ms;
        break;
    case 2:
        p->frozen_until_ms = until_ms;
        p->was_frozen_at_work = true;
        break;
    case 3: /* the program exits, or its node is fenced */
        end_holder(w, p);
        prove_end(w, p->port);
        start_program(w, p);
        break;
    case 4: /* the same, but nobody can prove it */
        end_holder(w, p);
        start_program(w, p);
        break;
    default: /* another node leads */
        fixture_reload(&w->f);
        reservations_fini(&w->reservations);
        reservations_update(&w->reservations, w->f.m, w->now_ms);
    }
}

static void run_services(struct world *w)
{
    for (struct program *p = w->programs; p < w->programs + PROGRAM_COUNT; p++) {
        const bool is_silent = p->has_hold && !is_cut(w, p) && w->now_ms - p->asked_ms >= SILENT_MS;
        const bool is_gone = p->gone_ms && w->now_ms >= p->gone_ms;
        if (is_silent || is_gone)
            end_holder(w, p);
        p->has_hold &= !is_silent;
        p->gone_ms = is_gone ? 0 : p->gone_ms;
    }
    const struct cluster_reader *r = model_reader(w->f.m, "r");
    if (r && reader_is_reserved(r) && reservation_is_over(&w->reservations, r, w->now_ms))
        prove_end(w, r->port);
}

static void run_world(struct world *w)
{
    for (w->now_ms = 1000; w->now_ms < FAULTS_MS + CALM_MS && !w->violation; w->now_ms += STEP_MS) {
        if (w->now_ms < FAULTS_MS && random_one_in(&w->random, 150))
            inject_fault(w);
        if (w->published < EVENT_COUNT && random_one_in(&w->random, 100))
            w->published++;
        run_services(w);
        int current = 0;
        for (struct program *p = w->programs; p < w->programs + PROGRAM_COUNT; p++) {
            if (w->now_ms >= p->frozen_until_ms) {
                run_thread(w, p);
                run_program(w, p);
            }
        }
        for (struct program *p = w->programs; p < w->programs + PROGRAM_COUNT; p++)
            current += w->names_current && has_turn(w, p);
        if (current > 1)
            w->violation = "two ports are current";
    }
    if (!w->violation && w->handled < w->published)
        w->violation = "events are never handled";
}

/* Returns what has gone wrong, or NULL. */
static const char *play(uint64_t seed, bool ignores_waits, unsigned *takeovers)
{
    struct world w = {
        .random = random_of(seed), .ignores_waits = ignores_waits, .names_current = seed % 2};
    fixture_start(&w.f);
    w.f.quiet = true;
    for (uint32_t i = 0; model_revision(w.f.m) < EVENT_COUNT; i++)
        STEP(&w.f, 0, SET_VALUE, .object_id = "", .name = "v", .number = 4, .data = &i, .size = 4);
    for (int i = 0; i < PROGRAM_COUNT; i++)
        start_program(&w, &w.programs[i]);
    run_world(&w);
    *takeovers += w.takeovers;
    reservations_fini(&w.reservations);
    fixture_fini(&w.f);
    return w.violation;
}

static void one_program_works_at_a_time(void **)
{
    const uint64_t first = test_seed(1), rounds = test_rounds(100, 20000);
    unsigned takeovers = 0;
    for (uint64_t seed = first; seed < first + rounds; seed++) {
        const char *violation = play(seed, false, &takeovers);
        if (violation)
            fail_msg("CLUSPORT_SEED=%" PRIu64 ": %s", seed, violation);
    }
    print_message("%u turns in %" PRIu64 " runs\n", takeovers, rounds);
    assert_true(takeovers > rounds);
}

static void without_the_waits_they_overlap(void **)
{
    uint64_t seed = 2;
    while (seed < 100 && !play(seed, true, &(unsigned){0}))
        seed += 2;
    assert_string_equal(play(seed, true, &(unsigned){0}) ?: "", "two programs work at once");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_program_works_at_a_time),
        cmocka_unit_test(without_the_waits_they_overlap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
