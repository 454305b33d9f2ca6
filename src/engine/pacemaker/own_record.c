/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/own_record.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/guid.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/process_end.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/daemons.h"
#include "engine/transaction.h"
#include "incident/incident.h"

#define MAX_OWN_LINKS 8 /* knet's limit */
/* A leader drops the record until its term begins, and each offer costs a commit. So after some
 * seconds the node offers it at growing intervals. */
#define EAGER_TICKS 8
#define LONGEST_OFFER_TICKS 1024

struct own_link {
    char id[GUID_TEXT_SIZE];  /* the id of its interface in reports, or "" */
    char device[IF_NAMESIZE]; /* stays known when the address goes with the carrier */
    bool is_up;
};

struct own_record {
    const struct engine_options *options;
    void (*paused)(void *context, int64_t ms);
    void *context;
    struct node_recorder *recorder;
    struct daemons *daemons;
    char local[16]; /* this node's id in reports */
    struct own_link links[MAX_OWN_LINKS];
    json_t *nodes;         /* the last reported state and detail of each node, by its id */
    unsigned wanted_ticks; /* for how long the leader has wanted the record */
    /* for how long it is still offered, because the leader cannot know of a pause */
    unsigned unasked_ticks;
    bool is_stopping, has_lacked_memory; /* Pacemaker shuts down, and why it may have begun to */
};

/* ---- links ---- */

/* A device that is gone tells nothing about its cable. */
static void sample_carriers(struct own_record *o)
{
    _cleanup_close_ int fd = -1;
    for (const struct own_link *l = o->links; l < o->links + MAX_OWN_LINKS; l++) {
        struct ifreq request = {0};
        if (!*l->device)
            continue;
        if (fd < 0)
            fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        memcpy(request.ifr_name, l->device, sizeof(l->device));
        const bool is_known = fd >= 0 && ioctl(fd, SIOCGIFFLAGS, &request) == 0;
        node_recorder_set(o->recorder, FACT_NO_CARRIER, l->device,
                          is_known && !(request.ifr_flags & IFF_RUNNING), 0);
    }
}

/* The id "" finds a free place. */
static struct own_link *find_own_link(struct own_record *o, const char *id)
{
    for (struct own_link *l = o->links; id && l < o->links + MAX_OWN_LINKS; l++)
        if (strcmp(l->id, id) == 0)
            return l;
    return NULL;
}

static void forget_own_link(struct own_record *o, struct own_link *l)
{
    if (!l)
        return;
    node_recorder_set(o->recorder, FACT_NO_CARRIER, l->device, false, 0);
    *l = (struct own_link){0};
}

static void read_own_interface(struct own_record *o, const json_t *interface)
{
    const char *id = json_text_field(interface, "id"),
               *device = json_text_field(interface, "device");
    struct own_link *l = find_own_link(o, id);
    if (l && *device && strcmp(l->device, device) != 0)
        forget_own_link(o, l);
    l = l ? l : find_own_link(o, "");
    if (!l)
        return;
    snprintf(l->id, sizeof(l->id), "%s", id);
    if (*device)
        snprintf(l->device, sizeof(l->device), "%s", device);
    /* The state comes later, and ignores the nodes that this one has lost. */
    l->is_up = !json_is_true(json_object_get(interface, "disconnected"));
}

static void read_own_links(struct own_record *o, const json_t *report)
{
    const json_t *interfaces = json_object_get(report, "interfaces"), *each;
    bool has_link = false, is_any_up = false;
    size_t k;
    if (*json_text_field(report, "local"))
        snprintf(o->local, sizeof(o->local), "%s", json_text_field(report, "local"));
    json_array_foreach (json_object_get(report, "gone"), k, each)
        forget_own_link(o, find_own_link(o, json_string_value(each)));
    json_array_foreach (interfaces, k, each) {
        if (strcmp(json_text_field(each, "node"), o->local) == 0)
            read_own_interface(o, each);
    }
    for (const struct own_link *l = o->links; l < o->links + MAX_OWN_LINKS; l++) {
        has_link |= *l->id != '\0';
        is_any_up |= l->is_up;
    }
    if (json_array_size(interfaces) > 0)
        sample_carriers(o);
    node_recorder_set(o->recorder, FACT_CUT_OFF, NULL, has_link && !is_any_up, 0);
}

/* Returns whether more than attributes have changed, which some agents write every few seconds. */
static bool note_node_states(struct own_record *o, const json_t *report)
{
    const json_t *each;
    size_t k;
    bool has_changed = false;
    o->nodes = o->nodes ? o->nodes : json_object();
    json_array_foreach (json_object_get(report, "nodes"), k, each) {
        const char *id = json_text_field(each, "id");
        json_t *now =
            json_pack("[ss]", json_text_field(each, "state"), json_text_field(each, "detail"));
        has_changed |= !json_equal(now, json_object_get(o->nodes, id));
        json_object_set_new(o->nodes, id, now ? now : json_null());
    }
    return has_changed;
}

