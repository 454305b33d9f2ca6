/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/networks.h"

/* knet disconnects the links of a node that loses power before Corosync gives the node up, and
 * connects those of a returning node one after the other. So a disconnected link of a member is in
 * doubt at first, and its interface keeps its state. Its `held_until` is the end of that doubt. */

#define NO_DOUBT (-1) /* `held_until` of a broken link */

enum link_verdict { LINK_UNKNOWN, LINK_WORKS, LINK_BROKEN };

static bool is_disconnected(const json_t *interface)
{
    return json_is_true(json_object_get(interface, "disconnected"));
}

static bool is_reached_by_any_link(const struct external_state *external, const char *node)
{
    const json_t *each;
    size_t i;
    json_array_foreach (external->interfaces, i, each) {
        if (strcmp(json_text_field(each, "node"), node) == 0 && !is_disconnected(each))
            return true;
    }
    return false;
}

/* Corosync's configuration has a node before Pacemaker does. Its interfaces wait for it, because
 * the service cannot refer to a node that it does not know. */
static bool has_reported_node(const struct report_builder *b, const json_t *interface)
{
    const struct reported_object *node =
        g_hash_table_lookup(b->all->by_id, json_text_field(interface, "node"));
    return node && node->is_there;
}

/* Judges the link to another node. */
static enum link_verdict judge_link(struct report_builder *b, const json_t *interface)
{
    const struct external_state *external = b->external;
    const char *node = json_text_field(interface, "node");
    struct reported_object *e = report_entry(b, json_text_field(interface, "id"));
    const bool is_member = !external->members || json_object_get(external->members, node);
    if (!is_member || !is_disconnected(interface)) {
        e->held_until = 0;
        return is_member ? LINK_WORKS : LINK_UNKNOWN;
    }
    if (e->held_until == 0)
        e->held_until = b->now_ms + external->timing.token_ms;
    /* A member without any link is about to leave, unless it still reaches other members. */
    const int64_t until =
        e->held_until +
        (is_reached_by_any_link(external, node) ? 0 : 2 * timing_stall_ms(&external->timing));
    if (!e->last || e->held_until == NO_DOUBT || until <= b->now_ms) {
        e->held_until = NO_DOUBT;
        return LINK_BROKEN;
    }
    b->until = MIN(b->until, until);
    return strcmp(json_text_field(e->last, "state"), "Up") == 0 ? LINK_WORKS : LINK_UNKNOWN;
}

static void show_with_state(struct report_builder *b, const char *list, enum object_type kind,
                            json_t *object, const char *state)
{
    json_t *shown = json_must(json_copy(object));
    json_set_text(shown, "state", state);
    report_show(b, list, (struct cib_object){.kind = kind}, shown);
}

static void report_interface(struct report_builder *b, json_t *interface, enum link_verdict link)
{
    static const char *const states[] = {
        [LINK_UNKNOWN] = "Unavailable", [LINK_WORKS] = "Up", [LINK_BROKEN] = "Unreachable"};
    const struct reported_object *node =
        g_hash_table_lookup(b->all->by_id, json_text_field(interface, "node"));
    const bool is_down = strcmp(json_text_field(node->last, "state"), "Down") == 0;
    show_with_state(b, "interfaces", OBJECT_NETWORK_INTERFACE, interface,
                    states[is_down ? LINK_UNKNOWN : link]);
}

static bool is_own_interface(const struct report_builder *b, const json_t *interface)
{
    return strcmp(json_text_field(interface, "node"), b->external->local) == 0;
}

/* A node sees only its own links. So a network, and this node's interface in it, work unless the
 * links to all other members are broken. */
static enum link_verdict judge_network(struct report_builder *b, const char *id)
{
    const json_t *each;
    size_t i;
    bool has_working = false, has_broken = false;
    json_array_foreach (b->external->interfaces, i, each) {
        if (strcmp(json_text_field(each, "network"), id) != 0 || is_own_interface(b, each) ||
            !has_reported_node(b, each))
            continue;
        const enum link_verdict link = judge_link(b, each);
        has_working |= link == LINK_WORKS;
        has_broken |= link == LINK_BROKEN;
    }
    return has_working || !has_broken ? LINK_WORKS : LINK_BROKEN;
}

static void report_network(struct report_builder *b, json_t *network)
{
    const char *id = json_text_field(network, "id");
    const enum link_verdict own = judge_network(b, id);
    json_t *each;
    size_t i;
    show_with_state(b, "networks", OBJECT_NETWORK, network, own == LINK_WORKS ? "Up" : "Down");
    json_array_foreach (b->external->interfaces, i, each) {
        if (strcmp(json_text_field(each, "network"), id) == 0 && has_reported_node(b, each))
            report_interface(b, each, is_own_interface(b, each) ? own : judge_link(b, each));
    }
}

void report_networks(struct report_builder *b)
{
    json_t *network;
    size_t i;
    json_array_foreach (b->external->networks, i, network)
        report_network(b, network);
}
