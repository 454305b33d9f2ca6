/* SPDX-License-Identifier: MIT */
#ifndef BASE_INCIDENT_CAUSE_H
#define BASE_INCIDENT_CAUSE_H

enum incident_cause {
#define INCIDENT_CAUSE(constant, name) CAUSE_##constant,
#include "base/incident_causes.def"
#undef INCIDENT_CAUSE
    CAUSE_COUNT,
};

extern const char *const incident_cause_names[CAUSE_COUNT + 1]; /* ends with NULL */

/* Returns `otherwise` for a name that is not in the list, such as one of a later release. */
enum incident_cause incident_cause_of_name(const char *name, enum incident_cause otherwise);

#endif
