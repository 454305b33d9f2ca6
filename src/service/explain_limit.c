/* SPDX-License-Identifier: MIT */
#include "service/explain.h"

#include "base/error.h"
#include "base/text.h"
#include "change/registry_batch.h"
#include "model/size_limits.h"

#define MIB(bytes) ((bytes) >> 20)

static char *explain_registry_limit(const struct model_command *in, uint32_t code)
{
    if (code == ERR_INVALID_NAME)
        return text_format("a key's name has 1 to %u characters, its path at most %u in %u levels, "
                           "and a value's name at most %u",
                           MAX_KEY_NAME, MAX_KEY_PATH, MAX_PATH_DEPTH, MAX_VALUE_NAME);
    if (code == ERR_INVALID_PARAMETER && in->kind != COMMAND_EXECUTE_BATCH && in->size > MAX_VALUE)
        return text_format("a value has at most %u MiB, with strings in UTF-16", MIB(MAX_VALUE));
    if (code == ERR_NOT_ENOUGH_QUOTA && in->kind == COMMAND_EXECUTE_BATCH)
        return text_format("a batch has at most %u commands and changes at most %u MiB, and the "
                           "registry has at most %u MiB",
                           REGISTRY_BATCH_MAX, MIB(MAX_CHANGED), MIB(MAX_REGISTRY));
    if (code == ERR_NOT_ENOUGH_QUOTA)
        return text_format("the registry has at most %u MiB; delete keys or values",
                           MIB(MAX_REGISTRY));
    return NULL;
}

static char *explain_quota(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return text_format("an object has at most %u %s properties, of at most %u MiB together, "
                           "with strings in UTF-16",
                           PROPERTY_LIST_MAX,
                           kind == COMMAND_SET_COMMON_PROPERTIES ? "common" : "private",
                           MIB(MAX_LIST));
    case COMMAND_SET_LIST:
        return text_format("a list has at most %u MiB", MIB(MAX_LIST));
    case COMMAND_CREATE_GROUP:
    case COMMAND_CREATE_RESOURCE:
    case COMMAND_DEFINE_TYPE:
        return text_format("a cluster has at most %u objects", MAX_OBJECTS);
    case COMMAND_CREATE_GROUP_SET:
        return text_format("a cluster has at most %u sets of groups", MAX_SETS);
    case COMMAND_JOIN_GROUP_SET:
        return text_format("a set has at most %u groups", MAX_LISTED_GROUPS);
    case COMMAND_CLAIM_READER:
        return text_format(
            "a cluster keeps the positions of at most %u readers; 'clusport reader list' "
            "shows them, and 'clusport reader forget NAME' deletes one",
            MAX_READERS);
    default:
        return NULL;
    }
}

char *explain_limit(const struct model_command *in, uint32_t code)
{
    const enum command_kind kind = in->kind;
    if (kind == COMMAND_CREATE_KEY || kind == COMMAND_SET_KEY_SECURITY ||
        kind == COMMAND_SET_VALUE || kind == COMMAND_EXECUTE_BATCH)
        return explain_registry_limit(in, code);
    switch (code) {
    case ERR_NOT_ENOUGH_QUOTA:
        return explain_quota(kind);
    case ERR_FILENAME_EXCED_RANGE:
        return text_format("a name has at most %u characters, counted in UTF-16 code units",
                           MAX_NAME);
    case ERR_INVALID_NAME:
        return text_format("a name must not be empty or have a control character");
    case ERR_DEPENDENCY_TREE_TOO_COMPLEX:
        if (kind == COMMAND_ADD_START_ORDER || kind == COMMAND_SET_START_ORDER)
            return text_format("a group or set starts after at most %u others", MAX_LISTED_GROUPS);
        return text_format("a resource depends on at most %u others, and a chain of dependencies "
                           "has at most %u resources",
                           MAX_PROVIDERS, MAX_DEPTH);
    default:
        return NULL;
    }
}
