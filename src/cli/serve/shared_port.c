/* SPDX-License-Identifier: MIT */
#include "cli/serve/shared_port.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/macro.h"
#include "cli/objects/objects_json.h"
#include "cli/serve/objects_response.h"
#include "cli/serve/response.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* Each port has a thread, because a call to a frozen service hangs and a request must not. The
 * thread wakes only the requests for which it has a result. */

#define START_MS 5000   /* longest wait of a request for the first word of a new port */
#define LINGER_MS 10000 /* a port stays open this long, for the next request of its clients */
#define MAX_PORTS 4096  /* threads that hang or linger could otherwise pile up */

/* The requests that send an answer each have a reference. */
struct shared_answer {
    atomic_int references;
    unsigned code;
    struct MHD_Response *response;
};

struct state_waiter {
    struct state_waiter *next;
    struct shared_port *port; /* NULL when the request has its result */
    const char *tags;
    int wakeup; /* an eventfd */
    /* With either of these, the port's next state is no older than the client's. */
    bool has_started_port, has_port_state;
    struct shared_answer *answer; /* the result; NULL stands for OBJECTS_UNEQUAL */
};

/* Its thread owns it, and ends only when no request waits. */
struct shared_port {
    struct shared_port *next;
    struct selection_options selection; /* owns its strings */
    bool is_retired;                    /* it takes no more requests */
    char digest[STATE_DIGEST_SIZE];     /* "" before the first state */
    struct shared_answer *refusal;      /* set while the port is stale */
    struct state_waiter *waiters;
    struct deadline idle_end; /* counts while no request waits */
};

static struct {
    pthread_mutex_t lock; /* guards the list, its ports and their waiters */
    struct shared_port *first;
    int count, end;
} shared_ports = {.lock = PTHREAD_MUTEX_INITIALIZER};

void shared_ports_configure(int end)
{
    shared_ports.end = end;
}

/* ---- answers ---- */

static struct shared_answer *shared_answer_create(unsigned code, struct MHD_Response *response)
{
    struct shared_answer *a = or_exit(malloc(sizeof(*a)));
    *a = (struct shared_answer){.references = 1, .code = code, .response = response};
    return a;
}

static struct shared_answer *shared_answer_of_error(unsigned code, const char *why)
{
    return shared_answer_create(code, create_http_error(code, why));
}

static void shared_answer_unref(struct shared_answer *a)
{
    if (!a || --a->references > 0)
        return;
    MHD_destroy_response(a->response);
    free(a);
}

static struct shared_answer *shared_answer_ref(struct shared_answer *a)
{
    if (a)
        a->references++;
    return a;
}

/* Takes the waiter at *link off its port, and gives it its result. */
static void finish_waiter_locked(struct state_waiter **link, struct shared_answer *answer)
{
    struct state_waiter *w = *link;
    *link = w->next;
    TAKE_PTR(w->port)->idle_end = deadline_after(LINGER_MS);
    w->answer = shared_answer_ref(answer);
    eventfd_write(w->wakeup, 1);
}

static bool takes_next_state(const struct state_waiter *w)
{
    return w->has_started_port || w->has_port_state;
}

/* ---- the thread of a port ---- */

/* Takes the answer, which all requests get from now on. NULL ends such a refusal. */
static void set_port_refusal(struct shared_port *p, struct shared_answer *refusal)
{
    pthread_mutex_lock(&shared_ports.lock);
    shared_answer_unref(p->refusal);
    p->refusal = refusal;
    while (refusal && p->waiters)
        finish_waiter_locked(&p->waiters, refusal);
    pthread_mutex_unlock(&shared_ports.lock);
}

static bool is_state_awaited(const struct shared_port *p, const char *digest)
{
    bool is_awaited = false;
    pthread_mutex_lock(&shared_ports.lock);
    for (const struct state_waiter *w = p->waiters; w && !is_awaited; w = w->next)
        is_awaited = takes_next_state(w) && !objects_tags_match(w->tags, digest);
    pthread_mutex_unlock(&shared_ports.lock);
    return is_awaited;
}

