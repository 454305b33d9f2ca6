/* SPDX-License-Identifier: MIT */
#include "incident/account.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/macro.h"
#include "base/process_end.h"
#include "base/text.h"

#define SAMPLE_MS 1500 /* a node notices a lost carrier or a full disk within this time */

/* ---- what fits ---- */

/* Returns by how much two nodes can disagree about when they lost contact. Each detects the loss of
 * Corosync's token at a different time, and samples its facts only periodically. */
static int64_t parting_ms(const struct seen_outage *o)
{
    return o->timing.token_ms + SKEW_MS + INT64_C(2) * SAMPLE_MS;
}

int64_t account_earliest_ms(const struct seen_outage *o)
{
    return o->began_ms - o->gap_ms - parting_ms(o);
}

int64_t account_stopped_by_ms(const struct node_fact *f)
{
    return MIN(f->from_ms + f->value, f->until_ms);
}

static bool is_of_corosync(const struct node_fact *f)
{
    return strcmp(f->name, "corosync") == 0;
}

/* Returns whether the node had left the cluster before it stopped, because Corosync had exited or
 * quorum was lost. Only the node's own facts are compared, because their order holds even if its
 * clock jumped at boot. */
static bool had_left_before(const struct node_record *r, const struct node_fact *stop,
                            const struct seen_outage *o)
{
    for (const struct node_fact *f = r->facts; f < stop; f++)
        if (f->kind == FACT_EXIT
                ? is_of_corosync(f) && f->from_ms > stop->from_ms - 2 * parting_ms(o)
                : f->kind == FACT_NO_QUORUM && f->until_ms >= stop->from_ms)
            return true;
    return false;
}

/* Returns whether the node's stop can be the reason for the outage. If the node was still writing
 * its record when the others lost it, it stopped later, for example by being fenced. If the record
 * ended long before, the node may have kept running without its service or its disk. */
static bool does_stop_fit(const struct node_record *r, const struct node_fact *f,
                          const struct seen_outage *o)
{
    if (o->gap_ms > 0)
        return f->from_ms < o->began_ms - 2 * SKEW_MS &&
               account_stopped_by_ms(f) >= account_earliest_ms(o) &&
               f->until_ms > o->began_ms - o->gap_ms + SKEW_MS;
    if (o->was_fenced_first || had_left_before(r, f, o))
        return false;
    if (o->silence_ms == 0)
        return account_stopped_by_ms(f) <= o->began_ms &&
               account_stopped_by_ms(f) >= account_earliest_ms(o);
    /* A node that rejoins ends Corosync's wait early, so it may have been silent for longer than
     * was measured. */
    const int64_t unknown_ms = MAX(o->timing.membership_ms - o->silence_ms, 0) + SKEW_MS;
    return f->from_ms < o->began_ms + o->silence_ms / 2 &&
           account_stopped_by_ms(f) >= o->began_ms - unknown_ms;
}

const struct node_fact *account_find_end(const struct node_record *r, const struct seen_outage *o)
{
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if (f->kind == FACT_SHUTDOWN ? o->gap_ms > 0 && f->from_ms < o->began_ms &&
                                           f->from_ms >= o->began_ms - o->gap_ms - SKEW_MS
                                     : f->kind == FACT_STOPPED && does_stop_fit(r, f, o))
            return f;
    return NULL;
}

static bool was_killed(const struct node_fact *f)
{
    return f->value != PROCESS_END_UNKNOWN && !WIFEXITED(f->value);
}

/* Returns a fact of this kind that held when `other` began, or was noticed just afterwards, and
 * that began no earlier than `least_ms`. Returns NULL if there is none. */
static const struct node_fact *find_companion(const struct node_record *r, enum node_fact_kind kind,
                                              const struct node_fact *other, int64_t least_ms)
{
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if (f->kind == kind && f->from_ms >= least_ms && f->from_ms <= other->from_ms + SAMPLE_MS &&
            f->until_ms >= other->from_ms)
            return f;
    return NULL;
}

/* Returns the lost carrier that explains a FACT_CUT_OFF, or NULL. A lost carrier alone is no reason
 * for an outage, because another link may still work. */
static const struct node_fact *find_lost_carrier(const struct node_record *r,
                                                 const struct node_fact *cut,
                                                 const struct seen_outage *o)
{
    return find_companion(r, FACT_NO_CARRIER, cut, cut->from_ms - 2 * parting_ms(o));
}

