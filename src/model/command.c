/* SPDX-License-Identifier: MIT */
#include "model/internal.h"

#include <errno.h>

/* Encodes commands for another node, which may have another version. So the kind of a command is
 * sent as a name: the numbers change whenever commands.def does. After it come the numbers, then
 * the texts, then the data, each with its size. */

#define MAX_ENCODED CHANGE_MAX_SIZE /* a larger command could not become a change */

/* All texts of a command, in the order of their encoding. */
#define TEXTS_OF(c)                                                                                \
    {&(c).actor.node, &(c).actor.program, &(c).object_id, &(c).parent_id,                          \
     &(c).new_id,     &(c).name,          &(c).type_name, &(c).detail}

/* Some forms of a command have a name of their own on the wire, so that a leader which does not
 * know the form refuses it. `c` gives the form. */
static const char *encoded_command_name(enum command_kind kind, const struct model_command *c)
{
    if (kind == COMMAND_CREATE_RESOURCE && c->size > 0)
        return "create_resource_with_properties";
    if (kind == COMMAND_ONLINE_GROUP && (c->number & ONLINE_ALONE))
        return "online_group_alone";
    if (kind == COMMAND_ONLINE_RESOURCE && (c->number & ONLINE_ALONE))
        return "online_resource_alone";
    return command_name(kind);
}

/* Appends a text with its NUL. The size 0 means NULL. */
static void command_put_text(struct buffer *out, const char *text)
{
    size_t size = text ? strlen(text) + 1 : 0;
    buffer_append_u32(out, (uint32_t)size);
    buffer_append(out, text, size);
}

int model_command_encode(const struct model_command *in, struct buffer *out)
{
    PRE(in->kind > COMMAND_NONE && in->kind < COMMAND_KIND_COUNT);
    struct model_command c = *in;
    const char **const texts[] = TEXTS_OF(c);
    const size_t start = out->size;
    command_put_text(out, encoded_command_name(c.kind, &c));
    buffer_append_u32(out, c.object_type);
    buffer_append_u32(out, c.number);
    buffer_append_u64(out, c.revision);
    buffer_append_u32(out, c.actor.uid);
    buffer_append_u32(out, c.actor.pid);
    buffer_append_u32(out, c.actor.reason);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        command_put_text(out, *texts[i]);
    buffer_append_u32(out, (uint32_t)c.size);
    buffer_append(out, c.data, c.size);
    int r = buffer_failed(out) ? -ENOMEM : out->size - start > MAX_ENCODED ? -EMSGSIZE : 0;
    if (r < 0)
        out->size = start;
    return r;
}

static const char *command_read_text(struct reader *r)
{
    const size_t size = reader_u32(r);
    if (size == 0)
        return NULL;
    const char *text = (const char *)reader_bytes(r, size);
    if (text && memchr(text, 0, size) == text + size - 1 && text_is_utf8(text, size - 1))
        return text;
    r->failed = true;
    return NULL;
}

static enum command_kind command_kind_of_name(const char *name, const struct model_command *c)
{
    for (enum command_kind kind = COMMAND_NONE + 1; name && kind < COMMAND_KIND_COUNT; kind++)
        if (strcmp(encoded_command_name(kind, c), name) == 0)
            return kind;
    return COMMAND_NONE;
}

int model_command_decode(const void *data, size_t size, struct model_command *ret)
{
    struct reader r = reader_over(data, size);
    const char *name = command_read_text(&r);
    struct model_command c = {0};
    const char **const texts[] = TEXTS_OF(c);
    c.object_type = reader_u32(&r);
    c.number = reader_u32(&r);
    c.revision = reader_u64(&r);
    c.actor.uid = reader_u32(&r);
    c.actor.pid = reader_u32(&r);
    c.actor.reason = reader_u32(&r);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        *texts[i] = command_read_text(&r);
    c.size = reader_u32(&r);
    c.data = c.size > 0 ? reader_bytes(&r, c.size) : NULL;
    c.kind = command_kind_of_name(name, &c);
    if (r.failed || reader_left(&r) > 0 || c.kind == COMMAND_NONE ||
        c.object_type > OBJECT_QUORUM || c.actor.reason >= REASON_COUNT)
        return -EBADMSG;
    *ret = c;
    return 0;
}
