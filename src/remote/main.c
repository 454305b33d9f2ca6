/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#include "base/fd_limit.h"
#include "base/log.h"
#include "base/signals.h"
#include "remote/listener.h"

#define EXIT_USAGE 2

static int on_remote_signal(sd_event_source *, const struct signalfd_siginfo *info, void *userdata)
{
    struct remote *remote = userdata;

    if (info->ssi_signo == SIGHUP) {
        acceptor_check_keytab(&remote->acceptor);
        return 0;
    }
    log_info("stopping signal=%u", info->ssi_signo);
    return sd_event_exit(remote->loop, 0);
}

static int handle_remote_signals(struct remote *remote)
{
    static const int handled[] = {SIGTERM, SIGINT, SIGHUP};
    sigset_t mask;
    int r = 0;

    signal(SIGPIPE, SIG_IGN);
    sigemptyset(&mask);
    for (size_t i = 0; i < ARRAY_SIZE(handled); i++)
        sigaddset(&mask, handled[i]);
    sigprocmask(SIG_BLOCK, &mask, NULL);
    for (size_t i = 0; r >= 0 && i < ARRAY_SIZE(handled); i++)
        r = sd_event_add_signal(remote->loop, NULL, handled[i], on_remote_signal, remote);
    return r;
}

/* A keytab that is missing does not stop the program: clients are told, and the file may come
 * later. */
static int serve_remote_users(struct remote *remote)
{
    if (geteuid() == 0)
        log_warning(
            "runs_as_root advice=%s",
            log_quote("this program reads input from unauthenticated clients; start it through "
                      "clusport-remote.socket, or as the user clusport-remote"));
    acceptor_check_keytab(&remote->acceptor);
    sd_event_set_watchdog(remote->loop, 1);
    log_info("ready version=%s port=%u max_connections=%zu", VERSION, remote->port,
             remote->max_connections);
    sd_notify(0, "READY=1");
    return sd_event_loop(remote->loop);
}

int main(int argc, char **argv)
{
    _cleanup_(sd_event_unrefp) sd_event *loop = NULL;
    struct remote_options options;
    struct remote *remote = NULL;
    int r = remote_options_parse(argc, argv, &options);

    if (r != 0)
        return r < 0 ? EXIT_USAGE : EXIT_SUCCESS;
    signals_reset_inherited(NULL);
    fd_limit_raise();
    r = sd_event_new(&loop);
    if (r >= 0)
        r = remote_create(loop, &options, &remote);
    if (r >= 0)
        r = handle_remote_signals(remote);
    if (r < 0)
        log_error("start_failed error=%s", log_quote(strerror(-r)));
    else
        r = listeners_open(remote);
    if (r >= 0)
        r = serve_remote_users(remote);
    remote_destroy(remote);
    return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
