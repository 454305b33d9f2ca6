/* SPDX-License-Identifier: MIT */
#include "replay/files/corosync_conf.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "pacemaker-adapter/cib/xml.h"

/* The rules are those of corosync.conf(5), votequorum(5) and corosync-qdevice(8). */

#define DEFAULT_TOKEN_MS 3000
#define DEFAULT_TOKEN_COEFFICIENT_MS 650
#define MAX_CONF_SIZE (1 << 20)
#define MAX_KEY_SIZE 255        /* Corosync's limit */
#define MAX_CONF_NUMBER 1000000 /* keeps sums from overflowing */

/* The keys are those of corosync-cmapctl, such as "nodelist.node.0.name". */
struct corosync_conf {
    GHashTable *values;
    unsigned node_count;
};

static void corosync_conf_clear(struct corosync_conf *conf)
{
    g_hash_table_unref(conf->values);
}

/* A text that Corosync would refuse has no settings. */
static struct corosync_conf parse_corosync_conf(const char *text)
{
    struct corosync_conf conf = {g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free)};
    g_auto(GStrv) lines = g_strsplit(text && strlen(text) <= MAX_CONF_SIZE ? text : "", "\n", 0);
    g_autoptr(GString) section = g_string_new(NULL);
    size_t starts[MAX_KEY_SIZE + 1], depth = 0;
    for (char **each = lines; *each && section->len < MAX_KEY_SIZE; each++) {
        char *line = g_strstrip(*each), *mark = line + strcspn(line, "{:}");
        const char found = *line == '#' ? '\0' : *mark;
        *mark = '\0';
        g_strchomp(line);
        if (found == '{') {
            starts[depth++] = section->len;
            g_string_append_printf(section, "%s.", line);
            if (strcmp(section->str, "nodelist.node.") == 0)
                g_string_append_printf(section, "%u.", conf.node_count++);
        } else if (found == ':') {
            g_hash_table_insert(conf.values, g_strconcat(section->str, line, NULL),
                                g_strdup(g_strchug(mark + 1)));
        } else if (found == '}' && depth > 0) {
            g_string_truncate(section, starts[--depth]);
        }
    }
    if (depth > 0) {
        g_hash_table_remove_all(conf.values);
        conf.node_count = 0;
    }
    return conf;
}

static const char *read_conf_text(const struct corosync_conf *conf, const char *key)
{
    return g_hash_table_lookup(conf->values, key);
}

static const char *read_conf_node(const struct corosync_conf *conf, unsigned index, const char *key)
{
    g_autofree char *path = g_strdup_printf("nodelist.node.%u.%s", index, key);
    return read_conf_text(conf, path);
}

static uint32_t parse_conf_number(const char *text, uint32_t limit, uint32_t otherwise)
{
    guint64 number;
    return text && g_ascii_string_to_unsigned(text, 10, 0, limit, &number, NULL) ? (uint32_t)number
                                                                                 : otherwise;
}

static uint32_t read_conf_number(const struct corosync_conf *conf, const char *key,
                                 uint32_t otherwise)
{
    return parse_conf_number(read_conf_text(conf, key), MAX_CONF_NUMBER, otherwise);
}

struct cluster_timing corosync_conf_read_timing(const char *text, unsigned node_count)
{
    _cleanup_(corosync_conf_clear) struct corosync_conf conf = parse_corosync_conf(text);
    /* The coefficient applies only to a nodelist. */
    const int64_t nodes = g_hash_table_size(conf.values) > 0 ? conf.node_count : node_count;
    const int64_t token = read_conf_number(&conf, "totem.token", DEFAULT_TOKEN_MS) +
                          MAX(nodes - 2, 0) * read_conf_number(&conf, "totem.token_coefficient",
                                                               DEFAULT_TOKEN_COEFFICIENT_MS);
    const int64_t consensus = read_conf_number(&conf, "totem.consensus", 0);
    const int64_t device =
        read_conf_number(&conf, "quorum.device.sync_timeout", DEFAULT_QUORUM_DEVICE_MS);
    return (struct cluster_timing){
        .token_ms = token,
        .membership_ms = token + (consensus > 0 ? consensus : token * 6 / 5),
        .device_ms = read_conf_text(&conf, "quorum.device.model") ? device : 0};
}

/* ---- votes ---- */

#define MEMBERS_FOREACH(n, s)                                                                      \
    for (const struct cib_node *n = (s)->nodes;                                                    \
         n < (s)->nodes + (s)->node_count && n->kind == CIB_NODE_MEMBER; n++)

/* Returns 0 if the id is unknown. Without a nodeid, Corosync takes the IPv4 address. */
static uint32_t read_conf_node_id(const struct corosync_conf *conf, unsigned index)
{
    const char *address = read_conf_node(conf, index, "ring0_addr");
    const bool clears_bit =
        g_strcmp0(read_conf_text(conf, "totem.clear_node_high_bit"), "yes") == 0;
    struct in_addr ip = {0};
    if (address)
        inet_pton(AF_INET, address, &ip);
    return parse_conf_number(read_conf_node(conf, index, "nodeid"), UINT32_MAX,
                             ntohl(ip.s_addr) & (clears_bit ? INT32_MAX : UINT32_MAX));
}

