/* SPDX-License-Identifier: MIT */
#include "agent/metadata.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/source.h"
#include "base/buffer.h"
#include "base/macro.h"

#define ATTRIBUTE_SIZE 128
#define MAX_TIMEOUT_MS 86400000.0

/* Reads an attribute of the element that begins at `element`. Gives "" if it is absent. */
static void read_xml_attribute(const char *element, const char *name, char ret[ATTRIBUTE_SIZE])
{
    const char *end = element + strcspn(element, ">");
    size_t length = strlen(name);

    ret[0] = '\0';
    for (const char *at = element; (at = strstr(at, name)) && at < end; at += length) {
        const char *value = at + length;

        if (!strchr(" \t\r\n", at[-1]) || value[0] != '=' || (value[1] != '"' && value[1] != '\''))
            continue;
        snprintf(ret, ATTRIBUTE_SIZE, "%.*s",
                 (int)MIN(strcspn(value + 2, "\"'>"), (size_t)ATTRIBUTE_SIZE), value + 2);
        return;
    }
}

/* Parses a time such as "20", "20s", "500ms", "2m" or "1h". */
static uint32_t parse_ocf_duration_ms(const char *text)
{
    char *unit;
    double value = strtod(text, &unit);

    unit += strspn(unit, " ");
    value *= strncmp(unit, "ms", 2) == 0 ? 1 : *unit == 'm' ? 60000 : *unit == 'h' ? 3600000 : 1000;
    return value > 0 ? (uint32_t)MIN(value, MAX_TIMEOUT_MS) : 0;
}

uint32_t metadata_timeout_ms(const char *xml, const char *operation, unsigned check_level)
{
    uint32_t longest = 0;

    for (const char *at = xml; (at = strstr(at, "<action ")); at++) {
        char name[ATTRIBUTE_SIZE], depth[ATTRIBUTE_SIZE], timeout[ATTRIBUTE_SIZE];

        read_xml_attribute(at, "name", name);
        read_xml_attribute(at, "depth", depth);
        read_xml_attribute(at, "timeout", timeout);
        if (strcmp(name, operation) == 0 && strtoul(depth, NULL, 10) <= check_level)
            longest = MAX(longest, parse_ocf_duration_ms(timeout));
    }
    return longest;
}

bool metadata_has_parameter(const char *text, const char *part)
{
    for (const char *at = text; (at = strstr(at, "<parameter ")); at++) {
        char element[ATTRIBUTE_SIZE];

        snprintf(element, sizeof(element), "%.*s", (int)strcspn(at, ">"), at);
        if (strcasestr(element, part))
            return true;
    }
    return false;
}

int metadata_add_defaults(const char *xml, struct parameters *ret)
{
    const char *end;

    for (const char *at = xml; (at = strstr(at, "<parameter ")); at = end) {
        char name[ATTRIBUTE_SIZE], value[ATTRIBUTE_SIZE] = "";
        const char *content = strstr(at, "<content ");

        end = strstr(at, "</parameter>");
        if (!end)
            break;
        read_xml_attribute(at, "name", name);
        if (content && content < end)
            read_xml_attribute(content, "default", value);
        if (value[0] && parameters_add(ret, name, value) < 0)
            return -ENOMEM;
    }
    return 0;
}

bool metadata_wants_boolean(const char *text, const char *parameter, const char *value)
{
    for (const char *at = text; (at = strstr(at, "<parameter ")); at++) {
        char name[ATTRIBUTE_SIZE], type[ATTRIBUTE_SIZE];
        const char *content = strstr(at, "<content "), *end = strstr(at, "</parameter>");

        read_xml_attribute(at, "name", name);
        if (strcmp(name, parameter) != 0 || !content || !end || content > end)
            continue;
        for (const char *word = at + 1; (word = strstr(word, value)) && word < end; word++)
            if (!isalnum((unsigned char)word[-1]) && !isalnum((unsigned char)word[strlen(value)]))
                return false;
        read_xml_attribute(content, "type", type);
        return strcmp(type, "boolean") == 0;
    }
    return false;
}

/* Accepts any spelling of the attribute, because in doubt a parameter is secret. */
static bool is_marked_secret(const char *element)
{
    const char *end = element + strcspn(element, ">");

    for (const char *at = element; (at = strcasestr(at, "secret")) && at < end; at++) {
        const char *value = at + strlen("secret");

        value += strspn(value, " \t\r\n");
        if (!strchr(" \t\r\n", at[-1]) || *value++ != '=')
            continue;
        value += strspn(value, " \t\r\n");
        value += *value == '"' || *value == '\'';
        return !strchr("0\"\'>", *value) && strncasecmp(value, "false", 5) != 0 &&
               strncasecmp(value, "no", 2) != 0;
    }
    return false;
}

