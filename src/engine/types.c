/* SPDX-License-Identifier: MIT */
#include "engine/types.h"

#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "agent/agent.h"
#include "base/error.h"
#include "base/json_text.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/paths.h"
#include "base/safe_path.h"
#include "base/text.h"
#include "model/type_format.h"

/* Reads the definition files, NAME.json, with one resource type each. A type whose file is gone
 * stays in the cluster, because resources may still use it. */

#define SUFFIX ".json"
/* A definition with its mistakes must fit into one command, which goes to the other nodes. */
#define MAX_FILE_MIB 1
#define MAX_MISTAKES 100

struct type_reporting {
    const struct engine_options *options;
    void (*report)(void *engine, const struct model_command *in);
    void *engine;
    struct map *seen; /* names of the types read so far */
};

static int is_visible_file(const struct dirent *e)
{
    return e->d_name[0] != '.' && e->d_type != DT_DIR;
}

static const char *find_file_suffix(const struct dirent *e)
{
    return strrchr(e->d_name, '.') ?: "";
}

/* The first file of a type wins, and a stray copy "web.JSON" must not replace "web.json". */
static int compare_type_files(const struct dirent **a, const struct dirent **b)
{
    return (strcmp(find_file_suffix(*a), SUFFIX) != 0) - (strcmp(find_file_suffix(*b), SUFFIX) != 0)
               ?: alphasort(a, b);
}

/* Returns whether the name has the form of an agent's. The agent itself may be installed later. */
static bool is_agent_name(const struct engine_options *o, const char *agent)
{
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    return strcmp(agent, "systemd:") == 0 ||
           agent_find(&(struct agent_options){.ocf_path = o->ocf_path}, agent, &path, &obstacle) !=
               -EINVAL;
}

static bool is_printable_name(const char *name)
{
    const char *c = name;
    while ((unsigned char)*c >= ' ' && *c != 0x7f)
        c++;
    return *name && !*c;
}

struct type_mistakes {
    const char *path;
    json_t *texts;
};

static void on_type_mistake(void *context, unsigned line, const char *text)
{
    const struct type_mistakes *m = context;
    if (json_array_size(m->texts) >= MAX_MISTAKES)
        return;
    _cleanup_free_ char *whole = text_format("%s:%u: %s", m->path, line, text);
    log_warning("type_file_mistake path=%s line=%u reason=%s", log_quote(m->path), line,
                log_quote(text));
    json_array_append_new(m->texts, json_string(whole ? whole : text));
}

/* Adds the file's mistakes to the definition, for `clusport type show`. A file with mistakes is
 * used as far as possible. */
static int add_type_mistakes(const char *path, json_t *root, const struct json_text_lines *lines)
{
    const struct type_mistakes m = {.path = path, .texts = json_array()};
    type_format_check(root, lines, on_type_mistake, (void *)&m);
    json_object_del(root, "mistakes");
    if (json_array_size(m.texts) > 0)
        return json_object_set_new(root, "mistakes", m.texts);
    json_decref(m.texts);
    return m.texts ? 0 : -1;
}

/* Looks at all fields, because their names are not corrected yet. Checking such a list would take
 * long, and no resource could store it. */
static bool has_overlong_list(json_t *root)
{
    const char *name;
    const json_t *field;
    json_object_foreach (root, name, field) {
        if (MAX(json_array_size(field), json_object_size(field)) > PROPERTY_LIST_MAX)
            return true;
    }
    return false;
}

/* Reads a definition in a canonical form, so that an edit of its layout is no change. Leaves *ret
 * NULL for a bad file. Returns 0 or -ENOMEM. */
static int read_type_file(const struct engine_options *o, const char *path, char **ret,
                          json_t **ret_root)
{
    struct json_text_error error = {0};
    _cleanup_(json_text_lines_fini) struct json_text_lines lines = {0};
    json_auto_t *root = NULL;
    struct stat file;

    if (stat(path, &file) == 0 && file.st_size > MAX_FILE_MIB << 20) {
        log_error("type_file_bad path=%s reason=\"the file is larger than %d MiB\"",
                  log_quote(path), MAX_FILE_MIB);
        return 0;
    }
    int r = json_text_read(path, &error, &root, &lines);
    if (r == -ENOMEM)
        return r;
    if (r < 0) {
        log_error("type_file_bad path=%s line=%u reason=%s", log_quote(path), error.line,
                  log_quote(r == -EBADMSG ? error.reason : strerror(-r)));
        return 0;
    }
    if (has_overlong_list(root)) {
        log_error("type_file_bad path=%s reason=\"a type has at most %d properties, and as many "
                  "parameters\"",
                  log_quote(path), PROPERTY_LIST_MAX);
        return 0;
    }
    if (add_type_mistakes(path, root, &lines) < 0 || type_format_correct(root) < 0)
        return -ENOMEM;
    if (!json_is_string(json_object_get(root, "name")) ||
        !json_is_string(json_object_get(root, "agent"))) {
        log_error("type_file_bad path=%s reason=\"a name and an agent are needed\"",
                  log_quote(path));
        return 0;
    }
    if (!is_printable_name(json_string_value(json_object_get(root, "name")))) {
        log_error("type_file_bad path=%s reason=\"the name is empty or has a control character\"",
                  log_quote(path));
        return 0;
    }
    if (!is_agent_name(o, json_string_value(json_object_get(root, "agent")))) {
        log_error("type_file_bad path=%s reason=\"the agent is not ocf:PROVIDER:NAME or "
                  "systemd:UNIT\"",
                  log_quote(path));
        return 0;
    }
    r = agent_add_secrets(&(struct agent_options){.ocf_path = o->ocf_path}, root);
    *ret = r == 0 ? json_dumps(root, JSON_COMPACT) : NULL;
    if (!*ret)
        return -ENOMEM;
    *ret_root = TAKE_PTR(root);
    return 0;
}

