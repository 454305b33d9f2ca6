/* SPDX-License-Identifier: MIT */
#include "lib/session/this_machine.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"

struct address {
    int family;
    uint8_t bytes[sizeof(struct in6_addr)];
};

static bool parse_address(const char *text, struct address *ret)
{
    *ret = (struct address){.family = AF_INET};
    if (inet_pton(AF_INET, text, ret->bytes) == 1)
        return true;
    ret->family = AF_INET6;
    return inet_pton(AF_INET6, text, ret->bytes) == 1;
}

static bool has_address(const struct sockaddr *own, const struct address *a)
{
    if (!own || own->sa_family != a->family)
        return false;
    return a->family == AF_INET
               ? memcmp(&((const struct sockaddr_in *)(const void *)own)->sin_addr, a->bytes,
                        sizeof(struct in_addr)) == 0
               : memcmp(&((const struct sockaddr_in6 *)(const void *)own)->sin6_addr, a->bytes,
                        sizeof(struct in6_addr)) == 0;
}

static bool is_own_address(const struct address *a)
{
    struct ifaddrs *all = NULL;
    bool found = a->family == AF_INET && a->bytes[0] == 127;
    if (!found && getifaddrs(&all) == 0) {
        for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next)
            found = has_address(i->ifa_addr, a);
        freeifaddrs(all);
    }
    return found;
}

/* Returns whether the name is the machine's full name, which it looks up like `hostname --fqdn`. */
static bool is_full_name(const char *name, const char *host)
{
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    if (getaddrinfo(host, NULL, &hints, &found) != 0)
        return false;
    const bool is_same = found->ai_canonname && text_equal(found->ai_canonname, name);
    freeaddrinfo(found);
    return is_same;
}

bool is_this_machine(const char *name)
{
    struct address address;
    char host[256] = "";
    if (!name || !*name || text_equal(name, ".") || text_equal(name, "localhost"))
        return true;
    if (parse_address(name, &address))
        return is_own_address(&address);
    if (gethostname(host, sizeof(host) - 1) < 0)
        return false;
    if (text_equal(name, host))
        return true;
    host[strcspn(host, ".")] = '\0';
    if (text_equal(name, host))
        return true;
    /* The name service may answer slowly, so ask it only about a name that begins with the
     * machine's name. */
    const size_t length = strlen(host);
    return strncasecmp(name, host, length) == 0 && name[length] == '.' && is_full_name(name, host);
}
