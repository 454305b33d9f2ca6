/* SPDX-License-Identifier: MIT */
#include "base/device_name.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

#define BY_ID "/dev/disk/by-id/"

static const struct {
    const char *prefix, *tag;
} tag_forms[] = {
    {"LABEL=", "LABEL"},
    {"--label", "LABEL"},
    {"-L", "LABEL"},
    {"/dev/disk/by-label/", "LABEL"},
    {"UUID=", "UUID"},
    {"--uuid", "UUID"},
    {"-U", "UUID"},
    {"/dev/disk/by-uuid/", "UUID"},
    {"PARTLABEL=", "PARTLABEL"},
    {"/dev/disk/by-partlabel/", "PARTLABEL"},
    {"PARTUUID=", "PARTUUID"},
    {"/dev/disk/by-partuuid/", "PARTUUID"},
};

void device_name_unescape(char *string)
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

static void copy_without_quotes(const char *value, char *ret)
{
    size_t length = strlen(value);
    if (length >= 2 && strchr("\"'", *value) && value[length - 1] == *value) {
        value++;
        length -= 2;
    }
    *(char *)mempcpy(ret, value, length) = '\0';
}

static void parse_device_tag(const char *name, struct device_name *ret)
{
    for (size_t i = 0; i < ARRAY_SIZE(tag_forms); i++) {
        const size_t length = strlen(tag_forms[i].prefix);
        if (strncmp(name, tag_forms[i].prefix, length) != 0)
            continue;
        const char *value = name + length;
        if (*name == '-')
            value += strspn(value, "= \t");
        copy_without_quotes(value, ret->value);
        if (*name == '/')
            device_name_unescape(ret->value);
        ret->tag = tag_forms[i].tag;
        return;
    }
}

void device_name_parse(const char *name, struct device_name *ret)
{
    *ret = (struct device_name){0};
    if (strlen(BY_ID) + strlen(name) >= PATH_MAX)
        return;
    parse_device_tag(name, ret);
    if (strncmp(name, "ID=", strlen("ID=")) == 0)
        copy_without_quotes(name + strlen("ID="), stpcpy(ret->path, BY_ID));
    else if (!ret->tag || *name == '/')
        memcpy(ret->path, name, strlen(name) + 1);
}

bool is_read_only_format(const char *fstype)
{
    static const char *const types[] = {"squashfs", "erofs", "iso9660", "udf", "cramfs", "romfs"};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (strcmp(fstype, types[i]) == 0)
            return true;
    return false;
}
