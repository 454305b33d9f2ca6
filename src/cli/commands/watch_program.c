/* SPDX-License-Identifier: MIT */
#include "cli/commands/watch_program.h"

#include <ctype.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <wordexp.h>

#include "cli/text/text.h"

#define BLANKS " \t"
#define FIRST_LINE_SIZE 256 /* Linux reads no more of a script */

/* ---- the words of a command ---- */

/* Returns the end of the word at `p`, which may have quotes. */
static const char *find_shell_word_end(const char *p)
{
    for (char quote = '\0'; *p && (quote || !strchr(BLANKS "\n;&|<>()", *p)); p++) {
        if (*p == '\\' && quote != '\'' && p[1])
            p++;
        else if (*p == quote)
            quote = '\0';
        else if (!quote && (*p == '"' || *p == '\''))
            quote = *p;
    }
    return p;
}

/* Returns the first field of the expanded word at *rest, malloc'ed, and advances *rest. Returns
 * NULL at an operator, a redirection, a comment or the name of a function, and for a word that
 * needs a command or a variable of the event. */
static char *take_shell_word(const char **rest)
{
    const char *start = *rest + strspn(*rest, BLANKS), *end = find_shell_word_end(start);
    const bool is_descriptor = isdigit((unsigned char)*start) && (*end == '<' || *end == '>');
    *rest = end + strspn(end, BLANKS);
    if (end == start || *start == '#' || **rest == '(' || is_descriptor)
        return NULL;
    char *written = or_exit(strndup(start, (size_t)(end - start))), *word = NULL;
    wordexp_t fields;
    if (!strstr(written, "CLUSPORT_") && !strstr(written, "CRM_alert_") &&
        wordexp(written, &fields, WRDE_NOCMD) == 0) {
        word = fields.we_wordc > 0 ? or_exit(strdup(fields.we_wordv[0])) : NULL;
        wordfree(&fields);
    }
    free(written);
    return word;
}

static const char *last_path_part(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* Returns whether the word only prepares for the program in a later word. */
static bool precedes_program(const char *word)
{
    return strcmp(word, "exec") == 0 || strcmp(last_path_part(word), "env") == 0 ||
           word[strcspn(word, "=/")] == '=';
}

/* ---- programs ---- */

static bool is_executable_file(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

/* Asks sh, which alone knows its keywords, its built-in commands and its default PATH. */
static bool is_unknown_to_shell(const char *name)
{
    char *const argv[] = {"sh", "-c", "command -v -- \"$0\" >/dev/null", (char *)name, NULL};
    pid_t pid;
    int status;
    return posix_spawn(&pid, "/bin/sh", NULL, NULL, argv, environ) == 0 &&
           waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

static bool script_lacks_interpreter(const char *path)
{
    char line[FIRST_LINE_SIZE], *rest;
    FILE *file = fopen(path, "re");
    if (!file)
        return false;
    const bool is_script = fgets(line, sizeof(line), file) && strncmp(line, "#!", 2) == 0;
    fclose(file);
    const char *interpreter = is_script ? strtok_r(line + 2, BLANKS "\n", &rest) : NULL;
    if (!interpreter)
        return false;
    const char *argument = strtok_r(NULL, BLANKS "\n", &rest);
    if (!is_executable_file(interpreter))
        return true;
    return strcmp(last_path_part(interpreter), "env") == 0 && argument && *argument != '-' &&
           is_unknown_to_shell(argument);
}

/* Returns whether the command is like "bash FILE", and the file is missing. */
static bool shell_lacks_script(const char *program, const char *arguments)
{
    const char *name = last_path_part(program);
    if (strcmp(name, "sh") != 0 && strcmp(name, "bash") != 0)
        return false;
    char *script = take_shell_word(&arguments);
    const bool is_missing = script && strchr(script, '/') && access(script, R_OK) != 0;
    free(script);
    return is_missing;
}

bool command_lacks_program(const char *command)
{
    bool has_own_path = false, is_missing;
    char *word;
    command += strspn(command, BLANKS "\n");
    while ((word = take_shell_word(&command)) && precedes_program(word)) {
        has_own_path = has_own_path || strncmp(word, "PATH=", strlen("PATH=")) == 0;
        free(word);
    }
    if (!word)
        return false;
    if (strchr(word, '/'))
        is_missing = !is_executable_file(word) || script_lacks_interpreter(word);
    else
        is_missing = *word != '-' && !has_own_path && is_unknown_to_shell(word);
    is_missing = is_missing || shell_lacks_script(word, command);
    free(word);
    return is_missing;
}
