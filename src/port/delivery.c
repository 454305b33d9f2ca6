/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "change/parameters.h"
#include "port/filter.h"
#include "port/port_internal.h"
#include "port/selected.h"

/* Finds a port's next notification, and moves past it. port_internal.h describes the order. */

static void port_advance(struct port *p, uint64_t next)
{
    port_set_revision(p, next);
    if (p->closed_count > 0)
        port_remove_ended(p);
    if (p->trace && p->trace->end > 0 && next > p->trace->end)
        port_forget_trace(p);
}

static void port_set_lost(struct port *p, uint64_t next)
{
    INVARIANT(p->next_registration == 0); /* no registration has got a change of the range */
    p->lost_first = p->revision;
    p->lost_last = next - 1;
    p->lost += next - p->revision;
    p->has_gap = true;
    p->lacks_groups = p->trace && p->trace->has_groups;
    port_set_revision(p, next);
}

/* Fills in *ret, whose change is already set. */
static void notification_of_change(const struct port *p, const struct registration *r,
                                   struct port_notification *ret)
{
    const struct change *c = &ret->change;
    const struct change_kind_info *info = change_kind_info(c->kind);
    static const char *const words[] = {[VERDICT_INSIDE] = "",
                                        [VERDICT_OUTSIDE] = "",
                                        [VERDICT_ENTERED] = "entered",
                                        [VERDICT_LEFT] = "left"};
    bool all = p->version == PORT_CLUSPORT;

    ret->key = r->key;
    ret->selection = words[r->verdict];
    ret->v1_flag = info->v1;
    ret->v2_type = info->v2_type;
    ret->v2_flag = info->v2_flag;
    ret->name = all || p->version == PORT_V1 ? c->name : change_field_text(c, info->name);
    ret->object_id = all ? c->object_id : change_field_text(c, info->id);
    ret->parent_id = all ? c->parent_id : change_field_text(c, info->parent);
    ret->type_name = all ? c->type_name : change_field_text(c, info->type);
    ret->lost_first = ret->lost_last = 0;
    ret->new_history = ret->unasked = false;
}

/* Makes a notification without a change. r is NULL if it belongs to no registration. */
static void notification_of_event(const struct registration *r, uint32_t v1_flag, uint32_t v2_type,
                                  int64_t v2_flag, const char *name, struct port_notification *ret)
{
    *ret = (struct port_notification){
        .key = r ? r->key : 0,
        .v1_flag = v1_flag,
        .v2_type = v2_type,
        .v2_flag = v2_flag,
        .selection = "",
        .name = name,
        .object_id = "",
        .parent_id = "",
        .type_name = "",
        .change = {.object_id = "",
                   .parent_id = "",
                   .node_id = "",
                   .name = name,
                   .type_name = "",
                   .actor = {.node = "", .program = ""}},
    };
}

/* Finds the next record of the snapshot for a registration. Skips unreadable records, because the
 * model still has their objects. */
static bool peek_initial(struct port *p, struct port_notification *ret)
{
    while (p->snapshot_at < p->snapshot.size) {
        const uint8_t *record = p->snapshot.data + p->snapshot_at;
        size_t left = p->snapshot.size - p->snapshot_at, size = 0;

        if (left >= CHANGE_ALIGNMENT)
            size = change_size(record);
        if (size == 0 || size > left)
            break;
        if (change_decode(record, size, &ret->change) == 0) {
            ret->change.initial = true;
            for (size_t i = p->next_registration; i < p->registration_count; i++) {
                if (!registration_matches_initial(p->registrations[i], &ret->change))
                    continue;
                p->peeked = PEEKED_INITIAL;
                p->peeked_at = i;
                notification_of_change(p, p->registrations[i], ret);
                return true;
            }
        }
        p->snapshot_at += size;
        p->next_registration = 0;
    }
    buffer_fini(&p->snapshot);
    p->next_registration = 0;
    return false;
}

/* Returns whether the loss still has to be reported. *ret_registration is the next registration
 * that asks for it, or the number of registrations if the report belongs to none. */
static bool must_report_loss(const struct port *p, size_t *ret_registration)
{
    for (size_t i = p->next_registration; i < p->registration_count; i++) {
        const struct registration *r = p->registrations[i];
        if (!registration_asks_for_lost(r, p->version) || r->from > p->lost_last ||
            (r->until <= p->lost_first && !r->is_cut))
            continue;
        *ret_registration = i;
        return true;
    }
    *ret_registration = p->registration_count;
    return p->report_lost && p->next_registration == 0;
}

static void port_end_lost(struct port *p)
{
    p->lost_first = p->lost_last = 0;
    p->new_history = false;
    p->next_registration = 0;
    port_remove_ended(p);
}

