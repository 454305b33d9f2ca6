/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ADDRESS_H
#define AGENT_ADDRESS_H

#include <ifaddrs.h>

/* Relates the address of a resource to the links of this machine, as getifaddrs() lists them. An
 * IPv6 address can be written in several ways, and a mask may follow an address. */

/* Returns whether the agent sets the address in its parameter "ip". Others, such as portblock, only
 * name the address of another resource. */
bool address_is_set_by(const char *agent);

/* Returns whether the link is up and has a carrier. */
bool address_link_works(const struct ifaddrs *link);

/* Returns whether the entry has this address. */
bool address_equals(const struct ifaddrs *a, const char *address);

/* Returns the number of bits in the mask of an entry that has an address. */
unsigned address_prefix_length(const struct ifaddrs *a);

/* Returns the link that has the address, or NULL. */
const struct ifaddrs *address_find_link(const struct ifaddrs *all, const char *address);

/* Returns the link that would get the address: the one named `device`, or without a name one whose
 * subnet includes the address. Prefers a link that works. Returns NULL if there is none. */
const struct ifaddrs *address_choose_link(const struct ifaddrs *all, const char *address,
                                          const char *device);

#endif
