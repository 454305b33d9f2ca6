/* SPDX-License-Identifier: MIT */
#include "cli/serve/target.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
/* RFC 3986 allows these in the name of a host. */
#define NAME_CHARACTERS                                                                            \
    DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._~%!$&'()*+,;="

struct host_headers {
    const char *value;
    int count;
    bool has_malformed_name;
};

static enum MHD_Result on_request_header(void *argument, enum MHD_ValueKind kind, const char *name,
                                         const char *value)
{
    struct host_headers *h = argument;
    h->has_malformed_name |= strpbrk(name, " \t") != NULL;
    if (strcasecmp(name, "Host") == 0) {
        h->value = value ? value : "";
        h->count++;
    }
    return MHD_YES;
}

/* Reads HOST or HOST:PORT into t->host. Returns the rest of the text, or NULL if it begins with
 * neither. */
static const char *take_authority(const char *text, struct target *t)
{
    size_t length = strspn(text, NAME_CHARACTERS);
    if (*text == '[') {
        length = 1 + strspn(text + 1, NAME_CHARACTERS ":");
        if (length == 1 || text[length++] != ']')
            return NULL;
    }
    if (length >= sizeof(t->host))
        return NULL;
    memcpy(t->host, text, length);
    t->host[length] = '\0';
    const char *rest = text + length;
    return *rest == ':' ? rest + 1 + strspn(rest + 1, DIGITS) : rest;
}

const char *target_read(struct MHD_Connection *connection, const char *url, const char *version,
                        struct target *ret)
{
    struct host_headers h = {.value = ""};
    struct target t = {.path = url, .needs_tls = strncasecmp(url, "https://", 8) == 0};
    MHD_get_connection_values(connection, MHD_HEADER_KIND, on_request_header, &h);
    if (h.has_malformed_name)
        return "a header name must not contain spaces";
    if (h.count > 1 || (h.count == 0 && strcmp(version, MHD_HTTP_VERSION_1_0) != 0))
        return "a request must have exactly one Host header";
    const char *rest = take_authority(h.value, &t);
    if (!rest || rest[strspn(rest, " \t")])
        return "the Host header must be HOST or HOST:PORT";

    /* The host of an absolute address takes the place of the header's. */
    if (t.needs_tls || strncasecmp(url, "http://", 7) == 0) {
        rest = take_authority(strchr(url, ':') + strlen("://"), &t);
        if (!rest || !*t.host || (*rest && *rest != '/'))
            return "an absolute address must begin with http://HOST/ or http://HOST:PORT/";
        t.path = *rest ? rest : "/";
    }
    *ret = t;
    return NULL;
}
