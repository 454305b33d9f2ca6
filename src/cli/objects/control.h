/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_CONTROL_H
#define CLI_OBJECTS_CONTROL_H

#include <clusapi.h>

/* `handle` is of the kind of object that the code is for. */

DWORD send_control(void *handle, DWORD code, void *input, DWORD input_size);
/* Returns the malloc'ed answer to a code without input. On failure it returns NULL and sets
 * *ret_error. */
void *ask_object(void *handle, DWORD code, DWORD *ret_size, DWORD *ret_error);

#endif
