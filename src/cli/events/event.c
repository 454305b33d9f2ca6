/* SPDX-License-Identifier: MIT */
#include "cli/events/event.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/flag_name.h"
#include "base/macro.h"
#include "base/rfc3339.h"
#include "cli/events/known_names.h"
#include "cli/objects/properties.h"
#include "cli/objects/registry_value.h"
#include "cli/text/names.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

/* A shortened value has at most this many bytes. */
#define LONGEST_VALUE 300
#define LONGEST_HEX (32 + strlen("..."))

static json_t *time_to_json(LONGLONG ns)
{
    char text[RFC3339_SIZE];
    return or_exit(json_string(rfc3339_format_ns(ns, text)));
}

static json_t *multi_to_json(const WCHAR *texts, size_t length)
{
    json_t *array = or_exit(json_array());
    for (size_t i = 0; i < length && texts[i]; i += (size_t)lstrlenW(texts + i) + 1)
        json_array_append_new(array, json_wide(texts + i));
    return array;
}

/* Converts the number in an event about an added or deleted object, which is its state. For a new
 * group it is the group's type, which is left out. */
static json_t *number_to_json(const char *object, DWORD number)
{
    const char *name = state_name(object, number);
    if (strcmp(object, "group") == 0 && strcmp(name, "Unknown") == 0)
        return or_exit(json_null());
    return strcmp(name, "Unknown") == 0 ? or_exit(json_integer(number))
                                        : or_exit(json_string(name));
}

static json_t *event_value_to_json(const char *object, DWORD state, const CLUSPORT_VALUE *v)
{
    if (state != NO_STATE)
        return or_exit(json_string(state_name(object, state)));
    switch (v->dwKind) {
    case ClusportValueNumber:
        return number_to_json(object, v->dwNumber);
    case ClusportValueText:
        return json_wide(v->pData);
    case ClusportValueTextList:
        return multi_to_json(v->pData, v->cbData / sizeof(WCHAR));
    case ClusportValueProperties:
        return properties_to_json(v->pData, v->cbData);
    case ClusportValueRegistry:
    case ClusportValueBytes:
        return registry_value_to_json(v->dwKind == ClusportValueRegistry ? v->dwNumber : REG_BINARY,
                                      v->pData, v->cbData);
    default:
        return or_exit(json_null());
    }
}

/* Returns the digits of the 64-bit numbers in a value, or NULL. */
static json_t *digits_of_event_value(const CLUSPORT_VALUE *v)
{
    return v->dwKind == ClusportValueRegistry
               ? registry_value_digits(v->dwNumber, v->pData, v->cbData)
           : v->dwKind == ClusportValueProperties ? digits_of_properties(v->pData, v->cbData)
                                                  : NULL;
}

/* Returns a value with its 64-bit numbers as digits, for people. */
static json_t *value_for_people(const char *object, DWORD state, const CLUSPORT_VALUE *v)
{
    json_t *value = event_value_to_json(object, state, v), *digits = digits_of_event_value(v);
    if (json_is_string(digits)) {
        json_decref(value);
        return digits;
    }
    json_object_update(value, digits);
    json_decref(digits);
    return value;
}

static void set_event_value(json_t *event, const char *key, const char *digits_key,
                            const char *object, DWORD state, const CLUSPORT_VALUE *v)
{
    if (state == NO_STATE && v->dwKind == ClusportValueNone)
        return;
    json_object_set_new(event, key, event_value_to_json(object, state, v));
    json_t *digits = digits_of_event_value(v);
    if (digits)
        json_object_set_new(event, digits_key, digits);
}

static void set_event_text(json_t *event, const char *key, const WCHAR *text)
{
    if (text && *text)
        json_object_set_new(event, key, json_wide(text));
}

static json_t *actor_to_json(const CLUSPORT_NOTIFICATION *n)
{
    json_t *actor = or_exit(
        json_pack("{s:o, s:s}", "node", json_wide(n->pszActorNode), "reason", n->pszReason));
    if (*n->pszActorProgram) {
        json_object_set_new(actor, "program", json_wide(n->pszActorProgram));
        json_object_set_new(actor, "pid", json_integer(n->dwActorPid));
        json_object_set_new(actor, "uid", json_integer(n->dwActorUid));
    }
    return actor;
}

