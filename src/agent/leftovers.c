/* SPDX-License-Identifier: MIT */
#include "agent/leftovers.h"

#include <dirent.h>
#include <string.h>
#include <unistd.h>

#include "agent/operation.h"
#include "agent/output.h"
#include "agent/unit_order.h"
#include "base/guid.h"
#include "base/map.h"
#include "base/text.h"

struct leftovers {
    struct agent_runner *runner;
    struct map *deleted; /* its keys are the ids of resources */
    sd_event_source *pass;
};

/* Each deletion examines all files, so only the parts of a name with a GUID's first and last hyphen
 * are looked up. */
static bool names_deleted_resource(const struct leftovers *l, const char *name)
{
    constexpr size_t FIRST_HYPHEN = 8;
    constexpr size_t LAST_HYPHEN = 23;
    char id[GUID_TEXT_SIZE] = "";

    for (size_t left = strlen(name); left >= sizeof(id) - 1; left--, name++)
        if (name[FIRST_HYPHEN] == '-' && name[LAST_HYPHEN] == '-' &&
            map_get(l->deleted, memcpy(id, name, sizeof(id) - 1)))
            return true;
    return false;
}

/* Directories stay, because an agent may have mounted something there. So does output that a daemon
 * still writes: without a name nothing could limit its size. */
static void remove_leftovers_in(const struct leftovers *l, const char *directory, bool is_output)
{
    DIR *d = directory ? opendir(directory) : NULL;

    if (!d)
        return;
    for (const struct dirent *e; (e = readdir(d));)
        if (names_deleted_resource(l, e->d_name) &&
            !(is_output && output_has_writer(dirfd(d), e->d_name)))
            unlinkat(dirfd(d), e->d_name, 0);
    closedir(d);
}

static int on_leftovers_due(sd_event_source *, void *userdata)
{
    struct leftovers *l = userdata;
    const char *scratch = runner_scratch(l->runner);
    _cleanup_free_ char *output = text_format("%s/" OUTPUT_DIRECTORY, scratch);

    remove_leftovers_in(l, scratch, false);
    remove_leftovers_in(l, output, true);
    if (unit_order_release(l->deleted))
        systemd_reload(l->runner);
    for (const struct map_entry *e; (e = map_first(l->deleted));)
        map_remove(l->deleted, e->key);
    return 0;
}

void leftovers_remove_soon(struct leftovers *l, const char *resource_id)
{
    if (map_put(l->deleted, resource_id, l) == 0)
        sd_event_source_set_enabled(l->pass, SD_EVENT_ONESHOT);
}

struct leftovers *leftovers_create(struct agent_runner *r)
{
    struct leftovers *l = calloc(1, sizeof(*l));

    if (!l)
        return NULL;
    l->runner = r;
    l->deleted = map_create();
    if (l->deleted && sd_event_add_defer(runner_loop(r), &l->pass, on_leftovers_due, l) >= 0 &&
        sd_event_source_set_enabled(l->pass, SD_EVENT_OFF) >= 0)
        return l;
    leftovers_destroy(l);
    return NULL;
}

void leftovers_destroy(struct leftovers *l)
{
    if (!l)
        return;
    sd_event_source_disable_unref(l->pass);
    map_destroy(l->deleted);
    free(l);
}
