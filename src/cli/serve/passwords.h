/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_PASSWORDS_H
#define CLI_SERVE_PASSWORDS_H

#include <stdbool.h>

/* These functions check HTTP's basic authentication against a file with lines USER:HASH. */

enum login_result {
    LOGIN_REFUSED,
    LOGIN_ACCEPTED,
    LOGIN_BUSY,        /* the password was not checked, because too many others are */
    LOGIN_UNAVAILABLE, /* the file cannot be read */
};

/* Checks the file, and requires its passwords from now on. Returns NULL, or a malloc'ed error message. */
char *passwords_start(const char *path);
/* Reports unusable lines that the file gets from now on. Returns false if no thread starts. */
bool passwords_watch(void);
/* Checks the value of an Authorization header, or NULL, of the client at the socket. Without passwords_start() it accepts
 * all. Any thread may call it. */
enum login_result passwords_check(int socket, const char *authorization);

#endif
