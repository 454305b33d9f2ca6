/* SPDX-License-Identifier: MIT */
#ifndef PORT_TURN_H
#define PORT_TURN_H

#include <stdint.h>

/* A port of a named reader keeps its turn here. This has no I/O and no clock: the owner locks,
 * sends one question at a time, and passes the times of a clock that also counts a suspend.
 *
 * A port delivers only while a recent answer confirms its turn, and only after the leader has
 * learnt that it works. If the port then loses its holder without proof of its end, the leader
 * keeps others out for the wait that the port has named: until it must have stopped delivering,
 * and its program must have finished. */

constexpr int TURN_RENEW_MS = 1000;
constexpr int TURN_STANDBY_MS = 250;
constexpr int TURN_LEASE_MS = 3000;
/* A port promises to be stale after this time. The lease alone is with a node that may be cut off
 * without knowing it yet. */
constexpr uint32_t TURN_STALE_MS = 15000;
constexpr uint32_t TURN_LIMIT_MS = 60000; /* the default limit, and the longest that others await */

struct turn {
    uint32_t limit_ms;  /* longest work before an acknowledgement */
    bool names_current; /* the program learns that it is current, and may rely on it while idle */

    uint64_t number; /* 0 while the port has no turn */
    bool has_had_turn;
    int64_t confirmed_ms;     /* time of the question that has last confirmed it, or 0 */
    uint64_t connection;      /* on which that answer came */
    uint64_t stored, handled; /* the reader's position, and the acknowledged one */
    bool stands_by;           /* the last answer was that another port has the reader */
    bool owes_stale;          /* a turn has ended, and the program must hear of it */

    bool has_waiting_event, has_unacknowledged;
    bool is_work_known;    /* the leader has the wait of a port that works */
    int64_t busy_since_ms; /* when the program could take the oldest such event, or 0 */
    int64_t due_ms;        /* time of the next question */
};

struct turn_question {
    int64_t asked_ms;
    uint64_t turn; /* 0 asks for a new one */
    bool saves;    /* `revision` is the new position */
    uint64_t revision;
    bool is_working, is_repeated;
    uint32_t wait_ms;
    uint32_t overdue_ms; /* by which the work has exceeded the limit */
};

struct turn_answer {
    uint32_t error; /* a Win32 code */
    uint64_t turn, revision, connection;
};

struct turn_question turn_ask(struct turn *t, int64_t now_ms);
/* Returns whether a new turn begins, after `stored`. */
bool turn_take_answer(struct turn *t, const struct turn_question *q, const struct turn_answer *a);
void turn_end(struct turn *t); /* the next question asks for a new turn */

/* Returns whether the port has a confirmed turn on this connection. */
bool turn_is_held(const struct turn *t, uint64_t connection, int64_t now_ms);
/* Notes that the port cannot deliver, because its turn is not held. */
void turn_note_barred(struct turn *t);
/* Notes whether a held turn has an event. Returns whether the program may have it now. */
bool turn_offer_event(struct turn *t, bool has_event, int64_t now_ms);
void turn_note_delivery(struct turn *t);
/* Notes that all delivered events are handled. turn_offer_event() must follow. */
void turn_acknowledge(struct turn *t);

static inline bool turn_is_working(const struct turn *t)
{
    return t->has_waiting_event || t->has_unacknowledged;
}

/* Returns whether the leader lacks the position, or does not know whether the port works. */
static inline bool turn_has_news(const struct turn *t)
{
    return t->number != 0 && (t->handled != t->stored || turn_is_working(t) != t->is_work_known);
}

#endif
