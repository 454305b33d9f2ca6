/* SPDX-License-Identifier: MIT */
#include "model/model.h" /* before GLib, which replaces MIN and MAX */

#include "replay/secrets.h"

#include <glob.h>
#include <string.h>

#include "base/json_text.h"
#include "base/paths.h"
#include "base/secret_value.h"
#include "base/shell_words.h"
#include "base/type_secrets.h"
#include "engine/types.h"
#include "pacemaker-adapter/json_fields.h"

/* ---- the parameters that types and agents mark ---- */

static void add_secret_mark(struct secrets *s, const char *agent, const char *parameter)
{
    g_hash_table_add(s->marks, g_strconcat(agent, " ", parameter, NULL));
}

static void add_marks_of_type(struct secrets *s, const json_t *definition)
{
    _cleanup_(map_destroyp) struct map *names = type_secrets_read(definition);
    if (!names)
        abort();
    for (const struct map_entry *e = map_first(names); e; e = map_next(names, e))
        add_secret_mark(s, json_text_field(definition, "agent"), e->key);
}

static void add_marks_of_installed_types(struct secrets *s)
{
    glob_t files;
    if (glob(DEFAULT_TYPES_PATH "/*.[jJ][sS][oO][nN]", 0, NULL, &files) != 0)
        return;
    for (size_t i = 0; i < files.gl_pathc; i++) {
        json_auto_t *definition = NULL;
        if (json_text_read(files.gl_pathv[i], &(struct json_text_error){0}, &definition, NULL) == 0)
            add_marks_of_type(s, definition);
    }
    globfree(&files);
}

static void add_marks_of_agent(struct secrets *s, const char *agent)
{
    if (!g_hash_table_add(s->agents, g_strdup(agent)))
        return;
    json_auto_t *definition = json_must(types_describe_agent(NULL, agent));
    add_marks_of_type(s, definition);
}

static bool is_marked_parameter(struct secrets *s, const xmlNode *pair, const char *name)
{
    if (!cib_is(pair->parent, "instance_attributes"))
        return false;
    const xmlNode *resource = pair->parent->parent;
    const char *provider = cib_attribute(resource, "provider");
    const char *type = cib_attribute(resource, "type");
    if (!provider || !type)
        return false;
    g_autofree char *agent = g_strconcat("ocf:", provider, ":", type, NULL);
    g_autofree char *mark = g_strconcat(agent, " ", name, NULL);
    add_marks_of_agent(s, agent);
    return g_hash_table_contains(s->marks, mark);
}

/* ---- their values ---- */

static void add_secret_string(struct secrets *s, const char *string)
{
    char *interned = (char *)g_intern_string(string);
    if (g_hash_table_add(s->known, interned))
        g_ptr_array_add(s->values, interned);
}

/* A list is quoted as for a shell, and an agent prints its items without the quotes. */
static void add_secret_value(struct secrets *s, const char *value)
{
    _cleanup_(buffer_fini) struct buffer words = {0};
    add_secret_string(s, value);
    if (shell_words_split(value, &words) < 0)
        return;
    for (size_t at = 0; at < words.size; at += strlen((char *)words.data + at) + 1)
        add_secret_string(s, (char *)words.data + at);
}

static void add_inner_passwords(struct secrets *s, const char *value)
{
    size_t from = 0, size;
    for (const char *found; (found = secret_find_in_value(value, from, &size));) {
        g_autofree char *password = g_strndup(found, size);
        add_secret_string(s, password);
        add_secret_string(s, g_strstrip(g_strdelimit(password, SECRET_SEPARATORS, ' ')));
        from = (size_t)(found - value) + size;
    }
    from = 0;
    for (const char *found; (found = secret_find_in_url(value, from, &size));) {
        g_autofree char *userinfo = g_strndup(found, size);
        const char *colon = strchr(userinfo, ':');
        add_secret_string(s, colon ? colon + 1 : userinfo);
        from = (size_t)(found - value) + size;
    }
}

void secrets_learn(struct secrets *s, const xmlNode *element)
{
    CIB_FOREACH (child, element, NULL) {
        const char *name = cib_attribute(child, "name"), *value = cib_attribute(child, "value");
        if (!name || !value)
            secrets_learn(s, child);
        else if (name_is_secret(name) || is_marked_parameter(s, child, name))
            add_secret_value(s, value);
        else
            add_inner_passwords(s, value);
    }
}

struct secrets *secrets_create(void)
{
    struct secrets *s = g_new(struct secrets, 1);
    *s = (struct secrets){.values = g_ptr_array_new(),
                          .known = g_hash_table_new(NULL, NULL),
                          .agents = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
                          .marks = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    /* Reports are also read on machines without the service and its types. */
    add_secret_mark(s, "ocf:clusport:generic-application", "environment");
    add_marks_of_installed_types(s);
    return s;
}

void secrets_destroy(struct secrets *s)
{
    g_ptr_array_unref(s->values);
    g_hash_table_destroy(s->known);
    g_hash_table_destroy(s->agents);
    g_hash_table_destroy(s->marks);
    g_free(s);
}
