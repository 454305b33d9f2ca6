/* SPDX-License-Identifier: MIT */
#include "service/container_warning.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"

/* This file looks only at the words of each command. It does not know quoting, scripts or
 * variables, nor where the container's own arguments begin. A wrong result costs only a warning. */

#define BETWEEN_COMMANDS ";&|"
#define BETWEEN_WORDS " \t\n\\'\"`()"
#define FIRST_STEPS "; see \"A container\" in the first steps (docs/FIRST-STEPS.md)"

static const char podman_warning[] =
    "this container may not stop or restart cleanly: use 'podman --cgroup-manager=cgroupfs run "
    "--rm --replace --init --name NAME', without --detach or --remote" FIRST_STEPS;
static const char docker_warning[] =
    "a Docker container can outlive this command, and keep running while the resource is offline: "
    "use the type ocf:heartbeat:docker" FIRST_STEPS;

/* The list has a space after each word. */
static bool list_has_word(const char *list, const char *word)
{
    const size_t length = strlen(word);
    for (const char *at = list; *at; at = strchr(at, ' ') + 1)
        if (strcspn(at, " ") == length && strncmp(at, word, length) == 0)
            return true;
    return false;
}

static const char *judge_command_words(char *command)
{
    const char *warning = NULL;
    bool starts = false, leaves = false;
    bool removes = false, replaces = false, has_init = false, uses_cgroupfs = false;
    for (const char *word; (word = strsep(&command, BETWEEN_WORDS));) {
        /* A variable such as DATA=/srv/docker names no program. */
        const char *program = strchr(word, '=') ? "" : basename(word);
        if (warning) {
            starts |= list_has_word("play restart run start up ", word);
            leaves |= list_has_word("-d -dt -dit -itd --detach --remote ", word);
            removes |= list_has_word("--rm --rm=true ", word);
            replaces |= list_has_word("--replace --replace=true ", word);
            has_init |= list_has_word("--init --init=true ", word);
            uses_cgroupfs |= list_has_word("--cgroup-manager=cgroupfs cgroupfs ", word);
        } else if (list_has_word("podman podman-compose podman-remote ", program)) {
            warning = podman_warning;
        } else if (list_has_word("docker docker-compose ", program)) {
            warning = docker_warning;
        }
    }
    const bool follows_recipe = removes && replaces && has_init && uses_cgroupfs && !leaves;
    return starts && !follows_recipe ? warning : NULL;
}

int container_warning_find(const char *line, const char **ret)
{
    _cleanup_free_ char *copy = strdup(line);
    if (!copy)
        return -ENOMEM;
    *ret = NULL;
    for (char *rest = copy; rest && !*ret;)
        *ret = judge_command_words(strsep(&rest, BETWEEN_COMMANDS));
    return 0;
}
