/* SPDX-License-Identifier: MIT */
#include "cli/apply/script.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "base/file_text.h"
#include "base/text.h"
#include "cli/objects/cluster_identity.h"
#include "cli/text/text.h"

#define BLANKS " \t"
#define EXPORT_HEAD "# Written by clusport export"
#define LINE_FEED_DEFINITION "nl=$(printf '\\n.'); nl=${nl%.}"
#define STOPPED_LINE "# clusport resource offline "
#define IDENTITY_LINE END_LINE " of cluster '"

constexpr size_t MAX_WORDS = 10000; /* an object has fewer properties */

struct script_lexer {
    const struct cli *cli;
    const struct script_reader *reader;
    const char *at;
    struct place place; /* of `at` */
    bool knows_line_feed;
    struct buffer words; /* those of one command, each with its NUL */
    size_t word_count;
};

static bool take_script_text(struct script_lexer *l, const char *text)
{
    if (strncmp(l->at, text, strlen(text)) != 0)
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
    if (!l->knows_line_feed || strncmp(l->at, "$nl\"", 4) != 0)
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
           strncmp(line, IDENTITY_LINE, strlen(IDENTITY_LINE)) == 0;
}

/* Returns whether the line is "# clusport resource offline [--] 'NAME' #", as an export has it. */
static bool is_line_of_stopped_resource(const char *line)
{
    if (strncmp(line, STOPPED_LINE, strlen(STOPPED_LINE)) != 0)
        return false;
    const char *name = line + strlen(STOPPED_LINE), *end = line + measure_script_line(line);
    name += strncmp(name, "-- ", 3) == 0 ? 3 : 0;
    return *name == '\'' && end - name > 4 && strncmp(end - 3, "' #", 3) == 0;
}

static int take_stopped_resource(struct script_lexer *l)
{
    const struct place place = l->place;
    l->at = strchr(l->at, '\'');
    const int exit_code = take_script_word(l);
    if (exit_code == 0)
        l->reader->on_stopped_resource(l->reader->context, place, (char *)l->words.data);
    l->at += strcspn(l->at, "\n");
    return exit_code;
}

/* Files that `cat` has joined have several end lines, and each of them counts. */
static void skip_script_comment(struct script_lexer *l)
{
    if (l->word_count == 0 && is_identity_line(l->at)) {
        _cleanup_free_ char *line = or_exit(strndup(l->at, measure_script_line(l->at)));
        l->reader->on_identity(l->reader->context, l->place, line + strlen(END_LINE " of "));
    }
    l->at += strcspn(l->at, "\n");
}

/* These options of a shell do not change what the commands mean. */
static bool is_harmless_set(int argc, char **argv)
{
    return argc == 2 && strcmp(argv[0], "set") == 0 && argv[1][0] == '-' && argv[1][1] &&
           !argv[1][1 + strspn(argv[1] + 1, "eux")];
}

static int pass_script_command(struct script_lexer *l, struct place place)
{
    if (!text_is_utf8((char *)l->words.data, l->words.size))
        return cli_usage(l->cli, "the line is not UTF-8");
    _cleanup_free_ char **argv = or_exit(calloc(l->word_count + 1, sizeof(*argv)));
    char *word = (char *)l->words.data;
    for (size_t i = 0; i < l->word_count; i++, word += strlen(word) + 1)
        argv[i] = word;
    const int argc = (int)l->word_count;
    return is_harmless_set(argc, argv)
               ? 0
               : l->reader->on_command(l->reader->context, place, argc, argv);
}

static int take_script_line(struct script_lexer *l)
{
    const struct place place = l->place;
    complain_about(place);
    buffer_clear(&l->words);
    l->word_count = 0;
    l->at += strspn(l->at, BLANKS);
    if (is_line_of_stopped_resource(l->at))
        return take_stopped_resource(l);
    if (strncmp(l->at, LINE_FEED_DEFINITION, strlen(LINE_FEED_DEFINITION)) == 0) {
        const char *rest = l->at + strlen(LINE_FEED_DEFINITION);
        if (*rest == '\n' || strncmp(rest, " #", 2) == 0) {
            l->knows_line_feed = true;
            l->at = rest;
        }
    }
    int exit_code = 0;
    while (exit_code == 0 && *l->at && !take_script_text(l, "\n")) {
        if (strchr(BLANKS, *l->at))
            l->at++;
        else if (*l->at == '#')
            skip_script_comment(l);
        else if (!take_script_text(l, "\\\n"))
            exit_code = take_script_word(l);
    }
    return exit_code == 0 && l->word_count > 0 ? pass_script_command(l, place) : exit_code;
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

/* An export that is cut within its last line may end with "# end" too, but without a line feed. */
static bool has_end_line(const char *text)
{
    const char *line = text + strlen(text);
    while (line > text && strchr(BLANKS "\n", line[-1]))
        line--;
    while (line > text && line[-1] != '\n')
        line--;
    line += strspn(line, BLANKS);
    if (measure_script_line(line) == strlen(END_LINE) &&
        strncmp(line, END_LINE, strlen(END_LINE)) == 0)
        return strchr(line, '\n') || !strstr(text, EXPORT_HEAD);
    return is_identity_line(line);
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
    return exit_code;
}
