/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/mirror_failure.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit_note.h"
#include "base/failure_json.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/text.h"

/* Returns whether both texts begin with the same "start on node1 failed" or "... timed out". */
static bool name_same_operation(const char *stored, const char *reported)
{
    const size_t length = strcspn(stored, ":");
    return memmem(stored, length, " on ", strlen(" on ")) && strncmp(stored, reported, length) == 0;
}

/* Returns whether the model has this failure already, in its own words or without its secrets. A
 * password that has been changed since could not be masked again. */
static bool is_failure_reworded(const struct resource *r, const json_t *o, int64_t failed_ns)
{
    if (!r->failure || r->failure_time_ns != failed_ns)
        return false;
    if (json_is_true(json_object_get(o, "simulated")))
        return true;
    const char *mark = strchr(r->failure, '*'), *reported = json_text_field(o, "failure");
    if (name_same_operation(r->failure, reported))
        return true; /* an earlier release may have worded the rest differently */
    return mark && *reported && strncmp(r->failure, reported, (size_t)(mark - r->failure)) == 0;
}

static bool follows_loss(const struct resource *r, const json_t *o)
{
    return json_is_true(json_object_get(o, "simulated")) && r->loss && r->node;
}

/* Returns the text that replaces the reported failure, or NULL; malloc'ed. After a loss Pacemaker
 * knows only that it was told of a failure. */
static char *reword_reported_failure(struct model *m, const struct resource *r, const json_t *o,
                                     int64_t failed_ns)
{
    const bool is_known = is_failure_reworded(r, o, failed_ns);
    const char *published = model_publishes_output(m) ? json_text_field(o, "whole_failure") : "";
    if (!is_known && !follows_loss(r, o) && !*published)
        return NULL;
    char *text = is_known ? strdup(r->failure)
                 : follows_loss(r, o)
                     ? text_format("check on %s failed: %s", r->node->o.name, r->loss)
                     : strdup(published);
    if (!text)
        model_fail(m);
    return text;
}

/* Returns the facts of a failure that Pacemaker was told of after a loss. A node has one text for
 * that: its own words, and the agent's reason in parentheses. */
static struct failure failure_of_loss(const struct resource *r)
{
    struct failure f = {.outcome = FAILURE_FAILED, .operation = FAILED_MONITOR};
    const char *reason = strchr(r->loss, '('), *agent = r->resource_type->agent;
    if (reason && agent && strncmp(agent, "ocf:clusport:", strlen("ocf:clusport:")) == 0)
        exit_note_read_end(reason + 1, &f);
    return f;
}

/* Returns the facts of the reported failure, or those that belong to its reworded text. */
static struct failure choose_failure_facts(const struct resource *r, const json_t *o,
                                           int64_t failed_ns)
{
    const struct failure reported = failure_from_json(json_object_get(o, "failure_facts"));
    if (reported.outcome != FAILURE_SIMULATED)
        return reported;
    if (is_failure_reworded(r, o, failed_ns))
        return r->failure_facts;
    return r->loss && r->node ? failure_of_loss(r) : reported;
}

/* Returns the reported detail with another text for the failure in it, or NULL if it does not name
 * the failure; malloc'ed. */
static char *replace_reported_failure(struct model *m, const json_t *o, const char *by)
{
    const char *detail = json_text_field(o, "detail"), *failure = json_text_field(o, "failure");
    const char *at = *failure ? strstr(detail, failure) : NULL;
    char *text =
        at ? text_format("%.*s%s%s", (int)(at - detail), detail, by, at + strlen(failure)) : NULL;
    if (at && !text)
        model_fail(m);
    return text;
}

int64_t mirror_failure_time_ns(const json_t *o)
{
    const int64_t failed_s = json_integer_value(json_object_get(o, "failure_time"));
    return MIN(MAX(failed_s, 0), INT64_MAX / NS_PER_S) * NS_PER_S;
}

struct reported_failure mirror_read_failure(struct model *m, const struct resource *r,
                                            const json_t *o)
{
    struct reported_failure f = {.time_ns = mirror_failure_time_ns(o)};
    f.text = reword_reported_failure(m, r, o, f.time_ns);
    f.detail = f.text ? replace_reported_failure(m, o, f.text) : NULL;
    f.facts = choose_failure_facts(r, o, f.time_ns);
    return f;
}

bool mirror_record_failure(struct model *m, const struct resource *r, const json_t *o,
                           const struct reported_failure *f)
{
    const char *text = f->text ? f->text : json_text_field(o, "failure");
    /* A failure without a time cannot be told from an earlier one. */
    const bool is_new =
        *text && f->time_ns > 0 &&
        (!r->failure || r->failure_time_ns != f->time_ns || strcmp(r->failure, text) != 0);
    if (is_new && !follows_loss(r, o)) /* a loss has brought its own line */
        model_record_printed(r, json_text_field(o, "output"));
    if (is_new)
        model_record_failure(m, r, text, f->time_ns);
    else if (!*text)
        model_forget_failure(m, r); /* the failure was cleaned up or has expired */
    model_record_failure_facts(m, r, f->facts,
                               json_text_field(json_object_get(o, "failure_facts"), "node"));
    return is_new;
}

void reported_failure_fini(struct reported_failure *f)
{
    free(f->text);
    free(f->detail);
}
