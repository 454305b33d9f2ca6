/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_STATE_FOLDER_H
#define SERVICE_STATE_FOLDER_H

#define STATE_JOURNAL "clusport.db" /* a file in the state folder */
/* a copy of a backup, until it replaces the journal */
#define STATE_RESTORED "clusport.restored.db"

/* Creates the state folder, or closes an existing one to all other users. Returns 0, or -errno with
 * a malloc'ed message or NULL in *ret_error. */
int state_folder_open(const char *path, char **ret_error);

#endif
