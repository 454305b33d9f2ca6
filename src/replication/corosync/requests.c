/* SPDX-License-Identifier: MIT */
#include "replication/corosync/requests.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/array.h"
#include "base/error.h"
#include "base/json_write.h"
#include "base/macro.h"

struct request_answer {
    uint64_t token;
    uint64_t number; /* number for execute_request() until the engine has answered; then 0 */
    uint32_t code;
    char *reason;
    uint64_t batch; /* this leader's first batch with the answer; 0 if none has it yet */
};

/* The leader keeps this about the requests of each node. */
struct asker {
    struct asker *next;
    uint32_t node;
    uint64_t run;   /* id of its service's run; the programs of earlier runs are gone */
    uint64_t floor; /* the node waits for no token below this */
    struct request_answer *answers;
    size_t count, capacity;
    bool is_changed; /* answers were added since the last batch */
    /* no batch has `run` yet, which requests_adopt() of the next leader compares */
    bool is_new_run;
};

struct requests {
    struct requests_options options;
    uint32_t self;
    uint64_t run, last_token, last_number;
    struct replication_request *own, **own_end;
    struct buffer finished; /* finished tokens after the oldest in `own`, to tell the leader */
    bool leads;
    struct asker *askers;
};

/* ---- askers ---- */

static void forget_answers(struct asker *a, uint64_t below)
{
    size_t kept = 0;
    for (size_t i = 0; i < a->count; i++)
        if (a->answers[i].token >= below)
            a->answers[kept++] = a->answers[i];
        else
            free(a->answers[i].reason);
    a->count = kept;
    a->floor = below;
}

static void forget_answer(struct asker *a, uint64_t token)
{
    for (size_t i = 0; i < a->count; i++)
        if (a->answers[i].token == token) {
            free(a->answers[i].reason);
            a->answers[i] = a->answers[--a->count];
            return;
        }
}

static void free_asker(struct asker *a)
{
    forget_answers(a, UINT64_MAX);
    free(a->answers);
    free(a);
}

static struct asker *asker_of(struct requests *r, uint32_t node)
{
    for (struct asker *a = r->askers; a; a = a->next)
        if (a->node == node)
            return a;
    struct asker *a = calloc(1, sizeof(*a));
    if (!a)
        return NULL;
    a->node = node;
    a->next = r->askers;
    r->askers = a;
    return a;
}

/* Returns NULL when out of memory. */
static struct request_answer *asker_add_answer(struct asker *a, uint64_t token)
{
    if (!ARRAY_RESERVE(a->answers, a->capacity, a->count + 1))
        return NULL;
    a->answers[a->count] = (struct request_answer){.token = token};
    return &a->answers[a->count++];
}

static void request_answer_set(struct request_answer *answer, uint32_t code, const char *reason)
{
    answer->code = code;
    answer->reason = reason && *reason ? strdup(reason) : NULL;
    answer->number = 0;
}

/* Returns whether the request is answered or being carried out. */
static bool is_request_known(const struct asker *a, uint64_t token)
{
    for (size_t i = 0; i < a->count; i++)
        if (a->answers[i].token == token)
            return true;
    return token < a->floor;
}

/* The answers are in journal rows of this type, which the model does not see. */
#define ROW_ANSWERS JOURNAL_PROTOCOL_TYPES

/* ---- rows: {"run": text, "floor": number, "answers": [[token, code, reason], ...]} ---- */

static void encode_asker(const struct asker *a, struct buffer *out)
{
    char run[2 * sizeof(uint64_t) + 1];
    snprintf(run, sizeof(run), "%016" PRIx64, a->run);
    json_begin(out, '{');
    json_key(out, "run");
    json_put_text(out, run);
    json_key(out, "floor");
    json_put_number(out, (int64_t)a->floor);
    json_key(out, "answers");
    json_begin(out, '[');
    for (size_t i = 0; i < a->count; i++) {
        if (a->answers[i].number)
            continue;
        json_begin(out, '[');
        json_put_number(out, (int64_t)a->answers[i].token);
        json_put_number(out, a->answers[i].code);
        json_put_text(out, a->answers[i].reason ? a->answers[i].reason : "");
        json_end(out, ']');
    }
    json_end(out, ']');
    json_end(out, '}');
}

