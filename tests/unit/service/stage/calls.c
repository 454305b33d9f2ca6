/* SPDX-License-Identifier: MIT */
/* The clients of a scenario. They call any operation by its description, and print the replies. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/error.h"
#include "port/port_table.h"
#include "rpc/pdu.h"
#include "rpc/principal.h"
#include "stage.h"

#define NAME_SIZE 64
#define CAPACITY 8192 /* of a buffer, if the step names none */

struct call {
    struct call *next;
    uint32_t id;
    const struct rpc_op *op;
    const char *const *fields;
    void *args;
    char as[NAME_SIZE]; /* name of the handle that it opens */
};

static struct client {
    char name[NAME_SIZE], group[NAME_SIZE];
    bool is_other; /* it binds only MS-CMRP */
    bool is_remote;
    /* The anchor makes no calls. It keeps the handles when the service drops the other connection. */
    struct rpc_transport *anchor, *connection;
    uint32_t association;
    struct buffer input, stub;
    struct call *calls;
    struct handle {
        char name[NAME_SIZE];
        unsigned kind;
        struct rpc_context context;
    } handles[100];
    size_t handle_count;
} clients[8] = {{.name = "admin"}}, *client = clients;

static struct rpc_arena arena;
static uint32_t last_id;

/* ---- operations ---- */

#define FIELD_NAME(args, direction, type, field) #field,
#define OP(number, name, access, ...)                                                              \
    [number] = (const char *const[]){RPC_EACH(FIELD_NAME, , __VA_ARGS__)},
static const char *const *const cmrp_fields[CMRP_OPNUM_COUNT] = {
#include "rpc/cmrp.def"
};
static const char *const *const private_fields[PRIVATE_OPNUM_COUNT] = {
#include "rpc/private.def"
};

/* Finds an operation. A name that both interfaces have means the private one if it begins with a dot. */
static bool find_operation(const char *name, struct call *ret)
{
    for (int is_private = *name == '.'; is_private < 2; is_private++) {
        const struct rpc_interface *i = is_private ? &rpc_private : &rpc_cmrp;
        for (unsigned n = 0; n < i->op_count; n++) {
            if (!i->ops[n] || strcmp(i->ops[n]->name, name + (*name == '.')) != 0)
                continue;
            *ret = (struct call){.op = i->ops[n],
                                 .fields = is_private ? private_fields[n] : cmrp_fields[n]};
            return true;
        }
    }
    return false;
}

/* ---- connections ---- */

/* Shows the service the current client in place of this process. */
static struct principal *identify_client(const struct rpc_transport *)
{
    AS_STAGE;
    const uint8_t number = (uint8_t)(client - clients + 1);
    struct principal *p = principal_create(1);
    p->groups[0] = strcmp(client->group, "readers") == 0 ? service->access.read_gid
                                                         : service->access.admin_gid;
    p->user.bytes[0] = p->process.bytes[0] = number;
    p->uid = 100u + number;
    p->pid = 200u + number;
    p->local = !client->is_remote;
    p->privileged = !*client->group;
    strcpy(p->name, client->name);
    strcpy(p->program, client->name);
    return p;
}

static struct rpc_transport *accept_client(int fd, rpc_dispose_fn dispose)
{
    static struct rpc_transport_methods methods;
    struct rpc_transport *t = rpc_transport_unix(fd, dispose);
    methods = *t->methods;
    methods.principal = identify_client;
    t->methods = &methods;
    return t;
}

const struct rpc_transport_type client_transports[] = {{AF_UNIX, "", accept_client}, {0}};

static void send_all(struct rpc_transport *t, const struct buffer *b)
{
    for (size_t at = 0; at < b->size;) {
        const ssize_t n = t->methods->send(t, b->data + at, b->size - at, -1);
        if (n == -EAGAIN)
            settle();
        else if (n < 0)
            give_up("the service does not read", client->name);
        at += (size_t)MAX(n, 0);
    }
}

