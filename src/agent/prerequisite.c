/* SPDX-License-Identifier: MIT */
#include "agent/prerequisite.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/address.h"
#include "base/macro.h"
#include "model/disk.h"

#define POLL_US 500000
#define ACCURACY_US 50000

enum prerequisite_kind {
    PREREQUISITE_NETWORK,
    PREREQUISITE_DEVICE, /* a path in /dev */
    /* Any other name of a disk, such as LABEL=data. Only reading all disks would find it, and one
     * of them may hang. So each new disk is taken for it. */
    PREREQUISITE_ANY_DISK,
};

struct prerequisite {
    char *resource_id;
    enum prerequisite_kind kind;
    struct definition definition;
    uint64_t disk_arrivals;         /* when the wait began */
    bool is_starting;               /* its resource has not failed yet */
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
    uint64_t disk_arrivals;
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

/* Returns a number that differs for each disk that the device has held, or 0 for a partition and
 * before Linux 5.15. */
static unsigned long long read_disk_sequence(unsigned major, unsigned minor)
{
    unsigned long long sequence;
    char path[64];

    snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/diskseq", major, minor);
    FILE *file = fopen(path, "re");
    if (!file)
        return 0;
    const bool is_read = fscanf(file, "%llu", &sequence) == 1;
    fclose(file);
    return is_read ? sequence : 0;
}

/* Compares each disk with the last look, because another one may have left meanwhile. */
static void count_disk_arrivals(struct prerequisites *all)
{
    _cleanup_(map_destroyp) struct map *disks = map_create();
    FILE *partitions = disks ? fopen("/proc/partitions", "re") : NULL;
    unsigned long long blocks;
    unsigned major, minor;
    char line[256], key[80];

    if (!partitions)
        return;
    while (fgets(line, sizeof(line), partitions)) {
        if (sscanf(line, "%u %u %llu", &major, &minor, &blocks) != 3)
            continue;
        snprintf(key, sizeof(key), "%u:%u %llu %llu", major, minor, blocks,
                 read_disk_sequence(major, minor));
        if (map_put(disks, key, all) == 0 && all->disks && !map_get(all->disks, key))
            all->disk_arrivals++;
    }
    fclose(partitions);
    map_destroy(all->disks);
    all->disks = TAKE_PTR(disks);
}

static struct machine_snapshot take_machine_snapshot(struct prerequisites *all)
{
    count_disk_arrivals(all);
    return (struct machine_snapshot){.links = read_machine_links(),
                                     .disk_arrivals = all->disk_arrivals};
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
        return now->disk_arrivals > p->disk_arrivals;
    const struct ifaddrs *link = address_choose_link(now->links, parameters_find(parameters, "ip"),
                                                     parameters_find(parameters, "nic"));
    return link && address_link_works(link);
}

static int on_prerequisite_poll(sd_event_source *source, uint64_t, void *userdata)
{
    struct prerequisites *all = userdata;
    _cleanup_(machine_snapshot_fini) struct machine_snapshot now = take_machine_snapshot(all);
    struct prerequisite *back = NULL;

    for (struct map_entry *e = map_first(all->awaited), *next; e; e = next) {
        struct prerequisite *p = e->value;
        next = map_next(all->awaited, e);
        if (!p->is_starting && is_prerequisite_there(p, &now)) {
            map_remove(all->awaited, p->resource_id);
            p->next_back = back;
            back = p;
        }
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

static bool needs_image_file(const struct prerequisite *p)
{
    return p->kind == PREREQUISITE_ANY_DISK &&
           *parameters_find(&p->definition.parameters, "device") == '/';
}

static void prerequisite_freep(struct prerequisite **p)
{
    prerequisite_free(*p);
}

static void await_what_is_missing(struct prerequisites *all, const char *resource_id,
                                  const char *definition, const struct property_table *properties,
                                  bool is_starting)
{
    _cleanup_(prerequisite_freep) struct prerequisite *p = calloc(1, sizeof(*p));

    prerequisites_forget(all, resource_id);
    if (!p || definition_resolve(definition, properties, &p->definition) < 0 ||
        !choose_prerequisite_kind(p))
        return;
    if (is_starting && needs_image_file(p))
        return; /* the loop device of each failed start would cause the next start */
    _cleanup_(machine_snapshot_fini) struct machine_snapshot now = take_machine_snapshot(all);
    p->disk_arrivals = now.disk_arrivals;
    if (is_prerequisite_there(p, &now))
        return;
    p->is_starting = is_starting;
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

void prerequisites_note_start(struct prerequisites *all, const char *resource_id,
                              const char *definition, const struct property_table *properties)
{
    await_what_is_missing(all, resource_id, definition, properties, true);
}

void prerequisites_await(struct prerequisites *all, const char *resource_id, const char *definition,
                         const struct property_table *properties)
{
    struct prerequisite *p = all->awaited ? map_get(all->awaited, resource_id) : NULL;

    if (p && p->is_starting)
        p->is_starting = false;
    else
        await_what_is_missing(all, resource_id, definition, properties, false);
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
    map_destroy(TAKE_PTR(all->disks));
    all->poll = sd_event_source_disable_unref(all->poll);
}

bool prerequisite_lacks_carrier(const char *agent, const struct parameters *p, bool is_start,
                                char *ret_reason, size_t size)
{
    const char *check = parameters_find(p, "check_link_status");
    const char *address =
        check && *check && !is_switch_on(check) ? NULL : address_of_resource(agent, p);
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
