/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "change/control_translate.h"
#include "clusport.h"
#include "event/event.h"
#include "lib/api.h"
#include "lib/given_selection.h"
#include "lib/notify/format.h"
#include "lib/notify/port.h"
#include "lib/notify/turn.h"
#include "port/filter.h"
#include "rpc/rpc_interface.h"
#include "windows/last_error.h"
#include "windows/wide.h"

/* The ports of clusport.h. Their notifications contain all details of a change. */

DWORD WINAPI ClusportEnumKinds(DWORD dwIndex, CLUSPORT_KIND *pKind)
{
    API_CALL;
    if (!pKind)
        return ERR_INVALID_PARAMETER;
    if (dwIndex >= CHANGE_KIND_COUNT - 1)
        return ERR_NO_MORE_ITEMS;
    const struct change_kind_info *info = change_kind_info(dwIndex + 1);
    *pKind = (CLUSPORT_KIND){.pszName = info->json,
                             .pszObject = object_type_name(info->object),
                             .dwFlag = info->v1,
                             .dwObjectType = info->v2_type,
                             .llFlag = info->v2_flag};
    return ERR_SUCCESS;
}

/* ---- creation of a port ---- */

/* Adds the kinds that match a name or pattern, such as "resource.state", "resource.*" or "*".
 * Returns false if no kind matches. */
static bool add_pattern(struct port_registration *r, const char *pattern, size_t length)
{
    bool star = length > 0 && pattern[length - 1] == '*';
    size_t prefix = star ? length - 1 : length;
    struct kind_set matched = {0};

    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        const char *name = change_kind_info(kind)->json;
        if (strncmp(name, pattern, prefix) != 0 || (!star && name[prefix] != '\0'))
            continue;
        filter_add_kind(r->kinds, kind);
        kind_set_add(&matched, kind);
    }
    const struct kind_set initial = snapshot_kinds_of_pattern(&matched);
    kind_set_unite(&r->initial_kinds, &initial);
    return !kind_set_is_empty(&matched);
}

/* Returns the bits of port_currency that a pattern asks for. "*" asks for none, because released
 * programs do not expect them. */
static unsigned currency_of_pattern(const char *pattern, size_t length)
{
    static const struct {
        const char *pattern;
        unsigned currency;
    } all[] = {{"port.current", PORT_CURRENT},
               {"port.stale", PORT_STALE},
               {"port.*", PORT_CURRENT | PORT_STALE}};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        if (strlen(all[i].pattern) == length && strncmp(all[i].pattern, pattern, length) == 0)
            return all[i].currency;
    return 0;
}

static bool parse_kinds(const char *names, struct port_registration *r)
{
    for (const char *at = names ? names : "*";;) {
        size_t length = strcspn(at, ",");
        const unsigned currency = currency_of_pattern(at, length);
        r->currency |= currency;
        if (!currency && !add_pattern(r, at, length))
            return false;
        if (at[length] == '\0')
            return true;
        at += length + 1;
    }
}

/* The parameters of a new port. */
struct new_port {
    struct port_registration *registrations;
    struct api_object **objects; /* own the ids in the registrations; an element may be NULL */
    size_t count;
    uint64_t from;                      /* first revision, or 0 for the next change */
    int64_t since_time_ns;              /* time of the change before it, or 0 */
    bool is_replaced;                   /* the requested history is gone, or rolled back */
    uint64_t reached, restore_revision; /* in the requested history, and in that other one */
    const char *awaited;                /* the requested history, if the node has none yet */
    struct notify_snapshot snapshot;
    bool awaits_snapshot; /* the node has only the last known states */
    DWORD format;
    struct notify_turn_options reader; /* its name is NULL for a port without one */
};

static void new_port_fini(struct new_port *p)
{
    for (size_t i = 0; p->objects && i < p->count; i++) {
        object_unref(p->objects[i]);
        selection_destroy((struct selection *)p->registrations[i].selection);
    }
    free(p->objects);
    free(p->registrations);
    notify_snapshot_fini(&p->snapshot);
}

