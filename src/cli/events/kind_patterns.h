/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENTS_KIND_PATTERNS_H
#define CLI_EVENTS_KIND_PATTERNS_H

/* These functions validate the kinds of events that a user asks for. */

/* Returns whether every name or pattern in the comma-separated list matches a kind of event. */
bool kind_patterns_are_known(const char *kinds);
/* Returns whether such a list asks for "port.current" or "port.stale". */
bool kind_patterns_ask_for_currency(const char *kinds);
/* Returns whether it asks for any other kind than deletions. */
bool kind_patterns_ask_for_more_than_deletions(const char *kinds);

#endif
