/* SPDX-License-Identifier: MIT */
#include "service/node/device_writers.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <systemd/sd-login.h>

#include "base/macro.h"
#include "base/proc.h"
#include "base/text.h"

static bool does_process_use_file_system(pid_t pid, dev_t file_system)
{
    _cleanup_(globfree) glob_t links = {0};
    char pattern[64];
    struct statx file;

    snprintf(pattern, sizeof(pattern), "/proc/%d/{cwd,root,exe,fd/*}", (int)pid);
    glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &links);
    for (size_t i = 0; i < links.gl_pathc; i++)
        /* This reads only cached attributes, because the file may be on a dead server. */
        if (statx(AT_FDCWD, links.gl_pathv[i], AT_STATX_DONT_SYNC, STATX_TYPE, &file) == 0 &&
            makedev(file.stx_dev_major, file.stx_dev_minor) == file_system)
            return true;
    return false;
}

/* Some programs overwrite their environment, so the ancestors count too. The result is malloc'ed,
 * or NULL. */
static char *find_starting_instance(pid_t pid)
{
    for (struct proc_stat process; pid > 1 && proc_read_stat(pid, &process); pid = process.parent) {
        _cleanup_(buffer_fini) struct buffer environment = {0};
        if (proc_read_file(pid, "environ", &environment) < 0)
            continue;
        const char *instance = proc_find_variable(&environment, "OCF_RESOURCE_INSTANCE");
        if (instance)
            return strdup(instance);
    }
    return NULL;
}

static json_t *describe_device_writer(pid_t pid)
{
    _cleanup_free_ char *instance = find_starting_instance(pid), *unit = NULL;
    char name[DEVICE_HOLDER_SIZE];

    device_name_holder(pid, name);
    if (instance)
        text_make_utf8(instance);
    sd_pid_get_unit(pid, &unit);
    return json_pack("{s:s, s:s*, s:s*}", "name", name, "instance", instance, "unit", unit);
}

json_t *device_writers_describe(const struct device_openers *all, dev_t device, dev_t file_system,
                                const char *notes)
{
    json_auto_t *writers = json_array();

    for (size_t i = 0; i < all->count; i++) {
        const struct device_opener *o = &all->items[i];
        if (o->device != device || !o->writes || device_opener_is_accepted(o, notes) ||
            does_process_use_file_system(o->pid, file_system))
            continue;
        if (json_array_append_new(writers, describe_device_writer(o->pid)) < 0)
            return NULL;
    }
    return json_incref(writers);
}
