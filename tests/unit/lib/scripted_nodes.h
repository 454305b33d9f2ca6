/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_LIB_SCRIPTED_NODES_H
#define TESTS_UNIT_LIB_SCRIPTED_NODES_H

#include <semaphore.h>
#include <stdatomic.h>

#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"
#include "support/frozen_clock.h"

/* These stand in for all that a session uses: the RPC client, DNS and Kerberos. So a test decides at which step a
 * connection fails. A wait advances the frozen clock, and takes no time. */

struct rpc_client {
    atomic_int references;
    char node;
    bool is_broken, is_unresponsive;
};

enum failure_kind {
    FAILURE_OF_CALL,       /* the call returns the error */
    FAILURE_OF_CONNECTION, /* the call returns the error, and the client is broken */
    FAILURE_OF_OPERATION,  /* the error is the operation's own result */
    FAILURE_AFTER_ANSWER,  /* the call succeeds, but the session has lost the client by then */
};

struct scripted_failure {
    const struct rpc_op *op;
    enum failure_kind kind;
    uint32_t error;
    unsigned times;
};

struct transcript {
    char text[4096], last[32];
    size_t last_at;
    unsigned repeats;
};

extern struct script {
    /* A letter for each of the addresses "a", "b" and so on. A digit is the history of a service. 'w' has history 1 and
     * is away. '-' is down, 'q' too but gives no reason, 'd' denies access, 't' times out, and 'k' has a silent KDC.
     * 'o' is too old for the library, and 'n' is too new. */
    const char *nodes;
    uint64_t down_until_us;   /* all services are down until this time of the frozen clock */
    void (*on_connect)(void); /* runs during the next attempt */
    struct scripted_failure failure;
    struct session *session; /* the session of FAILURE_AFTER_ANSWER */

    const char *first_addresses, *later_addresses; /* results of DNS, as in CLUSPORT_SOCKET */
    const char *principal;                         /* NULL if the user has no ticket */
    bool lacks_descriptors;
    _Atomic unsigned interruptions; /* calls of rpc_client_interrupt() */

    uint64_t head, first_kept;
    uint64_t long_first, long_last; /* the only transaction with several changes */
    bool lacks_quorum;
    unsigned follows; /* number of answers to the follower before it gets follow_error */
    uint32_t follow_error, follow_wait_ms;

    unsigned quiet_looks; /* checks of the watch thread that find nothing before the hang-up */
    bool hangs_up;

    atomic_int clients, waiting_threads;
    struct transcript
        steps; /* addresses that were tried, and operations other than those of connecting */
    struct transcript pauses; /* in milliseconds */
} script;

extern sem_t thread_is_done; /* posted when the watch thread has nothing left to do */

/* Appends a word. Three equal words in a row become "word*3". */
void transcript_add(struct transcript *t, const char *word);

#endif
