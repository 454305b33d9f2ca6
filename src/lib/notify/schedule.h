/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_SCHEDULE_H
#define LIB_NOTIFY_SCHEDULE_H

#include <stdint.h>

/* A schedule decides when a state port reads the state, and whether the program gets it. It has no
 * I/O and no clock. All times are in milliseconds, and greater than 0.
 *
 *             a change, a retry or            it differs, or
 *             `every` is nearly due           a call is owed
 *   nothing ───────────────────────► held ───────────────────► offered to the program
 *      ▲                              │ it does not differ,            │ has finished it
 *      └──────────────────────────────┴─ or the burst goes on ◄────────┘
 *
 * The read comes a little before the end of the wait, so that the wait hides it. */

constexpr int64_t SCHEDULE_NEVER = INT64_MAX;
constexpr int SCHEDULE_PAUSES_PER_BURST = 10;
constexpr int SCHEDULE_DIGEST_SIZE = 40;

struct schedule {
    int64_t pause_ms, retry_ms, every_ms; /* the owner sets these; every_ms may be 0 */

    bool is_current;
    uint64_t turn;
    char handled[SCHEDULE_DIGEST_SIZE]; /* digest of the last handled state; "" if a call is owed */
    bool must_read;                     /* the state may have changed since the last read began */
    int64_t held_until_ms;              /* when the state that was read is due; 0 without one */
    int64_t burst_began_ms, burst_end_ms;
    int64_t retry_at_ms, repeat_at_ms; /* 0 if there is no such time */
    int64_t retry_delay_ms;            /* the last delay; 0 after a success */
    int64_t failing_since_ms;
    int64_t reread_at_ms, reread_delay_ms; /* after a read without a present state */
};

enum schedule_step { SCHEDULE_WAIT, SCHEDULE_READ, SCHEDULE_JUDGE };

/* Returns what is due. SCHEDULE_WAIT lasts until *ret_until_ms, or until the next note. The owner
 * answers SCHEDULE_READ with one of the next two functions, and notes no change in between. It
 * answers SCHEDULE_JUDGE with schedule_wants() and schedule_release(). It frees the state that it
 * has read as soon as held_until_ms is 0. */
enum schedule_step schedule_next(struct schedule *s, int64_t now_ms, int64_t *ret_until_ms);
void schedule_note_read(struct schedule *s, int64_t now_ms);
void schedule_note_failed_read(struct schedule *s, int64_t now_ms); /* or last known states */
/* Returns whether the program must get a state with this digest. */
bool schedule_wants(const struct schedule *s, const char *digest);
void schedule_release(struct schedule *s); /* the held state is offered, or not wanted */

void schedule_note_change(struct schedule *s, int64_t now_ms);
void schedule_note_current(struct schedule *s, uint64_t turn);
void schedule_note_stale(struct schedule *s);
void schedule_note_loss(struct schedule *s);
/* Forgets the held state, and reads again. The owner calls it when it withdraws an offer. */
void schedule_read_again(struct schedule *s);

void schedule_note_success(struct schedule *s, const char *digest, int64_t now_ms);
void schedule_note_failure(struct schedule *s, int64_t now_ms);

/* Returns whether no call will follow from the notes so far without a longer wait. */
bool schedule_is_at_rest(const struct schedule *s, int64_t now_ms);

#endif
