/* SPDX-License-Identifier: MIT */
#include "cli/text/names.h"

#include <string.h>

struct named_state {
    DWORD number;
    const char *name;
};

static const struct named_state resource_states[] = {
    {1, "Initializing"}, {2, "Online"},          {3, "Offline"},          {4, "Failed"},
    {128, "Pending"},    {129, "OnlinePending"}, {130, "OfflinePending"}, {0, NULL}};
static const struct named_state group_states[] = {
    {0, "Online"}, {1, "Offline"}, {2, "Failed"}, {3, "PartialOnline"}, {4, "Pending"}, {0, NULL}};
static const struct named_state node_states[] = {
    {0, "Up"}, {1, "Down"}, {2, "Paused"}, {3, "Joining"}, {0, NULL}};
static const struct named_state network_states[] = {
    {0, "Unavailable"}, {1, "Down"}, {2, "Partitioned"}, {3, "Up"}, {0, NULL}};
static const struct named_state netinterface_states[] = {
    {0, "Unavailable"}, {1, "Failed"}, {2, "Unreachable"}, {3, "Up"}, {0, NULL}};

static const char *find_state_name(const struct named_state *names, DWORD number)
{
    for (; names->name; names++)
        if (names->number == number)
            return names->name;
    return "Unknown";
}

const char *state_name(const char *object, DWORD state)
{
    if (strcmp(object, "resource") == 0 || strcmp(object, "quorum") == 0)
        return find_state_name(resource_states, state);
    if (strcmp(object, "group") == 0)
        return find_state_name(group_states, state);
    if (strcmp(object, "node") == 0)
        return find_state_name(node_states, state);
    if (strcmp(object, "network") == 0)
        return find_state_name(network_states, state);
    if (strcmp(object, "netinterface") == 0)
        return find_state_name(netinterface_states, state);
    return "Unknown";
}
