/* SPDX-License-Identifier: MIT */
#include "lib/session/addresses.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/file_text.h"
#include "base/macro.h"
#include "base/text.h"
#include "windows/last_error.h"

#define MAX_ADDRESSES 256
#define MAX_HOST_NAME 253
#define DEFAULT_CLUSTERS_FILE "/etc/clusport/clusters"
#define MAX_CLUSTERS_FILE (1u << 20)

/* ---- lists ---- */

void address_list_fini(struct address_list *l)
{
    free(l->items);
    *l = (struct address_list){0};
}

bool address_list_has(const struct address_list *l, const char *path)
{
    for (size_t i = 0; i < l->count; i++)
        if (strcmp(l->items[i].path, path) == 0)
            return true;
    return false;
}

int address_list_add(struct address_list *l, const char *path, const char *host)
{
    if (l->count == MAX_ADDRESSES || address_list_has(l, path))
        return 0;
    struct service_address *items = reallocarray(l->items, l->count + 1, sizeof(*items));
    if (!items)
        return -ENOMEM;
    l->items = items;
    struct service_address *a = &items[l->count++];
    snprintf(a->path, sizeof(a->path), "%s", path);
    snprintf(a->host, sizeof(a->host), "%s", host);
    return 0;
}

int address_list_add_all(struct address_list *l, const struct address_list *from)
{
    int r = 0;
    for (size_t i = 0; i < from->count && r == 0; i++)
        r = address_list_add(l, from->items[i].path, from->items[i].host);
    return r;
}

int address_list_add_sockets(struct address_list *l, const char *paths)
{
    _cleanup_free_ char *copy = strdup(paths);
    char *rest = NULL;
    if (!copy)
        return -ENOMEM;
    for (char *path = strtok_r(copy, ":", &rest); path; path = strtok_r(NULL, ":", &rest))
        if (address_list_add(l, path, "") < 0)
            return -ENOMEM;
    return 0;
}

/* ---- hosts ---- */

static bool parse_port_number(const char *text, uint16_t *ret)
{
    const size_t digits = strspn(text, "0123456789");
    const unsigned long port = digits <= 5 && !text[digits] ? strtoul(text, NULL, 10) : 0;
    *ret = (uint16_t)port;
    return port > 0 && port <= UINT16_MAX;
}

/* Converts a host name to lower case. Returns false if it has a character that means something in a
 * principal, or that DNS does not have. */
static bool normalize_host_name(char *host)
{
    for (char *c = host; *c; c++)
        if (*c >= 'A' && *c <= 'Z')
            *c += 'a' - 'A';
    return *host && *host != '.' && !host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789._-")];
}

bool host_and_port_parse(const char *text, uint16_t default_port, struct host_and_port *ret)
{
    struct in6_addr ipv6;
    const bool has_brackets = *text == '[';
    const bool is_ipv6 = has_brackets || strchr(text, ':') != strrchr(text, ':');
    const char *host = text + has_brackets;
    const size_t length = strcspn(host, is_ipv6 ? "]" : ":");
    if (length > MAX_HOST_NAME || has_brackets != (host[length] == ']'))
        return false;
    const char *rest = host + length + has_brackets;
    *ret = (struct host_and_port){.port = default_port};
    memcpy(ret->host, host, length);
    if (*rest && (*rest != ':' || !parse_port_number(rest + 1, &ret->port)))
        return false;
    return is_ipv6 ? inet_pton(AF_INET6, ret->host, &ipv6) == 1 : normalize_host_name(ret->host);
}

int address_list_add_host(struct address_list *l, const struct host_and_port *h, const char *host)
{
    char path[sizeof(l->items->path)];
    snprintf(path, sizeof(path), strchr(h->host, ':') ? "[%s]:%u" : "%s:%u", h->host, h->port);
    return address_list_add(l, path, host);
}

/* ---- the file of clusters: lines of "NAME NODE[:PORT]... # comment" ---- */

const char *clusters_file_path(void)
{
    const char *path = secure_getenv("CLUSPORT_CLUSTERS_FILE");
    return path && *path ? path : DEFAULT_CLUSTERS_FILE;
}

static int load_clusters_file(const char *path, char **ret)
{
    _cleanup_(buffer_fini) struct buffer bytes = {0};
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    char chunk[1024];
    if (fd < 0)
        return -errno;
    for (ssize_t n; (n = read(fd, chunk, sizeof(chunk))) != 0;) {
        if (n < 0)
            return -errno;
        if (bytes.size > MAX_CLUSTERS_FILE)
            return -EFBIG;
        buffer_append(&bytes, chunk, (size_t)n);
    }
    return buffer_failed(&bytes) ? -ENOMEM : file_text_decode(bytes.data, bytes.size, ret);
}

/* Replaces the byte order marks, and the no-break and zero-width spaces, that editors and web pages
 * leave in a text. */
static void blank_invisible_characters(char *text)
{
    static const char *const invisible[] = {"\xef\xbb\xbf", "\xc2\xa0", "\xe2\x80\x8b"};
    for (size_t i = 0; i < ARRAY_SIZE(invisible); i++)
        for (char *at = text; (at = strstr(at, invisible[i]));)
            memset(at, ' ', strlen(invisible[i]));
}

static uint32_t read_clusters_line(char *line, unsigned number, const struct host_and_port *cluster,
                                   struct address_list *nodes)
{
    static const char separators[] = " \t,";
    char *rest = NULL;
    line[strcspn(line, "#")] = '\0';
    char *word = strtok_r(line, separators, &rest);
    if (!word)
        return 0;
    const size_t length = strcspn(word, ":=");
    if (length != strlen(cluster->host) || strncasecmp(word, cluster->host, length) != 0)
        return 0;
    word = word[length] ? NULL : strtok_r(NULL, separators, &rest);
    if (!word) {
        reason_printf("%s, line %u: write the cluster's name and its nodes with spaces between "
                      "them, as in 'shop node1 node2'",
                      clusters_file_path(), number);
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    for (; word; word = strtok_r(NULL, separators, &rest)) {
        struct host_and_port node;
        if (!host_and_port_parse(word, cluster->port, &node)) {
            reason_printf(
                "%s, line %u: '%s' is not a host name or address; write a node as 'node1', "
                "'10.0.0.1:12588' or '[2001:db8::1]:12588'",
                clusters_file_path(), number, word);
            return ERR_RPC_S_SERVER_UNAVAILABLE;
        }
        if (address_list_add_host(nodes, &node, cluster->host) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return 0;
}

uint32_t clusters_file_read(const struct host_and_port *cluster, struct address_list *nodes)
{
    _cleanup_free_ char *text = NULL;
    const int r = load_clusters_file(clusters_file_path(), &text);
    if (r == -ENOENT)
        return 0;
    if (r == -ENOMEM || r == -EMFILE || r == -ENFILE)
        return error_from_errno(r);
    if (r < 0) {
        reason_printf("%s cannot be read: %s", clusters_file_path(),
                      r == -EILSEQ ? "it is not text; save it as UTF-8" : strerror(-r));
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    char *line = text;
    INVARIANT(line);
    text_make_utf8(line);
    blank_invisible_characters(line);
    uint32_t error = 0;
    for (unsigned number = 1; *line && error == 0; number++) {
        char *end = line + strcspn(line, "\r\n");
        char *next = end + (strncmp(end, "\r\n", 2) == 0 ? 2 : *end != '\0');
        *end = '\0';
        error = read_clusters_line(line, number, cluster, nodes);
        line = next;
    }
    return error;
}
