/* SPDX-License-Identifier: MIT */
#include "cli/serve/objects.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/json_text.h"
#include "base/json_write.h"
#include "base/macro.h"
#include "cli/objects/selection_options.h"
#include "cli/serve/query.h"
#include "cli/serve/response.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* The list is the snapshot of a port, with the events of each object joined. So it has the fields
 * and the selection of a stream that continues it. And events have no secrets, whichever user runs
 * the server. */

#define SNAPSHOT_WAIT_MS 5000

/* Each kind of event that ends with `suffix` gives its new value to a field of its object. */
static const struct object_field {
    const char *suffix, *key;
} object_fields[] = {{".added", "state"},
                     {".rename", NULL}, /* stands for the cluster itself */
                     {".role", "role"},
                     {".common-property", "common"},
                     {".private-property", "properties"}};

static const struct object_field *find_object_field(const char *kind)
{
    for (size_t i = 0; i < ARRAY_SIZE(object_fields); i++)
        if (strcmp(strchr(kind, '.'), object_fields[i].suffix) == 0)
            return &object_fields[i];
    return NULL;
}

/* Returns the malloc'ed kinds for the port. With port.stale the snapshot does not wait. */
static char *list_snapshot_kinds(void)
{
    char *kinds = or_exit(strdup("port.stale"));
    CLUSPORT_KIND kind;
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        if (find_object_field(kind.pszName))
            append_piece(&kinds, ",", kind.pszName);
    return kinds;
}

/* Returns the comma or brace after a value of compact JSON. */
static const char *skip_json_value(const char *at)
{
    bool is_quoted = false;
    for (unsigned depth = 0; *at; at++) {
        if (*at == '"')
            is_quoted = !is_quoted;
        else if (is_quoted)
            at += *at == '\\' && at[1];
        else if (*at == '{' || *at == '[')
            depth++;
        else if (depth == 0 && (*at == ',' || *at == '}'))
            break;
        else if (*at == '}' || *at == ']')
            depth--;
    }
    return at;
}

/* Returns the members of an event, each as a string with its JSON. Trees of the values would cost
 * more than all the rest. The library writes no spaces, and these keys are short and plain. */
static json_t *split_event(const char *at)
{
    json_t *members = or_exit(json_object());
    for (const char *colon; (*at == '{' || *at == ',') && (colon = strstr(at, "\":"));) {
        const char *name = at + strlen(",\""), *value = colon + strlen("\":");
        char key[32] = "";
        memcpy(key, name, MIN((size_t)(colon - name), sizeof(key) - 1));
        at = skip_json_value(value);
        json_put(members, key, or_exit(json_stringn_nocheck(value, (size_t)(at - value))));
    }
    return members;
}

static void copy_event_field(json_t *object, const char *key, const json_t *event, const char *from)
{
    json_t *value = json_object_get(event, from);
    if (value)
        json_put(object, key, json_incref(value));
}

/* Adds an event to its object. `objects` has them by their type and id, in the form of
 * split_event(). */
static void add_listed_event(json_t *objects, const CLUSPORT_NOTIFICATION *n)
{
    static const char *const facts[] = {"id",    "name", "type",   "group",  "parent",
                                        "owner", "node", "detail", "failure"};
    json_auto_t *event = split_event(n->pszFormatted);
    _cleanup_free_ char *key = join_two(n->pszObject, "/", json_text_field(event, "id"));
    json_t *object = json_object_get(objects, key);
    if (!object) {
        object = or_exit(json_pack("{s:s++}", "object", "\"", n->pszObject, "\""));
        for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
            copy_event_field(object, facts[i], event, facts[i]);
        json_put(objects, key, object);
    }
    const struct object_field *field = find_object_field(n->pszKind);
    if (field && field->key) {
        _cleanup_free_ char *digits = join_two(field->key, "_", "digits");
        copy_event_field(object, field->key, event, "new");
        copy_event_field(object, digits, event, "new_digits");
    }
}

