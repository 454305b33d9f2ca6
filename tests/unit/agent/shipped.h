/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_AGENT_SHIPPED_H
#define TESTS_UNIT_AGENT_SHIPPED_H

#include "fixture.h"

/* Returns the definition of a shipped type from its file in agents/types/. It is valid until the next call. */
const char *shipped(const char *file);
void set(struct agent_fixture *f, const char *name, const char *value); /* a private property */
void path_in(struct agent_fixture *f, const char *name, char out[256]);
/* Removes what agents note of what runs, as a job that cleans up may do. */
void remove_notes(const struct agent_fixture *f);

#endif
