/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <strings.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "change/progress.h"
#include "lib/api.h"
#include "lib/read_objects.h"
#include "lib/session/internal.h"

/* ClusportWait() reads the service's answer about one object, and again after each of its events.
 * Some answers change without one: at the end of a check, or with a provider's state. */

#define READ_AGAIN_MS 1000
#define READ_UNCONFIRMED_MS 100
#define READ_FOR_OTHERS_MS 100 /* shortest pause that only events of other objects end */
/* On Pacemaker a restart is a request for offline and then one for online, also by other tools. So
 * only an opposite request that lasts this long counts. */
#define OPPOSITION_MS 1000

enum { WAIT_ID, WAIT_STATE, WAIT_PROGRESS, WAIT_PARTS };

struct object_wait {
    const CLUSPORT_WAIT *asked;
    struct api_object *cluster;
    const char *state; /* the awaited one, or NULL */
    char *id;          /* NULL until the name has been found */
    HCHANGE port;
    bool is_unconfirmed; /* the last answer was "checking": more than the next state may follow */
    bool has_seen_state; /* an event since the last read has had the awaited state */
    int64_t opposed_ms;  /* since when the object is overtaken or blocked, or 0 */
    int64_t pause_ms;    /* until the next read */
};

static const struct {
    const char *kinds;
    uint32_t not_found;
} waited_types[] = {
    [OBJECT_GROUP] = {"quorum.state,group.*", ERR_GROUP_NOT_FOUND},
    [OBJECT_RESOURCE] = {"quorum.state,resource.*", ERR_RESOURCE_NOT_FOUND},
    [OBJECT_NODE] = {"quorum.state,node.*", ERR_CLUSTER_NODE_NOT_FOUND},
};

static void object_wait_fini(struct object_wait *w)
{
    if (w->port)
        CloseClusterNotifyPort(w->port);
    free(w->id);
    object_unref(w->cluster);
}

static bool follows_request(const CLUSPORT_WAIT *asked)
{
    return asked->dwGoal == ClusportGoalOnline || asked->dwGoal == ClusportGoalOffline;
}

static bool is_wait_valid(const CLUSPORT_WAIT *asked)
{
    if (!asked || asked->cbSize < sizeof(*asked) || !asked->pszName ||
        asked->dwType >= ARRAY_SIZE(waited_types) || !waited_types[asked->dwType].kinds)
        return false;
    if (follows_request(asked))
        return asked->dwType != OBJECT_NODE;
    if (asked->dwGoal != ClusportGoalState)
        return asked->dwGoal == ClusportGoalExists || asked->dwGoal == ClusportGoalDeleted;
    for (uint32_t state = 0; asked->pszState && state <= ClusterResourceOfflinePending; state++)
        if (strcasecmp(object_state_name(asked->dwType, state), asked->pszState) == 0)
            return *asked->pszState;
    return false;
}

/* ---- one answer: these functions return ERROR_IO_PENDING if the wait goes on ---- */

static bool begins_with_word(const char *progress, const char *word)
{
    const size_t length = strcspn(progress, " ");
    return length == strlen(word) && memcmp(progress, word, length) == 0;
}

static uint32_t judge_request(struct object_wait *w, const char *progress, int64_t opposed_ms)
{
    const bool is_overtaken = begins_with_word(progress, PROGRESS_OVERTAKEN);
    if (begins_with_word(progress, PROGRESS_REACHED) || w->has_seen_state)
        return ERR_SUCCESS;
    if (begins_with_word(progress, PROGRESS_FAILED))
        return ERR_RESOURCE_FAILED;
    if (!is_overtaken && !begins_with_word(progress, PROGRESS_BLOCKED))
        return ERR_IO_PENDING;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    w->opposed_ms = opposed_ms ? opposed_ms : now_ms;
    w->pause_ms = w->opposed_ms + OPPOSITION_MS - now_ms;
    return w->pause_ms > 0 ? ERR_IO_PENDING : is_overtaken ? ERR_CANCELLED : ERR_RESOURCE_FAILED;
}

