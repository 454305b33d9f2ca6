/* SPDX-License-Identifier: MIT */
#include "base/expression_text.h"
#include "model/internal.h"

/* Turns dependency expressions into the model's dependencies, and back. */

struct expression_search {
    const struct model *m;
    expression_find *find;
};

static void *find_object_of_term(const void *context, const char *name)
{
    const struct expression_search *s = context;
    return s->find(s->m, name);
}

uint32_t expression_read(const struct model *m, expression_find *find, const char *text,
                         size_t size, struct dependencies *ret)
{
    _cleanup_(expression_terms_fini) struct expression_terms terms = {};
    const struct expression_search search = {m, find};
    const uint32_t code = expression_text_read(text, size, find_object_of_term, &search, &terms);
    for (size_t i = 0; code == ERR_SUCCESS && i < terms.count; i++) {
        const struct expression_term *t = &terms.items[i];
        if (list_append(&ret->providers, t->object) < 0 ||
            (t->is_alternative && list_append(&ret->alternatives, t->object) < 0))
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return code;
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
