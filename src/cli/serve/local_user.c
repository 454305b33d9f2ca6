/* SPDX-License-Identifier: MIT */
#include "cli/serve/local_user.h"

#include <errno.h>
#include <grp.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include <unistr.h>

#include "base/macro.h"
#include "base/map.h"
#include "cli/serve/mhd.h"
#include "cli/serve/service_users.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

#define LOOPBACK_INTERFACE 1
#define NOBODY 65534
#define MAX_ENTRY_SIZE (1 << 20) /* bytes of an account, or of a group with its members */
#define MAX_GROUPS 65536
#define SLOW_LOOKUP_S 5
#define ADMIT_OTHERWISE "start the server with --passwords FILE, or with --allow all"

static struct value_list allowed;

void local_user_allow(const struct value_list *names)
{
    allowed = *names;
}

/* ---- the user of a connection ---- */

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static void copy_socket_address(const union address *a, __be32 address[4], __be16 *port)
{
    *port = a->any.sa_family == AF_INET6 ? a->v6.sin6_port : a->v4.sin_port;
    if (a->any.sa_family == AF_INET6)
        memcpy(address, &a->v6.sin6_addr, sizeof(a->v6.sin6_addr));
    else
        address[0] = a->v4.sin_addr.s_addr;
}

static bool is_connection_reset(int connection)
{
    union address peer;
    return getpeername(connection, &peer.any, &(socklen_t){sizeof(peer)}) < 0;
}

/* Asks the kernel who owns the other end of the connection. That of `ssh -L` belongs to the user
 * who has logged in. Returns 0, -ENOTCONN if no process has that end, -ENOTSUP if the question is
 * forbidden, or -ENOENT if the kernel has no answer. */
static int find_peer_user(int connection, uid_t *ret)
{
    union address own = {0}, peer = {0};
    if (getsockname(connection, &own.any, &(socklen_t){sizeof(own)}) < 0 ||
        getpeername(connection, &peer.any, &(socklen_t){sizeof(peer)}) < 0)
        return -ENOTCONN;
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } question = {{sizeof(question), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0},
                  {.sdiag_family = (__u8)own.any.sa_family,
                   .sdiag_protocol = IPPROTO_TCP,
                   .id.idiag_if = LOOPBACK_INTERFACE,
                   .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } answer = {0};
    copy_socket_address(&peer, question.body.id.idiag_src, &question.body.id.idiag_sport);
    copy_socket_address(&own, question.body.id.idiag_dst, &question.body.id.idiag_dport);
    _cleanup_close_ int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0 || send(fd, &question, sizeof(question), 0) < 0)
        return -ENOTSUP;
    if (recv(fd, &answer, sizeof(answer), MSG_DONTWAIT) != sizeof(answer) ||
        answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return is_connection_reset(connection) ? -ENOTCONN : -ENOENT;
    *ret = answer.body.idiag_uid;
    /* A closed socket seems to be root's, and a listener answers for a connection that is gone. */
    return answer.body.idiag_inode != 0 && answer.body.idiag_state != TCP_LISTEN ? 0 : -ENOTCONN;
}

/* ---- accounts ---- */

static bool is_name_allowed(const char *name)
{
    for (int i = 0; i < allowed.count; i++)
        if (strcmp(allowed.items[i], name) == 0)
            return true;
    return false;
}

/* Without `searches` it reads only the group's own entry. The search for an account's groups asks
 * every directory, even for a local account, so it comes last. */
static bool is_account_in_group(const struct passwd *account, const char *name, bool searches)
{
    _cleanup_free_ char *strings = or_exit(malloc(MAX_ENTRY_SIZE));
    struct group entry, *group = NULL;
    if (!*name || getgrnam_r(name, &entry, strings, MAX_ENTRY_SIZE, &group) != 0 || !group)
        return false;
    for (char **member = group->gr_mem; *member; member++)
        if (strcmp(*member, account->pw_name) == 0)
            return true;
    int count = MAX_GROUPS;
    _cleanup_free_ gid_t *groups = or_exit(malloc(MAX_GROUPS * sizeof(*groups)));
    if (!searches || getgrouplist(account->pw_name, account->pw_gid, groups, &count) < 0)
        return account->pw_gid == group->gr_gid;
    while (count > 0 && groups[count - 1] != group->gr_gid)
        count--;
    return count > 0;
}

static bool is_in_reading_group(const struct passwd *account, const struct service_users *admitted,
                                bool searches)
{
    if (is_account_in_group(account, admitted->read_group, searches) ||
        is_account_in_group(account, admitted->admin_group, searches))
        return true;
    for (int i = 0; i < allowed.count; i++)
        if (*allowed.items[i] == '@' &&
            is_account_in_group(account, allowed.items[i] + 1, searches))
            return true;
    return false;
}

/* usermod changes only these files. They lack the dynamic users of systemd, and the accounts and
 * groups of a directory. */
static bool has_local_entry(const char *path, const char *name)
{
    FILE *file = *name ? fopen(path, "re") : NULL;
    _cleanup_free_ char *line = NULL;
    size_t size = 0;
    bool is_found = false;
    if (!file)
        return false;
    while (!is_found && getline(&line, &size, file) > 0)
        is_found = strncmp(line, name, strlen(name)) == 0 && line[strlen(name)] == ':';
    fclose(file);
    return is_found;
}

/* Returns the malloc'ed advice for a user whom no group can admit. Many programs share the user
 * nobody, and in a user namespace so do all users outside it. */
