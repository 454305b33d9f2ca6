/* SPDX-License-Identifier: MIT */
#include "replay/inputs.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>
#include <zstd.h>

#include "pacemaker-adapter/cib/xml.h"
#include "replay/exit_reasons.h"
#include "replay/zone.h"

#define LATEST_TIME INT64_C(7000000000) /* its nanoseconds still fit into 64 bits */
#define MAX_VALUE 256

/* ---- the facts, read from the text because a second parse would double the time ---- */

/* Returns the value of an attribute in the tag that begins at `tag`, or NULL. `key` is like
 * ` id="`. */
static const char *find_tag_value(const char *tag, const char *key, char value[MAX_VALUE])
{
    const char *at = tag ? memmem(tag, strcspn(tag + 1, "<") + 1, key, strlen(key)) : NULL;
    if (!at)
        return NULL;
    at += strlen(key);
    const size_t length = MIN(strcspn(at, "\""), (size_t)MAX_VALUE - 1);
    memcpy(value, at, length);
    value[length] = '\0';
    return g_utf8_validate(value, -1, NULL) ? value : NULL;
}

static const char *read_tag_text(const char *tag, const char *key)
{
    char value[MAX_VALUE];
    return g_intern_string(find_tag_value(tag, key, value));
}

/* Reads a count, a time or a boolean. */
static int64_t read_tag_number(const char *tag, const char *key)
{
    char buffer[MAX_VALUE];
    const char *value = find_tag_value(tag, key, buffer);
    return cib_true(value, false) ? 1 : CLAMP(cib_number(value, 0), 0, LATEST_TIME);
}

/* Returns the first <nvpair> with a name, which is like ` name="shutdown"`, or NULL. */
static const char *find_pair_tag(const char *from, const char *until, const char *name)
{
    const char *at = memmem(from, (size_t)(until - from), name, strlen(name));
    return at ? memrchr(from, '<', (size_t)(at - from)) : NULL;
}

static struct input_node read_input_node(const char *tag, const char *end, bool has_fencing)
{
    static const char key[] = " last-rc-change=\"";
    const char *history = memmem(tag, (size_t)(end - tag), "<lrm ", strlen("<lrm "));
    const char *shutdown = find_pair_tag(tag, end, " name=\"shutdown\"");
    struct input_node n = {.id = read_tag_text(tag, " id=\""),
                           .name = read_tag_text(tag, " uname=\""),
                           .is_member = read_tag_number(tag, " in_ccm=\"") > 0,
                           .is_dismissed = !g_strcmp0(read_tag_text(tag, " expected=\""), "down"),
                           .is_stopping = read_tag_number(shutdown, " value=\"") > 0};
    n.awaits_fencing = has_fencing && !n.is_member && !n.is_stopping &&
                       !g_strcmp0(read_tag_text(tag, " expected=\""), "member");
    n.has_history =
        history && memmem(history, (size_t)(end - history), "<lrm_rsc_op", strlen("<lrm_rsc_op"));
    for (const char *at = history; at && (at = memmem(at, (size_t)(end - at), key, strlen(key)));) {
        at += strlen(key);
        n.newest_result = MAX(n.newest_result, MIN(strtoll(at, NULL, 10), LATEST_TIME));
    }
    return n;
}

/* Returns the number of all <node_state>. */
static size_t read_input_nodes(struct input *i, const char *status, const char *end,
                               bool has_fencing)
{
    size_t count = 0;
    for (const char *tag = strstr(status, "<node_state "), *next; tag; tag = next, count++) {
        next = strstr(tag + 1, "<node_state ");
        const struct input_node n = read_input_node(tag, next ? next : end, has_fencing);
        if (!n.id || !n.name || read_tag_number(tag, " remote_node=\""))
            continue;
        i->nodes = g_renew(struct input_node, i->nodes, i->node_count + 1);
        i->nodes[i->node_count++] = n;
    }
    return count;
}

static bool is_decisive_pair(const char *tag)
{
    static const char *const names[] = {"standby", "maintenance", "shutdown", "terminate", NULL};
    char buffer[MAX_VALUE];
    const char *name = find_tag_value(tag, " name=\"", buffer);
    return !name || g_strv_contains(names, name);
}