static struct rpc_transport *connect_client(void)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};
    struct pdu_bind bind = {PDU_MAX_FRAGMENT,
                            PDU_MAX_FRAGMENT,
                            client->association,
                            client->is_other ? 1 : 2,
                            {{.id = 0, .major = rpc_cmrp.major},
                             {.id = 1, .major = rpc_private.major, .minor = rpc_private.minor}}};
    struct rpc_transport *t;
    struct pdu_bind_ack ack;
    struct pdu_header h;
    uint8_t answer[512];
    memcpy(bind.contexts[0].uuid, rpc_cmrp.uuid, 16);
    memcpy(bind.contexts[1].uuid, rpc_private.uuid, 16);
    pdu_bind_encode(&pdu, 1, &bind);
    if (rpc_transport_unix_connect("socket", 0, -1, &t) < 0)
        give_up("there is no socket", client->name);
    fcntl(t->methods->fd(t), F_SETFL, O_NONBLOCK);
    send_all(t, &pdu);
    settle();
    if (t->methods->receive(t, answer, sizeof(answer)) < PDU_HEADER_SIZE ||
        pdu_header_decode(answer, &h) < 0 || h.type != PDU_BIND_ACK ||
        pdu_bind_ack_decode(answer, &h, &ack) < 0)
        give_up("the service does not accept the client", client->name);
    client->association = ack.group;
    return t;
}

static void drop_connection(struct client *c)
{
    if (c->connection)
        c->connection->methods->destroy(c->connection);
    c->connection = NULL;
    c->calls = NULL;
    buffer_fini(&c->input);
    buffer_fini(&c->stub);
}

static void drop_client(struct client *c)
{
    drop_connection(c);
    if (c->anchor)
        c->anchor->methods->destroy(c->anchor);
    c->anchor = NULL;
    c->association = 0;
    c->handle_count = 0;
}

void play_hang_up(char **)
{
    drop_client(client);
}

void end_clients(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(clients); i++)
        drop_client(&clients[i]);
    rpc_arena_fini(&arena);
}

void play_client(char **words)
{
    for (client = clients; *client->name; client++)
        if (strcmp(client->name, words[0]) == 0)
            return;
    snprintf(client->name, NAME_SIZE, "%s", words[0]);
    while (*++words)
        if (strcmp(*words, "other") == 0)
            client->is_other = true;
        else if (strcmp(*words, "remote") == 0)
            client->is_remote = true;
        else
            snprintf(client->group, NAME_SIZE, "%s", *words);
}

/* ---- replies ---- */

static void say_ports(const struct rpc_bytes *b)
{
    struct reader r = reader_over(b->data, b->size);
    for (struct port_listing l; port_listing_next(&r, &l) == 1;)
        say("\n  %s pid=%u uid=%u id=%" PRIu64 " version=%u registrations=%u waiting=%u "
            "created=%" PRId64 " revision=%" PRIu64 " delivered=%" PRIu64 " lost=%" PRIu64
            " kinds=%d",
            l.program, l.pid, l.uid, l.port.id, l.port.version, l.port.registrations,
            l.port.waiting, l.port.created_ns, l.port.revision, l.port.delivered, l.port.lost,
            __builtin_popcountll(l.port.kinds[0]));
}

static void say_changes(const struct rpc_bytes *b)
{
    const uint8_t *data = b->data;
    size_t last = 0;
    while (last + change_size(data + last) < b->size)
        last += change_size(data + last);
    say(" changes %" PRIu64 " to %" PRIu64 " in %u bytes", change_peek_revision(data),
        change_peek_revision(data + last), b->size);
}

static void say_two(const struct rpc_bytes *first, const struct rpc_bytes *second)
{
    say_bytes(first->data, first->size);
    say(" ");
    say_bytes(second->data, second->size);
}

#define EACH(type, e)                                                                              \
    for (typeof(((type *)0)->entries) e = ((const type *)field)->entries;                          \
         e && e < ((const type *)field)->entries + ((const type *)field)->count; e++)

