/* SPDX-License-Identifier: MIT */
#include "base/duration.h"
#include "pacemaker-adapter/cib/monitors.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/report/internal.h"
#include "pacemaker-adapter/report/text.h"

/* Pacemaker begins no transition until all operations of the last one have ended. So one slow
 * operation holds up every other resource, and this file says so in their notes. */

/* Shorter waits are normal. Naming them would flood the journal when many resources start. */
#define PATIENCE_MS 5000
/* The DC gives up an operation this long after its timeout, unless cluster-delay is changed. An
 * older record of a pending operation is a leftover. */
#define CLUSTER_DELAY_S 60

/* ---- the operation that Pacemaker waits for ---- */

void report_forget_awaited(struct awaited_operation *a)
{
    g_free(a->key);
    g_free(a->text);
    g_free(a->resource);
    g_free(a->group);
    *a = (struct awaited_operation){};
}

/* Returns NULL if the state has no such resource, as for a clone that is being probed. */
static const struct cib_resource *find_resource_of_history(const struct cluster_state *s,
                                                           const char *id, const struct cib_node *n)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (strcmp(r->id, id) == 0 && (!r->is_instance || !r->owner || r->owner == n ||
                                       (r->node_count > 0 && r->nodes[0] == n)))
            return r;
    return NULL;
}

static int64_t read_record_date(const xmlNode *record)
{
    return CLAMP(cib_number(cib_attribute(record, "last-rc-change"), 0), 0, UINT32_MAX);
}

/* Fills `ret` from the record of a pending operation. Returns false if that is a leftover. */
static bool read_pending_record(const struct report_builder *b, const xmlNode *record,
                                const struct cib_node *n, struct awaited_operation *ret)
{
    const char *id = cib_attribute(record->parent, "id");
    const char *name = cib_attribute(record, "operation");
    if (!id || !name)
        return false;
    const struct cib_resource *r = find_resource_of_history(b->state, id, n);
    const int64_t interval_ms = cib_number(cib_attribute(record, "interval"), 0);
    const bool is_monitor = strcmp(name, "monitor") == 0;
    /* A probe without a timeout of its own has that of the recurring monitor. */
    const int64_t timeout_ms =
        MAX(r && r->xml ? properties_find_timeout_ms(b->cib, r, name) : 0,
            is_monitor ? monitors_read_timeout_ms(b->cib, id, interval_ms, b->state->now) : 0);
    const int64_t began = read_record_date(record);
    if (b->state->now > began + timeout_ms / 1000 + CLUSTER_DELAY_S)
        return false;
    const struct cib_resource *shown = r && r->whole ? r->whole : r;
    const char *resource = shown ? obstacle_resource_name(shown) : id;
    *ret = (struct awaited_operation){
        .key = g_strdup(cib_attribute(record, "transition-key")),
        .text = g_strdup_printf("the %s of %s on %s",
                                is_monitor && interval_ms == 0 ? "probe" : name, resource, n->name),
        .resource = g_strdup(resource),
        .group = g_strdup(r ? r->group : NULL),
        .began = began,
        .timeout_ms = timeout_ms,
        .changes_state = !is_monitor && strcmp(name, "notify") != 0};
    return true;
}

static bool is_pending_record(const xmlNode *record)
{
    return cib_number(cib_attribute(record, "op-status"), 0) == CIB_STATUS_PENDING;
}

/* Returns the oldest pending operation, whose `text` is NULL if there is none. */
static struct awaited_operation find_oldest_operation(const struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    struct awaited_operation oldest = {}, older;
    if (b->external->is_replayed) /* files do not show how long an operation has been pending */
        return oldest;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (!n->online || n->unclean || report_is_lost(b, n))
            continue;
        const xmlNode *histories = cib_first(cib_first(n->state, "lrm"), "lrm_resources");
        CIB_FOREACH (history, histories, "lrm_resource") {
            CIB_FOREACH (record, history, "lrm_rsc_op") {
                if (!is_pending_record(record) ||
                    (oldest.text && read_record_date(record) >= oldest.began) ||
                    !read_pending_record(b, record, n, &older))
                    continue;
                report_forget_awaited(&oldest);
                oldest = older;
            }
        }
    }
    return oldest;
}

