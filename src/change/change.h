/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_CHANGE_H
#define CHANGE_CHANGE_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/failure.h"

/* A change is one event in the cluster. The encoded form is the same in the journal, in the feed
 * and on the private interface: little-endian, a fixed head, then the texts and values. */

/* The numbers are those of CLUSTER_OBJECT_TYPE. */
enum object_type {
    OBJECT_NONE = 0,
    OBJECT_CLUSTER = 1,
    OBJECT_GROUP = 2,
    OBJECT_RESOURCE = 3,
    OBJECT_RESOURCE_TYPE = 4,
    OBJECT_NETWORK_INTERFACE = 5,
    OBJECT_NETWORK = 6,
    OBJECT_NODE = 7,
    OBJECT_REGISTRY = 8,
    OBJECT_QUORUM = 9,
};

#define KIND(symbol, ...) CHANGE_##symbol,
enum change_kind {
    CHANGE_NONE,
#include "change/kinds.def"
    CHANGE_KIND_COUNT
};
#undef KIND

enum change_reason {
    REASON_NONE,
    REASON_REQUEST,    /* a program requested it */
    REASON_FAILURE,    /* an agent reported a failure, or its time limit expired */
    REASON_FAILOVER,   /* the failover manager restarts or moves it */
    REASON_DEPENDENCY, /* a provider or a dependent changed */
    REASON_ADMIN,      /* an administrator changed it, not through the API */
    REASON_ENGINE,     /* the engine observed it: links, probes after a restart */
    REASON_COUNT
};

enum value_kind {
    VALUE_NONE,
    VALUE_NUMBER,     /* a state or another DWORD */
    VALUE_TEXT,       /* UTF-8; the size counts no NUL */
    VALUE_TEXT_LIST,  /* UTF-8 texts, each with its NUL */
    VALUE_PROPERTIES, /* a CLUSPROP list in its wire format: property_list.h */
    VALUE_REGISTRY,   /* number: the REG_* type; data: the bytes in their wire format */
    VALUE_BYTES,
    VALUE_KIND_COUNT
};

/* The data is borrowed from the creator of the change. */
struct change_value {
    enum value_kind kind;
    uint32_t number;
    const void *data;
    size_t size;
};

struct change_actor {
    const char *node; /* the node's name, never NULL in a decoded change */
    const char *program;
    uint32_t uid;
    uint32_t pid;
    enum change_reason reason;
};

/* A record has no space for another text. The id of a member is its number, but that of a remote
 * node is its name. So such a node is known only if it is the change's own. */
struct change_failure {
    struct failure facts;
    bool is_on_own_node;  /* the failure was on the node `node_id` of the change */
    uint32_t node_number; /* else its node's id, or 0 if that is unknown */
};

/* Texts are never NULL in a decoded change; NULL encodes as "". */
struct change {
    uint64_t revision;    /* counts from 1 without gaps, and is never reused */
    uint64_t transaction; /* revision of the first change in the same transaction */
    int64_t time_ns;      /* wall clock time since 1970 */
    enum change_kind kind;
    bool last;    /* the last change of its transaction */
    bool initial; /* no event, but an object of a snapshot */
    bool belated; /* an interruption that was found only after it had ended */
    const char *object_id;
    const char *parent_id;
    const char *node_id;
    const char *name; /* the object's name after the change */
    const char *type_name;
    struct change_value old_value;
    struct change_value new_value;
    const char *detail; /* the reason for the object's state, for people; UTF-8 without a NUL */
    size_t detail_size; /* 0 without a reason, and for all but changes of state */
    struct change_actor actor;
    struct change_failure failure; /* only for a resource whose new state is Failed */
};

#define CHANGE_ALIGNMENT 64
#define CHANGE_HEAD_SIZE 128
#define CHANGE_MAX_SIZE (4u << 20) /* largest encoded change; the model refuses larger values */

#include "change/record_head.h"

/* Appends the record, zero-padded to CHANGE_ALIGNMENT. Returns 0, -EMSGSIZE or -ENOMEM. */
int change_encode(const struct change *c, struct buffer *out);
/* Decodes a record, and checks every length, number and NUL. *ret borrows from data. Returns 0 or
 * -EBADMSG. */
int change_decode(const void *data, size_t size, struct change *ret);
void change_put_revision(void *data, uint64_t revision, uint64_t transaction, bool last);

/* The columns of the table in kinds.def. */
enum change_field { FIELD_EMPTY, FIELD_OBJECT, FIELD_PARENT, FIELD_NODE, FIELD_NAME, FIELD_TYPE };
enum change_buffer { BUFFER_NOTHING, BUFFER_NEW, BUFFER_OLD, BUFFER_PARENT, BUFFER_NODE };

struct change_kind_info {
    const char *json;
    enum object_type object;
    uint32_t v1;      /* 0 where version 1 has no such event */
    uint32_t v2_type; /* CLUSTER_OBJECT_TYPE */
    int64_t v2_flag;
    enum change_field target;
    enum change_buffer buffer;
    enum change_field id, parent, name, type;
};

extern const struct change_kind_info change_kinds[CHANGE_KIND_COUNT];

static inline const struct change_kind_info *change_kind_info(enum change_kind kind)
{
    PRE(kind > CHANGE_NONE && kind < CHANGE_KIND_COUNT);
    return &change_kinds[kind];
}

const char *change_field_text(const struct change *c,
                              enum change_field field); /* never returns NULL */
/* Appends the buffer of a version 2 notification: numbers as DWORD, texts as UTF-16LE with NUL. */
int change_v2_buffer(const struct change *c, struct buffer *out);

const char *object_type_name(enum object_type type); /* returns "resource", for example */
/* Returns the registry key that contains the keys of these objects, such as "Resources", or
 * NULL. */
const char *object_folder(enum object_type type);
const char *change_reason_name(enum change_reason reason);
/* Returns the name of a state by the API's number, such as "Online", or "" if this type of object
 * has no such state. */
const char *object_state_name(enum object_type type, uint32_t state);

#endif
