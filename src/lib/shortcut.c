/* SPDX-License-Identifier: MIT */
#include "lib/shortcut.h"

#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clusapi.h"
#include "lib/object.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* A session without a port maps the feed after this many guesses. A short command makes fewer, and
 * would lose time by it. */
#define GUESSES_BEFORE_FEED 16

/* ---- proofs ---- */

/* Returns the feed of the current connection if it is mapped, or NULL. */
static const struct feed *find_own_feed_locked(const struct session *s)
{
    return s->client && s->feed_generation == s->generation ? s->feed : NULL;
}

/* A service that was killed has not revoked its proofs, but its connection is broken. */
static bool do_proofs_hold_locked(const struct session *s)
{
    return rpc_client_watch_fd(s->client) >= 0 && !rpc_client_broken(s->client) &&
           feed_is_vouched_for(s->feed);
}

/* ---- the event that the thread has just taken ---- */

atomic_bool shortcut_wants_events;

static thread_local struct taken_event {
    uint64_t revision;       /* 0 if there is none */
    int64_t run_ns;          /* identifies the feed */
    const char *name, *type; /* these point behind the id */
    char id[1024];
} taken;

/* A record has its texts in a row, from the id to the type. One copy is quicker than three. */
void shortcut_note_event(const struct feed *feed, const struct change *c)
{
    static_assert(RECORD_TEXT_OBJECT_ID < RECORD_TEXT_NAME &&
                  RECORD_TEXT_NAME < RECORD_TEXT_TYPE_NAME);
    if (change_kinds[c->kind].object != OBJECT_RESOURCE || c->initial)
        return;
    const size_t name_at = (uintptr_t)c->name - (uintptr_t)c->object_id;
    const size_t type_at = (uintptr_t)c->type_name - (uintptr_t)c->object_id;
    const size_t size = type_at + strlen(c->type_name) + 1;
    if (name_at >= type_at || type_at >= size || size > sizeof(taken.id))
        return;
    struct taken_event *e = &taken;
    e->revision = c->revision;
    e->run_ns = feed_incarnation_began_ns(feed);
    e->name = e->id + name_at;
    e->type = e->id + type_at;
    memcpy(e->id, c->object_id, size);
}

/* Returns the generation of the connection whose feed proves the event, or 0. */
static uint64_t prove_taken_event(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    const struct feed *feed = find_own_feed_locked(s);
    const bool is_true = feed && feed_incarnation_began_ns(feed) == taken.run_ns &&
                         do_proofs_hold_locked(s) && taken.revision >= feed_names_revision(feed);
    const uint64_t generation = is_true ? s->generation : 0;
    pthread_mutex_unlock(&s->lock);
    return generation;
}

static bool answer_from_event(struct api_object *o, struct cmrp_ResourceControl *a,
                              struct rpc_arena *arena)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    const char *text = a->code == CLUSCTL_RESOURCE_GET_RESOURCE_TYPE ? taken.type
                       : a->code == CLUSCTL_RESOURCE_GET_NAME        ? taken.name
                       : a->code == CLUSCTL_RESOURCE_GET_ID          ? taken.id
                                                                     : NULL;
    if (!text || a->input.size > 0 || strcmp(o->id, taken.id) != 0 ||
        prove_taken_event(o->session) != o->shortcut.generation ||
        utf16_append(&out, text, true) < 0 || out.size > a->output.capacity)
        return false;
    a->output.data = rpc_arena_alloc(arena, out.size);
    if (!a->output.data)
        return false;
    memcpy(a->output.data, out.data, out.size);
    a->output.size = a->required = (uint32_t)out.size;
    return true;
}

/* ---- the newest handles ---- */

static void remove_newest_handle(struct session *s, const void *handle)
{
    struct shortcut_session *c = &s->shortcut;
    pthread_mutex_lock(&s->lock);
    for (size_t i = c->newest_count; i-- > 0;)
        if (c->newest[i] == handle) {
            memmove(&c->newest[i], &c->newest[i + 1], (--c->newest_count - i) * sizeof(handle));
            break;
        }
    pthread_mutex_unlock(&s->lock);
}