/* No leader records the shutdown of the last nodes. `node` is NULL when Pacemaker has ended. */
static void read_own_shutdown(struct own_record *o, const json_t *node)
{
    const bool is_stopping = json_is_true(json_object_get(node, "stopping"));
    if (is_stopping && !o->is_stopping)
        o->has_lacked_memory = process_end_lacks_memory();
    if (!is_stopping && o->is_stopping && !o->has_lacked_memory) {
        node_recorder_set(o->recorder, FACT_SHUTDOWN, NULL, true, 0);
        node_recorder_set(o->recorder, FACT_SHUTDOWN, NULL, false, 0);
    }
    o->is_stopping = is_stopping;
}

void own_record_read_report(struct own_record *o, const json_t *report)
{
    const char *kind = json_text_field(report, "report");
    const json_t *quorate = json_object_get(report, "quorate");
    const json_t *nodes = json_object_get(report, "nodes");
    const bool is_state = strcmp(kind, "state") == 0;
    if (!o)
        return;
    if (is_state || strcmp(kind, "unavailable") == 0)
        daemons_expect(o->daemons, is_state);
    if (is_state)
        read_own_links(o, report);
    else if (strcmp(kind, "unavailable") == 0)
        read_own_shutdown(o, NULL);
    for (size_t k = 0; is_state && k < json_array_size(nodes); k++)
        if (strcmp(json_text_field(json_array_get(nodes, k), "id"), o->local) == 0)
            read_own_shutdown(o, json_array_get(nodes, k));
    /* The adapter also reports no quorum when Corosync has ended. */
    if (json_is_boolean(quorate))
        node_recorder_set(o->recorder, FACT_NO_QUORUM, NULL,
                          json_is_false(quorate) && daemons_have_corosync(o->daemons), 0);
    /* The change may be this node's shutdown, after the kill of a process that is not watched. */
    if (is_state && json_array_size(nodes) > 0 && process_end_lacks_memory())
        causes_tell_kill(o->options, NULL, NULL);
    /* When this node sees others go, they may see it go. */
    if (is_state &&
        (note_node_states(o, report) ||
         json_array_size(json_object_get(report, "interfaces")) > 0) &&
        !json_is_true(json_object_get(report, "whole"))) {
        node_recorder_alert(o->recorder);
        own_record_offer(o);
    }
}

bool own_record_follows_crash(struct own_record *o)
{
    const struct node_record *record = o ? node_recorder_read(o->recorder) : NULL;
    return record && record->follows_crash;
}

/* ---- telling the leader ---- */

void own_record_offer(struct own_record *o)
{
    if (o)
        o->wanted_ticks = 0;
}

static void tell_own_record(struct own_record *o)
{
    static const uint8_t no_properties[8];
    const struct engine_options *options = o->options;
    const struct node_record *record = node_recorder_read(o->recorder);
    _cleanup_(buffer_fini) struct buffer json = {0};
    const bool has_news = o->unasked_ticks > 0;
    o->unasked_ticks -= has_news;
    if (!record || !options->host.tell_leader || !model_node(options->model, options->node_name) ||
        !(has_news || incidents_want_record(options->model, options->node_name, record->run))) {
        o->wanted_ticks = 0;
        return;
    }
    const unsigned n = ++o->wanted_ticks;
    if ((n <= EAGER_TICKS || (n & (n - 1)) == 0 || n % LONGEST_OFFER_TICKS == 0) &&
        node_record_encode(record, &json) == 0)
        options->host.tell_leader(
            options->host.context,
            &(struct model_command){.kind = COMMAND_DESCRIBE_NODE,
                                    .actor = engine_actor(options, REASON_ENGINE),
                                    .object_id = options->node_name,
                                    .detail = (const char *)json.data,
                                    .data = no_properties,
                                    .size = sizeof(no_properties)});
}

static void on_own_record_tick(void *record, bool was_paused)
{
    struct own_record *o = record;
    daemons_tick(o->daemons, was_paused);
    sample_carriers(o);
    tell_own_record(o);
}

static void on_own_record_pause(void *record, int64_t ms)
{
    struct own_record *o = record;
    /* The start of the service can take a while, and that time has no record anyway. */
    if (ms < SHORTEST_PAUSE_MS || !*o->local)
        return;
    o->unasked_ticks = EAGER_TICKS;
    o->paused(o->context, ms);
}

/* ---- beginning and end ---- */

int own_record_create(const struct engine_options *options,
                      void (*paused)(void *context, int64_t ms), void *context,
                      struct own_record **ret)
{
    struct own_record *o = malloc(sizeof(*o));
    if (!o)
        return -ENOMEM;
    *o = (struct own_record){.options = options, .paused = paused, .context = context};
    int r = node_recorder_create(&(struct node_recorder_options){.loop = options->loop,
                                                                 .state_dir = options->state_dir,
                                                                 .paused = on_own_record_pause,
                                                                 .ticked = on_own_record_tick,
                                                                 .context = o},
                                 &o->recorder);
    if (r == 0)
        r = daemons_create(options, o->recorder, &o->daemons);
    if (r < 0)
        own_record_destroy(o);
    else
        *ret = o;
    return r;
}

void own_record_destroy(struct own_record *o)
{
    if (!o)
        return;
    daemons_destroy(o->daemons);
    node_recorder_destroy(o->recorder);
    json_decref(o->nodes);
    free(o);
}
