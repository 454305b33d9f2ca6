/* SPDX-License-Identifier: MIT */
#include "cli/apply/script.h"

#include <ctype.h>
#include <errno.h>
#include <stddef.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/file_text.h"
#include "base/text.h"
#include "cli/objects/cluster_identity.h"
#include "cli/text/text.h"

#define BLANKS " \t"
#define LINE_FEED_DEFINITION "nl=$(printf '\\n.'); nl=${nl%.}"
#define IDENTITY_LINE END_LINE " of cluster '"

constexpr size_t MAX_WORDS = 10000; /* an object has fewer properties */

struct script_lexer {
    const struct cli *cli;
    const struct script_reader *reader;
    const char *at;
    struct place place; /* of `at` */
    bool knows_line_feed;
    struct buffer words; /* those of one command, each with its NUL */
    struct script_word *starts;
    size_t word_count, word_capacity;
};

static bool script_begins_with(const char *at, const char *text)
{
    return strncmp(at, text, strlen(text)) == 0;
}

static bool take_script_text(struct script_lexer *l, const char *text)
{
    if (!script_begins_with(l->at, text))
        return false;
    for (; *text; text++, l->at++)
        l->place.line += *text == '\n';
    return true;
}

static void keep_script_byte(struct script_lexer *l)
{
    l->place.line += *l->at == '\n';
    buffer_append(&l->words, l->at++, 1);
}

static int refuse_shell_character(const struct script_lexer *l)
{
    complain_about(l->place);
    if (iscntrl((unsigned char)*l->at))
        return cli_usage(l->cli, "the line has the control character 0x%02x", *l->at);
    return cli_usage(l->cli,
                     "a shell would give this %c a meaning, and no shell runs here; write one "
                     "command in each line, and put values in single quotes",
                     *l->at);
}

/* ---- words ---- */

/* Takes $(printf '\011'), which is how an export has a control character. */
static bool take_printed_bytes(struct script_lexer *l)
{
    const char *start = l->at;
    if (!take_script_text(l, "$(printf '"))
        return false;
    for (; *l->at == '\\' && strspn(l->at + 1, "01234567") == 3; l->at += 4) {
        const unsigned long byte = strtoul(l->at + 1, NULL, 8);
        if (byte == 0 || byte == '\n' || byte > UINT8_MAX) /* a shell drops the first two */
            break;
        buffer_append(&l->words, &(uint8_t){(uint8_t)byte}, 1);
    }
    if (take_script_text(l, "')"))
        return true;
    l->at = start;
    return false;
}

static bool take_line_feed_variable(struct script_lexer *l)
{
    if (!l->knows_line_feed || !script_begins_with(l->at, "$nl\""))
        return false;
    buffer_append(&l->words, "\n", 1);
    return take_script_text(l, "$nl");
}

static int take_quoted_text(struct script_lexer *l)
{
    const struct place opened = l->place;
    const char quote = *l->at++;
    while (*l->at && *l->at != quote) {
        if (quote == '"') {
            if (take_script_text(l, "\\\n") || take_line_feed_variable(l) || take_printed_bytes(l))
                continue;
            if (*l->at == '$' || *l->at == '`')
                return refuse_shell_character(l);
            l->at += *l->at == '\\' && l->at[1] && strchr("\"\\$`", l->at[1]);
        }
        keep_script_byte(l);
    }
    if (*l->at) {
        l->at++;
        return 0;
    }
    complain_about(opened);
    return cli_usage(l->cli, "the closing quote is missing");
}

/* Bash expands braces, and a tilde in a word that looks like an assignment. */
static bool is_special_for_shell(const char *at, const char *word)
{
    return iscntrl((unsigned char)*at) || strchr("$`;|&<>()*?[{", *at) ||
           (*at == '~' && (at == word || at[-1] == '=' || at[-1] == ':'));
}

static int take_script_word(struct script_lexer *l)
{
    or_exit(ARRAY_RESERVE(l->starts, l->word_capacity, l->word_count + 1) ? l : NULL);
    l->starts[l->word_count] = (struct script_word){l->words.size, l->place.line};
    for (const char *word = l->at; *l->at && !strchr(BLANKS "\n", *l->at);) {
        if (*l->at == '\'' || *l->at == '"') {
            const int exit_code = take_quoted_text(l);
            if (exit_code != 0)
                return exit_code;
        } else if (is_special_for_shell(l->at, word)) {
            return refuse_shell_character(l);
        } else if (!take_script_text(l, "\\\n")) {
            l->at += *l->at == '\\' && l->at[1];
            keep_script_byte(l);
        }
    }
    or_exit(buffer_append(&l->words, "", 1) == 0 ? l : NULL);
    return ++l->word_count > MAX_WORDS
               ? cli_usage(l->cli, "a line has at most %zu words", MAX_WORDS)
               : 0;
}

