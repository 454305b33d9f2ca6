/* SPDX-License-Identifier: MIT */
#include "replay/logs/ranking.h"

#include <string.h>

#include "pacemaker-adapter/json_fields.h"
#include "replay/logs/mask.h"

#define MAX_CANDIDATES 200 /* of one writer */
#define SHAPE_SLOTS 65536
#define SHAPE_SIZE 200      /* each log cuts a long message at another length */
#define NEAR_MS 3000        /* the files have whole seconds, and clocks differ */
#define CAUSE_LEAD_MS 30000 /* the machine's trouble can be so much older than its first sign */
#define ROUTINE_MINUTES 4   /* a message of so many different minutes is routine */

/* These are subtracted from the weight of a line, which must stay above 0. */
#define FAR_COST 20
#define ROUTINE_COST 50
#define REPEAT_COST 12 /* for each line of the same writer that is already quoted */
#define FIRST_BONUS 20 /* each writer is heard before another goes on */

#define DUMP_LINES 8 /* so many lines of the kernel within a second are one report */
#define DUMP_BONUS 10

enum writer {
    BY_AGENT,
    BY_OUTPUT, /* Pacemaker repeats what an agent has printed */
    BY_APPLICATION,
    BY_KERNEL,
    BY_TOTEM, /* the part of Corosync that notices a silent node */
    BY_COROSYNC,
    BY_SBD,
    BY_FENCER,
    BY_FENCING, /* the fencer's notices, of which the last has the result */
    BY_SUPERVISOR,
    BY_SCHEDULER,
    BY_PACEMAKER,
    BY_OTHER,
};

/* The weights are for the severities from LINE_DEBUG to LINE_ERROR. */
static const int line_weights[TOPIC_KIND_COUNT][BY_OTHER + 1][LINE_ERROR + 1] = {
    [TOPIC_FAILURE] = {[BY_AGENT] = {0, 35, 45, 80, 110},
                       [BY_OUTPUT] = {0, 60, 90, 90, 90},
                       [BY_APPLICATION] = {0, 0, 55, 70, 90},
                       [BY_KERNEL] = {0, 50, 50, 60, 70},
                       [BY_SBD] = {0, 0, 0, 40, 50},
                       [BY_FENCER] = {0, 0, 0, 40, 50},
                       [BY_SUPERVISOR] = {0, 0, 0, 50, 60},
                       [BY_SCHEDULER] = {0, 0, 0, 20, 30},
                       [BY_PACEMAKER] = {0, 0, 12, 40, 60}},
    [TOPIC_OPERATION] = {[BY_AGENT] = {0, 0, 0, 12, 40},
                         [BY_OUTPUT] = {0, 0, 12, 30, 30},
                         [BY_FENCER] = {0, 0, 0, 40, 50},
                         [BY_FENCING] = {0, 0, 12}},
    [TOPIC_NODE] = {[BY_KERNEL] = {0, 50, 50, 60, 70},
                    [BY_TOTEM] = {0, 60, 60, 70, 90},
                    [BY_COROSYNC] = {0, 40, 40, 50, 90},
                    [BY_SBD] = {0, 0, 45, 85, 100},
                    [BY_FENCER] = {0, 0, 0, 85, 85},
                    [BY_FENCING] = {0, 0, 65},
                    [BY_SUPERVISOR] = {0, 0, 0, 70, 70},
                    [BY_SCHEDULER] = {0, 0, 0, 40, 40},
                    [BY_PACEMAKER] = {0, 0, 0, 20, 55}}};

struct quote {
    const char *file;
    char *text;
    int64_t number, at_ms;
    guint shape;
    int weight;
    const struct topic *guessed; /* an unknown host was taken for this topic's node */
};

struct ranking {
    GArray *topics;
    struct quote candidates[BY_OTHER][MAX_CANDIDATES];
    uint32_t minutes[SHAPE_SLOTS]; /* has a bit for each earlier minute with that shape */
};

struct ranking *ranking_create(GArray *topics)
{
    struct ranking *r = g_new0(struct ranking, 1);
    r->topics = topics;
    return r;
}

static enum writer find_line_writer(const struct log_line *l)
{
    static const struct {
        const char *prefix;
        enum writer writer;
    } programs[] = {{"kernel", BY_KERNEL},
                    {"corosync", BY_COROSYNC},
                    {"sbd", BY_SBD},
                    {"pacemaker-fenced", BY_FENCER},
                    {"stonith", BY_FENCER},
                    {"fence_", BY_FENCER},
                    {"pacemakerd", BY_SUPERVISOR},
                    {"pacemaker-schedulerd", BY_SCHEDULER},
                    {"pengine", BY_SCHEDULER},
                    {"pacemaker", BY_PACEMAKER},
                    {"crmd", BY_PACEMAKER},
                    {"lrmd", BY_PACEMAKER}};
    const char *slash = strrchr(l->program, '/');
    if (strchr(l->program, '('))
        return BY_AGENT;
    if (g_str_has_prefix(l->message, "[TOTEM"))
        return BY_TOTEM;
    for (size_t i = 0; i < G_N_ELEMENTS(programs); i++)
        if (g_str_has_prefix(slash ? slash + 1 : l->program, programs[i].prefix))
            return programs[i].writer == BY_FENCER && l->severity < LINE_WARNING
                       ? BY_FENCING
                       : programs[i].writer;
    return BY_OTHER;
}

