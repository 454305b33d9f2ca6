/* SPDX-License-Identifier: MIT */
/* Bytes, codes and commands as the scenarios write them. */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "change/property_list.h"
#include "change/registry_batch.h"
#include "stage.h"

/* ---- bytes ---- */

static void parse_property_list(char *rest, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    for (char *value; (value = strsep(&rest, ";")) && *value;) {
        const char *name = strsep(&value, "=");
        if (*value == '#')
            property_set_dword(&t, name, number_of(value + 1));
        else
            property_set_text(&t, name, value);
    }
    property_list_encode(&t, out);
}

static void parse_registry_batch(char *rest, struct buffer *out)
{
    for (char *fields; (fields = strsep(&rest, ";")) && *fields;) {
        _cleanup_(buffer_fini) struct buffer data = {0};
        struct registry_command c = {.kind = number_of(strsep(&fields, ","))};
        c.name = strsep(&fields, ",");
        c.type = number_of(strsep(&fields, ","));
        if (fields)
            parse_bytes(fields, &data);
        c.data = data.data;
        c.size = data.size;
        registry_batch_append(out, &c);
    }
}

void parse_bytes(char *word, struct buffer *out)
{
    const char *form = strsep(&word, ":");
    buffer_reserve(out, 1);
    if (strcmp(form, "hex") == 0) {
        uint8_t byte;
        for (int length; sscanf(word, "%2hhx%n", &byte, &length) == 1; word += length)
            buffer_append(out, &byte, 1);
    } else if (strcmp(form, "text") == 0) {
        while (word)
            utf16_append(out, strsep(&word, "|"), true);
    } else if (strcmp(form, "utf8") == 0) {
        for (; *word; word++)
            buffer_append(out, *word == '|' ? "" : word, 1);
    } else if (strcmp(form, "list") == 0) {
        parse_property_list(word, out);
    } else if (strcmp(form, "batch") == 0) {
        parse_registry_batch(word, out);
    } else {
        give_up("bytes have no such form", form);
    }
}

/* Prints printable ASCII and NULs in units of this size. Returns false, and prints nothing, for other data. */
static bool say_ascii(const char *form, const uint8_t *data, size_t size, size_t unit)
{
    _cleanup_free_ char *text = calloc(1, size + 1);
    for (size_t at = 0; at < size; at += unit) {
        if (at + unit > size || (unit == 2 && data[at + 1]) || (data[at] < ' ' && data[at]) ||
            data[at] > '~' || !data[0])
            return false;
        text[at / unit] = data[at] ? (char)data[at] : '|';
    }
    say("%s'%s'", form, text);
    return true;
}

static void say_hex(const uint8_t *data, size_t size)
{
    say("hex:");
    for (size_t i = 0; i < size; i++)
        say("%s%02x", i > 0 && i % 4 == 0 ? "." : "", data[i]);
}

static bool say_property_list(const void *data, size_t size)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer again = {0};
    if (size < 8 || property_list_decode(data, size, &t) < 0 ||
        property_list_encode(&t, &again) < 0 || again.size != size ||
        memcmp(again.data, data, size) != 0)
        return false;
    say("{");
    for (const struct property *p = t.items; t.items && p < t.items + t.count; p++) {
        say("%s%s=", p > t.items ? " " : "", p->name);
        if (p->format != PROPERTY_SZ && p->format != PROPERTY_DWORD)
            say("(%u)", p->format);
        if (!p->data)
            say("%" PRIu64, p->number);
        else if (p->format == PROPERTY_SZ)
            say("'%s'", p->size > 0 ? (const char *)p->data : "");
        else if (!say_ascii("", p->data, p->size, 1))
            say_hex(p->data, p->size);
    }
    say("}");
    return true;
}

static bool say_registry_batch(const void *data, size_t size)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    if (size < 16 || registry_batch_decode(data, size, &b) < 0)
        return false;
    say("batch:");
    for (size_t i = 0; i < b.count; i++) {
        say("%u,%s,%u,", b.commands[i].kind, b.commands[i].name, b.commands[i].type);
        say_bytes(b.commands[i].data, b.commands[i].size);
        say(";");
    }
    return true;
}

void say_bytes(const void *data, size_t size)
{
    AS_STAGE;
    if (size > 8192)
        say("%zu bytes", size);
    else if (size > 0 && !say_property_list(data, size) && !say_registry_batch(data, size) &&
             !say_ascii("text:", data, size, 2) && !say_ascii("utf8:", data, size, 1))
        say_hex(data, size);
}

/* ---- codes and commands ---- */

void say_code(uint32_t code)
{
    switch (code) {
#define ERROR_CODE(name, number, message)                                                          \
    case number:                                                                                   \
        return say(#name);
#include "base/error_codes.def"
    default:
        say("%u", code);
    }
}

#define TEXT_FIELDS(F)                                                                             \
    F(object, object_id)                                                                           \
    F(parent, parent_id) F(new, new_id) F(name, name) F(type, type_name) F(detail, detail)

void say_command(const struct model_command *in)
{
    say("%s", command_name(in->kind));
    if (in->object_type != OBJECT_NONE)
        say(" of=%u", in->object_type);
#define SAY(label, field)                                                                          \
    if (in->field && *in->field)                                                                   \
        say(" " #label "=%s", in->field);
    TEXT_FIELDS(SAY)
    if (in->number)
        say(" number=%u", in->number);
    if (in->revision)
        say(" revision=%" PRIu64, in->revision);
    if (in->size > 0 && in->kind != COMMAND_DESCRIBE_NODE) { /* that differs between machines */
        say(" data=");
        say_bytes(in->data, in->size);
    }
    if (set.actors)
        say(" by %s, %s, uid %u, pid %u, %s", in->actor.node, in->actor.program, in->actor.uid,
            in->actor.pid, change_reason_name(in->actor.reason));
}

static void parse_command_field(char *value, struct model_command *in, struct buffer *data)
{
    const char *key = strsep(&value, "=");
#define PARSE(label, field)                                                                        \
    if (strcmp(key, #label) == 0)                                                                  \
        in->field = value;                                                                         \
    else
    TEXT_FIELDS(PARSE) if (strcmp(key, "of") == 0) in->object_type = number_of(value);
    else if (strcmp(key, "number") == 0) in->number = number_of(value);
    else if (strcmp(key, "node") == 0) in->actor.node = value;
    else if (strcmp(key, "data") == 0) parse_bytes(value, data);
    else give_up("a command has no such field", key);
}

struct model_command parse_command(char **words, struct buffer *data)
{
    struct model_command in = {.kind = COMMAND_KIND_COUNT - 1};
    while (strcmp(command_name(in.kind), words[0]) != 0)
        if (--in.kind == COMMAND_NONE)
            give_up("there is no such command", words[0]);
    while (*++words)
        parse_command_field(*words, &in, data);
    in.data = data->data;
    in.size = data->size;
    return in;
}
