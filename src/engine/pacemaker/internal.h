/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_INTERNAL_H
#define ENGINE_PACEMAKER_INTERNAL_H

#include "base/macro.h"
#include "base/map.h"
#include "engine/pacemaker/adapter.h"
#include "engine/pacemaker/local_watch.h"
#include "engine/pacemaker/waits.h"
#include "engine/recorder.h"

/* The state of the Pacemaker engine. Each of its files calls only those after it: pacemaker.c takes the adapter's reports, pending.c
 * follows requests until their answers, and recording.c runs transactions. */

/* Says whether Pacemaker has the model's start order. One write is under way at a time. A change of the order during
 * the write makes that write outdated. */
enum start_order_state { ORDER_WRITTEN, ORDER_UNDER_WAY, ORDER_OUTDATED };

struct pacemaker {
    struct engine e;
    const struct engine_options *options;
    struct adapter_process *adapter;
    struct map *pending; /* request number → struct pending_request */
    bool is_ready, is_available, model_is_broken;
    bool leads;
    /* Reports that are under way describe differences from an older model. */
    bool awaits_whole_report;
    bool has_adapter_reported; /* the current adapter process has sent a report */
    enum start_order_state order;
    struct watched_node *watched;
    uint64_t last_mark;
    struct local_watch *local;
    struct recorder recorder; /* is open while the node leads */
    struct adapter_waits waits;
    bool adapter_leads; /* the current adapter process knows that the node leads */
};

static inline struct pacemaker *pacemaker_of(struct engine *e)
{
    return container_of(e, struct pacemaker, e);
}

/* ---- pending.c ---- */

uint32_t pacemaker_request(struct engine *e, uint64_t number, const struct model_command *in);
uint32_t pacemaker_preview(struct engine *e, const struct model_command *in,
                           struct engine_preview *preview);
void on_adapter_answer(struct pacemaker *p, const json_t *line);
uint32_t send_start_order(struct pacemaker *p);
void hold_groups(struct pacemaker *p, const json_t *report);
/* Returns the client that waits for the adapter, or NULL if there is none or several. A report does not name its request. */
const struct change_actor *sole_requester(const struct pacemaker *p);
void fail_pending_requests(struct pacemaker *p);
void forget_pending_requests(struct pacemaker *p);

/* ---- recording.c ---- */

/* Sends a command, whose reference it takes. Logs an error, and returns it as -errno. */
int send_adapter_command(struct pacemaker *p, json_t *command);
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
void record_lost_forecast(struct pacemaker *p, const json_t *line);
void record_cause(struct pacemaker *p, const json_t *line);
void record_fencing(struct pacemaker *p, const json_t *line);
int open_pacemaker_recorder(struct pacemaker *p);
/* Lets the adapter compute forecasts and report fencings. Runs within the transaction of a whole report, before the first
 * question. */
void begin_to_record(struct pacemaker *p);

#endif
