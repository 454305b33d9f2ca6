/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_LOCAL_FILES_H
#define TESTS_SUPPORT_LOCAL_FILES_H

/* Files and sockets that tests put in the way of a service. A failure fails the test. */

void write_text_file(const char *folder, const char *name, const char *text);
void remove_folder(const char *folder);
void fill_disk_with(const char *path); /* appends to the file until no byte fits */
/* Replaces the file with a listening socket, and returns its descriptor. */
int listen_at(const char *path, int backlog);

#endif