/* A handle that stays open gets its context, so that it counts against the program's quota. */
static uint32_t make_room_for_handle(struct session *s)
{
    const struct shortcut_session *c = &s->shortcut;
    pthread_mutex_lock(&s->lock);
    const void *handle = c->newest_count == ARRAY_SIZE(c->newest) ? c->newest[0] : NULL;
    pthread_mutex_unlock(&s->lock);
    if (!handle)
        return 0;
    _cleanup_(object_unrefp) struct api_object *oldest = object_acquire(handle, LIB_HANDLE_ANY);
    const bool is_on_this_connection =
        oldest && oldest->shortcut.generation == session_generation(s);
    const uint32_t error = is_on_this_connection ? session_context_open(s, &oldest->context) : 0;
    if (error == ERR_NOT_ENOUGH_MEMORY || error == ERR_TIMEOUT)
        return error;
    remove_newest_handle(s, handle);
    return 0;
}

void shortcut_add_handle(struct api_object *o)
{
    struct shortcut_session *c = &o->session->shortcut;
    pthread_mutex_lock(&o->session->lock);
    if (o->shortcut.generation != 0 && c->newest_count < ARRAY_SIZE(c->newest))
        c->newest[c->newest_count++] = o->api_handle;
    pthread_mutex_unlock(&o->session->lock);
}

void shortcut_close(struct api_object *o)
{
    if (o->shortcut.generation != 0)
        remove_newest_handle(o->session, o->api_handle);
    buffer_fini(&o->shortcut.answer);
}

/* ---- opening ---- */

static uint32_t set_object_id(struct api_object *o, const char *id)
{
    char *copy = strdup(id ? id : "");
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    free(o->id);
    o->id = copy;
    return 0;
}

static uint32_t call_shortcut(struct session *s, const struct rpc_op *op, void *args,
                              struct rpc_arena *arena, uint64_t *ret_generation)
{
    return session_call(s, &(struct session_call){.interface = &rpc_private,
                                                  .op = op,
                                                  .args = args,
                                                  .arena = arena,
                                                  .ret_generation = ret_generation});
}

static struct rpc_bytes bytes_of_question(struct shortcut_question *q)
{
    return (struct rpc_bytes){.data = q->stub, .size = q->size};
}

static uint32_t find_object_with_guess(struct api_object *o)
{
    struct session *s = o->session;
    struct shortcut_session *c = &s->shortcut;
    struct shortcut_object *own = &o->shortcut;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};

    pthread_mutex_lock(&s->lock);
    const uint64_t generation = s->generation;
    const struct feed *feed = find_own_feed_locked(s);
    const bool wants_feed = !feed && !s->remote && c->guesses[o->type].size > 0 &&
                            ++c->unproven_guesses % GUESSES_BEFORE_FEED == 0;
    own->version = feed ? feed_version(feed) : 0;
    if (own->version != 0)
        own->guess = c->guesses[o->type];
    c->guesses[o->type] = (struct shortcut_question){0};
    pthread_mutex_unlock(&s->lock);

    struct private_FindObject a = {.type = o->type,
                                   .name = o->id,
                                   .opnum = own->guess.opnum,
                                   .question = bytes_of_question(&own->guess)};
    const uint32_t error = call_shortcut(s, &private_op_FindObject, &a, &arena, &own->generation);
    if (error != 0)
        return error;
    if (own->generation == generation && a.answer.size > 0)
        buffer_append(&own->answer, a.answer.data, a.answer.size); /* it stays empty on failure */
    if (wants_feed && session_map_shared_feed(s) != 0)
        reason_set("");
    return set_object_id(o, a.id);
}

uint32_t shortcut_open(struct api_object *o)
{
    const uint32_t error = make_room_for_handle(o->session);
    if (error != 0)
        return error;
    if (o->type == OBJECT_RESOURCE) {
        atomic_store_explicit(&shortcut_wants_events, true, memory_order_relaxed);
        if (taken.revision != 0 && (!strcmp(o->id, taken.name) || !strcmp(o->id, taken.id)))
            o->shortcut.generation = prove_taken_event(o->session);
    }
    return o->shortcut.generation != 0 ? set_object_id(o, taken.id) : find_object_with_guess(o);
}

