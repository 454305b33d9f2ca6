/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SECURITY_DESCRIPTOR_H
#define SERVICE_SECURITY_DESCRIPTOR_H

#include <stdint.h>

#include "base/buffer.h"

/* Self-relative security descriptors ([MS-DTYP] 2.4.6) of registry keys. The service stores and
 * returns them, but access does not depend on them. */

enum descriptor_part { /* SECURITY_INFORMATION */
                       DESCRIPTOR_OWNER = 1,
                       DESCRIPTOR_GROUP = 2,
                       DESCRIPTOR_DACL = 4,
                       DESCRIPTOR_SACL = 8,
                       DESCRIPTOR_ALL = 15,
};

/* The descriptor of a key for which none was set: administrators may do everything, and all users
 * may read. */
extern const uint8_t security_descriptor_default[];
extern const size_t security_descriptor_default_size;

bool security_descriptor_is_valid(const void *data, size_t size);
/* Appends a descriptor with only these parts of a valid one. Returns 0 or -ENOMEM. */
int security_descriptor_choose(const void *data, size_t size, uint32_t parts, struct buffer *out);
/* Appends a descriptor with `parts` from the new one and the rest from the old one. Both must be
 * valid. Returns 0 or -ENOMEM. */
int security_descriptor_merge(const void *old_data, size_t old_size, const void *new_data,
                              size_t new_size, uint32_t parts, struct buffer *out);

#endif