static uint32_t add_filter(struct new_port *p, const CLUSPORT_FILTER *from,
                           const struct api_object *cluster)
{
    struct port_registration *r = &p->registrations[p->count];
    if (!parse_kinds(from->pszKinds, r))
        return ERR_INVALID_PARAMETER;
    r->key = from->dwKey;
    if (from->hObject) {
        struct api_object *o = p->objects[p->count] = object_acquire(from->hObject, LIB_HANDLE_ANY);
        if (!o || (o != cluster && o->cluster != cluster)) {
            object_unref(o);
            return ERR_INVALID_HANDLE;
        }
        /* Ids are unique only among objects of the same type. */
        for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
            if (change_kind_info(kind)->object != o->type)
                r->kinds[kind / 64] &= ~(1ull << kind % 64);
        r->initial_kinds = kind_set_of_type(&r->initial_kinds, o->type);
        r->object_id = o->type == OBJECT_CLUSTER ? NULL : o->id;
    }
    struct selection *selection;
    const uint32_t error = selection_from_program(from->pSelection, &selection);
    r->selection = selection;
    p->count++;
    return error;
}

static uint32_t add_filters(struct new_port *p, const CLUSPORT_FILTER *filters, DWORD count,
                            const struct api_object *cluster)
{
    static const CLUSPORT_FILTER everything = {.cbSize = sizeof(everything)};
    uint32_t error = 0;

    if (count == 0) {
        filters = &everything;
        count = 1;
    }
    p->registrations = calloc(count, sizeof(*p->registrations));
    p->objects = calloc(count, sizeof(struct api_object *));
    if (!p->registrations || !p->objects)
        return ERR_NOT_ENOUGH_MEMORY;
    /* The array's elements have the size that the program was built with, as in release 1.7. */
    const DWORD size = filters->cbSize, first_size = offsetof(CLUSPORT_FILTER, pSelection);
    if (size < sizeof(*filters) && size != first_size)
        return ERR_INVALID_PARAMETER;
    for (DWORD i = 0; i < count && error == 0; i++) {
        CLUSPORT_FILTER f = {0};
        memcpy(&f, (const char *)filters + (size_t)i * size, MIN(size, (DWORD)sizeof(f)));
        error = f.cbSize == size ? add_filter(p, &f, cluster) : ERR_INVALID_PARAMETER;
    }
    return error;
}

/* A port gets last known states only if it asks for them, or for "port.stale", which says so. */
static uint32_t read_snapshot(BOOL wish, struct session *s, struct new_port *p)
{
    bool takes_last_known = wish == CLUSPORT_SNAPSHOT_LAST_KNOWN;
    struct notify_feed_state state = {0};
    for (size_t i = 0; i < p->count; i++)
        takes_last_known |= (p->registrations[i].currency & PORT_STALE) != 0;
    uint32_t error = takes_last_known ? 0 : notify_read_feed_state(s, 0, &state);
    p->awaits_snapshot = state.lacks_states;
    if (error == 0 && !p->awaits_snapshot)
        error = notify_snapshot_read_first(s, p->registrations, p->count, &p->snapshot);
    p->from = p->snapshot.next_revision;
    return error;
}

/* Reads the revision after which the port begins. If this node does not have it, only other nodes
 * may have it, or the whole cluster may lack it. That is an error for a bare revision, and a
 * rollback for a position. If the cluster cannot be asked now, notify/rollback.c does that
 * later. */
static uint32_t read_since(const CLUSPORT_OPTIONS *o, struct session *s, struct new_port *new)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Sync a = {0};
    if (o->ullSince == UINT64_MAX)
        return ERR_INVALID_PARAMETER;
    new->since_time_ns = o->llSinceTime;
    uint32_t error = session_feed(s, &feed, NULL);
    if (error != 0)
        return error;
    const bool has_history = o->pszHistory && o->pszHistory[0];
    const bool is_other = has_history && strcmp(o->pszHistory, session_history(s)) != 0;
    if (feed_head_revision(feed) == 0 && (has_history ? is_other : o->ullSince > 0)) {
        new->awaited = has_history ? o->pszHistory : "";
        new->from = o->ullSince + 1;
        return 0;
    }
    new->is_replaced = is_other;
    if (new->is_replaced) {
        struct private_FindRestore restore = {0};
        if (session_ask(s, &private_op_FindRestore, &restore, &arena) == 0)
            new->restore_revision = (uint64_t)restore.revision;
        new->reached = o->ullSince;
        return 0;
    }
    new->from = o->ullSince + 1;
    if (o->ullSince <= feed_head_revision(feed) ||
        session_ask(s, &private_op_Sync, &a, &arena) != 0)
        return 0;
    if (o->ullSince <= (ULONGLONG)a.revision)
        return 0;
    if (!has_history)
        return ERR_INVALID_PARAMETER;
    new->is_replaced = true;
    new->from = 0;
    return 0;
}

