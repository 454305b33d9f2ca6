/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_OPTIONS_H
#define REMOTE_OPTIONS_H

#include <stdint.h>

struct remote_options {
    const char *keytab;
    const char *socket_path;    /* the socket of clusportd */
    const char *address;        /* the address to listen at; NULL for all */
    uint16_t port, mapper_port; /* mapper_port is 0 if there is to be no endpoint mapper */
    unsigned login_timeout_s;
};

/* Returns 0; 1 if the program has nothing more to do, as after --help; or -EINVAL after printing
 * what is wrong. */
int remote_options_parse(int argc, char **argv, struct remote_options *ret);

#endif
