/* SPDX-License-Identifier: MIT */
#ifndef AGENT_TIMEOUTS_H
#define AGENT_TIMEOUTS_H

#include "model/model.h"

/* Chooses the time limits of a resource's operations, for both engines. */

enum timeout_kind { TIMEOUT_START, TIMEOUT_STOP, TIMEOUT_MONITOR, TIMEOUT_KINDS };

struct timeouts {
    uint32_t ms[TIMEOUT_KINDS]; /* 0 if there is none */
};

const char *timeout_operation(enum timeout_kind kind);
const char *timeout_property(enum timeout_kind kind);
/* Returns the value that is set for the resource, or else for its type, or 0. */
uint32_t timeout_setting(const struct resource *r, enum timeout_kind kind);
/* Returns whether a setting is below its property's default. `pending_ms` is that of the type's
 * definition. */
bool timeout_is_lowered(enum timeout_kind kind, uint32_t setting_ms, uint32_t pending_ms);
/* Returns the limit. Only a lowered setting gives less than the agent advertises, so raising a
 * property never shortens a limit. */
uint32_t timeout_choose(enum timeout_kind kind, uint32_t setting_ms, uint32_t pending_ms,
                        uint32_t advertised_ms);
struct timeouts timeouts_choose_all(const struct resource *r, const struct timeouts *advertised);

struct timeouts timeouts_in_metadata(const char *xml, unsigned check_level);
/* Runs the agent of a type's definition for the limits that it advertises, which can take seconds.
 * A unit advertises none. Returns 0 or -errno. */
int timeouts_ask_agent(const char *ocf_path, const char *definition, struct timeouts *ret);

#endif
