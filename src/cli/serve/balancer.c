/* SPDX-License-Identifier: MIT */
#include "cli/serve/balancer.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include <clusport.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/objects/control.h"
#include "cli/serve/local_group.h"
#include "cli/serve/query.h"
#include "cli/serve/response.h"
#include "cli/session/connection.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* A call to a frozen service hangs, and a check must not. So requests pass their questions to one
 * thread, one at a time, and stop waiting for it. That thread reads the group anew for each, and
 * has a port only to know whether the node's states are current. */

#define ROUTE_PREFIX "/api/v1/groups/"
#define PATIENCE_NS NS_PER_S

/* ---- the thread that asks the service ---- */

/* The first question opens it, so that a server without a balancer has no such port. */
struct local_view {
    HCLUSTER cluster;
    HNODE node;
    HCHANGE port;
    int fd;      /* of the port, or -1 if the view is closed */
    char *doubt; /* why the states are not current, or NULL */
};

static void set_view_doubt(struct local_view *v, char *doubt)
{
    free(v->doubt);
    v->doubt = doubt;
}

static void close_local_view(struct local_view *v, char *why)
{
    if (v->port)
        CloseClusterNotifyPort(v->port);
    if (v->node)
        CloseClusterNode(v->node);
    if (v->cluster)
        CloseCluster(v->cluster);
    free(v->doubt);
    *v = (struct local_view){.fd = -1, .doubt = why};
}

static void open_local_view(struct local_view *v)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "port.*"};
    v->cluster = OpenCluster(NULL);
    v->node = v->cluster ? OpenClusterNode(v->cluster, NULL) : NULL;
    DWORD r = v->node ? ClusportCreatePort(v->cluster, &filter, 1, NULL, &v->port) : GetLastError();
    if (r == ERROR_SUCCESS)
        r = ClusportGetFd(v->port, &v->fd);
    if (r == ERROR_SUCCESS)
        set_view_doubt(v, describe_stale_states("behind"));
    else
        close_local_view(v, error_text(r));
}

/* Reads all that the port has. Returns whether the states are current. */
static bool update_local_view(struct local_view *v)
{
    while (v->port) {
        CLUSPORT_NOTIFICATION *n;
        const DWORD r = ClusportGetNotification(v->port, 0, &n);
        if (r == WAIT_TIMEOUT)
            break;
        if (r != ERROR_SUCCESS) {
            close_local_view(v, error_text(r));
            break;
        }
        if (strcmp(n->pszKind, "port.current") == 0) {
            set_view_doubt(v, NULL);
        } else if (strcmp(n->pszKind, "port.stale") == 0) {
            _cleanup_free_ char *reason = text_from_wide(n->NewValue.pData);
            set_view_doubt(v, describe_stale_states(reason));
        } else if (strcmp(n->pszKind, "port.lost") == 0) { /* only a new port becomes current */
            close_local_view(v, describe_stale_states("lost"));
        }
        ClusportFreeNotification(n);
    }
    return !v->doubt;
}

/* Returns NULL for yes, or a malloc'ed reason. The states must be current before the group is read
 * and after that, because the service may have restarted in between. */
static char *answer_group_question(struct local_view *v, const struct group_question *q)
{
    if (!v->port)
        open_local_view(v);
    if (update_local_view(v)) {
        DWORD size, error;
        _cleanup_free_ WCHAR *wide = ask_object(v->node, CLUSCTL_NODE_GET_NAME, &size, &error);
        _cleanup_free_ char *node = wide ? text_from_wide(wide) : NULL;
        _cleanup_free_ char *why = node ? explain_group_absence(v->cluster, node, q) : NULL;
        if (!node)
            close_local_view(v, error_text(error));
        if (update_local_view(v))
            return TAKE_PTR(why);
    }
    return or_exit(strdup(v->doubt));
}

/* ---- passing a question to that thread ---- */

struct group_answer {
    struct group_answer *next; /* in the queue */
    bool is_given;
    char *why_not;
};

static struct {
    pthread_mutex_t lock;
    pthread_cond_t answered;
    int asked;                  /* an eventfd; -1 in a server for another machine */
    struct group_answer *queue; /* of the requests that have yet to ask, oldest first */
    /* The following fields describe the open question. */
    char *group; /* NULL if there is none */
    bool wants_promoted;
    int64_t due_ns;
    struct group_answer *answer; /* NULL if its request no longer waits */
} desk = {.lock = PTHREAD_MUTEX_INITIALIZER, .asked = -1};

