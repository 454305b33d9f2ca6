/* SPDX-License-Identifier: MIT */
#include "remote/remote.h"

#include <errno.h>
#include <sys/resource.h>

#include "remote/connection.h"
#include "remote/listener.h"

#define LOOKUP_THREADS 8
#define LOOKUP_PATIENCE_S 1
#define MAX_UNAUTHENTICATED 4096u /* each can hold a fragment of 64 KiB */
/* The service admits no more than 20,480 connections. */
#define MAX_CONNECTIONS (20480u + MAX_UNAUTHENTICATED)
/* Kerberos opens the keytab and its configuration for each login, and reports a lack of descriptors
 * as a missing key. */
#define RESERVED_DESCRIPTORS 64u

/* A connection needs two descriptors. */
static size_t count_possible_connections(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur < RESERVED_DESCRIPTORS + 4)
        return 2;
    return (size_t)MIN((files.rlim_cur - RESERVED_DESCRIPTORS) / 2, (rlim_t)MAX_CONNECTIONS);
}

int remote_create(sd_event *loop, const struct remote_options *options, struct remote **ret)
{
    struct remote *remote = calloc(1, sizeof(*remote));

    if (!remote)
        return -ENOMEM;
    remote->options = *options;
    remote->loop = loop;
    remote->acceptor.keytab = options->keytab;
    remote->acceptor.is_fips_mode = kerberos_is_fips_mode();
    remote->max_connections = count_possible_connections();
    remote->max_unauthenticated = MIN(remote->max_connections / 2, (size_t)MAX_UNAUTHENTICATED);
    remote->connections = map_create();
    remote->associations = map_create();
    remote->unauthenticated.origins = map_create();
    int r = stream_set_init(&remote->streams, loop);
    if (r == 0 &&
        (!remote->connections || !remote->associations || !remote->unauthenticated.origins))
        r = -ENOMEM;
    if (r == 0)
        r = followers_init(remote);
    if (r == 0)
        r = worker_create(loop, "lookups", LOOKUP_THREADS, &remote->lookups);
    if (r < 0) {
        remote_destroy(remote);
        return r;
    }
    *ret = remote;
    return 0;
}

void remote_destroy(struct remote *remote)
{
    if (!remote)
        return;
    listeners_close(remote);
    while (remote->connections && map_count(remote->connections) > 0)
        remote_connection_destroy(map_first(remote->connections)->value);
    worker_abandon(remote->lookups, LOOKUP_PATIENCE_S);
    followers_fini(remote);
    stream_set_fini(&remote->streams);
    acceptor_fini(&remote->acceptor);
    map_destroy(remote->connections);
    map_destroy(remote->associations);
    map_destroy(remote->unauthenticated.origins);
    free(remote);
}