static void set_event_name(json_t *event, const char *key, const WCHAR *id, const json_t *names)
{
    char *text = id ? text_from_wide(id) : NULL;
    json_t *name = text ? json_object_get(names, text) : NULL;
    if (name)
        json_object_set(event, key, name);
    free(text);
}

/* Returns whether the event's value is a list of facts for programs, which its detail tells to
 * people. */
static bool is_report_event(const CLUSPORT_NOTIFICATION *n)
{
    static const char *const kinds[] = {"group.at-risk", "incident.began", "incident.ended",
                                        "node.fenced", "node.fencing-failed"};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (strcmp(n->pszKind, kinds[i]) == 0)
            return true;
    return false;
}

/* Converts a field from 0 or 1, because a property list has no booleans. */
static void convert_to_boolean(json_t *facts, const char *key)
{
    if (json_object_get(facts, key))
        json_object_set_new(facts, key, json_boolean(json_number_field(facts, key) != 0));
}

bool event_has_failure(const CLUSPORT_NOTIFICATION *n)
{
    return *n->pszFailureOutcome;
}

static void set_known_number(json_t *object, const char *key, DWORD number)
{
    if (number != (DWORD)-1)
        json_object_set_new(object, key, json_integer(number));
}

static json_t *event_failure_to_json(const CLUSPORT_NOTIFICATION *n, const json_t *names)
{
    json_t *failure = or_exit(json_object());
    if (*n->pszFailureOperation)
        json_object_set_new(failure, "operation", json_string(n->pszFailureOperation));
    json_object_set_new(failure, "outcome", json_string(n->pszFailureOutcome));
    set_event_name(failure, "node", n->pszFailureNodeId, names);
    set_known_number(failure, "result", n->dwFailureResult);
    set_known_number(failure, "exit_code", n->dwFailureExitCode);
    set_known_number(failure, "signal", n->dwFailureSignal);
    return failure;
}

json_t *event_to_json(const CLUSPORT_NOTIFICATION *n, const json_t *names)
{
    json_t *event = or_exit(json_object());
    if (n->ullRevision) {
        json_object_set_new(event, "revision", json_integer((json_int_t)n->ullRevision));
        json_object_set_new(event, "transaction", json_integer((json_int_t)n->ullTransaction));
        json_object_set_new(event, "last", json_boolean(n->fLast));
        json_object_set_new(event, "time", n->fInitial ? json_null() : time_to_json(n->llTime));
    }
    json_object_set_new(event, "kind", json_string(n->pszKind));
    json_object_set_new(event, "initial", json_boolean(n->fInitial));
    const char *flag = n->fInitial ? NULL : flag_name(n->dwFlag);
    json_object_set_new(event, "v1", flag ? json_string(flag) : json_null());
    json_object_set_new(event, "name", json_wide(n->pszName));
    set_event_text(event, "id", n->pszObjectId);
    set_event_text(event, strncmp(n->pszKind, "registry.", 9) == 0 ? "value_name" : "parent",
                   n->pszParentId);
    set_event_text(event, "node", n->pszNodeId);
    if (strcmp(n->pszObject, "resource") == 0)
        set_event_name(event, "group", n->pszParentId, names);
    if (strcmp(n->pszObject, "resource") == 0 || strcmp(n->pszObject, "group") == 0)
        set_event_name(event, "owner", n->pszNodeId, names);
    set_event_text(event, "type", n->pszTypeName);
    set_event_value(event, "old", "old_digits", n->pszObject, n->dwOldState, &n->OldValue);
    set_event_value(event, "new", "new_digits", n->pszObject, n->dwNewState, &n->NewValue);
    if (is_report_event(n)) {
        json_object_del(event, "new_digits"); /* its numbers are too small to be rounded */
        convert_to_boolean(json_object_get(event, "new"), "planned");
        convert_to_boolean(json_object_get(event, "new"), "migrated");
        convert_to_boolean(json_object_get(event, "new"), "at_risk");
        /* A property list has 0 in place of a missing id. */
        if (json_number_field(json_object_get(event, "new"), "supersedes") == 0)
            json_object_del(json_object_get(event, "new"), "supersedes");
    }
    set_event_text(event, "detail", n->pszDetail);
    if (event_has_failure(n))
        json_object_set_new(event, "failure", event_failure_to_json(n, names));
    if (n->ullRevision && !n->fInitial)
        json_object_set_new(event, "actor", actor_to_json(n));
    if (n->ullLostCount)
        json_object_set_new(
            event, "lost",
            or_exit(json_pack("{s:I, s:I, s:I}", "first", (json_int_t)n->ullLostFirst, "last",
                              (json_int_t)n->ullLostLast, "count", (json_int_t)n->ullLostCount)));
    if (*n->pszHistory)
        json_object_set_new(event, "history", json_string(n->pszHistory));
    json_t *cluster = json_object_get(names, CLUSTER_NAME_KEY);
    if (cluster)
        json_object_set(event, "cluster", cluster);
    return event;
}

