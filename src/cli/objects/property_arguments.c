/* SPDX-License-Identifier: MIT */
#include "cli/objects/property_arguments.h"

#include "base/shell_words.h"
#include "change/property_list.h"
#include "cli/objects/properties.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* The functions that parse return NULL, or a malloc'ed error message. */

/* "-1" stands for the largest number. */
static char *parse_number_value(struct property *p, uint64_t highest, bool is_common,
                                const char *text)
{
    const bool is_negative = text[0] == '-';
    if (!parse_unsigned(text + is_negative, &p->number)) {
        char *complaint =
            is_common
                ? read_common_time(p->name, text, &p->number)
                : formatted_text("'%s' does not fit '%s', which is a whole number", text, p->name);
        if (complaint)
            return complaint;
    }
    if (p->number > highest)
        return formatted_text("'%s' does not fit '%s': the maximum is %llu", text, p->name,
                              (unsigned long long)highest);
    p->number = is_negative ? 0 - p->number : p->number;
    return NULL;
}

/* Blanks separate the texts of a list, except within quotes. `words` keeps them. */
static char *parse_property_value(struct property *p, bool is_common, char *text,
                                  struct buffer *words)
{
    switch (p->format) {
    case PROPERTY_WORD:
        return parse_number_value(p, UINT16_MAX, is_common, text);
    case PROPERTY_DWORD:
    case PROPERTY_LONG:
        return parse_number_value(p, UINT32_MAX, is_common, text);
    case PROPERTY_ULARGE_INTEGER:
    case PROPERTY_LARGE_INTEGER:
        return parse_number_value(p, UINT64_MAX, is_common, text);
    case PROPERTY_MULTI_SZ:
        if (shell_words_split(text, words) < 0)
            return formatted_text("a closing quote is missing in the value of '%s'", p->name);
        p->data = words->data;
        p->size = words->size;
        return NULL;
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
        p->data = text;
        p->size = strlen(text) + 1;
        return NULL;
    default:
        return formatted_text("the value of '%s' is binary, and only a program can set it",
                              p->name);
    }
}

static void keep_given_property(struct property_table *table, const struct property *p)
{
    or_exit(property_set(table, p) == 0 ? table : NULL);
}

static char *parse_property_pair(const struct property_arguments *a, char *pair,
                                 struct property_table *table)
{
    char *equals = strchr(pair, '=');
    if (!equals || equals == pair)
        return join_two("a property must be NAME=VALUE, not '", pair, "'");
    _cleanup_free_ char *name = or_exit(strndup(pair, (size_t)(equals - pair)));
    if (property_find(table, name))
        return join_two("'", name,
                        "' is given twice; put all list items into one value: NAME='A B'");
    const json_int_t format = json_integer_value(find_property_of(a->formats, name));
    struct property p = {.name = name,
                         .format = format ? (enum property_format)format : PROPERTY_SZ};
    _cleanup_(buffer_fini) struct buffer words = {};
    char *complaint = parse_property_value(&p, a->are_common, equals + 1, &words);
    if (!complaint)
        keep_given_property(table, &p);
    return complaint;
}

char *property_arguments_parse(struct property_arguments *a)
{
    _cleanup_(property_table_fini) struct property_table table = {};
    char *complaint = NULL;
    require_utf8(a->count, a->items);
    for (int i = 0; i < a->count && !complaint; i++)
        if (i < a->unset_count)
            keep_given_property(&table,
                                &(struct property){.name = a->items[i], .format = PROPERTY_SZ});
        else
            complaint = parse_property_pair(a, a->items[i], &table);
    if (!complaint)
        a->list = make_property_list(&table, &a->list_size);
    return complaint;
}

int property_arguments_encode(struct cli *cli, struct property_arguments *a)
{
    _cleanup_free_ char *complaint = property_arguments_parse(a);
    return complaint ? cli_usage(cli, "%s", complaint) : 0;
}

static void hint_at_property(const struct cli *cli, const json_t *formats, const char *given)
{
    struct suggestion s = {.given = given};
    const char *name;
    json_t *ignored;
    json_object_foreach ((json_t *)formats, name, ignored)
        suggestion_consider(&s, name);
    if (!find_property_of(formats, given) && *s.best)
        cli_note(cli, "did you mean '%s'?", s.best);
}

void property_arguments_finish(const struct cli *cli, struct property_arguments *a, int exit_code)
{
    for (int i = 0; i < a->count; i++) {
        _cleanup_free_ char *name = or_exit(strdup(a->items[i]));
        char *value = name;
        strsep(&value, "=");
        if (exit_code == EXIT_ERROR)
            hint_at_property(cli, a->formats, name);
        _cleanup_free_ char *warning = exit_code == EXIT_DONE && a->are_common && value
                                           ? short_time_warning(name, value)
                                           : NULL;
        if (warning)
            cli_note(cli, "%s", warning);
    }
    json_decref(a->formats);
    free(a->list);
}