/* Returns in which role a line is about the topic's resource, or BY_OTHER. */
static enum writer relate_to_resource(const struct topic *t, const struct log_line *l,
                                      enum writer w, bool is_local)
{
    const char *name =
        log_text_find_name(w == BY_AGENT ? strchr(l->program, '(') : l->message, t->resource);
    if (!is_local && w != BY_SCHEDULER)
        return BY_OTHER;
    if (w == BY_OTHER &&
        log_text_find_name(strcmp(l->program, "systemd") == 0 ? l->message : l->program, t->type))
        return BY_APPLICATION;
    /* The output of a "Generic Application" is tagged with the resource's name. */
    if (w == BY_OTHER && strcmp(l->program, t->resource) == 0)
        return BY_APPLICATION;
    /* An agent's output begins with the key of its operation, and is in brackets. */
    if (w == BY_PACEMAKER && name && name[strlen(t->resource)] == '_' && strstr(name, " [ "))
        return BY_OUTPUT;
    return name || (w != BY_AGENT && w != BY_PACEMAKER && w != BY_SCHEDULER) ? w : BY_OTHER;
}

/* The other nodes are the witnesses of a lost one. */
static bool is_line_about_node(const struct topic *t, const struct log_line *l, enum writer w,
                               bool is_local)
{
    if (w == BY_TOTEM || w == BY_COROSYNC || w == BY_SBD || w == BY_FENCER)
        return true;
    /* Of the fencer's notices, only those that name an action are about a fencing. */
    if (w == BY_FENCING && !log_text_find_name(l->message, "reboot") &&
        !log_text_find_name(l->message, "off"))
        return false;
    return (is_local && w != BY_FENCING && w != BY_SCHEDULER) ||
           log_text_find_name(l->message, t->node);
}

/* Returns a hash that is equal for the copies of a message in several logs, and for its repetitions
 * with other numbers. */
static guint hash_line_shape(const struct log_line *l, enum writer w)
{
    /* Pacemaker leaves out of syslog what follows the bar. */
    const char *end = w >= BY_FENCER && w != BY_OTHER ? strstr(l->message, "| ") : NULL;
    guint shape = g_str_hash(l->program);
    for (const char *at = l->message; *at && at != end && at - l->message < SHAPE_SIZE; at++)
        shape = g_ascii_isalpha(*at) && !g_ascii_isxdigit(*at) ? shape * 33 + (guint)*at : shape;
    return shape;
}

/* Keeps the weightiest line of each shape. In a flood, the first half stays, and the second has the
 * latest lines. */
static void keep_candidate(struct quote *all, struct quote q)
{
    struct quote *slot = all;
    for (struct quote *each = all;
         each < all + MAX_CANDIDATES && slot->text && slot->shape != q.shape; each++)
        if (each->shape == q.shape || each->weight < slot->weight ||
            (each->weight == slot->weight &&
             (slot < all + MAX_CANDIDATES / 2 || each->number < slot->number)))
            slot = each;
    const int64_t later_s = q.at_ms / 1000 - slot->at_ms / 1000;
    if (q.weight < slot->weight || (q.weight == slot->weight && q.shape == slot->shape &&
                                    (later_s ? later_s : strcmp(q.file, slot->file)) >= 0))
        return;
    g_free(slot->text);
    q.text = g_strdup(q.text);
    *slot = q;
}

/* Pacemaker logs all output of a successful operation as information. An agent that gives a reason
 * although it succeeds has something to report, such as the programs that its stop has ended. */
static int weigh_log_line(const struct topic *t, enum writer role, const struct log_line *l)
{
    if (t->kind == TOPIC_OPERATION && role == BY_OUTPUT && strstr(l->message, "ocf-exit-reason:"))
        return line_weights[t->kind][role][LINE_WARNING];
    return line_weights[t->kind][role][l->severity];
}

