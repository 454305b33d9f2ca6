/* SPDX-License-Identifier: MIT */
#include "history.h"

#include "port/filter.h"

struct port *port;
struct history history;

static enum port_source_result history_next(struct port_source *s, uint64_t from,
                                            const uint64_t *kinds, const void **ret,
                                            size_t *ret_size, uint64_t *ret_next)
{
    struct history *h = container_of(s, struct history, source);
    h->calls++;
    if (h->fails)
        return SOURCE_ERROR;
    if (from < h->kept) {
        *ret_next = h->kept;
        return SOURCE_LOST;
    }
    for (uint64_t r = from; r <= h->last; r++) {
        const void *record = h->records.data + h->offsets[r];
        if (!filter_has_kind(kinds, change_peek_kind(record)))
            continue;
        *ret = record;
        *ret_size = change_size(record);
        return SOURCE_RECORD;
    }
    *ret_next = h->last + 1;
    return h->is_behind ? SOURCE_BEHIND : SOURCE_EMPTY;
}

static const struct port_source_methods history_methods = {history_next};

void start_port(enum port_version version)
{
    stop_port(NULL);
    history = (struct history){.source.methods = &history_methods};
    port = port_create(version, "cluster", 1);
    assert_non_null(port);
}

int start_v1_port(void **)
{
    start_port(PORT_V1);
    return 0;
}

int stop_port(void **)
{
    port_destroy(TAKE_PTR(port));
    buffer_fini(&history.records);
    return 0;
}

uint64_t happen_as(struct change c)
{
    c.revision = ++history.last;
    c.transaction = c.revision;
    history.offsets[c.revision] = history.records.size;
    assert_int_equal(change_encode(&c, &history.records), 0);
    return c.revision;
}

uint64_t happen(enum change_kind kind, const char *name)
{
    char id[64];
    snprintf(id, sizeof(id), "id-%s", name);
    return happen_as((struct change){.kind = kind,
                                     .object_id = id,
                                     .parent_id = "P",
                                     .node_id = "N",
                                     .name = name,
                                     .type_name = "T",
                                     .new_value = {VALUE_NUMBER, 2, NULL, 0}});
}

void happen_often(unsigned count, enum change_kind kind, const char *name)
{
    while (count-- > 0)
        happen(kind, name);
}

struct port_notification peek(void)
{
    struct port_notification n;
    memset(&n, 1, sizeof(n)); /* the port must set each field */
    assert_int_equal(port_peek(port, &history.source, &n), PORT_NOTIFICATION);
    return n;
}

void expect(uint64_t key, uint32_t flag, const char *name)
{
    const struct port_notification n = peek();
    assert_int_equal(n.v1_flag, flag);
    assert_string_equal(n.name, name);
    assert_int_equal(n.key, key);
    port_consume(port);
}

void expect_v2(uint64_t key, uint32_t type, int64_t flag, const char *name)
{
    const struct port_notification n = peek();
    assert_int_equal(n.v2_type, type);
    assert_int_equal(n.v2_flag, flag);
    assert_string_equal(n.name, name);
    assert_int_equal(n.key, key);
    port_consume(port);
}

void expect_nothing(void)
{
    assert_int_equal(port_peek(port, &history.source, &(struct port_notification){0}), PORT_EMPTY);
}

void expect_unavailable(void)
{
    assert_int_equal(port_peek(port, &history.source, &(struct port_notification){0}),
                     PORT_UNAVAILABLE);
}

void add(struct port_registration r)
{
    r.from = history.last + 1;
    assert_int_equal(port_add(port, &r, 1), 0);
}

static int try_with_handle(struct port_registration r, enum object_type handle, const char *id)
{
    r.handle_type = id ? handle : OBJECT_NONE;
    r.object_id = id;
    r.owner = r.key + 1000;
    r.owner_name = "owner";
    r.from = history.last + 1;
    return port_add(port, &r, 1);
}

int try_v1(uint32_t flags, enum object_type handle, const char *id, uint64_t key)
{
    return try_with_handle((struct port_registration){.v1_flags = flags, .key = key}, handle, id);
}

int try_v2(uint32_t type, int64_t flags, enum object_type handle, const char *id, uint64_t key)
{
    return try_with_handle(
        (struct port_registration){.v2_type = type, .v2_flags = flags, .key = key}, handle, id);
}

void add_v1(uint32_t flags, uint64_t key)
{
    assert_int_equal(try_v1(flags, OBJECT_NONE, NULL, key), 0);
}

void add_v2(uint32_t type, int64_t flags, uint64_t key)
{
    assert_int_equal(try_v2(type, flags, OBJECT_NONE, NULL, key), 0);
}