static size_t longest_text_of(const CLUSPORT_VALUE *v, bool shortens)
{
    if (!shortens)
        return SIZE_MAX;
    const bool is_binary = v->dwKind == ClusportValueBytes ||
                           (v->dwKind == ClusportValueRegistry && v->dwNumber == REG_BINARY);
    return is_binary ? LONGEST_HEX : LONGEST_VALUE;
}

static char *plain_value_text(const json_t *j, size_t longest)
{
    if (!j || json_is_null(j))
        return or_exit(strdup(""));
    if (json_is_string(j))
        return shortened_text(json_string_value(j), longest);
    char *whole = or_exit(json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY)),
         *text = shortened_text(whole, longest);
    free(whole);
    return text;
}

static char *plain_property_text(const char *name, const json_t *value, bool is_common,
                                 bool shortens)
{
    return is_common && json_is_integer(value)
               ? common_number_text(name, (uint64_t)json_integer_value(value))
               : plain_value_text(value, shortens ? LONGEST_VALUE : SIZE_MAX);
}

/* Returns "old → new", "was old" or "new", malloc'ed. Equal values mean that the event hides a
 * secret. */
static char *change_text(const CLUSPORT_NOTIFICATION *n, const json_t *from, const json_t *to,
                         bool shortens)
{
    char *old_text = plain_value_text(from, longest_text_of(&n->OldValue, shortens)),
         *new_text = plain_value_text(to, longest_text_of(&n->NewValue, shortens)), *text;
    bool both = *old_text && *new_text;
    if (both && json_equal(from, to))
        text = join_two(new_text, " (secret)", "");
    else
        text = both ? join_two(old_text, " → ", new_text)
                    : join_two(*old_text ? "was " : "", old_text, new_text);
    free(old_text);
    free(new_text);
    return text;
}

/* Returns a malloc'ed text such as "Address: 10.0.0.1 → 10.0.0.2; Network: lan". */
static char *property_changes(const json_t *from, const json_t *to, bool are_common, bool shortens)
{
    json_t *all = or_exit(json_copy((json_t *)from));
    char *whole = or_exit(strdup(""));
    const char *name;
    json_t *value;
    if (json_object_update(all, (json_t *)to) < 0)
        or_exit(NULL);
    json_object_foreach (all, name, value) {
        const json_t *before = json_object_get(from, name), *after = json_object_get(to, name);
        bool is_secret = before && after && json_equal(before, after);
        char *from_text = plain_property_text(name, before, are_common, shortens),
             *to_text = plain_property_text(name, after, are_common, shortens);
        /* This property is a sentence, and the previous one is of no interest. */
        if (strcmp(name, "ResourceSpecificStatus") == 0)
            *from_text = '\0';
        char *change = is_secret    ? or_exit(strdup("(secret)"))
                       : *from_text ? join_two(from_text, " → ", *to_text ? to_text : "\"\"")
                                    : or_exit(strdup(to_text));
        free(from_text);
        free(to_text);
        char *named = join_two(name, ": ", change),
             *longer = join_two(whole, *whole ? "; " : "", named);
        free(change);
        free(named);
        free(whole);
        whole = longer;
    }
    json_decref(all);
    return whole;
}

static bool values_are_ids(const CLUSPORT_NOTIFICATION *n)
{
    static const char *const kinds[] = {
        "node.group-gained",      "node.group-lost",       "group.owner-node",
        "group.preferred-owners", "group.resource-gained", "group.resource-lost",
        "resource.owner-group",   "resource.dependents",   "resource.possible-owners"};
    bool found = false;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        found = found || strcmp(n->pszKind, kinds[i]) == 0;
    return found;
}

/* Replaces an id or a list of ids by one text with their names, and releases `ids`. An unknown id
 * stays. */