uint32_t shortcut_open_deleted(const struct api_object *o, struct rpc_client *client,
                               uint32_t not_found, struct rpc_context *ret)
{
    struct session *s = o->session;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_OpenObject a = {.type = o->type, .id = o->id};

    pthread_mutex_lock(&s->lock);
    const bool is_first_connection = s->client == client && s->generation == o->shortcut.generation;
    pthread_mutex_unlock(&s->lock);
    if (!is_first_connection)
        return not_found;
    const uint32_t error =
        rpc_client_call(client, &rpc_private, &private_op_OpenObject, &a, &arena);
    *ret = a.object;
    return error != 0 ? error : a.status;
}

/* ---- asking ---- */

/* Returns false if the request is too long, or memory is short. */
static bool encode_question(const struct rpc_op *op, const void *args,
                            struct shortcut_question *ret)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    if (ndr_encode(op, RPC_IN, args, &stub) < 0 || stub.size > sizeof(ret->stub))
        return false;
    *ret = (struct shortcut_question){.opnum = op->opnum, .size = (uint32_t)stub.size};
    memcpy(ret->stub, stub.data, stub.size);
    return true;
}

static uint32_t decode_answer(const struct rpc_op *op, const void *stub, size_t size, void *args,
                              struct rpc_arena *arena)
{
    const int r = ndr_decode(op, RPC_OUT, stub, size, arena, args);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_RPC_X_BAD_STUB_DATA;
    return rpc_op_status(op, args);
}

/* Moves the answer that the open has brought to *ret, if it answers this question and is proven. */
static void take_guessed_answer_locked(struct api_object *o, const struct shortcut_question *q,
                                       struct buffer *ret)
{
    struct shortcut_object *own = &o->shortcut;
    const struct feed *feed = find_own_feed_locked(o->session);
    if (own->answer.size == 0 || memcmp(&own->guess, q, sizeof(*q)) != 0 || !feed ||
        !do_proofs_hold_locked(o->session) || feed_version(feed) != own->version)
        return;
    *ret = own->answer;
    own->answer = (struct buffer){0};
}

uint32_t shortcut_ask(struct api_object *o, const struct rpc_op *op, void *args,
                      struct rpc_arena *arena)
{
    struct session *s = o->session;
    _cleanup_(buffer_fini) struct buffer guessed = {0};
    struct shortcut_question q;

    if (o->shortcut.generation == 0 || !arena || rpc_op_is_command(op, args))
        return SHORTCUT_NONE;
    reason_set("");
    if (op == &cmrp_op_ResourceControl && answer_from_event(o, args, arena))
        return 0;
    pthread_mutex_lock(&s->lock);
    const bool has_shortcut = s->generation == o->shortcut.generation &&
                              o->context.generation == 0 && encode_question(op, args, &q) &&
                              memcmp(&s->shortcut.declined, &q, sizeof(q)) != 0;
    if (has_shortcut) {
        if (!o->shortcut.was_asked)
            s->shortcut.guesses[o->type] = q;
        o->shortcut.was_asked = true;
        take_guessed_answer_locked(o, &q, &guessed);
    }
    pthread_mutex_unlock(&s->lock);
    if (!has_shortcut)
        return SHORTCUT_NONE;
    if (guessed.size > 0)
        return decode_answer(op, guessed.data, guessed.size, args, arena);

    struct private_AskObject a = {
        .type = o->type, .id = o->id, .opnum = q.opnum, .question = bytes_of_question(&q)};
    uint64_t generation = 0;
    const uint32_t error = call_shortcut(s, &private_op_AskObject, &a, arena, &generation);
    if (error != 0)
        return error;
    if (a.answer.size == 0) {
        pthread_mutex_lock(&s->lock);
        s->shortcut.declined = q;
        pthread_mutex_unlock(&s->lock);
    }
    if (generation != o->shortcut.generation || a.answer.size == 0)
        return SHORTCUT_NONE;
    return decode_answer(op, a.answer.data, a.answer.size, args, arena);
}
