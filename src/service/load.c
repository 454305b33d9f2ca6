/* SPDX-License-Identifier: MIT */
#include "service/load.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"

#define READ_SIZE (256u << 10)
#define TYPICAL_CHANGE_SIZE 256

static int on_object_loaded(void *context, enum object_type type, const char *key, const char *json,
                            size_t size)
{
    return model_load_object(context, type, key, json, size);
}

int load_objects(struct journal *j, struct model *m, int64_t last_time_ns)
{
    int r = journal_load(j, on_object_loaded, m);
    return r < 0 ? r : model_load_done(m, journal_last_revision(j), last_time_ns);
}

/* Reads the time of the last change, or 0 if there is none. */
static int read_last_time(struct journal *j, int64_t *ret_ns, char **ret_damage)
{
    _cleanup_(buffer_fini) struct buffer record = {0};
    const uint64_t revision = journal_last_revision(j);
    struct change last = {0};
    size_t count = 0;
    int r = journal_read(j, revision, 1, &record, &count);
    if (r == 0 && revision > 0 &&
        (count == 0 || change_decode(record.data, record.size, &last) < 0)) {
        *ret_damage = strdup("its last change is corrupt");
        return -EUCLEAN;
    }
    *ret_ns = last.time_ns;
    return r;
}

static char *describe_invalid_object(const struct model *m)
{
    const struct model_damage *d = model_damaged(m);
    return d ? text_format("the %s is invalid, or an object that it needs is missing", d->name)
             : strdup("the cluster's own objects are missing");
}

int load_model(struct journal *j, struct model **ret, char **ret_damage)
{
    struct model *m = model_create();
    if (!m)
        return -ENOMEM;
    int64_t last_time_ns = 0;
    int r = read_last_time(j, &last_time_ns, ret_damage);
    if (r == 0) {
        r = load_objects(j, m, last_time_ns);
        if (r == -EUCLEAN)
            *ret_damage = strdup(journal_damage(j));
        else if (r == -EBADMSG)
            *ret_damage = describe_invalid_object(m);
    }
    if (r < 0) {
        model_destroy(m);
        return r;
    }
    *ret = m;
    return 0;
}

static uint64_t revision_after(const struct buffer *records)
{
    uint64_t revision = 0;
    for (size_t at = 0; at < records->size; at += change_size(records->data + at))
        revision = change_peek_revision(records->data + at);
    return revision + 1;
}

int load_changes(struct journal *j, const struct model *m, uint32_t feed_size, uint64_t from,
                 struct feed_writer *w)
{
    const uint64_t last = journal_last_revision(j);
    while (from <= last) {
        _cleanup_(buffer_fini) struct buffer records = {0};
        size_t count = 0;
        int r = journal_read(j, from, MIN(READ_SIZE, feed_size / 4), &records, &count);
        if (r < 0)
            return r;
        if (count == 0 || journal_skipped_change(j) > 0)
            return -ENODATA;
        from = revision_after(&records);
        r = model_hide_in_changes(m, &records);
        if (r < 0)
            return r;
        feed_publish_chunk(w, records.data, records.size);
    }
    feed_publish(w, NULL, 0); /* a recovered journal can end in the middle of a transaction */
    return 0;
}

int load_feed(struct journal *j, const struct model *m, uint32_t feed_size,
              struct feed_writer **ret)
{
    const uint64_t last = journal_last_revision(j), first = journal_first_revision(j);
    const uint64_t max = feed_size / TYPICAL_CHANGE_SIZE;
    uint64_t from = first == 0 ? last + 1 : MAX(first, last > max ? last - max + 1 : 1);
    for (;;) {
        struct feed_writer *w = NULL;
        int r = feed_writer_create(feed_size, &w);
        if (r < 0)
            return r;
        feed_writer_begin(w, from - 1);
        r = load_changes(j, m, feed_size, from, w);
        if (r == 0) {
            *ret = w;
            return 0;
        }
        feed_writer_destroy(w);
        if (r != -ENODATA || journal_skipped_change(j) < from)
            return r;
        /* A feed has no gaps. Readers get the earlier changes from the journal. */
        if (journal_damaged_change(j) > 0)
            load_log_damaged_change(journal_damaged_change(j));
        from = journal_skipped_change(j) + 1;
    }
}

void load_log_damaged_change(uint64_t revision)
{
    log_warning(
        "change_damaged revision=%" PRIu64 " consequence=%s", revision,
        log_quote("programs that read this far back are notified of lost events; check the disk"));
}
