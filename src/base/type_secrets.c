/* SPDX-License-Identifier: MIT */
#include "base/type_secrets.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/edit_distance.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/secret_name.h"

/* ---- words, which may be misspelt ---- */

bool type_word_resembles(const char *written, const char *word)
{
    return edit_distance(written, word) <= (strlen(word) > 5 ? 2 : 1);
}

static bool is_one_of_words(const json_t *value, const char *const *words)
{
    for (; json_is_string(value) && *words; words++)
        if (strcasecmp(json_string_value(value), *words) == 0)
            return true;
    return false;
}

bool type_value_is_false(const json_t *value)
{
    static const char *const words[] = {"", "0", "false", "no", "off", NULL};
    if (json_is_integer(value))
        return json_integer_value(value) == 0;
    return is_one_of_words(value, words) || json_is_false(value) || json_is_null(value);
}

bool type_value_is_true_word(const json_t *value)
{
    static const char *const words[] = {"1", "true", "yes", "on", NULL};
    return is_one_of_words(value, words);
}

/* Returns whether a key is "secret" or "secrets", perhaps with a typo. Authors also have keys of
 * their own: comments such as "_secret", and words with another meaning. */
bool type_key_is_secret(const char *key)
{
    static const char *const others[] = {"secur", "socket", "street", "no", "x-"};
    key += strspn(key, " ");
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        if (strncasecmp(key, others[i], strlen(others[i])) == 0)
            return false;
    return isalpha((unsigned char)*key) &&
           (type_word_resembles(key, "secret") || type_word_resembles(key, "secrets"));
}

/* ---- secrets ---- */

static int add_secret_name(const char *name, struct map *names)
{
    return *name && !map_get(names, name) ? map_put(names, name, names) : 0;
}

static int add_secret_names(const json_t *value, struct map *names)
{
    const char *name = json_string_value(value);
    int r = name ? add_secret_name(name, names) : 0;
    for (size_t i = 0; r == 0 && i < json_array_size(value); i++)
        r = add_secret_names(json_array_get(value, i), names);
    return r;
}

/* Adds the names of all secrets in a value. is_marked: an object around the value is marked as
 * secret. */
static int find_secrets(json_t *value, bool is_marked, struct map *names)
{
    const char *key;
    json_t *item;
    int r = 0;

    for (size_t i = 0; r == 0 && i < json_array_size(value); i++)
        r = find_secrets(json_array_get(value, i), is_marked, names);
    json_object_foreach (value, key, item) {
        if (!type_key_is_secret(key))
            continue;
        /* Beside the list of properties a text names one of them, or is a comment. */
        const bool is_name = json_object_get(value, "properties") && json_is_string(item) &&
                             !type_value_is_true_word(item);
        is_marked |= !json_is_array(item) && !is_name && !type_value_is_false(item);
        r = r == 0 ? add_secret_names(item, names) : r;
    }
    json_object_foreach (value, key, item) {
        if (r == 0 && is_marked &&
            (type_word_resembles(key, "name") || type_word_resembles(key, "parameter")))
            r = add_secret_names(item, names);
        if (r == 0)
            r = find_secrets(item, is_marked, names);
    }
    return r;
}

/* A property and its parameter have the same value, so one's secrecy passes to the other. */
static int add_secret_partners(const json_t *properties, struct map *names)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < json_array_size(properties); i++) {
        const char *name = json_text_field(json_array_get(properties, i), "name");
        const char *parameter = json_text_field(json_array_get(properties, i), "parameter");
        if (type_secrets_have(names, name) != type_secrets_have(names, parameter))
            r = add_secret_name(type_secrets_have(names, name) ? parameter : name, names);
    }
    return r;
}

struct map *type_secrets_read(const json_t *definition)
{
    _cleanup_(map_destroyp) struct map *names = map_create();
    if (!names || find_secrets((json_t *)definition, false, names) < 0)
        return NULL;
    size_t before;
    do { /* several properties may have one parameter */
        before = map_count(names);
        if (add_secret_partners(json_object_get(definition, "properties"), names) < 0)
            return NULL;
    } while (map_count(names) > before);
    return TAKE_PTR(names);
}

bool type_secrets_have(const struct map *secrets, const char *name)
{
    return name_is_secret(name) || map_get(secrets, name);
}

/* ---- command lines ---- */

/* These parameters hold a command line, free options for a program, or a connection string that is
 * no URL. They come from the metadata of resource-agents, Pacemaker and PAF. URLs and the options
 * of a mount or an NFS export are left out, because secret_value.h finds their passwords. */
