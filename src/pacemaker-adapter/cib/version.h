/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_VERSION_H
#define PACEMAKER_ADAPTER_CIB_VERSION_H

#include "pacemaker-adapter/cib/xml.h"

/* The version of a configuration. Pacemaker increments `epoch` with each change of it. */
struct cib_version {
    int64_t admin_epoch, epoch;
};

static inline struct cib_version cib_version_of(const xmlNode *cib)
{
    return (struct cib_version){cib_number(cib_attribute(cib, "admin_epoch"), 0),
                                cib_number(cib_attribute(cib, "epoch"), 0)};
}

/* Returns how often the configuration has changed since that version. It is negative for an older
 * configuration. */
static inline int64_t cib_changes_since(const xmlNode *cib, struct cib_version then)
{
    const struct cib_version now = cib_version_of(cib);
    return now.admin_epoch == then.admin_epoch ? now.epoch - then.epoch : INT64_MAX;
}

#endif
