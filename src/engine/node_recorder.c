/* SPDX-License-Identifier: MIT */
#include "engine/node_recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "agent/scratch.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/process_end.h"
#include "base/worker.h"

#define RECORD_FILE "node-record"
#define TICK_MS 1000
#define TICK_ACCURACY_US 20000
#define IDLE_MS 10000
#define ALERT_MS 60000
#define SINGLE_MACHINE_MS 60000
#define WRITE_MS 2000 /* a write that is due is usually on the disk within this time */
#define END_PATIENCE_S 1
#define LEAST_FREE_BYTES 65536
/* Pressure is the percentage of the last ten seconds in which all tasks that had work were
 * waiting. */
#define HEAVY_PRESSURE 25
#define EASED_PRESSURE 10

/* Corosync exits if it cannot write there, and Pacemaker if it cannot store the configuration. */
static const char *const watched_disks[] = {"/var/lib/corosync", "/var/lib/pacemaker"};

/* The thread owns a job while it runs, and after the recorder has abandoned it. */
struct record_job {
    struct worker_job work;
    struct node_recorder *owner; /* NULL once the recorder ends */
    char directory[PATH_MAX];
    struct node_record record; /* the one that was read, or is to be written */
    int result;
    bool is_whole; /* both slots of the file have been written */
    bool is_full[ARRAY_SIZE(watched_disks)];
};

struct node_recorder {
    struct node_recorder_options options;
    struct node_record record;
    sd_event_source *tick;
    int64_t ticked_ms, worked_ms; /* the time and the thread's CPU time at the last tick */
    int64_t written_ms, alerted_ms, quiet_until_ms;
    int memory_pressure, io_pressure; /* the kernel's files, or -1 */
    struct worker *worker;            /* NULL without a file */
    struct record_job *job;
    bool is_loaded, is_busy, has_news, has_failed;
};

/* ---- on the thread ---- */

