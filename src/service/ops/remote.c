/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "service/account_groups.h"
#include "service/request.h"

/* Users of other machines. clusport-remote has authenticated them, and names them with SpeakFor.
 * The service decides their access itself, by the groups of the local account with that name:
 * clusport-remote reads what unauthenticated clients send, so an attacker may control it.
 *
 * The system's databases may ask a directory on the network, so threads look the groups up. */

#define LOOKUPS_AT_A_TIME 8
/* While a directory hangs, the lookups of clients that have given up stay in the queue. This is
 * more than clusport-remote can have connections that wait. */
#define MAX_LOOKUPS 8192

struct remote_lookup {
    struct worker_job job;
    struct request *request;
    char *local_name;
    atomic_bool is_abandoned; /* the connection has ended */
    int error;
    uint32_t *groups;
    size_t group_count;
};

static void find_remote_groups(struct worker_job *job)
{
    struct remote_lookup *l = container_of(job, struct remote_lookup, job);
    if (!atomic_load(&l->is_abandoned))
        l->error = account_groups(l->local_name, &l->groups, &l->group_count);
}

/* The prefix "remote" keeps the ids of these users and clients apart from those of local users and
 * processes. */
static struct principal *create_remote_principal(const struct remote_lookup *l,
                                                 const struct private_SpeakFor *a)
{
    const uint32_t forwarder = rpc_call_principal(l->request->call)->pid;
    struct principal *p = principal_create(l->group_count);
    if (!p)
        return NULL;
    memcpy(p->groups, l->groups, l->group_count * sizeof(*l->groups));
    snprintf((char *)p->user.bytes, sizeof(p->user.bytes), "remote %s", a->user);
    snprintf((char *)p->process.bytes, sizeof(p->process.bytes), "remote %u %u", forwarder,
             a->association);
    snprintf(p->name, sizeof(p->name), "%s", a->user);
    snprintf(p->program, sizeof(p->program), "%s", a->user);
    p->uid = UINT32_MAX;
    return p;
}

static uint32_t admit_remote(struct remote_lookup *l, const struct private_SpeakFor *a)
{
    struct request *r = l->request;
    if (l->error == -ENOENT) {
        request_explain(r, "%s is %s on the cluster's node, which has no such account", a->user,
                        a->local_name);
        return ERR_ACCESS_DENIED;
    }
    if (l->error < 0) {
        request_explain(r, "the groups of %s cannot be read: %s", a->local_name,
                        strerror(-l->error));
        return error_from_errno(l->error);
    }
    struct principal *p = create_remote_principal(l, a);
    char refusal[RPC_REFUSAL_SIZE];
    uint32_t code = p ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
    if (p && access_of(&r->service->access, p) == ACCESS_NONE) {
        access_explain(&r->service->access, p, ACCESS_READ, refusal);
        request_explain(r, "%s", refusal);
        code = ERR_ACCESS_DENIED;
    } else if (p) {
        code = error_from_errno(rpc_call_speak_for(r->call, p, a->association));
    }
    principal_unref(p);
    return code;
}

static void on_groups_found(struct worker_job *job)
{
    struct remote_lookup *l = container_of(job, struct remote_lookup, job);
    uint32_t code = admit_remote(l, l->request->args);
    l->request->service->remote_lookup_count--;
    free(l->groups);
    request_reply(l->request, code); /* frees `l` too */
}

static void on_speaker_gone(struct rpc_call *, void *data)
{
    atomic_store(&((struct remote_lookup *)data)->is_abandoned, true);
}

PRIVATE_OPERATION(SpeakFor)
{
    struct service *s = r->service;
    const struct principal *any = NULL;
    if (!*a->user || strlen(a->user) >= sizeof(any->name)) {
        request_explain(r, "the user's name must have 1 to %zu bytes", sizeof(any->name) - 1);
        return ERR_INVALID_PARAMETER;
    }
    if (s->remote_lookup_count == MAX_LOOKUPS) {
        request_explain(r, "too many logins wait for the groups of their users; check the "
                           "directory service of this node");
        return ERR_NOT_ENOUGH_QUOTA;
    }
    struct remote_lookup *l = request_alloc(r, sizeof(*l));
    if (!l || (!s->remote_lookups &&
               worker_create(s->loop, "remote-users", LOOKUPS_AT_A_TIME, &s->remote_lookups) < 0))
        return ERR_NOT_ENOUGH_MEMORY;
    l->job = (struct worker_job){.run = find_remote_groups, .done = on_groups_found};
    l->request = r;
    l->error = -ECANCELED; /* stays if the lookup is skipped */
    l->local_name = a->local_name;
    rpc_call_on_gone(r->call, on_speaker_gone, l);
    s->remote_lookup_count++;
    worker_submit(s->remote_lookups, &l->job);
    return REQUEST_PENDING;
}
