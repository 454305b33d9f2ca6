/* SPDX-License-Identifier: MIT */
#include "cli/objects/properties.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <termios.h>
#include <unistd.h>

#include "base/shell_words.h"
#include "cli/request_options.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* Calls the control function for the kind of handle that the code names. */
static DWORD control_by_code(void *object, DWORD code, void *input, DWORD input_size, void *answer,
                             DWORD size, DWORD *ret_size)
{
    switch (CLUSCTL_GET_CONTROL_OBJECT(code)) {
    case CLUS_OBJECT_RESOURCE:
        return ClusterResourceControl(object, NULL, code, input, input_size, answer, size,
                                      ret_size);
    case CLUS_OBJECT_GROUP:
    case CLUS_OBJECT_GROUPSET: /* the codes for a group's dependencies name this object */
        return ClusterGroupControl(object, NULL, code, input, input_size, answer, size, ret_size);
    case CLUS_OBJECT_CLUSTER:
        return ClusterControl(object, NULL, code, input, input_size, answer, size, ret_size);
    case CLUS_OBJECT_NODE:
        return ClusterNodeControl(object, NULL, code, input, input_size, answer, size, ret_size);
    case CLUS_OBJECT_NETWORK:
        return ClusterNetworkControl(object, NULL, code, input, input_size, answer, size, ret_size);
    default:
        return ClusterNetInterfaceControl(object, NULL, code, input, input_size, answer, size,
                                          ret_size);
    }
}

void *ask_object(void *object, DWORD code, DWORD *ret_size, DWORD *ret_error)
{
    DWORD size = 4096, r;
    void *answer = NULL;
    do {
        free(answer);
        answer = or_exit(calloc(1, (size_t)size + sizeof(WCHAR)));
        r = control_by_code(object, code, NULL, 0, answer, size, &size);
    } while (r == ERROR_MORE_DATA);
    if (r == ERROR_SUCCESS) {
        *ret_size = size;
        return answer;
    }
    free(answer);
    *ret_error = r;
    return NULL;
}

json_t *ask_text(void *object, DWORD code)
{
    DWORD size, error;
    WCHAR *text = ask_object(object, code, &size, &error);
    json_t *j = json_wide(text);
    free(text);
    return j;
}

const char *property_text(const json_t *properties, const char *name)
{
    const char *key;
    json_t *value;
    json_object_foreach ((json_t *)properties, key, value) {
        if (strcasecmp(key, name) == 0 && json_is_string(value))
            return json_string_value(value);
    }
    return "";
}

json_t *ask_properties(void *object, DWORD code)
{
    DWORD size, error;
    void *answer = ask_object(object, code, &size, &error);
    json_t *j = answer ? properties_to_json(answer, size) : or_exit(json_object());
    free(answer);
    return j;
}

void add_properties(json_t *to, const char *key, void *object, DWORD code)
{
    DWORD size = 0, error;
    void *answer = ask_object(object, code, &size, &error);
    json_t *digits = answer ? digits_of_properties(answer, size) : NULL;
    json_object_set_new(to, key,
                        answer ? properties_to_json(answer, size) : or_exit(json_object()));
    if (digits) {
        char *name = join_two(key, "_digits", "");
        json_object_set_new(to, name, digits);
        free(name);
    }
    free(answer);
}

json_t *ask_all_properties(void *object, DWORD common, DWORD read_only)
{
    json_t *all = ask_properties(object, common), *more = ask_properties(object, read_only);
    json_object_update(all, more);
    json_decref(more);
    return all;
}

/* A property list of the API is a count, then entries of syntax, length and padded data. */
struct property_walk {
    const BYTE *data;
    size_t size, at;
};

struct property_entry {
    DWORD syntax, length;
    const BYTE *data;
};

static bool next_entry(struct property_walk *w, struct property_entry *ret)
{
    if (w->size - w->at < 4)
        return false;
    memcpy(&ret->syntax, w->data + w->at, 4);
    w->at += 4;
    if (ret->syntax == CLUSPROP_SYNTAX_ENDMARK) {
        *ret = (struct property_entry){.syntax = CLUSPROP_SYNTAX_ENDMARK};
        return true;
    }
    if (w->size - w->at < 4)
        return false;
    memcpy(&ret->length, w->data + w->at, 4);
    w->at += 4;
    size_t padded = ((size_t)ret->length + 3) & ~(size_t)3;
    if (padded > w->size - w->at)
        return false;
    ret->data = w->data + w->at;
    w->at += padded;
    return true;
}

