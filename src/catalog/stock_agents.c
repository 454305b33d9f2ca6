/* SPDX-License-Identifier: MIT */
#include "catalog/stock_agents.h"

#include <string.h>

#include "base/macro.h"

#define NO_ADDRESS "this machine does not have the address "

static const struct stock_agent stock_agents[] = {
    {"clusport:ip-address", .has_no_daemon = true},
    {"heartbeat:anything", .monitors_process = true, .files = {{"binfile", NULL}},
     .start_needs = "binfile"},
    {"heartbeat:apache", .monitors_process = true,
     .files = {{"httpd", "/usr/sbin/apache2"}, {"configfile", "/etc/apache2/apache2.conf"}}},
    {"heartbeat:asterisk", .monitors_process = true,
     .files = {{"binary", NULL}, {"config", "/etc/asterisk/asterisk.conf"}}},
    {"heartbeat:dhcpd", .monitors_process = true, .files = {{"binary", NULL}, {"config", NULL}}},
    {"heartbeat:dovecot", .monitors_process = true,
     .files = {{"binary", "/usr/sbin/dovecot"}, {"config_file", NULL}}},
    {"heartbeat:Dummy", .missing = {"", "state", " is gone"}},
    {"heartbeat:exportfs", .missing = {"", "directory", " is not exported"}},
    {"heartbeat:Filesystem", .missing = {"", "directory", " is not mounted"},
     .provides = "directory", .start_needs = "directory"},
    {"heartbeat:galera", .monitors_process = true, .replication = REPLICATION_GUARDED,
     .majority = MAJORITY_OF_JOINED,
     .files = {{"binary", "/usr/bin/mysqld_safe"}, {"config", "/etc/mysql/my.cnf"}}},
    {"heartbeat:garbd", .monitors_process = true, .majority = MAJORITY_ARBITRATOR},
    {"heartbeat:IPaddr", .has_no_daemon = true, .missing = {NO_ADDRESS, "ip", ""}},
    {"heartbeat:IPaddr2", .has_no_daemon = true, .missing = {NO_ADDRESS, "ip", ""}},
    {"heartbeat:IPsrcaddr", .missing = {"this machine does not send from ", "ipaddress", ""}},
    {"heartbeat:IPv6addr", .has_no_daemon = true, .missing = {NO_ADDRESS, "ipv6addr", ""}},
    {"heartbeat:LVM-activate", .missing = {"the volume group ", "vgname", " is not active"}},
    {"heartbeat:mariadb", .monitors_process = true, .late_decision = LATE_ELECTION,
     .replication = REPLICATION_HIDDEN,
     .files = {{"binary", "/usr/bin/mysqld_safe"}, {"config", "/etc/mysql/my.cnf"}}},
    {"heartbeat:mysql", .monitors_process = true, .replication = REPLICATION_MYSQL,
     .files = {{"binary", "/usr/bin/mysqld_safe"}, {"config", "/etc/mysql/my.cnf"}}},
    {"heartbeat:named", .monitors_process = true,
     .files = {{"named", "/usr/sbin/named"}, {"named_config", NULL}}},
    {"heartbeat:nginx", .monitors_process = true,
     .files = {{"httpd", "/usr/sbin/nginx"}, {"configfile", "/etc/nginx/nginx.conf"}}},
    {"heartbeat:pgsql", .monitors_process = true, .late_decision = LATE_ASYNC_ELECTION,
     .replication = REPLICATION_PGSQL, .files = {{"pgctl", "/usr/bin/pg_ctl"}, {"config", NULL}}},
    {"heartbeat:pgsqlms", .replication = REPLICATION_PAF},
    {"heartbeat:pound", .monitors_process = true, .files = {{"binary", NULL}, {"config", NULL}}},
    {"heartbeat:proftpd", .monitors_process = true,
     .files = {{"binary", "/usr/sbin/proftpd"}, {"conffile", "/etc/proftpd.conf"}}},
    {"heartbeat:redis", .monitors_process = true, .replication = REPLICATION_HIDDEN,
     .files = {{"bin", "/usr/bin/redis-server"}, {"config", "/etc/redis/redis.conf"}}},
    {"heartbeat:Route", .missing = {"there is no route to ", "destination", ""}},
    {"heartbeat:SAPHana", .replication = REPLICATION_HANA},
    {"heartbeat:SAPHanaController", .replication = REPLICATION_HANA},
    {"heartbeat:SendArp", .has_no_daemon = true},
    {"heartbeat:slapd", .monitors_process = true,
     .files = {{"slapd", "/usr/sbin/slapd"}, {"config", NULL}}},
    {"heartbeat:squid", .monitors_process = true},
    {"heartbeat:Squid", .monitors_process = true,
     .files = {{"squid_exe", NULL}, {"squid_conf", NULL}}},
    {"heartbeat:Stateful", .replication = REPLICATION_NONE},
    {"heartbeat:symlink", .provides = "link"},
    {"heartbeat:valkey", .monitors_process = true, .replication = REPLICATION_HIDDEN,
     .files = {{"bin", "/usr/bin/valkey-server"}, {"config", "/etc/valkey/valkey.conf"}}},
    {"heartbeat:varnish", .monitors_process = true, .files = {{"config", NULL}}},
    {"heartbeat:VirtualDomain", .files = {{"config", NULL}}},
    {"heartbeat:vsftpd", .monitors_process = true,
     .files = {{"binpath", "/usr/sbin/vsftpd"}, {"conffile", "/etc/vsftpd/vsftpd.conf"}}},
    {"heartbeat:zabbixserver", .monitors_process = true,
     .files = {{"binary", NULL}, {"config", NULL}}},
    {"linbit:drbd", .late_decision = LATE_DISK_STATE, .replication = REPLICATION_DRBD},
    {"mssql:ag", .replication = REPLICATION_GUARDED, .majority = MAJORITY_OF_CONFIGURED},
    {"pacemaker:attribute", .late_decision = LATE_ATTRIBUTE},
    {"pacemaker:Dummy", .missing = {"", "state", " is gone"}},
    {"pacemaker:Stateful", .replication = REPLICATION_NONE},
    {"suse:SAPHana", .replication = REPLICATION_HANA},
    {"suse:SAPHanaController", .replication = REPLICATION_HANA},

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

bool stock_agent_has_provider(const char *agent)
{
    static const char *const prefixes[] = {"ocf:heartbeat:", "ocf:pacemaker:"};

    for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
        if (strncmp(agent, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}
