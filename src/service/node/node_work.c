/* SPDX-License-Identifier: MIT */
#include "service/node/node_work.h"

#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/json_text.h"
#include "base/text.h"
#include "model/model.h"
#include "service/conditions.h"

#define MAX_WORKS 256 /* questions at a time; each may wait for a disk that does not answer */

struct node_job {
    struct worker_job job;
    struct service *service;
    struct replication_call *own; /* the call of a program on this node, or NULL */
    uint64_t number;              /* number of another node's question */
    struct buffer question, answer;
    uint32_t code;
    bool is_answered; /* answer_on_loop() has answered, and the thread has nothing to do */
};

/* ---- a question as bytes: u32 code, u32 size of the property list, the list, the input ---- */

static int node_question_encode(const struct node_question *q, struct buffer *out)
{
    buffer_append_u32(out, q->code);
    size_t size_at = out->size;
    buffer_append_u32(out, 0);
    int r = property_list_encode(&q->properties, out);
    if (r < 0 || buffer_failed(out))
        return r < 0 ? r : -ENOMEM;
    buffer_put_u32(out, size_at, (uint32_t)(out->size - size_at - 4));
    return buffer_append(out, q->input, q->input_size);
}

/* Decodes a question, whose input still points into `in`. */
static int node_question_decode(const struct buffer *in, struct node_question *ret)
{
    struct reader r = reader_over(in->data, in->size);
    ret->code = reader_u32(&r);
    const uint32_t size = reader_u32(&r);
    const void *list = reader_bytes(&r, size);
    if (r.failed)
        return -EBADMSG;
    ret->input = r.data + r.at;
    ret->input_size = reader_left(&r);
    return property_list_decode(list, size, &ret->properties);
}

/* ---- the work ---- */

static uint32_t describe_machine(const struct node_question *, struct buffer *answer)
{
    buffer_append_u64(answer, (uint64_t)clock_now_ms(CLOCK_REALTIME));
    return sbd_list_devices(answer);
}

static node_work find_node_work(uint32_t code)
{
    switch (code) {
    case DESCRIBE_AGENT:
        return describe_agent;
    case FIND_FILES:
        return find_files;
    case DESCRIBE_MACHINE:
        return describe_machine;
    case READ_SBD_DEVICE:
        return sbd_read_device;
    case IDENTIFY_DISKS:
        return identify_disks;
    case LIST_MOUNTS:
        return list_node_mounts;
    case LIST_MOUNTS_AGAIN:
        return list_node_mounts_again;
    case FIND_DISK_HOLDER:
        return find_disk_holder;
    case ACCEPT_DISK_HOLDERS:
        return accept_disk_holders;
    case COMPARE_DISKS:
        return compare_disks;
    case READ_TIMEOUTS:
        return read_advertised_timeouts;
    case DESCRIBE_UNITS:
        return describe_units;
    case READ_UNIT_STATES:
        return read_unit_states;
    case STOP_UNITS:
        return stop_units;
    case READ_UNIT_JOBS:
        return read_unit_jobs;
    case CHECK_NEW_RESOURCE:
        return check_new_resource;
    default:
        return control_work(code);
    }
}

static void run_node_work(struct worker_job *job)
{
    struct node_job *w = container_of(job, struct node_job, job);
    if (w->is_answered)
        return;
    struct node_question q = {.options = w->service->options};
    int r = node_question_decode(&w->question, &q);
    const node_work work = find_node_work(q.code);
    if (r < 0)
        w->code = error_from_errno(r);
    else
        w->code = work ? work(&q, &w->answer) : ERR_INVALID_FUNCTION; /* from a later release */
    if (!w->code && buffer_failed(&w->answer))
        w->code = ERR_NOT_ENOUGH_MEMORY;
    property_table_fini(&q.properties);
}

