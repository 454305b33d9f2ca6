/* SPDX-License-Identifier: MIT */
#ifndef KERBEROS_CLIENT_BACKOFF_H
#define KERBEROS_CLIENT_BACKOFF_H

#include <krb5.h>
#include <pthread.h>
#include <stdint.h>

#define KERBEROS_STATUS_SIZE 256

/* Spaces out one kind of request to the KDC, for all threads and handles of the process. It is
 * never freed. */
struct kdc_backoff {
    /* The caller sets these after a failure. */
    krb5_error_code code;
    char status[KERBEROS_STATUS_SIZE];
    uint64_t keys; /* checksum of the keys that were tried */

    /* Only backoff.c uses these. */
    struct kdc_backoff *next;
    pthread_mutex_t lock;
    unsigned wrong_keys, other_failures;
    int64_t until_s;
    char *name;
};

/* Returns the locked backoff for the requests of `user` for `target`, or NULL if out of memory. The
 * caller holds the lock during its request, so that other threads do not repeat a request that
 * fails. */
struct kdc_backoff *kdc_backoff_lock(const char *user, const char *target);
void kdc_backoff_unlock(struct kdc_backoff *b);
/* Returns the number of seconds until the next request is allowed, or 0. */
unsigned kdc_backoff_seconds_left(const struct kdc_backoff *b);
/* Starts the next delay. It is much longer after a wrong key, because the KDC counts those to lock
 * the account. */
void kdc_backoff_extend(struct kdc_backoff *b, bool is_wrong_key);
void kdc_backoff_reset(struct kdc_backoff *b);

#endif
