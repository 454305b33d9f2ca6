/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"

#include "model/disk.h"

/* Tests which resources of ocf:heartbeat:Filesystem are disks, and how programs see them. */

#define FILESYSTEM "ocf:heartbeat:Filesystem"

static void only_block_devices_are_disks(void **)
{
    static const struct {
        const char *device, *fstype, *options;
        bool is_disk;
    } mounts[] = {
        {"/dev/mapper/vg-data", "xfs", "noatime,x-bind", true},
        {"/dev/drbd/by-res/r0/0", "", "", true},
        {"/dev/disk/by-path/pci-0000:00:1f.2-ata-1", "gfs2", "", true},
        {"UUID=0a34", "ext4", "", true},
        {"LABEL=data", "ext4", "", true},
        {"-U 0a34", "ext4", "", true},
        {"-Ldata", "ext4", "", true},
        {"--label=data", "ext4", "", true},
        {"server:/dev/export", "nfs", "", false},
        {"//server/share", "cifs", "", false},
        {"/dev/null", "tmpfs", "", false},
        {"/srv/data", "none", "bind", false},
        {"/dev/pts", "auto", "ro,rbind", false},
        {"/dev/shm/image", "ext4", "loop", false},
        {"", "ext4", "", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(mounts); i++)
        if (mounts_block_device(mounts[i].device, mounts[i].fstype, mounts[i].options) !=
            mounts[i].is_disk)
            fail_msg("wrong answer for '%s'", mounts[i].device);
}

static void show_physical_disks(struct fixture *f)
{
    static const char disk_type[] = "{\"name\":\"Physical Disk\",\"agent\":\"ocf:a:b\"}";
    STEP(f, 0, DEFINE_TYPE, DATA(disk_type));
    SET(f, 0, SET_PRIVATE_PROPERTIES, CLUSTER, model_cluster(f->m)->o.id,
        TEXT_PROPERTY(SHOW_PHYSICAL_DISKS, "true"));
}

static void expect_disk(const struct fixture *f, const char *type, const char *class_)
{
    const struct object *o = &model_resource(f->m, "disk")->o;
    assert_string_equal(property_text(f, o, PROPERTIES_COMMON, "Type"), type);
    assert_string_equal(property_text(f, o, PROPERTIES_COMMON_READ_ONLY, "Class"), class_);
}

static void expect_typed_change(const struct fixture *f, size_t index, enum change_kind kind,
                                const char *type)
{
    const struct change c = last_change(f, index);
    assert_int_equal(c.kind, kind);
    assert_string_equal(c.type_name, type);
}

static void the_setting_adds_no_disk_again(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    expect_disk(f, FILESYSTEM, "1");
    show_physical_disks(f);
    expect_typed_change(f, 1, CHANGE_RESOURCE_COMMON_PROPERTY, "Physical Disk");
    assert_true(last_change(f, 1).last);
    forget_log(f);
    fixture_reload(f);
    model_report_group_states(f->m);
    show_cluster(f);
    expect_nothing(f);
    expect_disk(f, "Physical Disk", "1");
}

static void the_type_follows_the_device_from_the_first_event(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "," GROUP("Offline", "1") "}");
    show(f, "{'resources':[{'id':'o','name':'other','group':'g','agent':'" FILESYSTEM
            "','state':'Offline'}]}");
    show_physical_disks(f);
    show(f, "{'resources':[" DISK("Offline", "1") "]}");
    expect_typed_change(f, 0, CHANGE_RESOURCE_ADDED, "Physical Disk");
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "d", TEXT_PROPERTY("device", "server:/data"));
    expect_typed_change(f, 1, CHANGE_RESOURCE_COMMON_PROPERTY, FILESYSTEM);
    expect_disk(f, FILESYSTEM, "0");
}

static void a_device_that_does_not_come_has_an_event(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "," GROUP("Offline", "1") "}");
    show(f, "{'resources':[" DISK("Offline", "1") "]}");
    show_physical_disks(f);
    STEP(f, 0, CREATE_RESOURCE, .new_id = "n", .parent_id = "g", .name = "new",
         .type_name = FILESYSTEM, .detail = CREATED_ON_BLOCK_DEVICE);
    expect_typed_change(f, 0, CHANGE_RESOURCE_ADDED, "Physical Disk");
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "n", DEFAULT_PROPERTY("device"));
    expect_typed_change(f, 0, CHANGE_RESOURCE_COMMON_PROPERTY, FILESYSTEM);
    STEP(f, 0, CREATE_RESOURCE, .new_id = "u", .parent_id = "g", .name = "of a user",
         .type_name = FILESYSTEM, .detail = CREATED_ON_BLOCK_DEVICE,
         .actor.reason = REASON_REQUEST);
    expect_typed_change(f, 0, CHANGE_RESOURCE_ADDED, FILESYSTEM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_block_devices_are_disks),
        MIRROR_TEST(the_setting_adds_no_disk_again),
        MIRROR_TEST(the_type_follows_the_device_from_the_first_event),
        MIRROR_TEST(a_device_that_does_not_come_has_an_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