struct place script_place_of(const struct script_command *c, const char *word)
{
    size_t first = 0;
    for (size_t end = (size_t)c->argc; end - first > 1;) {
        const size_t middle = first + (end - first) / 2;
        if (c->text + c->words[middle].offset <= word)
            first = middle;
        else
            end = middle;
    }
    return (struct place){c->place.file, c->words[first].line};
}

/* ---- lines ---- */

/* Returns the length of the line without the blanks at its end. */
static size_t measure_script_line(const char *line)
{
    size_t length = strcspn(line, "\n");
    while (length > 0 && strchr(BLANKS, line[length - 1]))
        length--;
    return length;
}

static bool is_identity_line(const char *line)
{
    const size_t length = measure_script_line(line);
    return length > strlen(IDENTITY_LINE) && line[length - 1] == '\'' &&
           script_begins_with(line, IDENTITY_LINE);
}

/* Returns whether the line has `start`, perhaps "-- ", quoted words, and `ending`. */
static bool is_remark_of_form(const char *line, const char *start, const char *ending)
{
    if (!script_begins_with(line, start))
        return false;
    const char *name = line + strlen(start), *end = line + measure_script_line(line);
    name += script_begins_with(name, "-- ") ? strlen("-- ") : 0;
    return *name == '\'' && end - name > (ptrdiff_t)strlen(ending) + 1 &&
           script_begins_with(end - strlen(ending), ending);
}

static bool is_remark_line(const char *line)
{
    return is_remark_of_form(line, "# clusport resource offline ", "' #") ||
           is_remark_of_form(line, "# clusport resource unset ", "'" UNSET_REMARK_END);
}

/* Returns whether the command only sets options of a shell that change no command's meaning. */
static bool is_harmless_set(char **argv)
{
    static const char *const names[] = {"errexit", "nounset", "xtrace", "pipefail"};
    if (strcmp(*argv, "set") != 0 || !argv[1])
        return false;
    while (*++argv) {
        if (**argv != '-' || !(*argv)[1])
            return false;
        const char *rest = *argv + 1 + strspn(*argv + 1, "eux");
        const char *name = strcmp(rest, "o") == 0 && argv[1] ? *++argv : "";
        bool is_known = !*rest;
        for (size_t i = 0; i < ARRAY_SIZE(names); i++)
            is_known |= strcmp(name, names[i]) == 0;
        if (!is_known)
            return false;
    }
    return true;
}

/* Takes a \ that continues a command. When somebody has removed the last property of a command, the
 * \ before it would join the next command. Returns 0 or an exit code. */
static int take_continuation(struct script_lexer *l)
{
    const struct place place = l->place;
    const bool ends_line = take_script_text(l, "\\\n");
    const char *next = l->at + strspn(l->at, BLANKS);
    if (ends_line && (l->word_count == 0 || (!script_begins_with(next, "clusport group ") &&
                                             !script_begins_with(next, "clusport resource "))))
        return 0;
    complain_about(place);
    return cli_usage(l->cli, ends_line ? "remove the \\ at the end of this line, which joins the "
                                         "next command to it"
                                       : "remove the blanks after the \\ at the end of this line");
}

/* Takes the words of a command, up to the end of its last line, or to a comment. */
static int take_script_words(struct script_lexer *l)
{
    int exit_code = 0;
    buffer_clear(&l->words);
    l->word_count = 0;
    while (exit_code == 0 && *l->at && *l->at != '\n' && *l->at != '#') {
        if (strchr(BLANKS, *l->at))
            l->at++;
        else if (*l->at == '\\' && l->at[1 + strspn(l->at + 1, BLANKS)] == '\n')
            exit_code = take_continuation(l);
        else
            exit_code = take_script_word(l);
    }
    return exit_code;
}

