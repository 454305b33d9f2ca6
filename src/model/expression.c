/* SPDX-License-Identifier: MIT */
#include "model/internal.h"

/* Parses dependency expressions of resources, groups and sets of groups: "[A] and ([B] or [C])".
 * Brackets contain names or ids. Parentheses must separate "and" from "or", and an "or" contains no
 * "and". [MS-CMRP] 3.1.4.2.109 */

#define MAX_PARENTHESES 16
#define MAX_NAME 1024 /* in bytes; no name is longer */

struct expression_parser {
    const struct model *m;
    expression_find *find;
    const char *at, *end;
    struct dependencies *out;
};

static void expression_skip_spaces(struct expression_parser *p)
{
    while (p->at < p->end && (*p->at == ' ' || *p->at == '\t'))
        p->at++;
}

static bool expression_take(struct expression_parser *p, const char *word)
{
    const size_t size = strlen(word);
    expression_skip_spaces(p);
    if ((size_t)(p->end - p->at) < size || strncasecmp(p->at, word, size) != 0)
        return false;
    p->at += size;
    return true;
}

/* Parses a name. It may contain brackets, so it ends at the first "]" with which an object of that
 * name exists. */
static uint32_t expression_parse_name(struct expression_parser *p)
{
    const char *begin = p->at, *end = begin;
    void *found = NULL;
    while (!found) {
        end = memchr(end, ']', (size_t)(p->end - end));
        if (!end || end - begin > MAX_NAME)
            return end || memchr(begin, ']', (size_t)(p->end - begin)) ? ERR_RESOURCE_NOT_FOUND
                                                                       : ERR_INVALID_PARAMETER;
        _cleanup_free_ char *name = strndup(begin, (size_t)(end - begin));
        if (!name)
            return ERR_NOT_ENOUGH_MEMORY;
        found = *name ? p->find(p->m, name) : NULL;
        end++;
    }
    p->at = end;
    if (list_contains(&p->out->providers, found))
        return ERR_DEPENDENCY_ALREADY_EXISTS;
    return list_append(&p->out->providers, found) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* Parses one or more parts with the same word between them. */
static uint32_t expression_parse_parts(struct expression_parser *p, unsigned parentheses,
                                       bool *ret_has_and)
{
    const char *word = NULL;
    for (;;) {
        const size_t first = p->out->providers.count;
        bool has_and = false;
        uint32_t code = ERR_INVALID_PARAMETER;
        if (expression_take(p, "["))
            code = expression_parse_name(p);
        else if (parentheses < MAX_PARENTHESES && expression_take(p, "("))
            code = expression_parse_parts(p, parentheses + 1, &has_and);
        if (code != ERR_SUCCESS)
            return code;
        *ret_has_and = *ret_has_and || has_and;
        if (word && *word == 'o' &&
            list_append(&p->out->alternatives, p->out->providers.items[first]) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        const char *next = expression_take(p, "and")  ? "and"
                           : expression_take(p, "or") ? "or"
                                                      : NULL;
        if (!next)
            break;
        if (word && *word != *next)
            return ERR_INVALID_PARAMETER;
        word = next;
    }
    if (word && *word == 'o' && *ret_has_and)
        return ERR_INVALID_PARAMETER;
    *ret_has_and = *ret_has_and || (word && *word == 'a');
    return parentheses == 0 || expression_take(p, ")") ? ERR_SUCCESS : ERR_INVALID_PARAMETER;
}

uint32_t expression_read(const struct model *m, expression_find *find, const char *text,
                         size_t size, struct dependencies *ret)
{
    if (size == 0) /* `text` may be NULL */
        return ERR_SUCCESS;
    struct expression_parser p = {.m = m, .find = find, .at = text, .end = text + size, .out = ret};
    bool has_and = false;
    expression_skip_spaces(&p);
    if (p.at == p.end)
        return ERR_SUCCESS;
    uint32_t code = expression_parse_parts(&p, 0, &has_and);
    expression_skip_spaces(&p);
    return code == ERR_SUCCESS && p.at < p.end ? ERR_INVALID_PARAMETER : code;
}

static void *find_resource_for_expression(const struct model *m, const char *name)
{
    return object_find(m, OBJECT_RESOURCE, name);
}

uint32_t expression_parse(const struct model *m, const char *text, size_t size,
                          struct dependencies *ret)
{
    return expression_read(m, find_resource_for_expression, text, size, ret);
}

/* Writes the expression with as few parentheses as possible: "([A] and [B])", "([A] or [B])",
 * "([A]) and ([B] or [C])". */
char *dependency_expression(const struct resource *r)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    const bool is_mixed =
        r->alternatives.count > 0 && dependency_alternatives(r, 0) < r->providers.count;
    for (size_t i = 0; i < r->providers.count; i++) {
        const struct resource *provider = r->providers.items[i];
        const bool is_or = list_contains(&r->alternatives, provider);
        const char *tie = i == 0 ? "" : is_or ? " or " : is_mixed ? ") and (" : " and ";
        buffer_printf(&b, "%s[%s]", tie, provider->o.name);
    }
    if (buffer_failed(&b))
        return NULL;
    if (r->providers.count == 0)
        return strdup("");
    return text_format("(%.*s)", (int)b.size, (const char *)b.data);
}