static bool peek_lost(struct port *p, struct port_notification *ret)
{
    size_t i;
    if (!must_report_loss(p, &i)) {
        port_end_lost(p);
        return false;
    }
    const struct registration *recipient = i < p->registration_count ? p->registrations[i] : NULL;
    p->peeked = PEEKED_LOST;
    p->peeked_at = i;
    notification_of_event(recipient, V1_CLUSTER_RECONNECT, OBJECT_CLUSTER,
                          V2_CLUSTER_LOST_NOTIFICATIONS,
                          p->version == PORT_V2 ? "" : p->cluster_name, ret);
    ret->lost_first = p->lost_first;
    ret->lost_last = p->lost_last;
    ret->new_history = p->new_history;
    ret->unasked = !recipient;
    return true;
}

static bool is_earlier(struct port_moment a, struct port_moment b)
{
    return a.revision != b.revision ? a.revision < b.revision : a.serial < b.serial;
}

static struct port_moment event_moment(const struct port *p, const struct registration *r,
                                       uint8_t event)
{
    if (r->repeated & event)
        return (struct port_moment){0};
    switch (event) {
    case SYNTHETIC_CLUSTER_STATE:
        return p->cluster_lost;
    case SYNTHETIC_RECONNECT:
        return p->reconnected;
    case SYNTHETIC_QUORUM:
        return p->quorum_changed;
    default:
        return (struct port_moment){r->until, r->close_serial};
    }
}

static void describe_synthetic_event(const struct port *p, const struct registration *r,
                                     uint8_t event, struct port_notification *ret)
{
    const struct change_kind_info *quorum = change_kind_info(CHANGE_QUORUM_STATE);

    switch (event) {
    case SYNTHETIC_CLUSTER_STATE:
        notification_of_event(r, V1_CLUSTER_STATE, OBJECT_CLUSTER, V2_CLUSTER_STATE,
                              p->cluster_name, ret);
        break;
    case SYNTHETIC_RECONNECT:
        notification_of_event(r, V1_CLUSTER_RECONNECT, OBJECT_CLUSTER, V2_CLUSTER_RECONNECT,
                              p->cluster_name, ret);
        break;
    case SYNTHETIC_QUORUM:
        notification_of_event(r, quorum->v1, quorum->v2_type, quorum->v2_flag, p->cluster_name,
                              ret);
        ret->quorum_lost = p->quorum_lost;
        break;
    default:
        notification_of_event(r, V1_HANDLE_CLOSE, r->v2_type, filter_v2_handle_close(r->v2_type),
                              r->owner_name ? r->owner_name : "", ret);
    }
}

/* Finds the first pending event at or before revision `limit`. At the same moment the first
 * registration comes first. An event that the program has peeked at comes before all others. */
static bool peek_synthetic(struct port *p, uint64_t limit, unsigned events,
                           struct port_notification *ret)
{
    struct port_moment first = {UINT64_MAX, UINT32_MAX};
    uint8_t found = 0;

    for (size_t i = 0; i < p->registration_count && p->pending_count > 0; i++) {
        const struct registration *r = p->registrations[i];
        for (uint8_t event = 1; event & SYNTHETIC_ALL; event <<= 1) {
            if (!(r->pending & event & events))
                continue;
            struct port_moment at = event_moment(p, r, event);
            bool again = r == p->peeked_registration && event == p->peeked_event;
            if (at.revision > limit || at.revision == PORT_UNRESOLVED ||
                !(again || is_earlier(at, first)))
                continue;
            first = again ? (struct port_moment){0} : at; /* so no other event is earlier */
            found = event;
            p->peeked_before = at.revision;
            p->peeked_at = i;
        }
    }
    if (!found)
        return false;

    p->peeked = PEEKED_SYNTHETIC;
    p->peeked_event = found;
    p->peeked_registration = p->registrations[p->peeked_at];
    describe_synthetic_event(p, p->peeked_registration, found, ret);
    return true;
}

/* Derives the records of values from a change, if a registration needs them. That happens before
 * any registration gets the change, because only then can a failure be reported as a loss. Returns
 * 0 or -errno. */
static int port_derive_values(struct port *p, const struct change *c, const char *path)
{
    if (p->next_registration > 0 || p->values.size > 0)
        return 0;
    for (size_t i = 0; i < p->registration_count; i++)
        if (registration_matches_parameters(p->registrations[i], c, path))
            return parameters_encode_changes(c, path, &p->values);
    return 0;
}

/* Gives the registrations their verdicts on a change. Like port_derive_values(), it can fail only
 * before any of them has got the change. Returns 0 or -errno. */
