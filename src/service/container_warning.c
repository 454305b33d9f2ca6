/* SPDX-License-Identifier: MIT */
#include "service/container_warning.h"

#include <errno.h>
#include <string.h>

#include "base/shell_words.h"

/* This file reads only the line, and no script or variable. A wrong guess costs only a warning. */

#define MAX_SHELL_DEPTH 3
#define FIRST_STEPS "; see \"A container\" in the first steps (docs/FIRST-STEPS.md)"

/* A list has a space before and after each word. */
#define ENGINES " podman podman-remote podman-compose docker docker-compose "
#define WRAPPERS                                                                                   \
    " bash chrt command dash do else env exec flock ionice nice nohup runuser setpriv setsid sh "  \
    "stdbuf su sudo taskset then timeout { "
#define COMMAND_GROUPS " compose container kube pod "
#define STARTING_VERBS " play restart run start up "
#define SWITCHES                                                                                   \
    " --debug --detach --init --interactive --privileged --read-only --remote --replace --rm "     \
    "--rootfs --tty "
#define SHORT_SWITCHES "diPqrt"

static const char podman_warning[] =
    "this container may not stop or restart cleanly: use 'podman --cgroup-manager=cgroupfs run "
    "--rm --replace --init --name NAME', without --detach or --remote" FIRST_STEPS;
static const char docker_warning[] =
    "a Docker container can outlive this command, and keep running while the resource is offline: "
    "use the type ocf:heartbeat:docker" FIRST_STEPS;

struct word_cursor {
    const char *at, *end;
};

/* The options of a call of podman that the recipe is about. */
struct podman_options {
    bool removes, replaces, has_init, uses_cgroupfs, leaves_container;
};

static bool list_has_word(const char *list, const char *word)
{
    const size_t length = strlen(word);
    for (const char *at = list + 1; *at; at = strchr(at, ' ') + 1)
        if (strcspn(at, " ") == length && strncmp(at, word, length) == 0)
            return true;
    return false;
}

/* Returns "" at the end. It skips the newline that shell_words_split() leaves of a continued line. */
static const char *take_word(struct word_cursor *words)
{
    while (words->at != words->end) {
        const char *word = words->at;
        words->at += strlen(word) + 1;
        if (strcmp(word, "\n") != 0)
            return word + (*word == '\n');
    }
    return "";
}

static bool is_switch_on(const char *word, const char *name)
{
    const size_t length = strlen(name);
    return strncmp(word, name, length) == 0 &&
           (!word[length] || strcmp(word + length, "=true") == 0);
}

static void note_podman_option(struct podman_options *o, const char *word, const char *value)
{
    o->removes |= is_switch_on(word, "--rm");
    o->replaces |= is_switch_on(word, "--replace");
    o->has_init |= is_switch_on(word, "--init");
    o->uses_cgroupfs |= strcmp(word, "--cgroup-manager=cgroupfs") == 0 ||
                        (strcmp(word, "--cgroup-manager") == 0 && strcmp(value, "cgroupfs") == 0);
    o->leaves_container |= is_switch_on(word, "--detach") || is_switch_on(word, "--remote") ||
                           strncmp(word, "--url", strlen("--url")) == 0 ||
                           strncmp(word, "--connection", strlen("--connection")) == 0 ||
                           strcmp(word, "--sig-proxy=false") == 0 ||
                           strcspn(word + 1, "dr") < strspn(word + 1, SHORT_SWITCHES);
}

static bool option_needs_value(const char *word)
{
    if (word[1] == '-')
        return !strchr(word, '=') && !list_has_word(SWITCHES, word);
    return strlen(word + 1) == strspn(word + 1, SHORT_SWITCHES) + 1;
}

/* Reads options, and returns the word after them: a subcommand, or the image. */
static const char *take_options(struct word_cursor *words, struct podman_options *o)
{
    const char *word;
    while (*(word = take_word(words)) == '-') {
        struct word_cursor after = *words;
        const char *value = take_word(&after);
        note_podman_option(o, word, value);
        if (option_needs_value(word) && *value != '-' && strcmp(value, "run") != 0)
            *words = after;
    }
    return word;
}

static const char *judge_engine_call(const char *program, struct word_cursor words)
{
    struct podman_options o = {0};
    const char *verb = take_options(&words, &o);
    if (list_has_word(COMMAND_GROUPS, verb))
        verb = take_options(&words, &o);
    if (!list_has_word(STARTING_VERBS, verb))
        return NULL;
    if (strncmp(program, "docker", strlen("docker")) == 0)
        return docker_warning;
    if (strcmp(program, "podman") != 0 || strcmp(verb, "run") != 0)
        return podman_warning;
    take_options(&words, &o);
    const bool is_complete = o.removes && o.replaces && o.has_init && o.uses_cgroupfs;
    return is_complete && !o.leaves_container ? NULL : podman_warning;
}

static int judge_shell_line(const char *line, int depth, const char **warning);

/* Any argument of a wrapper may be the program, or a line as in `sh -c LINE`. */
static int judge_shell_command(struct word_cursor words, int depth, const char **warning)
{
    bool is_wrapped = false;
    int r = 0;
    while (words.at != words.end && r == 0 && !*warning) {
        const char *word = take_word(&words), *program = basename(word);
        if (is_wrapped && strchr(word, ' ')) {
            r = depth < MAX_SHELL_DEPTH ? judge_shell_line(word, depth + 1, warning) : 0;
        } else if (strchr(word, '=')) {
            continue;
        } else if (list_has_word(WRAPPERS, program)) {
            is_wrapped = true;
        } else if (list_has_word(ENGINES, program)) {
            *warning = judge_engine_call(program, words);
        } else if (!is_wrapped) {
            break;
        }
    }
    return r;
}

/* Returns the length of the first command. It blanks out substitutions such as $(id -u), so that
 * they stay within their words. */
static size_t isolate_shell_command(char *line)
{
    char *at = line;
    size_t parentheses = 0;
    for (char quote = 0; *at && (quote || parentheses > 0 || !strchr(";&|\n", *at)); at++) {
        if (parentheses > 0) {
            parentheses = parentheses + (*at == '(') - (*at == ')');
            *at = '_';
        } else if (*at == '\\' && quote != '\'' && at[1]) {
            at++;
        } else if (quote) {
            quote = *at == quote ? 0 : quote;
        } else if (*at == '\'' || *at == '"') {
            quote = *at;
        } else if (*at == '(') {
            parentheses++;
        }
    }
    return (size_t)(at - line);
}

static int judge_shell_line(const char *line, int depth, const char **warning)
{
    _cleanup_free_ char *copy = strdup(line);
    if (!copy)
        return -ENOMEM;
    for (char *rest = copy; *(rest += strspn(rest, ";&|( \t\n")) && !*warning;) {
        _cleanup_(buffer_fini) struct buffer words = {0};
        const size_t length = isolate_shell_command(rest);
        _cleanup_free_ char *command = strndup(rest, length);
        int r = command ? shell_words_split(command, &words) : -ENOMEM;
        if (r == 0 && words.size > 0) {
            const char *first = (const char *)words.data;
            r = judge_shell_command((struct word_cursor){first, first + words.size}, depth,
                                    warning);
        }
        if (r == -ENOMEM)
            return r;
        rest += length;
    }
    return 0;
}

int container_warning_find(const char *line, const char **ret)
{
    const char *warning = NULL;
    const int r = judge_shell_line(line, 0, &warning);
    if (r == 0)
        *ret = warning;
    return r;
}