static void say_compound(const char *name, unsigned type, const void *field)
{
    const struct rpc_version_info *v = field;
    if (type == RPC_VERSION_INFO) {
        say(" %s=%u,%#x,%#x,%u", name, v->size, v->highest_version, v->lowest_version, v->flags);
    } else if (type == RPC_ENUM_LIST) {
        say(" %s=[", name);
        EACH(struct rpc_enum_list, e) say(" %x:%s", e->type, e->name);
        say(" ]");
    } else if (type == RPC_GROUP_ENUM_LIST) {
        EACH(struct rpc_group_enum_list, e)
        {
            say("\n  %s id=%s state=%u owner=%s flags=%u ", e->name, e->id, e->state, e->owner,
                e->flags);
            say_two(&e->properties, &e->ro_properties);
        }
    } else if (type == RPC_RESOURCE_ENUM_LIST) {
        EACH(struct rpc_resource_enum_list, e)
        {
            say("\n  %s id=%s owner=%s,%s ", e->name, e->id, e->owner_name, e->owner_id);
            say_two(&e->properties, &e->ro_properties);
        }
    } else if (type == RPC_NOTIFICATIONS) {
        EACH(struct rpc_notifications, e) say("\n  key=%u %#x %s", e->key, e->filter, e->name);
    } else if (type == RPC_NOTIFICATIONS_V2) {
        EACH(struct rpc_notifications_v2, e)
        {
            say("\n  key=%u %u/%#" PRIx64 " id=%s parent=%s name=%s type=%s ", e->key,
                e->filter.object_type, e->filter.flags, e->object_id, e->parent_id, e->name,
                e->type);
            say_bytes(e->buffer.data, e->buffer.size);
        }
    }
}

static void say_buffer(const char *name, unsigned type, const struct rpc_bytes *b)
{
    if (type == RPC_SECURITY_DESCRIPTOR && !b->data) {
        say(" size=%u capacity=%u", b->size, b->capacity);
    } else if (strcmp(name, "ports") == 0) {
        say_ports(b);
    } else if (strcmp(name, "changes") == 0 && b->size > 0) {
        say_changes(b);
    } else if (b->size > 0) {
        say(" %s=", name);
        say_bytes(b->data, b->size);
    }
}

/* Prints a result unless it is 0 or NULL. */
static void say_field(const char *name, unsigned type, const void *field)
{
    uint64_t number = 0;
    switch (type) {
    case RPC_U16:
        number = *(const uint16_t *)field;
        break;
    case RPC_U32:
        number = *(const uint32_t *)field;
        break;
    case RPC_I64:
    case RPC_FILETIME:
        number = *(const uint64_t *)field;
        break;
    case RPC_STRING:
        if (*(char *const *)field && strcmp(*(char *const *)field, VERSION) == 0)
            say(" %s=<this release>", name);
        else if (*(char *const *)field)
            say(" %s='%s'", name, *(char *const *)field);
        break;
    case RPC_COUNTED_BYTES ... RPC_SECURITY_DESCRIPTOR:
        say_buffer(name, type, field);
        break;
    case RPC_CONTEXT_CLUSTER ... RPC_CONTEXT_ANY:
        if (memcmp(field, (uint8_t[RPC_CONTEXT_SIZE]){0}, RPC_CONTEXT_SIZE) != 0)
            say(" %s", name);
        break;
    default:
        say_compound(name, type, field);
    }
    if (strcmp(name, "pid") == 0 && number == (uint64_t)getpid())
        say(" pid=<this process>");
    else if (number)
        say(" %s=%" PRIu64, name, number);
}

