/* SPDX-License-Identifier: MIT */
#include "cli/serve/rebinding.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/text/text.h"

/* Only names that this machine's administrator has chosen are trusted. DNS is never asked, because
 * the other site answers. */

#define BLANKS " \t\r\n"

bool is_loopback_address(const struct sockaddr_storage *address)
{
    if (address->ss_family == AF_INET6)
        return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)address)->sin6_addr);
    return address->ss_family == AF_INET &&
           ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr) >> 24 == 127;
}

static bool is_own_host_name(const char *name)
{
    char own[256] = "";
    gethostname(own, sizeof(own) - 1);
    if (strcasecmp(name, own) == 0)
        return true;
    own[strcspn(own, ".")] = '\0';
    return strcasecmp(name, own) == 0;
}

/* Returns whether the line of /etc/hosts gives the name to a loopback address. It changes the
 * line. */
static bool is_loopback_name_in_line(char *line, const char *name)
{
    char *rest = NULL;
    line[strcspn(line, "#")] = '\0';
    const char *word = strtok_r(line, BLANKS, &rest);
    if (!word || (strncmp(word, "127.", 4) != 0 && strcmp(word, "::1") != 0))
        return false;
    while ((word = strtok_r(NULL, BLANKS, &rest)))
        if (strcasecmp(word, name) == 0)
            return true;
    return false;
}

static bool is_loopback_name_in_hosts_file(const char *name)
{
    FILE *file = fopen("/etc/hosts", "re");
    if (!file)
        return false;
    _cleanup_free_ char *line = NULL;
    size_t capacity = 0;
    bool is_found = false;
    while (!is_found && getline(&line, &capacity, file) > 0)
        is_found = is_loopback_name_in_line(line, name);
    fclose(file);
    return is_found;
}

bool is_from_other_site(int socket, const char *host)
{
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof(own);
    getsockname(socket, (struct sockaddr *)&own, &size);
    const bool is_address = *host == '[' || !host[strspn(host, "0123456789.")];
    if (!is_loopback_address(&own) || is_address)
        return false;
    const size_t length = strlen(host);
    _cleanup_free_ char *name = or_exit(strndup(host, length - (host[length - 1] == '.')));
    return strcasecmp(name, "localhost") != 0 && !is_own_host_name(name) &&
           !is_loopback_name_in_hosts_file(name);
}
