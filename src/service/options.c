/* SPDX-License-Identifier: MIT */
#include "service/options.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/default_name.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/release.h"
#include "base/text.h"
#include "feed/feed.h"
#include "journal/journal.h"

#define SMALLEST_FEED (64u << 10)
#define LARGEST_FEED (1u << 30)
#define LONGEST_NAME 250

enum option_code {
    OPTION_ENGINE = 256,
    OPTION_STATE,
    OPTION_SOCKET,
    OPTION_CLUSTER_NAME,
    OPTION_NODE_NAME,
    OPTION_TYPES,
    OPTION_OCF_PATH,
    OPTION_ADAPTER,
    OPTION_COROSYNC,
    OPTION_NETWORKS,
    OPTION_KEEP_CHANGES,
    OPTION_KEEP_BYTES,
    OPTION_FEED_SIZE,
    OPTION_ADMIN_GROUP,
    OPTION_READ_GROUP,
    OPTION_REMOTE_ACCESS,
    OPTION_REMOTE_USER,
    OPTION_LOG_LEVEL,
    OPTION_PRINT_STATUS,
    OPTION_WHAT_RUNS,
    OPTION_RECOVER,
    OPTION_HELP,
    OPTION_VERSION,
};

static const struct option long_options[] = {
    {"engine", required_argument, NULL, OPTION_ENGINE},
    {"state", required_argument, NULL, OPTION_STATE},
    {"socket", required_argument, NULL, OPTION_SOCKET},
    {"cluster-name", required_argument, NULL, OPTION_CLUSTER_NAME},
    {"node-name", required_argument, NULL, OPTION_NODE_NAME},
    {"types", required_argument, NULL, OPTION_TYPES},
    {"ocf-path", required_argument, NULL, OPTION_OCF_PATH},
    {"adapter", required_argument, NULL, OPTION_ADAPTER},
    {"corosync", required_argument, NULL, OPTION_COROSYNC},
    {"networks", required_argument, NULL, OPTION_NETWORKS},
    {"keep-changes", required_argument, NULL, OPTION_KEEP_CHANGES},
    {"keep-bytes", required_argument, NULL, OPTION_KEEP_BYTES},
    {"feed-size", required_argument, NULL, OPTION_FEED_SIZE},
    {"admin-group", required_argument, NULL, OPTION_ADMIN_GROUP},
    {"read-group", required_argument, NULL, OPTION_READ_GROUP},
    {"remote-access", required_argument, NULL, OPTION_REMOTE_ACCESS},
    {"remote-user", required_argument, NULL, OPTION_REMOTE_USER},
    {"log-level", required_argument, NULL, OPTION_LOG_LEVEL},
    {"print-status", no_argument, NULL, OPTION_PRINT_STATUS},
    {"what-runs", no_argument, NULL, OPTION_WHAT_RUNS},
    {"recover", no_argument, NULL, OPTION_RECOVER},
    {"help", no_argument, NULL, OPTION_HELP},
    {"version", no_argument, NULL, OPTION_VERSION},
    {0},
};

static const char help[] =
    "clusportd: the cluster service of this node. It runs in the foreground.\n"
    "\n"
    "  --engine NAME          embedded: clusportd manages this machine alone (the default);\n"
    "                         pacemaker: use this machine's Pacemaker cluster\n"
    "  --state DIR            state directory (" DEFAULT_STATE_DIR ")\n"
    "  --socket PATH          socket to listen on (" DEFAULT_SOCKET ")\n"
    "  --cluster-name NAME    name of a new cluster (" DEFAULT_CLUSTER_NAME ")\n"
    "  --node-name NAME       name of this node (the host name)\n"
    "  --types PATH           colon-separated directories with resource type definitions\n"
    "  --ocf-path PATH        colon-separated directories with OCF agents\n"
    "  --adapter PROGRAM      Pacemaker adapter (the installed clusport-pacemaker)\n"
    "  --corosync MODULE      replication module (the installed clusport-corosync.so)\n"
    "  --networks PATTERNS    network interface names, with wildcards; a leading '!' excludes\n"
    "  --keep-changes N       keep at most N changes for readers that are behind (1000000)\n"
    "  --keep-bytes N         keep at most N bytes of changes; accepts K, M and G (1G)\n"
    "  --feed-size N          size of the shared ring buffer of changes, a power of two (16M)\n"
    "  --admin-group NAME     group that may change the cluster, like root and the service's user\n"
    "  --read-group NAME      group that may read the cluster; other users may not connect\n"
    "  --remote-access LEVEL  limit for members of these groups who connect through\n"
    "                         clusport-remote: read (the default); operate (start, stop, restart\n"
    "                         and move groups; pause, drain and resume nodes); or all, which\n"
    "                         allows running any program as root on every node\n"
    "  --remote-user NAME     account that clusport-remote runs as (clusport-remote)\n"
    "  --log-level LEVEL      error, warning, info or debug (info)\n"
    "  --print-status         print the stored objects as JSON lines; needs no running service\n"
    "  --what-runs            print the resources that keep running, and how to stop them\n"
    "  --recover              replace a damaged journal with its intact data, and exit\n"
    "  --help, --version\n";

