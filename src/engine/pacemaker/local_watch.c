/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/local_watch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/watch.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/process_end.h"
#include "base/program_output.h"
#include "base/text.h"
#include "engine/pacemaker/causes.h"
#include "engine/transaction.h"
#include "engine/watching.h"

/* Agents keep their pid files here unless their caller, in this case Pacemaker, names another
 * folder. */
#define SCRATCH "/run/resource-agents"
#define LOSS_SIZE 1024
#define COMPARE_USEC 1000000u
#define RESULT_USEC 3000000u /* a monitor's result reaches the leader within this time */
#define FIRST_LOOK_MS 1000   /* a new watch finds within this time what was gone before it */

struct local_resource {
    char *id;
    json_int_t stay;  /* the adapter's number for this run of the resource */
    bool is_own;      /* its group was made through ClusPort */
    char *obstacle;   /* reason why the adapter would not recover it, or NULL */
    bool is_lost;     /* the watch has a loss */
    bool may_be_kill; /* see struct watch_loss; false once the leader was told */
    char *loss;       /* that loss as the adapter has passed it on, or NULL */
    char *output;     /* the program's line that belongs to it, or NULL */
    int64_t added_ms;
};

struct local_watch {
    const struct engine_options *options;
    struct watch *watch;
    /* Maps OCF_RESOURCE_INSTANCE, by which agents know a resource, to its struct local_resource. */
    struct map *resources;
    sd_event_source *telling; /* tells the leader the losses */
    bool has_news;            /* the losses have changed since then */
    bool has_old_loss;        /* one of them was found, and not seen to happen */
    void (*send)(void *context, json_t *command);
    void *context;
};

static void local_resource_free(struct local_resource *r)
{
    if (!r)
        return;
    free(r->id);
    free(r->obstacle);
    free(r->loss);
    free(r->output);
    free(r);
}

/* ---- telling the leader ---- */

static bool are_losses_shown(const struct local_watch *w, const struct local_resource *r)
{
    return watching_of(w->options->model, r->id) != WATCHING_NONE;
}

static void tell_losses_now(struct local_watch *w)
{
    w->has_news = true;
    sd_event_source_set_time(w->telling, 0);
    sd_event_source_set_enabled(w->telling, SD_EVENT_ONESHOT);
}

static void compare_losses_later(struct local_watch *w)
{
    int enabled = SD_EVENT_OFF;
    sd_event_source_get_enabled(w->telling, &enabled);
    if (enabled != SD_EVENT_OFF)
        return;
    sd_event_source_set_time_relative(w->telling, COMPARE_USEC);
    sd_event_source_set_enabled(w->telling, SD_EVENT_ONESHOT);
}

/* Lists the losses that are to be shown. Returns the number of all losses, or -ENOMEM. */
static int list_losses(const struct local_watch *w, struct property_table *losses)
{
    int count = 0;
    for (struct map_entry *e = map_first(w->resources); e; e = map_next(w->resources, e)) {
        const struct local_resource *r = e->value;
        if (r->loss && are_losses_shown(w, r) &&
            (property_set_text(losses, r->id, r->loss) < 0 ||
             (r->output && model_add_loss_output(losses, r->id, r->output) < 0)))
            return -ENOMEM;
        count += r->loss != NULL;
    }
    return count;
}

/* Compares the model with the losses until both have none. This repairs commands that were lost,
 * follows WatchResources, and removes the notes of an earlier run of the service. */
static int on_losses_due(sd_event_source *, uint64_t, void *local_watch)
{
    struct local_watch *w = local_watch;
    const struct engine_options *o = w->options;
    const struct node *own = model_node(o->model, o->node_name);
    _cleanup_(property_table_fini) struct property_table losses = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    const int count = list_losses(w, &losses);
    const bool is_listed = count >= 0 && property_list_encode(&losses, &list) == 0;
    const bool must_tell = w->has_news || (own && !model_shows_losses(o->model, own, &losses));
    if (!is_listed || must_tell || count > 0)
        compare_losses_later(w);
    if (!is_listed || !must_tell || !o->host.tell_leader)
        return 0;
    const bool may_be_old = w->has_old_loss || !w->has_news;
    w->has_news = false;
    w->has_old_loss = w->has_old_loss && count == 0;
    o->host.tell_leader(o->host.context,
                        &(struct model_command){.kind = COMMAND_NOTE_LOSSES,
                                                .actor = engine_actor(o, REASON_ENGINE),
                                                .object_id = o->node_name,
                                                .number = may_be_old ? LOSSES_MAY_BE_OLD : 0,
                                                .data = list.data,
                                                .size = list.size});
    return 0;
}