static void say_reply(struct client *c, struct call *call)
{
    const struct rpc_op *op = call->op;
    if (ndr_decode(op, RPC_OUT, c->stub.data, c->stub.size, &arena, call->args) < 0)
        give_up("the reply is malformed", op->name);
    say_code(rpc_op_status(op, call->args));
    for (unsigned i = 0; i < op->param_count; i++) {
        const struct rpc_param *p = &op->params[i];
        const void *field = (const char *)call->args + p->offset;
        if (!(p->direction & RPC_OUT))
            continue;
        /* A failed call has results too, but after a lack of memory they are arbitrary. */
        if (rpc_op_status(op, call->args) != ERR_NOT_ENOUGH_MEMORY)
            say_field(call->fields[i], p->type, field);
        if (rpc_type_is_context(p->type) && *call->as && !is_rehearsal) {
            struct handle *h = &c->handles[c->handle_count++];
            *h = (struct handle){.kind = p->type, .context = *(const struct rpc_context *)field};
            strcpy(h->name, call->as);
        }
    }
    const char *reason = ndr_read_reason(c->stub.data, c->stub.size, &arena);
    if (reason && !is_rehearsal)
        say(" (%s)", reason);
}

static uint32_t current_id; /* the call of the current step, until it is answered */

static void end_call(struct client *c, uint32_t id, uint32_t fault)
{
    struct call **at = &c->calls;
    while (*at && (*at)->id != id)
        at = &(*at)->next;
    struct call *call = *at;
    if (!call)
        give_up("a reply belongs to no call", c->name);
    *at = call->next;
    if (id != current_id)
        say("%s ", call->op->name);
    else
        current_id = 0;
    say("=> ");
    if (fault == NCA_REMOTE_NO_MEMORY)
        say("NOT_ENOUGH_MEMORY");
    else if (fault)
        say(fault == UINT32_MAX ? "the connection ends" : "fault %#x", fault);
    else
        say_reply(c, call);
    say("\n");
    buffer_clear(&c->stub);
}

static bool hear_client(struct client *c)
{
    struct pdu_header h;
    struct pdu_stub part;
    buffer_reserve(&c->input, PDU_MAX_FRAGMENT);
    const ssize_t n = c->connection->methods->receive(c->connection, c->input.data + c->input.size,
                                                      PDU_MAX_FRAGMENT);
    if (n == -EAGAIN)
        return false;
    c->input.size += (size_t)MAX(n, 0);
    while (c->input.size >= PDU_HEADER_SIZE && pdu_header_decode(c->input.data, &h) == 0 &&
           c->input.size >= h.fragment_size && pdu_stub_decode(c->input.data, &h, &part) == 0) {
        _cleanup_close_ int fd = c->connection->methods->take_descriptor(c->connection);
        if (fd >= 0)
            say("a descriptor arrives\n");
        buffer_append(&c->stub, part.data, part.size);
        if (h.flags & PDU_LAST)
            end_call(c, h.call_id, part.status);
        buffer_drop(&c->input, h.fragment_size);
    }
    while (n <= 0 && c->calls)
        end_call(c, c->calls->id, UINT32_MAX);
    if (n <= 0)
        drop_connection(c);
    return true;
}

bool hear_replies(void)
{
    bool has_heard = false;
    for (struct client *c = clients; *c->name; c++)
        while (c->connection && hear_client(c))
            has_heard = true;
    return has_heard;
}

/* ---- requests ---- */

static void connect_once(void)
{
    if (!client->anchor)
        client->anchor = connect_client();
    if (!client->connection)
        client->connection = connect_client();
}

static void make_call(const struct call *model)
{
    _cleanup_(buffer_fini) struct buffer stub = {0}, pdus = {0};
    const struct rpc_op *op = model->op;
    struct call *call = rpc_arena_alloc(&arena, sizeof(*call));
    *call = *model;
    call->args = memcpy(rpc_arena_alloc(&arena, op->args_size), model->args, op->args_size);
    call->id = current_id = ++last_id;
    if (ndr_encode(op, RPC_IN, call->args, &stub) < 0)
        give_up("the arguments cannot be sent", op->name);
    pdu_request_encode(&pdus, PDU_MAX_FRAGMENT, call->id,
                       rpc_interface_op(&rpc_cmrp, op->opnum) != op, op->opnum, stub.data,
                       stub.size);
    call->next = client->calls;
    client->calls = call;
    send_all(client->connection, &pdus);
    settle();
    if (current_id && sd_event_get_state(service->loop) != SD_EVENT_FINISHED)
        say("waits\n");
    current_id = 0;
}