static int report_option_error(const char *option, const char *value, const char *problem)
{
    fprintf(stderr, "clusportd: --%s %s: %s; see clusportd --help\n", option, value, problem);
    return -EINVAL;
}

static int parse_number_option(const char *option, const char *text, uint64_t *ret)
{
    static const char units[] = "KMG";
    char *end;
    errno = 0;
    unsigned long long n = strtoull(text, &end, 10);
    unsigned shift = 0;
    const char *unit = *end ? strchr(units, *end) : NULL;
    if (unit) {
        shift = 10 * (unsigned)(unit - units + 1);
        end++;
    }
    if (errno || end == text || *end || *text == '-' || n > UINT64_MAX >> shift)
        return report_option_error(option, text, "must be a number, such as 1000 or 64M");
    *ret = (uint64_t)n << shift;
    return 0;
}

static int parse_name_option(const char *option, const char *text, const char **ret)
{
    bool is_plain = text_is_utf8(text, strlen(text)) && !strpbrk(text, "\\/");
    for (const char *c = text; *c; c++)
        is_plain = is_plain && (unsigned char)*c >= 0x20 && *c != 0x7f;
    if (!*text || strlen(text) > LONGEST_NAME || !is_plain)
        return report_option_error(option, text,
                                   "must be a name of 1 to 250 characters without / and \\");
    *ret = text;
    return 0;
}

static int parse_path_option(const char *option, const char *text, const char **ret)
{
    if (!*text)
        return report_option_error(option, "''", "must be a path");
    *ret = text;
    return 0;
}

/* Makes relative folders absolute, because agents are executed in "/". */
static int parse_ocf_path(struct options *o, const char *text)
{
    char here[PATH_MAX] = "";
    size_t used = 0;
    for (const char *at = text; *at && used < sizeof(o->absolute_ocf_path);) {
        const size_t length = strcspn(at, ":");
        const bool is_relative = length > 0 && *at != '/';
        if (is_relative && (!getcwd(here, sizeof(here)) || strchr(here, ':')))
            return report_option_error("ocf-path", text, "must have absolute paths here");
        const size_t taken = length + (at[length] == ':');
        used += (size_t)snprintf(o->absolute_ocf_path + used, sizeof(o->absolute_ocf_path) - used,
                                 "%s%s%.*s", is_relative ? here : "", is_relative ? "/" : "",
                                 (int)taken, at);
        at += taken;
    }
    if (*here && used >= sizeof(o->absolute_ocf_path))
        return report_option_error("ocf-path", text, "is too long with relative paths");
    o->ocf_path = *here ? o->absolute_ocf_path : text;
    return 0;
}

static int parse_feed_size(struct options *o, const char *text)
{
    uint64_t size = 0;
    int r = parse_number_option("feed-size", text, &size);
    if (r < 0)
        return r;
    if (size < SMALLEST_FEED || size > LARGEST_FEED || (size & (size - 1)))
        return report_option_error("feed-size", text, "must be a power of two from 64K to 1G");
    o->feed_size = (uint32_t)size;
    return 0;
}

static int parse_log_level(const char *text)
{
    int level = log_level_from_name(text);
    if (level < 0)
        return report_option_error("log-level", text, "must be error, warning, info or debug");
    log_set_level((enum log_level)level);
    return 0;
}

static int parse_keep_changes(struct options *o, const char *text)
{
    int r = parse_number_option("keep-changes", text, &o->keep_changes);
    if (r == 0 && o->keep_changes == 0)
        return report_option_error("keep-changes", text, "must be at least 1");
    return r;
}

