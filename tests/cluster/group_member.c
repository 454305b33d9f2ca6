/* SPDX-License-Identifier: MIT */
/* A member of a group, for test_corosync_group.py: group_member MODULE. Prints each event as a line; reads what to do:
 * "send TEXT", "many COUNT" (numbered messages), "big SIZE", "configured", "leave". */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "replication/corosync/group.h"
#include "support/threads.h"

static const struct group_methods *methods;
static struct group *group;
static unsigned long to_send, sent;

static void print_ids(const char *what, const uint32_t *ids, size_t count)
{
    printf("%s", what);
    for (size_t i = 0; i < count; i++)
        printf(" %u", ids[i]);
}

static void on_members(void *, const uint32_t *nodes, size_t count, const uint32_t *ended,
                       size_t ended_count)
{
    print_ids("members", nodes, count);
    print_ids(" ended", ended, ended_count);
    puts("");
}

static void on_ring(void *, const uint32_t *nodes, size_t count)
{
    print_ids("ring", nodes, count);
    puts("");
}

static void on_message(void *, uint32_t node, const void *data, size_t size)
{
    if (size > 100)
        printf("big %u %zu %s\n", node, size,
               memcmp(data, (const char *)data + 1, size - 1) == 0 ? "whole" : "damaged");
    else
        printf("message %u %.*s\n", node, (int)size, (const char *)data);
}

static void on_lost(void *)
{
    puts("lost");
}

static int send_text(const char *text)
{
    /* Two parts, as the protocol's head and batch are. */
    size_t size = strlen(text), first = size / 2;
    const struct iovec parts[] = {{(char *)text, first}, {(char *)text + first, size - first}};
    return methods->send(group, parts, ARRAY_SIZE(parts));
}

static void send_big(size_t size)
{
    char *data = malloc(size);
    int r = -EAGAIN;
    if (!data)
        exit(1);
    memset(data, 'x', size);
    REPEAT_WHILE (r == -EAGAIN)
        r = methods->send(group, &(struct iovec){data, size}, 1);
    printf("sent %d\n", r);
    free(data);
}

static void print_configured(void)
{
    struct group_node nodes[8];
    int count = methods->configured(group, nodes, ARRAY_SIZE(nodes));
    printf("configured");
    for (int i = 0; i < count; i++)
        printf(" %u=%s", nodes[i].id, nodes[i].name);
    puts("");
}

static void handle(char *line)
{
    line[strcspn(line, "\n")] = '\0';
    if (strncmp(line, "send ", 5) == 0)
        printf("sent %d\n", send_text(line + 5));
    else if (strncmp(line, "many ", 5) == 0)
        to_send += strtoul(line + 5, NULL, 10);
    else if (strncmp(line, "big ", 4) == 0)
        send_big(strtoul(line + 4, NULL, 10));
    else if (strcmp(line, "configured") == 0)
        print_configured();
    else if (strcmp(line, "leave") == 0) {
        methods->leave(group);
        exit(0);
    }
}

/* As many as Corosync takes now. */
static void send_some(void)
{
    char text[32];
    while (sent < to_send) {
        snprintf(text, sizeof(text), "%lu", sent);
        if (send_text(text) < 0)
            return;
        sent++;
    }
}

int main(int argc, char *argv[])
{
    static const struct group_events events = {on_members, on_ring, on_message, on_lost};
    char *error = NULL, line[256];
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (group_load(argc > 1 ? argv[1] : NULL, &methods, &error) < 0) {
        fprintf(stderr, "group_member: %s\n", error);
        return 1;
    }
    for (;;) {
        if (!group && methods->join("test", &events, NULL, &group) == 0)
            printf("self %u\n", methods->self(group));
        struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0},
                               {group ? methods->fd(group) : -1, POLLIN, 0}};
        if (poll(fds, ARRAY_SIZE(fds), !group || sent < to_send ? 10 : -1) < 0)
            return 1;
        if (group && fds[1].revents && methods->dispatch(group) < 0) {
            methods->leave(group);
            group = NULL;
        }
        if (group && fds[0].revents) {
            if (!fgets(line, sizeof(line), stdin))
                return 0;
            handle(line);
        }
        if (group)
            send_some();
    }
}
