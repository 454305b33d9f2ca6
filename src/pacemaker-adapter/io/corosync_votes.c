/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/corosync_votes.h"

#include <corosync/votequorum.h>

#include "base/macro.h"
#include "pacemaker-adapter/io/corosync_text.h"
#include "pacemaker-adapter/json_fields.h"

#define LOCAL_NODE 0

/* Corosync knows nothing of a node that has never joined. */
static bool read_voters(votequorum_handle_t handle, const struct external_state *external,
                        struct votes *votes)
{
    json_auto_t *ids = json_must(json_copy(external->members));
    if (external->configured && json_object_update(ids, external->configured) < 0)
        abort();
    for (void *i = json_object_iter(ids); i; i = json_object_iter_next(ids, i)) {
        const uint32_t id = (uint32_t)strtoul(json_object_iter_key(i), NULL, 10);
        struct votequorum_info info = {0};
        const cs_error_t r = votequorum_getinfo(handle, id, &info);
        if ((r != CS_OK && r != CS_ERR_NOT_EXIST) || votes->count == MAX_VOTERS)
            return false;
        struct voter *n = &votes->voters[votes->count++];
        *n = (struct voter){
            .id = id, .is_member = r == CS_OK && info.node_state == VOTEQUORUM_NODESTATE_MEMBER};
        n->votes = n->is_member ? info.node_votes : 0;
        n->has_device_vote = n->is_member && info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
    }
    return true;
}

/* Only the configuration names the tie breaker, and a quorum device whose daemon does not run. */
static bool read_quorum_settings(unsigned flags, struct votes *votes)
{
    cmap_handle_t map;
    if (cmap_initialize(&map) != CS_OK)
        return false;
    _cleanup_free_ char *model = corosync_read_text(map, "quorum.device.model");
    _cleanup_free_ char *choice = corosync_read_text(map, "quorum.auto_tie_breaker_node");
    votes->has_device = flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED || model;
    if (flags & VOTEQUORUM_INFO_AUTO_TIE_BREAKER)
        votes->tie_breaker = votes_find_tie_breaker(votes, choice ? choice : "lowest");
    cmap_finalize(map);
    return true;
}

bool corosync_read_votes(const struct external_state *external, struct votes *votes)
{
    votequorum_handle_t handle;
    struct votequorum_info info = {0};
    if (!external->members || votequorum_initialize(&handle, NULL) != CS_OK)
        return false;
    bool is_known = votequorum_getinfo(handle, LOCAL_NODE, &info) == CS_OK;
    *votes = (struct votes){.expected = info.node_expected_votes,
                            .needed = info.quorum,
                            .device_votes = info.qdevice_votes,
                            .can_start_incomplete = !(info.flags & VOTEQUORUM_INFO_WAIT_FOR_ALL),
                            .is_two_node = info.flags & VOTEQUORUM_INFO_TWONODE,
                            .is_last_man_standing = info.flags & VOTEQUORUM_INFO_LAST_MAN_STANDING};
    is_known =
        is_known && read_voters(handle, external, votes) && read_quorum_settings(info.flags, votes);
    votequorum_finalize(handle);
    return is_known;
}