static int parse_remote_access(struct options *o, const char *text)
{
    static const char *const levels[] = {
        [ACCESS_READ] = "read", [ACCESS_OPERATE] = "operate", [ACCESS_ALL] = "all"};
    for (size_t i = ACCESS_READ; i < ARRAY_SIZE(levels); i++)
        if (strcmp(text, levels[i]) == 0) {
            o->remote_access = (enum access)i;
            return 0;
        }
    return report_option_error("remote-access", text, "must be read, operate or all");
}

static int parse_service_option(struct options *o, int option, const char *value)
{
    switch (option) {
    case OPTION_ENGINE:
        o->has_chosen_engine = true;
        o->use_pacemaker = strcmp(value, "pacemaker") == 0;
        return o->use_pacemaker || strcmp(value, "embedded") == 0
                   ? 0
                   : report_option_error("engine", value, "must be embedded or pacemaker");
    case OPTION_STATE:
        return parse_path_option("state", value, &o->state_dir);
    case OPTION_SOCKET:
        return parse_path_option("socket", value, &o->socket_path);
    case OPTION_CLUSTER_NAME:
        return parse_name_option("cluster-name", value, &o->cluster_name);
    case OPTION_NODE_NAME:
        return parse_name_option("node-name", value, &o->machine_name);
    case OPTION_TYPES:
        o->types_path = value;
        return 0;
    case OPTION_OCF_PATH:
        return parse_ocf_path(o, value);
    case OPTION_ADAPTER:
        return parse_path_option("adapter", value, &o->adapter);
    case OPTION_COROSYNC:
        return parse_path_option("corosync", value, &o->corosync);
    case OPTION_NETWORKS:
        o->networks = value;
        return 0;
    case OPTION_KEEP_CHANGES:
        return parse_keep_changes(o, value);
    case OPTION_KEEP_BYTES:
        return parse_number_option("keep-bytes", value, &o->keep_bytes);
    case OPTION_FEED_SIZE:
        return parse_feed_size(o, value);
    case OPTION_ADMIN_GROUP:
        o->admin_group = value;
        return 0;
    case OPTION_READ_GROUP:
        o->read_group = value;
        return 0;
    case OPTION_REMOTE_ACCESS:
        return parse_remote_access(o, value);
    case OPTION_REMOTE_USER:
        o->remote_user = value;
        return 0;
    case OPTION_LOG_LEVEL:
        return parse_log_level(value);
    case OPTION_PRINT_STATUS:
        o->print_status = true;
        return 0;
    case OPTION_WHAT_RUNS:
        o->print_running = true;
        return 0;
    case OPTION_RECOVER:
        o->recovers = true;
        return 0;
    case OPTION_HELP:
        fputs(help, stdout);
        return 1;
    case OPTION_VERSION:
        printf("clusportd %s\ncommit %s\nworks with libraries of version %s and later\n", VERSION,
               release_commit, RELEASE_OLDEST);
        return 1;
    default: /* getopt has printed the error */
        fputs("See clusportd --help\n", stderr);
        return -EINVAL;
    }
}

static void options_set_defaults(struct options *o)
{
    if (gethostname(o->host_name, sizeof(o->host_name) - 1) < 0 || !o->host_name[0])
        strcpy(o->host_name, "node");
    memcpy(o->short_host_name, o->host_name, sizeof(o->short_host_name));
    char *dot = strchr(o->short_host_name, '.');
    if (dot && dot != o->short_host_name)
        *dot = '\0';
    o->machine_name = o->short_host_name;
    o->cluster_name = DEFAULT_CLUSTER_NAME;
    o->state_dir = DEFAULT_STATE_DIR;
    o->socket_path = DEFAULT_SOCKET;
    o->remote_access = ACCESS_READ;
    o->keep_changes = JOURNAL_KEEP_CHANGES;
    o->keep_bytes = JOURNAL_KEEP_BYTES;
    o->feed_size = FEED_DEFAULT_SIZE;
}

int options_parse(struct options *o, int argc, char *argv[])
{
    *o = (struct options){0};
    options_set_defaults(o);
    int option;
    while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
        int r = parse_service_option(o, option, optarg);
        if (r != 0)
            return r;
    }
    if (optind < argc) {
        fprintf(stderr, "clusportd: '%s' is not an option; see clusportd --help\n", argv[optind]);
        return -EINVAL;
    }
    snprintf(o->node_name, sizeof(o->node_name), "%s", o->machine_name);
    return 0;
}
