/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_EMBEDDED_CREATE_OBJECTS_H
#define ENGINE_EMBEDDED_CREATE_OBJECTS_H

#include "engine/embedded/internal.h"

/* Carries out a CREATE_OBJECTS in one transaction, if its rehearsal succeeds. Returns as the
 * engine's request(). */
uint32_t embedded_create_objects(struct embedded *m, uint64_t number,
                                 const struct model_command *in);

#endif
