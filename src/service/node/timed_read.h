/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_TIMED_READ_H
#define SERVICE_NODE_TIMED_READ_H

#include <stddef.h>

/* Nothing interrupts a call that hangs on a disk, so it gets a thread that can be left behind.
 * Callers with the same function and key share a read. A hung disk thus costs one thread, and
 * delays only those who ask within DEVICE_PATIENCE_MS of the first. This is thread-safe. */
struct timed_read;

typedef void timed_reader(const char *key, void *result); /* `result` begins as zeroes */

/* Returns NULL if there is no memory or no thread. */
struct timed_read *timed_read_begin(timed_reader *reader, const char *key, size_t result_size);
/* Waits for the result. Returns false if the read hangs. */
bool timed_read_await(struct timed_read *r, void *ret);
void timed_read_unref(struct timed_read *r); /* accepts NULL */

#endif
