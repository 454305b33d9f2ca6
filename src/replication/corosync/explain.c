/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json_write.h"
#include "base/quote.h"
#include "base/text.h"
#include "replication/corosync/internal.h"

/* Explains the state of the replication to people. */

const char *configured_node_name(const struct corosync_replication *c, uint32_t node)
{
    for (size_t i = 0; i < c->membership.configured_count; i++)
        if (c->membership.configured[i].id == node)
            return c->membership.configured[i].name;
    return "a node that is no longer configured";
}

/* A voter is present only with the journal that got the vote. A node with a new disk has another
 * one. */
static bool is_voter_here(const struct replica_member *m)
{
    return m->is_voter && m->is_member;
}

/* While there are no voters, all configured nodes count. */
bool has_majority_here(const struct corosync_replication *c, const struct replica_info *info)
{
    size_t here = 0;
    if (info->misses_journal || info->rival || info->releases.keeps_out)
        return false;
    if (info->voter_count == 0)
        return 2 * c->membership.member_count > c->membership.configured_count;
    for (size_t i = 0; i < info->voter_count; i++)
        here += is_voter_here(&info->members[i]);
    return 2 * here > info->voter_count;
}

static bool is_voter_missing(const struct corosync_replication *c, const struct replica_info *info,
                             uint32_t node)
{
    for (size_t i = 0; i < info->voter_count; i++)
        if (info->members[i].node == node)
            return !is_voter_here(&info->members[i]);
    return info->voter_count == 0 && !membership_has_node(c, node);
}

/* Returns whether Corosync reaches a missing voter, so that only its service is absent. */
static bool lacks_only_service(const struct corosync_replication *c,
                               const struct replica_info *info, uint32_t node)
{
    return group_lists_node(c->membership.ring, c->membership.ring_count, node) &&
           !membership_has_node(c, node) && is_voter_missing(c, info, node);
}

/* Lists the chosen nodes, as in "node2 and node3's former journal". */
static void list_chosen_nodes(const struct corosync_replication *c, const struct replica_info *info,
                              bool (*is_chosen)(const struct corosync_replication *c,
                                                const struct replica_info *info, uint32_t node),
                              struct buffer *out)
{
    size_t left = 0;
    for (size_t i = 0; i < c->membership.configured_count; i++)
        left += is_chosen(c, info, c->membership.configured[i].id);
    for (size_t i = 0; i < c->membership.configured_count; i++) {
        if (!is_chosen(c, info, c->membership.configured[i].id))
            continue;
        left--;
        buffer_printf(out, "%s%s%s", c->membership.configured[i].name,
                      membership_has_node(c, c->membership.configured[i].id) ? "'s former journal"
                                                                             : "",
                      left > 1    ? ", "
                      : left == 1 ? " and "
                                  : "");
    }
    buffer_append(out, "", 1);
}

void list_missing_voters(const struct corosync_replication *c, const struct replica_info *info,
                         struct buffer *out)
{
    list_chosen_nodes(c, info, is_voter_missing, out);
}

/* Returns whether the absent nodes may be a working cluster. Half of the nodes suffice, because
 * they can continue after a fencing. */
bool may_have_majority_elsewhere(const struct corosync_replication *c)
{
    return 2 * c->membership.member_count <= c->membership.configured_count;
}

static bool is_voter_node_absent(const struct corosync_replication *c,
                                 const struct replica_info *info, uint32_t node)
{
    return is_voter_missing(c, info, node) && !membership_has_node(c, node);
}

/* This node cannot tell stopped nodes from a cut network. A start is harmless in both cases. */
static char *advise_starting_absent_nodes(const struct corosync_replication *c,
                                          const struct replica_info *info)
{
    _cleanup_(buffer_fini) struct buffer names = {0};
    list_chosen_nodes(c, info, is_voter_node_absent, &names);
    if (buffer_failed(&names))
        return NULL;
    return text_format("start the cluster on %s; if it runs there already, it may be working "
                       "without this node, so check the network and 'clusport status' there; for "
                       "nodes that are permanently lost, see 'man clusport-recover'",
                       *names.data ? (const char *)names.data : "the other nodes");
}

/* Returns a copy of `recovery`, unless a recovery might split a working cluster. */
static char *advise_on_missing_nodes(const struct corosync_replication *c,
                                     const struct replica_info *info, const char *recovery)
{
    return may_have_majority_elsewhere(c) ? advise_starting_absent_nodes(c, info)
                                          : strdup(recovery);
}

