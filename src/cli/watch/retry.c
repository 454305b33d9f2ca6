/* SPDX-License-Identifier: MIT */
#include "cli/watch/retry.h"

#include <sys/wait.h>
#include <sysexits.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/watch/program.h"
#include "cli/watch/stop.h"

constexpr DWORD FIRST_DELAY_MS = 1000; /* the delay doubles with each attempt */
constexpr DWORD LONGEST_DELAY_MS = 30000;

/* Returns the time since the batch's newest event. The port's own events happen as they are
 * delivered, and so does the snapshot of a turn. Any other snapshot is as old as the watch. */
static int64_t batch_age_ms(const struct hook_batch *b)
{
    if (b->time_ns == 0)
        return b->has_initial && b->turn == 0 ? INT64_MAX : 0;
    return MAX((clock_now_ns(CLOCK_REALTIME) - b->time_ns) / NS_PER_MS, 0);
}

void retry_count_attempt(const struct retry_rules *r, const struct hook_batch *b,
                         struct hook_attempts *attempts)
{
    if (attempts->count++ > 0)
        return;
    const int64_t event_ms = batch_age_ms(b),
                  watch_ms = clock_now_ms(CLOCK_MONOTONIC) - r->began_ms;
    const int64_t left_ms = MAX(r->failed_ms - MIN(event_ms, watch_ms), 0);
    attempts->event_count = b->count;
    attempts->is_backlog = event_ms >= watch_ms || b->has_initial;
    attempts->asked_end = deadline_after(r->asked_ms);
    attempts->failed_end = deadline_after(r->failed_ms == INFINITE ? INFINITE : (DWORD)left_ms);
}

/* The parts of the messages about a failed attempt. */
struct failed_attempt {
    const char *command;
    char *ending; /* such as "exit code 7" */
    char *events; /* such as "resource.state web (revision 17)" */
    char *cause;  /* "", or "; " and what is wrong with the script's file */
};

static void failed_attempt_fini(struct failed_attempt *f)
{
    free(f->ending);
    free(f->events);
    free(f->cause);
}

static struct failed_attempt describe_failed_attempt(const char *command,
                                                     const struct hook_batch *b, int status)
{
    _cleanup_free_ char *format = describe_script_format(command);
    return (struct failed_attempt){
        .command = command,
        .ending = WIFEXITED(status) ? formatted_text("exit code %d", WEXITSTATUS(status))
                                    : formatted_text("signal %d", WTERMSIG(status)),
        .events = hook_batch_summary(b),
        .cause = join_two(format ? "; " : "", "", format ?: "")};
}

/* Returns "", or "; " and the options that deliver the batch again. The caller frees it. */
static char *advise_replay(const struct hook_batch *b)
{
    if (b->has_initial)
        return formatted_text("; a watch without a position replays it with --initial");
    if (b->first_change == 0)
        return or_exit(strdup(""));
    return formatted_text("; a watch without a position replays it with --since %llu --count %llu",
                          (unsigned long long)b->first_change - 1,
                          (unsigned long long)b->change_count);
}

static void report_giving_up(struct cli *cli, const struct retry_rules *r,
                             const struct failed_attempt *f, const struct hook_batch *b,
                             unsigned count)
{
    _cleanup_free_ char *replay = advise_replay(b);
    if (count > 1)
        cli_fail(cli, 0, "gave up %s: '%s' still ended with %s after %u attempts%s%s", f->events,
                 f->command, f->ending, count, f->cause, replay);
    else
        cli_fail(cli, 0, "'%s' ended with %s at %s%s%s%s", f->command, f->ending, f->events,
                 f->cause, r->heeds_failure ? "; gave up that event" : "",
                 r->heeds_failure ? replay : "");
}

static void report_first_retry(struct cli *cli, const struct failed_attempt *f, DWORD left_ms,
                               bool advises)
{
    const bool is_bounded = left_ms != INFINITE;
    _cleanup_free_ char *duration =
        duration_text(is_bounded && left_ms > 2000 ? left_ms / 1000 * 1000 : left_ms);
    cli_note(cli, "'%s' ended with %s at %s%s; retrying %s%s%s", f->command, f->ending, f->events,
             f->cause, is_bounded ? "for up to " : "until it succeeds", is_bounded ? duration : "",
             advises ? ", and later events wait. If nothing has failed, end the script with "
                       "'exit 0'"
                     : "");
}

void retry_judge_attempt(struct cli *cli, struct retry_rules *r, const char *command,
                         const struct hook_batch *b, struct hook_ending ending,
                         struct hook_attempts *attempts)
{
    const int code = WIFEXITED(ending.status) ? WEXITSTATUS(ending.status) : -1;
    const bool is_asked = code == EX_TEMPFAIL, lacks_program = code == 126 || code == 127;
    attempts->has_failed = is_asked || (r->heeds_failure && (code != 0 || ending.is_late));
    attempts->was_late = ending.is_late;
    if (code == 0 && !attempts->has_failed) {
        if (attempts->count > 1) /* the events that have waited for this one get their time now */
            r->began_ms = clock_now_ms(CLOCK_MONOTONIC);
        return;
    }
    _cleanup_(failed_attempt_fini) struct failed_attempt f =
        describe_failed_attempt(command, b, ending.status);
    if (attempts->has_failed)
        streak_note_failure(cli, &r->streak, ending.is_late ? "a timeout" : f.ending);

    const bool may_retry = attempts->has_failed && !lacks_program && r->asked_ms > 0;
    const DWORD left_ms = deadline_left(is_asked ? &attempts->asked_end : &attempts->failed_end);
    /* The stop may have caused the failure, so the next start gets the event. */
    if (!may_retry || (left_ms == 0 && !stop_is_pending())) {
        report_giving_up(cli, r, &f, b, attempts->count);
        return;
    }
    /* The last attempt is at the end of the time. The short delays are not reported. */
    const DWORD doubled_ms = FIRST_DELAY_MS << MIN(attempts->count - 1, 16u);
    attempts->has_limit = left_ms != INFINITE;
    attempts->delay_ms = MAX(MIN(MIN(doubled_ms, LONGEST_DELAY_MS), left_ms), 1u);
    if (stop_is_pending()) {
        cli_note(cli, "'%s' ended with %s at %s; stopping, with the position before that event",
                 command, f.ending, f.events);
    } else if (attempts->count == 1) {
        const bool advises = code > 0 && !is_asked && !ending.is_late && !r->has_advised;
        report_first_retry(cli, &f, left_ms, advises);
        r->has_advised |= advises;
    } else if (doubled_ms / 2 >= LONGEST_DELAY_MS) {
        cli_note(cli, "'%s' still ends with %s at %s, after %u attempts; later events wait",
                 command, f.ending, f.events, attempts->count);
    }
}
