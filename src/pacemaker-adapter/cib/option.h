/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_OPTION_H
#define PACEMAKER_ADAPTER_CIB_OPTION_H

#include "pacemaker-adapter/cib/rule.h"
#include "pacemaker-adapter/cib/xml.h"

/* Reads the options and bans of a CIB, which rules can limit to some times, nodes or resources. */

/* Returns the option `name` from those sets (elements called `set`) in `parent` whose rules hold.
 * The set with the highest score wins, then the last. `ids` is as for cib_resolve(). */
const char *cib_option(const xmlNode *parent, const char *set, const char *name,
                       const struct cib_table *ids, const struct cib_subject *about);
/* Works like cib_option(), but also reads the sets of the resource's template. With equal scores
 * the resource's own sets win. */
const char *cib_option_with_template(const xmlNode *parent, const xmlNode *template_,
                                     const char *set, const char *name, const struct cib_table *ids,
                                     const struct cib_subject *about);

/* Returns a meta attribute from the element's own sets, or NULL. It ignores rules, because it runs
 * for each object of each report. */
const char *cib_plain_meta(const xmlNode *xml, const char *name);

/* Returns false if a set of options has a rule with dates that does not hold at the time `now`. */
bool cib_set_applies(const xmlNode *set, int64_t now);

/* Returns whether the constraint bans its resource from the node. Bans for a move, or only for the
 * promoted role, do not count. */
bool cib_excludes(const xmlNode *constraint, const struct cib_subject *node);

#endif
