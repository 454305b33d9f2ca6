/* SPDX-License-Identifier: MIT */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sqlite3.h>

#include "base/macro.h"
#include "base/text.h"
#include "feed/layout.h"
#include "journal/journal.h"
#include "journal/parts.h"
#include "model/model.h"
#include "port/port_table.h"
#include "replication/corosync/internal.h"
#include "replication/message.h"

/* Prints each format that programs, nodes or files of another release have too: tables, places in shared memory,
 * numbers, and samples as bytes. tests/compat/promises/interface compares it with interface.txt. */

static void print_bytes(const char *name, const void *data, size_t size)
{
    printf("format %s: ", name);
    for (size_t i = 0; i < size; i++)
        printf("%02x", ((const uint8_t *)data)[i]);
    putchar('\n');
}

/* Prints what the buffer has, and empties it. */
static void print_buffer(const char *name, struct buffer *b)
{
    INVARIANT(!buffer_failed(b));
    print_bytes(name, b->data, b->size);
    buffer_clear(b);
}

/* ---- the journal ---- */

static int print_table(void *version, int, char **values, char **)
{
    printf("format journal %s: %s\n", (const char *)version, values[0]);
    return 0;
}

static int copy_text(void *to, int, char **values, char **)
{
    *(char **)to = strdup(values[0]);
    return 0;
}

static void print_journal(void)
{
    char folder[] = "/tmp/clusport-formats-XXXXXX";
    const struct journal_options options = {.keep_changes = 10};
    struct journal *j = NULL;
    sqlite3 *db = NULL;
    INVARIANT(mkdtemp(folder));
    _cleanup_free_ char *path = text_format("%s/journal", folder), *version = NULL;
    INVARIANT(journal_open(path, &options, &j, NULL) == 0);
    journal_close(j);
    INVARIANT(sqlite3_open(path, &db) == SQLITE_OK);
    sqlite3_exec(db, "SELECT value FROM meta WHERE key = 'schema'", copy_text, &version, NULL);
    INVARIANT(version);
    sqlite3_exec(db, "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL", print_table, version,
                 NULL);
    sqlite3_exec(db, "SELECT 'meta ' || key FROM meta", print_table, version, NULL);
    sqlite3_close(db);
    journal_remove_others(path);
    unlink(path);
    _cleanup_free_ char *lock = text_format("%s-lock", path);
    unlink(lock);
    rmdir(folder);
}

/* ---- shared memory ---- */

#define PLACE(type, field)                                                                         \
    printf("format feed %d: " #field " at %zu, %zu bytes\n", FEED_VERSION, offsetof(type, field),  \
           sizeof(((type *)0)->field))

static void print_feed(void)
{
    printf("format feed %d: magic %llx, page %d, stride %d, filler %llx, alignment %d\n",
           FEED_VERSION, (unsigned long long)FEED_MAGIC, FEED_PAGE, FEED_INDEX_STRIDE,
           (unsigned long long)FEED_FILLER, CHANGE_ALIGNMENT);
    printf("format feed %d: of 64 KiB: %zu places in the index, ring at %zu\n", FEED_VERSION,
           feed_index_size(64 << 10), feed_ring_offset(64 << 10));
    PLACE(struct feed_page, magic);
    PLACE(struct feed_page, version);
    PLACE(struct feed_page, index_size);
    PLACE(struct feed_page, ring_size);
    PLACE(struct feed_page, reserved);
    PLACE(struct feed_page, head);
    PLACE(struct feed_page, head_revision);
    PLACE(struct feed_page, quorum_lost);
    PLACE(struct feed_page, quorum_losses);
    PLACE(struct feed_page, incarnation_revision);
    PLACE(struct feed_page, incarnation_began_ns);
    PLACE(struct feed_filler, mark);
    PLACE(struct feed_filler, size);
    PLACE(struct feed_filler, revision);
    PLACE(struct feed_filler, kind);
    PLACE(struct feed_wake_page, sequence);
}

/* ---- changes ---- */

static const struct change sample = {
    .revision = 0x1112131415161718,
    .transaction = 0x2122232425262728,
    .time_ns = 0x3132333435363738,
    .kind = CHANGE_RESOURCE_STATE,
    .last = true,
    .object_id = "object",
    .parent_id = "parent",
    .node_id = "node",
    .name = "name",
    .type_name = "type",
    .old_value = {VALUE_NUMBER, 0x41424344, NULL, 0},
    .new_value = {VALUE_TEXT, 0, "new", 3},
    .detail = "detail",
    .detail_size = 6,
    .actor = {"actor", "program", 0x51525354, 0x61626364, REASON_FAILURE},
};

