/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "attend.h"
#include "base/clock.h"
#include "base/macro.h"

#define READ_SIZE 4096
#define RECENT_MS 3000     /* an older line may have nothing to do with the end */
#define UNRELATED_MS 10000 /* after this time even a fatal error gives way to the next line */
#define WHOLE_LINE 100     /* an agent shortens the reason for Pacemaker if the line is longer, */
#define KEPT_END 56        /* and keeps this many bytes of its end */
#define MAX_CHARACTER 4    /* bytes of UTF-8 */

void lines_init(struct lines *l, int fd, bool is_logged)
{
    *l = (struct lines){.fd = fd, .is_logged = is_logged};
    l->words = (struct error_line){.line = l->last, .size = sizeof(l->last)};
}

/* Only the end of the output is searched, because a busy server prints many lines. */
static void lines_keep(struct lines *l, const char *line, int64_t now_ms)
{
    struct kept_line *kept = &l->recent[l->count++ % ARRAY_SIZE(l->recent)];
    memcpy(kept->text, line, strlen(line) + 1);
    kept->read_ms = now_ms;
}

/* Returns the usual cause that the chosen line or another recent one shows, or NULL if there is
 * none, or if the service finds it in the chosen line itself. */
static const char *find_unsaid_cause(const struct lines *l, int64_t now_ms)
{
    const size_t length = strlen(l->last);
    if (program_output_name_cause(l->last + (length > WHOLE_LINE ? length - KEPT_END : 0)))
        return NULL;
    const char *cause = program_output_name_cause(l->last);
    for (size_t back = 1; !cause && back <= MIN(l->count, ARRAY_SIZE(l->recent)); back++) {
        const struct kept_line *kept = &l->recent[(l->count - back) % ARRAY_SIZE(l->recent)];
        if (now_ms - kept->read_ms <= RECENT_MS)
            cause = program_output_name_cause(kept->text);
    }
    return cause;
}

static void lines_complete(struct lines *l)
{
    const int64_t now = clock_now_ms(CLOCK_MONOTONIC);

    l->line[l->size] = '\0';
    error_line_remove_colors(l->line);
    for (char *escape = l->line; (escape = strchr(escape, '\033'));)
        *escape = ' ';
    const char *words = l->line;
    if (l->begins_in_word) {
        words += strcspn(words, " \"");
        words += strspn(words, " \"");
    }
    if (now - l->last_ms > UNRELATED_MS)
        l->words.lines_kept = 0;
    if (error_line_add(&l->words, words))
        l->last_ms = now;
    lines_keep(l, l->line, now);
    if (l->size > 0 && l->is_logged)
        log_queue_add(l->line);
    l->size = 0;
    l->begins_in_word = false;
}

/* A double quote ends a word, unless it opens the value of an assignment or is escaped. */
static bool is_end_of_word(const char *at)
{
    return *at == ' ' || (*at == '"' && !strchr("=\\", at[-1]));
}

/* Completes a line that is too long. Its last word goes to the next part, because the service
 * cannot recognize half a password. If that word is too long, its rest is only logged. */
static void lines_complete_part(struct lines *l)
{
    char word[LINE_SIZE / 2];
    size_t size = 0;

    while (size < sizeof(word) && !is_end_of_word(l->line + l->size - size - 1))
        size++;
    const bool is_cut = size == sizeof(word);
    size = is_cut ? 0 : size;
    l->size -= size;
    memcpy(word, l->line + l->size, size);
    lines_complete(l);
    memcpy(l->line, word, size);
    l->size = size;
    l->begins_in_word = is_cut;
}

/* Returns the number of bytes read, or 0. */
static int lines_read_part(struct lines *l)
{
    unsigned char data[READ_SIZE];
    const ssize_t n = l->fd < 0 ? 0 : read(l->fd, data, sizeof(data));

    if (n == 0)
        l->fd = -1;
    for (ssize_t i = 0; i < n; i++) {
        const bool begins_character = (data[i] & 0xc0) != 0x80;
        if (data[i] == '\n')
            lines_complete(l);
        else if (l->size >= LINE_SIZE - (begins_character ? MAX_CHARACTER : 1))
            lines_complete_part(l);
        if (data[i] != '\n')
            l->line[l->size++] = (char)(data[i] < ' ' && data[i] != '\033' ? ' ' : data[i]);
    }
    return n > 0 ? (int)n : 0;
}

void lines_read(struct lines *l)
{
    lines_read_part(l);
}

void lines_drain(struct lines *l)
{
    int left = 0;

    ioctl(l->fd, FIONREAD, &left);
    for (int n; left > 0 && (n = lines_read_part(l)) > 0;)
        left -= n;
    if (l->size > 0)
        lines_complete(l);
}

void lines_describe_end(const struct lines *l, int status, char *ret, size_t size)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC), age_ms = now_ms - l->last_ms;
    const bool is_recent = age_ms <= RECENT_MS;
    char age[64] = "";

    if (WIFSIGNALED(status)) {
        /* A program can announce an abort, but not a SIGKILL. */
        const bool is_quoted = *l->last && is_recent && WTERMSIG(status) != SIGKILL;
        snprintf(ret, size, "by signal %d (%s)%s%s", WTERMSIG(status), strsignal(WTERMSIG(status)),
                 is_quoted ? ": " : "", is_quoted ? l->last : "");
        program_output_append_cause(ret, size, is_quoted ? find_unsaid_cause(l, now_ms) : NULL);
        return;
    }
    if (*l->last && !is_recent)
        snprintf(age, sizeof(age),
                 PROGRAM_OUTPUT_IS_OLD "%lld s earlier: ", (long long)age_ms / 1000);
    snprintf(ret, size, "with exit code %d%s%s%s", WEXITSTATUS(status), *l->last ? ": " : "", age,
             l->last);
    if (*l->last && is_recent && WEXITSTATUS(status) != 0)
        program_output_append_cause(ret, size, find_unsaid_cause(l, now_ms));
}