void ranking_offer(struct ranking *r, const struct spooled_line *line, const char *node,
                   int64_t at_ms)
{
    const struct log_line *l = &line->fields;
    const enum writer writer = find_line_writer(l);
    struct quote q = {line->file, (char *)line->text, line->number, at_ms,
                      hash_line_shape(l, writer) + (!node && *l->host)};
    bool is_far = true;
    for (guint i = 0; i < r->topics->len; i++) {
        struct topic *t = &g_array_index(r->topics, struct topic, i);
        const bool is_own = g_ascii_strcasecmp(node ? node : l->host, t->node) == 0;
        /* Pacemaker logs each failure on its node, but a lost node can be silent. */
        t->is_covered |= is_own && (t->kind != TOPIC_FAILURE || (at_ms >= t->ended_ms - NEAR_MS &&
                                                                 at_ms <= t->to_ms + NEAR_MS));
        is_far &= at_ms < t->began_ms - MAX_REACH_MS || at_ms > t->ended_ms + MAX_REACH_MS;
        /* What the machine says afterwards is the recovery, or the next boot. */
        const bool is_machine = writer == BY_KERNEL || writer == BY_OTHER;
        if (at_ms < (is_machine ? MIN(t->from_ms, t->began_ms - CAUSE_LEAD_MS)
                                : t->from_ms - NEAR_MS) ||
            at_ms > (is_machine ? t->ended_ms : t->to_ms) + NEAR_MS)
            continue;
        /* The names of a node and its host can be unrelated. Then the resource's name must do. */
        const bool is_local = is_own || (!is_machine && *t->resource && (!node || !*t->node));
        q.guessed = !node && !is_own && *l->host ? t : NULL;
        const enum writer role = *t->resource ? relate_to_resource(t, l, writer, is_local)
                                 : is_line_about_node(t, l, writer, is_local) ? writer
                                                                              : BY_OTHER;
        const bool is_near = is_machine || role == BY_FENCER || role == BY_FENCING ||
                             (role == BY_SCHEDULER && at_ms > t->began_ms) ||
                             (at_ms >= t->began_ms - NEAR_MS && at_ms <= t->ended_ms + NEAR_MS);
        q.weight = weigh_log_line(t, role, l) - (is_near ? 0 : FAR_COST);
        if (q.weight > 0)
            keep_candidate(r->candidates[role], q);
    }
    /* The cluster's own programs repeat themselves only when a fault does. */
    if (is_far && (writer == BY_AGENT || writer == BY_KERNEL || writer == BY_OTHER))
        r->minutes[q.shape % SHAPE_SLOTS] |= 1u << (uint64_t)at_ms / 60000 % 32;
}

static int compare_quotes(const void *left, const void *right)
{
    const struct quote *a = left, *b = right;
    const int64_t order = a->at_ms != b->at_ms ? a->at_ms - b->at_ms
                          : a->file != b->file ? strcmp(a->file, b->file)
                                               : a->number - b->number;
    return (order > 0) - (order < 0);
}

/* The first line of a report has its trigger, and the last two have its outcome. Between them are
 * stacks and tables. */
static void weigh_kernel_dumps(struct quote *all)
{
    for (struct quote *q = all; q < all + MAX_CANDIDATES && q->text; q++) {
        int before = 0, rest = 0;
        for (const struct quote *each = all; each < all + MAX_CANDIDATES && each->text; each++)
            if (ABS(each->at_ms - q->at_ms) < 1000)
                ++*(compare_quotes(each, q) < 0 ? &before : &rest);
        if (before + rest >= DUMP_LINES)
            q->weight += before == 0 || rest <= 2 ? DUMP_BONUS : -DUMP_BONUS;
    }
}

/* Of a writer's equal lines it takes the first and the last in turn: one has the trigger, and the
 * other the conclusion. */
static struct quote *take_best_quote(struct ranking *r, int taken[BY_OTHER])
{
    struct quote *best = NULL;
    int most = 0, writer = 0;
    for (int w = 0; w < BY_OTHER; w++)
        for (struct quote *q = r->candidates[w]; q < r->candidates[w] + MAX_CANDIDATES; q++) {
            const bool is_routine =
                __builtin_popcount(r->minutes[q->shape % SHAPE_SLOTS]) >= ROUTINE_MINUTES;
            int weight = q->weight - taken[w] * REPEAT_COST - is_routine * ROUTINE_COST;
            if (weight <= 0 || (q->guessed && q->guessed->is_covered))
                continue;
            weight += taken[w] ? 0 : FIRST_BONUS;
            if (weight > most ||
                (best && weight == most && w == writer &&
                 (compare_quotes(q, best) > 0) == (taken[w] + (w == BY_FENCING)) % 2)) {
                best = q;
                most = weight;
                writer = w;
            }
        }
    taken[writer]++;
    return best;
}

json_t *ranking_finish(struct ranking *r, const GPtrArray *secrets)
{
    struct quote chosen[MAX_QUOTES];
    int taken[BY_OTHER] = {0};
    size_t count = 0;
    weigh_kernel_dumps(r->candidates[BY_KERNEL]);
    for (struct quote *q; count < MAX_QUOTES && (q = take_best_quote(r, taken)); q->weight = 0)
        chosen[count++] = *q;
    qsort(chosen, count, sizeof(*chosen), compare_quotes);
    json_t *lines = json_must(json_array());
    for (const struct quote *q = chosen; q < chosen + count; q++) {
        g_autofree char *text = mask_log_line(q->text, secrets);
        if (q == chosen || compare_quotes(q, q - 1) != 0) /* a line can have two roles */
            json_array_append_new(lines,
                                  json_must(json_pack("{s:s, s:I, s:s}", "file", q->file, "line",
                                                      (json_int_t)q->number, "text", text)));
    }
    for (int i = 0; i < BY_OTHER * MAX_CANDIDATES; i++)
        g_free(r->candidates[i / MAX_CANDIDATES][i % MAX_CANDIDATES].text);
    g_free(r);
    return lines;
}
