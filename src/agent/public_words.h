/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PUBLIC_WORDS_H
#define AGENT_PUBLIC_WORDS_H

#include "agent/operation.h"
#include "agent/output.h"

/* Divides what an OCF agent has printed. Everybody gets its exit reason. Its other output, and the
 * program's line in a reason of our own agents, are for administrators: base/program_output.h. */

struct public_words {
    char text[OUTPUT_LINE_SIZE]; /* masked; may be "" */
    bool is_reason;              /* the agent has given it as its exit reason */
    bool is_withheld;            /* the text is "" although the agent has printed a line */
    const char *cause;           /* usual cause that such output shows, or NULL */
};

enum {
    WORDS_ARE_LOGGED = 1,
    WORDS_EXPLAIN_NOTHING = 2, /* the operation has succeeded */
    WORDS_COME_LATE = 4,       /* the line before the time limit counts, and is reported already */
};

/* Reports the line for administrators to the runner's owner, and masks `output`. */
void public_words_read(const struct operation *o, char *output, unsigned flags,
                       struct public_words *ret);
bool operation_has_own_agent(const struct operation *o);

#endif
