/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_LOGS_RANKING_H
#define REPLAY_LOGS_RANKING_H

#include "replay/logs/spool.h"

/* Chooses the lines to quote, by their node, time, program, severity and the names in them. It
 * knows no message's wording. */

#define MAX_QUOTES 10
#define MAX_REACH_MS 300000 /* maximum time between a quoted line and its topic */
/* The logs of this period before an incident show which messages are routine. */
#define ROUTINE_MS 1800000

enum topic_kind { TOPIC_FAILURE, TOPIC_OPERATION, TOPIC_NODE, TOPIC_KIND_COUNT };

/* A topic is a part of an incident: a resource's failure, another operation of it, or the trouble
 * of a node. */
struct topic {
    enum topic_kind kind;
    const char *node;     /* "" for any */
    const char *resource; /* "" if it is about the node */
    const char *type;     /* of the resource: its agent or its systemd unit */
    int64_t began_ms, ended_ms;
    int64_t from_ms, to_ms; /* the wider period in which its lines can lie */
    /* ranking_offer() sets this when it sees a line from the topic's node. For a failure, the line
     * must be from around that time. */
    bool is_covered;
};

struct ranking;

/* Keeps the pointer to the array of struct topic. */
struct ranking *ranking_create(GArray *topics);
/* Considers a log line for quoting. `node` wrote the line, and is NULL if the host is not a known
 * cluster node. */
void ranking_offer(struct ranking *r, const struct spooled_line *line, const char *node,
                   int64_t at_ms);
/* Frees the ranking. Returns the best lines in the order of time, masked, as clusport-why(1)
 * describes them. */
json_t *ranking_finish(struct ranking *r, const GPtrArray *secrets);

#endif
