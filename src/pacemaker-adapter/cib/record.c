/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/program_output.h"
#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"

struct cib_transition_key cib_record_parse_key(const char *key)
{
    struct cib_transition_key k = {.transition = -1, .expected = -1};
    int used = 0;
    if (!key)
        return k;
    k.has_numbers = sscanf(key, "%*9d:%9d:%9d:%n", &k.transition, &k.expected, &used) == 2;
    k.is_well_formed = used > 0;
    const char *first = strchr(key, ':');
    const char *second = first ? strchr(first + 1, ':') : NULL;
    const char *third = second ? strchr(second + 1, ':') : NULL;
    if (third) {
        k.transition_field = (struct cib_key_field){first + 1, (int)(second - first - 1)};
        k.expected_field = (struct cib_key_field){second + 1, (int)(third - second - 1)};
        k.controller = third + 1;
    }
    return k;
}

void cib_record_read_failure(const xmlNode *record, struct cib_resource *to)
{
    const char *reason = cib_attribute(record, "exit-reason");
    to->failed_operation = cib_attribute(record, "operation");
    to->failed_reason = reason ? reason : "";
    to->may_quote_program = record && cib_has(record->parent, "provider", "clusport") &&
                            program_output_is_quoted_by(cib_attribute(record->parent, "type"));
    to->failed_result = (int)cib_number(cib_attribute(record, "rc-code"), 0);
    to->failed_status = (int)cib_number(cib_attribute(record, "op-status"), CIB_STATUS_DONE);
}

static uint32_t read_record_digest(const xmlNode *record, const char *name)
{
    const char *digest = cib_attribute(record, name);
    char beginning[9];
    snprintf(beginning, sizeof(beginning), "%.8s", digest ? digest : "");
    return (uint32_t)strtoul(beginning, NULL, 16);
}

struct cib_activation cib_record_read_activation(const xmlNode *record)
{
    return (struct cib_activation){.operation = cib_attribute(record, "operation"),
                                   .call = cib_number(cib_attribute(record, "call-id"), 0),
                                   .time = cib_number(cib_attribute(record, "last-rc-change"), 0),
                                   .digest = read_record_digest(record, "op-digest"),
                                   .restart_digest =
                                       read_record_digest(record, "op-restart-digest")};
}
