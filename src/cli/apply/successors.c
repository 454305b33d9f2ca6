/* SPDX-License-Identifier: MIT */
#include "cli/apply/successors.h"

#include <arpa/inet.h>

#include "base/quote.h"
#include "base/text.h"
#include "cli/objects/properties.h"
#include "cli/objects/type_definition.h"
#include "cli/text/text.h"

/* A claim is a string for something that only one resource can hold, such as "the address
 * 192.0.2.10". The claims of a resource are the keys of a JSON object. */

/* ---- the claims that agents of different types share ---- */

static char *word_address_claim(const char *value)
{
    _cleanup_free_ char *address = or_exit(strndup(value, strcspn(value, "/")));
    struct in6_addr bytes;
    char usual[INET6_ADDRSTRLEN];
    const bool is_ipv6 = inet_pton(AF_INET6, address, &bytes) == 1 &&
                         inet_ntop(AF_INET6, &bytes, usual, sizeof(usual));
    return formatted_text("the address %s", is_ipv6 ? usual : address);
}

static char *word_device_claim(const char *value)
{
    return formatted_text("the device %s", value);
}

static char *word_directory_claim(const char *value)
{
    size_t length = strlen(value);
    while (length > 1 && value[length - 1] == '/')
        length--;
    return formatted_text("the mount point %.*s", (int)length, value);
}

static char *word_unit_claim(const char *value)
{
    const char *suffix = strrchr(value, '.');
    const size_t length =
        suffix && strcmp(suffix, ".service") == 0 ? (size_t)(suffix - value) : strlen(value);
    return formatted_text("the unit %.*s", (int)length, value);
}

static const struct {
    const char *agent, *parameter;
    char *(*word)(const char *value);
} claiming_parameters[] = {
    {"ocf:clusport:ip-address", "ip", word_address_claim},
    {"ocf:heartbeat:IPaddr", "ip", word_address_claim},
    {"ocf:heartbeat:IPaddr2", "ip", word_address_claim},
    {"ocf:heartbeat:IPv6addr", "ipv6addr", word_address_claim},
    {"ocf:clusport:physical-disk", "device", word_device_claim},
    {"ocf:clusport:physical-disk", "directory", word_directory_claim},
    {"ocf:heartbeat:Filesystem", "device", word_device_claim},
    {"ocf:heartbeat:Filesystem", "directory", word_directory_claim},
    {"systemd:", "unit", word_unit_claim},
};

/* Takes the claim. */
static void add_claim(json_t *claims, char *claim)
{
    json_put(claims, claim, json_true());
    free(claim);
}

static const char *find_parameter_value(const json_t *definition, const json_t *values,
                                        const char *parameter)
{
    JSON_FOREACH (entry, json_object_get(definition, "properties"))
        if (json_has_text(entry, "parameter", parameter))
            return json_string_value(find_property_of(values, json_text_field(entry, "name")));
    return json_string_value(find_property_of(values, parameter));
}

static void add_shared_claims(json_t *claims, const char *type, const json_t *definition,
                              const json_t *values)
{
    static const char *const unit_classes[] = {"systemd:", "service:", "lsb:"};
    const char *agent = json_text_or_null(definition, "agent");
    agent = agent ? agent : type;
    for (size_t i = 0; i < ARRAY_SIZE(unit_classes); i++)
        if (has_text_prefix(agent, unit_classes[i]) && agent[strlen(unit_classes[i])])
            add_claim(claims, word_unit_claim(agent + strlen(unit_classes[i])));
    for (size_t i = 0; i < ARRAY_SIZE(claiming_parameters); i++) {
        const char *value =
            strcmp(agent, claiming_parameters[i].agent) == 0
                ? find_parameter_value(definition, values, claiming_parameters[i].parameter)
                : NULL;
        if (value)
            add_claim(claims, claiming_parameters[i].word(value));
    }
}

/* ---- the claim of a resource that is just like another ---- */

#define TWIN_CLAIM "= "

/* Adds the type with its required values, or with all values if it requires none. */
static void add_twin_claim(json_t *claims, const char *type, const json_t *definition,
                           const json_t *values)
{
    json_auto_t *required = or_exit(json_object());
    json_auto_t *declared = or_exit(json_object());
    JSON_FOREACH (entry, json_object_get(definition, "properties")) {
        const char *name = json_text_field(entry, "name");
        json_t *value = (json_t *)find_property_of(values, name);
        if (value)
            json_object_set(json_is_set(entry, "required") ? required : declared, name, value);
    }
    const json_t *telling = json_object_size(required) > 0 ? required : declared;
    _cleanup_free_ char *text = json_text(telling, JSON_COMPACT);
    const char *name = json_text_or_null(definition, "name");
    if (json_object_size(telling) > 0)
        add_claim(claims, formatted_text(TWIN_CLAIM "%s %s", name ? name : type, text));
}

/* ---- the claims of a resource ---- */

struct claim_search {
    struct plan *plan;
    json_t *definitions; /* by the name of the type */
    json_t *given_up;    /* for each claim that a resource gives up, the names of such resources */
};

/* Takes the values. */
static json_t *list_claims(struct claim_search *s, const char *type, json_t *values)
{
    if (!json_object_get(s->definitions, type)) {
        json_t *read = read_type_definition(s->plan->cli, type);
        json_put(s->definitions, type, read ? read : json_null());
    }
    json_t *claims = or_exit(json_object());
    add_twin_claim(claims, type, json_object_get(s->definitions, type), values);
    add_shared_claims(claims, type, json_object_get(s->definitions, type), values);
    json_decref(values);
    return claims;
}