static int decode_asker(const char *json, size_t size, struct asker *a)
{
    json_auto_t *row = json_loadb(json, size, 0, NULL);
    const char *run = json_string_value(json_object_get(row, "run"));
    const json_t *answer;
    size_t i;
    if (!run)
        return -EBADMSG;
    forget_answers(a, UINT64_MAX);
    a->run = strtoull(run, NULL, 16);
    a->floor = (uint64_t)json_integer_value(json_object_get(row, "floor"));
    json_array_foreach (json_object_get(row, "answers"), i, answer) {
        struct request_answer *added =
            asker_add_answer(a, (uint64_t)json_integer_value(json_array_get(answer, 0)));
        if (!added)
            return -ENOMEM;
        request_answer_set(added, (uint32_t)json_integer_value(json_array_get(answer, 1)),
                           json_string_value(json_array_get(answer, 2)));
    }
    return 0;
}

bool requests_have_answers(const struct requests *r)
{
    for (const struct asker *a = r->askers; a && r->leads; a = a->next)
        if (a->is_changed)
            return true;
    return false;
}

int requests_put_answers(struct requests *r, struct journal_batch *b, uint64_t number)
{
    for (struct asker *a = r->askers; a; a = a->next) {
        _cleanup_(buffer_fini) struct buffer json = {0};
        char key[16];
        if (!a->is_changed && !a->is_new_run)
            continue;
        for (size_t i = 0; i < a->count; i++)
            if (a->answers[i].batch == 0 && !a->answers[i].number)
                a->answers[i].batch = number;
        snprintf(key, sizeof(key), "%" PRIu32, a->node);
        encode_asker(a, &json);
        int e = buffer_failed(&json) ? -ENOMEM
                                     : journal_batch_put(b, (enum object_type)ROW_ANSWERS, key,
                                                         (const char *)json.data, json.size);
        if (e < 0)
            return e;
        a->is_changed = a->is_new_run = false;
    }
    return 0;
}

/* ---- at the leader ---- */

static int load_answers_row(void *context, enum object_type type, const char *key, const char *json,
                            size_t size)
{
    if ((unsigned)type != ROW_ANSWERS)
        return 0;
    struct asker *a = asker_of(context, (uint32_t)strtoul(key, NULL, 10));
    return a ? decode_asker(json, size, a) : -ENOMEM;
}

int requests_lead(struct requests *r, struct journal *j)
{
    requests_stop_leading(r);
    r->leads = true;
    return journal_load_protocol(j, load_answers_row, r);
}

void requests_stop_leading(struct requests *r)
{
    r->leads = false;
    while (r->askers) {
        struct asker *next = r->askers->next;
        free_asker(r->askers);
        r->askers = next;
    }
}

static void format_request_id(uint32_t node, uint64_t run, uint64_t token,
                              char id[REPLICATION_ID_SIZE])
{
    snprintf(id, REPLICATION_ID_SIZE, "%" PRIu32 "/%" PRIx64 "/%" PRIu64, node, run, token);
}

static void execute_request(struct requests *r, const struct asker *a, uint64_t token,
                            const void *command, size_t size)
{
    const struct replication_host *host = r->options.host;
    const uint64_t number = r->last_number;
    struct model_command in = {0};
    char id[REPLICATION_ID_SIZE];
    if (size > 0 && model_command_decode(command, size, &in) < 0) {
        requests_answer(r, number, ERR_INVALID_PARAMETER, NULL);
        return;
    }
    format_request_id(a->node, a->run, token, id);
    in.request_id = id;
    host->execute(host->context, number, size > 0 ? &in : NULL);
}

