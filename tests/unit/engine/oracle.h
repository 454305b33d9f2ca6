/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_ORACLE_H
#define TESTS_UNIT_ENGINE_ORACLE_H

#include "failover_fixture.h"
#include "support/rounds.h"

/* The rules of failover, stated a second time and without the manager's code: from the requests,
 * the changes and the operations that it starts. The oracle also plays the machine that the
 * resources run on, so that agents answer with what is true there.
 *
 * After each step:
 *  (1) a resource changes only from the state of its last change to one that may follow;
 *      the first change of an object is ADDED, its last DELETED.
 *  (2) one operation at a time for each resource.
 *  (3) nothing is started unless all that it depends on is Online, and unless it is known not to
 *      run: it never runs twice.
 *  (4) nothing is stopped while what depends on it may run, but for what could not be stopped.
 *  (5) Offline does not run, Online was seen to run.
 *  (6) PersistentState is what was last asked for, of it or of what it cannot be without.
 *  (7) a failure is answered as RestartAction, RestartThreshold, RestartPeriod, RestartDelay and
 *      RetryPeriodOnFailure say.
 * When everything has come to rest:
 *  (8) a resource that is wanted is Online, another one Offline. It may stay Failed if it could not
 *      be stopped, if (7) gives it up, or if it failed while it was not wanted; its dependents are
 *      Offline then. */

void oracle_begin(struct fixture *f, uint64_t seed); /* f is started; watches it from here on */
void oracle_end(struct fixture *f);

/* Something in the machine breaks without a request. */
void oracle_crash(struct fixture *f, const char *resource);
/* Answers the nth of `pending` with what is true, and now and then with an agent's failure. */
void oracle_answer(struct fixture *f, size_t nth, bool may_fail);
/* The service is killed or stopped in order, and started again on what it stored. */
void oracle_restart(struct fixture *f, bool in_order);
/* The machine shuts down: nothing starts, and every resource that can be stopped is stopped. */
void oracle_shut_down(struct fixture *f);
/* Everything comes to rest, with agents that do not fail: (8). */
void oracle_settle(struct fixture *f);

#endif
