/* SPDX-License-Identifier: MIT */
#include "cli/watch/output.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <string.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/quote.h"
#include "cli/session/outages.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

#define EVENT_INDENT 17 /* column where an event's kind begins */
/* A pipe takes PIPE_BUF bytes in one piece. So usual lines are not torn by other writers. */
#define FULL_SIZE (PIPE_BUF - 1024)

DWORD watch_output_begin(const struct cli *cli)
{
    static char memory[64 << 10];
    setvbuf(stdout, memory, _IOFBF, sizeof(memory));
    return cli->json                    ? CLUSPORT_FORMAT_JSON
           : terminal_width() < INT_MAX ? CLUSPORT_FORMAT_SHORT_TEXT
                                        : CLUSPORT_FORMAT_TEXT;
}

static void *end_with_output_reader(void *unused)
{
    struct pollfd output = {.fd = STDOUT_FILENO};
    while (poll(&output, 1, -1) < 0 && errno == EINTR)
        ;
    if (output.revents & POLLERR)
        kill(getpid(), SIGPIPE);
    return unused;
}

void watch_output_end_with_reader(void)
{
    pthread_t thread;
    if (start_thread(&thread, end_with_output_reader, NULL))
        pthread_detach(thread);
}

bool watch_output_is_pending(void)
{
    return __fpending(stdout) > 0;
}

bool watch_output_is_full(void)
{
    return __fpending(stdout) >= FULL_SIZE;
}

/* Returns the text without control characters. It is valid until the next call. */
static const char *printable_text(const char *text)
{
    static struct buffer safe;
    safe.size = 0;
    quote_append_for_terminal(&safe, text, strlen(text), "");
    buffer_append(&safe, "", 1);
    return or_exit(buffer_failed(&safe) ? NULL : safe.data);
}

/* Returns the malloc'ed name of the event's object. A registry event is about a key or one of its
 * values; "\\" is the root. */
static char *event_object_name(const CLUSPORT_NOTIFICATION *n)
{
    _cleanup_free_ char *name = text_from_wide(n->pszName);
    if (strcmp(n->pszObject, "registry") != 0)
        return TAKE_PTR(name);
    _cleanup_free_ char *value = text_from_wide(n->pszParentId);
    return *value || !*name ? join_two(name, "\\", value) : TAKE_PTR(name);
}

/* Returns the time of a change. The text depends only on two seconds, and a burst has the same. */
static const char *event_clock_text(const CLUSPORT_NOTIFICATION *n)
{
    static char *text;
    static time_t shown, shown_at;
    const time_t at = (time_t)(n->llTime / NS_PER_S), now = time(NULL);
    if (!text || at != shown || now != shown_at) {
        free(text);
        text = local_time_text(at);
        shown = at;
        shown_at = now;
    }
    return text;
}

/* An initial event that stands for its whole object shows the object's type. */
static const char *shown_event_kind(const CLUSPORT_NOTIFICATION *n)
{
    const bool is_object =
        n->fInitial && (strstr(n->pszKind, ".added") || strcmp(n->pszKind, "cluster.rename") == 0 ||
                        strcmp(n->pszObject, "registry") == 0);
    return is_object ? n->pszObject : n->pszKind;
}

static void print_event_as_text(const struct cli *cli, const CLUSPORT_NOTIFICATION *n,
                                const struct actor_context *actors)
{
    const bool is_change = n->ullRevision && !n->fInitial, narrow = terminal_width() < 100;
    const char *color = n->dwNewState != NO_STATE && cli->color
                            ? color_of_state(cli, state_name(n->pszObject, n->dwNewState))
                            : "";
    _cleanup_free_ char *name = event_object_name(n);
    int column = printf("%8s %6llu  %-*s ", is_change ? event_clock_text(n) : "-",
                        (unsigned long long)n->ullRevision, narrow ? 14 : 26, shown_event_kind(n));
    column += print_padded(printable_text(name), narrow ? 12 : 20) + 1;
    putchar(' ');
    fputs(color, stdout);
    column = print_wrapped(printable_text(n->pszFormatted), column, EVENT_INDENT);
    fputs(*color ? COLOR_END(cli) : "", stdout);
    if (is_change) {
        _cleanup_free_ char *actor = actor_text(n, actors), *why = join_two(" (", actor, ")");
        print_wrapped(printable_text(why), column, EVENT_INDENT);
    }
    if (*n->pszSelection)
        printf(" [%s]", n->pszSelection);
}

void watch_output_print(const struct cli *cli, const CLUSPORT_NOTIFICATION *n,
                        const struct actor_context *actors)
{
    if (cli->json)
        fputs(printable_text(n->pszFormatted), stdout);
    else
        print_event_as_text(cli, n, actors);
    putchar('\n');
}