uint64_t requests_adopt(struct requests *r, const char *id)
{
    char *end = NULL;
    struct asker *a = asker_of(r, (uint32_t)strtoul(id, &end, 10));
    const uint64_t run = *end ? strtoull(end + 1, &end, 16) : 0;
    const uint64_t token = *end ? strtoull(end + 1, NULL, 10) : 0;
    if (a && (a->run != run || is_request_known(a, token))) /* no program waits for the answer */
        return ++r->last_number;
    struct request_answer *answer = a ? asker_add_answer(a, token) : NULL;
    if (!answer)
        return 0;
    answer->number = ++r->last_number;
    return answer->number;
}

int requests_receive(struct requests *r, uint32_t node, const void *message, size_t size)
{
    struct reader in = reader_over(message, size);
    reader_u32(&in);
    uint64_t run = reader_u64(&in), floor = reader_u64(&in), token = reader_u64(&in);
    const uint32_t finished_size = reader_u32(&in);
    const uint8_t *data = reader_bytes(&in, finished_size);
    struct reader finished = reader_over(data, finished_size);
    if (!data)
        return -EBADMSG;
    struct asker *a = asker_of(r, node);
    if (!a)
        return -ENOMEM;
    if (a->run != run) {
        forget_answers(a, UINT64_MAX);
        a->run = run;
        a->floor = 0;
        a->is_new_run = true;
    }
    if (floor > a->floor)
        forget_answers(a, floor);
    /* Without this list each answer would be stored until the oldest request is finished. */
    while (reader_left(&finished) >= sizeof(token))
        forget_answer(a, reader_u64(&finished));
    if (is_request_known(a, token))
        return 0;
    /* The answer gets its place before the command runs. Otherwise a new leader could run it
     * again. */
    struct request_answer *answer = asker_add_answer(a, token);
    if (!answer)
        return -ENOMEM;
    answer->number = ++r->last_number;
    execute_request(r, a, token, in.data + in.at, reader_left(&in));
    return 0;
}

void requests_answer(struct requests *r, uint64_t number, uint32_t code, const char *reason)
{
    for (struct asker *a = r->askers; a && number; a = a->next)
        for (size_t i = a->count; i > 0; i--)
            if (a->answers[i - 1].number == number) {
                request_answer_set(&a->answers[i - 1], code, reason);
                a->is_changed = true;
                return;
            }
}

/* ---- requests of this node's programs ---- */

static int send_own_request(struct requests *r, const struct replication_request *q)
{
    _cleanup_(buffer_fini) struct buffer message = {0};
    buffer_append_u32(&message, r->options.message_type);
    buffer_append_u64(&message, r->run);
    buffer_append_u64(&message, r->own->token); /* the oldest without an answer */
    buffer_append_u64(&message, q->token);
    buffer_append_u32(&message, (uint32_t)r->finished.size);
    buffer_append(&message, r->finished.data, r->finished.size);
    buffer_append(&message, q->command.data, q->command.size);
    if (buffer_failed(&message))
        return -ENOMEM;
    buffer_clear(&r->finished);
    if (r->leads)
        return requests_receive(r, r->self, message.data, message.size);
    r->options.send(r->options.context, &message);
    return 0;
}

int requests_add(struct requests *r, const struct model_command *command,
                 struct replication_request *q, bool has_leader)
{
    struct replication_request **at = r->own_end;
    q->command = (struct buffer){0};
    if (command && model_command_encode(command, &q->command) < 0) {
        buffer_fini(&q->command);
        return -ENOMEM;
    }
    q->token = ++r->last_token;
    q->next = NULL;
    *at = q;
    r->own_end = &q->next;
    int e = has_leader ? send_own_request(r, q) : 0;
    if (e < 0) {
        *at = NULL;
        r->own_end = at;
        buffer_fini(&q->command);
    }
    return e;
}

int requests_send_again(struct requests *r)
{
    int e = 0;
    for (const struct replication_request *q = r->own; q && e == 0; q = q->next)
        e = send_own_request(r, q);
    return e;
}

