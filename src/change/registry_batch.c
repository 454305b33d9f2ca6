/* SPDX-License-Identifier: MIT */
#include "change/registry_batch.h"

#include <errno.h>
#include <stdlib.h>

#include "base/text.h"

/* A list has its version, then for each command: kind, type, the name's size, the name with its
 * NUL, the data's size, the data, and padding to 2 bytes. */
#define VERSION 1
#define MIN_COMMAND 18

int registry_batch_append(struct buffer *list, const struct registry_command *c)
{
    const size_t start = list->size;
    if (start == 0)
        buffer_append_u32(list, VERSION);
    buffer_append_u32(list, c->kind);
    buffer_append_u32(list, c->type);
    buffer_append_u32(list, (uint32_t)(utf16_length(c->name) + 1) * 2);
    int r = utf16_append(list, c->name, true);
    buffer_append_u32(list, (uint32_t)c->size);
    buffer_append(list, c->data, c->size);
    buffer_align(list, 2);
    if (r == 0 && buffer_failed(list))
        r = -ENOMEM;
    if (r < 0)
        list->size = start;
    return r;
}

void registry_batch_fini(struct registry_batch *b)
{
    for (size_t i = 0; i < b->count; i++)
        free((char *)b->commands[i].name);
    free(b->commands);
    *b = (struct registry_batch){0};
}

static int read_command(struct reader *r, struct registry_command *ret)
{
    char *name = NULL;
    ret->kind = reader_u32(r);
    ret->type = reader_u32(r);
    const size_t name_size = reader_u32(r);
    const uint8_t *text = reader_bytes(r, name_size);
    ret->size = reader_u32(r);
    ret->data = reader_bytes(r, ret->size);
    if (r->at < r->size)
        reader_align(r, 2);
    if (r->failed || name_size < 2 || name_size % 2 != 0 || text[name_size - 2] ||
        text[name_size - 1])
        return -EBADMSG;
    int code = utf16_to_utf8(text, name_size / 2, &name);
    ret->name = name;
    return code == -EILSEQ ? -EBADMSG : code;
}

int registry_batch_decode(const void *data, size_t size, struct registry_batch *ret)
{
    struct reader r = reader_over(data, size);
    struct registry_batch b = {.commands = calloc(size / MIN_COMMAND + 1, sizeof(*b.commands))};
    if (!b.commands)
        return -ENOMEM;
    int code = reader_u32(&r) == VERSION ? 0 : -EBADMSG;
    while (code == 0 && reader_left(&r) > 0) {
        code = read_command(&r, &b.commands[b.count]);
        b.count += code == 0;
    }
    if (code < 0)
        registry_batch_fini(&b);
    else
        *ret = b;
    return code;
}