static void publish_port_state(struct shared_port *p, const CLUSPORT_OBJECTS *state)
{
    struct shared_answer *answer = NULL;
    if (is_state_awaited(p, state->szDigest))
        answer = shared_answer_create(MHD_HTTP_OK, objects_response_create(state, false));
    pthread_mutex_lock(&shared_ports.lock);
    memcpy(p->digest, state->szDigest, sizeof(p->digest));
    shared_answer_unref(TAKE_PTR(p->refusal));
    for (struct state_waiter **link = &p->waiters, *w; (w = *link);) {
        if (!objects_tags_match(w->tags, p->digest)) {
            finish_waiter_locked(link, takes_next_state(w) ? answer : NULL);
            continue;
        }
        w->has_port_state = true;
        eventfd_write(w->wakeup, 1);
        link = &w->next;
    }
    pthread_mutex_unlock(&shared_ports.lock);
    shared_answer_unref(answer);
}

/* Retires a port that has been idle for long. Returns whether a request may still need it. */
static bool is_port_needed(struct shared_port *p)
{
    pthread_mutex_lock(&shared_ports.lock);
    if (!p->waiters && deadline_left(&p->idle_end) == 0)
        p->is_retired = true;
    const bool is_needed = p->waiters || !p->is_retired;
    pthread_mutex_unlock(&shared_ports.lock);
    return is_needed;
}

static void publish_port_notice(struct shared_port *p, const char *stale_reason)
{
    const unsigned code = MHD_HTTP_SERVICE_UNAVAILABLE;
    _cleanup_free_ char *why = describe_stale_states(stale_reason);
    set_port_refusal(p, *stale_reason ? shared_answer_of_error(code, why) : NULL);
}

/* Passes the port's states on while it is needed. Returns ERROR_SUCCESS, or why it has failed. */
static DWORD follow_port_states(struct shared_port *p, HCHANGE port)
{
    while (is_port_needed(p)) {
        CLUSPORT_OBJECTS *state;
        const DWORD error = ClusportGetState(port, LINGER_MS, &state);
        if (error == ERROR_SUCCESS) {
            ClusportFinishState(port, NULL); /* each client repeats its own failed work */
            publish_port_state(p, state);
            LocalFree(state);
        } else if (error == ERROR_IO_PENDING) {
            publish_port_notice(p, ClusportGetReason());
        } else if (error != WAIT_TIMEOUT) {
            return error;
        }
    }
    return ERROR_SUCCESS;
}

static void free_shared_port(struct shared_port *p)
{
    const struct value_list *const lists[] = {&p->selection.objects, &p->selection.groups,
                                              &p->selection.types};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
        for (int k = 0; k < lists[i]->count; k++)
            free((char *)lists[i]->items[k]);
    shared_answer_unref(p->refusal);
    free(p);
}

static void end_shared_port(struct shared_port *p)
{
    pthread_mutex_lock(&shared_ports.lock);
    INVARIANT(!p->waiters);
    struct shared_port **link = &shared_ports.first;
    while (*link != p)
        link = &(*link)->next;
    *link = p->next;
    shared_ports.count--;
    pthread_mutex_unlock(&shared_ports.lock);
    free_shared_port(p);
}

static void *run_shared_port(void *argument)
{
    struct shared_port *p = argument;
    const CLUSPORT_QUERY query = objects_json_query(selection_from_options(&p->selection));
    const CLUSPORT_STATE_OPTIONS options = {.cbSize = sizeof(options),
                                            .dwFlags = CLUSPORT_STATE_NOTICES};
    HCHANGE port = NULL;
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error =
        cluster ? ClusportCreateStatePort(cluster, &query, &options, &port) : GetLastError();
    if (error == ERROR_SUCCESS)
        error = follow_port_states(p, port);
    if (error != ERROR_SUCCESS) {
        _cleanup_free_ char *why = error_text(error);
        set_port_refusal(p, shared_answer_of_error(objects_status_of_error(error), why));
    }
    end_shared_port(p);
    if (port)
        CloseClusterNotifyPort(port);
    CloseCluster(cluster);
    return NULL;
}

/* ---- requests ---- */

static bool value_lists_equal(const struct value_list *a, const struct value_list *b)
{
    bool is_equal = a->count == b->count;
    for (int i = 0; is_equal && i < a->count; i++)
        is_equal = strcmp(a->items[i], b->items[i]) == 0;
    return is_equal;
}

static struct shared_port *find_shared_port_locked(const struct selection_options *s)
{
    for (struct shared_port *p = shared_ports.first; p; p = p->next)
        if (!p->is_retired && value_lists_equal(&p->selection.groups, &s->groups) &&
            value_lists_equal(&p->selection.objects, &s->objects) &&
            value_lists_equal(&p->selection.types, &s->types))
            return p;
    return NULL;
}

