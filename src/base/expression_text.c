/* SPDX-License-Identifier: MIT */
#include "base/expression_text.h"

#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/error.h"

#define MAX_PARENTHESES 16
#define MAX_NAME 1024 /* in bytes; no name is longer */

struct expression_parser {
    const void *context;
    expression_lookup *find;
    const char *at, *end;
    struct expression_terms *out;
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
        found = *name ? p->find(p->context, name) : NULL;
        end++;
    }
    p->at = end;
    struct expression_terms *t = p->out;
    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].object == found)
            return ERR_DEPENDENCY_ALREADY_EXISTS;
    if (!ARRAY_RESERVE(t->items, t->capacity, t->count + 1))
        return ERR_NOT_ENOUGH_MEMORY;
    t->items[t->count++] = (struct expression_term){.object = found};
    return ERR_SUCCESS;
}

/* Parses one or more parts with the same word between them. */
static uint32_t expression_parse_parts(struct expression_parser *p, unsigned parentheses,
                                       bool *ret_has_and)
{
    const char *word = NULL;
    for (;;) {
        const size_t first = p->out->count;
        bool has_and = false;
        uint32_t code = ERR_INVALID_PARAMETER;
        if (expression_take(p, "["))
            code = expression_parse_name(p);
        else if (parentheses < MAX_PARENTHESES && expression_take(p, "("))
            code = expression_parse_parts(p, parentheses + 1, &has_and);
        if (code != ERR_SUCCESS)
            return code;
        *ret_has_and = *ret_has_and || has_and;
        p->out->items[first].is_alternative = word && *word == 'o';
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

uint32_t expression_text_read(const char *text, size_t size, expression_lookup *find,
                              const void *context, struct expression_terms *ret)
{
    if (size == 0)
        return ERR_SUCCESS;
    struct expression_parser p = {
        .context = context, .find = find, .at = text, .end = text + size, .out = ret};
    bool has_and = false;
    expression_skip_spaces(&p);
    if (p.at == p.end)
        return ERR_SUCCESS;
    uint32_t code = expression_parse_parts(&p, 0, &has_and);
    expression_skip_spaces(&p);
    return code == ERR_SUCCESS && p.at < p.end ? ERR_INVALID_PARAMETER : code;
}

void expression_terms_fini(struct expression_terms *t)
{
    free(t->items);
}
