/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_LOSS_H
#define PACEMAKER_ADAPTER_WATCH_LOSS_H

#include <stdint.h>

/* Handles a loss: the service has seen that something a running resource relies on, such as its
 * process, is gone. This module decides whether and when the loss is reported, and whether the
 * resource is recovered at once. loss_advance() makes every decision, from the current facts. */

#define LOSS_COULD_MOVE "one more failure could move it to another node"

struct loss;

struct loss_facts {
    const char *instance, *node; /* names of the resource and of this node in Pacemaker */
    int64_t interval_ms;         /* interval of its monitor; 0 if none runs */
    int64_t monitor_ms;          /* time that the monitor takes */
    bool is_busy;                /* Pacemaker works on the resource, and may have caused the loss */
    bool may_be_busy;            /* a stop could be under way that is not in the CIB yet */
    bool is_recoverable;
    bool could_move; /* a recovery could start the resource on another node */
    /* The resource is a systemd unit. systemd has confirmed the loss, and Pacemaker's monitor would
     * only ask systemd again. */
    bool is_unit;
};

struct loss_events {
    void (*wake)(void *context); /* asks for a later call of loss_advance() for all losses */
    void (*report)(void *context, const char *what);
    void *context;
};

/* `what` and `brief` describe the loss, as in struct watch_loss. `brief` may be NULL. */
struct loss *loss_create(const char *what, const char *brief, bool wants_recovery,
                         const struct loss_events *events);
void loss_destroy(struct loss *l); /* accepts NULL */

/* Takes the next step, if there is one. Returns false when the agent has found the resource running
 * since the loss. */
bool loss_advance(struct loss *l, const struct loss_facts *f);

#endif