static void *answer_group_questions(void *unused)
{
    for (struct local_view view = {.fd = -1};;) {
        struct pollfd fds[] = {{desk.asked, POLLIN, 0}, {view.fd, POLLIN, 0}};
        eventfd_t count;
        poll(fds, ARRAY_SIZE(fds), -1);
        if (eventfd_read(desk.asked, &count) < 0) {
            update_local_view(&view);
            continue;
        }
        pthread_mutex_lock(&desk.lock);
        const struct group_question question = {desk.group, desk.wants_promoted};
        pthread_mutex_unlock(&desk.lock);
        _cleanup_free_ char *why_not = answer_group_question(&view, &question);
        pthread_mutex_lock(&desk.lock);
        if (desk.answer)
            *desk.answer = (struct group_answer){.is_given = true, .why_not = TAKE_PTR(why_not)};
        desk.answer = NULL;
        free(TAKE_PTR(desk.group));
        pthread_cond_broadcast(&desk.answered);
        pthread_mutex_unlock(&desk.lock);
    }
    return unused;
}

/* Waits for the next answer. Once the open question is overdue, nobody waits any more. */
static bool await_group_answer_locked(int64_t due_ns)
{
    const struct timespec until = timespec_from_ns(desk.group ? MIN(due_ns, desk.due_ns) : due_ns);
    return pthread_cond_timedwait(&desk.answered, &desk.lock, &until) == 0;
}

static struct group_answer **find_place_in_queue_locked(const struct group_answer *answer)
{
    struct group_answer **at = &desk.queue;
    while (*at != answer)
        at = &(*at)->next;
    return at;
}

/* Returns whether the request may ask. One that later ones could overtake would time out on a busy
 * machine, and its balancer would drop a healthy node. */
static bool await_turn_to_ask_locked(struct group_answer *answer, int64_t due_ns)
{
    *find_place_in_queue_locked(NULL) = answer;
    while ((desk.group || desk.queue != answer) && await_group_answer_locked(due_ns))
        continue;
    const bool has_turn = !desk.group && desk.queue == answer;
    *find_place_in_queue_locked(answer) = answer->next;
    return has_turn;
}

/* Returns NULL for yes, or a malloc'ed reason. */
static char *ask_about_group(const char *group, size_t length, bool wants_promoted)
{
    const int64_t due_ns = clock_now_ns(CLOCK_MONOTONIC) + PATIENCE_NS;
    struct group_answer answer = {0};
    pthread_mutex_lock(&desk.lock);
    if (await_turn_to_ask_locked(&answer, due_ns)) {
        desk.group = or_exit(strndup(group, length));
        desk.wants_promoted = wants_promoted;
        desk.due_ns = clock_now_ns(CLOCK_MONOTONIC) + PATIENCE_NS;
        desk.answer = &answer;
        eventfd_write(desk.asked, 1);
        while (!answer.is_given && await_group_answer_locked(due_ns))
            continue;
        if (!answer.is_given)
            desk.answer = NULL;
    }
    pthread_mutex_unlock(&desk.lock);
    return answer.is_given ? answer.why_not
                           : or_exit(strdup("the cluster service does not answer in time"));
}

bool balancer_start(const struct cli *cli)
{
    if (cli->host || cli->name || strchr(cli_socket(), ':')) /* the last has several nodes */
        return true;
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&desk.answered, &attributes);
    pthread_condattr_destroy(&attributes);
    pthread_t thread; /* it may hang, so it ends only with the program */
    desk.asked = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return desk.asked >= 0 && start_thread(&thread, answer_group_questions, NULL) &&
           pthread_detach(thread) == 0;
}

/* ---- the routes ---- */

/* The path is decoded already, so only its last slash ends the name. */
bool is_balancer_route(const char *path)
{
    if (strncmp(path, ROUTE_PREFIX, strlen(ROUTE_PREFIX)) != 0)
        return false;
    const char *name = path + strlen(ROUTE_PREFIX), *end = strrchr(name, '/');
    return end && end > name && (strcmp(end, "/online") == 0 || strcmp(end, "/promoted") == 0);
}

enum MHD_Result send_balancer_answer(struct MHD_Connection *connection, const char *path)
{
    char *wrong = query_read(connection, (struct query_parameter[]){{0}});
    if (wrong)
        return query_refuse(connection, wrong);
    if (desk.asked < 0)
        return send_http_error(connection, MHD_HTTP_NOT_FOUND,
                               "this server shows another machine; ask the one on each node");
    const char *name = path + strlen(ROUTE_PREFIX), *end = strrchr(name, '/');
    _cleanup_free_ char *why_not =
        ask_about_group(name, (size_t)(end - name), strcmp(end, "/promoted") == 0);
    return why_not ? send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, why_not)
                   : send_http_json(connection, MHD_HTTP_OK, json_pack("{s:i}", "version", 1));
}
