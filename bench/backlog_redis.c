/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backlog.h"
#include "base/macro.h"
#include "bench.h"
#include "lines.h"

/* Redis Streams over its unix socket. The stream is in memory. */

#define BATCH 1000u

/* The values are those of event.c. None begins like the name, by which events are counted. */
#define DETAILS                                                                                    \
    " id 3f2504e0-4f89-41d3-9a0c-0305e82c3301 group 6ba7b810-9dad-11d1-80b4-00c04fd430c8"          \
    " node 1 type \"Physical Disk\" old 129 new 2 time 1700000000000000000 program clusportd"

struct redis_stream {
    char *folder;
    pid_t server;
    struct lines redis;
};

static struct redis_stream names, details;

static void start_redis_stream(struct redis_stream *s, unsigned events, const char *more_fields)
{
    char log[256], socket_path[256];
    s->folder = make_folder("/tmp");
    snprintf(socket_path, sizeof(socket_path), "%s/socket", s->folder);
    snprintf(log, sizeof(log), "%s/log", s->folder);
    const char *argv[] = {"redis-server", "--port", "0",     "--unixsocket", socket_path,
                          "--save",       "",       "--dir", s->folder,      NULL};
    s->server = start_program(argv, log);
    s->redis.fd = connect_unix(socket_path);
    for (unsigned done = 0; done < events; done += BATCH) {
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            lines_send(&s->redis, "XADD state %u-0 name \"" BACKLOG_EVENT "\"%s\r\n", i + 1,
                       more_fields);
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            if (lines_next(&s->redis)[0] != '$' || !lines_next(&s->redis)[0])
                fail("redis: an event was not added");
    }
}

/* The ids are known, so the next batch is asked for before this one is read. */
static void replay_redis_stream(struct redis_stream *s, unsigned events)
{
    for (unsigned asked = 0, seen = 0; seen < events;) {
        for (; asked < events && asked <= seen + BATCH; asked += BATCH)
            lines_send(&s->redis, "XRANGE state %u-0 + COUNT %u\r\n", asked + 1, BATCH);
        const char *line = lines_next(&s->redis);
        if (line[0] == '-')
            fail("redis: %s", line);
        seen += line[0] == BACKLOG_EVENT[0];
    }
}

static void stop_redis_stream(struct redis_stream *s)
{
    close(s->redis.fd);
    end_program(s->server);
    remove_folder(s->folder);
    *s = (struct redis_stream){0}; /* the details of the last event are still unread */
}

static void start_redis_names(unsigned events)
{
    start_redis_stream(&names, events, "");
}

static void replay_redis_names(unsigned events)
{
    replay_redis_stream(&names, events);
}

static void stop_redis_names(void)
{
    stop_redis_stream(&names);
}

static void start_redis_details(unsigned events)
{
    start_redis_stream(&details, events, DETAILS);
}

static void replay_redis_details(unsigned events)
{
    replay_redis_stream(&details, events);
}

static void stop_redis_details(void)
{
    stop_redis_stream(&details);
}

const struct backlog_peer backlog_redis = {"Redis Streams", "redis-server", start_redis_names,
                                           replay_redis_names, stop_redis_names};
const struct backlog_peer backlog_redis_detailed = {"Redis, 9 fields", "redis-server",
                                                    start_redis_details, replay_redis_details,
                                                    stop_redis_details};
