/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_QUERY_H
#define CLI_SERVE_QUERY_H

#include <time.h>

#include "cli/options.h"
#include "cli/serve/mhd.h"

/* These functions read the parameters of a request. Values belong to the connection. */

/* A parameter has a name and a variable that receives its value. Exactly one of `text`, `flag` and
 * `list` is set. */
struct query_parameter {
    const char *name;
    const char **text;
    bool *flag;              /* takes 0, 1, false or true */
    struct value_list *list; /* for a parameter that may be repeated */
};

/* Stores the request's parameters in their variables. `parameters` ends with an entry without a
 * name. Returns NULL, or a malloc'ed error message for the client. */
char *query_read(struct MHD_Connection *connection, const struct query_parameter *parameters);
/* Returns a malloc'ed copy of a time, or NULL if `value` is NULL. It restores the '+' of a UTC
 * offset such as +01:00, which arrives as a space unless the client has percent-encoded it. */
char *query_repair_time(const char *value);
/* Reads a point in time after that repair. */
bool query_parse_time(const char *value, time_t now, time_t *ret);
/* Answers with 400, and frees the message. */
enum MHD_Result query_refuse(struct MHD_Connection *connection, char *why);

#define QUERY_BAD_OBJECT "'object' must be TYPE or TYPE/NAME, such as resource/disk"
#define QUERY_TIME_EXAMPLES "a time such as 2026-12-24T18:00:00Z or 2h"

#endif
