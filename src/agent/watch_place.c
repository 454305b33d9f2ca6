/* SPDX-License-Identifier: MIT */
#include "agent/watch_place.h"

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "agent/address.h"
#include "base/log.h"
#include "base/macro.h"

#define GROUPS (RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR)
#define MOUNT_LINE_SIZE 8192
/* A machine that starts many containers changes links and mounts all the time. */
#define MAX_LOOKS 10
#define MAX_LOOKS_USEC 1000000u

struct places {
    sd_event *loop;
    struct place *first;
    uint64_t looks;
    /* Each is opened for the first place of its kind. They only say that something changed. */
    sd_event_source *sources[PLACE_KINDS];
};

/* Each look_for_...() marks the places of its kind that exist with a new number of `looks`. */

/* ---- addresses ---- */

/* An address on a link that is down is unreachable. */
static int look_for_addresses(struct places *all)
{
    struct ifaddrs *addresses;

    if (getifaddrs(&addresses) < 0)
        return -errno;
    all->looks++;
    for (const struct ifaddrs *a = addresses; a; a = a->ifa_next)
        for (struct place *p = address_link_works(a) ? all->first : NULL; p; p = p->next)
            if (p->kind == PLACE_ADDRESS && address_equals(a, p->name))
                p->seen = all->looks;
    freeifaddrs(addresses);
    return 0;
}

/* ---- file systems ---- */

static int look_for_mounts(struct places *all)
{
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    char line[MOUNT_LINE_SIZE];
    struct mntent m;

    if (!mounts)
        return -errno;
    all->looks++;
    while (getmntent_r(mounts, &m, line, sizeof(line)))
        for (struct place *p = all->first; p; p = p->next)
            if (p->kind == PLACE_MOUNT && strcmp(p->name, m.mnt_dir) == 0)
                p->seen = all->looks;
    endmntent(mounts);
    return 0;
}

/* ---- both ---- */

static void report_changed_places(struct places *all, enum place_kind kind)
{
    for (struct place *p = all->first; p; p = p->next) {
        const bool was_there = p->is_there;
        if (p->kind != kind)
            continue;
        p->is_there = p->seen == all->looks;
        if (was_there != p->is_there)
            p->changed(p);
    }
}

static int on_network_changed(sd_event_source *, int fd, uint32_t, void *userdata)
{
    struct places *all = userdata;
    char start[16];

    while (recv(fd, start, sizeof(start), 0) > 0 || errno == ENOBUFS)
        ;
    if (look_for_addresses(all) == 0)
        report_changed_places(all, PLACE_ADDRESS);
    return 0;
}

static int on_mounts_changed(sd_event_source *, int, uint32_t, void *userdata)
{
    struct places *all = userdata;

    if (look_for_mounts(all) == 0)
        report_changed_places(all, PLACE_MOUNT);
    return 0;
}

/* Adds an event source, which takes over fd. */
static int add_place_source(struct places *all, int fd, uint32_t events,
                            sd_event_io_handler_t handler, enum place_kind kind)
{
    _cleanup_close_ int own = fd;

    if (fd < 0)
        return -errno;
    int r = sd_event_add_io(all->loop, &all->sources[kind], fd, events, handler, all);
    if (r < 0)
        return r;
    sd_event_source_set_io_fd_own(all->sources[kind], true);
    TAKE_FD(own);
#ifdef LACKS_EVENT_RATELIMIT /* With systemd 247 a flood of changes costs more checks. */
    return 0;
#else
    return sd_event_source_set_ratelimit(all->sources[kind], MAX_LOOKS_USEC, MAX_LOOKS);
#endif
}

static int open_address_source(struct places *all)
{
    const struct sockaddr_nl groups = {.nl_family = AF_NETLINK, .nl_groups = GROUPS};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

    if (fd >= 0 && bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) < 0)
        log_warning("addresses_not_watched error=%s", log_quote(strerror(errno)));
    return add_place_source(all, fd, EPOLLIN, on_network_changed, PLACE_ADDRESS);
}

static int open_mount_source(struct places *all)
{
    return add_place_source(all, open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC), EPOLLPRI,
                            on_mounts_changed, PLACE_MOUNT);
}

static const struct {
    int (*open)(struct places *all);
    int (*look)(struct places *all);
} kinds[] = {
    [PLACE_ADDRESS] = {open_address_source, look_for_addresses},
    [PLACE_MOUNT] = {open_mount_source, look_for_mounts},
};

/* Copies a name without its final slashes: the kernel lists "/srv/data/" as "/srv/data". */
static char *copy_place_name(const char *name)
{
    char *copy = strdup(name);
    for (size_t n = copy ? strlen(copy) : 0; n > 1 && copy[n - 1] == '/'; n--)
        copy[n - 1] = '\0';
    return copy;
}

/* Opens the source before the first check, so that no loss in between is missed. */
void place_begin(struct places *all, struct place *p, enum place_kind kind, const char *name,
                 void (*changed)(struct place *p))
{
    PRE(!p->name);
    if (!all->sources[kind] && kinds[kind].open(all) < 0)
        return;
    *p = (struct place){.kind = kind, .name = copy_place_name(name), .changed = changed};
    if (!p->name)
        return;
    p->next = all->first;
    p->at = &all->first;
    if (p->next)
        p->next->at = &p->next;
    all->first = p;
    p->is_there = kinds[kind].look(all) == 0 && p->seen == all->looks;
}

void place_end(struct place *p)
{
    if (!p->name)
        return;
    *p->at = p->next;
    if (p->next)
        p->next->at = p->at;
    free(p->name);
    *p = (struct place){0};
}

struct places *places_create(sd_event *loop)
{
    struct places *all = calloc(1, sizeof(*all));
    if (all)
        all->loop = sd_event_ref(loop);
    return all;
}

void places_destroy(struct places *all)
{
    if (!all)
        return;
    PRE(!all->first);
    for (size_t i = 0; i < PLACE_KINDS; i++)
        sd_event_source_disable_unref(all->sources[i]);
    sd_event_unref(all->loop);
    free(all);
}