static json_t *wide_value(const struct property_entry *e)
{
    size_t length = e->length / sizeof(WCHAR);
    WCHAR *copy = or_exit(calloc(length + 1, sizeof(WCHAR)));
    memcpy(copy, e->data, length * sizeof(WCHAR));
    json_t *j = json_wide(copy);
    free(copy);
    return j;
}

static json_t *multi_value(const struct property_entry *e)
{
    json_t *array = or_exit(json_array());
    size_t length = e->length / sizeof(WCHAR);
    WCHAR *copy = or_exit(calloc(length + 1, sizeof(WCHAR)));
    memcpy(copy, e->data, length * sizeof(WCHAR));
    for (size_t i = 0; i < length && copy[i]; i += (size_t)lstrlenW(copy + i) + 1)
        json_array_append_new(array, json_wide(copy + i));
    free(copy);
    return array;
}

static json_t *hex_value(const struct property_entry *e)
{
    char *text = or_exit(malloc((size_t)e->length * 2 + 1));
    for (DWORD i = 0; i < e->length; i++)
        sprintf(text + 2 * i, "%02x", e->data[i]);
    text[2 * (size_t)e->length] = '\0';
    json_t *j = or_exit(json_string(text));
    free(text);
    return j;
}

static json_t *property_value_to_json(const struct property_entry *e)
{
    uint64_t number = 0;
    memcpy(&number, e->data, e->length < 8 ? e->length : 8);
    switch (e->syntax & 0xffff) {
    case CLUSPROP_FORMAT_SZ:
    case CLUSPROP_FORMAT_EXPAND_SZ:
    case CLUSPROP_FORMAT_EXPANDED_SZ:
        return wide_value(e);
    case CLUSPROP_FORMAT_MULTI_SZ:
        return multi_value(e);
    case CLUSPROP_FORMAT_DWORD:
    case CLUSPROP_FORMAT_WORD:
    case CLUSPROP_FORMAT_ULARGE_INTEGER:
        return or_exit(json_integer((json_int_t)number));
    case CLUSPROP_FORMAT_LONG:
        return or_exit(json_integer((int32_t)number));
    case CLUSPROP_FORMAT_LARGE_INTEGER:
        return or_exit(json_integer((int64_t)number));
    default:
        return hex_value(e);
    }
}

static json_t *digits_of_value(const struct property_entry *e)
{
    const DWORD format = e->syntax & 0xffff;
    uint64_t number = 0;
    if (format != CLUSPROP_FORMAT_ULARGE_INTEGER && format != CLUSPROP_FORMAT_LARGE_INTEGER)
        return NULL;
    memcpy(&number, e->data, e->length < 8 ? e->length : 8);
    return digits_of_number(number, format == CLUSPROP_FORMAT_LARGE_INTEGER);
}

/* Returns an object with the result of `convert` for each value. Values for which it returns NULL
 * are omitted. */
static json_t *convert_properties(const void *list, DWORD size,
                                  json_t *(*convert)(const struct property_entry *))
{
    json_t *object = or_exit(json_object());
    struct property_walk w = {.data = list, .size = size, .at = 4};
    struct property_entry name, value, end;
    while (size > 4 && next_entry(&w, &name) && name.syntax == CLUSPROP_SYNTAX_NAME &&
           next_entry(&w, &value)) {
        json_t *wide_name = wide_value(&name);
        json_t *converted = value.syntax != CLUSPROP_SYNTAX_ENDMARK ? convert(&value) : NULL;
        if (converted)
            json_object_set_new(object, json_string_value(wide_name), converted);
        json_decref(wide_name);
        for (end = value; end.syntax != CLUSPROP_SYNTAX_ENDMARK;)
            if (!next_entry(&w, &end))
                return object;
    }
    return object;
}

json_t *properties_to_json(const void *list, DWORD size)
{
    return convert_properties(list, size, property_value_to_json);
}

json_t *digits_of_properties(const void *list, DWORD size)
{
    json_t *digits = convert_properties(list, size, digits_of_value);
    if (json_object_size(digits) > 0)
        return digits;
    json_decref(digits);
    return NULL;
}

static json_t *format_is_settable(const struct property_entry *e)
{
    WORD format = 0;
    memcpy(&format, e->data, e->length < 2 ? e->length : 2);
    return json_boolean(format != CLUSPROP_FORMAT_BINARY);
}

json_t *formats_to_json(const void *list, DWORD size)
{
    return convert_properties(list, size, format_is_settable);
}

