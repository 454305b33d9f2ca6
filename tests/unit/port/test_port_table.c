/* SPDX-License-Identifier: MIT */
#include <sys/mman.h>

#include "base/macro.h"
#include "port/port_table.h"
#include "support/test.h"

static struct port_table *table;
static int memory; /* the descriptor by which the service reads the table */
static struct port_info seen[8];
static size_t seen_count;

static int see(void *, const struct port_info *info)
{
    seen[seen_count++] = *info;
    return seen_count == ARRAY_SIZE(seen) ? 99 : 0;
}

static int read_table(int fd)
{
    seen_count = 0;
    return port_table_read(fd, &(size_t){SIZE_MAX}, see, NULL);
}

static void expect_ports(int fd, size_t count)
{
    assert_int_equal(read_table(fd), 0);
    assert_int_equal(seen_count, count);
}

static int create_table(void **)
{
    memory = port_table_memory();
    return memory < 0 || port_table_create(&table) < 0 ? -1 : port_table_move(table, memory);
}

static int destroy_table(void **)
{
    port_table_destroy(table);
    return close(memory);
}

static void a_table_shows_its_ports(void **)
{
    expect_ports(memory, 0);

    struct port_table_slot *a = port_table_add(table, 11, PORT_V1, 1000);
    struct port_table_slot *b = port_table_add(table, 12, PORT_CLUSPORT, 2000);
    struct port *p = port_create(PORT_V1, "c", 5);
    assert_int_equal(port_add(p, &(struct port_registration){.v1_flags = 0x100, .from = 7}, 1), 0);
    p->delivered = 3;
    p->lost = 4;
    port_table_update(a, p, 2);
    port_table_update(NULL, p, 2);
    expect_ports(memory, 2);
    const struct port_info *first = &seen[0];
    assert_int_equal(first->id, 11);
    assert_int_equal(first->version, PORT_V1);
    assert_int_equal(first->created_ns, 1000);
    assert_int_equal(first->revision, 7);
    assert_int_equal(first->delivered, 3);
    assert_int_equal(first->lost, 4);
    assert_int_equal(first->waiting, 2);
    assert_int_equal(first->registrations, 1);
    assert_memory_equal(first->kinds, p->kinds, sizeof(p->kinds));
    assert_int_equal(seen[1].id, 12);

    port_table_remove(table, a);
    port_table_remove(table, NULL);
    expect_ports(memory, 1);
    assert_ptr_equal(port_table_add(table, 13, PORT_V2, 9), a); /* a free slot is taken again */
    assert_int_equal(read_table(memory), 0);
    assert_int_equal(first->id, 13);
    assert_int_equal(first->version, PORT_V2);
    assert_int_equal(first->created_ns, 9);
    assert_false(first->revision || first->delivered || first->lost || first->waiting ||
                 first->registrations);
    const uint64_t no_kinds[PORT_KIND_WORDS] = {0};
    assert_memory_equal(first->kinds, no_kinds, sizeof(no_kinds));
    port_table_remove(table, b);
    port_destroy(p);
    port_table_destroy(NULL);
}

static void a_full_table_lists_no_more(void **)
{
    for (uint64_t id = 1; id <= PORT_TABLE_MAX; id++)
        assert_non_null(port_table_add(table, id, PORT_V1, 0));
    assert_null(port_table_add(table, 1u << 20, PORT_V1, 0));
    assert_int_equal(read_table(memory), 99); /* the callback's */
}

static void what_is_no_table_is_refused(void **)
{
    _cleanup_close_ int whole = port_table_memory(), fd = -1;
    assert_int_equal(read_table(whole), -EBADMSG); /* its client wrote nothing */

    assert_non_null(port_table_add(table, 1, PORT_V1, 0));
    assert_int_equal(port_table_move(table, whole), 0);
    uint8_t head[128];
    assert_int_equal(pread(whole, head, sizeof(head), 0), sizeof(head));
    fd = memfd_create("table", MFD_CLOEXEC);
    for (size_t size = 0; size < sizeof(head); size++) { /* cut off anywhere */
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, head, size, 0), size);
        assert_int_equal(read_table(fd), -EBADMSG);
    }
    memset(head + 8, 0xff, 8); /* more slots than there can be */
    assert_int_equal(pwrite(fd, head, sizeof(head), 0), sizeof(head));
    assert_int_equal(read_table(fd), -EBADMSG);
    assert_int_equal(seen_count, 0);
    assert_int_equal(port_table_move(table, fd), -EBADMSG); /* it is too short */
}

