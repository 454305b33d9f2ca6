/* SPDX-License-Identifier: MIT */
#ifndef TESTS_FUZZ_MODEL_FIXTURE_H
#define TESTS_FUZZ_MODEL_FIXTURE_H

#include "engine/embedded/failover.h"
#include "fuzz.h"

static inline void model_destroyp(struct model **m)
{
    model_destroy(*m);
}

/* A model and the embedded engine's failover manager. */
struct fixture {
    struct model *model;
    struct failover *failover;
};

struct fixture fixture_on(struct model *m); /* takes it */
void fixture_destroy(struct fixture *w);
/* A formed cluster with a node, a network, a type, a group and a resource. */
struct fixture fixture_create(void);
/* A step whose changes must decode. */
uint32_t fixture_step(struct fixture *w, const struct model_command *in);
/* Checks that the model can load the rows that it stores, and then stores the same rows. */
void fixture_check(const struct model *m);

#endif
