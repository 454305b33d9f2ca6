/* SPDX-License-Identifier: MIT */
#include "agent/address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdint.h>
#include <string.h>

bool address_is_set_by(const char *agent)
{
    return strcasestr(agent, "addr") != NULL;
}

bool address_link_works(const struct ifaddrs *link)
{
    return (link->ifa_flags & IFF_UP) && (link->ifa_flags & IFF_RUNNING);
}

static size_t size_of_address(int family)
{
    return family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
}

static const uint8_t *bytes_of_address(const struct sockaddr *a, int family)
{
    return family == AF_INET ? (const uint8_t *)&((const struct sockaddr_in *)a)->sin_addr
                             : (const uint8_t *)&((const struct sockaddr_in6 *)a)->sin6_addr;
}

/* Returns whether the entry's address equals `text` in the bits of the mask, or in all bits if that
 * is NULL. */
static bool address_matches(const struct ifaddrs *a, const char *text, const struct sockaddr *mask)
{
    const int family = a->ifa_addr ? a->ifa_addr->sa_family : AF_UNSPEC;
    const size_t length = strcspn(text, "/");
    char address[INET6_ADDRSTRLEN];
    uint8_t wanted[16];

    if ((family != AF_INET && family != AF_INET6) || length >= sizeof(address))
        return false;
    memcpy(address, text, length);
    address[length] = '\0';
    if (inet_pton(family, address, wanted) != 1)
        return false;
    for (size_t i = 0; i < size_of_address(family); i++)
        if ((bytes_of_address(a->ifa_addr, family)[i] ^ wanted[i]) &
            (mask ? bytes_of_address(mask, family)[i] : 0xFF))
            return false;
    return true;
}

bool address_equals(const struct ifaddrs *a, const char *address)
{
    return address_matches(a, address, NULL);
}

unsigned address_prefix_length(const struct ifaddrs *a)
{
    const int family = a->ifa_addr->sa_family;
    unsigned bits = 0;

    for (size_t i = 0; i < size_of_address(family); i++)
        bits += (unsigned)__builtin_popcount(bytes_of_address(a->ifa_netmask, family)[i]);
    return bits;
}

const struct ifaddrs *address_find_link(const struct ifaddrs *all, const char *address)
{
    const struct ifaddrs *found = NULL;

    for (const struct ifaddrs *a = all; a; a = a->ifa_next)
        if (address_equals(a, address) && (!found || address_link_works(a)))
            found = a;
    return found;
}

/* An old form of the parameter has a label behind the link's name, as in "eth0:1". */
static bool is_link_named(const struct ifaddrs *a, const char *device)
{
    const size_t length = strcspn(device, ":");

    return strcspn(a->ifa_name, ":") == length && strncmp(a->ifa_name, device, length) == 0;
}

const struct ifaddrs *address_choose_link(const struct ifaddrs *all, const char *address,
                                          const char *device)
{
    const struct ifaddrs *found = NULL;

    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        const bool fits = device && *device ? is_link_named(a, device)
                                            : address_matches(a, address, a->ifa_netmask);
        if (fits && (!found || address_link_works(a)))
            found = a;
    }
    return found;
}
