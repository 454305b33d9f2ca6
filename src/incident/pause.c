/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "incident/internal.h"

/* Doubts the causes that a leader finds just after its own pause. It sees the other nodes leave and return, whether they have rebooted
 * or not. A real reboot can also look like a loss of quorum, or like a cleanup that finds resources stopped. Only the nodes' records
 * can tell, so the pause counts as a gap for them to explain. */

static bool follows_pause(const struct incidents *t, const struct incident *i)
{
    return t->paused_ms < t->unpaused_ms && t->paused_ms < i->began_ms &&
           i->began_ms - t->unpaused_ms <= ELECTION_MS;
}

bool pause_may_hide_reboot(const struct incidents *t, const struct incident *i,
                           enum incident_cause cause)
{
    return follows_pause(t, i) &&
           (cause == CAUSE_UNKNOWN || cause == CAUSE_QUORUM_LOST || cause == CAUSE_RESOURCE_FAILED);
}

char *pause_doubt_cause(struct incidents *t, struct incident *i, struct cause_fact *f)
{
    const struct node *n = f->has_rejoined && f->node_id ? model_node(t->model, f->node_id) : NULL;
    if (!pause_may_hide_reboot(t, i, n ? CAUSE_UNKNOWN : f->cause))
        return NULL;
    i->gap_ms = MAX(i->gap_ms, i->began_ms - t->paused_ms);
    f->has_gap = true;
    /* The node may have gone just before the pause. */
    f->unnoticed_ms = MAX(f->unnoticed_ms, ELECTION_MS);
    if (!n)
        return NULL;
    char *summary =
        text_format("Pacemaker lost track of %s while another node was paused", n->o.name);
    tracker_check(t, summary ? 0 : -ENOMEM);
    f->cause = CAUSE_UNKNOWN;
    f->summary = summary;
    return summary;
}
