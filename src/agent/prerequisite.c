/* SPDX-License-Identifier: MIT */
#include "agent/prerequisite.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/address.h"
#include "base/macro.h"

#define POLL_US 500000
#define ACCURACY_US 50000

enum prerequisite_kind {
    PREREQUISITE_NETWORK,
    PREREQUISITE_DEVICE, /* a path in /dev */
    /* Any other name of a disk, such as LABEL=data. Only reading all disks would find it, and one of them may hang. So
     * each new disk is taken for it. */
    PREREQUISITE_ANY_DISK,
};

struct prerequisite {
    char *resource_id;
    enum prerequisite_kind kind;
    struct definition definition;
    uint64_t disk_blocks;           /* as in the last snapshot */
    struct prerequisite *next_back; /* next one that the current poll reports */
};

static void prerequisite_free(struct prerequisite *p)
{
    if (!p)
        return;
    definition_fini(&p->definition);
    free(p->resource_id);
    free(p);
}

/* All prerequisites share one snapshot of the machine in each poll. */
struct machine_snapshot {
    struct ifaddrs *links; /* NULL if they are unknown */
    uint64_t disk_blocks;  /* size of all disks together */
};

static void machine_snapshot_fini(struct machine_snapshot *s)
{
    if (s->links)
        freeifaddrs(s->links);
}

static struct ifaddrs *read_machine_links(void)
{
    struct ifaddrs *links;

    return getifaddrs(&links) == 0 ? links : NULL;
}

static uint64_t count_disk_blocks(void)
{
    FILE *disks = fopen("/proc/partitions", "re");
    unsigned long long blocks;
    uint64_t sum = 0;
    char line[256];

    while (disks && fgets(line, sizeof(line), disks))
        if (sscanf(line, "%*u %*u %llu", &blocks) == 1)
            sum += blocks;
    if (disks)
        fclose(disks);
    return sum;
}

static struct machine_snapshot take_machine_snapshot(void)
{
    return (struct machine_snapshot){.links = read_machine_links(),
                                     .disk_blocks = count_disk_blocks()};
}

/* Returns the address that the agent sets, or NULL. */
static const char *address_of_resource(const char *agent, const struct parameters *p)
{
    return address_is_set_by(agent) ? parameters_find(p, "ip") : NULL;
}

static bool is_prerequisite_there(const struct prerequisite *p, const struct machine_snapshot *now)
{
    const struct parameters *parameters = &p->definition.parameters;

    if (p->kind == PREREQUISITE_DEVICE)
        return access(parameters_find(parameters, "device"), F_OK) == 0;
    if (p->kind == PREREQUISITE_ANY_DISK)
        return now->disk_blocks > p->disk_blocks;
    const struct ifaddrs *link = address_choose_link(now->links, parameters_find(parameters, "ip"),
                                                     parameters_find(parameters, "nic"));
    return link && address_link_works(link);
}

static int on_prerequisite_poll(sd_event_source *source, uint64_t usec, void *userdata)
{
    struct prerequisites *all = userdata;
    _cleanup_(machine_snapshot_fini) struct machine_snapshot now = take_machine_snapshot();
    struct prerequisite *back = NULL;

    (void)usec;
    for (struct map_entry *e = map_first(all->awaited), *next; e; e = next) {
        struct prerequisite *p = e->value;
        next = map_next(all->awaited, e);
        if (is_prerequisite_there(p, &now)) {
            map_remove(all->awaited, p->resource_id);
            p->next_back = back;
            back = p;
        }
        p->disk_blocks = now.disk_blocks;
    }
    sd_event_source_set_time_relative(source, POLL_US);
    sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
    if (map_count(all->awaited) == 0)
        all->poll = sd_event_source_disable_unref(all->poll);
    for (struct prerequisite *p; (p = back); prerequisite_free(p)) {
        back = p->next_back;
        all->back(all->context, p->resource_id);
    }
    return 0;
}

/* Finds out what the resource needs. Returns false if it needs neither a network nor a disk. */
static bool choose_prerequisite_kind(struct prerequisite *p)
{
    const char *device = parameters_find(&p->definition.parameters, "device");

    if (address_of_resource(p->definition.agent, &p->definition.parameters))
        p->kind = PREREQUISITE_NETWORK;
    else if (device)
        p->kind = strncmp(device, "/dev/", 5) == 0 ? PREREQUISITE_DEVICE : PREREQUISITE_ANY_DISK;
    else
        return false;
    return true;
}

static void prerequisite_freep(struct prerequisite **p)
{
    prerequisite_free(*p);
}

void prerequisites_await(struct prerequisites *all, const char *resource_id, const char *definition,
                         const struct property_table *properties)
{
    _cleanup_(prerequisite_freep) struct prerequisite *p = calloc(1, sizeof(*p));

    if (!p || definition_resolve(definition, properties, &p->definition) < 0 ||
        !choose_prerequisite_kind(p))
        return;
    _cleanup_(machine_snapshot_fini) struct machine_snapshot now = take_machine_snapshot();
    p->disk_blocks = now.disk_blocks;
    if (is_prerequisite_there(p, &now))
        return;
    p->resource_id = strdup(resource_id);
    if (!all->awaited)
        all->awaited = map_create();
    if (!p->resource_id || !all->awaited ||
        (!all->poll && sd_event_add_time_relative(all->loop, &all->poll, CLOCK_MONOTONIC, POLL_US,
                                                  ACCURACY_US, on_prerequisite_poll, all) < 0))
        return;
    if (map_put(all->awaited, resource_id, p) == 0)
        (void)TAKE_PTR(p);
}

void prerequisites_forget(struct prerequisites *all, const char *resource_id)
{
    if (all->awaited)
        prerequisite_free(map_remove(all->awaited, resource_id));
}

void prerequisites_fini(struct prerequisites *all)
{
    for (struct map_entry *e = all->awaited ? map_first(all->awaited) : NULL; e;
         e = map_next(all->awaited, e))
        prerequisite_free(e->value);
    map_destroy(TAKE_PTR(all->awaited));
    all->poll = sd_event_source_disable_unref(all->poll);
}

bool prerequisite_lacks_carrier(const char *agent, const struct parameters *p, bool is_start,
                                char *ret_reason, size_t size)
{
    const char *address = address_of_resource(agent, p);
    _cleanup_(machine_snapshot_fini) struct machine_snapshot now = {
        .links = address ? read_machine_links() : NULL};
    const struct ifaddrs *link =
        is_start ? address_choose_link(now.links, address, parameters_find(p, "nic"))
                 : address_find_link(now.links, address);

    if (!link || address_link_works(link) || (is_start && !(link->ifa_flags & IFF_UP)))
        return false;
    snprintf(ret_reason, size, "the network interface %s %s", link->ifa_name,
             link->ifa_flags & IFF_UP ? "has no carrier" : "is down");
    return true;
}
