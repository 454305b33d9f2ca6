/* SPDX-License-Identifier: MIT */
#include "replication/corosync/group.h"

#include <dlfcn.h>
#include <errno.h>

#include "base/paths.h"
#include "base/text.h"

static int (*module_inspect)(struct group_view *ret);

int group_inspect(struct group_view *ret)
{
    return module_inspect ? module_inspect(ret) : -ENOTSUP;
}

int group_load(const char *path, const struct group_methods **ret, char **ret_error)
{
    path = path ? path : DEFAULT_GROUP_MODULE;
    /* The module is never unloaded, because libqb leaves handlers behind that run when the process
     * ends. */
    void *module = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (!module) {
        *ret_error = text_format("%s; install the package clusport-pacemaker", dlerror());
        return -ENOENT;
    }
    const struct group_methods *methods = dlsym(module, GROUP_MODULE_SYMBOL);
    if (!methods || methods->version != GROUP_VERSION) {
        *ret_error = text_format("%s has a different version; install clusport and "
                                 "clusport-pacemaker of the same version",
                                 path);
        return -ELIBBAD;
    }
    *(void **)&module_inspect = dlsym(module, "clusport_group_inspect");
    *ret = methods;
    return 0;
}