static void print_change(void)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    change_encode(&sample, &b);
    print_buffer("change", &b);
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        printf("format %s %u: %s\n", kind > CHANGE_QUORUM_STATE ? "newer kind" : "kind", kind,
               change_kind_info(kind)->json);
    for (unsigned reason = REASON_NONE; reason < REASON_COUNT; reason++)
        printf("format reason %u: %s\n", reason, change_reason_name(reason));
    printf("format values: none %d, number %d, text %d, texts %d, properties %d, registry %d, "
           "bytes %d\n",
           VALUE_NONE, VALUE_NUMBER, VALUE_TEXT, VALUE_TEXT_LIST, VALUE_PROPERTIES, VALUE_REGISTRY,
           VALUE_BYTES);
}

/* ---- between nodes ---- */

static void print_message(const char *name, const struct message *m)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    message_encode(m, &b);
    print_buffer(name, &b);
}

static void print_messages(void)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct entry entry = {.number = 5,
                          .head = {.epoch = 6,
                                   .format = 1,
                                   .voters = {.since = 7, .count = 1, .items = {{8, 1, 9}}}}};
    buffer_append(&entry.batch, "batch", 5);
    struct message m = {.type = MESSAGE_STATE,
                        .epoch = 1,
                        .number = 2,
                        .followed = 3,
                        .journal = 4,
                        .history = 5,
                        .revision = 6,
                        .format = 1,
                        .formed = true,
                        .can_lead = true,
                        .voters = entry.head.voters,
                        .entries = &entry};
    print_message("message STATE", &m);
    m.type = MESSAGE_PROMISE;
    print_message("message PROMISE", &m);
    m.type = MESSAGE_FOLLOW;
    print_message("message FOLLOW", &m);
    m.type = MESSAGE_ENTRY;
    print_message("message ENTRY", &m);
    m.type = MESSAGE_ACK;
    print_message("message ACK", &m);
    m.type = MESSAGE_AGREES;
    print_message("message AGREES", &m);
    m.type = MESSAGE_DIFFERS;
    print_message("message DIFFERS", &m);
    m.type = MESSAGE_HELLO;
    m.says_hello = m.has_served = m.has_yielded = true;
    m.summary = (struct journal_summary){7, {8, 9}, 10, 11, 12, 13};
    print_message("message HELLO", &m);
    m.keeps_leader = true;
    m.release = (struct node_release){RELEASE(14, 15), RELEASE(16, 17)};
    print_message("message HELLO with a release", &m);
    head_encode(&entry.head, &b);
    print_buffer("entry's head", &b);
    buffer_fini(&entry.batch);

    printf("format messages: leads %d, able %d, request %d, copy wanted %d, part %d, taken %d, "
           "question %d, answer %d\n",
           MESSAGE_LEADS, MESSAGE_ABLE, MESSAGE_REQUEST, MESSAGE_COPY_WANTED, MESSAGE_COPY_PART,
           MESSAGE_COPY_TAKEN, MESSAGE_QUESTION, MESSAGE_ANSWER);
    printf("format copy: begin %d, rows %d, changes %d, end %d\n", COPY_BEGIN, COPY_ROWS,
           COPY_CHANGES, COPY_END);
}

static void print_batch(void)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    _cleanup_(journal_batch_fini) struct journal_batch batch = {.first_revision = sample.revision,
                                                                .last_revision = sample.revision};
    change_encode(&sample, &batch.changes);
    journal_batch_put(&batch, OBJECT_GROUP, "key", "{}", 2);
    journal_batch_put(&batch, OBJECT_RESOURCE, "deleted", NULL, 0);
    journal_batch_encode(&batch, &b);
    print_buffer("entry's batch", &b);
}

static void print_commands(void)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    const struct model_command command = {.kind = COMMAND_SET_VALUE,
                                          .actor = sample.actor,
                                          .object_type = OBJECT_REGISTRY,
                                          .object_id = "object",
                                          .parent_id = "parent",
                                          .new_id = "new",
                                          .name = "name",
                                          .type_name = "type",
                                          .detail = "detail",
                                          .number = 1,
                                          .revision = 2,
                                          .data = "data",
                                          .size = 4};
    model_command_encode(&command, &b);
    print_buffer("command", &b);
#define MODEL_COMMAND(symbol, name, reach)                                                         \
    printf("format command: %s\n", command_name(COMMAND_##symbol));
#define ENGINE_COMMAND(symbol, name, reach) MODEL_COMMAND(symbol, name, reach)
#include "model/commands.def"
}

int main(void)
{
    print_journal();
    print_feed();
    print_change();
    print_messages();
    print_batch();
    print_commands();
    return ferror(stdout) ? EXIT_FAILURE : EXIT_SUCCESS;
}