json_t *ask_formats(void *object, DWORD code)
{
    DWORD size = 0, error;
    void *answer = ask_object(object, code, &size, &error);
    json_t *formats = formats_to_json(answer, size);
    free(answer);
    return formats;
}

bool has_property_of(const json_t *properties, const char *item)
{
    const size_t length = strcspn(item, "=");
    const char *name;
    json_t *value;
    json_object_foreach ((json_t *)properties, name, value) {
        if (strlen(name) == length && strncasecmp(name, item, length) == 0)
            return true;
    }
    return false;
}

/* Returns the format of a property in a *_FMTS answer. An unknown property is a text. */
static WORD find_property_format(const void *formats, DWORD size, const char *wanted)
{
    struct property_walk w = {.data = formats, .size = size, .at = 4};
    struct property_entry name, value;
    if (!formats)
        return CLUSPROP_FORMAT_SZ;
    while (size > 4 && next_entry(&w, &name) && name.syntax == CLUSPROP_SYNTAX_NAME &&
           next_entry(&w, &value)) {
        json_t *j = wide_value(&name);
        bool found = strcasecmp(json_string_value(j), wanted) == 0;
        json_decref(j);
        WORD format = 0;
        if (value.data)
            memcpy(&format, value.data, value.length < 2 ? value.length : 2);
        if (found && format)
            return format;
        for (struct property_entry end = value; end.syntax != CLUSPROP_SYNTAX_ENDMARK;)
            if (!next_entry(&w, &end))
                return CLUSPROP_FORMAT_SZ;
    }
    return CLUSPROP_FORMAT_SZ;
}

static void put_list_entry(BYTE **list, DWORD *size, DWORD syntax, const void *data, DWORD length)
{
    DWORD padded = (length + 3) & ~3u;
    *list = or_exit(realloc(*list, *size + 8 + padded));
    memset(*list + *size, 0, 8 + padded);
    memcpy(*list + *size, &syntax, 4);
    memcpy(*list + *size + 4, &length, 4);
    if (length)
        memcpy(*list + *size + 8, data, length);
    *size += 8 + padded;
}

static void put_end_mark(BYTE **list, DWORD *size)
{
    *list = or_exit(realloc(*list, *size + 4));
    memset(*list + *size, 0, 4);
    *size += 4;
}

static DWORD number_format_size(WORD format)
{
    return format == CLUSPROP_FORMAT_WORD                                      ? 2
           : format == CLUSPROP_FORMAT_DWORD || format == CLUSPROP_FORMAT_LONG ? 4
                                                                               : 8;
}

/* Appends a number; "-1" stands for the largest one. This and the next two functions return NULL,
 * or a malloc'ed error message. */
static char *put_number_entry(BYTE **list, DWORD *size, WORD format, const char *name,
                              bool is_common, const char *text)
{
    const DWORD bytes = number_format_size(format);
    const uint64_t highest = UINT64_MAX >> (64 - 8 * bytes);
    const bool negative = text[0] == '-';
    uint64_t number = 0;
    if (!parse_unsigned(text + negative, &number)) {
        char *complaint =
            is_common
                ? read_common_time(name, text, &number)
                : formatted_text("'%s' does not fit '%s', which is a whole number", text, name);
        if (complaint)
            return complaint;
    }
    if (number > highest)
        return formatted_text("'%s' does not fit '%s': the maximum is %llu", text, name,
                              (unsigned long long)highest);
    number = negative ? 0 - number : number;
    put_list_entry(list, size, 0x00010000u | format, &number, bytes);
    return NULL;
}

/* Appends a list of texts. Blanks separate them, except within quotes. */
static char *put_multi_text_entry(BYTE **list, DWORD *size, DWORD syntax, const char *name,
                                  const char *value)
{
    struct buffer words = {0}, wide = {0};
    bool good = shell_words_split(value, &words) == 0;
    for (size_t at = 0; good && at < words.size; at += strlen((char *)words.data + at) + 1) {
        WCHAR *word = wide_from_text((char *)words.data + at);
        buffer_append(&wide, word, ((size_t)lstrlenW(word) + 1) * sizeof(WCHAR));
        free(word);
    }
    buffer_append(&wide, L"", sizeof(WCHAR));
    if (good)
        put_list_entry(list, size, syntax, or_exit(wide.data), (DWORD)wide.size);
    buffer_fini(&words);
    buffer_fini(&wide);
    return good ? NULL : formatted_text("a closing quote is missing in the value of '%s'", name);
}

