/* SPDX-License-Identifier: MIT */
#include "replay/files/corosync_conf.h"

#include <string.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "pacemaker-adapter/cib/xml.h"

/* The rules are those of corosync.conf(5), votequorum(5) and corosync-qdevice(8). */

#define DEFAULT_TOKEN_MS 3000
#define DEFAULT_TOKEN_COEFFICIENT_MS 650
#define MAX_CONF_SIZE (1 << 20)
#define MAX_KEY_SIZE 255  /* Corosync's limit */
#define MAX_VOTES 1000000 /* keeps sums from overflowing */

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
    return parse_conf_number(read_conf_text(conf, key), MAX_VOTES, otherwise);
}

int64_t corosync_conf_silence_ms(const char *text, unsigned node_count)
{
    _cleanup_(corosync_conf_clear) struct corosync_conf conf = parse_corosync_conf(text);
    const int64_t nodes = conf.node_count > 0                      ? conf.node_count
                          : text && g_hash_table_size(conf.values) ? 0
                                                                   : node_count;
    const int64_t token = read_conf_number(&conf, "totem.token", DEFAULT_TOKEN_MS) +
                          MAX(nodes - 2, 0) * read_conf_number(&conf, "totem.token_coefficient",
                                                               DEFAULT_TOKEN_COEFFICIENT_MS);
    const int64_t consensus = read_conf_number(&conf, "totem.consensus", 0);
    return token + (consensus > 0 ? consensus : token * 6 / 5);
}

/* ---- votes ---- */

/* Returns the index of a node in the nodelist, or -1. Addresses and short names may stand for its name, so an id decides. */
static int find_conf_node(const struct corosync_conf *conf, const struct cib_node *n)
{
    for (unsigned i = 0; i < conf->node_count; i++) {
        const char *id = read_conf_node(conf, i, "nodeid"), *name = read_conf_node(conf, i, "name");
        const char *address = read_conf_node(conf, i, "ring0_addr");
        if (name && g_ascii_strcasecmp(name, n->name) != 0)
            continue;
        if (id ? strcmp(id, n->id) == 0 : name || g_strcmp0(address, n->name) == 0)
            return (int)i;
    }
    return -1;
}

static uint32_t read_conf_node_votes(const struct corosync_conf *conf, int index)
{
    return index < 0 ? 1
                     : parse_conf_number(read_conf_node(conf, (unsigned)index, "quorum_votes"),
                                         MAX_VOTES, 1);
}

/* Returns why the file cannot be that of this cluster, for g_free(), or NULL. A node that was removed may remain in the CIB. */
static char *explain_conf_misfit(const struct corosync_conf *conf, const struct cluster_state *s)
{
    unsigned matches = 0;
    if (g_strcmp0(read_conf_text(conf, "quorum.provider"), "corosync_votequorum") != 0)
        return g_strdup("corosync.conf has no settings for votequorum");
    if (conf->node_count > MAX_VOTERS)
        return g_strdup("corosync.conf has more nodes than Corosync allows");
    if (conf->node_count == 0)
        return read_conf_number(conf, "quorum.expected_votes", 0) > 0
                   ? NULL
                   : g_strdup("corosync.conf has no nodes");
    for (const struct cib_node *n = s->nodes; n < s->nodes + MIN(s->node_count, MAX_VOTERS); n++) {
        if (n->kind != CIB_NODE_MEMBER)
            continue;
        if (find_conf_node(conf, n) >= 0)
            matches++;
        else if (n->online)
            return g_strdup_printf("corosync.conf is not used, because it lacks the node %s",
                                   n->name);
    }
    return matches > 0 ? NULL : g_strdup("corosync.conf is not used, because it has other nodes");
}

static void list_voters(const struct corosync_conf *conf, const struct cluster_snapshot *snapshot,
                        struct votes *v)
{
    const struct cluster_state *s = snapshot->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + MIN(s->node_count, MAX_VOTERS); n++) {
        const int index = find_conf_node(conf, n);
        if (n->kind == CIB_NODE_MEMBER && (index >= 0 || conf->node_count == 0))
            v->voters[v->count++] = (struct voter){
                .id = (uint32_t)cib_number(n->id, 0),
                .votes = read_conf_node_votes(conf, index),
                .is_member = json_object_get(snapshot->external.members, n->id) != NULL};
    }
}

static void apply_quorum_options(const struct corosync_conf *conf, struct votes *v)
{
    const unsigned nodes = conf->node_count > 0 ? conf->node_count : v->count;
    const char *choice = read_conf_text(conf, "quorum.auto_tie_breaker_node");
    const bool has_tie_breaker = read_conf_number(conf, "quorum.auto_tie_breaker", 0);
    uint32_t present = 0, configured = 0;
    for (unsigned i = 0; i < conf->node_count; i++)
        configured += read_conf_node_votes(conf, (int)i);
    v->has_device = read_conf_text(conf, "quorum.device.model") != NULL;
    if (v->has_device) {
        const bool is_lms =
            g_strcmp0(read_conf_text(conf, "quorum.device.net.algorithm"), "lms") == 0;
        v->device_votes = read_conf_number(conf, "quorum.device.votes", is_lms ? nodes - 1 : 1);
    }
    for (struct voter *n = v->voters; n < v->voters + v->count; n++) {
        n->has_device_vote = v->has_device && n->is_member;
        present += n->is_member ? n->votes : 0;
    }
    v->expected = read_conf_number(conf, "quorum.expected_votes", configured + v->device_votes);
    v->expected = MAX(v->expected, present + v->device_votes);
    v->is_two_node = read_conf_number(conf, "quorum.two_node", 0) && nodes <= 2 &&
                     !has_tie_breaker && !v->has_device;
    v->is_last_man_standing =
        read_conf_number(conf, "quorum.last_man_standing", 0) && !v->has_device;
    if (v->is_last_man_standing && present > v->expected / 2)
        v->expected = present;
    v->needed = v->is_two_node ? 1 : v->expected / 2 + 1;
    if (has_tie_breaker && !v->has_device)
        v->tie_breaker = votes_find_tie_breaker(v, choice ? choice : "lowest");
}

char *corosync_conf_read_votes(const char *text, const struct cluster_snapshot *snapshot,
                               struct votes *ret)
{
    _cleanup_(corosync_conf_clear) struct corosync_conf conf = parse_corosync_conf(text);
    g_autofree char *misfit = text ? explain_conf_misfit(&conf, snapshot->state)
                                   : g_strdup("there is no corosync.conf among the files");
    *ret = (struct votes){0};
    if (misfit) {
        conf.node_count = 0;
        list_voters(&conf, snapshot, ret);
        ret->expected = ret->count;
        ret->is_two_node = ret->count == 2;
        ret->needed = ret->is_two_node ? 1 : ret->count / 2 + 1;
        return g_strdup_printf(
            "%s, so the forecast assumes one vote for each node%s and no quorum device", misfit,
            ret->is_two_node ? ", two_node," : "");
    }
    list_voters(&conf, snapshot, ret);
    apply_quorum_options(&conf, ret);
    if (ret->has_device)
        return g_strdup("the files do not show whether the quorum device was voting; the forecast "
                        "assumes that it was");
    if (ret->is_last_man_standing)
        return g_strdup("the forecast assumes that last_man_standing had lowered the expected "
                        "votes to those of the members");
    return NULL;
}
