/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "replication/corosync/internal.h"

/* Lets the administrator decide with which journal the cluster continues. */

#define WAY_BACK                                                                                   \
    "stays in the state directory as set-aside-TIME.db; to get it back, copy it to "               \
    "DIR/clusport.db and run 'clusport backup --restore --force DIR'"

static void put_change_time(uint64_t ns, struct buffer *out)
{
    const time_t seconds = (time_t)(ns / NS_PER_S);
    struct tm parts;
    char text[32];
    if (gmtime_r(&seconds, &parts) && strftime(text, sizeof(text), "%F %R", &parts) > 0)
        buffer_printf(out, "%s", text);
}

static void put_age_and_size(const struct journal_summary *s, struct buffer *out)
{
    if (s->last.revision == 0) {
        buffer_printf(out, "age and size unknown");
        return;
    }
    buffer_printf(out, "%" PRIu64 " revisions, ", s->last.revision);
    put_change_time(s->first_ns, out);
    buffer_printf(out, " to ");
    put_change_time(s->last_ns, out);
    buffer_printf(out, " UTC, %" PRIu64 " registry key%s", s->key_count,
                  s->key_count == 1 ? "" : "s");
}

static void put_both_journals(const struct replica_info *info, struct buffer *out)
{
    buffer_printf(out, "(this node's: ");
    put_age_and_size(&info->own, out);
    buffer_printf(out, " / the other: ");
    put_age_and_size(&info->other, out);
    buffer_printf(out, ", as of their last meeting)");
}

bool has_journal_conflict(const struct corosync_replication *c, const struct replica_info *info)
{
    return c->membership.participation == NODE_OUT_AHEAD || info->is_foreign ||
           (info->contender && (info->elder || !has_majority_here(c, info)));
}

#define JOIN_CHOICE "'clusport recover --join --yes' sets this journal aside and takes the other"
#define KEEP_CHOICE                                                                                \
    "'clusport recover --keep --yes' makes this journal the cluster's, which the other nodes "     \
    "must then join"
#define CHOOSE(first, second)                                                                      \
    "compare them, and run one command on this node: " first ", or " second

/* Within one history the nodes part only by a rollback, and the node that waits has what the others
 * have lost. A journal of another history is more often a leftover. */
static const char *advise_on_journals(const struct corosync_replication *c,
                                      const struct replica_info *info)
{
    /* Whoever has recovered the other node may never have seen this journal. */
    if (info->is_replaced)
        return "on this node, " JOIN_CHOICE ", and changes that only this node has are lost";
    if (c->membership.participation == NODE_OUT_AHEAD || info->cluster_history == info->history)
        return CHOOSE(KEEP_CHOICE, JOIN_CHOICE);
    return CHOOSE(JOIN_CHOICE, KEEP_CHOICE);
}

struct absence explain_other_journal(const struct corosync_replication *c,
                                     const struct replica_info *info)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    const char *other =
        info->other_node ? configured_node_name(c, info->other_node) : "the other nodes";
    buffer_printf(&text, "the journals of %s (this node) and %s have diverged, and ",
                  configured_node_name(c, c->membership.own_id), other);
    if (info->is_replaced)
        buffer_printf(&text, "a recovery or restore has chosen that of %s, in another history ",
                      other);
    else if (c->membership.participation == NODE_OUT_AHEAD)
        buffer_printf(&text, "this one has changes that the other lacks ");
    else if (info->is_foreign)
        buffer_printf(&text, "%s leads with another history ", other);
    else if (membership_has_node(c, info->contender))
        buffer_printf(&text, "neither has a leader ");
    else
        buffer_printf(&text, "%s is absent now ", other);
    put_both_journals(info, &text);
    if (!info->is_replaced)
        buffer_printf(&text, "; a later date does not mean a more complete journal");
    buffer_append(&text, "", 1);
    return (struct absence){buffer_failed(&text) ? NULL : strdup((const char *)text.data),
                            strdup(advise_on_journals(c, info))};
}

/* ---- the administrator decides ---- */

/* These are CLUSPORT_RECOVER_* of clusport.h. */
enum { RECOVER_DO_IT = 1, RECOVER_JOIN = 2, RECOVER_KEEP = 8 };

#define MAY_SPLIT                                                                                  \
    " Make sure that they are switched off: if only the network is down, they may be working, "    \
    "and this splits the cluster."

/* The new history wins over the one that this node has a conflict with. */
static uint32_t continue_with_own_journal(struct corosync_replication *c,
                                          const struct replica_info *info)
{
    const int e = corosync_begin_history(c->options.journal, channel_self(c->channel),
                                         MAX(info->promised, info->cluster_promised),
                                         info->contender ? info->cluster_history : 0);
    if (e < 0)
        return error_from_errno(e);
    c->host.ended(c->host.context, 0, END_AND_START);
    return ERR_SUCCESS;
}

static uint32_t join_other_journal(struct corosync_replication *c, const struct replica_info *info,
                                   uint32_t flags, struct buffer *text)
{
    buffer_printf(text, "This node sets its journal aside and takes the other ");
    put_both_journals(info, text);
    buffer_printf(text, ". Changes that only this node has are lost. Its journal " WAY_BACK ".");
    if (info->contender && !info->is_foreign)
        buffer_printf(text, " If %s cannot continue then, 'clusport status' there says why.",
                      configured_node_name(c, info->contender));
    if (flags & RECOVER_DO_IT)
        c->host.ended(c->host.context, 0, END_AND_START_EMPTY);
    return ERR_SUCCESS;
}

