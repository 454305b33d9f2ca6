/* SPDX-License-Identifier: MIT */
#include "agent/completeness.h"

#include <errno.h>
#include <string.h>

#include "agent/definition.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/macro.h"
#include "base/text.h"
#include "catalog/stock_agents.h"

/* The required values that a resource lacks. */
struct missing_values {
    struct buffer text;
    size_t count;
    bool is_certain; /* the start fails without them, whatever the agent's validation says */
};

static bool must_be_given(const json_t *declaration)
{
    return json_is_true(json_object_get(declaration, "required")) &&
           !json_object_get(declaration, "default");
}

static void add_missing_value(struct missing_values *m, const json_t *declaration)
{
    const char *description = json_text_field(declaration, "description");
    buffer_printf(&m->text, "%s %s=VALUE", m->count == 0 ? "needs" : " and",
                  json_text_field(declaration, "name"));
    if (*description)
        buffer_printf(&m->text, " (%s)", description);
    m->count++;
}

static bool is_unset_property(const struct property *p)
{
    if (!p || property_asks_for_default(p))
        return true;
    const bool is_text = p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ;
    return is_text && *(const char *)p->data == '\0';
}

static void find_missing_for_type(const json_t *declared, const struct property_table *properties,
                                  struct missing_values *m)
{
    for (size_t i = 0; i < json_array_size(declared); i++) {
        const json_t *d = json_array_get(declared, i);
        if (must_be_given(d) &&
            is_unset_property(property_find(properties, json_text_field(d, "name"))))
            add_missing_value(m, d);
    }
}

/* The API ignores the case of names, so setting the right one would keep the wrong spelling. */
static void mention_other_spelling(struct missing_values *m, const struct parameters *given,
                                   const char *name)
{
    for (size_t i = 0; i < given->count; i++) {
        const char *other = given->items[i].name;
        if (text_equal(other, name) && strcmp(other, name) != 0)
            buffer_printf(&m->text, " in place of %s, which must be unset first", other);
    }
}

static bool is_own_ocf_agent(const char *agent)
{
    return strncmp(agent, "ocf:clusport:", strlen("ocf:clusport:")) == 0;
}

static int find_missing_for_agent(const struct agent_options *options, const json_t *definition,
                                  const struct definition *resolved, struct missing_values *m)
{
    json_auto_t *metadata = json_pack("{s:s}", "agent", resolved->agent);
    if (!metadata || agent_add_parameters(options, metadata) < 0)
        return -ENOMEM;
    const json_t *parameters = json_object_get(metadata, "properties");
    for (size_t i = 0; i < json_array_size(parameters); i++) {
        const json_t *parameter = json_array_get(parameters, i);
        const char *name = json_text_field(parameter, "name");
        const char *value = parameters_find(&resolved->parameters, name);
        if (!must_be_given(parameter) || (value && *value))
            continue;
        const json_t *property = definition_find_property(definition, "parameter", name);
        /* Our agents start without a value for which a type has a default. */
        if (*json_text_field(property, "default") && is_own_ocf_agent(resolved->agent))
            continue;
        add_missing_value(m, property ? property : parameter);
        mention_other_spelling(m, &resolved->parameters, name);
        if (text_equal(stock_agent_find(resolved->agent + strlen("ocf:"))->start_needs, name))
            m->is_certain = true;
    }
    return 0;
}

/* Our own agents and systemd need whatever their types require. */
static bool is_type_decisive(const char *agent, enum completeness_rules rules)
{
    return rules == COMPLETE_FOR_EMBEDDED || strcmp(agent, "systemd:") == 0 ||
           is_own_ocf_agent(agent);
}

int completeness_examine(const struct agent_options *options, const struct agent_question *q,
                         enum completeness_rules rules, struct completeness *ret)
{
    _cleanup_(definition_fini) struct definition resolved = {0};
    json_auto_t *definition = NULL;
    struct missing_values missing = {0};
    int r = definition_resolve(q->definition, q->properties, &resolved);
    if (r == -EINVAL) { /* a type without an agent requires nothing */
        *ret = (struct completeness){0};
        return 0;
    }
    if (r < 0 || json_text_parse(q->definition, strlen(q->definition), NULL, &definition) < 0)
        return -ENOMEM;

