/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_ENGINE_H
#define ENGINE_ENGINE_H

#include <stdint.h>
#include <systemd/sd-event.h>

#include "agent/timeouts.h"
#include "base/corosync_wait.h"
#include "change/effects.h"
#include "model/model.h"

/* An engine decides, or follows Pacemaker's decisions, and acts. Only the engine writes the model.
 * It passes the output of each transaction to the service, which makes it durable. It does not use
 * the journal, the feed or the clients. All methods and callbacks run on the service's loop thread;
 * none blocks. */

struct engine;

#define ENGINE_ANSWERS_LATER UINT32_MAX
/* A restore gives the node this boot id, so that the next start counts as a boot, but not as a
 * crash. */
#define ENGINE_BOOT_RESTORED "restored"

/* An engine performs an action as soon as the decision for it is durable. The engine's own type
 * begins with this struct. */
struct engine_action {
    struct engine_action *next;
    void (*free)(struct engine_action *a);
};

/* A question about what a request would do. The asker embeds it in its own struct. */
struct engine_preview {
    /* After an error, `reason` is a sentence for people, "" or NULL. */
    void (*done)(struct engine_preview *p, uint32_t code, const char *reason);
    struct effects effects; /* the engine fills this empty list, and the asker frees it */
    /* If not NULL, the question is about this file in XML and has no commands. Only Pacemaker's
     * engine answers it, and done() finds the adapter's whole `result`. */
    const char *configuration;
    const json_t *result;
    uint64_t token; /* the engine may set it for a move, whose command then needs no second check */
    size_t refused; /* index of the command for which preview() has returned an error */
    bool seeks_old_data; /* the actions may be left out if no replica is behind its primary */
};

struct engine_timeouts {
    struct timeouts limits;
    bool is_own; /* the resource was created through ClusPort */
};

struct engine_host {
    /* Stores the output of a transaction. Takes the actions and copies the rest; *out is empty
     * afterwards. The engine may call it at any time between start() and free(). */
    void (*store)(void *context, struct model_output *out, struct engine_action *actions);
    /* Reports that a transaction ran out of memory, so the model is half changed. The engine no
     * longer touches the model. The service soon replaces the engine with a new one, which starts
     * from the durable state. */
    void (*fail)(void *context);
    /* Reports that the model shows the cluster, so programs may connect. Each engine calls it once,
     * and again each time that lead() makes it lead. */
    void (*ready)(void *context);
    /* Tells within request() why the engine refuses and what to do, in a sentence for people. */
    void (*explain)(void *context, const char *reason);
    /* Answers a request for which request() returned ENGINE_ANSWERS_LATER. The engine has stored
     * the request's changes before. reason is a sentence for people, or "" or NULL if the code is
     * enough. */
    void (*answer)(void *context, uint64_t request, uint32_t code, const char *reason);
    /* Passes a request to request() again, after the engine has put it off with
     * ENGINE_ANSWERS_LATER, and answers it. */
    void (*execute)(void *context, uint64_t request, const struct model_command *in);
    /* Takes over, within lead(), a request that an earlier leader has begun. Returns its number for
     * answer(), or 0 if out of memory. request() does not get it again. */
    uint64_t (*adopt)(void *context, const char *request_id);
    /* Reports whether this node has quorum, which is true until the first report. Programs learn of
     * a report at once. A report is no change, because without quorum there is no history to write
     * to. */
    void (*quorum)(void *context, bool quorate);
    /* Reports whether Pacemaker answers on this node. May be NULL. */
    void (*available)(void *context, bool is_available);
    /* Reports whether news from Pacemaker is overdue, so that the engine may miss changes. May be
     * NULL. */
    void (*lags)(void *context, bool lags);
    /* Reports after watch_node() whether that node has been switched off or reset since, so that
     * nothing runs there. The engine withdraws the report when it loses the connection to the
     * fencer. May be NULL. */
    void (*fenced)(void *context, uint32_t node, bool is_fenced);
    /* Reports a fencing that proves nothing, because it began before watch_node(), or because its
     * device may leave the node running. May be NULL. */
    void (*fenced_without_proof)(void *context, uint32_t node);
    /* Sends an observation of this node to the leader's request(), which may be this engine's and
     * may run at once. There is no answer, and the command is lost if the cluster takes no changes
     * now. May be NULL. */
    void (*tell_leader)(void *context, const struct model_command *in);
    void *context;
};

