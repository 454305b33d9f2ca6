/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>

#include <jansson.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/invocation.h"
#include "cli/options.h"
#include "cli/serve/balancer.h"
#include "cli/serve/command.h"
#include "cli/serve/connections.h"
#include "cli/serve/listener.h"
#include "cli/serve/local_user.h"
#include "cli/serve/metrics.h"
#include "cli/serve/passwords.h"
#include "cli/serve/shared_port.h"
#include "cli/serve/stream.h"
#include "cli/serve/tls.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"

/* clusport-serve is an HTTP gateway for browsers, Prometheus and programs, and an ordinary client
 * that only reads. Each connection has a thread. Its request goes from listener.c to routes.c, and
 * from there to documents.c, objects.c, events.c or balancer.c. */

#define MAX_LISTENERS 8

struct serve_arguments {
    struct value_list places, allowed;
    struct tls_files tls;
    const char *passwords;
};

static int parse_serve_options(struct cli *cli, int argc, char **argv, struct serve_arguments *a)
{
    const struct option options[] = {{.name = "--listen", .list = &a->places},
                                     {.name = "--allow", .list = &a->allowed},
                                     {.name = "--tls-cert", .text = &a->tls.certificate},
                                     {.name = "--tls-key", .text = &a->tls.key},
                                     {.name = "--client-ca", .text = &a->tls.client_authority},
                                     {.name = "--passwords", .text = &a->passwords},
                                     {0}};
    const int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code != 0)
        return exit_code;
    if (argc > 1)
        return cli_bad_argument(cli, argv[1]);
    if (a->places.count > MAX_LISTENERS)
        return cli_usage(cli, "--listen is given more than %d times", MAX_LISTENERS);
    if (!a->tls.certificate != !a->tls.key)
        return cli_usage(cli, "--tls-cert and --tls-key must be given together");
    if (a->tls.client_authority && !a->tls.certificate)
        return cli_usage(cli, "--client-ca needs --tls-cert and --tls-key");
    if (a->allowed.count > 0 && (a->passwords || a->tls.client_authority))
        return cli_usage(cli, "--allow has no effect with --passwords or --client-ca");
    if (a->places.count == 0)
        a->places.items[a->places.count++] = DEFAULT_LISTEN;
    return 0;
}

static void warn_about_open_listener(const struct cli *cli, const struct serve_arguments *a,
                                     const struct http_listener *l)
{
    if (!l->is_beyond_loopback)
        return;
    if (!a->passwords && !a->tls.client_authority)
        cli_note(cli, "warning: anyone who can reach %s can read the cluster; use %s", l->url,
                 a->tls.certificate ? "--passwords or --client-ca"
                                    : "--tls-cert and --tls-key with --passwords or --client-ca");
    else if (!a->tls.certificate)
        cli_note(cli, "warning: passwords are sent to %s unencrypted; use --tls-cert and --tls-key",
                 l->url);
}

static void announce_listeners(struct cli *cli, const struct serve_arguments *a,
                               const struct http_listener *listeners)
{
    for (int i = 0; i < a->places.count; i++) {
        warn_about_open_listener(cli, a, &listeners[i]);
        if (cli->json)
            print_line(cli, json_pack("{s:s}", "url", listeners[i].url));
        else
            puts(listeners[i].url);
    }
    fflush(stdout);
}

static int serve_until_signal(struct cli *cli, const struct serve_arguments *a)
{
    /* The signals are blocked for sigtimedwait() below, and all threads inherit the mask. */
    sigset_t ending;
    sigemptyset(&ending);
    sigaddset(&ending, SIGTERM);
    sigaddset(&ending, SIGINT);
    sigprocmask(SIG_BLOCK, &ending, NULL);
    /* Older versions of libmicrohttpd leave this to the program if they use TLS. */
    signal(SIGPIPE, SIG_IGN);
    complain_without_waiting();
    const int max_connections = connections_set_limits();
    _cleanup_close_ int end = eventfd(0, EFD_CLOEXEC); /* is readable from the signal on */
    if (end < 0 || !passwords_watch() || !balancer_start(cli) || !metrics_start(cli, end))
        return cli_fail(cli, 0, "cannot start: %s", strerror(errno));
    local_user_allow(&a->allowed);
    streams_configure(end, cli->host || cli->name);
    shared_ports_configure(end);

    struct http_listener listeners[MAX_LISTENERS] = {0};
    bool is_listening = true;
    for (int i = 0; i < a->places.count && is_listening; i++) {
        listeners[i].where = a->places.items[i];
        listeners[i].has_login = a->passwords || a->tls.client_authority;
        is_listening = listener_start(cli, &listeners[i], a->tls.certificate, max_connections);
    }
    if (is_listening) {
        announce_listeners(cli, a, listeners);
        while (sigtimedwait(&ending, NULL, &(struct timespec){.tv_sec = 1}) < 0)
            connections_close_slow();
    }
    eventfd_write(end, 1);
    connections_await_answers();
    for (int i = 0; i < a->places.count; i++)
        listener_stop(&listeners[i]);
    metrics_stop();
    return is_listening ? EXIT_DONE : EXIT_ERROR;
}

static int verb_serve(struct cli *cli, int argc, char **argv)
{
    struct serve_arguments a = {0};
    int exit_code = parse_serve_options(cli, argc, argv, &a);
    if (exit_code != 0)
        return exit_code;
    _cleanup_free_ char *why = a.passwords ? passwords_start(a.passwords) : NULL;
    if (!why && a.tls.certificate)
        why = tls_start(&a.tls);
    exit_code = why ? cli_fail(cli, 0, "%s", why) : serve_until_signal(cli, &a);
    tls_stop();
    return exit_code;
}

/* Keeps the pages of a large answer for the next one. Getting them from the system again takes a
 * third of the server's time for /metrics. With one arena, at most 64 MiB stay unused. */
static void keep_pages_of_answers(void)
{
#ifdef __GLIBC__
    mallopt(M_ARENA_MAX, 1);
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 64 << 20);
#endif
}

int main(int argc, char **argv)
{
    static const struct command serve = {.name = "serve"};
    static struct cli cli = {.command = &serve};
    prctl(PR_SET_NAME, "clusport"); /* `clusport ports` and `ps` show what the user has typed */
    keep_pages_of_answers();
    invocation_begin(&cli);
    int exit_code = take_global_options(&cli, &argc, argv);
    const int at = argc > 1 && strcmp(argv[1], "--") == 0 ? 2 : 1;
    if (exit_code < 0 || (exit_code == 0 && (at >= argc || strcmp(argv[at], serve.name) != 0)))
        return cli_usage(&cli, "start this program as `clusport serve`");
    if (exit_code == 0)
        exit_code = cli_choose_cluster(&cli);
    return exit_code ? exit_code : invocation_end(&cli, verb_serve(&cli, argc - at, argv + at));
}