static struct absence explain_stall(enum stall stall, const char *leader)
{
    switch (stall) {
    case STALL_ENGINE:
        return (struct absence){
            text_format("%s leads, but gets no news from its Pacemaker", leader),
            strdup("check the load and Pacemaker's daemons there")};
    case STALL_COMMIT:
        return (struct absence){
            text_format("%s leads, but its changes are not being stored", leader),
            strdup("check clusportd and the disk on each node")};
    case STALL_OWN_DISK:
        return (struct absence){
            strdup("the disk of this node does not finish a write to the cluster's journal"),
            strdup("")};
    default:
        return (struct absence){text_format("%s leads, but does not answer", leader),
                                strdup("check clusportd and Corosync there")};
    }
}

/* Pacemaker's quorum may be old news, so a minority is not invited to recover. */
static char *advise_beside_working_pacemaker(const struct corosync_replication *c)
{
    const bool is_minority = 2 * c->membership.member_count < c->membership.configured_count;
    return text_format("start the missing nodes, which may have newer changes (one may be enough); "
                       "if they are switched off and permanently lost, %s",
                       is_minority ? "see 'man clusport-recover'"
                                   : "'clusport recover' continues without those changes");
}

/* Without quorum, the other half is probably the one that works. */
static bool would_fencing_help(const struct corosync_replication *c,
                               const struct replica_info *info)
{
    return info->awaits_fencing && !c->leader.lacks_quorum;
}

static bool awaits_confirmation(const struct corosync_replication *c,
                                const struct replica_info *info)
{
    return would_fencing_help(c, info) && is_voter_missing(c, info, c->membership.fenced_unproven);
}

static struct absence explain_awaited_fencing(const struct corosync_replication *c,
                                              const struct replica_info *info)
{
    _cleanup_(buffer_fini) struct buffer names = {0}, command = {0};
    if (awaits_confirmation(c, info)) {
        const char *name = configured_node_name(c, c->membership.fenced_unproven);
        return (struct absence){
            text_format(
                "Pacemaker has fenced %s, but it may still run, so programs get no events: a "
                "fence device only cuts nodes off, or that node rejoined during the fencing",
                name),
            text_format("switch %s off, and only then run 'stonith_admin --confirm %s'", name,
                        shell_escaped(name))};
    }
    list_missing_voters(c, info, &names);
    for (size_t i = 0; i < c->membership.configured_count; i++) {
        const struct group_node *n = &c->membership.configured[i];
        if (is_voter_missing(c, info, n->id))
            buffer_printf(&command, "%sstonith_admin --confirm %s", command.size > 0 ? " && " : "",
                          shell_escaped(n->name));
    }
    buffer_append(&command, "", 1);
    if (buffer_failed(&names) || buffer_failed(&command))
        return (struct absence){0};
    return (struct absence){text_format("this node waits for %s to come back or to be fenced",
                                        (const char *)names.data),
                            text_format("if %s switched off, '%s' tells the cluster so",
                                        info->voter_count == 2 ? "it is" : "they are",
                                        (const char *)command.data)};
}

static struct absence explain_older_release(const struct corosync_replication *c,
                                            const struct release_conflict *r)
{
    const char *older = configured_node_name(c, r->older);
    char found[16] = "1.3 or older";
    if (r->found)
        snprintf(found, sizeof(found), "%u.%u", RELEASE_MAJOR(r->found), RELEASE_MINOR(r->found));
    return (struct absence){
        text_format("%s runs ClusPort %s, and %s works only with %u.%u and later", older, found,
                    configured_node_name(c, r->newer), RELEASE_MAJOR(r->needed),
                    RELEASE_MINOR(r->needed)),
        text_format("first upgrade ClusPort on %s and on each node that is as old, or stop "
                    "clusportd there",
                    older)};
}

