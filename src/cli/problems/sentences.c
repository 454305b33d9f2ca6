/* SPDX-License-Identifier: MIT */
#include "cli/problems/view.h"

/* Reads what the service says only in words; other files here only compare whole texts, to avoid
 * repeating one. Today's service needs most of this, so rewording one of its sentences can change
 * what `status` concludes. The rest is for older services and leaders, which lack some fields. */

bool note_has_failed_fencing(const char *note)
{
    return strstr(note, "fencing failed");
}

/* No release has a field for this in the status. */
bool note_has_shutdown(const char *note)
{
    return strstr(note, "shutting down");
}

/* The note may be older than the outage, so a failure counts only if the outage has an attempt. */
enum view_fencing fencing_from_note(const struct view_node *node)
{
    if (note_has_failed_fencing(node->note))
        return node->outage->has_tried_fencing ? FENCING_FAILED : FENCING_PENDING;
    return strstr(node->note, "not yet fenced") ? FENCING_PENDING : FENCING_NONE;
}

void read_loss_from_note(struct view_resource *r)
{
    if (!strstr(r->note, " has not checked it yet"))
        return;
    r->is_degraded = false;
    r->has_crashed = !strstr(r->note, "unmanaged;");
}

/* Returns whether a resource's note names a command that ends its state. */
static bool has_quoted_command(const char *text)
{
    return strstr(text, "'clusport ") || strstr(text, "'crm_") || strstr(text, "'cibadmin ");
}

/* The advice is "RESOURCE: STATE", "RESOURCE: STATE. ACTION", or only the action. */
const char *action_in_advice(const char *advice, const struct view_group *g)
{
    const char *colon = strstr(advice, ": ");
    const char *period = strstr(advice, ". ");
    if (!colon || (period && period < colon))
        return advice;
    /* The state may be a note that quotes several sentences of an agent. */
    const char *state = colon + strlen(": ");
    VECTOR_FOREACH (r, g->members) {
        if (*r->note && strncmp(state, r->note, strlen(r->note)) == 0)
            period = strstr(state + strlen(r->note), ". ");
    }
    if (period && is_same_string(period, ". Wait for that to finish.")) /* it needs the state */
        return "";
    if (period)
        return period + strlen(". ");
    return has_quoted_command(state) ? advice : "";
}

char *state_in_advice(const char *advice)
{
    size_t length = strlen(advice) - strlen(action_in_advice(advice, &(struct view_group){0}));
    if (length > 0 && advice[length - 1] == ' ')
        length--;
    return or_exit(strndup(advice, length));
}

/* The failure is "RESOURCE: TEXT" or "RESOURCE TEXT". One name may begin with another. */
bool is_failure_over(const char *failure, const struct view_group *g)
{
    const struct view_resource *named = NULL;
    VECTOR_FOREACH (r, g->members) {
        const size_t length = strlen(r->name);
        if (strncmp(failure, r->name, length) == 0 && strchr(": ", failure[length]) &&
            (!named || length > strlen(named->name)))
            named = r;
    }
    return named && named->state == STATE_ONLINE && !named->has_crashed;
}

/* ---- warnings ---- */

static const char *text_before(const struct cluster_view *v, const char *text, const char *mark)
{
    const char *end = strstr(text, mark);
    return end ? view_keep(v, or_exit(strndup(text, (size_t)(end - text)))) : text;
}

/* Returns the text up to the next semicolon outside parentheses, and moves *rest behind that. */
static const char *take_clause(const struct cluster_view *v, const char **rest)
{
    const char *end = *rest;
    for (; *end && *end != ';'; end++) {
        const char *closing = *end == '(' ? strchr(end, ')') : NULL;
        end = closing ? closing : end;
    }
    const char *clause = view_keep(v, or_exit(strndup(*rest, (size_t)(end - *rest))));
    *rest = end;
    *rest += strspn(*rest, "; ");
    return clause;
}

void view_set_away(struct cluster_view *v, const char *away)
{
    v->stale_cause = take_clause(v, &away);
    v->stale_remedy = away;
}

/* Reads "#health-cpu is yellow; #health-smart is red". A change of color is news. */
static void add_health_attributes(struct cluster_view *v, struct condition c)
{
    const char *rest = c.text;
    do {
        c.text = c.subject = take_clause(v, &rest);
        VECTOR_APPEND(v->conditions, c);
    } while (*rest);
}

/* The name of an instance may lack its node. */
static const char *group_of_member_name(const struct cluster_view *v, const char *name)
{
    const size_t length = strlen(name);
    VECTOR_FOREACH (g, v->groups) {
        VECTOR_FOREACH (r, g->members) {
            if (strncmp(r->name, name, length) != 0)
                continue;
            if (r->name[length] == '\0' || r->name[length] == '@')
                return g->name;
        }
    }
    return "";
}

static void read_leading_resource(const struct cluster_view *v, struct condition *c,
                                  const char *verb)
{
    c->subject = text_before(v, c->text, verb);
    if (!*c->group)
        c->group = group_of_member_name(v, c->subject);
}

void view_add_condition(struct cluster_view *v, struct condition c)
{
    static const char crashed[] = " may be down already: ";
    if (*c.subject) {
        VECTOR_APPEND(v->conditions, c);
        return;
    }
    if (is_same_string(c.kind, "health")) {
        add_health_attributes(v, c);
        return;
    }
    if (is_same_string(c.kind, "other") && strstr(c.text, crashed)) {
        c.kind = "crash";
        read_leading_resource(v, &c, crashed);
    } else if (is_same_string(c.kind, "failures")) {
        read_leading_resource(v, &c, " has failed");
    } else if (is_same_string(c.kind, "fencing")) {
        c.subject = text_before(v, c.text, ":");
    } else {
        c.subject = c.group;
    }
    VECTOR_APPEND(v->conditions, c);
}

static bool is_clause_reported(const struct cluster_view *v, const char *clause)
{
    VECTOR_FOREACH (c, v->conditions) {
        if (strstr(c->text, clause))
            return true;
    }
    return false;
}

void view_add_warning(struct cluster_view *v, const char *warning)
{
    while (*warning) {
        struct condition c = condition_of("warning", take_clause(v, &warning));
        c.subject = text_before(v, c.text, ":");
        if (*c.text && !is_clause_reported(v, c.text))
            VECTOR_APPEND(v->conditions, c);
    }
}