/* The turns of such a port give it its position and its snapshots. */
static uint32_t read_reader(const CLUSPORT_OPTIONS *o, const struct api_object *cluster,
                            struct notify_turn_options *ret)
{
    *ret = (struct notify_turn_options){o->pszReader, o->dwLimitMs, o->fSnapshot, o->ullSince};
    if (!text_is_utf8(o->pszReader, strlen(o->pszReader)))
        return ERR_INVALID_NAME;
    const uint32_t error = object_check_access(cluster, &private_op_HoldReader, NULL);
    return error || o->fSince ? error
                              : session_read_head(cluster->session, &ret->since, &(bool){0});
}

static uint32_t read_options(const CLUSPORT_OPTIONS *given, const struct api_object *cluster,
                             struct new_port *new)
{
    struct session *s = cluster->session;
    CLUSPORT_OPTIONS o = {0};
    /* Programs of earlier releases have a struct that ends before one of these fields. */
    if (given->cbSize < sizeof(o) && given->cbSize != offsetof(CLUSPORT_OPTIONS, pszHistory) &&
        given->cbSize != offsetof(CLUSPORT_OPTIONS, dwFormat) &&
        given->cbSize != offsetof(CLUSPORT_OPTIONS, pszReader) &&
        given->cbSize != offsetof(CLUSPORT_OPTIONS, llSinceTime))
        return ERR_INVALID_PARAMETER;
    memcpy(&o, given, MIN(given->cbSize, (DWORD)sizeof(o)));
    if ((o.fSince && o.fSnapshot) || !notify_format_is_known(o.dwFormat))
        return ERR_INVALID_PARAMETER;
    new->format = o.dwFormat;
    if (o.pszReader)
        return read_reader(&o, cluster, &new->reader);
    if (o.fSince)
        return read_since(&o, s, new);
    return o.fSnapshot ? read_snapshot(o.fSnapshot, s, new) : 0;
}

uint32_t notify_port_create_with_filters(struct api_object *cluster, const CLUSPORT_FILTER *filters,
                                         DWORD count, const CLUSPORT_OPTIONS *options,
                                         bool is_alarm, HCHANGE *ret)
{
    _cleanup_(new_port_fini) struct new_port new = {0};
    HCHANGE h = NULL;

    uint32_t error = add_filters(&new, filters, count, cluster);
    if (error != 0)
        return error;
    for (size_t i = 0; is_alarm && i < new.count; i++)
        new.registrations[i].initial_kinds = (struct kind_set){};
    if (options)
        error = read_options(options, cluster, &new);
    if (error != 0)
        return error;
    for (size_t i = 0; i < new.count; i++)
        new.registrations[i].from = new.from;

    error = notify_port_create(PORT_CLUSPORT, &h);
    if (error != 0)
        return error;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(h, NOTIFY_CLUSPORT);
    if (!p)
        return ERR_INVALID_HANDLE;
    p->is_alarm = is_alarm;
    error = notify_port_register(p, cluster, new.registrations, new.count, &new.snapshot.records);
    if (error == 0 && new.awaited)
        error = notify_port_await_history(p, new.awaited);
    if (error == 0 && new.awaits_snapshot)
        error = notify_snapshot_await(p);
    if (error == 0 && new.format)
        error = notify_format_attach(p, cluster, new.format, new.registrations, new.count,
                                     new.awaited || new.awaits_snapshot || new.reader.name);
    if (error == 0 && new.is_replaced)
        notify_port_forget_history(p, new.reached, new.restore_revision);
    if (error == 0)
        error = new.reader.name ? notify_turn_begin(p, &new.reader)
                                : notify_rollback_begin(p, cluster->session, new.since_time_ns);
    if (error == 0 && new.reader.has_snapshot) /* a call without time must find it */
        notify_snapshots_supply(cluster->session);
    if (error == 0) {
        notify_lease_await(p);
        error = notify_selection_begin(p, cluster->session, new.registrations, new.count);
    }
    if (error == 0 && new.reader.name)
        notify_turn_explain_wait(p);
    if (error != 0) {
        notify_port_close(h);
        return error;
    }
    *ret = h;
    return ERR_SUCCESS;
}

