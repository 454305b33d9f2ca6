/* SPDX-License-Identifier: MIT */
/* Changes the cluster of CLUSPORT_SOCKET at random, and compares what open, ask and close answer with fresh reads:
 * shortcut_model SEED ROUNDS. It prints how many answers it has compared, and how many of them needed no request.
 * It works with any engine, and with the library of the previous release. */
#include "support/cluster.h"
#include "support/interpose.h"
#include "support/rounds.h"

#include <stdio.h>
#include <sys/socket.h>

#include <windows.h>

#define FILESYSTEM L"ocf:heartbeat:Filesystem"
#define STATE 0 /* a question that is no control code */

enum { NAMES = 4 };

static struct test_random dice;
static unsigned seed;
static HGROUP groups[2];
static HNODE host;
static thread_local unsigned requests;

INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    requests++;
    return BEHIND(sendmsg)(fd, m, flags);
}

struct name {
    WCHAR text[64];
};

static struct name name_of(const WCHAR *stem, unsigned number)
{
    struct name n;
    swprintf(n.text, ARRAY_SIZE(n.text), L"m%u-%ls%u", seed, stem, number);
    return n;
}

static struct name random_name(void)
{
    const WCHAR *stem = random_one_in(&dice, 4) ? L"R" : L"r";
    return name_of(stem, random_below(&dice, NAMES));
}

/* ---- questions ---- */

struct answer {
    DWORD error, size;
    WCHAR data[2048];
};

static struct answer ask(HRESOURCE r, HNODE node, DWORD question)
{
    struct answer a = {0};
    DWORD node_room = 100, group_room = 100;
    if (!r)
        a.error = GetLastError();
    else if (question != STATE)
        a.error =
            ClusterResourceControl(r, node, question, NULL, 0, a.data, sizeof(a.data), &a.size);
    else if ((a.size = GetClusterResourceState(r, a.data + 100, &node_room, a.data, &group_room)) ==
             ~0u)
        a.error = GetLastError();
    return a;
}

/* No event has a name with this capital, so the service looks it up. */
static HRESOURCE open_afresh(struct name n)
{
    n.text[0] = L'M';
    return OpenClusterResource(cluster, n.text);
}

/* A call that names a node uses MS-CMRP and the handle's context, and so does a later one for the state. */
static struct answer ask_afresh(HRESOURCE r, DWORD question)
{
    if (r && question == STATE)
        ask(r, host, CLUSCTL_RESOURCE_GET_ID);
    return ask(r, host, question);
}

static struct answer ask_by_name(struct name n, DWORD question, bool is_fresh)
{
    HRESOURCE r = is_fresh ? open_afresh(n) : OpenClusterResource(cluster, n.text);
    const struct answer a = is_fresh ? ask_afresh(r, question) : ask(r, NULL, question);
    CloseClusterResource(r);
    return a;
}

/* Makes the next open bring the answer to this question. */
static void ask_another(DWORD question)
{
    ask_by_name(name_of(L"other", 0), question, false);
}

/* ---- changes; the cluster may refuse each ---- */

static void create(struct name n)
{
    const WCHAR *type = random_one_in(&dice, 2) ? DUMMY : FILESYSTEM;
    CloseClusterResource(CreateClusterResource(groups[0], n.text, type, 0));
}

static void set_text(const void *object, DWORD code, LPCWSTR name, LPCWSTR one, LPCWSTR other)
{
    control_set(object, code, text_property(name, random_one_in(&dice, 2) ? one : other));
}

static void change(struct name n)
{
    HRESOURCE r = open_afresh(n);
    const bool is_dummy =
        lstrcmpW(ask_afresh(r, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE).data, DUMMY) == 0;
    const unsigned kind = r ? random_below(&dice, 12) : 0;
    if (kind == 1 || kind == 2)
        SetClusterResourceName(r, random_name().text);
    if (kind == 3 || kind == 4)
        DeleteClusterResource(r);
    if (kind == 0 || kind == 2 || kind == 4)
        create(n);
    if (kind == 5 || kind == 6)
        set_text(r, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, is_dummy ? L"fake" : L"device",
                 L"/dev/absent", L"server:/absent");
    if (kind == 7)
        set_text(cluster, CLUSCTL_CLUSTER_SET_PRIVATE_PROPERTIES, L"ShowPhysicalDisks", L"true",
                 L"false");
    if (kind == 8)
        ChangeClusterResourceGroup(r, groups[random_below(&dice, 2)]);
    if (kind == 9)
        set_text(r, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, L"Description", L"one", L"another");
    if (kind == 10 && is_dummy)
        (random_one_in(&dice, 3) ? OnlineClusterResource : OfflineClusterResource)(r);
    if (kind == 11)
        SetClusterGroupName(groups[0], name_of(L"g", 2 + random_below(&dice, 2)).text);
    CloseClusterResource(r);
}