/* Reads the CIB once for each report, and only if a resource waits. Returns whether the operation
 * is another one than in the last report. */
static bool update_awaited(struct report_builder *b)
{
    struct awaited_operation *a = &b->all->awaited;
    if (b->knows_awaited)
        return false;
    b->knows_awaited = true;
    struct awaited_operation now = find_oldest_operation(b);
    const bool is_new = g_strcmp0(now.key, a->key) != 0 || g_strcmp0(now.text, a->text) != 0;
    now.since_ms = is_new ? b->now_ms : a->since_ms;
    report_forget_awaited(a);
    *a = now;
    for (size_t i = 0; i < b->state->resource_count; i++) {
        const struct cib_resource *r = &b->state->resources[i];
        if (r->in && r->pending_operation)
            b->members[r->in - b->state->groups].has_operation = true;
    }
    return is_new;
}

bool report_follow_waits(struct report_builder *b)
{
    struct reported_objects *all = b->all;
    if (!all->has_waiting) {
        report_forget_awaited(&all->awaited);
        return false;
    }
    const bool is_new = update_awaited(b);
    if (is_new && all->awaited.text)
        all->until = MIN(all->until, b->now_ms + PATIENCE_MS);
    return is_new && all->has_held_up;
}

/* ---- a resource that waits ---- */

/* Pacemaker records no notify. But it always begins to recover a resource that has failed and is
 * still active, so until it does, it is busy. Returns the instance whose notify may take longest,
 * or NULL if no clone has notifications. */
static const struct cib_resource *find_notified_instance(const struct report_builder *b,
                                                         const struct cib_resource *failed)
{
    const struct cluster_state *s = b->state;
    const struct cib_resource *found = NULL;
    if (failed->condition != CIB_FAILED || failed->role == CIB_STOPPED || !s->has_quorum ||
        failed->on_fail > ON_FAIL_MIGRATE || b->external->is_replayed)
        return NULL;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if (!r->is_instance || !r->in || !r->xml || !r->managed ||
            !cib_true(cib_plain_meta(r->in->xml, "notify"), false))
            continue;
        if (!found || properties_find_timeout_ms(b->cib, r, "notify") >
                          properties_find_timeout_ms(b->cib, found, "notify"))
            found = r;
    }
    return found;
}

/* Returns the notify that may hold up a failed resource. Its `text` is NULL if there is none. */
static struct awaited_operation suspect_notify(const struct report_builder *b,
                                               const struct reported_object *e,
                                               const struct cib_resource *failed)
{
    const struct cib_resource *r = failed ? find_notified_instance(b, failed) : NULL;
    const int64_t since_ms = MAX(e->waiting_since_ms, b->all->awaited.since_ms);
    /* The notification after one operation can directly precede that before the next one. */
    const int64_t timeout_ms = r ? 2 * properties_find_timeout_ms(b->cib, r, "notify") : 0;
    if (!r || b->now_ms >= since_ms + timeout_ms)
        return (struct awaited_operation){};
    const char *name = obstacle_element_name(r->in->xml);
    return (struct awaited_operation){
        .text = g_strdup_printf("an unrecorded operation, probably a notify of %s", name),
        .resource = g_strdup(name),
        .began = b->state->now - (b->now_ms - since_ms) / 1000,
        .since_ms = since_ms,
        .timeout_ms = timeout_ms};
}

static void begin_wait(struct report_builder *b, struct reported_object *e)
{
    b->all->has_waiting = true;
    update_awaited(b);
    if (e->is_waiting)
        return;
    e->is_waiting = true;
    e->waiting_since_ms = b->now_ms;
    e->waiting_since = b->state->now;
}

bool report_is_held_up(struct report_builder *b, struct reported_object *e,
                       const struct cib_resource *r)
{
    begin_wait(b, e);
    if (b->all->awaited.text)
        return true;
    struct awaited_operation notify = suspect_notify(b, e, r);
    const bool is_suspected = notify.text != NULL;
    report_forget_awaited(&notify);
    return is_suspected;
}

