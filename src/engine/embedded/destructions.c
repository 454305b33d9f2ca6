/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "engine/embedded/internal.h"

/* Keeps the requests to destroy a group until the group's resources have stopped. */

struct destruction {
    struct destruction *next;
    uint64_t request;
    char *group_id, *program;
    struct change_actor actor;
};

static void destruction_free(struct destruction *d)
{
    if (!d)
        return;
    free(d->group_id);
    free(d->program);
    free(d);
}

uint32_t destructions_add(struct embedded *m, uint64_t request, const struct model_command *in)
{
    struct destruction *d = calloc(1, sizeof(*d));
    if (d)
        *d = (struct destruction){.next = m->destructions,
                                  .request = request,
                                  .group_id = strdup(in->object_id),
                                  .program = strdup(in->actor.program ? in->actor.program : ""),
                                  .actor = in->actor};
    if (!d || !d->group_id ||
        !d->program) { /* the group still goes offline, and can be deleted then */
        destruction_free(d);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    d->actor.node = m->options->node_name;
    d->actor.program = d->program;
    m->destructions = d;
    return ENGINE_ANSWERS_LATER;
}

void destructions_continue(struct embedded *m)
{
    const struct engine_host *host = &m->options->host;
    for (struct destruction **at = &m->destructions; *at;) {
        struct destruction *d = *at;
        uint32_t code = embedded_apply(m, &(struct model_command){.kind = COMMAND_DESTROY_GROUP,
                                                                  .actor = d->actor,
                                                                  .object_id = d->group_id,
                                                                  .number = DESTROY_WITHOUT_STOP});
        if (code == ERR_IO_PENDING) {
            at = &d->next;
            continue;
        }
        *at = d->next;
        host->answer(host->context, d->request, code, NULL);
        destruction_free(d);
    }
}

void destructions_drop(struct embedded *m)
{
    while (m->destructions) {
        struct destruction *d = m->destructions;
        m->destructions = d->next;
        destruction_free(d);
    }
}