/* Returns whether the fact can be the reason for the outage. Facts within a gap need more evidence:
 * a node is also cut off when all the others are down, and daemons also exit in a normal
 * shutdown. */
static bool does_fact_fit(const struct node_record *r, const struct node_fact *f,
                          const struct seen_outage *o)
{
    const bool has_lasted = o->silence_ms > 0 && f->until_ms >= o->began_ms + o->silence_ms / 3;
    if (f->from_ms < account_earliest_ms(o) || f->from_ms > o->began_ms + o->silence_ms + SKEW_MS)
        return false;
    switch (f->kind) {
    case FACT_EXIT:
        return o->gap_ms > 0 ? is_of_corosync(f) && f->value > 0
                             : is_of_corosync(f) || o->silence_ms == 0;
    case FACT_PAUSED:
    case FACT_COROSYNC_HUNG:
        return has_lasted && f->until_ms - f->from_ms >= o->silence_ms / 2;
    case FACT_CUT_OFF:
    case FACT_NO_QUORUM:
        return has_lasted || (o->gap_ms > 0 && f->until_ms - f->from_ms >= SAMPLE_MS &&
                              f->kind == FACT_CUT_OFF && find_lost_carrier(r, f, o));
    default:
        return false;
    }
}

/* Returns the fact's time, adjusted so that a cause sorts before its effects. When Corosync exits,
 * links and quorum are lost too, and the node may notice those first. */
static int64_t rank_of_fact(const struct node_fact *f, const struct seen_outage *o)
{
    return f->from_ms + (f->kind == FACT_CUT_OFF     ? SKEW_MS
                         : f->kind == FACT_NO_QUORUM ? parting_ms(o)
                         : f->kind == FACT_EXIT      ? -SKEW_MS * is_of_corosync(f)
                                                     : 0);
}

/* ---- words ---- */

const char *account_format_stop(int64_t after_ms, int64_t by_ms, char ret[ACCOUNT_TEXT_SIZE])
{
    char after[32], by[32];
    text_time(MAX(after_ms, 0) * NS_PER_MS, after);
    text_time((MAX(by_ms, 0) + 999) * NS_PER_MS, by);
    snprintf(ret, ACCOUNT_TEXT_SIZE, "stopped running between %s and %s", after, by);
    return ret;
}

static const char *format_daemon_exit(const struct node_fact *f, char ret[ACCOUNT_TEXT_SIZE])
{
    char end[PROCESS_END_TEXT_SIZE];
    snprintf(ret, ACCOUNT_TEXT_SIZE, "%s %s%s", is_of_corosync(f) ? "Corosync" : f->name,
             was_killed(f) ? "was " : "", process_end_format(f->value, end));
    return ret;
}

#define WRITE_TEXT(text, ...) snprintf(text, ACCOUNT_TEXT_SIZE, __VA_ARGS__)

const char *account_format_fact(const struct node_fact *f, const char *node,
                                char ret[2 * ACCOUNT_TEXT_SIZE])
{
    /* The name of the node or of the fact goes between the two parts. */
    static const struct {
        const char *before, *after;
    } words[FACT_KIND_COUNT] = {
        [FACT_STOPPED] = {"", " was still running"},
        [FACT_NO_RECORD] = {"", " found its record missing or damaged"},
        [FACT_PAUSED] = {"", " was paused, or its clusportd was"},
        [FACT_COROSYNC_HUNG] = {"Corosync on ", " did not run"},
        [FACT_NO_CARRIER] = {"", " had no carrier"},
        [FACT_CUT_OFF] = {"", " reached no other node"},
        [FACT_NO_QUORUM] = {"", " had no quorum"},
        [FACT_DISK_FULL] = {"the disk of ", " was full"},
        [FACT_PRESSURE] = {"there was heavy pressure on ", ""},
        [FACT_SHUTDOWN] = {"Pacemaker on ", " had shut down"},
    };
    char text[ACCOUNT_TEXT_SIZE];
    if (f->kind == FACT_EXIT)
        format_daemon_exit(f, text);
    else
        WRITE_TEXT(text, "%s%.100s%s", words[f->kind].before, *f->name ? f->name : node,
                   words[f->kind].after);
    snprintf(ret, 2 * (size_t)ACCOUNT_TEXT_SIZE, "%s (recorded by %.100s)", text, node);
    return ret;
}

