/* SPDX-License-Identifier: MIT */
#include "incident/node_record.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json_text.h"
#include "base/macro.h"

#define CHECKSUM_SIZE 16
#define LATEST_MS (INT64_C(1) << 42) /* in the year 2109; nanoseconds until then do not overflow */
#define LONGEST_NEXT_MS 600000
#define SMALLEST_STEP_MS 200 /* a smaller change of the boot time is only jitter */

static const char *const fact_names[FACT_KIND_COUNT] = {
    "stopped", "no-record", "paused",    "corosync-hung", "exit",    "no-carrier",
    "cut-off", "no-quorum", "disk-full", "pressure",      "shutdown"};

/* ---- facts ---- */

/* Copies the name, and replaces each character that JSON might escape with '?', so that a full
 * record fits into its slot. */
static void copy_plain_name(char *ret, size_t size, const char *name)
{
    snprintf(ret, size, "%s", name ? name : "");
    for (char *c = ret; *c; c++)
        if (*c < ' ' || *c > '~' || *c == '"' || *c == '\\')
            *c = '?';
}

struct node_fact *node_record_add(struct node_record *r, enum node_fact_kind kind, const char *name,
                                  int64_t from_ms)
{
    if (r->count == NODE_RECORD_FACTS) {
        size_t at = 0;
        while (at < r->count - 1 && r->facts[at].lasts)
            at++;
        r->count--;
        r->earlier_count -= at < r->earlier_count;
        memmove(&r->facts[at], &r->facts[at + 1], (r->count - at) * sizeof(r->facts[0]));
    }
    struct node_fact *f = &r->facts[r->count++];
    *f = (struct node_fact){.kind = kind, .from_ms = from_ms, .until_ms = from_ms};
    copy_plain_name(f->name, sizeof(f->name), name);
    return f;
}

