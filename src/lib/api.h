/* SPDX-License-Identifier: MIT */
#ifndef LIB_API_H
#define LIB_API_H

#include "clusapi.h"
#include "lib/object.h"
#include "rpc/rpc_interface.h"
#include "windows/last_error.h"

/* Common parts of the API functions. An API function that returns its error returns the result of
 * these functions. The others end with api_handle(), api_state() or api_bool(), which set the last
 * error and return NULL, -1 or FALSE. */

void *api_handle(DWORD error, void *handle);
int api_state(DWORD error, uint32_t state);
BOOL api_bool(DWORD error);

/* Calls an operation of MS-CMRP for the handle's object, and fills in the operation's context
 * handles. The results are in `a` and `arena`. */
DWORD api_call(const void *handle, enum lib_handle_kind kind, const struct rpc_op *op, void *a,
               struct rpc_arena *arena);
DWORD api_call_with(const void *handle, enum lib_handle_kind kind, const void *other,
                    enum lib_handle_kind other_kind, const struct rpc_op *op, void *a,
                    struct rpc_arena *arena);

/* Converts a caller's text, and stores it in the arena. Returns ERROR_INVALID_PARAMETER if the text
 * is NULL or too long, or ERROR_NO_UNICODE_TRANSLATION. */
DWORD api_text(LPCWSTR text, char **ret, struct rpc_arena *arena);

/* Limit for the size of a registry value with the caller's WCHARs. The library refuses a larger
 * value without copying it. */
#define API_MAX_VALUE ((1u << 20) / 2 * sizeof(WCHAR))
/* Sets the reason for such a value, and returns the error code. */
DWORD api_refuse_large_value(void);

/* Reads the ids of the objects in a caller's list. All of them must belong to the first handle's
 * cluster. */
DWORD api_read_ids(const void *handle, enum lib_handle_kind kind, void *const *list, DWORD count,
                   enum lib_handle_kind listed_kind, struct rpc_texts *ret,
                   struct rpc_arena *arena);

/* Returns which part of the desired access the service grants. api_open() takes this access, or 0
 * if the API function has no such parameter. */
DWORD api_grant(const void *cluster, DWORD desired, DWORD *ret_access);
DWORD api_open(const void *cluster, enum lib_handle_kind kind, LPCWSTR name, DWORD access,
               void **ret_handle);
DWORD api_open_cluster_of(const void *handle, enum lib_handle_kind kind, void **ret_handle);

/* Copies two texts to the caller, the second even if the first does not fit. Both sizes may be the
 * same variable. */
DWORD api_copy_two_texts(const char *first, LPWSTR first_buffer, LPDWORD first_cch,
                         const char *second, LPWSTR second_buffer, LPDWORD second_cch);

/* Implements the control functions of all families. type_name is NULL except for a resource type,
 * which has the handle of its cluster. The sizes are in bytes, with the caller's WCHARs. If the
 * buffer is too small, the function returns ERROR_MORE_DATA and the required size, and writes
 * nothing to the buffer. */
DWORD api_control(const void *handle, enum lib_handle_kind kind, LPCWSTR type_name,
                  const void *host_node, DWORD code, const void *in, DWORD in_size, void *out,
                  DWORD out_size, DWORD *ret_size);
/* Runs a control code without input, and returns the answer in the form of the wire. */
DWORD api_read_control(struct api_object *o, const char *type_name, DWORD code,
                       struct rpc_arena *arena, struct rpc_bytes *ret);
/* Appends the caller's property list, which may have no bytes, in the form of the wire. */
DWORD api_property_list(const void *list, DWORD size, struct buffer *out);

/* ---- enumerations of all families ---- */

/* Creates an enumeration of names, which it copies. */
DWORD enumeration_create(const struct rpc_enum_list *list, enum lib_handle_kind kind,
                         void **ret_handle);
/* An enumeration of items is created, gets up to `max` items, and then a handle. enumeration_new()
 * returns NULL if out of memory. */
struct enumeration;
struct enumeration *enumeration_new(uint32_t max);
DWORD enumeration_add(struct enumeration *e, uint32_t type, const void *data, size_t size);
DWORD enumeration_open(struct enumeration **e, enum lib_handle_kind kind, void **ret_handle);
void enumeration_destroyp(struct enumeration **e);
/* Returns the number of entries. For an invalid handle it returns 0, with ERROR_INVALID_HANDLE as
 * the last error. */
DWORD enumeration_count(const void *handle, enum lib_handle_kind kind);
DWORD enumeration_get(const void *handle, enum lib_handle_kind kind, DWORD index, LPDWORD type,
                      LPWSTR name, LPDWORD cch);
/* Copies an item. On input *size is the size of the buffer `item` in bytes, and on output the
 * item's size. Returns ERROR_MORE_DATA and writes nothing if the buffer is too small. */
DWORD enumeration_get_item(const void *handle, enum lib_handle_kind kind, DWORD index, void *item,
                           LPDWORD size);
DWORD enumeration_close(const void *handle, enum lib_handle_kind kind);

/* ---- answer to a registry batch, which a program reads command by command ---- */

/* Creates an answer from `data`, which has the format of src/change/registry_batch.h. Returns
 * ERROR_INVALID_DATA or ERROR_NOT_ENOUGH_MEMORY on failure. */
DWORD registry_answer_create(const void *data, size_t size, enum lib_handle_kind kind,
                             void **ret_handle);
DWORD registry_answer_next(const void *handle, enum lib_handle_kind kind,
                           CLUSTER_READ_BATCH_COMMAND *ret);
DWORD registry_answer_close(const void *handle, enum lib_handle_kind kind);

/* Returns when a move must be answered with ERROR_IO_PENDING, before its call times out. */
unsigned api_longest_move_wait_ms(const struct session *s);

#endif
