/* SPDX-License-Identifier: MIT */
#include "cli/text/unbroken.h"

#include <string.h>

#include "base/macro.h"

#define QUOTES "'`"

/* The list has the programs that advice names. "crm_" stands for a whole family. */
static bool begins_with_program(const char *text)
{
    static const char *const programs[] = {"cibadmin ",
                                           "clusport ",
                                           "clusport-notify ",
                                           "clusportd -",
                                           "corosync-cfgtool ",
                                           "corosync-qdevice-tool ",
                                           "crm ",
                                           "crm_",
                                           "drbdadm ",
                                           "fsck ",
                                           "journalctl ",
                                           "man ",
                                           "pcs ",
                                           "sbd -",
                                           "stonith_admin ",
                                           "sudo ",
                                           "systemctl "};
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
        if (strncmp(text, programs[i], strlen(programs[i])) == 0)
            return true;
    return false;
}

/* Returns how many more quotes a word opens than it closes. */
static int count_opened_quotes(const char *word, size_t length)
{
    const size_t opened = strspn(word, QUOTES);
    int closed = 0;
    while (length > opened && strchr(QUOTES ".,:;)", word[length - 1]))
        closed += strchr(QUOTES, word[--length]) != NULL;
    return (int)opened - closed;
}

/* A command ends with its closing quote, or else with its clause. Its arguments may be quoted. */
static size_t measure_command(const char *command, bool is_quoted)
{
    int depth = 0;
    for (const char *word = command;;) {
        const size_t length = strcspn(word, " ");
        const char *end = word + length;
        depth += count_opened_quotes(word, length);
        if (!*end || (depth <= 0 && (is_quoted || end[-1] == ';' || end[-1] == '.')))
            return (size_t)(end - command);
        word = end + 1;
    }
}

size_t unbroken_length(const char *text, size_t at)
{
    const char *word = text + at;
    const bool is_quoted = strspn(word, QUOTES) > 0;
    const bool follows_colon = at >= 2 && text[at - 2] == ':';
    if (at == 0 && begins_with_program(word))
        return strlen(word);
    if ((is_quoted || follows_colon) && begins_with_program(word + is_quoted))
        return measure_command(word, is_quoted);
    return strcspn(word, " ");
}
