/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_LISTEN_H
#define SERVICE_LISTEN_H

#include <sys/types.h>

/* The file of a socket that the service has created, or all zeroes. */
struct listen_file {
    dev_t device;
    ino_t inode;
};

/* Opens the service's socket: the one that systemd passes, or a new one at `path`. It replaces a
 * socket there on which no service listens, and creates a missing folder. Returns a descriptor, or
 * -errno with a malloc'ed message in *ret_error. */
int listen_open(const char *path, struct listen_file *ret_made, char **ret_error);
/* Removes the socket's file. The socket must still be listening, so that no other service has
 * replaced the file. */
void listen_remove(const char *path, const struct listen_file *made);
/* Creates a folder and its parents. Returns 0 or -errno. */
int listen_make_folder(const char *path, unsigned mode);

#endif
