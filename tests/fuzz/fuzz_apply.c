/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <stdio.h>

#include "base/text.h"
#include "cli/apply/wanted.h"

/* The input is a file for `clusport apply`. It also gets an end line, so that a mutation need not
 * keep one. What is accepted must be whole, and must be accepted with Windows line ends too. */

static void check_objects(const struct map *all)
{
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct wanted_object *o = e->value;
        CHECK(o->is_created || (o->link_count == 0 && !o->owners));
        for (size_t i = 0; i < o->value_count; i++)
            CHECK(o->is_created || o->values[i].yields);
        if (!o->is_created)
            continue;
        CHECK(!o->is_deleted && text_is_utf8(o->name, strlen(o->name)));
        CHECK(o->kind == CLI_GROUP || (o->type && o->group->is_created));
        for (size_t i = 0; i < o->value_count; i++) {
            const char *item = o->values[i].item;
            CHECK(text_is_utf8(item, strlen(item)) && !strchr(item, '=') == o->values[i].is_unset);
        }
        for (size_t i = 0; i < o->link_count; i++)
            CHECK(o->links[i].provider->group == o->group &&
                  (i > 0 || !o->links[i].is_alternative));
    }
}

/* Returns the number of names, or -1 if the file is refused. */
static long read_file(const void *data, size_t size)
{
    struct cli cli = {};
    _cleanup_(wanted_fini) struct wanted w = wanted_begin(&cli);
    if (wanted_add_file(&w, "file", data, size) != 0 || wanted_finish(&w) != 0)
        return -1;
    check_objects(w.groups);
    check_objects(w.resources);
    return (long)(map_count(w.groups) + map_count(w.resources));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static FILE *nowhere;
    FILE *errors = stderr;
    _cleanup_(buffer_fini) struct buffer unix_file = {};
    _cleanup_(buffer_fini) struct buffer windows_file = {};
    nowhere = nowhere ? nowhere : fopen("/dev/null", "we");
    CHECK(nowhere);
    buffer_printf(&unix_file, "#\n");
    buffer_append(&unix_file, data, size);
    buffer_printf(&unix_file, "\n# end\n");
    buffer_printf(&windows_file, "\xef\xbb\xbf");
    for (size_t i = 0; i < unix_file.size; i++) {
        buffer_append(&windows_file, "\r", unix_file.data[i] == '\n');
        buffer_append(&windows_file, &unix_file.data[i], 1);
    }
    CHECK(!buffer_failed(&unix_file) && !buffer_failed(&windows_file));

    stderr = nowhere;
    read_file(data, size);
    CHECK(read_file(unix_file.data, unix_file.size) ==
          read_file(windows_file.data, windows_file.size));
    stderr = errors;
    return 0;
}
