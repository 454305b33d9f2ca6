/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "base/error.h"
#include "base/worker.h"
#include "rpc/rpc_interface.h"
#include "service/access.h"
#include "service/listen.h"
#include "service/options.h"
#include "service/pipeline.h"
#include "service/shutdown.h"

#define FIRST_NODE_ID "1" /* the id of a cluster's first node */

/* See ops/survey_cache.c. */
struct survey_cache {
    struct json_t *conditions; /* an array, or NULL */
    struct json_t *strays;     /* see ops/stray_units.h; may be NULL */
    struct json_t *stopping;   /* {RESOURCE: text} for the strays that stop slowly; may be NULL */
    int64_t expires_ms;        /* CLOCK_MONOTONIC */
};

/* The state of clusportd. The loop's thread owns all of it. */
struct service {
    struct options *options;
    struct access_rules access;
    sd_event *loop;
    struct pipeline *pipeline;
    struct rpc_server *rpc;
    struct journal_reader *reader;
    struct worker *lookups;        /* looks up the options' groups; NULL until the first reload */
    struct worker *remote_lookups; /* looks up remote users; NULL until the first one */
    unsigned remote_lookup_count;  /* number of its jobs */
    struct worker *worker;         /* for node_work.c; NULL until it is needed */
    struct worker *backups;        /* for backup.c; NULL until it is needed */
    unsigned node_job_count;       /* number of jobs of `worker` */
    struct rpc_port *ports;        /* the ports of clients that know only MS-CMRP */
    struct follower *followers;
    struct survey_cache survey_cache;
    struct forecast_wait *forecast_waits;
    bool asks_for_forecast;           /* a question for these waits is under way */
    struct own_request *own_requests; /* failed requests, which own_again repeats */
    sd_event_source *own_again;
    struct hold *holds; /* see holds.h */
    sd_event_source *holds_timer;
    uint64_t holds_look_usec;
    uint64_t run;            /* a random number that identifies this run of the service */
    uint64_t last_handle_id; /* counts context handles */
    int listen_fd;           /* the socket, until the node is up and the RPC server takes it */
    int socket_fd;           /* the same descriptor, also after that */
    struct listen_file socket_file;
    bool is_stopping;
    bool must_restart; /* see pipeline_options.restart */
    /* at the end the journal is set aside with this name, unless it is NULL */
    const char *aside_prefix;
    bool is_restoring;         /* a backup is being prepared or put in place: backup.c */
    bool has_restored_journal; /* at the end a restored journal replaces the current one */
    struct shutdown *shutdown; /* NULL until SIGTERM */
};

/* These answer the calls that wait for new changes on the feed. */
void rpc_ports_published(struct service *s);
void followers_published(struct service *s);
void forecast_waits_published(struct service *s);
/* Ends the registrations that were made with a context handle. */
void rpc_ports_handle_closed(struct service *s, uint64_t owner);

/* Releases the readers of a holder, so that other programs can claim them. */
void readers_end(struct service *s, const char *holder);
void readers_end_earlier(struct service *s); /* releases those of earlier runs of this service */

/* Sends a command in the service's own name, and repeats it until it succeeds. If the service ends
 * first, its next start sends the command again. */
void own_request(struct service *s, struct model_command *command);
void own_request_once(struct service *s, struct model_command *command); /* does not repeat it */
void own_requests_fini(struct service *s);
/* Stores the manufacturer, model and serial number of this machine in its node. */
void hardware_describe(struct service *s);

extern const rpc_handler_fn cmrp_handlers[CMRP_OPNUM_COUNT];
extern const rpc_handler_fn private_handlers[PRIVATE_OPNUM_COUNT];

#endif
