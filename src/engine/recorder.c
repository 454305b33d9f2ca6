/* SPDX-License-Identifier: MIT */
#include "engine/recorder.h"

#include <pwd.h>
#include <stdio.h>

#include "agent/scratch.h"
#include "base/clock.h"
#include "base/text.h"
#include "model/shown_state.h"

#define TIMER_ACCURACY_US 10000
#define USER_SIZE 128

void recorder_read_clock(const char *state_dir, struct incident_clock *ret)
{
    char boot[SCRATCH_BOOT_NAME_SIZE];
    const char *name = scratch_boot_name(state_dir, boot);
    ret->now_ms = clock_now_ms(CLOCK_BOOTTIME);
    if (name)
        snprintf(ret->name, sizeof(ret->name), "%s", name);
    else
        snprintf(ret->name, sizeof(ret->name), "%lld",
                 (long long)(clock_boot_time_ns() / NS_PER_S));
}

static int on_recorder_timer(sd_event_source *, uint64_t, void *context)
{
    struct recorder *r = context;
    r->timer_ms = INT64_MAX;
    r->due(r->context);
    return 0;
}

static void recorder_set_timer(struct recorder *r)
{
    const int64_t deadline_ms = incidents_deadline(r->tracker);
    if (deadline_ms >= r->timer_ms)
        return;
    r->timer_ms = deadline_ms;
    sd_event_source_set_time_relative(
        r->timer, (uint64_t)MAX(deadline_ms - clock_now_ms(CLOCK_BOOTTIME), 0) * 1000);
    sd_event_source_set_enabled(r->timer, SD_EVENT_ONESHOT);
}

int recorder_open(struct recorder *r, const struct engine_options *o)
{
    struct incident_clock clock;
    recorder_read_clock(o->state_dir, &clock);
    r->timer_ms = INT64_MAX;
    int result = sd_event_add_time(o->loop, &r->timer, CLOCK_BOOTTIME, UINT64_MAX,
                                   TIMER_ACCURACY_US, on_recorder_timer, r);
    if (result >= 0)
        result = incidents_create(o->model, &clock, &r->tracker);
    if (result < 0)
        recorder_close(r);
    return result;
}

void recorder_close(struct recorder *r)
{
    incidents_destroy(TAKE_PTR(r->tracker));
    r->timer = sd_event_source_disable_unref(r->timer);
}

void recorder_begin(struct recorder *r)
{
    if (r->tracker)
        incidents_set_time(r->tracker, clock_now_ms(CLOCK_BOOTTIME));
}

void recorder_end(struct recorder *r, const struct model_output *out)
{
    struct incident_question q;
    if (!r->tracker)
        return;
    incidents_observe(r->tracker, model_actual_changes(out));
    for (; incidents_next_question(r->tracker, r->last_question + 1, &q); r->last_question++)
        r->ask(r->context, &q);
    incidents_commit(r->tracker);
    recorder_set_timer(r);
}

/* Reads only /etc/passwd, because other databases may wait for the network. */
static void name_local_user(uint32_t uid, char ret[USER_SIZE])
{
    FILE *accounts = uid == 0 ? NULL : fopen("/etc/passwd", "re");
    const struct passwd *entry = NULL;
    while (accounts && (entry = fgetpwent(accounts)) && entry->pw_uid != uid)
        continue;
    if (uid == 0 || entry)
        snprintf(ret, USER_SIZE, "%s", entry ? entry->pw_name : "root");
    else
        snprintf(ret, USER_SIZE, "uid %u", (unsigned)uid);
    if (accounts)
        fclose(accounts);
}

int recorder_note_request(struct recorder *r, uint64_t number, const struct model_command *in)
{
    char user[USER_SIZE];
    if (!r->tracker || !incidents_may_follow(in->kind))
        return 0;
    if (in->actor.uid == UINT32_MAX) /* the program of a remote user is that user's name */
        snprintf(user, sizeof(user), "%s", in->actor.program ? in->actor.program : "");
    else
        name_local_user(in->actor.uid, user);
    text_make_utf8(user);
    recorder_begin(r);
    return incidents_note_request(r->tracker, number, in, user);
}

void recorder_end_request(struct recorder *r, uint64_t number)
{
    if (!r->tracker)
        return;
    recorder_begin(r);
    incidents_end_request(r->tracker, number);
    recorder_set_timer(r);
}
