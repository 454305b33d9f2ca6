/* SPDX-License-Identifier: MIT */
#include "base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/quote.h"

#define LINE_SIZE 4096

static enum log_level max_level = LOG_LEVEL_INFO;
static pthread_once_t journal_once = PTHREAD_ONCE_INIT;
static bool to_journal;

void log_set_level(enum log_level max)
{
    __atomic_store_n(&max_level, max, __ATOMIC_RELAXED);
}

int log_level_from_name(const char *name)
{
    static const struct {
        const char *name;
        enum log_level level;
    } levels[] = {
        {"error", LOG_LEVEL_ERROR},
        {"warning", LOG_LEVEL_WARNING},
        {"info", LOG_LEVEL_INFO},
        {"debug", LOG_LEVEL_DEBUG},
    };

    for (size_t i = 0; i < ARRAY_SIZE(levels); i++) {
        if (strcmp(levels[i].name, name) == 0)
            return (int)levels[i].level;
    }
    return -EINVAL;
}

/* Checks whether stderr still is the stream that systemd opened, which JOURNAL_STREAM names. */
static void find_systemd_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    uintmax_t device, inode;
    struct stat st;

    to_journal = stream && sscanf(stream, "%" SCNuMAX ":%" SCNuMAX, &device, &inode) == 2 &&
                 fstat(STDERR_FILENO, &st) == 0 && (uintmax_t)st.st_dev == device &&
                 (uintmax_t)st.st_ino == inode;
}

void log_write(enum log_level level, const char *format, ...)
{
    if (level > __atomic_load_n(&max_level, __ATOMIC_RELAXED))
        return;
    const int saved_errno = errno;
    pthread_once(&journal_once, find_systemd_journal);

    char raw[LINE_SIZE], line[LINE_SIZE];
    size_t start = 0;
    if (to_journal)
        start = (size_t)snprintf(line, sizeof(line), "<%d>", (int)level);

    va_list args;
    va_start(args, format);
    int n = vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    if (n >= 0) {
        for (char *end = raw; (end = strchr(end, '\n'));)
            *end = ' ';
        quote_for_terminal(line + start, sizeof(line) - start, raw, "");
        size_t size = strlen(line);
        line[size++] = '\n';
        /* One write keeps the lines of several threads apart. */
        ssize_t ignored = write(STDERR_FILENO, line, size);
        (void)ignored;
    }
    errno = saved_errno;
}

const char *log_quote_into(char out[LOG_QUOTE_SIZE], const char *value)
{
    static const char cut[] = "...\"";
    size_t at = 0;

    out[at++] = '"';
    for (const char *p = value ? value : ""; *p; p++) {
        const bool escape = *p == '"' || *p == '\\';
        if (at + escape + 1 + sizeof(cut) > LOG_QUOTE_SIZE) {
            for (; at > 1 && (*p & 0xc0) == 0x80; p--) /* no half character of UTF-8 stays */
                at--;
            memcpy(out + at, cut, sizeof(cut));
            return out;
        }
        if (escape)
            out[at++] = '\\';
        out[at++] = (unsigned char)*p < 0x20 || *p == 0x7F ? ' ' : *p;
    }
    out[at++] = '"';
    out[at] = '\0';
    return out;
}
