/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_OVERTAKEN_H
#define CLI_REQUESTS_OVERTAKEN_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/cli.h"
#include "cli/objects/object.h"

/* A request for online or offline whose result a command waits for. */
struct sent_request {
    enum cli_object_type type;
    json_t *id; /* id of the resource or group, which may get another name meanwhile */
    bool wants_online;
    json_t *members;    /* names of the resources at the time of the request, as keys */
    bool has_instances; /* the group is a clone or bundle */
    bool was_wanted;    /* the group has no instances, or its PersistentState has been seen set */
};

struct sent_request sent_request_begin(const struct cli_object *o, bool wants_online);
const char *sent_request_id(const struct sent_request *r);
/* Checks whether a later request has overtaken `r`. Returns a malloc'ed description of that
 * request, such as "take it offline", or NULL if there is none. */
char *sent_request_find_later(struct cli *cli, struct sent_request *r);
void sent_request_fini(struct sent_request *r);
/* Returns whether the PersistentState of a resource or group, which records the last online or
 * offline request, equals `is_online`. Returns false on failure. */
bool has_persistent_state(const struct cli_object *o, bool is_online);

#endif
