/* SPDX-License-Identifier: MIT */
#ifndef BASE_FLAG_NAME_H
#define BASE_FLAG_NAME_H

#include <stdint.h>

/* Returns the name of a CLUSTER_CHANGE flag of version 1, such as "NODE_STATE", or NULL. */
const char *flag_name(uint32_t flag);

#endif
