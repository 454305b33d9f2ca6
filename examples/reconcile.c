/* SPDX-License-Identifier: MIT
 *
 * Keeps FILE equal to the addresses that are online, in the form of /etc/hosts, until SIGTERM or
 * Ctrl-C. Start it on several nodes: one copy acts, and another takes over when it ends.
 * Usage: reconcile FILE */
#include <clusport.h>
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <windows.h>

enum { STATE, GROUP, PRIVATE, PARTS };

/* Returns NULL, or says what has failed. */
static const char *write_hosts(const char *path, const CLUSPORT_OBJECTS *state)
{
    char draft[4096];
    snprintf(draft, sizeof draft, "%s.new", path);
    FILE *out = fopen(draft, "w");
    if (!out)
        return strerror(errno);
    fprintf(out, "# turn %llu\n", (unsigned long long)state->ullTurn);
    for (DWORD i = 0; i < state->cObjects; i++) {
        const char *const *part = state->ppszParts + i * PARTS;
        const char *address = ClusportFindProperty(part[PRIVATE], "Address");
        if (address && *address && strcmp(part[STATE], "Online") == 0)
            fprintf(out, "%s %s\n", address, part[GROUP]);
    }
    return fclose(out) == 0 && rename(draft, path) == 0 ? NULL : strerror(errno);
}

static HCHANGE open_port(void)
{
    static const char *const types[] = {"IP Address", NULL};
    static const DWORD parts[PARTS] = {ClusportPartState, ClusportPartGroup, ClusportPartPrivate};
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof selection, .ppszTypes = types};
    const CLUSPORT_QUERY query = {.cbSize = sizeof query,
                                  .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = &selection,
                                  .pdwParts = parts,
                                  .cParts = PARTS};
    const CLUSPORT_STATE_OPTIONS options = {.cbSize = sizeof options, .pszReader = "hosts"};
    HCHANGE port = NULL;
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error =
        cluster ? ClusportCreateStatePort(cluster, &query, &options, &port) : GetLastError();
    if (error != ERROR_SUCCESS)
        errx(1, "cannot create the port: error %u %s", error, ClusportGetReason());
    CloseCluster(cluster);
    return port;
}

static void add_to_loop(int loop, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
    if (epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) < 0)
        err(1, "cannot set up the loop");
}

int main(int argc, char **argv)
{
    if (argc != 2)
        errx(2, "usage: reconcile FILE");
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGINT);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);

    HCHANGE port = open_port();
    int loop = epoll_create1(EPOLL_CLOEXEC), stop_fd = signalfd(-1, &stop, SFD_CLOEXEC), port_fd;
    if (ClusportGetFd(port, &port_fd) != ERROR_SUCCESS)
        errx(1, "cannot get the port's descriptor");
    add_to_loop(loop, port_fd);
    add_to_loop(loop, stop_fd);

    for (;;) {
        struct epoll_event ready;
        CLUSPORT_OBJECTS *state;
        if (epoll_wait(loop, &ready, 1, -1) != 1)
            continue;
        if (ready.data.fd == stop_fd)
            return !CloseClusterNotifyPort(port);
        DWORD error = ClusportGetState(port, 0, &state);
        if (error == WAIT_TIMEOUT)
            continue;
        if (error != ERROR_SUCCESS)
            errx(1, "cannot read the state: error %u %s", error, ClusportGetReason());
        const char *failure = write_hosts(argv[1], state);
        if (failure)
            warnx("cannot write %s: %s", argv[1], failure);
        ClusportFinishState(port, failure); /* after a failure the port wakes the loop again */
        LocalFree(state);
    }
}
