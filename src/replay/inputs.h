/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_INPUTS_H
#define REPLAY_INPUTS_H

#include "pacemaker-adapter/adapter.h"
#include "replay/files/files.h"

/* Keeps the CIBs that were found. Their order is known only when all have been read, so each is
 * kept in a form that unpacks quickly, beside the few facts that decide its place. Ids and names
 * are interned strings. */

/* The state of a Corosync node according to one CIB. */
struct input_node {
    const char *id, *name;
    bool is_member;
    bool is_dismissed; /* Pacemaker does not expect it: it has left, or is fenced */
    bool is_stopping, has_history;
    bool awaits_fencing; /* it is lost, and the cluster has fencing */
    /* when its last operation began, by its own clock; 0 if that is unknown */
    int64_t newest_result;
};

struct input {
    enum found_kind kind;
    char *name;
    const char *folder;
    int64_t number;
    int64_t time, modified; /* in seconds since 1970 */
    bool is_dated;          /* `time` is in the CIB itself */
    /* An era ends when the clock of a DC is set back. sequence.c numbers the eras from 0. */
    unsigned era;
    int64_t admin_epoch, epoch, updates;
    const char *cluster;       /* its name, or NULL */
    const char *dc;            /* id of the node that has written a scheduler input, or NULL */
    bool has_quorum;           /* the partition has quorum, or no-quorum-policy is "ignore" */
    const char *quorum_policy; /* no-quorum-policy, or NULL */
    /* This hash of the CIB ignores the attributes of <cib>, such as its version, and the values of
     * all node attributes except standby, maintenance, shutdown and terminate. */
    uint64_t essence;
    struct input_node *nodes;
    size_t node_count;
    void *packed;
    size_t packed_size, size;
};

struct inputs {
    GPtrArray *all; /* struct input of each CIB that has a status section */
    unsigned scheduler_count, damaged_count;
    char *damaged;        /* name of a damaged file, or NULL */
    char *without_status; /* name of a CIB that has only the configuration, or NULL */
    char *corosync_conf;  /* its text, or NULL */
    GPtrArray *fencings;  /* the texts that can list the fencing history */
    bool has_logs;
    bool is_live;      /* the files come from this node, not from a report */
    char *zone;        /* the cluster's time zone as a value of TZ, or NULL if unknown */
    int64_t zone_rank; /* is higher for a better source of `zone` */
    char *skipped;     /* why the first file was not read, or NULL */
    /* This set detects duplicates. It has a hash of each saved CIB together with its directory. */
    GHashTable *saved;
    /* This set has the name of each directory that contains pengine or var/lib/pacemaker/pengine.
     * In a report, these are node names. */
    GHashTable *owners;
    struct secrets *secrets;
    struct ZSTD_CCtx_s *packer;
    struct ZSTD_DCtx_s *unpacker;
};

void inputs_init(struct inputs *in);
void inputs_fini(struct inputs *in);
void inputs_add(struct inputs *in, const struct found_file *file);
/* Returns a message for g_free() if there is nothing to replay, or the files are of several
 * clusters. Otherwise returns NULL. It sets TZ to the cluster's zone, unless the user has set
 * it. */
char *inputs_check(const struct inputs *in);
/* Returns the CIB after exit_reasons_rewrite(), or NULL if it is not well-formed. */
xmlDoc *inputs_parse(const struct inputs *in, const struct input *which);

const struct input_node *input_find_node(const struct input *i, const char *id); /* or NULL */
bool input_has_member(const struct input *i, const char *id);
bool input_has_history(const struct input *i);
int input_compare_versions(const struct input *a, const struct input *b);

#endif
