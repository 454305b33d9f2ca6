/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_INCIDENT_HISTORY_H
#define TESTS_UNIT_INCIDENT_HISTORY_H

#include "base/macro.h"
#include "model/model.h"

/* Keeps the archive for a stage, in place of the journal, and describes incidents as scenarios/README.md says. Only
 * history_report() allocates. */

typedef void history_printer(const char *format, ...) _printf_(1, 2);

void history_clear(void);
/* Keeps a row of the archive. Returns false for other rows. */
bool history_take_row(const struct stored_object *row);
/* Prints a change if it is an event of an incident, a fencing or a risk. */
void history_report_event(const struct change *c, history_printer *print);
/* Prints the incidents or outages, and the times without a record. */
void history_report(const struct model *m, const char *state_dir, bool of_nodes,
                    history_printer *print);

#endif