int agent_add_secrets(const struct agent_options *options, json_t *definition)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    const json_t *known = json_object_get(definition, "secrets");
    json_auto_t *names = json_is_array(known)    ? json_copy((json_t *)known)
                         : json_is_string(known) ? json_pack("[O]", known)
                                                 : json_array();

    if (!names || agent_source_read(options, definition, &text) < 0)
        return -ENOMEM;
    if (text.size == 0)
        return 0; /* a missing agent has no secrets yet */
    for (const char *at = (const char *)text.data; (at = strstr(at, "<parameter ")); at++) {
        char name[ATTRIBUTE_SIZE];

        read_xml_attribute(at, "name", name);
        if (name[0] && is_marked_secret(at) && json_array_append_new(names, json_string(name)) < 0)
            return -ENOMEM;
    }
    return json_array_size(names) > 0 && json_object_set(definition, "secrets", names) < 0 ? -ENOMEM
                                                                                           : 0;
}

/* Returns the element's text in one line, malloc'ed, or NULL if the element is absent. */
static char *read_xml_element(const char *from, const char *end, const char *name)
{
    const char *at = strstr(from, name);
    const char *text = at && at < end ? strchr(at, '>') : NULL;
    const char *close_tag = text ? strstr(text, "</") : NULL;

    if (!close_tag || close_tag > end)
        return NULL;
    text += 1 + strspn(text + 1, " \t\r\n");
    while (close_tag > text && strchr(" \t\r\n", close_tag[-1]))
        close_tag--;
    char *copy = strndup(text, (size_t)(close_tag - text));
    for (char *c = copy; c && *c; c++)
        if (strchr("\t\r\n", *c))
            *c = ' ';
    return copy;
}

/* Replaces a variable with its value. Agents write default="${NAME}" or "$NAME", and NAME="value"
 * in a line above. Gives "" if that is no plain value. */
static void resolve_default(const char *program, char value[ATTRIBUTE_SIZE])
{
    char assignment[ATTRIBUTE_SIZE + 2];

    if (value[0] != '$')
        return;
    const char *name = value + 1 + (value[1] == '{');
    snprintf(assignment, sizeof(assignment), "\n%.*s=", (int)strcspn(name, "}"), name);
    const char *at = strstr(program, assignment);
    value[0] = '\0';
    if (!at)
        return;
    at += strlen(assignment);
    at += *at == '"' || *at == '\'';
    size_t length = strcspn(at, "\"'\n");
    if (length < ATTRIBUTE_SIZE && !memchr(at, '$', length) && !memchr(at, '`', length))
        snprintf(value, ATTRIBUTE_SIZE, "%.*s", (int)length, at);
}

static json_t *describe_parameter(const char *program, const char *at, const char *end)
{
    char name[ATTRIBUTE_SIZE], required[ATTRIBUTE_SIZE], default_value[ATTRIBUTE_SIZE] = "";
    const char *content = strstr(at, "<content ");
    _cleanup_free_ char *description = read_xml_element(at, end, "<shortdesc");

    read_xml_attribute(at, "name", name);
    read_xml_attribute(at, "required", required);
    if (content && content < end)
        read_xml_attribute(content, "default", default_value);
    resolve_default(program, default_value);
    json_t *j = json_pack("{s:s, s:s}", "name", name, "format", "sz");
    if (j && (strcmp(required, "1") == 0 || strcmp(required, "true") == 0))
        json_object_set_new(j, "required", json_true());
    if (j && default_value[0])
        json_object_set_new(j, "default", json_string(default_value));
    if (j && description)
        json_object_set_new(j, "description", json_string(description));
    return j;
}

int agent_add_parameters(const struct agent_options *options, json_t *definition)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    json_auto_t *list = json_array();

    if (json_object_get(definition, "properties"))
        return 0;
    if (!list || agent_source_read(options, definition, &text) < 0)
        return -ENOMEM;
    const char *program = text.size > 0 ? (const char *)text.data : "", *end;
    for (const char *at = program; (at = strstr(at, "<parameter ")); at = end) {
        end = strstr(at, "</parameter>");
        if (!end)
            break;
        if (memchr(at, '%', strcspn(at, ">"))) /* a template for printf() has no name */
            continue;
        json_t *j = describe_parameter(program, at, end);
        if (!j || json_array_append_new(list, j) < 0)
            return -ENOMEM;
    }
    return json_array_size(list) > 0 && json_object_set(definition, "properties", list) < 0
               ? -ENOMEM
               : 0;
}