static struct absence find_own_absence(const struct corosync_replication *c)
{
    struct replica_info info = {0};
    _cleanup_(buffer_fini) struct buffer missing = {0};
    const enum participation participation = c->membership.participation;
    if (participation == NODE_OUT_OUTDATED)
        return (struct absence){strdup("the other nodes have a newer version of ClusPort and write "
                                       "data that this node cannot read"),
                                strdup("install the newer version here too")};
    if (c->replica)
        replica_get_info(c->replica, &info);
    if (participation == NODE_OUT_AHEAD)
        return explain_other_journal(c, &info);
    if (participation != NODE_TAKES_PART)
        return (struct absence){strdup("the disk of this node cannot store the cluster's journal"),
                                strdup("free some space there or repair it")};
    if (c->membership.member_count == 0 && channel_reaches_corosync(c->channel))
        return (struct absence){
            strdup("Corosync has not admitted this service yet, and may be waiting for a node"),
            strdup("'corosync-cfgtool -s' shows its links")};
    if (!c->replica || c->membership.member_count == 0)
        return (struct absence){strdup("Corosync is not running on this node"),
                                strdup("start the cluster, for example with 'pcs cluster start'")};
    if (is_corosync_waiting(c) && c->waiting.wait.is_overdue)
        return (struct absence){
            strdup("Corosync delivers no messages, and a new membership is overdue"),
            strdup("check Corosync on this node, and the network")};
    if (info.releases.older && !has_majority_here(c, &info))
        return explain_older_release(c, &info.releases);
    if (has_journal_conflict(c, &info))
        return explain_other_journal(c, &info);
    const enum stall stall = heartbeat_lasting_stall(c);
    if (stall != STALL_NONE)
        return explain_stall(stall, configured_node_name(c, info.primary));
    if (info.elder)
        return (struct absence){
            text_format("this node takes the journal of %s when that node can continue",
                        configured_node_name(c, info.elder)),
            strdup("'clusport status' there says what it waits for")};
    if (has_majority_here(c, &info) || info.is_half_agreed)
        return (struct absence){strdup("the nodes are electing a leader"), strdup("")};
    list_missing_voters(c, &info, &missing);
    _cleanup_(buffer_fini) struct buffer stopped = {0};
    list_chosen_nodes(c, &info, lacks_only_service, &stopped);
    if (buffer_failed(&missing) || buffer_failed(&stopped))
        return (struct absence){0};
    if (info.misses_journal && !*missing.data)
        return (struct absence){
            strdup("the journals of all nodes were damaged, or are new"),
            strdup("restore a backup, or 'clusport recover' creates an empty one")};
    const char *names = (const char *)missing.data;
    if (info.misses_journal)
        return (struct absence){
            text_format("this node waits for %s, because the cluster's journal is there", names),
            advise_on_missing_nodes(
                c, &info, "start clusportd there, or 'clusport recover' starts without it")};
    if (*stopped.data)
        return (struct absence){
            text_format("this node waits for %s, because a majority of the %s must run clusportd",
                        names,
                        info.voter_count == 0 ? "configured nodes"
                                              : "nodes that have the cluster's journal"),
            text_format("start clusportd on %s, where Corosync runs already, or see 'clusport "
                        "status' there",
                        (const char *)stopped.data)};
    if (info.voter_count == 0)
        return (struct absence){text_format("this node waits for %s, because a majority of the "
                                            "configured nodes must be present at the first start",
                                            names),
                                advise_starting_absent_nodes(c, &info)};
    if (would_fencing_help(c, &info))
        return explain_awaited_fencing(c, &info);
    if (c->leader.is_engine_able && !c->leader.lacks_quorum && may_have_majority_elsewhere(c))
        return (struct absence){
            text_format(
                "Pacemaker works, but programs get no events: this node waits for %s, because a "
                "majority of the nodes that have the cluster's journal must be present",
                names),
            advise_beside_working_pacemaker(c)};
    return (struct absence){
        text_format("this node waits for %s, because a majority of the nodes that have the "
                    "cluster's journal must be present",
                    names),
        advise_on_missing_nodes(
            c, &info, "if they are permanently lost, 'clusport recover' continues without them")};
}

static void absence_fini(struct absence *a)
{
    free(a->cause);
    free(a->remedy);
}

static char *absence_to_text(const struct absence *a)
{
    if (!a->cause || !a->remedy)
        return NULL;
    return text_format("%s%s%s", a->cause, *a->remedy ? "; " : "", a->remedy);
}

char *corosync_explain_no_leader(const struct corosync_replication *c)
{
    _cleanup_(absence_fini) struct absence a = find_own_absence(c);
    return absence_to_text(&a);
}

static const char *member_state_name(const struct replica_member *m)
{
    if (!m->is_member)
        return "absent";
    if (m->has_other_history)
        return "other history";
    return m->is_voter ? "voter" : "catching up";
}

