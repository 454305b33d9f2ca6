/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_ATTACK_ATTACK_H
#define TESTS_SYSTEM_ATTACK_ATTACK_H

#include "support/service_client.h"

/* Local users who mean harm, against a real service. What they do runs as a program of its own,
 * attacker.c or another, under their user. */

struct person {
    const char *name, *uid, *gid;
};

/* The services here are started with --read-group nogroup. */
extern const struct person stranger; /* may not connect */
extern const struct person reader;   /* is in the read group */

/* A service whose folder others can enter, as they can /run. Skips the test without root. */
struct client attack_start(const char *const extra_args[]);
/* A copy of a built program in the service's folder: others may not enter the build tree. malloc'ed. */
char *attack_program(const struct client *client, const char *name);
char *log_of(const struct client *client); /* what the service has written; malloc'ed */
/* Runs the program as that user. Its exit code; what it printed in *ret_output (malloc'ed), NULL: not
 * wanted. */
int run_as(const struct person *who, const char *const argv[], char **ret_output);
/* Begins it, and ends it by force. */
pid_t begin_as(const struct person *who, const char *const argv[]);
void end(pid_t pid);

#endif
