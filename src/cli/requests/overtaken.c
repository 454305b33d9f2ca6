/* SPDX-License-Identifier: MIT */
#include "cli/requests/overtaken.h"

#include <stdlib.h>
#include <string.h>

#include <clusapi.h>

#include "base/macro.h"
#include "cli/objects/group_details.h"
#include "cli/objects/members.h"
#include "cli/objects/properties.h"
#include "cli/text/names.h"
#include "cli/text/text.h"

/* This file notices that a later request has replaced the one for which a command waits. Both
 * engines keep the last request for a resource or group as its PersistentState. */

bool has_persistent_state(const struct cli_object *o, bool is_online)
{
    json_t *all =
        ask_properties(o->handle, o->type == CLI_GROUP ? CLUSCTL_GROUP_GET_COMMON_PROPERTIES
                                                       : CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES);
    const json_t *value = json_object_get(all, "PersistentState");
    const bool has = value && (json_integer_value(value) != 0) == is_online;
    json_decref(all);
    return has;
}

/* Returns whether the last request for the resource is the opposite one. A start or stop that runs
 * may still reach the state. */
static bool is_resource_overtaken(const struct member *m, bool wants_online)
{
    const bool may_arrive = wants_online
                                ? member_is(m, "Online") || member_is(m, "OnlinePending")
                                : member_is(m, "Offline") || member_is(m, "OfflinePending");
    return !member_is(m, "Unknown") && !may_arrive && m->wants_online != wants_online;
}

static char *describe_later_request(const char *what, bool wants_online)
{
    return formatted_text(wants_online ? "take %s offline" : "bring %s online", what);
}

/* Returns the later request for the resource, or for one of the group's resources, or NULL. */
static char *find_request_for_member(struct cli *cli, const struct sent_request *r)
{
    _cleanup_members_ struct members all = members_read(cli, r->type, sent_request_id(r));
    for (const struct member *m = all.items; m < all.items + all.count; m++) {
        if (!is_resource_overtaken(m, r->wants_online))
            continue;
        if (r->type == CLI_RESOURCE)
            return describe_later_request("it", r->wants_online);
        _cleanup_free_ char *what = formatted_text("resource '%s'", m->name);
        return json_object_get(r->members, m->name) ? describe_later_request(what, r->wants_online)
                                                    : formatted_text("add %s", what);
    }
    return NULL;
}

struct sent_request sent_request_begin(const struct cli_object *o, bool wants_online)
{
    struct sent_request r = {.type = o->type,
                             .id = ask_text(o->handle, o->type == CLI_GROUP
                                                           ? CLUSCTL_GROUP_GET_ID
                                                           : CLUSCTL_RESOURCE_GET_ID),
                             .wants_online = wants_online,
                             .members = or_exit(json_object())};
    if (!*sent_request_id(&r)) { /* the object is gone, or the service does not answer */
        json_decref(r.id);
        r.id = or_exit(json_string(o->name));
    }
    json_t *names = cli_object_resource_names(o), *name;
    size_t i;
    json_array_foreach (names, i, name)
        json_object_set_new(r.members, json_string_value(name), json_true());
    json_decref(names);
    r.has_instances = o->type == CLI_GROUP && runs_on_several_nodes(o->group);
    return r;
}

const char *sent_request_id(const struct sent_request *r)
{
    return json_is_string(r->id) ? json_string_value(r->id) : "";
}

void sent_request_fini(struct sent_request *r)
{
    json_decref(r->id);
    json_decref(r->members);
}

char *sent_request_find_later(struct cli *cli, struct sent_request *r)
{
    if (r->type == CLI_RESOURCE)
        return find_request_for_member(cli, r);
    _cleanup_object_ struct cli_object o =
        cli_object_find(cli->cluster, CLI_GROUP, sent_request_id(r));
    if (!o.handle)
        return NULL;
    /* A clone has the PersistentState of its active instances, so it is 0 until the first one
     * starts. */
    r->was_wanted = r->was_wanted || !r->has_instances || has_persistent_state(&o, true);
    if (r->wants_online && r->was_wanted && has_persistent_state(&o, false))
        return describe_later_request("it", true);
    /* The resources count only in a group at rest, because a restart on Pacemaker begins with a
     * request for offline. */
    const DWORD state = cli_object_state(&o);
    if (state == NO_STATE || state == ClusterGroupPending)
        return NULL;
    if (!r->has_instances)
        return find_request_for_member(cli, r);
    return !r->wants_online && has_persistent_state(&o, true) ? describe_later_request("it", false)
                                                              : NULL;
}