/* ---- rounds ---- */

static unsigned compared, without_request;

/* Takes one event or all. *n becomes the name in the last one, if that is about a resource of this program. */
static void take_events(HCHANGE port, struct name *n)
{
    const struct name own = name_of(L"", 0);
    const bool takes_all = !random_one_in(&dice, 4);
    struct name taken;
    DWORD_PTR key;
    DWORD flag;
    while (!GetClusterNotify(port, &key, &flag, taken.text, &(DWORD){ARRAY_SIZE(taken.text)}, 0)) {
        if (wcsncmp(taken.text, own.text, wcslen(own.text) - 1) == 0 &&
            !wcsstr(taken.text, L"other"))
            *n = taken;
        if (!takes_all)
            break;
    }
}

/* The engine changes things too, so an answer is judged only between two equal fresh reads. */
static bool play_round(struct name n)
{
    static const DWORD questions[] = {CLUSCTL_RESOURCE_GET_RESOURCE_TYPE,
                                      CLUSCTL_RESOURCE_GET_RESOURCE_TYPE,
                                      CLUSCTL_RESOURCE_GET_NAME,
                                      CLUSCTL_RESOURCE_GET_ID,
                                      STATE,
                                      CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES,
                                      CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES};
    const DWORD question = questions[random_below(&dice, ARRAY_SIZE(questions))];
    ULONGLONG revision = last_revision();
    HRESOURCE twin = random_one_in(&dice, 2) ? open_afresh(n) : NULL;
    ask_another(question);
    HRESOURCE early = twin ? OpenClusterResource(cluster, n.text) : NULL;
    const bool are_twins = early && last_revision() == revision;

    if (!random_one_in(&dice, 4))
        change(random_one_in(&dice, 4) ? random_name() : n);

    revision = last_revision();
    const struct answer before =
        are_twins ? ask_afresh(twin, question) : ask_by_name(n, question, true);
    ask_another(question);
    requests = 0;
    const struct answer got =
        are_twins ? ask(early, NULL, question) : ask_by_name(n, question, false);
    const bool has_asked = requests > 0;
    const struct answer after =
        are_twins ? ask_afresh(twin, question) : ask_by_name(n, question, true);
    CloseClusterResource(twin);
    CloseClusterResource(early);
    if (last_revision() != revision || memcmp(&before, &after, sizeof(after)) != 0)
        return true;
    compared++;
    without_request += !has_asked;
    if (memcmp(&got, &after, sizeof(after)) == 0)
        return true;
    fprintf(
        stderr,
        "question %#x to %ls, opened %s the change: error %u, %u, '%ls', and not %u, %u, '%ls'\n",
        question, n.text, are_twins ? "before" : "after", got.error, got.size, got.data,
        after.error, after.size, after.data);
    return false;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    seed = strtoul(argv[1], NULL, 10);
    dice = random_of(seed);
    cluster = OpenCluster(NULL);
    host = OpenClusterNode(cluster, NULL);
    for (unsigned i = 0; i < ARRAY_SIZE(groups); i++)
        groups[i] = CreateClusterGroup(cluster, name_of(L"g", i).text);
    HCHANGE port = CreateClusterNotifyPort(
        INVALID_HANDLE_VALUE, cluster,
        CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_RESOURCE_DELETED |
            CLUSTER_CHANGE_RESOURCE_STATE | CLUSTER_CHANGE_RESOURCE_PROPERTY,
        0);
    if (!host || !port || !groups[0] ||
        !CreateClusterResource(groups[1], name_of(L"other", 0).text, DUMMY, 0)) {
        fprintf(stderr, "the setup has failed with error %u: %s\n", GetLastError(),
                ClusportGetReason());
        return 2;
    }
    const ULONGLONG first_revision = last_revision();
    struct name n = random_name();
    for (unsigned long round = 0, rounds = strtoul(argv[2], NULL, 10); round < rounds; round++) {
        take_events(port, &n);
        if (!play_round(n)) {
            fprintf(stderr, "in round %lu of seed %u\n", round, seed);
            return 1;
        }
    }
    printf("{\"compared\": %u, \"without_request\": %u, \"changes\": %llu}\n", compared,
           without_request, (unsigned long long)(last_revision() - first_revision));
    CloseClusterNotifyPort(port);
    return !CloseCluster(cluster);
}
