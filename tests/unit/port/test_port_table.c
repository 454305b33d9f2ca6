/* SPDX-License-Identifier: MIT */
#include <sys/mman.h>

#include "base/macro.h"
#include "port/port_table.h"
#include "support/test.h"

struct seen {
    struct port_info ports[8];
    size_t count;
};

static int see(void *context, const struct port_info *info)
{
    struct seen *s = context;
    s->ports[s->count++] = *info;
    return s->count == ARRAY_SIZE(s->ports) ? 99 : 0;
}

/* A table that the service reads. */
static struct port_table *create_shared(int *ret_fd)
{
    struct port_table *t = NULL;
    *ret_fd = port_table_memory();
    assert_true(*ret_fd >= 0);
    assert_int_equal(port_table_create(&t), 0);
    assert_int_equal(port_table_move(t, *ret_fd), 0);
    return t;
}

static void a_table_shows_its_ports(void **state)
{
    (void)state;
    _cleanup_close_ int fd = -1;
    struct port_table *t = create_shared(&fd);
    struct seen seen = {0};
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 0);
    assert_int_equal(seen.count, 0);

    struct port_table_slot *a = port_table_add(t, 11, PORT_V1, 1000);
    struct port_table_slot *b = port_table_add(t, 12, PORT_CLUSPORT, 2000);
    struct port *p = port_create(PORT_V1, "c", 5);
    assert_int_equal(port_add(p, &(struct port_registration){.v1_flags = 0x100, .from = 7}, 1), 0);
    p->delivered = 3;
    p->lost = 4;
    port_table_update(a, p, 2);
    port_table_update(NULL, p, 2);
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 0);
    assert_int_equal(seen.count, 2);
    const struct port_info *first = &seen.ports[0];
    assert_int_equal(first->id, 11);
    assert_int_equal(first->version, PORT_V1);
    assert_int_equal(first->created_ns, 1000);
    assert_int_equal(first->revision, 7);
    assert_int_equal(first->delivered, 3);
    assert_int_equal(first->lost, 4);
    assert_int_equal(first->waiting, 2);
    assert_int_equal(first->registrations, 1);
    assert_memory_equal(first->kinds, p->kinds, sizeof(p->kinds));
    assert_int_equal(seen.ports[1].id, 12);

    port_table_remove(t, a);
    port_table_remove(t, NULL);
    seen.count = 0;
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 0);
    assert_int_equal(seen.count, 1);
    assert_ptr_equal(port_table_add(t, 13, PORT_V2, 9), a); /* a free slot is taken again */
    seen.count = 0;
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 0);
    const struct port_info fresh = {.id = 13, .version = PORT_V2, .created_ns = 9};
    assert_memory_equal(&seen.ports[0], &fresh, sizeof(fresh));
    port_table_remove(t, b);
    port_destroy(p);
    port_table_destroy(t);
    port_table_destroy(NULL);
}

static void a_full_table_lists_no_more(void **state)
{
    (void)state;
    _cleanup_close_ int fd = -1;
    struct port_table *t = create_shared(&fd);
    struct seen seen = {0};
    for (uint64_t id = 1; id <= PORT_TABLE_MAX; id++)
        assert_non_null(port_table_add(t, id, PORT_V1, 0));
    assert_null(port_table_add(t, 1u << 20, PORT_V1, 0));
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 99); /* the callback's */
    port_table_destroy(t);
}

static void what_is_no_table_is_refused(void **state)
{
    (void)state;
    struct seen seen = {0};
    _cleanup_close_ int whole = port_table_memory(), fd = -1;
    assert_int_equal(port_table_read(whole, &(size_t){SIZE_MAX}, see, &seen),
                     -EBADMSG); /* its client wrote nothing */

    struct port_table *t = NULL;
    assert_int_equal(port_table_create(&t), 0);
    assert_non_null(port_table_add(t, 1, PORT_V1, 0));
    assert_int_equal(port_table_move(t, whole), 0);
    uint8_t head[128];
    assert_int_equal(pread(whole, head, sizeof(head), 0), sizeof(head));
    fd = memfd_create("table", MFD_CLOEXEC);
    for (size_t size = 0; size < sizeof(head); size++) { /* cut off anywhere */
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, head, size, 0), size);
        assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), -EBADMSG);
    }
    memset(head + 8, 0xff, 8); /* more slots than there can be */
    assert_int_equal(pwrite(fd, head, sizeof(head), 0), sizeof(head));
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), -EBADMSG);
    assert_int_equal(seen.count, 0);
    assert_int_equal(port_table_move(t, fd), -EBADMSG); /* it is too short */
    port_table_destroy(t);
}

