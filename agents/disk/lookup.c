/* SPDX-License-Identifier: MIT */
#include <blkid.h>
#include <errno.h>
#include <stdio.h>

#include "base/device_name.h"
#include "disk.h"

#define VALUE_SIZE 512

struct contents {
    char type[TYPE_SIZE], uuid[VALUE_SIZE];
    char member_uuid[VALUE_SIZE]; /* differs between the devices of one btrfs */
    bool has_tag;
};

struct candidate {
    char name[NAME_MAX + 1];
    struct contents contents;
};

struct candidates {
    struct candidate *items;
    size_t count;
};

static void candidates_fini(struct candidates *all)
{
    free(all->items);
}

bool lookup_is_tag(const char *device)
{
    struct device_name name;
    device_name_parse(device, &name);
    return name.tag && !*name.path;
}

static const char *probed_value(blkid_probe probe, const char *name)
{
    const char *value;
    return blkid_probe_lookup_value(probe, name, &value, NULL) == 0 ? value : "";
}

static const char *probed_tag(blkid_probe probe, const char *name)
{
    if (strcmp(name, "PARTLABEL") == 0)
        return probed_value(probe, "PART_ENTRY_NAME");
    if (strcmp(name, "PARTUUID") == 0)
        return probed_value(probe, "PART_ENTRY_UUID");
    /* An encrypted disk, or a member of RAID or DRBD, may have the label of its contents. */
    if (is_word_of(probed_value(probe, "USAGE"), "raid crypto"))
        return "";
    return probed_value(probe, name);
}

/* Reads the device itself, because a cache may describe the disk that it held before. */
static struct contents probe_contents(const char *path, const struct device_name *wanted)
{
    blkid_probe probe = blkid_new_probe_from_filename(path);
    struct contents c = {0};

    if (!probe)
        return c;
    blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_DEFAULT | BLKID_SUBLKS_USAGE);
    if (wanted && skip_prefix(wanted->tag, "PART")) {
        blkid_probe_enable_partitions(probe, true);
        blkid_probe_set_partitions_flags(probe, BLKID_PARTS_ENTRY_DETAILS);
    }
    if (blkid_do_safeprobe(probe) == 0) {
        snprintf(c.type, sizeof(c.type), "%s", probed_value(probe, "TYPE"));
        snprintf(c.uuid, sizeof(c.uuid), "%s", probed_value(probe, "UUID"));
        snprintf(c.member_uuid, sizeof(c.member_uuid), "%s", probed_value(probe, "UUID_SUB"));
        c.has_tag =
            wanted && *wanted->value && strcmp(probed_tag(probe, wanted->tag), wanted->value) == 0;
    }
    blkid_free_probe(probe);
    return c;
}

void lookup_format(const char *path, char ret[TYPE_SIZE])
{
    const struct contents c = probe_contents(path, NULL);
    memcpy(ret, c.type, TYPE_SIZE);
}

static bool are_members_of_one_filesystem(const struct contents *a, const struct contents *b)
{
    return strcmp(a->uuid, b->uuid) == 0 && strcmp(a->member_uuid, b->member_uuid) != 0;
}

static void consider_device(struct candidates *all, const char *name,
                            const struct device_name *wanted)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < all->count; i++)
        if (strcmp(all->items[i].name, name) == 0)
            return;
    const struct contents contents = probe_contents(path_format(path, "/dev/%s", name), wanted);
    if (!contents.has_tag)
        return;
    struct candidate *c = APPEND(all->items, all->count);
    snprintf(c->name, sizeof(c->name), "%s", name);
    c->contents = contents;
}

/* udev knows the tags without reading all disks, one of which may hang. But it does not notice
 * when another node creates a file system, so the devices that it takes for empty are read too. */
static void consider_devices_of_udev(struct candidates *all, const struct device_name *wanted)
{
    _cleanup_free_ char *lines = NULL;
    char columns[PATH_MAX];

    path_format(columns, "KNAME,FSTYPE,%s", wanted->tag);
    program_run((const char *[]){"lsblk", "--noheadings", "--raw", "--output", columns, NULL},
                &lines);
    for (char *rest = lines, *value; (value = strsep(&rest, "\n"));) {
        const char *name = strsep(&value, " ");
        const char *type = strsep(&value, " ");
        if (!value)
            continue;
        device_name_unescape(value);
        if (strcmp(value, wanted->value) == 0 || (!*type && block_answers_soon(name)))
            consider_device(all, name, wanted);
    }
}

static void consider_all_devices(struct candidates *all, const struct device_name *wanted)
{
    FILE *partitions = fopen("/proc/partitions", "re");
    char line[512], name[NAME_MAX + 1];

    if (!partitions)
        return;
    while (fgets(line, sizeof(line), partitions))
        if (sscanf(line, "%*u %*u %*u %255s", name) == 1 && block_answers_soon(name))
            consider_device(all, name, wanted);
    fclose(partitions);
}

/* Returns whether the kernel shows that another candidate is the one to mount. */
static bool yields_to_another(const struct candidates *all, const struct candidate *c)
{
    for (size_t i = 0; i < all->count; i++) {
        const char *other = all->items[i].name;
        if (block_is_stacked_on(other, c->name) || block_is_snapshot_of(c->name, other))
            return true;
    }
    return false;
}

static int choose_candidate(const struct candidates *all, char ret[PATH_MAX])
{
    _cleanup_(candidates_fini) struct candidates left = {0};
    bool is_ambiguous = false;

    for (size_t i = 0; i < all->count; i++) {
        const struct candidate *c = &all->items[i];
        if (yields_to_another(all, c))
            continue;
        for (size_t k = 0; k < left.count; k++)
            if (!are_members_of_one_filesystem(&c->contents, &left.items[k].contents))
                is_ambiguous = true;
        *APPEND(left.items, left.count) = *c;
    }
    if (left.count == 0)
        return -ENOENT;
    path_format(ret, "/dev/%s", left.items[0].name);
    if (!is_ambiguous)
        return 0;
    for (size_t i = 1; i < left.count; i++) {
        const size_t length = strlen(ret);
        snprintf(ret + length, PATH_MAX - length, " /dev/%s", left.items[i].name);
    }
    return -ENOTUNIQ;
}

int lookup_device(const char *device, char ret[PATH_MAX])
{
    _cleanup_(candidates_fini) struct candidates all = {0};
    struct device_name name;

    device_name_parse(device, &name);
    if (name.tag) {
        if (access(UDEV_DATABASE, F_OK) == 0)
            consider_devices_of_udev(&all, &name);
        if (all.count == 0)
            consider_all_devices(&all, &name);
    }
    if (all.count > 0)
        return choose_candidate(&all, ret);
    return access(path_format(ret, "%s", name.path), F_OK) == 0 ? 0 : -ENOENT;
}

bool lookup_matches(const char *device, dev_t block)
{
    char path[PATH_MAX];
    struct device_name name;

    device_name_parse(device, &name);
    if (block == 0)
        return false;
    if (block_number(name.path) == block || block_is_loop_of(block, name.path))
        return true;
    if (!block_find_path(block, path))
        return false;
    if (name.tag)
        return probe_contents(path, &name).has_tag;
    const struct contents named = probe_contents(name.path, NULL),
                          actual = probe_contents(path, NULL);
    return are_members_of_one_filesystem(&named, &actual);
}
