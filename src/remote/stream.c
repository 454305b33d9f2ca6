/* SPDX-License-Identifier: MIT */
#include "remote/stream.h"

#include <errno.h>
#include <sys/socket.h>

void stream_set_serve(struct stream_set *set)
{
    set->ready_count = epoll_wait(set->fd, set->ready, STREAM_BATCH, 0);
    for (int i = 0; i < set->ready_count; i++) {
        struct stream *s = set->ready[i].data.ptr;

        if (s)
            s->on_ready(s, set->ready[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR));
    }
    set->ready_count = 0;
}

static int on_streams_ready(sd_event_source *, int, uint32_t, void *userdata)
{
    stream_set_serve(userdata);
    return 0;
}

int stream_set_init(struct stream_set *set, sd_event *loop)
{
    *set = (struct stream_set){.fd = epoll_create1(EPOLL_CLOEXEC)};
    if (set->fd < 0)
        return -errno;
    const int r = sd_event_add_io(loop, &set->source, set->fd, EPOLLIN, on_streams_ready, set);
    return MIN(r, 0);
}

void stream_set_fini(struct stream_set *set)
{
    set->source = sd_event_source_disable_unref(set->source);
    cleanup_close(&set->fd);
}

int stream_open(struct stream *s, struct stream_set *set, int fd,
                void (*on_ready)(struct stream *s, bool has_input))
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = s};

    if (epoll_ctl(set->fd, EPOLL_CTL_ADD, fd, &event) < 0) {
        const int error = errno;
        close(fd);
        return -error;
    }
    *s = (struct stream){.set = set, .fd = fd, .events = EPOLLIN, .on_ready = on_ready};
    return 0;
}

void stream_close(struct stream *s)
{
    if (!s->set)
        return;
    for (int i = 0; i < s->set->ready_count; i++)
        if (s->set->ready[i].data.ptr == s)
            s->set->ready[i].data.ptr = NULL;
    epoll_ctl(s->set->fd, EPOLL_CTL_DEL, s->fd, NULL);
    close(s->fd);
    buffer_fini(&s->input);
    buffer_fini(&s->output);
    *s = (struct stream){0};
}

int stream_receive(struct stream *s)
{
    uint8_t data[64u << 10];
    const ssize_t n = recv(s->fd, data, sizeof(data), MSG_DONTWAIT);

    if (n < 0)
        return errno == EAGAIN || errno == EINTR ? 0 : -errno;
    return n == 0 ? -ECONNRESET : buffer_append(&s->input, data, (size_t)n);
}

static void drop_and_shrink(struct buffer *b, size_t size)
{
    if (size == b->size)
        buffer_fini(b);
    else if (size > 0)
        buffer_drop(b, size);
}

void stream_drop_input(struct stream *s, size_t size)
{
    drop_and_shrink(&s->input, size);
}

int stream_send(struct stream *s)
{
    int r = buffer_failed(&s->output) ? -ENOMEM : 0;

    if (r == 0 && s->output.size > 0) {
        const ssize_t n = send(s->fd, s->output.data, s->output.size, MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n >= 0)
            drop_and_shrink(&s->output, (size_t)n);
        else if (errno != EAGAIN && errno != EINTR)
            r = -errno;
    }
    if (r < 0)
        buffer_fini(&s->output);
    return r;
}

int stream_watch(struct stream *s, bool wants_input)
{
    struct epoll_event event = {
        .events = (wants_input ? EPOLLIN : 0) | (s->output.size > 0 ? EPOLLOUT : 0), .data.ptr = s};

    if (!s->set || event.events == s->events)
        return 0;
    s->events = event.events;
    return epoll_ctl(s->set->fd, EPOLL_CTL_MOD, s->fd, &event) < 0 ? -errno : 0;
}
