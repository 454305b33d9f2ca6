/* SPDX-License-Identifier: MIT */
#include "cli/reasons.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>
#include <jansson.h>

#include "cli/diagnostics.h"
#include "cli/names.h"
#include "cli/object.h"
#include "cli/overtaken.h"
#include "cli/properties.h"
#include "cli/text.h"

/* This file explains why a resource or group has not reached the requested state. */

/* Returns "resource 'data' failed: ...", or NULL if no reason of that kind is known. */
static char *resource_reason(struct cli *cli, const char *resource, bool has_failed)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, resource);
    HRESOURCE r = o.resource;
    if (!r)
        return NULL;
    const CLUSTER_RESOURCE_STATE state = GetClusterResourceState(r, NULL, NULL, NULL, NULL);
    json_t *p = ask_properties(r, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
    const char *note = json_text_field(p, "ResourceSpecificStatus");
    /* An Offline resource has a note too, if it waits or its stop left a message. An earlier failure is no reason. */
    const bool fits =
        has_failed ? state == ClusterResourceFailed
                   : state > ClusterResourcePending ||
                         (state == ClusterResourceOffline && *note &&
                          strncmp(note, "last failure at ", strlen("last failure at ")) != 0);
    char *text = NULL;
    if (fits && asprintf(&text, "resource '%s' %s%s%s%s", resource, has_failed ? "" : "is ",
                         has_failed ? "failed" : state_name("resource", (DWORD)state),
                         *note ? ": " : "", note) < 0)
        text = or_exit(NULL);
    json_decref(p);
    return text;
}

static json_t *collect_reasons(struct cli *cli, enum cli_object_type type, const char *name,
                               bool has_failed)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, type, name);
    json_t *names = cli_object_resource_names(&o), *each, *reasons = or_exit(json_array());
    size_t i;
    json_array_foreach (names, i, each) {
        char *reason = resource_reason(cli, json_string_value(each), has_failed);
        if (reason)
            json_array_append_new(reasons, json_string(reason));
        free(reason);
    }
    json_decref(names);
    return reasons;
}

static bool print_reasons(struct cli *cli, json_t *reasons)
{
    const bool is_printed = json_array_size(reasons) > 0;
    size_t i;
    json_t *each;
    json_array_foreach (reasons, i, each)
        cli_fail(cli, ERROR_SUCCESS, "%s", json_string_value(each));
    json_decref(reasons);
    return is_printed;
}

bool print_wait_reasons(struct cli *cli, enum cli_object_type type, const char *name)
{
    return print_reasons(cli, collect_reasons(cli, type, name, false));
}

static json_t *provider_names(struct cli *cli, const char *resource)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, resource);
    return cli_object_related_names(&o, CLUSTER_RESOURCE_ENUM_DEPENDS);
}

/* Prints the reasons of a resource and, if it waits, those of its providers. Skips the resources in `seen`, because many
 * paths may lead to one provider. */
static bool print_reasons_with_providers(struct cli *cli, const char *resource, json_t *seen)
{
    if (json_object_get(seen, resource))
        return false;
    json_object_set_new(seen, resource, json_true());
    if (print_reasons(cli, collect_reasons(cli, CLI_RESOURCE, resource, true)))
        return true;
    if (!print_wait_reasons(cli, CLI_RESOURCE, resource))
        return false;
    json_t *providers = provider_names(cli, resource), *each;
    size_t i;
    json_array_foreach (providers, i, each)
        print_reasons_with_providers(cli, json_string_value(each), seen);
    json_decref(providers);
    return true;
}

bool print_failure_reasons(struct cli *cli, enum cli_object_type type, const char *name)
{
    if (type != CLI_RESOURCE)
        return print_reasons(cli, collect_reasons(cli, type, name, true));
    json_t *seen = or_exit(json_object());
    const bool is_printed = print_reasons_with_providers(cli, name, seen);
    json_decref(seen);
    return is_printed;
}

char *explain_wait(struct cli *cli, enum cli_object_type type, const char *name)
{
    json_t *reasons = collect_reasons(cli, type, name, false),
           *failures = collect_reasons(cli, type, name, true);
    json_array_extend(reasons, failures);
    char *text = join_texts(reasons, "; ");
    json_decref(failures);
    json_decref(reasons);
    return text;
}

/* Returns whether one of several providers is enough somewhere in its dependencies. */
static bool has_alternatives(HRESOURCE r)
{
    WCHAR expression[4096];
    DWORD size = 4096;
    if (GetClusterResourceDependencyExpression(r, expression, &size) != ERROR_SUCCESS)
        return true;
    char *text = text_from_wide(expression);
    const bool has_or = strstr(text, "] or [");
    free(text);
    return has_or;
}

/* Returns whether the resource has failed and has no restart left, or was taken offline. */
static bool stays_down(const struct cli_object *o)
{
    HRESOURCE r = o->resource;
    if (cli_object_state(o) == ClusterResourceOffline)
        return has_persistent_state(o, false);
    json_t *p = ask_properties(r, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
    const json_int_t status = json_integer_value(json_object_get(p, "StatusInformation"));
    json_decref(p);
    return GetClusterResourceState(r, NULL, NULL, NULL, NULL) == ClusterResourceFailed &&
           !(status & (json_int_t)(CLUSPORT_STATUS_BEING_CHECKED | CLUSPORT_STATUS_RESTARTS));
}

static bool lacks_provider_of(struct cli *cli, const struct cli_object *o, json_t *known);

/* Returns whether a provider will not come online. `known` has the earlier results by name, because many paths may lead to
 * one provider. */
static bool is_provider_lost(struct cli *cli, const char *name, json_t *known)
{
    if (!json_object_get(known, name)) {
        _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, name);
        json_object_set_new(known, name, json_false());
        if (o.handle && (stays_down(&o) || lacks_provider_of(cli, &o, known)))
            json_object_set_new(known, name, json_true());
    }
    return json_is_true(json_object_get(known, name));
}

static bool lacks_provider_of(struct cli *cli, const struct cli_object *o, json_t *known)
{
    if (cli_object_state(o) == ClusterResourceOnline)
        return false;
    json_t *providers = cli_object_related_names(o, CLUSTER_RESOURCE_ENUM_DEPENDS), *each;
    size_t i, lacking = 0;
    json_array_foreach (providers, i, each)
        lacking += is_provider_lost(cli, json_string_value(each), known);
    const bool lacks =
        lacking > 0 && (lacking == json_array_size(providers) || !has_alternatives(o->resource));
    json_decref(providers);
    return lacks;
}

bool lacks_provider(struct cli *cli, const char *resource)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, resource);
    json_t *known = or_exit(json_object());
    const bool lacks = o.handle && lacks_provider_of(cli, &o, known);
    json_decref(known);
    return lacks;
}
