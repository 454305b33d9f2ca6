/* SPDX-License-Identifier: MIT */
#ifndef LIB_DESCRIPTOR_SIZE_H
#define LIB_DESCRIPTOR_SIZE_H

#include <stdint.h>

/* Computes the size of a self-relative security descriptor ([MS-DTYP] 2.4.6) from the offsets and
 * sizes in it, because the API has no parameter for the size. Returns false if the descriptor is
 * invalid or larger than 64 KiB. */
bool descriptor_size(const void *descriptor, uint32_t *ret);

#endif
