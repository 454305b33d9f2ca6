/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_INTERNAL_H
#define ENGINE_PACEMAKER_INTERNAL_H

#include "base/macro.h"
#include "base/map.h"
#include "engine/pacemaker/adapter.h"
#include "engine/pacemaker/local_watch.h"
#include "engine/pacemaker/own_record.h"
#include "engine/pacemaker/waits.h"
#include "engine/recorder.h"
#include "engine/validator.h"

/* The state of the Pacemaker engine. Each of its files calls only those after it: pacemaker.c takes
 * the adapter's reports, dispatch.c takes commands, parking.c guards them, pending.c follows
 * requests until their answers, awaited.c until their results, and recording.c runs
 * transactions. */

/* Says whether Pacemaker has the model's start order. One write is under way at a time. A change of
 * the order during the write makes that write outdated. */
enum start_order_state { ORDER_WRITTEN, ORDER_UNDER_WAY, ORDER_OUTDATED };

/* Says when the adapter gets the requests that were interrupted. New ones wait until then. */
enum handover { HANDOVER_AT_REPORT, HANDOVER_AT_JOIN, HANDOVER_AT_TICK, HANDOVER_DONE };

/* The requests for which no program waits have this number, as do the adapter's own. */
#define OWN_ADAPTER_REQUEST UINT64_MAX

struct pacemaker {
    struct engine e;
    const struct engine_options *options;
    struct adapter_process *adapter;
    struct map *pending; /* request number → struct pending_request */
    enum handover handover;
    sd_event_source *tick;  /* fires every second while requests wait for the handover */
    bool is_pacemaker_down; /* the adapter's last word was `unavailable` */
    bool is_ready, is_available, model_is_broken;
    bool leads;
    /* Reports that are under way describe differences from an older model. */
    bool awaits_whole_report;
    bool is_probing; /* Pacemaker has started here, and the nodes have yet to join a DC */
    bool is_blind;   /* that, or absent nodes may have the quorum */
    bool adapter_lags;
    bool has_adapter_reported; /* the current adapter process has sent a report */
    enum start_order_state order;
    struct watched_node *watched;
    uint64_t last_mark;
    int64_t idle_question; /* number of the last `await-idle` */
    struct local_watch *local;
    struct own_record *record; /* NULL without options->keeps_record */
    struct recorder recorder;  /* is open while the node leads */
    struct adapter_waits waits;
    struct validator *validator;
    json_t *timeouts;       /* resource id → "timeouts" of its last report */
    struct map *parked;     /* its keys are the ids of the parked resources */
    bool has_wanted_parked; /* one of them is wanted, and has not been checked since its report */
    bool is_suspended;      /* the tracker knows that the engine does not see the cluster */
    int64_t paused_ns, unpaused_ns; /* the last pause of the service, by the wall clock */
    bool adapter_leads;             /* the current adapter process knows that the node leads */
};

static inline struct pacemaker *pacemaker_of(struct engine *e)
{
    return container_of(e, struct pacemaker, e);
}

/* ---- dispatch.c ---- */

uint32_t pacemaker_request(struct engine *e, uint64_t number, const struct model_command *in);
uint32_t pacemaker_preview(struct engine *e, const struct model_command *in, size_t count,
                           struct engine_preview *preview);

/* ---- parking.c ---- */

int parking_read_report(struct pacemaker *p, const json_t *report); /* 0 or -ENOMEM */
/* Lets the parked resources start that another tool has enabled or completed. */
void parking_release_wanted(struct engine *e);
/* Amends the adapter's request for a command. Returns a Win32 code or VALIDATOR_ASKS. A refusal has
 * a malloc'ed reason. */
uint32_t parking_guard_request(struct pacemaker *p, const struct model_command *in, json_t *request,
                               char **ret_reason);

/* ---- timeouts.c ---- */

int timeouts_read_report(struct pacemaker *p, const json_t *report); /* 0 or -ENOMEM */
bool pacemaker_find_timeouts(const struct engine *e, const struct resource *r,
                             struct engine_timeouts *ret);
/* Adds "timeouts" and "warning" to the request. `m` is the model, or the copy of a rehearsal.
 * Returns a Win32 code or VALIDATOR_ASKS. */
uint32_t timeouts_amend_request(struct pacemaker *p, const struct model *m,
                                const struct model_command *in, json_t *request);

/* ---- pending.c ---- */

