/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_POSITION_H
#define CLI_WATCH_POSITION_H

#include <clusport.h>

#include "cli/cli.h"

/* A position records which events are handled. */
struct position {
    int fd; /* the position file, or -1 */
    const char *path;
    bool is_new;          /* the file has no position yet */
    bool is_of_reader;    /* the cluster keeps the position instead */
    bool awaits_service;  /* saving it there waits for a frozen service */
    CLUSPORT_POSITION at; /* position that was saved last */
};

/* Opens or creates the file, and sets `port` to begin after its position. Returns an exit code. */
int position_open(struct cli *cli, struct position *p, const char *path, CLUSPORT_OPTIONS *port);
/* Writes the port's initial position to a new file and syncs it: if a power cut lost the file, the
 * next start would skip events. A port that begins with a snapshot has no position until the
 * snapshot ends. Returns an exit code. */
int position_begin(struct cli *cli, struct position *p, HCHANGE port);
/* Records that all events which the port has delivered are handled. Returns an exit code. */
int position_save(struct cli *cli, struct position *p, HCHANGE port);
/* Does the same after events that were only skipped. That merely shortens the next start, so a
 * failure has no effect, unless the file has no position yet. Returns an exit code. */
int position_skip(struct cli *cli, struct position *p, HCHANGE port);
/* Empties the file, so that the next start is a first one. Returns an exit code. */
int position_clear(struct cli *cli, struct position *p);

#endif
