/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_CONTAINER_WARNING_H
#define SERVICE_CONTAINER_WARNING_H

/* Sets *ret to a static warning if the shell's command line starts a container in another way than
 * docs/FIRST-STEPS.md shows, or else to NULL. Returns 0 or -ENOMEM. */
int container_warning_find(const char *line, const char **ret);

#endif
