/* SPDX-License-Identifier: MIT */
#include "base/secret_name.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/macro.h"

/* Skips a word at the beginning of s, which may have separators in it ("API-Key"). Returns NULL if
 * s does not begin with the word. */
static const char *skip_word(const char *s, const char *word)
{
    for (; *word; s++) {
        if (*s && !isalnum((unsigned char)*s))
            continue;
        if (tolower((unsigned char)*s) != *word++)
            return NULL;
    }
    return s;
}

/* Returns whether a word of secrets begins at the letter `at`, whose next letter is `next`. */
static bool begins_secret_word(const char *at, const char *next)
{
    static const char anywhere[][16] = {"password",   "passwd", "passphrase", "passcode", "secret",
                                        "credential", "apikey", "privatekey", "accesskey"};
    /* SNMP calls its password a community, and IPMI calls its key Kg. */
    static const char at_the_end[][16] = {
        "pass", "pwd", "token", "community", "communitystring", "hexadecimalkg"};
    /* Each name in the journal and in a snapshot comes here, so two letters are compared without a
     * call. */
    const char two[2] = {(char)tolower((unsigned char)*at), (char)tolower((unsigned char)*next)};
#pragma GCC unroll 16
    for (size_t i = 0; i < ARRAY_SIZE(anywhere); i++)
        if (memcmp(two, anywhere[i], 2) == 0 && skip_word(at, anywhere[i]))
            return true;
#pragma GCC unroll 16
    for (size_t i = 0; i < ARRAY_SIZE(at_the_end); i++) {
        const char *end = memcmp(two, at_the_end[i], 2) == 0 ? skip_word(at, at_the_end[i]) : NULL;
        if (end && !*end)
            return true;
    }
    return false;
}

bool name_is_secret(const char *name)
{
    const char *last = NULL;
    for (const char *at = name ? name : ""; *at; at++) {
        if (!isalnum((unsigned char)*at))
            continue;
        if (last && begins_secret_word(last, at))
            return true;
        last = at;
    }
    return false;
}

bool name_is_command(const char *name)
{
    static const char *const names[] = {"CommandLine", "CheckCommand", "command_line",
                                        "check_command"};
    for (size_t i = 0; name && i < ARRAY_SIZE(names); i++)
        if (strcasecmp(name, names[i]) == 0)
            return true;
    return false;
}
