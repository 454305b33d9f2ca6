/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_SERVICE_STAGE_STAGE_H
#define TESTS_UNIT_SERVICE_STAGE_STAGE_H

/* This program is clusportd with its real main(), socket, model and journal, but on one thread, and with an engine and a
 * replication that do what a scenario says. So a scenario reaches states that a real cluster has only by chance or for a
 * moment. ../stage.py runs it for each step `start`, and ../scenarios/README.md lists the other steps. */

#include "base/buffer.h"
#include "base/clock.h"
#include "base/macro.h"
#include "model/model.h"
#include "rpc/transport.h"
#include "service/service.h"
#include "support/frozen_clock.h"
#include "support/wrap.h"

/* The step `set NAME VALUE` changes these. */
#define SETTINGS(N, T)                                                                             \
    N(trace)         /* prints commits, publications and the calls of the engine's methods too */  \
    N(actors)        /* prints the actors of commands too */                                       \
    N(hold_threads)  /* jobs for other threads wait */                                             \
    N(hold_disk)     /* commits wait for the step `stored` */                                      \
    N(disk_errno)    /* commits fail */                                                            \
    N(disk_room)     /* an enum journal_room */                                                    \
    N(no_memory)     /* this number of the service's next allocations fail */                      \
    N(no_reply)      /* this number of replies cannot be encoded */                                \
    T(failing)       /* this function fails with ENOMEM, if failures.c or stage.c replaces it */   \
    N(sockets)       /* systemd claims to pass this number of sockets */                           \
    N(agent_errno)   /* an agent cannot be run for a control code */                               \
    N(timeouts)      /* prints the time of each new timer */                                       \
    N(uid)           /* the service's user, or 0 for the real one */                               \
    T(group)         /* each lookup of a group finds the one with this name */                     \
    N(actions)       /* each transaction has this number of actions */                             \
    N(engine_code)   /* the engine refuses, or answers later with 4294967295 */                    \
    T(engine_reason) /* it explains that */                                                        \
    N(engine_errno)  /* it cannot start */                                                         \
    N(at_rest)       /* it has taken all resources offline */                                      \
    T(watch)         /* what it watches for a resource */                                          \
    N(refusal)       /* the replication takes no request */                                        \
    N(leader)        /* number of the node that leads */                                           \
    N(call_code)     /* it takes no question for another node */                                   \
    T(needs)         /* why a node cannot leave */                                                 \
    N(recover_code)  /* the result of recovering and of restoring */                               \
    T(recover_text)

struct settings {
#define NUMBER(name) uint32_t name;
#define TEXT(name) char name[200];
    SETTINGS(NUMBER, TEXT)
#undef NUMBER
#undef TEXT
};

/* stage.c */
extern struct settings set;
extern struct service *service;
extern struct buffer said; /* the output of the current step */
/* While a call is rehearsed, the engine and the other nodes do nothing for it. */
extern bool is_rehearsal;
void say(const char *format, ...) _printf_(1, 2);
_Noreturn void give_up(const char *problem, const char *word);
uint32_t number_of(const char *word); /* returns 0 for NULL */
void settle(void);                    /* runs the service until it has nothing to do */

/* failures.c */
bool is_set_to_fail(const char *function); /* also sets errno */
/* Only the allocations of the service count, not those of the stage. */
bool should_allocation_fail(void);
extern bool service_runs;
bool swap_service_runs(bool runs);
void restore_service_runs(const bool *before);
#define AS_STAGE                                                                                   \
    __attribute__((unused)) _cleanup_(restore_service_runs) const bool ran_ =                      \
        swap_service_runs(false)
extern unsigned allocations_until_failure; /* counts down; 0 if none is to fail */

/* texts.c */
void parse_bytes(char *word, struct buffer *out);
void say_bytes(const void *data, size_t size);
void say_code(uint32_t code);
void say_command(const struct model_command *in);
/* Parses "KIND field=value...". The command borrows from the words and from `data`. */
struct model_command parse_command(char **words, struct buffer *data);

/* calls.c */
bool play_call(char **words); /* returns false if the first word is no operation */
void play_client(char **words);
void play_hang_up(char **words);
bool hear_replies(void); /* returns whether there was one */
void end_clients(void);
extern const struct rpc_transport_type client_transports[];

/* stand_ins.c */
void play_engine(char **words);
void play_peers(char **words);
void play_stored(char **words);
bool run_replication(void); /* returns whether it has done something */

#endif