static void withdraw_loss(struct local_watch *w, struct local_resource *r)
{
    if (r->loss && are_losses_shown(w, r))
        tell_losses_now(w);
    free(TAKE_PTR(r->loss));
    r->is_lost = false;
}

/* ---- the watch ---- */

static bool is_recovery_wanted(const struct local_watch *w, const struct local_resource *r)
{
    const enum watching watching = watching_of(w->options->model, r->id);
    return watching == WATCHING_SELECTED || (watching == WATCHING_DEFAULT && r->is_own);
}

static void on_watched_loss(void *local_watch, const char *instance, const struct watch_loss *loss)
{
    struct local_watch *w = local_watch;
    struct local_resource *r = map_get(w->resources, instance);
    if (!r)
        return;
    if (loss) {
        r->is_lost = true;
        r->may_be_kill = loss->may_be_kill;
        /* The adapter holds the loss back if Pacemaker is already stopping the resource. */
        if (r->may_be_kill && process_end_lacks_memory())
            causes_tell_kill(w->options, instance, loss->what);
        w->has_old_loss |= clock_now_ms(CLOCK_MONOTONIC) - r->added_ms < FIRST_LOOK_MS;
        w->send(w->context,
                json_pack("{s:s, s:s, s:I, s:s, s:s*, s:b}", "command", "lost", "instance",
                          instance, "stay", r->stay, "what", loss->what, "brief", loss->brief,
                          "recover", !loss->is_orderly && is_recovery_wanted(w, r)));
    } else if (r->is_lost) {
        withdraw_loss(w, r);
        w->send(w->context, json_pack("{s:s, s:s}", "command", "back", "instance", instance));
    }
}

static int open_agent_watch(struct local_watch *w)
{
    const struct watch_options options = {.loop = w->options->loop,
                                          .scratch = SCRATCH,
                                          .ocf_path = w->options->ocf_path,
                                          .observe = on_watched_loss,
                                          .context = w};
    return watch_create(&options, &w->watch);
}

char *local_watch_describe(const struct local_watch *w, const char *resource_id)
{
    if (!w || !w->watch || watching_of(w->options->model, resource_id) == WATCHING_NONE)
        return NULL;
    struct map_entry *e = map_first(w->resources);
    while (e && strcmp(((struct local_resource *)e->value)->id, resource_id) != 0)
        e = map_next(w->resources, e);
    const struct local_resource *r = e ? e->value : NULL;
    _cleanup_free_ char *watched = e ? watch_describe(w->watch, e->key) : NULL;
    if (!watched && r && r->loss)
        watched = strdup("nothing now");
    if (!watched)
        return NULL;
    if (!r->obstacle && is_recovery_wanted(w, r))
        return text_format("%s (recovered at once)", watched);
    return text_format("%s (a crash is only reported: %s)", watched,
                       r->obstacle ? r->obstacle
                                   : "the cluster's " WATCH_RESOURCES " does not select it");
}

/* ---- reports of the adapter ---- */

/* Returns NULL if out of memory. The resource is then only polled. */
static struct local_resource *add_local_resource(struct local_watch *w, const char *instance,
                                                 const char *id)
{
    struct local_resource *r = map_get(w->resources, instance);
    if (r && strcmp(r->id, id) == 0)
        return r;
    local_resource_free(map_remove(w->resources, instance));
    r = calloc(1, sizeof(*r));
    if (r)
        r->added_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (r && (r->id = strdup(id)) && map_put(w->resources, instance, r) == 0)
        return r;
    local_resource_free(r);
    return NULL;
}

static void handle_running_report(struct local_watch *w, const char *instance, const json_t *report)
{
    json_t *given = json_object_get(report, "parameters"), *value;
    _cleanup_free_ struct parameter *items = calloc(json_object_size(given) + 1, sizeof(*items));
    struct parameters parameters = {.items = items};
    struct local_resource *r =
        items && w->watch ? add_local_resource(w, instance, json_text_field(report, "resource"))
                          : NULL;
    const char *name;
    if (!r)
        return;
    r->stay = json_integer_value(json_object_get(report, "stay"));
    json_object_foreach (given, name, value) {
        /* The watch copies the parameters and does not change them. */
        if (json_is_string(value))
            items[parameters.count++] =
                (struct parameter){(char *)name, (char *)json_string_value(value), false};
    }
    if (json_is_true(json_object_get(report, "checked"))) {
        watch_forget_loss(w->watch, instance);
        withdraw_loss(w, r);
    }
    watch_begin(w->watch,
                &(struct watched_resource){
                    .id = instance,
                    .agent = json_text_field(report, "agent"),
                    .parameters = &parameters,
                    .start_began = json_integer_value(json_object_get(report, "start_began")),
                    .start_ended = json_integer_value(json_object_get(report, "start_ended"))});
    compare_losses_later(w);
}