static int port_judge_change(struct port *p, const struct change *c)
{
    if (p->trace->judged == c->revision)
        return 0;
    _cleanup_(former_object_fini) struct former_object former = {0};
    int result = former_object_init(&former, c);
    for (size_t i = 0; i < p->registration_count && result >= 0; i++) {
        struct registration *r = p->registrations[i];
        result = r->selected ? selected_judge(r->selected, c, &former) : VERDICT_INSIDE;
        const bool is_of_other_object = r->object_id && !text_equal(r->object_id, c->object_id);
        r->verdict = result < 0 || (result > VERDICT_OUTSIDE && is_of_other_object)
                         ? VERDICT_OUTSIDE
                         : (enum port_verdict)result;
    }
    p->trace->judged = c->revision;
    return MIN(result, 0);
}

/* Peeks at the change in *ret for a registration. If `left` is not 0, the derived record that
 * begins so many bytes before the end of `values` takes its place. */
static void peek_for_registration(struct port *p, size_t registration, size_t left,
                                  struct port_notification *ret)
{
    if (left > 0) {
        const uint8_t *record = p->values.data + p->values.size - left;
        const int r = change_decode(record, change_size(record), &ret->change);
        INVARIANT(r == 0);
        left -= change_size(record);
    }
    p->peeked = PEEKED_CHANGE;
    p->peeked_at = registration;
    p->peeked_left = left;
    p->peeked_before = p->revision + 1;
    notification_of_change(p, p->registrations[registration], ret);
}

/* Finds the next registration for a change. Returns false if there is none, or if the record is
 * unreadable and so lost. */
static bool peek_change(struct port *p, const void *record, size_t size,
                        struct port_notification *ret)
{
    uint64_t revision = change_peek_revision(record);
    char path[PARAMETERS_PATH_SIZE];

    if (revision > p->revision) {
        if (p->pending_count > 0 && peek_synthetic(p, revision, SYNTHETIC_ALL, ret))
            return true;
        port_advance(p, revision);
    }
    if (p->values_left > 0) {
        peek_for_registration(p, p->next_registration - 1, p->values_left, ret);
        return true;
    }
    const int r = change_decode(record, size, &ret->change);
    const bool has_key = r == 0 && parameters_path(&ret->change, path);
    if (r < 0 || (has_key && port_derive_values(p, &ret->change, path) < 0) ||
        (p->has_selection && port_judge_change(p, &ret->change) < 0)) {
        port_set_lost(p, revision + 1);
        return false;
    }
    for (size_t i = p->next_registration; i < p->registration_count; i++) {
        const struct registration *each = p->registrations[i];
        const bool gets_values = has_key && p->values.size > 0 &&
                                 registration_matches_parameters(each, &ret->change, path);
        if (each->verdict == VERDICT_INSIDE
                ? !gets_values && !registration_matches(each, p->version, &ret->change)
                : each->verdict == VERDICT_OUTSIDE)
            continue;
        peek_for_registration(p, i, gets_values ? p->values.size : 0, ret);
        return true;
    }
    port_advance(p, revision + 1);
    return false;
}

/* Peeks at all but the events of port_currency. Sets *ret_is_at_end if no change is left. */
static enum port_result peek_in_order(struct port *p, struct port_source *s,
                                      struct port_notification *ret, bool *ret_is_at_end)
{
    if (p->snapshot.size > 0) {
        if (p->lacks_groups || port_is_tracing(p))
            return PORT_UNAVAILABLE;
        if (peek_initial(p, ret))
            return PORT_NOTIFICATION;
    }

    for (;;) {
        const void *record = NULL;
        size_t size = 0;
        uint64_t next = p->revision;

        if (p->lost_first && peek_lost(p, ret))
            return PORT_NOTIFICATION;
        if (p->pending_count > 0 && p->next_registration == 0 &&
            peek_synthetic(p, p->revision, SYNTHETIC_ALL, ret))
            return PORT_NOTIFICATION;
        if (p->lacks_groups || port_is_tracing(p))
            return PORT_UNAVAILABLE;
        switch (s->methods->next(s, p->revision, p->read_kinds, &record, &size, &next)) {
        case SOURCE_RECORD:
            if (peek_change(p, record, size, ret))
                return PORT_NOTIFICATION;
            break;
        case SOURCE_SKIPPED:
            if (next > p->revision)
                port_advance(p, next);
            break;
        case SOURCE_LOST:
            if (next > p->revision)
                port_set_lost(p, next);
            break;
        case SOURCE_EMPTY:
            if (next > p->revision)
                port_advance(p, next);
            *ret_is_at_end = true;
            /* All changes before a pending event were published when it happened. */
            return peek_synthetic(p, UINT64_MAX, SYNTHETIC_ALL, ret) ? PORT_NOTIFICATION
                                                                     : PORT_EMPTY;
        case SOURCE_BEHIND:
            if (next > p->revision)
                port_advance(p, next);
            /* Events of the connection do not wait for the missing changes. A close does, because
             * it comes after them. */
            return peek_synthetic(p, UINT64_MAX, SYNTHETIC_CLUSTER_STATE | SYNTHETIC_RECONNECT, ret)
                       ? PORT_NOTIFICATION
                       : PORT_EMPTY;
        case SOURCE_PENDING:
            return PORT_UNAVAILABLE;
        case SOURCE_ERROR:
            /* CLUSTER_STATE must not wait for the cluster that is lost. */
            return peek_synthetic(p, UINT64_MAX, SYNTHETIC_CLUSTER_STATE, ret) ? PORT_NOTIFICATION
                                                                               : PORT_UNAVAILABLE;
        }
    }
}