static char *put_value_entry(BYTE **list, DWORD *size, WORD format, const char *name,
                             bool is_common, const char *value)
{
    DWORD syntax = 0x00010000u | format;
    switch (format) {
    case CLUSPROP_FORMAT_DWORD:
    case CLUSPROP_FORMAT_LONG:
    case CLUSPROP_FORMAT_ULARGE_INTEGER:
    case CLUSPROP_FORMAT_LARGE_INTEGER:
    case CLUSPROP_FORMAT_WORD:
        return put_number_entry(list, size, format, name, is_common, value);
    case CLUSPROP_FORMAT_MULTI_SZ:
        return put_multi_text_entry(list, size, syntax, name, value);
    case CLUSPROP_FORMAT_SZ:
    case CLUSPROP_FORMAT_EXPAND_SZ: {
        WCHAR *wide = wide_from_text(value);
        put_list_entry(list, size, syntax, wide,
                       (DWORD)(((size_t)lstrlenW(wide) + 1) * sizeof(WCHAR)));
        free(wide);
        return NULL;
    }
    default:
        return formatted_text("the value of '%s' is binary, and only a program can set it", name);
    }
}

static void put_name_entry(BYTE **list, DWORD *size, const char *name)
{
    WCHAR *wide = wide_from_text(name);
    put_list_entry(list, size, CLUSPROP_SYNTAX_NAME, wide,
                   (DWORD)(((size_t)lstrlenW(wide) + 1) * sizeof(WCHAR)));
    free(wide);
}

BYTE *list_of_one_property(const char *name, DWORD syntax, const void *data, DWORD size,
                           DWORD *ret_size)
{
    const DWORD count = 1;
    BYTE *list = or_exit(malloc(sizeof(count)));
    memcpy(list, &count, sizeof(count));
    *ret_size = sizeof(count);
    put_name_entry(&list, ret_size, name);
    put_list_entry(&list, ret_size, syntax, data, size);
    put_end_mark(&list, ret_size);
    return list;
}

/* Returns a malloc'ed list that gives each of these properties its default. */
static BYTE *default_properties(char **names, int count, DWORD *ret_size)
{
    DWORD size = 4, number = (DWORD)count;
    BYTE *list = or_exit(calloc(1, 4));
    memcpy(list, &number, 4);
    for (int i = 0; i < count; i++) {
        put_name_entry(&list, &size, names[i]);
        put_list_entry(&list, &size, CLUSPROP_SYNTAX_LIST_VALUE_SZ, NULL, 0);
        put_end_mark(&list, &size);
    }
    *ret_size = size;
    return list;
}

/* Converts NAME=VALUE texts to a malloc'ed property list, or returns NULL and a malloc'ed
 * complaint. `formats`, the answer to a *_FMTS code, decides the syntax of each value. */
static BYTE *properties_from_arguments(char **pairs, int count, bool are_common,
                                       const void *formats, DWORD formats_size, DWORD *ret_size,
                                       char **ret_complaint)
{
    DWORD size = 4, number = (DWORD)count;
    BYTE *list = or_exit(calloc(1, 4));
    memcpy(list, &number, 4);
    for (int i = 0; i < count; i++) {
        char *equals = strchr(pairs[i], '=');
        if (!equals || equals == pairs[i]) {
            free(list);
            *ret_complaint = join_two("a property must be NAME=VALUE, not '", pairs[i], "'");
            return NULL;
        }
        char *name = or_exit(strndup(pairs[i], (size_t)(equals - pairs[i])));
        for (int k = 0; k < i; k++) {
            if (strncasecmp(pairs[k], pairs[i], strlen(name) + 1) != 0)
                continue;
            *ret_complaint = join_two(
                "'", name, "' is given twice; put all list items into one value: NAME='A B'");
            free(name);
            free(list);
            return NULL;
        }
        put_name_entry(&list, &size, name);
        *ret_complaint =
            put_value_entry(&list, &size, find_property_format(formats, formats_size, name), name,
                            are_common, equals + 1);
        free(name);
        if (*ret_complaint) {
            free(list);
            return NULL;
        }
        put_end_mark(&list, &size);
    }
    *ret_size = size;
    return list;
}

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal)
{
    interrupted = signal;
}