static void handle_recovery_report(struct local_resource *r, const json_t *report)
{
    const char *obstacle = json_text_field(report, "obstacle");
    r->is_own = json_is_true(json_object_get(report, "own"));
    free(r->obstacle);
    r->obstacle = *obstacle ? strdup(obstacle) : NULL;
}

/* Takes a program's line out of the loss, which ends with the agent's reason in parentheses. */
static void divide_loss(const struct model *m, const struct resource *resource,
                        struct local_resource *r)
{
    static const char provider[] = "ocf:clusport:";
    const char *agent = resource ? resource->resource_type->agent : "";
    const bool may_quote = strncmp(agent, provider, strlen(provider)) == 0 &&
                           program_output_is_quoted_by(agent + strlen(provider));
    const char *line = r->loss && may_quote ? program_output_find(r->loss) : "";
    char own[LOSS_SIZE];
    free(r->output);
    r->output = *line ? strndup(line, strlen(line) - 1) : NULL;
    if (r->output)
        text_make_utf8(r->output);
    if (!*line || model_publishes_output(m))
        return;
    snprintf(own, sizeof(own), "%s", r->loss);
    program_output_withhold(own, sizeof(own));
    free(r->loss);
    r->loss = text_format("%s)", own);
}

static void handle_loss_report(struct local_watch *w, struct local_resource *r,
                               const json_t *report)
{
    if (!r->is_lost) /* it has come back since the adapter was told */
        return;
    free(r->loss);
    r->loss = strdup(json_text_field(report, "what"));
    /* The report can quote the agent. */
    const struct resource *resource = model_resource(w->options->model, r->id);
    divide_loss(w->options->model, resource, r);
    if (resource)
        hide_secrets(&resource->o, r->loss);
    if (r->loss)
        text_make_utf8(r->loss);
    if (r->may_be_kill)
        causes_tell_kill(w->options, json_text_field(report, "instance"), r->loss ? r->loss : "");
    r->may_be_kill = false;
    if (are_losses_shown(w, r))
        tell_losses_now(w);
    else
        compare_losses_later(w);
}

/* The leader removes the note with the next state. It may still need the loss as the reason of the
 * failure, which this node has heard of first. So the next comparison waits. */
static void handle_ended_report(struct local_watch *w, const char *instance)
{
    const struct local_resource *r = map_get(w->resources, instance);
    if (r && r->loss && !w->has_news)
        sd_event_source_set_time_relative(w->telling, RESULT_USEC);
    if (w->watch)
        watch_end(w->watch, instance);
    local_resource_free(map_remove(w->resources, instance));
}

bool local_watch_handle(struct local_watch *w, const json_t *report)
{
    const char *kind = json_text_field(report, "report");
    const char *instance = json_text_field(report, "instance");
    struct local_resource *r = map_get(w->resources, instance);
    if (strcmp(kind, "running") == 0)
        handle_running_report(w, instance, report);
    else if (r && strcmp(kind, "recovery") == 0)
        handle_recovery_report(r, report);
    else if (r && strcmp(kind, "loss") == 0)
        handle_loss_report(w, r, report);
    else if (strcmp(kind, "ended") == 0)
        handle_ended_report(w, instance);
    else
        return false;
    return true;
}

/* ---- beginning and end ---- */

int local_watch_create(const struct engine_options *options,
                       void (*send)(void *context, json_t *command), void *context,
                       struct local_watch **ret)
{
    struct local_watch *w = calloc(1, sizeof(*w));
    if (!w)
        return -ENOMEM;
    *w = (struct local_watch){
        .options = options, .resources = map_create(), .send = send, .context = context};
    int r = w->resources ? open_agent_watch(w) : -ENOMEM;
    if (r >= 0)
        r = sd_event_add_time(options->loop, &w->telling, CLOCK_MONOTONIC, 0, 1, on_losses_due, w);
    if (r >= 0)
        r = sd_event_source_set_enabled(w->telling, SD_EVENT_OFF);
    if (r < 0)
        local_watch_destroy(w);
    else
        *ret = w;
    return MIN(r, 0);
}

static void forget_local_resources_and_watch(struct local_watch *w)
{
    watch_destroy(TAKE_PTR(w->watch));
    for (struct map_entry *e; w->resources && (e = map_first(w->resources));)
        local_resource_free(map_remove(w->resources, e->key));
}

void local_watch_destroy(struct local_watch *w)
{
    if (!w)
        return;
    forget_local_resources_and_watch(w);
    sd_event_source_disable_unref(w->telling);
    map_destroy(w->resources);
    free(w);
}

void local_watch_forget_all(struct local_watch *w)
{
    forget_local_resources_and_watch(w);
    if (open_agent_watch(w) < 0)
        log_warning("resources_not_watched");
}
