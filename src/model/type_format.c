/* SPDX-License-Identifier: MIT */
#include "model/type_format.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/macro.h"
#include "base/text.h"
#include "base/type_secrets.h"
#include "model/internal.h"
#include "model/model.h"

const struct type_word type_classes[] = {
    {"unknown", 0}, {"storage", 1}, {"network", 2}, {"user", 32768}, {0}};

const struct type_word type_characteristics[] = {{"quorum", CHARACTERISTIC_QUORUM},
                                                 {"delete-requires-all-nodes", 2},
                                                 {"local-quorum", 4},
                                                 {"requires-state-change-reason", 0x10},
                                                 {"broadcast-delete", 0x20},
                                                 {"single-cluster-instance", 0x40},
                                                 {"single-group-instance", 0x80},
                                                 {0}};

const struct type_word type_contents[] = {
    {"address", CONTENT_ADDRESS}, {"netmask", CONTENT_NETMASK}, {0}};
const struct type_word type_property_formats[] = {{"sz", PROPERTY_SZ},
                                                  {"dword", PROPERTY_DWORD},
                                                  {"multi-sz", PROPERTY_MULTI_SZ},
                                                  {"binary", PROPERTY_BINARY},
                                                  {"expand-sz", PROPERTY_EXPAND_SZ},
                                                  {"long", PROPERTY_LONG},
                                                  {"ularge", PROPERTY_ULARGE_INTEGER},
                                                  {0}};

const struct type_word *type_word_find(const struct type_word *words, const char *name)
{
    while (words->name && !(name && strcmp(words->name, name) == 0))
        words++;
    return words->name ? words : NULL;
}

/* ---- the check ---- */

enum field_kind { TEXT, NUMBER, FLAG, DEFAULT, WORD, LIST, OBJECT };

struct type_field {
    const char *name;
    enum field_kind kind;
    const struct type_word *words; /* the valid words of a WORD, or of a LIST of words */
};

static const struct type_field type_fields[] = {{"name", TEXT, NULL},
                                                {"display_name", TEXT, NULL},
                                                {"description", TEXT, NULL},
                                                {"class", WORD, type_classes},
                                                {"subclass", NUMBER, NULL},
                                                {"characteristics", LIST, type_characteristics},
                                                {"agent", TEXT, NULL},
                                                {"check_level", NUMBER, NULL},
                                                {"looks_alive_ms", NUMBER, NULL},
                                                {"is_alive_ms", NUMBER, NULL},
                                                {"pending_timeout_ms", NUMBER, NULL},
                                                {"properties", LIST, NULL},
                                                {"parameters", OBJECT, NULL},
                                                {"secrets", LIST, NULL},
                                                {0}};

static const struct type_field property_fields[] = {{"name", TEXT, NULL},
                                                    {"format", WORD, type_property_formats},
                                                    {"content", WORD, type_contents},
                                                    {"choices", TEXT, NULL},
                                                    {"default", DEFAULT, NULL},
                                                    {"required", FLAG, NULL},
                                                    {"at_once", FLAG, NULL},
                                                    {"secret", FLAG, NULL},
                                                    {"parameter", TEXT, NULL},
                                                    {"description", TEXT, NULL},
                                                    {0}};

struct type_check {
    const struct json_text_lines *lines;
    type_format_report *report;
    void *context;
};

static void report_mistake(const struct type_check *c, unsigned line, char *text)
{
    if (text)
        c->report(c->context, line, text);
    free(text);
}

static char *join_words(char *before, const char *word)
{
    _cleanup_free_ char *old = before;
    return old && *old ? text_format("%s, %s", old, word) : strdup(word);
}

static void report_name(const struct type_check *c, unsigned line, const char *written,
                        const struct type_field *fields)
{
    _cleanup_free_ char *all = strdup("");
    for (const struct type_field *f = fields; f->name; f++) {
        if (type_word_resembles(written, f->name) &&
            (!type_key_is_secret(f->name) || type_key_is_secret(written))) {
            report_mistake(c, line,
                           text_format("\"%s\" is unknown; write \"%s\"", written, f->name));
            return;
        }
        all = join_words(all, f->name);
    }
    report_mistake(c, line, text_format("\"%s\" is unknown; the names are %s", written, all));
}

static void check_word(const struct type_check *c, unsigned line, const char *name,
                       const json_t *value, const struct type_word *words)
{
    const char *written = json_string_value(value);
    if (type_word_find(words, written))
        return;
    _cleanup_free_ char *all = strdup("");
    for (; words->name; words++) {
        if (written && type_word_resembles(written, words->name)) {
            report_mistake(
                c, line,
                text_format("\"%s\" has no \"%s\"; write \"%s\"", name, written, words->name));
            return;
        }
        all = join_words(all, words->name);
    }
    report_mistake(c, line, text_format("\"%s\" must be one of %s", name, all));
}

