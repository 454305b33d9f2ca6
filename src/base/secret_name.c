/* SPDX-License-Identifier: MIT */
#include "base/secret_name.h"

#include <ctype.h>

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

bool name_is_secret(const char *name)
{
    static const char *const anywhere[] = {"password", "passwd",     "passphrase",
                                           "passcode", "secret",     "credential",
                                           "apikey",   "privatekey", "accesskey"};
    /* SNMP calls its password a community, and IPMI calls its key Kg. */
    static const char *const at_the_end[] = {
        "pass", "pwd", "token", "community", "communitystring", "hexadecimalkg"};
    /* Each name in the journal comes here when it is read, so the first letter is compared without
     * a call. */
    for (const char *at = name ? name : ""; *at; at++) {
        const int first = tolower((unsigned char)*at);
        for (size_t i = 0; i < ARRAY_SIZE(anywhere); i++)
            if (first == *anywhere[i] && skip_word(at, anywhere[i]))
                return true;
        for (size_t i = 0; i < ARRAY_SIZE(at_the_end); i++) {
            const char *end = first == *at_the_end[i] ? skip_word(at, at_the_end[i]) : NULL;
            if (end && !*end)
                return true;
        }
    }
    return false;
}
