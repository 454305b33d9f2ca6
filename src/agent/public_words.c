/* SPDX-License-Identifier: MIT */
#include "agent/public_words.h"

#include <stdio.h>
#include <string.h>

#include "agent/default_reason.h"
#include "base/program_output.h"

#define OWN_PROVIDER "clusport:"

bool operation_has_own_agent(const struct operation *o)
{
    return strncmp(o->spec, OWN_PROVIDER, strlen(OWN_PROVIDER)) == 0;
}

/* Returns whether the text has our own words, which may end with a program's line. All that
 * generic-application prints is like that, because its application prints elsewhere. */
static bool may_quote_program(const struct operation *o, bool is_reason)
{
    if (!is_reason)
        return strcmp(o->spec, OWN_PROVIDER "generic-application") == 0;
    return operation_has_own_agent(o) &&
           program_output_is_quoted_by(o->spec + strlen(OWN_PROVIDER));
}

/* Returns whether everybody may get the line. */
static bool report_line(const struct operation *o, const char *line)
{
    const struct agent_options *options = runner_options(o->runner);
    return !options->printed || options->printed(options->check_context, o->resource_id, line);
}

void public_words_read(const struct operation *o, char *output, unsigned flags,
                       struct public_words *ret)
{
    char whole[OUTPUT_LINE_SIZE];
    const bool is_reason = output_explain(output, o->resource_name, o->name, false, whole);
    const bool is_from_log = default_reason_from_log(o, output, whole);
    const bool is_quoted = may_quote_program(o, is_reason);
    const char *line = is_quoted                       ? program_output_find(whole)
                       : is_reason && !is_from_log     ? ""
                       : flags & WORDS_EXPLAIN_NOTHING ? ""
                                                       : whole;
    const bool is_published = !(flags & WORDS_COME_LATE) && report_line(o, line);
    const char *cause = program_output_name_cause(line);

    *ret = (struct public_words){.is_reason = is_reason};
    if (!cause && *line && !is_quoted)
        cause = program_output_name_cause(output);
    parameters_hide(&o->parameters, output);
    output_explain(output, o->resource_name, o->name, flags & WORDS_ARE_LOGGED, ret->text);
    if (is_published || !is_from_log)
        default_reason_from_log(o, output, ret->text);
    if (is_published)
        return;
    if (is_quoted && *line) {
        program_output_withhold(whole, sizeof(whole));
        parameters_hide(&o->parameters, whole);
        memcpy(ret->text, whole, sizeof(whole));
    } else if (!is_quoted && !is_reason) {
        *ret = (struct public_words){.is_withheld = *line, .cause = cause};
    }
}