int pending_init(struct pacemaker *p);
void pending_fini(struct pacemaker *p);
bool pending_moves_group(const struct pacemaker *p, const struct group *g);
/* Returns whether the adapter has a request that may start a resource of the group. */
bool pending_starts_group(const struct pacemaker *p, const struct group *g);
bool pending_must_queue(const struct pacemaker *p, const struct model_command *in);
/* These three return ENGINE_ANSWERS_LATER, or a Win32 code if nothing has changed. */
uint32_t pending_queue(struct pacemaker *p, uint64_t number, const struct model_command *in);
uint32_t pending_change_order(struct pacemaker *p, uint64_t number, const struct model_command *in);
uint32_t pending_send(struct pacemaker *p, uint64_t number, const struct model_command *in,
                      const struct buffer *line);
void on_adapter_intent(struct pacemaker *p, const json_t *line);
void on_adapter_interruption(struct pacemaker *p, const json_t *line);
void on_adapter_answer(struct pacemaker *p, const json_t *line);
void hold_groups(struct pacemaker *p, const json_t *report);
/* Returns the client that waits for the adapter, or NULL if there is none or several. A report does
 * not name its request. */
const struct change_actor *sole_requester(const struct pacemaker *p);
void pending_inherit(struct pacemaker *p); /* the node begins to lead */
void pending_take_report(struct pacemaker *p, bool is_whole, bool is_joining);
void pending_await_report(struct pacemaker *p);  /* Pacemaker does not answer */
void pending_interrupt_all(struct pacemaker *p); /* the adapter has ended */
void pending_forget_all(struct pacemaker *p);    /* the node stops leading; the notes stay */

/* ---- reconfigure.c ---- */

/* Appends the request for a RECONFIGURE to an array, unless there is nothing to do. Returns as
 * parking_guard_request(). */
uint32_t reconfigure_encode(struct pacemaker *p, const struct model_command *in, json_t *requests,
                            char **ret_reason);

/* ---- create_objects.c ---- */

/* Does the same for a CREATE_OBJECTS. */
uint32_t create_objects_encode(struct pacemaker *p, const struct model_command *in,
                               json_t *requests, char **ret_reason);

/* ---- awaited.c ---- */

/* Takes the adapter's answer to a command, and returns the code for the caller. */
uint32_t awaited_take_answer(struct pacemaker *p, const struct model_command *in, uint32_t code);
/* Follows a report: asks when Pacemaker is idle, if parameters have changed, or after a whole
 * report also for what an earlier leader has awaited. */
void awaited_resume(struct pacemaker *p, bool is_whole);
/* Ends the settling of the resources that a partial report has stopped. It must come between
 * mirror_apply() and awaited_resume(). */
void awaited_take_stops(struct pacemaker *p, const json_t *report);
void record_idleness(struct pacemaker *p, const json_t *line);

/* ---- recording.c ---- */

/* Sends a command, whose reference it takes. Logs an error, and returns it as -errno. */
int send_adapter_command(struct pacemaker *p, json_t *command);
/* Returns an action that sends the command when its transaction is durable, or NULL if out of
 * memory. Takes the reference. */
struct engine_action *defer_adapter_command(json_t *command);
void pacemaker_perform(struct engine *e, struct engine_action *a);
void pacemaker_begin(struct pacemaker *p, const struct change_actor *actor,
                     struct model_output *out);
void pacemaker_end(struct pacemaker *p, struct model_output *out);
uint32_t apply_in_transaction(struct pacemaker *p, const struct change_actor *actor,
                              const struct model_command *in);
void apply_observation(void *engine, const struct model_command *in);
/* Runs record() in a transaction, if the node leads and its model shows the cluster. */
void record_while_leading(struct pacemaker *p,
                          void (*record)(struct pacemaker *p, const json_t *line),
                          const json_t *line);
void record_forecast(struct pacemaker *p, const json_t *line);
void record_pause(void *engine, int64_t ms);
void record_lost_view(
    struct pacemaker *p); /* the node leads, but has lost its adapter or Pacemaker */
void record_cause(struct pacemaker *p, const json_t *line);
void record_fencing(struct pacemaker *p, const json_t *line);
int open_pacemaker_recorder(struct pacemaker *p);
/* Lets the adapter compute forecasts and report fencings. Runs within the transaction of a whole
 * report, before the first question. */
void begin_to_record(struct pacemaker *p, const json_t *report);

#endif