static void put_member_json(const struct corosync_replication *c, const struct replica_info *info,
                            const struct replica_member *m, struct buffer *json)
{
    json_begin(json, '{');
    json_key(json, "name");
    json_put_text(json, configured_node_name(c, m->node));
    json_key(json, "state");
    json_put_text(json, member_state_name(m));
    if (m->is_member) { /* the lag of absent nodes is unknown */
        json_key(json, "behind");
        json_put_number(json, m->is_known && info->number > m->number
                                  ? (int64_t)(info->number - m->number)
                                  : 0);
    }
    json_end(json, '}');
}

static bool is_member_listed(const struct replica_info *info, uint32_t node)
{
    for (size_t i = 0; i < info->member_count; i++)
        if (info->members[i].node == node)
            return true;
    return false;
}

uint32_t corosync_leader(const struct replication *r)
{
    const struct corosync_replication *c = corosync_of(r);
    struct replica_info info = {0};
    if (c->replica)
        replica_get_info(c->replica, &info);
    return info.primary;
}

/* When a service leaves, the nodes elect a new leader, and unanswered requests start over. So a
 * service must leave before its node is evicted. Half of the voters then continue. */
char *corosync_needs(const struct replication *r, uint32_t node)
{
    const struct corosync_replication *c = corosync_of(r);
    struct replica_info info = {0};
    _cleanup_(buffer_fini) struct buffer missing = {0};
    size_t others = 0;
    if (!c->replica || c->membership.configured_count < 2 || !membership_has_node(c, node))
        return NULL;
    replica_get_info(c->replica, &info);
    for (size_t i = 0; i < info.voter_count; i++)
        others += info.members[i].node != node && is_voter_here(&info.members[i]);
    if (2 * others >= info.voter_count)
        return text_format("its clusportd still runs; first 'systemctl disable --now clusportd' on "
                           "%s, then ask again on another node",
                           configured_node_name(c, node));
    list_missing_voters(c, &info, &missing);
    return text_format("without it ClusPort would lose its majority; first start clusportd on %s",
                       buffer_failed(&missing) ? "the others" : (const char *)missing.data);
}

/* Appends the field "conditions" for a survivor whose peer was fenced without a proof. */
static void put_fenced_peer(const struct corosync_replication *c, const struct absence *absence,
                            struct buffer *json)
{
    const char *name = configured_node_name(c, c->membership.fenced_unproven);
    json_key(json, "conditions");
    json_begin(json, '[');
    json_begin(json, '{');
    json_key(json, "kind");
    json_put_text(json, "fenced-peer");
    json_key(json, "subject");
    json_put_text(json, name);
    json_key(json, "text");
    json_put_text(json, absence->cause);
    json_key(json, "remedy");
    json_put_text(json, absence->remedy);
    json_end(json, '}');
    json_end(json, ']');
}

int corosync_describe(const struct replication *r, const char *trouble, struct buffer *json)
{
    const struct corosync_replication *c = corosync_of(r);
    _cleanup_(absence_fini) struct absence absence = {0};
    if (c->leader.leadership == LEADER_MISSING)
        absence = find_own_absence(c);
    _cleanup_free_ char *reason = absence_to_text(&absence);
    struct replica_info info = {0};
    if (c->replica)
        replica_get_info(c->replica, &info);
    json_begin(json, '{');
    json_key(json, "leader");
    json_put_text(json, info.primary ? configured_node_name(c, info.primary) : "");
    json_key(json, "away");
    json_put_text(json, reason ? reason : trouble);
    if (reason) {
        json_key(json, "away_cause");
        json_put_text(json, absence.cause);
        json_key(json, "away_remedy");
        json_put_text(json, absence.remedy);
    }
    if (reason && awaits_confirmation(c, &info))
        put_fenced_peer(c, &absence, json);
    json_key(json, "format");
    json_put_number(json, info.format);
    if (c->waiting.timing.token_ms > 0)
        buffer_printf(json, ",\"timing\":{\"token_ms\":%" PRId64 ",\"membership_ms\":%" PRId64 "}",
                      c->waiting.timing.token_ms,
                      c->waiting.timing.membership_ms + c->waiting.timing.device_ms);
    json_key(json, "nodes");
    json_begin(json, '[');
    for (size_t i = 0; i < info.member_count; i++)
        put_member_json(c, &info, &info.members[i], json);
    for (size_t i = 0; i < c->membership.configured_count; i++) /* absent nodes without a vote */
        if (!is_member_listed(&info, c->membership.configured[i].id))
            put_member_json(c, &info,
                            &(struct replica_member){.node = c->membership.configured[i].id}, json);
    json_end(json, ']');
    json_end(json, '}');
    return buffer_failed(json) ? -ENOMEM : 0;
}