/* As when the service was replaced. */
static void a_table_moves_with_its_ports(void **state)
{
    (void)state;
    _cleanup_close_ int before = -1, after = port_table_memory();
    struct port_table *t = create_shared(&before);
    struct seen seen = {0};
    struct port_table_slot *slot = port_table_add(t, 11, PORT_V1, 1000);
    struct port *p = port_create(PORT_V1, "c", 5);
    assert_int_equal(port_table_move(t, after), 0);
    p->delivered = 3;
    port_table_update(slot, p, 0);
    assert_int_equal(port_table_read(after, &(size_t){SIZE_MAX}, see, &seen), 0);
    assert_int_equal(seen.count, 1);
    assert_int_equal(seen.ports[0].id, 11);
    assert_int_equal(seen.ports[0].created_ns, 1000);
    assert_int_equal(seen.ports[0].delivered, 3);
    port_destroy(p);
    port_table_destroy(t);
}

static void a_list_is_read_as_it_was_written(void **state)
{
    (void)state;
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

static void test_a_long_table_is_read_within_its_budget(void **state)
{
    enum { PORTS = 130, BYTES = 64 * (PORTS + 1) };
    _cleanup_close_ int fd = -1;
    struct port_table *t = create_shared(&fd);
    struct port_table_slot *first = port_table_add(t, 1, PORT_V1, 0);
    uint64_t last = 0;
    size_t budget = BYTES;
    (void)state;
    for (uint64_t id = 2; id <= PORTS; id++)
        assert_non_null(port_table_add(t, id, PORT_V1, 0));
    port_table_remove(t, first);
    assert_non_null(port_table_add(t, 1, PORT_V1, 0));
    assert_int_equal(port_table_read(fd, &budget, check_next_id, &last), 0);
    assert_int_equal(last, PORTS);
    assert_int_equal(budget, 0);
    last = 0;
    assert_int_equal(port_table_read(fd, &(size_t){BYTES - 1}, check_next_id, &last), -ENOSPC);
    port_table_destroy(t);
}

static void test_ports_of_unknown_versions_are_not_listed(void **state)
{
    _cleanup_close_ int fd = -1;
    struct port_table *t = create_shared(&fd);
    struct seen seen = {0};
    (void)state;
    assert_non_null(port_table_add(t, 1, PORT_V1 - 1, 0));
    assert_non_null(port_table_add(t, 2, PORT_CLUSPORT + 1, 0));
    assert_int_equal(port_table_read(fd, &(size_t){SIZE_MAX}, see, &seen), 0);
    assert_int_equal(seen.count, 0);
    port_table_destroy(t);
}

static void test_the_name_of_a_program_ends_with_its_only_nul(void **state)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct port_listing l = {.program = "ab"};
    (void)state;
    assert_int_equal(port_listing_append(&l, &b), 0);
    for (int i = 0; i < 2; i++) {
        struct reader r = reader_over(b.data, b.size);
        memcpy(b.data + b.size - 3, i == 0 ? "abc" : "a\0", 3);
        assert_int_equal(port_listing_next(&r, &l), -EBADMSG);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_shows_its_ports),
        cmocka_unit_test(a_full_table_lists_no_more),
        cmocka_unit_test(what_is_no_table_is_refused),
        cmocka_unit_test(a_table_moves_with_its_ports),
        cmocka_unit_test(a_list_is_read_as_it_was_written),
        cmocka_unit_test(test_a_long_table_is_read_within_its_budget),
        cmocka_unit_test(test_ports_of_unknown_versions_are_not_listed),
        cmocka_unit_test(test_the_name_of_a_program_ends_with_its_only_nul),
    };
    return cmocka_run_group_tests_name("port table", tests, NULL, NULL);
}
