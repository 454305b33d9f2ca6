/* SPDX-License-Identifier: MIT */
#ifndef BENCH_RATE_H
#define BENCH_RATE_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

/* Durable changes per second from many writers, each of which waits for one before it makes the next.
 * Several sides take turns. */

struct gate {
    alignas(64) _Atomic uint32_t open;
    alignas(64) _Atomic uint64_t done;
};

struct gate *gate_create(void); /* shared with child processes */
/* A child process whose threads set registry values while the gate is open. */
pid_t start_writers(struct gate *g, unsigned count);
double rate_of_turn(struct gate *g);

#endif
