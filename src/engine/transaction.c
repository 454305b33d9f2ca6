/* SPDX-License-Identifier: MIT */
#include "engine/transaction.h"

#include <time.h>
#include <unistd.h>

#include "base/clock.h"

struct change_actor engine_actor(const struct engine_options *o, enum change_reason reason)
{
    return (struct change_actor){.node = o->node_name,
                                 .program = "clusportd",
                                 .uid = getuid(),
                                 .pid = (uint32_t)getpid(),
                                 .reason = reason};
}

void engine_begin(const struct engine_options *o, const struct change_actor *actor,
                  struct model_output *out)
{
    model_begin(o->model, clock_now_ns(CLOCK_REALTIME), actor, out);
}

bool engine_end(const struct engine_options *o, struct model_output *out,
                struct engine_action *actions)
{
    if (model_end(o->model) == 0) {
        o->host.store(o->host.context, out, actions);
        return true;
    }
    engine_actions_free(actions);
    model_output_fini(out);
    o->host.fail(o->host.context);
    return false;
}
