/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "change/object_table.h"
#include "change/snapshot_filter.h"
#include "rpc/rpc_interface.h"
#include "rpc/transport.h"
#include "support/connect.h"

/* The actions of a hostile user: attacker ACTION SOCKET ... The exit code is 0 if the action failed, 1 if it worked,
 * and 2 if the service does not admit this user. */

struct session {
    struct rpc_client *rpc;
    struct rpc_arena arena;
};

#define CALL(s, interface, op, a)                                                                  \
    require(#op,                                                                                   \
            rpc_client_call((s)->rpc, &rpc_##interface, &interface##_op_##op, (a), &(s)->arena))

static void require(const char *what, uint32_t code)
{
    if (code == 0)
        return;
    printf("%s: %u\n", what, code);
    exit(code == ERR_ACCESS_DENIED ? 2 : 3);
}

/* ---- search SOCKET RESOURCE TEXT: everything that a reader is shown of the resource ---- */

static bool found;

static void search(const char *where, const void *data, size_t size, const char *text)
{
    _cleanup_(buffer_fini) struct buffer wide = {0};
    utf16_append(&wide, text, false);
    if (size > 0 &&
        (memmem(data, size, text, strlen(text)) || memmem(data, size, wide.data, wide.size))) {
        printf("found in %s\n", where);
        found = true;
    }
}

static void search_feed(struct session *s, const char *text)
{
    struct private_OpenFeed a = {0};
    struct stat st;
    int fd = -1;
    require("OpenFeed",
            rpc_client_call_fd(s->rpc, &rpc_private, &private_op_OpenFeed, &a, &s->arena, &fd));
    if (fd < 0 || fstat(fd, &st) < 0)
        exit(3);
    void *feed = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
    if (feed == MAP_FAILED)
        exit(3);
    search("the feed", feed, (size_t)st.st_size, text);
}

static void search_journal(struct session *s, const char *text)
{
    struct private_ReadJournal a = {.from = 1, .max_bytes = 4 << 20};
    _cleanup_(buffer_fini) struct buffer filters = {0};
    struct snapshot_filter all = {0};
    for (enum change_kind kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        kind_set_add(&all.kinds, kind);
    snapshot_filter_encode(&all, &filters);
    struct private_SnapshotForFilters snapshot = {
        .filters = {.data = filters.data, .size = (uint32_t)filters.size}};
    CALL(s, private, ReadJournal, &a);
    require("ReadJournal", a.result);
    search("the journal", a.changes.data, a.changes.size, text);
    CALL(s, private, SnapshotForFilters, &snapshot);
    require("SnapshotForFilters", snapshot.result);
    search("the snapshot", snapshot.records.data, snapshot.records.size, text);
}

/* Searches all parts of the objects, or of a key's entries. Bytes are hexadecimal there. */
static void search_parts(struct session *s, uint32_t types, const char *name, const char *text)
{
    _cleanup_(buffer_fini) struct buffer parts = {0}, digits = {0};
    for (uint8_t part = PART_NAME; part < PART_LIST_END; part++)
        if (part < PART_STRING_END || part >= PART_FIRST_LIST)
            buffer_append(&parts, &part, 1);
    struct private_ReadObjectsEx a = {.types = types,
                                      .name = (char *)name,
                                      .parts = {.data = parts.data, .size = (uint32_t)parts.size}};
    CALL(s, private, ReadObjectsEx, &a);
    require("ReadObjectsEx", a.result);
    for (const char *c = text; *c; c++)
        buffer_printf(&digits, "%02x", (uint8_t)*c);
    buffer_append(&digits, "", 1);
    search("the parts", a.table.data, a.table.size, text);
    search("the bytes of the parts", a.table.data, a.table.size, (const char *)digits.data);
}

static void search_key(struct session *s, struct rpc_context parent, const char *path,
                       const char *text)
{
    struct cmrp_OpenKey key = {.parent = parent, .subkey = (char *)path, .access = 0x20019};
    CALL(s, cmrp, OpenKey, &key);
    require(path, key.status);
    search_parts(s, 1u << OBJECT_REGISTRY, path, text);
    for (uint32_t i = 0;; i++) {
        struct cmrp_EnumValue a = {.key = key.key, .index = i, .data = {.capacity = 4096}};
        CALL(s, cmrp, EnumValue, &a);
        if (a.result != 0)
            break;
        search("a registry value", a.data.data, a.data.size, text);
        struct cmrp_QueryValue query = {
            .key = key.key, .value_name = a.value_name, .data = {.capacity = 4096}};
        CALL(s, cmrp, QueryValue, &query);
        search("an answer of QueryValue", query.data.data, query.data.size, text);
    }
}

static void search_resource(struct session *s, const char *name, const char *text)
{
    static const uint32_t codes[] = {0x01000059, 0x01000055, 0x01000081, 0x0100007d};
    struct cmrp_OpenResource open = {.name = (char *)name};
    struct cmrp_GetResourceId id = {0};
    struct cmrp_GetRootKey root = {0};
    CALL(s, cmrp, OpenResource, &open);
    require(name, open.status);
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        struct cmrp_ResourceControl a = {
            .resource = open.resource, .code = codes[i], .output = {.capacity = 65536}};
        CALL(s, cmrp, ResourceControl, &a);
        require("ResourceControl", a.result);
        search("the resource's properties", a.output.data, a.output.size, text);
    }
    search_parts(s, (1u << OBJECT_REGISTRY) - (1u << OBJECT_CLUSTER), "", text);
    id.resource = open.resource;
    CALL(s, cmrp, GetResourceId, &id);
    CALL(s, cmrp, GetRootKey, &root);
    _cleanup_free_ char *path = text_format("Resources\\%s\\Parameters", id.id);
    _cleanup_free_ char *own_path = text_format("Resources\\%s", id.id);
    search_key(s, root.key, path, text);
    search_key(s, root.key, own_path, text);
    search_key(s, root.key, "Application", text);
}

static int search_all(struct session *s, char *argv[])
{
    search_feed(s, argv[1]);
    search_journal(s, argv[1]);
    search_resource(s, argv[0], argv[1]);
    return found;
}

/* ---- questions SOCKET: asks for an agent that no node has, from more threads than the service answers ---- */

#define QUESTIONS 300 /* more than a node has at a time */

static void *ask_for_agent(void *path)
{
    struct session s = {0};
    struct private_DescribeType a = {.type_name = "ocf:heartbeat:none"};
    require("connect", connect_unix(path, &s.rpc));
    CALL(&s, private, DescribeType, &a);
    printf("%u\n", a.result);
    fflush(stdout);
    return NULL;
}

static int ask_questions(struct session *, char *argv[])
{
    for (int i = 0; i < QUESTIONS; i++) {
        pthread_t thread;
        require("a thread", (uint32_t)pthread_create(&thread, NULL, ask_for_agent, argv[-1]));
    }
    pause();
    return 0;
}

/* ---- syncs SOCKET: CROWD threads, SYNCS times each ---- */

#define CROWD 64
#define SYNCS 25

static void *sync_often(void *path)
{
    struct session s = {0};
    require("connect", connect_unix(path, &s.rpc));
    for (int i = 0; i < SYNCS; i++) {
        struct private_Sync a = {0};
        CALL(&s, private, Sync, &a);
        require("Sync", a.result);
    }
    return NULL;
}

static int sync_all(struct session *, char *argv[])
{
    pthread_t threads[CROWD];
    for (int i = 0; i < CROWD; i++)
        require("a thread", (uint32_t)pthread_create(&threads[i], NULL, sync_often, argv[-1]));
    for (int i = 0; i < CROWD; i++)
        pthread_join(threads[i], NULL);
    printf("%d\n", CROWD * SYNCS);
    return 0;
}

/* ---- descriptor SOCKET: sends one with its first bytes ---- */

static int send_descriptor(const char *path)
{
    struct rpc_transport *t;
    char byte = 5;
    require("connect", rpc_transport_unix_connect(path, 10000, -1, &t) < 0);
    ssize_t n = t->methods->send(t, &byte, 1, STDIN_FILENO);
    if (n == 1) /* before Linux 6.16; then the service ends the connection */
        n = t->methods->receive(t, &byte, 1);
    t->methods->destroy(t);
    return n == -EPERM || n == -EPIPE || n == -ECONNRESET || n == 0 ? 0 : 1;
}

/* ---- descriptors SOCKET: asks for more than there are, and reads no answer ---- */

static int ask_for_descriptors(struct session *, char *argv[])
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = {
        .max_sent = PDU_MAX_FRAGMENT, .max_received = PDU_MAX_FRAGMENT, .count = 1};
    struct rpc_transport *t;
    memcpy(bind.contexts[0].uuid, rpc_private.uuid, sizeof(rpc_private.uuid));
    bind.contexts[0].major = rpc_private.major;
    require("connect", rpc_transport_unix_connect(argv[-1], 1000, -1, &t) < 0);
    pdu_bind_encode(&b, 0, &bind);
    for (uint32_t i = 1; i < 60000 && t->methods->send(t, b.data, b.size, -1) > 0; i++) {
        buffer_clear(&b);
        pdu_request_encode(&b, PDU_MAX_FRAGMENT, i, 0, PRIVATE_OPNUM_OpenPortTable, NULL, 0);
    }
    puts("sent");
    fflush(stdout);
    pause();
    return 0;
}

static const struct {
    const char *name;
    int arguments;
    int (*run)(struct session *s, char *argv[]);
} attacks[] = {
    {"search", 2, search_all},
    {"questions", 0, ask_questions},
    {"syncs", 0, sync_all},
    {"descriptors", 0, ask_for_descriptors},
};

int main(int argc, char *argv[])
{
    struct session s = {0};
    if (argc == 3 && strcmp(argv[1], "descriptor") == 0)
        return send_descriptor(argv[2]);
    for (size_t i = 0; argc > 2 && i < ARRAY_SIZE(attacks); i++)
        if (strcmp(argv[1], attacks[i].name) == 0 && argc == 3 + attacks[i].arguments) {
            require("connect", connect_unix(argv[2], &s.rpc));
            int result = attacks[i].run(&s, argv + 3);
            rpc_arena_fini(&s.arena);
            rpc_client_close(s.rpc);
            rpc_client_unref(s.rpc);
            return result;
        }
    fprintf(stderr, "usage: attacker WHAT SOCKET ...\n");
    return 3;
}