static const struct {
    const char *agent, *parameters[7]; /* the last one is NULL */
} stock_commands[] = {
    {"ocf:heartbeat:anything", {"cmdline_options", "monitor_hook"}},
    {"ocf:heartbeat:apache", {"options"}},
    {"ocf:heartbeat:asterisk", {"additional_parameters"}},
    {"ocf:heartbeat:ClusterMon", {"extra_options"}},
    {"ocf:heartbeat:clvm", {"daemon_options"}},
    {"ocf:heartbeat:corosync-qnetd", {"qnetd_opts"}},
    {"ocf:heartbeat:dnsupdate", {"nsupdate_opts"}},
    {"ocf:heartbeat:docker", {"run_opts", "run_cmd", "monitor_cmd"}},
    {"ocf:heartbeat:dovecot", {"parameters"}},
    {"ocf:heartbeat:eDir88", {"eDir_jvm_options"}},
    {"ocf:heartbeat:fio", {"args"}},
    {"ocf:heartbeat:galera", {"additional_parameters"}},
    {"ocf:heartbeat:garbd", {"options"}},
    {"ocf:heartbeat:gcp-ilb", {"log_cmd", "log_params", "log_end_params"}},
    {"ocf:heartbeat:ibmmq", {"strmqm_opts", "monitor_program"}},
    {"ocf:heartbeat:IPaddr2", {"send_arp_opts"}},
    {"ocf:heartbeat:iSCSILogicalUnit", {"additional_parameters", "tgt_bsopts"}},
    {"ocf:heartbeat:iSCSITarget", {"additional_parameters"}},
    {"ocf:heartbeat:jboss", {"java_opts", "run_command", "run_opts", "shutdown_opts"}},
    {"ocf:heartbeat:kamailio", {"extra_options"}},
    {"ocf:heartbeat:mariadb", {"additional_parameters"}},
    {"ocf:heartbeat:mysql", {"additional_parameters"}},
    {"ocf:heartbeat:mysql-proxy", {"parameters"}},
    {"ocf:heartbeat:named", {"named_options", "rndc_options", "host_options"}},
    {"ocf:heartbeat:nfsnotify", {"notify_args"}},
    {"ocf:heartbeat:nfsserver", {"nfsd_args"}},
    {"ocf:heartbeat:nginx", {"options", "external_monitor30_cmd"}},
    {"ocf:heartbeat:pgagent", {"connection_string", "options"}},
    {"ocf:heartbeat:pgsql",
     {"start_opt", "ctl_opt", "restore_command", "archive_cleanup_command", "recovery_end_command",
      "primary_conninfo_opt"}},
    {"ocf:heartbeat:pgsqlms", {"start_opts"}},
    {"ocf:heartbeat:podman", {"run_opts", "run_cmd", "monitor_cmd"}},
    {"ocf:heartbeat:podman-etcd", {"run_opts", "run_cmd", "run_cmd_opts", "monitor_cmd"}},
    {"ocf:heartbeat:portblock", {"sync_script"}},
    {"ocf:heartbeat:postfix", {"parameters"}},
    {"ocf:heartbeat:rabbitmq-cluster", {"set_policy"}},
    {"ocf:heartbeat:rkt", {"run_opts", "run_cmd", "monitor_cmd"}},
    {"ocf:heartbeat:rsyslog", {"start_opts"}},
    {"ocf:heartbeat:slapd", {"parameters"}},
    {"ocf:heartbeat:smb-share", {"extraopt", "extraopt_list"}},
    {"ocf:heartbeat:Squid", {"squid_opts"}},
    {"ocf:heartbeat:squid", {"squid_opts"}},
    {"ocf:heartbeat:syslog-ng", {"start_opts"}},
    {"ocf:heartbeat:tomcat", {"java_opts", "tomcat_start_opts", "catalina_opts"}},
    {"ocf:heartbeat:VirtualDomain", {"migrate_options"}},
    {"ocf:heartbeat:ZFS", {"importargs"}},
    {"ocf:pacemaker:ClusterMon", {"extra_options"}},
    {"ocf:pacemaker:controld", {"args"}},
    {"ocf:pacemaker:ping", {"options"}},
};

/* Fence agents share a library, in which a parameter has one meaning for all of them. */
static const char *const fence_commands[] = {"ssh_options", "token_script", "exec",
                                             "runonfail",   "runonwarn",    NULL};

const char *const *type_list_stock_commands(const json_t *definition)
{
    static const char *const none[] = {NULL};
    const char *agent = json_text_field(definition, "agent");
    for (size_t i = 0; i < ARRAY_SIZE(stock_commands); i++)
        if (strcmp(stock_commands[i].agent, agent) == 0)
            return stock_commands[i].parameters;
    return strncmp(agent, "stonith:", strlen("stonith:")) == 0 ? fence_commands : none;
}

static bool is_command_name(const char *const *stock, const char *name)
{
    for (; *stock; stock++)
        if (strcasecmp(*stock, name) == 0)
            return true;
    return name_is_command(name);
}

bool type_has_command(const json_t *definition, const char *name)
{
    const char *const *stock = type_list_stock_commands(definition);
    const json_t *properties = json_object_get(definition, "properties");
    for (size_t i = 0; i < json_array_size(properties); i++) {
        const json_t *property = json_array_get(properties, i);
        if (strcasecmp(json_text_field(property, "name"), name) == 0 &&
            is_command_name(stock, json_text_field(property, "parameter")))
            return true;
    }
    return is_command_name(stock, name);
}