/* The check of another object is no reason to wait. */
static uint32_t judge_answer(struct object_wait *w, const CLUSPORT_OBJECTS *answer)
{
    const DWORD goal = w->asked->dwGoal;
    const int64_t opposed_ms = w->opposed_ms;
    w->opposed_ms = 0;
    w->is_unconfirmed = false;
    if (*answer->szStale && strcmp(answer->szStale, "checking") != 0) {
        w->pause_ms = answer->fQuorate ? READ_UNCONFIRMED_MS : READ_AGAIN_MS;
        reason_printf("only the last state is known (%s)", answer->szStale);
        return ERR_IO_PENDING;
    }
    if (!w->state)
        return (answer->cObjects > 0) == (goal == ClusportGoalExists) ? 0 : ERR_IO_PENDING;
    if (answer->cObjects == 0)
        return w->has_seen_state ? ERR_SUCCESS : waited_types[w->asked->dwType].not_found;
    const char *progress = answer->ppszParts[WAIT_PROGRESS], *why = strchr(progress, ' ');
    reason_set(why ? why + 1 : "");
    if (begins_with_word(progress, PROGRESS_CHECKING)) {
        w->is_unconfirmed = true;
        w->pause_ms = READ_UNCONFIRMED_MS;
        return ERR_IO_PENDING;
    }
    if (follows_request(w->asked))
        return judge_request(w, progress, opposed_ms);
    return strcasecmp(answer->ppszParts[WAIT_STATE], w->state) == 0 ? 0 : ERR_IO_PENDING;
}

static uint32_t read_and_judge(struct object_wait *w, HCLUSTER handle)
{
    const DWORD goal = w->asked->dwGoal;
    const DWORD parts[WAIT_PARTS] = {[WAIT_ID] = ClusportPartId,
                                     [WAIT_STATE] = ClusportPartState,
                                     [WAIT_PROGRESS] = goal == ClusportGoalOffline
                                                           ? ClusportPartToOffline
                                                           : ClusportPartToOnline};
    const CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                                  .dwTypes = CLUSPORT_TYPE_BIT(w->asked->dwType),
                                  .pszName = w->id ? w->id : w->asked->pszName,
                                  .pdwParts = parts,
                                  .cParts = w->state ? WAIT_PARTS : WAIT_ID + 1};
    CLUSPORT_OBJECTS *answer = NULL;
    w->pause_ms = READ_AGAIN_MS;
    uint32_t result = ClusportReadObjects(handle, &query, &answer);
    if (result != 0) {
        w->opposed_ms = 0;
        return result;
    }
    const bool is_found = !w->id && answer->cObjects > 0 && goal != ClusportGoalExists;
    result = is_found && !(w->id = strdup(answer->ppszParts[WAIT_ID])) ? ERR_NOT_ENOUGH_MEMORY
                                                                       : judge_answer(w, answer);
    w->has_seen_state = false;
    LocalFree(answer);
    return result;
}

/* ---- the time between two answers ---- */

/* The port continues when the cluster is back, so the wait does too. Another machine also refuses a
 * user whose ticket has ended, until there is a new one. */
static bool is_passing_outage(const struct object_wait *w, uint32_t error)
{
    return error == ERR_CLUSTER_NODE_NOT_READY ||
           (w->port &&
            (error == ERR_RPC_S_SERVER_UNAVAILABLE || error == ERR_RPC_S_CALL_FAILED ||
             error == ERR_TIMEOUT || (error == ERR_ACCESS_DENIED && w->cluster->session->remote)));
}

static bool has_awaited_id(const struct object_wait *w, const CLUSPORT_NOTIFICATION *n)
{
    size_t i = 0;
    while (w->id[i] && (WCHAR)w->id[i] == n->pszObjectId[i])
        i++;
    return !w->id[i] && !n->pszObjectId[i];
}

static bool has_awaited_state(const struct object_wait *w, const CLUSPORT_NOTIFICATION *n)
{
    return w->id && w->state && !(w->is_unconfirmed && follows_request(w->asked)) &&
           strcasecmp(object_state_name(w->asked->dwType, n->dwNewState), w->state) == 0 &&
           has_awaited_id(w, n);
}

static bool is_of_other_object(const struct object_wait *w, const CLUSPORT_NOTIFICATION *n)
{
    return w->id && strcmp(n->pszObject, object_type_name(w->asked->dwType)) == 0 &&
           !has_awaited_id(w, n);
}