/* Continues a hash over the text up to `until`, without the values of its pairs. */
static uint64_t hash_without_values(uint64_t hash, const char *at, const char *until)
{
    static const char key[] = " value=\"";
    const char *hashed = at;
    while ((at = memmem(at, (size_t)(until - at), key, strlen(key)))) {
        const char *tag = memrchr(hashed, '<', (size_t)(at - hashed));
        at += strlen(key);
        if (!tag || is_decisive_pair(tag))
            continue;
        hash = XXH64(hashed, (size_t)(at - hashed), hash);
        hashed = at = MIN(strchrnul(at, '"'), until);
    }
    return XXH64(hashed, (size_t)(until - hashed), hash);
}

static uint64_t hash_essence(const char *text, const char *status, const char *end)
{
    const char *body = strchrnul(text + 1, '<');
    const char *nodes = memmem(body, (size_t)(status - body), "<nodes>", strlen("<nodes>"));
    const char *rest =
        nodes ? memmem(nodes, (size_t)(status - nodes), "</nodes>", strlen("</nodes>")) : NULL;
    if (!rest)
        nodes = rest = body;
    uint64_t hash = hash_without_values(XXH64(body, (size_t)(nodes - body), 0), nodes, rest);
    hash = XXH64(rest, (size_t)(status - rest), hash);
    return hash_without_values(hash, status, end);
}

/* Returns false if the CIB has no status. */
static bool read_input_facts(struct input *i, const char *text, size_t size)
{
    const char *status = strstr(text + 1, "<status");
    const char *options_end = strstr(text, "</crm_config>");
    options_end = options_end ? options_end : text;
    const char *fencing = find_pair_tag(text, options_end, " name=\"fencing-enabled\"");
    fencing = fencing ? fencing : find_pair_tag(text, options_end, " name=\"stonith-enabled\"");
    const bool has_fencing = cib_true(read_tag_text(fencing, " value=\""), true);
    i->quorum_policy =
        read_tag_text(find_pair_tag(text, options_end, " name=\"no-quorum-policy\""), " value=\"");
    i->cluster =
        read_tag_text(find_pair_tag(text, options_end, " name=\"cluster-name\""), " value=\"");
    i->time = read_tag_number(text, " execution-date=\"");
    i->is_dated = i->time > 0;
    i->time = i->is_dated ? i->time : i->modified;
    i->admin_epoch = read_tag_number(text, " admin_epoch=\"");
    i->epoch = read_tag_number(text, " epoch=\"");
    i->updates = read_tag_number(text, " num_updates=\"");
    i->dc = read_tag_text(text, " dc-uuid=\"");
    i->has_quorum =
        read_tag_number(text, " have-quorum=\"") || !g_strcmp0(i->quorum_policy, "ignore");
    i->essence = status ? hash_essence(text, status, text + size) : 0;
    return status && read_input_nodes(i, status, text + size, has_fencing) > 0;
}

/* ---- keeping the text ---- */

/* Returns the text without comments, and without the whitespace between tags. Pacemaker's patches
 * count neither. */
static GString *strip_markup(const char *text, size_t size)
{
    GString *out = g_string_sized_new(size);
    for (const char *at = text, *next; *at; at = next) {
        const char *comment_end = strncmp(at, "<!--", 4) == 0 ? strstr(at, "-->") : NULL;
        next = strchrnul(comment_end ? comment_end : at + 1, '<');
        size_t length = comment_end ? 0 : (size_t)(next - at);
        while (length > 0 && g_ascii_isspace(at[length - 1]))
            length--;
        g_string_append_len(out, at, (gssize)length);
    }
    return out;
}

/* Returns the text as libxml2 writes it, for g_free(), because an editor may have changed quotes
 * and lines; or NULL. */
static char *normalize_saved_cib(const struct found_file *file)
{
    xmlDoc *doc;
    if (cib_parse(file->text, file->size, &doc) < 0)
        return NULL;
    xmlBuffer *buffer = xmlBufferCreate();
    if (!buffer || xmlNodeDump(buffer, doc, xmlDocGetRootElement(doc), 0, 0) < 0)
        abort();
    char *text = g_strdup((const char *)xmlBufferContent(buffer));
    xmlBufferFree(buffer);
    xmlFreeDoc(doc);
    return text;
}

