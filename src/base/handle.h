/* SPDX-License-Identifier: MIT */
#ifndef BASE_HANDLE_H
#define BASE_HANDLE_H

#include <stdint.h>

#include "base/macro.h"

/* A handle table. A handle is a slot, a generation and a kind in one 64-bit word; a stale, wrong or
 * invented handle is not found and never reaches another object. Objects are reference-counted: the
 * handle holds one reference, each successful handle_acquire() adds one, and release() is called
 * without a lock when the last is gone. Thread-safe; handle_acquire() and handle_unref() take no
 * lock. */

typedef uint64_t handle_t; /* 0 is no handle; the lowest bits are never all ones */

struct handle_table;

/* The first member of every object in a table. */
struct handle_object {
    void (*release)(struct handle_object *o);
    int64_t references; /* changed only by handle.c */
    uint16_t kind;
};

struct handle_table *handle_table_create(uint32_t max); /* max: open handles at a time */
/* Makes sure that no handle of the new table t is equal to one of `before`, which must not be
 * destroyed while the new table exists. */
void handle_table_follow(struct handle_table *t, struct handle_table *before);
/* Removes and releases the remaining objects. Accepts NULL. */
void handle_table_destroy(struct handle_table *t);

/* Adds an object, which the table owns from then on. Returns 0 and *ret_handle, -ENOMEM or
 * -ENOSPC. */
int handle_insert(struct handle_table *t, struct handle_object *o, uint16_t kind,
                  void (*release)(struct handle_object *o), handle_t *ret_handle);
/* Returns the object of an open handle of this kind (0: of any kind), or NULL. The caller then
 * calls handle_unref(). */
struct handle_object *handle_acquire(struct handle_table *t, handle_t h, uint16_t kind);
/* Closes the handle and passes its reference to the caller. Returns NULL as handle_acquire()
 * does. */
struct handle_object *handle_remove(struct handle_table *t, handle_t h, uint16_t kind);
struct handle_object *handle_ref(struct handle_object *o);
void handle_unref(struct handle_object *o); /* accepts NULL */

#endif
