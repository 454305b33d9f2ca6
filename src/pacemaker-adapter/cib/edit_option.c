/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/edit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/rule.h"

/* Reads and changes options: the pairs in sets of parameters, meta attributes and node attributes.
 *
 * An edit changes only pairs that belong to the object alone and always apply. Any other pair with
 * the same name stays, and the scores of the sets decide: the object's pair ranks above those that
 * it shares with other objects, and below those under a rule. */

#define NO_SCORE INT64_MIN

/* The pairs with one name that reach an object. Of each kind, the one with the highest score is
 * noted. */
struct option_sources {
    struct option_source {
        const char *value;
        int64_t score;
    } own,                /* pair that an edit may change */
        shared,           /* pair of the template, or one that a reference shares */
        ruled;            /* pair under a rule that holds now */
    int64_t lowest_ruled; /* lowest score of all pairs under rules; INT64_MAX if there is none */
};

static int64_t score_of_set(const xmlNode *set)
{
    return MAX(MIN(cib_number(cib_attribute(set, "score"), 0), CIB_INFINITY), -CIB_INFINITY);
}

/* Returns whether a set always applies. Policies do not count, because they are written as a
 * whole. */
static bool is_plain_set(const xmlNode *set)
{
    return !cib_first(set, "rule") && !cib_is_policy(set);
}

static xmlNode *find_named_pair(const xmlNode *set, const char *name)
{
    CIB_FOREACH (pair, set, "nvpair") {
        const char *own = cib_pair_field(pair, "name", NULL);
        if (own && strcmp(own, name) == 0)
            return pair;
    }
    return NULL;
}

static void note_source(struct option_source *best, const xmlNode *pair, int64_t score)
{
    if (score >= best->score) /* of equal scores Pacemaker takes the last */
        *best = (struct option_source){cib_pair_field(pair, "value", NULL), score};
}

const char *cib_option_xml(const xmlNode *owner, const char *set, const char *name)
{
    const xmlNode *const from[] = {cib_template_of(owner), owner};
    struct option_source best = {.score = NO_SCORE};
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (each, from[i], set) {
            const xmlNode *s = cib_resolve(each, NULL), *pair = find_named_pair(s, name);
            if (pair && is_plain_set(s))
                note_source(&best, pair, score_of_set(s));
        }
    }
    return best.value;
}

/* Returns whether a set or pair is no reference, and no reference leads to it. */
static bool is_unshared(const struct cib_edit *e, const xmlNode *n)
{
    const char *id = cib_attribute(n, "id");
    return id && !cib_is_referred_to(e, id);
}

static bool is_own_set(const struct cib_edit *e, const xmlNode *set)
{
    return is_plain_set(set) && is_unshared(e, set);
}

/* Returns the pair of this name in a set of the object itself, if an edit may change it. */
static const xmlNode *find_own_pair(const struct cib_edit *e, const xmlNode *set, const char *name)
{
    const xmlNode *pair = find_named_pair(set, name);
    return pair && is_own_set(e, set) && is_unshared(e, pair) ? pair : NULL;
}

bool cib_is_usual_operation(const xmlNode *op, const char *name)
{
    return cib_has(op, "name", name) &&
           (strcmp(name, "monitor") != 0 ||
            (!cib_has(op, "role", "Stopped") && !cib_has_promoted_role(op)));
}

struct cib_subject cib_edit_subject(const xmlNode *resource)
{
    const xmlNode *agent = cib_template_of(resource) ? cib_template_of(resource) : resource;
    return (struct cib_subject){.now = time(NULL),
                                .class_ = cib_attribute(agent, "class"),
                                .provider = cib_attribute(agent, "provider"),
                                .agent = cib_attribute(agent, "type")};
}

/* `holder` has the sets, and `object` is the subject of their rules. */
static struct option_sources find_sources(const struct cib_edit *e, const xmlNode *holder,
                                          const xmlNode *object, const char *set, const char *name)
{
    const xmlNode *const from[] = {holder, cib_template_of(holder)};
    struct option_sources found = {.own.score = NO_SCORE,
                                   .shared.score = NO_SCORE,
                                   .ruled.score = NO_SCORE,
                                   .lowest_ruled = INT64_MAX};
    struct cib_subject about = cib_edit_subject(object);
    about.node = e->node;
    about.node_holds = e->node ? cib_holds_on_node : NULL;
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (each, from[i], set) {
            const xmlNode *s = cib_resolve(each, NULL), *pair = find_named_pair(s, name);
            if (!pair || cib_is_policy(s))
                continue;
            const int64_t score = score_of_set(s);
            const int64_t rank = score - (i > 0); /* with equal scores, the template loses */
            if (cib_first(s, "rule")) {
                found.lowest_ruled = MIN(found.lowest_ruled, score);
                if (cib_rule_allows(s, &about))
                    note_source(&found.ruled, pair, rank);
            } else {
                const bool is_own = from[i] == object && find_own_pair(e, each, name);
                note_source(is_own ? &found.own : &found.shared, pair, rank);
            }
        }
    }
    return found;
}