/* As when the service was replaced. */
static void a_table_moves_with_its_ports(void **)
{
    _cleanup_close_ int after = port_table_memory();
    struct port_table_slot *slot = port_table_add(table, 11, PORT_V1, 1000);
    struct port *p = port_create(PORT_V1, "c", 5);
    assert_int_equal(port_table_move(table, after), 0);
    p->delivered = 3;
    port_table_update(slot, p, 0);
    expect_ports(after, 1);
    assert_int_equal(seen[0].id, 11);
    assert_int_equal(seen[0].created_ns, 1000);
    assert_int_equal(seen[0].delivered, 3);
    port_destroy(p);
}

static void a_list_is_read_as_it_was_written(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct port_listing l = {.pid = 1, .uid = 2, .program = "watch", .port = {.id = 9, .lost = 7}};
    l.port.version = PORT_V2;
    l.port.kinds[0] = 0x8000000000000001ull;
    assert_int_equal(port_listing_append(&l, &b), 0);
    size_t first_size = b.size;
    l.program = "";
    assert_int_equal(port_listing_append(&l, &b), 0);

    struct port_listing got;
    struct reader r = reader_over(b.data, b.size);
    assert_int_equal(port_listing_next(&r, &got), 1);
    assert_int_equal(got.pid, 1);
    assert_int_equal(got.uid, 2);
    assert_string_equal(got.program, "watch");
    assert_int_equal(got.port.id, 9);
    assert_int_equal(got.port.lost, 7);
    assert_int_equal(got.port.version, PORT_V2);
    assert_int_equal(got.port.kinds[0], l.port.kinds[0]);
    assert_int_equal(port_listing_next(&r, &got), 1);
    assert_string_equal(got.program, "");
    assert_int_equal(port_listing_next(&r, &got), 0);
    for (size_t size = 1; size < first_size; size++) {
        r = reader_over(b.data, size);
        assert_int_equal(port_listing_next(&r, &got), -EBADMSG);
    }
}

static int check_next_id(void *context, const struct port_info *info)
{
    uint64_t *last = context;
    assert_int_equal(info->id, ++*last);
    return 0;
}

static void test_a_long_table_is_read_within_its_budget(void **)
{
    enum { PORTS = 130, BYTES = 64 * (PORTS + 1) };
    struct port_table_slot *first = port_table_add(table, 1, PORT_V1, 0);
    uint64_t last = 0;
    size_t budget = BYTES;
    for (uint64_t id = 2; id <= PORTS; id++)
        assert_non_null(port_table_add(table, id, PORT_V1, 0));
    port_table_remove(table, first);
    assert_non_null(port_table_add(table, 1, PORT_V1, 0));
    assert_int_equal(port_table_read(memory, &budget, check_next_id, &last), 0);
    assert_int_equal(last, PORTS);
    assert_int_equal(budget, 0);
    last = 0;
    assert_int_equal(port_table_read(memory, &(size_t){BYTES - 1}, check_next_id, &last), -ENOSPC);
}

static void test_ports_of_unknown_versions_are_not_listed(void **)
{
    assert_non_null(port_table_add(table, 1, PORT_V1 - 1, 0));
    assert_non_null(port_table_add(table, 2, PORT_CLUSPORT + 1, 0));
    expect_ports(memory, 0);
}

static void test_the_name_of_a_program_ends_with_its_only_nul(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct port_listing l = {.program = "ab"};
    assert_int_equal(port_listing_append(&l, &b), 0);
    for (int i = 0; i < 2; i++) {
        struct reader r = reader_over(b.data, b.size);
        memcpy(b.data + b.size - 3, i == 0 ? "abc" : "a\0", 3);
        assert_int_equal(port_listing_next(&r, &l), -EBADMSG);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create_table, destroy_table)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_table_shows_its_ports),
        TEST(a_full_table_lists_no_more),
        TEST(what_is_no_table_is_refused),
        TEST(a_table_moves_with_its_ports),
        TEST(a_list_is_read_as_it_was_written),
        TEST(test_a_long_table_is_read_within_its_budget),
        TEST(test_ports_of_unknown_versions_are_not_listed),
        TEST(test_the_name_of_a_program_ends_with_its_only_nul),
    };
    return cmocka_run_group_tests_name("port table", tests, NULL, NULL);
}
