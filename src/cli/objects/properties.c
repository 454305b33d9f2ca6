/* SPDX-License-Identifier: MIT */
#include "cli/objects/properties.h"

#include <strings.h>

#include "change/control_translate.h"
#include "change/object_table.h"
#include "cli/objects/control.h"
#include "cli/objects/reading.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* The codec knows only the wire's texts, and the API has wider ones. */

json_t *properties_to_json(const void *list, DWORD size)
{
    _cleanup_(property_table_fini) struct property_table table = {};
    _cleanup_(buffer_fini) struct buffer part = {};
    _cleanup_(buffer_fini) struct buffer wire = {};
    if (translate_to_wire(SHAPE_PROPERTIES, list, size, &wire) < 0 ||
        property_list_decode(wire.data, wire.size, &table) < 0)
        return or_exit(json_object());
    for (size_t i = 0; i < table.count; i++)
        object_table_put_property(&part, &table.items[i]);
    object_table_put_text(&part, "");
    return part_to_json(ClusportPartPrivate, or_exit(buffer_failed(&part) ? NULL : part.data));
}

/* Frees `wire`. The texts are valid, so an error means that memory has run out. */
static void *widen_property_list(int result, struct buffer *wire, DWORD *ret_size)
{
    struct buffer list = {};
    if (result < 0 || translate_from_wire(SHAPE_PROPERTIES, wire->data, wire->size, &list) < 0)
        or_exit(NULL);
    buffer_fini(wire);
    *ret_size = (DWORD)list.size;
    return list.data;
}

void *make_property_list(const struct property_table *table, DWORD *ret_size)
{
    struct buffer wire = {};
    return widen_property_list(property_list_encode(table, &wire), &wire, ret_size);
}

void *make_list_of_value(const char *name, DWORD type, const void *data, DWORD size,
                         DWORD *ret_size)
{
    static const enum property_format formats[] = {[REG_SZ] = PROPERTY_SZ,
                                                   [REG_EXPAND_SZ] = PROPERTY_EXPAND_SZ,
                                                   [REG_DWORD] = PROPERTY_DWORD,
                                                   [REG_QWORD] = PROPERTY_ULARGE_INTEGER};
    _cleanup_(buffer_fini) struct buffer value = {};
    struct buffer wire = {};
    require_utf8(1, (char *[]){(char *)name});
    int result = translate_to_wire(registry_shape(type), data, size, &value);
    if (result == 0)
        result = property_list_encode_one(name, formats[type], value.data, value.size, &wire);
    return widen_property_list(result, &wire, ret_size);
}

json_t *ask_formats(void *handle, DWORD code)
{
    DWORD size = 0, error;
    _cleanup_free_ void *answer = ask_object(handle, code, &size, &error);
    return properties_to_json(answer, size);
}

const json_t *find_property_of(const json_t *properties, const char *item)
{
    const size_t length = strcspn(item, "=");
    const char *name;
    json_t *value;
    json_object_foreach ((json_t *)properties, name, value) {
        if (strlen(name) == length && strncasecmp(name, item, length) == 0)
            return value;
    }
    return NULL;
}

const char *property_text(const json_t *properties, const char *name)
{
    const char *text = json_string_value(find_property_of(properties, name));
    return text ? text : "";
}
