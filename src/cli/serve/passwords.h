/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_PASSWORDS_H
#define CLI_SERVE_PASSWORDS_H

/* These functions check HTTP's basic authentication against a file with lines USER:HASH. */

enum login_result {
    LOGIN_REFUSED,
    LOGIN_ACCEPTED,
    LOGIN_BUSY,        /* the password was not checked, because too many checks are in progress */
    LOGIN_UNAVAILABLE, /* the file cannot be read */
};

/* Checks the file, and requires its passwords from now on. Returns NULL, or a malloc'ed error
 * message. */
char *passwords_start(const char *path);
/* Starts a thread that reports unusable lines whenever the file changes. Returns false if the
 * thread cannot be started. */
bool passwords_watch(void);
/* Checks the Authorization header of the client on `socket`; `authorization` is NULL if there is no
 * such header. Every client is accepted unless passwords_start() was called. Any thread may call
 * this function. */
enum login_result passwords_check(int socket, const char *authorization);

#endif