const char *cib_given_option(const struct cib_edit *e, const xmlNode *resource, const char *set,
                             const char *name)
{
    const xmlNode *const from[] = {
        resource, cib_is(resource, "node") ? NULL : cib_first(e->configuration, "rsc_defaults")};
    const char *value = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(from) && !value; i++) {
        const struct option_sources s = find_sources(e, from[i], resource, set, name);
        value = s.ruled.score >= s.shared.score ? s.ruled.value : s.shared.value;
    }
    return value;
}

/* Returns a set in the update whose score is between two others: one that the object has, or a new
 * one. */
static xmlNode *edit_set_between(struct cib_edit *e, xmlNode *owner, const xmlNode *present,
                                 const char *set, int64_t above, int64_t below)
{
    const xmlNode *const from[] = {present, owner};
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (s, from[i], set) {
            const bool is_repeated = from[i] == owner && cib_edit_original(e, s);
            if (!is_repeated && score_of_set(s) > above && score_of_set(s) < below &&
                is_own_set(e, s))
                return from[i] == owner ? s : cib_edit_existing(e, s);
        }
    }
    const char *id = cib_attribute(owner, "id");
    /* Pacemaker's tools use this id for nodes. */
    xmlNode *s = cib_is(owner, "node") ? cib_edit_new(e, owner, set, "nodes-%s", id)
                                       : cib_edit_new(e, owner, set, "%s-%s", id, set);
    char score[24];
    snprintf(score, sizeof(score), "%" PRId64, above >= 0 ? above + 1 : MIN(below - 1, 0));
    if (strcmp(score, "0") != 0)
        cib_edit_attribute(e, s, "score", score);
    return s;
}

/* Adds a pair that ranks above the shared ones, and below those under rules. */
static void add_option(struct cib_edit *e, xmlNode *owner, const char *set, const char *name,
                       const char *value, const struct option_sources *others)
{
    const int64_t above = MAX(others->shared.score, -CIB_INFINITY - 1);
    const int64_t below = MIN(others->lowest_ruled, CIB_INFINITY + 1);
    if (above + 1 >= below) {
        cib_edit_refuse(e, ERR_NOT_SUPPORTED,
                        "%s of %s comes from a template or from a set that other objects use; "
                        "change it with " CIB_EDITORS,
                        name, cib_attribute(owner, "id"));
        return;
    }
    xmlNode *s = edit_set_between(e, owner, cib_edit_original(e, owner), set, above, below);
    xmlNode *pair = find_named_pair(s, name); /* within one edit an option may be set twice */
    if (!pair) {
        pair = cib_edit_new(e, s, "nvpair", "%s-%s", cib_attribute(s, "id"), name);
        cib_edit_attribute(e, pair, "name", name);
    }
    cib_edit_attribute(e, pair, "value", value);
}

void cib_edit_option(struct cib_edit *e, xmlNode *owner, const char *set, const char *name,
                     const char *value)
{
    if (e->code)
        return;
    const xmlNode *present = cib_edit_original(e, owner);
    const struct option_sources found = find_sources(e, present, present, set, name);
    if (value && found.ruled.value && strcmp(found.ruled.value, value) != 0 &&
        found.ruled.score >= MAX(found.own.score, found.shared.score))
        cib_edit_refuse(e, ERR_NOT_SUPPORTED,
                        "a rule decides %s of %s now; change it with " CIB_EDITORS, name,
                        cib_attribute(owner, "id"));
    CIB_FOREACH (s, present, set) {
        const xmlNode *old = find_own_pair(e, s, name);
        if (old && value) {
            xmlNode *pair = cib_edit_existing(e, old);
            /* The name lets cib_option_xml() find the pair in the update. */
            cib_edit_attribute(e, pair, "name", name);
            cib_edit_attribute(e, pair, "value", value);
        } else if (old) {
            cib_edit_remove(e, old);
        }
    }
    if (value && found.own.score <= found.shared.score)
        add_option(e, owner, set, name, value, &found);
}
