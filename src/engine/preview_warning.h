/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_ENGINE_PREVIEW_WARNING_H
#define CLUSPORT_ENGINE_PREVIEW_WARNING_H

#include "base/buffer.h"

/* Adds a warning to those in the JSON of a preview, which has no final NUL. Does nothing for NULL.
 * Returns 0 or a negative errno. */
int preview_add_warning(struct buffer *preview, const char *warning);

#endif
