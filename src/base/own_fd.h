/* SPDX-License-Identifier: MIT */
#ifndef BASE_OWN_FD_H
#define BASE_OWN_FD_H

#include <sys/types.h>

/* A descriptor that the library keeps in a program. The program may close it by closefrom(), or by
 * mistake, and may then get the number for a file of its own. So the library checks whether it is
 * still the same file before it uses the number. Another thread of the program can still close and
 * reuse the number between the check and the use.
 *
 * This works only for files with an inode of their own: sockets, pipes and memfds, but not
 * eventfds. */
struct own_fd {
    int number; /* -1 if there is none */
    dev_t device;
    ino_t inode;
    struct own_fd *next, **link; /* list of those that a child closes; `link` is NULL for others */
};

#define OWN_FD_NONE ((struct own_fd){.number = -1})

struct own_fd own_fd(int number); /* accepts -1 */
/* Returns the number, or -1 if there is none or the program has closed it. */
int own_fd_get(const struct own_fd *o);
/* Closes the descriptor if it still belongs to the library. */
void own_fd_close(struct own_fd *o);

/* These create descriptors that no child process keeps, and close the structs' previous ones. A
 * struct must then stay at its address until own_fd_close(). They return 0 or -errno. */
int own_fd_open_socket(struct own_fd *o, int family, int type);
int own_fd_open_socket_pair(struct own_fd *a, struct own_fd *b, int type);
int own_fd_open_pipe(struct own_fd *reader, struct own_fd *writer, int flags);
int own_fd_duplicate(struct own_fd *o, int number);
/* Makes each later fork() close those descriptors in the child. A process calls it once. */
void own_fd_close_in_children(void);

#endif
