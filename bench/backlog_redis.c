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

static char *folder;
static pid_t server;
static struct lines redis;

static void start_redis_stream(unsigned events)
{
    char log[256], socket_path[256];
    folder = make_folder("/tmp");
    snprintf(socket_path, sizeof(socket_path), "%s/socket", folder);
    snprintf(log, sizeof(log), "%s/log", folder);
    const char *argv[] = {"redis-server", "--port", "0",     "--unixsocket", socket_path,
                          "--save",       "",       "--dir", folder,         NULL};
    server = start_program(argv, log);
    redis.fd = connect_unix(socket_path);
    for (unsigned done = 0; done < events; done += BATCH) {
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            lines_send(&redis, "XADD state %u-0 name \"" BACKLOG_EVENT "\"\r\n", i + 1);
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            if (lines_next(&redis)[0] != '$' || !lines_next(&redis)[0])
                fail("redis: an event was not added");
    }
}

/* The ids are known, so the next batch is asked for before this one is read. */
static void replay_redis_stream(unsigned events)
{
    for (unsigned asked = 0, seen = 0; seen < events;) {
        for (; asked < events && asked <= seen + BATCH; asked += BATCH)
            lines_send(&redis, "XRANGE state %u-0 + COUNT %u\r\n", asked + 1, BATCH);
        const char *line = lines_next(&redis);
        if (line[0] == '-')
            fail("redis: %s", line);
        seen += line[0] == BACKLOG_EVENT[0];
    }
}

static void stop_redis_stream(void)
{
    close(redis.fd);
    end_program(server);
    remove_folder(folder);
}

const struct backlog_peer backlog_redis = {"Redis Streams", "redis-server", start_redis_stream,
                                           replay_redis_stream, stop_redis_stream};
