/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_BACKUP_H
#define SERVICE_BACKUP_H

#include "service/options.h"

/* Makes STATE_RESTORED continue above the last revision of the closed journal, and puts it in that
 * one's place. It logs a failure. */
void backup_install_restored(const struct options *o, uint64_t replaced_revision);

#endif
