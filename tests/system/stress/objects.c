/* SPDX-License-Identifier: MIT */
#include "objects.h"

#include <wchar.h>

#define ROOM 16

static HKEY open_key(HCLUSTER cluster, struct test_random *random)
{
    WCHAR name[ROOM];
    HKEY root = GetClusterKey(cluster, KEY_READ), key = NULL;

    swprintf(name, ROOM, L"k%u", random_below(random, 3));
    if (!root || ClusterRegOpenKey(root, name, KEY_READ, &key) != ERROR_SUCCESS)
        key = NULL;
    if (root)
        ClusterRegCloseKey(root);
    return key;
}

struct handle open_any(HCLUSTER cluster, struct test_random *random)
{
    WCHAR name[ROOM];

    switch (random_below(random, 4)) {
    case 0:
        swprintf(name, ROOM, L"g%u", random_below(random, 4));
        return (struct handle){
            OpenClusterGroup(cluster, name), 0xf000, {CLUSTER_OBJECT_TYPE_GROUP, 0x1ff}};
    case 1:
        swprintf(name, ROOM, L"r%u", random_below(random, 4));
        return (struct handle){
            OpenClusterResource(cluster, name), 0xf00, {CLUSTER_OBJECT_TYPE_RESOURCE, 0x1ff}};
    case 2:
        return (struct handle){
            OpenClusterNode(cluster, L"node1"), 0xf, {CLUSTER_OBJECT_TYPE_NODE, 0x7f}};
    default:
        return (struct handle){
            open_key(cluster, random), 0xf0, {CLUSTER_OBJECT_TYPE_REGISTRY, 0xf}};
    }
}

void close_object(const struct handle *h)
{
    if (h->v2.dwObjectType == CLUSTER_OBJECT_TYPE_GROUP)
        CloseClusterGroup(h->object);
    else if (h->v2.dwObjectType == CLUSTER_OBJECT_TYPE_RESOURCE)
        CloseClusterResource(h->object);
    else if (h->v2.dwObjectType == CLUSTER_OBJECT_TYPE_NODE)
        CloseClusterNode(h->object);
    else
        ClusterRegCloseKey(h->object);
}

LONGLONG some_of(struct test_random *r, LONGLONG flags)
{
    LONGLONG some = flags & (LONGLONG)random_next(r);
    return some ? some : flags;
}
