/* SPDX-License-Identifier: MIT */
#include "agent/by_hand.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "agent/address.h"
#include "agent/process_find.h"
#include "base/macro.h"
#include "base/paths.h"
#include "base/quote.h"

static int find_address_stop(const char *address, struct buffer *command)
{
    struct ifaddrs *all;

    if (getifaddrs(&all) < 0)
        return BY_HAND_UNKNOWN;
    const struct ifaddrs *link = address_find_link(all, address);
    if (link)
        buffer_printf(command, "ip address delete %.*s/%u dev %s", (int)strcspn(address, "/"),
                      address, address_prefix_length(link), shell_escaped(link->ifa_name));
    freeifaddrs(all);
    return link ? BY_HAND_COMMAND : BY_HAND_NOTHING;
}

/* Signals what the stop of a "Generic Application" would: its process group, unless StopMode says
 * otherwise. */
static int find_process_stop(const char *ocf_path, const char *scratch, const char *resource_id,
                             const struct definition *d, struct buffer *command)
{
    _cleanup_(process_search_fini) struct process_search s = {
        .ocf_path = strdup(ocf_path ? ocf_path : DEFAULT_OCF_PATH),
        .scratch = strdup(scratch),
        .resource_id = strdup(resource_id),
        .agent = strdup(d->agent + strlen("ocf:")),
        .pidfd = -1};
    int r = s.ocf_path && s.scratch && s.resource_id && s.agent ? 0 : -ENOMEM;

    for (size_t i = 0; i < d->parameters.count && r == 0; i++)
        r = parameters_add(&s.parameters, d->parameters.items[i].name,
                           d->parameters.items[i].value);
    if (r < 0)
        return r;
    process_search_run(&s);
    const bool is_application = strcmp(s.agent, "clusport:generic-application") == 0;
    if (s.pidfd < 0 || s.is_guess)
        return is_application ? BY_HAND_NOTHING : BY_HAND_UNKNOWN;
    const char *signal = parameters_find(&d->parameters, "stop_signal"),
               *mode = parameters_find(&d->parameters, "stop_mode");
    const bool is_group =
        is_application && getpgid(s.pid) == s.pid && !(mode && strcasecmp(mode, "main") == 0);
    if (signal && strncasecmp(signal, "SIG", 3) == 0)
        signal += 3;
    buffer_printf(command, "kill -s %s %s%d", shell_escaped(signal ? signal : "TERM"),
                  is_group ? "-- -" : "", (int)s.pid);
    return BY_HAND_COMMAND;
}

int by_hand_find_stop(const char *ocf_path, const char *scratch, const char *resource_id,
                      const struct definition *d, struct buffer *command)
{
    const struct parameters *p = &d->parameters;
    const char *address = parameters_find(p, "ip"), *directory = parameters_find(p, "directory");
    int r = BY_HAND_COMMAND;

    if (strncmp(d->agent, "systemd:", 8) == 0) {
        const char *unit = d->agent[8] ? d->agent + 8 : parameters_find(p, "unit");
        buffer_printf(command, "systemctl stop %s", shell_escaped(unit ? unit : ""));
    } else if (strncmp(d->agent, "ocf:", 4) != 0) {
        r = BY_HAND_UNKNOWN;
    } else if (address && address_is_set_by(d->agent)) {
        r = find_address_stop(address, command);
    } else if (directory && parameters_find(p, "device")) {
        buffer_printf(command, "umount %s", shell_escaped(directory));
    } else {
        r = find_process_stop(ocf_path, scratch, resource_id, d, command);
    }
    return buffer_append(command, "", 1) < 0 ? -ENOMEM : r;
}