static int take_script_command(struct script_lexer *l,
                               int (*pass)(void *context, const struct script_command *c))
{
    const struct place place = l->place;
    complain_about(place);
    const int exit_code = take_script_words(l);
    if (exit_code != 0 || l->word_count == 0)
        return exit_code;
    const char *text = (char *)l->words.data;
    _cleanup_free_ char **argv = or_exit(calloc(l->word_count + 1, sizeof(*argv)));
    for (size_t i = 0; i < l->word_count; i++) {
        argv[i] = (char *)text + l->starts[i].offset;
        if (!text_is_utf8(argv[i], strlen(argv[i]))) {
            complain_about((struct place){place.file, l->starts[i].line});
            return cli_usage(l->cli, "the line is not UTF-8");
        }
    }
    const struct script_command c = {place, (int)l->word_count, argv, text, l->starts};
    return is_harmless_set(argv) ? 0 : pass(l->reader->context, &c);
}

/* Takes a comment that has a line to itself. The words of a remark come from a copy of that line,
 * because no quote continues a comment. Files that `cat` has joined have several end lines. */
static int take_comment_line(struct script_lexer *l)
{
    const char *start = l->at;
    const bool is_remark = is_remark_line(start);
    if (!is_remark && !is_identity_line(start))
        return 0;
    _cleanup_free_ char *line = or_exit(strndup(start, measure_script_line(start)));
    if (!is_remark) {
        l->reader->on_identity(l->reader->context, l->place, line + strlen(END_LINE " of "));
        return 0;
    }
    l->at = line + strlen("#");
    const int exit_code = take_script_command(l, l->reader->on_remark);
    l->at = start;
    return exit_code;
}

static bool take_line_feed_definition(struct script_lexer *l)
{
    if (!script_begins_with(l->at, LINE_FEED_DEFINITION "\n") &&
        !script_begins_with(l->at, LINE_FEED_DEFINITION " #"))
        return false;
    l->at += strlen(LINE_FEED_DEFINITION);
    l->knows_line_feed = true;
    return true;
}

/* Returns whether only blanks precede `at` in its line. PRE: something precedes those. */
static bool begins_script_line(const char *at)
{
    while (strchr(BLANKS, at[-1]))
        at--;
    return at[-1] == '\n';
}

static int take_script_line(struct script_lexer *l)
{
    int exit_code = 0;
    l->at += strspn(l->at, BLANKS);
    const char *start = l->at;
    if (!take_line_feed_definition(l))
        exit_code = take_script_command(l, l->reader->on_command);
    if (exit_code == 0 && *l->at == '#' && (l->at == start || begins_script_line(l->at)))
        exit_code = take_comment_line(l);
    l->at += strcspn(l->at, "\n");
    take_script_text(l, "\n");
    return exit_code;
}

/* ---- the file ---- */

static void remove_carriage_returns(char *text)
{
    char *to = text;
    for (const char *from = text;; from++) {
        while ((*from == '\n' || !*from) && to > text && to[-1] == '\r')
            to--;
        if (!(*to++ = *from))
            return;
    }
}

static bool has_end_line(const char *text)
{
    const char *line = text + strlen(text);
    while (line > text && strchr(BLANKS "\n", line[-1]))
        line--;
    while (line > text && line[-1] != '\n')
        line--;
    line += strspn(line, BLANKS);
    return is_identity_line(line) ||
           (measure_script_line(line) == strlen(END_LINE) && script_begins_with(line, END_LINE));
}

int script_read(const struct cli *cli, const char *file, const void *data, size_t size,
                const struct script_reader *reader)
{
    _cleanup_free_ char *text = NULL;
    const int r = file_text_decode(data, size, &text);
    if (r == -EILSEQ)
        return cli_usage(cli, "%s is not a text in UTF-8, or in UTF-16 with a byte order mark",
                         file);
    remove_carriage_returns(or_exit(r == 0 ? text : NULL));
    if (strchr(text, '\r') && !strchr(text, '\n'))
        return cli_usage(cli, "the lines of %s end with CR alone; save it with LF or CRLF", file);
    if (!has_end_line(text))
        return cli_usage(cli,
                         "%s does not end with the line \"" END_LINE "\", so it may be cut short, "
                         "or be a reader's export; if it is complete, such as an older export, "
                         "add that line: printf '\\n" END_LINE "\\n' >>FILE",
                         file);
    struct script_lexer l = {.cli = cli, .reader = reader, .at = text, .place = {file, 1}};
    int exit_code = 0;
    while (exit_code == 0 && *l.at)
        exit_code = take_script_line(&l);
    complain_about(NO_PLACE);
    buffer_fini(&l.words);
    free(l.starts);
    return exit_code;
}
