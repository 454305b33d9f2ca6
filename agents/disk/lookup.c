/* SPDX-License-Identifier: MIT */
#include <blkid.h>
#include <errno.h>
#include <stdio.h>

#include "disk.h"

#define VALUE_SIZE 512

/* A tag names a disk by its contents, which a copy has too. */
struct tag {
    const char *name; /* as in fstab */
    char value[PATH_MAX];
};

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

/* Decodes "\x20", as udev and lsblk write it. */
static void decode_hex_escapes(char *string)
{
    char *to = string;

    for (const char *from = string; *from; to++) {
        unsigned char byte = (unsigned char)*from;
        int length = 1;
        sscanf(from, "\\x%2hhx%n", &byte, &length);
        *to = (char)byte;
        from += length;
    }
    *to = '\0';
}

static bool parse_disk_tag(const char *device, struct tag *ret)
{
    static const struct {
        const char *prefix, *name;
    } forms[] = {
        {"LABEL=", "LABEL"},
        {"--label=", "LABEL"},
        {"--label ", "LABEL"},
        {"-L", "LABEL"},
        {"/dev/disk/by-label/", "LABEL"},
        {"UUID=", "UUID"},
        {"--uuid=", "UUID"},
        {"--uuid ", "UUID"},
        {"-U", "UUID"},
        {"/dev/disk/by-uuid/", "UUID"},
        {"PARTLABEL=", "PARTLABEL"},
        {"/dev/disk/by-partlabel/", "PARTLABEL"},
        {"PARTUUID=", "PARTUUID"},
        {"/dev/disk/by-partuuid/", "PARTUUID"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        const char *value = skip_prefix(device, forms[i].prefix);
        if (!value)
            continue;
        if (*device == '-')
            value += strspn(value, " \t");
        const int length = (int)strlen(value);
        if (length >= 2 && strchr("\"'", *value) && value[length - 1] == *value)
            path_format(ret->value, "%.*s", length - 2, value + 1);
        else
            path_format(ret->value, "%s", value);
        if (*device == '/')
            decode_hex_escapes(ret->value);
        ret->name = forms[i].name;
        return true;
    }
    return false;
}

bool lookup_is_tag(const char *device)
{
    struct tag tag;
    return *device != '/' && parse_disk_tag(device, &tag);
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
static struct contents probe_contents(const char *path, const struct tag *tag)
{
    blkid_probe probe = blkid_new_probe_from_filename(path);
    struct contents c = {0};

    if (!probe)
        return c;
    blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_DEFAULT | BLKID_SUBLKS_USAGE);
    if (tag && skip_prefix(tag->name, "PART")) {
        blkid_probe_enable_partitions(probe, true);
        blkid_probe_set_partitions_flags(probe, BLKID_PARTS_ENTRY_DETAILS);
    }
    if (blkid_do_safeprobe(probe) == 0) {
        snprintf(c.type, sizeof(c.type), "%s", probed_value(probe, "TYPE"));
        snprintf(c.uuid, sizeof(c.uuid), "%s", probed_value(probe, "UUID"));
        snprintf(c.member_uuid, sizeof(c.member_uuid), "%s", probed_value(probe, "UUID_SUB"));
        c.has_tag = tag && *tag->value && strcmp(probed_tag(probe, tag->name), tag->value) == 0;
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

static void consider_device(struct candidates *all, const char *name, const struct tag *tag)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < all->count; i++)
        if (strcmp(all->items[i].name, name) == 0)
            return;
    const struct contents contents = probe_contents(path_format(path, "/dev/%s", name), tag);
    if (!contents.has_tag)
        return;
    struct candidate *c = APPEND(all->items, all->count);
    snprintf(c->name, sizeof(c->name), "%s", name);
    c->contents = contents;
}

/* udev knows the tags without reading all disks, one of which may hang. But it does not notice
 * when another node creates a file system, so the devices that it takes for empty are read too. */
static void consider_devices_of_udev(struct candidates *all, const struct tag *tag)
{
    _cleanup_free_ char *lines = NULL;
    char columns[PATH_MAX];

    path_format(columns, "KNAME,FSTYPE,%s", tag->name);
    program_run((const char *[]){"lsblk", "--noheadings", "--raw", "--output", columns, NULL},
                &lines);
    for (char *rest = lines, *value; (value = strsep(&rest, "\n"));) {
        const char *name = strsep(&value, " ");
        const char *type = strsep(&value, " ");
        if (!value)
            continue;
        decode_hex_escapes(value);
        if (strcmp(value, tag->value) == 0 || (!*type && block_answers_soon(name)))
            consider_device(all, name, tag);
    }
}

static void consider_all_devices(struct candidates *all, const struct tag *tag)
{
    FILE *partitions = fopen("/proc/partitions", "re");
    char line[512], name[NAME_MAX + 1];

    if (!partitions)
        return;
    while (fgets(line, sizeof(line), partitions))
        if (sscanf(line, "%*u %*u %*u %255s", name) == 1)
            consider_device(all, name, tag);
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
    struct tag tag;

    if (parse_disk_tag(device, &tag)) {
        if (access(UDEV_DATABASE, F_OK) == 0)
            consider_devices_of_udev(&all, &tag);
        if (all.count == 0)
            consider_all_devices(&all, &tag);
    }
    if (all.count > 0)
        return choose_candidate(&all, ret);
    return access(path_format(ret, "%s", device), F_OK) == 0 ? 0 : -ENOENT;
}

bool lookup_matches(const char *device, dev_t block)
{
    char path[PATH_MAX];
    struct tag tag;

    if (block == 0)
        return false;
    if (block_number(device) == block || block_is_loop_of(block, device))
        return true;
    if (!block_find_path(block, path))
        return false;
    if (parse_disk_tag(device, &tag))
        return probe_contents(path, &tag).has_tag;
    const struct contents named = probe_contents(device, NULL), actual = probe_contents(path, NULL);
    return are_members_of_one_filesystem(&named, &actual);
}