/* Returns the output since `start` as a text, and removes it. */
static char *take_said(size_t start)
{
    char *text = strndup(said.size > start ? (char *)said.data + start : "", said.size - start);
    said.size = start;
    return text;
}

/* Returns whether a program can live with this outcome of a call that lacked memory. NOT_ENOUGH_MEMORY promises that nothing
 * was done. */
static bool is_fair_outcome(const char *outcome, const char *usual)
{
    const char *reply = strstr(outcome, "=> ");
    if (!reply || strncmp(outcome, usual, (size_t)(reply - outcome)) != 0)
        return false;
    if (strcmp(reply, "=> NOT_ENOUGH_MEMORY\n") == 0)
        return !strstr(outcome, "engine: ");
    return strcmp(outcome, usual) == 0 || strcmp(reply, "=> the connection ends\n") == 0 ||
           (strstr(outcome, "engine: ") && (strcmp(reply, "=> fault 0x1c000012\n") == 0 ||
                                            strncmp(reply, "=> RPC_S_CALL_FAILED", 20) == 0));
}

/* Makes the call once for each of its allocations, which then fails. Prints the outcomes that are not fair, each once. */
static void rehearse_call(const struct call *call)
{
    const uint64_t last_handle_id = service->last_handle_id;
    const size_t start = said.size;
    is_rehearsal = true;
    make_call(call);
    _cleanup_free_ char *usual = take_said(start);
    for (unsigned n = 1; allocations_until_failure == 0; n++) {
        const size_t end = said.size;
        allocations_until_failure = n;
        make_call(call);
        _cleanup_free_ char *outcome = take_said(end);
        if (!is_fair_outcome(outcome, usual) &&
            (end == 0 || !memmem(said.data, end, outcome, strlen(outcome))))
            say("without memory: %s", outcome);
        connect_once();
    }
    allocations_until_failure = 0;
    is_rehearsal = false;
    service->last_handle_id = last_handle_id;
}

static struct rpc_context find_handle(unsigned kind, char *word);

static void parse_argument(unsigned type, char *word, void *field)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct rpc_bytes *bytes = field;
    struct rpc_texts *texts = field;
    const bool is_null = !word || strcmp(word, "-") == 0;
    switch (type) {
    case RPC_CONTEXT_CLUSTER ... RPC_CONTEXT_ANY:
        *(struct rpc_context *)field = find_handle(type, word);
        break;
    case RPC_U32:
    case RPC_BOOL:
        *(uint32_t *)field = number_of(word);
        break;
    case RPC_I64:
        *(uint64_t *)field = number_of(word);
        break;
    case RPC_STRING:
    case RPC_UNIQUE_STRING:
        *(char **)field = is_null ? NULL : word;
        break;
    case RPC_BUFFER ... RPC_RESIZED_BUFFER:
        bytes->capacity = word ? number_of(word) : CAPACITY;
        break;
    case RPC_BYTES ... RPC_COUNTED_BYTES:
    case RPC_SECURITY_DESCRIPTOR:
        if (!is_null && !strchr(word, ':')) {
            bytes->capacity = number_of(word);
        } else if (!is_null) {
            parse_bytes(word, &b);
            bytes->data = memcpy(rpc_arena_alloc(&arena, b.size), b.data, b.size);
            bytes->size = bytes->capacity = (uint32_t)b.size;
        }
        break;
    case RPC_SECURITY_ATTRIBUTES:
        if (!is_null) {
            struct rpc_security_attributes *a = rpc_arena_alloc(&arena, sizeof(*a));
            parse_argument(RPC_SECURITY_DESCRIPTOR, word, &a->descriptor);
            *(void **)field = a;
        }
        break;
    case RPC_GROUP_INFO:
        if (!is_null) {
            struct rpc_group_info *info = rpc_arena_alloc(&arena, sizeof(*info));
            info->version = number_of(strsep(&word, ","));
            info->group_type = number_of(word);
            *(void **)field = info;
        }
        break;
    case RPC_FILTER:
        ((struct rpc_filter *)field)->object_type = number_of(strsep(&word, "/"));
        ((struct rpc_filter *)field)->flags = number_of(word);
        break;
    case RPC_MULTI_SZ:
        texts->items = rpc_arena_alloc(&arena, 8 * sizeof(char *));
        while (!is_null && word)
            texts->items[texts->count++] = strsep(&word, ",");
        break;
    default:
        give_up("the stage lacks this type of argument", word);
    }
}

