/* SPDX-License-Identifier: MIT */
#include "service/listen.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>

#include "base/macro.h"
#include "base/safe_path.h"
#include "base/text.h"

#define WAITING_CONNECTIONS 1024
/* Every process can connect, so that the service can answer why it refuses one. */
#define SOCKET_MODE 0666

/* Creates a folder and syncs its parent. Otherwise a power cut could remove it, with all changes
 * that were acknowledged later. */
static int make_durable_folder(const char *path, unsigned mode)
{
    if (mkdir(path, mode) < 0)
        return errno == EEXIST ? 0 : -errno;
    char parent[PATH_MAX + 4];
    snprintf(parent, sizeof(parent), "%s/..", path);
    _cleanup_close_ int fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int listen_make_folder(const char *path, unsigned mode)
{
    char folder[PATH_MAX];
    if ((size_t)snprintf(folder, sizeof(folder), "%s", path) >= sizeof(folder))
        return -ENAMETOOLONG;
    for (char *slash = folder + 1; (slash = strchr(slash, '/')); *slash++ = '/') {
        *slash = '\0';
        int r = make_durable_folder(folder, 0755);
        if (r < 0)
            return r;
    }
    return make_durable_folder(folder, mode);
}

/* Creates and checks the socket's folder. A user who can write there could replace the socket. */
static int make_socket_folder(const char *path, char **ret_error)
{
    const char *slash = strrchr(path, '/');
    size_t length = slash ? (size_t)MAX(slash - path, 1) : 0;
    _cleanup_free_ char *folder = slash ? strndup(path, length) : strdup("."), *why = NULL;
    if (!folder)
        return -ENOMEM;
    int r = listen_make_folder(folder, 0755);
    if (r == 0)
        r = safe_path_check(folder, &why);
    if (r == -EPERM && why)
        *ret_error =
            text_format("the socket cannot be in %s: %s; give another --socket", folder, why);
    return r;
}

/* Returns whether the process that created the listening socket still runs. After a service was
 * killed, a child that has not executed its agent yet may hold the socket for a moment. */
static bool listener_lives(int fd)
{
    struct ucred who;
    socklen_t size = sizeof(who);
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) < 0 || who.pid <= 0)
        return true;
    _cleanup_close_ int pidfd = pidfd_open(who.pid, 0);
    struct pollfd end = {.fd = pidfd, .events = POLLIN};
    return pidfd < 0 ? errno != ESRCH : poll(&end, 1, 0) == 0;
}

/* Removes a socket on which no service listens. Returns 0 if the path is free then, -EADDRINUSE if
 * a service listens, or -errno. */
static int remove_stale_socket(const struct sockaddr_un *address, char **ret_error)
{
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    int error = connect(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 ? errno : 0;
    struct stat st;
    if (error != ENOENT && lstat(address->sun_path, &st) == 0 && st.st_uid != 0 &&
        st.st_uid != geteuid()) {
        *ret_error = text_format("%s belongs to uid %u; remove it, or give another --socket",
                                 address->sun_path, st.st_uid);
        return -EEXIST;
    }
    if (error == EAGAIN || (error == 0 && listener_lives(fd)))
        return -EADDRINUSE;
    if (error == ENOENT)
        return 0;
    if (error != 0 && error != ECONNREFUSED)
        return -error;
    if (lstat(address->sun_path, &st) < 0 || !S_ISSOCK(st.st_mode))
        return -EEXIST;
    return unlink(address->sun_path) < 0 ? -errno : 0;
}

static int bind_socket(const struct sockaddr_un *address, char **ret_error)
{
    int r = make_socket_folder(address->sun_path, ret_error);
    if (r == 0)
        r = remove_stale_socket(address, ret_error);
    if (r < 0)
        return r;
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 ||
        chmod(address->sun_path, SOCKET_MODE) < 0 || listen(fd, WAITING_CONNECTIONS) < 0)
        return -errno;
    return TAKE_FD(fd);
}

static char *explain_socket_error(const char *path, int error)
{
    switch (error) {
    case -EADDRINUSE:
        return text_format("a clusportd answers on %s already; stop it, or give this one another "
                           "--socket and --state",
                           path);
    case -ENAMETOOLONG:
        return text_format("the socket's path %s is longer than %zu bytes; give a shorter --socket",
                           path, sizeof(((struct sockaddr_un *)0)->sun_path) - 1);
    case -EEXIST:
        return text_format("%s exists and is not a socket; remove it, or give another --socket",
                           path);
    case -EACCES:
    case -EPERM:
        return text_format("%s cannot be made: %s; run as root, or give another --socket", path,
                           strerror(-error));
    default:
        return text_format("%s cannot be made: %s", path, strerror(-error));
    }
}

int listen_open(const char *path, struct listen_file *ret_made, char **ret_error)
{
    int given = sd_listen_fds(1);
    if (given > 1) {
        *ret_error = text_format(
            "systemd passes %d sockets; clusportd.socket must have one ListenStream=", given);
        return -EINVAL;
    }
    if (given == 1) {
        if (sd_is_socket_unix(SD_LISTEN_FDS_START, SOCK_STREAM, 1, path, 0) > 0) {
            *ret_made = (struct listen_file){0};
            return SD_LISTEN_FDS_START;
        }
        *ret_error = text_format("systemd passes a socket other than %s; ListenStream= of "
                                 "clusportd.socket and --socket must be the same",
                                 path);
        return -EINVAL;
    }
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length = snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    int fd =
        length >= (int)sizeof(address.sun_path) ? -ENAMETOOLONG : bind_socket(&address, ret_error);
    if (fd < 0 && !*ret_error)
        *ret_error = explain_socket_error(path, fd);
    struct stat st;
    if (fd >= 0 && stat(path, &st) == 0)
        *ret_made = (struct listen_file){.device = st.st_dev, .inode = st.st_ino};
    return fd;
}

void listen_remove(const char *path, const struct listen_file *made)
{
    struct stat st;
    if (made->inode != 0 && stat(path, &st) == 0 && st.st_ino == made->inode &&
        st.st_dev == made->device)
        unlink(path);
}
