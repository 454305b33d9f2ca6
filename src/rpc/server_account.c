/* SPDX-License-Identifier: MIT */
#include "rpc/server_account.h"

#include <inttypes.h>

#include "base/log.h"
#include "base/macro.h"

#define RECENT_NS 100000000u  /* time after which busy time counts half */
#define BUSY_STEP_NS 5000000u /* accounts whose busy times differ less have the same rank */
#define BUCKETS 4096u         /* enough for a process on each connection */

static const struct principal_id untrusted_id; /* id of the account of all untrusted users */

/* Returns the n-th part, rounded up. */
static uint64_t quota_share(uint64_t root, uint64_t n)
{
    return (root + n - 1) / n;
}

/* Returns where the pointer to the account with this id and parent is, or would be. */
static struct account **account_link(const struct account *parent, const struct principal_id *id)
{
    const struct account *root = parent;
    uint64_t hash = (uintptr_t)parent;

    while (root->parent)
        root = root->parent;
    for (size_t i = 0; i < sizeof(id->bytes); i++)
        hash = (hash ^ id->bytes[i]) * 0x100000001b3u;
    struct account **link = &root->buckets[(hash ^ hash >> 32) % BUCKETS];
    while (*link && ((*link)->parent != parent || !principal_id_equal(&(*link)->id, id)))
        link = &(*link)->next;
    return link;
}

static struct account *account_add(struct account *parent, const struct principal_id *id)
{
    struct account *a = calloc(1, sizeof(*a)), **link = account_link(parent, id);

    if (!a)
        return NULL;
    a->id = *id;
    a->references = 1;
    a->parent = account_ref(parent);
    a->next = *link;
    *link = a;
    for (unsigned i = 0; i < RPC_LIMIT_COUNT; i++)
        a->of[i] = (struct quota){.parent = &parent->of[i], .max = parent->of[i].max};
    return a;
}

static struct account *account_find(const struct account *parent, const struct principal_id *id)
{
    struct account *a = *account_link(parent, id);

    return a ? account_ref(a) : NULL;
}

/* Finds an account, or adds one with the n-th part of the root's limits. */
static struct account *account_find_or_add(struct account *parent, const struct principal_id *id,
                                           const struct account *root, unsigned n)
{
    struct account *a = account_find(parent, id);

    if (a)
        return a;
    a = account_add(parent, id);
    for (unsigned i = 0; a && i < RPC_LIMIT_COUNT; i++)
        a->of[i].max = quota_share(root->of[i].max, n);
    return a;
}

struct account *account_create(const uint64_t max[RPC_LIMIT_COUNT])
{
    struct account *a = calloc(1, sizeof(*a));

    if (a)
        a->buckets = calloc(BUCKETS, sizeof(struct account *));
    if (!a || !a->buckets) {
        free(a);
        return NULL;
    }
    a->references = 1;
    for (unsigned i = 0; i < RPC_LIMIT_COUNT; i++)
        a->of[i].max = max[i];
    return a;
}

/* Returns the account of all untrusted users. Only their accounts hold it, so it ends with the last
 * of them. */
static struct account *account_of_untrusted(struct account *root)
{
    struct account *a = account_find_or_add(root, &untrusted_id, root, 1);

    for (unsigned i = 0; a && i < RPC_LIMIT_COUNT; i++)
        a->of[i].max = root->of[i].max - root->of[i].max / 8;
    return a;
}

static struct account *account_find_user(const struct account *root, const struct principal_id *id)
{
    struct account *user = account_find(root, id);
    struct account *untrusted = user ? NULL : account_find(root, &untrusted_id);

    if (untrusted)
        user = account_find(untrusted, id);
    account_unref(untrusted);
    return user;
}

struct account *account_of_process(struct account *root, const struct principal *client,
                                   bool (*trusted)(void *context, const struct principal *client),
                                   void *context)
{
    struct account *user = account_find_user(root, &client->user), *process;

    if (!user) {
        bool trust = trusted(context, client);
        struct account *parent = trust ? account_ref(root) : account_of_untrusted(root);

        user = parent ? account_find_or_add(parent, &client->user, root, trust ? 1 : 2) : NULL;
        account_unref(parent);
    }
    process = user ? account_find_or_add(user, &client->process, root, 4) : NULL;
    account_unref(user);
    return process;
}

struct account *account_ref(struct account *a)
{
    a->references++;
    return a;
}

/* Logs quota that is still taken when an account ends, which is a bug. That amount counts against
 * the user's other programs as long as one of them runs. */
static void report_leaked_quota(const struct account *a)
{
    for (unsigned i = 0; i < RPC_LIMIT_COUNT; i++)
        if (a->of[i].used > 0)
            log_error("quota_not_given_back limit=%u amount=%" PRIu64, i, a->of[i].used);
}

void account_unref(struct account *a)
{
    struct account *parent;

    for (; a && --a->references == 0; a = parent) {
        parent = a->parent;
        if (parent)
            *account_link(parent, &a->id) = a->next;
        report_leaked_quota(a);
        free(a->buckets);
        free(a);
    }
}

/* Returns the account's busy time, which halves every RECENT_NS. */
static uint64_t account_recent_busy_ns(const struct account *a, uint64_t now_ns)
{
    uint64_t halves = now_ns > a->busy_at_ns ? (now_ns - a->busy_at_ns) / RECENT_NS : 0;
    return halves < 64 ? a->busy_ns >> halves : 0;
}

void account_add_time(struct account *process, uint64_t begun_ns, uint64_t now_ns)
{
    for (struct account *a = process; a != process->parent->parent; a = a->parent) {
        if (begun_ns >= a->busy_at_ns + RECENT_NS) {
            a->busy_ns = account_recent_busy_ns(a, begun_ns);
            a->busy_at_ns = begun_ns;
        }
        a->busy_ns += now_ns - begun_ns;
    }
}

uint64_t account_turn(const struct account *process, uint64_t now_ns)
{
    const struct account *user = process->parent;
    bool is_trusted = !user->parent->parent;
    uint64_t busy = account_recent_busy_ns(is_trusted ? process : user, now_ns) / BUSY_STEP_NS;
    return is_trusted ? busy : busy + UINT32_MAX;
}