/* Returns the known word that equals the written one, ignoring letter case and spaces around it, or
 * NULL. */
static const struct type_word *known_word(const struct type_word *words, const json_t *value)
{
    const char *written = text_or_empty(json_string_value(value));
    written += strspn(written, " ");
    const size_t length = strcspn(written, " ");
    if (written[length + strspn(written + length, " ")])
        return NULL;
    while (words->name &&
           !(strlen(words->name) == length && strncasecmp(words->name, written, length) == 0))
        words++;
    return words->name ? words : NULL;
}

/* Returns the value of a key, also of one in another letter case, or NULL. */
static const json_t *find_field(const json_t *object, const char *name)
{
    const char *key;
    json_t *value, *found = json_object_get(object, name);
    json_object_foreach ((json_t *)object, key, value) {
        found = !found && strcasecmp(key, name) == 0 ? value : found;
    }
    return found;
}

/* Returns the format of a property, or 0 if it has none. */
static uint32_t format_of_property(const json_t *property)
{
    const struct type_word *format =
        known_word(type_property_formats, find_field(property, "format"));
    return format ? format->value : 0;
}

static bool is_dword(const json_t *value)
{
    return json_is_integer(value) && json_integer_value(value) >= 0 &&
           json_integer_value(value) <= UINT32_MAX;
}

static bool is_list_of_texts(const json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (!json_is_string(json_array_get(value, i)))
            return false;
    return json_is_array(value);
}

static const char *wrong_default(uint32_t format, const json_t *value)
{
    switch (format) {
    case PROPERTY_DWORD:
        return is_dword(value) || json_is_boolean(value)
                   ? NULL
                   : "a whole number from 0 to 4294967295, without quotes";
    case PROPERTY_LONG:
    case PROPERTY_ULARGE_INTEGER:
        return json_is_integer(value) || json_is_boolean(value) ? NULL
                                                                : "a whole number without quotes";
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
        return json_is_string(value) ? NULL : "a quoted string";
    case PROPERTY_MULTI_SZ:
        return is_list_of_texts(value) ? NULL : "a list of quoted strings: [...]";
    case PROPERTY_BINARY:
        return "omitted, because the format is binary";
    default: /* the format is the mistake */
        return NULL;
    }
}

/* Returns what a value in this object must be instead, or NULL if it is of the right kind. */
static const char *wrong_kind(enum field_kind kind, const json_t *object, const json_t *value)
{
    switch (kind) {
    case TEXT:
        return json_is_string(value) ? NULL : "a quoted string";
    case NUMBER:
        if (!json_is_integer(value))
            return "a whole number without quotes";
        return is_dword(value) ? NULL : "a number from 0 to 4294967295";
    case DEFAULT:
        return wrong_default(format_of_property(object), value);
    case FLAG:
        return json_is_boolean(value) ? NULL : "true or false, without quotes";
    case LIST:
        return json_is_array(value) ? NULL : "a list: [...]";
    case OBJECT:
        return json_is_object(value) ? NULL : "an object: {...}";
    default:
        return NULL;
    }
}

static void check_fields(const struct type_check *c, const json_t *object,
                         const struct type_field *fields)
{
    const char *name;
    json_t *value;
    size_t index = 0;

    json_object_foreach ((json_t *)object, name, value) {
        const unsigned line = json_text_line(c->lines, object, index++);
        const struct type_field *f = fields;
        while (f->name && strcmp(f->name, name) != 0)
            f++;
        const char *wanted = f->name ? wrong_kind(f->kind, object, value) : NULL;
        if (!f->name)
            report_name(c, line, name, fields);
        else if (wanted)
            report_mistake(c, line,
                           text_format("\"%s\" must be %s%s", name, wanted,
                                       strcmp(name, "secret") != 0 ? ""
                                       : type_value_is_false(value)
                                           ? "; it counts as false"
                                           : "; until then it counts as true"));
        else if (f->kind == WORD && f->words)
            check_word(c, line, name, value, f->words);
        for (size_t i = 0; f->name && f->words && i < json_array_size(value); i++)
            check_word(c, line, name, json_array_get(value, i), f->words);
    }
}

/* Reports what makes a property unusable although each of its values is right. */
static void check_property_entry(const struct type_check *c, const json_t *list, size_t index)
{
    const json_t *property = json_array_get(list, index);
    const char *name = json_string_value(find_field(property, "name"));
    const unsigned line = json_text_line(c->lines, property, 0);
    if (!name || !*name || !find_field(property, "format"))
        report_mistake(c, line,
                       text_format("property %zu needs a \"name\" and a \"format\"", index + 1));
    for (size_t i = 0; name && i < index; i++)
        if (text_equal(name, text_or_empty(
                                 json_string_value(find_field(json_array_get(list, i), "name"))))) {
            report_mistake(c, line, text_format("the property \"%s\" occurs twice", name));
            return;
        }
}

