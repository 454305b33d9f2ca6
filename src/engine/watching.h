/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_WATCHING_H
#define ENGINE_WATCHING_H

#include "model/model.h"

/* This private property of the cluster selects the resources that are recovered as soon as
 * something they rely on is gone. It is "all", "none", or a list of their names or those of their
 * groups, as shell_words.h reads them. */
#define WATCH_RESOURCES "WatchResources"

enum watching {
    WATCHING_DEFAULT,  /* the property is absent or empty, so the engine decides */
    WATCHING_SELECTED, /* "all", or the list has the resource */
    WATCHING_LEFT_OUT, /* the list lacks the resource */
    WATCHING_NONE,
};

enum watching watching_of(const struct model *m, const char *resource_id);

#endif
