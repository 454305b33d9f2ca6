/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "service/service.h"

/* Requests that the service makes in its own name. The cluster may have no leader, or a full disk,
 * so they are repeated until they succeed. */

#define AGAIN_USEC 1000000u

struct own_request {
    struct pipeline_request flight;
    struct service *service;
    struct own_request *next; /* in the list of requests to be repeated */
    struct buffer command;    /* the encoded command */
    bool is_once;
};

static void own_request_free(struct own_request *o)
{
    buffer_fini(&o->command);
    free(o);
}

static int on_own_requests_due(sd_event_source *source, uint64_t usec, void *context);

/* Keeps a failed request for the next attempt. ERROR_INVALID_PARAMETER is final, because the
 * leader would refuse the command again. */
static void on_own_request_ended(struct pipeline_wait *w, uint32_t error)
{
    struct own_request *o = container_of(w, struct own_request, flight.wait);
    struct service *s = o->service;
    free(TAKE_PTR(o->flight.reason));
    if (o->is_once ||
        (!error && (!o->flight.result || o->flight.result == ERR_INVALID_PARAMETER))) {
        own_request_free(o);
        return;
    }
    o->next = s->own_requests;
    s->own_requests = o;
    if (!s->own_again)
        sd_event_add_time_relative(s->loop, &s->own_again, CLOCK_MONOTONIC, AGAIN_USEC, 0,
                                   on_own_requests_due, s);
}

static void own_request_send(struct own_request *o)
{
    struct model_command command;
    o->flight = (struct pipeline_request){.wait.done = on_own_request_ended};
    model_command_decode(o->command.data, o->command.size, &command);
    uint32_t code = pipeline_request(o->service->pipeline, &command, &o->flight);
    if (code)
        on_own_request_ended(&o->flight.wait, code);
}

static int on_own_requests_due(sd_event_source *, uint64_t, void *context)
{
    struct service *s = context;
    struct own_request *o = TAKE_PTR(s->own_requests);
    s->own_again = sd_event_source_disable_unref(s->own_again);
    while (o) {
        struct own_request *next = o->next;
        own_request_send(o);
        o = next;
    }
    return 0;
}

static void own_request_begin(struct service *s, struct model_command *command, bool is_once)
{
    struct own_request *o = calloc(1, sizeof(*o));
    command->actor.program = "clusportd";
    if (!o || model_command_encode(command, &o->command) < 0) {
        free(o); /* the next start of the service asks again */
        return;
    }
    o->service = s;
    o->is_once = is_once;
    own_request_send(o);
}

void own_request(struct service *s, struct model_command *command)
{
    own_request_begin(s, command, false);
}

void own_request_once(struct service *s, struct model_command *command)
{
    own_request_begin(s, command, true);
}

void own_requests_fini(struct service *s)
{
    sd_event_source_disable_unref(s->own_again);
    while (s->own_requests) {
        struct own_request *o = s->own_requests;
        s->own_requests = o->next;
        own_request_free(o);
    }
}
