/* SPDX-License-Identifier: MIT */
#include "agent/source.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#include "agent/ocf_program.h"
#include "base/buffer.h"
#include "base/macro.h"
#include "base/text.h"
#include "catalog/stock_agents.h"
#include "model/disk.h"

#define MAX_PROGRAM_SIZE ((size_t)1 << 20)
#define STOCK_LIBRARIES "/usr/lib/ocf/lib/heartbeat/*"
#define VARIABLE_PREFIX "OCF_RESKEY_"

/* A compiled agent has its metadata among NULs. Each change of a parameter reads its agent, so the
 * loop has a form that the compiler vectorizes. */
static void replace_nuls(uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i++)
        data[i] = data[i] ? data[i] : '\n';
}

/* Appends the file to the text. */
static int read_agent_file(const char *path, struct buffer *ret)
{
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : 1;

    while (n > 0 && ret->size < MAX_PROGRAM_SIZE) {
        if (buffer_reserve(ret, 64 << 10) < 0)
            return -ENOMEM;
        n = read(fd, ret->data + ret->size, 64 << 10);
        ret->size += n > 0 ? (size_t)n : 0;
    }
    if (n < 0)
        return -errno;
    replace_nuls(ret->data, ret->size);
    return buffer_append(ret, "", 1);
}

int agent_source_read(const struct agent_options *options, const json_t *definition,
                      struct buffer *ret)
{
    const char *agent = json_string_value(json_object_get(definition, "agent"));
    _cleanup_free_ char *path = NULL, *obstacle = NULL;

    if (!agent || strncmp(agent, "ocf:", 4) != 0)
        return 0;
    int r = ocf_find_program(options->ocf_path, agent + 4, &path, &obstacle);
    if (r == 0)
        r = read_agent_file(path, ret);
    if (r < 0)
        buffer_clear(ret);
    return r == -ENOMEM ? r : 0;
}

/* ---- the parameters that a stock agent reads ---- */

static int append_included_libraries(struct buffer *text)
{
    _cleanup_(globfree) glob_t files = {0};
    if (glob(STOCK_LIBRARIES, 0, NULL, &files) == GLOB_NOSPACE)
        return -ENOMEM;
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *path = files.gl_pathv[i];
        if (!strstr((const char *)text->data, strrchr(path, '/')))
            continue;
        const int r = read_agent_file(path, text);
        if (r < 0)
            return r;
    }
    return 0;
}

int stock_source_read(const struct agent_options *options, const json_t *definition,
                      struct stock_source *s)
{
    const char *agent = json_string_value(json_object_get(definition, "agent"));
    if (!agent || !stock_agent_has_provider(agent))
        return 0;
    int r = agent_source_read(options, definition, &s->text);
    if (s->text.size == 0)
        return r;
    const char *own = (const char *)s->text.data;
    const bool is_shell = strstr(own, "ocf-shellfuncs") != NULL;
    const bool is_wrapper = !strstr(own, "<resource-agent") && !strstr(own, "ocf.Agent(");
    s->builds_names = !is_shell || strstr(own, VARIABLE_PREFIX "$");
    r = append_included_libraries(&s->text);
    if (r < 0 || is_wrapper)
        buffer_clear(&s->text);
    return r == -ENOMEM ? r : 0;
}

static bool is_preceded_by(const char *text, const char *at, const char *prefix)
{
    const size_t length = strlen(prefix);
    return (size_t)(at - text) >= length && memcmp(at - length, prefix, length) == 0;
}

static bool continues_name(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* Returns false only if the agent neither declares nor reads a parameter of this name. */
static bool stock_source_may_read(const struct stock_source *s, const char *name)
{
    const char *text = (const char *)s->text.data;
    if (s->text.size == 0 || !*name)
        return true;
    for (const char *at = text; (at = strstr(at, name)); at++) {
        if (at == text || continues_name(at[strlen(name)]))
            continue;
        if (is_preceded_by(text, at, VARIABLE_PREFIX) ||
            is_preceded_by(text, at, "<parameter name=\""))
            return true;
        if (s->builds_names && !continues_name(at[-1]))
            return true;
    }
    return false;
}

/* Returns whether Pacemaker or its tools give a parameter of this name a meaning. */
static bool is_defined_by_pacemaker(const char *name)
{
    static const char *const prefixes[] = {"pcmk_", "trace_", "CRM_", "OCF_"};
    for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

bool stock_source_ignores(const struct stock_source *s, const json_t *definition, const char *name)
{
    const char *agent = json_string_value(json_object_get(definition, "agent"));
    if (!agent || is_defined_by_pacemaker(name))
        return false;
    if (text_equal(name, IGNORE_DISK_PATHS)) /* the cluster reads it, and no agent */
        return true;
    if (strncmp(agent, "systemd:", strlen("systemd:")) == 0)
        return strcmp(name, "unit") != 0;
    return !stock_source_may_read(s, name);
}

void stock_source_fini(struct stock_source *s)
{
    buffer_fini(&s->text);
}