static void finish_node_work(struct worker_job *job)
{
    struct node_job *w = container_of(job, struct node_job, job);
    w->service->node_job_count--;
    if (w->code)
        buffer_clear(&w->answer);
    if (w->own)
        w->own->answered(w->own, w->code, w->answer.data, w->answer.size);
    else
        pipeline_reply(w->service->pipeline, w->number, w->code, &w->answer);
    buffer_fini(&w->question);
    buffer_fini(&w->answer);
    free(w);
}

static uint32_t answer_with_watch(const struct service *s, const struct node_question *q,
                                  struct buffer *answer)
{
    _cleanup_free_ char *id = strndup(q->input, q->input_size);
    _cleanup_free_ char *watched = id ? pipeline_describe_watch(s->pipeline, id) : NULL;
    const char *text = watched ? watched : "";
    return buffer_append(answer, text, strlen(text) + 1) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t answer_with_conditions(const struct service *s, struct buffer *answer)
{
    json_auto_t *list = json_array();
    if (!list || conditions_append_own(list, s) < 0 || json_text_append(list, answer) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return ERR_SUCCESS;
}

/* Answers a question about the state of the service, which belongs to the loop's thread. */
static void answer_on_loop(struct node_job *w)
{
    struct node_question q = {0};
    const bool is_valid = node_question_decode(&w->question, &q) == 0;
    if (is_valid && q.code == DESCRIBE_WATCH) {
        w->code = answer_with_watch(w->service, &q, &w->answer);
        w->is_answered = true;
    } else if (is_valid && q.code == LIST_CONDITIONS) {
        w->code = answer_with_conditions(w->service, &w->answer);
        w->is_answered = true;
    } else if (is_valid && q.code == KNOWS_RECONFIGURE) {
        w->code = ERR_SUCCESS;
        w->is_answered = true;
    }
    property_table_fini(&q.properties);
}

/* Takes the question, and gives it to a thread. */
static uint32_t submit_node_work(struct service *s, struct buffer *question,
                                 struct replication_call *own, uint64_t number)
{
    if (s->node_job_count == MAX_WORKS)
        return ERR_NOT_ENOUGH_QUOTA;
    struct node_job *w = calloc(1, sizeof(*w));
    if (!w || (!s->worker && worker_create(s->loop, "work", MAX_WORKS, &s->worker) < 0)) {
        free(w);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    *w = (struct node_job){.job = {.run = run_node_work, .done = finish_node_work},
                           .service = s,
                           .own = own,
                           .number = number,
                           .question = *question,
                           .code = ERR_CLUSTER_NODE_SHUTTING_DOWN};
    *question = (struct buffer){0};
    answer_on_loop(w);
    s->node_job_count++;
    worker_submit(s->worker, &w->job);
    return ERR_SUCCESS;
}

uint32_t node_ask(const struct request *request, const struct node *n,
                  const struct node_question *q, struct replication_call *call)
{
    if (request->service->rpc && !rpc_call_take_question(request->call))
        return ERR_NOT_ENOUGH_QUOTA;
    return node_ask_as_service(request->service, n, q, call);
}

uint32_t node_ask_as_service(struct service *s, const struct node *n, const struct node_question *q,
                             struct replication_call *call)
{
    _cleanup_(buffer_fini) struct buffer question = {0};
    if (!s->rpc) /* an answer can lead to another question while the service closes */
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    int r = node_question_encode(q, &question);
    if (r < 0)
        return error_from_errno(r);
    if (text_equal(n->o.name, s->options->node_name))
        return submit_node_work(s, &question, call, 0);
    return pipeline_call(s->pipeline, (uint32_t)strtoul(n->o.id, NULL, 10), &question, call);
}

void node_serve(void *context, uint64_t number, const void *question, size_t size)
{
    struct service *s = context;
    _cleanup_(buffer_fini) struct buffer copy = {0};
    uint32_t code = buffer_append(&copy, question, size) < 0
                        ? ERR_NOT_ENOUGH_MEMORY
                        : submit_node_work(s, &copy, NULL, number);
    if (code)
        pipeline_reply(s->pipeline, number, code, &(struct buffer){0});
}
