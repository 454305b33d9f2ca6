/* SPDX-License-Identifier: MIT */
#include "cli/watch/program.h"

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
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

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

/* Returns the first program like take_shell_word(), and whether the command gives it a PATH. */
static char *take_program_word(const char **rest, bool *ret_has_own_path)
{
    char *word;
    *ret_has_own_path = false;
    *rest += strspn(*rest, BLANKS "\n");
    while ((word = take_shell_word(rest)) && precedes_program(word)) {
        *ret_has_own_path = *ret_has_own_path || strncmp(word, "PATH=", strlen("PATH=")) == 0;
        free(word);
    }
    return word;
}

static bool names_shell(const char *program)
{
    const char *name = last_path_part(program);
    return strcmp(name, "sh") == 0 || strcmp(name, "bash") == 0;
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

/* Reads only a regular file, because a pipe would block or lose the line. */
static bool read_script_start(const char *path, char line[static FIRST_LINE_SIZE])
{
    struct stat status;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    if (!file)
        return false;
    const bool has_line = fgets(line, FIRST_LINE_SIZE, file) != NULL;
    fclose(file);
    return has_line;
}

static bool script_lacks_interpreter(const char *path)
{
    char line[FIRST_LINE_SIZE], *rest;
    const bool is_script = read_script_start(path, line) && strncmp(line, "#!", 2) == 0;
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
    if (!names_shell(program))
        return false;
    char *script = take_shell_word(&arguments);
    const bool is_missing = script && strchr(script, '/') && access(script, R_OK) != 0;
    free(script);
    return is_missing;
}

bool command_lacks_program(const char *command)
{
    bool has_own_path, is_missing;
    char *word = take_program_word(&command, &has_own_path);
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

/* ---- scripts from Windows ---- */

/* Returns the malloc'ed path of a program in the PATH, or NULL. */
static char *locate_hook_program(const char *name)
{
    const char *variable = getenv("PATH");
    char *folders = or_exit(strdup(variable ? variable : "")), *rest = folders, *path = NULL;
    while (rest && !path) {
        path = join_two(strsep(&rest, ":"), "/", name);
        if (!is_executable_file(path)) {
            free(path);
            path = NULL;
        }
    }
    free(folders);
    return path;
}

/* Returns the malloc'ed path of the first program, or of the file in "bash FILE", or NULL. */
static char *find_command_script(const char *command)
{
    bool has_own_path;
    char *word = take_program_word(&command, &has_own_path), *path = NULL;
    if (!word)
        return NULL;
    if (names_shell(word))
        path = take_shell_word(&command);
    else if (strchr(word, '/'))
        return word;
    else if (!has_own_path)
        path = locate_hook_program(word);
    free(word);
    return path;
}

char *describe_script_format(const char *command)
{
    char line[FIRST_LINE_SIZE], *path = find_command_script(command), *text = NULL;
    if (path && read_script_start(path, line)) {
        const bool has_mark = strncmp(line, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0;
        if (strstr(line, "\r\n"))
            text = join_two(path, " has Windows line ends (CRLF)",
                            has_mark ? " and a byte order mark (BOM); save it with LF and no BOM"
                                     : "; save it with LF");
        else if (has_mark)
            text = join_two(path, " ", "begins with a byte order mark (BOM); save it without one");
    }
    free(path);
    return text;
}
