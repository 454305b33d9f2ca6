/* SPDX-License-Identifier: MIT */
#ifndef BASE_FAILURE_H
#define BASE_FAILURE_H

#include <stdint.h>

/* The facts of a resource's failure, for programs. The sentence for people travels beside them. The
 * journal stores the numbers of both enums, so they only grow at their ends. */

enum failure_outcome {
    FAILURE_ABSENT, /* there are no facts */
    FAILURE_FAILED,
    FAILURE_TIMED_OUT,
    FAILURE_NOT_RUN,
    FAILURE_SIMULATED,
};

enum failure_operation {
    FAILED_UNKNOWN,
    FAILED_START,
    FAILED_STOP,
    FAILED_MONITOR,
    FAILED_PROMOTE,
    FAILED_DEMOTE,
    FAILED_MIGRATE_TO,
    FAILED_MIGRATE_FROM,
    FAILED_NOTIFY,
    FAILED_RELOAD,
    FAILED_RELOAD_AGENT,
};

/* All zeroes say that nothing is known. The struct has no holes, so memcmp() compares two. */
struct failure {
    uint8_t outcome, operation;
    bool has_result, has_exit_code;
    uint8_t result;    /* the agent's exit code */
    uint8_t exit_code; /* the application's */
    uint8_t signal;    /* the signal that has ended the application, or 0 */
};

/* These two return "" for the first value of their enum, and for one of a later release. */
const char *failure_outcome_name(unsigned outcome);
const char *failure_operation_name(unsigned operation);
/* These two return the first value of their enum for an unknown name. */
enum failure_outcome failure_outcome_of_name(const char *name);
enum failure_operation failure_operation_of_name(const char *name);

/* These ignore a number that no process can end with. */
void failure_set_result(struct failure *f, int64_t result);
void failure_set_exit_code(struct failure *f, int64_t exit_code);
void failure_set_signal(struct failure *f, int64_t signal);

struct buffer;
/* Writes the known facts as fields of the open JSON object: see json_write.h. */
void failure_put_fields(struct buffer *out, const struct failure *f);

#endif
