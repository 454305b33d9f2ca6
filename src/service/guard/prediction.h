/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_PREDICTION_H
#define SERVICE_GUARD_PREDICTION_H

#include "service/service.h"

/* A question to the engine about what some commands would do, and then its answer. It has its own
 * copy of the commands, so a request need not wait for it, and a later one can use it again. */
struct prediction {
    struct engine_preview preview; /* has the effects after a success */
    bool is_answered;
    uint32_t code;
    char *reason; /* of an error; may be NULL */
    /* The other fields belong to prediction.c. */
    struct service *service;
    void (*answered)(struct prediction *p, void *context);
    void *context;
    bool is_released;
    uint64_t revision;
    int64_t answered_ms;
    size_t count;
    struct model_command commands[];
};

/* Returns NULL if out of memory. Unless the prediction is_answered at once, answered() is called
 * later, from within the engine. `seeks_old_data` is that of engine_preview. */
struct prediction *prediction_ask(struct service *s, const struct model_command *commands,
                                  size_t count, bool seeks_old_data,
                                  void (*answered)(struct prediction *p, void *context),
                                  void *context);
/* Returns whether the prediction has just succeeded for these commands, and the model has not
 * changed since. Accepts NULL. */
bool prediction_holds_for(const struct prediction *p, const struct model_command *commands,
                          size_t count);
/* Frees the prediction, now or after its answer, and ends the callback. Accepts NULL. */
void prediction_release(struct prediction *p);

#endif
