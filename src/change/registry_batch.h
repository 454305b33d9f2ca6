/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_REGISTRY_BATCH_H
#define CHANGE_REGISTRY_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"

/* A batch has many commands for the cluster's registry in one request or answer:
 * CLUSTER_REG_BATCH_UPDATE of [MS-CMRP] 2.2.3.17. */

/* Largest number of commands in a request. The service does nothing else while it carries them
 * out. */
#define REGISTRY_BATCH_MAX 4096

/* The type_name of the changes of a batch, which are one transaction. */
#define REGISTRY_BATCH_TYPE "batch"

/* The numbers are those of CLUSTER_REG_COMMAND. */
enum registry_command_kind {
    REGISTRY_SET_VALUE = 1,
    REGISTRY_CREATE_KEY = 2, /* creates or opens a key, whose values the next commands concern */
    REGISTRY_DELETE_KEY = 3,
    REGISTRY_DELETE_VALUE = 4,
    REGISTRY_VALUE_DELETED = 6, /* has the last data of a value, in a notification */
    REGISTRY_READ_KEY = 7,      /* opens a key, whose values the next commands read */
    REGISTRY_READ_VALUE = 8,
    REGISTRY_READ_ERROR = 9, /* only in an answer */
    REGISTRY_IF_EXISTS = 11,
    REGISTRY_IF_NOT_EXISTS = 12,
    REGISTRY_IF_EQUAL = 13,
    REGISTRY_IF_NOT_EQUAL = 14,
    REGISTRY_IF_GREATER = 15,
    REGISTRY_IF_LESS = 16,
    REGISTRY_IF_KEY_EXISTS = 17,
    REGISTRY_IF_KEY_NOT_EXISTS = 18,
};

struct registry_command {
    uint32_t kind;
    uint32_t type; /* REG_* type of the data; a Win32 code for READ_ERROR */
    const char *name;
    const void *data; /* in its wire format */
    size_t size;
};

/* The commands borrow their data from the decoded list, and own their names. */
struct registry_batch {
    struct registry_command *commands;
    size_t count;
};

/* Appends a command to a list, and before the first one the list's version. Returns 0, -EILSEQ or
 * -ENOMEM. */
int registry_batch_append(struct buffer *list, const struct registry_command *c);
/* Returns 0, -EBADMSG or -ENOMEM. */
int registry_batch_decode(const void *data, size_t size, struct registry_batch *ret);
void registry_batch_fini(struct registry_batch *b);

#endif