static void run_record_read(struct worker_job *work)
{
    struct record_job *j = container_of(work, struct record_job, work);
    char file[NODE_RECORD_FILE_SIZE + 1];
    _cleanup_close_ int folder = open(j->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    _cleanup_close_ int fd = folder < 0 ? -1 : openat(folder, RECORD_FILE, O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd < 0 ? -1 : read(fd, file, sizeof(file));
    j->result = size < 0 ? -errno : node_record_decode_file(file, (size_t)size, &j->record);
    if (j->result < 0 && size > 0 && size != NODE_RECORD_FILE_SIZE) /* it may be the user's file */
        renameat(folder, RECORD_FILE, folder, RECORD_FILE ".unreadable");
}

/* Overwrites a slot in place, for which most file systems need no free space. */
static int write_record_file(struct record_job *j)
{
    char slot[NODE_RECORD_SLOT_SIZE];
    _cleanup_close_ int folder = open(j->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    _cleanup_close_ int fd =
        folder < 0 ? -1 : openat(folder, RECORD_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    const int r = fd < 0 ? -errno : node_record_encode_slot(&j->record, slot);
    if (r < 0)
        return r;
    const bool is_whole = j->is_whole && lseek(fd, 0, SEEK_END) == NODE_RECORD_FILE_SIZE;
    errno = ENOSPC; /* a short write does not set it */
    for (int64_t k = 0; k < 2; k++)
        if ((!is_whole || k == j->record.serial % 2) &&
            pwrite(fd, slot, sizeof(slot), (off_t)(k * NODE_RECORD_SLOT_SIZE)) != sizeof(slot))
            return -errno;
    if ((!is_whole && ftruncate(fd, NODE_RECORD_FILE_SIZE) < 0) || fdatasync(fd) < 0 ||
        (!is_whole && fsync(folder) < 0))
        return -errno;
    j->is_whole = true;
    return 0;
}

static void run_record_write(struct worker_job *work)
{
    struct record_job *j = container_of(work, struct record_job, work);
    struct statvfs s;
    j->result = write_record_file(j);
    for (size_t k = 0; k < ARRAY_SIZE(watched_disks); k++)
        j->is_full[k] = statvfs(watched_disks[k], &s) == 0 && s.f_blocks > 0 &&
                        ((uint64_t)s.f_bavail * s.f_frsize < LEAST_FREE_BYTES ||
                         (s.f_files > 0 && s.f_favail == 0));
}

/* ---- writing ---- */

static void advance_own_record(struct node_recorder *r)
{
    const int64_t now_ms = clock_now_ms(CLOCK_REALTIME);
    node_record_advance(&r->record, now_ms, now_ms - clock_now_ms(CLOCK_BOOTTIME));
}

static void on_record_written(struct worker_job *work);

static void prepare_record_write(struct node_recorder *r, int64_t next_ms)
{
    advance_own_record(r);
    r->job->record = r->record;
    r->job->record.serial++;
    r->job->record.next_ms = next_ms;
    r->job->work = (struct worker_job){.run = run_record_write, .done = on_record_written};
}

static void write_record_if_due(struct node_recorder *r, bool is_tick)
{
    if (r->is_busy)
        return;
    const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
    const bool is_alert = r->alerted_ms > 0 && now_ms - r->alerted_ms < ALERT_MS;
    const bool is_due = is_tick && (is_alert || r->job->record.next_ms < IDLE_MS ||
                                    now_ms - r->written_ms >= IDLE_MS);
    const struct model *model = r->options.model;
    if (model ? now_ms - r->written_ms < SINGLE_MACHINE_MS : !r->has_news && !is_due)
        return;
    /* A single machine promises no next write, because it does not mark its clean stop. */
    prepare_record_write(r, model ? 0 : (is_alert ? TICK_MS : IDLE_MS) + WRITE_MS);
    r->job->record.revision = model ? (int64_t)model_revision(model) : 0;
    r->written_ms = now_ms;
    r->is_busy = true;
    r->has_news = false;
    worker_submit(r->worker, &r->job->work);
}

static void on_record_written(struct worker_job *work)
{
    const struct record_job *j = container_of(work, struct record_job, work);
    struct node_recorder *r = j->owner;
    if (!r)
        return;
    if (j->result < 0 && !r->has_failed)
        log_warning("node_record_not_written error=%s", log_quote(strerror(-j->result)));
    r->has_failed = j->result < 0;
    r->record.serial += !r->has_failed; /* the other slot stays until this one is good */
    for (size_t k = 0; k < ARRAY_SIZE(watched_disks); k++)
        node_recorder_set(r, FACT_DISK_FULL, watched_disks[k], j->is_full[k], 0);
    r->is_busy = false;
    write_record_if_due(r, false);
}

static void on_record_read(struct worker_job *work)
{
    struct record_job *j = container_of(work, struct record_job, work);
    struct node_recorder *r = j->owner;
    if (!r)
        return;
    if (j->result < 0 && j->result != -ENOENT)
        log_warning("node_record_ignored reason=%s",
                    log_quote(j->result == -EBADMSG ? "it is damaged" : strerror(-j->result)));
    advance_own_record(r);
    node_record_continue(&r->record, j->result == 0 ? &j->record : NULL);
    j->is_whole = j->result == 0;
    r->is_loaded = r->has_news = true;
    r->is_busy = false;
    write_record_if_due(r, false);
}

/* ---- facts ---- */

static void write_record_news(struct node_recorder *r)
{
    r->alerted_ms = clock_now_ms(CLOCK_BOOTTIME);
    r->has_news = true;
    if (r->worker)
        write_record_if_due(r, false);
}

/* Alerts come in bursts. Just after a write they wait for the next tick. */
void node_recorder_alert(struct node_recorder *r)
{
    if (!r)
        return;
    r->alerted_ms = clock_now_ms(CLOCK_BOOTTIME);
    if (r->alerted_ms - r->written_ms >= TICK_MS / 4)
        write_record_news(r);
}

void node_recorder_set(struct node_recorder *r, enum node_fact_kind kind, const char *name,
                       bool holds, int64_t ago_ms)
{
    struct node_fact *f = r ? node_record_find_lasting(&r->record, kind, name) : NULL;
    if (!r || holds == (f != NULL))
        return;
    advance_own_record(r);
    if (!f)
        f = node_record_add(&r->record, kind, name, r->record.alive_ms - ago_ms);
    f->lasts = holds;
    write_record_news(r);
}

void node_recorder_add_exit(struct node_recorder *r, const char *daemon, int end)
{
    if (!r)
        return;
    advance_own_record(r);
    node_record_add(&r->record, FACT_EXIT, daemon, r->record.alive_ms)->value = end;
    write_record_news(r);
}

static void sample_pressure(struct node_recorder *r, int fd, const char *name)
{
    static const char key[] = "full avg10=";
    char text[256];
    const ssize_t size = fd < 0 ? -1 : pread(fd, text, sizeof(text) - 1, 0);
    text[MAX(size, 0)] = '\0';
    const char *found = strstr(text, key);
    const long percent = found ? strtol(found + strlen(key), NULL, 10) : 0;
    if (percent >= HEAVY_PRESSURE || percent < EASED_PRESSURE)
        node_recorder_set(r, FACT_PRESSURE, name, percent >= HEAVY_PRESSURE, 0);
}

/* A tick that is late without work in between shows a pause. Returns the time since the last tick
 * then, and otherwise 0. */
static int64_t measure_pause(const struct node_recorder *r)
{
    const int64_t passed_ms = clock_now_ms(CLOCK_BOOTTIME) - r->ticked_ms;
    return passed_ms >= 2 * (int64_t)TICK_MS &&
                   clock_now_ms(CLOCK_THREAD_CPUTIME_ID) - r->worked_ms < passed_ms / 10
               ? passed_ms
               : 0;
}

static void start_recorder_tick(struct node_recorder *r)
{
    r->ticked_ms = clock_now_ms(CLOCK_BOOTTIME);
    r->worked_ms = clock_now_ms(CLOCK_THREAD_CPUTIME_ID);
    sd_event_source_set_time_relative(r->tick, TICK_MS * UINT64_C(1000));
    sd_event_source_set_enabled(r->tick, SD_EVENT_ONESHOT);
}

static int on_node_recorder_tick(sd_event_source *, uint64_t, void *recorder)
{
    struct node_recorder *r = recorder;
    const struct node_recorder_options *o = &r->options;
    const int64_t paused_ms = measure_pause(r);
    start_recorder_tick(r);
    if (paused_ms > 0) {
        advance_own_record(r);
        node_record_add(&r->record, FACT_PAUSED, NULL, r->record.alive_ms - paused_ms + TICK_MS)
            ->until_ms = r->record.alive_ms;
        write_record_news(r);
    }
    process_end_count_kills();
    sample_pressure(r, r->memory_pressure, "memory");
    sample_pressure(r, r->io_pressure, "I/O");
    if (paused_ms > 0 && o->paused)
        o->paused(o->context, paused_ms);
    if (o->ticked)
        o->ticked(o->context, paused_ms > 0);
    if (r->worker)
        write_record_if_due(r, true);
    return 0;
}

int64_t node_recorder_quiet_until_ns(const struct node_recorder *r)
{
    return r ? r->quiet_until_ms * NS_PER_MS : 0;
}

const struct node_record *node_recorder_read(struct node_recorder *r)
{
    if (!r || !r->is_loaded)
        return NULL;
    advance_own_record(r);
    return &r->record;
}

/* ---- beginning and end ---- */

/* Reads the file at once, because the engine's first transaction needs the time. With another
 * revision the journal has changed since, or has lost what the engine had seen by then. */
static void read_quiet_time(struct node_recorder *r)
{
    const struct node_record *stored = &r->job->record;
    run_record_read(&r->job->work);
    r->is_loaded = true;
    r->written_ms = clock_now_ms(CLOCK_BOOTTIME);
    if (r->job->result == 0 && stored->revision > 0 && stored->alive_ms <= r->record.alive_ms &&
        (uint64_t)stored->revision == model_revision(r->options.model))
        r->quiet_until_ms = stored->alive_ms;
}

static int start_record_file(struct node_recorder *r)
{
    char boot[SCRATCH_BOOT_NAME_SIZE];
    const char *name = scratch_boot_name(r->options.state_dir, boot);
    snprintf(r->record.boot, sizeof(r->record.boot), "%s", name ? name : "");
    r->job = calloc(1, sizeof(*r->job));
    const int result =
        r->job ? worker_create(r->options.loop, "node-record", 1, &r->worker) : -ENOMEM;
    if (result < 0)
        return result;
    snprintf(r->job->directory, sizeof(r->job->directory), "%s", r->options.state_dir);
    r->job->owner = r;
    if (r->options.model) {
        read_quiet_time(r);
        return 0;
    }
    r->job->work = (struct worker_job){.run = run_record_read, .done = on_record_read};
    r->is_busy = true;
    worker_submit(r->worker, &r->job->work);
    return 0;
}

int node_recorder_create(const struct node_recorder_options *o, struct node_recorder **ret)
{
    struct node_recorder *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    r->options = *o;
    r->memory_pressure = open("/proc/pressure/memory", O_RDONLY | O_CLOEXEC);
    r->io_pressure = open("/proc/pressure/io", O_RDONLY | O_CLOEXEC);
    r->is_loaded = !o->state_dir;
    advance_own_record(r);
    r->record.run = r->record.alive_ms;
    int result = sd_event_add_time(o->loop, &r->tick, CLOCK_MONOTONIC, UINT64_MAX, TICK_ACCURACY_US,
                                   on_node_recorder_tick, r);
    if (result >= 0) /* after a pause the tick comes before its consequences */
        result = sd_event_source_set_priority(r->tick, SD_EVENT_PRIORITY_IMPORTANT - 1);
    if (result >= 0 && o->state_dir)
        result = start_record_file(r);
    if (result < 0) {
        node_recorder_destroy(r);
        return result;
    }
    process_end_count_kills();
    start_recorder_tick(r);
    *ret = r;
    return 0;
}

static void *write_last_record(void *job)
{
    write_record_file(job);
    return NULL;
}

/* Returns false if the disk hangs. A thread then still uses the job. */
static bool end_record_file(struct node_recorder *r)
{
    struct timespec until;
    pthread_t thread;
    r->job->owner = NULL;
    if (!worker_abandon(r->worker, END_PATIENCE_S))
        return false;
    if (!r->is_loaded || r->options.model) /* the engine also ends when the journal has failed */
        return true;
    r->record.serial += r->is_busy; /* that write may have happened */
    prepare_record_write(r, 0);
    if (pthread_create(&thread, NULL, write_last_record, r->job) != 0)
        return true;
    until = timespec_from_ns(clock_now_ns(CLOCK_REALTIME) + END_PATIENCE_S * NS_PER_S);
    if (pthread_timedjoin_np(thread, NULL, &until) == 0)
        return true;
    pthread_detach(thread);
    return false;
}

void node_recorder_destroy(struct node_recorder *r)
{
    if (!r)
        return;
    sd_event_source_disable_unref(r->tick);
    cleanup_close(&r->memory_pressure);
    cleanup_close(&r->io_pressure);
    if (!r->worker || end_record_file(r))
        free(r->job);
    free(r);
}
