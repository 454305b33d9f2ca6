/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPTIONS_H
#define SERVICE_OPTIONS_H

#include <limits.h>
#include <stdint.h>

#include "service/access.h"

/* The command line of clusportd. The texts point into argv or into this struct. */
#define DEFAULT_STATE_DIR "/var/lib/clusport"
#define DEFAULT_SOCKET "/run/clusport/clusport.sock"

struct options {
    const char *state_dir, *socket_path;
    const char *cluster_name;
    const char *machine_name; /* value of --node-name, or short_host_name */
    char node_name[256];      /* machine_name, until the cluster names the node: identity.h */
    bool use_pacemaker;       /* the engine is Pacemaker, not the embedded one */
    bool has_chosen_engine;   /* the command line has --engine */
    bool is_replayed; /* this is clusport-replayd, whose present is the journal's last change */
    /* These are NULL for the engine's defaults. */
    const char *types_path, *ocf_path, *adapter, *networks;
    const char *corosync;                 /* NULL for the installed module */
    const char *admin_group, *read_group; /* NULL without such a group */
    const char *remote_user;              /* NULL for the package's account */
    enum access remote_access;            /* the most that users of other machines may do */
    uint64_t keep_changes, keep_bytes;
    uint32_t feed_size;
    bool print_status, print_running;
    bool recovers;
    char host_name[256], short_host_name[256];
    char absolute_ocf_path[PATH_MAX];
};

/* Returns 0 if the service should start, 1 if it has printed its help or version, or -EINVAL after
 * a message on stderr. */
int options_parse(struct options *o, int argc, char *argv[]);

#endif
