/* SPDX-License-Identifier: MIT */
#ifndef LIB_HANDLES_H
#define LIB_HANDLES_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "base/handle.h"

/* One table of the process contains all handles that the library returns. So the library recognizes
 * a handle of the wrong kind, even where the API declares only HANDLE. */

enum lib_handle_kind {
    LIB_HANDLE_ANY, /* for lib_handle_acquire() only */
    LIB_HANDLE_CLUSTER,
    LIB_HANDLE_NODE,
    LIB_HANDLE_GROUP,
    LIB_HANDLE_RESOURCE,
    LIB_HANDLE_NETWORK,
    LIB_HANDLE_NETINTERFACE,
    LIB_HANDLE_KEY,
    LIB_HANDLE_CLUSTER_ENUM,
    LIB_HANDLE_NODE_ENUM,
    LIB_HANDLE_GROUP_ENUM,
    LIB_HANDLE_RESOURCE_ENUM,
    LIB_HANDLE_TYPE_ENUM,
    LIB_HANDLE_NETWORK_ENUM,
    LIB_HANDLE_CLUSTER_ENUM_EX,
    LIB_HANDLE_NODE_ENUM_EX,
    LIB_HANDLE_GROUP_ENUM_EX,
    LIB_HANDLE_RESOURCE_ENUM_EX,
    LIB_HANDLE_GROUPSET,
    LIB_HANDLE_GROUPSET_ENUM,
    LIB_HANDLE_BATCH,
    LIB_HANDLE_BATCH_PORT,
    LIB_HANDLE_BATCH_NOTIFICATION,
    LIB_HANDLE_READ_BATCH,
    LIB_HANDLE_READ_BATCH_REPLY,
    LIB_HANDLE_PORT,
    LIB_HANDLE_THREAD,
    LIB_HANDLE_EVENT,
    LIB_HANDLE_SYNC, /* an event of CreateEvent(); LIB_HANDLE_EVENT is the event of a port */
};

/* After fork() the child has none of its parent's handles. Threads that the child does not have may
 * hold their locks, and the connections belong to the parent. So each file that keeps such data in
 * static variables resets these in the child. base/own_fd.h closes their descriptors. */
#define FORGET_AFTER_FORK(function)                                                                \
    __attribute__((constructor)) static void function##_after_fork(void)                           \
    {                                                                                              \
        pthread_atfork(NULL, NULL, function);                                                      \
    }

extern _Atomic(struct handle_table *) lib_table; /* NULL until there is a handle; never destroyed */

static inline void *lib_handle_pointer(handle_t h)
{
    return (void *)(uintptr_t)h;
}

static inline handle_t lib_handle_number(const void *handle)
{
    return (handle_t)(uintptr_t)handle;
}

/* Returns whether a handle is INVALID_HANDLE_VALUE. 32-bit callers and JNA write that as
 * 0x00000000ffffffff, which is never a handle either (handle.h). */
static inline bool lib_handle_is_minus_one(const void *handle)
{
    return lib_handle_number(handle) == UINT64_MAX || lib_handle_number(handle) == UINT32_MAX;
}

/* These functions work like those of handle.h, with the process's table and the API's pointers.
 * lib_handle_insert() returns 0, -ENOMEM or -ENOSPC. */
int lib_handle_insert(struct handle_object *o, enum lib_handle_kind kind,
                      void (*release)(struct handle_object *o), void **ret_handle);
static inline struct handle_object *lib_handle_acquire(const void *handle,
                                                       enum lib_handle_kind kind)
{
    struct handle_table *t = atomic_load_explicit(&lib_table, memory_order_acquire);
    return t ? handle_acquire(t, lib_handle_number(handle), (uint16_t)kind) : NULL;
}
static inline struct handle_object *lib_handle_remove(const void *handle, enum lib_handle_kind kind)
{
    struct handle_table *t = atomic_load_explicit(&lib_table, memory_order_acquire);
    return t ? handle_remove(t, lib_handle_number(handle), (uint16_t)kind) : NULL;
}

/* An object that a program can wait for. The objects of LIB_HANDLE_THREAD, _EVENT and _SYNC begin
 * with this struct. WaitForMultipleObjects holds a reference while it polls the descriptor. So the
 * end of a port's event first removes the handle, then makes the descriptor readable, and closes it
 * only in release(). CloseHandle ignores the handle of a port's event, because it belongs to the
 * port. */
struct lib_event {
    struct handle_object o;
    /* Returns a descriptor that is readable while the object is signalled, or -errno. */
    int (*fd)(struct lib_event *e);
    bool resets; /* a wait resets the object; its descriptor is then a non-blocking eventfd */
    /* Number of signals. It is counted before the descriptor becomes readable, so that a thread
     * that has waited also sees what the signalling thread wrote before. */
    atomic_uint signals;
};

#endif
