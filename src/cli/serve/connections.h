/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_CONNECTIONS_H
#define CLI_SERVE_CONNECTIONS_H

/* These functions keep clients that send no request from using up the connection slots. Any thread
 * may call them. */

#define REQUEST_IDLE_S 5 /* a client that sends nothing for this long is closed */

struct connection_limits {
    int readers;     /* streams of events, on all listeners together */
    int connections; /* all connections, including the readers */
};

/* Raises the limit on open files, and returns how many readers and connections it allows. Call it
 * once, before the first connection. */
struct connection_limits connections_set_limits(void);

/* An http_client represents one connection for its whole lifetime. */
struct http_client {
    int socket;
    struct tls_keys *keys; /* NULL without TLS */
    long long began_ms;
    bool is_waiting; /* the client has sent no complete request yet, and is in the waiting list */
    struct http_client *previous, *next;
};

/* Returns a new client. If there are too many, it closes the one that has waited longest for its
 * request. */
struct http_client *connections_add(int socket);
void connections_note_request(struct http_client *client);
void connections_remove(struct http_client *client);
/* Closes the clients that send their requests too slowly. It is called about once in a second. */
void connections_close_slow(void);

#endif
