/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdatomic.h>

#include "model/json_text.h"
#include "service/node/disk_probe.h"
#include "service/node/node_work.h"

/* A hung disk keeps a thread after the asker has given up. It must not use up all threads. */
#define MAX_IDENTIFICATIONS 64

static int append_disk_identity(const struct disk_content *content, json_t *identities)
{
    if (!*content->identity)
        return 0;
    return json_array_append_new(identities, json_string(content->identity)) < 0 ? -ENOMEM : 0;
}

static int identify_single_device(const char *name, json_t *identities)
{
    struct disk_content content;
    sd_device *d = NULL;
    const dev_t number = device_number_of_name(name);
    if (number && sd_device_new_from_devnum(&d, 'b', number) == -ENOMEM)
        return -ENOMEM;
    disk_read_content(d, &content);
    sd_device_unref(d);
    return append_disk_identity(&content, identities);
}

/* Lists the devices at the first tag, because that takes long on a machine with hundreds. */
static int identify_tagged_devices(struct block_devices *all, const char *name, json_t *identities)
{
    int r = all->count > 0 ? 0 : block_devices_list(all);
    block_devices_mark(all, name);
    BLOCK_DEVICE_FOREACH (b, all) {
        if (r == 0 && b->is_named)
            r = append_disk_identity(block_device_content(b), identities);
        b->is_named = false;
    }
    return r;
}

static int fill_disk_identities(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    json_auto_t *names = NULL;
    const char *name;
    json_t *identities;
    int r = json_text_parse(q->input, q->input_size, NULL, &names);
    json_object_foreach (names, name, identities) {
        if (r == 0)
            r = is_device_tag(name) ? identify_tagged_devices(&all, name, identities)
                                    : identify_single_device(name, identities);
    }
    return r < 0 ? r : json_text_append(names, answer);
}

uint32_t identify_disks(const struct node_question *q, struct buffer *answer)
{
    static atomic_uint running;
    uint32_t code = ERR_NOT_ENOUGH_QUOTA;
    if (atomic_fetch_add(&running, 1) < MAX_IDENTIFICATIONS) {
        const int r = fill_disk_identities(q, answer);
        code = r < 0 ? error_from_errno(r) : ERR_SUCCESS;
    }
    atomic_fetch_sub(&running, 1);
    return code;
}