    const json_t *declared = json_object_get(definition, "properties");
    find_missing_for_type(declared, q->properties, &missing);
    missing.is_certain = missing.count > 0 && is_type_decisive(resolved.agent, rules);
    if (missing.count == 0)
        r = find_missing_for_agent(options, definition, &resolved, &missing);
    if (missing.count == 0 && rules == COMPLETE_FOR_PACEMAKER &&
        stock_agent_has_provider(resolved.agent))
        buffer_printf(&missing.text, "has values that %s rejects", resolved.agent);
    const bool is_suspect = missing.text.size > 0;
    if (r < 0 || buffer_append(&missing.text, "", 1) < 0) {
        buffer_fini(&missing.text);
        return -ENOMEM;
    }
    *ret = (struct completeness){.rules = rules,
                                 .missing_count = missing.count,
                                 .needs_agent = is_suspect && !missing.is_certain};
    if (is_suspect)
        ret->flaw = (char *)buffer_take(&missing.text, &(size_t){0});
    buffer_fini(&missing.text);
    return 0;
}

/* ---- the agent's answer ---- */

enum validation { VALIDATION_ACCEPTS, VALIDATION_REJECTS, VALIDATION_UNKNOWN };

static bool has_agent_answered(int result)
{
    return result >= 0 && result != AGENT_TIMED_OUT;
}

static enum validation validate_with_agent(const struct agent_options *options,
                                           const struct agent_question *q)
{
    char reason[AGENT_REASON_SIZE];
    const int result = agent_try(options, q, "validate-all", reason);
    if (result == AGENT_OK)
        return VALIDATION_ACCEPTS;
    if (result == AGENT_NOT_CONFIGURED)
        return VALIDATION_REJECTS;
    /* A file that the agent misses may be on a disk of another node. */
    if (!has_agent_answered(result) || result == AGENT_UNIMPLEMENTED ||
        result == AGENT_NOT_INSTALLED)
        return VALIDATION_UNKNOWN;
    /* The action is optional, and agents answer an unknown one with all kinds of codes. */
    const int usage = agent_try(options, q, "no-such-action", reason);
    return has_agent_answered(usage) && usage != result ? VALIDATION_REJECTS : VALIDATION_UNKNOWN;
}

static bool agent_needs_missing_values(const struct agent_options *options,
                                       const struct agent_question *q,
                                       enum completeness_rules rules)
{
    char reason[AGENT_REASON_SIZE];
    const enum validation validation = validate_with_agent(options, q);
    if (validation != VALIDATION_UNKNOWN)
        return validation == VALIDATION_REJECTS;
    const int probe = agent_try(options, q, "monitor", reason);
    /* The probe may have found a crashed application, which the embedded engine is about to
     * restart. Pacemaker restarts without asking us, and a failed probe can end in a fencing. */
    if (!has_agent_answered(probe) || probe == AGENT_GENERIC)
        return rules == COMPLETE_FOR_PACEMAKER;
    return probe != AGENT_NOT_RUNNING && !agent_is_running(probe);
}

static bool blames_parameters(int exit_code)
{
    return exit_code == AGENT_ARGUMENTS || exit_code == AGENT_NOT_CONFIGURED;
}

void completeness_ask_agent(const struct agent_options *options, const struct agent_question *q,
                            struct completeness *c)
{
    char reason[AGENT_REASON_SIZE];
    c->needs_agent = false;
    if (c->missing_count > 0) {
        if (!agent_needs_missing_values(options, q, c->rules))
            completeness_fini(c);
        return;
    }
    /* A validation also fails for an interface or a file that an earlier resource will provide. */
    if (!blames_parameters(agent_try(options, q, "validate-all", reason)) ||
        !blames_parameters(agent_try(options, q, "monitor", reason))) {
        completeness_fini(c);
        return;
    }
    char *explained = *reason ? text_format("%s%s", c->flaw, reason) : NULL;
    if (explained) {
        free(c->flaw);
        c->flaw = explained;
    }
}

void completeness_fini(struct completeness *c)
{
    free(c->flaw);
    *c = (struct completeness){0};
}
