/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/macro.h"
#include "engine/engine.h"

/* The engine for a journal of clusport-replay. The past cannot be changed, so it stores nothing,
 * starts no program and watches nothing. */

static int replayed_start(struct engine *, const struct engine_options *options)
{
    const struct cluster *c = model_cluster(options->model);
    if (!c || !c->is_mirror)
        return -ENODATA;
    options->host.quorum(options->host.context, !options->has_ended_without_quorum);
    options->host.ready(options->host.context);
    return 0;
}

static uint32_t replayed_request(struct engine *, uint64_t, const struct model_command *)
{
    return ERR_NOT_SUPPORTED;
}

static uint32_t replayed_preview(struct engine *, const struct model_command *, size_t,
                                 struct engine_preview *)
{
    return ERR_NOT_SUPPORTED;
}

static char *replayed_describe_watch(const struct engine *, const char *)
{
    return NULL;
}

static void replayed_do_nothing(struct engine *)
{
}

static void replayed_free(struct engine *e)
{
    free(e);
}

int engine_replayed_create(struct engine **ret)
{
    static const struct engine_methods methods = {.start = replayed_start,
                                                  .request = replayed_request,
                                                  .preview = replayed_preview,
                                                  .stop = replayed_do_nothing,
                                                  .free = replayed_free,
                                                  .describe_watch = replayed_describe_watch,
                                                  .reload = replayed_do_nothing};
    *ret = malloc(sizeof(**ret));
    if (!*ret)
        return -ENOMEM;
    (*ret)->methods = &methods;
    return 0;
}