char *read_hidden_line(const char *name)
{
    struct termios shown, hidden;
    struct sigaction action = {.sa_handler = on_interrupt}, before; /* Ctrl-C interrupts the read */
    bool is_terminal = tcgetattr(STDIN_FILENO, &shown) == 0;
    sigaction(SIGINT, &action, &before);
    if (is_terminal) {
        hidden = shown;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
        fprintf(stderr, "%s: ", name); /* only now, because earlier input is shown and dropped */
    }
    char *line = NULL;
    size_t size = 0;
    ssize_t length = interrupted ? -1 : getline(&line, &size, stdin);
    if (is_terminal) {
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
        fputc('\n', stderr);
    }
    sigaction(SIGINT, &before, NULL);
    if (interrupted)
        raise(SIGINT);
    if (length < 0) {
        free(line);
        return NULL;
    }
    length = (ssize_t)strcspn(line, "\n");
    line[length - (length > 0 && line[length - 1] == '\r')] = '\0'; /* a file from Windows */
    return line;
}

/* Suggests a property for each name that the formats do not have. */
static void hint_at_properties(const struct cli *cli, char **pairs, int count, const void *formats,
                               DWORD formats_size)
{
    json_t *known = formats_to_json(formats, formats_size), *ignored;
    const char *name;
    for (int i = 0; i < count; i++) {
        char *given = or_exit(strndup(pairs[i], strcspn(pairs[i], "=")));
        struct suggestion s = {.given = given};
        bool is_known = false;
        json_object_foreach (known, name, ignored) {
            is_known = is_known || strcasecmp(name, given) == 0;
            suggestion_consider(&s, name);
        }
        if (!is_known && *s.best)
            cli_note(cli, "did you mean '%s'?", s.best);
        free(given);
    }
    json_decref(known);
}

static void warn_of_short_times(const struct cli *cli, char **pairs, int count)
{
    for (int i = 0; i < count; i++) {
        const size_t length = strcspn(pairs[i], "=");
        char *name = or_exit(strndup(pairs[i], length));
        char *warning = pairs[i][length] ? short_time_warning(name, pairs[i] + length + 1) : NULL;
        if (warning)
            cli_note(cli, "%s", warning);
        free(warning);
        free(name);
    }
}

int property_arguments_encode(struct cli *cli, struct property_arguments *a)
{
    char *complaint = NULL;
    a->list = properties_from_arguments(a->items, a->count, a->are_common, a->formats,
                                        a->formats_size, &a->list_size, &complaint);
    const int exit_code = a->list ? 0 : cli_usage(cli, "%s", complaint);
    free(complaint);
    return exit_code;
}

void property_arguments_finish(const struct cli *cli, struct property_arguments *a, int exit_code)
{
    if (exit_code == EXIT_ERROR)
        hint_at_properties(cli, a->items, a->count, a->formats, a->formats_size);
    if (exit_code == EXIT_DONE && a->are_common)
        warn_of_short_times(cli, a->items, a->count);
    free(a->formats);
    free(a->list);
}

/* Sends the list. Returns an exit code. */
static int store_property_list(struct cli *cli, const struct property_change *change, BYTE *list,
                               DWORD size, const char *failure)
{
    const DWORD r = control_by_code(change->handle, change->set_code, list, size, NULL, 0, NULL);
    print_request_warning(cli, r);
    return r == ERROR_SUCCESS || r == ERROR_RESOURCE_PROPERTIES_STORED
               ? EXIT_DONE
               : cli_fail(cli, r, "%s", failure);
}

int properties_set(struct cli *cli, const struct property_change *change, const char *failure)
{
    DWORD error;
    struct property_arguments a = {
        .items = change->items, .count = change->count, .are_common = change->are_common};
    a.formats = ask_object(change->handle, change->formats_code, &a.formats_size, &error);
    int exit_code = property_arguments_encode(cli, &a);
    if (exit_code == 0)
        exit_code = store_property_list(cli, change, a.list, a.list_size, failure);
    property_arguments_finish(cli, &a, exit_code);
    return exit_code;
}

int properties_unset(struct cli *cli, const struct property_change *change, const char *failure)
{
    DWORD formats_size = 0, error, size;
    void *formats = ask_object(change->handle, change->formats_code, &formats_size, &error);
    BYTE *list = default_properties(change->items, change->count, &size);
    const int exit_code = store_property_list(cli, change, list, size, failure);
    free(list);
    hint_at_properties(cli, change->items, change->count, formats, formats_size);
    free(formats);
    return exit_code;
}

int property_change_encode(struct cli *cli, const struct property_change *change, bool unsets,
                           struct property_arguments *out)
{
    DWORD error;
    *out = (struct property_arguments){
        .items = change->items, .count = change->count, .are_common = change->are_common};
    if (change->count == 0)
        return 0;
    out->formats = ask_object(change->handle, change->formats_code, &out->formats_size, &error);
    if (!unsets)
        return property_arguments_encode(cli, out);
    out->list = default_properties(change->items, change->count, &out->list_size);
    return 0;
}