static struct replication_request *remove_own_request(struct requests *r,
                                                      struct replication_request **at)
{
    struct replication_request *q = *at;
    *at = q->next;
    if (!q->next)
        r->own_end = at;
    buffer_fini(&q->command);
    if (r->own && r->own->token < q->token)
        buffer_append_u64(&r->finished, q->token);
    return q;
}

static void answer_own_request(struct requests *r, struct replication_request **at, uint32_t code,
                               const char *reason)
{
    struct replication_request *q = remove_own_request(r, at);
    q->answered(q, code, reason ? reason : "");
}

void requests_identify(const struct requests *r, const struct replication_request *q,
                       char id[REPLICATION_ID_SIZE])
{
    format_request_id(r->self, r->run, q->token, id);
}

void requests_withdraw(struct requests *r, struct replication_request *q)
{
    struct replication_request **at = &r->own;
    while (*at != q)
        at = &(*at)->next;
    remove_own_request(r, at);
}

void requests_give_up(struct requests *r, uint32_t code, const char *reason)
{
    while (r->own) {
        struct replication_request *q = remove_own_request(r, &r->own);
        q->failed(q, code, reason ? reason : "");
    }
}

static void take_own_answer(struct requests *r, const struct request_answer *answer)
{
    struct replication_request **at = &r->own;
    while (*at && (*at)->token != answer->token)
        at = &(*at)->next;
    if (*at)
        answer_own_request(r, at, answer->code, answer->reason);
}

static void take_own_answers(struct requests *r, const struct asker *a)
{
    for (size_t i = 0; i < a->count && a->run == r->run; i++)
        take_own_answer(r, &a->answers[i]);
}

static const struct request_answer *asker_find_answer(const struct asker *a, uint64_t token)
{
    for (size_t i = 0; i < a->count; i++)
        if (a->answers[i].token == token)
            return &a->answers[i];
    return NULL;
}

void requests_own_committed(struct requests *r, uint64_t number)
{
    const struct asker *a = r->own ? asker_of(r, r->self) : NULL;
    for (struct replication_request **at = &r->own; a && a->run == r->run && *at;) {
        const struct request_answer *answer = asker_find_answer(a, (*at)->token);
        if (answer && answer->batch > 0 && answer->batch <= number)
            answer_own_request(r, at, answer->code, answer->reason);
        else
            at = &(*at)->next;
    }
}

static int take_answers_row(void *context, enum object_type type, const char *key, const char *json,
                            size_t size)
{
    struct requests *r = context;
    if ((unsigned)type != ROW_ANSWERS || strtoul(key, NULL, 10) != r->self || !r->own)
        return 0;
    struct asker a = {0};
    int e = decode_asker(json, size, &a);
    if (e == 0)
        take_own_answers(r, &a);
    forget_answers(&a, UINT64_MAX);
    free(a.answers);
    return e;
}

int requests_committed(struct requests *r, const struct journal_batch *b)
{
    int e = 0;
    for (size_t i = 0; i < b->row_count && e == 0; i++)
        if (b->rows[i].json)
            e = take_answers_row(r, b->rows[i].type, b->rows[i].key, b->rows[i].json,
                                 strlen(b->rows[i].json));
    return e;
}

int requests_loaded(struct requests *r, struct journal *j)
{
    return r->own ? journal_load_protocol(j, take_answers_row, r) : 0;
}

void requests_set_self(struct requests *r, uint32_t node)
{
    r->self = node;
}

int requests_create(const struct requests_options *options, struct requests **ret)
{
    struct requests *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    r->options = *options;
    r->own_end = &r->own;
    if (getrandom(&r->run, sizeof(r->run), 0) != sizeof(r->run)) {
        free(r);
        return -EIO;
    }
    *ret = r;
    return 0;
}

void requests_destroy(struct requests *r)
{
    if (!r)
        return;
    requests_stop_leading(r);
    buffer_fini(&r->finished);
    free(r);
}
