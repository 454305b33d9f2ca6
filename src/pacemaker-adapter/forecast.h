/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_FORECAST_H
#define PACEMAKER_ADAPTER_FORECAST_H

#include <stdbool.h>
#include <time.h>

#include <libxml/tree.h>

/* Asks Pacemaker's scheduler, through crm_simulate, what will become of a CIB. */

/* `after` is the CIB when Pacemaker has done all that it would do now and each operation has succeeded, or NULL if that is
 * unknown. The callback may change it; it is freed afterwards. */
typedef void forecast_done(xmlDoc *after, void *context);

/* Starts a forecast. Returns 0 and calls done() later from the main loop, or returns -errno. */
int forecast_start(const xmlDoc *cib, forecast_done *done, void *context);

/* All zero means: the CIB as it is, now, without a time limit. */
struct forecast_options {
    time_t time;       /* what the scheduler takes for the present */
    unsigned limit_ms; /* after this time the result is unknown */
    /* No action is carried out, which takes far less time. `after` lacks their effects. */
    bool only_decides;
};

/* The documents are freed after the callback. It may change them, or keep one by setting its field to NULL. */
struct forecast_result {
    xmlDoc *after;   /* as for forecast_done */
    xmlDoc *printed; /* the output of crm_simulate --output-as=xml; NULL if `after` is */
    /* This element of `printed` has a <rsc_action> or <node_action> for each thing that Pacemaker would do. It is NULL if there
     * is none. */
    const xmlNode *actions;
};

struct forecast;
typedef void forecast_finished(struct forecast_result *result, void *context);

/* Starts a forecast, and calls finished() later from the main loop. Returns NULL if it cannot start. The handle is valid until
 * that call begins. Neither `cib` nor `options` is needed after the return. */
struct forecast *forecast_run(const xmlDoc *cib, const struct forecast_options *options,
                              forecast_finished *finished, void *context);
/* Ends a forecast without its callback. Accepts NULL. */
void forecast_cancel(struct forecast *f);

/* Returns the graph of the next transition (a <transition_graph>), or NULL if it is unknown. It waits for the scheduler, so it
 * is not for the main loop. On a large CIB it is far quicker than a forecast, which copies the CIB for each operation. */
xmlDoc *forecast_read_transition(const xmlDoc *cib);

#endif
