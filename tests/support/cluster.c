/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct test_cluster *cluster_start(const char *const extra_args[])
{
    struct test_cluster *c = calloc(1, sizeof(*c));
    if (!c)
        abort();
    c->service = service_start(extra_args);
    c->cluster = OpenCluster(NULL);
    if (!c->cluster) {
        fprintf(stderr, "OpenCluster: error %u\n", GetLastError());
        exit(1);
    }
    return c;
}

static void fail_at_exit(void)
{
    fflush(NULL);
    _exit(1);
}

void expect_no_connection(const struct test_service *s)
{
    for (int fd = 0; fd < 1024; fd++) {
        struct sockaddr_un peer = {0};
        if (getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer) - 1}) == 0 &&
            peer.sun_family == AF_UNIX && strcmp(peer.sun_path, service_socket(s)) == 0) {
            fputs("ERROR: the connection outlives the cluster handle: the test has left a handle "
                  "open, or the library a reference\n",
                  stderr);
            atexit(fail_at_exit);
            return;
        }
    }
}

void cluster_stop(struct test_cluster *c)
{
    CloseCluster(c->cluster);
    expect_no_connection(c->service);
    service_stop(c->service);
    free(c);
}

int cluster_setup(void **state)
{
    *state = cluster_start(NULL);
    return 0;
}

int cluster_teardown(void **state)
{
    cluster_stop(*state);
    return 0;
}
