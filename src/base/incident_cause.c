/* SPDX-License-Identifier: MIT */
#include "base/incident_cause.h"

#include <string.h>

const char *const incident_cause_names[CAUSE_COUNT + 1] = {
#define INCIDENT_CAUSE(constant, name) [CAUSE_##constant] = (name),
#include "base/incident_causes.def"
#undef INCIDENT_CAUSE
};

enum incident_cause incident_cause_of_name(const char *name, enum incident_cause otherwise)
{
    for (enum incident_cause cause = 0; cause < CAUSE_COUNT; cause++)
        if (strcmp(incident_cause_names[cause], name) == 0)
            return cause;
    return otherwise;
}
