/* SPDX-License-Identifier: MIT */
#include "service/status.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/quote.h"
#include "base/text.h"
#include "service/load.h"
#include "service/state_folder.h"

static int set_status_field(json_t *line, const char *name, const char *value)
{
    return *value ? json_object_set_new(line, name, json_string(value)) : 0;
}

static json_t *make_status_line(const struct change *c)
{
    enum object_type type = change_kind_info(c->kind)->object;
    json_t *line = json_object();
    if (!line)
        return NULL;
    int r = set_status_field(line, "type", object_type_name(type));
    r |= set_status_field(line, "name", c->name);
    r |= set_status_field(line, "id", c->object_id);
    r |= set_status_field(line, "parent", c->parent_id);
    r |= set_status_field(line, "node", c->node_id);
    r |= set_status_field(line, "resource_type", type == OBJECT_RESOURCE ? c->type_name : "");
    if (c->new_value.kind == VALUE_NUMBER)
        r |= set_status_field(line, "state", object_state_name(type, c->new_value.number));
    if (c->detail_size > 0)
        r |= json_object_set_new(line, "detail", json_stringn(c->detail, c->detail_size));
    r |= json_object_set_new(line, "revision", json_integer((json_int_t)c->revision));
    if (r == 0)
        return line;
    json_decref(line);
    return NULL;
}

static int print_status_line(const struct change *c)
{
    if (change_kind_info(c->kind)->object == OBJECT_REGISTRY)
        return 0;
    json_t *line = make_status_line(c);
    char *text = line ? json_dumps(line, JSON_COMPACT) : NULL;
    json_decref(line);
    if (!text)
        return -ENOMEM;
    const size_t size = quote_for_terminal(NULL, 0, text, "") + 1;
    _cleanup_free_ char *safe = malloc(size);
    if (safe)
        quote_for_terminal(safe, size, text, "");
    int r = !safe ? -ENOMEM : printf("%s\n", safe) < 0 ? -errno : 0;
    free(text);
    return r;
}

/* A service checks the states that it has loaded. Here nothing does, so no resource may say
 * "being checked". */
static void accept_stored_states(struct model *m)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
        model_record_verified(m, e->value, true);
}

static int print_model_status(struct model *m, const struct options *)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    size_t count, at = 0;
    accept_stored_states(m);
    int r = model_snapshot(m, &records, &count);
    while (r == 0 && at < records.size) {
        struct change c;
        size_t size = change_size(records.data + at);
        r = change_decode(records.data + at, size, &c);
        if (r == 0)
            r = print_status_line(&c);
        at += size;
    }
    return r;
}

int status_print_with(const struct options *o,
                      int (*print)(struct model *m, const struct options *o))
{
    _cleanup_free_ char *path = text_format("%s/%s", o->state_dir, STATE_JOURNAL);
    _cleanup_free_ char *error = NULL, *damage = NULL;
    if (!path)
        return -ENOMEM;
    struct journal_options options = {.read_only = true};
    struct journal *journal = NULL;
    struct model *model = NULL;
    int r = journal_open(path, &options, &journal, &error);
    if (r == 0)
        r = load_model(journal, &model, &damage);
    if (r == 0)
        r = print(model, o);
    if (r == 0 && fflush(stdout) != 0)
        r = -errno;
    if (r < 0) {
        char line[2048], safe[sizeof(line)];
        snprintf(line, sizeof(line), "%s%s: %s", path, damage ? " is damaged" : "",
                 damage ? damage : strerror(-r));
        quote_for_terminal(safe, sizeof(safe), error ? error : line, "");
        fprintf(stderr, "clusportd: %s\n", safe);
    }
    model_destroy(model);
    journal_close(journal);
    return r;
}

int status_print(const struct options *o)
{
    return status_print_with(o, print_model_status);
}
