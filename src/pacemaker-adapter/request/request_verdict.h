/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_REQUEST_VERDICT_H
#define PACEMAKER_ADAPTER_REQUEST_REQUEST_VERDICT_H

#include <stdint.h>

/* Judges from the snapshot whether Pacemaker has done what a request asked. Nothing here changes
 * the request. */

struct adapter_request;

enum request_verdict_kind {
    VERDICT_WAIT,     /* it is too early to tell */
    VERDICT_CONTINUE, /* the request can take its next step */
    VERDICT_END,      /* the request ends with `code` and `reason` */
};

struct request_verdict {
    enum request_verdict_kind kind;
    uint32_t code;
    char *reason; /* may be NULL */
};

void request_verdict_fini(struct request_verdict *v);

struct request_verdict request_judge_cleanup(const struct adapter_request *r);
/* Returns whether one of the resources may run on a node that has yet to probe it. */
bool request_awaits_probe(const struct adapter_request *r);
struct request_verdict request_judge_stop(const struct adapter_request *r);
/* Judges a move or drain. `is_last` means that Pacemaker has nothing left to do, so the verdict is
 * never VERDICT_WAIT. */
struct request_verdict request_judge_move(const struct adapter_request *r, bool is_last);
/* These two functions judge the last step of a request, so they never return VERDICT_CONTINUE. */
struct request_verdict request_judge_failure(const struct adapter_request *r);
struct request_verdict request_judge_eviction(const struct adapter_request *r);
/* Returns the code of a request that has taken all its steps: a start or stop may still be
 * pending. */
uint32_t request_final_code(const struct adapter_request *r);

#endif