DWORD WINAPI ClusportCreatePort(HCLUSTER hCluster, const CLUSPORT_FILTER *pFilters, DWORD dwCount,
                                const CLUSPORT_OPTIONS *pOptions, HCHANGE *phPort)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!phPort || (dwCount > 0 && !pFilters))
        return ERR_INVALID_PARAMETER;
    return notify_port_create_with_filters(cluster, pFilters, dwCount, pOptions, false, phPort);
}

DWORD WINAPI ClusportGetFd(HCHANGE hPort, int *pfd)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(hPort, NOTIFY_ANY | NOTIFY_STATES);
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!pfd)
        return ERR_INVALID_PARAMETER;
    return notify_event_get(p, pfd, NULL);
}

/* ---- notifications ---- */

/* Builds a notification, which has its texts and values behind the struct. They are collected in a
 * buffer, which becomes the notification. Until they have their final address, the pointers contain
 * offsets. */

#define USUAL_NOTIFICATION_SIZE 1024

struct notification_builder {
    struct buffer bytes;
    CLUSPORT_NOTIFICATION out;
    int error;
};

static size_t builder_align(struct notification_builder *g)
{
    buffer_align(&g->bytes, 8);
    return g->bytes.size;
}

static const void *pointer_from_offset(size_t offset)
{
    return (const void *)(uintptr_t)offset;
}

static int append_wide_text(struct buffer *out, const char *text, size_t size)
{
    const int r = wide_append_bytes(out, text, strnlen(text, size), false);
    return r < 0 ? r : buffer_append_zero(out, sizeof(WCHAR));
}

static const WCHAR *builder_add_detail(struct notification_builder *g, const struct change *c)
{
    size_t offset = builder_align(g);
    int r = append_wide_text(&g->bytes, c->detail_size ? c->detail : "", c->detail_size);
    if (r < 0)
        g->error = r;
    return pointer_from_offset(offset);
}

static const WCHAR *builder_add_text(struct notification_builder *g, const char *utf8)
{
    size_t offset = builder_align(g);
    int r = wide_append(&g->bytes, utf8 ? utf8 : "", true);
    if (r < 0)
        g->error = r;
    return pointer_from_offset(offset);
}

/* Converts UTF-8 texts, each with its NUL, to a MULTI_SZ. */
static int append_wide_texts(struct buffer *out, const char *texts, size_t size)
{
    for (size_t at = 0; at < size; at += strlen(texts + at) + 1) {
        int r = wide_append(out, texts + at, true);
        if (r < 0)
            return r;
    }
    return wide_append(out, "", true);
}

static int append_value_data(struct buffer *out, const struct change_value *v)
{
    const void *data = v->size ? v->data : "";
    switch (v->kind) {
    case VALUE_TEXT:
        return append_wide_text(out, data, v->size);
    case VALUE_TEXT_LIST:
        return append_wide_texts(out, data, v->size);
    case VALUE_PROPERTIES:
        return v->size ? translate_from_wire(SHAPE_PROPERTIES, data, v->size, out) : 0;
    case VALUE_REGISTRY:
        return v->size ? translate_from_wire(registry_shape(v->number), data, v->size, out) : 0;
    default:
        return buffer_append(out, data, v->size);
    }
}

static CLUSPORT_VALUE builder_add_value(struct notification_builder *g,
                                        const struct change_value *v)
{
    size_t offset = builder_align(g);
    int r = append_value_data(&g->bytes, v);
    if (r < 0)
        g->error = r;
    CLUSPORT_VALUE value = {.dwKind = v->kind, .dwNumber = v->number};
    value.cbData = (DWORD)(g->bytes.size - offset);
    value.pData = pointer_from_offset(offset);
    return value;
}

