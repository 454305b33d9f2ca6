/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_PUSHED_CIB_H
#define PACEMAKER_ADAPTER_PREVIEW_PUSHED_CIB_H

#include <stddef.h>

#include <libxml/tree.h>

/* The CIB as it would be after the push of a file: the file's configuration with the live status.
 * The file is a <cib>, or only its <configuration>. */

struct pushed_cib {
    xmlDoc *doc;         /* NULL if the file has no configuration; the caller frees it */
    const char *refusal; /* then this says why */
    bool is_outdated;    /* the file has an earlier version than the live CIB */
};

struct pushed_cib pushed_cib_create(const xmlNode *live, const char *text, size_t size);

#endif