static void pack_input(const struct inputs *in, struct input *i, const GString *text)
{
    const size_t room = ZSTD_compressBound(text->len);
    g_autofree void *packed = g_malloc(room);
    i->size = text->len;
    i->packed_size = ZSTD_compressCCtx(in->packer, packed, room, text->str, text->len, 1);
    if (ZSTD_isError(i->packed_size))
        abort();
    i->packed = memcpy(g_malloc(i->packed_size), packed, i->packed_size);
}

static void free_input(void *input)
{
    struct input *i = input;
    g_free(i->name);
    g_free(i->nodes);
    g_free(i->packed);
    g_free(i);
}

static void remember_first(char **first, const char *text)
{
    if (!*first)
        *first = g_strdup(text);
}

/* One text can have the same CIB many times. */
static bool is_repeated_cib(struct inputs *in, const struct found_file *file)
{
    const uint64_t hash = XXH64(file->text, file->size, g_str_hash(file->folder));
    return !g_hash_table_add(in->saved, g_strdup_printf("%" PRIx64, hash));
}

static void remember_owner(struct inputs *in, const char *folder)
{
    static const char usual[] = "/var/lib/pacemaker";
    g_autofree char *root =
        g_strndup(folder, strlen(folder) - (g_str_has_suffix(folder, usual) ? strlen(usual) : 0));
    g_hash_table_add(in->owners, g_path_get_basename(root));
}

static void add_cib(struct inputs *in, const struct found_file *file)
{
    const bool is_saved = file->kind == FOUND_CIB;
    if (is_saved && file->text && is_repeated_cib(in, file))
        return;
    g_autofree char *saved = is_saved && file->text ? normalize_saved_cib(file) : NULL;
    const char *given = is_saved ? saved : file->text;
    g_autoptr(GString) text =
        given ? strip_markup(given, saved ? strlen(saved) : file->size) : NULL;
    if (!text || (!is_saved && !g_str_has_suffix(text->str, "</cib>"))) {
        in->damaged_count++;
        remember_first(&in->damaged, file->name);
        return;
    }
    struct input *i = g_new(struct input, 1);
    *i = (struct input){.kind = file->kind,
                        .name = g_strdup(file->name),
                        .folder = g_intern_string(file->folder),
                        .number = file->number,
                        .modified = CLAMP(file->modified, 1, LATEST_TIME)};
    if (!read_input_facts(i, text->str, text->len)) {
        remember_first(&in->without_status, file->name);
        free_input(i);
        return;
    }
    pack_input(in, i, text);
    in->scheduler_count += !is_saved;
    g_ptr_array_add(in->all, i);
}

void inputs_add(struct inputs *in, const struct found_file *file)
{
    zone_learn(in, file);
    in->has_logs |= file->kind == FOUND_LOG;
    if (file->kind <= FOUND_ERROR)
        add_cib(in, file);
    else if (file->kind == FOUND_FOLDER)
        remember_owner(in, file->folder);
    else if (file->kind == FOUND_COROSYNC)
        remember_first(&in->corosync_conf, file->text);
    else if (file->kind == FOUND_SKIPPED)
        remember_first(&in->skipped, file->text);
    else if (file->kind == FOUND_FENCINGS)
        g_ptr_array_add(in->fencings, g_strdup(file->text));
}

xmlDoc *inputs_parse(const struct inputs *in, const struct input *which)
{
    g_autofree char *text = g_malloc(which->size);
    xmlDoc *doc;
    if (ZSTD_decompressDCtx(in->unpacker, text, which->size, which->packed, which->packed_size) !=
        which->size)
        abort();
    if (cib_parse(text, which->size, &doc) < 0)
        return NULL;
    exit_reasons_rewrite(xmlDocGetRootElement(doc), in->secrets);
    return doc;
}

/* ---- queries ---- */

const struct input_node *input_find_node(const struct input *i, const char *id)
{
    for (size_t k = 0; k < i->node_count; k++)
        if (i->nodes[k].id == id)
            return &i->nodes[k];
    return NULL;
}