static bool has_conf_node(const struct corosync_conf *conf, const struct cib_node *n)
{
    for (unsigned i = 0; i < conf->node_count; i++) {
        const char *name = read_conf_node(conf, i, "name");
        if (read_conf_node_id(conf, i) == cib_number(n->id, -1))
            return !name || g_ascii_strcasecmp(name, n->name) == 0;
    }
    return false;
}

/* Returns why the file cannot be that of this cluster, for g_free(), or NULL. A node that was
 * removed may remain in the CIB. */
static char *explain_conf_misfit(const struct corosync_conf *conf, const struct cluster_state *s)
{
    bool has_match = conf->node_count == 0;
    if (!read_conf_text(conf, "quorum.provider") || conf->node_count > MAX_VOTERS ||
        (conf->node_count == 0 && read_conf_number(conf, "quorum.expected_votes", 0) == 0))
        return g_strdup("corosync.conf has no usable quorum settings");
    MEMBERS_FOREACH (n, s) {
        if (has_conf_node(conf, n))
            has_match = true;
        else if (n->online && conf->node_count > 0)
            return g_strdup_printf(
                "corosync.conf is not used, because it lacks the node %s with the id %s", n->name,
                n->id);
    }
    return has_match ? NULL : g_strdup("corosync.conf is not used, because it has other nodes");
}

static void add_voter(struct votes *v, const json_t *members, uint32_t id, uint32_t votes)
{
    g_autofree char *key = g_strdup_printf("%u", id);
    v->voters[v->count++] = (struct voter){id, votes, json_object_get(members, key) != NULL};
}

static bool list_cib_voters(const struct cluster_snapshot *snapshot, struct votes *v)
{
    MEMBERS_FOREACH (n, snapshot->state) {
        const uint32_t id = parse_conf_number(n->id, UINT32_MAX, 0);
        if (id == 0 || v->count == MAX_VOTERS)
            return false;
        add_voter(v, snapshot->external.members, id, 1);
    }
    return true;
}

static void apply_quorum_options(const struct corosync_conf *conf, bool is_quorate, struct votes *v)
{
    const char *choice = read_conf_text(conf, "quorum.auto_tie_breaker_node");
    const bool wants_tie_breaker = read_conf_number(conf, "quorum.auto_tie_breaker", 0);
    uint32_t members = 0, present = 0, configured = 0;
    v->has_device = read_conf_text(conf, "quorum.device.model") != NULL;
    v->device_votes =
        v->has_device ? read_conf_number(conf, "quorum.device.votes", MAX(v->count, 1) - 1) : 0;
    for (struct voter *n = v->voters; n < v->voters + v->count; n++) {
        n->has_device_vote = v->has_device && n->is_member;
        members += n->is_member;
        present += n->is_member ? n->votes : 0;
        configured += n->votes;
    }
    v->expected = read_conf_number(conf, "quorum.expected_votes", configured + v->device_votes);
    v->expected = MAX(v->expected, present + v->device_votes);
    v->is_two_node = read_conf_number(conf, "quorum.two_node", 0) && !wants_tie_breaker;
    v->is_last_man_standing = read_conf_number(conf, "quorum.last_man_standing", 0);
    if (v->is_last_man_standing && is_quorate)
        v->expected = present;
    /* Corosync switches the tie breaker off if an odd number of votes lacks wait_for_all. */
    if (wants_tie_breaker &&
        (configured % 2 == 0 || read_conf_number(conf, "quorum.wait_for_all", 0)))
        v->tie_breaker = votes_find_tie_breaker(v, choice ? choice : "lowest");
    v->needed = v->is_two_node && members <= 2 ? 1 : v->expected / 2 + 1;
}

bool corosync_conf_read_votes(const char *text, const struct cluster_snapshot *snapshot,
                              struct votes *ret, char **ret_assumption)
{
    _cleanup_(corosync_conf_clear) struct corosync_conf conf = parse_corosync_conf(text);
    g_autofree char *misfit = text ? explain_conf_misfit(&conf, snapshot->state)
                                   : g_strdup("there is no corosync.conf among the files");
    struct votes v = {0};
    if ((misfit || conf.node_count == 0) && !list_cib_voters(snapshot, &v)) {
        *ret_assumption =
            g_strdup("the nodes do not have Corosync's ids, so their votes are unknown");
        return false;
    }
    if (misfit) {
        v.expected = v.count;
        v.is_two_node = v.count == 2;
        v.needed = v.is_two_node ? 1 : v.count / 2 + 1;
        *ret_assumption = g_strdup_printf(
            "%s, so the forecast assumes one vote for each node%s and no quorum device", misfit,
            v.is_two_node ? ", two_node," : "");
    } else {
        for (unsigned i = 0; i < conf.node_count; i++)
            add_voter(
                &v, snapshot->external.members, read_conf_node_id(&conf, i),
                parse_conf_number(read_conf_node(&conf, i, "quorum_votes"), MAX_CONF_NUMBER, 1));
        apply_quorum_options(&conf, cib_true(cib_attribute(snapshot->tree, "have-quorum"), false),
                             &v);
        *ret_assumption =
            g_strdup(v.has_device ? "the files do not show whether the quorum device was voting; "
                                    "the forecast assumes that it was"
                     : v.is_last_man_standing ? "the forecast assumes that last_man_standing had "
                                                "lowered the expected votes to those of the members"
                                              : NULL);
    }
    *ret = v;
    return true;
}
