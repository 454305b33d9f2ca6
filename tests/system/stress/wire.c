/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
#include <wchar.h>

#include "base/macro.h"
#include "objects.h"
#include "pause.h"
#include "stress.h"
#include "wire_library.h"

/* A program that reads over plain RPC: a port on each of its threads. With the service it loses the
 * port, and makes another of the next one. */

#define PORTS 3
#define MAX_HANDLES 6
#define ROOM 256
#define BUFFER_ROOM (64 << 10)

/* The events that the service makes itself; a library makes the others. */
#define V1_ALL (CLUSTER_CHANGE_ALL & ~(CLUSTER_CHANGE_CLUSTER_STATE | CLUSTER_CHANGE_HANDLE_CLOSE))
#define V2_CLUSTER                                                                                 \
    (CLUSTER_CHANGE_CLUSTER_ALL_V2 &                                                               \
     ~(CLUSTER_CHANGE_CLUSTER_STATE_V2 | CLUSTER_CHANGE_CLUSTER_RECONNECT_V2 |                     \
       CLUSTER_CHANGE_CLUSTER_HANDLE_CLOSE_V2))

struct wire_port {
    struct test_random random;
    int version;
    HCLUSTER cluster;
    HCHANGE port;
    struct handle handles[MAX_HANDLES];
    size_t handle_count;
    DWORD_PTR last_key, end_key;
    bool there; /* `lock` */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t moved = PTHREAD_COND_INITIALIZER;
static struct wire_port ports[PORTS];
static unsigned incarnations; /* of the service, that the driver reported */

/* ---- the service's incarnations ---- */

static unsigned present_life(void)
{
    pthread_mutex_lock(&lock);
    unsigned life = incarnations;
    pthread_mutex_unlock(&lock);
    return life;
}

static void wait_for_life_after(unsigned life)
{
    pthread_mutex_lock(&lock);
    while (incarnations == life)
        pthread_cond_wait(&moved, &lock);
    pthread_mutex_unlock(&lock);
}

static void set_there(struct wire_port *p, bool there)
{
    pthread_mutex_lock(&lock);
    p->there = there;
    pthread_cond_broadcast(&moved);
    pthread_mutex_unlock(&lock);
}

/* ---- a port ---- */

/* These are false when the service is gone. */

static bool register_one(struct wire_port *p)
{
    struct handle h = open_any(p->cluster, &p->random);
    DWORD_PTR key = ++p->last_key;

    if (!h.object)
        return !wire_broken(p->cluster, 0);
    p->handles[p->handle_count++] = h;
    h.v2.FilterFlags = some_of(&p->random, h.v2.FilterFlags);
    return (p->version == 1 ? RegisterClusterNotify(p->port, (DWORD)some_of(&p->random, h.v1_flags),
                                                    h.object, key)
                            : RegisterClusterNotifyV2(p->port, h.v2, h.object, key)) == 0;
}

static bool register_wide(struct wire_port *p)
{
    NOTIFY_FILTER_AND_TYPE filters[] = {
        {CLUSTER_OBJECT_TYPE_CLUSTER, V2_CLUSTER}, {CLUSTER_OBJECT_TYPE_GROUP, 0x1ff},
        {CLUSTER_OBJECT_TYPE_RESOURCE, 0x1ff},     {CLUSTER_OBJECT_TYPE_NODE, 0x7f},
        {CLUSTER_OBJECT_TYPE_REGISTRY, 0xf},
    };
    DWORD_PTR key = ++p->last_key;

    if (p->version == 1)
        return CreateClusterNotifyPort(p->port, p->cluster,
                                       (DWORD)some_of(&p->random, V1_ALL) |
                                           CLUSTER_CHANGE_CLUSTER_RECONNECT,
                                       key) != NULL;
    DWORD first = random_below(&p->random, ARRAY_SIZE(filters));
    for (DWORD i = first; i < ARRAY_SIZE(filters); i++)
        filters[i].FilterFlags = some_of(&p->random, filters[i].FilterFlags);
    return CreateClusterNotifyPortV2(p->port, p->cluster, filters + first,
                                     (DWORD)ARRAY_SIZE(filters) - first, key) != NULL;
}

static bool make_port(struct wire_port *p)
{
    NOTIFY_FILTER_AND_TYPE end = {CLUSTER_OBJECT_TYPE_CLUSTER,
                                  CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2};

    p->handle_count = 0;
    p->end_key = ++p->last_key;
    p->version = 1 + (int)random_below(&p->random, 2);
    p->port =
        p->version == 1
            ? CreateClusterNotifyPort(INVALID_HANDLE_VALUE, p->cluster,
                                      CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_CLUSTER_RECONNECT,
                                      p->end_key)
            : CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, p->cluster, &end, 1, p->end_key);
    bool ok = p->port != NULL;
    for (unsigned count = random_below(&p->random, 4); ok && count > 0; count--)
        ok = random_one_in(&p->random, 2) ? register_one(p) : register_wide(p);
    return ok;
}

