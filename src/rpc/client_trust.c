/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"

/* Anyone can listen at a free path, read requests and answer them. So a client trusts only root and
 * its own user.
 *
 * A rootless container shows all users that it does not map as nobody, including the host's root.
 * There the program's user vouches for the service by naming its socket, and the directory keeps
 * other users from taking that place. */

/* How the user namespace of a process maps one uid. */
enum uid_mapping { UID_UNMAPPED, UID_TRANSLATED, UID_UNCHANGED, UID_ALL_MAPPED };

/* Returns an enum uid_mapping, or -errno. A pid of 0 means this process. */
static int read_uid_mapping(uint32_t pid, uint32_t uid)
{
    char path[32] = "/proc/self/uid_map", line[64], *at;
    int mapping = UID_UNMAPPED;

    if (pid != 0)
        snprintf(path, sizeof(path), "/proc/%u/uid_map", pid);
    FILE *file = fopen(path, "re");
    if (!file)
        return -errno;
    while (fgets(line, sizeof(line), file)) {
        const unsigned long inside = strtoul(line, &at, 10);
        const unsigned long outside = strtoul(at, &at, 10);
        const unsigned long count = strtoul(at, &at, 10);

        if (count == UINT32_MAX)
            mapping = UID_ALL_MAPPED;
        else if (uid >= inside && uid - inside < count)
            mapping = inside == outside ? UID_UNCHANGED : UID_TRANSLATED;
    }
    if (ferror(file))
        mapping = -EIO;
    fclose(file);
    return mapping;
}

/* Returns 1 if the service may be run by the host's root, 0 if not, or -errno. */
static int may_be_root_of_host(const struct principal *service)
{
    struct stat proc; /* the host's root owns /proc in every container */

    if (stat("/proc", &proc) < 0 || proc.st_uid != service->uid)
        return 0;
    int r = read_uid_mapping(0, service->uid);
    if (r != UID_TRANSLATED)
        return r < 0 ? r : r == UID_UNMAPPED;
    /* The container has a nobody of its own, so the service must be outside: it is invisible, or
     * has all users. */
    if (service->pid == 0)
        return 1;
    r = read_uid_mapping((uint32_t)getpid(), service->uid);
    if (r != UID_TRANSLATED) /* /proc has the pids of another namespace */
        return MIN(r, 0);
    r = read_uid_mapping(service->pid, service->uid);
    return r < 0 ? r : r == UID_ALL_MAPPED;
}

/* Returns whether only a trusted owner can write the socket's directory. A link could lead into
 * another directory. */
static bool is_socket_protected(const char *path, uid_t service)
{
    char copy[PATH_MAX];
    struct stat st;

    if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
        return false;
    snprintf(copy, sizeof(copy), "%s", path);
    return stat(dirname(copy), &st) == 0 && !(st.st_mode & (S_IWGRP | S_IWOTH)) &&
           (st.st_uid == service || st.st_uid == 0 || st.st_uid == geteuid());
}

static uint32_t check_service_of_other_user(const struct principal *service,
                                            const struct rpc_client_options *o)
{
    const int r = may_be_root_of_host(service);
    const char *rule;

    if (r == -EMFILE || r == -ENFILE || r == -ENOMEM)
        return error_from_errno(r);
    if (r <= 0)
        rule = "only a service run by root or by your own user is trusted";
    else if (!o->is_named_by_user)
        rule = "if that is the root of this container's host, name the socket in CLUSPORT_SOCKET";
    else if (!is_socket_protected(o->path, service->uid))
        rule = "in a container the socket must be in a directory that only root can write, and "
               "must not be a link";
    else
        return 0;
    if (o->refusal)
        snprintf(o->refusal, RPC_REFUSAL_SIZE, "the service at %s is run by %s; %s", o->path,
                 service->name, rule);
    return ERR_ACCESS_DENIED;
}

uint32_t client_check_service(const struct rpc_transport *t, const struct rpc_client_options *o)
{
    struct principal *service = t->methods->principal(t);

    if (!service)
        return ERR_NOT_ENOUGH_MEMORY;
    const uint32_t error = service->privileged ? 0 : check_service_of_other_user(service, o);
    principal_unref(service);
    return error;
}