void type_format_check(const json_t *definition, const struct json_text_lines *lines,
                       type_format_report *report, void *context)
{
    const struct type_check c = {.lines = lines, .report = report, .context = context};
    const json_t *property;
    size_t i;

    check_fields(&c, definition, type_fields);
    json_array_foreach (json_object_get(definition, "properties"), i, property) {
        check_fields(&c, property, property_fields);
        check_property_entry(&c, json_object_get(definition, "properties"), i);
    }
}

/* ---- corrections ---- */

#define EXACT_NUMBERS 0x1p53 /* a double has all whole numbers below this */

/* Reads the whole number that "5000" or 5000.0 means. */
static bool read_misspelt_number(const json_t *value, json_int_t *ret)
{
    char *end = NULL;
    const char *text = json_string_value(value);
    const double number = text ? strtod(text, &end) : json_real_value(value);
    if (text ? end == text || end[strspn(end, " ")] : !json_is_real(value))
        return false;
    if (!(fabs(number) < EXACT_NUMBERS) || number != (double)(json_int_t)number)
        return false;
    *ret = (json_int_t)number;
    return true;
}

/* Returns a new reference to the value that the author has meant, or to the written one. Returns
 * NULL if out of memory. */
static json_t *meant_default(uint32_t format, json_t *value)
{
    json_int_t number;
    char digits[32];
    const bool is_text = format == PROPERTY_SZ || format == PROPERTY_EXPAND_SZ;
    const bool is_number =
        format == PROPERTY_DWORD || format == PROPERTY_LONG || format == PROPERTY_ULARGE_INTEGER;
    if (is_number && read_misspelt_number(value, &number))
        return json_integer(number);
    if (is_number && (type_value_is_true_word(value) || type_value_is_false(value)) &&
        !json_is_number(value))
        return json_integer(type_value_is_true_word(value));
    if (is_text && json_is_integer(value)) {
        snprintf(digits, sizeof(digits), "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        return json_string(digits);
    }
    if (is_text && (json_is_boolean(value) || json_is_null(value)))
        return json_string(json_is_null(value) ? "" : json_is_true(value) ? "true" : "false");
    return json_incref(value);
}

/* Returns as meant_default() does. */
static json_t *meant_value(const struct type_field *f, const json_t *object, json_t *value)
{
    json_int_t number;
    const struct type_word *word = f->kind == WORD ? known_word(f->words, value) : NULL;
    if (word)
        return json_string(word->name);
    if (f->kind == NUMBER && read_misspelt_number(value, &number) && number >= 0 &&
        number <= UINT32_MAX)
        return json_integer(number);
    if (f->kind == DEFAULT && wrong_kind(f->kind, object, value))
        return meant_default(format_of_property(object), value);
    return json_incref(value);
}

static bool is_valid_value(const struct type_field *f, const json_t *object, const json_t *value)
{
    for (size_t i = 0; f->words && i < json_array_size(value); i++)
        if (!type_word_find(f->words, json_string_value(json_array_get(value, i))))
            return false;
    if (f->words && f->kind == WORD)
        return type_word_find(f->words, json_string_value(value)) != NULL;
    return !wrong_kind(f->kind, object, value);
}

/* Corrects one field. A key in another letter case counts only with a valid value: otherwise it may
 * be the author's own, and must not make the type unusable. */
static int correct_field(json_t *object, const struct type_field *f)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe (object, next, name, value) {
        const bool is_exact = strcmp(name, f->name) == 0;
        if (!is_exact && (strcasecmp(name, f->name) != 0 || json_object_get(object, f->name)))
            continue;
        json_auto_t *meant = meant_value(f, object, value);
        if (meant && !is_exact && !is_valid_value(f, object, meant))
            continue;
        if (json_object_set(object, f->name, meant) < 0)
            return -ENOMEM;
        if (!is_exact)
            json_object_del(object, name);
        return 0;
    }
    return 0;
}

static int correct_fields(json_t *object, const struct type_field *fields)
{
    int r = 0;
    for (const struct type_field *f = fields; r == 0 && f->name; f++)
        r = correct_field(object, f);
    return r;
}

int type_format_correct(json_t *definition)
{
    json_t *property;
    size_t i;
    int r = correct_fields(definition, type_fields);
    json_array_foreach (json_object_get(definition, "properties"), i, property) {
        r = r == 0 ? correct_fields(property, property_fields) : r;
    }
    return r;
}
