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

/* ---- URLs ---- */

#define URL_ENDS SPACES "\"<>"
#define DIGITS "0123456789"
#define MIN_TOKEN_LENGTH 20

/* Returns the text after the next "://" of a URL, or NULL. Its scheme may be masked already. */
static const char *find_url_authority(const char *text, size_t from)
{
    for (const char *at = text + from; (at = strstr(at, "://")); at++)
        if (at > text && (isalnum((unsigned char)at[-1]) || at[-1] == '*'))
            return at + strlen("://");
    return NULL;
}

/* Returns whether the authority's first colon precedes any "@", and no port follows it. */
static bool begins_with_password(const char *authority)
{
    const char *colon = authority + strcspn(authority, ":@[/?#" URL_ENDS);
    if (*colon != ':' || strncmp(colon + 1, "${", 2) == 0)
        return false;
    const size_t digits = strspn(colon + 1, DIGITS);
    return digits == 0 || isalpha((unsigned char)colon[1 + digits]);
}

static bool looks_like_token(const char *user, size_t size)
{
    return size >= MIN_TOKEN_LENGTH && !memchr(user, '.', size) &&
           strcspn(user, DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ@") < size;
}

/* Returns whether the text before a URL's "@" has a password, is a token, or is masked. A user such
 * as "git" is no secret, and neither is the name of an image before its digest. */
static bool is_secret_userinfo(const char *start, size_t size)
{
    const char *colon = memchr(start, ':', size);
    if (size == 0 || strncmp(start + size, "@sha256:", strlen("@sha256:")) == 0)
        return false;
    if (!colon)
        return strspn(start, "*") == size || looks_like_token(start, size);
    /* In "host:1433;user=a@b" the colon precedes a port. */
    const size_t digits = strspn(colon + 1, DIGITS);
    if (digits > 0 && strchr(",;", colon[1 + digits]) && memchr(start, '=', size))
        return false;
    return strncmp(colon + 1, "${", 2) != 0;
}

const char *secret_find_in_url(const char *text, size_t from, size_t *ret_size)
{
    for (const char *at; (at = find_url_authority(text, from)); from = (size_t)(at - text)) {
        /* People do not escape "/?#" in a password, and programs then print the URL as invalid. */
        const char *ends = begins_with_password(at) ? URL_ENDS : "/?#" URL_ENDS;
        size_t size = 0;
        for (const char *c = at; !strchr(ends, *c) && strncmp(c, "://", strlen("://")) != 0; c++)
            if (*c == '@')
                size = (size_t)(c - at);
        if (is_secret_userinfo(at, size)) {
            *ret_size = size;
            return at;
        }
    }
    return NULL;
}

const char *secret_find_in_cut_url(const char *text, size_t from, size_t *ret_size)
{
    for (const char *at; (at = find_url_authority(text, from)); from = (size_t)(at - text)) {
        const size_t scheme = strlen("docker://");
        if ((size_t)(at - text) >= scheme && strncmp(at - scheme, "docker://", scheme) == 0)
            continue; /* NAME:TAG follows */
        if (begins_with_password(at)) {
            *ret_size = strcspn(at, SPACES "@);");
            return at;
        }
    }
    return NULL;
}

/* ---- whole values ---- */

bool secret_is_in_value(const char *value)
{
    size_t size;
    return secret_find_in_value(value, 0, &size) || secret_find_in_url(value, 0, &size);
}

static bool is_secret_mask(const char *found, size_t size)
{
    return size == strlen(SECRET_MASK) && strncmp(found, SECRET_MASK, size) == 0;
}

bool secret_is_masked(const char *value)
{
    size_t size;
    for (const char *at = value; (at = secret_find_in_value(value, (size_t)(at - value), &size));
         at += size)
        if (is_secret_mask(at, size))
            return true;
    /* A host or a path must follow, unlike in a command that masks its own output. */
    for (const char *at = value; (at = secret_find_in_url(value, (size_t)(at - value), &size));
         at += size)
        if (is_secret_mask(at, size) && at[size + 1] &&
            (isalnum((unsigned char)at[size + 1]) || strchr("/[$%_:(", at[size + 1])))
            return true;
    return false;
}
