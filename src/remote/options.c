/* SPDX-License-Identifier: MIT */
#include "remote/options.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/log.h"
#include "base/release.h"
#include "kerberos/kerberos.h"
#include "remote/mapper.h"

#define DEFAULT_KEYTAB "/etc/clusport/remote.keytab"
#define DEFAULT_SOCKET "/run/clusport/clusport.sock"
#define DEFAULT_LOGIN_TIMEOUT_S 10
#define MAX_SOCKET_PATH (sizeof((struct sockaddr_un){0}.sun_path) - 1)
#define MAX_LOGIN_TIMEOUT_S 600

static const struct option long_options[] = {
    {"keytab", required_argument, NULL, 'k'},      {"socket", required_argument, NULL, 's'},
    {"address", required_argument, NULL, 'a'},     {"port", required_argument, NULL, 'p'},
    {"mapper-port", required_argument, NULL, 'm'}, {"login-timeout", required_argument, NULL, 't'},
    {"log-level", required_argument, NULL, 'l'},   {"help", no_argument, NULL, 'h'},
    {"version", no_argument, NULL, 'v'},           {0},
};

static const char help[] =
    "usage: clusport-remote [OPTION]...\n"
    "Gives remote users access to this node's cluster service, authenticated by Kerberos.\n"
    "Start it with: systemctl enable --now clusport-remote.socket\n"
    "\n"
    "  --keytab FILE            keytab with the keys of " KERBEROS_SERVICE "/HOST (" DEFAULT_KEYTAB
    ")\n"
    "  --socket PATH            socket of clusportd (" DEFAULT_SOCKET ")\n"
    "  --login-timeout SECONDS  time limit for a client to log in, and for clusportd to admit it "
    "(10)\n"
    "  --log-level LEVEL        error, warning, info or debug (info)\n"
    "  --help, --version\n"
    "\n"
    "Without socket activation:\n"
    "  --address ADDRESS        listen only on this IP address\n"
    "  --port NUMBER            TCP port (12588)\n"
    "  --mapper-port NUMBER     port of the endpoint mapper, or 0 for none (135)\n"
    "\n"
    "Remote users may only read, unless clusportd is started with --remote-access operate or all.\n"
    "With all, a member of its admin group can run any program as root from another machine.\n";

static int parse_option_number(const char *option, const char *text, unsigned least, unsigned most)
{
    char *end;
    const unsigned long n = strtoul(text, &end, 10);

    if (*text >= '0' && *text <= '9' && !*end && n >= least && n <= most)
        return (int)n;
    fprintf(stderr, "clusport-remote: --%s %s: must be a number from %u to %u\n", option, text,
            least, most);
    return -EINVAL;
}

static int apply_remote_option(struct remote_options *o, int option, const char *value)
{
    int n = 0;

    switch (option) {
    case 'k':
        o->keytab = value;
        break;
    case 's':
        o->socket_path = value;
        if (strlen(value) > MAX_SOCKET_PATH) {
            fprintf(stderr, "clusport-remote: --socket: the path may have at most %zu bytes\n",
                    MAX_SOCKET_PATH);
            return -EINVAL;
        }
        break;
    case 'a':
        o->address = value;
        break;
    case 'p':
        n = parse_option_number("port", value, 1, UINT16_MAX);
        o->port = (uint16_t)n;
        break;
    case 'm':
        n = parse_option_number("mapper-port", value, 0, UINT16_MAX);
        o->mapper_port = (uint16_t)n;
        break;
    case 't':
        n = parse_option_number("login-timeout", value, 1, MAX_LOGIN_TIMEOUT_S);
        o->login_timeout_s = (unsigned)n;
        break;
    case 'l':
        n = log_level_from_name(value);
        if (n < 0)
            fprintf(stderr,
                    "clusport-remote: --log-level %s: must be error, warning, info or debug\n",
                    value);
        else
            log_set_level((enum log_level)n);
        break;
    case 'h':
        fputs(help, stdout);
        return 1;
    case 'v':
        printf("clusport-remote %s\ncommit %s\n", VERSION, release_commit);
        return 1;
    default:
        fputs("clusport-remote --help lists the options\n", stderr);
        return -EINVAL;
    }
    return MIN(n, 0);
}

int remote_options_parse(int argc, char **argv, struct remote_options *ret)
{
    struct remote_options o = {.keytab = DEFAULT_KEYTAB,
                               .socket_path = DEFAULT_SOCKET,
                               .port = KERBEROS_PORT,
                               .mapper_port = MAPPER_PORT,
                               .login_timeout_s = DEFAULT_LOGIN_TIMEOUT_S};

    for (int option; (option = getopt_long(argc, argv, "h", long_options, NULL)) != -1;) {
        const int r = apply_remote_option(&o, option, optarg);
        if (r != 0)
            return r;
    }
    if (optind < argc) {
        fprintf(stderr, "clusport-remote: unexpected argument %s; --help lists the options\n",
                argv[optind]);
        return -EINVAL;
    }
    *ret = o;
    return 0;
}
