/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/child.h"
#include "base/clock.h"
#include "service/node/node_work.h"

#define TURN_PATIENCE_S 3
#define SBD_MAGIC "SBD_SBD_"

/* ---- the configuration ---- */

/* Replaces `value` if the line assigns to the variable. systemd and shells both read the file, so
 * both forms count. */
static void sbd_read_assignment(const char *line, const char *name, struct buffer *value)
{
    line += strspn(line, " \t");
    if (strncmp(line, "export ", strlen("export ")) == 0)
        line += strlen("export ");
    if (strncmp(line, name, strlen(name)) != 0)
        return;
    line += strlen(name) + strspn(line + strlen(name), " \t");
    if (*line++ != '=')
        return;
    buffer_clear(value);
    for (char quote = '\0'; *line; line++) {
        if (!quote && (*line == '\n' || (*line == '#' && strchr(" \t", line[-1]))))
            break;
        if (*line == '\\' && line[1] == '\n')
            line++;
        else if (*line == '\\' && line[1] && !quote)
            buffer_append(value, ++line, 1);
        else if (*line == quote)
            quote = '\0';
        else if (!quote && strchr("\"'", *line))
            quote = *line;
        else
            buffer_append(value, line, 1);
    }
    buffer_append(value, "", 1);
}

uint32_t sbd_list_devices(struct buffer *answer)
{
    static const char *const files[] = {"/etc/default/sbd", "/etc/sysconfig/sbd"};
    _cleanup_(buffer_fini) struct buffer devices = {0}, options = {0};
    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        _cleanup_free_ char *text = NULL;
        size_t capacity = 0;
        FILE *f = fopen(files[i], "re");
        if (!f && (errno == ENOENT || errno == ENOTDIR))
            continue;
        if (!f)
            return error_from_errno(errno);
        const bool has_text = getdelim(&text, &capacity, '\0', f) > 0;
        const int error = has_text || feof(f) ? 0 : errno;
        fclose(f);
        if (error)
            return error_from_errno(error);
        for (const char *line = has_text ? text : NULL; line; line = strchr(line, '\n')) {
            line += strspn(line, "\n");
            sbd_read_assignment(line, "SBD_DEVICE", &devices);
            sbd_read_assignment(line, "SBD_OPTS", &options);
        }
    }
    if (buffer_failed(&devices) || buffer_failed(&options))
        return ERR_NOT_ENOUGH_MEMORY;
    for (char *rest = (char *)options.data, *word; (word = strsep(&rest, " \t\r\n"));) {
        if (strncmp(word, "-d", 2) != 0)
            continue;
        for (word += 2; !*word && rest;)
            word = strsep(&rest, " \t\r\n");
        buffer_printf(answer, "%s;", word);
    }
    buffer_printf(answer, "%s%c", devices.data ? (char *)devices.data : "", '\0');
    return ERR_SUCCESS;
}

/* ---- a device ---- */

/* Opens only block devices, because opening a watchdog would arm it. Returns a descriptor or
 * -errno. */
static int sbd_open_device(const char *path)
{
    _cleanup_close_ int found = open(path, O_PATH | O_CLOEXEC);
    struct stat st;
    char same[32];
    if (found < 0 || fstat(found, &st) < 0)
        return -errno;
    if (!S_ISBLK(st.st_mode))
        return -ENOTBLK;
    snprintf(same, sizeof(same), "/proc/self/fd/%d", found);
    const int fd = open(same, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

/* Reads past the page cache, which outlives a disk. Another process does that: no signal ends a
 * read from a hung disk, so with such a thread the service could not restart. Returns 0, -EBADMSG
 * if the header is not SBD's, or -errno. */
static int sbd_read_header(const char *path)
{
    static const char *const argv[] = {"dd", "iflag=direct", "bs=4096", "count=1", NULL};
    _cleanup_close_ int device = sbd_open_device(path);
    char magic[sizeof(SBD_MAGIC)] = "";
    int ends[2];
    pid_t pid;
    if (device < 0)
        return device;
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0)
        return -errno;
    _cleanup_close_ int from = ends[0], to = ends[1];
    const int r = child_spawn(&(struct child_program){.path = "/bin/dd",
                                                      .argv = (char *const *)argv,
                                                      .envp = (char *const[]){NULL},
                                                      .standard = {device, to, -1},
                                                      .is_detached = true},
                              &pid);
    if (r < 0)
        return r;
    child_reap(pid, NULL);
    if (read(from, magic, strlen(SBD_MAGIC)) <= 0)
        return -EIO;
    return strcmp(magic, SBD_MAGIC) == 0 ? 0 : -EBADMSG;
}

struct sbd_read {
    const char *path;
    struct sbd_read *next;
};

/* Returns the link to the read of this device, or the end of the list. */
static struct sbd_read **sbd_find_read(struct sbd_read **link, const char *path)
{
    while (*link && strcmp((*link)->path, path) != 0)
        link = &(*link)->next;
    return link;
}

/* Allows one read of a device at a time. Each one that hangs adds to the load average, by which
 * Pacemaker throttles itself. */
static int sbd_read_in_turn(const char *path)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;
    static struct sbd_read *reads;
    const struct timespec until = clock_deadline(TURN_PATIENCE_S * NS_PER_S);
    struct sbd_read own = {.path = path};
    int r = 0;
    pthread_mutex_lock(&lock);
    while (r == 0 && *sbd_find_read(&reads, path))
        r = -pthread_cond_clockwait(&ended, &lock, CLOCK_MONOTONIC, &until);
    if (r == 0) {
        *sbd_find_read(&reads, path) = &own;
        pthread_mutex_unlock(&lock);
        r = sbd_read_header(path);
        pthread_mutex_lock(&lock);
        *sbd_find_read(&reads, path) = own.next;
        pthread_cond_broadcast(&ended);
    }
    pthread_mutex_unlock(&lock);
    return r;
}

uint32_t sbd_read_device(const struct node_question *q, struct buffer *answer)
{
    _cleanup_free_ char *path = strndup(q->input, q->input_size);
    if (!path)
        return ERR_NOT_ENOUGH_MEMORY;
    const int r = sbd_read_in_turn(path);
    if (r < 0)
        buffer_printf(answer, "%s",
                      r == -ETIMEDOUT ? "no answer in time"
                      : r == -EBADMSG ? "it has no SBD header"
                      : r == -ENOTBLK ? "it is not a block device"
                                      : strerror(-r));
    return ERR_SUCCESS;
}
