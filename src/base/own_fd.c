/* SPDX-License-Identifier: MIT */
#include "base/own_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* fork() takes this lock too, so that a child never has a descriptor that is not in its list.
 * Nothing blocks under it. */
static pthread_mutex_t list_lock = PTHREAD_MUTEX_INITIALIZER;
static struct own_fd *first_listed;

struct own_fd own_fd(int number)
{
    struct stat st;

    if (number < 0 || fstat(number, &st) < 0)
        return OWN_FD_NONE;
    return (struct own_fd){.number = number, .device = st.st_dev, .inode = st.st_ino};
}

int own_fd_get(const struct own_fd *o)
{
    struct stat st;

    if (o->number < 0 || fstat(o->number, &st) < 0 || st.st_ino != o->inode ||
        st.st_dev != o->device)
        return -1;
    return o->number;
}

static void own_fd_lock_list(void)
{
    pthread_mutex_lock(&list_lock);
}

static void own_fd_unlock_list(void)
{
    pthread_mutex_unlock(&list_lock);
}

static void own_fd_close_locked(struct own_fd *o)
{
    int number = own_fd_get(o);

    if (number >= 0)
        close(number);
    if (o->link)
        *o->link = o->next;
    if (o->next)
        o->next->link = o->link;
    *o = OWN_FD_NONE;
}

void own_fd_close(struct own_fd *o)
{
    own_fd_lock_list();
    own_fd_close_locked(o);
    own_fd_unlock_list();
}

/* Takes the result of a system call that creates a descriptor. Returns 0 or -errno. */
static int own_fd_replace_locked(struct own_fd *o, int number)
{
    if (number < 0)
        return -errno;
    if (o->number == number) /* the program has closed the previous one */
        o->number = -1;
    own_fd_close_locked(o);
    *o = own_fd(number);
    o->next = first_listed;
    o->link = &first_listed;
    if (o->next)
        o->next->link = &o->next;
    first_listed = o;
    return 0;
}

int own_fd_open_socket(struct own_fd *o, int family, int type)
{
    own_fd_lock_list();
    const int r = own_fd_replace_locked(o, socket(family, type | SOCK_CLOEXEC, 0));
    own_fd_unlock_list();
    return r;
}

int own_fd_open_socket_pair(struct own_fd *a, struct own_fd *b, int type)
{
    int ends[2];

    own_fd_lock_list();
    const int r = socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) < 0 ? -errno : 0;
    if (r == 0) {
        own_fd_replace_locked(a, ends[0]);
        own_fd_replace_locked(b, ends[1]);
    }
    own_fd_unlock_list();
    return r;
}

int own_fd_open_pipe(struct own_fd *reader, struct own_fd *writer, int flags)
{
    int ends[2];

    own_fd_lock_list();
    const int r = pipe2(ends, flags | O_CLOEXEC) < 0 ? -errno : 0;
    if (r == 0) {
        own_fd_replace_locked(reader, ends[0]);
        own_fd_replace_locked(writer, ends[1]);
    }
    own_fd_unlock_list();
    return r;
}

int own_fd_duplicate(struct own_fd *o, int number)
{
    own_fd_lock_list();
    const int r = own_fd_replace_locked(o, fcntl(number, F_DUPFD_CLOEXEC, 0));
    own_fd_unlock_list();
    return r;
}

static void own_fd_close_all_in_child(void)
{
    while (first_listed)
        own_fd_close_locked(first_listed);
    own_fd_unlock_list();
}

void own_fd_close_in_children(void)
{
    pthread_atfork(own_fd_lock_list, own_fd_unlock_list, own_fd_close_all_in_child);
}