struct engine_options {
    sd_event *loop;
    struct engine_host host;
    struct model *model;
    const char *cluster_name, *node_name, *node_id;
    const char *state_dir;
    /* folders of definition files, separated by ':'; NULL for the installed ones */
    const char *types_path;
    const char *ocf_path; /* see agent_options */
    const char *adapter;  /* the program that talks to Pacemaker; NULL for the installed one */
    /* Patterns (fnmatch) of link names, separated by ' '. A leading '!' excludes, and the last
     * match decides. NULL selects all links but the usual virtual ones. */
    const char *networks;
    /* When the engine begins to lead, incidents have been recorded until this time: see
     * incidents_resume(). */
    int64_t recorded_until_ns;
    struct corosync_wait corosync_wait; /* the current or last one; all 0 before the first */
    bool keeps_record;                  /* the engine observes the machine: node_recorder.h */
    bool follows;                       /* the engine leads only after lead() */
    bool has_ended_without_quorum;      /* the files of a replayed journal end so */
};

struct engine_methods {
    /* Starts the engine on a loaded model. The engine forms the cluster if the model is empty,
     * stores the types, the networks and the node's start, and keeps them up to date. It calls
     * host.ready() then or later. options and everything it points to stay valid until free().
     * Returns 0 or -errno; free() is called after a failure too. */
    int (*start)(struct engine *e, const struct engine_options *options);
    /* Carries out a program's request, whose form and access are checked. Returns a Win32 code, and
     * has then stored the request's changes. After ENGINE_ANSWERS_LATER, host.answer() brings the
     * code with this number. The service forgets the request when it frees the engine. */
    uint32_t (*request)(struct engine *e, uint64_t number, const struct model_command *in);
    /* Finds out what a request would do, on any node. Returns a Win32 code, or ENGINE_ANSWERS_LATER
     * if it calls p->done(), which may be at once. The request has `count` commands, each with the
     * type of its object. They are all checked against the present model. The deletion of a
     * resource includes taking it offline. */
    uint32_t (*preview)(struct engine *e, const struct model_command *in, size_t count,
                        struct engine_preview *p);
    /* Performs an action of this engine whose decision is durable. The engine owns it from now
     * on. */
    void (*perform)(struct engine *e, struct engine_action *a);
    /* Takes all resources offline in order, because the machine shuts down, and starts no more.
     * Wanted resources stay wanted. stop() follows as soon as is_at_rest() is true. Both are NULL
     * if the engine leaves this to Pacemaker. */
    void (*shut_down)(struct engine *e);
    bool (*is_at_rest)(const struct engine *e);
    /* Stores that the node leaves cleanly. The engine starts nothing more, and running applications
     * continue. */
    void (*stop)(struct engine *e);
    void (*free)(struct engine *e); /* works without a stop() before it too */
    /* Returns a malloc'ed text for people that says what this node watches for the resource.
     * Returns NULL if the resource is only checked at its intervals. */
    char *(*describe_watch)(const struct engine *e, const char *resource_id);
    /* Returns whether the resource will be probed on all nodes before it starts. May be NULL. */
    bool (*awaits_probe)(const struct engine *e, const char *resource_id);
    /* Gives the time limits that apply to the resource, or returns false if the engine does not
     * know them yet. May be NULL. */
    bool (*find_timeouts)(const struct engine *e, const struct resource *r,
                          struct engine_timeouts *ret);
    /* Reads the type definitions again. The service calls it between start() and stop(). */
    void (*reload)(struct engine *e);

    /* The following methods are for nodes that share one model. All are NULL if the engine always
     * leads and knows no other node. */

    /* Tells whether this node leads. Only the leader's engine writes the model; the others still
     * call host.quorum(), available() and fenced(). When an engine begins to lead, options->model
     * is current and can be a different one from before. The engine brings it up to date with the
     * cluster, then calls host.ready(). When it stops leading, it leaves the unanswered requests to
     * the next leader. */
    void (*lead)(struct engine *e, bool leads);
    /* Watches for the fencing of a node (Corosync's id) whose service has joined. Earlier fencing
     * of it no longer counts. */
    void (*watch_node)(struct engine *e, uint32_t node);
    /* Returns whether this node's previous boot ended without a shutdown. */
    bool (*follows_crash)(const struct engine *e);
    /* Tells on each node that options->corosync_wait has ended. */
    void (*waited)(struct engine *e);
};

struct engine {
    const struct engine_methods *methods;
};

int engine_embedded_create(struct engine **ret);  /* one node, which the engine manages itself */
int engine_pacemaker_create(struct engine **ret); /* the nodes of a Pacemaker cluster */
int engine_replayed_create(
    struct engine **ret); /* a journal of clusport-replay, which stays as it is */

/* Frees a list of actions that will not be performed. */
static inline void engine_actions_free(struct engine_action *a)
{
    while (a) {
        struct engine_action *next = a->next;
        a->free(a);
        a = next;
    }
}

#endif