static char *advise_allow_option(uid_t uid, const char *name)
{
    return uid == NOBODY ? formatted_text("give the client a user of its own, or " ADMIT_OTHERWISE)
                         : formatted_text("start the server with --allow %s", name);
}

/* Returns NULL if the user may read, or a malloc'ed reason. */
static char *explain_user_refusal(uid_t uid, const char *number)
{
    const struct service_users admitted = service_users_get();
    _cleanup_free_ char *strings = or_exit(malloc(MAX_ENTRY_SIZE));
    struct passwd entry, *account = NULL;
    getpwuid_r(uid, &entry, strings, MAX_ENTRY_SIZE, &account);
    if (account &&
        (is_name_allowed(account->pw_name) || strcmp(account->pw_name, admitted.user) == 0 ||
         is_in_reading_group(account, &admitted, false) ||
         is_in_reading_group(account, &admitted, true)))
        return NULL;
    const bool has_name =
        account && !u8_check((const uint8_t *)account->pw_name, strlen(account->pw_name));
    const char *name = has_name ? account->pw_name : number;
    _cleanup_free_ char *advice = advise_allow_option(uid, name);
    if (!has_name || uid == NOBODY || !has_local_entry("/etc/passwd", name) ||
        !has_local_entry("/etc/group", admitted.read_group))
        return formatted_text("the user %s may not read the cluster; to allow it, %s", name,
                              advice);
    return formatted_text(
        "the user %s may not read the cluster; to allow it, run `usermod -aG %s %s`, or %s", name,
        admitted.read_group, name, advice);
}

/* ---- lookups ---- */

/* A directory of accounts can be slow. So users are looked up without the lock, and the requests of
 * one user share a lookup: they cannot occupy all connections. No result outlasts its requests. */
struct local_user {
    bool is_being_looked_up, is_logged;
    unsigned lookups; /* number of finished lookups */
    struct timespec deadline;
    char *refusal; /* result of the last lookup */
};

static pthread_mutex_t users_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t lookup_ended = PTHREAD_COND_INITIALIZER;
static struct map *users;

static struct local_user *find_local_user_locked(uid_t uid)
{
    if (!users)
        users = or_exit(map_create());
    struct local_user *u = map_get_number(users, uid);
    if (!u && map_put_number(users, uid, u = or_exit(calloc(1, sizeof(*u)))) < 0)
        or_exit(NULL);
    return u;
}

/* Prometheus and proxies show only the status code, so the log gets each user's first refusal. */
static void log_refused_request(const char *why)
{
    cli_note(NULL, "warning: a request was refused: %s", why);
}

/* Releases the lock meanwhile. */
static void look_up_user_locked(struct local_user *u, uid_t uid, const char *number)
{
    u->is_being_looked_up = true;
    clock_gettime(CLOCK_REALTIME, &u->deadline);
    u->deadline.tv_sec += SLOW_LOOKUP_S;
    pthread_mutex_unlock(&users_lock);
    char *refusal = explain_user_refusal(uid, number);
    pthread_mutex_lock(&users_lock);
    if (refusal && !u->is_logged)
        log_refused_request(refusal);
    u->is_logged |= refusal != NULL;
    free(u->refusal);
    u->refusal = refusal;
    u->is_being_looked_up = false;
    u->lookups++;
    pthread_cond_broadcast(&lookup_ended);
}

static unsigned check_account(uid_t uid, const char *number, char **ret_why)
{
    pthread_mutex_lock(&users_lock);
    struct local_user *u = find_local_user_locked(uid);
    const unsigned before = u->lookups;
    if (!u->is_being_looked_up)
        look_up_user_locked(u, uid, number);
    const struct timespec deadline = u->deadline;
    while (u->lookups == before &&
           pthread_cond_timedwait(&lookup_ended, &users_lock, &deadline) == 0)
        continue;
    const bool is_known = u->lookups != before;
    _cleanup_free_ char *advice = is_known ? NULL : advise_allow_option(uid, number);
    *ret_why = !is_known ? formatted_text("the lookup of the user %s has not finished; try again "
                                          "later, or %s",
                                          number, advice)
               : u->refusal ? or_exit(strdup(u->refusal))
                            : NULL;
    pthread_mutex_unlock(&users_lock);
    return !is_known ? MHD_HTTP_SERVICE_UNAVAILABLE : *ret_why ? MHD_HTTP_FORBIDDEN : 0;
}

static unsigned refuse_unknown_user(int error, char **ret_why)
{
    static atomic_flag is_logged = ATOMIC_FLAG_INIT;
    const char *why = "the client has closed its connection";
    if (error == -ENOTSUP)
        why = "the server may not ask which user the client is; add AF_NETLINK to "
              "RestrictAddressFamilies= of its unit, or " ADMIT_OTHERWISE;
    if (error == -ENOENT)
        why = "the kernel does not say which user the client is, as for a container on a "
              "bridge; " ADMIT_OTHERWISE;
    *ret_why = or_exit(strdup(why));
    if (error != -ENOTCONN && !atomic_flag_test_and_set(&is_logged))
        log_refused_request(*ret_why);
    return MHD_HTTP_FORBIDDEN;
}

unsigned local_user_check(int connection, char **ret_why)
{
    uid_t uid;
    char number[16];
    if (is_name_allowed("all"))
        return 0;
    const int r = find_peer_user(connection, &uid);
    if (r < 0)
        return refuse_unknown_user(r, ret_why);
    snprintf(number, sizeof(number), "%u", uid);
    if (uid == 0 || uid == geteuid() || is_name_allowed(number))
        return 0;
    return check_account(uid, number, ret_why);
}
