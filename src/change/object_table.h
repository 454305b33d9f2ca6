/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_OBJECT_TABLE_H
#define CHANGE_OBJECT_TABLE_H

#include "change/change.h"
#include "change/property_list.h"

/* The answer of ClusportReadObjects(). Its strings are the same on the wire as in the program, and
 * clusport.h describes them. */

/* The numbers are those of CLUSPORT_PART. */
enum object_part {
    PART_NAME = 1,
    PART_ID,
    PART_STATE,
    PART_OWNER,
    PART_GROUP,
    PART_TYPE,
    PART_DETAIL,
    PART_REAL_TYPE,
    PART_PERSISTENT_STATE,
    PART_STATUS_INFORMATION,
    PART_LAST_CHECK,
    PART_EXPRESSION,
    PART_GROUP_ID, /* of a resource; only the library asks for it */
    PART_TO_ONLINE,
    PART_TO_OFFLINE,
    PART_PARENT_ID,
    PART_NODE_ID,
    PART_ROLE,
    PART_STRING_END,
    PART_FIRST_LIST = 32,
    PART_RESOURCES = PART_FIRST_LIST,
    PART_PROVIDERS,
    PART_PROVIDER_SETS,
    PART_COMMON,
    PART_READ_ONLY,
    PART_PRIVATE,
    PART_SETTINGS,
    PART_VALUE,
    PART_PREFERRED_OWNERS,
    PART_EXCLUDED_NODES,
    PART_FAILURE,
    /* These have the properties of a snapshot, without secrets. Only the library asks for them. */
    PART_ANNOUNCED_COMMON,
    PART_ANNOUNCED_PRIVATE,
    PART_LIST_END,
};

/* Returns whether only states have this part. A service of 1.9.0 refuses those. */
static inline bool object_part_is_for_states(unsigned part)
{
    return (part >= PART_PARENT_ID && part < PART_STRING_END) || part >= PART_FAILURE;
}

struct object_query {
    uint32_t types;       /* 1 << object_type for each type */
    const char *name;     /* name or id of the only object, or ""; or the path of a key */
    const uint8_t *parts; /* enum object_part */
    size_t part_count;
    uint32_t leader; /* only in the service: the id of the node that leads others, or 0 */
    const struct json_t *stopping; /* only in the service: see progress_describe() */
};

/* Returns whether the types and parts exist. There must be a part, and none may come twice.
 * The registry comes without other types. */
bool object_query_is_valid(const struct object_query *q);
static inline bool object_query_is_for_key(const struct object_query *q)
{
    return q->types == 1u << OBJECT_REGISTRY;
}
/* Returns whether the query's name is one of these two. */
bool object_query_has_name(const struct object_query *q, const char *id, const char *name);

#define OBJECT_TABLE_TYPES 8
extern const enum object_type object_table_order[OBJECT_TABLE_TYPES];

/* The writers leave a failure in the buffer. An empty string ends a list. */
static inline void object_table_put_text(struct buffer *out, const char *text)
{
    buffer_append(out, text, strlen(text) + 1);
}
void object_table_put_number(struct buffer *out, uint64_t number);
void object_table_put_property(struct buffer *out, const struct property *p);
/* Appends the items of PART_FAILURE. `node` is the name of the node where it happened, or "". */
void object_table_put_failure(struct buffer *out, const struct failure *f, const char *node);

/* A subkey or a value of a key in the registry. */
struct key_entry {
    const char *name;
    bool is_value;
    uint32_t type;    /* REG_* */
    const void *data; /* in its wire format */
    size_t size;
};
void object_table_put_entry(struct buffer *out, const struct object_query *q,
                            const struct key_entry *e);

/* Returns whether the property has no value, or the number 0. */
bool object_table_is_blank(const struct property *p);

/* Finds and checks the parts of `count` objects. Bytes that are not UTF-8 become '?', so that one
 * agent's message cannot spoil the whole answer. `ret` has room for a pointer to each part. Returns
 * 0 or -EBADMSG. */
int object_table_index(const struct object_query *q, size_t count, char *texts, size_t size,
                       const char **ret);

#endif
