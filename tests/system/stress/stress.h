/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_STRESS_STRESS_H
#define TESTS_SYSTEM_STRESS_STRESS_H

#include <stdint.h>

#include "program.h"
#include "support/rounds.h"

/* A stress test: random changes, and ports with random registrations that read them in every way there
 * is, while the service is killed and the readers are held up. The driver (main.c) runs one program
 * that changes and some that read, one of them over plain RPC (wire.c), instructs them by their
 * standard input what to do next, and hears of it by their standard output. Everything random comes
 * from the seed. */

/* The last change of all: a group of that name. Every port has a registration for it. */
#define THE_END L"the end"
#define END_KEY 999

/* To a program that changes: that many changes, or the end. It answers each with one byte. */
#define ORDER_CHANGE 'c'
#define ORDER_END 'e'
/* The orders for a reading program: end the current pause; make no more pauses. It writes one byte when its ports
 * exist, and exits with 0 when each has got the last event. */
#define ORDER_GO_ON 'g'
/* The orders for the program that reads over RPC (wire.c): the service was restarted; and, before the last event,
 * make no more pauses. It answers with one byte when each port belongs to that service. */
#define ORDER_RESTARTED 'l'
#define ORDER_SETTLE 's'

int run_changer(uint64_t seed);
int run_reader(uint64_t seed);

#endif
