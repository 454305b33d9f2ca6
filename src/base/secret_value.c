/* SPDX-License-Identifier: MIT */
#include "base/secret_value.h"

#include <ctype.h>
#include <string.h>

#include "base/secret_name.h"

#define MAX_NAME_LENGTH 64
#define SPACES " \t\r\n"

static bool is_option_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

/* The path in "credentials=/etc/share" is no secret, and error messages need it. */
static bool is_path_of_secret(const char *name, const char *value)
{
    if (*value != '/')
        return false;
    return strcasestr(name, "file") || strcasestr(name, "path") || strcasestr(name, "credentials");
}

/* Returns the characters that end a password, which may contain the separators of other kinds of
 * list. `before` is the character before its name. */
static const char *choose_password_end(char before, const char *password)
{
    if (before == ',')
        return ",";
    if (before == ';')
        return ";";
    if (before == '?' || before == '&')
        return "&" SPACES;
    if (before == '\'')
        return "'";
    if (before == '"')
        return "\"";
    if (before == '\0' && strchr(password, ','))
        return ",";
    if (before == '\0' && strchr(password, ';'))
        return ";";
    return SPACES;
}

/* A backslash escapes the end. So does doubling it, in the options of CIFS and ODBC. */
static size_t measure_password(const char *password, const char *ends)
{
    const char *at = password;
    for (; *at; at++) {
        const bool is_end = strchr(ends, *at);
        const bool is_doubled = is_end && at[1] == *at && !strchr(SPACES, *at);
        if (is_doubled || (*at == '\\' && at[1]))
            at++;
        else if (is_end)
            break;
    }
    return (size_t)(at - password);
}

static const char *find_closing_quote(char opening)
{
    switch (opening) {
    case '\'':
        return "'";
    case '"':
        return "\"";
    case '{':
        return "}";
    default:
        return NULL;
    }
}

const char *secret_find_in_value(const char *value, size_t from, size_t *ret_size)
{
    for (const char *sign = value + from; (sign = strchr(sign, '=')); sign++) {
        const char *start = sign, *password = sign + 1;
        char name[MAX_NAME_LENGTH + 1] = "";
        while (start > value && sign - start < MAX_NAME_LENGTH && is_option_letter(start[-1]))
            start--;
        memcpy(name, start, (size_t)(sign - start));
        if (!name_is_secret(name) || is_path_of_secret(name, password))
            continue;
        const char *quote = find_closing_quote(*password);
        const char *ends = choose_password_end(start > value ? start[-1] : '\0', password);
        size_t size = quote ? 1 + measure_password(password + 1, quote) : 0;
        size += measure_password(password + size, ends);
        if (size > 0) {
            *ret_size = size;
            return password;
        }
    }
    return NULL;
}
