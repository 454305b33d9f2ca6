/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <string.h>

#include "attend.h"
#include "base/macro.h"
#include "base/text.h"

/* Recognises a simple command of the POSIX shell: assignments, redirections and words. The shell
 * still interprets the line, so a line that this file does not understand only keeps its shell. */

#define MAX_NESTING 32

static const char *skip_word_part(const char *at, bool is_quoted, int depth);

/* Returns the position after the closing character, or NULL. */
static const char *skip_to_closing(const char *at, char closing, int depth)
{
    while (at && *at && *at != closing)
        at = closing == ')' && *at == '(' && depth < MAX_NESTING
                 ? skip_to_closing(at + 1, ')', depth + 1)
             : closing == '`' ? at + 1 + (*at == '\\' && at[1])
                              : skip_word_part(at, closing == '"', depth + 1);
    return at && *at ? at + 1 : NULL;
}

/* Skips a character, a quoted string or a substitution. Returns NULL if it is not closed. */
static const char *skip_word_part(const char *at, bool is_quoted, int depth)
{
    if (depth > MAX_NESTING)
        return NULL;
    if (*at == '\\' && at[1])
        return at + 2;
    if (*at == '\'' && !is_quoted)
        return (at = strchr(at + 1, '\'')) ? at + 1 : NULL;
    if (*at == '"' || *at == '`')
        return skip_to_closing(at + 1, *at, depth);
    if (*at == '$' && (at[1] == '(' || at[1] == '{'))
        return skip_to_closing(at + 2, at[1] == '(' ? ')' : '}', depth);
    return at + 1;
}

/* Returns the end of the word, or NULL if there is no complete word. */
static const char *skip_shell_word(const char *word)
{
    const char *at = word;
    while (at && *at && !strchr(" \t\n;&|<>()", *at))
        at = skip_word_part(at, false, 0);
    return at == word ? NULL : at;
}

/* Skips spaces and comments, and with `lines` also line ends. */
static const char *skip_shell_space(const char *at, bool lines)
{
    for (;;) {
        if (*at == ' ' || *at == '\t' || (lines && *at == '\n'))
            at++;
        else if (*at == '\\' && at[1] == '\n')
            at += 2;
        else if (*at == '#')
            at += strcspn(at, "\n");
        else
            return at;
    }
}

/* Skips an operator such as "2>&", and the spaces after it. Returns `word` if there is none. A
 * here-document has further lines, and is no simple command for that reason. */
static const char *skip_redirection(const char *word)
{
    const char *at = word + strspn(word, "0123456789");
    if (*at != '<' && *at != '>')
        return word;
    return skip_shell_space(at + 1 + (at[1] && strchr("<>&|", at[1])), false);
}

static bool is_assignment(const char *word)
{
    const char *at = word;
    while (isalnum((unsigned char)*at) || *at == '_')
        at++;
    return *at == '=' && at > word && !isdigit((unsigned char)*word);
}

/* Returns the name of the command if the line is one simple command, or NULL. */
static const char *find_command_name(const char *line)
{
    const char *at = skip_shell_space(line, true), *name = NULL;
    while (*at && *at != '\n' && *at != ';') {
        const char *word = skip_redirection(at), *end = skip_shell_word(word);
        if (!end)
            return NULL;
        if (!name && word == at && !is_assignment(word))
            name = word;
        at = skip_shell_space(end, false);
    }
    return *skip_shell_space(at + (*at == ';'), true) ? NULL : name;
}

/* The list has a space after each word. */
static bool is_word_in_list(const char *word, const char *list)
{
    const size_t length = (size_t)(skip_shell_word(word) - word);
    for (; *list; list = strchr(list, ' ') + 1)
        if (strcspn(list, " ") == length && strncmp(list, word, length) == 0)
            return true;
    return false;
}

char *shell_line_with_exec(const char *line)
{
    static const char shell_only[] =
        "! . : [[ { alias bg break builtin case cd command continue declare eval exec exit export "
        "fg for getopts hash if jobs let local read readonly return set shift source times trap "
        "type ulimit umask unalias unset until wait while ";
    /* These builtins differ a little from the programs of the same names, and setsid forks if it
     * leads a session. Released versions kept the shell in a line with one of the characters below,
     * and otherwise ran the program. */
    static const char also_programs[] = "[ echo false kill printf pwd setsid test time true ";
    const char *name = find_command_name(line);

    if (!name || is_word_in_list(name, shell_only) ||
        (is_word_in_list(name, also_programs) && strpbrk(line, ";&|\n")))
        return strdup(line);
    return text_format("%.*sexec %s", (int)(name - line), line, name);
}