static const char *word_daemon_exit(const struct node_record *r, const struct node_fact *f,
                                    char ret[ACCOUNT_TEXT_SIZE])
{
    const struct node_fact *full =
        was_killed(f) || f->value == 0 ? NULL : find_companion(r, FACT_DISK_FULL, f, INT64_MIN);
    const size_t length = strlen(format_daemon_exit(f, ret));
    if (full)
        snprintf(ret + length, ACCOUNT_TEXT_SIZE - length, " while the disk of %s was full",
                 full->name);
    return full                                                ? "disk-full"
           : was_killed(f) && f->value & PROCESS_END_NO_MEMORY ? "out-of-memory"
           : is_of_corosync(f)                                 ? "corosync-ended"
                                                               : "pacemaker-ended";
}

/* Writes the text of the account, and returns its name. */
static const char *word_account(const struct node_record *r, const struct node_fact *f,
                                const struct seen_outage *o, char ret[ACCOUNT_TEXT_SIZE])
{
    const struct node_fact *carrier = f->kind == FACT_CUT_OFF ? find_lost_carrier(r, f, o) : NULL;
    char duration[DURATION_TEXT_SIZE], stop[ACCOUNT_TEXT_SIZE];
    duration_format(f->until_ms - f->from_ms, duration);
    switch (f->kind) {
    case FACT_STOPPED:
        WRITE_TEXT(ret, "it %.100s",
                   account_format_stop(f->from_ms, account_stopped_by_ms(f), stop));
        return "stopped";
    case FACT_EXIT:
        return word_daemon_exit(r, f, ret);
    case FACT_PAUSED:
        WRITE_TEXT(ret, "it was paused for at least %s", duration);
        return "paused";
    case FACT_COROSYNC_HUNG:
        WRITE_TEXT(ret, "Corosync did not run for at least %s", duration);
        return "corosync-hung";
    default:
        if (carrier)
            WRITE_TEXT(ret, "its link %s had no carrier", carrier->name);
        else
            WRITE_TEXT(ret, "it kept running, but %s",
                       f->kind == FACT_CUT_OFF ? "reached no other node" : "lost its quorum");
        return carrier ? "no-carrier" : "cut-off";
    }
}

static void choose_account(const struct node_record *r, const struct seen_outage *o,
                           struct account *ret)
{
    const struct node_fact *stop = account_find_end(r, o), *first = NULL;
    *ret = (struct account){.name = ACCOUNT_NONE};
    for (const struct node_fact *f = r->facts; f < (stop ? stop : r->facts + r->count); f++) {
        if (f->kind == FACT_NO_RECORD && f->from_ms > o->began_ms - o->gap_ms) {
            ret->name = ACCOUNT_MISSING;
            return;
        }
        /* Facts from after the next boot cannot explain the outage. */
        if (f->kind == FACT_STOPPED && f->until_ms > o->began_ms - o->gap_ms)
            break;
        if (does_fact_fit(r, f, o) && (!first || rank_of_fact(f, o) < rank_of_fact(first, o)))
            first = f;
    }
    ret->fact = first ? first : stop && stop->kind == FACT_STOPPED ? stop : NULL;
    if (ret->fact)
        ret->name = word_account(r, ret->fact, o, ret->text);
}

/* Returns whether the node lost contact with the others at the same time as they lost contact with
 * it. */
static bool has_seen_parting(const struct node_record *r, const struct seen_outage *o)
{
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if ((f->kind == FACT_CUT_OFF || f->kind == FACT_NO_QUORUM) &&
            f->from_ms <= o->began_ms + SKEW_MS && f->until_ms > o->began_ms &&
            f->until_ms - f->from_ms >= SKEW_MS)
            return true;
    return false;
}

/* If no fact fits, a second attempt assumes the usual silence before the outage. The other nodes
 * may have measured none: shortly after a link has come back, they can show it as up until they
 * lose the node. */
void account_derive(const struct node_record *r, const struct seen_outage *o, struct account *ret)
{
    choose_account(r, o, ret);
    if (strcmp(ret->name, ACCOUNT_NONE) == 0 && o->silence_ms == 0 && o->gap_ms == 0 &&
        has_seen_parting(r, o))
        choose_account(r,
                       &(struct seen_outage){.timing = o->timing,
                                             .began_ms = o->began_ms - o->timing.membership_ms,
                                             .silence_ms = o->timing.membership_ms,
                                             .was_fenced_first = o->was_fenced_first},
                       ret);
}
