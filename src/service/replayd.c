/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/signals.h"
#include "base/text.h"
#include "feed/feed.h"
#include "journal/journal.h"
#include "service/journal_reader.h"
#include "service/service.h"
#include "service/state_folder.h"

/* clusport-replayd DIR quorate|inquorate
 *
 * Serves the journal that clusport-replay has written into DIR, with the operations of clusportd.
 * Its standard input is the listening socket. `clusport --from` starts and kills it. It is a
 * program of its own so that it knows nothing of this machine, and can be installed without the
 * service. */

static void ignore_readiness(void *)
{
}

static void end_serving(void *context, int)
{
    const struct service *s = context;
    sd_event_exit(s->loop, EXIT_FAILURE);
}

static int open_replayed_journal(struct service *s, const char *path, bool is_quorate,
                                 char **ret_error)
{
    const struct options *o = s->options;
    const struct pipeline_options options = {.loop = s->loop,
                                             .create_engine = engine_replayed_create,
                                             .journal_path = path,
                                             .keep_changes = JOURNAL_KEEP_CHANGES,
                                             .keep_bytes = JOURNAL_KEEP_BYTES,
                                             .feed_size = FEED_DEFAULT_SIZE,
                                             .engine = {.node_name = o->node_name,
                                                        .state_dir = o->state_dir,
                                                        .has_ended_without_quorum = !is_quorate},
                                             .context = s,
                                             .ready = ignore_readiness,
                                             .published = ignore_readiness,
                                             .stopped = end_serving};
    const int r = pipeline_create(&options, &s->pipeline, ret_error);
    return r < 0 ? r : journal_reader_create(s->loop, path, s->pipeline, &s->reader);
}

static int serve_standard_input(struct service *s)
{
    static const struct rpc_service services[] = {
        {.interface = &rpc_cmrp, .handlers = cmrp_handlers},
        {.interface = &rpc_private, .handlers = private_handlers},
    };
    const struct rpc_server_options options = {
        .loop = s->loop, .services = services, .service_count = ARRAY_SIZE(services), .context = s};
    const char *missing;
    int r = access_rules_read(&s->access, s->options, &missing);
    if (r == 0)
        r = rpc_server_create(&options, &s->rpc);
    if (r >= 0)
        r = rpc_server_listen(s->rpc, STDIN_FILENO);
    return r < 0 ? r : sd_event_loop(s->loop);
}

int main(int argc, char *argv[])
{
    static struct options options = {.cluster_name = "", .machine_name = "", .is_replayed = true};
    static struct service s = {.options = &options, .listen_fd = -1};
    if (argc != 3) {
        fputs("clusport-replayd is a part of `clusport --from`; see clusport-history(1)\n", stderr);
        return 2;
    }
    options.state_dir = argv[1];
    log_set_level(LOG_LEVEL_ERROR);
    signals_reset_inherited(NULL);
    signal(SIGPIPE, SIG_IGN);
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, argv[1]), *error = NULL;
    int r = path ? sd_event_new(&s.loop) : -ENOMEM;
    if (r >= 0)
        r = open_replayed_journal(&s, path, strcmp(argv[2], "quorate") == 0, &error);
    if (r >= 0)
        r = serve_standard_input(&s);
    if (r < 0)
        fprintf(stderr, "clusport-replayd: %s\n", error ? error : strerror(-r));
    return EXIT_FAILURE;
}