static void copy_value_list(struct value_list *to, const struct value_list *from)
{
    for (to->count = 0; to->count < from->count; to->count++)
        to->items[to->count] = or_exit(strdup(from->items[to->count]));
}

/* Returns NULL if there are too many ports or threads. */
static struct shared_port *start_shared_port_locked(const struct selection_options *s)
{
    if (shared_ports.count >= MAX_PORTS)
        return NULL;
    pthread_t thread;
    struct shared_port *p = or_exit(calloc(1, sizeof(*p)));
    copy_value_list(&p->selection.objects, &s->objects);
    copy_value_list(&p->selection.groups, &s->groups);
    copy_value_list(&p->selection.types, &s->types);
    if (!start_thread(&thread, run_shared_port, p)) {
        free_shared_port(p);
        return NULL;
    }
    pthread_detach(thread);
    shared_ports.count++;
    p->next = shared_ports.first;
    return shared_ports.first = p;
}

/* Adds the waiter to its port, unless its result is known at once. */
static void join_shared_port_locked(struct state_waiter *w,
                                    const struct selection_options *selection, bool needs_new_port)
{
    struct shared_port *p = find_shared_port_locked(selection);
    if (p && needs_new_port)
        TAKE_PTR(p)->is_retired = true;
    w->has_started_port = !p;
    if (!p)
        p = start_shared_port_locked(selection);
    if (!p) {
        w->answer = shared_answer_of_error(MHD_HTTP_SERVICE_UNAVAILABLE, TOO_MANY_WAITING);
        return;
    }
    w->has_port_state = *p->digest && objects_tags_match(w->tags, p->digest);
    if (p->refusal || (*p->digest && !w->has_port_state)) {
        w->answer = shared_answer_ref(p->refusal);
        return;
    }
    w->port = p;
    w->next = p->waiters;
    p->waiters = w;
}

static void leave_shared_port_locked(struct state_waiter *w, const char *refusal)
{
    struct state_waiter **link = &w->port->waiters;
    while (*link != w)
        link = &(*link)->next;
    finish_waiter_locked(link, NULL);
    if (refusal)
        w->answer = shared_answer_of_error(MHD_HTTP_SERVICE_UNAVAILABLE, refusal);
}

/* Waits until the waiter has left its port, and releases the lock meanwhile. */
static enum objects_wait await_port_result_locked(struct state_waiter *w,
                                                  struct objects_request *request)
{
    const struct deadline start_end = deadline_after(START_MS);
    struct pollfd fds[] = {{socket_of_connection(request->connection), POLLRDHUP, 0},
                           {shared_ports.end, POLLIN, 0},
                           {w->wakeup, POLLIN, 0}};
    while (w->port) {
        const DWORD left_ms = deadline_left(w->has_port_state ? &request->deadline : &start_end);
        if (fds[0].revents || (left_ms == 0 && w->has_port_state)) {
            memcpy(request->digest, w->port->digest, sizeof(request->digest));
            leave_shared_port_locked(w, NULL);
            return fds[0].revents ? OBJECTS_DROPPED : OBJECTS_UNCHANGED;
        }
        if (fds[1].revents || left_ms == 0) {
            leave_shared_port_locked(w, fds[1].revents
                                            ? "the server is shutting down"
                                            : "the cluster service does not answer in time");
            break;
        }
        pthread_mutex_unlock(&shared_ports.lock);
        poll(fds, ARRAY_SIZE(fds), (int)left_ms);
        eventfd_read(w->wakeup, &(eventfd_t){});
        pthread_mutex_lock(&shared_ports.lock);
    }
    return w->answer ? OBJECTS_ANSWERED : OBJECTS_UNEQUAL;
}

enum objects_wait shared_port_wait(struct objects_request *request, bool needs_new_port)
{
    _cleanup_close_ int wakeup = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct state_waiter w = {.tags = request->tags, .wakeup = wakeup};
    pthread_mutex_lock(&shared_ports.lock);
    if (wakeup < 0)
        w.answer = shared_answer_of_error(MHD_HTTP_SERVICE_UNAVAILABLE, TOO_MANY_WAITING);
    else
        join_shared_port_locked(&w, &request->selection, needs_new_port);
    enum objects_wait result = await_port_result_locked(&w, request);
    pthread_mutex_unlock(&shared_ports.lock);
    if (w.answer &&
        MHD_queue_response(request->connection, w.answer->code, w.answer->response) != MHD_YES)
        result = OBJECTS_DROPPED;
    shared_answer_unref(w.answer);
    return result;
}
