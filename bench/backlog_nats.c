/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backlog.h"
#include "base/macro.h"
#include "bench.h"
#include "lines.h"

/* NATS JetStream with its file store. Each replay is a new consumer to which the server pushes, without acknowledgements. */

#define BATCH 1000u

static char *folder;
static pid_t server;
static struct lines nats;

/* Returns the content of the next message. */
static const char *next_nats_message(void)
{
    for (;;) {
        const char *line = lines_next(&nats);
        if (strncmp(line, "MSG ", 4) == 0)
            return lines_next(&nats);
        if (strcmp(line, "PING") == 0)
            lines_send(&nats, "PONG\r\n");
        else if (strncmp(line, "INFO ", 5) != 0)
            fail("nats: %s", line);
    }
}

static void send_nats_request(const char *subject, const char *content)
{
    lines_send(&nats, "PUB %s inbox %zu\r\n%s\r\n", subject, strlen(content), content);
}

static void check_nats_reply(const char *reply)
{
    if (strstr(reply, "\"error\""))
        fail("nats: %s", reply);
}

static void start_nats_stream(unsigned events)
{
    char log[256], number[8];
    const unsigned short port = free_port();
    folder = make_folder(bench_options.folder);
    snprintf(number, sizeof(number), "%u", port);
    snprintf(log, sizeof(log), "%s/log", folder);
    const char *argv[] = {"nats-server", "-a",  "127.0.0.1", "-p", number,
                          "-js",         "-sd", folder,      NULL};
    server = start_program(argv, log);
    nats.fd = connect_tcp(port);
    lines_send(&nats, "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB inbox 1\r\n");
    send_nats_request("$JS.API.STREAM.CREATE.state", "{\"name\":\"state\",\"storage\":\"file\"}");
    check_nats_reply(next_nats_message());
    for (unsigned done = 0; done < events; done += BATCH) {
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            send_nats_request("state", BACKLOG_EVENT);
        for (unsigned i = done; i < MIN(done + BATCH, events); i++)
            check_nats_reply(next_nats_message());
    }
}

static void replay_nats_stream(unsigned events)
{
    static unsigned consumers;
    char consumer[160];
    consumers++;
    snprintf(consumer, sizeof(consumer),
             "{\"stream_name\":\"state\",\"config\":{\"deliver_subject\":\"to%u\",\"ack_policy\":"
             "\"none\",\"mem_storage\":true}}",
             consumers);
    lines_send(&nats, "SUB to%u %u\r\n", consumers, consumers + 1);
    send_nats_request("$JS.API.CONSUMER.CREATE.state", consumer);
    for (unsigned seen = 0; seen < events;) {
        const char *message = next_nats_message();
        if (message[0] == BACKLOG_EVENT[0])
            seen++;
        else
            check_nats_reply(message);
    }
    lines_send(&nats, "UNSUB %u\r\n", consumers + 1);
}

static void stop_nats_stream(void)
{
    close(nats.fd);
    nats.at = nats.size = 0;
    end_program(server);
    remove_folder(folder);
}

const struct backlog_peer backlog_nats = {"NATS JetStream", "nats-server", start_nats_stream,
                                          replay_nats_stream, stop_nats_stream};