static bool parse_call(char **words, struct call *ret)
{
    if (!find_operation(*words++, ret))
        return false;
    connect_once();
    ret->args = rpc_arena_alloc(&arena, ret->op->args_size);
    for (unsigned i = 0; i < ret->op->param_count; i++) {
        const struct rpc_param *p = &ret->op->params[i];
        if (p->direction & RPC_IN)
            parse_argument(p->type, *words && strcmp(*words, "as") != 0 ? *words++ : NULL,
                           (char *)ret->args + p->offset);
    }
    if (*words && strcmp(*words, "as") != 0)
        give_up("there are too many arguments", *words);
    if (*words)
        snprintf(ret->as, NAME_SIZE, "%s", words[1]);
    return true;
}

/* Returns the handle with this name. If there is none, it opens the object whose name is the part before any '#'. */
static struct rpc_context find_handle(unsigned kind, char *word)
{
    static char *const openers[RPC_CONTEXT_ANY + 1] = {
        [RPC_CONTEXT_CLUSTER] = "OpenCluster",    [RPC_CONTEXT_NODE] = "OpenNode",
        [RPC_CONTEXT_GROUP] = "OpenGroup",        [RPC_CONTEXT_RESOURCE] = "OpenResource",
        [RPC_CONTEXT_NETWORK] = "OpenNetwork",    [RPC_CONTEXT_NETINTERFACE] = "OpenNetInterface",
        [RPC_CONTEXT_GROUP_SET] = "OpenGroupSet", [RPC_CONTEXT_KEY] = "GetRootKey"};
    for (size_t i = client->handle_count; word && i-- > 0;)
        if (strcmp(client->handles[i].name, word) == 0 &&
            (kind == RPC_CONTEXT_ANY || kind == client->handles[i].kind))
            return client->handles[i].context;
    if (!word || !openers[kind])
        give_up("there is no such handle", word);

    _cleanup_free_ char *name = strndup(word, strcspn(word, "#"));
    const size_t start = said.size;
    struct call call;
    if (kind == RPC_CONTEXT_KEY && strcmp(name, "root") != 0)
        parse_call((char *[]){"OpenKey", "root", name, "as", word, NULL}, &call);
    else if (kind == RPC_CONTEXT_KEY || kind == RPC_CONTEXT_CLUSTER)
        parse_call((char *[]){openers[kind], "as", word, NULL}, &call);
    else
        parse_call((char *[]){openers[kind], name, "as", word, NULL}, &call);
    make_call(&call);
    if (!memmem(said.data + start, said.size - start, "=> SUCCESS", 10))
        give_up("the object cannot be opened", word);
    said.size = start;
    return client->handles[client->handle_count - 1].context;
}

bool play_call(char **words)
{
    struct call call;
    const bool is_rehearsed = **words == '!';
    *words += is_rehearsed;
    if (!parse_call(words, &call))
        return false;
    if (is_rehearsed)
        rehearse_call(&call);
    make_call(&call);
    return true;
}
