/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/device_name.h"
#include "base/json_text.h"
#include "service/node/disk.h"
#include "service/node/disk_probe.h"
#include "service/node/node_memory.h"
#include "service/node/node_work.h"
#include "service/node/timed_read.h"

static void resolve_asked_name(const char *name, void *number)
{
    *(dev_t *)number = device_number_of_name(name);
}

static int resolve_names_with(timed_reader *resolver, const void *json, size_t size,
                              struct asked_names *ret)
{
    const int r = json_text_parse(json, size, NULL, &ret->object);
    if (r < 0)
        return r;
    json_t *object = ret->object;
    ret->items = calloc(json_object_size(object) + 1, sizeof(*ret->items));
    if (!ret->items)
        return -ENOMEM;
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        struct asked_name *n = &ret->items[ret->count++];
        n->name = json_object_iter_key(at);
        n->read = timed_read_begin(resolver, n->name, sizeof(n->number));
        if (!n->read)
            return -ENOMEM;
    }
    for (size_t i = 0; i < ret->count; i++)
        ret->items[i].is_hung = !timed_read_await(ret->items[i].read, &ret->items[i].number);
    return 0;
}

int asked_names_resolve(const void *json, size_t size, struct asked_names *ret)
{
    return resolve_names_with(resolve_asked_name, json, size, ret);
}

void asked_names_fini(struct asked_names *names)
{
    for (size_t i = 0; i < names->count; i++)
        timed_read_unref(names->items[i].read);
    free(names->items);
    json_decref(names->object);
}

/* Lists all devices only for a tag, because that takes long on a machine with hundreds. */
static int list_asked_devices(const struct asked_names *names, struct block_devices *ret)
{
    int r = 0;
    for (size_t i = 0; i < names->count; i++)
        if (!names->items[i].number && is_device_tag(names->items[i].name))
            return block_devices_list(ret);
    for (size_t i = 0; i < names->count && r == 0; i++)
        if (names->items[i].number)
            r = block_devices_add(ret, names->items[i].number);
    return r;
}

/* Returns NULL if out of memory. */
static json_t *identify_asked_name(const struct asked_name *n, struct block_devices *all)
{
    json_auto_t *identities = json_array();
    bool is_hung = n->is_hung;
    BLOCK_DEVICE_FOREACH (b, all) {
        if (!block_device_has_name(b, n->name, n->number))
            continue;
        const struct disk_content *c = block_device_content(b);
        is_hung |= c->is_hung;
        if (*c->identity && json_array_append_new(identities, json_string(c->identity)) < 0)
            return NULL;
    }
    if (is_hung && json_array_size(identities) == 0)
        return json_integer(ERR_TIMEOUT);
    return json_incref(identities);
}

uint32_t identify_disks(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(asked_names_fini) struct asked_names names = {0};
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    int r = asked_names_resolve(q->input, q->input_size, &names);
    if (r == 0)
        r = list_asked_devices(&names, &all);
    if (r < 0)
        return error_from_errno(r);
    block_devices_begin_reads(&all);
    for (size_t i = 0; i < names.count; i++) {
        const struct asked_name *n = &names.items[i];
        if (json_object_set_new(names.object, n->name, identify_asked_name(n, &all)) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    if (node_memory_complete_disks(names.object) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return json_text_append(names.object, answer) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* ---- a single machine ---- */

/* Takes cached attributes, because another group's path may be on a server that hangs. */
static dev_t find_cached_device_number(const char *name)
{
    struct device_name parsed;
    struct statx st;
    if (strncmp(name, DISK_MOUNTED_AT, strlen(DISK_MOUNTED_AT)) == 0)
        return device_number_of_name(name);
    device_name_parse(name, &parsed);
    if (statx(AT_FDCWD, parsed.path, AT_STATX_DONT_SYNC, STATX_TYPE, &st) < 0)
        return 0;
    return S_ISBLK(st.stx_mode) ? makedev(st.stx_rdev_major, st.stx_rdev_minor) : 0;
}

static void resolve_compared_name(const char *name, void *number)
{
    *(dev_t *)number = find_cached_device_number(name);
}

/* Lists devices, and marks those that the request's names stand for. */
static int mark_requested_devices(const struct asked_names *names, struct block_devices *ret)
{
    int r = list_asked_devices(names, ret);
    block_devices_trust_udev(ret);
    for (size_t i = 0; i < names->count && r == 0; i++) {
        const struct asked_name *n = &names->items[i];
        if (!json_is_true(json_object_get(names->object, n->name)))
            continue;
        if (!n->number && is_device_tag(n->name))
            block_devices_begin_reads(ret);
        BLOCK_DEVICE_FOREACH (b, ret)
            b->is_named |= block_device_has_name(b, n->name, n->number);
    }
    return r;
}

/* Returns NULL if out of memory. */
static json_t *compare_asked_name(const struct asked_name *n, struct block_devices *all)
{
    json_auto_t *identities = json_array();
    BLOCK_DEVICE_FOREACH (b, all) {
        dev_t number;
        if (!b->is_named || !block_device_has_name(b, n->name, n->number) ||
            sd_device_get_devnum(b->device, &number) < 0)
            continue;
        json_t *identity = json_sprintf("%u:%u", major(number), minor(number));
        if (json_array_append_new(identities, identity) < 0)
            return NULL;
    }
    return json_incref(identities);
}

uint32_t compare_disks(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(asked_names_fini) struct asked_names names = {0};
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    int r = resolve_names_with(resolve_compared_name, q->input, q->input_size, &names);
    if (r == 0)
        r = mark_requested_devices(&names, &all);
    if (r < 0)
        return error_from_errno(r);
    for (size_t i = 0; i < names.count; i++) {
        const struct asked_name *n = &names.items[i];
        if (json_object_set_new(names.object, n->name, compare_asked_name(n, &all)) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return json_text_append(names.object, answer) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