/* Fills `head` and `objects` with the snapshot of a new port. Returns a Win32 code. */
static DWORD read_listed_objects(HCHANGE port, json_t *head, json_t *objects)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    ULONGLONG revision = UINT64_MAX;
    for (bool is_complete = false; !is_complete;) {
        CLUSPORT_NOTIFICATION *n;
        DWORD error = ClusportGetNotification(port, 0, &n);
        is_complete = ClusportGetPosition(port, &position) == ERROR_SUCCESS;
        if (error == WAIT_TIMEOUT && is_complete)
            break;
        if (error == WAIT_TIMEOUT)
            error = ClusportGetNotification(port, SNAPSHOT_WAIT_MS, &n);
        if (error != ERROR_SUCCESS)
            return error;
        if (n->fInitial) {
            revision = n->ullRevision;
            add_listed_event(objects, n);
        } else if (n->ullRevision) { /* an empty list holds until the first change */
            revision = MIN(revision, n->ullRevision - 1);
        } else if (strcmp(n->pszKind, "port.stale") == 0) {
            json_put(head, "stale", json_true());
            json_put(head, "stale_reason", json_wide(n->NewValue.pData));
        } else { /* "port.lost" */
            error = ERROR_CAN_NOT_COMPLETE;
        }
        ClusportFreeNotification(n);
        if (error != ERROR_SUCCESS)
            return error;
    }
    revision = MIN(revision, position.ullRevision);
    json_put(head, "revision", json_integer((json_int_t)revision));
    json_put(head, "since",
             json_take_text(
                 formatted_text("%llu@%s", (unsigned long long)revision, position.szHistory)));
    return ERROR_SUCCESS;
}

/* Returns the malloc'ed document. */
static char *format_object_list(json_t *head, json_t *objects)
{
    _cleanup_(buffer_fini) struct buffer json = {};
    const char *id, *key;
    json_t *object, *value;
    json_begin(&json, '{');
    json_object_foreach (head, key, value) {
        json_key(&json, key);
        json_put_value(&json, value);
    }
    json_key(&json, "objects");
    json_begin(&json, '[');
    json_object_foreach (objects, id, object) {
        json_begin(&json, '{');
        json_object_foreach (object, key, value) {
            json_key(&json, key);
            json_put_raw(&json, json_string_value(value), json_string_length(value));
        }
        json_end(&json, '}');
    }
    json_end(&json, ']');
    json_end(&json, '}');
    struct buffer text = {};
    json_append_printable(&text, json.data, json.size, true);
    buffer_append(&text, "\n", sizeof("\n"));
    return or_exit(buffer_failed(&json) || buffer_failed(&text) ? NULL : text.data);
}

/* Returns NULL, or a malloc'ed message for the client. */
static char *read_objects_query(struct MHD_Connection *connection, struct selection_options *words)
{
    char *why =
        query_read(connection, (struct query_parameter[]){{"object", .list = &words->objects},
                                                          {"group", .list = &words->groups},
                                                          {"type", .list = &words->types},
                                                          {0}});
    if (!why && selection_find_bad_object(words))
        why = or_exit(strdup(QUERY_BAD_OBJECT));
    /* An empty list would pass for an answer. */
    for (int i = 0; !why && i < words->objects.count; i++) {
        const char *object = words->objects.items[i];
        if (strstr(object, "registry") == object || strstr(object, "quorum") == object)
            why = formatted_text("'%.*s' is in no list; use /api/v1/events?initial=1",
                                 (int)strcspn(object, "/"), object);
    }
    return why;
}

enum MHD_Result send_api_objects(struct MHD_Connection *connection)
{
    struct selection_options words = {};
    char *why = read_objects_query(connection, &words);
    if (why)
        return query_refuse(connection, why);
    _cleanup_free_ char *kinds = list_snapshot_kinds();
    const CLUSPORT_FILTER filter = {
        .cbSize = sizeof(filter), .pszKinds = kinds, .pSelection = selection_from_options(&words)};
    const CLUSPORT_OPTIONS options = {
        .cbSize = sizeof(options), .fSnapshot = TRUE, .dwFormat = CLUSPORT_FORMAT_JSON};
    json_auto_t *objects = or_exit(json_object());
    json_auto_t *head = or_exit(json_pack("{s:i, s:b}", "version", 1, "stale", false));
    HCHANGE port = NULL;
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error =
        cluster ? ClusportCreatePort(cluster, &filter, 1, &options, &port) : GetLastError();
    if (error == ERROR_SUCCESS)
        error = read_listed_objects(port, head, objects);
    const enum MHD_Result result =
        error == ERROR_SUCCESS ? send_http_text(connection, MHD_HTTP_OK, "application/json",
                                                format_object_list(head, objects))
        : error == ERROR_INVALID_PARAMETER ? query_refuse(connection, error_text(error))
                                           : send_http_unavailable(connection, error);
    if (port)
        CloseClusterNotifyPort(port);
    CloseCluster(cluster);
    return result;
}