static void set_notification_numbers(const struct port_notification *n, CLUSPORT_NOTIFICATION *out)
{
    const struct change *c = &n->change;
    out->cbSize = sizeof(*out);
    out->dwFlag = n->v1_flag;
    out->dwObjectType = n->v2_type;
    out->llFlag = n->v2_flag;
    out->dwKey = (DWORD_PTR)n->key;
    out->pszKind = event_kind_name(n);
    out->pszObject = object_type_name(event_object_type(c));
    out->pszSelection = n->selection;
    out->ullRevision = c->revision;
    out->ullTransaction = c->transaction;
    out->fLast = c->last;
    out->fInitial = c->initial;
    out->fBelated = c->belated;
    out->llTime = c->time_ns;
    out->dwOldState = event_state(c, &c->old_value);
    out->dwNewState = event_state(c, &c->new_value);
    out->dwActorUid = c->actor.uid;
    out->dwActorPid = c->actor.pid;
    out->pszReason = c->kind == CHANGE_NONE ? "" : change_reason_name(c->actor.reason);
    if (n->lost_first && !n->new_history) {
        out->ullLostFirst = n->lost_first;
        out->ullLostLast = n->lost_last;
        out->ullLostCount = n->lost_last - n->lost_first + 1;
    }
}

static const char *builder_add_name(struct notification_builder *g, const char *name)
{
    size_t offset = builder_align(g);
    buffer_append(&g->bytes, name, strlen(name) + 1);
    return pointer_from_offset(offset);
}

static void builder_add_texts(struct notification_builder *g, const struct change *c)
{
    CLUSPORT_NOTIFICATION *out = &g->out;
    out->pszObjectId = builder_add_text(g, c->object_id);
    out->pszParentId = builder_add_text(g, c->parent_id);
    out->pszNodeId = builder_add_text(g, c->node_id);
    out->pszName = builder_add_text(g, c->name);
    out->pszTypeName = builder_add_text(g, c->type_name);
    out->pszActorNode = builder_add_text(g, c->actor.node);
    out->pszActorProgram = builder_add_text(g, c->actor.program);
    out->pszDetail = builder_add_detail(g, c);
    out->OldValue = builder_add_value(g, &c->old_value);
    out->NewValue = builder_add_value(g, &c->new_value);
}

static void builder_add_failure(struct notification_builder *g, const struct change *c)
{
    const struct failure *f = &c->failure.facts;
    CLUSPORT_NOTIFICATION *out = &g->out;
    char number[EVENT_NODE_ID_SIZE];

    out->pszFailureOutcome = out->pszFailureOperation = "";
    out->dwFailureResult = f->has_result ? f->result : (DWORD)-1;
    out->dwFailureExitCode = f->has_exit_code ? f->exit_code : (DWORD)-1;
    out->dwFailureSignal = f->signal != 0 ? f->signal : (DWORD)-1;
    if (f->outcome == FAILURE_ABSENT)
        return;
    out->pszFailureOutcome = event_failure_outcome(c);
    out->pszFailureOperation = failure_operation_name(f->operation);
    out->pszFailureNodeId = builder_add_text(g, event_failure_node_id(c, number));
}

static void builder_add_formatted(struct notification_builder *g, struct notify_port *p,
                                  const struct port_notification *n)
{
    g->out.pszActorUser = builder_add_name(g, notify_format_user_locked(p, &n->change));
    g->out.pszFormatted = pointer_from_offset(g->bytes.size);
    notify_format_append_locked(p, n, &g->bytes);
    buffer_append(&g->bytes, "", 1);
}

static void set_address(const WCHAR **text, const char *base)
{
    *text = (const WCHAR *)(const void *)(base + (uintptr_t)*text);
}

static void set_value_address(CLUSPORT_VALUE *v, const char *base)
{
    v->pData = v->cbData ? base + (uintptr_t)v->pData : NULL;
}

