/* SPDX-License-Identifier: MIT */
#ifndef EVENT_NAME_LIST_H
#define EVENT_NAME_LIST_H

#include <stddef.h>

/* A list of the names that objects had at one time, by their ids. It never changes, so that the
 * ports of a web server's many streams can share one. */
struct name_list;

/* Copies `count` pairs of an id and a name, each with its NUL. Returns NULL without memory. */
struct name_list *name_list_create(const char *pairs, size_t size, size_t count);
struct name_list *name_list_ref(struct name_list *l);
/* These accept NULL as the list. */
void name_list_unref(struct name_list *l);
bool name_list_equals(const struct name_list *l, const char *pairs, size_t size);
const char *name_list_find(const struct name_list *l, const char *id); /* NULL if unknown */

#endif