static DWORD milliseconds_until(int64_t end_ms)
{
    const int64_t left_ms = end_ms - clock_now_ms(CLOCK_MONOTONIC);
    return left_ms > 0 ? (DWORD)left_ms : 0;
}

/* Waits for an event, and takes those that follow at once. The awaited state counts even if it has
 * ended by the next read. *ret_concerns is set unless all were of other objects. */
static uint32_t take_wait_events(struct object_wait *w, uint32_t status, int64_t end_ms,
                                 bool *ret_concerns)
{
    const CLUSPORT_PROGRESS progress = {.cbSize = sizeof(progress),
                                        .dwStatus = status,
                                        .pContext = w->asked->pContext,
                                        .dwMilliseconds = milliseconds_until(end_ms),
                                        .hPort = w->port};
    if (w->asked->pfnProgress && !w->asked->pfnProgress(&progress))
        return ERR_OPERATION_ABORTED;
    for (unsigned count = 0; count < 1000 && !w->has_seen_state; count++) {
        CLUSPORT_NOTIFICATION *n = NULL;
        const DWORD error =
            ClusportGetNotification(w->port, count ? 0 : milliseconds_until(end_ms), &n);
        if (error != 0)
            return error == WAIT_TIMEOUT ? ERR_SUCCESS : error;
        w->has_seen_state = has_awaited_state(w, n);
        *ret_concerns |= !is_of_other_object(w, n);
        ClusportFreeNotification(n);
    }
    return ERR_SUCCESS;
}

/* A read after each event would make every change of a busy cluster cost a call for each wait. */
static uint32_t pause_wait(struct object_wait *w, uint32_t status, int64_t end_ms)
{
    const int64_t soon_ms = MIN(end_ms, clock_now_ms(CLOCK_MONOTONIC) + READ_FOR_OTHERS_MS);
    bool concerns = false;
    uint32_t error = take_wait_events(w, status, end_ms, &concerns);
    while (error == 0 && !concerns && milliseconds_until(soon_ms) > 0)
        error = take_wait_events(w, status, soon_ms, &concerns);
    return error;
}

/* The first read needs no port, and is often the last. */
static uint32_t wait_for_object(struct object_wait *w, HCLUSTER handle, DWORD timeout_ms)
{
    const CLUSPORT_WAIT *asked = w->asked;
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter),
                                    .pszKinds = waited_types[asked->dwType].kinds};
    const int64_t end_ms = timeout_ms == INFINITE
                               ? INT64_MAX
                               : clock_now_ms(CLOCK_MONOTONIC) + timeout_ms + (timeout_ms > 0);
    for (;;) {
        if (w->has_seen_state && asked->dwGoal == ClusportGoalState)
            return ERR_SUCCESS;
        const uint32_t result = read_and_judge(w, handle);
        if (result != ERR_IO_PENDING && !is_passing_outage(w, result))
            return result;
        const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
        if (now_ms >= end_ms)
            return WAIT_TIMEOUT;
        const uint32_t error = w->port ? pause_wait(w, result, MIN(now_ms + w->pause_ms, end_ms))
                                       : ClusportCreatePort(handle, &filter, 1, NULL, &w->port);
        if (error != 0)
            return error;
    }
}

DWORD WINAPI ClusportWait(HCLUSTER hCluster, const CLUSPORT_WAIT *pWait, DWORD dwMilliseconds)
{
    API_CALL;
    struct object_wait w = {.asked = pWait,
                            .cluster = object_acquire(hCluster, LIB_HANDLE_CLUSTER)};
    char reason[REASON_SIZE] = "";
    uint32_t result = w.cluster ? ERR_INVALID_PARAMETER : ERR_INVALID_HANDLE;
    if (w.cluster && is_wait_valid(pWait)) {
        w.state = pWait->dwGoal == ClusportGoalOnline    ? "Online"
                  : pWait->dwGoal == ClusportGoalOffline ? "Offline"
                  : pWait->dwGoal == ClusportGoalState   ? pWait->pszState
                                                         : NULL;
        result = wait_for_object(&w, hCluster, dwMilliseconds);
        snprintf(reason, sizeof(reason), "%s", result ? ClusportGetReason() : "");
    }
    object_wait_fini(&w);
    reason_set(reason);
    return result;
}
