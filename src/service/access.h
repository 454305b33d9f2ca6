/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_ACCESS_H
#define SERVICE_ACCESS_H

#include "rpc/principal.h"
#include "rpc/rpc.h"

struct options;

/* The access of a client. Root, the service's own user and the admin group may do everything, the
 * read group may read, and other users may not connect. Users of other machines have the access of
 * their groups here, but at most that of --remote-access. Only they can have ACCESS_OPERATE. */
enum access {
    ACCESS_NONE,
    ACCESS_READ,
    ACCESS_OPERATE, /* reading, and the operations that cmrp.def marks with OPERATE */
    ACCESS_ALL
};

/* The groups and accounts that the options name. */
struct access_rules {
    const char *admin_group, *read_group; /* NULL without such a group */
    uint32_t admin_gid, read_gid;
    char owner[64];            /* the service's own user, "" if it is root */
    bool has_forwarder;        /* the account of clusport-remote exists */
    uint32_t forwarder;        /* uid of that account */
    enum access remote_access; /* the most that users of other machines may do */
};

/* Looks the groups and accounts up in the system's databases, which may take long. Returns 0, or
 * -ENOENT with the name of a group that does not exist in *ret_missing. */
int access_rules_read(struct access_rules *rules, const struct options *o,
                      const char **ret_missing);
enum access access_of(const struct access_rules *rules, const struct principal *client);
/* Returns whether this process may connect in the name of users of other machines. */
bool access_may_speak_for(const struct access_rules *rules, const struct principal *client);
/* Writes a sentence for the user that says who has the wanted access. */
void access_explain(const struct access_rules *rules, const struct principal *client,
                    enum access wanted, char out[RPC_REFUSAL_SIZE]);

#endif