/* Returns NULL for a new resource. */
static json_t *list_present_claims(struct claim_search *s, const struct plan_object *r)
{
    _cleanup_(object_settings_fini) struct object_settings settings = {};
    if (!r->present)
        return NULL;
    json_t *values = or_exit(json_object());
    const char *type = present_resource(r)->type;
    settings_of_private(&s->plan->present.types, type, r->present->private_list, &settings);
    for (size_t i = 0; i < settings.count; i++) {
        _cleanup_(buffer_fini) struct buffer value = {};
        append_setting_value(&value, &settings.items[i].property);
        if (value.size > 0)
            json_put(values, settings.items[i].property.name,
                     json_stringn((char *)value.data, value.size));
    }
    return list_claims(s, type, values);
}

/* Returns NULL for a leftover. */
static json_t *list_wanted_claims(struct claim_search *s, const struct plan_object *r)
{
    const struct wanted_object *w = r->wanted;
    if (!w)
        return NULL;
    json_t *values = or_exit(json_object());
    for (const struct wanted_value *v = w->values; v && v < w->values + w->value_count; v++) {
        _cleanup_free_ char *name = or_exit(strndup(v->item, strcspn(v->item, "=")));
        if (!v->is_unset && v->item[strlen(name) + 1])
            json_put(values, name, json_string(v->item + strlen(name) + 1));
    }
    return list_claims(s, r->present ? present_resource(r)->type : w->type, values);
}

/* ---- successors ---- */

static void note_claims_given_up(struct claim_search *s, const struct plan_object *r)
{
    json_auto_t *now = list_present_claims(s, r);
    json_auto_t *then = list_wanted_claims(s, r);
    const char *claim;
    json_t *each;
    json_object_foreach (now, claim, each) {
        if (json_object_get(then, claim))
            continue;
        if (!json_object_get(s->given_up, claim))
            json_put(s->given_up, claim, json_array());
        json_push(json_object_get(s->given_up, claim), json_string(r->name));
    }
}

/* Returns 0 or an exit code. */
static int note_successor(const struct plan *p, struct plan_object *r, struct plan_object *old,
                          const char *claim)
{
    const bool is_twin = has_text_prefix(claim, TWIN_CLAIM);
    _cleanup_free_ char *relation =
        is_twin ? or_exit(strdup("is the same as")) : formatted_text("has %s of", claim);
    const bool is_new = !r->present, begins = r->own.list || (r->runs && !r->is_up);
    complain_about(plan_place(r));
    if (is_new && old->is_leftover && (is_twin || old->is_up) &&
        text_equal(r->wanted->type, present_resource(old)->type))
        return cli_fail(p->cli, 0,
                        "the new resource '%s' %s '%s', which the files lack; to rename it, add "
                        "the line: clusport resource rename %s%s %s",
                        r->name, relation, old->name,
                        *old->name == '-' || *r->name == '-' ? "-- " : "", shell_word(old->name),
                        shell_word(r->name));
    /* On Pacemaker its mere creation would do harm: a probe finds it running, and it is stopped. */
    if (is_new && old->is_up && old->is_leftover)
        return cli_fail(p->cli, 0,
                        "the new resource '%s' %s '%s', which runs and which the files lack; stop "
                        "that first: clusport resource offline --wait %s",
                        r->name, relation, old->name, shell_name(old->name, ""));
    if (is_new && old->is_up)
        return cli_fail(p->cli, 0,
                        "the new resource '%s' %s '%s' as that runs now; apply the change of '%s' "
                        "first, and then add '%s'",
                        r->name, relation, old->name, old->name, r->name);
    if (begins && old->is_up && old->is_leftover && !old->is_pruned)
        return cli_fail(p->cli, 0,
                        "'%s' %s '%s', which runs and which the files lack; --prune stops that "
                        "first",
                        r->name, relation, old->name);
    if (begins && old->is_up && old->is_spared)
        return cli_fail(p->cli, 0, "'%s' %s '%s', which runs on until the maintenance has ended",
                        r->name, relation, old->name);
    old->has_successor = true;
    r->is_late |= old->is_up && !r->is_online;
    return 0;
}

static int find_predecessors(struct claim_search *s, struct plan_object *r)
{
    json_auto_t *then = list_wanted_claims(s, r);
    const char *claim;
    json_t *each;
    json_object_foreach (then, claim, each) {
        const json_t *names = json_object_get(s->given_up, claim);
        /* Equal resources may run side by side on purpose, as workers do. */
        json_auto_t *now =
            names && has_text_prefix(claim, TWIN_CLAIM) ? list_present_claims(s, r) : NULL;
        if (json_object_get(now, claim))
            continue;
        JSON_FOREACH (name, names) {
            struct plan_object *old = map_get(s->plan->resources_by_name, json_string_value(name));
            const int exit_code = note_successor(s->plan, r, old, claim);
            if (exit_code != 0)
                return exit_code;
        }
    }
    return 0;
}

int plan_find_successors(struct plan *p)
{
    json_auto_t *definitions = or_exit(json_object());
    json_auto_t *given_up = or_exit(json_object());
    struct claim_search s = {p, definitions, given_up};
    int exit_code = 0;
    PLAN_FOREACH (r, p->resources)
        if (r->is_leftover || (r->present && r->own.list))
            note_claims_given_up(&s, r);
    PLAN_FOREACH (r, p->resources)
        if (exit_code == 0 && json_object_size(given_up) > 0)
            exit_code = find_predecessors(&s, r);
    complain_about(NO_PLACE);
    return exit_code;
}
