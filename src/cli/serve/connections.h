/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_CONNECTIONS_H
#define CLI_SERVE_CONNECTIONS_H

/* These functions keep clients that send no request from using up the connection slots. Any thread
 * may call them. */

#define REQUEST_IDLE_S 5 /* a client that sends nothing for this long is closed */

/* Raises the limit on open files, and returns how many connections it allows. Call it once, before
 * the first connection. */
int connections_set_limits(void);

/* A reader keeps its connection for long: it has a stream of events, or waits for objects. The
 * readers of all listeners share a limited number of slots, so that other requests still get a
 * connection. Returns false if no slot is free. */
bool connections_take_reader_slot(void);
void connections_release_reader_slot(void);

/* An http_client represents one connection for its whole lifetime. */
struct http_client {
    int socket;
    struct tls_keys *keys; /* NULL without TLS */
    long long began_ms;
    bool is_waiting; /* the client has sent no complete request yet, and is in the waiting list */
    bool awaits_answer; /* its request is in progress */
    struct http_client *previous, *next;
};

/* Returns a new client. If there are too many, it closes the one that has waited longest for its
 * request. */
struct http_client *connections_add(int socket);
void connections_note_request(struct http_client *client);
/* Notes that the request has ended, with its whole answer sent or with an error. */
void connections_note_answer(struct http_client *client);
/* Waits until no request is in progress, but at most for a second. */
void connections_await_answers(void);
void connections_remove(struct http_client *client);
/* Closes the clients that send their requests too slowly. It is called about once in a second. */
void connections_close_slow(void);

#endif
