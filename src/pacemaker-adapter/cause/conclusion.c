/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/conclusion.h"

#include <string.h>

#include "pacemaker-adapter/cause/evidence.h"
#include "pacemaker-adapter/cib/option.h"

#define MAX_NAMED_CHANGES 3

/* A standby is enough to drive a group from its node. To other groups it may mean nothing, and its
 * end to any. So if the same write has also changed the configuration, that names the kind of the
 * cause. */
static const struct finding *choose_leading_finding(const struct comparison *c, const char *group)
{
    const struct finding *first = evidence_find_direct(c, group);
    PRE(first);
    if (group && !cause_answer_is(first->answer, CAUSE_REBALANCE))
        return first;
    for (guint i = 0; c->author && i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        if (cause_answer_is(f->answer, CAUSE_CONFIGURATION) && evidence_may_concern(f, group))
            return f;
    }
    return first;
}

const char *conclusion_find_group_name(const struct scope *s, const char *group)
{
    for (size_t i = 0; i < s->state->group_count; i++) {
        const struct cib_group *g = &s->state->groups[i];
        if (strcmp(g->id, group) == 0 && cib_plain_meta(g->xml, "clusapi-name"))
            return cib_plain_meta(g->xml, "clusapi-name");
    }
    return group;
}

/* "banned from node2" does not say who was, so the edit of another group than the disturbed one
 * gets its name. */
static char *summarize_finding(const struct comparison *c, const struct finding *f, bool is_direct)
{
    g_autoptr(GList) groups = g_hash_table_get_keys(f->groups);
    const char *summary = json_text_field(f->answer, "summary");
    const bool is_edit = cause_answer_is(f->answer, CAUSE_CONFIGURATION) ||
                         cause_answer_is(f->answer, CAUSE_REQUEST);
    if (is_direct || !is_edit || !groups || groups->next)
        return g_strdup(summary);
    return g_strdup_printf("a change of %s: %s", conclusion_find_group_name(c->after, groups->data),
                           summary);
}

/* One write can have several changes, and it is unknown which of them has decided. */
static json_t *describe_findings(const struct comparison *c, const char *group)
{
    const struct finding *first = choose_leading_finding(c, group);
    json_t *answer = json_must(json_deep_copy(first->answer));
    g_autofree char *leading = summarize_finding(c, first, group);
    unsigned named = 1, others = 0;
    json_set_text(answer, "summary", leading);
    /* The service would name a request for this group, but this one was for something else. */
    if (!group && cause_answer_is(answer, CAUSE_REQUEST))
        json_object_del(answer, "own");
    if (!cause_answer_is(answer, CAUSE_CONFIGURATION) && !cause_answer_is(answer, CAUSE_ATTRIBUTE))
        return answer;
    for (guint i = 0; i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        PRE(f);
        if (f == first)
            continue;
        g_autofree char *summary = summarize_finding(c, f, group);
        if (!evidence_may_concern(f, group) || named++ >= MAX_NAMED_CHANGES)
            others++;
        else
            cause_answer_set(answer, "summary", "%s; %s", json_text_field(answer, "summary"),
                             summary);
    }
    if (others > 0 && c->author)
        cause_answer_set(answer, "summary", "%s, with %u other %s",
                         json_text_field(answer, "summary"), others,
                         others == 1 ? "change" : "changes");
    return answer;
}

struct inquiry_result conclusion_draw(const struct comparison *c, const char *group)
{
    return (struct inquiry_result){.answer = describe_findings(c, group),
                                   .decided_ms = c->at_ms,
                                   .outage = evidence_find_direct(c, group)->outage};
}

struct inquiry_result conclusion_give_up(const char *summary)
{
    return (struct inquiry_result){.answer = cause_answer_create(CAUSE_UNKNOWN, "%s", summary)};
}
