/* SPDX-License-Identifier: MIT */
#include "catalog/stock_agents.h"

#include <string.h>

#include "base/macro.h"

#define NO_ADDRESS "this machine does not have the address "

static const struct stock_agent stock_agents[] = {
    {"clusport:ip-address", .has_no_daemon = true},
    {"heartbeat:anything", .monitors_process = true},
    {"heartbeat:apache", .monitors_process = true},
    {"heartbeat:asterisk", .monitors_process = true},
    {"heartbeat:dhcpd", .monitors_process = true},
    {"heartbeat:dovecot", .monitors_process = true},
    {"heartbeat:Dummy", .missing = {"", "state", " is gone"}},
    {"heartbeat:exportfs", .missing = {"", "directory", " is not exported"}},
    {"heartbeat:Filesystem", .missing = {"", "directory", " is not mounted"}},
    {"heartbeat:galera", .monitors_process = true},
    {"heartbeat:garbd", .monitors_process = true},
    {"heartbeat:IPaddr", .has_no_daemon = true, .missing = {NO_ADDRESS, "ip", ""}},
    {"heartbeat:IPaddr2", .has_no_daemon = true, .missing = {NO_ADDRESS, "ip", ""}},
    {"heartbeat:IPsrcaddr", .missing = {"this machine does not send from ", "ipaddress", ""}},
    {"heartbeat:IPv6addr", .has_no_daemon = true, .missing = {NO_ADDRESS, "ipv6addr", ""}},
    {"heartbeat:LVM-activate", .missing = {"the volume group ", "vgname", " is not active"}},
    {"heartbeat:mariadb", .monitors_process = true, .late_decision = LATE_ELECTION},
    {"heartbeat:mysql", .monitors_process = true},
    {"heartbeat:named", .monitors_process = true},
    {"heartbeat:nginx", .monitors_process = true},
    {"heartbeat:pgsql", .monitors_process = true, .late_decision = LATE_ASYNC_ELECTION},
    {"heartbeat:pound", .monitors_process = true},
    {"heartbeat:proftpd", .monitors_process = true},
    {"heartbeat:redis", .monitors_process = true},
    {"heartbeat:Route", .missing = {"there is no route to ", "destination", ""}},
    {"heartbeat:SendArp", .has_no_daemon = true},
    {"heartbeat:slapd", .monitors_process = true},
    {"heartbeat:squid", .monitors_process = true},
    {"heartbeat:Squid", .monitors_process = true},
    {"heartbeat:varnish", .monitors_process = true},
    {"heartbeat:vsftpd", .monitors_process = true},
    {"heartbeat:zabbixserver", .monitors_process = true},
    {"linbit:drbd", .late_decision = LATE_DISK_STATE},
    {"pacemaker:attribute", .late_decision = LATE_ATTRIBUTE},
    {"pacemaker:Dummy", .missing = {"", "state", " is gone"}},

    {"external/drac5", .hosts_parameter = "hostname"},
    {"external/ibmrsa", .hosts_parameter = "hostname"},
    {"external/ipmi", .hosts_parameter = "hostname"},
    {"external/riloe", .hosts_parameter = "hostlist"},
    {"external/ssh", .hosts_parameter = "hostlist"},
    {"external/kdumpcheck", .fence_method = FENCE_KDUMP},
    {"external/sbd", .fence_method = FENCE_SBD_DISK},
    {"fence_kdump", .fence_method = FENCE_KDUMP},
    {"fence_mpath", .fence_method = FENCE_STORAGE},
    {"fence_sbd", .fence_method = FENCE_SBD_DISK},
    {"fence_scsi", .fence_method = FENCE_STORAGE},
    {"fence_watchdog", .fence_method = FENCE_WATCHDOG},
};

const struct stock_agent *stock_agent_find(const char *name)
{
    static const struct stock_agent unknown = {0};

    for (size_t i = 0; i < ARRAY_SIZE(stock_agents); i++)
        if (strcmp(stock_agents[i].name, name) == 0)
            return &stock_agents[i];
    return &unknown;
}
