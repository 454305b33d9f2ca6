/* SPDX-License-Identifier: MIT */
#include "agent/output.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/error_line.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"

#define MAX_FILE (1 << 20)
#define MAX_READ ((size_t)256 << 10)
#define MAX_LINES 200 /* lines logged for one operation; the rest is only counted */
#define EXIT_REASON "ocf-exit-reason:"
#define FORMER_PREFIX "output-"

static char *output_path(const char *scratch, const char *resource, const char *operation)
{
    return text_format("%s/" OUTPUT_DIRECTORY "/%s-%s", scratch, resource, operation);
}

static int make_output_directory(const char *scratch)
{
    _cleanup_free_ char *path = text_format("%s/" OUTPUT_DIRECTORY, scratch);
    if (!path)
        return -ENOMEM;
    return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : -errno;
}

void output_prepare(const char *scratch)
{
    DIR *d = make_output_directory(scratch) == 0 ? opendir(scratch) : NULL;
    char to[sizeof(OUTPUT_DIRECTORY "/") + NAME_MAX];

    if (!d)
        return;
    for (const struct dirent *e; (e = readdir(d));) {
        if (e->d_type == DT_DIR || strncmp(e->d_name, FORMER_PREFIX, strlen(FORMER_PREFIX)) != 0)
            continue;
        snprintf(to, sizeof(to), OUTPUT_DIRECTORY "/%s", e->d_name + strlen(FORMER_PREFIX));
        renameat(dirfd(d), e->d_name, dirfd(d), to);
    }
    closedir(d);
}

int output_open(const char *scratch, const char *resource, const char *operation)
{
    _cleanup_free_ char *path = output_path(scratch, resource, operation);
    if (!path)
        return -ENOMEM;
    /* With O_APPEND a program that continues to write after the file was emptied leaves no hole. */
    const int flags = O_WRONLY | O_APPEND | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC;
    int fd = open(path, flags, 0600);
    if (fd < 0 && errno == ENOENT && make_output_directory(scratch) == 0)
        fd = open(path, flags, 0600);
    if (fd < 0 && errno != EMFILE && errno != ENFILE)
        fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

/* Empties the file except for its last lines, which may be the reason of a failure. */
static int keep_end_of_file(const char *path, off_t size)
{
    _cleanup_close_ int fd = open(path, O_RDWR | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
    char end[4096];
    ssize_t n = fd < 0 ? -1 : pread(fd, end, sizeof(end), MAX(size - (off_t)sizeof(end), (off_t)0));
    const char *line = n > 0 ? memchr(end, '\n', (size_t)n) : NULL;

    if (n == 0) /* another process has just cut it */
        return 0;
    if (n < 0 || ftruncate(fd, 0) < 0)
        return -errno;
    const size_t left = line ? (size_t)(end + n - line - 1) : 0;
    return write(fd, end + n - left, left) < 0 ? -errno : 0;
}

static uint64_t output_limit_file(const char *path)
{
    struct stat st = {0};

    if (stat(path, &st) < 0)
        return 0;
    int r = st.st_size > MAX_FILE ? keep_end_of_file(path, st.st_size) : 0;
    if (r < 0)
        log_warning("output_not_emptied path=%s error=%s", log_quote(path),
                    log_quote(strerror(-r)));
    return (uint64_t)st.st_size;
}

uint64_t output_limit(const char *scratch, const char *resource, const char *operation)
{
    _cleanup_free_ char *path = output_path(scratch, resource, operation);

    return path ? output_limit_file(path) : 0;
}

void output_free_start(const char *path)
{
    _cleanup_close_ int fd = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    const off_t start = fd < 0 ? -1 : lseek(fd, 0, SEEK_DATA);
    const off_t size = start < 0 ? -1 : lseek(fd, 0, SEEK_END);

    if (size - start > MAX_FILE &&
        fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, size - (off_t)MAX_READ) < 0)
        output_limit_file(path);
}

/* The kernel grants this lease only while the file has no writer. One that comes meanwhile would
 * end this process with SIGIO, so the kernel is told to send a signal that is ignored. */
bool output_has_writer(int directory, const char *name)
{
    _cleanup_close_ int fd =
        openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    return fd >= 0 && (fcntl(fd, F_SETSIG, SIGURG) < 0 || fcntl(fd, F_SETLEASE, F_RDLCK) < 0);
}

int output_read(const char *scratch, const char *resource, const char *operation,
                struct buffer *ret)
{
    _cleanup_free_ char *path = output_path(scratch, resource, operation);
    if (!path)
        return -ENOMEM;
    _cleanup_close_ int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    struct stat st;
    off_t at = fd >= 0 && fstat(fd, &st) == 0 ? MAX(st.st_size - (off_t)MAX_READ, (off_t)0) : 0;
    char data[4096];
    for (ssize_t n; ret->size < MAX_READ && (n = pread(fd, data, sizeof(data), at)) > 0; at += n) {
        for (ssize_t i = 0; i < n; i++)
            data[i] = data[i] ? data[i] : '\n';
        if (buffer_append(ret, data, (size_t)n) < 0)
            return -ENOMEM;
    }
    if (buffer_append(ret, "", 1) < 0)
        return -ENOMEM;
    error_line_remove_colors((char *)ret->data);
    return 0;
}

bool output_explain(const char *text, const char *resource_name, const char *operation, bool logged,
                    char ret[OUTPUT_LINE_SIZE])
{
    struct error_line words = {.line = ret, .size = OUTPUT_LINE_SIZE};
    size_t lines = 0;
    bool has_reason = false;

    ret[0] = '\0';
    for (size_t length; *text; text += length + (text[length] != '\0')) {
        char line[OUTPUT_LINE_SIZE];

        length = strcspn(text, "\r\n");
        snprintf(line, sizeof(line), "%.*s", (int)MIN(length, sizeof(line)), text);
        text_make_utf8(line);
        bool is_reason = strncmp(line, EXIT_REASON, strlen(EXIT_REASON)) == 0;
        if (is_reason)
            snprintf(ret, OUTPUT_LINE_SIZE, "%s", line + strlen(EXIT_REASON));
        else if (!has_reason)
            error_line_add(&words, line);
        if (!line[0])
            continue;
        has_reason |= is_reason;
        if (logged && ++lines <= MAX_LINES)
            log_info("agent resource=%s operation=%s line=%s", log_quote(resource_name), operation,
                     log_quote(line));
    }
    if (lines > MAX_LINES)
        log_warning("agent_output_cut resource=%s operation=%s lines=%zu logged=%d",
                    log_quote(resource_name), operation, lines, MAX_LINES);
    return has_reason;
}