static json_t *ids_to_names(json_t *ids, const json_t *names, size_t max)
{
    json_auto_t *all = or_exit(json_array());
    const size_t count = json_is_array(ids) ? json_array_size(ids) : 1;
    for (size_t i = 0; i < count; i++) {
        const char *id = json_string_value(json_is_array(ids) ? json_array_get(ids, i) : ids);
        const char *name = id ? json_string_value(json_object_get(names, id)) : "";
        json_push(all, json_string(name ? name : id));
    }
    json_decref(ids);
    return json_take_text(join_some(all, max));
}

/* Moves the ids that `others` lacks to the front of a long list, where they are still shown. */
static void put_changed_ids_first(json_t *ids, const json_t *others)
{
    if (json_array_size(ids) <= FEW_NAMES)
        return;
    json_auto_t *known = or_exit(json_object());
    JSON_FOREACH (id, others)
        json_object_set_new(known, json_string_value(id), json_true());
    for (size_t i = 0; i < json_array_size(ids); i++) {
        json_t *id = json_array_get(ids, i);
        if (json_object_get(known, json_string_value(id)))
            continue;
        if (json_array_insert(ids, 0, id) < 0)
            or_exit(NULL);
        json_array_remove(ids, i + 1);
    }
}

/* Returns the malloc'ed detail, with the id that `clusport why` takes. */
static char *describe_report_event(const CLUSPORT_NOTIFICATION *n)
{
    json_t *facts = event_value_to_json(n->pszObject, NO_STATE, &n->NewValue);
    const long long id = json_number_field(facts, "id");
    const long long earlier = json_number_field(facts, "supersedes");
    _cleanup_free_ char *detail = text_from_wide(n->pszDetail);
    json_decref(facts);
    if (earlier > 0)
        return formatted_text("%s [incident %lld, supersedes %lld]", detail, id, earlier);
    return id > 0 ? formatted_text("%s [incident %lld]", detail, id) : TAKE_PTR(detail);
}

/* Returns a malloc'ed text such as "Online on node2". */
static char *describe_new_node(const CLUSPORT_NOTIFICATION *n, const json_t *state,
                               const json_t *names)
{
    _cleanup_free_ char *id = text_from_wide(n->pszNodeId);
    _cleanup_free_ char *state_text = plain_value_text(state, LONGEST_VALUE);
    const char *name = json_string_value(json_object_get(names, id));
    if (!*id)
        return TAKE_PTR(state_text);
    return join_two(state_text, " on ", name ? name : id);
}

char *event_values(const CLUSPORT_NOTIFICATION *n, const json_t *names, bool shortens)
{
    if (n->ullLostCount) {
        char *text = NULL;
        if (asprintf(&text, "%llu changes could not be kept: %llu to %llu",
                     (unsigned long long)n->ullLostCount, (unsigned long long)n->ullLostFirst,
                     (unsigned long long)n->ullLostLast) < 0)
            text = NULL;
        return or_exit(text);
    }
    if (*n->pszHistory)
        return join_two("the cluster's state was replaced; events continue in the history ",
                        n->pszHistory, "");
    if (is_report_event(n))
        return describe_report_event(n);
    json_t *old_json = value_for_people(n->pszObject, n->dwOldState, &n->OldValue),
           *new_json = value_for_people(n->pszObject, n->dwNewState, &n->NewValue);
    size_t max_names = SIZE_MAX; /* lists of nodes are short, and their order can matter */
    if (strcmp(n->pszKind, "resource.dependents") == 0) {
        max_names = FEW_NAMES;
        put_changed_ids_first(old_json, new_json);
        put_changed_ids_first(new_json, old_json);
    }
    if (values_are_ids(n)) {
        old_json = ids_to_names(old_json, names, max_names);
        new_json = ids_to_names(new_json, names, max_names);
    }
    char *text;
    if (json_is_object(old_json) && json_is_object(new_json))
        text =
            property_changes(old_json, new_json, strstr(n->pszKind, ".common-property"), shortens);
    else if (strstr(n->pszKind, ".state") && json_equal(old_json, new_json))
        text = describe_new_node(n, new_json, names);
    else
        text = change_text(n, old_json, new_json, shortens);
    json_decref(old_json);
    json_decref(new_json);
    if (!*n->pszDetail)
        return text;
    char *detail = text_from_wide(n->pszDetail), *whole = join_two(text, ": ", detail);
    free(detail);
    free(text);
    return whole;
}