/* Returns the malloc'ed note. The time is rounded up, so that the note changes seldom and stays
 * true in between. */
static char *describe_held_up(struct report_builder *b, const struct awaited_operation *a)
{
    const int64_t left_ms = a->timeout_ms - MAX(b->state->now - a->began, 0) * 1000;
    const int64_t unit_ms = left_ms <= 60'000 ? 10'000 : left_ms <= 600'000 ? 30'000 : 300'000;
    if (left_ms <= 0) {
        b->until = MIN(b->until, b->now_ms + unit_ms);
        return g_strdup_printf("waits for %s, which is overdue", a->text);
    }
    char time[DURATION_TEXT_SIZE];
    const int64_t shown_ms = (left_ms + unit_ms - 1) / unit_ms * unit_ms;
    b->until = MIN(b->until, b->now_ms + left_ms - (shown_ms - unit_ms));
    return g_strdup_printf("waits for %s, which has at most %s left", a->text,
                           duration_format(MIN(shown_ms, a->timeout_ms), time));
}

/* Returns the field "held_up", or NULL if the resource has not waited long for an operation. */
static json_t *encode_held_up(struct report_builder *b, const struct reported_object *e,
                              const struct awaited_operation *a, bool is_own)
{
    const int64_t named_ms = MAX(e->waiting_since_ms, a->since_ms) + PATIENCE_MS;
    if (!a->text)
        return NULL;
    if (b->now_ms < named_ms) {
        b->until = MIN(b->until, named_ms);
        return NULL;
    }
    g_autofree char *note = describe_held_up(b, a);
    b->all->has_held_up = true;
    return json_must(json_pack("{s:s, s:s, s:s, s:I, s:b}", "note", note, "by", a->text, "resource",
                               a->resource, "since", (json_int_t)MAX(e->waiting_since, a->began),
                               "own", is_own));
}

static json_t *find_held_up(struct report_builder *b, struct reported_object *e,
                            const struct cib_resource *r, const struct cib_group *g)
{
    const struct awaited_operation *a = &b->all->awaited;
    begin_wait(b, e);
    const bool is_own = g && g_strcmp0(a->group, g->id) == 0;
    /* The group is at work, so the resource waits for that. */
    if (g && !is_own && b->members[g - b->state->groups].has_operation) {
        e->is_waiting = false;
        return NULL;
    }
    /* A later operation runs beside the fencing of the resource's node, and does not delay it. */
    if (r && r->owner && r->owner->unclean && a->began >= e->waiting_since)
        return NULL;
    if (a->text)
        return encode_held_up(b, e, a, is_own && a->changes_state);
    struct awaited_operation notify = suspect_notify(b, e, r);
    json_t *held_up = encode_held_up(b, e, &notify, false);
    report_forget_awaited(&notify);
    return held_up;
}

json_t *report_with_wait(struct report_builder *b, struct reported_object *e, json_t *shown,
                         const struct cib_resource *r, const struct cib_group *g, bool is_waiting)
{
    json_auto_t *held_up = is_waiting ? find_held_up(b, e, r, g) : NULL;
    const json_t *before = json_object_get(shown, "held_up");
    e->is_waiting &= is_waiting;
    if (!held_up && !before)
        return shown;
    json_auto_t *last = shown; /* it may be the last report, with the last note */
    json_t *changed = json_must(json_copy(last));
    g_autoptr(GString) notes = g_string_new(json_text_field(last, "detail"));
    const char *old_note = json_text_field(before, "note");
    if (before && g_str_has_suffix(notes->str, old_note))
        g_string_truncate(notes, notes->len - MIN(notes->len, strlen("; ") + strlen(old_note)));
    add_note(notes, json_text_field(held_up, "note"));
    json_set_text(changed, "detail", notes->str);
    json_object_del(changed, "held_up");
    if (held_up)
        json_set_value(changed, "held_up", json_incref(held_up));
    return changed;
}