struct node_fact *node_record_find_lasting(struct node_record *r, enum node_fact_kind kind,
                                           const char *name)
{
    char plain[sizeof(r->facts[0].name)];
    copy_plain_name(plain, sizeof(plain), name);
    for (struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if (f->lasts && f->kind == kind && strcmp(f->name, plain) == 0)
            return f;
    return NULL;
}

static void shift_facts_from(struct node_record *r, size_t first, int64_t by_ms)
{
    for (struct node_fact *f = r->facts + first; f < r->facts + r->count; f++) {
        f->from_ms += by_ms;
        f->until_ms += by_ms;
    }
}

void node_record_shift(struct node_record *r, int64_t by_ms)
{
    shift_facts_from(r, 0, by_ms);
    r->alive_ms += by_ms;
}

void node_record_advance(struct node_record *r, int64_t now_ms, int64_t boot_ms)
{
    if (llabs(boot_ms - r->boot_ms) >= SMALLEST_STEP_MS) {
        shift_facts_from(r, r->earlier_count, boot_ms - r->boot_ms);
        r->boot_ms = boot_ms;
    }
    r->alive_ms = now_ms;
    for (struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if (f->lasts)
            f->until_ms = now_ms;
}

void node_record_continue(struct node_record *r, const struct node_record *stored)
{
    struct node_record all = stored ? *stored : (struct node_record){0};
    for (size_t k = 0; k < all.count; k++)
        all.facts[k].lasts = false;
    if (!stored) {
        node_record_add(&all, FACT_NO_RECORD, NULL, r->alive_ms);
    } else if (strcmp(all.boot, r->boot) != 0) {
        all.follows_crash = all.next_ms > 0;
        if (all.follows_crash) {
            struct node_fact *f = node_record_add(&all, FACT_STOPPED, NULL, all.alive_ms);
            f->until_ms = MAX(r->alive_ms, f->from_ms);
            f->value = (int)all.next_ms;
        }
        all.earlier_count = all.count;
    } else {
        node_record_advance(&all, r->alive_ms, r->boot_ms);
    }
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        *node_record_add(&all, f->kind, NULL, 0) = *f;
    memcpy(r->facts, all.facts, sizeof(all.facts));
    r->count = all.count;
    r->earlier_count = all.earlier_count;
    r->serial = all.serial;
    r->follows_crash = all.follows_crash;
}

/* ---- JSON ---- */

int node_record_encode(const struct node_record *r, struct buffer *out)
{
    json_auto_t *json = json_pack(
        "{s:s, s:I, s:I, s:I, s:I, s:I, s:i, s:o*, s:[]}", "boot", r->boot, "boot_ms",
        (json_int_t)r->boot_ms, "serial", (json_int_t)r->serial, "run", (json_int_t)r->run,
        "alive_ms", (json_int_t)r->alive_ms, "next_ms", (json_int_t)r->next_ms, "earlier",
        (int)r->earlier_count, "crashed", r->follows_crash ? json_true() : NULL, "facts");
    if (!json ||
        (r->revision > 0 && json_object_set_new(json, "revision", json_integer(r->revision)) < 0))
        return -ENOMEM;
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        json_t *fact = json_pack("[s, I, I, b, s, i]", fact_names[f->kind], (json_int_t)f->from_ms,
                                 (json_int_t)f->until_ms, f->lasts, f->name, f->value);
        if (json_array_append_new(json_object_get(json, "facts"), fact) < 0)
            return -ENOMEM;
    }
    json_text_append(json, out);
    buffer_append(out, "", 1);
    return buffer_failed(out) ? -ENOMEM : 0;
}

/* Clears *is_valid unless the value is a number within the limits. */
static int64_t read_limited(const json_t *value, int64_t least, int64_t most, bool *is_valid)
{
    const int64_t number = json_integer_value(value);
    *is_valid = *is_valid && json_is_integer(value) && number >= least && number <= most;
    return *is_valid ? number : 0;
}

static void read_node_fact(const json_t *json, struct node_record *r, bool *is_valid)
{
    const char *name = json_string_value(json_array_get(json, 0));
    enum node_fact_kind kind = 0;
    while (name && kind < FACT_KIND_COUNT && strcmp(fact_names[kind], name) != 0)
        kind++;
    *is_valid = *is_valid && name;
    if (!name || kind == FACT_KIND_COUNT)
        return;
    struct node_fact *f =
        node_record_add(r, kind, json_string_value(json_array_get(json, 4)),
                        read_limited(json_array_get(json, 1), -LATEST_MS, LATEST_MS, is_valid));
    f->until_ms =
        MAX(read_limited(json_array_get(json, 2), -LATEST_MS, LATEST_MS, is_valid), f->from_ms);
    f->lasts = json_is_true(json_array_get(json, 3));
    f->value = (int)read_limited(json_array_get(json, 5), -1, 2 * LONGEST_NEXT_MS, is_valid);
}

int node_record_decode(const char *text, size_t size, struct node_record *ret)
{
    json_auto_t *json = NULL;
    const int result =
        size < NODE_RECORD_SLOT_SIZE ? json_text_parse(text, size, NULL, &json) : -EBADMSG;
    if (result < 0)
        return result;
    const json_t *facts = json_object_get(json, "facts");
    bool is_valid = json_is_array(facts) && json_array_size(facts) <= NODE_RECORD_FACTS;
    struct node_record r = {.follows_crash = json_is_true(json_object_get(json, "crashed"))};
    copy_plain_name(r.boot, sizeof(r.boot), json_string_value(json_object_get(json, "boot")));
    r.boot_ms = read_limited(json_object_get(json, "boot_ms"), -LATEST_MS, LATEST_MS, &is_valid);
    r.serial = read_limited(json_object_get(json, "serial"), 0, LATEST_MS, &is_valid);
    r.run = read_limited(json_object_get(json, "run"), 0, LATEST_MS, &is_valid);
    r.alive_ms = read_limited(json_object_get(json, "alive_ms"), 0, LATEST_MS, &is_valid);
    r.next_ms = read_limited(json_object_get(json, "next_ms"), 0, LONGEST_NEXT_MS, &is_valid);
    r.revision = json_integer_value(json_object_get(json, "revision"));
    const size_t earlier =
        (size_t)read_limited(json_object_get(json, "earlier"), 0, NODE_RECORD_FACTS, &is_valid);
    for (size_t k = 0; is_valid && k < json_array_size(facts); k++) {
        read_node_fact(json_array_get(facts, k), &r, &is_valid);
        r.earlier_count = k < earlier ? r.count : r.earlier_count;
    }
    if (!is_valid)
        return -EBADMSG;
    *ret = r;
    return 0;
}

/* ---- the file ---- */

/* The checksum is FNV-1a. */
static void format_slot_checksum(const char *json, size_t size, char ret[CHECKSUM_SIZE + 1])
{
    uint64_t sum = UINT64_C(0xcbf29ce484222325);
    for (size_t k = 0; k < size; k++)
        sum = (sum ^ (uint8_t)json[k]) * UINT64_C(0x100000001b3);
    snprintf(ret, CHECKSUM_SIZE + 1, "%016" PRIx64, sum);
}

int node_record_encode_slot(const struct node_record *r, char ret[NODE_RECORD_SLOT_SIZE])
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    if (node_record_encode(r, &json) < 0)
        return -ENOMEM;
    if (json.size > NODE_RECORD_SLOT_SIZE - CHECKSUM_SIZE)
        return -EBADMSG;
    memset(ret, 0, NODE_RECORD_SLOT_SIZE);
    format_slot_checksum((const char *)json.data, json.size - 1, ret);
    memcpy(ret + CHECKSUM_SIZE, json.data, json.size);
    return 0;
}

static int decode_record_slot(const char *slot, struct node_record *ret)
{
    char checksum[CHECKSUM_SIZE + 1];
    const char *json = slot + CHECKSUM_SIZE;
    const size_t size = strnlen(json, NODE_RECORD_SLOT_SIZE - CHECKSUM_SIZE);
    format_slot_checksum(json, size, checksum);
    return memcmp(checksum, slot, CHECKSUM_SIZE) == 0 ? node_record_decode(json, size, ret)
                                                      : -EBADMSG;
}

int node_record_decode_file(const char *file, size_t size, struct node_record *ret)
{
    struct node_record slots[2];
    if (size != NODE_RECORD_FILE_SIZE)
        return -EBADMSG;
    const int first = decode_record_slot(file, &slots[0]);
    const int second = decode_record_slot(file + NODE_RECORD_SLOT_SIZE, &slots[1]);
    if (first == -ENOMEM || second == -ENOMEM)
        return -ENOMEM;
    if (first < 0 && second < 0)
        return -EBADMSG;
    *ret = slots[first < 0 || (second == 0 && slots[1].serial > slots[0].serial)];
    /* The damaged slot may have held a newer write, so the node may have run for one more
     * interval. */
    if (first < 0 || second < 0)
        ret->next_ms = MIN(2 * ret->next_ms, LONGEST_NEXT_MS);
    return 0;
}