static uint32_t keep_own_journal(struct corosync_replication *c, const struct replica_info *info,
                                 uint32_t flags, struct buffer *text)
{
    if (has_running_job(c)) {
        buffer_printf(text, "the disk is busy; try again");
        return ERR_INVALID_STATE;
    }
    buffer_printf(text, "The cluster continues with this node's journal, in a new history ");
    put_both_journals(info, text);
    buffer_printf(text, ". Each other node then waits for 'clusport recover --join --yes', and "
                        "changes that only those nodes have are lost.");
    if (c->membership.member_count > 0 && may_have_majority_elsewhere(c))
        buffer_printf(text, " Some nodes are absent." MAY_SPLIT);
    return flags & RECOVER_DO_IT ? continue_with_own_journal(c, info) : ERR_SUCCESS;
}

static uint32_t choose_journal(struct corosync_replication *c, const struct replica_info *info,
                               uint32_t flags, struct buffer *text)
{
    if (has_journal_conflict(c, info))
        return flags & RECOVER_JOIN ? join_other_journal(c, info, flags, text)
                                    : keep_own_journal(c, info, flags, text);
    buffer_printf(
        text, "%s",
        c->leader.leadership == LEADER_MISSING
            ? "the nodes have not agreed on a history yet; ask again when "
              "'clusport status' offers this choice"
            : "this node leads or follows the leader, so there is nothing to do here; "
              "a node that 'clusport status' lists with \"other history\" offers this choice");
    return ERR_INVALID_STATE;
}

uint32_t corosync_recover(struct replication *r, uint32_t flags, struct buffer *text)
{
    struct corosync_replication *c = corosync_of(r);
    struct replica_info info = {0};
    _cleanup_(buffer_fini) struct buffer missing = {0};
    if (c->replica)
        replica_get_info(c->replica, &info);
    if ((flags & RECOVER_JOIN) && (flags & RECOVER_KEEP)) {
        buffer_printf(text, "a node either joins or keeps its journal; choose one");
        return ERR_INVALID_PARAMETER;
    }
    if (flags & (RECOVER_JOIN | RECOVER_KEEP))
        return choose_journal(c, &info, flags, text);
    if (c->leader.leadership != LEADER_MISSING || !c->replica || has_running_job(c)) {
        buffer_printf(text, "%s",
                      c->leader.leadership == LEADER_MISSING
                          ? "Corosync is not running, or the disk is busy"
                          : "the cluster has a leader; there is nothing to "
                            "recover");
        return ERR_INVALID_STATE;
    }
    if (info.releases.older) { /* the other release may have a leader */
        _cleanup_free_ char *reason = corosync_explain_no_leader(c);
        buffer_printf(text, "%s", reason ? reason : "a node runs another release");
        return ERR_INVALID_STATE;
    }
    if (info.is_foreign) {
        buffer_printf(text,
                      "%s leads with another history; 'clusport status' shows both journals; %s",
                      configured_node_name(c, info.primary), advise_on_journals(c, &info));
        return ERR_INVALID_STATE;
    }
    if (info.elder || (info.ahead && !has_majority_here(c, &info))) {
        buffer_printf(
            text,
            "%s has a better journal than this node; 'clusport recover' there continues with it",
            configured_node_name(c, info.elder ? info.elder : info.ahead));
        return ERR_INVALID_STATE;
    }
    if (has_majority_here(c, &info)) {
        buffer_printf(text,
                      "enough nodes are present, and are electing a leader; there is nothing to "
                      "recover");
        return ERR_INVALID_STATE;
    }
    list_missing_voters(c, &info, &missing);
    buffer_printf(text,
                  "This node continues alone from revision %" PRIu64
                  ", with a new history. What %s "
                  "had on disk after it is lost, and their journals are no longer used.",
                  journal_last_revision(c->options.journal),
                  missing.size > 1 ? (const char *)missing.data : "the nodes");
    if (c->membership.member_count > 1)
        buffer_printf(text, " Other nodes with this journal then need 'clusport recover --join'.");
    if (may_have_majority_elsewhere(c))
        buffer_printf(text, MAY_SPLIT);
    return flags & RECOVER_DO_IT ? continue_with_own_journal(c, &info) : ERR_SUCCESS;
}

uint32_t corosync_restore(struct replication *r, struct journal *restored, bool is_forced,
                          struct buffer *text)
{
    struct corosync_replication *c = corosync_of(r);
    if (!c->replica || c->membership.member_count == 0) {
        buffer_printf(text, "Corosync is not running on this node; start the cluster first");
        return ERR_CLUSTER_NODE_NOT_READY;
    }
    if (c->membership.member_count > 1 && !is_forced) {
        buffer_printf(
            text, "clusportd runs on other nodes; stop it there, or force it: then they wait until "
                  "'clusport recover --join' sets their journals aside");
        return ERR_CLUSTER_NODE_UP;
    }
    struct replica_info info;
    replica_get_info(c->replica, &info);
    int e = corosync_begin_history(restored, channel_self(c->channel),
                                   MAX(info.promised, info.cluster_promised), info.cluster_history);
    return e < 0 ? error_from_errno(e) : ERR_SUCCESS;
}