static int report_type_file(const struct type_reporting *r, const char *path)
{
    _cleanup_free_ char *why = NULL;
    if (safe_path_check(path, &why) == -EPERM) {
        log_error("type_file_ignored path=%s reason=%s", log_quote(path),
                  log_quote(why ? why : ""));
        return 0;
    }
    json_auto_t *root = NULL;
    _cleanup_free_ char *text = NULL;
    const struct resource_type *present;
    const char *name;
    int error = read_type_file(r->options, path, &text, &root);

    if (!text)
        return error;
    name = json_string_value(json_object_get(root, "name"));
    error = map_put(r->seen, name, r->seen);
    if (error == -EEXIST) {
        log_debug("type_file_hidden path=%s type=%s", log_quote(path), log_quote(name));
        return 0;
    }
    if (error < 0)
        return error;
    present = model_resource_type(r->options->model, name);
    if (present && present->definition && strcmp(present->definition, text) == 0)
        return 0;
    r->report(r->engine,
              &(struct model_command){
                  .kind = COMMAND_DEFINE_TYPE, .name = name, .data = text, .size = strlen(text)});
    return 0;
}

static int report_type_folder(const struct type_reporting *r, const char *folder)
{
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_visible_file, compare_type_files), error = 0;

    if (count < 0 && errno == ENOMEM)
        return -ENOMEM;
    if (count < 0) {
        log_warning("types_unreadable path=%s error=%s", log_quote(folder),
                    log_quote(strerror(errno)));
        return 0;
    }
    for (int i = 0; i < count; i++) {
        _cleanup_free_ char *path =
            error == 0 ? text_format("%s/%s", folder, entries[i]->d_name) : NULL;

        if (path && strcasecmp(find_file_suffix(entries[i]), SUFFIX) != 0)
            log_info("type_file_skipped path=%s reason=\"the name does not end in " SUFFIX "\"",
                     log_quote(path));
        else if (error == 0)
            error = path ? report_type_file(r, path) : -ENOMEM;
        free(entries[i]);
    }
    free(entries);
    return error;
}

int types_report(const struct engine_options *o,
                 void (*report)(void *engine, const struct model_command *in), void *engine)
{
    _cleanup_(map_destroyp) struct map *seen = map_create();
    const struct type_reporting r = {
        .options = o, .report = report, .engine = engine, .seen = seen};
    int error = seen ? 0 : -ENOMEM;

    for (const char *at = o->types_path ? o->types_path : DEFAULT_TYPES_PATH; error == 0 && *at;) {
        size_t length = strcspn(at, ":");
        _cleanup_free_ char *folder = strndup(at, length);

        /* The first folder that defines a type wins, as with programs on a PATH. */
        error = !folder ? -ENOMEM : length > 0 ? report_type_folder(&r, folder) : 0;
        at += length + (at[length] == ':');
    }
    return error;
}

json_t *types_describe_agent(const char *ocf_path, const char *spec)
{
    const struct agent_options agents = {.ocf_path = ocf_path};
    json_auto_t *definition = json_pack("{s:s, s:s}", "name", spec, "agent", spec);
    if (!definition || agent_add_secrets(&agents, definition) < 0)
        return NULL;
    return json_incref(definition);
}

uint32_t types_define_agent(const struct engine_options *o, const char *spec,
                            void (*report)(void *engine, const struct model_command *in),
                            void *engine)
{
    if (!spec || model_resource_type(o->model, spec))
        return ERR_SUCCESS;
    const struct agent_options agents = {.ocf_path = o->ocf_path};
    _cleanup_free_ char *path = NULL, *reason = NULL;
    int r = agent_find(&agents, spec, &path, &reason);
    if (reason)
        o->host.explain(o->host.context, reason);
    if (r < 0)
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    json_auto_t *definition = types_describe_agent(o->ocf_path, spec);
    _cleanup_free_ char *text = definition ? json_dumps(definition, JSON_COMPACT) : NULL;
    if (!text)
        return ERR_NOT_ENOUGH_MEMORY;
    report(engine,
           &(struct model_command){
               .kind = COMMAND_DEFINE_TYPE, .name = spec, .data = text, .size = strlen(text)});
    return ERR_SUCCESS;
}
