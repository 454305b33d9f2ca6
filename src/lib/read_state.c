/* SPDX-License-Identifier: MIT */
#include "lib/read_state.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/error.h"
#include "base/text.h"
#include "lib/api.h"
#include "lib/given_selection.h"

/* A state is an answer of ClusportReadObjects() that has only what events announce. So a port can
 * tell when it may have changed, and no user gets a secret with it. */

/* Returns the part of the wire that a state has for a program's part, or 0. */
static uint8_t announced_part(enum object_part part)
{
    switch (part) {
    case PART_COMMON:
        return PART_ANNOUNCED_COMMON;
    case PART_PRIVATE:
        return PART_ANNOUNCED_PRIVATE;
    case PART_NAME:
    case PART_ID:
    case PART_STATE:
    case PART_OWNER:
    case PART_GROUP:
    case PART_TYPE:
    case PART_DETAIL:
    case PART_REAL_TYPE:
    case PART_EXPRESSION:
    case PART_PARENT_ID:
    case PART_NODE_ID:
    case PART_ROLE:
    case PART_RESOURCES:
    case PART_PROVIDERS:
    case PART_PREFERRED_OWNERS:
    case PART_EXCLUDED_NODES:
    case PART_FAILURE:
        return part;
    default:
        return 0;
    }
}

uint32_t state_query_init(struct state_query *q, const CLUSPORT_QUERY *given)
{
    struct object_query objects;
    reason_set("");
    if (!take_object_query(given, q->parts, &objects))
        return ERR_INVALID_PARAMETER;
    if (object_query_is_for_key(&objects)) {
        reason_set("a state does not have the registry; use a port for its events");
        return ERR_INVALID_PARAMETER;
    }
    for (size_t k = 0; k < objects.part_count; k++) {
        q->parts[k] = announced_part(q->parts[k]);
        if (q->parts[k] != 0)
            continue;
        reason_printf("a state does not have the part %u, because no event announces its changes",
                      (unsigned)given->pdwParts[k]);
        return ERR_INVALID_PARAMETER;
    }
    q->objects = objects;
    q->objects.name = strdup(objects.name);
    return q->objects.name ? selection_from_program(given->pSelection, &q->selection)
                           : ERR_NOT_ENOUGH_MEMORY;
}

void state_query_fini(struct state_query *q)
{
    free((char *)q->objects.name);
    selection_destroy(q->selection);
}

/* ---- the digest: 128 bits against chance, not against an attacker ---- */

struct digest {
    uint64_t left, right;
};

/* Each step can be undone, so a difference in a single block always remains. */
static inline struct digest digest_add(struct digest d, uint64_t first, uint64_t second)
{
    d.left = (d.left ^ first) * UINT64_C(0x9e3779b97f4a7c15);
    d.right = (d.right ^ second) * UINT64_C(0xc2b2ae3d27d4eb4f);
    d.left ^= d.left >> 32;
    d.right ^= d.right >> 29;
    d.left = (d.left + d.right) * UINT64_C(0xd6e8feb86659fd93);
    d.left ^= d.left >> 31;
    d.right += d.left;
    return d;
}

static void set_state_digest(CLUSPORT_OBJECTS *state)
{
    struct digest d = {1, 2};
    uint64_t block[2];
    size_t at = 0;
    for (; state->cbTexts - at >= sizeof(block); at += sizeof(block)) {
        memcpy(block, state->pTexts + at, sizeof(block));
        d = digest_add(d, le64toh(block[0]), le64toh(block[1]));
    }
    memset(block, 0, sizeof(block));
    memcpy(block, state->pTexts + at, state->cbTexts - at);
    d = digest_add(d, le64toh(block[0]), le64toh(block[1]));
    for (size_t type = 0; type < ARRAY_SIZE(state->cOfType); type++)
        d = digest_add(d, state->cOfType[type], state->cbTexts);
    snprintf(state->szDigest, sizeof(state->szDigest), "%016" PRIx64 "%016" PRIx64, d.left,
             d.right);
}

/* ---- reading ---- */

uint32_t read_state(struct api_object *cluster, const struct state_query *q, CLUSPORT_OBJECTS **ret)
{
    CLUSPORT_OBJECTS *state;
    uint32_t error = read_objects(cluster, &q->objects, q->selection, &state);
    if (error == ERR_INVALID_PARAMETER) /* the query is valid, so the service lacks a part */
        error = read_state_of_1_9(cluster, q, &state);
    if (error != 0)
        return error;
    const bool has_resource_states =
        state->cOfType[OBJECT_GROUP] > 0 || state->cOfType[OBJECT_RESOURCE] > 0;
    if (!has_resource_states && strcmp(state->szStale, "checking") == 0)
        state->szStale[0] = '\0';
    set_state_digest(state);
    *ret = state;
    return ERR_SUCCESS;
}

DWORD WINAPI ClusportReadState(HCLUSTER hCluster, const CLUSPORT_QUERY *pQuery,
                               CLUSPORT_OBJECTS **ppState)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(state_query_fini) struct state_query q = {};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    const uint32_t error = ppState ? state_query_init(&q, pQuery) : ERR_INVALID_PARAMETER;
    return error != 0 ? error : read_state(cluster, &q, ppState);
}

const char *WINAPI ClusportFindProperty(const char *pszList, const char *pszName)
{
    API_CALL;
    for (const char *at = pszList, *next; at && pszName && *at; at = next) {
        const char *colon = *at == '=' ? NULL : strchr(at, ':');
        next = at + strlen(at) + 1;
        if (colon && text_equal(colon + 1, pszName))
            return *next == '=' ? next + 1 : NULL;
    }
    return NULL;
}
