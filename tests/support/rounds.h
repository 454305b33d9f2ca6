/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_ROUNDS_H
#define TESTS_SUPPORT_ROUNDS_H

#include <stdint.h>

/* A test with two sizes: the usual one of `make check-all`, and that of `make long-run`, which runs the
 * tests of the suite "long run" for as long as they take. */

bool is_long_run(void); /* CLUSPORT_LONG_RUN is set */
/* A tenth of the usual ones in a sanitized build, which is ten times slower. CLUSPORT_ROUNDS, when it
 * is set, takes the place of either. */
uint64_t test_rounds(uint64_t usual, uint64_t in_long_run);
/* CLUSPORT_SEED repeats one case; else `usual`. A test prints its seed when it fails. */
uint64_t test_seed(uint64_t usual);

/* Repeatable random numbers: the same seed gives the same ones everywhere. Draw one number per statement, because each
 * compiler evaluates arguments, initializers and operands in its own order. */
struct test_random {
    uint64_t state;
};

struct test_random random_of(uint64_t seed);
uint64_t random_next(struct test_random *r);
uint32_t random_below(struct test_random *r, uint32_t limit); /* 0 <= result < limit */
bool random_one_in(struct test_random *r, uint32_t n);

#endif