bool input_has_member(const struct input *i, const char *id)
{
    const struct input_node *n = input_find_node(i, id);
    return n && n->is_member;
}

bool input_has_history(const struct input *i)
{
    for (size_t k = 0; k < i->node_count; k++)
        if (i->nodes[k].is_member && i->nodes[k].has_history)
            return true;
    return false;
}

int input_compare_versions(const struct input *a, const struct input *b)
{
    const int64_t difference = a->admin_epoch != b->admin_epoch ? a->admin_epoch - b->admin_epoch
                               : a->epoch != b->epoch           ? a->epoch - b->epoch
                                                                : a->updates - b->updates;
    return (difference > 0) - (difference < 0);
}

/* One node's directory can have a cluster that was renamed, or has replaced all its nodes. */
static bool are_of_one_cluster(const struct input *a, const struct input *b)
{
    if (a->folder == b->folder && a->kind != FOUND_CIB && b->kind != FOUND_CIB)
        return true;
    if (a->cluster && b->cluster && a->cluster != b->cluster)
        return false;
    for (size_t k = 0; k < a->node_count; k++)
        for (size_t n = 0; n < b->node_count; n++)
            if (a->nodes[k].name == b->nodes[n].name)
                return true;
    return a->node_count == 0 || b->node_count == 0;
}

/* Compares the newest file of each directory, and each CIB, with the newest of all. */
static char *check_clusters(const GPtrArray *all)
{
    g_autoptr(GHashTable) newest = g_hash_table_new(NULL, NULL);
    const struct input *last = all->pdata[0];
    for (guint k = 0; k < all->len; k++) {
        struct input *i = all->pdata[k];
        const void *key = i->kind == FOUND_CIB ? (const void *)i : i->folder;
        const struct input *other = g_hash_table_lookup(newest, key);
        if (!other || i->time > other->time)
            g_hash_table_insert(newest, (void *)key, i);
        last = i->time > last->time ? i : last;
    }
    g_autoptr(GList) each = g_hash_table_get_values(newest);
    for (const GList *e = each; e; e = e->next) {
        const struct input *i = e->data;
        if (!are_of_one_cluster(i, last))
            return g_strdup_printf("%s and %s belong to different clusters; give the files of one "
                                   "cluster at a time",
                                   i->name, last->name);
    }
    return NULL;
}

char *inputs_check(const struct inputs *in)
{
    if (in->zone)
        setenv("TZ", in->zone, 0);
    tzset();
    if (in->all->len > 0)
        return check_clusters(in->all);
    if (in->skipped)
        return g_strdup(in->skipped);
    if (in->damaged)
        return g_strdup_printf("%s is damaged or incomplete, and no other file has the state of "
                               "the cluster; copy it again",
                               in->damaged);
    if (in->without_status)
        return g_strdup_printf(
            "%s has only the configuration, and no status; save the output of 'cibadmin --query' "
            "on a running node, or give /var/lib/pacemaker/pengine of the nodes",
            in->without_status);
    return g_strdup("there is no CIB and no scheduler input (pe-input-N.bz2) among these files; "
                    "only the DC writes inputs, so collect /var/lib/pacemaker/pengine of all "
                    "nodes, or run 'crm_report --from TIME'");
}

void inputs_init(struct inputs *in)
{
    *in = (struct inputs){.all = g_ptr_array_new_with_free_func(free_input),
                          .fencings = g_ptr_array_new_with_free_func(g_free),
                          .saved = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
                          .owners = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
                          .secrets = secrets_create(),
                          .packer = ZSTD_createCCtx(),
                          .unpacker = ZSTD_createDCtx()};
    if (!in->packer || !in->unpacker)
        abort();
}

void inputs_fini(struct inputs *in)
{
    g_ptr_array_unref(in->all);
    g_ptr_array_unref(in->fencings);
    g_hash_table_destroy(in->saved);
    g_hash_table_destroy(in->owners);
    secrets_destroy(in->secrets);
    g_free(in->damaged);
    g_free(in->zone);
    g_free(in->skipped);
    g_free(in->without_status);
    g_free(in->corosync_conf);
    ZSTD_freeCCtx(in->packer);
    ZSTD_freeDCtx(in->unpacker);
}