/* Peeks at PORT_STALE, or at PORT_CURRENT if there is no reason, unless the program knows that or
 * has not asked for it. */
static bool peek_currency(struct port *p, const char *reason, struct port_notification *ret)
{
    const enum port_currency now = reason ? PORT_STALE : PORT_CURRENT;
    if (!(p->wanted_currency & now))
        p->told = now;
    if (p->told == now)
        return false;
    size_t i = 0;
    while (!(p->registrations[i]->currency & now))
        i++;
    notification_of_event(p->registrations[i], 0, 0, 0, p->cluster_name, ret);
    ret->currency = now;
    if (reason)
        ret->change.new_value = (struct change_value){
            .kind = VALUE_TEXT, .data = reason, .size = (uint32_t)strlen(reason)};
    p->peeked = PEEKED_CURRENCY;
    p->peeked_currency = now;
    return true;
}

bool port_peek_stale(struct port *p, const char *reason, struct port_notification *ret)
{
    p->peeked = PEEKED_NONE;
    return peek_currency(p, reason, ret);
}

enum port_result port_peek(struct port *p, struct port_source *s, struct port_notification *ret)
{
    bool is_at_end = false;

    p->peeked = PEEKED_NONE;
    p->peeked_before = 0;
    const enum port_result result = peek_in_order(p, s, ret, &is_at_end);
    if (!p->wanted_currency)
        return result;

    const char *reason = p->has_gap ? "lost" : p->stale_reason;
    if (!reason && result == PORT_NOTIFICATION)
        return result;
    if (!reason && (!is_at_end || p->is_in_doubt)) {
        if (p->told != PORT_CURRENT) /* a new port is behind until it is current */
            return result;
        reason = "behind";
    }
    return peek_currency(p, reason, ret) ? PORT_NOTIFICATION : result;
}

/* Makes the true one of RECONNECT and CLUSTER_STATE follow, if all have just got the other. */
static void repeat_true_event(struct port *p, uint8_t delivered)
{
    const uint8_t truth = p->is_cut_off ? SYNTHETIC_CLUSTER_STATE : SYNTHETIC_RECONNECT;
    if ((delivered | truth) != (SYNTHETIC_CLUSTER_STATE | SYNTHETIC_RECONNECT))
        return;
    for (size_t i = 0; i < p->registration_count; i++)
        if (p->registrations[i]->pending & delivered)
            return;
    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        const bool has_ended = r->until != PORT_OPEN && !(r->pending & SYNTHETIC_HANDLE_CLOSE);
        if (has_ended || r->pending & truth || !registration_asks_for(r, p->version, truth))
            continue;
        r->pending |= truth;
        r->repeated |= truth;
        p->pending_count++;
    }
}

void port_consume(struct port *p)
{
    switch (p->peeked) {
    case PEEKED_NONE:
        return;
    case PEEKED_CURRENCY:
        p->told = p->peeked_currency;
        break;
    case PEEKED_SYNTHETIC:
        INVARIANT(p->peeked_at < p->registration_count);
        p->registrations[p->peeked_at]->pending &= (uint8_t)~p->peeked_event;
        p->registrations[p->peeked_at]->repeated &= (uint8_t)~p->peeked_event;
        p->pending_count--;
        p->peeked_registration = NULL;
        repeat_true_event(p, p->peeked_event);
        port_remove_ended(p);
        break;
    case PEEKED_LOST:
        p->next_registration = p->peeked_at + 1;
        if (p->version == PORT_V1 && p->peeked_at < p->registration_count) /* it was a RECONNECT */
            repeat_true_event(p, SYNTHETIC_RECONNECT);
        if (!must_report_loss(p, &(size_t){0}))
            port_end_lost(p); /* port_position() needs this before the next port_peek() */
        break;
    case PEEKED_INITIAL:
        p->next_registration = p->peeked_at + 1;
        break;
    case PEEKED_CHANGE:
        p->next_registration = p->peeked_at + 1;
        p->values_left = p->peeked_left;
        if (p->next_registration == p->registration_count && p->values_left == 0)
            port_advance(p, p->revision + 1);
        break;
    }
    p->delivered++;
    p->peeked = PEEKED_NONE;
    p->peeked_before = 0;
}