static void set_addresses(CLUSPORT_NOTIFICATION *n)
{
    const char *base = (const char *)n;
    set_address(&n->pszObjectId, base);
    set_address(&n->pszParentId, base);
    set_address(&n->pszNodeId, base);
    set_address(&n->pszName, base);
    set_address(&n->pszTypeName, base);
    set_address(&n->pszActorNode, base);
    set_address(&n->pszActorProgram, base);
    set_address(&n->pszDetail, base);
    if (n->pszFailureNodeId)
        set_address(&n->pszFailureNodeId, base);
    else
        n->pszFailureNodeId = L"";
    n->pszHistory = n->pszHistory ? base + (uintptr_t)n->pszHistory : "";
    n->pszFormatted = n->pszFormatted ? base + (uintptr_t)n->pszFormatted : "";
    n->pszActorUser = n->pszActorUser ? base + (uintptr_t)n->pszActorUser : "";
    set_value_address(&n->OldValue, base);
    set_value_address(&n->NewValue, base);
}

/* Copies all details of a notification into one piece of memory. Returns 0, -ENOMEM, -EILSEQ or
 * -EBADMSG. */
static int build_notification(struct notify_port *p, const struct port_notification *n,
                              CLUSPORT_NOTIFICATION **ret)
{
    struct notification_builder g = {0};

    if (buffer_reserve(&g.bytes, USUAL_NOTIFICATION_SIZE) < 0)
        return -ENOMEM;
    g.bytes.size = sizeof(g.out);
    set_notification_numbers(n, &g.out);
    g.out.ullTurn = notify_turn_of_event_locked(p, n);
    builder_add_texts(&g, &n->change);
    builder_add_failure(&g, &n->change);
    if (n->new_history)
        g.out.pszHistory = builder_add_name(&g, notify_rollback_history_locked(p));
    if (p->format)
        builder_add_formatted(&g, p, n);
    if (g.error < 0 || buffer_failed(&g.bytes)) {
        buffer_fini(&g.bytes);
        return g.error < 0 ? g.error : -ENOMEM;
    }
    *ret = (CLUSPORT_NOTIFICATION *)(void *)g.bytes.data;
    **ret = g.out;
    set_addresses(*ret);
    return 0;
}

DWORD WINAPI ClusportGetNotification(HCHANGE hPort, DWORD dwMilliseconds,
                                     CLUSPORT_NOTIFICATION **ppNotification)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_ANY);
    struct port_notification n;
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!ppNotification)
        return ERR_INVALID_PARAMETER;
    uint32_t error = p->format ? notify_format_wait_and_lock(p, dwMilliseconds, &n)
                               : notify_port_wait_and_lock(p, dwMilliseconds, &n);
    if (error != 0)
        return error;
    int r = build_notification(p, &n, ppNotification);
    notify_port_unlock(p, r == 0);
    return r < 0 ? error_from_errno(r) : 0;
}

void WINAPI ClusportFreeNotification(CLUSPORT_NOTIFICATION *pNotification)
{
    free(pNotification);
}

DWORD WINAPI ClusportGetPosition(HCHANGE hPort, CLUSPORT_POSITION *pPosition)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_ANY);
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    uint64_t revision = 0;
    if (!p)
        return ERR_INVALID_HANDLE;
    /* Programs of earlier releases have a struct without the time. */
    if (!pPosition || (pPosition->cbSize < sizeof(position) &&
                       pPosition->cbSize != offsetof(CLUSPORT_POSITION, llTime)))
        return ERR_INVALID_PARAMETER;
    position.cbSize = MIN(pPosition->cbSize, position.cbSize);
    pthread_mutex_lock(&p->lock);
    const bool is_known = notify_port_position_locked(p, &revision);
    if (is_known) {
        snprintf(position.szHistory, sizeof(position.szHistory), "%s",
                 notify_rollback_history_locked(p));
        position.llTime = port_reader_recall_time(&p->reader, revision);
    }
    pthread_mutex_unlock(&p->lock);
    if (!is_known)
        return ERR_IO_PENDING;
    position.ullRevision = revision;
    memcpy(pPosition, &position, position.cbSize);
    return ERR_SUCCESS;
}
