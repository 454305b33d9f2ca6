/* SPDX-License-Identifier: MIT */
#ifndef CLI_HOOK_H
#define CLI_HOOK_H

#include "cli/cli.h"

/* A hook is a program of the user's to which `watch` passes each event instead of printing it.
 *
 * hook.c runs hooks. alert.c sets the variables that agents for Pacemaker's alerts expect. position.c records which events
 * are handled. */

/* An alert tracks which operation has ended with an event. The state alone does not tell: an instance is Online after its
 * start, and again after its promotion. */
struct alert {
    json_t *online;   /* maps the ids of online resources to the names of their nodes */
    json_t *lost;     /* its keys are the names of the nodes that are down */
    const char *task; /* "start" and so on; NULL if no operation has ended */
    json_t *node;     /* name of the node where the operation ran */
};

void alert_read_event(struct alert *a, const json_t *event); /* must see every event, in order */
/* Sets CRM_alert_* for the event that was read last. If Pacemaker has no alert for the event, it sets none, and alert agents
 * do nothing. The user sets CRM_alert_recipient. */
void alert_set_variables(const struct alert *a, const json_t *event);
void alert_fini(struct alert *a);

struct hook {
    const char *command;    /* command for sh; NULL if events are printed */
    bool is_pipe;           /* one process gets all events; otherwise each event starts one */
    DWORD limit_ms;         /* time limit for one event */
    int pid, input, output; /* process of --pipe and its pipes; pid is 0 if none runs */
    struct alert alert;
};

/* Passes the event to the hook and waits until it is handled. Returns EXIT_DONE, also if the hook reports a failure. Any
 * other exit code means that the event is not handled and the error is printed. */
int hook_run(struct cli *cli, struct hook *h, const json_t *event);
void hook_end(struct hook *h); /* ends the process of --pipe */

struct position {
    int fd; /* the position file, or -1 */
    const char *path;
    bool is_new;          /* the file did not exist, or was empty */
    const char *reader;   /* name under which the cluster keeps the position instead, or NULL */
    bool is_lost;         /* another program may have claimed the reader */
    CLUSPORT_POSITION at; /* position that was saved last */
};

/* Opens or creates the file, and sets `port` to begin after its position. Returns an exit code. */
int position_open(struct cli *cli, struct position *p, const char *path, CLUSPORT_OPTIONS *port);
/* Waits until this program holds the reader's name in the cluster, and sets `port` to begin where the previous holder ended.
 * Returns an exit code. */
int position_claim(struct cli *cli, struct position *p, CLUSPORT_OPTIONS *port);
/* Returns whether this program must handle the event. It may have lost its connection, and the reader with it. */
bool position_owns(struct cli *cli, struct position *p, ULONGLONG revision);
/* Writes the port's first position to a new file and syncs it: if a power cut lost the file, the next start would skip
 * events. With a snapshot there is no position before its end. Returns an exit code. */
int position_begin(struct cli *cli, struct position *p, HCHANGE port);
/* Records that all events which the port has delivered are handled. Returns an exit code. */
int position_save(struct cli *cli, struct position *p, HCHANGE port);

#endif
