/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SCRATCH_H
#define AGENT_SCRATCH_H

/* Prepares the folder where agents keep files that must not outlive a boot (HA_RSCTMP). It is
 * STATE_DIR.agents/BOOT, beside the state folder and not in it. Agents give parts of it to the
 * users of their daemons, who must be able to reach them and may not enter the state folder.
 * Folders of earlier boots are removed. In a container BOOT ends with the time of the container's
 * start.
 *
 * If the folder is on a copy-on-write file system and /run is not, BOOT is a link to a folder in
 * /run. Otherwise no agent could write its pid file on a full disk, and nothing would start.
 *
 * A folder that an earlier version left in the state folder during this boot is moved, because it
 * holds the pid files of running resources. Nothing else is moved or removed.
 *
 * *ret is malloc'ed. Returns 0 or -errno; -EPERM if another user owns the folder or can write to
 * it. */
int scratch_prepare(const char *state_dir, char **ret);

/* Lets scratch_prepare() return a folder in /run for the rest of this boot, in any process. Then
 * agents need nothing of the state folder's disk, and BOOT is only a link for people. Changes
 * nothing if /run is not in memory, or if this boot has its folder already: that has the pid files
 * of running resources. Returns 0 or -errno. */
int scratch_choose_memory(const char *state_dir);

/* Writes a name that changes when the machine or its container starts again, and returns it.
 * Returns NULL if it is unknown. */
#define SCRATCH_BOOT_NAME_SIZE 64
const char *scratch_boot_name(const char *state_dir, char name[SCRATCH_BOOT_NAME_SIZE]);

/* Writes this service's process id into the file "service" of the folder. Without a log daemon, the
 * output of the agents' programs goes to that process's standard error. */
void scratch_note_service(const char *scratch);

#endif
