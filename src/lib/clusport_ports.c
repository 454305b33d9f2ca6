/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "lib/api.h"
#include "lib/notify/port.h"
#include "port/filter.h"

/* ClusportListPorts(): the ports of all programs of the node. */

/* Collects the array of ports and its texts. The result has the texts behind the array. Until then
 * the pointers to texts contain offsets. */
struct port_list {
    CLUSPORT_PORT *ports;
    size_t count, capacity;
    struct buffer texts;
};

static void port_list_fini(struct port_list *l)
{
    free(l->ports);
    buffer_fini(&l->texts);
}

static const char *port_list_put_text(struct port_list *l, const char *text, size_t size)
{
    size_t offset = l->texts.size;
    buffer_append(&l->texts, text, size);
    return (const char *)(uintptr_t)offset;
}

static const char *port_list_put_kinds(struct port_list *l, const uint64_t *kinds)
{
    size_t offset = l->texts.size;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (filter_has_kind(kinds, kind))
            buffer_printf(&l->texts, "%s%s", l->texts.size > offset ? "," : "",
                          change_kind_info(kind)->json);
    buffer_append(&l->texts, "", 1);
    return (const char *)(uintptr_t)offset;
}

static int port_list_add(struct port_list *l, const struct port_listing *from, uint64_t head)
{
    if (!ARRAY_RESERVE(l->ports, l->capacity, l->count + 1))
        return -ENOMEM;
    const struct port_info *p = &from->port;
    uint64_t position = p->revision ? p->revision - 1 : 0;
    l->ports[l->count++] = (CLUSPORT_PORT){
        .cbSize = sizeof(CLUSPORT_PORT),
        .dwPid = from->pid,
        .dwUid = from->uid,
        .dwVersion = p->version,
        .dwRegistrations = p->registrations,
        .dwWaiting = p->waiting,
        .pszProgram = port_list_put_text(l, from->program, strlen(from->program) + 1),
        .pszKinds = port_list_put_kinds(l, p->kinds),
        .ullId = p->id,
        .llCreated = p->created_ns,
        .ullPosition = position,
        .ullLag = head > position ? head - position : 0,
        .ullDelivered = p->delivered,
        .ullLost = p->lost,
    };
    return buffer_failed(&l->texts) ? -ENOMEM : 0;
}

static int port_list_read(struct port_list *l, const void *data, size_t size, uint64_t head)
{
    struct reader r = reader_over(data, size);
    struct port_listing line;
    int e;

    while ((e = port_listing_next(&r, &line)) > 0) {
        e = port_list_add(l, &line, head);
        if (e < 0)
            break;
    }
    return e;
}

static CLUSPORT_PORT *port_list_finish(const struct port_list *l)
{
    size_t size = l->count * sizeof(CLUSPORT_PORT);
    CLUSPORT_PORT *ports = malloc(size + l->texts.size + 1);
    if (!ports)
        return NULL;
    char *texts = (char *)ports + size;
    if (l->count > 0) {
        memcpy(ports, l->ports, size);
        memcpy(texts, l->texts.data, l->texts.size);
    }
    for (size_t i = 0; i < l->count; i++) {
        ports[i].pszProgram = texts + (uintptr_t)ports[i].pszProgram;
        ports[i].pszKinds = texts + (uintptr_t)ports[i].pszKinds;
    }
    return ports;
}

DWORD WINAPI ClusportListPorts(HCLUSTER hCluster, CLUSPORT_PORT **ppPorts, DWORD *pdwCount)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(port_list_fini) struct port_list l = {0};
    struct private_ListPorts a = {0};
    uint64_t head = 0;

    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ppPorts || !pdwCount)
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_ListPorts, &a, &arena);
    if (error == 0)
        error = session_read_head(cluster->session, &head, &(bool){});
    if (error != 0)
        return error;
    int e = port_list_read(&l, a.ports.data, a.ports.size, head);
    if (e < 0)
        return error_from_errno(e);
    CLUSPORT_PORT *ports = port_list_finish(&l);
    if (!ports)
        return ERR_NOT_ENOUGH_MEMORY;
    *ppPorts = ports;
    *pdwCount = (DWORD)l.count;
    return ERR_SUCCESS;
}

void WINAPI ClusportFreePorts(CLUSPORT_PORT *pPorts)
{
    free(pPorts);
}
