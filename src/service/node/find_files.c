/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "base/json_text.h"
#include "service/node/node_work.h"

/* A hung file system keeps a thread after the asker has given up. Repeated checks must not use up
 * all threads. */
#define MAX_SEARCHES 32

static bool is_path_within(const char *path, const char *folder)
{
    size_t length = strlen(folder);
    while (length > 0 && folder[length - 1] == '/')
        length--;
    return length > 0 && strncmp(path, folder, length) == 0 &&
           (path[length] == '/' || !path[length]);
}

static bool is_provided_path(const char *path, const json_t *provided)
{
    for (size_t i = 0; i < json_array_size(provided); i++) {
        const char *folder = json_string_value(json_array_get(provided, i));
        if (folder && is_path_within(path, folder))
            return true;
    }
    return false;
}

static enum file_presence presence_of_path(const char *path, const json_t *provided)
{
    if (is_provided_path(path, provided))
        return PRESENCE_SKIPPED;
    _cleanup_free_ char *real = realpath(path, NULL);
    if (!real)
        return errno == ENOENT || errno == ENOTDIR ? PRESENCE_MISSING : PRESENCE_UNKNOWN;
    return is_provided_path(real, provided) ? PRESENCE_SKIPPED : PRESENCE_FOUND;
}

static enum file_presence presence_of_agent(const char *agent, const struct options *o)
{
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    switch (agent_find(&(struct agent_options){.ocf_path = o->ocf_path}, agent, &path, &obstacle)) {
    case 0:
    case -EACCES: /* Pacemaker runs agents that ClusPort would refuse */
        return PRESENCE_FOUND;
    case -ENOENT:
        return PRESENCE_MISSING;
    case -EINVAL:
        return PRESENCE_SKIPPED;
    default:
        return PRESENCE_UNKNOWN;
    }
}

uint32_t find_files(const struct node_question *q, struct buffer *answer)
{
    static atomic_uint searches;
    json_auto_t *question = NULL;
    const int r = json_text_parse(q->input, q->input_size, NULL, &question);
    if (r < 0)
        return error_from_errno(r);
    const json_t *names = json_object_get(question, "names");
    const json_t *provided = json_object_get(question, "provided");
    const bool has_room = atomic_fetch_add(&searches, 1) < MAX_SEARCHES;
    for (size_t i = 0; has_room && i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const uint8_t presence = (uint8_t)(!name          ? PRESENCE_UNKNOWN
                                           : *name == '/' ? presence_of_path(name, provided)
                                                          : presence_of_agent(name, q->options));
        buffer_append(answer, &presence, 1);
    }
    atomic_fetch_sub(&searches, 1);
    return has_room ? ERR_SUCCESS : ERR_NOT_ENOUGH_QUOTA;
}
