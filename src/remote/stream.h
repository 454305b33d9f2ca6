/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_STREAM_H
#define REMOTE_STREAM_H

#include <sys/epoll.h>
#include <systemd/sd-event.h>

#include "base/buffer.h"

/* Sockets with buffers. They have an epoll set of their own, which is one source of the loop:
 * sd-event checks all ready sources before it dispatches each one, and a single event of the
 * cluster makes thousands ready. */

#define STREAM_BATCH 256

struct stream_set {
    int fd;
    sd_event_source *source;
    struct epoll_event ready[STREAM_BATCH]; /* the batch that is being served */
    int ready_count;
};

struct stream {
    struct stream_set *set; /* NULL while the stream is closed */
    int fd;
    uint32_t events;
    struct buffer input, output; /* both hold no memory while they are empty */
    /* The callback may close any stream. `has_input` is also true at the end of the input and after
     * an error. */
    void (*on_ready)(struct stream *s, bool has_input);
};

int stream_set_init(struct stream_set *set, sd_event *loop);
void stream_set_fini(struct stream_set *set);
/* Serves a batch of ready streams, as the loop does. Their callbacks must not call this. */
void stream_set_serve(struct stream_set *set);

/* Takes the socket, also on failure. Returns 0 or -errno. */
int stream_open(struct stream *s, struct stream_set *set, int fd,
                void (*on_ready)(struct stream *s, bool has_input));
void stream_close(struct stream *s); /* accepts a closed stream */
/* Appends what has arrived to the input. Returns 0, -ECONNRESET at the end of the input, or another
 * -errno. */
int stream_receive(struct stream *s);
void stream_drop_input(struct stream *s, size_t size);
/* Sends as much of the output as the socket takes. Returns 0 or -errno; an error discards the
 * output. */
int stream_send(struct stream *s);
/* Waits for room if there is output, and for input if it is wanted. Returns 0 or -errno. */
int stream_watch(struct stream *s, bool wants_input);

#endif
