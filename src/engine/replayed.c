/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/macro.h"
#include "engine/engine.h"

/* The engine for a journal of clusport-replay. The past cannot be changed, so it stores nothing,
 * starts no program and watches nothing. */

static int replayed_start(_unused_ struct engine *e, const struct engine_options *options)
{
    const struct cluster *c = model_cluster(options->model);
    if (!c || !c->is_mirror)
        return -ENODATA;
    options->host.quorum(options->host.context, !options->has_ended_without_quorum);
    options->host.ready(options->host.context);
    return 0;
}

static uint32_t replayed_request(_unused_ struct engine *e, _unused_ uint64_t number,
                                 _unused_ const struct model_command *in)
{
    return ERR_NOT_SUPPORTED;
}

static uint32_t replayed_preview(_unused_ struct engine *e, _unused_ const struct model_command *in,
                                 _unused_ size_t count, _unused_ struct engine_preview *p)
{
    return ERR_NOT_SUPPORTED;
}

static char *replayed_describe_watch(_unused_ const struct engine *e,
                                     _unused_ const char *resource_id)
{
    return NULL;
}

static void replayed_do_nothing(_unused_ struct engine *e)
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
