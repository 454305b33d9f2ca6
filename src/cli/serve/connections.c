/* SPDX-License-Identifier: MIT */
#include "cli/serve/connections.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/fd_limit.h"
#include "base/macro.h"
#include "cli/text/text.h"

#define MAX_READERS 2000
#define MAX_OTHERS 1000  /* connections beside those of the readers */
#define OWN_FILES 128    /* for listeners, and connections to the service */
#define READER_FILES 3   /* a reader's connection, and the two sockets of its port */
#define REQUEST_MS 10000 /* longest time from a connection to the end of its request */

#define LAST_ANSWERS_MS 1000 /* longest wait for requests in progress when the server stops */
#define LAST_ANSWERS_CHECK_MS 5

static struct {
    pthread_mutex_t lock;
    struct http_client *oldest, *newest; /* of those that wait */
    int count, crowded_at;
    int free_reader_slots;
    int unanswered; /* number of clients with awaits_answer */
} clients = {.lock = PTHREAD_MUTEX_INITIALIZER};

int connections_set_limits(void)
{
    struct rlimit limit = {0};
    fd_limit_raise();
    getrlimit(RLIMIT_NOFILE, &limit);
    const int files = (int)MIN(limit.rlim_cur, (rlim_t)1 << 20);
    const int others = MIN(files / 8, MAX_OTHERS);
    const int readers = MAX(MIN((files - OWN_FILES - others) / READER_FILES, MAX_READERS), 1);
    /* A closed connection counts until its thread has ended, so room is made well before the
     * limit. */
    clients.crowded_at = readers + others / 2;
    clients.free_reader_slots = readers;
    return readers + others;
}

bool connections_take_reader_slot(void)
{
    pthread_mutex_lock(&clients.lock);
    const bool is_free = clients.free_reader_slots > 0;
    clients.free_reader_slots -= is_free;
    pthread_mutex_unlock(&clients.lock);
    return is_free;
}

void connections_release_reader_slot(void)
{
    pthread_mutex_lock(&clients.lock);
    clients.free_reader_slots++;
    pthread_mutex_unlock(&clients.lock);
}

static void end_waiting_locked(struct http_client *c)
{
    if (!c->is_waiting)
        return;
    c->is_waiting = false;
    *(c->previous ? &c->previous->next : &clients.oldest) = c->next;
    *(c->next ? &c->next->previous : &clients.newest) = c->previous;
}

/* The connection's thread notices the end, and only then is the descriptor closed. */
static void close_oldest_client_locked(void)
{
    shutdown(clients.oldest->socket, SHUT_RDWR);
    end_waiting_locked(clients.oldest);
}

struct http_client *connections_add(int socket)
{
    struct http_client *c = or_exit(malloc(sizeof(*c)));
    pthread_mutex_lock(&clients.lock);
    if (++clients.count > clients.crowded_at && clients.oldest)
        close_oldest_client_locked();
    *c = (struct http_client){.socket = socket,
                              .began_ms = clock_now_ms(CLOCK_MONOTONIC),
                              .is_waiting = true,
                              .previous = clients.newest};
    *(clients.newest ? &clients.newest->next : &clients.oldest) = c;
    clients.newest = c;
    pthread_mutex_unlock(&clients.lock);
    return c;
}

void connections_note_request(struct http_client *client)
{
    pthread_mutex_lock(&clients.lock);
    end_waiting_locked(client);
    clients.unanswered += !client->awaits_answer;
    client->awaits_answer = true;
    pthread_mutex_unlock(&clients.lock);
}

void connections_note_answer(struct http_client *client)
{
    pthread_mutex_lock(&clients.lock);
    clients.unanswered -= client->awaits_answer;
    client->awaits_answer = false;
    pthread_mutex_unlock(&clients.lock);
}

void connections_await_answers(void)
{
    const int64_t end_ms = clock_now_ms(CLOCK_MONOTONIC) + LAST_ANSWERS_MS;
    for (;;) {
        pthread_mutex_lock(&clients.lock);
        const int unanswered = clients.unanswered;
        pthread_mutex_unlock(&clients.lock);
        if (unanswered == 0 || clock_now_ms(CLOCK_MONOTONIC) >= end_ms)
            return;
        poll(NULL, 0, LAST_ANSWERS_CHECK_MS);
    }
}

void connections_remove(struct http_client *client)
{
    pthread_mutex_lock(&clients.lock);
    end_waiting_locked(client);
    clients.count--;
    pthread_mutex_unlock(&clients.lock);
    free(client);
}

void connections_close_slow(void)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    pthread_mutex_lock(&clients.lock);
    while (clients.oldest && now_ms - clients.oldest->began_ms >= REQUEST_MS)
        close_oldest_client_locked();
    pthread_mutex_unlock(&clients.lock);
}