static DWORD get(struct wire_port *p, bool *ret_is_end)
{
    thread_local static BYTE buffer[BUFFER_ROOM];
    WCHAR id[ROOM], parent[ROOM], name[ROOM], type[ROOM];
    DWORD size = sizeof(buffer), lengths[4] = {ROOM, ROOM, ROOM, ROOM}, flag, error;
    NOTIFY_FILTER_AND_TYPE what;
    DWORD_PTR key = 0;

    if (p->version == 1)
        error = GetClusterNotify(p->port, &key, &flag, name, &lengths[2], INFINITE);
    else
        error = GetClusterNotifyV2(p->port, &key, &what, buffer, &size, id, &lengths[0], parent,
                                   &lengths[1], name, &lengths[2], type, &lengths[3], INFINITE);
    *ret_is_end = error == 0 && key == p->end_key && wcscmp(name, THE_END) == 0;
    return error;
}

static void close_one(struct wire_port *p)
{
    if (p->handle_count == 0)
        return;
    struct handle *h = &p->handles[random_below(&p->random, (uint32_t)p->handle_count)];
    close_object(h);
    *h = p->handles[--p->handle_count];
}

/* false: the service is gone; true: the last event was delivered. */
static bool read_on(struct wire_port *p)
{
    for (;;) {
        bool is_end = false;
        DWORD error = get(p, &is_end);
        if (is_end)
            return true;
        if (error != 0)
            return false;
        if (random_one_in(&p->random, 40))
            pause_a_while();
        if (random_one_in(&p->random, 60))
            close_one(p);
        if (p->handle_count < MAX_HANDLES && random_one_in(&p->random, 60) && !register_one(p))
            return false;
    }
}

static bool read_one_life(struct wire_port *p)
{
    unsigned life = present_life();

    p->cluster = OpenCluster(NULL);
    if (!p->cluster) {
        wait_for_life_after(life);
        return false;
    }
    bool ok = make_port(p);
    if (ok)
        set_there(p, true);
    ok = ok && read_on(p);
    if (ok)
        CHECK(CloseClusterNotifyPort(p->port));
    else
        CHECK(wire_broken(p->cluster, PROGRAM_WAIT_MS));
    set_there(p, false);
    CloseCluster(p->cluster);
    return ok;
}

static void *read_port(void *argument)
{
    while (!read_one_life(argument))
        ;
    return NULL;
}

/* ---- the program ---- */

static bool all_there_locked(void)
{
    for (int i = 0; i < PORTS; i++)
        if (!ports[i].there || wire_broken(ports[i].cluster, 0))
            return false;
    return true;
}

/* Answers when each port belongs to the current service. */
static void say_when_all_are_there(void)
{
    pthread_mutex_lock(&lock);
    while (!all_there_locked())
        pthread_cond_wait(&moved, &lock);
    pthread_mutex_unlock(&lock);
    CHECK(write(STDOUT_FILENO, "r", 1) == 1);
}

static void *listen_to_driver(void *)
{
    char order;

    while (read(STDIN_FILENO, &order, 1) == 1) {
        if (order == ORDER_RESTARTED) {
            pthread_mutex_lock(&lock);
            incarnations++;
            pthread_cond_broadcast(&moved);
            pthread_mutex_unlock(&lock);
            continue;
        }
        end_pauses(order != ORDER_GO_ON);
        if (order == ORDER_SETTLE)
            say_when_all_are_there();
    }
    return NULL;
}

int main(int argc, char *argv[])
{
    pthread_t threads[PORTS], listener;

    CHECK(argc == 3);
    uint64_t seed = strtoull(argv[2], NULL, 10);
    for (uint64_t i = 0; i < PORTS; i++) {
        ports[i].random = random_of(seed * PORTS + i);
        CHECK(pthread_create(&threads[i], NULL, read_port, &ports[i]) == 0);
    }
    say_when_all_are_there();
    CHECK(pthread_create(&listener, NULL, listen_to_driver, NULL) == 0);
    for (int i = 0; i < PORTS; i++)
        pthread_join(threads[i], NULL);
    return 0;
}
